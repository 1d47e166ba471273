"""Errors in the logs of a release's Jobs, over all their attempts.

Kubernetes retries a failed Job with a back-off that doubles each time. Some of Bevel's Jobs also succeed without their
result. The log shows the error after the first attempt. If it occurs three times, a further retry will not help.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from bevel_tui.diagnosis.logs.log_lines import is_error, select_error_lines
from bevel_tui.records.findings import Finding
from bevel_tui.records.steps import ObjectRef

#: number of attempts with the same error after which a Job counts as failed
ATTEMPTS = 3
#: seconds that another component gets to start if the error says that it does not respond. A cluster's DNS caches the
#: negative answer for a missing name as long, so only a later attempt counts.
STARTING = 30.0

_ERROR = re.compile(r"\b(?:error|panic|fatal)\b", re.IGNORECASE)
#: numbers, times and identifiers, which differ between attempts
_VARIES = re.compile(r"\b[0-9a-f]{8,}\b|\d+", re.IGNORECASE)
_UNANSWERED = re.compile(r"connection refused|no such host|timed? ?out|could not resolve|unavailable", re.IGNORECASE)


@dataclass(slots=True)
class _RepeatedError:
    """An error that occurs repeatedly. `silent` means that the attempt succeeded nevertheless."""

    line: str
    evidence: tuple[str, ...]
    silent: bool
    since: float
    #: time when the latest attempt ended
    until: float = 0.0
    times: int = 0


@dataclass(slots=True)
class JobErrors:
    """The errors in the logs of a release's Jobs, over all their attempts. `now` is in seconds of a monotonic clock.

    Kubernetes retries a failed Job with a back-off that doubles each time. Some of Bevel's Jobs also succeed without their
    result. The log shows the error after the first attempt. If it occurs three times, a further retry will not help.
    """

    #: errors by Job and container
    _latest: dict[str, dict[str, _RepeatedError]] = field(default_factory=dict)

    def ended(self, job: str, container: str, lines: Iterable[str], now: float, *, failed: bool) -> None:
        """Add an attempt of a Job's container. `failed` means that its exit code was not 0."""
        excerpt = select_error_lines(lines)
        errors = [line.strip() for line in excerpt if _ERROR.search(line) and is_error(line)]
        errors_by_container = self._latest.setdefault(job, {})
        if not errors and not failed:
            errors_by_container.pop(container, None)
            return
        line = errors[0] if errors else excerpt[-1].strip() if excerpt else "its log is empty"
        trouble = errors_by_container.get(container)
        if trouble is None or _VARIES.sub("#", trouble.line) != _VARIES.sub("#", line):
            trouble = _RepeatedError(line, excerpt, not failed, now)
        trouble.times += 1
        trouble.until = now
        trouble.silent = not failed
        errors_by_container[container] = trouble

    def findings(self, cluster: str, jobs: Iterable[ObjectRef], missing: tuple[ObjectRef, ...]) -> Iterator[Finding]:
        """Yield findings for `jobs` that are not done. Attempts that succeeded count while products are `missing`."""
        for ref in jobs:
            errors = [error for error in self._latest.get(ref.name, {}).values() if missing or not error.silent]
            if errors:
                worst = max(errors, key=lambda error: (not error.silent, error.times))
                yield _describe_error(cluster, ref, worst, missing)


def _describe_error(cluster: str, job: ObjectRef, error: _RepeatedError, missing: tuple[ObjectRef, ...]) -> Finding:
    is_starting = bool(_UNANSWERED.search(" ".join(error.evidence))) and error.until - error.since < STARTING
    is_terminal = error.times >= ATTEMPTS and not is_starting
    lacking = f" without creating {missing[0].kind} {missing[0].name}" if error.silent else ""
    often = f"{error.times} times with the same error" if error.times > 1 else "with an error"
    kubectl = f"kubectl --context CONTEXT -n {job.namespace}"
    remedy = f"Fix the error shown in the log, then deploy again. For details, run: {kubectl} logs job/{job.name} --all-containers"
    if not error.evidence:
        remedy = f"The state of its pod says why it ended: {kubectl} describe pod -l job-name={job.name}"
    return Finding(
        code="JOB-NO-RESULT" if error.silent else "JOB-BACKOFF",
        severity="error" if is_terminal else "warning",
        cluster=cluster,
        namespace=job.namespace,
        kind="Job",
        name=job.name,
        cause=f"Job {job.name} ended{lacking} {often}: {error.line}",
        evidence=tuple(line.strip() for line in error.evidence),
        remedy=remedy,
        terminal=is_terminal,
    )
