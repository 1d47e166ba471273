"""Problems that are only visible in logs. Their patterns are in knowledge/failing_logs*.toml and in the platforms.

Only logs of failing containers are read: those that ended with an error and are not ready, and those that have been
running without being ready for a while, because Bevel's scripts loop. The first matching entry of the table counts,
once per container.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, Advice
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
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
from bevel_tui.diagnosis.messages.main_error import LOG_SHOWS, quote_details
from bevel_tui.diagnosis.messages.rejection_reasons import find_rejection
from bevel_tui.diagnosis.object_fields import age, containers, quote
from bevel_tui.diagnosis.relations.rollouts import WAITS, is_rolling_out
from bevel_tui.diagnosis.rules.failing_containers import TRIES, count_failures, has_failed_last_run
from bevel_tui.diagnosis.rules.network_policies import list_policies_blocking_dns
from bevel_tui.diagnosis.rules.stalled_containers import OVERDUE
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk, build_resize_arguments
from bevel_tui.platforms.registry import log_patterns
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import Object, find_condition, find_owner, get_name, get_namespace, get_status
from bevel_tui.records.snapshot import ClusterSnapshot

#: seconds for which a container must have been running without being ready before its log is evaluated
_UNREADY = 60.0
#: number of lines above a match that may explain it
_NEARBY = 3
#: problems that end when the other side is available; normal until a few attempts have failed
PASSING = WAITS | {"VLT-NET"}
#: problems that a network policy can cause
CONNECTIONS = PASSING | {"POD-EGRESS"}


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
    if not snapshot.logs:
        return
    for pod in snapshot.of("Pod"):
        for container, entry in containers(pod):
            lines = snapshot.logs.get(f"{get_namespace(pod)}/{get_name(pod)}/{container}")
            if not lines or not _is_failing(snapshot, pod, entry):
                continue
            tries = _count_failures(snapshot, pod, entry)
            pattern_match = _find_log_pattern(lines) if tries else None
            if pattern_match is not None and not _needs_failing_neighbour(pod, container, pattern_match[1].string):
                finding = _log_finding(snapshot, pod, container, lines, *pattern_match)
                passing = finding.code in PASSING and (tries < TRIES or _is_target_replaced(snapshot, finding))
                yield finding.model_copy(update={"severity": "info"}) if passing else finding


def _needs_failing_neighbour(pod: Object, container: str, line: str) -> bool:
    """Whether a line is about a connection within the pod, and another container fails too. That one is reported."""
    neighbours = (entry for each, entry in containers(pod) if each != container and not entry.get("ready"))
    has_failing_neighbour = any(has_failed_last_run(entry) and count_failures(entry) >= TRIES for entry in neighbours)
    return has_failing_neighbour and states_failed_local_connection(line)


def _is_target_replaced(snapshot: ClusterSnapshot, finding: Finding) -> bool:
    """Whether the component that could not be reached is being replaced."""
    services = (blamed.split("/") for blamed in finding.blames if blamed.startswith("Service/"))
    return any(
        is_rolling_out(snapshot, service_namespace, service_name) for _, service_namespace, service_name in services
    )


def _count_failures(snapshot: ClusterSnapshot, pod: Object, entry: Mapping[str, Any]) -> int:
    """The number of failures. 0 if the Job has succeeded since, and the maximum if it has failed permanently."""
    tries = count_failures(entry)
    above = find_owner(pod)
    job = snapshot.find("Job", get_namespace(pod), above[1]) if above and above[0] == "Job" else None
    if job is None:
        # a program may retry without exiting. The cluster's own programs wait for no deployment
        running_for = age(snapshot, ((entry.get("state") or {}).get("running") or {}).get("startedAt"))
        if not tries and (running_for >= OVERDUE or not snapshot.covers(get_namespace(pod))):
            return TRIES
        return max(tries, 1)
    if (find_condition(job, "Complete") or {}).get("status") == "True":
        return 0
    if (find_condition(job, "Failed") or {}).get("status") == "True":
        return TRIES
    return max(tries, int(get_status(job).get("failed") or 0), 1)


def _is_failing(snapshot: ClusterSnapshot, pod: Object, entry: Mapping[str, Any]) -> bool:
    state = entry.get("state") or {}
    last = (entry.get("lastState") or {}).get("terminated") or {}
    if (state.get("terminated") or {}).get("exitCode") or (has_failed_last_run(entry) and not entry.get("ready")):
        return True
    if last.get("exitCode") and not entry.get("ready"):
        return True
    if get_status(pod).get("phase") == "Failed":
        return bool(last.get("exitCode"))
    if "running" not in state or entry.get("ready"):
        return False
    ready = find_condition(pod, "Ready") or {}
    return ready.get("status") == "False" and age(snapshot, ready.get("lastTransitionTime")) >= _UNREADY


def _find_log_pattern(lines: tuple[str, ...]) -> tuple[Entry, re.Match[str]] | None:
    troubled_lines = [line for line in without_survived_problems(lines) if not is_calm(line)]
    text = "\n".join(troubled_lines)  # one search instead of one for each line
    for log_pattern, _ in match_entries(list_log_entries(), text):
        if not log_pattern.has_context(lines):
            continue
        for line in reversed(troubled_lines):
            match = log_pattern.search(line)
            if match is not None and (
                log_pattern.code in CONNECTIONS or not _is_survived_warning(line, troubled_lines)
            ):
                return log_pattern, match
    return None


def _is_survived_warning(line: str, lines: list[str]) -> bool:
    """Whether a line is a warning, and the program has ended with another error after it."""
    if read_level(line) != WARNING:
        return False
    later_errors = [later for later in lines[lines.index(line) + 1 :] if read_level(later) < WARNING]
    return any(not is_wrapper(error) for error in later_errors)


_PERMISSION = re.compile(r"serviceaccount:\S+ cannot (?P<verb>\w+) resource \"(?P<resource>[\w./-]+)\"")
#: Vault's client logs a failed request above the response, which has at most this number of lines [vault: api/response.go]
_VAULT_REQUEST, _RESPONSE_LINES = re.compile(r"\bURL: ([A-Z]+ https?://(?!\S*@)[\w.:/-]+)"), 5
#: an address with its port, and not the place of a line of code
_ADDRESS = re.compile(r"\b(?:[\w-]+\.)+(?!go:|java:|rs:)[\w-]+:\d{2,5}\b")


def _log_finding(
    snapshot: ClusterSnapshot,
    pod: Object,
    container: str,
    lines: tuple[str, ...],
    log_pattern: Entry,
    match: re.Match[str],
) -> Finding:
    line = match.string
    position = lines.index(line)
    # a script's last message follows the error of the command that has failed
    other_lines = lines[position + 1 :] or tuple(filter(is_error, lines[:position][-_NEARBY:]))
    quotation = quote_details(match, other_lines)
    details = f"{LOG_SHOWS}{quotation}" if quotation else ""
    if requests := _VAULT_REQUEST.findall("\n".join(lines[:position][-_RESPONSE_LINES:])):
        details = f" The request was {requests[-1]}.{details}"
    pod_namespace = get_namespace(pod)
    groups = match.groupdict()
    if permission := _PERMISSION.search(line):
        groups["other"] = f"{permission['verb']} {permission['resource']}"
    target = groups.get("host") or groups.get("address") or groups.get("port") or groups.get("other")
    if target is None and log_pattern.code == "CERT-UNKNOWN" and (address := _ADDRESS.search(line)):
        target = address[0]
    larger = build_resize_arguments(snapshot, pod) if log_pattern.code == "PVC-FULL" else ""
    # kubectl rejects --previous for a container's first run
    previous = " --previous" if dict(containers(pod))[container].get("lastState") else ""
    remedy = advise_on_full_disk(pod) if log_pattern.code == "PVC-FULL" else log_pattern.remedy
    evidence: tuple[str, ...] = (line,)
    if rejection := find_rejection(snapshot, pod, log_pattern):
        quotation = quote(rejection.cause)
        details = f" The log of {rejection.places[0]} gives the reason: {quotation}"
        remedy = rejection.remedy or NO_REMEDY + f" Check the other entries in the log of {rejection.places[0]}."
        evidence = (line, *rejection.evidence)
    described = groups.get("file") or target
    problem = f"Container {container}: {log_pattern.cause}" + (f" ({described})." if described else ".")
    return make_finding(
        log_pattern.code,
        snapshot,
        "Pod",
        pod,
        problem + details,
        remedy,
        command=kubectl(pod_namespace, larger or f"logs {get_name(pod)} -c {container}{previous}"),
        evidence=evidence,
        terminal=log_pattern.is_final,
        blames=_blamed_objects(snapshot, pod, log_pattern.code, target),
        facts=Facts(
            quotation=quotation or quote(extract_message(line)),
            problem=problem,
            details=(details.strip(),) if details else (),
        ),
    )


def _blamed_objects(snapshot: ClusterSnapshot, pod: Object, code: str, target: str | None) -> Iterator[str]:
    """The objects behind the target in a log: a Vault, a host of the ledger, a Service of the cluster."""
    if code.startswith("VLT-"):
        for vault in snapshot.vaults:
            if get_namespace(pod) in vault.namespaces:
                yield f"Vault//{vault.address}"
    if code in CONNECTIONS:
        yield from (
            f"NetworkPolicy/{get_namespace(pod)}/{policy_name}"
            for policy_name in list_policies_blocking_dns(snapshot, pod)
        )
    if not target or code in {"CERT-ADDRESS", "POD-RBAC"}:
        return
    yield from list_objects_behind(snapshot, pod, target.partition(":")[0])


def list_objects_behind(snapshot: ClusterSnapshot, pod: Object, host: str) -> Iterator[str]:
    """Yield the keys of a host that a pod names, and of the Service to which it leads."""
    yield f"Host//{host}"
    parts = host.removesuffix(".cluster.local").removesuffix(".svc").split(".")
    service_namespace = parts[1] if len(parts) == 2 else get_namespace(pod)
    if len(parts) <= 2 and snapshot.find("Service", service_namespace, parts[0]) is not None:
        yield f"Service/{service_namespace}/{parts[0]}"
    # a host name whose second part is an organization's namespace leads to a Service there, with any domain
    for space in snapshot.of("Namespace"):
        if (
            len(parts) > 2
            and get_name(space) in parts[1:2]
            and snapshot.find("Service", get_name(space), parts[0]) is not None
        ):
            yield f"Service/{get_name(space)}/{parts[0]}"
