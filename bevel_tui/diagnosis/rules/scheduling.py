"""Rules POD-SCHED-*: pods that cannot be scheduled.

These problems are permanent if no autoscaler adds a node: after 15 s if it refuses, otherwise when it had time to answer
and to start the node.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import combinations
from typing import NamedTuple

from bevel_tui.diagnosis.finding import Pending, kubectl, locate
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_failure, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, events_about, identify_object, list_claims
from bevel_tui.diagnosis.relations.autoscaling import AutoscalerAnswer, compute_remaining_wait, find_newest_answer
from bevel_tui.diagnosis.relations.awaited_controllers import find_program, find_stopped_component, list_mentions
from bevel_tui.diagnosis.rules.missing_objects import MISSING_CLAIM
from bevel_tui.diagnosis.rules.storage import needs_missing_class
from bevel_tui.records.findings import Finding, Severity
from bevel_tui.records.objects import JsonView, KubeObject, ObjectCondition, Pod
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which Unschedulable is normal (kubernetes-sigs/cli-utils, kstatus: ScheduleWindow)
WINDOW = 15.0
#: seconds for which the state is not reported, because claims are bound and nodes assigned shortly after a pod's
#: creation
QUIET = 5.0
#: seconds after which a scheduler must have looked at a pod
UNSEEN = 60.0
#: timeout in seconds until a storage driver has created a volume
VOLUME_PROVISIONING = 180.0

#: what the scheduler has tried after it found no node
_AFTER_REASONS = LazyRegex(r"(?s) (?:preemption:|no new claims to deallocate).*")
_UNBOUND = "unbound immediate PersistentVolumeClaims"
#: taints for a node's state, which presets should not tolerate [kubernetes: well-known labels and taints]
_STATE = LazyRegex(
    r"node\.kubernetes\.io/(?:not-ready|unreachable|out-of-service|network-unavailable|(?:memory|disk|pid)-pressure)$"
    r"|/uninitialized$|agent-not-ready$|(?i:impaired|unhealthy|shutdown|deadlock|disrupt|ToBeDeleted|termination|unregistered)"
)
_CONTROL_PLANE = LazyRegex(r"node-role\.kubernetes\.io/(?:control-plane|master)")
#: cluster-autoscaler: "max node group size reached", "max cluster cpu limit reached"; karpenter: "exceed limits"
_LIMIT = LazyRegex(
    r"(?i)\bmax(?:imum)? [\w ,]{1,40} reached|\b(?:[\w-]+ ){0,4}exceeds? limits(?: for \w+(?::? \\?\"[\w.-]+\\?\")?)?"
)
#: the introduction of a refusal [cluster-autoscaler: processors/status; karpenter: provisioning/scheduling]
_REFUSAL = LazyRegex(
    r"^.*?(?:didn't trigger scale-up(?: \((?P<remark>[^)]*)\)$| \([^)]*\))?|(?:Could not|Failed to) schedule pod)[:,]? ?"
)
#: codes of resources that the nodes lack, and messages about nodes that a pod excludes itself
_SIZES = frozenset({"POD-SCHED-CPU", "POD-SCHED-MEM", "POD-SCHED-TOOMANY"})
_SELECTOR = LazyRegex(r"(?i)didn't match (?:pod's )?node (?:selector|affinity)|node affinity/selector")
#: karpenter: pkg/scheduling/requirements.go
_UNKNOWN_LABEL = LazyRegex(r'label "([^"]+)" does not have known values')
_INSUFFICIENT = LazyRegex(r"\bInsufficient \w")
#: the scheduler finds no node of the selected group, and the autoscaler thinks that a new one is too small
_DECLARE_RESOURCES = (
    "Compare the pod's requests with the machines of its node group. If they fit, declare the resource in the template from which "
    "the autoscaler sizes an empty group (AWS: the tag k8s.io/cluster-autoscaler/node-template/resources/NAME)."
)
_BOUND = LazyRegex(r"volume node affinity conflict|PersistentVolume's node affinity|no available volume zone")


def report_unschedulable_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods for which the scheduler finds no node, or fails with an error of its own or of an extender."""
    for pod in snapshot.of("Pod"):
        refusal = pod.condition("PodScheduled") or _build_refusal(snapshot, pod)
        if not refusal.is_false or refusal.reason not in {"Unschedulable", "SchedulerError"} or pod.has_ended:
            continue
        waited = age(snapshot, refusal.changed_at)
        if waited >= QUIET and not _waits_for_claim(snapshot, pod, refusal.message, waited):
            yield _report_refusal(snapshot, pod, refusal.message, waited)


