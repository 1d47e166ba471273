"""Number the problems of a run, and find where on the board each of them lies."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.findings import LINK_FINDING, Finding
from bevel_tui.records.link_faults import describe_fault, group_by_fault, is_blocked_link, locate_fault, merge_remedies
from bevel_tui.records.problem import Problem
from bevel_tui.views.board.model import CLUSTER, DNS, GATEWAY, LINKS
from bevel_tui.views.deployment.run_problems import list_failed_checks, list_problems_of_steps, list_run_problems
from bevel_tui.views.findings.problems import from_check
from bevel_tui.views.hosts.host_rows import HERE
from bevel_tui.views.run_parts import StepView
from bevel_tui.views.state import RunView

#: the column to blame for each category of failed check; the other categories point to a node
_CHECK_COLUMNS = {"dns": DNS, "gateway": GATEWAY, "connection": GATEWAY}
_MAX_CHECK_CAUSES = 3

#: a step's ID, or a cluster's name and a column title
RunPlace = str | tuple[str, str]
_PlacedProblem = tuple[Problem, set[RunPlace]]


class RunCause(NamedTuple):
    """A problem and its places. A problem without a place on the board has the number 0."""

    number: int
    problem: Problem
    places: frozenset[RunPlace]


def list_run_causes(view: RunView) -> list[RunCause]:
    """Return the problems of a run's steps, followed by the first few of its checks."""
    of_steps = list(list_problems_of_steps(view, is_brief=True))
    placed: list[_PlacedProblem] = []
    for problem in list_run_problems(view):
        steps = [step for step, own in of_steps if (own.code, own.cause) == (problem.code, problem.cause)]
        placed.append((problem, {place for step in steps for place in _locate_problem(view, step, problem)}))
    placed = _merge_blocked_links(view, placed)
    of_checks = list_failed_checks(view)
    failed = [check for check in view.checks if check.status == "failed" and check.id != "ledger-works"]
    failed += (attempt.result for attempt in view.list_failing_links())
    faults = group_by_fault([check for check in failed if is_blocked_link(check)])
    explained = [(_find_problem(check, faults, of_checks), check) for check in failed]
    for problem in of_checks[:_MAX_CHECK_CAUSES]:
        placed.append((problem, _locate_checks(view, [check for own, check in explained if own is problem])))
    numbers = iter(range(1, len(placed) + 1))
    return [RunCause(next(numbers) if places else 0, problem, frozenset(places)) for problem, places in placed]


def _merge_blocked_links(view: RunView, placed: Sequence[_PlacedProblem]) -> list[_PlacedProblem]:
    """Make one cause of the problems that the clusters report for the links of one fault."""
    merged = list(placed)
    for links in group_by_fault([link for link in view.links if link.code and link.vantage != HERE]):
        directions = {(link.vantage, link.cluster) for link in links}
        own = [pair for pair in merged if _find_direction(pair[0]) in directions]
        if not own or len({origin for origin, _ in directions}) < 2:
            continue
        cause = describe_fault(links)
        remedy = merge_remedies(links)
        problem = replace(own[0][0], cause=f"{cause[0].upper()}{cause[1:]}.", remedy=remedy, trace=None)
        merged[merged.index(own[0])] = (problem, {(cluster, LINKS) for cluster in locate_fault(directions)})
        merged = [pair for pair in merged if pair not in own]
    return merged


def _find_direction(problem: Problem) -> tuple[str, str] | None:
    return (problem.trace.origin, problem.trace.cluster) if problem.code == LINK_FINDING and problem.trace else None


def _locate_problem(view: RunView, step: StepView, problem: Problem) -> Iterator[RunPlace]:
    """Yield the places of a step's problem. A check, or a step behind a blocked link, is only where it has shown."""
    findings = [finding for finding in step.findings if finding.code == problem.code]
    if step.kind != "check" and problem.code != LINK_FINDING:
        yield step.id
        return
    for finding in findings:
        column = LINKS if finding.code == LINK_FINDING else CLUSTER
        yield _find_release_step(view, finding) or (finding.cluster or step.cluster, column)


def _find_problem(
    check: CheckResult, faults: Sequence[Sequence[CheckResult]], problems: Sequence[Problem]
) -> Problem | None:
    """Return the problem that stands for a check. That of a blocked link has the trace of one link of its fault."""
    if is_blocked_link(check):
        traces = [link.trace for links in faults if check in links for link in links]
        of_links = [problem for problem in problems if problem.code == LINK_FINDING]
        return min(of_links, key=lambda problem: problem.trace not in traces, default=None)
    candidates = [problem for problem in problems if problem.code == (check.code or "")]
    if len(candidates) > 1:
        cause = from_check(check).cause
        candidates.sort(key=lambda problem: problem.cause != cause)
    return next(iter(candidates), None)


def _locate_checks(view: RunView, checks: Sequence[CheckResult]) -> set[RunPlace]:
    if checks and all(map(is_blocked_link, checks)):
        return {(cluster, LINKS) for cluster in locate_fault({(check.vantage, check.cluster) for check in checks})}
    return {_locate_check(view, check) for check in checks}


def _locate_check(view: RunView, check: CheckResult) -> RunPlace:
    if check.category == "clusters" and check.vantage in view.clusters:
        return check.vantage, LINKS
    if check.category in _CHECK_COLUMNS:
        return check.cluster, _CHECK_COLUMNS[check.category]
    host = split_target(check.target)[0]
    # an endpoint's ID starts with the ID of its release
    releases = (one.id.rpartition("/")[0] for one in view.endpoints if split_target(one.url)[0] == host)
    return next((name for name in releases if name in view.steps), (check.cluster, CLUSTER))


def _find_release_step(view: RunView, finding: Finding) -> str:
    """Return the ID of the step whose release a finding is about. Charts name their objects after the release."""
    place = (finding.cluster, finding.namespace)
    steps = [step for step in view.steps.values() if step.release and (step.cluster, step.namespace) == place]
    owners = [step for step in steps if f"-{step.release}-" in f"-{finding.name}-"]
    return max(owners, key=lambda step: len(step.label)).id if owners else ""
