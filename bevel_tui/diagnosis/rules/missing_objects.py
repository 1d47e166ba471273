"""Rules for missing objects that pods need.

- POD-CFG: Kubernetes cannot create a container, mostly because a Secret or ConfigMap is missing.
- SA-MISSING, MOUNT-FAIL, POD-ATTACH, PVC-MISSING: an account, volume or claim is missing or cannot be used.
- POD-MOUNT: a pod in ContainerCreating waits for an object. This is never permanent, because the object may be
  created at any time.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding, may_come
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN_DRIVER, UNKNOWN_NODE
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, is_bare_timeout
from bevel_tui.diagnosis.object_fields import (
    age,
    containers,
    events_about,
    get_waiting_state,
    has_ended,
    last_seen,
    quote,
)
from bevel_tui.records.findings import Finding
from bevel_tui.records.gateways.external_dns_annotations import advise_credentials
from bevel_tui.records.objects import (
    Object,
    find_condition,
    find_owner,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.shell import quoted

#: seconds after which a node must have noticed a new object
LAG = 10.0
_REASONS = {"CreateContainerConfigError", "CreateContainerError"}
_MISSING = re.compile(r'(?P<kind>secret|configmap) "(?P<name>[^"]+)" not found', re.IGNORECASE)
_KEY = re.compile(r"couldn't find key (?P<key>\S+) in (?P<kind>Secret|ConfigMap) (?P<ref>\S+)", re.IGNORECASE)
_KINDS = {"secret": "Secret", "configmap": "ConfigMap"}
#: remedy for a missing object outside the networks, which neither their plans nor their backups have
_OTHER_PROGRAM = "Find the object in the program's installation guide. Apply the manifest that has it, or check the controller that creates it."


def report_configuration_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report containers in the state CreateContainerConfigError. This is not permanent while the step that creates
    the missing object is running."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod):
            continue
        for container, entry in containers(pod):
            state = get_waiting_state(entry)
            if state.get("reason") not in _REASONS:
                continue
            message = str(state.get("message") or "")
            yield _configuration_finding(snapshot, pending, pod, container, message)


_CREATE_CREDENTIALS = (
    "No release creates this Secret, and backups do not contain it. Create it from a file that has the credential and the name of "
    "the Secret's key."
)


def _is_external_dns(pod: Object) -> bool:
    return any("/external-dns" in str(container.get("image")) for container in get_spec(pod).get("containers") or ())


def _build_credentials_command(snapshot: ClusterSnapshot, pod: Object, secret: str) -> str:
    """The command that creates the Secret of external-dns, with the key that its pod reads if this is known."""
    variables = (variable for container in get_spec(pod)["containers"] for variable in container.get("env") or ())
    references = ((variable.get("valueFrom") or {}).get("secretKeyRef") or {} for variable in variables)
    key = next((str(reference.get("key")) for reference in references if reference.get("name") == secret), "")
    return advise_credentials(snapshot.context or snapshot.cluster, get_namespace(pod) or "", secret, key)


def _configuration_finding(
    snapshot: ClusterSnapshot, pending: Pending, pod: Object, container: str, message: str
) -> Finding:
    pod_namespace = get_namespace(pod)
    missing, key = _MISSING.search(message), _KEY.search(message)
    waits = False
    blames: tuple[str, ...] = ()
    command: str | None = None
    if missing:
        kind = _KINDS[missing["kind"].lower()]
        problem = f"{kind} {missing['name']} does not exist"
        remedy = (
            "Deploy the release that creates it (see `produces` in the output of bevel-tui plan). If it existed before, restore it from a backup "
            "(bevel-tui restore)."
        )
        if not snapshot.covers(pod_namespace):
            remedy = _OTHER_PROGRAM
        command = kubectl(pod_namespace, f"get {kind.lower()}")
        waits = may_come(pending, kind, missing["name"], pod_namespace)
        blames = (f"{kind}/{pod_namespace}/{missing['name']}",)
        if kind == "Secret" and _is_external_dns(pod):
            remedy, command = _CREATE_CREDENTIALS, _build_credentials_command(snapshot, pod, missing["name"])
    elif key:
        ref = key["ref"].rpartition("/")[2]
        problem = f"{key['kind']} {ref} has no key {key['key']}"
        remedy = (
            f"Check its keys: kubectl --context CONTEXT -n {pod_namespace} describe {key['kind'].lower()} {quoted(ref)}"
        )
        waits = may_come(pending, key["kind"], ref, pod_namespace)
        blames = (f"{key['kind']}/{pod_namespace}/{ref}",)
    else:
        explanation = explain(
            "create", message, pod, code="POD-CFG", remedy=UNKNOWN_NODE, command="-n {ns} describe pod {pod}"
        )
        problem, remedy, command = (
            explanation.cause or "Kubernetes did not report a reason",
            explanation.remedy,
            explanation.command,
        )
    scheduled = find_condition(pod, "PodScheduled") or {}
    since = age(snapshot, scheduled.get("lastTransitionTime") or get_status(pod).get("startTime"))
    return make_finding(
        "VLT-TOKEN" if missing and missing["name"] == "roottoken" else "POD-CFG",
        snapshot,
        "Pod",
        pod,
        f"Container {container} cannot be created: {problem}.",
        remedy,
        severity="warning" if waits else "error",
        evidence=(quote(message),) if message else (),
        blames=blames,
        command=command,
        terminal=not waits and since >= LAG and not _RACE.search(message),
    )


# plugin/pkg/admission/serviceaccount/admission.go
MISSING_ACCOUNT = re.compile(r'error looking up service account \S+: serviceaccount "(?P<name>[^"]+)" not found')
#: a missing object is reported as POD-MOUNT instead
_OBJECT = re.compile(r'(secret|configmap) "[^"]+" not found', re.IGNORECASE)
_CLAIM = re.compile(r'persistentvolumeclaim "(?P<name>[^"]+)" not found')
#: temporary errors of a kubelet before it mounts a volume or creates a container, because its caches, its rights to the pod's objects, the
#: CSI driver or the attachment are not ready yet [kubernetes: pkg/kubelet/util/manager, volumemanager;
#: pkg/volume/csi; plugin/pkg/auth/authorizer/node]
_RACE = re.compile(
    r"not registered$|failed to sync \S+ cache|timed out waiting for the condition|not found in the list of registered CSI drivers"
    r"|no relationship found between node|volume attachment is being deleted|is not attached|has not yet been attached|context deadline exceeded",
    re.IGNORECASE,
)
#: seconds: maximum age of current events; time for temporary errors of a kubelet, short and long; time for the
#: scheduler's first attempt
FRESH, RACE, PATIENCE, QUIET = 600.0, 10.0, 180.0, 10.0

#: events that only occur after all volumes are mounted
_MOUNTED = {"Pulling", "Pulled", "Created", "Started"}


def report_missing_accounts(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report SA-MISSING for workloads whose pods are refused, until the ServiceAccount exists."""
    for kind in ("Job", "StatefulSet", "ReplicaSet", "DaemonSet"):
        for obj in snapshot.of(kind):
            for event in reversed(events_about(snapshot, obj, kind)):
                match = (
                    MISSING_ACCOUNT.search(str(event.get("message"))) if event.get("reason") == "FailedCreate" else None
                )
                if match is None:
                    continue
                account_name, object_namespace = match["name"], get_namespace(obj)
                if not snapshot.knows("ServiceAccount") and _has_pods(obj):
                    break
                if snapshot.find("ServiceAccount", object_namespace, account_name) is not None:
                    break
                waits = may_come(pending, "ServiceAccount", account_name, object_namespace)
                yield make_finding(
                    "SA-MISSING",
                    snapshot,
                    kind,
                    obj,
                    f"{kind} {get_name(obj)} cannot create pods: ServiceAccount {account_name} does not exist.",
                    "Reinstall the release that creates the account (for Bevel's pods, the first one in the namespace). A Helm hook that "
                    "runs before the installation or upgrade needs an account that is a hook too.",
                    command=kubectl(object_namespace, "get serviceaccounts"),
                    evidence=(event.get("message"),),
                    blames=(f"ServiceAccount/{object_namespace}/{account_name}",),
                    severity="info" if waits else None,
                )
                break


