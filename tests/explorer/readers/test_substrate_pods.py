"""Blocks of Substrate nodes, read by the pod's script in a real shell with curl, against a server on loopback."""

import shutil
from types import SimpleNamespace

import pytest
from aiohttp import web

from bevel_tui.network.load import load
from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.substrate.explorer import ledger_reader
from bevel_tui.platforms.substrate.explorer.ledger_reader import parse_extrinsic
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from tests.explorer.readers.pod_shell import Shell

#: a time that a block has set (Timestamp.set, 1625708208001 ms, as codec libraries test it), and a transaction of the public
#: development account Alice with a signature of filler
TIME = "0x280403000b819fc2837a01"
SIGNED = "0x49028400d43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d01" + "ab" * 64 + "03000000"


def name_block(number):
    return "0x" + f"{number:064x}"


def answer(method, params):
    if method == "chain_getHeader":
        return {"parentHash": name_block(6), "number": "0x7", "stateRoot": "0x", "digest": {"logs": []}}
    if method == "chain_getBlockHash":
        return name_block(params[0])
    number = int(params[0], 16)
    header = {"parentHash": name_block(number - 1), "number": hex(number), "stateRoot": "0x"}
    return {"block": {"header": header, "extrinsics": [TIME, SIGNED]}, "justifications": None}


async def handle(request):
    call = await request.json()
    return web.json_response({"jsonrpc": "2.0", "result": answer(call["method"], call["params"]), "id": call["id"]})


class Access(Shell):
    """One node, at a server on loopback."""

    def __init__(self, port):
        self.port = port

    async def nodes(self, probe):
        endpoint = SimpleNamespace(
            cluster="east",
            organization="supplychain",
            release="validator-1",
            namespace="net",
            health=f"127.0.0.1:{self.port}",
        )
        return [NodeAccess(endpoint, None)]


@pytest.mark.skipif(shutil.which("curl") is None, reason="the script needs curl")
async def test_script_tells_height_time_and_transactions():
    runner = web.ServerRunner(web.Server(handle))
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    access = Access(site._server.sockets[0].getsockname()[1])
    network = load("substrate-one-cluster")
    try:
        entries = [e async for e in ledger_reader.follow(network, access, LedgerQuery(blocks=2, follow=False))]
        opened = await ledger_reader.read(network, access, name_block(7), "")
        later_entries = ledger_reader.follow(network, access, LedgerQuery(since=1625708209, follow=False))
        later = [e async for e in later_entries if isinstance(e, LedgerBlock)]
    finally:
        await runner.cleanup()
    assert [entry.height for entry in entries if isinstance(entry, NodeHeight)] == [7]
    blocks = [entry for entry in entries if isinstance(entry, LedgerBlock)]
    assert [(block.number, block.hash) for block in blocks] == [(6, name_block(6)), (7, name_block(7))]
    assert blocks[0].time == 1625708208.001
    assert opened == blocks[1]
    assert later == []


def test_signed_transaction_names_its_account():
    transaction = parse_extrinsic(SIGNED)
    assert transaction.kind == "signed transaction"
    assert transaction.sender == "0xd43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d"
