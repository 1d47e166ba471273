"""Rules POD-*: failing containers. They use container states and conditions. Events only provide the reasons."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.finding import Pending, end_sentence, kubectl, locate
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN, compose_advice, load_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_complaint, is_error, select_error_lines
from bevel_tui.diagnosis.messages.failed_connections import states_failed_local_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message, find_meaning, report_message
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import (
    FRESH,
    age,
    blame_node,
    find_container,
    list_recent_events,
    quote,
    read_log,
    workload_of,
)
from bevel_tui.diagnosis.relations.rollouts import is_newly_ready, is_replaced
from bevel_tui.diagnosis.rules.fallback_rules import JUDGED
from bevel_tui.platforms.common.pod_policy import NODE_ROLE, find_purpose
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import ContainerState, ContainerStatus, KubeEvent, Pod
from bevel_tui.records.pods import RESOURCE_FIELDS
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, object_key
from bevel_tui.records.text.quantities import number

#: number of failures after which a container no longer counts as waiting for another object
TRIES = 3
#: seconds for which a running pod may be unready, and that a deleted pod gets after its grace period
UNREADY = 180.0
GONE = 120.0
#: whether a sandbox fails because of its network or because of the container runtime
_NETWORK = LazyRegex(r"(?i)\bnetwork\b|\bcni\b|hostport")
#: kubelet: kuberuntime_manager.go, "Container %s failed liveness probe, will be restarted"
_PROBE_KILL = LazyRegex(r"\b(?P<probe>liveness|startup) probe")
_FAILED_STOPS = frozenset({"FailedKillPod", "FailedPreStopHook"})
_PROBE_TIMEOUT = LazyRegex(r"(?i)deadline exceeded|time(?:d )?out")
_CHECK_SLOW_PROBE = (
    "If the program is responding too slowly, raise its container's CPU and memory limits, check its disk, or "
    "raise the probe's timeoutSeconds. If the program is idle, check that the node can connect to the pod "
    "(firewalls, network plugin)."
)
_CHECK_FULL_DISK = (
    "The container is exiting without an error, as some ledger nodes do when their disk is full. If its volume has no free space, "
    "expand the claim, and delete the pod. Otherwise, check that its command keeps running in the foreground."
)
_UNAVAILABLE_LOG = (
    "The container's log could not be read, which is normal for a moment during a restart. Try again in a few seconds."
)
_TRACE_SCRIPT = (
    "The container's log is empty. Run its start script with sh -x to find the command that fails. "
    "Scripts often fail when they change files from a ConfigMap or Secret, which are read-only."
)
_UNHEALTHY_ANSWER = LazyRegex(r"\s5\d\d\b|\bnot (?:ready|live|healthy)\b")
_WRONG_PATH = LazyRegex(r"statuscode: 404")
_REFUSED_PROBE = LazyRegex(r"dial tcp (?!127\.)\S+:(?P<port>\d+): connect: connection refused")
_LISTENING = LazyRegex(r"(?i)\blistening (?:on|at):? (?:\w+://)?([\w.:\[\]]*:\d{2,5})\b")
#: reasons of warnings that do not explain why a container exits
_HARMLESS = frozenset({"DNSConfigForming", "FailedToRetrieveImagePullSecret", "ProbeWarning", *_FAILED_STOPS})
#: programs that reserve memory for every file that they may open, and the seconds within which they do so
_SIZED_BY_FILES = LazyRegex(r"haproxy|couchdb|mysql|rabbitmq")
_STARTING = 30.0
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
    # init containers may wait for keys or certificates that are still to be created
    waiting_namespaces = {ref.namespace for ref in pending if ref.kind in {"Secret", "ConfigMap"}}
    for pod in snapshot.of("Pod"):
        for finding in _report_pod(snapshot, pod, TRIES):
            may_wait = finding.code == "POD-INIT" and pod.namespace in waiting_namespaces
            yield finding.model_copy(update={"severity": "info"}) if may_wait else finding


def report_failed_nodes(snapshot: Snapshot) -> Iterator[Finding]:
    """Report a failing container at its first failure, if the ledger has stopped without its node. Nothing waits for others then."""
    for state in (state for network in snapshot.networks for state in judge_health(snapshot, network).culprits):
        cluster = snapshot.cluster(state.cluster)
        if cluster is None or state.pod:  # a pod that has been ready since its last failure has another problem
            continue
        for pod in cluster.of("Pod"):
            kind, name = workload_of(cluster, pod, "Pod")
            if object_key(kind, pod.namespace, name) in state.workloads:
                yield from _report_pod(cluster, pod, 1)


def _report_pod(snapshot: ClusterSnapshot, pod: Pod, tries: int) -> list[Finding]:
    """At most one finding. A container that does not reach another one in its pod fails because of that one."""
    statuses = () if pod.has_ended else pod.all_statuses
    findings = filter(None, (_report_container(snapshot, pod, status, tries) for status in statuses))
    return sorted(findings, key=lambda finding: states_failed_local_connection(finding.facts.quotation))[:1]


def _report_container(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus, tries: int) -> Finding | None:
    ended = _find_last_end(container)
    was_refused = ended.reason in {"StartError", "ContainerCannotRun"} and not container.is_ready
    if was_refused or container.waiting.reason in {"RunContainerError", "StartError"}:
        message = ended.message or container.waiting.message  # a back-off message only describes the next attempt
        return report_message("start", snapshot, pod, message, f"Container {container.name} cannot be started")
    fails_repeatedly = container.restarts >= TRIES and age(snapshot, ended.finished_at) < FRESH
    if ended.reason == "OOMKilled" and (not container.is_ready or fails_repeatedly):
        return report_memory_kill(snapshot, pod, container)
    return _report_crash(snapshot, pod, container) if _keeps_crashing(snapshot, pod, container, tries) else None


def _keeps_crashing(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus, tries: int) -> bool:
    if not has_failed_last_run(container) or count_failures(container) < tries:
        return False
    if pod.phase == "Running" and _find_probe_kill(snapshot, pod) is not None:
        return False  # POD-LIVENESS
    return container.waiting.reason == "CrashLoopBackOff" or not (container.running and container.is_ready)


def _report_crash(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> Finding:
    exit_code = _find_last_end(container).exit_code
    log = read_log(snapshot, pod, container.name)
    lines = select_error_lines(log)
    warning = find_unusual_warning(snapshot, pod)
    count = count_failures(container)
    reason, remedy = _explain_crash(exit_code, lines, warning)
    arguments = f"logs {pod.name} -c {container.name}" + (" --previous" if container.restarts else "")
    if not reason and f"{pod.namespace}/{pod.name}/{container.name}" not in snapshot.logs:
        remedy = _UNAVAILABLE_LOG
    elif not (exit_code or lines or warning):  # Besu does so [besu: RocksDBTransaction, System.exit(0)]
        remedy = _CHECK_FULL_DISK
        arguments = f"delete pod {pod.name}"
    elif not log and not reason:
        remedy = _TRACE_SCRIPT
    code, title = ("POD-INIT", "Init container") if container in pod.init_statuses else ("POD-CRASH", "Container")
    failure = f"fails repeatedly (exit code {exit_code}, {count} times)"
    if count < 2:
        failure = f"has failed (exit code {exit_code})"
    return locate(snapshot, "Pod", pod).report(
        code,
        f"{title} {container.name} {failure}" + (f": {reason}" if reason else "."),
        remedy,
        command=kubectl(pod.namespace, arguments),
        evidence=(*lines, warning),
        facts=Facts(quotation=reason),
    )


def _explain_crash(exit_code: int, lines: Sequence[str], warning: str) -> tuple[str, str]:
    """The reason and the remedy. If the log has no error, a signal and a warning about the pod come first."""
    reason = quote(find_main_error(lines))
    remedy = find_remedy(reason) or UNKNOWN
    if any(map(is_error, lines)):
        return reason, remedy
    sentences = [end_sentence(hint) for hint in (warning, _SIGNALS.get(exit_code)) if hint]
    if sentences and reason:
        sentences.append(f"Its log ends with: {reason}")
    return " ".join(sentences) or reason, find_remedy(warning) or remedy


def report_memory_kill(snapshot: ClusterSnapshot, pod: Pod, status: ContainerStatus) -> Finding:
    """Report POD-OOM for a container whose last run was killed."""
    container = status.name
    ended = _find_last_end(status)
    limit = _find_memory_limit(pod, container)
    reason = "it exceeded its memory limit"
    remedy = (
        f"Raise the memory limit: set {name_limit_field(pod, container, 'memory')} in the preset, then deploy again. "
        "A limit that you set with kubectl lasts only until the next upgrade of the release."
    )
    arguments = _more_memory(snapshot, pod, container)
    if not limit:
        reason = "it ran out of memory"
        remedy = (
            "The container has no memory limit of its own, so check the node's memory. "
            "Set a memory request and limit that match the program's needs, or use larger nodes."
        )
    lifetime = age(snapshot, ended.started_at) - age(snapshot, ended.finished_at)
    if _SIZED_BY_FILES.search(status.image) and 0 <= lifetime < _STARTING:
        remedy = load_advice("lower-file-limit") + " If that limit is already low, give the container more memory."
        arguments = ""
    return locate(snapshot, "Pod", pod).report(
        "POD-OOM",
        f"Container {container} was killed because {reason}.",
        remedy,
        command=kubectl(pod.namespace, arguments or f"describe pod {pod.name}"),
        evidence=(f"exit code {ended.exit_code}, {status.restarts} restarts", f"limit {limit}" if limit else ""),
        severity="warning" if status.is_ready else None,
    )


def find_unusual_warning(snapshot: ClusterSnapshot, pod: Pod) -> str:
    """The newest warning about a pod that no rule evaluates, with its reason. Empty if there is none."""
    for event in list_recent_events(snapshot, pod, "Pod"):
        if event.type == "Warning" and event.reason not in JUDGED | _HARMLESS:
            return quote(f"{event.reason}: {event.message}")
    return ""


def has_failed_last_run(container: ContainerStatus) -> bool:
    """Whether a container's last run failed. This includes containers in CrashLoopBackOff with any exit code, because
    Besu ends with 0 when its disk is full."""
    ended = _find_last_end(container)
    return bool(ended.exit_code) or (bool(ended) and container.waiting.reason == "CrashLoopBackOff")


def has_killed_container(pod: Pod) -> bool:
    """Whether the last run of one of a pod's containers has ended with SIGKILL."""
    return any(_find_last_end(container).exit_code == _KILLED for container in pod.all_statuses)


