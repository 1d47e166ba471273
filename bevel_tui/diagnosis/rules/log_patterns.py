"""Detect problems that are visible only in logs, using the patterns in knowledge/failing_logs*.toml and the platforms.

Only the logs of failing containers are searched. A container is failing if it exited with an error and is not ready, or
if it has been running for a while without becoming ready, because Bevel's scripts retry in a loop. Each container gets
at most one finding, from the first entry that matches.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import cache

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import (
    WARNING,
    extract_message,
    is_below_warning,
    is_error,
    is_wrapper,
    read_level,
    without_survived_problems,
)
from bevel_tui.diagnosis.messages.failed_connections import states_failed_local_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import quote_details
from bevel_tui.diagnosis.messages.rejection_reasons import find_rejection
from bevel_tui.diagnosis.object_fields import age, find_service, quote, read_log
from bevel_tui.diagnosis.relations.rollouts import is_rolling_out, is_transient_connection_code
from bevel_tui.diagnosis.rules.failing_containers import TRIES, count_failures, has_failed_last_run
from bevel_tui.diagnosis.rules.network_policies import list_policies_blocking_dns
from bevel_tui.diagnosis.rules.stalled_containers import OVERDUE
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, Facts, FindingDraft
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: how long a container must be running but not ready before its log is evaluated
_UNREADY_SECONDS = 60.0
#: how many lines before a match are searched for an explanation
_CONTEXT_LINES = 3


def is_failed_connection(code: str) -> bool:
    """Return whether a finding code describes a failed connection, which a network policy could cause."""
    return code in list_codes("egress") or is_transient_connection_code(code)


@cache
def list_log_entries() -> tuple[Entry, ...]:
    """Return all entries for the logs of failing containers, including the platforms' entries, in order of precedence."""
    platform_entries = (
        Entry(
            id=pattern.problem.code.lower(),
            source="",
            example="",
            match=(pattern.pattern.pattern,),
            code=pattern.problem.code,
            cause=pattern.problem.cause,
            remedy=Remedy(pattern.problem.remedy),
            is_final=pattern.problem.is_final,
            reasons=pattern.reasons,
        )
        for pattern in log_patterns()
    )
    return (*load_table("failing_logs"), *platform_entries, *load_table("failing_logs_general"))


