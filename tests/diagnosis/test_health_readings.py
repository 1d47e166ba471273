"""What the probe of an Ethereum node reads on the client's way, from a node behind a gateway on loopback."""

import asyncio
import json
import time

import pytest
from eth_hash.auto import keccak

from bevel_tui.platforms.ethereum.probes import json_rpc
from bevel_tui.platforms.ethereum.signing import encode
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target

KEY = bytes(range(64))
OWN, OTHER = keccak(KEY)[-20:], bytes(20)


async def probe(*, validators=(OWN,), age=0, limit=1 << 20, latest=None):
    """The chain has one block, and perhaps a `latest` one that has come since. The gateway refuses bodies over `limit` bytes."""
    extra_data = encode([bytes(32), list(validators), [], 0, []])
    block = {"number": "0x1", "hash": "0x" + "ab" * 32, "timestamp": hex(int(time.time()) - age)}
    results = {"eth_getBlockByNumber": block | {"extraData": f"0x{extra_data.hex()}"}}
    results["net_enode"] = f"enode://{KEY.hex()}@192.0.2.1:30303"

    def answer(request):
        if isinstance(request, list):
            return list(map(answer, request))
        if latest and "latest" in request["params"]:
            return {"id": request["id"], "result": block | latest}
        return {"id": request["id"], "result": results.get(request["method"], "0x1")}

    async def serve(reader, writer):
        head = (await reader.readuntil(b"\r\n\r\n")).lower()
        request = await reader.readexactly(int(head.partition(b"content-length:")[2].split()[0]))
        status, body = (200, json.dumps(answer(json.loads(request))).encode()) if len(request) <= limit else (413, b"")
        writer.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        await writer.drain()
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        target = Target("node.example.test", server.sockets[0].getsockname()[1], "127.0.0.1", Dialer(), 5.0)
        (reading,) = read_facts((await json_rpc(target, None, over_tls=False)).facts)
    return reading


async def test_a_limit_below_a_transactions_size_fails_the_probe():
    with pytest.raises(ProbeError, match="413"):
        await probe(limit=1024)


async def test_a_slow_probe_reads_the_block_that_came_meanwhile():
    reading = await probe(age=40, latest={"number": "0x9", "timestamp": hex(int(time.time()))})
    assert reading.height == 9 and reading.block_age < 40


async def test_the_facts_keep_the_whole_reading():
    reading = await probe(age=5)
    assert (reading.height, reading.hashes, reading.genesis) == (1, {1: "ab" * 8}, "0x" + "ab" * 32)
    assert reading.block_age >= 5


@pytest.mark.parametrize(
    ("validators", "age", "is_unlisted"),
    [([OTHER], 60, True), ([OTHER, OWN], 60, False), ([], 60, False), ([OTHER], -60, False)],
    ids=["another key", "its key", "a contract lists them", "blocks come"],
)
async def test_a_late_block_tells_whether_the_node_votes(validators, age, is_unlisted):
    assert (await probe(validators=validators, age=age)).is_unlisted is is_unlisted
