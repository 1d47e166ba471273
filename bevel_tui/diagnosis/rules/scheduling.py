"""Rules for pods that cannot be scheduled (POD-SCHED-*).

An autoscaler may still add a node, so the problem does not count as permanent right away. If the autoscaler declines to
scale up, the problem is permanent after 15 s. Otherwise, it is permanent once the autoscaler has had enough time to
respond and to start a node.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import combinations
from typing import NamedTuple

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_failure, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, events_about, identify_object, list_claims
from bevel_tui.diagnosis.relations.autoscaling import (
    AutoscalerResponse,
    compute_remaining_wait,
    find_latest_autoscaler_response,
)
from bevel_tui.diagnosis.relations.awaited_controllers import find_program, find_stopped_component, list_mentions
from bevel_tui.diagnosis.rules.missing_objects import MISSING_CLAIM
from bevel_tui.diagnosis.rules.storage import needs_missing_class
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft, Severity
from bevel_tui.records.objects import JsonView, KubeObject, ObjectCondition, Pod
from bevel_tui.records.remedy import Explanation, Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: how many seconds a pod can normally be Unschedulable (kubernetes-sigs/cli-utils, kstatus: ScheduleWindow)
WINDOW = 15.0
#: how many seconds to wait before reporting anything, because claims are bound and nodes are assigned shortly after a
#: pod is created
QUIET = 5.0
#: how many seconds a scheduler may take to process a new pod
UNSEEN = 60.0
#: how many seconds a storage driver may take to create a volume
VOLUME_PROVISIONING = 180.0

#: the end of the scheduler's message, which describes what it tried after finding no suitable node
_AFTER_REASONS = LazyRegex(r"(?s) (?:preemption:|no new claims to deallocate).*")
_UNBOUND = "unbound immediate PersistentVolumeClaims"
#: taints that reflect a node's state, which presets should not tolerate [kubernetes: well-known labels and taints]
_STATE_TAINT = LazyRegex(
    r"node\.kubernetes\.io/(?:not-ready|unreachable|out-of-service|network-unavailable|(?:memory|disk|pid)-pressure)$"
    r"|/uninitialized$|agent-not-ready$|(?i:impaired|unhealthy|shutdown|deadlock|disrupt|ToBeDeleted|termination|unregistered)"
)
_CONTROL_PLANE = LazyRegex(r"node-role\.kubernetes\.io/(?:control-plane|master)")
#: cluster-autoscaler: "max node group size reached", "max cluster cpu limit reached"; karpenter: "exceed limits"
_LIMIT = LazyRegex(
    r"(?i)\bmax(?:imum)? [\w ,]{1,40} reached|\b(?:[\w-]+ ){0,4}exceeds? limits(?: for \w+(?::? \\?\"[\w.-]+\\?\")?)?"
)
#: the prefix of a message that declines a scale-up [cluster-autoscaler: processors/status; karpenter:
#: provisioning/scheduling]
_REFUSAL = LazyRegex(
    r"^.*?(?:didn't trigger scale-up(?: \((?P<remark>[^)]*)\)$| \([^)]*\))?|(?:Could not|Failed to) schedule pod)[:,]? ?"
)
#: finding codes for insufficient node resources, and messages about nodes that the pod's own selector excludes
_RESOURCE_CODES = frozenset({"POD-SCHED-CPU", "POD-SCHED-MEM", "POD-SCHED-TOOMANY"})
_SELECTOR = LazyRegex(r"(?i)didn't match (?:pod's )?node (?:selector|affinity)|node affinity/selector")
#: karpenter: pkg/scheduling/requirements.go
_UNKNOWN_LABEL = LazyRegex(r'label "([^"]+)" does not have known values')
_INSUFFICIENT = LazyRegex(r"\bInsufficient \w")
#: for when the selected node group has no nodes, and the autoscaler believes that a new node would be too small
_DECLARE_RESOURCES = (
    "Compare the pod's requests with the Kubernetes nodes in its node group. If they fit, declare the resource in the node template that "
    "the autoscaler uses for an empty group (AWS: the tag k8s.io/cluster-autoscaler/node-template/resources/NAME)."
)
_VOLUME_AFFINITY = LazyRegex(r"volume node affinity conflict|PersistentVolume's node affinity|no available volume zone")


@cluster_rule
def report_unschedulable_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report pods that cannot be scheduled because no node fits, or because the scheduler or an extender failed."""
    for pod in snapshot.of("Pod"):
        refusal = pod.condition("PodScheduled") or _build_scheduled_condition(snapshot, pod)
        if not refusal.is_false or refusal.reason not in {"Unschedulable", "SchedulerError"} or pod.has_ended:
            continue
        waited = age(snapshot, refusal.changed_at)
        if waited >= QUIET and not _waits_for_claim(snapshot, pod, refusal.message, waited):
            yield _report_unschedulable_pod(snapshot, pod, refusal.message, waited)


