"""A deployment tests its links before anything is permanent, and a step that stalls names the link."""

from __future__ import annotations

import json
import re

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.records.errors import ExitCode
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.state import RunView
from tests.faults.first_runs import (
    NETWORKS,
    set_pod_faults,
    start_clusters,
)
from tests.marks import repeated
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox

EAST_GATEWAY = "127.101.1.*"
#: a hold lasts as long as a release may
SHORT_HOLD = {"release": 45.0}


def select(events, kind, /, **fields):
    return [one for one in events if one.type == kind and all(getattr(one, name) == fields[name] for name in fields)]


def list_ledger_charts(events):
    """Return the charts of Bevel that the run has installed."""
    return {one.chart for one in select(events, "release-applied") if one.chart.startswith(("besu-", "fabric-"))}


def list_links(events):
    return {(one.vantage, one.cluster): (one.status, one.code) for one in RunView.of(events).links}


@pytest.mark.parametrize(
    ("network", "pod_faults", "target", "code"),
    [
        ("two-clusters", {"paths": f"{EAST_GATEWAY}:* timeout"}, "east", "link-blocked"),
        repeated("fabric", {"paths": "127.101.2.*:* timeout"}, "west", "link-hairpin"),
        repeated("two-clusters", {"names": "*.east.example.test 127.0.0.1"}, "east", "link-dns"),
        repeated("fabric", {"paths": f"{EAST_GATEWAY}:* silent"}, "east", "link-large-packets"),
        repeated("two-clusters", {"paths": f"{EAST_GATEWAY}:150* 127.101.1.1:80"}, "east", "link-balancer"),
    ],
)
def test_run_holds_until_the_link_works(tmp_path, network, pod_faults, target, code):
    async def deploy():
        async with start_clusters(tmp_path, network) as user:
            if code == "link-balancer":  # the fault leads to port 80, which only a public network serves
                user.edit_preset(access="public")
            await set_pod_faults(user, "west", **pod_faults)

            async def fix_when_held(event):
                if event.type == "step-stalled" and event.is_holding:
                    await set_pod_faults(user, "west", **dict.fromkeys(pod_faults, ""))

            return await user.follow_deployment(fix_when_held)

    events = run_in_virtual_time(deploy())
    (held,) = select(events, "step-stalled", is_holding=True)
    before = events[: held.seq + 1]
    assert list_links(before)["west", target] == ("failed", code)
    assert [finding.code for finding in RunView.of(before).steps["west/links"].findings] == ["NET-LINK"]
    (cleared,) = select(events, "step-stalled", step="west/links", is_over=True)
    assert list_ledger_charts(events[: cleared.seq]) == set()
    assert (events[-1].exit_code, RunView.of(events).steps["west/links"].findings) == (ExitCode.OK, [])


@pytest.mark.parametrize(
    ("network", "fields"),
    [pytest.param("fabric", {}, id="fabric"), repeated("two-clusters", {"exposure": {"rpc": "token"}}, id="besu")],
)
def test_other_domains_need_no_consent_after_a_hold(tmp_path, network, fields):
    clusters = [{**one, "domain": f"other.{one['domain']}"} for one in NETWORKS[network]["clusters"]]

    async def give_up_and_rename():
        async with start_clusters(tmp_path, network) as user:
            user.edit_preset(**fields)
            open_firewall = await activate_fault(user.sandbox.runtime.world, {}, "one-way:west")
            held = await user.follow_deployment(budgets=SHORT_HOLD)
            check = await user.run("check -o json")
            diagnosis = await user.run("diagnose -o json")
            status = await user.run("status")
            async with api.watch([api.load(str(user.preset))], kubeconfig=str(user.sandbox.kubeconfig)) as watching:
                await watching.probe()
                assert [root.code for root in api.diagnose(watching.now()).roots] == ["NET-LINK"]
            await open_firewall()
            user.edit_preset(clusters=clusters)
            return held, check, diagnosis, status, await user.deploy()

    held, check, diagnosis, status, renamed = run_in_virtual_time(give_up_and_rename())
    assert (held[-1].exit_code, list_ledger_charts(held)) == (ExitCode.FAILED, set())
    assert held[-1].error.startswith("west/links: Pods in west cannot reach east")

    failures = {
        (one["code"], one["vantage"]) for one in json.loads(check.output)["results"] if one["status"] == "failed"
    }
    assert check.code == ExitCode.UNREACHABLE
    assert {failure for failure in failures if not failure[0].startswith("ledger-")} == {("link-blocked", "west")}
    roots = [one for one in json.loads(diagnosis.output)["findings"] if one["caused_by"] is None]
    assert [(one["code"], one["name"]) for one in roots] == [("NET-LINK", "west -> east")]
    titles, east, west = status.output.split("\n\n")[1].splitlines()
    assert "✗" not in east and west.count("✗") == 1 and west.index("✗") == titles.index("LINKS"), status.output
    assert renamed.code == ExitCode.OK, renamed.output


def test_run_and_status_place_a_partition_in_the_same_cell(tmp_path):
    async def deploy():
        async with start_clusters(tmp_path, "three-clusters", "partition:north") as user:
            run = await user.deploy("--yes --timeout 60s")
            return run.output, (await user.run("status")).output

    for output in run_in_virtual_time(deploy()):
        marks = dict(re.findall(r"^  (east|west|north) +\S+ +● +● +(\S)", output, re.MULTILINE))
        assert marks == {"east": "○", "west": "○", "north": "✗"}, output
        fix = output[output.rindex("\nFix  ") :]
        rules = sorted(re.findall(r"TCP .* from (\w+) .* to (\w+)", fix))
        assert rules == [("east", "north"), ("north", "east"), ("north", "west"), ("west", "north")]
        assert fix.count("Allow these connections") == 1
        assert "pods in north cannot reach east or west, and pods in east and west cannot reach north" in output.lower()


