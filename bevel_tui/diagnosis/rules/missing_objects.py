"""Rules for missing objects that pods depend on.

- POD-CFG: Kubernetes cannot create a container, usually because a Secret or ConfigMap is missing.
- SA-MISSING, MOUNT-FAIL, POD-ATTACH, PVC-MISSING: a ServiceAccount, volume or claim is missing or unusable.
- POD-MOUNT: a pod in ContainerCreating is waiting for an object. This is never treated as permanent, because the object
  could be created at any time.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import takewhile

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate, may_be_created
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, is_bare_timeout, report_message
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    list_failed_creations,
    list_recent_events,
    list_waiting_containers,
    split_key,
)
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeEvent, Pod
from bevel_tui.records.remedy import Explanation, Remedy
from bevel_tui.records.snapshot import ClusterSnapshot, object_key
from bevel_tui.text.shell import quoted

#: how many seconds a node may take to notice a new object
LAG = 10.0
_REASONS = {"CreateContainerConfigError", "CreateContainerError"}
_MISSING = LazyRegex(r'(?i)(?P<kind>secret|configmap) "(?P<name>[^"]+)" not found')
_KEY = LazyRegex(r"(?i)couldn't find key (?P<key>\S+) in (?P<kind>Secret|ConfigMap) (?P<ref>\S+)")
_KINDS = {"secret": "Secret", "configmap": "ConfigMap"}
_DEPLOY_CREATOR = (
    "Deploy the release that creates it (see `produces` in the output of `bevel-tui plan`). If it existed before, restore it from a backup "
    "(bevel-tui restore)."
)
#: the remedy for a missing object outside the networks, which is not covered by their plans or backups
_CHECK_INSTALLATION_GUIDE = (
    "Look up the object in the component's installation guide. "
    "Apply the manifest that defines it, or check the controller that creates it."
)


@cluster_rule
def report_configuration_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report containers that are waiting with the reason CreateContainerConfigError or CreateContainerError.

    The problem is not treated as permanent while the step that creates the missing object is still running.
    """
    for pod, container in list_waiting_containers(snapshot):
        if container.waiting.reason in _REASONS:
            yield _report_configuration_error(snapshot, pending, pod, container.name, container.waiting.message)


def _advise_on_credentials(snapshot: ClusterSnapshot, pod: Pod, kind: str, secret: str) -> Remedy | None:
    """Return instructions for creating external-dns's credentials Secret, or None for any other object.

    The command includes the key that the pod reads, if it is known.
    """
    containers = pod.pod_spec.containers
    if kind != "Secret" or not any("/external-dns" in container.image for container in containers):
        return None
    references = (variable.part("valueFrom", "secretKeyRef") for container in containers for variable in container.env)
    key = next((reference.text("key") for reference in references if reference.value("name") == secret), "")
    return Remedy(
        "No release creates this Secret, and backups do not contain it. Create it from a file that contains the credential and is "
        "named after the Secret's key.",
        kubectl(pod.namespace, f"create secret generic {quoted(secret)} --from-file={quoted(key or 'FILE')}"),
    )


def _report_configuration_error(
    snapshot: ClusterSnapshot, pending: Pending, pod: Pod, container: str, message: str
) -> FindingDraft:
    problem, blames = _explain_configuration_error(snapshot, pod, message)
    waits = any(may_be_created(pending, kind, name, pod.namespace) for kind, _, name in map(split_key, blames))
    waited = age(snapshot, pod.condition("PodScheduled").changed_at or pod.status.time("startTime"))
    return locate(snapshot, "Pod", pod).report(
        problem.code,
        f"Container {container} cannot be created: {problem.cause or 'Kubernetes did not report a reason'}.",
        problem.remedy,
        severity="warning" if waits else "error",
        evidence=(message,),
        blames=blames,
        terminal=not waits and waited >= LAG and not _TRANSIENT_ERROR.search(message),
    )


