"""Rules for nodes that have lost contact with the others for a reason inside their own cluster."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.object_fields import list_stopped_name_servers
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.diagnosis.rules.cluster_rules import report_name_server
from bevel_tui.diagnosis.rules.network_policies import list_policies_blocking_dns
from bevel_tui.records.commands import CHECK, bevel_tui_command
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

ISOLATED = "LEDGER-ISOLATED"


@snapshot_rule
def report_isolated_nodes(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report LEDGER-ISOLATED for each node without peers, unless a partition explains it."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        cut_off = {source for source, _ in health.cuts}
        for broken in health.broken_links:
            if broken.link == "peers" and broken.state.pod and broken.state.cluster not in cut_off:
                finding = _report_isolation(network, broken.state)
                yield replace(finding, blames=tuple(_list_blocking_policies(snapshot, broken.state)))


def _list_blocking_policies(snapshot: Snapshot, state: NodeState) -> Iterator[str]:
    cluster = snapshot.cluster(state.cluster)
    if cluster is not None:
        for pod in list_node_pods(cluster, state):
            yield from (f"NetworkPolicy/{pod.namespace}/{name}" for name in list_policies_blocking_dns(cluster, pod))


def _report_isolation(network: NetworkFacts, state: NodeState) -> FindingDraft:
    pod = ClusterItem(state.cluster, "Pod", state.node.namespace, state.pod)
    if state.has_received_block:
        cause = f"Node {state.node} has lost all its peers."
        remedy = advise("Check the network policies and firewalls that apply to its pod. To test the connections, run:")
        command = bevel_tui_command(network.name, "check")
    else:
        cause = f"Node {state.node} has no peers, and has received no block since it started."
        remedy = advise(
            "A node that starts while DNS is down can lose its peers' addresses. Restart its pod, which keeps its data. "
            "If it still has no peers, test its connections with ",
            CHECK,
            ".",
        )
        command = pod.kubectl("delete")
    evidence = [f"peers 0, height {figures.height}" for figures in state.figures]
    return pod.report(ISOLATED, cause, remedy, command=command, evidence=evidence, facts=Facts(names_node=True))


@snapshot_rule
def report_dns_failures(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report CLUSTER-DNS without the usual grace period if the cluster's nodes have already lost contact."""
    affected = {name for network in snapshot.networks for name in evaluate_health(snapshot, network).dns_failures}
    for cluster in snapshot.clusters:
        if cluster.cluster in affected:
            yield from (report_name_server(cluster, deployment) for deployment in list_stopped_name_servers(cluster))