def _has_pods(obj: Object) -> bool:
    return any(int(get_status(obj).get(field) or 0) for field in ("active", "succeeded", "replicas"))


def _list_volume_events(snapshot: ClusterSnapshot, pod: Object) -> list[Object]:
    """The recent events since a pod's last progress, newest first. Timeouts are last, because the kubelet reports one after
    any error of a driver."""
    events = []
    for event in reversed(events_about(snapshot, pod, "Pod")):
        event_time = last_seen(event)
        if event_time is None or snapshot.now - event_time > FRESH or event.get("reason") in _MOUNTED:
            break
        events.append(event)
    return sorted(events, key=lambda event: is_bare_timeout(str(event.get("message"))))


def report_volume_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report MOUNT-FAIL and POD-ATTACH from recent events about pods that wait for their containers."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod) or get_status(pod).get("phase") != "Pending":
            continue
        if (find_condition(pod, "PodReadyToStartContainers") or {}).get("status") == "True":
            continue
        young = age(snapshot, (find_condition(pod, "PodScheduled") or {}).get("lastTransitionTime"))
        if young < RACE:
            continue
        pod_name = get_name(pod)
        for event in _list_volume_events(snapshot, pod):
            message = str(event.get("message") or "")
            if event.get("reason") == "FailedAttachVolume":
                explanation = explain(
                    "attach", message, pod, code="POD-ATTACH", remedy=UNKNOWN_DRIVER, command="get volumeattachments"
                )
                yield make_finding(
                    explanation.code,
                    snapshot,
                    "Pod",
                    pod,
                    f"A volume for pod {pod_name} cannot be attached to its node: {explanation.cause}.",
                    explanation.remedy,
                    command=explanation.command,
                    evidence=(message,),
                )
                break
            if event.get("reason") == "FailedMount" and _RACE.search(message) and young < PATIENCE:
                continue
            if event.get("reason") == "FailedMount" and not _OBJECT.search(message):
                explanation = explain(
                    "mount",
                    message,
                    pod,
                    code="MOUNT-FAIL",
                    remedy=UNKNOWN_DRIVER,
                    command="-n {ns} describe pod {pod}",
                )
                yield make_finding(
                    explanation.code,
                    snapshot,
                    "Pod",
                    pod,
                    f"A volume for pod {pod_name} cannot be mounted: {explanation.cause}.",
                    explanation.remedy,
                    command=explanation.command,
                    evidence=(message,),
                )
                break


