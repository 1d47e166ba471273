"""Notice the steps that make no progress, and have them explain themselves.

The watch only reads the run's events, so it covers every kind of wait without any code in the waits themselves.
Progress is an event that the step has not emitted before: a counter that rises or a container that restarts is none.
A step that only waits for another one is not stalled, because that step has the cause.

The search for causes runs in the background, and never changes a step's outcome.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator, Callable, Hashable, Sequence
from dataclasses import dataclass, field, replace

from bevel_tui.clusters.stop_pause_retry import WorkSignal
from bevel_tui.debugging.bug_reports import report_task_failure
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records import events
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding, end_sentence
from bevel_tui.records.link_faults import group_by_fault, is_blocked_link, make_fault_finding
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.problem import Problem
from bevel_tui.system.tasks import stop_tasks
from bevel_tui.text.enumerations import join_names

#: Seconds without progress after which a step is stalled.
STALL_SECONDS = 30.0
#: The milestone at which a link step stops holding the run.
CLEARED = "cleared"
#: The pause between searches doubles up to this many seconds, because each one reads all clusters and starts pods.
_LONGEST_PAUSE_SECONDS = 120.0
_TICK_SECONDS = 2.0
_NUMBERS = re.compile(r"\d+")

#: Takes a step's ID, and yields its causes. Each list replaces the previous one, so quick tests can report first.
CauseFinder = Callable[[str], AsyncIterator[Sequence[Finding]]]


@dataclass(slots=True)
class _RunningStep:
    id: str
    kind: str
    cluster: str
    progressed_at: float
    #: whether the step reports its own causes, as those for links and DNS records do
    is_self_explaining: bool = False
    seen: set[Hashable] = field(default_factory=set)
    waiting_for: tuple[str, ...] = ()
    #: the errors that the step has raised itself, by ID
    errors: dict[str, Finding] = field(default_factory=dict)
    causes: tuple[Finding, ...] = ()
    #: the `waiting_for` of the latest `step-stalled` event; None unless the step is known as stalled
    reported_wait: tuple[str, ...] | None = None
    search: asyncio.Task[None] | None = None


class StallWatch:
    """Watches one run. Pass every event to `observe`, and set `find_causes` once the steps can be examined."""

    def __init__(self, emit: Emitter, progress: Progress, work: WorkSignal) -> None:
        self.find_causes: CauseFinder | None = None
        self._emit = emit
        self._progress = progress
        self._work = work
        self._steps: dict[str, _RunningStep] = {}
        self._searches: set[asyncio.Task[None]] = set()
        #: the latest causes of each link step, which outlast the step
        self._link_causes: dict[str, tuple[Finding, ...]] = {}
        #: the checks that are being retried, by their cluster
        self._retries: dict[str, dict[Hashable, CheckResult]] = {}

    # ------------------------------------------------------------ progress

    def observe(self, event: events.AnyEvent) -> None:
        """Record what an event says about the progress of a step."""
        if isinstance(event, events.StepStarted):
            step = _RunningStep(event.step, event.kind, event.cluster, _get_time(), event.kind == "links")
            self._steps[step.id] = step
        elif isinstance(event, events.StepFinished):
            self._finish_step(event.step)
        elif isinstance(event, events.CheckRetried | events.CheckDone):
            self._record_check(event)
        running = self._steps.get(getattr(event, "step", None) or "")
        if running is not None:
            self._update_step(running, event)

    def _update_step(self, step: _RunningStep, event: events.AnyEvent) -> None:
        match event:
            case events.StepWaiting():
                step.waiting_for = event.waiting_for
                if step.kind != "release":  # a release's reasons include its symptoms
                    self._record_progress(step, _NUMBERS.sub("", " ".join(event.waiting_for)))
            case events.ResourceChanged():
                self._record_progress(step, (event.kind, event.name, event.state))
            case events.ReleaseApplied():
                self._record_progress(step, (event.action, event.revision))
            case events.CheckDone():
                self._record_progress(step, (event.result.id, event.result.target, event.result.vantage))
            case events.DnsWaiting() | events.DnsReady():
                step.is_self_explaining = isinstance(event, events.DnsWaiting)
                self._record_progress(step, event.type)
            case events.FindingRaised() if event.finding.severity == "error" and event.finding not in step.causes:
                step.errors[event.finding.id] = event.finding

    def _record_check(self, event: events.CheckRetried | events.CheckDone) -> None:
        result = event.result
        retries = self._retries.setdefault(result.cluster, {})
        key = (result.id, result.target, result.vantage)
        retries.pop(key, None)
        if isinstance(event, events.CheckRetried) and result.status == "failed":
            retries[key] = result

    def _finish_step(self, step_id: str) -> None:
        finished = self._steps.pop(step_id, None)
        if finished is not None and finished.search is not None:
            finished.search.cancel()
        for step in self._steps.values():
            if step_id in self._progress.needs.get(step.id, ()) and not step.is_self_explaining:
                self._record_progress(step, step_id)

    def _record_progress(self, step: _RunningStep, milestone: Hashable) -> None:
        if milestone not in step.seen:
            step.seen.add(milestone)
            step.progressed_at = _get_time()

    # ------------------------------------------------------------ stalls

    async def run(self) -> None:
        """Start and end the searches for causes. Runs until it is cancelled."""
        try:
            while True:
                await asyncio.sleep(_TICK_SECONDS)
                for step in tuple(self._steps.values()):
                    self._review_step(step)
        finally:
            await self.stop_searches()

    async def stop_searches(self) -> None:
        """End all searches, because the connections that they use are about to close."""
        self.find_causes = None
        await stop_tasks(*self._searches)

    def _review_step(self, step: _RunningStep) -> None:
        is_idle = self._count_idle_seconds(step) >= STALL_SECONDS
        is_stalled = is_idle and not step.is_self_explaining and not self._list_awaited_steps(step.id)
        if is_stalled and step.search is None:
            step.search = asyncio.create_task(self._search(step))
            step.search.add_done_callback(report_task_failure)
            step.search.add_done_callback(self._searches.discard)
            self._searches.add(step.search)
        if is_stalled:
            self.report_causes(step.id, step.causes)
        elif step.search is not None:
            step.search.cancel()
            step.search = None
            self.end_stall(step.id)

    def _count_idle_seconds(self, step: _RunningStep) -> float:
        return _get_time() - max(step.progressed_at, self._work.progressed_at)

    def _list_awaited_steps(self, step_id: str) -> list[str]:
        """Return the unfinished dependencies of a step. A link test outlasts the releases that it has let through."""
        needs = (need for need in self._progress.needs.get(step_id, ()) if need not in self._progress.results)
        return [need for need in needs if self._progress.steps[need].kind != "links"]

    async def _search(self, step: _RunningStep) -> None:
        pause = STALL_SECONDS
        while self.find_causes is not None:
            async for causes in self.find_causes(step.id):
                self.report_causes(step.id, causes)
            await asyncio.sleep(pause)
            pause = min(2 * pause, _LONGEST_PAUSE_SECONDS)

    def report_causes(self, step_id: str, causes: Sequence[Finding], *, is_holding: bool = False) -> None:
        """Report that a running step is stalled by these causes, unless that is already known."""
        step = self._steps[step_id]
        waiting_for = self._describe_wait(step)
        new_causes = [cause for cause in causes if _describe_cause(cause) not in map(_describe_cause, step.causes)]
        is_known = not new_causes and len(causes) == len(step.causes) and waiting_for == step.reported_wait
        step.causes = tuple(causes)
        step.reported_wait = waiting_for
        if step.kind == "links":
            self._link_causes[step.id] = step.causes
        if is_known:
            return
        for cause in new_causes:
            self._emit(events.FindingRaised(step=step.id, finding=cause))
        stalled = events.StepStalled(
            step=step.id,
            cluster=step.cluster,
            seconds=self._count_idle_seconds(step),
            waiting_for=waiting_for,
            causes=tuple(cause.id for cause in causes),
            is_holding=is_holding,
        )
        self._emit(stalled)

    def end_stall(self, step_id: str) -> None:
        """Report that a running step is no longer stalled, if it was."""
        step = self._steps[step_id]
        self._link_causes.pop(step_id, None)
        if step.reported_wait is not None:
            step.causes = ()
            step.reported_wait = None
            self._emit(events.StepStalled(step=step.id, cluster=step.cluster, is_over=True))

    def has_errors(self, step_id: str) -> bool:
        """Return whether a running step has raised an error of its own."""
        return step_id in self._steps and bool(self._steps[step_id].errors)

    def _describe_wait(self, step: _RunningStep) -> tuple[str, ...]:
        if step.kind == "check":
            waits = [f"the check of {one.target} to pass: {one.summary}" for one in self._list_retries(step)]
            return tuple(waits[:3]) or ("the results of the checks",)
        return step.waiting_for or (("the probe pod's results",) if step.kind == "links" else ())

    def _list_retries(self, step: _RunningStep) -> list[CheckResult]:
        return list(self._retries.get(step.cluster, {}).values()) if step.kind == "check" else []

    # ------------------------------------------------------------ time limits

    def explain_timeout(self, step_id: str, result: Result) -> Result:
        """Add the cause to the result of a step that ran out of time or, if none is known, what it waited for."""
        step = self._steps.get(step_id)
        problem = result.problem or Problem("")
        if step is None or result.outcome != "timed-out" or problem.remedy or step.kind == "dns":
            return result
        if CLEARED in result.parts and not step.causes:  # a link step that was holding nothing, and found nothing
            return replace(result, outcome="ok", problem=None)
        errors = [cause for cause in (*step.causes, *step.errors.values()) if cause.severity == "error"]
        errors = errors or self._blame_links(step)
        awaited = [need for need in self._progress.needs.get(step_id, ()) if not self._has_succeeded(need)]
        retries = self._list_retries(step)
        if errors:
            problem = replace(
                problem, cause=f"{end_sentence(problem.cause)} {errors[0].cause}", remedy=errors[0].remedy
            )
        elif wait := self._progress.waits.get(step_id):
            problem = replace(problem, cause=f"{problem.cause} while waiting for {wait}", remedy=_advise_on_wait(wait))
        elif awaited:
            problem = replace(
                problem, cause=f"{problem.cause} while waiting for {awaited[0]}", code=events.STEP_AWAITED
            )
        elif waiting_for := self._describe_wait(step):
            problem = replace(problem, cause=f"{problem.cause} while waiting for: {'; '.join(waiting_for)}")
            if retries:
                problem = replace(problem, remedy=retries[0].remedy or "")
            elif step.kind in ("check", "links"):  # they wait for the checks or the gateways of all clusters
                problem = replace(problem, code=events.STEP_AWAITED)
        return replace(result, problem=problem)

    def _blame_links(self, step: _RunningStep) -> list[Finding]:
        """Return the blocked links that explain why a link test or a check has not finished.

        All check steps wait for the same links, so each of them raises the same findings.
        """
        if step.kind != "check":
            return list(step.causes) if step.kind == "links" else []
        if any(not is_blocked_link(one) and one.category != "ledger" for one in self._list_retries(step)):
            return []
        retried = (one for retries in self._retries.values() for one in retries.values())
        causes = [make_fault_finding(links) for links in group_by_fault(list(filter(is_blocked_link, retried)))]
        causes = [cause for causes in self._link_causes.values() for cause in causes] or causes
        errors = [cause.model_copy(update={"severity": "error"}) for cause in causes]
        for error in errors:
            self._emit(events.FindingRaised(step=step.id, finding=error))
        return errors

    def _has_succeeded(self, step_id: str) -> bool:
        return self._progress.steps[step_id].kind == "links" or not self._progress.find_unfinished([step_id])


def _advise_on_wait(wait: OperatorWait) -> str:
    action = "to deploy, which writes a bundle for you" if wait.source == "bundle" else "to deploy the current preset"
    return (
        f"Ask the operator of {join_names(wait.organizations, most=3)} {action}. "
        "Then run the same command again, which continues where this run stopped."
    )


def _describe_cause(cause: Finding) -> tuple[str, ...]:
    """Return what makes a cause worth reporting again. Its sentence may contain a duration."""
    return cause.id, cause.severity, _NUMBERS.sub("", cause.cause), cause.remedy


def _get_time() -> float:
    return asyncio.get_running_loop().time()