def _find_last_end(container: ContainerStatus) -> ContainerState:
    """The state with which a container's last run has ended. Empty if none has."""
    return container.terminated or container.last_terminated


def count_failures(container: ContainerStatus) -> int:
    """The number of a container's failures since its pod was created. This is the number of restarts, plus one if it
    is not running now."""
    is_down = container.terminated or container.waiting.reason == "CrashLoopBackOff"
    return container.restarts + 1 if is_down else container.restarts


def _find_memory_limit(pod: Pod, container: str) -> str:
    return find_container(pod, container).text("resources", "limits", "memory")


def name_limit_field(pod: Pod, container: str, resource: str) -> str:
    """The preset's field for a container's ``cpu`` or ``memory`` limit. Pods with the old defaults have no label for their role."""
    role = pod.labels.get(NODE_ROLE) or ("job" if "job-name" in pod.labels else "")
    field = f"{RESOURCE_FIELDS[find_purpose(pod.pod_spec, container)]}.limits.{resource}"
    return f"`pods.roles.{role}.{field}`" if role else f"`{field}` for the node's role under `pods.roles`"


def _more_memory(snapshot: ClusterSnapshot, pod: Pod, container: str) -> str:
    """Arguments for kubectl that double a container's memory limit. Empty if it has no limit."""
    size = number(_find_memory_limit(pod, container))
    kind, workload_name = workload_of(snapshot, pod, "Pod")
    if not size or kind not in {"StatefulSet", "Deployment"}:
        return ""
    return f"set resources {kind.lower()} {workload_name} -c {container} --limits=memory={size * 2 / 2**20:.0f}Mi"


