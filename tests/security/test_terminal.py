"""What clusters say is shown, never obeyed: no output lets a terminal, or a markup language, interpret it.

Every text of every event of two whole stories is poisoned in turn and sent through every view of a run.
"""

from __future__ import annotations

import io
import json
import re
from datetime import UTC
from typing import Any
from xml.etree import ElementTree

import pytest

from bevel_tui.cli.output import changes, checks, errors, junit, live, summary
from bevel_tui.cli.output.jsonl import JsonLines
from bevel_tui.cli.output.lines import LineRenderer
from bevel_tui.cli.output.live import frame
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.operations.deploy.plan_diff import Change, Difference, Preview
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import AnyEvent
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.state import RunView
from tests.sample_events import CHECKS, build_failed_run, build_successful_run
from tests.security.poisoned_events import FORBIDDEN, POISON, list_text_paths, poison_event
from tests.views.hosts.sample_links import early_link

#: what our own colours are, and nothing else
OURS = re.compile(r"\x1b\[[0-9;]*m")


def at(tree: Any, path: tuple[Any, ...]) -> Any:
    """What stands at a place."""
    for part in path:
        tree = tree[part]
    return tree


@pytest.fixture(scope="module", params=["done", "failed"])
def story(request: pytest.FixtureRequest) -> list[AnyEvent]:
    events = [
        poison_event(event) for event in {"done": build_successful_run, "failed": build_failed_run}[request.param]()
    ]
    assert sum(POISON in repr(event) or "owned" in event.model_dump_json() for event in events) > len(events) / 2
    return events


def harmless(text: str, *, colour: bool = False) -> None:
    text = OURS.sub("", text) if colour else text
    assert not FORBIDDEN.search(text), repr(FORBIDDEN.search(text))
    assert "owned" in text, "the poison was not shown at all"


@pytest.mark.parametrize("colour", [False, True])
def test_lines_and_summary(story: list[AnyEvent], colour: bool) -> None:
    out = io.StringIO()
    view = LineRenderer(out, colour=colour, zone=UTC)
    for event in story:
        view.handle(event)
    view.close()
    harmless(out.getvalue(), colour=colour)
    ending = io.StringIO()
    for is_wide in (False, True):
        summary.write(TextStream(ending, colour), view.view, is_wide=is_wide)
    harmless(ending.getvalue(), colour=colour)


def test_json_lines_are_ascii_and_hold_the_text_itself(story: list[AnyEvent]) -> None:
    out = io.StringIO()
    renderer = JsonLines(out)
    for event in story:
        renderer.handle(event)
    assert out.getvalue().isascii()
    assert not FORBIDDEN.search(out.getvalue())
    events = [json.loads(line) for line in out.getvalue().splitlines()]
    texts = [at(event, path) for event in events for path in list_text_paths(event)]
    assert POISON in texts


@pytest.mark.parametrize("size", [(80, 24), (200, 50)])
def test_the_live_picture_is_cells_without_markup(story: list[AnyEvent], size: tuple[int, int]) -> None:
    view = RunView()
    for event in story:
        view.apply(event)
        lines = frame(view, event.time, Canvas(*size))
        text = live.text(lines)
        assert not FORBIDDEN.search(text.plain)
        assert all("@click" not in str(span.style) and "link" not in str(span.style) for span in text.spans)
    assert "[bold red]" in live.text(frame(view, story[-1].time, Canvas(400, 80))).plain


def test_checks_in_all_their_forms() -> None:
    results = [
        check.model_copy(update={"summary": POISON, "evidence": (POISON,), "remedy": POISON}) for check in CHECKS
    ]
    results.append(early_link("east", "west", "failed").model_copy(update={"facts": {"reason": POISON}}))
    out = io.StringIO()
    checks.text(TextStream(out, False), results)
    assert not FORBIDDEN.search(out.getvalue())
    out = io.StringIO()
    checks.text(TextStream(out, False), results, wide=True)
    harmless(out.getvalue())
    document = junit.to_junit(results, network="n")
    ElementTree.fromstring(document)
    harmless(document)
    assert checks.to_json(results, network="n").isascii()


def test_changes_and_errors() -> None:
    change = Change("east/a/b", "upgrade", POISON, "change", (Difference(POISON, POISON, POISON),))
    row = ChangeRow(sign="~", subject=POISON, old=POISON, new=POISON, restarts=(POISON,))
    summary_stream = io.StringIO()
    changes.print_plan(TextStream(summary_stream), "n", Preview(changes=(change,), rows=(row,)), wide=True)
    harmless(summary_stream.getvalue())
    assert changes.to_json("n", Preview(changes=(change,))).isascii()
    out = io.StringIO()
    errors.show(BevelError(Code.CLUSTER_UNREACHABLE, POISON, details=(POISON,), remedy=POISON), out, colour="never")
    harmless(out.getvalue())
