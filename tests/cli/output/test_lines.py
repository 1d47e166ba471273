"""Plain lines: golden text, what is held back and when it is said."""

from __future__ import annotations

import io
import os
from datetime import UTC
from pathlib import Path

import pytest

from bevel_tui.cli.output.lines import LineRenderer
from bevel_tui.cli.output.summary import write
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import (
    CheckDone,
    DnsRecord,
    DnsWaiting,
    FindingRaised,
    Interrupted,
    LogLine,
    Notice,
    ResourceChanged,
    RunFinished,
    RunStarted,
    StepFinished,
    StepRequeued,
    StepStarted,
    StepWaiting,
)
from bevel_tui.records.findings import Finding
from bevel_tui.views.deployment.next_steps import NextStep, after
from bevel_tui.views.state import RunView

SNAPSHOTS = Path(__file__).parent / "snapshots"


def matches(name: str, text: str) -> None:
    path = SNAPSHOTS / f"{name}.txt"
    if os.environ.get("UPDATE_SNAPSHOTS"):
        path.write_text(text, encoding="utf-8")
    assert text == path.read_text(encoding="utf-8"), f"{path.name} differs"


def said(events, **options) -> str:
    out = io.StringIO()
    view = LineRenderer(out, zone=UTC, **options)
    for event in events:
        view.handle(event)
    return out.getvalue()


@pytest.mark.parametrize("state", ["failed", "done"])
def test_golden_lines(sample_runs, state):
    matches(f"lines-{state}", said(getattr(sample_runs, state)))


@pytest.mark.parametrize("state", ["failed", "done"])
@pytest.mark.parametrize("is_wide", [False, True])
def test_golden_summary(sample_runs, state, is_wide):
    step = NextStep("Check it", "bevel-tui check --preset besu.yaml")
    out = io.StringIO()
    write(TextStream(out), RunView.of(getattr(sample_runs, state)), [step], is_wide=is_wide)
    matches(f"summary-{state}" if is_wide else f"summary-{state}-short", out.getvalue())


def test_run_that_ends_without_records_repeats_them(sample_runs):
    finished = RunFinished(outcome="timed-out", exit_code=4, duration=90)
    view, out = RunView.of([*sample_runs.healthy_start, finished]), io.StringIO()
    missing = any(view.list_missing_domains())
    steps = after(view.finished, "besu.yaml", records_missing=missing)
    assert [step.command for step in steps] == [
        "bevel-tui dns besu.yaml",
        "bevel-tui deploy besu.yaml",
    ]
    write(TextStream(out), view)
    assert "  *.east.example.com.  300  IN A  203.0.113.10\n" in out.getvalue()


@pytest.mark.parametrize("simulated", [(), ("east",)])
def test_summary_marks_the_records_of_simulated_clusters(sample_runs, simulated):
    finished = RunFinished(outcome="failed", exit_code=1, duration=9)
    view, out = RunView.of([*sample_runs.healthy_start, finished]), io.StringIO()
    view.simulated = simulated
    write(TextStream(out), view)
    assert ("the sandbox creates them" in out.getvalue()) == bool(simulated)


@pytest.mark.parametrize(("simulated", "is_listed"), [((), True), (("east",), False)])
def test_an_interrupted_run_only_asks_for_the_records_of_real_clusters(sample_runs, simulated, is_listed):
    finished = RunFinished(outcome="interrupted", exit_code=130, duration=9)
    view, out = RunView.of([*sample_runs.healthy_start, finished]), io.StringIO()
    view.simulated = simulated
    write(TextStream(out), view)
    assert ("  *.east.example.com.  300  IN A  203.0.113.10\n" in out.getvalue()) is is_listed


def test_lines_have_no_escape_unless_colour_is_wanted(sample_runs):
    assert "\x1b" not in said(sample_runs.failed)
    assert "\x1b[1;31mfailed" in said(sample_runs.failed, colour=True)


def waiting(time: float, words: str) -> StepWaiting:
    return StepWaiting(time=time, step="a", cluster="east", waiting_for=(words,))


