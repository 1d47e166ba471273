"""Tell the rejections that the network causes from those of a client's invalid requests. The counters are the same."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.configuration.readings import list_configurations
from bevel_tui.diagnosis.configuration.revoked_users import list_revoked_users
from bevel_tui.diagnosis.health.client_trials import list_write_trials
from bevel_tui.diagnosis.logs.log_lines import find_age, split_count
from bevel_tui.diagnosis.object_fields import read_log
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.records.snapshot import Snapshot

#: each endorser has accepted the request, but their results differ [hyperledger/fabric: internal/pkg/gateway]
_MISMATCH = "ProposalResponsePayloads do not match"
_MAX_LOG_AGE_SECONDS = 30.0
_REPEATED = 3


def is_network_at_fault(snapshot: Snapshot, state: NodeState, far_ends: Sequence[NodeState]) -> bool:
    """Return whether a node that keeps rejecting its clients' requests would also reject valid ones."""
    return (
        _has_lost_all_partners(state, far_ends)
        or has_disagreeing_endorsers(snapshot, state)
        or _runs_other_code(snapshot, state, far_ends)
        or _has_revoked_user(snapshot, state)
    )


def select_mismatches(lines: Sequence[str], now: float) -> tuple[str, ...]:
    """Return the last few lines of a peer's log that report differing results, if they have just been repeated."""
    recent = [line for line in lines if _MISMATCH in line and (find_age(line, now) or 0.0) <= _MAX_LOG_AGE_SECONDS]
    return tuple(recent[-_REPEATED:]) if len(recent) >= _REPEATED else ()


def _has_lost_all_partners(state: NodeState, far_ends: Sequence[NodeState]) -> bool:
    """Return whether our own queries fail too. If a partner is down, the quorums say what that means."""
    return {read.state for read in state.relayed} == {"silent"} and all(end.is_working for end in far_ends)


def has_disagreeing_endorsers(snapshot: Snapshot, state: NodeState) -> bool:
    """Return whether results keep differing. That can happen once if an endorser is a block behind."""
    if any(trial.log for trial in list_write_trials(state)):
        return True
    cluster = snapshot.cluster(state.cluster)
    if cluster is None:
        return False
    lines = (line for pod in list_node_pods(cluster, state) for line in read_log(cluster, pod, state.node.release))
    repeated = (line for line in lines if _MISMATCH in line and split_count(line)[1] >= _REPEATED)
    return any((find_age(line, cluster.now) or 0.0) <= _MAX_LOG_AGE_SECONDS for line in repeated)


def _runs_other_code(snapshot: Snapshot, state: NodeState, far_ends: Sequence[NodeState]) -> bool:
    """Return whether one of the organization's chaincode servers was given another image than the one deployed.

    Its result is the first of every transaction of that organization, and all other endorsers must match it.
    """
    cluster = snapshot.cluster(state.cluster)
    servers = {end.node.release for end in far_ends if end.node.role == "chaincode"}
    changes = (one for one in (cluster.changed if cluster else ()) if one.namespace == state.node.namespace)
    return any(field.endswith(".image") for change in changes if change.release in servers for field in change.fields)


def _has_revoked_user(snapshot: Snapshot, state: NodeState) -> bool:
    network = state.answers[0].network
    for configuration in list_configurations(snapshot, network):
        users = list_revoked_users(snapshot, network, configuration)
        if any(user.organization == state.node.organization for user in users):
            return True
    return False
