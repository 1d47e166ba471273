"""Deploy a preset once, and give every test its own copy of the running network.

    @with_deployed_copy("besu-two-clusters")
    async def test_something(deployed, tmp_path): ...

The test runs in a forked process and in virtual time, so it may break anything, and does not really wait for timeouts.
Its other fixtures must be synchronous. They must not patch bevel-tui, because the first test's fixtures are active during
the shared deployment; use `monkeypatch` in the test's body instead. Outside Linux, each test deploys its own network.

`with_copy_of` does the same for a network that any async context manager builds, such as those of `tests/past.py`.
"""

from __future__ import annotations

import asyncio
import atexit
import contextlib
import functools
import inspect
import sys
import tempfile
import time
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.events import AnyEvent
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.kubeconfig_guard import guard_kubeconfigs
from tests.sequences.forked_processes import run_in_copy
from tests.virtual_clock import VirtualLoop, _EarlierDatetime, keep_helm_processes, run_in_virtual_time

SPEED = 30.0
#: Starting all eight takes a quarter of a small deployment's CPU time. With two, releases still overlap.
HELM_PROCESSES = 2
_SHIPPED_PRESETS = Path(__file__).parents[1] / "presets"
#: at most one network, by its name; the tests that need it run one after the other
_paused_networks: dict[str, _PausedNetwork] = {}
#: the first error of each network that could not be built, because another attempt would only take as long to fail
_build_errors: dict[str, BaseException] = {}

#: Builds a network, with its files in the given empty folder, and yields what a test receives.
NetworkBuilder = Callable[[Path], contextlib.AbstractAsyncContextManager[Any]]
AsyncTest = Callable[..., Awaitable[None]]


@dataclass(frozen=True)
class DeployedNetwork:
    """A running network, with the options and events of the run that deployed and checked it."""

    network: Network
    sandbox: RunningSandbox
    options: RunOptions
    events: list[AnyEvent]


@contextlib.asynccontextmanager
async def _deploy_in_sandbox(preset: str, folder: Path) -> AsyncIterator[DeployedNetwork]:
    network = api.load(preset)
    if network.name == "indy-one-cluster":  # nothing can close its node ports
        network = network.model_copy(update={"access": "public"})
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    async with serve(specs, speed=SPEED, state_dir=folder, domains=domains) as sandbox:
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, helm_processes=HELM_PROCESSES)
        events = [event async for event in api.deploy(network, options)]
        assert events[-1].outcome == "ok", events[-1]
        yield DeployedNetwork(network, sandbox, options, events)


def mark_deployed_copy(preset: str) -> pytest.MarkDecorator:
    """The mark that schedules a test with the others that use the preset. `with_deployed_copy` applies it."""
    return pytest.mark.starts_from(_normalize_preset(preset))


def _normalize_preset(preset: str) -> str:
    """Return the same text for each way to name a preset."""
    shipped = _SHIPPED_PRESETS / f"{preset}.yaml"
    return str((shipped if shipped.exists() else Path(preset)).resolve())


def with_deployed_copy(preset: str) -> Callable[[AsyncTest], Callable[..., None]]:
    """Decorate an async test whose first parameter is a `DeployedNetwork`. `preset` is a shipped preset's name, or a path."""
    return with_copy_of(_normalize_preset(preset), functools.partial(_deploy_in_sandbox, preset))


def with_copy_of(name: str, build: NetworkBuilder) -> Callable[[AsyncTest], Callable[..., None]]:
    """Decorate an async test whose first parameter is its own copy of what `build` yields.

    Tests that give the same `name` share one network, and run in one worker. The folder that `build` receives is restored
    after each test.
    """

    def decorate(test: AsyncTest) -> Callable[..., None]:
        @functools.wraps(test)
        def run_test(**fixtures: object) -> None:
            if sys.platform == "linux":
                _build_once(name, build).run_test(functools.partial(test, **fixtures))
            else:
                run_in_virtual_time(_build_and_run(build, functools.partial(test, **fixtures)))

        _, *fixture_parameters = inspect.signature(test).parameters.values()
        run_test.__signature__ = inspect.Signature(fixture_parameters)
        return pytest.mark.starts_from(name)(pytest.mark.sandbox(run_test))

    return decorate


async def _build_and_run(build: NetworkBuilder, test: AsyncTest) -> None:
    with tempfile.TemporaryDirectory() as folder:
        async with build(Path(folder)) as network:
            await test(network)


def _build_once(name: str, build: NetworkBuilder) -> _PausedNetwork:
    if name in _build_errors:
        pytest.fail(f"An earlier test could not build {name}: {_build_errors[name]!r}", pytrace=False)
    if name not in _paused_networks:
        _close_paused_network()
        try:
            _paused_networks[name] = _PausedNetwork(build)
        except (Exception, pytest.fail.Exception) as error:
            _build_errors[name] = error
            raise
    return _paused_networks[name]


@atexit.register
def _close_paused_network() -> None:
    while _paused_networks:
        _paused_networks.popitem()[1].close()


class _PausedNetwork:
    """A network whose event loop and clock stand still, so that all its copies start in the same state."""

    def __init__(self, build: NetworkBuilder) -> None:
        self._loop = VirtualLoop()
        self._runner = asyncio.Runner(loop_factory=lambda: self._loop)
        self._stack = contextlib.AsyncExitStack()
        self._folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory()))
        try:
            self._network = self._run(self._stack.enter_async_context(build(self._folder)))
        except Exception:
            self._run(self._wait_for_helm_exit())
            self.close()
            raise
        self._run(self._wait_for_helm_exit())

    def run_test(self, test: AsyncTest) -> None:
        """Run a test in a copy of this process, and fail with its traceback if it raises anything."""
        test_folder = Path.cwd()

        def run_and_report() -> None:
            try:
                with contextlib.chdir(test_folder), guard_kubeconfigs():
                    self._run(test(self._network))
                self._run(self._wait_for_helm_exit())
            except BaseException:
                traceback.print_exc(file=report)
                report.flush()

        with tempfile.TemporaryFile("w+") as report:
            try:
                with contextlib.chdir(self._folder):  # run_in_copy restores the current folder's contents
                    run_in_copy(self._loop, run_and_report)
            except BaseException:  # after a timeout, the folder still has the copy's changes
                _close_paused_network()
                raise
            report.seek(0)
            if failure := report.read():
                pytest.fail(failure, pytrace=False)

    def _run(self, coroutine):
        with keep_helm_processes(), pytest.MonkeyPatch.context() as monkeypatch:
            monkeypatch.setattr(time, "time", self._loop.now)
            monkeypatch.setattr(time, "monotonic", self._loop.time)
            monkeypatch.setattr(time, "perf_counter", self._loop.time)
            monkeypatch.setattr("bevel_tui.sandbox.ledger_certificates.datetime", _EarlierDatetime)
            return self._runner.run(coroutine)

    async def _wait_for_helm_exit(self) -> None:
        """Wait for running Helm processes, and stop the idle ones. A copy cannot inherit processes."""
        async with asyncio.timeout(60):
            while self._loop.children or any(self._loop.idle_helm.values()):
                await self._loop.stop_idle_helm()
                await asyncio.sleep(1)

    def close(self) -> None:
        self._run(self._stack.aclose())
        self._loop.close()
