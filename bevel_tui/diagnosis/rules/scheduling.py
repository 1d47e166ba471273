"""Rules POD-SCHED-*: pods that cannot be scheduled.

These problems are permanent if no autoscaler adds a node: after 15 s if it refuses, otherwise when it had time to answer
and to start the node.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from itertools import combinations
from typing import Any, NamedTuple

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_EVENT
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_failure, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message
from bevel_tui.diagnosis.object_fields import age, containers, events_about, has_ended, list_mounted_objects, quote
from bevel_tui.diagnosis.relations.autoscaling import AutoscalerAnswer, compute_remaining_wait, find_newest_answer
from bevel_tui.diagnosis.relations.awaited_controllers import find_program, find_stopped_component, list_mentions
from bevel_tui.diagnosis.rules.storage import list_unbound_claims
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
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
_AFTER_REASONS = re.compile(r" (?:preemption:|no new claims to deallocate).*", re.DOTALL)
_UNBOUND = "unbound immediate PersistentVolumeClaims"
_CLAIM = re.compile(r'persistentvolumeclaim "[^"]+" not found')
#: taints for a node's state, which presets should not tolerate [kubernetes: well-known labels and taints]
_STATE = re.compile(
    r"node\.kubernetes\.io/(?:not-ready|unreachable|out-of-service|network-unavailable|(?:memory|disk|pid)-pressure)$"
    r"|/uninitialized$|agent-not-ready$|(?i:impaired|unhealthy|shutdown|deadlock|disrupt|ToBeDeleted|termination|unregistered)"
)
_CONTROL_PLANE = re.compile(r"node-role\.kubernetes\.io/(?:control-plane|master)")
#: cluster-autoscaler: "max node group size reached", "max cluster cpu limit reached"; karpenter: "exceed limits"
_LIMIT = re.compile(
    r"\bmax(?:imum)? [\w ,]{1,40} reached|\b(?:[\w-]+ ){0,4}exceeds? limits(?: for \w+(?::? \\?\"[\w.-]+\\?\")?)?",
    re.IGNORECASE,
)
#: the introduction of a refusal [cluster-autoscaler: processors/status; karpenter: provisioning/scheduling]
_REFUSAL = re.compile(
    r"^.*?(?:didn't trigger scale-up(?: \((?P<remark>[^)]*)\)$| \([^)]*\))?|(?:Could not|Failed to) schedule pod)[:,]? ?"
)
#: codes of resources that the nodes lack, and messages about nodes that a pod excludes itself
_SIZES = frozenset({"POD-SCHED-CPU", "POD-SCHED-MEM", "POD-SCHED-TOOMANY"})
_SELECTOR = re.compile(r"didn't match (?:pod's )?node (?:selector|affinity)|node affinity/selector", re.IGNORECASE)
#: karpenter: pkg/scheduling/requirements.go
_UNKNOWN_LABEL = re.compile(r'label "([^"]+)" does not have known values')
_INSUFFICIENT = re.compile(r"\bInsufficient \w")
#: the scheduler finds no node of the selected group, and the autoscaler thinks that a new one is too small
_DECLARE_RESOURCES = (
    "Compare the pod's requests with the machines of its node group. If they fit, declare the resource in the template from which "
    "the autoscaler sizes an empty group (AWS: the tag k8s.io/cluster-autoscaler/node-template/resources/NAME)."
)
_BOUND = re.compile(r"volume node affinity conflict|PersistentVolume's node affinity|no available volume zone")


def report_unschedulable_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods for which the scheduler finds no node, or fails with an error of its own or of an extender."""
    for pod in snapshot.of("Pod"):
        scheduled = find_condition(pod, "PodScheduled") or _build_refusal(snapshot, pod)
        if has_ended(pod) or scheduled is None:
            continue
        if scheduled.get("status") != "False" or scheduled.get("reason") not in {"Unschedulable", "SchedulerError"}:
            continue
        if list_unbound_claims(snapshot, pod):
            continue  # a consequence; the claim has its own rule
        message = str(scheduled.get("message") or "")
        if _CLAIM.search(message):
            continue  # PVC-MISSING reports it
        waited = age(snapshot, scheduled.get("lastTransitionTime"))
        if waited < QUIET or (_UNBOUND in message and _volumes_come(snapshot, pod, waited)):
            continue
        reasons = _list_reasons(message)
        explanation = explain(
            "schedule",
            ", ".join(reasons) or message,
            pod,
            code="POD-SCHED",
            remedy=UNKNOWN_EVENT,
            command="describe nodes",
            quotes=len(reasons) <= 1,  # several reasons each apply only to some of the nodes
        )
        is_partial = len(reasons) > 1
        cause, remedy = explanation.cause, explanation.remedy
        blames: tuple[str, ...] = ()
        is_bound = _BOUND.search(message) is not None
        volume_conflict = _find_volume_conflict(snapshot, pod) if is_bound else None
        if explanation.code == "POD-SCHED-TAINT":
            if is_partial:
                cause = "some nodes have a taint that the pod does not tolerate"
            cause, remedy, blames = _add_taints(snapshot, cause, remedy, is_partial=is_partial)
        elif is_bound and (unusable_place := volume_conflict or _find_place_without_node(snapshot, pod)):
            cause, remedy = unusable_place
        elif is_bound and "taint" in message:  # the volume's own node may be the one with the taint
            _, _, blames = _add_taints(snapshot, cause, remedy, is_partial=is_partial)
        if explanation.code == "POD-SCHED-AFFINITY" and _SELECTOR.search(message):
            cause += _describe_missing_labels(snapshot, pod)
        if explanation.code in _SIZES and _SELECTOR.search(message):
            remedy += (
                " The pod's node selector or affinity excludes the other nodes, so new nodes need the same labels."
            )
        if is_partial:
            cause = f"{cause} ({', '.join(reasons)})"
            remedy += " If the pod is meant for one of the other nodes, resolve the reason that is given for that node instead."
        command = explanation.command
        if explanation.code == "POD-SCHED-CORDON":
            cordoned = [get_name(node) for node in snapshot.of("Node") if get_spec(node).get("unschedulable")]
            command = kubectl(None, f"describe nodes {' '.join(cordoned)}" if cordoned else "get nodes")
        scaling = find_newest_answer(events_about(snapshot, pod, "Pod"))
        if scaling.kind == "none":
            scaling = _find_logged_refusal(snapshot, pod)
        final = waited >= WINDOW and compute_remaining_wait(scaling, waited, snapshot.now) <= 0
        if scaling.kind != "none" and not (scaling.kind == "refuses" and volume_conflict):  # no new node would help
            cause, remedy = _add_autoscaler_answer(scaling, message, cause, remedy, final=final)
        yield make_finding(
            explanation.code,
            snapshot,
            "Pod",
            pod,
            f"Pod {get_name(pod)} is not scheduled: {cause}.",
            remedy,
            severity="error" if final else "info" if scaling.kind == "adds" else "warning",
            evidence=(quote(message), f"for {waited:.0f} s", *((quote(scaling.message),) if scaling.message else ())),
            command=command or None,
            blames=blames,
            terminal=final,
        )


