"""Name the cluster that a ledger is missing, instead of one of that cluster's nodes.

Pods keep running without their API server, so its silence says nothing about them. Only the nodes in the other clusters
can tell that a cluster is cut off.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.model import VOTER_ROLES, Health, describe_failures
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, is_missed
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS, LedgerNode
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names


def name_lost_cluster(snapshot: Snapshot, shape: LedgerShape, health: Health) -> Health:
    """Return `health` with a reason that names the missing cluster, if that cluster accounts for every fault."""
    silent = _list_silent_clusters(snapshot)
    if health.is_consensus_down:
        return _name_lost_voters(shape, health, silent)
    failing = list_failing_clusters(snapshot, shape, health)
    if health.answer == "unknown" and len(failing) == 1:
        return replace(health, reason=f"cluster {failing[0]} is not responding, and {health.reason}")
    if health.answer != "yes":
        return health
    missing = {
        one.cluster for one in health.nodes if one.state == "down" or (one.cluster in silent and one.node.managed)
    }
    if len(missing) != 1:
        return health
    (cluster,) = missing
    if _has_other_faults(health, cluster):
        return health
    nodes = _list_ledger_holders(health, cluster)
    if cluster not in silent:
        return _name_stopped_cluster(health, cluster, nodes)
    if is_cut_off(shape, health, cluster):
        return replace(health, reason=_describe_lost_clusters([cluster]))
    return replace(health, reason=f"cluster {cluster}'s API server is not responding, so its nodes cannot be checked")


def list_failing_clusters(snapshot: Snapshot, shape: LedgerShape, health: Health) -> list[str]:
    """Return the clusters whose API server or machines are silent, and that have a node that the other nodes miss.

    In the first seconds of a loss, only a forwarded read shows it, because peer counts and Raft have not noticed yet.
    """
    silent = _list_silent_clusters(snapshot)
    responding = {state.cluster for state in health.nodes if not state.is_unreachable} - silent
    nodes = (state for state in health.nodes if state.cluster not in responding)
    return sorted({state.cluster for state in nodes if is_missed(shape, state, health.nodes, counts_halt=False)})


def list_silent_nodes(snapshot: Snapshot, states: Sequence[NodeState]) -> frozenset[LedgerNode]:
    """Return the nodes of the clusters that respond neither at their API server, nor to a check or a forwarded read."""
    silent = _list_silent_clusters(snapshot)
    silent -= {check.cluster for check in snapshot.checks if (check.id, check.status) == ("protocol", "ok")}
    reached = {read.partner for state in states for read in state.relayed if read.state == "answers"}
    silent -= {state.cluster for state in states if state.node.organization in reached}
    return frozenset(state.node for state in states if state.cluster in silent and state.state == "unseen")


def _list_silent_clusters(snapshot: Snapshot) -> set[str]:
    silent = {cluster.cluster for cluster in snapshot.clusters if cluster.access.state == "unreachable"}
    return silent | {check.cluster for check in snapshot.checks if check.code == "cluster-cluster-unreachable"}


def is_cut_off(shape: LedgerShape, health: Health, cluster: str) -> bool:
    """Return whether the nodes in the other clusters miss all of a cluster's nodes."""
    nodes = _list_ledger_holders(health, cluster)
    return bool(nodes) and all(is_missed(shape, state, health.nodes, counts_halt=False) for state in nodes)


def list_expected_peers(peers: Sequence[NodeState], organization: str) -> list[LedgerNode]:
    """Return the peers of a channel that an organization's peer count should include.

    A count does not say which peer is missing. It is one that cannot be observed, if the organization's forwarded reads
    reached all their other targets but not that one.
    """
    reads = [read for state in peers if state.node.organization == organization for read in state.relayed]
    reached = {organization} | {read.partner for read in reads if read.state == "answers"}
    failed = {read.partner for read in reads} - reached
    unreached = [state for state in peers if state.node.organization not in reached]
    lost = {state.node for state in unreached if state.state == "unseen" or state.is_unreachable}
    has_other_failure = any(state.node not in lost and state.node.organization in failed for state in unreached)
    if len(reached) == 1 or has_other_failure:
        lost = set()
    return [state.node for state in peers if state.node not in lost]


def _list_ledger_holders(health: Health, cluster: str) -> list[NodeState]:
    return [state for state in health.nodes if state.cluster == cluster and state.node.role != "chaincode"]


def _has_other_faults(health: Health, cluster: str) -> bool:
    organizations = {state.node.organization for state in health.nodes if state.cluster == cluster}
    return (
        not organizations.issuperset(health.blocked)
        or any(broken.state.cluster != cluster and not broken.is_unconfirmed for broken in health.broken_links)
        or any(cluster not in cut for cut in health.cuts)
        or any(cluster not in (loss.source, loss.target) for loss in health.packet_losses)
    )


def _name_lost_voters(shape: LedgerShape, health: Health, silent: set[str]) -> Health:
    voters = [state for state in health.nodes if state.node.role in VOTER_ROLES]
    clusters = dict.fromkeys(state.cluster for state in voters if state.cluster in silent)
    lost = [cluster for cluster in clusters if is_cut_off(shape, health, cluster)]
    if not lost:
        return health
    reasons = [_describe_lost_clusters(lost)]
    down = [state for state in voters if state.state == "down"]
    if down:
        reasons.append(describe_failures(down))
    return replace(health, reason="; ".join(reasons))


def _describe_lost_clusters(clusters: Sequence[str]) -> str:
    if len(clusters) == 1:
        return f"cluster {clusters[0]} is not responding, and the other nodes have lost contact with it"
    return f"clusters {join_names(clusters)} are not responding, and the other nodes have lost contact with them"


def _name_stopped_cluster(health: Health, cluster: str, nodes: Sequence[NodeState]) -> Health:
    # the existing reason is more specific for a pod in which something still responds
    is_stopped = bool(nodes) and all(state.state == "down" and not state.has_any_response for state in nodes)
    if not is_stopped or len({state.cluster for state in health.nodes}) < MIN_CLUSTERS:
        return health
    reason = f"all nodes in cluster {cluster} are down"
    blocked = {name: replace(health.organizations[name], reason=reason) for name in health.blocked}
    if blocked:
        reason = f"not from {join_names(health.blocked, most=3)}: {reason}"
    return replace(health, reason=reason, organizations=health.organizations | blocked)
