"""The script of the pod that reads nodes without a gateway, in a real shell with curl, against servers on loopback."""

import asyncio
import json
import shutil
from types import SimpleNamespace

import pytest
from aiohttp import web

from bevel_tui.network.load import load
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.explorer.ledger_pods import make_height
from bevel_tui.platforms.ethereum.explorer.ledger_pod_reader import follow_in_pods
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from tests.explorer.readers.pod_shell import BLOCK, Shell

NEWEST = int(BLOCK["number"], 16)
TRANSACTION = BLOCK["transactions"][0]["hash"]
ENODE = (
    "enode://79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"
    "483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8@0.0.0.0:30303"
)
#: the address of that key, which belongs to the private key 1
ADDRESS = "0x7e5f4552091a69125d5dfcb7b8c2659029395bdf"

pytestmark = pytest.mark.skipif(shutil.which("curl") is None, reason="the script needs curl")


def answer(method, params):
    if method == "eth_blockNumber":
        return hex(NEWEST)
    if method == "net_enode":
        return ENODE
    if method == "eth_coinbase":
        return ADDRESS
    if method == "eth_getTransactionReceipt" and params == [TRANSACTION]:
        return {"transactionHash": TRANSACTION, "status": "0x1", "gasUsed": "0xfe1a", "logs": []}
    if method == "eth_getTransactionByHash" and params == [TRANSACTION]:
        return BLOCK["transactions"][0]
    if method == "eth_getBlockByNumber" and int(params[0], 16) <= NEWEST:
        number = int(params[0], 16)
        # one block a minute; the real one is the newest
        time = hex(int(BLOCK["timestamp"], 16) - 60 * (NEWEST - number))
        content = BLOCK["transactions"] if number == NEWEST else []
        return {**BLOCK, "miner": ADDRESS, "number": params[0], "timestamp": time, "transactions": content}
    return None


async def handle(request):
    calls = await request.json()
    answers = [
        {"jsonrpc": "2.0", "id": call["id"], "result": answer(call["method"], call["params"])}
        for call in (calls if isinstance(calls, list) else [calls])
    ]
    # some versions answer on several lines
    return web.Response(text=json.dumps(answers if isinstance(calls, list) else answers[0], indent=2))


async def read(query, entry=""):
    server = web.Server(handle)
    async with asyncio.timeout(60):
        runner = web.ServerRunner(server)
        await runner.setup()
        site = web.TCPSite(runner, "127.0.0.1", 0)
        await site.start()
        port = site._server.sockets[0].getsockname()[1]
        endpoint = SimpleNamespace(
            cluster="east",
            organization="supplychain",
            release="validator-1",
            service=f"127.0.0.1:{port}",
            namespace="net",
        )
        silent = SimpleNamespace(**{**vars(endpoint), "release": "validator-2", "service": "127.0.0.1:1"})
        nodes = [NodeAccess(endpoint, None), NodeAccess(silent, None)]
        try:
            return [e async for e in follow_in_pods(load("besu-one-cluster"), Shell(), nodes, query, entry)]
        finally:
            await runner.cleanup()


async def test_script_tells_heights_and_complete_blocks():
    entries = await read(LedgerQuery(blocks=2, follow=False))
    heights = {entry.node: entry for entry in entries if isinstance(entry, NodeHeight)}
    assert heights["validator-1"].height == NEWEST
    assert "is not responding" in heights["validator-2"].problem
    blocks = [entry for entry in entries if isinstance(entry, LedgerBlock)]
    assert [(block.number, block.proposer) for block in blocks] == [
        (NEWEST - 1, "validator-1"),
        (NEWEST, "validator-1"),
    ]
    assert [transaction.status for transaction in blocks[-1].transactions] == ["succeeded"]


async def test_script_finds_the_first_block_since_a_time():
    since = int(BLOCK["timestamp"], 16) - 150
    entries = await read(LedgerQuery(since=since, follow=False))
    assert [entry.number for entry in entries if isinstance(entry, LedgerBlock)] == [NEWEST - 2, NEWEST - 1, NEWEST]


@pytest.mark.parametrize(
    ("entry", "numbers"),
    [("17", [17]), (TRANSACTION, [NEWEST]), ("0x" + "0" * 64, []), (str(NEWEST + 1), [])],
)
async def test_script_finds_one_entry(entry, numbers):
    entries = await read(LedgerQuery(follow=False), entry)
    assert [entry.number for entry in entries if isinstance(entry, LedgerBlock)] == numbers


def test_an_error_of_the_shell_is_the_nodes_problem():
    node = SimpleNamespace(endpoint=SimpleNamespace(release="validator-1", organization="a", cluster="east"))
    height = make_height(node, "sh: fold: not found")
    assert height.height is None
    assert "fold" in height.problem
