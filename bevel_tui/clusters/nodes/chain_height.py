"""Read a chain's latest block number from its nodes, using port forwarding so that no gateway is needed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import chain

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_queries import read_figures
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.node_roles import list_consensus_sets
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.registry import platform
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.tasks import gather_all

#: allowed clock skew between this machine and a node, in seconds
_CLOCK_TOLERANCE = 30


async def read_chain_height(
    network: Network, steps: Iterable[Step], clusters: Mapping[str, ConnectedCluster]
) -> int | None:
    """Return the highest block number among the nodes in `steps`.

    Return None if none of them has a recent block, because the rest of the network may then be far ahead.
    """
    metrics = platform(network.platform.type).checks().node_metrics(network)
    if metrics is None:
        return None

    async def read_heights(step: ReleaseStep, pod: str) -> list[int]:
        client = clusters[step.cluster].client
        seconds = network.probe.timeout
        readings = await read_figures(client, str(step.namespace), pod, metrics, seconds) or ()
        return [reading.height or 0 for reading in readings if _is_recent(reading, metrics)]

    releases = [step for step in steps if isinstance(step, ReleaseStep) and step.cluster in clusters]
    heights = await gather_all(
        read_heights(step, f"{ref.name}-0") for step in releases for ref in list_consensus_sets(step)
    )
    return max(chain(*heights), default=None)


def _is_recent(figures: LedgerMetrics, metrics: NodeMetrics) -> bool:
    return figures.block_age is not None and figures.block_age <= metrics.longest_pause + _CLOCK_TOLERANCE