def _waits_for_claim(snapshot: ClusterSnapshot, pod: Pod, message: str, waited: float) -> bool:
    """Whether a claim is missing or lacks its class, which other rules report, or is about to get its volume."""
    claims = list_claims(snapshot, pod)
    if any(needs_missing_class(snapshot, claim) for claim in claims) or MISSING_CLAIM.search(message):
        return True
    return _UNBOUND in message and bool(claims) and _volumes_come(snapshot, claims, waited)


def _report_refusal(snapshot: ClusterSnapshot, pod: Pod, message: str, waited: float) -> Finding:
    problem, blames = _explain_refusal(snapshot, pod, message)
    scaling = find_newest_answer(events_about(snapshot, pod, "Pod"))
    if scaling.kind == "none":
        scaling = _find_logged_refusal(snapshot, pod)
    is_final = waited >= WINDOW and compute_remaining_wait(scaling, waited, snapshot.now) <= 0
    cause = problem.cause
    remedy = problem.remedy
    needs_no_node = _BOUND.search(message) and _find_volume_conflict(snapshot, pod)
    severity: Severity = "warning"
    if scaling.kind == "adds":
        cause, remedy = _add_promised_node(cause, is_overdue=is_final)
        severity = "info"
    elif scaling.kind == "refuses" and not needs_no_node:
        cause, remedy = _add_autoscaler_refusal(problem, scaling.message, message)
    return locate(snapshot, "Pod", pod).report(
        problem.code,
        f"Pod {pod.name} is not scheduled: {cause}.",
        remedy,
        severity="error" if is_final else severity,
        evidence=(message, f"for {waited:.0f} s", scaling.message),
        command=problem.command or None,
        blames=blames,
        terminal=is_final,
    )


def _explain_refusal(snapshot: ClusterSnapshot, pod: Pod, message: str) -> tuple[Problem, tuple[str, ...]]:
    """The meaning of the scheduler's message with the facts that it omits, and the keys of the nodes to blame."""
    reasons = _list_reasons(message)
    is_partial = len(reasons) > 1  # each reason applies only to some of the nodes
    problem = explain("schedule", ", ".join(reasons) or message, pod, quotes=not is_partial)
    cause = problem.cause
    remedy = problem.remedy
    blames: tuple[str, ...] = ()
    if problem.code == "POD-SCHED-TAINT":
        cause, remedy = _explain_taints(snapshot, problem, is_partial=is_partial)
        blames = _blame_impaired_nodes(snapshot)
    elif _BOUND.search(message):
        unusable_place = _find_volume_conflict(snapshot, pod) or _find_place_without_node(snapshot, pod)
        if unusable_place:
            cause, remedy = unusable_place
        elif "taint" in message:  # the volume's own node may be the one with the taint
            blames = _blame_impaired_nodes(snapshot)
    problem = _add_node_facts(snapshot, pod, replace(problem, cause=cause, remedy=remedy), message)
    if is_partial:
        advice = (
            " If the pod is meant for one of the other nodes, resolve the reason that is given for that node instead."
        )
        problem = replace(problem, cause=f"{problem.cause} ({', '.join(reasons)})", remedy=problem.remedy + advice)
    return problem, blames


def _add_node_facts(snapshot: ClusterSnapshot, pod: Pod, problem: Problem, message: str) -> Problem:
    if problem.code == "POD-SCHED-CORDON":
        cordoned = " ".join(node.name for node in snapshot.of("Node") if node.spec.flag("unschedulable"))
        return replace(problem, command=kubectl(None, f"describe nodes {cordoned}" if cordoned else "get nodes"))
    if problem.code == "POD-SCHED-AFFINITY" and _SELECTOR.search(message):
        return replace(problem, cause=problem.cause + _describe_missing_labels(snapshot, pod))
    if problem.code in _SIZES and _SELECTOR.search(message):
        advice = " The pod's node selector or affinity excludes the other nodes, so new nodes need the same labels."
        return replace(problem, remedy=problem.remedy + advice)
    return problem


def _describe_missing_labels(snapshot: ClusterSnapshot, pod: Pod) -> str:
    """A remark with the labels in a pod's node selector that no node has. Empty if there are none."""
    node_labels = {label for node in snapshot.of("Node") for label in node.labels.items()}
    missing = [f"{key}={value}" for key, value in pod.pod_spec.node_selector.items() if (key, value) not in node_labels]
    return f" (no node has the label {', '.join(missing)})" if missing and snapshot.knows("Node") else ""


def _list_reasons(message: str) -> list[str]:
    """The scheduler's reasons for groups of nodes. The control plane only counts if there are no other nodes."""
    summary = _AFTER_REASONS.sub("", message).partition("nodes are available: ")[2].rstrip(". ")
    reasons = re.split(r", (?=\d+ )", summary)
    return [reason for reason in reasons if not _CONTROL_PLANE.search(reason)] or reasons


