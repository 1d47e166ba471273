"""Run the tutorial's commands as written and compare their output, in virtual time and in a temporary working and home directory."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from unittest import mock

import pytest

from bevel_tui.sandbox import process
from bevel_tui.system.tasks import stop_tasks
from tests.cli.virtual_commands import run_command
from tests.docs.pages import ROOT, Edit, assert_is_printed, list_edits, list_outputs, list_shell_blocks
from tests.marks import repeated
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

PAGE = ROOT / "docs" / "tutorial.md"


@contextlib.asynccontextmanager
async def run_in_second_terminal(command: str) -> AsyncIterator[Path]:
    """Run the sandbox that `sandbox up` asks for, and yield its kubeconfig. Only one command can run at a time."""
    with mock.patch.object(process, "run_foreground") as requested:
        await run_command(command)
    kubeconfig = asyncio.get_running_loop().create_future()
    arguments, options = requested.call_args
    sandbox = asyncio.create_task(process.run_foreground(*arguments, **options | {"ready": kubeconfig.set_result}))
    try:
        yield await asyncio.wait_for(kubeconfig, 60)
    finally:
        await stop_tasks(sandbox)


@pytest.mark.parametrize(
    "last_command",
    [
        pytest.param("bevel-tui status", id="first-deployment"),
        repeated("bevel-tui destroy my-network.yaml --yes", id="whole-page"),
    ],
)
@in_virtual_time
async def test_the_tutorial(last_command: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    kubeconfig, command, output = "PATH", "", ""
    samples = list(list_outputs(PAGE))
    async with contextlib.AsyncExitStack() as stack:
        for block in sorted([*list_shell_blocks(PAGE), *list_edits(PAGE), *samples], key=lambda item: item.line):
            if block in samples:
                assert_is_printed(block, output)
            elif command == last_command:
                break
            elif isinstance(block, Edit):
                block.apply(tmp_path)
            elif block.mark == "background":
                kubeconfig = str(await stack.enter_async_context(run_in_second_terminal(block.body)))
            elif block.body.startswith("export "):
                name, _, value = block.body.removeprefix("export ").strip().partition("=")
                monkeypatch.setenv(name, value.replace("PATH", kubeconfig))
            elif block.mark.startswith("run"):
                for line in block.body.splitlines():
                    command, _, file = line.partition(" > ")
                    output = await run_command(command, int(block.mark.partition("exit ")[2] or 0))
                    if file:
                        Path(file).write_text(output)
    assert command == last_command
