"""Problems in the logs of running and ready ledger nodes that no field of the API shows: a missing leader, a full
disk, or peers with other certificates or another genesis.

Only lines of the last minutes are read (`operations.watch.container_logs`), so that the problems are current. A problem is
ignored if a later line shows that it has ended.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.knowledge.advice import INSTRUCTION, UNKNOWN, has_advice, list_placeholders
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.logs.access_logs import FAILED_REQUEST, explain_response_flags
from bevel_tui.diagnosis.logs.log_lines import (
    CALM,
    QUOTED,
    extract_message,
    find_age,
    is_complaint,
    is_ended_warning,
    is_single_warning,
    read_level,
    shorten_line,
    split_count,
)
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.log_topics import is_about_other_namespace
from bevel_tui.diagnosis.messages.main_error import (
    LOG_SHOWS,
    describe_other_errors,
    describe_single_warnings,
    find_main_error,
    quote_details,
)
from bevel_tui.diagnosis.object_fields import age, containers, find_service_pods, quote
from bevel_tui.diagnosis.relations.rollouts import SETTLED, is_newly_ready, is_starting
from bevel_tui.diagnosis.rules.log_patterns import list_objects_behind
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk, build_resize_arguments
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import Object, get_name, get_namespace, has_ready_condition
from bevel_tui.records.snapshot import ClusterSnapshot

#: substrate: client/informant/src/display.rs
_FINAL = re.compile(r"best: #(?P<best>\d+) .*finali[sz]ed #(?P<final>\d+)")
#: minimum number of blocks that are not finalized yet, and of blocks created between the two lines, for a finding
_AHEAD, _MADE = 20, 5

#: times, addresses, hashes and large numbers. Status codes and small counts can decide whether a pattern matches
_VARYING = re.compile(r"\d[\da-f.:-]{3,}")

#: age in seconds of the oldest lines that are read
RECENT = 300
#: controller-runtime's error for an object that its cache lacks, also inside a quoted text
_NOT_FOUND = re.compile(r'\b(?P<kind>[A-Z]\w{1,60}) \\?"(?P<name>[\w.-]{1,253})\\?" not found')
_SERVICE_LOOKUP = re.compile(
    r"dial tcp: lookup (?P<service>[\w-]+)\.(?P<namespace>[\w-]+)(?:\.svc\S*)?(?: on \S+)?: no such host"
)


def select_known_lines(lines: Iterable[str], limit: int = 20) -> tuple[str, ...]:
    """The last lines that match this table. Only these are kept from the log of a working component. For the progress
    of a chain, the first and the last line are sufficient."""
    lines = tuple(map(shorten_line, lines))
    progress = [line for line in lines if _FINAL.search(line)]
    entries = load_table("running_logs")
    shapes = [_VARYING.sub("", line) for line in lines]
    # a busy node repeats a few messages, so only the last line of each is searched
    last_numbers = {shape: number for number, shape in enumerate(shapes)}
    known_shapes = {shape for shape, last in last_numbers.items() if any(e.search(lines[last]) for e in entries)}
    # its many successes would displace its problems
    numbers = sorted(last_numbers.values())
    last_ends = {entry.id: number for number in numbers for entry in entries if entry.is_ended_by(lines[number])}
    ends = set(last_ends.values())
    judged = [line for number, line in enumerate(lines) if number in ends or shapes[number] in known_shapes][-limit:]
    return (*dict.fromkeys(progress[:1] + progress[-1:]), *judged)


def report_running_logs(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report the problems in the logs of pods that are ready."""
    shared: dict[tuple[str, str | None], tuple[Entry, Object, str, list[str], tuple[str, ...]]] = {}
    for pod in snapshot.of("Pod") if snapshot.logs else ():
        if not has_ready_condition(pod) or pod["metadata"].get("deletionTimestamp"):
            continue
        complaints: dict[str, list[str]] = {}
        for container, _ in containers(pod):
            lines = snapshot.logs.get(f"{get_namespace(pod)}/{get_name(pod)}/{container}", ())
            lines = tuple(line for line in lines if not _is_unrelated(snapshot, line))
            log_pattern, line = _find_running_pattern(lines)
            if log_pattern is None:
                if container_complaints := _list_lasting_complaints(lines, snapshot.now):
                    complaints[container] = container_complaints
                continue
            if log_pattern.is_shared:
                shared_problem = shared.setdefault(
                    (log_pattern.code, get_namespace(pod)), (log_pattern, pod, line, [], lines)
                )
                shared_problem[3].append(get_name(pod))
            else:
                yield _log_finding(snapshot, pod, log_pattern, line, lines, f"Container {container} is running, but ")
        if complaints:
            yield _report_complaints(snapshot, pod, complaints)
    for log_pattern, pod, line, names, lines in shared.values():
        yield _log_finding(snapshot, pod, log_pattern, line, lines, f"{', '.join(names[:4])}: ")