def _describe_missing_labels(snapshot: ClusterSnapshot, pod: Object) -> str:
    """A remark with the labels in a pod's node selector that no node has. Empty if there are none."""
    selector = get_spec(pod).get("nodeSelector") or {}
    missing_labels = [
        f"{key}={value}"
        for key, value in selector.items()
        if snapshot.knows("Node") and not any(get_labels(node).get(key) == value for node in snapshot.of("Node"))
    ]
    return f" (no node has the label {', '.join(missing_labels)})" if missing_labels else ""


def _list_reasons(message: str) -> list[str]:
    """The scheduler's reasons for groups of nodes. The control plane only counts if there are no other nodes."""
    summary = _AFTER_REASONS.sub("", message).partition("nodes are available: ")[2].rstrip(". ")
    reasons = re.split(r", (?=\d+ )", summary)
    return [reason for reason in reasons if not _CONTROL_PLANE.search(reason)] or reasons


def report_unseen_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods that no scheduler has looked at: there is neither a node, nor a condition, nor an event."""
    for pod in snapshot.of("Pod"):
        spec = get_spec(pod)
        waited = age(snapshot, get_metadata(pod).get("creationTimestamp"))
        if has_ended(pod) or spec.get("nodeName") or get_status(pod).get("phase") != "Pending" or waited < UNSEEN:
            continue
        if get_status(pod).get("conditions") or any(containers(pod)) or events_about(snapshot, pod, "Pod"):
            continue
        scheduler_name = str(spec.get("schedulerName") or "")
        is_special_scheduler = scheduler_name not in {"", "default-scheduler"}
        program = find_program(snapshot, f"Pod/{get_namespace(pod)}/{get_name(pod)}", "scheduler")
        cause = "no scheduler has assigned it to a node or reported a reason"
        if is_special_scheduler:
            cause = program.described_state if program else f"its scheduler {scheduler_name} is not responding"
        yield make_finding(
            "POD-SCHED",
            snapshot,
            "Pod",
            pod,
            f"Pod {get_name(pod)} is not scheduled: {cause}.",
            f"Start the scheduler {scheduler_name}, or remove schedulerName from the pod's template."
            if is_special_scheduler
            else "Check that the pod's scheduler is running, and read its log. The schedulerName field specifies the scheduler. The default is kube-scheduler.",
            command=kubectl(get_namespace(pod), f"get pod {get_name(pod)} -o jsonpath={{.spec.schedulerName}}"),
            evidence=(f"no conditions or events for {waited:.0f} s",),
            blames=() if is_special_scheduler else find_stopped_component(snapshot, "kube-scheduler"),
        )


def report_gated_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods with scheduling gates that their controller has not removed."""
    for pod in snapshot.of("Pod"):
        scheduled = find_condition(pod, "PodScheduled") or {}
        waited = age(snapshot, scheduled.get("lastTransitionTime"))
        if has_ended(pod) or scheduled.get("reason") != "SchedulingGated" or waited < UNSEEN:
            continue
        gates = ", ".join(str(gate.get("name")) for gate in get_spec(pod).get("schedulingGates") or ())
        program = find_program(snapshot, f"Pod/{get_namespace(pod)}/{get_name(pod)}", "gate")
        state = f" {program.described_state[0].upper()}{program.described_state[1:]}." if program else ""
        yield make_finding(
            "POD-SCHED",
            snapshot,
            "Pod",
            pod,
            f"Pod {get_name(pod)} is not scheduled: it has the scheduling gate {gates}.{state}",
            "The program that set the gate removes it when the pod is allowed to start. Check that the program is running, and check its queues and quotas.",
            command=kubectl(get_namespace(pod), f"describe pod {get_name(pod)}"),
            evidence=(scheduled.get("message"), f"for {waited:.0f} s"),
        )


