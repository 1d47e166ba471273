"""The deadlines of simulated Jobs, and how long finished ones are kept."""

from __future__ import annotations

import pytest

from bevel_tui.reachability.probe_pod.job import ROLE, ROLE_PROBE
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.workloads.jobs import seconds_until_deadline
from tests.sandbox.conftest import start_sandbox
from tests.sandbox.manifests import condition, job


@pytest.mark.parametrize(
    ("labels", "expected_seconds"), [({}, 100), ({ROLE: ROLE_PROBE}, 6000), ({ROLE: "fabric-ledger"}, 6000)]
)
def test_deadlines_of_our_jobs_ignore_the_speed(labels, expected_seconds):
    limited_job = {"metadata": {"labels": labels}, "spec": {"activeDeadlineSeconds": 6000}}
    assert seconds_until_deadline(limited_job, timestamp(), 60.0) == pytest.approx(expected_seconds, abs=30)


def test_a_job_without_a_deadline_has_time():
    assert seconds_until_deadline({"metadata": {}, "spec": {}}, timestamp(), 60.0) is None


@pytest.mark.sandbox
async def test_our_finished_jobs_keep_their_logs_at_any_speed(tmp_path):
    our_job, chart_job = job("ours"), job("chart")
    our_job["metadata"]["labels"] = {ROLE: "any"}
    our_job["spec"]["ttlSecondsAfterFinished"] = 1500
    chart_job["spec"]["ttlSecondsAfterFinished"] = 3000
    async with start_sandbox(tmp_path, "east", speed=1000) as box:
        await box.apply("east", our_job)
        await box.until("east", ("Job",), lambda: condition(box.state("east", "Job", "ours"), "Complete"))
        await box.apply("east", chart_job)
        await box.until("east", ("Job",), lambda: box.state("east", "Job", "chart"))
        await box.until("east", ("Job",), lambda: not box.state("east", "Job", "chart"))
        (pod,) = await box.clients["east"].list("v1", "Pod", "test", labels="job-name=ours")
        assert await box.clients["east"].logs("test", pod["metadata"]["name"], "main")
