"""After an edit, the output keeps to what the run affected, but never omits a risk."""

from __future__ import annotations

import io

import pytest

from bevel_tui import api
from bevel_tui.cli.common.effects_prompt import list_known_quirks
from bevel_tui.cli.output import summary
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.network import rules
from bevel_tui.network.load import parse
from bevel_tui.reachability.catalogue import KINDS
from bevel_tui.reachability.ledger_summary import summarize_ledger_checks
from bevel_tui.records import events
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.effects import RESTRICTION_PENDING, ShownEffects
from bevel_tui.records.open_items import OpenItem
from bevel_tui.views.deployment.next_steps import NextStep
from bevel_tui.views.deployment.run_relevance import CLUSTER_QUIRKS
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.state import RunView

MAKER, BANK, GATEWAY = "east/maker/node", "west/bank/node", "west/ingress/gateway"
PRESET = """
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform: {type: besu}
gateway: {type: haproxy}
clusters:
  - {name: east, context: east, domain: east.example.test}
  - {name: west, context: west, domain: west.example.test}
  - {name: north, context: north, domain: north.example.test}
organizations:
  - {name: maker, cluster: east, besu: {validators: 1}}
  - {name: bank, cluster: west, besu: {validators: 1}}
"""
THIRD = "  - {name: shop, cluster: north, besu: {validators: 1}}\n"


def run_edit(*more, applied=(), added=(), **ending):
    steps, endpoints, progress = [], [], []
    for step_id in (MAKER, BANK, GATEWAY):
        cluster, namespace, release = step_id.split("/")
        place = {"cluster": cluster, "namespace": namespace, "release": release}
        node = {} if step_id == GATEWAY else {"organization": namespace, "is_node": True}
        steps.append(events.PlannedStep(id=step_id, kind="release", existed=step_id not in added, **place, **node))
        if node:
            address = {"id": f"{step_id}/rpc", "url": f"http://{namespace}.test", "is_main": True}
            endpoints.append(events.EndpointSummary(cluster=cluster, organization=namespace, **address))
        if step_id in (*applied, *added):
            action = "install" if step_id in added else "upgrade"
            chart = {"chart": "node", "chart_version": "1", "chart_source": "own", "chart_digest": "", "driver": ""}
            progress.append(events.ReleaseApplied(step=step_id, action=action, **chart, **place))
            progress.append(
                events.StepFinished(step=step_id, kind="release", cluster=cluster, outcome="ok", duration=1)
            )
    started = events.RunStarted(network="trade", plan="1", platform="besu", clusters=("east", "west"), steps=steps)
    ending = {"outcome": "ok", "exit_code": 0, "was_deployed": True, **ending}
    view = RunView()
    for event in (started, *more, *progress, events.RunFinished(duration=1, endpoints=endpoints, **ending)):
        view.apply(event)
    return view


def print_short(view, *steps, **options):
    stream = io.StringIO()
    summary.write(TextStream(stream), view, steps, **options)
    return stream.getvalue()


def warn_in_west(code):
    result = CheckResult(id=code, cluster="west", target="a.test", status="warning", summary="odd", code=code)
    return events.CheckDone(result=result)


def announce(code, **fields):
    return events.Notice(text=f"about {code}", code=code, is_effect=True, **fields)


@pytest.mark.parametrize(
    ("sign", "has_shown_plan", "is_listed"), [("~", True, False), ("~", False, True), ("-", True, True)]
)
def test_a_confirmed_plan_is_only_repeated_if_it_has_removed_something(sign, has_shown_plan, is_listed):
    view = run_edit(events.ChangesPlanned(rows=[{"sign": sign, "subject": "bank/node"}]))
    assert (f"  {sign} bank/node" in print_short(view, has_shown_plan=has_shown_plan)) == is_listed


@pytest.mark.parametrize("has_shown_plan", [True, False])
def test_a_lost_manual_change_is_said_once(has_shown_plan):
    view = run_edit(announce("value-overwritten", level="warning"))
    assert ("about value-overwritten" in print_short(view, has_shown_plan=has_shown_plan)) != has_shown_plan


def test_a_confirmed_plan_is_repeated_if_the_result_differs():
    plan = events.ChangesPlanned(rows=[{"sign": "~", "subject": "bank/node", "steps": [BANK]}])
    text = print_short(run_edit(plan, outcome="failed", exit_code=1), has_shown_plan=True)
    assert "Changes    1 not started" in text.splitlines()


@pytest.mark.parametrize(
    ("run", "is_shown"),
    [
        pytest.param({}, False, id="repeat"),
        pytest.param({"applied": [BANK]}, False, id="restart"),
        pytest.param({"added": [MAKER]}, True, id="new node elsewhere"),
        pytest.param({"added": [BANK]}, True, id="new node"),
        pytest.param({"applied": [GATEWAY]}, True, id="gateway"),
        pytest.param({"was_deployed": False}, True, id="first deployment"),
    ],
)
def test_a_quirk_is_only_shown_if_it_concerns_the_run(run, is_shown):
    view = run_edit(warn_in_west("dns-split-horizon"), **run)
    text = print_short(view)
    assert ("[dns-split-horizon]" in text) == is_shown
    assert ("! 1 warning unrelated to this run: bevel-tui report" in text) != is_shown
    assert "[dns-split-horizon]" in print_short(view, is_wide=True)


