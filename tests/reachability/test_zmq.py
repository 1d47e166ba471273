"""An Indy node's port is recognised by ZeroMQ's greeting, which the node sends first."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.platforms.indy.probes import probe_zmq_greeting
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target

GREETING = b"\xff\0\0\0\0\0\0\0\x01\x7f\x03"


async def ask(first: bytes | None, *, closes: bool = False, wait_timeout: float = 5.0) -> str:
    """What the probe says of a server that sends `first` (None: nothing)."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if first is not None:
            writer.write(first)
            await writer.drain()
        if not closes:
            await reader.read()
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    async with server:
        port = server.sockets[0].getsockname()[1]
        found = await probe_zmq_greeting(Target("127.0.0.1", port, "127.0.0.1", Dialer(), wait_timeout))
        return found.words


async def test_a_node_that_greets_is_well() -> None:
    assert "Indy" in await ask(GREETING)


@pytest.mark.parametrize(
    ("first", "closes", "kind", "words"),
    [
        (None, False, "backend", "does not respond"),
        (None, True, "backend", "closes it immediately"),
        (GREETING[:4], True, "backend", "closes it immediately"),
        (b"HTTP/1.1 400 Bad Request\r\n", False, "answer", "not an Indy node"),
    ],
)
async def test_what_is_no_node_is_refused(first: bytes | None, closes: bool, kind: str, words: str) -> None:
    with pytest.raises(ProbeError, match=words) as no:
        await ask(first, closes=closes, wait_timeout=0.3)
    assert no.value.kind == kind
