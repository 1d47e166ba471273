"""A deployment tests its links before anything is permanent, but does not wait for those to another operator."""

from __future__ import annotations

import json

import pytest

from bevel_tui import api
from bevel_tui.records.errors import ExitCode
from bevel_tui.sandbox.faults.inject import activate_fault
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
