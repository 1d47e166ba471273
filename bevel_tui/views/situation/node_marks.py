"""Give each node the one condition that both the map and the node table show.

The condition reports the failure that is closest to the ledger: first the pod, then the process, then the path to the
node. A node that does not run is always marked as failed. One that runs, but suffers from a cause elsewhere, is dimmed.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.first_cause import CauseLocation
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.relations.network_presence import is_installed, is_stopped
from bevel_tui.diagnosis.rules.helm import has_claims
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.drawing import AFFECTED, name_role
from bevel_tui.views.objects import ScreenSubject, find_pods
from bevel_tui.views.situation.causes import MarkedCause
from bevel_tui.views.situation.model import MarkedNode, NodeCondition
from bevel_tui.views.state_labels import CAUSE, SUSPECT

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
_UNKNOWN = NodeCondition("unknown", "unknown")


def mark_nodes(
    snapshot: Snapshot, diagnosis: Diagnosis, network: NetworkFacts, causes: Sequence[MarkedCause]
) -> Iterator[MarkedNode]:
    """Yield a network's ledger nodes, and its other releases that have an endpoint, in the order of its plan."""
    health = evaluate_health(snapshot, network)
    states = {(one.node.organization, one.node.release): one for one in health.nodes}
    is_network_stopped = is_stopped(snapshot, network)
    for step in network.steps:
        organization = step.organization or ""
        state = states.get((organization, str(step.release)))
        has_endpoint = bool(network.list_endpoints(organization, str(step.release)))
        cluster = snapshot.cluster(step.cluster)
        if cluster is None or network.organizations.get(organization) != step.cluster or not (has_endpoint or state):
            continue
        workload = next(iter(_list_workloads(step)), None)
        pods = tuple(find_pods(snapshot, workload)) if workload else ()
        role = state.node.role if state and not has_endpoint else name_role(str(step.release), organization)
        if is_network_stopped:
            yield MarkedNode(step, role, workload, NodeCondition("stopped", "stopped", "its data is kept"))
            continue
        condition = _refine_condition(_evaluate_workloads(cluster, step, pods), state, health, pods)
        yield _add_cause(MarkedNode(step, role, workload, condition, pods=pods), state, diagnosis, causes)


def is_about_node(finding: Finding, node: MarkedNode) -> bool:
    """Return whether a finding is about a node's release, workloads or pods."""
    names = {node.step.release, *(one.name for one in _list_workloads(node.step)), *(pod.name for pod in node.pods)}
    return (finding.cluster, finding.namespace) == (node.step.cluster, node.step.namespace) and finding.name in names


def _list_workloads(step: SnapshotStep) -> list[ScreenSubject]:
    keys = [key for key in step.renders if key.startswith(("StatefulSet/", "Deployment/"))]
    return [ScreenSubject(step.cluster, *key.split("/", 2)) for key in keys]


def _evaluate_workloads(cluster: ClusterSnapshot, step: SnapshotStep, pods: Sequence[Pod]) -> NodeCondition:
    if cluster.access.state != "ok" or not cluster.knows("Pod"):
        return _UNKNOWN
    for subject in _list_workloads(step):
        workload = cluster.find(subject.kind, subject.namespace, subject.name)
        if workload is not None and workload.status.flag("readyReplicas"):
            continue
        if not cluster.knows(subject.kind):
            return _UNKNOWN
        if workload is None and not has_claims(cluster, step) and not is_installed(cluster, step):
            return NodeCondition("absent", "not installed")
        return NodeCondition("waiting", _describe_pods(pods))
    return NodeCondition("ok", "running")


def _refine_condition(
    from_objects: NodeCondition, state: NodeState | None, health: Health, pods: Sequence[Pod]
) -> NodeCondition:
    """Return a node's condition according to `Health`, which outweighs what its Kubernetes objects say."""
    if state is None or state.state == "absent":
        return from_objects
    if state.unresponsive_processes:
        reason = f"its pod is running, but {state.unresponsive_processes[0]} is not responding"
        return NodeCondition("failed", "no reply", reason)
    if state.state == "unseen":
        return from_objects if from_objects.state == "absent" else _UNKNOWN
    if state.state == "ready":
        return _evaluate_ready_node(state, health)
    if from_objects == _UNKNOWN:
        return NodeCondition("failed", "lost", "its cluster is not responding")
    is_missed = state in health.failed_nodes or state.node.organization in health.blocked
    return NodeCondition("failed" if is_missed else "waiting", _describe_pods(pods))


