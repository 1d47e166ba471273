"""Rules for controllers and their pods.

- WL-*, STS-STUCK, DEP-STUCK, JOB-SUSPENDED: workloads that do not reach their desired state.
- QUOTA, LIMIT, POD-SECURITY and others: the API server's admission refuses the pods of a controller. There is no pod
  that shows the problem, so these rules use FailedCreate events about the controller. The text identifies the
  admission plugin (plugin/pkg/admission: resourcequota, limitranger, podsecurity).
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.knowledge.files import expand_pattern
from bevel_tui.diagnosis.messages.admission_refusals import AdmissionRefusal, explain_refusal, find_refusal
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.diagnosis.object_fields import age, events_about, last_seen, quote, selects
from bevel_tui.diagnosis.relations.awaited_controllers import find_stopped_component
from bevel_tui.diagnosis.rules.cluster_rules import has_no_ready_endpoint
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import (
    Object,
    find_condition,
    get_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_pod_spec,
    get_spec,
    get_status,
)
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which an unready pod of a StatefulSet is normal
_STUCK = 300.0
_HELM = "app.kubernetes.io/managed-by"


def report_stuck_workloads(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report STS-STUCK if a pod that is not ready blocks the next ones, and DEP-STUCK from the controller's
    condition."""
    for workload in snapshot.of("StatefulSet"):
        desired_replicas = _desired_replicas(workload)
        if desired_replicas < 2 or int(get_status(workload).get("readyReplicas") or 0) >= desired_replicas:
            continue
        if get_spec(workload).get("podManagementPolicy") == "Parallel":
            continue
        for ordinal in range(desired_replicas):
            pod = snapshot.find("Pod", get_namespace(workload), f"{get_name(workload)}-{ordinal}")
            ready = find_condition(pod, "Ready") if pod is not None else None
            if pod is None or (ready or {}).get("status") == "True":
                continue
            if ready is None or age(snapshot, ready.get("lastTransitionTime")) < _STUCK:
                break
            yield make_finding(
                "STS-STUCK",
                snapshot,
                "StatefulSet",
                workload,
                f"StatefulSet {get_name(workload)} is waiting for its pod {get_name(pod)}. "
                "Until this pod is ready, the remaining pods are neither started nor updated.",
                "Repair that pod. If the pod has an outdated template, delete it.",
                command=kubectl(get_namespace(workload), f"describe pod {get_name(pod)}"),
                blames=(f"Pod/{get_namespace(pod)}/{get_name(pod)}",),
                evidence=(f"{get_status(workload).get('readyReplicas') or 0} of {desired_replicas} ready",),
            )
            break
    for workload in snapshot.of("Deployment"):
        progress = find_condition(workload, "Progressing") or {}
        if progress.get("reason") == "ProgressDeadlineExceeded" and progress.get("status") == "False":
            yield make_finding(
                "DEP-STUCK",
                snapshot,
                "Deployment",
                workload,
                f"Deployment {get_name(workload)} exceeded its progress deadline.",
                "Check the Deployment's latest pods.",
                command=kubectl(
                    get_namespace(workload), f"rollout status deployment {get_name(workload)} --timeout=1s"
                ),
                evidence=(progress.get("message"),),
            )


