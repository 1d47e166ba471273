"""A fix for several nodes has one command on each line."""

from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.fix_lines import Fix, draw_fixes


def test_commands_are_split_only_at_unquoted_semicolons():
    fix = Fix((1,), "", "kubectl scale a; kubectl exec b -- sh -c 'x; y' && true; kubectl scale c")
    assert [strip_styles(line) for line in draw_fixes([fix], (1,), Canvas(80))] == [
        "Fix  kubectl scale a",
        "     kubectl exec b -- sh -c 'x; y' && true",
        "     kubectl scale c",
    ]
