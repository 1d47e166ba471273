"""Build a table row for each ledger node in a snapshot, with a short description of its state.

The state reports the failure that is closest to the ledger, checking the pod first, then the process, then the network
path to the node.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import BrokenLink, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import ContainerSpec, Pod
from bevel_tui.records.snapshot import PlannedEndpoint, Snapshot, SnapshotStep
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.drawing import AFFECTED, DrawnNode
from bevel_tui.views.fault_marks import locate_faults
from bevel_tui.views.network_drawings import list_running_nodes
from bevel_tui.views.objects import ScreenSubject, find_pods
from bevel_tui.views.overview import OrganizationRow, Overview, find_network, list_node_metrics, summarize_metrics
from bevel_tui.views.time_formats import format_age

#: the label for each kind of broken link; all other links are on the network path to the node
_LINK_LABELS = {
    "peers": "isolated",
    "blocks": "behind",
    "download": "behind",
    "vote": "no vote",
    "ahead": "ahead",
    "fork": "forked",
    "channel": "no channel",
    "chaincode": "no chaincode",
    "requests": "requests fail",
}


class Condition(NamedTuple):
    """A node's condition, as a `state_labels` state, a short label for the table, and an optional explanation."""

    state: str
    words: str
    reason: str = ""


@dataclass(frozen=True, slots=True)
class NodeRow:
    """A table row for a ledger node, which is named after its release.

    If the node has several channels, `height` is the highest value and `peers` the lowest. `cause` is the root cause of
    a finding about the node's workload or pods. `container` is the container that runs the node, `machine` is the
    Kubernetes node that runs its pod, and `age` is the pod's age, such as ``6d``.
    """

    name: str
    organization: OrganizationRow
    condition: Condition
    version: str
    height: int | None
    peers: int | None
    restarts: int
    workload: ScreenSubject | None
    pod: str
    endpoints: Sequence[PlannedEndpoint]
    cause: Finding | None
    container: str
    machine: str
    age: str

    @property
    def addresses(self) -> list[str]:
        """The node's ``host:port`` addresses, without duplicates."""
        return list(dict.fromkeys(f"{endpoint.host}:{endpoint.port}" for endpoint in self.endpoints if endpoint.host))

    @property
    def key(self) -> str:
        """A key that uniquely identifies the row."""
        place = self.organization.place
        return f"{place.cluster} {place.network} {place.organization} {self.name}"


def list_node_rows(snapshot: Snapshot, overview: Overview, diagnosis: Diagnosis) -> list[NodeRow]:
    """Return a row for every node. Nodes with problems come first, and the rest follow the order of the overview."""
    marks = locate_faults(snapshot, diagnosis)
    rows = [
        _make_row(snapshot, diagnosis, organization, step, node)
        for cluster in overview.clusters
        for organization in cluster.organizations
        for step, node in list_running_nodes(snapshot, organization, marks)
    ]
    return sorted(rows, key=lambda row: {"failed": 0, "warning": 1}.get(row.condition.state, 2))


def count_nodes(nodes: Sequence[NodeRow], label: str = "nodes") -> str:
    """Summarize the nodes as, for example, ``5/6 nodes · block 4,312``. Return an empty string if there are none."""
    if not nodes:
        return ""
    working = f"{sum(node.condition.state == 'ok' for node in nodes)}/{len(nodes)} {label}"
    heights = [node.height for node in nodes if node.height is not None]
    return f"{working} · block {max(heights):,}" if heights else working


def _make_row(
    snapshot: Snapshot, diagnosis: Diagnosis, organization: OrganizationRow, step: SnapshotStep, node: DrawnNode
) -> NodeRow:
    place = organization.place
    release = str(step.release)
    cluster = snapshot.cluster(step.cluster)
    network = find_network(snapshot, place)
    workload = next(iter(_list_workloads(step)), None)
    pods = find_pods(snapshot, workload) if workload is not None else []
    pod = next(iter(pods), Pod())
    figures = [each for each in list_node_metrics(snapshot, place) if each.node == release]
    condition = _evaluate_condition(node.state, pods, step, evaluate_health(snapshot, network))
    if condition.state == "ok" and any(each.is_leader for each in figures):
        condition = condition._replace(words="leader")
    container = _find_main_container(pod, network.platform, node.role)
    height, peers = summarize_metrics(figures)
    return NodeRow(
        name=release,
        organization=organization,
        condition=condition,
        version=_get_image_name(container).partition(":")[2],
        height=height,
        peers=peers,
        restarts=sum(status.restarts for each in pods for status in each.statuses),
        workload=workload,
        pod=pod.name,
        endpoints=network.list_endpoints(str(place.organization), release),
        cause=_find_cause(diagnosis, step, pods),
        container=container.name,
        machine=pod.pod_spec.node_name,
        age=format_age(cluster.now, pod.created_at) if cluster else "",
    )


