"""Compare a node's latest block with the clock of its own machine, by running `date` in its pod.

Neither the API server nor the machine's Lease can stand in for this. The API server may run on another machine, and a
Lease is only renewed every 10 s, so it still shows the old time just after the clock has jumped ahead.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.measure_pods import read_output
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot


async def compare_with_clock(
    client: ClusterClient, snapshot: Snapshot, state: NodeState, figures: LedgerMetrics
) -> LedgerMetrics:
    """Return a node's `figures` with `has_future_block` set. Raise ApiError, or ValueError if `date` is missing.

    The clock is read after the block, so a clock that has stayed ahead is never earlier than the block.
    """
    cluster = snapshot.cluster(state.cluster)
    pod = cluster.find("Pod", state.node.namespace, state.pod) if cluster else None
    if pod is None or figures.block_age is None:
        return figures
    container = pod.pod_spec.containers[0].name
    own_time = int(await read_output(client, pod, container, ["date", "+%s"]))
    block_time = figures.asked - figures.block_age
    return replace(figures, has_future_block=block_time > own_time + LATENESS)