def _waits_for_claim(snapshot: ClusterSnapshot, pod: Pod, message: str, waited: float) -> bool:
    """Return whether a pod is only waiting for a claim.

    Either the claim is about to get its volume, or the claim or its StorageClass is missing, which other rules report.
    """
    claims = list_claims(snapshot, pod)
    if any(needs_missing_class(snapshot, claim) for claim in claims) or MISSING_CLAIM.search(message):
        return True
    return _UNBOUND in message and bool(claims) and _are_volumes_expected(snapshot, claims, waited)


def _report_unschedulable_pod(snapshot: ClusterSnapshot, pod: Pod, message: str, waited: float) -> FindingDraft:
    problem, blames = _explain_scheduler_message(snapshot, pod, message)
    scaling = find_latest_autoscaler_response(events_about(snapshot, pod, "Pod"))
    if scaling.kind == "none":
        scaling = _find_logged_refusal(snapshot, pod)
    is_final = waited >= WINDOW and compute_remaining_wait(scaling, waited, snapshot.now) <= 0
    cause = problem.cause
    remedy: str | Remedy = problem.remedy
    needs_no_node = _VOLUME_AFFINITY.search(message) and _find_volume_conflict(snapshot, pod)
    severity: Severity = "warning"
    if scaling.kind == "adds":
        cause, remedy = _describe_scale_up(cause, is_overdue=is_final)
        severity = "info"
    elif scaling.kind == "refuses" and not needs_no_node:
        cause, remedy = _add_autoscaler_refusal(problem, scaling.message, message)
    return locate(snapshot, "Pod", pod).report(
        problem.code,
        f"Pod {pod.name} is not scheduled: {cause}.",
        remedy,
        severity="error" if is_final else severity,
        evidence=(message, f"pending for {waited:.0f} s", scaling.message),
        command=problem.remedy.command,
        blames=blames,
        terminal=is_final,
    )


def _explain_scheduler_message(
    snapshot: ClusterSnapshot, pod: Pod, message: str
) -> tuple[Explanation, tuple[str, ...]]:
    """Return the problem that the scheduler's message describes, and the keys of the nodes to blame.

    The problem includes details from the cluster that the message omits.
    """
    reasons = _list_reasons(message)
    is_partial = len(reasons) > 1  # each reason applies only to some of the nodes
    problem = explain("schedule", ", ".join(reasons) or message, pod, quotes=not is_partial)
    cause = problem.cause
    remedy: str | Remedy = problem.remedy
    blames: tuple[str, ...] = ()
    if problem.code == "POD-SCHED-TAINT":
        cause, remedy = _explain_taints(snapshot, problem, is_partial=is_partial)
        blames = _blame_impaired_nodes(snapshot)
    elif _VOLUME_AFFINITY.search(message):
        unusable_place = _find_volume_conflict(snapshot, pod) or _find_unusable_location(snapshot, pod)
        if unusable_place:
            cause, remedy = unusable_place
        elif "taint" in message:  # the volume's own node may be the one with the taint
            blames = _blame_impaired_nodes(snapshot)
    problem = _add_node_facts(snapshot, pod, replace(problem.advise(remedy), cause=cause), message)
    if is_partial:
        advice = " If the pod is meant for one of the other Kubernetes nodes, fix the problem reported for that node instead."
        problem = replace(problem, cause=f"{problem.cause} ({', '.join(reasons)})", remedy=problem.remedy + advice)
    return problem, blames


def _add_node_facts(snapshot: ClusterSnapshot, pod: Pod, problem: Explanation, message: str) -> Explanation:
    if problem.code == "POD-SCHED-CORDON":
        cordoned = " ".join(node.name for node in snapshot.of("Node") if node.spec.flag("unschedulable"))
        command = kubectl(None, f"describe nodes {cordoned}" if cordoned else "get nodes")
        return replace(problem, remedy=make_remedy(problem.remedy, command))
    if problem.code == "POD-SCHED-AFFINITY" and _SELECTOR.search(message):
        return replace(problem, cause=problem.cause + _describe_missing_labels(snapshot, pod))
    if problem.code in _RESOURCE_CODES and _SELECTOR.search(message):
        advice = " The pod's node selector or affinity excludes the other Kubernetes nodes, so new nodes need the same labels."
        return replace(problem, remedy=problem.remedy + advice)
    return problem