def _list_lasting_complaints(lines: tuple[str, ...], now: float) -> list[str]:
    """The complaints in a log. Warnings that have ended, entries of an access log, and connections that have failed only once, count
    if there is nothing else. A complaint that was not repeated counts unless a repeated one is as grave."""
    complaints = list(filter(is_complaint, lines))
    complaints = [line for line in complaints if not is_ended_warning(line, now)] or complaints
    complaints = [line for line in complaints if not FAILED_REQUEST.search(line)] or complaints
    repeated = [line for line in complaints if split_count(line)[1] > 1]
    complaints = [line for line in complaints if line in repeated or not states_failed_connection(line)] or complaints
    gravest_level = min(map(read_level, repeated), default=CALM + 1)
    return [line for line in complaints if line in repeated or read_level(line) < gravest_level]


def _is_unrelated(snapshot: ClusterSnapshot, line: str) -> bool:
    # gRPC keeps trying to connect, so a lookup that no longer fails has succeeded
    has_recovered = "while dialing" in line and is_ended_warning(line, snapshot.now)
    is_past = has_recovered or _is_early_lookup(snapshot, line) or _misses_newer_object(snapshot, line)
    return is_past or is_about_other_namespace(snapshot, line)


def _misses_newer_object(snapshot: ClusterSnapshot, line: str) -> bool:
    """Whether a line says that an object is missing, and an object of that kind and name was created afterwards."""
    match = _NOT_FOUND.search(line)
    line_age = find_age(line, snapshot.now) if match else None
    if match is None or line_age is None:
        return False
    namesakes = (obj for obj in snapshot.of(match["kind"]) if get_name(obj) == match["name"])
    return any(age(snapshot, obj["metadata"].get("creationTimestamp")) < line_age for obj in namesakes)


def _is_early_lookup(snapshot: ClusterSnapshot, line: str) -> bool:
    """Whether a line is about the name of a Service whose pod was not ready yet when the line may have been written.

    A headless Service has no DNS record until then. Go looks up the name again for each connection.
    """
    match = _SERVICE_LOOKUP.search(line)
    service = snapshot.find("Service", match["namespace"], match["service"]) if match else None
    pods = find_service_pods(snapshot, service or {})
    return any(is_newly_ready(snapshot, pod, RECENT + SETTLED) or is_starting(snapshot, pod) for pod in pods)


def _report_complaints(snapshot: ClusterSnapshot, pod: Object, complaints: dict[str, list[str]]) -> Finding:
    """Report POD-LOG for the warnings and errors of a running pod, which are by container. `diagnose` only uses it as a cause."""
    container, *other_containers = sorted(complaints, key=lambda each: min(map(read_level, complaints[each])))
    message = quote(find_main_error(complaints[container]))
    others = explain_response_flags(message) or describe_other_errors(complaints[container], message)
    remedy = find_remedy(message) or UNKNOWN
    if all(map(is_single_warning, complaints[container])):  # nothing shows which of them matters
        others = describe_single_warnings(complaints[container], message)
        remedy = UNKNOWN if has_advice(remedy, INSTRUCTION) else remedy
    if other_containers:
        others = f" Container {other_containers[0]} reports: {quote(find_main_error(complaints[other_containers[0]]))}"
    quotation = f"{message.rstrip('.')}.{others}" if others else message
    return make_finding(
        "POD-LOG",
        snapshot,
        "Pod",
        pod,
        f"Container {container} in pod {get_name(pod)} is running, but reports: {quotation}",
        remedy,
        command=kubectl(get_namespace(pod), f"logs {get_name(pod)} -c {container} --tail=100"),
        evidence=complaints[container][-QUOTED:],
        facts=Facts(quotation=quotation, is_from_ready_pod=True),
    )


