"""Read the ledger of Substrate networks, by a pod in each cluster (`ledger_script`)."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, LedgerUnreadable, NodeAccess
from bevel_tui.platforms.common.ledger_pods import (
    build_command,
    describe_query,
    follow_clusters,
    make_height,
    read_texts,
)
from bevel_tui.platforms.substrate.ledger_entries import parse_block
from bevel_tui.platforms.substrate.ledger_script import ROLE, SCRIPT
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.network import Network


async def follow(
    network: Network, access: LedgerAccess, query: LedgerQuery
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield the height of every node of the readable clusters, and each block once."""
    async with aclosing(_follow_clusters(network, access, query, "")) as entries:
        async for entry in entries:
            yield entry


async def read(
    network: Network, access: LedgerAccess, name: str, channel: str
) -> LedgerBlock | LedgerTransaction | None:
    """The block with this number or hash. Nodes do not find transactions by their hash."""
    if not re.fullmatch(r"\d+|0x[0-9a-fA-F]{64}", name):
        return None
    async with aclosing(_follow_clusters(network, access, LedgerQuery(follow=False), name)) as entries:
        async for entry in entries:
            if isinstance(entry, LedgerBlock):
                return entry
    return None


async def _follow_clusters(
    network: Network, access: LedgerAccess, query: LedgerQuery, entry: str
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    nodes = [
        node
        for node in await access.nodes("tcp")
        if node.endpoint.health is not None and node.endpoint.cluster in access.clusters
    ]
    if not nodes:
        raise LedgerUnreadable("the network has no nodes in these clusters")

    def follow_cluster(cluster_nodes: Sequence[NodeAccess]) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        return _follow_cluster(network, access, cluster_nodes, query, entry)

    async with aclosing(follow_clusters(access, nodes, follow_cluster)) as entries:
        async for read_entry in entries:
            yield read_entry


async def _follow_cluster(
    network: Network, access: LedgerAccess, nodes: Sequence[NodeAccess], query: LedgerQuery, entry: str
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    environment = {
        "NODES": " ".join(str(node.endpoint.health) for node in nodes),
        **describe_query(query, entry),
    }
    while True:
        command = build_command(network, nodes, ROLE, SCRIPT, environment)
        async with aclosing(read_texts(access, command)) as texts:
            async for kind, argument, text in texts:
                if kind == "height":
                    yield make_height(nodes[int(argument)], text)
                elif kind == "block":
                    block = parse_block(argument, json.loads(text)["result"])
                    environment["NEXT"] = str(block.number + 1)
                    yield block
        if not query.follow:
            return
        # the pod has reached its time limit: another one goes on
