"""The task scheduler, in virtual time: dependencies, failures, concurrency slots, timeouts and cancellation.

A task's `budget` is its timeout in seconds. Its `parts` name a milestone of a dependency that is enough for it to start.
"""

from __future__ import annotations

import asyncio

import looptime
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result, Task, TaskHold, execute
from bevel_tui.records.problem import Problem
from tests.sampling import count_examples


@st.composite
def graphs(draw: st.DrawFn) -> tuple[list[Task], dict[str, float], set[str]]:
    """Generate tasks in dependency order, the duration of each in whole seconds, and the IDs of those that fail."""
    count = draw(st.integers(1, 14))
    tasks, durations = [], {}
    for index in range(count):
        needs = draw(st.sets(st.integers(0, index - 1), max_size=4)) if index else set()
        tasks.append(Task(f"t{index}", tuple(f"t{n}" for n in sorted(needs))))
        durations[f"t{index}"] = float(draw(st.integers(0, 20)))
    failing = draw(st.sets(st.sampled_from([t.id for t in tasks]), max_size=3))
    return tasks, durations, failing


def run_in_virtual_time(coroutine) -> None:  # type: ignore[no-untyped-def]
    """Run a coroutine in an event loop whose clock skips every wait."""
    loop = looptime.new_event_loop(start=0)
    try:
        loop.run_until_complete(coroutine)
    finally:
        loop.close()


@settings(max_examples=count_examples(50, 150), deadline=None)
@given(graphs())
def test_tasks_start_after_their_dependencies_and_a_failure_skips_only_dependants(graph) -> None:  # type: ignore[no-untyped-def]
    tasks, durations, failing = graph
    starts: dict[str, float] = {}
    ends: dict[str, float] = {}

    async def perform(task: Task, hold: TaskHold) -> Result:
        now = asyncio.get_running_loop().time
        starts[task.id] = now()
        await asyncio.sleep(durations[task.id])
        ends[task.id] = now()
        return Result("failed", problem=Problem("injected failure")) if task.id in failing else Result("ok")

    async def check() -> None:
        results = await execute(tasks, perform)
        by_id = {task.id: task for task in tasks}

        def has_failed_dependency(task: Task) -> bool:
            return any(need in failing or has_failed_dependency(by_id[need]) for need in task.needs)

        expected_ends: dict[str, float] = {}
        for task in tasks:
            if has_failed_dependency(task):
                assert results[task.id].outcome == "skipped"
                assert task.id not in starts
                assert (results[task.id].reason or "").removeprefix("needs ") in failing
                continue
            assert results[task.id].outcome == ("failed" if task.id in failing else "ok")
            assert all(ends[need] <= starts[task.id] for need in task.needs)
            expected_start = max((expected_ends[need] for need in task.needs), default=0.0)
            assert starts[task.id] == expected_start
            expected_ends[task.id] = expected_start + durations[task.id]
        assert asyncio.get_running_loop().time() == max(expected_ends.values(), default=0.0)

    run_in_virtual_time(check())


@settings(max_examples=count_examples(60, 150), deadline=None)
@given(graphs(), st.randoms(use_true_random=False))
def test_task_that_needs_only_a_part_starts_early_even_if_its_dependency_fails_later(graph, random) -> None:  # type: ignore[no-untyped-def]
    plain, durations, failing = graph
    tasks = [Task(t.id, t.needs, parts={need: "half" for need in t.needs if random.random() < 0.5}) for t in plain]
    starts: dict[str, float] = {}

    async def perform(task: Task, hold: TaskHold) -> Result:
        starts[task.id] = asyncio.get_running_loop().time()
        await asyncio.sleep(durations[task.id] / 2)
        hold.reached("half")
        hold.reached("half")  # reporting it twice must be harmless
        await asyncio.sleep(durations[task.id] / 2)
        return Result("failed", problem=Problem("injected failure")) if task.id in failing else Result("ok")

    async def check() -> None:
        results = await execute(tasks, perform)
        for task in tasks:
            unmet_needs = [n for n in task.needs if n not in starts or (n in failing and n not in task.parts)]
            if unmet_needs:
                assert results[task.id].outcome == "skipped"
                assert task.id not in starts
                continue
            assert results[task.id].outcome == ("failed" if task.id in failing else "ok")
            ready_times = [starts[n] + durations[n] / (2 if n in task.parts else 1) for n in task.needs]
            assert starts[task.id] == max(ready_times, default=0.0)

    run_in_virtual_time(check())


@pytest.mark.looptime(start=0)
async def test_task_that_times_out_after_its_dependency_failed_names_that_dependency() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        if task.id == "node":
            hold.reached("keys")
            await asyncio.sleep(1)
            return Result("failed", problem=Problem("image not found"))
        await asyncio.sleep(1000)
        return Result("ok")

    results = await execute([Task("node"), Task("peer", needs=("node",), budget=5, parts={"node": "keys"})], perform)
    assert results["peer"].outcome == "failed"
    assert "5 s" in results["peer"].reason and "node" in results["peer"].reason


