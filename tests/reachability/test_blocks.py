"""Whether a chain makes blocks, asked of a simulated node over HTTP; time passes only by waiting."""

from __future__ import annotations

import asyncio
import json
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest

from bevel_tui.platforms.ethereum.consensus_limits import idle_period, longest_pause
from bevel_tui.platforms.ethereum.probes import grows
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from tests.platforms.networks import besu, quorum

Ask = Callable[[float, float], Awaitable[str]]


@asynccontextmanager
async def chain(*made: float, clock_lead: float = 0.0) -> AsyncIterator[Ask]:
    """A node whose blocks are made at these seconds from now; it answers how `grows` sees it."""
    begun = time.time()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        length = next(
            int(line[15:]) for line in head.decode().split("\r\n") if line.lower().startswith("content-length")
        )
        asked = json.loads(await reader.readexactly(length))["method"]
        blocks = [at for at in made if begun + at <= time.time()]
        newest = {"number": hex(len(blocks)), "timestamp": hex(int(begun + clock_lead + blocks[-1]))}
        body = json.dumps({"result": hex(len(blocks)) if asked == "eth_blockNumber" else newest}).encode()
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s" % (len(body), body))
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]

    async def ask(period: float, pause: float) -> str:
        target = Target("node.example.test", port, "127.0.0.1", Dialer(), 5.0)
        return (await grows(target, None, over_tls=False, period=period, pause=pause)).words

    async with server:
        yield ask


async def test_an_idle_goquorum_chain_needs_no_new_block() -> None:
    network = quorum()
    async with chain(-130, -65, 5) as ask:
        started = time.time()
        number, age = re.findall(r"\d+", await ask(idle_period(network.platform), longest_pause(network)))[:2]
        assert number == "2" and 60 <= int(age) < 70
        assert time.time() - started < 2


async def test_a_chain_with_a_validator_down_is_waited_for() -> None:
    """A block comes 30 s after the one before: a round of 20 s fails first."""
    network = besu()
    started = time.time()
    async with chain(-12, -2, 28) as ask:
        assert await ask(idle_period(network.platform), longest_pause(network)) == "blocks are being created: 2, then 3"
        assert time.time() - started >= 28, "3 is the new block, not the age of block 2"


async def test_recent_block_passes_the_check_without_a_wait() -> None:
    async with chain(*range(-61, 0, 5), 30) as ask:
        number, age = re.findall(r"\d+", await ask(5, 30))
        assert number == "13" and int(age) <= 5, "after a wait, the second number would be block 14"


@pytest.mark.parametrize("network", [besu(), quorum()], ids=["besu", "quorum"])
async def test_a_chain_that_stands_still_is_halted(network) -> None:
    async with chain(-400, -300) as ask:
        started = time.time()
        with pytest.raises(ProbeError, match="latest block is still 2"):
            await ask(idle_period(network.platform), longest_pause(network))
        assert time.time() - started < 35


async def test_a_chain_without_a_first_block_is_halted() -> None:
    async with chain(-1) as ask:
        with pytest.raises(ProbeError, match="no new block"):
            await ask(10, 30)


async def test_a_chain_whose_clocks_are_ahead_is_only_halted_after_its_pause() -> None:
    async with chain(-11, -1, 28, clock_lead=900) as ask:
        assert await ask(10, 30) == "blocks are being created: 2, then 3"
        assert await ask(600, 610) == (
            "the latest block (3) is ahead of this machine's clock, and the next one may not be due yet"
        )
        with pytest.raises(ProbeError, match="no new block"):
            await ask(10, 30)


@pytest.mark.parametrize("clock_lead", [0, 900])
async def test_a_block_is_not_awaited_for_much_longer_than_the_longest_pause(clock_lead) -> None:
    async with chain(-70, -60, clock_lead=clock_lead) as ask:
        with pytest.raises(ProbeError, match="no new block within 13 s"):
            await ask(10, 10)
