"""Read the network map of a Corda or Corda Enterprise network, since Corda has no blockchain to read."""

from __future__ import annotations

import time
from collections.abc import AsyncGenerator

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, PodUnavailable
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.corda.names import legal_name, list_notary_names, list_parties
from bevel_tui.platforms.corda.network_map_documents import (
    find_documents,
    is_named_in,
    read_hashes,
    read_publication_time,
)
from bevel_tui.platforms.corda.probes import MapReader
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network, Organization

#: seconds between polls of the network map; the nodes themselves poll it once a minute
_POLL_SECONDS = 10.0


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield each node with its role, once at the start and again whenever its network map entry changes.

    Corda has no blocks to yield. See `LedgerReader.follow`.
    """
    reported: dict[str, NodeHeight] = {}
    while True:
        for node in await read_network_map(network, access):
            if reported.get(node.node) != node:
                reported[node.node] = node
                yield node
        if not query.follow:
            return
        await access.pause(_POLL_SECONDS)


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """Return None, because Corda transactions are only visible to their participants."""
    return None


async def read_network_map(network: Network, access: LedgerAccess) -> list[NodeHeight]:
    """Return the status of each of the preset's nodes in the network map.

    Raise PodUnavailable if the network map cannot be read.
    """
    maps = [MapReader(n.target, n.trust, n.endpoint.over_tls) for n in await access.nodes("network-map") if n.target]
    if not maps:
        raise PodUnavailable("no network map is reachable from this machine")
    try:
        hashes = read_hashes(await maps[0].read())
        documents = await maps[0].read_all("node-info", hashes)
        parameters = b"".join(await maps[0].read_all("network-parameters", hashes))
    except ProbeError as error:
        raise PodUnavailable(f"the network map is not responding: {error.words}") from None
    nodes = list_parties(network)
    names = [legal_name(organization, release) for organization, release in nodes]
    listed = find_documents(names, documents)
    heights = []
    for (organization, release), name in zip(nodes, names, strict=True):
        if not documents:
            problem = "the network map lists no nodes"
        elif name not in listed and listed:  # if no name matched at all, the map is in an unknown format
            problem = "the network map does not list this node"
        else:
            problem = _find_notary_problem(organization, release, parameters)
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


def _find_notary_problem(organization: Organization, release: NamedRelease, parameters: bytes) -> str:
    if release.role != "notary" or any(
        is_named_in(name, parameters) for name in list_notary_names(organization, release)
    ):
        return ""
    return "the network parameters do not list this node as a notary"