def _find_logged_refusal(snapshot: ClusterSnapshot, pod: Object) -> AutoscalerAnswer:
    """The refusal in the log of the autoscaler, if it names this pod. Karpenter does not always write an event."""
    program = find_program(snapshot, f"Pod/{get_namespace(pod)}/{get_name(pod)}", "autoscaler")
    for line in list_mentions(snapshot, program, pod) if program else ():
        if _LIMIT.search(line) or is_failure(line):
            return AutoscalerAnswer("refuses", extract_message(split_count(line)[0]), snapshot.now)
    return AutoscalerAnswer("none")


def _add_autoscaler_answer(
    scaling: AutoscalerAnswer, message: str, cause: str, remedy: str, *, final: bool
) -> tuple[str, str]:
    """Add the autoscaler's answer to the cause, and its part to the remedy. `message` is that of the scheduler."""
    if scaling.kind == "refuses":
        limit = _LIMIT.search(scaling.message)
        if limit is None:
            reason = extract_core_message(_REFUSAL.sub(r"\g<remark>", scaling.message))
            cause = f"{cause}, and the autoscaler is not adding a node for it" + (f": {reason}" if reason else "")
            if _INSUFFICIENT.search(reason) and _SELECTOR.search(message) and not _INSUFFICIENT.search(message):
                return cause, _DECLARE_RESOURCES
            if label := _UNKNOWN_LABEL.search(reason):
                return (
                    cause,
                    f"Correct the label {label[1]} in the pod's node selector (placement.node_selector), or add it to a NodePool.",
                )
            return (
                cause,
                "Change the autoscaler's node group or NodePool so that it offers such a node. For the existing nodes: "
                + remedy,
            )
        return (
            f"{cause}, and the autoscaler is not adding a node for it: {limit[0].strip()}",
            "Raise this autoscaler limit (Karpenter: spec.limits of the NodePool or Provisioner; cluster autoscaler: the "
            "maximum size of the node group, or its limits for the whole cluster), or free up resources on the existing nodes.",
        )
    if final:
        return (
            f"{cause}, and the node that the autoscaler requested has not started",
            "Find out why the provider is not starting a node: check its quota and capacity, and the autoscaler's log.",
        )
    return f"{cause}; the autoscaler is adding a node", "Wait for the new node to become ready."


def _volumes_come(snapshot: ClusterSnapshot, pod: Object, waited: float) -> bool:
    """Whether the pod's claims are bound, so that the scheduler only has to retry, or are being provisioned without
    warnings."""
    names = [claim_name for kind, claim_name in list_mounted_objects(pod) if kind == "PersistentVolumeClaim"]
    claims_or_none = [snapshot.find("PersistentVolumeClaim", get_namespace(pod), claim_name) for claim_name in names]
    claims = [claim for claim in claims_or_none if claim is not None]
    waiting = [claim for claim in claims if get_status(claim).get("phase") != "Bound"]
    claim_events = (event for claim in waiting for event in events_about(snapshot, claim, "PersistentVolumeClaim"))
    refused = any(event.get("type") == "Warning" for event in claim_events)
    return bool(claims) and not refused and (not waiting or waited < VOLUME_PROVISIONING)


