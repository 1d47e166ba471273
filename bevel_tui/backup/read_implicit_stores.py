"""Find out which of Fabric's implicit collections hold data. The preset does not show that, but the blocks do."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.newest_blocks import read_newest_blocks
from bevel_tui.clusters.nodes.private_blocks import read_private_blocks
from bevel_tui.network.ledger.services import list_private_stores
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.private_stores import PrivateStore
from bevel_tui.platforms.registry import platform

#: Each block has to be downloaded, so on a longer channel it is cheaper to save a peer.
_MAX_BLOCKS = 50_000
#: how many blocks are held in memory, and downloaded before the search can end
_BATCH_SIZE = 1_000


async def read_used_stores(
    proposal: Proposal, clusters: Mapping[str, ConnectedCluster], organizations: Collection[str]
) -> list[PrivateStore]:
    """Return these organizations' implicit collections, except those to which no contract has ever written."""
    by_channel: dict[str, list[PrivateStore]] = {}
    for store in list_private_stores(proposal.network):
        if store.is_implicit and any(node.organization in organizations for node in store.holders):
            by_channel.setdefault(store.channel, []).append(store)
    used = []
    for channel, stores in by_channel.items():
        unused_names = await _read_unused_names(proposal, clusters, channel, stores)
        used += [store for store in stores if store.name not in unused_names]
    return used


async def _read_unused_names(
    proposal: Proposal, clusters: Mapping[str, ConnectedCluster], channel: str, stores: Sequence[PrivateStore]
) -> set[str]:
    """Return the collections that no block of the channel writes to. That is none, unless all blocks can be read."""
    network = proposal.network
    reader = platform(network.platform.type).private_data_reader()
    peers = {node.id: node for store in stores for node in store.holders}
    readings = await read_newest_blocks(clusters, NewestBlocks(tuple(peers), network, proposal.plan))
    heights = {node_id: own[channel].height or 0 for node_id, own in readings.items() if channel in own}
    newest = max(heights.values(), default=0)
    if reader is None or not 0 < newest <= _MAX_BLOCKS:
        return set()
    step = next(step for step in select_releases(proposal.plan.steps) if heights.get(step.id) == newest)
    names = {store.name for store in stores}
    remaining = range(newest, 0, -1)
    while names and remaining:
        numbers, remaining = remaining[:_BATCH_SIZE], remaining[_BATCH_SIZE:]
        blocks = await read_private_blocks(network, clusters, peers[step.id], step, channel, numbers)
        if len(blocks) < len(numbers):
            return set()
        writes = (write for block in blocks.values() for write in block.writes)
        names -= {write.collection for write in writes if write.contract not in reader.SYSTEM_CONTRACTS}
    return names
