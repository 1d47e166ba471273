"""Whether a Corda network map has every node, read as nodes read it."""

from __future__ import annotations

import itertools
import re
from collections.abc import AsyncIterator

import pytest
from aiohttp import web

from bevel_tui.platforms.corda.network_map_documents import find_documents
from bevel_tui.platforms.corda.probes import check_listed_nodes
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from tests.reachability.corda_map_server import FIRST, NOTARY, SECOND, NetworkMapServer


@pytest.fixture
async def served() -> AsyncIterator[tuple[NetworkMapServer, Target]]:
    content = NetworkMapServer()
    runner = web.ServerRunner(web.Server(content.answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    yield content, Target("map.east.test", runner.addresses[0][1], "127.0.0.1", Dialer(), 5.0)
    await runner.cleanup()


async def ask(target: Target) -> str:
    found = await check_listed_nodes(target, None, over_tls=False, nodes=[FIRST, SECOND, NOTARY], notaries=[NOTARY])
    return found.words


async def test_a_complete_map_is_well(served: tuple[NetworkMapServer, Target]) -> None:
    assert await ask(served[1]) == "the network map lists all 3 nodes and the notary"


def test_a_name_inside_another_finds_its_own_document() -> None:
    names = [f"O=Manufacturer,OU={unit},L=Rome,C=IT" for unit in ("Manufacturer", "Notary", "Notary 2")]
    for order in itertools.permutations(names):
        documents = {name: NetworkMapServer.serialized(name) for name in order}
        assert find_documents(names, list(documents.values())) == documents


async def test_a_node_that_the_map_lacks_is_named(served: tuple[NetworkMapServer, Target]) -> None:
    del served[0].documents[0]
    with pytest.raises(ProbeError) as caught:
        await ask(served[1])
    assert caught.value.kind == "unlisted" and caught.value.words.endswith(FIRST)


async def test_parameters_without_a_notary_are_reported(served: tuple[NetworkMapServer, Target]) -> None:
    served[0].parameters = b"corda\1\0\0 nobody"
    with pytest.raises(ProbeError, match="the network parameters list none of these notaries"):
        await ask(served[1])


async def test_a_map_in_an_unknown_form_misses_nobody(served: tuple[NetworkMapServer, Target]) -> None:
    served[0].documents = [b"\x1f\x8b compressed"]
    assert re.findall(r"\d+", await ask(served[1])) == ["1"]
