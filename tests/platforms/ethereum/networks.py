"""Networks as earlier versions deployed them, and requests through a simulated gateway."""

from __future__ import annotations

from typing import Any

import aiohttp

from bevel_tui.network.model import Network


def with_open_defaults(network: Network) -> Network:
    """The network with the defaults of Bevel's charts."""
    organizations = tuple(one.model_copy(update={"exposure": "open"}) for one in network.organizations)
    return network.model_copy(update={"organizations": organizations})


async def call_gateway(run: Any, host: str, method: str, *params: Any) -> tuple[int, Any]:
    """The HTTP status and the JSON-RPC answer at a host of a `Rehearsal`."""
    world = run.box.world
    (address,) = world.names.addresses(host)
    body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)}
    url = f"http://{world.dial[f'{address}:80']}/"
    async with aiohttp.ClientSession() as session, session.post(url, json=body, headers={"Host": host}) as answer:
        return answer.status, await answer.json() if answer.status == 200 else None
