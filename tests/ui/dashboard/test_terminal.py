"""On a real terminal: from a broken network to its repair, with keys only."""

from __future__ import annotations

import asyncio
import shutil
from pathlib import Path
from typing import cast

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.sandbox.assembly import SandboxRuntime
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.ui.terminal import run_in_tmux

pytestmark = [
    pytest.mark.sandbox,
    pytest.mark.skipif(shutil.which("tmux") is None, reason="tmux is not installed"),
    pytest.mark.timeout(400),
    pytest.mark.usefixtures("real_time"),
]

FAULT = "crash:*genesis*"


async def test_a_broken_network_is_mended_from_the_dashboard(tmp_path: Path) -> None:
    network = api.load(str(Path(__file__).parents[2] / "faults" / "tiny.yaml"))
    context = network.clusters[0].context
    async with serve([ClusterSpec(context)], speed=30, state_dir=tmp_path / "state", faults=[FAULT]) as running:
        kubeconfig = str(running.kubeconfig)
        async for event in api.deploy(network, RunOptions(kubeconfig=kubeconfig, journal=False)):
            last = event
        assert last.outcome == "failed"  # type: ignore[union-attr]

        loop = asyncio.get_running_loop()

        def mend() -> None:
            with run_in_tmux(tmp_path, "dashboard", "--kubeconfig", kubeconfig, size=(100, 30)) as person:
                person.wait("Job besu-genesis-init failed", "simulated", "tiny")
                person.keys("Enter")
                person.wait("About JOB-BACKOFF", "BackoffLimitExceeded")  # not the preview: the screen
                person.keys("a")
                person.wait("Choose an action", "Rerun the Job")
                person.keys("1")
                person.wait("bevel-tui deletes the Job and its pods")
                # a thread of its own types; the sandbox belongs to the loop
                loop.call_soon_threadsafe(cast("SandboxRuntime", running.runtime).world.active_faults.heal, FAULT)
                person.press_yes()
                person.wait("✓ resolved")
                person.keys("Escape")
                person.wait("3 of 5 releases")
                # The finding can disappear before the repair has ended, and quitting would then need confirmation.
                person.keys("4")
                person.wait("Rerun the Job (")
                person.keys("C-q")
                person.wait("left with 0")

        await asyncio.to_thread(mend)
        async for event in api.deploy(network, RunOptions(kubeconfig=kubeconfig, journal=False)):
            last = event
        assert last.outcome == "ok"  # type: ignore[union-attr]
