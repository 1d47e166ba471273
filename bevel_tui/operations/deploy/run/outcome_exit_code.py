"""Derive a run's outcome, exit code, counts and critical path from the results of its steps, without any I/O."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import replace

from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.task_scheduler import DONE, RAN, Result
from bevel_tui.plan.policy_chart import list_admitted_namespaces
from bevel_tui.records.errors import EXIT, ExitCode
from bevel_tui.records.events import STEP_AWAITED, EndpointSummary, PlannedStep, RunOutcome
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import CheckStep, ReleaseStep, Step

#: The roles of the nodes that applications connect to, in order of preference.
_CLIENT_FACING_ROLES = ("peer", "member", "node", "validator", "steward", "notary", "orderer")


def evaluate_run(progress: Progress, *, interrupted: bool, expired: bool) -> tuple[RunOutcome, ExitCode]:
    """Return a run's outcome and exit code. A stop request after the last step does not affect them."""
    bad = {step: result.outcome for step, result in progress.results.items() if not _is_successful(result)}
    if not progress.rolled_back and all(map(progress.is_postponed, bad)):
        return ("waiting", ExitCode.WAITING) if progress.waits else ("ok", ExitCode.OK)
    if interrupted or not bad:  # no failures means that a stop after the last step was rolled back
        return "interrupted", ExitCode.INTERRUPTED
    failed = [progress.steps[step] for step, outcome in bad.items() if outcome == "failed"]
    if not all(isinstance(step, CheckStep) for step in failed):
        return "failed", next((EXIT[code] for code in progress.codes), ExitCode.FAILED)
    if expired or "timed-out" in bad.values():
        return "timed-out", ExitCode.TIMEOUT
    if failed:
        return "unreachable", ExitCode.UNREACHABLE
    return "failed", ExitCode.FAILED


def _is_successful(result: Result) -> bool:
    return result.outcome in DONE or (result.outcome == "skipped" and result.is_foreign)


def measure_critical_path(progress: Progress) -> float:
    """Return the duration of the longest path through the step graph, in seconds, based on the recorded times.

    If a step only waited for a milestone of another step, only the time up to that milestone counts.
    """
    results = progress.results
    parts = progress.partial_needs
    longest: dict[str, float] = {}

    def until(need: str, part: Hashable | None) -> float:
        result = results.get(need)
        if part is None or result is None or part not in result.parts or result.finished is None:
            return longest.get(need, 0.0)
        return longest.get(need, 0.0) - (result.finished - result.parts[part])

    for step, step_needs in progress.needs.items():
        longest_need = max((until(need, parts.get(step, {}).get(need)) for need in step_needs), default=0.0)
        longest[step] = longest_need + duration_of(results.get(step))
    return max(longest.values(), default=0.0)


def duration_of(result: Result | None) -> float:
    """Return how long a step took, in seconds, or 0 if it never ran."""
    if result is None or result.started is None or result.finished is None:
        return 0.0
    return result.finished - result.started


def find_worst_step(progress: Progress) -> str | None:
    """Return the step to name in the error message: the first that failed, or else the first that timed out.

    Of those that timed out, one with a remedy comes first, and one that only waited for another step last.
    """

    def rank(step: str) -> tuple[bool, bool, bool]:
        result = progress.results[step]
        problem = result.problem or Problem("")
        is_late = result.outcome == "timed-out"
        return is_late, is_late and not problem.remedy, problem.code == STEP_AWAITED

    ended = (step for step in progress.steps if step in progress.results)
    return min((step for step in ended if progress.results[step].outcome in RAN - DONE), key=rank, default=None)


def to_planned_step(step: Step, *, existed: bool = False) -> PlannedStep:
    """Convert a step to the `PlannedStep` that RunStarted reports."""
    release = step if isinstance(step, ReleaseStep) else None
    return PlannedStep(
        id=step.id,
        kind=step.kind,
        cluster=step.cluster,
        namespace=step.namespace,
        organization=step.organization,
        release=release.release if release else None,
        chart=release.chart if release else None,
        needs=step.needs,
        estimate=step.estimate,
        is_node=bool(release and release.endpoints),
        existed=existed,
    )


def list_endpoints(
    steps: Iterable[Step], hosts: Mapping[str, str], roles: Mapping[str, str], ports: Mapping[str, int] | None = None
) -> tuple[EndpointSummary, ...]:
    """Return a summary of every endpoint of the plan's releases, in plan order.

    `hosts` and `ports` map endpoint IDs to their actual addresses and ports, and `roles` maps step IDs to node roles.
    """
    steps = tuple(steps)
    releases = [step for step in steps if isinstance(step, ReleaseStep) and step.endpoints]
    ports = ports or {}
    main_ids: dict[str | None, str] = {}
    for role in _CLIENT_FACING_ROLES:
        for step in releases:
            if roles.get(step.id) == role:
                main_ids.setdefault(step.organization, step.endpoints[0].id)
    return tuple(
        EndpointSummary(
            id=endpoint.id,
            cluster=endpoint.cluster,
            organization=endpoint.organization,
            url=replace(
                endpoint, host=hosts.get(endpoint.id, endpoint.host), port=ports.get(endpoint.id, endpoint.port)
            ).url,
            exposed=endpoint.exposed,
            needs_token=endpoint.token is not None,
            is_main=endpoint.id in main_ids.values(),
            admitted_namespaces=list_admitted_namespaces(steps, endpoint),
        )
        for step in releases
        for endpoint in step.endpoints
    )