def _evaluate_ready_node(state: NodeState, health: Health) -> NodeCondition:
    for broken in health.broken_links:
        if broken.state.node == state.node:
            still_responds = broken.is_unconfirmed or broken.link in ("blocks", "download", "vote")
            words = _LINK_LABELS.get(broken.link, "unreachable")
            if broken.link == "requests" and health.stopped:
                return NodeCondition(AFFECTED, words, broken.reason)
            return NodeCondition("warning" if still_responds else "failed", words, broken.reason)
    others = sorted({end for cut in health.cuts if state.cluster in cut for end in cut} - {state.cluster})
    if others and not _is_with_quorum(state, health):
        return NodeCondition("warning", "isolated", f"its cluster has no connection to {join_names(others)}")
    if any(figures.has_leader is False for figures in state.figures):
        return NodeCondition(AFFECTED if health.failed_nodes else "warning", "no leader")
    if any(figures.is_leader for figures in state.figures):
        return NodeCondition("ok", "leader")
    if state.is_working:
        return NodeCondition("ok", "healthy")
    return NodeCondition("ok", "running", "not checked yet")


def _is_with_quorum(state: NodeState, health: Health) -> bool:
    """Return whether a node is on the side of a partition where it can still vote, or serve its clients."""
    counts = [count for count in health.quorums if count.service.kind == "consensus"]
    if any(count.answer == "yes" and state.node in count.working for count in counts):
        return True
    is_reached = all(state.node in count.possible for count in counts)
    return health.answer == "yes" and is_reached and state.node.organization not in health.blocked


def _describe_pods(pods: Sequence[Pod]) -> str:
    """Return the status that `kubectl get pods` shows for a pod that is not ready."""
    if not pods:
        return "no pod"
    if pods[0].is_being_deleted:
        return "Terminating"
    for status in pods[0].all_statuses:
        reason = (status.waiting or status.terminated).reason
        if reason not in ("", "Completed"):
            return reason
    return "not ready" if pods[0].phase in ("", "Running") else pods[0].phase


def _add_cause(
    node: MarkedNode, state: NodeState | None, diagnosis: Diagnosis, causes: Sequence[MarkedCause]
) -> MarkedNode:
    own = [cause for cause in causes if _lies_in(cause.location, node, state)]
    for mark in (CAUSE, SUSPECT):
        for cause in own:
            if cause.mark == mark:
                return _blame_node(node, cause)
    condition = node.condition
    if condition.is_working:
        return replace(node, cause=own[0].location.finding) if own else node
    roots = [diagnosis.chain(finding)[-1] for finding in diagnosis.findings if is_about_node(finding, node)]
    locations = [cause.location for cause in causes if cause.mark != "warning"]
    is_ready = state is not None and state.state == "ready"
    explanations = [one.finding for one in locations if one.finding in roots]
    explanations += (one.finding for one in locations if _reaches(one, node, is_ready=is_ready))
    if explanations and is_ready:
        condition = condition._replace(state=AFFECTED)
    elif condition.state == "waiting" and (explanations or own):
        condition = condition._replace(state="failed" if explanations else "warning")
    return replace(node, condition=condition, cause=next(iter((*explanations, *roots)), None))


def _lies_in(location: CauseLocation, node: MarkedNode, state: NodeState | None) -> bool:
    if state is not None:
        return state.node in location.nodes
    return location.part == "organization" and is_about_node(location.finding, node)


def _reaches(location: CauseLocation, node: MarkedNode, *, is_ready: bool) -> bool:
    """Return whether a cause lies on the path to a running node, or hides the cluster of any node."""
    cluster = node.step.cluster
    if location.part == "link":
        return is_ready and any(cluster in link for link in location.links)
    if location.part == "cluster":
        return location.cluster == cluster and node.condition.state != "waiting"
    return is_ready and location.part in ("gateway", "name") and location.cluster == cluster


def _blame_node(node: MarkedNode, cause: MarkedCause) -> MarkedNode:
    root = cause.location.finding
    condition = node.condition
    if condition.is_working:
        words = "faulty" if cause.mark == CAUSE else "suspected"
        condition = NodeCondition("", "stalled" if root.code in list_codes("network-wide") else words)
    has_failed = cause.mark == CAUSE or condition.state == "failed"
    condition = condition._replace(state="failed" if has_failed else "warning")
    is_latent = node.condition.is_working and root.code not in list_codes("network-wide")
    return replace(node, condition=condition, cause=root, is_cause=True, is_latent=is_latent)