def _explain_configuration_error(snapshot: ClusterSnapshot, pod: Pod, message: str) -> tuple[Explanation, list[str]]:
    """Return the problem that a container creation error describes, and the key of any missing or incomplete object."""
    missing = _MISSING.search(message)
    if missing:
        kind = _KINDS[missing["kind"].lower()]
        name = missing["name"]
        advice = _DEPLOY_CREATOR if snapshot.covers(pod.namespace) else _CHECK_INSTALLATION_GUIDE
        command = kubectl(pod.namespace, f"get {kind.lower()}")
        remedy = _advise_on_credentials(snapshot, pod, kind, name) or Remedy(advice, command)
        code = "VLT-TOKEN" if name == "roottoken" else "POD-CFG"
        problem = Explanation(f"{kind} {name} does not exist", remedy, code=code)
    elif key := _KEY.search(message):
        kind = key["kind"]
        name = key["ref"].rpartition("/")[2]
        remedy = Remedy("Check its keys: ") + kubectl(pod.namespace, f"describe {kind.lower()} {quoted(name)}")
        problem = Explanation(f"{kind} {name} has no key {key['key']}", remedy, code="POD-CFG")
    else:
        return replace(explain("create", message, pod), code="POD-CFG"), []
    return problem, [object_key(kind, pod.namespace, name)]


# plugin/pkg/admission/serviceaccount/admission.go
MISSING_ACCOUNT = LazyRegex(r'error looking up service account \S+: serviceaccount "(?P<name>[^"]+)" not found')
MISSING_CLAIM = LazyRegex(r'persistentvolumeclaim "(?P<name>[^"]+)" not found')
#: transient kubelet errors while mounting a volume or creating a container. They occur if the kubelet's caches, its
#: access to the pod's objects, the CSI driver or the attachment are not ready yet [kubernetes:
#: pkg/kubelet/util/manager, volumemanager; pkg/volume/csi; plugin/pkg/auth/authorizer/node]
_TRANSIENT_ERROR = LazyRegex(
    r"(?i)not registered$|failed to sync \S+ cache|timed out waiting for the condition|not found in the list of registered CSI drivers"
    r"|no relationship found between node|volume attachment is being deleted|is not attached|has not yet been attached|context deadline exceeded"
)
#: grace periods in seconds: for any volume error, for known transient kubelet errors, and for the scheduler's first
#: attempt
_VOLUME_GRACE_SECONDS = 10.0
_TRANSIENT_GRACE_SECONDS = 180.0
QUIET = 10.0

#: event reasons that occur only after all volumes have been mounted
_MOUNTED = {"Pulling", "Pulled", "Created", "Started"}


