"""Run commands of bevel-tui in a process of their own against simulated clusters."""

from __future__ import annotations

import asyncio
import os

from bevel_tui.sandbox.process import RunningSandbox
from tests import preloaded


async def run_bevel_tui(running: RunningSandbox, *arguments: str) -> tuple[int, str, str]:
    """The exit code, the output and the error output of a command that changes clusters without a question.

    It runs in the project's folder.
    """
    words = (*arguments, "--kubeconfig", str(running.kubeconfig), "--yes")
    process = await asyncio.to_thread(preloaded.run, words, dict(os.environ), 500)
    return process.returncode, process.stdout, process.stderr
