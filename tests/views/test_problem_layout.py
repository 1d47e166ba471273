"""What a screen leaves out or adds, depending on its width and its content."""

from bevel_tui.records.problem import Problem
from bevel_tui.views.host_rows import list_rows_by_origin
from bevel_tui.views.host_table import draw_table
from bevel_tui.views.problems import draw_problem
from bevel_tui.views.state import RunView
from bevel_tui.views.text_width import Canvas
from tests.ui.runs import recording


def join(line):
    return "".join(text for text, _ in line)


def test_a_wide_screen_lists_the_sentences_of_a_remedy():
    sentences = [
        "Push the image docker.io/a/b:4.1.3 to your mirror (pods.mirror).",
        "Or choose a tag, e.g. Latest.",
        "Deploy again.",
    ]
    problem = Problem("The image is missing.", " ".join(sentences))
    assert [join(line).partition("• ")[2] for line in draw_problem(problem, Canvas(120))[1:]] == sentences
    assert "•" not in "".join(map(join, draw_problem(problem, Canvas(80))))


def test_the_host_table_has_no_unused_column():
    rows_by_origin = list_rows_by_origin(RunView.of(recording("besu-haproxy")).checks)
    titles = {origin: join(draw_table(rows, Canvas(80))[0].line).split() for origin, rows in rows_by_origin.items()}
    assert titles["here"] == ["Host", "DNS", "TCP", "Route", "Answer", "Time"]
    assert titles["east"] == ["Host", "DNS", "TCP", "Answer"]
