"""A first deployment behind a closed firewall shows the broken hop, and keeps failing until the firewall is open."""

from __future__ import annotations

import json

import pytest

from bevel_tui import api
from bevel_tui.operations.deploy.probe.needed_paths import list_needed_endpoints
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.report import page
from bevel_tui.views.state import RunView
from tests.faults.first_runs import assert_failure_is_reported, find_first_problem, start_clusters
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox


def test_failed_job_is_traced_to_the_other_cluster(tmp_path):
    async def deploy_three_times():
        async with start_clusters(tmp_path, "fabric") as user:
            open_firewall = await activate_fault(user.sandbox.runtime.world, {}, "one-way:west")
            ignored = await user.deploy("--yes --ignore-links")
            diagnosis = await user.run("diagnose -o json")
            retried = await user.deploy()
            await open_firewall()
            return [ignored, retried, await user.deploy()], json.loads(diagnosis.output)

    runs, diagnosis = run_in_virtual_time(deploy_three_times())
    assert [one["code"] for one in diagnosis["findings"] if one["caused_by"] is None] == ["NET-LINK"]
    assert [run.code for run in runs] == [1, 1, 0]
    for run in runs[:2]:
        problem = find_first_problem(run.events)
        assert (problem.trace.origin, problem.trace.cluster, problem.trace.stops_at) == ("west", "east", "address")
        assert run.events[-1].remedy == problem.remedy
        (shown,) = list_run_problems(RunView.of(run.events))
        findings = [event.finding for event in run.events if event.type == "finding-raised"]
        job_failure = [one for one in findings if one.code == "JOB-BACKOFF"][-1]
        assert (shown.cause, shown.evidence[-1]) == (problem.cause, job_failure.cause)
    assert_failure_is_reported(runs[0], 1)


@pytest.mark.parametrize(
    ("preset", "step", "clusters"),
    [
        ("corda-two-clusters", "west/manufacturer-ns/node-manufacturer-1", {"east"}),
        ("fabric-two-clusters", "east/supplychain-net/peer0-allchannel", {"east", "west"}),
        ("indy-two-clusters", "east/authority-ns/university-endorser-id", {"west"}),
        ("besu-two-clusters", "east/supplychain-bes/genesis", set()),
    ],
)
def test_needed_paths_follow_from_values_or_dependencies(preset, step, clusters):
    plan = api.plan(api.load(preset))
    assert {endpoint.cluster for endpoint in list_needed_endpoints(plan.steps, plan.step(step))} == clusters


@pytest.mark.usefixtures("expects_bug")
def test_bug_in_a_report_does_not_change_the_result(tmp_path, monkeypatch):
    monkeypatch.setattr(page, "render", lambda report: report["no such field"])

    async def deploy():
        async with start_clusters(tmp_path, "node", "expired") as user:
            return await user.deploy()

    run = run_in_virtual_time(deploy())
    assert run.code == 3
    assert "warning: The report could not be created." in run.output