def forbid_probe_pods(request):
    if (
        "selfsubjectaccessreviews" not in request.path
        and request.method == "GET"
        and "bevel-tui-probe" in request.query_string
    ):
        raise ApiRefusal(403, "forbidden", reason="Forbidden")


def test_pod_that_cannot_run_holds_nothing_and_a_failed_step_says_so(tmp_path):
    async def deploy():
        async with start_clusters(tmp_path, "fabric", "one-way:west") as user:
            user.sandbox.clusters["west"].faults.append(forbid_probe_pods)
            return await user.follow_deployment()

    events = run_in_virtual_time(deploy())
    assert list_links(events)["west", "east"] == ("skipped", None)
    assert [one.cluster for one in select(events, "notice", code="links-untested")] == ["west"]
    assert "fabric-orderernode" in list_ledger_charts(events)
    (failed,) = select(events, "step-finished", outcome="failed", kind="release")
    (warning,) = select(events, "notice", level="warning", step=failed.step)
    release = failed.step.rpartition("/")[2]
    assert warning.text.partition(": ")[0] == f"The connections of release {release} were not tested from a pod"


@pytest.mark.parametrize("network", ["two-clusters", repeated("fabric")])
def test_edit_holds_a_new_organization_but_no_resumption(tmp_path, network):
    async def edit_and_resume():
        async with start_clusters(tmp_path, network) as user:
            whole = yaml.safe_load(user.preset.read_text())
            east, west = whole["clusters"]
            if network == "fabric":
                whole["organizations"][0]["fabric"]["peers"] = 1
            user.edit_preset(clusters=[east], organizations=whole["organizations"][:1])
            await user.follow_deployment()
            unchanged = await user.follow_deployment()
            user.edit_preset(**whole)
            world = user.sandbox.runtime.world
            open_firewall = await activate_fault(world, {}, "one-way:west")
            held = [await user.follow_deployment(budgets=SHORT_HOLD) for _ in range(2)]
            await open_firewall()
            user.edit_preset(clusters=[east, {**west, "domain": f"other.{west['domain']}"}])
            renamed = await user.follow_deployment()
            user.edit_preset(clusters=[east, west])
            too_late = await user.follow_deployment()
            user.edit_preset(clusters=[east, {**west, "domain": f"other.{west['domain']}"}])
            await user.run("destroy --yes")
            await activate_fault(world, {}, "one-way:west")
            return unchanged, held, renamed, too_late, await user.follow_deployment()

    unchanged, held, renamed, too_late, resumed = run_in_virtual_time(edit_and_resume())
    for events in held:
        assert (events[-1].exit_code, list_ledger_charts(events)) == (ExitCode.FAILED, set())
        # The founder's cluster has only one new link.
        assert {ends for ends in list_links(events) if ends[0] == "east"} == {("east", "west")}
    assert renamed[-1].exit_code == ExitCode.OK, renamed[-1].error
    assert too_late[-1].exit_code == ExitCode.USAGE
    for events in (unchanged, resumed):
        assert select(events, "step-started", kind="links") == []
    assert list_ledger_charts(resumed)


def test_links_to_another_operator_are_tested_but_hold_nothing(tmp_path):
    async def deploy_both():
        async with start_clusters(tmp_path, "two-clusters") as user:
            user.edit_preset(access="public")  # with an allowlist, alpha would wait for beta's bundle
            first = await user.deploy("--yes --as alpha")
            await set_pod_faults(user, "west", paths=f"{EAST_GATEWAY}:* timeout")
            second = await user.deploy("--yes --as beta --wait --timeout 25s")
            await set_pod_faults(user, "east", paths="127.101.2.*:* timeout")
            return first, second, await user.run("check --as alpha -o json")

    first, second, check = run_in_virtual_time(deploy_both())
    statuses = {one.target: one.status for one in RunView.of(first.events).checks if one.id == "cluster-path"}
    assert (first.code, statuses) == (ExitCode.OK, {"east -> east": "ok", "east -> west": "skipped"})
    assert select(first.events, "finding-raised", step="east/links") == []

    assert list_links(second.events)["west", "east"] == ("failed", "link-blocked")
    (warning,) = (one.finding for one in select(second.events, "finding-raised", step="west/links"))
    assert (warning.severity, warning.name) == ("warning", "west -> east")
    assert select(second.events, "step-stalled", is_holding=True) == []

    paths = {one["target"]: one["code"] for one in json.loads(check.output)["results"] if one["id"] == "cluster-path"}
    assert (check.code, paths) == (ExitCode.UNREACHABLE, {"east -> east": None, "east -> west": "path-inside"})


def test_time_limit_during_the_final_checks_leaves_one_cause(tmp_path):
    cancel = Cancellation()

    async def expire_when_retried(event):
        if event.type == "check-retried" and event.result.code == "path-inside":
            cancel.expire()

    async def deploy():
        async with start_clusters(tmp_path, "three-clusters", "one-way:west") as user:
            return await user.follow_deployment(expire_when_retried, cancel=cancel, ignore_links=True)

    events = run_in_virtual_time(deploy())
    (cause,) = list_run_causes(RunView.of(events))
    assert (events[-1].exit_code, cause.problem.code) == (ExitCode.TIMEOUT, "NET-LINK")
    assert (cause.number, cause.places) == (1, {("west", "LINKS")})
    assert re.findall(r"TCP 443, 15010 from west .* to (\w+)", cause.problem.remedy) == ["east", "north"]
