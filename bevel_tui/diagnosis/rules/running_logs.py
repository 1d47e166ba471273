"""Detect problems in the logs of ready ledger nodes that the Kubernetes API does not show.

Examples are a missing leader, a full disk, and peers with mismatched certificates or a different genesis block. Only
the last few minutes of each log are read (see `operations.watch.container_logs`), and `causes.outdated_log_lines`
removes the lines that have expired. A problem is also ignored if a later line shows that it has been resolved.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate
from bevel_tui.diagnosis.indexes import cache_in_snapshot
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import FAILED_REQUEST, explain_response_flags
from bevel_tui.diagnosis.logs.log_lines import (
    NO_LEVEL,
    QUOTED,
    extract_message,
    find_age,
    is_ended_warning,
    is_problem_line,
    is_single_warning,
    read_level,
    shorten_line,
    split_count,
)
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.log_topics import is_about_other_namespace
from bevel_tui.diagnosis.messages.main_error import (
    describe_other_errors,
    describe_single_warnings,
    find_main_error,
    quote_details,
)
from bevel_tui.diagnosis.object_fields import age, find_service_pods, quote, read_log, read_logs
from bevel_tui.diagnosis.relations.rollouts import SETTLED, is_newly_ready, is_starting
from bevel_tui.diagnosis.rules.failing_containers import has_failed_last_run
from bevel_tui.diagnosis.rules.log_patterns import list_objects_behind
from bevel_tui.diagnosis.rules.storage import advise_on_full_disk
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, Facts, FindingDraft, end_sentence
from bevel_tui.records.objects import Pod
from bevel_tui.records.remedy import Remedy, list_placeholders
from bevel_tui.records.snapshot import ClusterSnapshot

#: substrate: client/informant/src/display.rs
_FINAL = LazyRegex(r"best: #(?P<best>\d+) .*finali[sz]ed #(?P<final>\d+)")
#: thresholds for a finding: the number of unfinalized blocks, and the number of blocks produced between the two lines
_MIN_UNFINALIZED_BLOCKS = 20
_MIN_NEW_BLOCKS = 5

#: timestamps, addresses, hashes and large numbers. Status codes and small counts are kept, because patterns can depend
#: on them
_VARYING = LazyRegex(r"\d[\da-f.:-]{3,}")

#: A recognized line already states the cause, so the surrounding errors get little space.
_MAX_DETAIL_LENGTH = 300
#: how many seconds of each log are read
RECENT = 300
#: controller-runtime's error for an object that is missing from its cache, possibly inside a quoted string
_NOT_FOUND = LazyRegex(r'\b(?P<kind>[A-Z]\w{1,60}) \\?"(?P<name>[\w.-]{1,253})\\?" not found')
_SERVICE_LOOKUP = LazyRegex(
    r"dial tcp: lookup (?P<service>[\w-]+)\.(?P<namespace>[\w-]+)(?:\.svc\S*)?(?: on \S+)?: no such host"
)


def select_known_lines(lines: Iterable[str], limit: int = 20) -> tuple[str, ...]:
    """Select the log lines that are worth keeping from a healthy component.

    These are the most recent lines that match the ``running_logs`` table, plus the first and last lines that show the
    chain's progress.
    """
    lines = tuple(map(shorten_line, lines))
    progress = [line for line in lines if "best: #" in line and _FINAL.search(line)]
    return (*dict.fromkeys(progress[:1] + progress[-1:]), *_select_matching_lines(lines)[-limit:])


def _select_matching_lines(lines: Sequence[str]) -> list[str]:
    """Return the lines that show a known problem, plus the last line that shows recovery from each problem.

    Keeping every success message would crowd out the problems.
    """
    numbers: set[int] = set()
    folded_log = "\n".join(lines).casefold()
    for entry in load_table("running_logs"):
        # looking for a string is a hundred times faster than a search that ignores case, and healthy logs end here
        if entry.has_keyword(folded_log):
            numbers.update(_find_line_numbers(entry, lines))
    return [lines[number] for number in sorted(numbers)]


def _find_line_numbers(entry: Entry, lines: Sequence[str]) -> Iterator[int]:
    """Yield the numbers of the lines that match an entry, and of the last line that ends its problem."""
    numbers_by_shape: dict[str, list[int]] = {}
    for number, line in enumerate(lines):
        if entry.has_keyword(line.casefold()):
            numbers_by_shape.setdefault(_VARYING.sub("", line), []).append(number)
    ends = []
    # a busy node repeats the same few messages, so search only the last occurrence of each
    for numbers in numbers_by_shape.values():
        last_line = lines[numbers[-1]]
        if entry.search(last_line):
            yield from numbers
        if entry.is_ended_by(last_line):
            ends.append(numbers[-1])
    if ends:
        yield max(ends)


class _KnownLine(NamedTuple):
    """A log line that matches a table entry, along with the entry and the whole log."""

    entry: Entry
    line: str
    log: tuple[str, ...]


#: a container's relevant log lines, and the known problem in them, if any
_EvaluatedLog = tuple[tuple[str, ...], _KnownLine | None]


@cluster_rule
def report_running_logs(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report known problems in the logs of ready pods, and of running containers that share a pod with a failing one."""
    shared: dict[tuple[str, str | None], list[tuple[Pod, _KnownLine]]] = {}
    for pod, logs in _read_ready_pods(snapshot):
        for container, (_, known) in logs.items():
            if known and known.entry.is_shared:
                shared.setdefault((known.entry.code, pod.namespace), []).append((pod, known))
            elif known:
                yield _report_known_line(snapshot, pod, known, f"Container {container} is running, but ")
    for reports in shared.values():
        yield _report_known_line(snapshot, *reports[0], f"{', '.join(pod.name for pod, _ in reports[:4])}: ")
    for pod, container in _list_neighbours_of_failures(snapshot):
        _, known = _evaluate_log(snapshot, read_log(snapshot, pod, container))
        if known and not known.entry.is_shared:
            yield _report_known_line(snapshot, pod, known, f"Container {container} is running, but ")


