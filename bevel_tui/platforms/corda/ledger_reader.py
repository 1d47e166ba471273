"""Read the network map of a Corda network, open source or Enterprise. Corda has no chain of blocks."""

from __future__ import annotations

import time
from collections.abc import AsyncGenerator, Mapping
from contextlib import aclosing

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, NodeAccess, PodUnavailable
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.corda.names import legal_name, list_notary_names, list_parties
from bevel_tui.platforms.corda.network_map_documents import (
    find_documents,
    is_named_in,
    read_hashes,
    read_publication_time,
)
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network, Organization

#: seconds between two readings of the map; nodes read it once a minute
_PAUSE = 10.0


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """See `LedgerReader.follow`. Yields every node with its role, and no block."""
    reported: dict[str, NodeHeight] = {}
    while True:
        for node in await read_network_map(network, access):
            if reported.get(node.node) != node:
                reported[node.node] = node
                yield node
        if not query.follow:
            return
        await access.pause(_PAUSE)


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """See `LedgerReader.read`. Transactions of Corda are known to their participants only."""
    return None


async def read_network_map(network: Network, access: LedgerAccess) -> list[NodeHeight]:
    """The nodes of the preset as the network map lists them. Raises PodUnavailable if no map can be read."""
    maps = [node for node in await access.nodes("network-map") if node.target is not None]
    if not maps:
        raise PodUnavailable("no network map is reachable from this machine")
    try:
        hashes = read_hashes(await _read_document(maps[0], ""))
        documents = await _read_documents(maps[0], hashes, "node-info")
        parameters = b"".join((await _read_documents(maps[0], hashes, "network-parameters")).values())
    except ProbeError as error:
        raise PodUnavailable(f"the network map is not responding: {error.words}") from None
    nodes = list_parties(network)
    names = [legal_name(organization, release) for organization, release in nodes]
    listed = find_documents(names, list(documents.values()))
    heights = []
    for (organization, release), name in zip(nodes, names, strict=True):
        if not documents:
            problem = "the network map lists no nodes"
        elif name not in listed and listed:  # without any name, the map has a form that is unknown here
            problem = "the network map does not list this node"
        else:
            problem = _judge_notary(organization, release, parameters)
        height = NodeHeight(
            node=release.name,
            organization=organization.name,
            cluster=organization.cluster,
            role="notary" if release.role == "notary" else "",
            published=read_publication_time(listed[name], time.time()) if name in listed else None,
            problem=problem,
        )
        heights.append(height)
    return heights


def _judge_notary(organization: Organization, release: NamedRelease, parameters: bytes) -> str:
    if release.role != "notary" or any(
        is_named_in(name, parameters) for name in list_notary_names(organization, release)
    ):
        return ""
    return "the network parameters do not list this node as a notary"


async def _read_documents(node: NodeAccess, hashes: list[str], kind: str) -> Mapping[str, bytes]:
    """The documents of a kind by their hash."""

    async def read_one(digest: str) -> AsyncGenerator[tuple[str, bytes]]:
        yield digest, await _read_document(node, f"/{kind}/{digest}")

    async with aclosing(join_streams([read_one(digest) for digest in hashes])) as documents:
        return {digest: document async for digest, document in documents if document}


async def _read_document(node: NodeAccess, path: str) -> bytes:
    """A document of the map. Empty if it does not have it. Raises ProbeError."""
    if node.target is None:
        return b""
    answer = await http(node.target, node.trust, node.endpoint.over_tls, {}, path=f"/network-map{path}")
    return answer.body if answer.status == 200 else b""