def test_a_quirk_is_shown_after_an_edit_that_needs_no_release():
    edit = events.ChangesPlanned(rows=[{"sign": "~", "subject": "DNS: mode"}])
    assert "[dns-split-horizon]" in print_short(run_edit(edit, warn_in_west("dns-split-horizon")))


def test_warnings_about_security_data_or_anything_new_are_all_shown():
    kinds = [kind for kind in KINDS if kind.id.startswith(("exposure", "tls", "ledger"))]
    codes = ["not-classified", "dns-dnssec-bogus", *(failure.code for kind in kinds for failure in kind.failures)]
    notices = [events.Notice(level="warning", text=f"about {code}", code=code) for code in (None, "claim-stays")]
    text = print_short(run_edit(*map(warn_in_west, codes), *notices))
    assert [code for code in codes if f"[{code}]" not in text] == []
    assert [notice.code for notice in notices if notice.text not in text] == []


def test_quirks_are_codes_that_checks_report():
    assert CLUSTER_QUIRKS - {failure.code for kind in KINDS for failure in kind.failures} == set()


def test_only_the_warning_that_the_ledger_line_states_is_omitted():
    checks = [warn_in_west("ledger-behind"), warn_in_west("ledger-few-peers")]  # with the same words
    line = summarize_ledger_checks([check.result for check in checks], "east", "trade", lambda _: ())
    text = print_short(run_edit(*checks, events.CheckDone(result=line)))
    assert [row for row in text.splitlines() if row.endswith("]")] == ["! a.test: odd [ledger-few-peers]"]


def test_the_next_command_follows_the_open_items_and_settled_ones_need_wide_output():
    backup = OpenItem(topic="backup", state="warning", text="No backup.", action="back-up")
    view = run_edit(open_items=(OpenItem(topic="access", state="ok", text="Closed."), backup))
    open_steps = {"back-up": NextStep("", "bevel-tui backup")}
    lines = print_short(view, NextStep("Watch it", "bevel-tui dashboard"), open_steps=open_steps).splitlines()
    assert lines[-4:] == ["", "! No backup.  bevel-tui backup", "", "Next  bevel-tui dashboard"]
    assert "  Closed." not in lines
    assert "  Closed." in print_short(view, is_wide=True).splitlines()


@pytest.mark.parametrize("outcome", ["failed", "timed-out", "interrupted"])
@pytest.mark.parametrize(
    ("notice", "expected"),
    [
        pytest.param(announce(RESTRICTION_PENDING, level="warning"), ["about restriction-pending"], id="absent"),
        pytest.param(
            announce("rpc-clients"), ["JSON-RPC may stay open at bank until a deployment finishes"], id="token"
        ),
        pytest.param(
            announce("gateways-narrow", objects=("west/ingress/Service/gateway",)),
            ["the gateway in west may admit its previous clients until a deployment finishes"],
            id="source ranges",
        ),
        pytest.param(announce("nodes-restart"), [], id="no restriction"),
    ],
)
def test_an_incomplete_run_says_who_stays_open(notice, expected, outcome):
    stream = io.StringIO()
    summary.write(TextStream(stream), run_edit(notice, applied=[MAKER], outcome=outcome, exit_code=1))
    assert [line[2:] for line in stream.getvalue().splitlines() if line.startswith("! ")] == expected


def test_the_prompt_only_omits_harmless_warnings_of_the_deployed_preset():
    messages = {problem.code: problem.message for problem in rules.problems(parse(PRESET))}
    assert "validators-few" in messages
    assert list_known_quirks(ShownEffects(stored_preset=PRESET)) == {messages["cluster-unused"]}
    assert list_known_quirks(ShownEffects(stored_preset=PRESET + THIRD)) == set()
    assert list_known_quirks(ShownEffects(stored_preset="")) == set()


def test_the_prompt_omits_the_clusters_of_unselected_organizations():
    network = parse(PRESET + THIRD + "  - {name: audit, cluster: north}\n")
    assert [cluster for cluster, _ in targets(network, ("bank", "audit"))] == ["east", "north"]


@pytest.mark.parametrize(
    ("preset", "reason"),
    [
        pytest.param(PRESET, "with 2 validators, the network cannot tolerate a validator failure", id="two"),
        pytest.param(
            PRESET + THIRD,
            "with 3 validators, the network tolerates one that stops, but not one that misbehaves",
            id="three",
        ),
    ],
)
def test_the_warning_about_few_validators_agrees_with_the_quorum(preset, reason):
    sentence = f"{reason}; Byzantine fault tolerance needs at least 4 (use fewer only for tests)"
    assert sentence in api.plan(parse(preset)).notes