def _describe_missing_labels(snapshot: ClusterSnapshot, pod: Pod) -> str:
    """Return a parenthetical note listing the pod's node selector labels that no node has, or an empty string."""
    node_labels = {label for node in snapshot.of("Node") for label in node.labels.items()}
    missing = [f"{key}={value}" for key, value in pod.pod_spec.node_selector.items() if (key, value) not in node_labels]
    return f" (no Kubernetes node has the label {', '.join(missing)})" if missing and snapshot.knows("Node") else ""


def _list_reasons(message: str) -> list[str]:
    """Split the scheduler's message into its reasons, one for each group of nodes.

    Reasons about control plane nodes are dropped unless there are no others.
    """
    summary = _AFTER_REASONS.sub("", message).partition("nodes are available: ")[2].rstrip(". ")
    reasons = re.split(r", (?=\d+ )", summary)
    return [reason for reason in reasons if not _CONTROL_PLANE.search(reason)] or reasons


@cluster_rule
def report_unprocessed_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report pending pods that no scheduler has processed, meaning that they have no node, conditions or events."""
    for pod in snapshot.of("Pod"):
        waited = age(snapshot, pod.created_at)
        if waited < UNSEEN or not _is_unseen(snapshot, pod):
            continue
        cause = "no scheduler has assigned it to a Kubernetes node or reported a reason"
        remedy = "Check that the pod's scheduler is running, and read its log. The schedulerName field specifies the scheduler. The default is kube-scheduler."
        scheduler = find_custom_scheduler(pod)
        if scheduler:
            program = find_program(snapshot, identify_object("Pod", pod), "scheduler")
            cause = program.described_state if program else f"its scheduler {scheduler} is not responding"
            remedy = f"Start the scheduler {scheduler}, or remove schedulerName from the pod's template."
        yield locate(snapshot, "Pod", pod).report(
            "POD-SCHED",
            f"Pod {pod.name} is not scheduled: {cause}.",
            remedy,
            command=kubectl(pod.namespace, f"get pod {pod.name} -o jsonpath={{.spec.schedulerName}}"),
            evidence=(f"no conditions or events for {waited:.0f} s",),
            blames=() if scheduler else find_stopped_component(snapshot, "kube-scheduler"),
        )


def _is_unseen(snapshot: ClusterSnapshot, pod: Pod) -> bool:
    if pod.phase != "Pending" or pod.is_being_deleted or pod.pod_spec.node_name:
        return False
    return not (pod.conditions or pod.all_statuses or events_about(snapshot, pod, "Pod"))


def find_custom_scheduler(pod: Pod) -> str:
    """Return the name of a pod's custom scheduler, or an empty string if it uses the default scheduler."""
    name = pod.spec.text("schedulerName")
    return "" if name == "default-scheduler" else name


