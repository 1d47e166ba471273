"""Work out how losing a Kubernetes node, or restarting a ledger node, would affect the ledgers in a snapshot."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_states, read_shape
from bevel_tui.network import stop_rule
from bevel_tui.network.fatal_losses import FatalLoss, Host, list_fatal_losses
from bevel_tui.network.ledger_quorum import has_all_consenters
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


class Restart(NamedTuple):
    """The impact of restarting a node, as sentences that may be empty.

    `objection` explains why bevel-tui refuses the restart, and `pause` describes the services that it would interrupt.
    """

    objection: str = ""
    pause: str = ""


def list_node_losses(snapshot: Snapshot, network: NetworkFacts) -> list[FatalLoss]:
    """Return the Kubernetes nodes that are single points of failure for a network.

    Single-node clusters are omitted, because the risk is obvious there.
    """
    shape = read_shape(network.document)
    states = [state for state in list_node_states(snapshot, network) if state.state in {"ready", "unseen"}]
    losses = list_fatal_losses(
        shape.services if shape else (), {one.node: _list_hosts(snapshot, one) for one in states}
    )
    single_clusters = {cluster.cluster for cluster in snapshot.clusters if len(cluster.of("Node")) == 1}
    return [loss for loss in losses if loss.host.cluster not in single_clusters]


def _list_hosts(snapshot: Snapshot, state: NodeState) -> set[Host]:
    cluster = snapshot.cluster(state.cluster)
    if cluster is None or not state.workloads:
        return set()
    hosts = set()
    for pod in cluster.of("Pod"):
        if pod.namespace == state.node.namespace and pod.is_ready and pod.pod_spec.node_name:
            kind, name = workload_of(cluster, pod, "Pod")
            if f"{kind}/{state.node.namespace}/{name}" == state.workloads[0]:
                hosts.add(Host(state.cluster, pod.pod_spec.node_name))
    return hosts


def evaluate_restart(
    snapshot: Snapshot, cluster: str, namespace: str | None, *, pod: str = "", release: str = ""
) -> Restart:
    """Evaluate whether a pod or release can be restarted safely, using the same rule as for stopping a node.

    The result is empty if it is not a working ledger node.
    """
    for network in snapshot.networks:
        shape = read_shape(network.document)
        states = list_node_states(snapshot, network)
        for state in states:
            is_target = (state.cluster, state.node.namespace) == (cluster, namespace) and (
                state.pod == pod if pod else state.node.release == release
            )
            if shape is None or not is_target or state.state != "ready" or not stop_rule.is_stoppable(state.node):
                continue
            counted = {other.node: _classify_node(other, states) for other in states}
            objection = stop_rule.find_quorum_shortfall(shape.services, state.node, counted)
            if objection:
                return Restart(objection=f"bevel-tui will not restart {state.node} now: {objection}.")
            paused = stop_rule.list_paused_services(shape.services, state.node)
            if paused:
                return Restart(pause=stop_rule.make_sentence(stop_rule.describe_pause(paused, [state.node])))
            return Restart()
    return Restart()


def _classify_node(state: NodeState, states: list[NodeState]) -> stop_rule.State:
    if state.state != "unseen":
        return "working" if state.state == "ready" else "down"
    is_vouched_for = any(other.node.role == state.node.role and has_all_consenters(other.figures) for other in states)
    return "working" if state.figures or is_vouched_for else "unknown"
