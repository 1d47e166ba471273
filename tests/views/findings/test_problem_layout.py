"""What a screen leaves out or adds, depending on its width and its content."""

from bevel_tui.records.problem import Problem
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.findings.problems import draw_problem
from bevel_tui.views.hosts.host_rows import list_rows_by_origin
from bevel_tui.views.hosts.host_table import draw_table
from bevel_tui.views.state import RunView
from tests.ui.replayed_sessions import load_recording


def join(line):
    return "".join(text for text, _ in line)


def test_a_problem_is_cause_affects_fix_and_command():
    problem = Problem("No image.", "Push it.", places=("peer0",), consequences=("2 pods",), command="crane copy a b")
    lines = [join(line).split() for line in draw_problem(problem, Canvas(80))]
    assert [words[0] for words in lines] == ["✗", "Affects", "Fix", "Run"]
    assert {"peer0,", "pods"} <= set(lines[1])


def test_the_host_table_has_no_unused_column():
    rows_by_origin = list_rows_by_origin(RunView.of(load_recording("besu-haproxy")).checks)
    titles = {origin: join(draw_table(rows, Canvas(80))[0].line).split() for origin, rows in rows_by_origin.items()}
    assert titles["here"] == ["Host", "DNS", "TCP", "Route", "Result", "Time"]
    assert titles["east"] == ["Host", "DNS", "TCP", "Result"]
