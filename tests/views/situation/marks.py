"""What a board marks, in words that a test can compare."""

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.views.board.model import CLUSTER, DNS, GATEWAY, LINKS, ORGANIZATION
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.situation.evaluate import evaluate_situations

_PLACES = {CLUSTER: "", GATEWAY: " gateway", DNS: " DNS", LINKS: " links"}


def build_snapshot_board(snapshot):
    (situation,) = evaluate_situations(snapshot, diagnose(snapshot)).values()
    return build_board(snapshot, situation, keeps_untested=True)


def list_marks(board, states=("cause", "warning")):
    """The parts in these states, such as ``carrier/peer#1``, ``carrier``, ``west`` or ``west gateway``."""
    marks = []
    for row in board.rows:
        for title, cell in row.cells.items():
            for number, mark in enumerate(cell.marks, start=1):
                if mark.state in states:
                    marks.append(_name_part(row, title, number))
    return list(dict.fromkeys(marks))


def _name_part(row, title, number):
    if title in _PLACES:
        return row.cluster + _PLACES[title]
    return row.organization if title == ORGANIZATION else f"{row.organization}/{title.lower()}#{number}"
