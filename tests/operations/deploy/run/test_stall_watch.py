"""What counts as a step's progress, and when a stall is reported, explained and over."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.clusters.stop_pause_retry import WorkSignal
from bevel_tui.operations.deploy.run.stall_watch import StallWatch
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records import events
from bevel_tui.records.checks import LINK_CHECK, CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.problem import Problem
from bevel_tui.system.tasks import run_tasks
from tests.virtual_clock import run_in_virtual_time

QUOTA = Finding(code="QUOTA", severity="error", cluster="east", kind="Job", name="a", cause="Full.", remedy="Raise it.")


def change_pod(name, state="progressing", message=""):
    return events.ResourceChanged(step="a", cluster="east", kind="Pod", name=name, state=state, message=message)


def wait_for(reason):
    return events.StepWaiting(step="a", cluster="east", waiting_for=(reason,))


def list_stalls(script, kind="release", answers=()):
    """Feed one event of `script` every 20 seconds. Each search for causes gets the next of `answers`."""
    emitted = []
    answers = iter(answers)

    async def find_causes(step_id):
        yield next(answers, ())

    async def watch_step():
        watch = StallWatch(emitted.append, Progress(), WorkSignal())
        watch.find_causes = find_causes
        watch.observe(events.StepStarted(step="a", kind=kind, cluster="east"))
        async with run_tasks(watch.run()):
            for event in script:
                watch.observe(event)
                await asyncio.sleep(20)

    run_in_virtual_time(watch_step())
    return [event for event in emitted if event.type == "step-stalled"]


def test_slow_progress_is_no_stall():
    assert list_stalls([change_pod(f"pod-{number}") for number in range(6)]) == []


@pytest.mark.parametrize(
    ("kind", "script"),
    [
        ("release", [change_pod("pod", message=f"{number} restarts") for number in range(3)]),
        ("address", [wait_for(f"an address, for {number} s") for number in range(3)]),
    ],
)
def test_rising_counter_is_no_progress(kind, script):
    assert 30 <= list_stalls(script, kind)[0].seconds <= 32


def test_cause_is_withdrawn_once_it_is_gone_and_progress_ends_the_stall():
    stalls = list_stalls([*[change_pod("pod")] * 4, change_pod("pod", "ready")], answers=[[QUOTA], []])
    assert [(stall.causes, stall.is_over) for stall in stalls] == [
        ((), False),
        ((QUOTA.id,), False),
        ((), False),
        ((), True),
    ]


def expire_steps(kind, clusters, script=(), waits=None):
    """Run one step in each cluster until the time limit, and return their problems and the findings by step."""
    emitted = []
    progress = Progress()
    progress.waits = waits or {}

    async def expire():
        watch = StallWatch(emitted.append, progress, WorkSignal())
        for event in (*(events.StepStarted(step=name, kind=kind, cluster=name) for name in clusters), *script):
            watch.observe(event)
        late = Result("timed-out", problem=Problem("the run reached its time limit"))
        return [watch.explain_timeout(name, late).problem for name in clusters]

    return run_in_virtual_time(expire()), [(event.step, event.finding.cause) for event in emitted]


def test_checks_that_time_out_behind_one_firewall_have_one_cause():
    retries = []
    for target in ("east", "north"):
        result = CheckResult(
            id=LINK_CHECK,
            cluster=target,
            vantage="west",
            target=f"west -> {target}",
            status="failed",
            code="link-blocked",
            summary=f"pods in west cannot reach {target}",
            remedy=f"Allow:\nwest to {target}",
            facts={"reason": "no response"},
        )
        retries.append(events.CheckRetried(result=result, seconds_left=5))
    clusters = ("east", "west", "north")
    problems, findings = expire_steps("check", clusters, retries)
    assert findings == [(name, "Pods in west cannot reach east or north: no response.") for name in clusters]
    assert {problem.remedy for problem in problems} == {"Allow:\nwest to east\nwest to north"}


def test_check_that_times_out_keeps_its_own_fix_and_the_others_only_wait():
    result = CheckResult(id="dns-resolves", cluster="east", target="a", status="failed", summary="no", remedy="Add it.")
    (east, west), _ = expire_steps("check", ("east", "west"), [events.CheckRetried(result=result, seconds_left=5)])
    assert (east.remedy, west.code) == ("Add it.", events.STEP_AWAITED)


def test_timeout_while_waiting_for_another_operator_says_whom_to_ask():
    wait = OperatorWait(organizations=("bank",), subject="the genesis block", source="bundle")
    (problem,), _ = expire_steps("handoff", ("east",), waits={"east": wait})
    assert problem.cause == "the run reached its time limit while waiting for bank (the genesis block)"
    assert problem.remedy == (
        "Ask the operator of bank to deploy, which writes a bundle for you. "
        "Then run the same command again, which continues where this run stopped."
    )
