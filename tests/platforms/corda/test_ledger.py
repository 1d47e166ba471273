"""The nodes of a Corda network as its network map lists them."""

from __future__ import annotations

import time
from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import Any

import pytest
from aiohttp import web

from bevel_tui.network.load import load
from bevel_tui.platforms.common.access.ledger_access import NodeAccess, PodUnavailable
from bevel_tui.platforms.corda.explorer import follow
from bevel_tui.platforms.corda.names import NODE_CHARTS, legal_name, releases
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.ledger import LedgerQuery, NodeHeight
from tests.reachability.corda_map_server import NetworkMapServer

NETWORK = load("corda-two-clusters")
NAMES = [
    legal_name(organization, release)
    for organization in NETWORK.organizations
    for release in releases(NETWORK, organization)
    if release.chart in NODE_CHARTS
]
PUBLISHED = int(time.time()) - 60


def serial(seconds: float) -> bytes:
    """A long of AMQP 1.0 with milliseconds."""
    return b"\x81" + int(seconds * 1000).to_bytes(8, "big")


@pytest.fixture
async def served() -> AsyncIterator[tuple[NetworkMapServer, Any]]:
    content = NetworkMapServer()
    content.documents = [NetworkMapServer.serialized(name) + serial(5) + serial(PUBLISHED) for name in NAMES]
    content.parameters = b"".join(map(NetworkMapServer.serialized, NAMES))
    runner = web.ServerRunner(web.Server(content.answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    target = Target("map.east.test", runner.addresses[0][1], "127.0.0.1", Dialer(), 5.0)
    endpoint: Any = SimpleNamespace(over_tls=False)

    async def nodes(probe: str) -> list[NodeAccess]:
        assert probe == "network-map"
        return [NodeAccess(endpoint, target)]

    yield content, SimpleNamespace(nodes=nodes)
    await runner.cleanup()


async def read(access: Any) -> dict[str, NodeHeight]:
    items = [item async for item in follow(NETWORK, access, LedgerQuery(follow=False))]
    return {item.node: item for item in items if isinstance(item, NodeHeight)}


async def test_every_node_tells_its_role_and_publication(served: Any) -> None:
    nodes = await read(served[1])
    assert len(nodes) == len(NAMES)
    assert {node.published for node in nodes.values()} == {PUBLISHED}
    assert [name for name, node in nodes.items() if node.role == "notary"] == ["notary-supplychain-1"]
    assert not [node for node in nodes.values() if node.problem]


async def test_a_missing_node_and_notary_are_told(served: Any) -> None:
    missing = next(name for name in reversed(NAMES) if "Notary" not in name)
    served[0].documents = [each for each in served[0].documents if NetworkMapServer.serialized(missing) not in each]
    served[0].parameters = b"corda\1\0\0 nobody"
    with_problem = [node for node in (await read(served[1])).values() if node.problem]
    assert sorted((node.role, node.published) for node in with_problem) == [("", None), ("notary", PUBLISHED)]


async def test_an_unreachable_map_is_refused() -> None:
    async def nodes(probe: str) -> list[NodeAccess]:
        return []

    with pytest.raises(PodUnavailable, match="no network map"):
        await read(SimpleNamespace(nodes=nodes))
