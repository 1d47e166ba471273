"""Compare the blocks of running nodes before a deployment, which has no snapshot. See `block_hashes`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.block_hashes import HashQuerier, NodePod
from bevel_tui.clusters.nodes.newest_blocks import read_newest_blocks
from bevel_tui.network.ledger_forks import ChannelHashes
from bevel_tui.plan.observed.node_roles import name_ledger_pod
from bevel_tui.plan.observed.questions import ComparedBlocks, NewestBlocks
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform


async def read_compared_blocks(
    clusters: Mapping[str, ConnectedCluster], question: ComparedBlocks
) -> Mapping[str, ChannelHashes]:
    """Return the nodes' hashes by channel. Nodes that don't respond are omitted."""
    network = question.network
    reader = platform(network.platform.type).hash_reader()
    if reader is None:
        return {}
    node_ids = tuple(node.id for node in question.nodes)
    readings = await read_newest_blocks(clusters, NewestBlocks(node_ids, network, question.plan))
    steps = {step.id: step for step in select_releases(question.plan.steps)}
    pods = []
    figures = []
    for node in question.nodes:
        pods.append(NodePod(node, node.cluster, name_ledger_pod(steps[node.id])))
        for reading in readings.get(node.id, {}).values():
            figures.append(replace(reading, organization=node.organization, node=node.release))
    clients = {name: access.client for name, access in clusters.items()}
    return await HashQuerier(network, reader, clients).compare_blocks(pods, figures)
