"""The lifecycle of a run: open and close connections, emit events, handle stop requests, and always emit RunFinished."""

from __future__ import annotations

import asyncio
import contextlib
import secrets as random
from collections import Counter
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable
from datetime import UTC, datetime
from functools import cached_property, partial
from typing import Any, NamedTuple, TypeVar, cast

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error, connect_all
from bevel_tui.clusters.connected_cluster import ConnectedCluster, add_consents
from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.options import IdleTimeout, RunOptions
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.clusters.shared_connections import end_observation
from bevel_tui.clusters.state.lease import Lease
from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl, TimeBudget, WorkSignal
from bevel_tui.debugging.bug_reports import report_bug
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.backend_interface import BackendFactories
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.first_deployment import list_items_after
from bevel_tui.operations.deploy.run.outcome_exit_code import (
    duration_of,
    evaluate_run,
    find_worst_step,
    list_endpoints,
    measure_critical_path,
    to_planned_step,
)
from bevel_tui.operations.deploy.run.stall_watch import StallWatch
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.step_tools import StepTools, open_inbox, open_tools
from bevel_tui.operations.deploy.run.task_scheduler import ControlCallbacks, Result, Task
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.proposal import Proposal, propose_plan
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.events import (
    AnyEvent,
    BudgetExtended,
    CheckRetried,
    DnsWaiting,
    Interrupted,
    Notice,
    RunFinished,
    RunHeld,
    RunOutcome,
    RunPaused,
    RunStarted,
    StepFinished,
    StepRequeued,
    StepStalled,
    StepStarted,
    StepWaiting,
)
from bevel_tui.records.operator_waits import merge_waits
from bevel_tui.records.problem import Problem
from bevel_tui.records.revisions import Revision, has_unfinished_change
from bevel_tui.records.steps import CheckStep, Step
from bevel_tui.system.tasks import stop_tasks


class RunCallbacks(ControlCallbacks):
    """Reports the user's commands as events, and suspends the run's timeout while the run is paused or held."""

    def __init__(self, run: Run, budget: TimeBudget) -> None:
        self._run = run
        self._budget = budget
        self._paused = self._held = False

    def paused(self, paused: bool) -> None:
        """Report that the run was paused or resumed. No new steps start during a pause."""
        self._paused = paused
        self._run.emit(RunPaused(paused=paused))
        self._update_countdown()

    def held(self, failed: tuple[str, ...]) -> None:
        """Report that the run is held because of the `failed` steps, or that it is continuing if there are none."""
        self._held = bool(failed)
        self._run.emit(RunHeld(steps=failed))
        self._update_countdown()

    def requeued(self, task: Task) -> None:
        """Discard the result of a step that will run again, and report that it was requeued."""
        self._run.progress.forget_result(task.id)
        self._run.emit(StepRequeued(step=task.id, cluster=self._run.progress.steps[task.id].cluster))

    def extended(self, task: Task | None, seconds: float, budget: float | None) -> None:
        """Report that the timeout of a running step, or of the whole run, was extended."""
        if task is None and not self._budget.add(seconds):
            return
        self._run.emit(BudgetExtended(step=task.id if task is not None else None, seconds=seconds, budget=budget))

    def _update_countdown(self) -> None:
        if self._paused or self._held:
            self._budget.pause()
        else:
            self._budget.resume()


T = TypeVar("T")


class _Ending(NamedTuple):
    """The outcome of a run, as reported in RunFinished."""

    outcome: RunOutcome
    exit_code: ExitCode
    message: str | None = None
    remedy: str | None = None
    code: str | None = None


_UNVERIFIED = (
    "The kubeconfig sets insecure-skip-tls-verify, so the API server's identity is not verified. Use "
    "certificate-authority-data instead."
)


