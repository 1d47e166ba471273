"""An open p2p port passes only if a node is behind it."""

import asyncio
import contextlib

import pytest

from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.peer_ports import greet_peer, probe_rlpx, probe_throttled_rlpx
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from tests.virtual_clock import run_in_virtual_time


async def node(reader, writer):
    await reader.read(512)


async def besu(reader, writer):
    """Ignores each read that is shorter than its first two bytes say. [besu: ECIESHandshaker.java]"""
    while (message := await reader.read(2048)) and int.from_bytes(message[:2]) > len(message) - 2:
        pass


async def proxy_that_gives_up(reader, writer):
    await asyncio.sleep(3)


async def proxy_that_waits(reader, writer):
    await reader.read()


async def web_server(reader, writer):
    await reader.read(512)
    writer.write(b"HTTP/1.1 400 Bad request\r\n\r\n")


@pytest.mark.parametrize(
    ("behave", "failure"),
    [
        (node, None),
        (besu, None),
        (proxy_that_gives_up, "backend"),
        (proxy_that_waits, "timeout"),
        (web_server, "answer"),
    ],
)
def test_only_a_node_passes(behave, failure):
    async def serve(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            await behave(reader, writer)

    async def find_failure():
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            target = Target(
                "node.test", server.sockets[0].getsockname()[1], "127.0.0.1", Dialer(), 5.0, asyncio.Semaphore()
            )
            try:
                await probe_rlpx(None, target, None)
            except ProbeError as error:
                return error.kind
        return None

    assert run_in_virtual_time(find_failure()) == failure


def test_server_that_only_greets_the_idle_connection_passes():
    """ZeroMQ, which Indy uses, closes a connection without its greeting if the invalid handshake has arrived first."""

    async def serve(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            try:
                await asyncio.wait_for(reader.read(512), 0.2)
            except TimeoutError:
                writer.write(bytes.fromhex("ff00000000000000017f"))
                await reader.read()

    async def greet():
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            target = Target("node.test", server.sockets[0].getsockname()[1], "127.0.0.1", Dialer(), 5.0)
            return await greet_peer(target, {}, "stream")

    assert run_in_virtual_time(greet())


def test_goquorum_port_is_unproven_while_the_node_turns_connections_away():
    accepted = []

    async def serve(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            if not accepted:
                accepted.append(writer)
                await node(reader, writer)

    async def probe_twice():
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            target = Target("node.test", server.sockets[0].getsockname()[1], "127.0.0.1", Dialer(), 5.0)
            return [(await probe_throttled_rlpx(None, target, None)).is_unproven for _ in range(2)]

    assert run_in_virtual_time(probe_twice()) == [False, True]