def _find_unfinalized_line(lines: tuple[str, ...]) -> str:
    """The last line about the progress of a chain that creates blocks but does not finalize them."""
    progress_lines = [(match, line) for line in lines if (match := _FINAL.search(line))]
    if len(progress_lines) < 2:
        return ""
    (first, _), (last, line) = progress_lines[0], progress_lines[-1]
    is_stalled = first["final"] == last["final"] and int(last["best"]) - int(first["best"]) >= _MADE
    return line if is_stalled and int(last["best"]) - int(last["final"]) >= _AHEAD else ""


def _find_running_pattern(lines: tuple[str, ...]) -> tuple[Entry | None, str]:
    if line := _find_unfinalized_line(lines):
        return load_table("finality")[0], line
    for log_pattern in load_table("running_logs") if lines else ():
        line_numbers = [number for number, line in enumerate(lines) if log_pattern.search(line)]
        over = [number for number, line in enumerate(lines) if log_pattern.is_ended_by(line)]
        if len(line_numbers) >= log_pattern.times and line_numbers[-1] > max(over, default=-1):
            return log_pattern, lines[line_numbers[-1]]
    return None, ""


def _is_about(code: str, line: str) -> bool:
    return any(entry.code == code for entry, _ in match_entries(load_table("running_logs"), line))


def _log_finding(
    snapshot: ClusterSnapshot, pod: Object, log_pattern: Entry, line: str, lines: tuple[str, ...], introduction: str
) -> Finding:
    match = log_pattern.search(line)
    parts = {key: value for key, value in (match.groupdict() if match else {}).items() if value}
    host = parts.get("host") or parts.get("other") or ""
    larger = build_resize_arguments(snapshot, pod) if log_pattern.code == "PVC-FULL" else ""
    placeholders = {"ns": get_namespace(pod) or "default", "pod": get_name(pod), "names": "", **parts, "host": host}
    remedy = advise_on_full_disk(pod) if log_pattern.code == "PVC-FULL" else log_pattern.remedy.fill(**placeholders)
    quotation = quote_details(match, lines) if match else ""
    if log_pattern.is_shared:  # the loss of a leader is the symptom of any other known problem
        other_pattern, _ = _find_running_pattern(tuple(each for each in lines if not _is_about(log_pattern.code, each)))
        if other_pattern is not None and not list_placeholders(other_pattern.remedy):
            remedy = other_pattern.remedy
    if log_pattern.code == "LEDGER-FINAL":  # the counters only show the symptom
        quotation = quote(find_main_error(list(filter(is_complaint, lines))))
        if quotation:
            remedy = find_remedy(quotation) or UNKNOWN
    if larger:
        command = kubectl(placeholders["ns"], larger)
    elif log_pattern.command:
        command = kubectl(None, log_pattern.command.format(**placeholders))
    else:
        command = kubectl(placeholders["ns"], f"logs {get_name(pod)} --tail=100")
    blames = [f"Host//{host}"] if host else []
    if host and log_pattern.code == "POD-RESOLVE":  # a headless Service without endpoints has no record
        blames = list(list_objects_behind(snapshot, pod, host))
    problem = f"{introduction}{log_pattern.cause.format(**placeholders)}."
    return make_finding(
        log_pattern.code,
        snapshot,
        "Pod",
        pod,
        f"{problem}{LOG_SHOWS}{quotation}" if quotation else problem,
        remedy,
        command=command,
        evidence=(line,),
        blames=blames,
        severity=log_pattern.severity,
        facts=Facts(
            quotation=quotation or quote(extract_message(line)),
            problem=problem,
            details=(f"{LOG_SHOWS}{quotation}".strip(),) if quotation else (),
            is_from_ready_pod=True,
        ),
    )
