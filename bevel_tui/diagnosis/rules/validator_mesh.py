"""Report validators that may reach each other only through the founder's cluster (LEDGER-MESH).

Such a ledger works, because validators forward each other's messages, but it stops when that cluster is lost.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS
from bevel_tui.records.commands import CHECK, kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names

#: in a larger network, a node reaches its peer limit before it is connected to all others
_MAX_NODES = 25
_REMEDY = advise(
    "If a cluster has just returned, wait two minutes. Otherwise, test the connections between the clusters with ",
    CHECK,
    ". If they work, restart these validators one at a time, so that they read their list of peers "
    "again. This warning pauses for a minute after each restart.",
)


@snapshot_rule
def report_unconnected_validators(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report LEDGER-MESH for a ledger that has validators in three or more clusters, and no other problem."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        is_settled = all(state.is_working and state.settled <= snapshot.taken for state in health.nodes)
        if health.answer != "yes" or health.reason or not is_settled or len(health.nodes) > _MAX_NODES:
            continue
        validators = [state for state in health.nodes if state.node.role == "validator"]
        if len({state.cluster for state in validators}) < MIN_CLUSTERS:
            continue
        hub = validators[0].cluster
        dependent = [state for state in validators if _may_depend_on(hub, state, health.nodes)]
        if dependent:
            first = dependent[0]
            names = join_names([str(state.node) for state in dependent])
            yield ClusterItem(first.cluster, "Ledger", "", first.node.release).report(
                "LEDGER-MESH",
                f"The ledger may stop if cluster {hub} is lost. Too few peers are connected to {names}.",
                _REMEDY,
                command=kubectl(first.node.namespace, f"delete pod {first.pod}"),
                evidence=[f"{state.node} has {state.figures[0].peers} peers" for state in dependent],
            )


def _may_depend_on(hub: str, validator: NodeState, nodes: Sequence[NodeState]) -> bool:
    """Return whether the nodes of its own cluster and of `hub` could account for all of a validator's peers."""
    figures = validator.find_figures("")
    if validator.cluster == hub or figures is None or figures.peers is None:
        return False
    sizes = Counter(state.cluster for state in nodes)
    return figures.peers < sizes[hub] + sizes[validator.cluster]