def _build_refusal(snapshot: ClusterSnapshot, pod: Object) -> Mapping[str, Any] | None:
    """Build the missing condition from the last event, for schedulers that do not write it (AWS Fargate's)."""
    if get_spec(pod).get("nodeName"):
        return None
    scheduling_events = [e for e in events_about(snapshot, pod, "Pod") if e.get("reason") == "FailedScheduling"]
    if not scheduling_events:
        return None
    since = get_metadata(pod).get("creationTimestamp")
    message = scheduling_events[-1].get("message")
    return {"status": "False", "reason": "Unschedulable", "message": message, "lastTransitionTime": since}


def _add_taints(
    snapshot: ClusterSnapshot, cause: str, remedy: str, *, is_partial: bool
) -> tuple[str, str, tuple[str, ...]]:
    """Add the taints, which the scheduler's message does not contain since Kubernetes 1.34. Taints for a node's state
    are consequences of this state, so the remedy is to repair the node."""
    states: dict[str, list[str]] = {}
    other_taints: set[str] = set()
    for node in snapshot.of("Node"):
        for taint in get_spec(node).get("taints") or ():
            if taint.get("effect") == "PreferNoSchedule" or taint.get("key") == "node.kubernetes.io/unschedulable":
                continue
            if _STATE.search(str(taint.get("key"))):
                states.setdefault(str(taint["key"]), []).append(get_name(node))
            else:
                other_taints.add(
                    f"{taint.get('key')}={taint.get('value') or ''}:{taint.get('effect')}".replace("=:", ":")
                )
    if states:
        keys = ", ".join(f"{key} ({', '.join(nodes[:3])})" for key, nodes in sorted(states.items()))
        blames = tuple(f"Node//{node_name}" for nodes in states.values() for node_name in nodes)
        return (
            f"nodes have taints because of their state: {keys}",
            "Repair the nodes, or replace them. Do not tolerate these taints. If a taint remains on a repaired node, remove it.",
            blames,
        )
    if other_taints:
        subject = "some nodes have" if is_partial else "every node has"
        cause = f"{subject} a taint that it does not tolerate: {', '.join(sorted(other_taints)[:3])}"
    return cause, remedy, ()


def _find_volume_conflict(snapshot: ClusterSnapshot, pod: Object) -> tuple[str, str] | None:
    """The cause and remedy if two of the pod's volumes are bound to zones or nodes that exclude each other."""
    for first, second in combinations(_list_volume_places(snapshot, pod), 2):
        if first.label == second.label and not set(first.names) & set(second.names):
            return (
                f"its volumes are in different {first.kind}s: {first.claim} in {', '.join(first.names)}, and {second.claim} in {', '.join(second.names)}",
                f"Move one volume to the other's {first.kind}: restore a snapshot or backup of it there. For new claims, use a StorageClass with "
                "volumeBindingMode: WaitForFirstConsumer.",
            )
    return None


def _find_place_without_node(snapshot: ClusterSnapshot, pod: Object) -> tuple[str, str] | None:
    """The cause and remedy if one of the pod's volumes is bound to a zone or name that no node has, or only cordoned ones."""
    for place in _list_volume_places(snapshot, pod):
        nodes = [node for node in snapshot.of("Node") if get_labels(node).get(place.label) in place.names]
        if not all(get_spec(node).get("unschedulable") for node in nodes):
            continue
        if nodes:
            return (
                f"the volume for its claim {place.claim} can only be used on cordoned nodes: {', '.join(map(get_name, nodes))}",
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


def _list_volume_places(snapshot: ClusterSnapshot, pod: Object) -> Iterator[_VolumePlace]:
    for kind, claim_name in list_mounted_objects(pod):
        claim = snapshot.find(kind, get_namespace(pod), claim_name) if kind == "PersistentVolumeClaim" else None
        volume = snapshot.find("PersistentVolume", None, str(get_spec(claim or {}).get("volumeName") or ""))
        required = (get_spec(volume or {}).get("nodeAffinity") or {}).get("required") or {}
        names_by_label: dict[str, list[str]] = {}
        for term in required.get("nodeSelectorTerms") or ():  # one of the terms is sufficient
            for rule in term.get("matchExpressions") or ():
                if rule.get("operator", "In") == "In" and rule.get("values"):
                    names_by_label.setdefault(str(rule.get("key")), []).extend(map(str, rule["values"]))
        yield from (_VolumePlace(claim_name, label, tuple(names)) for label, names in names_by_label.items())