class Run:
    """One run of `deploy`, `check` or `destroy`. Owns the connections, events and results, and reports the outcome."""

    #: Set by `open_tools`.
    tools: StepTools

    def __init__(
        self,
        command: Command,
        network: Network,
        options: RunOptions,
        cancel: Cancellation,
        backends: BackendFactories,
        control: RunControl | None = None,
    ) -> None:
        stamp = datetime.now(UTC).strftime("%Y%m%dT%H%M%SZ")
        self.id = f"{stamp}-{random.token_hex(3)}"
        self.command = command
        #: The network as the user specified it. `network` also includes what was read from the clusters.
        self.preset = network

        self.options = options
        self.cancel = cancel
        self.backends = backends
        self.emit = Emitter(self.id, journal=options.journal, on_event=self._observe_event)
        self.progress = Progress()
        self.work = WorkSignal()
        self.stalls = StallWatch(self.emit, self.progress, self.work)
        self.clusters: dict[str, ConnectedCluster] = {}
        #: The Leases that this run holds, by cluster.
        self.leases: dict[str, Lease] = {}
        #: The network's history as this run has stored it. Empty if the run has not changed it.
        self.revisions: tuple[Revision, ...] = ()
        #: The digest of each image that this run has pushed, by its tagged name. Empty if the builder did not say.
        self.built_images: dict[str, str] = {}
        #: The channel for the user's commands, or None for an unattended run.
        self.control = control
        self.attended: RunCallbacks | None = None
        self._started = False
        self._reported_notices: list[Notice] = []
        self._open_tools = contextlib.AsyncExitStack()

    def _observe_event(self, event: AnyEvent) -> None:
        if isinstance(event, StepWaiting | StepStalled | DnsWaiting | CheckRetried | RunHeld | StepRequeued):
            end_observation()  # cached responses would hide the change that the run is waiting for
        self.stalls.observe(event)

    @cached_property
    def proposal(self) -> Proposal:
        """The proposal that the run executes. Raises BevelError(PRESET_INVALID).

        Until `adopt` is called, this holds a plan built from the preset alone, which a deployment only uses if it ends
        early.
        """
        plan = self.command.plan or self.command.planner(self.preset, None)
        return propose_plan(self.command, ObservedState(self.preset.name), self.preset, plan).conclude()

    @property
    def network(self) -> Network:
        """The network as resolved in the current proposal."""
        return self.proposal.network

    @property
    def plan(self) -> Plan:
        """The plan in the current proposal."""
        return self.proposal.plan

    def adopt(self, proposal: Proposal) -> None:
        """Set the proposal to execute, before any step has run. Its notices are emitted after RunStarted."""
        self.proposal = proposal
        self.progress.replace_steps(proposal.plan.steps)
        if self._started:
            self.emit_notices(proposal.notices)

    async def evaluate(self, rule: Callable[[ObservedState], T]) -> T:
        """Apply a pure rule to the current state of the clusters. Raises BevelError."""
        return await evaluate(rule, start_observation(self.network, self.clusters), self.clusters)

    def warn(self, text: str, *, cluster: str | None = None) -> None:
        """Emit a warning."""
        self.emit(Notice(level="warning", cluster=cluster, text=text))

    def emit_notices(self, notices: Iterable[Notice]) -> None:
        """Emit the notices that have not been emitted yet, since a run can compute its proposal more than once."""
        for notice in notices:
            if notice not in self._reported_notices:
                self._reported_notices.append(notice)
                self.emit(notice)

    def select_steps(self, steps: Iterable[Step]) -> tuple[Step, ...]:
        """Return the steps that this run will execute, omitting check steps if checks are disabled."""
        return tuple(step for step in steps if self.options.check or not isinstance(step, CheckStep))

    async def events(self, body: Callable[[Run], Awaitable[bool]]) -> AsyncGenerator[AnyEvent]:
        """Run `body` and yield its events, ending with RunFinished.

        Raises BevelError if the preset cannot be planned.
        """
        task = asyncio.create_task(self._run_body(body), name=f"run {self.id}")
        try:
            while (event := await self.emit.queue.get()) is not None:
                yield event
            await task
        finally:
            if not task.done():  # the caller has stopped reading events
                self.cancel.request()
                self.cancel.request()
                await stop_tasks(task)

    def started(self, chosen: Iterable[Step], helm: str | None = None) -> None:
        """Emit RunStarted, unless it has already been emitted. `helm` is the name of the Helm driver."""
        if self._started:
            return
        self._started = True
        existing_ids = self.proposal.existing_ids
        self.emit(
            RunStarted(
                command=cast("Any", self.command.name),
                network=self.plan.network_name,
                plan=self.plan.id,
                platform=self.network.platform.type,
                clusters=tuple(cluster.name for cluster in self.network.clusters),
                simulated=tuple(name for name, access in self.clusters.items() if access.environment.is_simulated),
                helm=helm,
                steps=tuple(to_planned_step(step, existed=step.id in existing_ids) for step in chosen),
                critical_path=self.plan.critical_path() if self.command.name == "deploy" else (),
                keeps_data=self.command.name == "destroy" and not self.options.purge_data,
                has_exchange=self.network.has_exchange,
            )
        )
        for access in self.clusters.values():
            if access.unverified:
                self.warn(_UNVERIFIED, cluster=access.name)
        self.emit_notices(self.proposal.notices)

    async def open(self, names: Iterable[str]) -> None:
        """Connect to the named clusters. Raises BevelError."""
        clusters = await connect_all(self.preset, names, self.options.kubeconfig, self.backends.connect)
        self.clusters = add_consents(clusters, self.command.allowed)

    def open_inbox(self) -> Inbox:
        """Return an inbox for the connected clusters, which can be used until `close`."""
        return open_inbox(self.preset, self.clusters, self.options, self._open_tools)

    async def open_tools(self, inbox: Inbox) -> None:
        """Set up Helm, the charts and the other tools for the proposal.

        They stay open until `close`. Raises BevelError.
        """
        opening = open_tools(self.proposal, self.clusters, self.options, self.backends, inbox)
        self.tools = await self._open_tools.enter_async_context(opening)
        self.emit.hide(self.tools.secrets.values())

    async def close(self) -> None:
        """Close the tools and the connections."""
        await self._open_tools.aclose()
        await close_connections(self.clusters.values())

    async def _run_body(self, body: Callable[[Run], Awaitable[bool]]) -> None:
        loop = asyncio.get_running_loop()
        started_at = loop.time()
        budget = TimeBudget(self.options.timeout or None, self.cancel.expire)
        if isinstance(self.options.timeout, IdleTimeout):
            self.work.listeners.append(partial(budget.restart, self.options.timeout))
        self.attended = RunCallbacks(self, budget) if self.control is not None else None
        watches = [asyncio.create_task(self._report_stops())]
        if self.command.name != "check":
            watches.append(asyncio.create_task(self.stalls.run()))
        complete = False
        error: BevelError | None = None
        crash: Exception | None = None
        try:
            async with self._open_tools:
                complete = await body(self)
        except BevelError as refused:
            error = refused
        except ApiError as api_error:  # raised outside of any step
            error = cluster_error(None, api_error)
        except asyncio.CancelledError:
            if not self.cancel.stopping.is_set():
                raise
        except Exception as bug:  # RunFinished must be emitted even after a bug
            crash = bug
        finally:
            budget.pause()
            await stop_tasks(*watches)
            try:
                self.started(self.progress.steps.values() or self.plan.steps)
                self._report_end(loop.time() - started_at, self._determine_ending(complete, error, crash))
            finally:
                await close_connections(self.clusters.values())
                self.emit.close()

    def _determine_ending(self, complete: bool, error: BevelError | None, crash: Exception | None) -> _Ending:
        if error is not None:
            outcome: RunOutcome = "unusable" if error.exit_code == ExitCode.CLUSTER else "failed"
            message = "\n".join((error.message, *error.details))
            return _Ending(outcome, error.exit_code, message, error.remedy, str(error.code))
        if crash is not None:
            report = report_bug(crash)
            return _Ending("failed", ExitCode.FAILED, report.message, report.remedy)
        interrupted = self.cancel.stage > 0 and not self.cancel.expired
        if complete or not self.cancel.stopping.is_set():
            return self._summarize_steps(interrupted=interrupted)
        message = "Stopped before anything was changed."
        if interrupted:
            return _Ending("interrupted", ExitCode.INTERRUPTED, message, code=str(Code.INTERRUPTED))
        return _Ending("timed-out", ExitCode.TIMEOUT, message, code=str(Code.TIMEOUT))

    def _summarize_steps(self, *, interrupted: bool) -> _Ending:
        outcome, exit_code = evaluate_run(self.progress, interrupted=interrupted, expired=self.cancel.expired)
        step_id = find_worst_step(self.progress)
        if outcome != "ok" and step_id:
            result = self.progress.results[step_id]
            remedy = result.problem.remedy if result.problem else None
            return _Ending(outcome, exit_code, f"{step_id}: {result.reason}", remedy or None)
        return _Ending(outcome, exit_code, "Interrupted." if outcome == "interrupted" else None)

    def _report_end(self, seconds: float, ending: _Ending) -> None:
        serving_steps = () if self.command.name == "destroy" else self.plan.steps
        self.emit(
            RunFinished(
                outcome=ending.outcome,
                exit_code=int(ending.exit_code),
                duration=seconds,
                critical_path=measure_critical_path(self.progress),
                steps=dict(sorted(Counter(result.outcome for result in self.progress.results.values()).items())),
                endpoints=list_endpoints(serving_steps, self.progress.hosts, find_roles(self.network)),
                error=ending.message,
                remedy=ending.remedy,
                code=ending.code,
                was_deployed=self.proposal.last.was_deployed,
                can_roll_back=has_unfinished_change(self.revisions) and ending.outcome != "waiting",
                open_items=list_items_after(self.proposal) if ending.outcome == "ok" else (),
                waits=merge_waits(self.progress.waits.values()),
                unsent=self.progress.unsent,
            )
        )

    async def _report_stops(self) -> None:
        cancel = self.cancel
        await cancel.stopping.wait()
        if cancel.expired:
            self.warn("The run has reached its time limit.")
            return
        self.emit(Interrupted(stage=1))
        await cancel.aborting.wait()
        if not cancel.expired:
            self.emit(Interrupted(stage=2))

    def report_step(self, task: Task, result: Result | None) -> None:
        """Report that a step has started or, if `result` is given, that it has finished."""
        step = self.progress.steps[task.id]
        if result is None:
            self.progress.attempts[step.id] += 1
            self.emit(
                StepStarted(
                    step=step.id,
                    kind=step.kind,
                    cluster=step.cluster,
                    namespace=step.namespace,
                    release=getattr(step, "release", None),
                    attempt=self.progress.attempts[step.id],
                    budget=task.budget,
                )
            )
            return
        result = self.stalls.explain_timeout(step.id, result)
        self.progress.record_result(step.id, result)
        problem = result.problem or Problem("")
        self.emit(
            StepFinished(
                step=step.id,
                kind=step.kind,
                cluster=step.cluster,
                outcome=result.outcome,
                duration=duration_of(result),
                reason=result.reason,
                remedy=problem.remedy or None,
                code=problem.code or result.code,
                kept_by=result.kept_by,
            )
        )
