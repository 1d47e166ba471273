"""Build the small board with which a deployment ends: each organization's nodes, and the address for its clients."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.records.events import RunFinished
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.model import CLUSTER, ORGANIZATION, Board, BoardColumn, Cell
from bevel_tui.views.deployment.addresses import ADDRESS, find_addresses
from bevel_tui.views.other_operators import label_external_row
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

NODES = "NODES"


def build_result_board(view: RunView, finished: RunFinished, network: Network | None = None) -> Board:
    """Reduce the board of a complete run to one column for all nodes, and keep the other columns that have a cause.

    An incomplete run keeps its whole board, which shows how far it has come.
    """
    board = build_run_board(view, network)
    if finished.outcome not in ("ok", "unreachable"):
        return board
    addresses = find_addresses(view)
    rows = []
    faulty = {CLUSTER, ORGANIZATION}
    for row in board.rows:
        nodes = tuple(mark for cell in row.cells.values() for mark in cell.marks if mark.release)
        faulty.update(title for title, cell in row.cells.items() if any(m.cause and not m.release for m in cell.marks))
        label = Cell(words=label_external_row(row.organization, finished.waits))
        cells = {NODES: label if row.is_external else Cell(nodes)}
        cells[ADDRESS] = Cell(words=addresses.get(row.organization, ""))
        rows.append(replace(row, cells={**row.cells, **cells}))
    columns = [*(column for column in board.columns if column.title in faulty), BoardColumn(NODES)]
    columns += [BoardColumn(ADDRESS)] if addresses else []
    return replace(board, columns=tuple(columns), rows=tuple(rows))