def report_zero_replicas(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WL-ZERO and JOB-SUSPENDED for workloads from Helm that were stopped."""
    for kind in ("StatefulSet", "Deployment"):
        for workload in snapshot.of(kind):
            if _desired_replicas(workload) != 0:
                continue
            service = _served_by(snapshot, workload)
            if service or get_labels(workload).get(_HELM) == "Helm":
                behind = f": Service {service} has no ready pod" if service else ""
                change = next(
                    (
                        c
                        for c in snapshot.changed
                        if (c.kind, c.namespace, c.name) == (kind, get_namespace(workload), get_name(workload))
                    ),
                    None,
                )
                yield make_finding(
                    "WL-ZERO",
                    snapshot,
                    kind,
                    workload,
                    f"{kind} {get_name(workload)} is scaled to 0 replicas{behind}.",
                    "Scale up the workload, or deploy again.",
                    command=kubectl(get_namespace(workload), f"scale {kind.lower()} {get_name(workload)} --replicas=1"),
                    evidence=(f"changed with {change.by} {change.when}",) if change and change.by else (),
                    # a tool such as Fabric's CLI has no Service and may rest
                    severity=None if service or kind == "StatefulSet" else "warning",
                )
    for job in snapshot.of("Job"):
        if get_spec(job).get("suspend") and get_labels(job).get(_HELM) == "Helm":
            patch = '{"spec":{"suspend":false}}'
            yield make_finding(
                "JOB-SUSPENDED",
                snapshot,
                "Job",
                job,
                f"Job {get_name(job)} is suspended, so it is not starting any pods.",
                "Resume it.",
                command=kubectl(get_namespace(job), f"patch job {get_name(job)} -p '{patch}'"),
            )


def _served_by(snapshot: ClusterSnapshot, workload: Object) -> str:
    """The Service that selects the pods of a workload."""
    template = (get_spec(workload).get("selector") or {}).get("matchLabels") or {}
    for service in snapshot.of("Service"):
        selector = get_spec(service).get("selector")
        if selector and get_namespace(service) == get_namespace(workload) and selects(selector, template):
            return get_name(service)
    return ""


def _desired_replicas(workload: Object) -> int:
    replicas = get_spec(workload).get("replicas")
    return 1 if replicas is None else int(replicas)


_CREATORS = ("Job", "StatefulSet", "ReplicaSet", "DaemonSet")


#: messages that other rules evaluate, or that are temporary
_ELSEWHERE = re.compile(r"error looking up service account|already exists|object is being deleted")
#: messages that are only temporary for new workloads
_TEMPORARY = re.compile(r"try again")
_OTHER = AdmissionRefusal(re.compile(""), "WL-CREATE", "the API server rejects them: {core}", "get events")
_HOOK = re.compile(r'failed calling webhook "(?P<webhook>[^"]+)"')
#: the part of a message before the reason for a failed call
_CALL = re.compile(r'.*failed calling webhook "[^"]+": (?:failed to call webhook: )?(?:Post \S+: )?')
#: maximum age of current events in seconds
_FRESH = 600.0
#: seconds for which refusals with an unknown reason are ignored
_PATIENCE = 30.0
#: the same for refusals that ask for another try
_TEMPORARY_PATIENCE = 300.0


def _creation_time(obj: Object) -> object:
    return get_metadata(obj).get("creationTimestamp")


def report_refused_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report workloads that lack pods because of FailedCreate events (QUOTA, LIMIT, POD-SECURITY and others)."""
    for kind in _CREATORS:
        for obj in snapshot.of(kind):
            if not _lacks_pods(snapshot, kind, obj):
                continue
            refusal_events = [e for e in events_about(snapshot, obj, kind) if e.get("reason") == "FailedCreate"]
            for event in reversed(refusal_events):
                message = " ".join(str(event.get("message")).split())
                refusal = find_refusal(message)
                if (
                    refusal is None
                    and not _ELSEWHERE.search(message)
                    and age(snapshot, _creation_time(obj))
                    >= (_TEMPORARY_PATIENCE if _TEMPORARY.search(message) else _PATIENCE)
                ):
                    refusal = _OTHER
                if refusal is not None:
                    yield _refusal_finding(snapshot, kind, obj, refusal, message)
                    break


def report_unmanaged_workloads(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WL-CREATE for workloads that lack pods while kube-controller-manager is down. There are no events then."""
    managers = find_stopped_component(snapshot, "kube-controller-manager")
    for kind in (*_CREATORS, "Deployment") if managers else ():
        for workload in snapshot.of(kind):
            if _lacks_pods(snapshot, kind, workload) and age(snapshot, _creation_time(workload)) >= _PATIENCE:
                yield make_finding(
                    "WL-CREATE",
                    snapshot,
                    kind,
                    workload,
                    f"{kind} {get_name(workload)} is missing pods, and kube-controller-manager is not ready.",
                    "Check the pods and logs of kube-controller-manager.",
                    command=kubectl("kube-system", "get pods"),
                    blames=managers,
                )


def _refusal_finding(
    snapshot: ClusterSnapshot, kind: str, obj: Object, refusal: AdmissionRefusal, message: str
) -> Finding:
    object_namespace = get_namespace(obj) or ""
    quotas = _describe_quotas(snapshot, object_namespace) if refusal.code == "QUOTA" else ()
    # a snapshot keeps the account in the workload's own spec
    account = str(get_spec(obj).get("serviceAccountName") or get_pod_spec(obj).get("serviceAccountName") or "default")
    explanation = explain_refusal(refusal, message, object_namespace, account)
    why, remedy, command = explanation.cause, explanation.remedy, explanation.command
    if refusal is _OTHER:
        remedy = find_remedy(message) or remedy
    elif refusal.code == "WL-CREATE" and (hook := _HOOK.search(message)):
        call = explain_failed_call(message, hook["webhook"], _describe_webhook_config(snapshot, hook["webhook"]))
        why, remedy = call.cause, call.remedy
    return make_finding(
        refusal.code,
        snapshot,
        kind,
        obj,
        f"{kind} {get_name(obj)} cannot create its pods: {why}.",
        remedy,
        evidence=(quote(message), *quotas),
        command=kubectl(object_namespace, command),
        terminal=refusal.code != "WL-CREATE",
        blames=tuple(f"{key}//{config_name}" for key, config_name in _find_webhook_configs(snapshot, message)),
    )


def _find_webhook_configs(snapshot: ClusterSnapshot, message: str) -> Iterator[tuple[str, str]]:
    """(kind, name) of the webhook configurations in a message."""
    for kind in ("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"):
        for config in snapshot.of(kind):
            if any(hook.get("name") and f'"{hook["name"]}"' in message for hook in config.get("webhooks") or ()):
                yield kind, get_name(config)


def _describe_webhook_config(snapshot: ClusterSnapshot, hook: str) -> str:
    return next((f" ({kind} {config_name})" for kind, config_name in _find_webhook_configs(snapshot, f'"{hook}"')), "")


def explain_failed_call(message: str, hook: str, config: str = "") -> Problem:
    """The reason why the API server could not call a webhook: an untrusted certificate, a timeout, a wrong answer, or no answer.

    Only the last one means that the webhook is down [apiserver: NewCallWebhookError; Go: crypto/x509, net/http].
    """
    reason = extract_core_message(_CALL.sub("", message))
    if "certificate has expired" in message:
        return Problem(
            f"the certificate for webhook {hook}{config} has expired ({reason})",
            "Renew the certificate and the caBundle.",
            code="WH-TRUST",
        )
    if "insecure algorithm" in message:
        return Problem(
            f"the API server rejects the signature algorithm of the certificate for webhook {hook}{config}: {reason}",
            "Renew the webhook's certificate with a SHA-256 signature.",
            code="WH-TRUST",
        )
    if "unknown authority" in message:
        return Problem(
            f"the caBundle for webhook {hook}{config} does not match its server's certificate",
            "Store the webhook server's CA in caBundle (restart the software that maintains it, such as cert-manager), "
            "or delete the configuration if the software was uninstalled.",
            code="WH-TRUST",
        )
    if "x509" in message or "tls: " in message:
        return Problem(
            f"the TLS connection to webhook {hook}{config} fails: {reason}",
            "Check that the webhook serves TLS on its Service's port. Its certificate must come from the CA in caBundle, and have "
            "the subject alternative name (SAN) SERVICE.NAMESPACE.svc.",
            code="WH-TRUST",
        )
    if re.search(r"deadline exceeded|(?<![?&])timeout", message, re.IGNORECASE):
        return Problem(
            f"webhook {hook}{config} did not respond in time",
            "Allow connections from the control plane to the port that the webhook's pods listen on (private "
            "clusters need a firewall rule), and check the load on the pods.",
            code="WH-TIMEOUT",
        )
    if not re.search(expand_pattern("<<no-response>>"), reason):
        remedy: str = find_remedy(message) or NO_REMEDY + " The webhook's log may contain more details."
        return Problem(f"the call to webhook {hook}{config} fails: {reason}", remedy, code="WL-CREATE")
    remedy = "Start its pods. If they are ready, check the port of its Service. If its software was uninstalled, delete the webhook configuration."
    if "No agent available" in message:
        remedy = "The API server reaches pods through Konnectivity, which has no running agent. Check the konnectivity-agent pods in kube-system."
    elif not re.search(r"no endpoints|connection refused|not found", message):
        remedy = "Check that its pods are ready, and that the control plane can connect to them. In an overlay network, they may need hostNetwork: true."
    return Problem(f"webhook {hook}{config} is not responding: {extract_core_message(message)}", remedy, code="WH-DOWN")


def report_failed_webhook_calls(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WH-TRUST and WH-TIMEOUT for the webhook's configuration, because it may affect several workloads."""
    for event in snapshot.of("Event"):
        message = str(event.get("message"))
        match = _HOOK.search(message) if event.get("reason") == "FailedCreate" else None
        if match is None or snapshot.now - (last_seen(event) or 0.0) > _FRESH or _is_resolved(snapshot, event):
            continue
        for kind, config_name in _find_webhook_configs(snapshot, message):
            call = explain_failed_call(message, match["webhook"])
            if call.code == "WH-TRUST" or (
                call.code == "WH-TIMEOUT" and not _has_dead_webhook(snapshot, kind, config_name)
            ):
                yield make_finding(
                    call.code,
                    snapshot,
                    kind,
                    config_name,
                    f"{kind} {config_name}: {call.cause}.",
                    call.remedy,
                    command=kubectl(None, f"get {kind.lower()} {config_name} -o yaml"),
                    evidence=(message,),
                )


def _has_dead_webhook(snapshot: ClusterSnapshot, kind: str, config_name: str) -> bool:
    """Whether a webhook of the configuration has no ready endpoint, which WH-DOWN reports."""
    config = snapshot.find(kind, None, config_name) or {}
    services = [hook.get("service") for hook in config.get("webhooks") or () if hook.get("service")]
    return any(has_no_ready_endpoint(snapshot, service) for service in services)


def _is_resolved(snapshot: ClusterSnapshot, event: Object) -> bool:
    """Whether the workload of an event has all its pods now, or no longer exists."""
    involved_object = event.get("involvedObject") or {}
    obj = snapshot.find(
        str(involved_object.get("kind")), involved_object.get("namespace"), str(involved_object.get("name"))
    )
    return obj is None or not _lacks_pods(snapshot, str(involved_object.get("kind")), obj)


def _lacks_pods(snapshot: ClusterSnapshot, kind: str, obj: Object) -> bool:
    """Whether a controller has fewer pods than desired. Its status may still count a deleted pod."""
    workload_status = get_status(obj)
    if kind == "Job":
        return not any(int(workload_status.get(field) or 0) for field in ("active", "succeeded"))
    if kind == "DaemonSet":
        return int(workload_status.get("currentNumberScheduled") or 0) < int(
            workload_status.get("desiredNumberScheduled") or 0
        )
    desired_replicas = _desired_replicas(obj)
    if (
        int(workload_status.get("replicas") or 0) < desired_replicas
        or kind != "StatefulSet"
        or not snapshot.knows("Pod")
    ):
        return int(workload_status.get("replicas") or 0) < desired_replicas
    return any(
        snapshot.find("Pod", get_namespace(obj), f"{get_name(obj)}-{number}") is None
        for number in range(desired_replicas)
    )


def _describe_quotas(snapshot: ClusterSnapshot, quota_namespace: str | None) -> tuple[str, ...]:
    lines = []
    for quota in snapshot.of("ResourceQuota"):
        if get_namespace(quota) != quota_namespace:
            continue
        used, hard = get_status(quota).get("used") or {}, get_status(quota).get("hard") or {}
        full = ", ".join(f"{key} {used.get(key, '0')} of {limit}" for key, limit in sorted(hard.items()))
        lines.append(f"quota {get_name(quota)}: {full}")
    return tuple(lines)
