"""Rules POD-*: failing containers. They use container states and conditions. Events only provide the reasons."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN, UNKNOWN_EVENT, UNKNOWN_NODE, compose_advice, load_advice
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_complaint, is_error, select_error_lines
from bevel_tui.diagnosis.messages.failed_connections import states_failed_local_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, extract_core_message, find_meaning
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import (
    age,
    containers,
    events_about,
    get_waiting_state,
    has_ended,
    last_seen,
    quote,
    workload_of,
)
from bevel_tui.diagnosis.relations.rollouts import is_replaced
from bevel_tui.diagnosis.rules.fallback_rules import JUDGED
from bevel_tui.platforms.common.pod_policy import NODE_ROLE, find_purpose
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.objects import (
    Object,
    find_condition,
    find_owner,
    get_labels,
    get_metadata,
    get_name,
    get_namespace,
    get_spec,
    get_status,
)
from bevel_tui.records.pods import RESOURCE_FIELDS
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.quantities import number

#: number of failures after which a container no longer counts as waiting for another object
TRIES = 3
#: seconds: time for which a running pod may be unready; maximum age of current events; additional time after the
#: grace period
UNREADY, FRESH, GONE = 180.0, 600.0, 120.0
#: whether a sandbox fails because of its network or because of the container runtime
_NETWORK = re.compile(r"\bnetwork\b|\bcni\b|hostport", re.IGNORECASE)
#: kubelet: kuberuntime_manager.go, "Container %s failed liveness probe, will be restarted"
_PROBE_KILL = re.compile(r"\b(?P<probe>liveness|startup) probe")
_FAILED_STOPS = frozenset({"FailedKillPod", "FailedPreStopHook"})
_PROBE_TIMEOUT = re.compile(r"deadline exceeded|time(?:d )?out", re.IGNORECASE)
_CHECK_SLOW_PROBE = (
    "If the program is responding too slowly, raise its container's CPU and memory limits, check its disk, or "
    "raise the probe's timeoutSeconds. If the program is idle, check that the node can connect to the pod "
    "(firewalls, network plugin)."
)
_UNHEALTHY_ANSWER = re.compile(r"\s5\d\d\b|\bnot (?:ready|live|healthy)\b")
_WRONG_PATH = re.compile(r"statuscode: 404")
_REFUSED_PROBE = re.compile(r"dial tcp (?!127\.)\S+:(?P<port>\d+): connect: connection refused")
_LISTENING = re.compile(r"\blistening (?:on|at):? (?:\w+://)?([\w.:\[\]]*:\d{2,5})\b", re.IGNORECASE)
#: reasons of warnings that do not explain why a container exits
_HARMLESS = frozenset({"DNSConfigForming", "FailedToRetrieveImagePullSecret", "ProbeWarning", *_FAILED_STOPS})
#: programs that reserve memory for every file that they may open, and the seconds within which they do so
_SIZED_BY_FILES, _STARTING = re.compile(r"haproxy|couchdb|mysql|rabbitmq"), 30.0
_KILLED = 137
#: exit codes of programs that could not write a last message: 128 plus the number of a signal [signal(7)]
_SIGNALS = {
    132: "the processor does not support one of its instructions (SIGILL)",
    135: "it could not access a file that is mapped into its memory (SIGBUS)",
    _KILLED: "it was killed (SIGKILL)",
    139: "it crashed with a segmentation fault (SIGSEGV)",
}


def report_failing_containers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-CRASH, POD-INIT, POD-OOM and POD-START."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod):
            continue
        inits = {str(entry.get("name")) for entry in get_status(pod).get("initContainerStatuses") or ()}
        findings = []
        for container, entry in containers(pod):
            if finding := _container_finding(snapshot, pending, pod, container, entry, init=container in inits):
                findings.append(finding)
        if len(findings) > 1:  # a container that does not reach another one in its pod fails because of that one
            findings.sort(key=lambda finding: states_failed_local_connection(finding.facts.quotation))
        yield from findings[:1]


def _container_finding(
    snapshot: ClusterSnapshot, pending: Pending, pod: Object, container: str, entry: Mapping[str, Any], *, init: bool
) -> Finding | None:
    state = get_waiting_state(entry)
    ended = _find_last_end(entry)
    pod_namespace, pod_name = get_namespace(pod), get_name(pod)
    logs = kubectl(pod_namespace, f"logs {pod_name} -c {container} --previous")
    restarts = int(entry.get("restartCount") or 0)
    refused = ended.get("reason") in {"StartError", "ContainerCannotRun"} and not entry.get("ready")
    if state.get("reason") in {"RunContainerError", "StartError"} or refused:
        # a back-off message only describes the next attempt
        start_error = str(ended.get("message") or state.get("message") or "")
        explanation = explain(
            "start", start_error, pod, code="POD-START", remedy=UNKNOWN_EVENT, command="-n {ns} describe pod {pod}"
        )
        return make_finding(
            explanation.code,
            snapshot,
            "Pod",
            pod,
            f"Container {container} cannot be started{f': {explanation.cause}' if explanation.cause else ''}.",
            explanation.remedy,
            command=explanation.command,
            evidence=(start_error,),
        )
    fails_repeatedly = restarts >= TRIES and age(snapshot, ended.get("finishedAt")) < FRESH
    if ended.get("reason") == "OOMKilled" and (not entry.get("ready") or fails_repeatedly):
        return _report_memory_kill(snapshot, pod, entry, ended)
    tries = count_failures(entry)
    if not has_failed_last_run(entry) or tries < TRIES:
        return None
    if get_status(pod).get("phase") == "Running" and _find_probe_kill(snapshot, pod) is not None:
        return None  # POD-LIVENESS
    if state.get("reason") != "CrashLoopBackOff" and (entry.get("state") or {}).get("running") and entry.get("ready"):
        return None
    log = snapshot.logs.get(f"{pod_namespace}/{pod_name}/{container}", ())
    last = select_error_lines(log)
    code, container_kind = ("POD-INIT", "Init container") if init else ("POD-CRASH", "Container")
    severity: Severity | None = "info" if init and _something_comes(pending, pod_namespace) else None
    last_error = quote(find_main_error(last))
    remedy: str = find_remedy(last_error) or UNKNOWN
    if ended.get("exitCode") in _SIGNALS and not any(map(is_error, last)):
        last_error = f"{_SIGNALS[ended['exitCode']]}." + (f" Its log ends with: {last_error}" if last_error else "")
    warning = find_unusual_warning(snapshot, pod)
    if warning and not any(map(is_error, last)):
        last_error = f"{warning.rstrip('.')}." + (f" Its log ends with: {last_error}" if last_error else "")
        remedy = find_remedy(warning) or remedy
    elif not ended.get("exitCode") and not last:  # Besu does so [besu: RocksDBTransaction, System.exit(0)]
        remedy = (
            "The container is exiting without an error, as some ledger nodes do when their disk is full. "
            "If its volume has no free space, expand the claim, and delete the pod. "
            "Otherwise, check that its command keeps running in the foreground."
        )
        logs = kubectl(pod_namespace, f"delete pod {pod_name}")
    elif not log and not last_error:
        remedy = (
            "No log output is available. If the log is empty, run the container's start script with sh -x to "
            "find the command that fails. Scripts often fail when they change files from a ConfigMap or Secret, "
            "which are read-only."
        )
    return make_finding(
        code,
        snapshot,
        "Pod",
        pod,
        f"{container_kind} {container} fails repeatedly (exit code {ended.get('exitCode')}, {tries} times)"
        + (f": {last_error}" if last_error else "."),
        remedy,
        command=logs,
        evidence=(*last, warning),
        severity=severity,
        facts=Facts(quotation=last_error),
    )


def _report_memory_kill(
    snapshot: ClusterSnapshot, pod: Object, entry: Mapping[str, Any], ended: Mapping[str, Any]
) -> Finding:
    """Report POD-OOM. `ended` is the state of the run that was killed."""
    container = str(entry.get("name"))
    limits = tuple(_memory_limit(pod, container))
    reason = "it exceeded its memory limit"
    remedy = (
        f"Raise the memory limit: set `{_name_memory_field(pod, container)}` in the preset, then deploy again. "
        "A limit that you set with kubectl lasts only until the next upgrade of the release."
    )
    arguments = _more_memory(snapshot, pod, container)
    if not limits:
        reason = "it ran out of memory"
        remedy = (
            "The container has no memory limit of its own, so check the node's memory. "
            "Set a memory request and limit that match the program's needs, or use larger nodes."
        )
    lifetime = age(snapshot, ended.get("startedAt")) - age(snapshot, ended.get("finishedAt"))
    if _SIZED_BY_FILES.search(str(entry.get("image"))) and 0 <= lifetime < _STARTING:
        remedy = load_advice("lower-file-limit") + " If that limit is already low, give the container more memory."
        arguments = ""
    return make_finding(
        "POD-OOM",
        snapshot,
        "Pod",
        pod,
        f"Container {container} was killed because {reason}.",
        remedy,
        command=kubectl(get_namespace(pod), arguments or f"describe pod {get_name(pod)}"),
        evidence=(f"exit code {ended.get('exitCode')}, {entry.get('restartCount') or 0} restarts", *limits),
        severity="warning" if entry.get("ready") else None,
    )


def find_unusual_warning(snapshot: ClusterSnapshot, pod: Object) -> str:
    """The newest warning about a pod that no rule evaluates, with its reason. Empty if there is none."""
    for event in _recent_events(snapshot, pod):
        if event.get("type") == "Warning" and event.get("reason") not in JUDGED | _HARMLESS:
            return quote(f"{event.get('reason')}: {event.get('message')}")
    return ""


def has_failed_last_run(entry: Mapping[str, Any]) -> bool:
    """Whether a container's last run failed. This includes containers in CrashLoopBackOff with any exit code, because
    Besu ends with 0 when its disk is full."""
    ended = _find_last_end(entry)
    return bool(ended.get("exitCode")) or (bool(ended) and get_waiting_state(entry).get("reason") == "CrashLoopBackOff")


def has_killed_container(pod: Object) -> bool:
    """Whether the last run of one of a pod's containers has ended with SIGKILL."""
    return any(_find_last_end(entry).get("exitCode") == _KILLED for _, entry in containers(pod))