@cluster_rule
def report_gated_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report pods that are held back by scheduling gates that no controller has removed."""
    for pod in snapshot.of("Pod"):
        scheduled = pod.condition("PodScheduled")
        waited = age(snapshot, scheduled.changed_at)
        if pod.has_ended or scheduled.reason != "SchedulingGated" or waited < UNSEEN:
            continue
        gates = ", ".join(gate.text("name") for gate in pod.spec.parts("schedulingGates"))
        program = find_program(snapshot, identify_object("Pod", pod), "gate")
        state = f" {program.described_state[0].upper()}{program.described_state[1:]}." if program else ""
        yield locate(snapshot, "Pod", pod).report(
            "POD-SCHED",
            f"Pod {pod.name} is not scheduled: it has the scheduling gate {gates}.{state}",
            "The controller that set the gate removes it when the pod is allowed to start. "
            "Check that the controller is running, and check its queues and quotas.",
            command=kubectl(pod.namespace, f"describe pod {pod.name}"),
            evidence=(scheduled.message, f"pending for {waited:.0f} s"),
        )


def _find_logged_refusal(snapshot: ClusterSnapshot, pod: Pod) -> AutoscalerResponse:
    """Search the autoscaler's log for a declined scale-up for this pod, because Karpenter does not always create an
    event.
    """
    program = find_program(snapshot, identify_object("Pod", pod), "autoscaler")
    for line in list_mentions(snapshot, program, pod) if program else ():
        if _LIMIT.search(line) or is_failure(line):
            return AutoscalerResponse("refuses", extract_message(split_count(line)[0]), snapshot.now)
    return AutoscalerResponse("none")


def _add_autoscaler_refusal(problem: Explanation, refusal: str, message: str) -> tuple[str, str | Remedy]:
    """Return the cause and remedy for a pod for which the autoscaler declined to add a node.

    `refusal` is the autoscaler's message, and `message` is the scheduler's.
    """
    cause = f"{problem.cause}, and the autoscaler is not adding a Kubernetes node for it"
    limit = _LIMIT.search(refusal)
    if limit:
        return (
            f"{cause}: {limit[0].strip()}",
            "Raise this autoscaler limit (Karpenter: spec.limits of the NodePool or Provisioner; cluster autoscaler: the "
            "maximum size of the node group, or its limits for the whole cluster), or free up resources on the existing Kubernetes nodes.",
        )
    reason = extract_core_message(_REFUSAL.sub(r"\g<remark>", refusal))
    if _INSUFFICIENT.search(reason) and _SELECTOR.search(message) and not _INSUFFICIENT.search(message):
        remedy: str | Remedy = _DECLARE_RESOURCES
    elif label := _UNKNOWN_LABEL.search(reason):
        remedy = f"Correct the label {label[1]} in the pod's node selector (placement.node_selector), or add it to a NodePool."
    else:
        remedy = "Change the autoscaler's node group or NodePool so that it can provide a suitable node."
        remedy += " For the existing nodes: " + problem.remedy
    return f"{cause}: {reason}" if reason else cause, remedy


def _describe_scale_up(cause: str, *, is_overdue: bool) -> tuple[str, str]:
    if is_overdue:
        return (
            f"{cause}, and the Kubernetes node that the autoscaler requested has not started",
            "Find out why the provider is not starting a node: check its quota and capacity, and the autoscaler's log.",
        )
    return f"{cause}; the autoscaler is adding a Kubernetes node", "Wait for the new node to become ready."


def _are_volumes_expected(snapshot: ClusterSnapshot, claims: list[KubeObject], waited: float) -> bool:
    """Return whether the claims are already bound, or are still being provisioned without warnings.

    If they are bound, the scheduler only needs to retry.
    """
    waiting = [claim for claim in claims if claim.phase != "Bound"]
    claim_events = (event for claim in waiting for event in events_about(snapshot, claim, "PersistentVolumeClaim"))
    refused = any(event.type == "Warning" for event in claim_events)
    return not refused and (not waiting or waited < VOLUME_PROVISIONING)


def _build_scheduled_condition(snapshot: ClusterSnapshot, pod: Pod) -> ObjectCondition:
    """Build a PodScheduled condition from the latest event, for schedulers that do not set one, such as AWS Fargate's."""
    events = () if pod.pod_spec.node_name else events_about(snapshot, pod, "Pod")
    for event in reversed(events):
        if event.reason == "FailedScheduling":
            refusal = {"status": "False", "reason": "Unschedulable", "message": event.message}
            return ObjectCondition({**refusal, "lastTransitionTime": pod.meta.text("creationTimestamp")})
    return ObjectCondition()


def _list_taints(snapshot: ClusterSnapshot) -> Iterator[tuple[str, JsonView]]:
    """Yield ``(node name, taint)`` for each taint that prevents scheduling, other than the one for cordoned nodes."""
    for node in snapshot.of("Node"):
        for taint in node.spec.parts("taints"):
            if taint.text("effect") != "PreferNoSchedule" and taint.text("key") != "node.kubernetes.io/unschedulable":
                yield node.name, taint


def _list_impaired_nodes(snapshot: ClusterSnapshot) -> dict[str, list[str]]:
    """Return the names of the nodes that are tainted because of their state, grouped by taint key."""
    keys = ((taint.text("key"), node) for node, taint in _list_taints(snapshot))
    return group_pairs((key, node) for key, node in keys if _STATE_TAINT.search(key))


def _blame_impaired_nodes(snapshot: ClusterSnapshot) -> tuple[str, ...]:
    return tuple(f"Node//{node}" for nodes in _list_impaired_nodes(snapshot).values() for node in nodes)