def _find_probe_kill(snapshot: ClusterSnapshot, pod: Pod) -> re.Match[str] | None:
    """The kubelet's latest message that it restarts a container because of a probe. Group `probe` has its kind."""
    return _PROBE_KILL.search_lines(event.message for event in _list_events(snapshot, pod, "Killing"))


def _list_events(snapshot: ClusterSnapshot, pod: Pod, *reasons: str) -> list[KubeEvent]:
    return [event for event in list_recent_events(snapshot, pod, "Pod") if event.reason in reasons]


def _report_probe_kill(snapshot: ClusterSnapshot, pod: Pod, kill: re.Match[str]) -> Finding:
    failures = (event.message for event in _list_events(snapshot, pod, "Unhealthy"))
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
    return locate(snapshot, "Pod", pod).report(
        "POD-LIVENESS",
        f"Pod {pod.name} is being restarted because its {kill['probe']} probe is failing{result}.{details}",
        remedy,
        command=kubectl(pod.namespace, f"describe pod {pod.name}"),
        evidence=(kill.string, *own_failures[:2], *errors),
    )


def _explain_probe_failure(snapshot: ClusterSnapshot, pod: Pod, failure: str) -> tuple[str, str, tuple[str, ...]]:
    """What the log adds to a probe's message: a sentence, the remedy for both, and the lines. Each may be empty."""
    log = [line for status in pod.all_statuses if not status.is_ready for line in read_log(snapshot, pod, status.name)]
    wrong_address = _explain_wrong_address(failure, log)
    if wrong_address:
        return wrong_address
    errors = select_error_lines(log) if any(map(is_complaint, log)) else ()
    error = quote(find_main_error(errors))
    remedy = _advise_on_probe(failure, error, has_error=any(map(is_error, errors)))
    return f" It reports: {error}" if error else "", remedy, errors


