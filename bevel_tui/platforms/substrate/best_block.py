"""Read the number of a Substrate node's best block, which may not be final yet."""

from __future__ import annotations

import json

from bevel_tui.platforms.common.checks import HeightQuery
from bevel_tui.platforms.substrate.names import RPC_PORT
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import Target


async def _read_height(target: Target) -> int | None:
    body = json.dumps([{"jsonrpc": "2.0", "id": 0, "method": "chain_getHeader", "params": []}]).encode()
    response = await http(
        target, None, False, {}, method="POST", headers={"Content-Type": "application/json"}, body=body
    )
    match json.loads(response.body):
        case [{"result": {"number": str(number)}}]:
            return int(number, 16)
    return None


HEIGHT_QUERY = HeightQuery({"validator": RPC_PORT, "member": RPC_PORT}, _read_height)
