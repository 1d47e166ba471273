"""A line of a log has one time and no escape codes."""

import re

import pytest

from bevel_tui.sandbox.ledgers.common.log_formats import format_besu_line, format_fabric_line
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.log_box import LogEntry, draw_message

STAMP = "2026-11-27T05:00:00.123456789Z "
CLOCK = r"\d\d:\d\d:\d\d"


@pytest.mark.parametrize(
    "line",
    [format_besu_line("main", "Runner", "It runs"), format_fabric_line(26, "nodeCmd", "serve", "It runs")],
    ids=["besu", "fabric"],
)
def test_the_width_goes_to_the_message(line):
    entry = LogEntry.parse(STAMP + line)
    (drawn,) = draw_message(STAMP + line, Canvas(40))
    assert re.fullmatch(f"{CLOCK} It runs", entry.format_short())
    assert strip_styles(drawn) == entry.format_short()
    assert len(re.findall(CLOCK, entry.format_full())) == 1
    assert "x1b" not in entry.format_full()


def test_a_short_line_keeps_its_level():
    line = "\x1b[33m2026-11-27 05:00:01.442 UTC 0007 WARN\x1b[0m [core.comm] \x1b[33;1mDial\x1b[0m -> slow"
    assert LogEntry.parse(line).format_short() == "WARN slow"


@pytest.mark.parametrize(
    "code", ["\x1b]52;c;aGk=\x07", "\x1b[2J", "\x1bc", "\x9b2J", "\x1bP1$r", "\x1b\x1b[0m[2J", "\x1b"]
)
def test_no_control_character_reaches_the_terminal(code):
    line = f'{STAMP}{{"msg": "a\\u001b[2Jb"}} {code}'
    entry = LogEntry.parse(line)
    drawn = "".join(map(strip_styles, draw_message(line, Canvas(80))))
    assert (entry.format_short() + entry.format_full() + drawn).isprintable()