@settings(max_examples=count_examples(30, 80), deadline=None)
@given(graphs(), st.integers(1, 3))
def test_all_tasks_finish_without_exceeding_the_slot_limit(graph, limit: int) -> None:  # type: ignore[no-untyped-def]
    tasks, durations, _ = graph
    tasks = [Task(task.id, task.needs, slots=("helm",)) for task in tasks]
    running_count = 0

    async def perform(task: Task, hold: TaskHold) -> Result:
        nonlocal running_count
        running_count += 1
        assert running_count <= limit
        await asyncio.sleep(durations[task.id])
        running_count -= 1
        return Result("ok")

    async def check() -> None:
        results = await execute(tasks, perform, capacity={"helm": limit})
        assert {r.outcome for r in results.values()} == {"ok"}

    run_in_virtual_time(check())


@settings(max_examples=80, deadline=None)
@given(graphs(), st.integers(0, 40))
def test_after_cancellation_no_task_starts_and_each_result_is_reported_once(graph, moment: int) -> None:  # type: ignore[no-untyped-def]
    tasks, durations, failing = graph
    endings: list[str] = []
    starts: dict[str, float] = {}

    async def perform(task: Task, hold: TaskHold) -> Result:
        starts[task.id] = asyncio.get_running_loop().time()
        await asyncio.sleep(durations[task.id])
        return Result("failed") if task.id in failing else Result("ok")

    async def check() -> None:
        cancel = Cancellation()
        asyncio.get_running_loop().call_later(moment + 0.5, cancel.request)
        results = await execute(
            tasks, perform, cancel=cancel, observe=lambda t, r: endings.append(t.id) if r is not None else None
        )
        assert sorted(endings) == sorted(results) == sorted(t.id for t in tasks)
        assert all(start <= moment + 0.5 for start in starts.values())
        for task_id in starts:
            assert results[task_id].outcome in {"ok", "failed"}  # running tasks are allowed to finish

    run_in_virtual_time(check())


@pytest.mark.looptime(start=0)
async def test_releasing_a_slot_early_starts_the_next_task() -> None:
    log: list[tuple[str, float]] = []

    async def perform(task: Task, hold: TaskHold) -> Result:
        log.append((task.id, asyncio.get_running_loop().time()))
        await asyncio.sleep(2)
        hold.release()
        hold.release()  # must not free a second slot
        await asyncio.sleep(10)
        return Result("ok")

    await execute([Task(x, slots=("lane",)) for x in "abc"], perform)
    assert log == [("a", 0), ("b", 2), ("c", 4)]
    assert asyncio.get_running_loop().time() == 4 + 2 + 10  # the start and the duration of c


@pytest.mark.looptime(start=0)
@pytest.mark.usefixtures("expects_bug")
async def test_timeout_or_exception_fails_only_its_task() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        if task.id == "raises":
            raise RuntimeError("no")
        if task.id == "own-timeout":
            raise TimeoutError
        await asyncio.sleep(100)
        return Result("ok")

    results = await execute(
        [
            Task("slow", budget=5),
            Task("after", needs=("slow",)),
            Task("raises"),
            Task("own-timeout", budget=50),
            Task("fine"),
        ],
        perform,
    )
    assert {k: v.outcome for k, v in results.items()} == {
        "slow": "timed-out",
        "after": "skipped",
        "raises": "failed",
        "own-timeout": "failed",
        "fine": "ok",
    }
    assert results["slow"].finished == 5
    assert results["raises"].reason == "Internal error: RuntimeError: no"


@pytest.mark.looptime(start=0)
async def test_second_cancel_ends_the_run_within_two_seconds() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        try:
            await asyncio.sleep(100)
        except asyncio.CancelledError:
            if task.id == "ignores-cancel":
                await asyncio.sleep(100)
            raise
        return Result("ok")

    cancel = Cancellation()
    loop = asyncio.get_running_loop()
    loop.call_later(1, cancel.request)
    loop.call_later(3, cancel.request)
    results = await execute(
        [Task("ignores-cancel"), Task("obeys-cancel"), Task("never", needs=("ignores-cancel",))], perform, cancel=cancel
    )
    assert loop.time() <= 3 + 2
    assert {r.outcome for r in results.values()} == {"cancelled"}
    assert results["never"].started is None


@pytest.mark.looptime(start=0)
async def test_total_timeout_ends_running_tasks_and_skips_others() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        await asyncio.sleep(10)
        return Result("ok")

    cancel = Cancellation()
    asyncio.get_running_loop().call_later(15, cancel.expire)
    results = await execute([Task("a"), Task("b", needs=("a",)), Task("c", needs=("b",))], perform, cancel=cancel)
    assert [results[x].outcome for x in "abc"] == ["ok", "timed-out", "skipped"]
    assert results["c"].outcome not in DONE  # a skipped task does not count as a success


async def test_task_listed_before_its_dependency_is_rejected() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        return Result("ok")

    with pytest.raises(ValueError, match="a needs b"):
        await execute([Task("a", needs=("b",)), Task("b")], perform)


@pytest.mark.looptime(start=0)
async def test_failures_and_timeouts_are_investigated_after_their_deadline() -> None:
    async def perform(task: Task, hold: TaskHold) -> Result:
        await asyncio.sleep(60 if task.id == "slow" else 1)
        return Result.failed("no") if task.id == "bad" else Result("ok")

    async def investigate(task: Task, result: Result) -> Result:
        await asyncio.sleep(30)
        return Result(result.outcome, "traced")

    tasks = [Task(name, budget=10) for name in ("slow", "bad", "good")]
    results = await execute(tasks, perform, investigate=investigate)
    outcomes = [(result.outcome, result.reason) for result in results.values()]
    assert outcomes == [("timed-out", "traced"), ("failed", "traced"), ("ok", None)]
