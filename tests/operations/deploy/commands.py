"""Run commands of bevel-tui in a process of their own against simulated clusters."""

from __future__ import annotations

import asyncio
import sys

from bevel_tui.sandbox.process import RunningSandbox


async def run_bevel_tui(running: RunningSandbox, *arguments: str) -> tuple[int, str, str]:
    """The exit code, the output and the error output of a command that changes clusters without a question."""
    line = (sys.executable, "-m", "bevel_tui", *arguments, "--kubeconfig", str(running.kubeconfig), "--yes")
    process = await asyncio.create_subprocess_exec(*line, stdout=-1, stderr=-1)
    output, errors = await process.communicate()
    assert process.returncode is not None
    return process.returncode, output.decode(), errors.decode()
