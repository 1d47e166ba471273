"""Give each node the one condition that both the board and the node table show.

The condition reports the failure that is closest to the ledger: first the pod, then the process, then the path to the
node. A node that does not run is always marked as failed. One that runs, but suffers from a cause elsewhere, is dimmed.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.explanation.model import CauseLocation, MarkedCause
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health, NodeCode, Participation
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.relations.network_presence import has_claims, has_kept_volume, is_installed, is_stopped
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT
from bevel_tui.views.node_roles import name_role
from bevel_tui.views.situation.model import AFFECTED, MarkedNode, NodeCondition
from bevel_tui.views.snapshots.objects import ScreenSubject, find_pods

#: the table's words for the judge's reasons why a running node has a problem
_LABELS: dict[NodeCode, str] = {
    "unreachable": "unreachable",
    "requests-fail": "requests fail",
    "behind": "behind",
    "syncing": "behind",
    "cut-off": "isolated",
    "missed-turns": "misses turns",
    "no-vote": "no vote",
    "no-channel": "no channel",
    "no-chaincode": "no chaincode",
    "certificate": "bad certificate",
    "ahead": "ahead",
    "fork": "forked",
    "state": "state differs",
    "never-joined": "not joined",
    "starting": "starting",
    "no-leader": "no leader",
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
            remark = {True: "its data is kept", False: "it has no volume", None: ""}[has_kept_volume(snapshot, step)]
            yield MarkedNode(step, role, workload, NodeCondition("stopped", "stopped", remark))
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
    """Put the judge's answer for a node into words. The Kubernetes objects only supply the details of its pod."""
    if state is None or state.state == "absent":
        return from_objects
    if state.is_gone:
        return NodeCondition("failed", "gone", "it is no longer installed")
    participation = health.verdict.find(state.node)
    if state.unresponsive_processes:
        reason = f"its pod is running, but {state.unresponsive_processes[0]} is not responding"
        return NodeCondition("failed", "no reply", reason)
    if state.state == "unseen" and (from_objects.state == "absent" or participation.answer != "no"):
        return from_objects if from_objects.state == "absent" else _UNKNOWN
    if state.state != "down":
        return _describe_running_node(state, participation, health)
    if from_objects == _UNKNOWN:
        return NodeCondition("failed", "lost", "its cluster is not responding")
    is_missed = state in health.failed_nodes or state.node.organization in health.blocked
    return NodeCondition("failed" if is_missed else "waiting", _describe_pods(pods))


def _describe_running_node(state: NodeState, participation: Participation, health: Health) -> NodeCondition:
    code = participation.code
    if code == "joining":
        return NodeCondition("waiting", "joining", participation.reason)
    if code in _LABELS:
        is_ledger_wide = code == "requests-fail" and health.is_down
        mark = "failed" if participation.answer == "no" else AFFECTED if is_ledger_wide else "warning"
        return NodeCondition(mark, _LABELS[code], participation.reason)
    if participation.answer == "no":
        return NodeCondition("failed", "faulty", participation.reason)
    if any(figures.has_leader is False for figures in state.figures):
        return NodeCondition(AFFECTED if health.missed_nodes else "warning", "no leader")
    if participation.answer == "unknown":
        return NodeCondition("ok", "running", "not checked yet")
    return NodeCondition("ok", "leader" if any(figures.is_leader for figures in state.figures) else "healthy")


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
    if not location.cluster:
        return False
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
    # If every node's requests fail, the node at which that was reported is no more than a suspect.
    is_ledger_wide = root.kind == "Ledger" and (condition.state, condition.words) == (
        AFFECTED,
        _LABELS["requests-fail"],
    )
    has_failed = (cause.mark == CAUSE and not is_ledger_wide) or condition.state == "failed"
    condition = condition._replace(state="failed" if has_failed else "warning")
    is_latent = node.condition.is_working and root.code not in list_codes("network-wide")
    return replace(node, condition=condition, cause=root, is_cause=True, is_latent=is_latent)
