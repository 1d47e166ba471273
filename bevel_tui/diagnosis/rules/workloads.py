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
from bevel_tui.diagnosis.object_fields import age, events_about, find_selecting_service, identify_object, quote
from bevel_tui.diagnosis.relations.awaited_controllers import find_stopped_component
from bevel_tui.diagnosis.rules.cluster_rules import WEBHOOK_KINDS, has_no_ready_endpoint
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import KubeEvent, KubeObject, ObjectReference, Pod, Workload, WorkloadKind
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which an unready pod of a StatefulSet is normal
_STUCK = 300.0
_HELM = "app.kubernetes.io/managed-by"


def report_stuck_workloads(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report STS-STUCK if a pod that is not ready blocks the next ones, and DEP-STUCK from the controller's
    condition."""
    for workload in snapshot.of("StatefulSet"):
        if pod := _find_blocking_pod(snapshot, workload):
            yield make_finding(
                "STS-STUCK",
                snapshot,
                "StatefulSet",
                workload,
                f"StatefulSet {workload.name} is waiting for its pod {pod.name}. "
                "Until this pod is ready, the remaining pods are neither started nor updated.",
                "Repair that pod. If the pod has an outdated template, delete it.",
                command=kubectl(workload.namespace, f"describe pod {pod.name}"),
                blames=(identify_object("Pod", pod),),
                evidence=(f"{workload.ready_replicas} of {workload.replicas} ready",),
            )
    for workload in snapshot.of("Deployment"):
        progress = workload.condition("Progressing")
        if progress.reason == "ProgressDeadlineExceeded" and progress.is_false:
            yield make_finding(
                "DEP-STUCK",
                snapshot,
                "Deployment",
                workload,
                f"Deployment {workload.name} exceeded its progress deadline.",
                "Check the Deployment's latest pods.",
                command=kubectl(workload.namespace, f"rollout status deployment {workload.name} --timeout=1s"),
                evidence=(progress.message,),
            )


def _find_blocking_pod(snapshot: ClusterSnapshot, stateful_set: Workload) -> Pod | None:
    """The first pod that is not ready, if it has kept the others waiting for too long."""
    if stateful_set.replicas < 2 or stateful_set.ready_replicas >= stateful_set.replicas:
        return None
    if stateful_set.spec.text("podManagementPolicy") == "Parallel":
        return None
    for pod in _list_ordinal_pods(snapshot, stateful_set):
        if pod and not pod.is_ready:
            return pod if age(snapshot, pod.condition("Ready").changed_at) >= _STUCK else None
    return None


def _list_ordinal_pods(snapshot: ClusterSnapshot, stateful_set: Workload) -> Iterator[Pod | None]:
    for ordinal in range(stateful_set.replicas):
        yield snapshot.find("Pod", stateful_set.namespace, f"{stateful_set.name}-{ordinal}")


def report_zero_replicas(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WL-ZERO and JOB-SUSPENDED for workloads from Helm that were stopped."""
    for kind in ("StatefulSet", "Deployment"):
        for workload in snapshot.of(kind):
            if workload.replicas == 0:
                yield from _report_stopped_workload(snapshot, kind, workload)
    for job in snapshot.of("Job"):
        if job.spec.flag("suspend") and job.labels.get(_HELM) == "Helm":
            cause = f"Job {job.name} is suspended, so it is not starting any pods."
            command = kubectl(job.namespace, f"""patch job {job.name} -p '{{"spec":{{"suspend":false}}}}'""")
            yield make_finding("JOB-SUSPENDED", snapshot, "Job", job, cause, "Resume it.", command=command)


def _report_stopped_workload(snapshot: ClusterSnapshot, kind: str, workload: Workload) -> Iterator[Finding]:
    service = find_selecting_service(snapshot, workload.namespace, workload.match_labels)
    if service is None and workload.labels.get(_HELM) != "Helm":
        return
    consequence = f": Service {service.name} has no ready pod" if service else ""
    changes = (
        c for c in snapshot.changed if (c.kind, c.namespace, c.name) == (kind, workload.namespace, workload.name)
    )
    yield make_finding(
        "WL-ZERO",
        snapshot,
        kind,
        workload,
        f"{kind} {workload.name} is scaled to 0 replicas{consequence}.",
        "Scale up the workload, or deploy again.",
        command=kubectl(workload.namespace, f"scale {kind.lower()} {workload.name} --replicas=1"),
        evidence=[f"changed with {change.by} {change.when}" for change in changes if change.by],
        # a tool such as Fabric's CLI has no Service and may rest
        severity=None if service or kind == "StatefulSet" else "warning",
    )


_CREATORS: tuple[WorkloadKind, ...] = ("Job", "StatefulSet", "ReplicaSet", "DaemonSet")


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


def report_refused_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report workloads that lack pods because of FailedCreate events (QUOTA, LIMIT, POD-SECURITY and others)."""
    for kind in _CREATORS:
        for obj in snapshot.of(kind):
            if _lacks_pods(snapshot, kind, obj) and (refused := _find_last_refusal(snapshot, kind, obj)):
                yield _refusal_finding(snapshot, kind, obj, *refused)


def _find_last_refusal(snapshot: ClusterSnapshot, kind: str, workload: Workload) -> tuple[AdmissionRefusal, str] | None:
    for event in reversed(events_about(snapshot, workload, kind)):
        if event.reason != "FailedCreate":
            continue
        message = " ".join(event.message.split())
        if refusal := find_refusal(message):
            return refusal, message
        patience = _TEMPORARY_PATIENCE if _TEMPORARY.search(message) else _PATIENCE
        if not _ELSEWHERE.search(message) and age(snapshot, workload.created_at) >= patience:
            return _OTHER, message
    return None


def report_unmanaged_workloads(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report WL-CREATE for workloads that lack pods while kube-controller-manager is down. There are no events then."""
    managers = find_stopped_component(snapshot, "kube-controller-manager")
    for kind in (*_CREATORS, "Deployment") if managers else ():
        for workload in snapshot.of(kind):
            if _lacks_pods(snapshot, kind, workload) and age(snapshot, workload.created_at) >= _PATIENCE:
                yield make_finding(
                    "WL-CREATE",
                    snapshot,
                    kind,
                    workload,
                    f"{kind} {workload.name} is missing pods, and kube-controller-manager is not ready.",
                    "Check the pods and logs of kube-controller-manager.",
                    command=kubectl("kube-system", "get pods"),
                    blames=managers,
                )


def _refusal_finding(
    snapshot: ClusterSnapshot, kind: str, obj: Workload, refusal: AdmissionRefusal, message: str
) -> Finding:
    object_namespace = obj.namespace or ""
    quotas = _describe_quotas(snapshot, object_namespace) if refusal.code == "QUOTA" else ()
    # a snapshot keeps the account in the workload's own spec
    account = obj.spec.text("serviceAccountName") or obj.pod_spec.service_account or "default"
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
        f"{kind} {obj.name} cannot create its pods: {why}.",
        remedy,
        evidence=(quote(message), *quotas),
        command=kubectl(object_namespace, command),
        terminal=refusal.code != "WL-CREATE",
        blames=tuple(f"{key}//{config_name}" for key, config_name in _find_webhook_configs(snapshot, message)),
    )