def report_unseen_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods that no scheduler has looked at: there is neither a node, nor a condition, nor an event."""
    for pod in snapshot.of("Pod"):
        waited = age(snapshot, pod.created_at)
        if waited < UNSEEN or not _is_unseen(snapshot, pod):
            continue
        cause = "no scheduler has assigned it to a node or reported a reason"
        remedy = "Check that the pod's scheduler is running, and read its log. The schedulerName field specifies the scheduler. The default is kube-scheduler."
        scheduler = find_special_scheduler(pod)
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


def find_special_scheduler(pod: Pod) -> str:
    """The name of a pod's scheduler. Empty for the default one."""
    name = pod.spec.text("schedulerName")
    return "" if name == "default-scheduler" else name


def report_gated_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods with scheduling gates that their controller has not removed."""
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
            "The program that set the gate removes it when the pod is allowed to start. Check that the program is running, and check its queues and quotas.",
            command=kubectl(pod.namespace, f"describe pod {pod.name}"),
            evidence=(scheduled.message, f"for {waited:.0f} s"),
        )


def _find_logged_refusal(snapshot: ClusterSnapshot, pod: Pod) -> AutoscalerAnswer:
    """The refusal in the log of the autoscaler, if it names this pod. Karpenter does not always write an event."""
    program = find_program(snapshot, identify_object("Pod", pod), "autoscaler")
    for line in list_mentions(snapshot, program, pod) if program else ():
        if _LIMIT.search(line) or is_failure(line):
            return AutoscalerAnswer("refuses", extract_message(split_count(line)[0]), snapshot.now)
    return AutoscalerAnswer("none")


def _add_autoscaler_refusal(problem: Problem, refusal: str, message: str) -> tuple[str, str]:
    """The cause and the remedy with the autoscaler's `refusal`. `message` is that of the scheduler."""
    cause = f"{problem.cause}, and the autoscaler is not adding a node for it"
    limit = _LIMIT.search(refusal)
    if limit:
        return (
            f"{cause}: {limit[0].strip()}",
            "Raise this autoscaler limit (Karpenter: spec.limits of the NodePool or Provisioner; cluster autoscaler: the "
            "maximum size of the node group, or its limits for the whole cluster), or free up resources on the existing nodes.",
        )
    reason = extract_core_message(_REFUSAL.sub(r"\g<remark>", refusal))
    if _INSUFFICIENT.search(reason) and _SELECTOR.search(message) and not _INSUFFICIENT.search(message):
        remedy = _DECLARE_RESOURCES
    elif label := _UNKNOWN_LABEL.search(reason):
        remedy = f"Correct the label {label[1]} in the pod's node selector (placement.node_selector), or add it to a NodePool."
    else:
        remedy = "Change the autoscaler's node group or NodePool so that it offers such a node."
        remedy += " For the existing nodes: " + problem.remedy
    return f"{cause}: {reason}" if reason else cause, remedy


def _add_promised_node(cause: str, *, is_overdue: bool) -> tuple[str, str]:
    if is_overdue:
        return (
            f"{cause}, and the node that the autoscaler requested has not started",
            "Find out why the provider is not starting a node: check its quota and capacity, and the autoscaler's log.",
        )
    return f"{cause}; the autoscaler is adding a node", "Wait for the new node to become ready."


def _volumes_come(snapshot: ClusterSnapshot, claims: list[KubeObject], waited: float) -> bool:
    """Whether claims are bound, so that the scheduler only has to retry, or are being provisioned without warnings."""
    waiting = [claim for claim in claims if claim.phase != "Bound"]
    claim_events = (event for claim in waiting for event in events_about(snapshot, claim, "PersistentVolumeClaim"))
    refused = any(event.type == "Warning" for event in claim_events)
    return not refused and (not waiting or waited < VOLUME_PROVISIONING)


def _build_refusal(snapshot: ClusterSnapshot, pod: Pod) -> ObjectCondition:
    """Build the missing condition from the last event, for schedulers that do not write it (AWS Fargate's)."""
    events = () if pod.pod_spec.node_name else events_about(snapshot, pod, "Pod")
    for event in reversed(events):
        if event.reason == "FailedScheduling":
            refusal = {"status": "False", "reason": "Unschedulable", "message": event.message}
            return ObjectCondition({**refusal, "lastTransitionTime": pod.meta.text("creationTimestamp")})
    return ObjectCondition()


def _list_taints(snapshot: ClusterSnapshot) -> Iterator[tuple[str, JsonView]]:
    """Yield the taints that keep pods away, each after the name of its node."""
    for node in snapshot.of("Node"):
        for taint in node.spec.parts("taints"):
            if taint.text("effect") != "PreferNoSchedule" and taint.text("key") != "node.kubernetes.io/unschedulable":
                yield node.name, taint