def _explain_taints(snapshot: ClusterSnapshot, problem: Explanation, *, is_partial: bool) -> tuple[str, str | Remedy]:
    """Return a cause and remedy that list the nodes' taints, which the scheduler omits since Kubernetes 1.34.

    If a taint results from a node's state, the remedy is to repair the node instead of tolerating the taint.
    """
    impaired = _list_impaired_nodes(snapshot)
    if impaired:
        keys = ", ".join(f"{key} ({', '.join(nodes[:3])})" for key, nodes in sorted(impaired.items()))
        remedy = "Repair the Kubernetes nodes, or replace them. Do not tolerate these taints. If a taint remains on a repaired node, remove it."
        return f"Kubernetes nodes are tainted because of their state: {keys}", remedy
    taints = {
        f"{t.text('key')}={t.text('value')}:{t.text('effect')}".replace("=:", ":") for _, t in _list_taints(snapshot)
    }
    if not taints:
        return (
            "some Kubernetes nodes have a taint that the pod does not tolerate" if is_partial else problem.cause,
            problem.remedy,
        )
    subject = "some Kubernetes nodes have" if is_partial else "every Kubernetes node has"
    return f"{subject} a taint that it does not tolerate: {', '.join(sorted(taints)[:3])}", problem.remedy


def _find_volume_conflict(snapshot: ClusterSnapshot, pod: Pod) -> tuple[str, str] | None:
    """Return a cause and remedy if two of the pod's volumes are pinned to different zones or nodes."""
    for first, second in combinations(_list_volume_affinities(snapshot, pod), 2):
        if first.label == second.label and not set(first.names) & set(second.names):
            return (
                f"its volumes are in different {first.kind}s: {first.claim} in {', '.join(first.names)}, and {second.claim} in {', '.join(second.names)}",
                f"Move one volume to the other's {first.kind} by restoring a snapshot or backup there. For new claims, use a StorageClass with "
                "volumeBindingMode: WaitForFirstConsumer.",
            )
    return None


def _find_unusable_location(snapshot: ClusterSnapshot, pod: Pod) -> tuple[str, str] | None:
    """Return a cause and remedy if one of the pod's volumes is pinned to a zone or node that is missing or cordoned."""
    for place in _list_volume_affinities(snapshot, pod):
        nodes = [node for node in snapshot.of("Node") if node.labels.get(place.label) in place.names]
        if not all(node.spec.flag("unschedulable") for node in nodes):
            continue
        if nodes:
            return (
                f"the volume for its claim {place.claim} can only be used on cordoned Kubernetes nodes: {', '.join(node.name for node in nodes)}",
                "Uncordon the nodes when their maintenance is finished (kubectl uncordon).",
            )
        described_place = f"{place.kind} {', '.join(place.names)}"
        if place.kind == "node":
            return (
                f"the volume for its claim {place.claim} belongs to {described_place}, which does not exist",
                f"Restore {described_place}. If its disk is lost, restore the claim's data from a backup to a new volume.",
            )
        return (
            f"the volume for its claim {place.claim} belongs to {described_place}, where the cluster has no Kubernetes node",
            f"Add a node with the label {place.label}={place.names[0]}, or restore a snapshot or backup of the volume in a {place.kind} that has nodes.",
        )
    return None


class _VolumeAffinity(NamedTuple):
    """The node affinity of a claim's volume: a node's `label` must have one of the values in `names`."""

    claim: str
    label: str
    names: tuple[str, ...]

    @property
    def kind(self) -> str:
        return "node" if self.label == "kubernetes.io/hostname" else self.label.rpartition("/")[2]


def _list_volume_affinities(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[_VolumeAffinity]:
    for claim in list_claims(snapshot, pod):
        volume = snapshot.find("PersistentVolume", None, claim.spec.text("volumeName")) or KubeObject()
        required = volume.spec.part("nodeAffinity", "required")
        names_by_label: dict[str, list[str]] = {}
        for term in required.parts("nodeSelectorTerms"):  # a node only needs to match one of the terms
            for rule in term.parts("matchExpressions"):
                if rule.get("operator", "In") == "In" and rule.flag("values"):
                    names_by_label.setdefault(rule.text("key"), []).extend(rule.texts("values"))
        yield from (_VolumeAffinity(claim.name, label, tuple(names)) for label, names in names_by_label.items())
