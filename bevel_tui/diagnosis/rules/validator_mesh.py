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
from bevel_tui.records.commands import CHECK, bevel_tui_command, kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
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
        if isolated := _list_isolated(validators, health.nodes):
            yield _report_isolated(network, isolated)
        elif dependent := _list_dependent(validators, health.nodes):
            yield _report_dependent(validators[0].cluster, dependent)


def _count_peers(state: NodeState) -> int | None:
    figures = state.find_figures("")
    return figures.peers if figures else None


def _list_isolated(validators: Sequence[NodeState], nodes: Sequence[NodeState]) -> list[NodeState]:
    """Return the validators of a cluster whose nodes only see each other, which explains why all others lack peers.

    The nodes lose their peers some time before their next block is overdue, which is when the cluster counts as cut off.
    """
    for cluster in dict.fromkeys(state.cluster for state in validators):
        counts = [_count_peers(state) for state in nodes if state.cluster == cluster]
        if all(count is not None and count < len(counts) for count in counts):
            return [state for state in validators if state.cluster == cluster]
    return []


def _list_dependent(validators: Sequence[NodeState], nodes: Sequence[NodeState]) -> list[NodeState]:
    """Return the validators that may depend on the hub, beginning with the one that has the fewest peers.

    A missing connection has two ends. If no validator in a third cluster lacks a peer, the counts are from different moments.
    """
    hub = validators[0].cluster
    lacking = {one.cluster for one in validators if (_count_peers(one) or 0) < len(nodes) - 1}
    dependent = [one for one in validators if _may_depend_on(hub, one, nodes) and lacking - {hub, one.cluster}]
    return sorted(dependent, key=lambda one: _count_peers(one) or 0)


def _report_isolated(network: NetworkFacts, validators: Sequence[NodeState]) -> FindingDraft:
    first = validators[0]
    return ClusterItem(first.cluster, "Ledger", "", first.node.release).report(
        "LEDGER-MESH",
        f"The validators in {first.cluster} may have no peers outside their cluster.",
        "Test the connections between the clusters:",
        command=bevel_tui_command(network.name, "check"),
        evidence=[f"{state.node} has {_count_peers(state)} peers" for state in validators],
    )


def _report_dependent(hub: str, validators: Sequence[NodeState]) -> FindingDraft:
    first = validators[0]
    names = join_names([str(state.node) for state in validators])
    return ClusterItem(first.cluster, "Ledger", "", first.node.release).report(
        "LEDGER-MESH",
        f"The ledger may stop if cluster {hub} is lost. Too few peers are connected to {names}.",
        _REMEDY,
        command=kubectl(first.node.namespace, f"delete pod {first.pod}"),
        evidence=[f"{state.node} has {_count_peers(state)} peers" for state in validators],
    )


def _may_depend_on(hub: str, validator: NodeState, nodes: Sequence[NodeState]) -> bool:
    """Return whether the nodes of its own cluster and of `hub` could account for all of a validator's peers."""
    peers = _count_peers(validator)
    if validator.cluster == hub or peers is None:
        return False
    sizes = Counter(state.cluster for state in nodes)
    return peers < sizes[hub] + sizes[validator.cluster]
