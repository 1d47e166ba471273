"""Real control planes for tests. Without the built binary every test that asks for one is skipped, with one line.

Use `start_planes("east", "west")` and `start_simulator(planes, domains=...)`. Each cluster listens on loopback, and has
TLS, RBAC, an audit log, and the users admin, deployer, reader and simulator. `plane.mutations()` counts its requests.
All clusters stop when pytest exits, even abnormally.
"""

from __future__ import annotations

import itertools
import os
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from pathlib import Path

import pytest

from tests.control_plane import binary, contract, planes
from tests.control_plane.contract import ApiRecorder, Server
from tests.control_plane.planes import ControlPlane
from tests.control_plane.simulator_process import SimulatorProcess
from tests.marks import repeated

_ONE = "test_real_control_planes_are_built"


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the users of `shared_plane` in one worker. Without the binary, one skipped test stands for all that need it."""
    for item in filter(_uses_shared_plane, items):
        item.add_marker(pytest.mark.starts_from("shared control plane"))
    if binary.find() is not None:
        return
    left_out = [item for item in items if _needs_binary(item)]
    items[:] = [item for item in items if item not in left_out]
    for item in items:
        if item.name == _ONE:
            reason = f"{len(left_out)} tests need real control planes, which are not built: {binary.INSTALL_HINT}"
            item.add_marker(pytest.mark.skip(reason=reason))


def _uses_shared_plane(item: pytest.Item) -> bool:
    if not isinstance(item, pytest.Function):
        return False
    is_real = hasattr(item, "callspec") and item.callspec.params.get("server") == "real"
    return is_real or "shared_plane" in item.fixturenames


def _needs_binary(item: pytest.Item) -> bool:
    if not isinstance(item, pytest.Function) or item.name == _ONE:
        return False
    return _uses_shared_plane(item) or "control_plane" in item.fixturenames


StartPlanes = Callable[..., list[ControlPlane]]
StartSimulator = Callable[..., SimulatorProcess]


@pytest.fixture(scope="session")
def control_plane() -> Path:
    """The folder with the programs of real Kubernetes."""
    path = binary.find()
    assert path is not None, "tests without it are left out when they are collected"
    return path


class Starter:
    """Starts independent clusters, tells how long that took, and ends them."""

    def __init__(self, path: Path, factory: pytest.TempPathFactory, say: Callable[[str], None]) -> None:
        self.path, self.factory, self.say = path, factory, say
        self.running: list[ControlPlane] = []

    def __call__(self, *names: str) -> list[ControlPlane]:
        began = time.monotonic()
        made = planes.start(self.path, self.factory.mktemp("planes"), names)
        self.running += made
        count = f"{len(made)} control plane{'s' if len(made) > 1 else ''}"
        self.say(f"{count} of Kubernetes {binary.VERSION} up in {time.monotonic() - began:.1f} s")
        return made

    def stop(self) -> None:
        for plane in self.running:
            plane.stop()


@pytest.fixture(scope="module")
def start_planes(
    control_plane: Path, tmp_path_factory: pytest.TempPathFactory, print_uncaptured: Callable[[str], None]
) -> Iterator[StartPlanes]:
    """``start_planes("east", "west")``: independent clusters of these names, ended with the module."""
    starter = Starter(control_plane, tmp_path_factory, print_uncaptured)
    yield starter
    starter.stop()


@pytest.fixture(scope="session")
def shared_plane(
    control_plane: Path, tmp_path_factory: pytest.TempPathFactory, print_uncaptured: Callable[[str], None]
) -> Iterator[ControlPlane]:
    """One cluster for all tests that keep to a namespace of their own."""
    starter = Starter(control_plane, tmp_path_factory, print_uncaptured)
    (plane,) = starter("east")
    yield plane
    starter.stop()


@pytest.fixture(scope="module")
def start_simulator() -> Iterator[StartSimulator]:
    """``start_simulator(planes, domains=..., speed=...)`` simulates their nodes and pods until the module ends."""
    running: list[SimulatorProcess] = []
    numbers = itertools.count()

    def begin(
        clusters: Sequence[ControlPlane], *, domains: Sequence[str] = (), speed: float = 10.0
    ) -> SimulatorProcess:
        path = clusters[0].folder / f"simulator-{next(numbers)}.kubeconfig"
        kubeconfig = planes.write_kubeconfig(path, list(clusters), user="simulator")
        running.append(SimulatorProcess(kubeconfig, [plane.name for plane in clusters], domains=domains, speed=speed))
        return running[-1]

    yield begin
    for simulator in running:
        simulator.stop()


@pytest.fixture(scope="session")
def print_uncaptured(request: pytest.FixtureRequest) -> Callable[[str], None]:
    """Print a line that is seen although pytest captures output."""
    manager = request.config.pluginmanager.getplugin("capturemanager")

    def show(line: str) -> None:
        if manager is None:
            print(line, file=sys.stderr, flush=True)
            return
        with manager.global_and_fixture_disabled():  # stderr: the workers of pytest-xdist have no other way out
            print(f"\n[{line}]", file=sys.stderr, flush=True)

    return show


# ---------------------------------------------------------------- the contract of the API servers


@pytest.fixture(params=["sandbox", repeated("real")])
async def server(request: pytest.FixtureRequest) -> AsyncIterator[Server]:
    """Each API server in turn, with the users of `planes.USERS`. The real one only confirms the recordings."""
    if request.param == "real":
        plane: ControlPlane = request.getfixturevalue("shared_plane")
        yield Server(plane.server, plane.ca.decode(), plane.tokens, plane.forget)
        return
    from bevel_tui.sandbox.apiserver import SimulatedCluster

    async with SimulatedCluster("east", bookmark_interval=1.0) as cluster:
        users = {name: cluster.add_user(name, group) for name, group in planes.USERS.items()}
        tokens = {name: user.token for name, user in users.items()}
        yield Server(cluster.url, cluster.authority.pem.decode(), tokens, cluster.store.compact)


_numbers = itertools.count()


@pytest.fixture
async def api_recorder(server: Server) -> AsyncIterator[ApiRecorder]:
    """Sends requests and records the responses, which are compared with the recording after the test returns."""
    async with contract.session(server) as session:
        asker = ApiRecorder(server, session, f"t{os.getpid()}-{next(_numbers)}")
        await asker.raw("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", planes.READERS)
        await asker.raw("POST", "/api/v1/namespaces", {"metadata": {"name": "{ns}"}})
        await asker.until("/api/v1/namespaces/{ns}/serviceaccounts/default", lambda status, _: status == 200)
        yield asker
        await asker.raw("DELETE", "/api/v1/namespaces/{ns}")


@pytest.hookimpl(wrapper=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> Iterator[None]:
    """A contract test that went well so far passes if its answers are the recorded ones."""
    result = yield
    asker = pyfuncitem.funcargs.get("api_recorder")
    if isinstance(asker, ApiRecorder):
        real = "real" in pyfuncitem.callspec.params.values()
        contract.assert_matches_recording(pyfuncitem.originalname.removeprefix("test_"), asker.transcript, real=real)
    return result