def _explain_wrong_address(failure: str, log: list[str]) -> tuple[str, str, tuple[str, ...]] | None:
    refusal = _REFUSED_PROBE.search(failure)
    if refusal is None:
        return None
    port = refusal["port"]
    listener = re.compile(rf"listen.*(?:127\.0\.0\.1|localhost):{port}\b", re.IGNORECASE)
    line = next(filter(listener.search, log), None)
    if line:
        remedy = "The kubelet connects to the pod's address. Configure the program to listen on 0.0.0.0."
        return f" It only listens on the loopback address: {quote(extract_message(line))}", remedy, (line,)
    # other probes may have stopped the program before it has opened all ports
    if failure.startswith("Readiness") and (addresses := _list_other_addresses(log, port)):
        remedy = f"Configure the program to listen on 0.0.0.0:{port}, or correct the probe's port. If a setting already has this address, check its name."
        return f" Its log shows that it listens on {', '.join(addresses)}, not on port {port}.", remedy, ()
    return None


def _advise_on_probe(failure: str, error: str, *, has_error: bool) -> str:
    # a program that has not started properly does not serve the path yet
    meaning = None if has_error and _WRONG_PATH.search(failure) else find_meaning("probe", failure)
    known_remedy = meaning[0].remedy if meaning else find_remedy(error)
    if known_remedy:
        return known_remedy
    if has_error and not _PROBE_TIMEOUT.search(failure):
        return UNKNOWN  # advice on the probe's settings does not fit a program that reports a problem itself
    if not _UNHEALTHY_ANSWER.search(failure):
        return ""
    remedy = (
        "The probe reaches the program, which reports that it is not healthy. "
        "Read its log, or run the probe's request yourself, to see what it is waiting for."
    )
    if not failure.startswith("Readiness"):
        remedy += " If it is still starting, raise the probe's initialDelaySeconds or failureThreshold."
    return remedy


def _list_other_addresses(log: list[str], port: str) -> list[str]:
    """The addresses on which a program says that it listens. Empty if one has this port, or if the log has an error."""
    addresses = list(dict.fromkeys(match[1] for match in map(_LISTENING.search, log) if match))
    has_port = any(address.endswith(f":{port}") for address in addresses)
    return [] if has_port or any(map(is_error, log)) else addresses


#: seconds of readiness after which a restart is over; restarts from which it is still worth a warning
_RECOVERED = 45.0
_REPEATED_KILLS = 3


def report_unready_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-PROBE and POD-LIVENESS for pods that run but do not answer."""
    for pod in snapshot.of("Pod"):
        if pod.phase != "Running" or pod.is_being_deleted:
            continue
        restarts = max((container.restarts for container in pod.all_statuses), default=0)
        ready = pod.condition("Ready")
        if restarts and (kill := _find_probe_kill(snapshot, pod)):
            finding = _report_probe_kill(snapshot, pod, kill)
            if not pod.is_ready or is_newly_ready(snapshot, pod, _RECOVERED):
                yield finding
            elif restarts >= _REPEATED_KILLS:
                warning = finding.model_copy(update={"severity": "warning"})
                yield warning.with_facts(replace(finding.facts, is_from_ready_pod=True))
        elif ready.is_false and (unready_for := age(snapshot, ready.changed_at)) >= UNREADY:
            yield from _report_failing_probe(snapshot, pod, unready_for)


def _report_failing_probe(snapshot: ClusterSnapshot, pod: Pod, unready_for: float) -> Iterator[Finding]:
    ready_paths = tuple(f"{{{one.name}}}" for one in pod.all_statuses if one.is_ready)  # as in spec.containers{proxy}
    events = _list_events(snapshot, pod, "Unhealthy")
    events = [event for event in events if not event.subject.text("fieldPath").endswith(ready_paths)]
    failures = [event.message for event in events if event.message.startswith(("Readiness probe", "Startup probe"))]
    if not failures:
        return
    result = _probe_result(failures[0])
    details, remedy, errors = _explain_probe_failure(snapshot, pod, failures[0])
    general_remedy = (
        "Check the program's log, and compare the probe's port, path or command with the program's settings."
    )
    if errors or is_error(result):
        general_remedy = UNKNOWN
    elif _PROBE_TIMEOUT.search(failures[0]):
        general_remedy = _CHECK_SLOW_PROBE
    yield locate(snapshot, "Pod", pod).report(
        "POD-PROBE",
        f"Pod {pod.name} is running, but is still not ready after {unready_for:.0f} s: {result}.{details}",
        remedy or general_remedy,
        command=kubectl(pod.namespace, f"logs {pod.name} --all-containers"),
        evidence=(*failures[:2], *errors),
    )


def _probe_result(message: str) -> str:
    """The result of a probe, without the kubelet's introduction."""
    return extract_core_message(re.sub(r"^\w+ probe (?:failed|errored)[^:]*: ", "", message))


