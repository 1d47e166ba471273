"""Problems that are only visible in logs. Their patterns are in knowledge/failing_logs*.toml and in the platforms.

Only logs of failing containers are read: those that ended with an error and are not ready, and those that have been
running without being ready for a while, because Bevel's scripts loop. The first matching entry of the table counts,
once per container.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache

from bevel_tui.diagnosis.finding import Pending, extend_cause, kubectl, locate
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, Advice
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import (
    WARNING,
    extract_message,
    is_calm,
    is_error,
    is_wrapper,
    read_level,
    without_survived_problems,
)
from bevel_tui.diagnosis.messages.failed_connections import states_failed_local_connection
from bevel_tui.diagnosis.messages.main_error import quote_details
from bevel_tui.diagnosis.messages.quoted_message import Remedy
from bevel_tui.diagnosis.messages.rejection_reasons import find_rejection
from bevel_tui.diagnosis.object_fields import age, quote, read_log
from bevel_tui.diagnosis.relations.rollouts import is_rolling_out, is_wait
from bevel_tui.diagnosis.rules.failing_containers import TRIES, count_failures, has_failed_last_run
from bevel_tui.diagnosis.rules.network_policies import list_policies_blocking_dns
from bevel_tui.diagnosis.rules.stalled_containers import OVERDUE
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.kubernetes.cluster_dns import strip_service_suffix
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which a container must have been running without being ready before its log is evaluated
_UNREADY = 60.0
#: number of lines above a match that may explain it
_NEARBY = 3


def is_failed_connection(code: str) -> bool:
    """Whether a code is that of a problem that a network policy can cause."""
    return code in {"POD-EGRESS", "VLT-NET"} or is_wait(code)


@cache
def list_log_entries() -> tuple[Entry, ...]:
    """Return the entries for the logs of failing containers, with those of the platforms, in the order in which they count."""
    of_platforms = (
        Entry(
            id=pattern.problem.code.lower(),
            source="",
            example="",
            match=(pattern.pattern.pattern,),
            code=pattern.problem.code,
            cause=pattern.problem.cause,
            remedy=Advice(pattern.problem.remedy),
            is_final=pattern.problem.is_final,
            reasons=pattern.reasons,
        )
        for pattern in log_patterns()
    )
    return (*load_table("failing_logs"), *of_platforms, *load_table("failing_logs_general"))


def report_log_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report the problems in the logs of failing containers."""
    for pod in snapshot.of("Pod") if snapshot.logs else ():
        for container in pod.all_statuses:
            lines = read_log(snapshot, pod, container.name)
            if lines and _is_failing(snapshot, pod, container):
                yield from _report_failing_log(snapshot, pod, container)


