"""`status` as a process, against a simulated cluster."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.state import inventory
from bevel_tui.network.save import dump
from bevel_tui.sandbox.process import ClusterSpec, serve

pytestmark = pytest.mark.sandbox

NETWORK = api.load("fabric-one-cluster").model_copy(update={"name": "trade"})
#: what only screens, runs and other commands need
UNUSED = (
    "textual",
    "rich.console",
    "ruamel",
    "requests",
    "bevel_tui.ui",
    "bevel_tui.sandbox",
    "bevel_tui.clusters.helm",
    "bevel_tui.clusters.jobs",
    "bevel_tui.clusters.state.bundle_file",
    "bevel_tui.operations.deploy.run.run_lifecycle",
)
#: every 100 modules cost about 3% of the CPU time of `status`
MAX_OWN_MODULES = 860
PROGRAM = """
import atexit, sys
atexit.register(lambda: print(*sys.modules, file=sys.stderr))
from bevel_tui.launch import main
main()
"""


@pytest.fixture
async def kubeconfig(tmp_path: Path) -> AsyncIterator[str]:
    """A cluster with the inventory of `NETWORK`."""
    (cluster,) = NETWORK.clusters
    async with serve([ClusterSpec(cluster.context)], speed=50, state_dir=tmp_path / "state") as running:
        async with await KubeClient.connect(cluster.context, str(running.kubeconfig)) as client:
            await inventory.write(client, inventory.document(NETWORK.name, dump(NETWORK), "plan", cluster.name))
        yield str(running.kubeconfig)


async def run_status(name: str, kubeconfig: str) -> tuple[int | None, str, list[str]]:
    """Return the exit code, the error text, and the imported modules."""
    command = (sys.executable, "-c", PROGRAM, "status", name, "--kubeconfig", kubeconfig)
    process = await asyncio.create_subprocess_exec(
        *command, stdout=asyncio.subprocess.DEVNULL, stderr=asyncio.subprocess.PIPE
    )
    *errors, modules = (await process.communicate())[1].decode().splitlines()
    return process.returncode, "\n".join(errors), modules.split()


async def test_status_imports_only_what_it_runs(kubeconfig: str) -> None:
    _, errors, modules = await run_status(NETWORK.name, kubeconfig)
    assert not errors and "bevel_tui.operations.watch.checks" in modules
    assert [name for name in modules if name.startswith(UNUSED)] == []
    assert len([name for name in modules if name.startswith("bevel_tui.")]) <= MAX_OWN_MODULES


async def test_name_of_a_purged_network_is_reported_as_a_network(kubeconfig: str) -> None:
    code, errors, _ = await run_status("harbour", kubeconfig)
    message, remedy = errors.splitlines()
    assert code == 2 and "network" in message and "harbour" in message
    assert "--kubeconfig" in remedy