def report_missing_claims(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report PVC-MISSING if the scheduler names a claim that does not exist."""
    for pod in snapshot.of("Pod"):
        scheduled = find_condition(pod, "PodScheduled") or {}
        match = _CLAIM.search(str(scheduled.get("message") or "")) if scheduled.get("status") == "False" else None
        if match is None or has_ended(pod) or age(snapshot, scheduled.get("lastTransitionTime")) < QUIET:
            continue
        pod_namespace = get_namespace(pod)
        if snapshot.find("PersistentVolumeClaim", pod_namespace, match["name"]) is not None:
            continue
        waits = may_come(pending, "PersistentVolumeClaim", match["name"], pod_namespace)
        remedy, command = (
            "Restore the claim's data from a backup, then deploy again.",
            kubectl(pod_namespace, "get pvc"),
        )
        if _belongs_to_its_set(snapshot, pod, match["name"]):
            remedy = (
                "If a backup contains the claim's data, restore the data first (bevel-tui restore). Then delete the pod: its StatefulSet creates an "
                "empty claim together with the next pod."
            )
            command = kubectl(pod_namespace, f"delete pod {get_name(pod)}")
        yield make_finding(
            "PVC-MISSING",
            snapshot,
            "Pod",
            pod,
            f"Pod {get_name(pod)} uses the claim {match['name']}, which does not exist.",
            remedy,
            command=command,
            evidence=(scheduled.get("message"),),
            blames=(f"PersistentVolumeClaim/{pod_namespace}/{match['name']}",),
            severity="info" if waits else None,
        )


def _belongs_to_its_set(snapshot: ClusterSnapshot, pod: Object, claim: str) -> bool:
    """Whether the claim belongs to the pod's StatefulSet, which only creates it together with the pod."""
    above = find_owner(pod)
    obj = snapshot.find("StatefulSet", get_namespace(pod), above[1]) if above and above[0] == "StatefulSet" else None
    templates = get_spec(obj or {}).get("volumeClaimTemplates") or ()
    return any(f"{get_metadata(template).get('name')}-{get_name(pod)}" == claim for template in templates)


def report_missing_volume_sources(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report FailedMount events about a missing Secret or ConfigMap."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod) or not _is_being_created(pod):
            continue
        missing: dict[tuple[str, str], str] = {}
        for event in events_about(snapshot, pod, "Pod"):
            message = str(event.get("message") or "")
            missing_source = _MISSING.search(message) if event.get("reason") == "FailedMount" else None
            if missing_source is None or last_seen(event) is None:
                continue
            kind = _KINDS[missing_source["kind"].lower()]
            if not any(
                get_name(o) == missing_source["name"] and get_namespace(o) == get_namespace(pod)
                for o in snapshot.of(kind)
            ):
                missing[kind, missing_source["name"]] = message
        for (kind, source_name), message in missing.items():
            waits = may_come(pending, kind, source_name, get_namespace(pod))
            remedy = f"Find out which release creates it: kubectl --context CONTEXT -n {get_namespace(pod)} get {kind.lower()}"
            command = None
            if waits:
                remedy = "No action is needed. A step in this run will create it."
            elif kind == "Secret" and _is_external_dns(pod):
                remedy, command = _CREATE_CREDENTIALS, _build_credentials_command(snapshot, pod, source_name)
            yield make_finding(
                "POD-MOUNT",
                snapshot,
                "Pod",
                pod,
                (
                    f"Pod {get_name(pod)} is waiting for {kind} {source_name}, which does not exist"
                    + (" yet." if waits else ".")
                ),
                remedy,
                command=command,
                severity="info" if waits else "warning",
                evidence=(quote(message),),
                blames=(f"{kind}/{get_namespace(pod)}/{source_name}",),
            )


def _is_being_created(pod: Object) -> bool:
    states = [get_waiting_state(entry).get("reason") for _, entry in containers(pod)]
    return not states or any(reason in {"ContainerCreating", "PodInitializing"} for reason in states)