def _list_impaired_nodes(snapshot: ClusterSnapshot) -> dict[str, list[str]]:
    """The names of the nodes with a taint for their state, by the key of this taint."""
    keys = ((taint.text("key"), node) for node, taint in _list_taints(snapshot))
    return group_pairs((key, node) for key, node in keys if _STATE.search(key))


def _blame_impaired_nodes(snapshot: ClusterSnapshot) -> tuple[str, ...]:
    return tuple(f"Node//{node}" for nodes in _list_impaired_nodes(snapshot).values() for node in nodes)


def _explain_taints(snapshot: ClusterSnapshot, problem: Problem, *, is_partial: bool) -> tuple[str, str]:
    """The cause and the remedy with the taints, which the scheduler's message does not contain since Kubernetes 1.34. Taints for a
    node's state are consequences of this state, so the remedy is to repair the node."""
    impaired = _list_impaired_nodes(snapshot)
    if impaired:
        keys = ", ".join(f"{key} ({', '.join(nodes[:3])})" for key, nodes in sorted(impaired.items()))
        remedy = "Repair the nodes, or replace them. Do not tolerate these taints. If a taint remains on a repaired node, remove it."
        return f"nodes have taints because of their state: {keys}", remedy
    taints = {
        f"{t.text('key')}={t.text('value')}:{t.text('effect')}".replace("=:", ":") for _, t in _list_taints(snapshot)
    }
    if not taints:
        return "some nodes have a taint that the pod does not tolerate" if is_partial else problem.cause, problem.remedy
    subject = "some nodes have" if is_partial else "every node has"
    return f"{subject} a taint that it does not tolerate: {', '.join(sorted(taints)[:3])}", problem.remedy


def _find_volume_conflict(snapshot: ClusterSnapshot, pod: Pod) -> tuple[str, str] | None:
    """The cause and remedy if two of the pod's volumes are bound to zones or nodes that exclude each other."""
    for first, second in combinations(_list_volume_places(snapshot, pod), 2):
        if first.label == second.label and not set(first.names) & set(second.names):
            return (
                f"its volumes are in different {first.kind}s: {first.claim} in {', '.join(first.names)}, and {second.claim} in {', '.join(second.names)}",
                f"Move one volume to the other's {first.kind}: restore a snapshot or backup of it there. For new claims, use a StorageClass with "
                "volumeBindingMode: WaitForFirstConsumer.",
            )
    return None


def _find_place_without_node(snapshot: ClusterSnapshot, pod: Pod) -> tuple[str, str] | None:
    """The cause and remedy if one of the pod's volumes is bound to a zone or name that no node has, or only cordoned ones."""
    for place in _list_volume_places(snapshot, pod):
        nodes = [node for node in snapshot.of("Node") if node.labels.get(place.label) in place.names]
        if not all(node.spec.flag("unschedulable") for node in nodes):
            continue
        if nodes:
            return (
                f"the volume for its claim {place.claim} can only be used on cordoned nodes: {', '.join(node.name for node in nodes)}",
                "When their maintenance has finished, uncordon them (kubectl uncordon).",
            )
        described_place = f"{place.kind} {', '.join(place.names)}"
        if place.kind == "node":
            return (
                f"the volume for its claim {place.claim} belongs to {described_place}, which does not exist",
                f"Restore {described_place}. If its disk is lost, restore the claim's data from a backup to a new volume.",
            )
        return (
            f"the volume for its claim {place.claim} belongs to {described_place}, where the cluster has no node",
            f"Add a node with the label {place.label}={place.names[0]}, or restore a snapshot or backup of the volume where the nodes are.",
        )
    return None


class _VolumePlace(NamedTuple):
    """The values of a node label, of which the volume of a claim requires one."""

    claim: str
    label: str
    names: tuple[str, ...]

    @property
    def kind(self) -> str:
        return "node" if self.label == "kubernetes.io/hostname" else self.label.rpartition("/")[2]


def _list_volume_places(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[_VolumePlace]:
    for claim in list_claims(snapshot, pod):
        volume = snapshot.find("PersistentVolume", None, claim.spec.text("volumeName")) or KubeObject()
        required = volume.spec.part("nodeAffinity", "required")
        names_by_label: dict[str, list[str]] = {}
        for term in required.parts("nodeSelectorTerms"):  # one of the terms is sufficient
            for rule in term.parts("matchExpressions"):
                if rule.get("operator", "In") == "In" and rule.flag("values"):
                    names_by_label.setdefault(rule.text("key"), []).extend(rule.texts("values"))
        yield from (_VolumePlace(claim.name, label, tuple(names)) for label, names in names_by_label.items())