def report_sandbox_errors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-SANDBOX from FailedCreatePodSandBox events about pods without a sandbox."""
    for pod in snapshot.of("Pod"):
        if pod.phase != "Pending" or pod.is_being_deleted or pod.condition("PodReadyToStartContainers").is_true:
            continue
        if {container.waiting.reason for container in pod.all_statuses} <= {"ContainerCreating", "PodInitializing"}:
            for event in _list_events(snapshot, pod, "FailedCreatePodSandBox")[:1]:
                part = "network" if _NETWORK.search(event.message) else "sandbox"
                yield report_message(
                    "network", snapshot, pod, event.message, f"The {part} for pod {pod.name} cannot be set up"
                )


def report_removed_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-EVICT and POD-TERMINATING."""
    for pod in snapshot.of("Pod"):
        if pod.phase == "Failed" and pod.status.text("reason") == "Evicted" and not is_replaced(snapshot, pod):
            message = pod.status.text("message")
            yield report_message("evict", snapshot, pod, message, f"Pod {pod.name} was evicted", blames=blame_node(pod))
        # deletionTimestamp is the end of the grace period [kubernetes: meta/v1, ObjectMeta]
        overdue = age(snapshot, pod.meta.time("deletionTimestamp"))
        if overdue >= GONE:
            yield _report_terminating_pod(snapshot, pod, overdue)


def _report_terminating_pod(snapshot: ClusterSnapshot, pod: Pod, overdue: float) -> Finding:
    finalizers = pod.meta.texts("finalizers")
    cause = f"Pod {pod.name} should have been deleted {overdue:.0f} s ago"
    remedy = (
        "Check the kubelet and the container runtime on the pod's node. Force the deletion only if that machine is permanently "
        "shut down. Otherwise, two pods could write to the same volume and damage its data."
    )
    failures = _list_events(snapshot, pod, *_FAILED_STOPS)
    if failures:
        cause += f": {quote(extract_core_message(failures[0].message))}"
    elif finalizers:
        cause += f": it still has the finalizer {finalizers[0]}"
        remedy = f"First check the controller that removes this finalizer. {remedy}"
    return locate(snapshot, "Pod", pod).report(
        "POD-TERMINATING",
        f"{cause}.",
        remedy,
        command=kubectl(pod.namespace, f"describe pod {pod.name}"),
        evidence=(f"finalizers {', '.join(finalizers)}" if finalizers else "",),
    )


#: bytes below which container runtimes cannot start a container
_MINIMUM_MEMORY = 4 * 2**20


def report_tiny_memory_limits(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report POD-CFG for failing containers with a memory limit that suggests a wrong unit. The runtime's errors rarely
    mention memory."""
    for pod in snapshot.of("Pod"):
        for entry in pod.all_statuses:
            if entry.is_ready or pod.has_ended:
                continue
            limit = _find_memory_limit(pod, entry.name)
            if not 0 < (number(limit) or 0) < _MINIMUM_MEMORY:
                continue
            if has_failed_last_run(entry) or _list_events(
                snapshot, pod, "FailedCreatePodSandBox", "FailedCreatePodContainer"
            ):
                yield locate(snapshot, "Pod", pod).report(
                    "POD-CFG",
                    f"Container {entry.name} cannot run: its memory limit of {limit} is less than 4 MiB.",
                    compose_advice(
                        "Correct the memory limit in <<chart-values>>. Use the unit Mi or Gi: a number without a unit means bytes, and m "
                        "means thousandths of a byte."
                    ),
                    command=kubectl(pod.namespace, f"describe pod {pod.name}"),
                )
