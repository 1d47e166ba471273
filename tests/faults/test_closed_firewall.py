"""A first deployment behind a closed firewall shows the broken hop, and keeps failing until the firewall is open."""

from __future__ import annotations

import json

import pytest

from bevel_tui import api
from bevel_tui.operations.deploy.probe.needed_paths import list_needed_endpoints
from bevel_tui.plan.observed.stored_records import FAILED_CHECKS, inventory_ref
from bevel_tui.platforms.common.versions.version_facts import list_version_notes
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.link_tests import LINK_TEST
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.report import page
from bevel_tui.views.state import RunView
from tests.faults.first_runs import assert_failure_is_reported, find_first_problem, set_pod_faults, start_clusters
from tests.marks import repeated
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox


async def read_inventory(user):
    return KubeObject(await user.sandbox.runtime.world.sites["east"].client.get(inventory_ref("first")))


@pytest.mark.repeated
def test_failed_check_is_repeated_until_the_path_works(tmp_path, monkeypatch):
    monkeypatch.setenv("TERM", "dumb")
    questions = []

    async def deploy_four_times():
        async with start_clusters(tmp_path, "gateway") as user:
            await set_pod_faults(user, "east", paths="*:443 refused")
            runs = [await user.deploy()]
            failed_inventory = await read_inventory(user)
            assert set(failed_inventory.annotations) == {FAILED_CHECKS, f"{LINK_TEST}east"}

            # The failure is stored in the cluster, so a run without the local journals repeats the check too.
            monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "another-machine"))
            runs.append(await user.deploy())

            # Open the firewall. The third run passes, so the fourth no longer needs to check from inside the clusters.
            await set_pod_faults(user, "east", paths="")
            runs.append(await user.deploy())
            inventory = await read_inventory(user)
            assert (inventory.data, set(inventory.annotations)) == (failed_inventory.data, {f"{LINK_TEST}east"})
            return [*runs, await user.deploy("", on_question=lambda: questions.append("asked"))]

    runs = run_in_virtual_time(deploy_four_times())
    assert [run.code for run in runs] == [ExitCode.UNREACHABLE, ExitCode.UNREACHABLE, ExitCode.OK, ExitCode.OK]
    for run in runs[:2]:
        assert find_first_problem(run.events).trace.stops_at == "address"
    assert_failure_is_reported(runs[0], ExitCode.UNREACHABLE)
    # The fourth run changes nothing, so it needs no --yes, and it checks only from this machine.
    assert questions == []
    assert {event.result.vantage for event in runs[-1].events if event.type == "check-done"} == {"here"}


def test_unchanged_replay_shows_the_notes_about_an_old_version(tmp_path, monkeypatch):
    monkeypatch.setenv("TERM", "dumb")

    async def replay():
        async with start_clusters(tmp_path, "node") as user:
            user.preset.write_text(user.preset.read_text().replace("type: besu", "type: besu\n  version: 22.10.2"))
            await user.deploy()
            return await user.deploy("", on_question=lambda: None), list_version_notes(api.load(str(user.preset)))

    run, notes = run_in_virtual_time(replay())
    assert run.code == 0, run.output
    assert f"note: {notes[0]}" in " ".join(run.output.split())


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
    ("faults", "pod_faults", "expected"),
    [
        repeated((), {"names": "*.east.example.test"}, ("west", "east", "dns"), id="dns"),
        repeated((), {"paths": "127.101.2.*:* refused"}, ("west", "west", "address"), id="hairpin"),
        repeated(("forwarder-down:east",), {}, ("east", "east", "address"), id="load-balancer"),
        repeated(("crash:joinchannel*",), {}, None, id="working-path"),
    ],
)
def test_failed_job_blames_only_a_broken_hop(tmp_path, faults, pod_faults, expected):
    async def deploy():
        async with start_clusters(tmp_path, "fabric", *faults) as user:
            await set_pod_faults(user, "west", **pod_faults)
            return await user.deploy("--yes --ignore-links")

    run = run_in_virtual_time(deploy())
    trace = find_first_problem(run.events).trace
    assert (trace and (trace.origin, trace.cluster, trace.stops_at)) == expected, run.output
    assert_failure_is_reported(run, 1)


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


@pytest.mark.repeated
def test_forbidden_probe_neither_fails_the_run_nor_clears_the_mark(tmp_path):
    def forbid_jobs(request):
        if request.method == "POST" and request.path.endswith("/jobs"):
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    async def deploy():
        async with start_clusters(tmp_path, "gateway") as user:
            await set_pod_faults(user, "east", paths="*:443 refused")
            await user.deploy()
            user.sandbox.clusters["east"].faults.append(forbid_jobs)
            assert (await user.deploy()).code == 0
            assert FAILED_CHECKS in (await read_inventory(user)).annotations

    run_in_virtual_time(deploy())


@pytest.mark.usefixtures("expects_bug")
def test_bug_in_a_report_does_not_change_the_result(tmp_path, monkeypatch):
    monkeypatch.setattr(page, "render", lambda report: report["no such field"])

    async def deploy():
        async with start_clusters(tmp_path, "node", "expired") as user:
            return await user.deploy()

    run = run_in_virtual_time(deploy())
    assert run.code == 3
    assert "warning: The report could not be created." in run.output