def test_waiting_lines_appear_at_most_every_ten_seconds():
    out = io.StringIO()
    view = LineRenderer(out, zone=UTC)
    view.handle(RunStarted(time=0, network="n", plan="p", platform="besu", clusters=("east",)))
    view.handle(StepStarted(time=0, step="a", kind="release", cluster="east", release="a"))
    for time in range(1, 10):
        view.handle(waiting(time, f"{time}/9 ready"))
    assert [line for line in out.getvalue().splitlines() if "waiting" in line] == [
        "00:00:01  east  waiting   a is waiting for: 1/9 ready"
    ]
    view.tick(11.5)
    assert out.getvalue().splitlines()[-1] == "00:00:11  east  waiting   a is waiting for: 9/9 ready"
    view.tick(30)
    assert len([line for line in out.getvalue().splitlines() if "waiting" in line]) == 2, "nothing new to say"


def test_dozens_of_waits_are_counted_not_listed():
    many = tuple(f"Secret s{i}" for i in range(40))
    text = said(
        [
            StepStarted(time=0, step="a", kind="release", cluster="east", release="a"),
            StepWaiting(time=1, step="a", cluster="east", waiting_for=many),
        ]
    )
    assert text.splitlines()[-1].endswith("a is waiting for: Secret s0, Secret s1, Secret s2, and 37 more")


def test_silence_is_broken_once_a_minute():
    out = io.StringIO()
    view = LineRenderer(out, zone=UTC)
    view.handle(RunStarted(time=0, network="n", plan="p", platform="besu", clusters=("east",)))
    view.handle(StepStarted(time=0, step="a", kind="release", cluster="east", release="a"))
    before = out.getvalue()
    view.tick(59)
    assert out.getvalue() == before
    view.tick(61)
    view.tick(62)
    assert out.getvalue().removeprefix(before) == "00:01:01        still     1 step running: a: in progress\n"


def test_silence_before_the_first_step_counts_no_steps():
    out = io.StringIO()
    view = LineRenderer(out, zone=UTC)
    view.handle(RunStarted(time=0, network="n", plan="p", platform="besu", clusters=("east",)))
    view.tick(61)
    assert out.getvalue().endswith("still     in progress\n")


def test_records_are_said_once_and_answers_when_they_change():
    record = DnsRecord(name="*.e.test", type="A", value="192.0.2.1")

    def gate(time: float, answer: str) -> DnsWaiting:
        return DnsWaiting(
            time=time, step="d", cluster="east", domain="e.test", records=(record,), servers={"ns1": answer}
        )

    text = said([gate(1, "no such name"), gate(20, "no such name"), gate(40, "192.0.2.9"), gate(41, "192.0.2.1")])
    assert text.count("*.e.test  A     300  192.0.2.1") == 1
    assert text.count("ns1 returns: no such name") == 1
    assert text.count("ns1 returns: 192.0.2.9") == 1


def test_cause_is_printed_again_after_a_retry():
    finding = Finding(code="QUOTA", cluster="c", kind="StatefulSet", name="node", cause="No room.", remedy="Make room.")
    told = FindingRaised(time=1, step="s", finding=finding)
    for_good = FindingRaised(time=2, step="s", finding=finding.model_copy(update={"terminal": True}))
    again = StepRequeued(time=3, step="s", cluster="c")
    assert said([told, for_good]).count("No room.") == 1
    assert said([told, for_good, again, told]).count("No room.") == 2


def test_interruption_is_announced_with_what_the_second_one_does():
    text = said([Interrupted(time=1), Interrupted(time=2, stage=2)])
    assert "press Ctrl+C again to stop immediately" in text
    assert "the next run completes the unfinished steps" in text


EVIL = "\x1b]0;owned\x07\x1b[2J\x9b31m[bold red]x[/]\r\u202ey\nnext"


