"""Judge a Fabric peer's state from the mark on its claims and the log of its last crash."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.object_fields import read_log
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.network.ledger.damage_marks import StateMark, judge_state, read_state_mark, select_claims
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.objects import ContainerStatus, KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

#: the code of the log line with which a peer crashes if a state database is gone
LOST_STATE = "FAB-STATE"


def find_crash_line(log: Sequence[str]) -> str:
    """Return the line in which a peer crashes because a state database is gone, or "" if there is none."""
    patterns = [one.pattern for one in log_patterns() if one.problem.code == LOST_STATE]
    return next((line for line in log if any(pattern.search(line) for pattern in patterns)), "")


def find_previous_crash(container: ContainerStatus, log: Sequence[str]) -> str:
    """Like `find_crash_line`, for a snapshot's log, which may be from an earlier pod with the same name."""
    return find_crash_line(log) if container.last_terminated.exit_code else ""


def list_node_claims(cluster: ClusterSnapshot, state: NodeState) -> list[KubeObject]:
    """Return the claims of a node, whether or not it has a pod."""
    names = [key.rpartition("/")[2] for key in state.workloads]
    return select_claims(cluster.of("PersistentVolumeClaim"), state.node.namespace, names)


def find_stored_mark(snapshot: Snapshot, state: NodeState) -> StateMark | None:
    """Return the mark on a peer's claims."""
    cluster = snapshot.cluster(state.cluster)
    return read_state_mark(list_node_claims(cluster, state)) if cluster else None


def find_logged_crash(snapshot: Snapshot, state: NodeState) -> str:
    """Return the line with which a peer's current pod has crashed for lack of a database, or ""."""
    cluster = snapshot.cluster(state.cluster)
    if cluster is None:
        return ""
    for pod in list_node_pods(cluster, state):
        for container in pod.statuses:
            line = find_previous_crash(container, read_log(cluster, pod, container.name))
            if line:
                return line
    return ""


def judge_peer(snapshot: Snapshot, state: NodeState) -> StateMark | None:
    """Return the mark that a peer has, or would get before its next stop."""
    return judge_state(find_stored_mark(snapshot, state), find_logged_crash(snapshot, state), state.figures)
