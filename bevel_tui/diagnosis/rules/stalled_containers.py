"""The POD-STALLED rule, for init containers and Jobs that never exit because they keep retrying after an error."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate
from bevel_tui.diagnosis.knowledge.advice import UNKNOWN
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import (
    QUOTED,
    WARNING,
    is_below_warning,
    is_error,
    read_level,
    select_last_events,
    split_count,
)
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.main_error import find_main_error
from bevel_tui.diagnosis.object_fields import age, quote, read_log
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import ContainerStatus, Pod
from bevel_tui.records.snapshot import ClusterSnapshot

#: how many seconds a container that is expected to finish can run before its log is read
OVERDUE = 600.0
#: the minimum number of iterations that counts as a loop, and the maximum number of lines per iteration
_ROUNDS = 3
_ROUND_LINES = 15
#: warnings about a failed attempt. Other warnings can occur during normal operation
_RETRY = LazyRegex(r"(?i)\b(?:retry|attempt|back-?off|fail|unable)")
#: errors from shells and curl, which have no log level
_SCRIPT_ERROR = LazyRegex(r": (?:command not found|not found|Permission denied)$|^curl: \(\d+\) ")


def find_overdue_containers(snapshot: ClusterSnapshot) -> Iterator[tuple[Pod, str]]:
    """Yield ``(pod, container)`` for init containers and Job containers that have run for at least `OVERDUE` seconds."""
    for pod in snapshot.of("Pod"):
        for container in _list_finite_containers(pod):
            if age(snapshot, container.running.started_at) >= OVERDUE and snapshot.covers(pod.namespace):
                yield pod, container.name


def _list_finite_containers(pod: Pod) -> Sequence[ContainerStatus]:
    if pod.has_ended:
        return ()
    if pod.phase == "Pending":  # sidecars are init containers too, but they become ready
        return [container for container in pod.init_statuses if not container.is_ready]
    return pod.statuses if pod.owner.kind == "Job" else ()


def select_failing_loop(lines: Sequence[str]) -> tuple[str, ...]:
    """Return the distinct lines that a log keeps repeating at its end, each with its repeat count.

    The result is empty unless one of the repeated lines is an error.
    """
    last_round = select_last_events(lines[-_ROUND_LINES:], _ROUND_LINES)
    counted_lines = select_last_events(lines, len(last_round))
    return counted_lines if _find_repeated_error(counted_lines) else ()


def _find_repeated_error(counted_lines: Sequence[str]) -> str:
    """Return the error among the repeated lines at the end of a log, or an empty string."""
    loop: list[str] = []
    for line in counted_lines:
        text, count = split_count(line)
        if count < _ROUNDS:
            loop.clear()  # the process has made progress
        elif not is_below_warning(line):
            loop.append(text)
    if any(map(is_error, loop)):
        return find_main_error(loop)
    warnings = [line for line in loop if read_level(line) == WARNING and _RETRY.search(line)]
    return next(filter(_SCRIPT_ERROR.search, loop), find_main_error(warnings))


@cluster_rule
def report_stalled_containers(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report POD-STALLED for overdue containers that keep logging the same error."""
    for pod, container in find_overdue_containers(snapshot):
        lines = read_log(snapshot, pod, container)
        error = quote(_find_repeated_error(lines))
        if not error:
            continue
        may_be_waiting = any(ref.namespace == pod.namespace for ref in pending)
        yield locate(snapshot, "Pod", pod).report(
            "POD-STALLED",
            f"Container {container} has not finished after {OVERDUE / 60:.0f} minutes, and keeps reporting: {error}",
            find_remedy(error) or UNKNOWN,
            command=kubectl(pod.namespace, f"logs {pod.name} -c {container} --tail=100"),
            evidence=lines[-QUOTED:],
            facts=Facts(quotation=error),
            severity="info" if may_be_waiting and pod.phase == "Pending" else None,
        )