def _list_workloads(step: SnapshotStep) -> list[ScreenSubject]:
    keys = [key for key in step.renders if key.startswith(("StatefulSet/", "Deployment/"))]
    return [ScreenSubject(step.cluster, *key.split("/", 2)) for key in keys]


def _evaluate_condition(drawn_state: str, pods: Sequence[Pod], step: SnapshotStep, health: Health) -> Condition:
    if drawn_state == "stopped":
        return Condition("stopped", "stopped", "its data is kept")
    if drawn_state == "planned":
        return Condition("absent", "not installed")
    states = {(state.cluster, state.node.organization, state.node.release): state for state in health.nodes}
    state = states.get((step.cluster, str(step.organization), str(step.release)))
    if state is not None and state.unresponsive_processes:
        return Condition(
            "failed", "no reply", f"its pod is running, but {state.unresponsive_processes[0]} is not responding"
        )
    if state is None or state.state == "unseen":
        is_down = drawn_state in ("failed", "waiting", AFFECTED) and state is None
        if is_down:
            return Condition(drawn_state, _describe_pods(pods))
        return Condition(drawn_state, "running" if drawn_state == "ok" else "unknown")
    if state.state != "ready":
        return Condition({"ok": "waiting", AFFECTED: "failed"}.get(drawn_state, drawn_state), _describe_pods(pods))
    return _evaluate_ready_node(state, health)


def _evaluate_ready_node(state: NodeState, health: Health) -> Condition:
    for broken in health.broken_links:
        if broken.state.node == state.node:
            return Condition(_evaluate_link(broken), _LINK_LABELS.get(broken.link, "unreachable"), broken.reason)
    others = sorted({end for cut in health.cuts if state.cluster in cut for end in cut} - {state.cluster})
    if others:
        return Condition("warning", "isolated", f"its cluster has no connection to {join_names(others)}")
    if any(figures.has_leader is False for figures in state.figures):
        return Condition("warning", "no leader")
    return Condition("ok", "healthy") if state.is_working else Condition("ok", "running", "not checked yet")


def _evaluate_link(broken: BrokenLink) -> str:
    """Return the state to show for a node that has a fault (`broken`) on the path to it.

    A node that is lagging or cannot vote still responds, so it only gets a warning.
    """
    return "warning" if broken.is_unconfirmed or broken.link in ("blocks", "download", "vote") else "failed"


def _describe_pods(pods: Sequence[Pod]) -> str:
    """Return the status that `kubectl get pods` shows for a pod that is not ready."""
    if not pods:
        return "no pod"
    for status in pods[0].all_statuses:
        reason = (status.waiting or status.terminated).reason
        if reason not in ("", "Completed"):
            return reason
    return "not ready" if pods[0].phase in ("", "Running") else pods[0].phase


def _find_cause(diagnosis: Diagnosis, step: SnapshotStep, pods: Sequence[Pod]) -> Finding | None:
    workloads = _list_workloads(step)
    places = {(workload.cluster, workload.namespace) for workload in workloads}
    names = {*(workload.name for workload in workloads), *(pod.name for pod in pods)}
    for finding in diagnosis.findings:
        if finding.name in names and (finding.cluster, finding.namespace) in places:
            return diagnosis.chain(finding)[-1]
    return None


def _find_main_container(pod: Pod, platform: str, role: str) -> ContainerSpec:
    """Return the container that runs the node.

    It is told apart from the sidecars by its image, which is named after the ledger and the role.
    """
    ledger = platform.partition("-")[0]

    def rank(container: ContainerSpec) -> tuple[bool, bool]:
        return ledger in _get_image_name(container), f"-{role.lower()}" in _get_image_name(container)

    return max(pod.pod_spec.containers, key=rank, default=ContainerSpec())


def _get_image_name(container: ContainerSpec) -> str:
    """Return the image's name and tag, without the registry or digest."""
    return container.image.partition("@")[0].rpartition("/")[2]
