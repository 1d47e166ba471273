"""Work out how losing a Kubernetes node would affect the ledgers in a snapshot."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.shares import list_lapses
from bevel_tui.diagnosis.health.stop_states import list_judged_services
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, index_pods
from bevel_tui.network.ledger.fatal_losses import FatalLoss, Host, list_fatal_losses
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def list_node_losses(snapshot: Snapshot, network: NetworkFacts) -> list[FatalLoss]:
    """Return the Kubernetes nodes that are single points of failure for a network.

    Single-node clusters are omitted, because the risk is obvious there.
    """
    health = evaluate_health(snapshot, network)
    hosts = {state.node: _list_hosts(snapshot, state) for state in health.nodes}
    idle = {lapse.state.node for lapse in list_lapses(health)}
    possible = {}
    for node in health.verdict.nodes:
        participation = health.verdict.find(node)
        if participation.answer != "no" and participation.code != "not-installed" and node not in idle:
            possible[node] = hosts.get(node, set())
    losses = list_fatal_losses(list_judged_services(health, network), possible)
    single_clusters = {cluster.cluster for cluster in snapshot.clusters if len(cluster.of("Node")) == 1}
    return [loss for loss in losses if loss.host.cluster not in single_clusters]


def _list_hosts(snapshot: Snapshot, state: NodeState) -> set[Host]:
    cluster = snapshot.cluster(state.cluster)
    if cluster is None or not state.workloads:
        return set()
    pods = index_pods(cluster).get(state.workloads[0], ())
    return {Host(state.cluster, pod.pod_spec.node_name) for pod in pods if pod.is_ready and pod.pod_spec.node_name}