def evil_events():
    finding = Finding(
        code="c", cluster=EVIL, kind=EVIL, name=EVIL, cause=EVIL, evidence=(EVIL,), remedy=EVIL, namespace=EVIL
    )
    from bevel_tui.records.checks import CheckResult

    result = CheckResult(
        id="protocol", cluster=EVIL, target=EVIL, status="failed", summary=EVIL, evidence=(EVIL,), remedy=EVIL
    )
    return [
        RunStarted(time=1, network=EVIL, plan="p", platform=EVIL, clusters=(EVIL,), simulated=(EVIL,)),
        StepStarted(time=1, step=EVIL, kind="release", cluster=EVIL, release=EVIL, namespace=EVIL),
        StepWaiting(time=2, step=EVIL, cluster=EVIL, waiting_for=(EVIL,)),
        ResourceChanged(time=2, step=EVIL, cluster=EVIL, kind=EVIL, name=EVIL, state="failed", message=EVIL),
        FindingRaised(time=3, step=EVIL, finding=finding),
        LogLine(time=3, source=EVIL, text=EVIL, cluster=EVIL),
        Notice(time=3, text=EVIL),
        CheckDone(time=3, result=result),
        DnsWaiting(time=3, step="d", cluster=EVIL, domain=EVIL, records=(), zone_lines=(EVIL,), servers={EVIL: EVIL}),
        StepFinished(time=4, step=EVIL, kind="release", cluster=EVIL, outcome="failed", reason=EVIL, remedy=EVIL),
    ]


def harmless(text: str) -> bool:
    return not any((ord(c) < 32 and c != "\n") or 0x7F <= ord(c) < 0xA0 or c == "\u202e" for c in text)


def test_nothing_from_a_cluster_is_interpreted_by_a_terminal(terminal):
    from rich.console import Console

    from bevel_tui.cli.output.checks import text as table
    from bevel_tui.cli.output.errors import show
    from bevel_tui.cli.output.jsonl import JsonLines
    from bevel_tui.cli.output.live import frame, text
    from bevel_tui.cli.output.renderer import make_aborted_event
    from bevel_tui.records.errors import BevelError, Code, ExitCode
    from bevel_tui.text.display.text_width import Canvas

    assert harmless(said(evil_events()))
    assert "\\x1b]0;owned\\x07" in said(evil_events())
    view = RunView.of(evil_events())
    out = io.StringIO()
    console = Console(file=out, force_terminal=True, color_system=None, width=200, _environ={})
    console.print(text(frame(view, 5, Canvas(199, 40))))
    assert harmless(out.getvalue())
    assert "[bold red]x[/]" in out.getvalue(), "brackets are text, not markup"
    view.apply(make_aborted_event(ExitCode.FAILED, EVIL, EVIL))
    for writer in (
        lambda o: write(TextStream(o), view),
        lambda o: table(TextStream(o), view.checks),
        lambda o: show(BevelError(Code.USAGE, EVIL, remedy=EVIL, details=(EVIL,)), o),
        lambda o: [JsonLines(o).handle(event) for event in evil_events()],
    ):
        out = io.StringIO()
        writer(out)
        assert out.getvalue()
        assert harmless(out.getvalue())


def test_an_encoding_without_glyphs_gets_ascii(sample_runs):
    raw = io.BytesIO()
    out = io.TextIOWrapper(raw, encoding="ascii")
    printer = TextStream(out)
    write(printer, RunView.of(sample_runs.failed))
    printer.line("→")
    assert raw.getvalue().startswith(b"x Network supplychain")
    assert raw.getvalue().endswith(b"\\u2192\n")


def test_closed_pipe_ends_the_output_but_not_the_run():
    read, written = os.pipe()
    os.close(read)
    with open(written, "w") as out:  # noqa: PTH123 - a descriptor
        printer = TextStream(out)
        printer.line("one")
        printer.line("two")
        assert printer.closed


def test_warnings_of_one_kind_are_printed_once():
    results = [
        CheckResult(id="tls-handshake", cluster="east", target=f"peer{number}", status="warning", code="tls-expires-soon",
                    summary="expires in 9 days", evidence=(f"subject peer{number}",))
        for number in range(10)
    ]  # fmt: skip
    events = [CheckDone(result=result) for result in results]
    assert len(said(events).splitlines()) == 1
    out = io.StringIO()
    write(TextStream(out), RunView.of([*events, RunFinished(outcome="ok", exit_code=0, duration=9)]), is_wide=True)
    assert out.getvalue().count("subject peer") == 1 and "peer5 and 4 more" in out.getvalue()
