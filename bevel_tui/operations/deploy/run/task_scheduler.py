"""Execute a graph of tasks in parallel. This module is independent of Kubernetes and Helm.

A task starts when its needs are done and its slots are free. For some needs a part is enough, and their performer
reports it. If a task fails, only the tasks that depend on it are skipped. All times are those of the event loop, so
that tests can use virtual time.
"""

from __future__ import annotations

import asyncio
import heapq
import logging
from collections.abc import Awaitable, Callable, Collection, Hashable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Literal

from bevel_tui.bug_reports import report_bug
from bevel_tui.clusters.kube.logins import time_limit
from bevel_tui.clusters.stop_pause_retry import GRACE, Cancellation, RunControl
from bevel_tui.records.problem import Problem
from bevel_tui.tasks import run_tasks

log = logging.getLogger(__name__)

Outcome = Literal["ok", "unchanged", "failed", "timed-out", "skipped", "cancelled"]
#: outcomes after which dependants may start
DONE: frozenset[str] = frozenset({"ok", "unchanged"})
#: outcomes of tasks that ended by themselves, successfully or not
RAN: frozenset[str] = DONE | {"failed", "timed-out"}


@dataclass(frozen=True, slots=True)
class Task:
    """A node of the graph.

    - `needs`: tasks that must succeed before it
    - `after`: tasks that must have run before it, with any result
    - `slots`: named resources of limited capacity. The task holds them from its start until the performer releases
      them or the task ends.
    - `budget`: timeout in seconds. None means no limit.
    - `parts`: by the id of a need, the part of it that is enough. The need's performer reports it with
      `TaskHold.reached`.
    """

    id: str
    needs: tuple[str, ...] = ()
    slots: tuple[str, ...] = ()
    budget: float | None = None
    after: tuple[str, ...] = ()
    parts: Mapping[str, Hashable] = field(default_factory=dict, hash=False)


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a task. `started` and `finished` are event loop times, or None if the task never ran. `parts`
    contains the times at which the task reached its parts.

    A task that failed or timed out has a `problem`. The others may have a `note` for people.
    `blocked_by` is the task whose failure caused this one to be skipped. `is_foreign`: another
    operator runs this task, or one that it needs. `kept_by` is the program that applies what a removal has left.
    """

    outcome: Outcome
    note: str | None = None
    problem: Problem | None = None
    started: float | None = None
    finished: float | None = None
    parts: Mapping[Hashable, float] = field(default_factory=dict, hash=False)
    blocked_by: str | None = None
    is_foreign: bool = False
    kept_by: str | None = None

    @classmethod
    def failed(cls, cause: str, remedy: str = "", *, code: str = "") -> Result:
        """The result of a task that has failed."""
        return cls("failed", problem=Problem(cause, remedy, code=str(code)))

    @property
    def reason(self) -> str | None:
        """Why the task has this outcome."""
        return self.problem.cause if self.problem is not None else self.note


def skip_for(need: str, *, is_foreign: bool = False) -> Result:
    """The result of a task that does not run because the task `need` has not succeeded."""
    return Result("skipped", f"needs {need}", blocked_by=need, is_foreign=is_foreign)


class TaskHold:
    """Reports of a running task before its end.

    `release` returns its slots early (Helm has finished, but pods are still starting). `reached` starts tasks that
    only wait for a part of it.
    """

    def __init__(self, release: Callable[[], None], reached: Callable[[Hashable], None] = lambda part: None) -> None:
        self._release: Callable[[], None] | None = release
        self._reached = reached
        #: event loop time of each part that was reached
        self.parts: dict[Hashable, float] = {}

    def reached(self, part: Hashable) -> None:
        """Report that a part is done, whatever the task's result will be. Later calls have no effect."""
        if part not in self.parts:
            self.parts[part] = asyncio.get_running_loop().time()
            self._reached(part)

    def release(self) -> None:
        """Return the slots. Later calls have no effect."""
        if self._release is not None:
            release = self._release
            self._release = None
            release()


#: carries out a task and returns its result; an exception means that the task has failed
Performer = Callable[[Task, TaskHold], Awaitable[Result]]
#: called for every task that starts (without a result), and for every task that ended or was skipped
Observer = Callable[[Task, Result | None], None]