def _list_neighbours_of_failures(snapshot: ClusterSnapshot) -> Iterator[tuple[Pod, str]]:
    """Yield ``(pod, container)`` for each running container that shares a pod with a failing one.

    A container often crashes because of another container in its pod, such as its database.
    """
    for pod in snapshot.of("Pod") if snapshot.logs else ():
        failing = [status.name for status in pod.statuses if has_failed_last_run(status) and not status.is_ready]
        if failing and not pod.is_being_deleted:
            yield from ((pod, status.name) for status in pod.statuses if status.running and status.name not in failing)


def report_unrecognized_log_errors(
    snapshot: ClusterSnapshot, past_lines: Container[tuple[str, str]]
) -> Iterator[FindingDraft]:
    """Report POD-LOG for unrecognized warnings and errors in the logs of ready pods, ignoring `past_lines`.

    `diagnose` shows this finding only if it explains another problem.
    """
    for pod, logs in _read_ready_pods(snapshot):
        complaints = {}
        for container, (log, known) in logs.items():
            new_lines = [line for line in log if (f"{pod.namespace}/{pod.name}", line) not in past_lines]
            ongoing_problems = [] if known else _list_ongoing_problems(new_lines, snapshot.now)
            if ongoing_problems:
                complaints[container] = ongoing_problems
        if complaints:
            yield _report_logged_problems(snapshot, pod, complaints)


@cache_in_snapshot
def _read_ready_pods(snapshot: ClusterSnapshot) -> list[tuple[Pod, dict[str, _EvaluatedLog]]]:
    pods = (pod for pod in snapshot.of("Pod") if snapshot.logs and pod.is_ready and not pod.is_being_deleted)
    return [
        (pod, {name: _evaluate_log(snapshot, log) for name, log in read_logs(snapshot, pod).items()}) for pod in pods
    ]


