"""A Job that fails again and again is named with its own error, and given up at the third time."""

from __future__ import annotations

import asyncio
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.operations.deploy.install.job_errors import JobErrors
from bevel_tui.records.steps import ObjectRef

JOB = ObjectRef("batch/v1", "Job", "certs", "alpha")
SECRET = ObjectRef("v1", "Secret", "node-tls", "alpha")
REFUSED = "Error: Response from server: Error Code: 20 - Authentication failure"


def told(errors: JobErrors, missing: tuple[ObjectRef, ...] = ()) -> list[tuple[str, bool]]:
    return [(finding.cause, finding.terminal) for finding in errors.findings("east", [JOB], missing)]


def test_the_same_error_three_times_ends_the_wait() -> None:
    errors = JobErrors()
    for attempt in range(3):
        assert not any(terminal for _, terminal in told(errors))
        errors.ended(
            "certs", "main", [f"2026/01/0{attempt} starting", REFUSED, "cp: cannot stat"], attempt, failed=True
        )
        assert REFUSED in told(errors)[0][0]
    ((cause, is_terminal),) = told(errors)
    assert is_terminal and "3 times" in cause and cause.endswith(REFUSED)


def test_different_errors_are_no_reason_to_give_up() -> None:
    errors = JobErrors()
    for words in ("error: no token", "error: no certificate", "error: no key"):
        errors.ended("certs", "main", [words], 0.0, failed=True)
    ((cause, is_terminal),) = told(errors)
    assert not is_terminal and cause.endswith("error: no key") and "times" not in cause


def test_a_component_that_does_not_answer_gets_time_to_start() -> None:
    errors = JobErrors()
    for now, terminal in ((0.0, False), (2.0, False), (18.0, False), (44.0, True)):
        errors.ended("certs", "main", ["Error: dial tcp: lookup peer0.alpha: no such host"], now, failed=True)
        assert told(errors)[0][1] is terminal


def test_a_missing_object_is_no_error_of_a_job() -> None:
    """Bevel's scripts ask for their Secret before they create it."""
    errors = JobErrors()
    absent = 'Error from server (NotFound): secrets "node-tls" not found'
    errors.ended("certs", "main", [absent, "wget: bad address 'map.example'"], 1.0, failed=True)
    ((cause, is_terminal),) = told(errors)
    assert not is_terminal and cause.endswith("wget: bad address 'map.example'")


def test_job_error_counts_while_its_result_is_missing() -> None:
    errors = JobErrors()
    for _ in range(3):
        errors.ended("certs", "main", [REFUSED, "Certificate generation complete."], 0.0, failed=False)
    assert told(errors) == []
    ((cause, terminal),) = told(errors, missing=(SECRET,))
    assert SECRET.name in cause and "3 times" in cause and cause.endswith(REFUSED)
    assert terminal
    errors.ended("certs", "main", ["done"], 1.0, failed=False)
    assert told(errors, missing=(SECRET,)) == []


def attempt(cluster: Any, restarts: int) -> None:
    ended = {"terminated": {"exitCode": 1, "reason": "Error"}}
    status = {"name": "main", "restartCount": restarts, "state": ended, "lastState": ended if restarts else {}}
    cluster.put(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": "genesis-init-x",
                "namespace": "alpha",
                "ownerReferences": [{"kind": "Job", "name": "genesis-init", "controller": True}],
            },
            "status": {"phase": "Running", "containerStatuses": [status]},
        }
    )


@pytest.mark.looptime(start=0)
async def test_a_refused_job_is_named_at_its_first_failure(harness: Any) -> None:
    cluster = harness.clusters["east"]
    cluster.stuck.add("genesis-init")
    cluster.log["alpha/genesis-init-x/main"] = ("enrolling", REFUSED)
    loop = asyncio.get_running_loop()
    for restarts, when in enumerate((20.0, 32.0, 54.0)):
        loop.call_later(when, attempt, cluster, restarts)
    seen = []
    events = await harness.run()
    seen = [e for e in events if e.type == "finding-raised" and e.finding.kind == "Job"]
    assert [(e.finding.terminal, REFUSED in e.finding.cause) for e in seen] == [(False, True), (True, True)]
    (end,) = [e for e in events if e.type == "step-finished" and e.step == "east/alpha/genesis"]
    assert end.outcome == "failed"
    assert REFUSED in end.reason
    assert 54 <= end.duration < 60


