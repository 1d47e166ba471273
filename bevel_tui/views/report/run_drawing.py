"""Describe a run's board as the boxes that its report shows."""

from __future__ import annotations

from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.model import DNS, GATEWAY, MarkState, Row
from bevel_tui.views.checks import find_links
from bevel_tui.views.drawing import PLANNED, ClusterBox, Drawing, DrawnNode, OrganizationBox, find_worst
from bevel_tui.views.state import RunView


def describe_run(view: RunView) -> Drawing:
    """Return a drawing of the network at the run's current progress."""
    rows = build_run_board(view).rows
    boxes = []
    for name in dict.fromkeys(row.cluster for row in rows):
        own_rows = [row for row in rows if row.cluster == name]
        cluster = view.clusters[name]
        box = ClusterBox(
            name,
            tuple(_describe_organization(row) for row in own_rows if row.organization in cluster.organizations),
            find_worst(_convert_state(row.state) for row in own_rows),
            gateway=" ".join(cluster.addresses),
            gateway_state=_convert_state(own_rows[0].cells[GATEWAY].state),
            domain=", ".join(cluster.domains),
            domain_state=_convert_state(own_rows[0].cells[DNS].state),
        )
        boxes.append(box)
    return Drawing(tuple(boxes), find_links(view.checks), fills_width=True)


def _describe_organization(row: Row) -> OrganizationBox:
    marks = [(title, mark) for title, cell in row.cells.items() for mark in cell.marks if mark.release]
    nodes = tuple(
        DrawnNode(title if title == "CA" else title.lower(), _convert_state(mark.state)) for title, mark in marks
    )
    return OrganizationBox(row.organization, nodes, find_worst(node.state for node in nodes))


def _convert_state(state: MarkState | None) -> str:
    return "failed" if state == "cause" else state or PLANNED