def _evaluate_log(snapshot: ClusterSnapshot, log: tuple[str, ...]) -> _EvaluatedLog:
    lines = tuple(line for line in log if not _is_unrelated(snapshot, line))
    return lines, _find_known_line(lines)


def _list_ongoing_problems(lines: list[str], now: float) -> list[str]:
    """Return the warnings and errors in a log that point to an ongoing problem.

    Warnings that have stopped, access log entries and one-off connection failures are kept only if there is nothing
    else. A line that occurred only once is kept only if it is more severe than all repeated lines.
    """
    complaints = _drop_unless_all(list(filter(is_problem_line, lines)), lambda line: is_ended_warning(line, now))
    complaints = _drop_unless_all(complaints, FAILED_REQUEST.search)
    repeated = [line for line in complaints if split_count(line)[1] > 1]
    complaints = _drop_unless_all(complaints, lambda line: line not in repeated and states_failed_connection(line))
    most_severe_level = min(map(read_level, repeated), default=NO_LEVEL + 1)
    return [line for line in complaints if line in repeated or read_level(line) < most_severe_level]


def _drop_unless_all(lines: list[str], is_minor: Callable[[str], object]) -> list[str]:
    return [line for line in lines if not is_minor(line)] or lines


def _is_unrelated(snapshot: ClusterSnapshot, line: str) -> bool:
    # gRPC keeps retrying, so a lookup that has stopped failing must have succeeded
    has_recovered = "while dialing" in line and is_ended_warning(line, snapshot.now)
    is_past = has_recovered or _is_early_lookup(snapshot, line) or _is_about_object_created_since(snapshot, line)
    return is_past or is_about_other_namespace(snapshot, line)


def _is_about_object_created_since(snapshot: ClusterSnapshot, line: str) -> bool:
    """Return whether a line reports a missing object that has been created since the line was logged."""
    match = _NOT_FOUND.search(line)
    line_age = find_age(line, snapshot.now) if match else None
    if match is None or line_age is None:
        return False
    same_name_objects = (obj for obj in snapshot.of(match["kind"]) if obj.name == match["name"])
    return any(age(snapshot, obj.created_at) < line_age for obj in same_name_objects)


def _is_early_lookup(snapshot: ClusterSnapshot, line: str) -> bool:
    """Return whether a line reports a failed lookup of a Service whose pod may not have been ready at the time.

    A headless Service has no DNS record until a pod is ready. Go programs repeat the lookup for each connection, so the
    error resolves itself.
    """
    match = _SERVICE_LOOKUP.search(line)
    service = snapshot.find("Service", match["namespace"], match["service"]) if match else None
    pods = find_service_pods(snapshot, service)
    return any(is_newly_ready(snapshot, pod, RECENT + SETTLED) or is_starting(snapshot, pod) for pod in pods)


def _report_logged_problems(snapshot: ClusterSnapshot, pod: Pod, complaints: dict[str, list[str]]) -> FindingDraft:
    container, *other_containers = sorted(complaints, key=lambda each: min(map(read_level, complaints[each])))
    message = quote(find_main_error(complaints[container]))
    others = explain_response_flags(message) or describe_other_errors(complaints[container], message)
    remedy = find_remedy(message) or UNKNOWN
    if all(map(is_single_warning, complaints[container])):  # there is no way to tell which of the warnings matters
        others = describe_single_warnings(complaints[container], message)
    if other_containers:
        others = f" Container {other_containers[0]} reports: {quote(find_main_error(complaints[other_containers[0]]))}"
    quotation = f"{end_sentence(message)}{others}" if others else message
    return locate(snapshot, "Pod", pod).report(
        "POD-LOG",
        f"Container {container} in pod {pod.name} is running, but reports: {quotation}",
        remedy,
        command=kubectl(pod.namespace, f"logs {pod.name} -c {container} --tail=100"),
        evidence=complaints[container][-QUOTED:],
        facts=Facts(quotation=quotation, is_from_ready_pod=True),
    )


