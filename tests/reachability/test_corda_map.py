"""Whether a Corda network map has every node, read as nodes read it."""

from __future__ import annotations

import hashlib
import itertools
import re
from collections.abc import AsyncIterator

import pytest
from aiohttp import web

from bevel_tui.platforms.corda.network_map_documents import find_documents
from bevel_tui.platforms.corda.probes import check_listed_nodes
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target

FIRST, SECOND, NOTARY = "O=Carrier,L=Oslo,C=NO", "O=Carrier,OU=Node 2,L=Oslo,C=NO", "O=Supply,OU=Notary,L=Rome,C=IT"


class Map:
    """A network map on loopback: `documents` are what it says of nodes, `parameters` of the network."""

    def __init__(self) -> None:
        self.documents = [self.serialized(name) for name in (FIRST, SECOND, NOTARY)]
        self.parameters = self.serialized(NOTARY)

    @staticmethod
    def serialized(name: str) -> bytes:
        return b"corda\1\0\0" + b"\xa1\5".join(part.partition("=")[2].encode() for part in name.split(","))

    def hash(self, document: bytes) -> bytes:
        return hashlib.sha256(document).digest()

    async def answer(self, request: web.BaseRequest) -> web.Response:
        parts = request.path.strip("/").split("/")
        if parts == ["network-map"]:
            hashes = [self.hash(each) for each in (*self.documents, self.parameters + b"!")]
            return web.Response(body=b"corda\1\0\0" + b"".join(b"\xa0\x20" + each + b"\x45" for each in hashes))
        known = {"node-info": self.documents, "network-parameters": [self.parameters + b"!"]}[parts[1]]
        found = next((each for each in known if self.hash(each).hex().upper() == parts[2]), None)
        return web.Response(status=404) if found is None else web.Response(body=found)


@pytest.fixture
async def served() -> AsyncIterator[tuple[Map, Target]]:
    content = Map()
    runner = web.ServerRunner(web.Server(content.answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    yield content, Target("map.east.test", runner.addresses[0][1], "127.0.0.1", Dialer(), 5.0)
    await runner.cleanup()


async def ask(target: Target) -> str:
    found = await check_listed_nodes(target, None, over_tls=False, nodes=[FIRST, SECOND, NOTARY], notaries=[NOTARY])
    return found.words


async def test_a_complete_map_is_well(served: tuple[Map, Target]) -> None:
    assert await ask(served[1]) == "the network map lists all 3 nodes and the notary"


def test_a_name_inside_another_finds_its_own_document() -> None:
    names = [f"O=Manufacturer,OU={unit},L=Rome,C=IT" for unit in ("Manufacturer", "Notary", "Notary 2")]
    for order in itertools.permutations(names):
        documents = {name: Map.serialized(name) for name in order}
        assert find_documents(names, list(documents.values())) == documents


async def test_a_node_that_the_map_lacks_is_named(served: tuple[Map, Target]) -> None:
    del served[0].documents[0]
    with pytest.raises(ProbeError) as caught:
        await ask(served[1])
    assert caught.value.kind == "unlisted" and caught.value.words.endswith(FIRST)


async def test_parameters_without_a_notary_are_reported(served: tuple[Map, Target]) -> None:
    served[0].parameters = b"corda\1\0\0 nobody"
    with pytest.raises(ProbeError, match="the network parameters list none of these notaries"):
        await ask(served[1])


async def test_a_map_in_an_unknown_form_misses_nobody(served: tuple[Map, Target]) -> None:
    served[0].documents = [b"\x1f\x8b compressed"]
    assert re.findall(r"\d+", await ask(served[1])) == ["1"]
