"""Read which private data a peer has for some blocks, using port forwarding."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_sessions import open_node
from bevel_tui.plan.observed.node_roles import name_ledger_pod
from bevel_tui.platforms.common.node_questions import NotAskedError
from bevel_tui.platforms.common.private_stores import PrivateBlock
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep

_FAILURES = (NotAskedError, ProbeError, OSError, KeyError, ValueError)
_BLOCKS_PER_CONNECTION = 250
#: Whole blocks are transferred, which takes much longer than a probe.
_TIMEOUT_SECONDS = 120.0
#: how many connections in a row may deliver nothing before the peer counts as not responding
_ATTEMPTS = 3
_RETRY_SECONDS = 3.0


async def read_private_blocks(
    network: Network,
    clusters: Mapping[str, ConnectedCluster],
    node: LedgerNode,
    step: ReleaseStep,
    channel: str,
    numbers: Sequence[int],
) -> dict[int, PrivateBlock]:
    """Return the blocks that a peer delivers, by number. Another operator's peer cannot be queried."""
    reader = platform(network.platform.type).private_data_reader()
    if reader is None or not node.managed or node.cluster not in clusters:
        return {}
    client = clusters[node.cluster].client
    pod = name_ledger_pod(step)
    blocks: dict[int, PrivateBlock] = {}
    remaining = list(numbers)
    failure_count = 0
    while remaining and failure_count < _ATTEMPTS:
        wanted = [(channel, number) for number in remaining[:_BLOCKS_PER_CONNECTION]]
        await asyncio.sleep(failure_count * _RETRY_SECONDS)
        failure_count += 1
        with suppress(*_FAILURES):
            async with (
                open_node(network, node, pod, client, seconds=_TIMEOUT_SECONDS) as session,
                asyncio.timeout(2 * _TIMEOUT_SECONDS),
            ):
                blocks |= {block.number: block for block in await reader.read_blocks(session, wanted)}
        if any(number in blocks for _, number in wanted):
            failure_count = 0
            remaining = [number for number in remaining if number not in blocks]
    return blocks