def _find_last_end(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """The state with which a container's last run has ended. Empty if none has."""
    return (entry.get("state") or {}).get("terminated") or (entry.get("lastState") or {}).get("terminated") or {}


def count_failures(entry: Mapping[str, Any]) -> int:
    """The number of a container's failures since its pod was created. This is the number of restarts, plus one if it
    is not running now."""
    over = (entry.get("state") or {}).get("terminated") or get_waiting_state(entry).get("reason") == "CrashLoopBackOff"
    return int(entry.get("restartCount") or 0) + bool(over)


def _something_comes(pending: Pending, pod_namespace: str | None) -> bool:
    """Whether keys or certificates are still to be created in the namespace, so that init containers may wait."""
    return any(ref.namespace == pod_namespace and ref.kind in {"Secret", "ConfigMap"} for ref in pending)


def _memory_limit(pod: Object, container: str) -> Iterator[str]:
    spec = get_spec(pod)
    for entry in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        limit = ((entry.get("resources") or {}).get("limits") or {}).get("memory")
        if entry.get("name") == container and limit:
            yield f"limit {limit}"


def _name_memory_field(pod: Object, container: str) -> str:
    """The preset's field for a container's memory limit. Pods with the old defaults have no label for their role."""
    labels = get_labels(pod)
    role = labels.get(NODE_ROLE) or ("job" if "job-name" in labels else "ROLE")
    return f"pods.roles.{role}.{RESOURCE_FIELDS[find_purpose(get_spec(pod), container)]}.limits.memory"


def _more_memory(snapshot: ClusterSnapshot, pod: Object, container: str) -> str:
    """Arguments for kubectl that double a container's memory limit. Empty if it has no limit."""
    size = number(next((line.removeprefix("limit ") for line in _memory_limit(pod, container)), None))
    kind, workload_name = workload_of(snapshot, pod, "Pod")
    if not size or kind not in {"StatefulSet", "Deployment"}:
        return ""
    target = f"{kind.lower()} {workload_name} -c {container}"
    return f"set resources {target} --limits=memory={size * 2 / 2**20:.0f}Mi"


def _find_probe_kill(snapshot: ClusterSnapshot, pod: Object) -> re.Match[str] | None:
    """The kubelet's latest message that it restarts a container because of a probe. Group `probe` has its kind."""
    for event in _recent_events(snapshot, pod):
        if event.get("reason") == "Killing" and (match := _PROBE_KILL.search(str(event.get("message")))):
            return match
    return None


def _report_probe_kill(snapshot: ClusterSnapshot, pod: Object, kill: re.Match[str], failures: list[str]) -> Finding:
    """Report POD-LIVENESS. `failures` are the messages of all probes of the pod, newest first."""
    own_failures = [message for message in failures if message.lower().startswith(kill["probe"])]
    result = f": {_probe_result(own_failures[0])}" if own_failures else ""
    details, remedy, errors = _explain_probe_failure(snapshot, pod, own_failures[0] if own_failures else "")
    if not remedy and _PROBE_TIMEOUT.search(result):
        remedy = _CHECK_SLOW_PROBE
    elif not remedy:
        remedy = (
            "Read the log from the container's previous run. If the program was still starting, raise the "
            "probe's initialDelaySeconds or failureThreshold. If it had started, compare the probe's port and "
            "path with the program's settings."
        )
    return make_finding(
        "POD-LIVENESS",
        snapshot,
        "Pod",
        pod,
        f"Pod {get_name(pod)} is being restarted because its {kill['probe']} probe is failing{result}.{details}",
        remedy,
        command=kubectl(get_namespace(pod), f"describe pod {get_name(pod)}"),
        evidence=(kill.string, *own_failures[:2], *errors),
    )


def _explain_probe_failure(snapshot: ClusterSnapshot, pod: Object, failure: str) -> tuple[str, str, tuple[str, ...]]:
    """What the log adds to a probe's message: a sentence, the remedy for both, and the lines. Each may be empty."""
    log: list[str] = []
    for container, entry in containers(pod):
        if not entry.get("ready"):
            log += snapshot.logs.get(f"{get_namespace(pod)}/{get_name(pod)}/{container}", ())
    if refusal := _REFUSED_PROBE.search(failure):
        listener = re.compile(rf"listen.*(?:127\.0\.0\.1|localhost):{refusal['port']}\b", re.IGNORECASE)
        if line := next(filter(listener.search, log), None):
            remedy = "The kubelet connects to the pod's address. Configure the program to listen on 0.0.0.0."
            return f" It only listens on the loopback address: {quote(extract_message(line))}", remedy, (line,)
        # other probes may have stopped the program before it has opened all ports
        if failure.startswith("Readiness") and (addresses := _list_other_addresses(log, refusal["port"])):
            remedy = (
                f"Configure the program to listen on 0.0.0.0:{refusal['port']}, or correct the probe's port. "
                "If a setting already has this address, check its name."
            )
            details = f" Its log shows that it listens on {', '.join(addresses)}, not on port {refusal['port']}."
            return details, remedy, ()
    errors = select_error_lines(log) if any(map(is_complaint, log)) else ()
    error = quote(find_main_error(errors))
    known_failure = find_meaning("probe", failure)
    if _WRONG_PATH.search(failure) and any(map(is_error, errors)):
        known_failure = None  # a program that has not started properly does not serve the path yet
    remedy = known_failure[0].remedy if known_failure else find_remedy(error)
    # advice on the probe's settings does not fit a program that reports a problem itself
    if not remedy and any(map(is_error, errors)) and not _PROBE_TIMEOUT.search(failure):
        remedy = UNKNOWN
    elif not remedy and _UNHEALTHY_ANSWER.search(failure):
        remedy = (
            "The probe reaches the program, which reports that it is not healthy. "
            "Read its log, or run the probe's request yourself, to see what it is waiting for."
        )
        if not failure.startswith("Readiness"):
            remedy += " If it is still starting, raise the probe's initialDelaySeconds or failureThreshold."
    return f" It reports: {error}" if error else "", remedy, errors


def _list_other_addresses(log: list[str], port: str) -> list[str]:
    """The addresses on which a program says that it listens. Empty if one has this port, or if the log has an error."""
    addresses = list(dict.fromkeys(match[1] for match in map(_LISTENING.search, log) if match))
    has_port = any(address.endswith(f":{port}") for address in addresses)
    return [] if has_port or any(map(is_error, log)) else addresses


def _recent_events(snapshot: ClusterSnapshot, pod: Object) -> Iterator[Object]:
    """Recent events about a pod, newest first."""
    for event in reversed(events_about(snapshot, pod, "Pod")):
        event_time = last_seen(event)
        if event_time is not None and snapshot.now - event_time < FRESH:
            yield event


def _is_about_ready_container(event: Object, pod: Object) -> bool:
    path = (event.get("involvedObject") or {}).get("fieldPath", "")  # such as spec.containers{proxy}
    return any(entry.get("ready") and path.endswith(f"{{{name}}}") for name, entry in containers(pod))


#: seconds of readiness after which a restart is over; restarts from which it is still worth a warning
_RECOVERED, _REPEATED_KILLS = 45.0, 3


def report_unready_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-PROBE and POD-LIVENESS for pods that run but do not answer."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod) or get_status(pod).get("phase") != "Running" or find_owner(pod) == ("Job", ""):
            continue
        restarted = any(int(entry.get("restartCount") or 0) for _, entry in containers(pod))
        ready = find_condition(pod, "Ready") or {}
        if not restarted and ready.get("status") != "False":
            continue  # most pods; their events are not needed
        pod_namespace, pod_name = get_namespace(pod), get_name(pod)
        kill = _find_probe_kill(snapshot, pod)
        failures = [event for event in _recent_events(snapshot, pod) if event.get("reason") == "Unhealthy"]
        if kill is not None and restarted:
            finding = _report_probe_kill(snapshot, pod, kill, [str(event.get("message")) for event in failures])
            if ready.get("status") != "True" or age(snapshot, ready.get("lastTransitionTime")) < _RECOVERED:
                yield finding
            elif max(int(entry.get("restartCount") or 0) for _, entry in containers(pod)) >= _REPEATED_KILLS:
                warning = finding.model_copy(update={"severity": "warning"})
                yield warning.with_facts(replace(finding.facts, is_from_ready_pod=True))
            continue
        probe_messages = [str(event.get("message")) for event in failures if not _is_about_ready_container(event, pod)]
        probed = [message for message in probe_messages if message.startswith(("Readiness probe", "Startup probe"))]
        if ready.get("status") != "False" or age(snapshot, ready.get("lastTransitionTime")) < UNREADY or not probed:
            continue
        details, remedy, errors = _explain_probe_failure(snapshot, pod, probed[0])
        if not remedy:
            remedy = (
                "Check the program's log, and compare the probe's port, path or command with the program's settings."
            )
            if errors or is_error(_probe_result(probed[0])):
                remedy = UNKNOWN
            elif _PROBE_TIMEOUT.search(probed[0]):
                remedy = _CHECK_SLOW_PROBE
        yield make_finding(
            "POD-PROBE",
            snapshot,
            "Pod",
            pod,
            f"Pod {pod_name} is running, but is still not ready after {age(snapshot, ready.get('lastTransitionTime')):.0f} s: "
            f"{_probe_result(probed[0])}.{details}",
            remedy,
            command=kubectl(pod_namespace, f"logs {pod_name} --all-containers"),
            evidence=(*probed[:2], *errors),
        )


def _probe_result(message: str) -> str:
    """The result of a probe, without the kubelet's introduction."""
    return extract_core_message(re.sub(r"^\w+ probe (?:failed|errored)[^:]*: ", "", message))


def report_sandbox_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-SANDBOX from FailedCreatePodSandBox events about pods without a sandbox."""
    for pod in snapshot.of("Pod"):
        if has_ended(pod) or get_status(pod).get("phase") != "Pending":
            continue
        ready = find_condition(pod, "PodReadyToStartContainers") or {}
        sandbox_events = [e for e in _recent_events(snapshot, pod) if e.get("reason") == "FailedCreatePodSandBox"]
        if not sandbox_events or ready.get("status") == "True":
            continue
        if any(
            get_waiting_state(entry).get("reason") not in {"ContainerCreating", "PodInitializing"}
            for _, entry in containers(pod)
        ):
            continue
        explanation = explain(
            "network",
            str(sandbox_events[0].get("message")),
            pod,
            code="POD-SANDBOX",
            remedy=UNKNOWN_NODE,
            command="describe node {node}",
        )
        subject = (
            "The network for pod" if _NETWORK.search(str(sandbox_events[0].get("message"))) else "The sandbox for pod"
        )
        yield make_finding(
            explanation.code,
            snapshot,
            "Pod",
            pod,
            f"{subject} {get_name(pod)} cannot be set up: {explanation.cause}.",
            explanation.remedy,
            command=explanation.command,
            evidence=(sandbox_events[0].get("message"),),
        )


def report_removed_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-EVICT and POD-TERMINATING."""
    for pod in snapshot.of("Pod"):
        pod_namespace, pod_name = get_namespace(pod), get_name(pod)
        if (
            get_status(pod).get("phase") == "Failed"
            and get_status(pod).get("reason") == "Evicted"
            and not is_replaced(snapshot, pod)
        ):
            explanation = explain(
                "evict",
                str(get_status(pod).get("message")),
                pod,
                code="POD-EVICT",
                remedy="Free up the resource that the node is low on, then delete the pod.",
                command="-n {ns} delete pod {pod}",
            )
            node = get_spec(pod).get("nodeName")
            yield make_finding(
                explanation.code,
                snapshot,
                "Pod",
                pod,
                f"Pod {pod_name} was evicted: {explanation.cause}.",
                explanation.remedy,
                command=explanation.command,
                evidence=(get_status(pod).get("message"),),
                blames=(f"Node//{node}",) if node else (),
            )
        deleted = get_metadata(pod).get("deletionTimestamp")
        # deletionTimestamp is the end of the grace period [kubernetes: meta/v1, ObjectMeta]
        if deleted and age(snapshot, deleted) >= GONE:
            finalizers = (pod["metadata"].get("finalizers")) or ()
            failures = [event for event in _recent_events(snapshot, pod) if event.get("reason") in _FAILED_STOPS]
            reason = f": {quote(extract_core_message(failures[0].get('message')))}" if failures else ""
            remedy = (
                "Check the kubelet and the container runtime on the pod's node. "
                "Force the deletion only if that machine is permanently shut down. "
                "Otherwise, two pods could write to the same volume and damage its data."
            )
            if finalizers and not failures:
                reason = f": it still has the finalizer {finalizers[0]}"
                remedy = f"First check the controller that removes this finalizer. {remedy}"
            yield make_finding(
                "POD-TERMINATING",
                snapshot,
                "Pod",
                pod,
                f"Pod {pod_name} should have been deleted {age(snapshot, deleted):.0f} s ago{reason}.",
                remedy,
                command=kubectl(pod_namespace, f"describe pod {pod_name}"),
                evidence=(f"finalizers {', '.join(finalizers)}" if finalizers else "",),
            )


#: bytes below which container runtimes cannot start a container
_MINIMUM_MEMORY = 4 * 2**20


def report_tiny_memory_limits(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-CFG for failing containers with a memory limit that suggests a wrong unit. The runtime's errors rarely
    mention memory."""
    for pod in snapshot.of("Pod"):
        for container, entry in containers(pod):
            if entry.get("ready") or has_ended(pod):
                continue
            limit = next(_memory_limit(pod, container), "").removeprefix("limit ")
            if not 0 < (number(limit) or 0) < _MINIMUM_MEMORY:
                continue
            reasons = {event.get("reason") for event in _recent_events(snapshot, pod)}
            if has_failed_last_run(entry) or reasons & {"FailedCreatePodSandBox", "FailedCreatePodContainer"}:
                yield make_finding(
                    "POD-CFG",
                    snapshot,
                    "Pod",
                    pod,
                    f"Container {container} cannot run: its memory limit of {limit} is less than 4 MiB.",
                    compose_advice(
                        "Correct the memory limit in <<chart-values>>. Use the unit Mi or Gi: a number without a unit means bytes, and m "
                        "means thousandths of a byte."
                    ),
                    command=kubectl(get_namespace(pod), f"describe pod {get_name(pod)}"),
                )
