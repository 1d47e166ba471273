"""Read the metrics of a ledger's nodes through forwarded ports.

That way needs no pod, no write and no gateway, and NetworkPolicies do not close it. A node that cannot be read has no
figures, which the verdict reports as unknown.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping, Sequence

from bevel_tui.clusters.metrics_page import read_metrics_page
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.kube.client import ApiError, KubeClient
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.snapshot import LedgerFigures, NetworkFacts, Snapshot

#: seconds for one node
_PATIENCE = 5.0
_AT_ONCE = 16


async def read_node_metrics(
    snapshot: Snapshot, network: NetworkFacts, clients: Mapping[str, KubeClient], refused: set[tuple[str, str]]
) -> tuple[LedgerFigures, ...]:
    """The figures of the ready nodes. `clients` are by the names of the snapshot's clusters.

    `refused` collects the clusters and namespaces in which the user may not forward ports. They are not asked again.
    """
    shape = read_shape(network.document)
    if shape is None or (metrics := shape.metrics) is None:
        return ()
    limit = asyncio.Semaphore(_AT_ONCE)

    async def read_node(state: NodeState) -> Sequence[LedgerFigures]:
        place = (state.cluster, state.node.namespace)
        if not state.pod or state.node.role not in metrics.roles or state.cluster not in clients or place in refused:
            return ()
        try:
            async with limit:
                page = await read_metrics_page(
                    clients[state.cluster], state.node.namespace, state.pod, metrics.port, _PATIENCE
                )
        except (ApiError, ProbeError, OSError) as error:
            if isinstance(error, ApiError) and error.status == 403:
                refused.add(place)
            return ()
        names = (state.cluster, state.node.organization, state.node.release)
        return metrics.read_page(page, LedgerFigures(*names, network=network.name, asked=time.time()))

    answers = await asyncio.gather(*map(read_node, list_node_states(snapshot, network)))
    return tuple(figures for answer in answers for figures in answer)
