"""The script that a node's container runs tells a node from a gateway without one."""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import socket

import pytest

from bevel_tui.reachability.links.dial_script import SCRIPT, SCRIPT_NAME


async def keep(reader, writer):
    with contextlib.closing(writer):
        await reader.read()


async def greet(reader, writer):
    writer.write(b"\xff")
    await keep(reader, writer)


async def close(reader, writer):
    writer.close()


@pytest.mark.skipif(not (shutil.which("bash") and shutil.which("timeout")), reason="needs bash and timeout")
async def test_outcomes():
    async with contextlib.AsyncExitStack() as stack:
        reserved = stack.enter_context(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        expected = {f"127.0.0.1:{reserved.getsockname()[1]}": "refused"}
        for handler, outcome in ((keep, "ok"), (greet, "ok"), (close, "closed")):
            server = await stack.enter_async_context(await asyncio.start_server(handler, "127.0.0.1", 0))
            expected[f"127.0.0.1:{server.sockets[0].getsockname()[1]}"] = outcome
        command = ("bash", "-c", SCRIPT, SCRIPT_NAME, "30", *expected)
        process = await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)
        output, _ = await process.communicate()
    assert dict(map(str.split, output.decode().splitlines())) == expected