@cluster_rule
def report_log_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report known problems in the logs of failing containers."""
    for pod in snapshot.of("Pod") if snapshot.logs else ():
        for container in pod.all_statuses:
            lines = read_log(snapshot, pod, container.name)
            if lines and _is_failing(snapshot, pod, container):
                yield from _report_failing_log(snapshot, pod, container)


def _report_failing_log(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> Iterator[FindingDraft]:
    tries = _count_failures(snapshot, pod, container)
    known = _find_log_pattern(read_log(snapshot, pod, container.name)) if tries else None
    if known is None or _is_caused_by_other_container(pod, container.name, known[1].string):
        return
    finding = _report_log_match(snapshot, pod, container, *known)
    # these problems resolve once the server is available, so the first few failed attempts are normal
    may_be_transient = finding.code == "VLT-NET" or is_transient_connection_code(finding.code)
    is_transient = may_be_transient and (tries < TRIES or _is_target_replaced(snapshot, finding))
    yield replace(finding, severity="info") if is_transient else finding


def _is_caused_by_other_container(pod: Pod, container: str, line: str) -> bool:
    """Return whether a log line reports a failed connection within the pod while another container is also failing.

    In that case, the other container is reported instead.
    """
    neighbours = (entry for entry in pod.all_statuses if entry.name != container and not entry.is_ready)
    has_failing_neighbour = any(has_failed_last_run(entry) and count_failures(entry) >= TRIES for entry in neighbours)
    return has_failing_neighbour and states_failed_local_connection(line)


def _is_target_replaced(snapshot: ClusterSnapshot, finding: FindingDraft) -> bool:
    services = (blamed.split("/") for blamed in finding.blames if blamed.startswith("Service/"))
    return any(is_rolling_out(snapshot, namespace, name) for _, namespace, name in services)


def _count_failures(snapshot: ClusterSnapshot, pod: Pod, entry: ContainerStatus) -> int:
    """Return how many times a container has failed.

    If the container belongs to a Job, return 0 once the Job has succeeded, and `TRIES` once it has failed permanently.
    """
    tries = count_failures(entry)
    job = snapshot.find("Job", pod.namespace, pod.owner.name) if pod.owner.kind == "Job" else None
    if job is None:
        # a process may retry without exiting. Cluster components never need to wait for a deployment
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
    return is_running and ready.is_false and age(snapshot, ready.changed_at) >= _UNREADY_SECONDS


def _find_log_pattern(lines: tuple[str, ...]) -> tuple[Entry, re.Match[str]] | None:
    problem_lines = [line for line in without_survived_problems(lines) if not is_below_warning(line)]
    text = "\n".join(problem_lines)  # search the whole text once instead of searching each line
    for entry, _ in match_entries(list_log_entries(), text):
        if not entry.has_context(lines):
            continue
        for line in reversed(problem_lines):
            match = entry.search(line)
            if match and (is_failed_connection(entry.code) or not _is_non_fatal_warning(line, problem_lines)):
                return entry, match
    return None


def _is_non_fatal_warning(line: str, lines: list[str]) -> bool:
    """Return whether a line is only a warning, and the process later failed with a different error."""
    if read_level(line) != WARNING:
        return False
    later_errors = [later for later in lines[lines.index(line) + 1 :] if read_level(later) < WARNING]
    return any(not is_wrapper(error) for error in later_errors)


_PERMISSION = LazyRegex(r"serviceaccount:\S+ cannot (?P<verb>\w+) resource \"(?P<resource>[\w./-]+)\"")
#: Vault's client logs a failed request just before the response, which is at most `_RESPONSE_LINES` long [vault:
#: api/response.go]
_VAULT_REQUEST = LazyRegex(r"\bURL: ([A-Z]+ https?://(?!\S*@)[\w.:/-]+)")
_RESPONSE_LINES = 5
#: a host and port, but not a source location such as main.go:42
_ADDRESS = LazyRegex(r"\b(?:[\w-]+\.)+(?!go:|java:|rs:)[\w-]+:\d{2,5}\b")


def _report_log_match(
    snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus, entry: Entry, match: re.Match[str]
) -> FindingDraft:
    line = match.string
    target = _find_target(entry, match)
    described = match.groupdict().get("file") or target
    meaning = entry.cause + (f" ({described})." if described else ".")
    problem = f"Container {container.name}: {meaning}"
    quotation, details = _quote_log(read_log(snapshot, pod, container.name), match)
    # kubectl rejects --previous during a container's first run
    arguments = f"logs {pod.name} -c {container.name}" + (" --previous" if container.flag("lastState") else "")
    remedy = advise_on_full_disk(snapshot, pod) if entry.code == "PVC-FULL" else entry.remedy
    evidence = [line]
    rejection = find_rejection(snapshot, pod, entry)
    if rejection:
        quotation = quote(rejection.cause)
        details = f"The log of {rejection.places[0]} gives the reason: {quotation}"
        remedy = Remedy(rejection.remedy) or find_remedy(rejection.cause)
        remedy = remedy or NO_REMEDY + f" Check the other entries in the log of {rejection.places[0]}."
        evidence += rejection.evidence
    finding = locate(snapshot, "Pod", pod).report(
        entry.code,
        problem,
        remedy,
        command=remedy.command or kubectl(pod.namespace, arguments),
        evidence=evidence,
        terminal=entry.is_final,
        blames=_list_blamed_objects(snapshot, pod, entry.code, target),
        facts=Facts(quotation=quotation or quote(extract_message(line)), problem=problem, log_meaning=meaning),
    )
    return finding.add(Clue(details))


def _quote_log(lines: tuple[str, ...], match: re.Match[str]) -> tuple[str, str]:
    """Return the log excerpt for a matched line, and the sentences that quote it along with any failed Vault request.

    Either can be empty.
    """
    position = lines.index(match.string)
    # a script prints its final message after the error from the command that failed
    quotation = quote_details(
        match, lines[position + 1 :] or tuple(filter(is_error, lines[:position][-_CONTEXT_LINES:]))
    )
    sentences = []
    requests = _VAULT_REQUEST.findall("\n".join(lines[:position][-_RESPONSE_LINES:]))
    if requests:
        sentences.append(f"The request was {requests[-1]}.")
    if quotation:
        sentences.append(f"Its log shows: {quotation}")
    return quotation, " ".join(sentences)


def _find_target(entry: Entry, match: re.Match[str]) -> str | None:
    """Return the host, port or permission that a log line refers to."""
    groups = match.groupdict()
    permission = _PERMISSION.search(match.string)
    if permission:
        groups["other"] = f"{permission['verb']} {permission['resource']}"
    target = groups.get("host") or groups.get("address") or groups.get("port") or groups.get("other")
    if target is None and entry.code == "CERT-UNKNOWN":
        address = _ADDRESS.search(match.string)
        if address:
            return address[0]
    return target


def _list_blamed_objects(snapshot: ClusterSnapshot, pod: Pod, code: str, target: str | None) -> Iterator[str]:
    """Yield the keys of the objects that may have caused a logged error: Vaults, network policies, hosts and Services."""
    if code.startswith("VLT-"):
        yield from (f"Vault//{vault.address}" for vault in snapshot.vaults if pod.namespace in vault.namespaces)
    if is_failed_connection(code):
        yield from (f"NetworkPolicy/{pod.namespace}/{name}" for name in list_policies_blocking_dns(snapshot, pod))
    if target and code not in {"CERT-ADDRESS", "POD-RBAC"}:
        yield from list_objects_behind(snapshot, pod, target.partition(":")[0])


def list_objects_behind(snapshot: ClusterSnapshot, pod: Pod, host: str) -> Iterator[str]:
    """Yield the key of a host that a pod connects to, followed by the key of the Service behind it, if any."""
    yield f"Host//{host}"
    service = find_service(snapshot, host, pod.namespace)
    if service is not None:
        yield f"Service/{service.namespace}/{service.name}"
