"""What a run says when it needs other operators: while it waits, at its end, and in its report."""

from __future__ import annotations

import io

import pytest

from bevel_tui.cli.output.lines import LineRenderer
from bevel_tui.cli.output.live import frame
from bevel_tui.records import events
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.deployment.next_steps import after
from bevel_tui.views.report import facts, markdown, page
from bevel_tui.views.state import RunView
from tests.cli.output.printed_lines import print_lines, print_summary

BUNDLE = OperatorWait(organizations=("carrier",), subject="certificates", source="bundle")
LEDGER = OperatorWait(organizations=("bank",), subject="approval of chaincode assets", source="ledger")
PRESET = OperatorWait(organizations=("bank",), subject="newer terms", source="preset")
NEEDS = {"import": (), "other": (), "genesis": ("import",), "join": ("genesis",), "peer0": (), "probe": ("peer0",)}
EXPORT = "bevel-tui handoff export --for bank --for carrier --preset trade.yaml"
IMPORT = "bevel-tui handoff import FILE --preset trade.yaml"


@pytest.fixture(autouse=True)
def invocation():
    set_invocation(Invocation("deploy", preset="trade.yaml"))
    yield
    set_invocation(None)


def start(**fields):
    steps = [{"id": name, "kind": "release", "cluster": "east", "needs": needs} for name, needs in NEEDS.items()]
    return events.RunStarted(network="trade", plan="p", platform="fabric", clusters=("east",), steps=steps, **fields)


def end_step(step, outcome="skipped", **fields):
    return events.StepFinished(step=step, kind="release", cluster="east", outcome=outcome, **fields)


def wait_in(step, wait):
    yield events.StepStarted(step=step, kind="release", cluster="east")
    yield events.StepWaiting(step=step, cluster="east", waiting_for=(str(wait),), operators=wait)


def postpone():
    return [end_step("import", code=events.OPERATOR_AWAITED), end_step("genesis"), end_step("join")]


def finish(*waits, outcome="waiting", exit_code=8, unsent=()):
    return events.RunFinished(outcome=outcome, exit_code=exit_code, duration=1, waits=waits, unsent=unsent)


def summarize(*run):
    view = RunView.of(run)
    return "\n".join(print_summary(view, *after(view.finished, "trade.yaml")))


def list_commands(text):
    return [line.strip() for line in text.splitlines() if line.strip().startswith("bevel-tui")]


@pytest.mark.parametrize(
    ("waits", "unsent", "has_exchange", "commands"),
    [
        ((BUNDLE, LEDGER), ("bank", "carrier"), False, [EXPORT, IMPORT]),
        ((BUNDLE, LEDGER), ("bank", "carrier"), True, []),
        ((LEDGER,), (), False, []),
    ],
)
def test_a_run_asks_for_the_bundles_that_are_needed(waits, unsent, has_exchange, commands):
    text = summarize(start(has_exchange=has_exchange), *postpone(), finish(*waits, unsent=unsent))
    assert text.startswith("… Your part is done. trade waits for ")
    assert all(str(wait) in " ".join(text.split()) for wait in waits)
    assert list_commands(text) == [*commands, "bevel-tui deploy trade.yaml"]


def test_an_operator_who_is_behind_gets_the_newer_preset_first():
    text = summarize(start(), *postpone(), finish(PRESET))
    assert "Your part is done" not in text
    assert "Get the newer preset from bank" in text


def test_other_outcomes_keep_quiet_about_no_bundle():
    assert EXPORT in summarize(start(), finish(outcome="ok", exit_code=0, unsent=("bank", "carrier")))
    text = summarize(start(), finish(BUNDLE, outcome="timed-out", exit_code=4))
    assert str(BUNDLE) in text
    assert IMPORT in text


def test_close_is_continued_with_close():
    set_invocation(Invocation("close", preset="trade.yaml"))
    lines = print_summary(RunView.of([start(), *postpone(), finish(LEDGER)]))
    assert list_commands("\n".join(lines)) == ["bevel-tui close trade.yaml"]


def test_the_steps_behind_a_wait_or_a_failure_are_skipped_quietly():
    failure = [end_step("peer0", "failed"), end_step("probe", reason="needs peer0")]
    assert print_lines(start(), *postpone(), *failure) == ["east failed peer0 after 0.0 s"]
    stream = io.StringIO()
    renderer = LineRenderer(stream)
    for event in (start(), *postpone()):
        renderer.handle(event)
    assert stream.getvalue().count("skipped") == 1


@pytest.mark.parametrize("has_exchange", [False, True])
def test_a_waiting_run_has_one_line_for_each_party(has_exchange):
    run = [start(has_exchange=has_exchange), *wait_in("import", BUNDLE), *wait_in("other", BUNDLE)]
    run += wait_in("peer0", LEDGER)
    lines = print_lines(*run)
    assert [("carrier" in line, "bank" in line) for line in lines] == [(True, False), (False, True)]
    live = "\n".join(map(strip_styles, frame(RunView.of(run), 0, Canvas(80, 24))))
    assert live.count("Waiting for") == 2
    assert (IMPORT in lines[0], IMPORT in live) == (not has_exchange, not has_exchange)


def test_the_live_view_shows_a_bundle_that_the_others_need_first():
    ready = events.Notice(text="Ready for carrier: bevel-tui handoff export --for carrier", code=events.BUNDLE_READY)
    view = RunView.of([start(), ready, *wait_in("import", BUNDLE)])
    assert ready.text in "\n".join(map(strip_styles, frame(view, 0, Canvas(80, 24))))


def test_the_reports_name_the_awaited_operators():
    report = facts.of(RunView.of([start(), *postpone(), finish(BUNDLE, unsent=("bank",))]))
    assert (report["waits"], report["unsent"]) == ([BUNDLE.model_dump(mode="json")], ["bank"])
    assert all("carrier" in render(report) for render in (markdown.render, page.render))
