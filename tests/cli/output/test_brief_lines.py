"""A piped run prints its plan, then progress in the plan's words, and each problem once."""

from __future__ import annotations

import pytest

from bevel_tui.cli.output.brief_lines import PROBLEM_DELAY
from bevel_tui.diagnosis.rules.images import paraphrase_pull_error
from bevel_tui.records import events
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.views.state import RunView
from tests.cli.output.printed_lines import print_lines, print_summary

IMAGE = "hyperledger/besu:26.11.99"
PULL_ERROR = f'failed to pull and unpack image "{IMAGE}": failed to resolve reference "{IMAGE}": {IMAGE}: not found'
CAUSE = "The image cannot be pulled."
CHARTS = {"validator-1": "besu-node", "validator-2": "besu-node", "validator-1-haproxy": "ledger-routes"}
UPGRADE = ChangeRow(sign="~", subject="platform.version", old="26.11.2", new="26.11.99", steps=tuple(CHARTS))


def start(command="deploy"):
    owner = {"kind": "release", "cluster": "east", "organization": "maker", "existed": True}
    steps = [
        events.PlannedStep(id=name, release=name, chart=chart, is_node=chart == "besu-node", **owner)
        for name, chart in CHARTS.items()
    ]
    return events.RunStarted(
        command=command, network="trade", plan="p", platform="besu", clusters=("east",), steps=steps
    )


def begin(name, action="upgrade"):
    place = {"step": name, "cluster": "east", "namespace": "maker-bes", "release": name}
    chart = {"chart": CHARTS[name], "chart_version": "1", "chart_source": "own", "chart_digest": "d", "driver": "sdk"}
    return events.StepStarted(kind="release", **place), events.ReleaseApplied(action=action, **place, **chart)


def end(name, outcome="ok", **fields):
    return events.StepFinished(step=name, kind="release", cluster="east", outcome=outcome, duration=3, **fields)


def fail_to_pull(name, cause=CAUSE):
    pod = {"cluster": "east", "kind": "Pod", "name": f"besu-node-{name}-0"}
    finding = Finding(code="POD-IMG-NOTFOUND", cause=cause, remedy="Correct it.", evidence=(PULL_ERROR,), **pod)
    raw = events.ResourceChanged(step=name, state="failed", message=PULL_ERROR, **pod)
    return raw, events.FindingRaised(step=name, finding=finding)


def test_progress_follows_the_plan_in_its_words():
    run = [event for name in CHARTS for event in (*begin(name), end(name))]
    plan, row, *progress = print_lines(start(), events.ChangesPlanned(rows=(UPGRADE,)), *run)
    assert (plan, row.endswith("26.11.2 → 26.11.99")) == ("plan 1 to change", True)
    assert progress == [
        "east updating maker/validator-1",
        "east ok maker/validator-1 in 3.0 s",
        "east updating maker/validator-2",
        "east ok maker/validator-2 in 3.0 s",
        "east changed platform.version to 26.11.99",
    ]


def test_a_plan_that_was_confirmed_is_not_repeated():
    assert print_lines(start(), events.ChangesPlanned(rows=(UPGRADE,)), has_shown_plan=True) == []


def test_a_removal_names_only_nodes():
    run = [event for name in CHARTS for event in (*begin(name, "uninstall"), end(name))]
    plan = events.Notice(cluster="east", text="To delete in east: the nodes of maker.", code=events.REMOVAL_LISTED)
    kept = events.Notice(text="The data remains.", code=events.DATA_KEPT)
    assert print_lines(start("destroy"), plan, *run, kept) == [
        "east plan To delete in east: the nodes of maker.",
        "east removed maker/validator-1 in 3.0 s",
        "east removed maker/validator-2 in 3.0 s",
    ]


def test_a_problem_that_ends_its_step_is_left_to_the_summary():
    run = [start(), *begin("validator-1"), *fail_to_pull("validator-1"), end("validator-1", "failed", reason=CAUSE)]
    run += [end("validator-2", "skipped", reason="needs east/maker-bes/validator-1")]
    run += [events.RunFinished(outcome="failed", exit_code=1, duration=3)]
    assert print_lines(*run) == ["east updating maker/validator-1", "east failed maker/validator-1 after 3.0 s"]
    summary = "\n".join(print_summary(RunView.of(run)))
    assert (summary.count(CAUSE), "unpack" in summary) == (1, False)


def test_a_problem_that_the_run_waits_for_is_printed_once():
    run = [start(), begin("validator-1")[0], begin("validator-2")[0]]
    run += [*fail_to_pull("validator-1"), *fail_to_pull("validator-2")]
    assert print_lines(*run, until=PROBLEM_DELAY - 1) == []
    assert print_lines(*run, until=PROBLEM_DELAY) == [
        f"east error maker/validator-1: {CAUSE} [POD-IMG-NOTFOUND]",
        "remedy: Correct it.",
    ]


def test_a_reworded_problem_is_not_printed_again():
    stall = events.StepStalled(step="validator-1", cluster="east")
    run = [start(), begin("validator-1")[0], *fail_to_pull("validator-1"), stall]
    lines = print_lines(*run, *fail_to_pull("validator-1", "Its pull is backing off."), until=PROBLEM_DELAY)
    assert sum("POD-IMG-NOTFOUND" in line for line in lines) == 1


@pytest.mark.parametrize(("message", "reason"), [(PULL_ERROR, "the registry does not have it"), ("no luck", "")])
def test_only_a_known_pull_error_is_paraphrased(message, reason):
    assert paraphrase_pull_error(message, IMAGE) == reason


@pytest.mark.parametrize(
    ("was_deployed", "verdict"), [(True, "updated, but it is still deployed"), (False, "deployed")]
)
def test_a_failed_image_test_does_not_deny_a_running_network(was_deployed, verdict):
    finished = events.RunFinished(
        outcome="unusable", exit_code=3, duration=1, code="not-admitted", error="No.", was_deployed=was_deployed
    )
    words = " ".join(" ".join(print_summary(RunView.of([start(), finished]))).split())
    assert words.startswith(f"✗ Network trade (besu) could not be {verdict}. Nothing was changed.")


def test_a_link_that_is_retried_is_printed_once_without_the_name_of_its_check():
    step = events.PlannedStep(id="matrix", kind="check", cluster="east")
    place = {"step": "matrix", "cluster": "east"}
    link = {
        "id": "cluster-path",
        "category": "clusters",
        "cluster": "east",
        "vantage": "west",
        "target": "west -> east",
    }
    blocked = CheckResult(status="failed", summary="pods in west cannot reach east", **link)
    assert print_lines(
        start().model_copy(update={"steps": (step,)}),
        events.StepStarted(kind="check", **place),
        events.CheckRetried(result=blocked, seconds_left=40),
        events.StepStalled(waiting_for=(blocked.summary,), **place),
        events.CheckDone(result=CheckResult(status="ok", summary="", **link)),
    ) == [
        "east retrying for another 40 s: pods in west cannot reach east",
        "east cleared the check of the connection from west to east passes now",
    ]
