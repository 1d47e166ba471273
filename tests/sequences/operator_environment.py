"""Set up an operator with empty clusters, a folder and a virtual clock."""

from __future__ import annotations

import asyncio
import contextlib
import os
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple, cast
from unittest import mock

from bevel_tui.clusters.helm import cli_driver
from tests.sequences.invariants import InvariantChecker
from tests.sequences.operator import Operator, start_operator
from tests.sequences.rendered_charts import cache_rendered_charts
from tests.tools.binaries import helm
from tests.virtual_clock import VirtualLoop, virtual_time

#: a folder in memory; each start of Helm creates and deletes dozens of files
_MEMORY = "/dev/shm"


class Setup(NamedTuple):
    """The first preset's platform and number of clusters, and whether there is another cluster for drills and moves."""

    platform: str
    clusters: int
    has_spare: bool = False


@dataclass
class OperatorEnvironment:
    """`runner` runs the operator's coroutines. Only sequences of operations have a `judge`."""

    runner: asyncio.Runner
    operator: Operator
    judge: InvariantChecker | None = None

    @property
    def loop(self) -> VirtualLoop:
        return self.operator.shell.loop


def make_scratch_folder() -> tempfile.TemporaryDirectory[str]:
    """Return a temporary folder for `open_environment`."""
    return tempfile.TemporaryDirectory(dir=_MEMORY if os.access(_MEMORY, os.W_OK) else None, ignore_cleanup_errors=True)


@contextlib.contextmanager
def open_environment(setup: Setup, scratch_folder: str) -> Iterator[OperatorEnvironment]:
    """Start the clusters. During the block, all files are written below `scratch_folder`."""
    with _enter_new_home(scratch_folder), _start_helm_cheaply(), cache_rendered_charts(), virtual_time() as runner:
        loop = cast("VirtualLoop", runner.get_loop())
        work = start_operator(setup.platform, setup.clusters, loop, has_spare=setup.has_spare)
        operator = runner.run(work.__aenter__())
        try:
            yield OperatorEnvironment(runner, operator)
        finally:
            runner.run(work.__aexit__(None, None, None))


@contextlib.contextmanager
def _start_helm_cheaply() -> Iterator[None]:
    """Run `helm version` once instead of twice per command, and start Helm without copying this large process.

    Python can only use vfork if no function runs between fork and exec. `Shell.kill` does that function's job.
    """
    version = asyncio.run(cli_driver.read_version(helm(), os.environ))
    with (
        mock.patch.object(cli_driver, "read_version", return_value=version),
        mock.patch("bevel_tui.clusters.helm.child_process.die_with_parent", None),
    ):
        yield


@contextlib.contextmanager
def _enter_new_home(parent: str) -> Iterator[None]:
    """Change to a new folder, which is also the home of all programs."""
    folder = tempfile.mkdtemp(dir=parent)
    with mock.patch("tempfile.tempdir", parent), mock.patch.dict(os.environ), contextlib.chdir(folder):
        cache = os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache"))
        os.environ.setdefault("BEVEL_TUI_TEST_CACHE", cache)
        names = {"HOME": "home", "XDG_STATE_HOME": "state-home", "XDG_CACHE_HOME": "cache", "XDG_CONFIG_HOME": "config"}
        os.environ.update({name: str(Path(folder, path)) for name, path in names.items()}, COLUMNS="200")
        os.environ.update(BEVEL_TUI_HELM=str(helm()), TERM="dumb", EXPLORER_SECRET="s" * 40)
        os.environ.update(GOGC="off", GOMAXPROCS="1")  # Helm and kubectl end before a collection would pay
        yield