@pytest.mark.looptime(start=0)
async def test_log_of_a_new_attempt_does_not_explain_the_failure(harness: Any) -> None:
    """The kubelet starts the container again before its log is read."""
    cluster = harness.clusters["east"]
    cluster.stuck.add("genesis-init")
    cluster.log["alpha/genesis-init-x/main"] = ("enrolling",)
    cluster.log_before["alpha/genesis-init-x/main"] = ("enrolling", REFUSED)

    def fail_and_restart() -> None:
        attempt(cluster, 0)
        pod = cluster.objects["v1", "Pod", "alpha", "genesis-init-x"]
        pod["status"]["containerStatuses"][0]["state"] = {"running": {}}

    asyncio.get_running_loop().call_later(20.0, fail_and_restart)
    events = await harness.run(timeout=60.0)
    seen = [e.finding.cause for e in events if e.type == "finding-raised" and e.finding.kind == "Job"]
    assert seen and REFUSED in seen[0]


@pytest.mark.looptime(start=0)
async def test_a_crashing_pod_of_a_needed_release_is_named(harness: Any) -> None:
    """The validator waits, because a pod of the genesis' release, which it needs, has begun to crash."""
    cluster = harness.clusters["east"]
    cluster.stuck.add("validator-1")
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": "genesis-init-crash",
            "namespace": "alpha",
            "ownerReferences": [{"kind": "Job", "name": "genesis-init", "controller": True}],
        },
        "status": {
            "phase": "Running",
            "containerStatuses": [
                {
                    "name": "ca",
                    "restartCount": 4,
                    "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                    "lastState": {"terminated": {"exitCode": 2}},
                }
            ],
        },
    }
    cluster.log["alpha/genesis-init-crash/ca"] = ("panic: no key",)
    asyncio.get_running_loop().call_later(60, cluster.put, pod)
    events = await harness.run(timeout=120.0)
    named = [e for e in events if e.type == "finding-raised" and e.step == "east/alpha/validator-1"]
    assert any(e.finding.code == "POD-CRASH" and "panic: no key" in e.finding.cause for e in named), named


@pytest.mark.looptime(start=0)
async def test_the_old_error_of_a_container_that_is_ready_again_is_not_printed(harness: Any) -> None:
    cluster = harness.clusters["east"]
    cluster.stuck.add("validator-1")
    owner = {"kind": "Job", "name": "genesis-init", "controller": True}
    ended = {"terminated": {"exitCode": 2}}
    recovered = {"name": "ca", "ready": True, "restartCount": 1, "state": {"running": {}}, "lastState": ended}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "genesis-init-old", "namespace": "alpha", "ownerReferences": [owner]},
        "status": {"phase": "Running", "containerStatuses": [recovered]},
    }
    cluster.log["alpha/genesis-init-old/ca"] = ("panic: no key",)
    asyncio.get_running_loop().call_later(60, cluster.put, pod)
    events = await harness.run(timeout=120.0)
    assert not [event for event in events if event.type == "log-line" and "panic" in event.text]


@pytest.mark.looptime(start=0)
async def test_known_log_line_is_no_error_until_the_job_has_failed_for_good(harness: Any) -> None:
    cluster = harness.clusters["east"]
    cluster.stuck.add("genesis-init")
    cluster.log["alpha/genesis-init-x/main"] = ("Error: can't read the block: &{NOT_FOUND}",)
    for restarts, when in enumerate((20.0, 32.0, 54.0)):
        asyncio.get_running_loop().call_later(when, attempt, cluster, restarts)
    findings = [event.finding for event in await harness.run() if event.type == "finding-raised"]
    seen = [(finding.code, finding.severity) for finding in findings]
    assert seen[:3] == [("JOB-BACKOFF", "warning"), ("JOB-BACKOFF", "error"), ("FAB-BLOCK", "error")]
    assert findings[0].remedy.startswith("No action is needed yet")


@pytest.mark.looptime(start=0)
async def test_a_failure_is_not_counted_again_when_the_container_restarts(harness: Any) -> None:
    cluster = harness.clusters["east"]
    cluster.stuck.add("genesis-init")
    cluster.log["alpha/genesis-init-x/main"] = (REFUSED,)
    ended = {"terminated": {"exitCode": 1}}
    owner = {"kind": "Job", "name": "genesis-init", "controller": True}
    metadata = {"name": "genesis-init-x", "namespace": "alpha", "uid": "x", "ownerReferences": [owner]}
    failed = {"name": "main", "restartCount": 0, "state": ended}
    restarted = {"name": "main", "restartCount": 1, "state": {"running": {"startedAt": ""}}, "lastState": ended}
    for when, status in ((20, failed), (30, restarted)):
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "status": {"containerStatuses": [status]}}
        asyncio.get_running_loop().call_later(when, cluster.put, pod)
    events = await harness.run(timeout=120.0)
    reasons = {reason for event in events if event.type == "step-waiting" for reason in event.waiting_for}
    assert {reason for reason in reasons if REFUSED in reason} == {f"Job genesis-init failed: {REFUSED}"}