def _report_failing_log(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> Iterator[Finding]:
    tries = _count_failures(snapshot, pod, container)
    known = _find_log_pattern(read_log(snapshot, pod, container.name)) if tries else None
    if known is None or _needs_failing_neighbour(pod, container.name, known[1].string):
        return
    finding = _log_finding(snapshot, pod, container, *known)
    # these problems end when the other side is available, so they are normal until a few attempts have failed
    may_pass = finding.code == "VLT-NET" or is_wait(finding.code)
    is_passing = may_pass and (tries < TRIES or _is_target_replaced(snapshot, finding))
    yield finding.model_copy(update={"severity": "info"}) if is_passing else finding


def _needs_failing_neighbour(pod: Pod, container: str, line: str) -> bool:
    """Whether a line is about a connection within the pod, and another container fails too. That one is reported."""
    neighbours = (entry for entry in pod.all_statuses if entry.name != container and not entry.is_ready)
    has_failing_neighbour = any(has_failed_last_run(entry) and count_failures(entry) >= TRIES for entry in neighbours)
    return has_failing_neighbour and states_failed_local_connection(line)


def _is_target_replaced(snapshot: ClusterSnapshot, finding: Finding) -> bool:
    services = (blamed.split("/") for blamed in finding.blames if blamed.startswith("Service/"))
    return any(is_rolling_out(snapshot, namespace, name) for _, namespace, name in services)


def _count_failures(snapshot: ClusterSnapshot, pod: Pod, entry: ContainerStatus) -> int:
    """The number of failures. 0 if the Job has succeeded since, and the maximum if it has failed permanently."""
    tries = count_failures(entry)
    job = snapshot.find("Job", pod.namespace, pod.owner.name) if pod.owner.kind == "Job" else None
    if job is None:
        # a program may retry without exiting. The cluster's own programs wait for no deployment
        running_for = age(snapshot, entry.running.started_at)
        if not tries and (running_for >= OVERDUE or not snapshot.covers(pod.namespace)):
            return TRIES
        return max(tries, 1)
    if job.condition("Complete").is_true:
        return 0
    if job.condition("Failed").is_true:
        return TRIES
    return max(tries, job.status.number("failed"), 1)


def _is_failing(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> bool:
    has_failed_before = container.last_terminated.exit_code != 0
    if container.terminated.exit_code or (pod.phase == "Failed" and has_failed_before):
        return True
    if container.is_ready:
        return False
    if has_failed_before or has_failed_last_run(container):
        return True
    ready = pod.condition("Ready")
    is_running = pod.phase != "Failed" and "running" in container.part("state")
    return is_running and ready.is_false and age(snapshot, ready.changed_at) >= _UNREADY


def _find_log_pattern(lines: tuple[str, ...]) -> tuple[Entry, re.Match[str]] | None:
    troubled_lines = [line for line in without_survived_problems(lines) if not is_calm(line)]
    text = "\n".join(troubled_lines)  # one search instead of one for each line
    for entry, _ in match_entries(list_log_entries(), text):
        if not entry.has_context(lines):
            continue
        for line in reversed(troubled_lines):
            match = entry.search(line)
            if match and (is_failed_connection(entry.code) or not _is_survived_warning(line, troubled_lines)):
                return entry, match
    return None


def _is_survived_warning(line: str, lines: list[str]) -> bool:
    """Whether a line is a warning, and the program has ended with another error after it."""
    if read_level(line) != WARNING:
        return False
    later_errors = [later for later in lines[lines.index(line) + 1 :] if read_level(later) < WARNING]
    return any(not is_wrapper(error) for error in later_errors)


_PERMISSION = LazyRegex(r"serviceaccount:\S+ cannot (?P<verb>\w+) resource \"(?P<resource>[\w./-]+)\"")
#: Vault's client logs a failed request above the response, which has at most this number of lines [vault: api/response.go]
_VAULT_REQUEST = LazyRegex(r"\bURL: ([A-Z]+ https?://(?!\S*@)[\w.:/-]+)")
_RESPONSE_LINES = 5
#: an address with its port, and not the place of a line of code
_ADDRESS = LazyRegex(r"\b(?:[\w-]+\.)+(?!go:|java:|rs:)[\w-]+:\d{2,5}\b")


def _log_finding(
    snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus, entry: Entry, match: re.Match[str]
) -> Finding:
    line = match.string
    target = _find_target(entry, match)
    described = match.groupdict().get("file") or target
    problem = f"Container {container.name}: {entry.cause}" + (f" ({described})." if described else ".")
    quotation, details = _quote_log(read_log(snapshot, pod, container.name), match)
    # kubectl rejects --previous for a container's first run
    arguments = f"logs {pod.name} -c {container.name}" + (" --previous" if container.flag("lastState") else "")
    remedy, repair = advise_on_full_disk(snapshot, pod) if entry.code == "PVC-FULL" else Remedy(entry.remedy)
    evidence = [line]
    rejection = find_rejection(snapshot, pod, entry)
    if rejection:
        quotation = quote(rejection.cause)
        details = f"The log of {rejection.places[0]} gives the reason: {quotation}"
        remedy = rejection.remedy or NO_REMEDY + f" Check the other entries in the log of {rejection.places[0]}."
        evidence += rejection.evidence
    finding = locate(snapshot, "Pod", pod).report(
        entry.code,
        problem,
        remedy,
        command=repair or kubectl(pod.namespace, arguments),
        evidence=evidence,
        terminal=entry.is_final,
        blames=_blamed_objects(snapshot, pod, entry.code, target),
        facts=Facts(quotation=quotation or quote(extract_message(line)), problem=problem),
    )
    return extend_cause(finding, details) if details else finding


def _quote_log(lines: tuple[str, ...], match: re.Match[str]) -> tuple[str, str]:
    """The quotation for a known line, and the sentences that present it and the failed request. Both may be empty."""
    position = lines.index(match.string)
    # a script's last message follows the error of the command that has failed
    quotation = quote_details(match, lines[position + 1 :] or tuple(filter(is_error, lines[:position][-_NEARBY:])))
    sentences = []
    requests = _VAULT_REQUEST.findall("\n".join(lines[:position][-_RESPONSE_LINES:]))
    if requests:
        sentences.append(f"The request was {requests[-1]}.")
    if quotation:
        sentences.append(f"Its log shows: {quotation}")
    return quotation, " ".join(sentences)


def _find_target(entry: Entry, match: re.Match[str]) -> str | None:
    """The host, port or right that a line is about."""
    groups = match.groupdict()
    permission = _PERMISSION.search(match.string)
    if permission:
        groups["other"] = f"{permission['verb']} {permission['resource']}"
    target = groups.get("host") or groups.get("address") or groups.get("port") or groups.get("other")
    if target is None and entry.code == "CERT-UNKNOWN" and (address := _ADDRESS.search(match.string)):
        return address[0]
    return target


def _blamed_objects(snapshot: ClusterSnapshot, pod: Pod, code: str, target: str | None) -> Iterator[str]:
    """The objects behind the target in a log: a Vault, a host of the ledger, a Service of the cluster."""
    if code.startswith("VLT-"):
        yield from (f"Vault//{vault.address}" for vault in snapshot.vaults if pod.namespace in vault.namespaces)
    if is_failed_connection(code):
        yield from (f"NetworkPolicy/{pod.namespace}/{name}" for name in list_policies_blocking_dns(snapshot, pod))
    if target and code not in {"CERT-ADDRESS", "POD-RBAC"}:
        yield from list_objects_behind(snapshot, pod, target.partition(":")[0])


def list_objects_behind(snapshot: ClusterSnapshot, pod: Pod, host: str) -> Iterator[str]:
    """Yield the keys of a host that a pod names, and of the Service to which it leads."""
    yield f"Host//{host}"
    parts = strip_service_suffix(host).split(".")
    service_namespace = parts[1] if len(parts) == 2 else pod.namespace
    if len(parts) <= 2 and snapshot.find("Service", service_namespace, parts[0]) is not None:
        yield f"Service/{service_namespace}/{parts[0]}"
    # a host name whose second part is an organization's namespace leads to a Service there, with any domain
    if len(parts) > 2 and snapshot.find("Namespace", None, parts[1]) and snapshot.find("Service", parts[1], parts[0]):
        yield f"Service/{parts[1]}/{parts[0]}"
