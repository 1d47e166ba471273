"""Every ledger with blocks reports its head in the same way, from a server on loopback."""

import contextlib
import time

import pytest
from aiohttp import test_utils, web

from bevel_tui import api
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_sessions import open_node, read_head, share_resources
from bevel_tui.platforms.common.quorums import LedgerNode

NODE = LedgerNode("bank", "east", "bank-net", "node-1", "validator")


class FakeClient:
    """Forwards every port to a server that responds with `body`, or refuses if there is none."""

    def __init__(self, body):
        self.body = body
        self.ports = []
        self.open_count = 0

    async def respond(self, request):
        return web.Response(text=self.body) if isinstance(self.body, str) else web.json_response({"result": self.body})

    @contextlib.asynccontextmanager
    async def forward_port(self, namespace, pod, port):
        if self.body is None:
            raise ApiError(403, "Forbidden", "pods/portforward is forbidden")
        self.ports.append(port)
        self.open_count += 1
        try:
            async with test_utils.RawTestServer(self.respond) as server:
                yield server.port
        finally:
            self.open_count -= 1


async def ask(preset, client):
    async with open_node(api.load(preset), NODE, "node-1-0", client) as session:
        return await read_head(session)


@pytest.mark.parametrize(
    ("preset", "body", "port", "channel"),
    [
        ("besu-two-clusters", {"number": "0x7", "timestamp": "0x1"}, 8545, ""),
        ("substrate-two-clusters", {"number": "0x7"}, 9933, ""),
        ("fabric-two-clusters", 'ledger_blockchain_height{channel="goods"} 8\n', 9443, "goods"),
    ],
)
async def test_a_head_costs_one_port_that_is_closed_afterwards(preset, body, port, channel):
    client = FakeClient(body)
    assert [(head.channel, head.height) for head in await ask(preset, client)] == [(channel, 7)]
    assert (client.ports, client.open_count) == ([port], 0)


async def test_a_node_that_does_not_count_its_peers_still_has_a_head():
    client = FakeClient({"number": "0x7", "timestamp": "0x1"})
    async with open_node(api.load("besu-two-clusters"), NODE, "node-1-0", client) as session:
        (head,) = await read_head(session, with_peers=True)
    assert (head.height, head.peers) == (7, None)


@pytest.mark.parametrize("units_per_second", [1, 10**9])
async def test_a_blocks_age_is_in_seconds_also_with_raft(units_per_second):
    timestamp = hex(int(time.time() - 1000) * units_per_second)
    (head,) = await ask("quorum-two-clusters", FakeClient({"number": "0x7", "timestamp": timestamp}))
    assert 1000 <= head.block_age < 2000


@pytest.mark.parametrize("body", [None, "<html>", {}, {"number": 7, "timestamp": "0x1"}])
async def test_a_refusal_or_a_malformed_block_is_no_head(body):
    assert await ask("besu-two-clusters", FakeClient(body)) is None


async def test_sessions_with_the_same_resources_reuse_a_port():
    client = FakeClient({"number": "0x7", "timestamp": "0x1"})
    async with share_resources() as resources:
        for _ in range(2):
            async with open_node(api.load("besu-two-clusters"), NODE, "node-1-0", client, resources) as session:
                assert await read_head(session)
    assert (client.ports, client.open_count) == ([8545], 0)
