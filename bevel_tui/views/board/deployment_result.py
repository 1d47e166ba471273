"""Build the small board with which a deployment ends: each organization's nodes, and the address for its clients."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.records.effects import CHANGES_PENDING
from bevel_tui.records.events import CLUSTER_ABSENT, RunFinished
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.model import CLUSTER, ORGANIZATION, Board, BoardColumn, BoardVerdict, Cell
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.run_progress import summarize_result
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

NODES = "NODES"
ADDRESS = "CONNECT TO"


def build_result_board(view: RunView, finished: RunFinished, network: Network | None = None) -> Board:
    """Reduce a finished run's board to one column for all nodes, and keep the other columns that have a cause."""
    board = build_run_board(view, network)
    addresses = _find_addresses(view) if finished.outcome in ("ok", "unreachable") else {}
    rows = []
    faulty = {CLUSTER, ORGANIZATION}
    for row in board.rows:
        nodes = tuple(mark for cell in row.cells.values() for mark in cell.marks if mark.release)
        faulty.update(title for title, cell in row.cells.items() if any(m.cause and not m.release for m in cell.marks))
        cells = {NODES: Cell(words="(theirs)") if row.is_external else Cell(nodes)}
        cells[ADDRESS] = Cell(words=addresses.get(row.organization, ""))
        rows.append(replace(row, cells={**row.cells, **cells}))
    columns = [*(column for column in board.columns if column.title in faulty), BoardColumn(NODES)]
    columns += [BoardColumn(ADDRESS)] if addresses else []
    return Board(view.network, judge_run(view, finished), tuple(columns), tuple(rows))


def judge_run(view: RunView, finished: RunFinished) -> BoardVerdict:
    """Return the verdict on a finished run. It only says that the ledger works if a test has shown that."""
    line = ledger(view.checks)
    is_complete = all(notice.code not in (CLUSTER_ABSENT, CHANGES_PENDING) for notice in view.notices)
    is_working = line is not None and line.facts.get("answer") == "yes" and choose_ledger_state(line) == "ok"
    if view.command == "deploy" and finished.outcome == "ok" and is_complete and is_working:
        return BoardVerdict("ok", f"{view.network} is deployed and accepts transactions", (duration(view.elapsed()),))
    return BoardVerdict(*summarize_result(view, finished))


def _find_addresses(view: RunView) -> dict[str, str]:
    absent = view.list_absent_clusters()
    main = (endpoint for endpoint in view.endpoints if endpoint.is_main and endpoint.cluster not in absent)
    return {one.organization: one.url if one.exposed else f"{one.url} (inside the cluster)" for one in main}