def _find_webhook_configs(snapshot: ClusterSnapshot, message: str) -> Iterator[tuple[str, str]]:
    """(kind, name) of the webhook configurations in a message."""
    for kind in WEBHOOK_KINDS:
        for config in snapshot.of(kind):
            if any(hook.flag("name") and f'"{hook.text("name")}"' in message for hook in config.parts("webhooks")):
                yield kind, config.name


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
        message = event.message
        match = _HOOK.search(message) if event.reason == "FailedCreate" else None
        if match is None or snapshot.now - (event.last_seen_at or 0.0) > _FRESH or _is_resolved(snapshot, event):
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
    hooks = KubeObject(snapshot.find(kind, None, config_name)).parts("webhooks")
    return any(has_no_ready_endpoint(snapshot, hook.part_as(ObjectReference, "service")) for hook in hooks)


def _is_resolved(snapshot: ClusterSnapshot, event: KubeEvent) -> bool:
    """Whether the workload of an event has all its pods now, or no longer exists."""
    subject = event.subject
    obj = snapshot.find(subject.kind, subject.namespace, subject.name)
    return obj is None or not _lacks_pods(snapshot, subject.kind, obj)


def _lacks_pods(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> bool:
    """Whether a controller has fewer pods than desired. Its status may still count a deleted pod."""
    workload, status = Workload(obj), obj.status
    if kind == "Job":
        return not (status.number("active") or status.number("succeeded"))
    if kind == "DaemonSet":
        return status.number("currentNumberScheduled") < status.number("desiredNumberScheduled")
    if status.number("replicas") < workload.replicas:
        return True
    return kind == "StatefulSet" and snapshot.knows("Pod") and not all(_list_ordinal_pods(snapshot, workload))


def _describe_quotas(snapshot: ClusterSnapshot, quota_namespace: str | None) -> tuple[str, ...]:
    lines = []
    for quota in snapshot.of("ResourceQuota"):
        if quota.namespace != quota_namespace:
            continue
        used, hard = quota.status.part("used"), quota.status.part("hard")
        full = ", ".join(f"{key} {used.get(key, '0')} of {limit}" for key, limit in sorted(hard.items()))
        lines.append(f"quota {quota.name}: {full}")
    return tuple(lines)