class ControlCallbacks:
    """Callbacks for the effects of a `RunControl`'s orders. These do nothing."""

    def paused(self, paused: bool) -> None:
        """No new tasks start (`paused`), or they start again."""

    def held(self, failed: tuple[str, ...]) -> None:
        """The run waits, because only failed tasks remain, which can be tried again. Empty if the run continues."""

    def requeued(self, task: Task) -> None:
        """The task will run again, or a skipped task may run after all."""

    def extended(self, task: Task | None, seconds: float, budget: float | None) -> None:
        """The timeout of a running task was extended to `budget` seconds in total. `task` is None for the whole run."""


async def execute(
    tasks: Iterable[Task],
    perform: Performer,
    *,
    capacity: Mapping[str, int] | None = None,
    cancel: Cancellation | None = None,
    observe: Observer = lambda task, result: None,
    control: RunControl | None = None,
    attend: ControlCallbacks | None = None,
) -> dict[str, Result]:
    """Run the graph to its end, and return a result for each task in the given order.

    With a `control`, the run does not end while failed tasks can be tried again.

    In `tasks` needs must precede the tasks that need them (ValueError otherwise). This order also sets the priority
    for slots. `capacity` limits slots by name. Slots without an entry have capacity 1.
    """
    free = dict(capacity or {})
    cancel = cancel or Cancellation()
    return await _Scheduler(tuple(tasks), perform, free, cancel, observe, control, attend or ControlCallbacks()).run()


