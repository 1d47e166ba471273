"""How problems are merged, formatted and wrapped for the screen."""

import io

from bevel_tui.cli.output.errors import show
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.findings import Finding
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.findings.problems import draw_problem, format_problem, from_finding, merge_equal


def test_equal_causes_become_one_problem_with_all_places():
    problems = [Problem("No image.", "Push it.", places=(name,)) for name in ("a", "b", "a")]
    merged = merge_equal([*problems, Problem("No room.", "Add a node.")])
    assert [(problem.cause, problem.places) for problem in merged] == [("No image.", ("a", "b")), ("No room.", ())]


def test_a_ledger_finding_names_its_node_or_its_network():
    facts = {"severity": "error", "cluster": "east", "kind": "Ledger", "cause": "Broken.", "remedy": "Mend it."}
    of_node = Finding(code="LEDGER-PEERS", namespace="acme", name="peer0", **facts)
    of_network = Finding(code="NET-PARTITION", name="trade", **facts)
    assert from_finding(of_node).places == ("node peer0 in east/acme",)
    assert from_finding(of_network).places == ("the ledger of trade",)


def test_problem_is_wrapped_to_a_narrow_screen_without_losing_words():
    problem = Problem("cause " * 20, "remedy " * 20, command="kubectl get pods " + "--flag " * 12)
    lines = ["".join(text for text, _ in line) for line in draw_problem(problem, Canvas(40))]
    assert max(map(len, lines)) <= 40
    assert [" ".join(lines).split().count(word) for word in ("cause", "remedy", "--flag")] == [20, 20, 12]


def test_a_path_longer_than_the_screen_stays_whole_and_pasteable():
    command = f"bevel-tui deploy net --kubeconfig /{'folder/' * 20}config --yes"
    lines = ["".join(text for text, _ in line) for line in draw_problem(Problem("Gone.", command=command), Canvas(50))]
    assert max(map(len, lines)) <= 50
    without_line_continuations = "\n".join(lines[1:]).replace("\\\n", "")
    assert without_line_continuations.split() == ["Run", *command.split()]


def test_a_command_in_the_remedy_is_not_repeated():
    problem = Problem("Stopped.", "Run bevel-tui deploy.", command="bevel-tui deploy")
    assert format_problem(problem).count("bevel-tui deploy") == 1


def test_an_error_keeps_its_released_layout():
    stream = io.StringIO()
    show(BevelError(Code.USAGE, "Wrong.", remedy="Mend it.", details=("one",)), stream)
    assert stream.getvalue() == f"✗ Wrong.  [{Code.USAGE}]\n  - one\n  Fix      Mend it.\n"
