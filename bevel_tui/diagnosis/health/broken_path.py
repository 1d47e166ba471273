"""Find the nodes and pods on a ledger's broken path, in the order in which a diagnosis examines them.

Resource usage is measured only for these pods, and findings about them are listed first.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.finding import ClusterItem, locate
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.lagging_voters import REPLICATION_STEP
from bevel_tui.diagnosis.health.model import VOTER_ROLES, BrokenLink, Health
from bevel_tui.diagnosis.health.paths import list_gateway_pods
from bevel_tui.diagnosis.health.shares import list_lapses
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.records.checks import split_target
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

_LAG_CODES = frozenset({"ledger-behind", "ledger-few-peers"})


class PathPod(NamedTuple):
    """A pod on a broken path. `state` is its ledger node, or None for a gateway's pod."""

    cluster: ClusterSnapshot
    pod: Pod
    state: NodeState | None

    @property
    def item(self) -> ClusterItem:
        """The `ClusterItem` that identifies the pod in findings."""
        return locate(self.cluster, "Pod", self.pod)

    @property
    def name(self) -> str:
        """The name of the ledger node or gateway that the pod belongs to."""
        return str(self.state.node) if self.state else f"the gateway in {self.cluster.cluster}"

    def list_items(self) -> Iterator[ClusterItem]:
        """Yield the items for the pod, its volume claims and its Kubernetes node."""
        yield self.item
        for claim in list_claim_names(self.pod):
            yield self.item._replace(kind="PersistentVolumeClaim", name=claim)
        yield ClusterItem(self.cluster.cluster, "Node", "", self.pod.pod_spec.node_name)


def sort_links(health: Health) -> list[BrokenLink]:
    """Return the broken links by impact: first those that stop the ledger, and last those that the quorums tolerate."""

    def rank(broken: BrokenLink) -> tuple[bool, ...]:
        is_blocking = broken.state.node.organization in health.blocked
        return (
            broken.state not in health.failed_nodes,
            broken.state in health.tolerated,
            broken.is_unconfirmed,
            not is_blocking,
            broken.step == REPLICATION_STEP,
        )

    return sorted((broken for broken in health.broken_links if broken.link != "download"), key=rank)


def list_path_nodes(health: Health) -> list[NodeState]:
    """Return the nodes at either end of the broken links.

    If the ledger has stopped even though no node has failed, all voters are included.
    """
    states = [*health.failed_nodes]
    if health.stopped and not health.failed_nodes:
        states += (state for state in health.nodes if state.node.role in VOTER_ROLES)
    for broken in sort_links(health):
        states += (broken.state, *broken.far_ends)
    separated = {name for pair in health.cuts for name in pair}
    separated.update(loss.source for loss in health.packet_losses)
    states += (state for state in health.nodes if state.cluster in separated)
    unresolved = (state for state in health.nodes if state.cluster in health.dns_failures)
    states += (
        lapse.state for lapse in list_lapses(health) if lapse.state.state == "ready" and not health.is_only_syncing
    )
    states += (*unresolved, *health.stuck_pools)
    states += (state for state in health.nodes if state.is_unreachable)
    return list({state.node: state for state in states}.values())


def list_path_pods(snapshot: Snapshot, health: Health) -> list[PathPod]:
    """Return the pods of `list_path_nodes`, followed by the pods of any gateways at which checks failed.

    A node is also included if a check found that it is behind or has too few peers, because that may be the only sign
    of packet loss. The list is empty for a healthy ledger.
    """
    lagging_hosts = {split_target(check.target)[0] for check in snapshot.checks if check.code in _LAG_CODES}
    states = list_path_nodes(health)
    states += [state for state in health.nodes if state.hosts & lagging_hosts and state not in states]
    pods: list[PathPod] = []
    for state in states:
        cluster = snapshot.cluster(state.cluster)
        if cluster:
            pods += (PathPod(cluster, pod, state) for pod in list_node_pods(cluster, state))
    return [*pods, *_list_gateway_pods(snapshot, health.broken_links)]


def list_all_path_pods(snapshot: Snapshot) -> list[PathPod]:
    """Return the pods on the broken paths of all networks."""
    healths = (evaluate_health(snapshot, network) for network in snapshot.networks)
    return [pod for health in healths for pod in list_path_pods(snapshot, health)]


def _list_gateway_pods(snapshot: Snapshot, links: Sequence[BrokenLink]) -> Iterator[PathPod]:
    states = (broken.state for broken in links if broken.link in {"address", "node-port", "gateway"})
    endpoints = {(one.cluster, one.gateway): one for state in states for one in state.endpoints}
    for (cluster_name, _), endpoint in sorted(endpoints.items()):
        cluster = snapshot.cluster(cluster_name)
        if cluster:
            yield from (PathPod(cluster, pod, None) for pod in list_gateway_pods(snapshot, endpoint))