@dataclass
class _Scheduler:
    tasks: tuple[Task, ...]
    perform: Performer
    #: the capacity that each slot has left
    free: dict[str, int]
    cancel: Cancellation
    observe: Observer
    control: RunControl | None
    attend: ControlCallbacks

    def __post_init__(self) -> None:
        tasks = self.tasks
        self.deadlines: dict[str, tuple[asyncio.Timeout, float]] = {}
        self.given_up = False  # the user will not retry failed tasks
        self.order = {task.id: index for index, task in enumerate(tasks)}
        self.results: dict[str, Result] = {}
        self.dependants: dict[str, list[Task]] = {task.id: [] for task in tasks}
        #: tasks that each task still waits for; empty if it is ready, running or done
        self.missing: dict[str, set[str]] = {}
        for task in tasks:
            for need in dict.fromkeys((*task.needs, *task.after)):
                if self.order.get(need, len(tasks)) >= self.order[task.id]:
                    raise ValueError(f"{task.id} needs {need}, which does not come before it")
                self.dependants[need].append(task)
            self.missing[task.id] = {*task.needs, *task.after}
        self.reached: set[tuple[str, Hashable]] = set()
        self.ready: list[int] = []  # heap of task indexes, waiting for slots only
        self.running: dict[asyncio.Task[Result], tuple[Task, TaskHold]] = {}
        self.wake = asyncio.Event()  # set when slots are returned

    async def run(self) -> dict[str, Result]:
        for task in self.tasks:
            if not self.missing[task.id]:
                heapq.heappush(self.ready, self.order[task.id])
        async with run_tasks(self.cancel.stopping.wait(), self.cancel.aborting.wait()) as signals:
            try:
                await self._run_loop(signals)
            finally:
                await self._cancel_running()
            for task in self.tasks:
                if task.id not in self.results:
                    self._finish_task(task, self._unstarted_result())
        return {task.id: self.results[task.id] for task in self.tasks}

    async def _run_loop(self, signals: Collection[asyncio.Future[Literal[True]]]) -> None:
        while True:
            self.wake.clear()
            self._carry_out_orders()
            if self.control is None or not self.control.paused:
                self._start_ready()
            is_idle = not self.running and not self._has_paused_tasks()
            is_held = is_idle and self._should_wait_for_user()
            if is_idle and not is_held:
                return
            if is_held:
                self.attend.held(self._failed_tasks())
            ended = await self._wait_for_change(signals)
            if is_held:
                self.attend.held(())
            self._finish_ended_tasks(ended)
            if self.cancel.aborting.is_set():
                return

    def _has_paused_tasks(self) -> bool:
        """Whether tasks will start at the end of a pause."""
        is_paused = self.control is not None and self.control.paused
        return is_paused and bool(self.ready) and not self.cancel.stopping.is_set()

    async def _wait_for_change(self, signals: Collection[asyncio.Future[Literal[True]]]) -> Collection[object]:
        """Wait for the end of a task, a free slot, an order or a stop request. Return the futures that have ended."""
        wakes = {asyncio.create_task(self.wake.wait())}
        if self.control is not None:
            wakes.add(asyncio.create_task(self.control.ordered.wait()))
        pending = {signal for signal in signals if not signal.done()}
        futures: set[asyncio.Future[Result] | asyncio.Future[Literal[True]]] = {*self.running, *pending, *wakes}
        ended, _ = await asyncio.wait(futures, return_when=asyncio.FIRST_COMPLETED)
        for wake in wakes:  # without a wait, during which further tasks could end
            wake.cancel()
        return ended

    def _finish_ended_tasks(self, ended: Collection[object]) -> None:
        """They finish in the graph's order, so that the order of simultaneous ends is deterministic."""
        finished = [future for future in self.running if future in ended]
        for future in sorted(finished, key=lambda future: self.order[self.running[future][0].id]):
            task, hold = self.running.pop(future)
            hold.release()
            self._finish_task(task, future.result())

    # ------------------------------------------------------------ orders of the user

    def _carry_out_orders(self) -> None:
        for order in self.control.taken() if self.control is not None else ():
            if order.what == "retry":
                self.given_up = False
                self._retry_task(order.step)
            elif order.what == "extend":
                self._extend_timeout(order.step, order.seconds)
            elif order.what == "finish":
                self.given_up = True
            else:
                self.attend.paused(order.what == "pause")

    def _failed_tasks(self) -> tuple[str, ...]:
        bad = {"failed", "timed-out"}
        return tuple(t.id for t in self.tasks if t.id in self.results and self.results[t.id].outcome in bad)

    def _should_wait_for_user(self) -> bool:
        """Whether the run should wait for the user, who can retry failed tasks."""
        if self.control is None or self.given_up or self.cancel.stopping.is_set():
            return False
        return bool(self._failed_tasks())

    def _retry_task(self, name: str | None) -> None:
        if name not in self._failed_tasks() or self.cancel.stopping.is_set():
            return
        del self.results[name]
        for dependant in self.dependants[name]:
            # dependants that still wait for other tasks wait for this one again
            if self.missing[dependant.id] and not self._is_part_done(name, dependant):
                self.missing[dependant.id].add(name)
        for task in (self.tasks[self.order[name]], *self._unskip_tasks()):
            self.attend.requeued(task)
            if task.id == name or not self.missing[task.id]:  # the others start when their last need ends
                heapq.heappush(self.ready, self.order[task.id])

    def _unskip_tasks(self) -> list[Task]:
        """Delete the results of skipped tasks that no failed need blocks any more, and return these tasks."""
        unskipped = []
        for task in self.tasks:  # needs come first
            result = self.results.get(task.id)
            if result is None or result.blocked_by is None:
                continue
            if all(self._allows_task(need, task) for need in (*task.needs, *task.after)):
                del self.results[task.id]
                unskipped.append(task)
        return unskipped

    def _allows_task(self, need: str, task: Task) -> bool:
        """Whether the state of `need` still allows the task to run."""
        result = self.results.get(need)
        if result is None or self._is_part_done(need, task):
            return True
        return result.outcome in (RAN if need not in task.needs else DONE)

    def _is_part_done(self, need: str, task: Task) -> bool:
        return need in task.parts and (need, task.parts[need]) in self.reached

    def _mark_part_done(self, name: str, part: Hashable) -> None:
        """Start the tasks that only waited for this part of a running task."""
        self.reached.add((name, part))
        for dependant in self.dependants[name]:
            missing = self.missing[dependant.id]
            if name not in missing or not self._is_part_done(name, dependant):
                continue
            missing.discard(name)
            if not missing and dependant.id not in self.results:
                heapq.heappush(self.ready, self.order[dependant.id])
                self.wake.set()

    def _extend_timeout(self, name: str | None, seconds: float) -> None:
        if name is None:
            self.attend.extended(None, seconds, None)
            return
        deadline, budget = self.deadlines.get(name, (None, 0.0))
        when = deadline.when() if deadline is not None else None
        if deadline is None or when is None or deadline.expired():
            return
        deadline.reschedule(when + seconds)
        self.deadlines[name] = (deadline, budget + seconds)
        self.attend.extended(self.tasks[self.order[name]], seconds, budget + seconds)

    # ------------------------------------------------------------ running

    def _start_ready(self) -> None:
        if self.cancel.stopping.is_set():
            return
        waiting = []
        while self.ready:
            index = heapq.heappop(self.ready)
            task = self.tasks[index]
            if any(self.free.setdefault(slot, 1) <= 0 for slot in task.slots):
                waiting.append(index)
                continue
            for slot in task.slots:
                self.free[slot] -= 1
            hold = TaskHold(partial(self._return_slots, task.slots), partial(self._mark_part_done, task.id))
            self.observe(task, None)
            self.running[asyncio.create_task(self._run_task(task, hold), name=task.id)] = (task, hold)
        for index in waiting:
            heapq.heappush(self.ready, index)

    def _return_slots(self, slots: tuple[str, ...]) -> None:
        for slot in slots:
            self.free[slot] += 1
        self.wake.set()

    async def _run_task(self, task: Task, hold: TaskHold) -> Result:
        loop = asyncio.get_running_loop()
        started = loop.time()
        try:
            async with time_limit(task.budget) as deadline:
                if task.budget is not None:
                    self.deadlines[task.id] = (deadline, task.budget)
                result = await self.perform(task, hold)
        except TimeoutError as error:
            if deadline.expired():
                result = Result("timed-out", problem=Problem(f"not finished within {self.deadlines[task.id][1]:g} s"))
            else:
                result = Result.failed(str(error) or "no response in time")
        except asyncio.CancelledError:
            current = asyncio.current_task()
            if self.cancel.aborting.is_set():
                result = self._aborted_result()
            elif current is not None and current.cancelling():
                raise
            else:  # an operation inside was cancelled, not the task
                result = Result.failed("another program cancelled an operation")
        except Exception as error:
            result = Result.failed(*report_bug(error))
        finally:
            self.deadlines.pop(task.id, None)
        log.debug("Step %s -> %s in %.0f ms", task.id, result.outcome, 1000 * (loop.time() - started))
        return replace(result, started=started, finished=loop.time(), parts=hold.parts)

    def _explain_timeout(self, task: Task, result: Result) -> Result:
        """Add the failed need to the reason of a timeout, if the task began after only a part of this need was done."""
        failed = [n for n in task.parts if n in self.results and self.results[n].outcome in {"failed", "timed-out"}]
        if result.outcome != "timed-out" or not failed or self.cancel.expired:
            return result
        cause = f"{result.reason}; {failed[0]}, which it depends on, has failed"
        return replace(result, outcome="failed", problem=replace(result.problem or Problem(cause), cause=cause))

    def _finish_task(self, task: Task, result: Result) -> None:
        result = self._explain_timeout(task, result)
        self.results[task.id] = result
        self.observe(task, result)
        for dependant in self.dependants[task.id]:
            missing = self.missing[dependant.id]
            if not missing:  # it ran after the first attempt, before the user retried this task
                continue
            if self._allows_task(task.id, dependant):
                missing.discard(task.id)
                if not missing:
                    heapq.heappush(self.ready, self.order[dependant.id])
            elif dependant.id not in self.results:
                # after a stop it is unknown whether the dependant would have run, so the stop is the reason
                stopped = self.cancel.stopping.is_set()
                skipped = skip_for(result.blocked_by or task.id, is_foreign=result.is_foreign)
                self._finish_task(dependant, self._unstarted_result() if stopped else skipped)

    def _unstarted_result(self) -> Result:
        if self.cancel.expired:
            return Result("skipped", "the run reached its time limit")
        return Result("cancelled", "stopped before it started")

    def _aborted_result(self) -> Result:
        if self.cancel.expired:
            return Result("timed-out", problem=Problem("the run reached its time limit"))
        return Result("cancelled", "stopped")

    async def _cancel_running(self) -> None:
        """Cancel the running tasks, and wait at most `GRACE` seconds for them."""
        if not self.running:
            return
        for future in self.running:
            future.cancel()
        await asyncio.wait(self.running, timeout=GRACE)
        for future, (task, hold) in list(self.running.items()):
            hold.release()
            cancelled = not future.done() or future.cancelled()
            self._finish_task(task, self._aborted_result() if cancelled else future.result())
        self.running.clear()
