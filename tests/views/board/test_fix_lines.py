"""A fix is shown in full, with one command on each line, and its commands work when they are pasted."""

import shlex

import pytest

from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.fix_lines import Fix, draw_fix, draw_fixes

DELETE = "kubectl --context west -n carrier-bes delete pod besu-node-validator-1-0"
PATCH = (
    """kubectl -n alpha patch service gateway -p '{"spec":{"type":"LoadBalancer","externalTrafficPolicy":"Local"}}'"""
)


def draw(fix, width):
    return [strip_styles(line) for line in draw_fix(fix, Canvas(width), must_fit=True)]


@pytest.mark.parametrize("width", [38, 60, 78])
@pytest.mark.parametrize(
    "fix",
    [
        Fix((), "Restart the pod.", DELETE, "restarts"),
        Fix((), f"Ask someone with this permission to run: {DELETE}"),
        Fix((), "", DELETE, "reads"),
    ],
    ids=["separate", "in-advice", "inspection"],
)
def test_command_fits_and_can_be_pasted(fix, width):
    lines = draw(fix, width)
    assert lines[0].startswith("Fix  ")
    assert max(map(len, lines)) <= width
    pasted = "\n".join(lines).replace("\\\n", "")
    assert shlex.split(pasted[pasted.index("kubectl") :].splitlines()[0]) == shlex.split(DELETE)


@pytest.mark.parametrize("width", [38, 78])
def test_long_quoted_argument_is_shown_in_full(width):
    lines = draw(Fix((), "", PATCH), width)
    assert max(map(len, lines)) <= width
    assert "".join("".join(lines).replace("\\", "").split()) == "".join(f"Fix {PATCH}".split())


def test_side_effect_stands_above_its_command():
    assert draw(Fix((), "", DELETE, "destroys"), 100) == ["Fix  The command deletes data.", f"     {DELETE}"]


def test_commands_are_split_only_at_unquoted_semicolons():
    fix = Fix((1,), "", "kubectl scale a; kubectl exec b -- sh -c 'x; y' && true; kubectl scale c")
    assert [strip_styles(line) for line in draw_fixes([fix], (1,), Canvas(80))] == [
        "Fix  kubectl scale a",
        "     kubectl exec b -- sh -c 'x; y' && true",
        "     kubectl scale c",
    ]
