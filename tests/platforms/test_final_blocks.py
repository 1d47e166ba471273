"""Only final blocks are compared, which excludes Clique's newest ones."""

import pytest
from aiohttp import test_utils, web

from bevel_tui.platforms.ethereum.probes import _read_recent_blocks
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.json_rpc import RpcClient
from bevel_tui.reachability.protocols.streams import Target


@pytest.mark.parametrize(("mix_hash", "last_final"), [(bytes(32), 80), (b"ctical byzantine fault tolerance", 100)])
async def test_check_keeps_the_height_but_only_final_hashes(mix_hash, last_final):
    async def send_blocks(request):
        numbers = [call["params"][0].replace("latest", hex(100)) for call in await request.json()]
        header = {"hash": "0x" + "ab" * 32, "mixHash": "0x" + mix_hash.hex(), "timestamp": hex(1 << 40)}
        replies = [{"id": index, "result": {**header, "number": number}} for index, number in enumerate(numbers)]
        return web.json_response(replies)

    async with test_utils.RawTestServer(send_blocks) as server:
        node = RpcClient(Target("localhost", server.port, "127.0.0.1", Dialer(), 30.0))
        (reading,) = read_facts({"block": "100", **await _read_recent_blocks(node, 100)})
    assert reading.height == 100
    assert max(number for number, text in reading.hashes.items() if text) == last_final
