"""A deployment from the command line that runs out of time, or that Ctrl+C interrupts."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.cli.virtual_commands import run_command
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

Run = Callable[..., subprocess.CompletedProcess[str]]
ROOT = Path(__file__).parents[2]
PRESET = str(ROOT / "tests" / "faults" / "small.yaml")
TINY = ROOT / "tests" / "faults" / "tiny.yaml"
HELD_STEP = "east/alpha-bes/validator-1"


@pytest.fixture
def kubeconfig(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A sandbox kept up by the command that users type; ended by Ctrl-C, after which nothing of it is left."""
    state = tmp_path_factory.mktemp("state")
    process = subprocess.Popen(
        [sys.executable, "-m", "bevel_tui", "sandbox", "up", "--preset", PRESET, "--speed", "20"],
        cwd=ROOT,
        env={**os.environ, "XDG_STATE_HOME": str(state)},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert process.stdout is not None
    path = process.stdout.readline().strip()
    assert Path(path).stat().st_mode & 0o777 == 0o600
    yield path
    process.send_signal(signal.SIGINT)
    assert process.wait(60) == 0
    assert not Path(path).exists()


def rows(result: subprocess.CompletedProcess[str]) -> list[dict[str, Any]]:
    return [json.loads(line) for line in result.stdout.splitlines()]


def hold_first_validator(sandbox: RunningSandbox) -> None:
    """Keep the pod of validator-1's hook from starting, and so keep Helm running, until the fault "hold" is healed."""
    sandbox.runtime.world.active_faults.activate("hold", FaultEffect("mount"), "*validator-1*")


@in_virtual_time
async def test_a_budget_that_is_too_small_exits_4(tmp_path: Path) -> None:
    async with serve([ClusterSpec("bevel-east")], speed=10, state_dir=tmp_path) as sandbox:
        hold_first_validator(sandbox)
        command = f"bevel-tui --preset {TINY} --kubeconfig {sandbox.kubeconfig} --yes --timeout 2s"
        assert "time limit" in await run_command(command, 4)


async def test_next_run_continues_after_ctrl_c(bevel: Run, tmp_path: Path) -> None:
    preset = tmp_path / "preset.yaml"
    preset.write_text(TINY.read_text() + "  - {name: beta, cluster: east, besu: {validators: 0, members: 1}}\n")
    async with serve([ClusterSpec("bevel-east")], speed=20, state_dir=tmp_path / "state") as sandbox:
        hold_first_validator(sandbox)
        arguments = ("--preset", str(preset), "--kubeconfig", str(sandbox.kubeconfig), "--yes", "-o", "jsonl")
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "bevel_tui", *arguments),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )
        assert process.stdout is not None
        async for line in process.stdout:
            event = json.loads(line)
            if event["type"] == "resource-changed" and (event["step"], event["kind"]) == (HELD_STEP, "Job"):
                os.killpg(process.pid, signal.SIGINT)  # as a terminal does: to the whole group
                break
        sandbox.runtime.world.active_faults.heal("hold")
        output, errors = await process.communicate()
        last = json.loads(output.splitlines()[-1])
        assert process.returncode == 130, errors
        assert (last["type"], last["exit_code"]) == ("run-finished", 130)
        assert b"Traceback" not in errors
        status = await release_states(str(sandbox.kubeconfig))
        assert set(status.values()) == {"deployed"}, status
        again = await asyncio.to_thread(bevel, *arguments)
    assert again.returncode == 0, again.stdout[-2000:]
    installed = {event["step"] for event in rows(again) if event["type"] == "release-applied"}
    assert "east/beta-bes/member-beta-1" in installed
    assert {"east/alpha-bes/genesis", HELD_STEP} <= status.keys()
    assert installed.isdisjoint(status), "they were deployed before"


async def release_states(kubeconfig: str) -> dict[str, str]:
    async with await KubeClient.connect("bevel-east", kubeconfig) as client:
        found = await client.list("v1", "Secret", labels="owner=helm")
    records = [secret["metadata"] for secret in found]
    return {f"east/{meta['namespace']}/{meta['labels']['name']}": meta["labels"]["status"] for meta in records}
