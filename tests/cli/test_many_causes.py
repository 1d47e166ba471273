"""`status` stays readable with thirty different causes."""

import io
import re

import pytest

from bevel_tui.cli.output.status import print_status
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.fix_lines import Fix, draw_fixes
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.board.model import Board, BoardColumn, BoardVerdict, Cell, Mark, Row
from tests.diagnosis.ledger_snapshots import HEALTHY, TWO_CLUSTER_FABRIC, describe_network, take_snapshot


@pytest.mark.parametrize(
    ("numbers", "text"),
    [((1, 2, 3), "1,2,3"), (range(1, 31), "1-30"), ((1, 3, 4, 5, 6), "1,3-6"), (range(1, 90, 3), "1,4,7 +27")],
)
def test_a_cell_abbreviates_many_causes(numbers, text):
    row = Row("east", "maker", {"PEER": Cell(tuple(Mark("cause", number) for number in numbers))})
    board = Board("trade", BoardVerdict("failed", ""), (BoardColumn("PEER"),), (row,))
    line = strip_styles(draw_board(board, Canvas(80)).lines[1])
    assert line.strip("✗ ").partition(" (")[0] == text


def test_a_fix_for_many_causes_leaves_room_for_its_advice():
    fixes = [Fix(tuple(range(1, 31)), "Deploy again."), Fix((31,), "Wait.")]
    lines = [strip_styles(line) for line in draw_fixes(fixes, range(1, 32), Canvas(80))]
    assert lines == ["Fix 1-30  Deploy again.", "Fix 31  Wait."]


@pytest.mark.parametrize(("wide", "count"), [(False, 8), (True, 30)])
def test_status_lists_the_first_causes_and_counts_the_others(wide, count):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    findings = tuple(
        Finding(code="POD-CRASH", cluster="east", kind="Pod", name=name, cause=f"{name} fails.", remedy=f"Fix {name}.")
        for name in (f"pod-{number}" for number in range(30))
    )
    printer = TextStream(io.StringIO(), width=80)
    print_status(printer, snapshot, Diagnosis(findings=findings), wide=wide)
    text = printer.stream.getvalue()
    assert re.findall(r"^[✗x] (\d+) ", text, re.MULTILINE) == [str(number) for number in range(1, count + 1)]
    assert len(re.findall(r"^Fix ", text, re.MULTILINE)) == count
    assert ("     There are 22 more causes, which -o wide shows." in text.splitlines()) != wide
