"""Nodes that announce their blocks over a WebSocket, as Besu documents it (RPC Pub/Sub)."""

import json
from contextlib import aclosing

import pytest
from aiohttp import web

from bevel_tui.platforms.ethereum.explorer.ledger_reader import _receive_heads
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target


async def receive(replies, *, host="node.example.test"):
    """The numbers that a server's `replies` to a subscription announce, and the request that it got."""
    requests = []

    async def handle(request):
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        requests.append((request.host, json.loads(await socket.receive_str())))
        for reply in replies:
            await socket.send_json({"jsonrpc": "2.0", **reply})
        return socket

    runner = web.ServerRunner(web.Server(handle))
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    port = site._server.sockets[0].getsockname()[1]
    target = Target(host, 80, host, Dialer({f"{host}:80": f"127.0.0.1:{port}"}), 5.0)
    try:
        async with aclosing(_receive_heads(target)) as numbers:
            return [number async for number in numbers], requests
    finally:
        await runner.cleanup()


def announce(number):
    return {"method": "eth_subscription", "params": {"subscription": "0x1", "result": {"number": hex(number)}}}


async def test_subscription_announces_each_new_block():
    numbers, requests = await receive([{"id": 1, "result": "0x1"}, announce(7), announce(8)])
    assert numbers == [None, 7, 8]
    ((host, request),) = requests
    assert host == "node.example.test"
    assert (request["method"], request["params"]) == ("eth_subscribe", ["newHeads"])


async def test_node_without_subscriptions_is_left():
    refusal = {"id": 1, "error": {"code": -32601, "message": "Method not found"}}
    assert (await receive([refusal, announce(7)]))[0] == []


async def test_refused_connection_is_an_error_of_the_probe():
    target = Target("localhost", 1, "127.0.0.1", Dialer(), 5.0)
    with pytest.raises(ProbeError, match="cannot open a WebSocket connection"):
        _ = [number async for number in _receive_heads(target)]