@cluster_rule
def report_missing_accounts(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report SA-MISSING for workloads that cannot create pods because their ServiceAccount does not exist."""
    for kind, workload, events in list_failed_creations(snapshot):
        match = MISSING_ACCOUNT.search_lines(event.message for event in events)
        if match is None or snapshot.find("ServiceAccount", workload.namespace, match["name"]):
            continue
        has_pods = any(map(workload.status.number, ("active", "succeeded", "replicas")))
        if snapshot.knows("ServiceAccount") or not has_pods:
            yield locate(snapshot, kind, workload).report(
                "SA-MISSING",
                f"{kind} {workload.name} cannot create pods: ServiceAccount {match['name']} does not exist.",
                "Reinstall the release that creates the account; for Bevel's pods, that is the namespace's first release. If the "
                "pod is a Helm pre-install or pre-upgrade hook, its ServiceAccount must be a hook too.",
                command=kubectl(workload.namespace, "get serviceaccounts"),
                evidence=(match.string,),
                blames=(f"ServiceAccount/{workload.namespace}/{match['name']}",),
                severity="info"
                if may_be_created(pending, "ServiceAccount", match["name"], workload.namespace)
                else None,
            )


def _list_volume_events(snapshot: ClusterSnapshot, pod: Pod) -> list[KubeEvent]:
    """Return a pod's recent events since it last made progress, newest first.

    Plain timeouts are sorted last, because the kubelet reports one after every driver error.
    """
    events = takewhile(lambda event: event.reason not in _MOUNTED, list_recent_events(snapshot, pod, "Pod"))
    return sorted(events, key=lambda event: is_bare_timeout(event.message))


@cluster_rule
def report_volume_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report MOUNT-FAIL and POD-ATTACH for pending pods with recent volume errors."""
    for pod in snapshot.of("Pod"):
        if pod.phase == "Pending" and not pod.is_being_deleted:
            finding = _report_volume_error(snapshot, pod)
            if finding:
                yield finding


def _report_volume_error(snapshot: ClusterSnapshot, pod: Pod) -> FindingDraft | None:
    waited = age(snapshot, pod.condition("PodScheduled").changed_at)
    if waited < _VOLUME_GRACE_SECONDS or pod.condition("PodReadyToStartContainers").is_true:
        return None
    for event in _list_volume_events(snapshot, pod):
        message = event.message
        volume = f"A volume for pod {pod.name}"
        if event.reason == "FailedAttachVolume":
            return report_message(
                "attach", snapshot, pod, message, f"{volume} cannot be attached to its Kubernetes node"
            )
        is_transient = waited < _TRANSIENT_GRACE_SECONDS and _TRANSIENT_ERROR.search(message)
        if event.reason == "FailedMount" and not is_transient and not _MISSING.search(message):  # reported as POD-MOUNT
            return report_message("mount", snapshot, pod, message, f"{volume} cannot be mounted")
    return None


@cluster_rule
def report_missing_claims(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report PVC-MISSING if a pod cannot be scheduled because its claim does not exist."""
    for pod in snapshot.of("Pod"):
        scheduled = pod.condition("PodScheduled")
        match = MISSING_CLAIM.search(scheduled.message) if scheduled.is_false else None
        if match is None or pod.has_ended or age(snapshot, scheduled.changed_at) < QUIET:
            continue
        if snapshot.find("PersistentVolumeClaim", pod.namespace, match["name"]) is not None:
            continue
        waits = may_be_created(pending, "PersistentVolumeClaim", match["name"], pod.namespace)
        remedy = "Restore the claim's data from a backup, then deploy again."
        command = kubectl(pod.namespace, "get pvc")
        if _is_stateful_set_claim(snapshot, pod, match["name"]):
            remedy = (
                "If a backup contains the claim's data, restore the data first (bevel-tui restore). Then delete the pod: its StatefulSet creates an "
                "empty claim along with the replacement pod."
            )
            command = kubectl(pod.namespace, f"delete pod {pod.name}")
        yield locate(snapshot, "Pod", pod).report(
            "PVC-MISSING",
            f"Pod {pod.name} uses the claim {match['name']}, which does not exist.",
            remedy,
            command=command,
            evidence=(scheduled.message,),
            blames=(f"PersistentVolumeClaim/{pod.namespace}/{match['name']}",),
            severity="info" if waits else None,
        )


def _is_stateful_set_claim(snapshot: ClusterSnapshot, pod: Pod, claim: str) -> bool:
    """Return whether a claim comes from a volumeClaimTemplate of the pod's StatefulSet.

    A StatefulSet creates such a claim only when it creates the pod.
    """
    owner = snapshot.find("StatefulSet", pod.namespace, pod.owner.name) if pod.owner.kind == "StatefulSet" else None
    return owner is not None and any(f"{template.name}-{pod.name}" == claim for template in owner.claim_templates)


@cluster_rule
def report_missing_volume_sources(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report POD-MOUNT for pods that are waiting to mount a missing Secret or ConfigMap."""
    for pod in snapshot.of("Pod"):
        if pod.has_ended or not _is_being_created(pod):
            continue
        for (kind, name), message in _find_missing_sources(snapshot, pod).items():
            waits = may_be_created(pending, kind, name, pod.namespace)
            cause = f"Pod {pod.name} is waiting for {kind} {name}, which does not exist"
            remedy = Remedy("Find out which release creates it: ") + kubectl(pod.namespace, f"get {kind.lower()}")
            if waits:
                cause = f"{cause} yet"
                remedy = Remedy("No action is needed. A step in this run will create it.")
            elif credentials := _advise_on_credentials(snapshot, pod, kind, name):
                remedy = credentials
            yield locate(snapshot, "Pod", pod).report(
                "POD-MOUNT",
                f"{cause}.",
                remedy,
                severity="info" if waits else "warning",
                evidence=(message,),
                blames=(object_key(kind, pod.namespace, name),),
            )


def _find_missing_sources(snapshot: ClusterSnapshot, pod: Pod) -> dict[tuple[str, str], str]:
    """Return the latest FailedMount message for each object that is still missing, keyed by ``(kind, name)``."""
    messages = {}
    for event in events_about(snapshot, pod, "Pod"):
        match = _MISSING.search(event.message) if event.reason == "FailedMount" else None
        if match and event.last_seen_at is not None:
            kind = _KINDS[match["kind"].lower()]
            if snapshot.find(kind, pod.namespace, match["name"]) is None:
                messages[kind, match["name"]] = event.message
    return messages


def _is_being_created(pod: Pod) -> bool:
    states = [entry.waiting.reason for entry in pod.all_statuses]
    return not states or any(reason in {"ContainerCreating", "PodInitializing"} for reason in states)