def _find_unfinalized_line(lines: tuple[str, ...]) -> str:
    """Return the latest progress line if the chain is producing blocks without finalizing them, or an empty string."""
    matches = ((_FINAL.search(line), line) for line in lines)
    progress_lines = [(match, line) for match, line in matches if match]
    if len(progress_lines) < 2:
        return ""
    first, _ = progress_lines[0]
    last, line = progress_lines[-1]
    is_stalled = first["final"] == last["final"] and int(last["best"]) - int(first["best"]) >= _MIN_NEW_BLOCKS
    return line if is_stalled and int(last["best"]) - int(last["final"]) >= _MIN_UNFINALIZED_BLOCKS else ""


def _find_known_line(lines: tuple[str, ...]) -> _KnownLine | None:
    line = _find_unfinalized_line(lines)
    if line:
        return _KnownLine(load_table("finality")[0], line, lines)
    folded_log = "\n".join(lines).casefold()
    for log_pattern in load_table("running_logs") if lines else ():
        if not log_pattern.has_keyword(folded_log):
            continue
        line_numbers = [number for number, line in enumerate(lines) if log_pattern.search(line)]
        over = [number for number, line in enumerate(lines) if log_pattern.is_ended_by(line)]
        if len(line_numbers) >= log_pattern.times and line_numbers[-1] > max(over, default=-1):
            return _KnownLine(log_pattern, lines[line_numbers[-1]], lines)
    return None


def _is_about(code: str, line: str) -> bool:
    return any(entry.code == code and entry.search(line) for entry in load_table("running_logs"))


def _report_known_line(snapshot: ClusterSnapshot, pod: Pod, known: _KnownLine, introduction: str) -> FindingDraft:
    entry = known.entry
    match = known.entry.search(known.line)
    groups = {key: value for key, value in match.groupdict().items() if value} if match else {}
    placeholders = {
        "ns": pod.namespace or "default",
        "pod": pod.name,
        "names": "",
        "host": groups.get("other", ""),
        **groups,
    }
    remedy = entry.remedy.fill(**placeholders)
    command = kubectl(None, (entry.command or "-n {ns} logs {pod} --tail=100").format(**placeholders))
    if entry.code == "PVC-FULL":
        remedy = advise_on_full_disk(snapshot, pod)
        command = remedy.command or command
    quotation, remedy = _explain_line(known, remedy)
    problem = f"{introduction}{entry.cause.format(**placeholders)}."
    finding = locate(snapshot, "Pod", pod).report(
        entry.code,
        problem,
        remedy,
        command=command,
        evidence=(known.line,),
        blames=_list_blames(snapshot, pod, entry.code, placeholders["host"]),
        severity=entry.severity,
        facts=Facts(
            quotation=quotation or quote(extract_message(known.line)),
            problem=problem,
            is_from_ready_pod=pod.is_ready,
        ),
    )
    return finding.add(Clue(f"Its log shows: {shorten_line(quotation, _MAX_DETAIL_LENGTH)}" if quotation else ""))


def _list_blames(snapshot: ClusterSnapshot, pod: Pod, code: str, host: str) -> Iterable[str]:
    if host and code == "POD-RESOLVE":  # a headless Service without endpoints has no DNS record
        return list_objects_behind(snapshot, pod, host)
    return [f"Host//{host}"] if host else []


def _explain_line(known: _KnownLine, remedy: Remedy) -> tuple[str, Remedy]:
    """Return the log excerpt to quote for a known line, and the remedy, refined using the rest of the log."""
    entry, line, log = known
    if entry.is_shared:  # if the log shows another known problem, the loss of the leader is just a symptom of it
        other = _find_known_line(tuple(other_line for other_line in log if not _is_about(entry.code, other_line)))
        if other and not list_placeholders(other.entry.remedy.text):
            remedy = other.entry.remedy
    if entry.code == "LEDGER-FINAL":  # the block numbers only show the symptom
        error = quote(find_main_error(list(filter(is_problem_line, log))))
        return error, (find_remedy(error) or UNKNOWN) if error else remedy
    match = entry.search(line)
    return quote_details(match, log) if match else "", remedy
