"""Say why a board has each of its question marks."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.records.commands import CHECK
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.board.model import CLIENTS, DNS, GATEWAY, LINKS, Board, Row

#: what an unknown cell without a node is called, by column
_SUBJECTS = {
    GATEWAY: "the gateway in {cluster}",
    DNS: "DNS for {cluster}",
    LINKS: "the links from {cluster}",
    CLIENTS: "{organization}'s clients",
}


def explain_unknown_cells(board: Board, snapshot: Snapshot) -> dict[str, list[str]]:
    """Return the names of the unknown nodes and places, by reason. `snapshot` has only the board's network."""
    health = evaluate_health(snapshot, snapshot.networks[0])
    doubts: dict[str, list[str]] = {}
    for row in board.rows:
        for title, release in _list_unknown_marks(board, row):
            place = _SUBJECTS.get(title, "").format(cluster=row.cluster, organization=row.organization)
            subjects = doubts.setdefault(_find_reason(snapshot, health, row, title, release), [])
            subjects.append(place or f"{row.organization}/{release}")
    return doubts


def _list_unknown_marks(board: Board, row: Row) -> Iterator[tuple[str, str]]:
    """Yield the column and the release of each question mark. Only a node has a release."""
    for title in (column.title for column in board.columns if column.title in row.cells):
        cell = row.cells[title]
        yield from ((title, mark.release) for mark in cell.marks if mark.state == "unknown")
        if cell.tone == "unknown":
            yield title, ""


def _find_reason(snapshot: Snapshot, health: Health, row: Row, title: str, release: str) -> str:
    if row.cluster in snapshot.unseen:
        return f"the kubeconfig has no context {snapshot.unseen[row.cluster]}"
    cluster = snapshot.cluster(row.cluster)
    if cluster is None or cluster.access.state != "ok":
        return f"cluster {row.cluster} cannot be read"
    if not snapshot.checks and not snapshot.answers:
        return "no checks were run"
    if title == LINKS:
        return f"not tested; {CHECK.spell()} tests them"
    if title == CLIENTS:
        if row.organization in health.untested_clients:
            return f"not tested, because {health.untested_clients[row.organization]}"
        return health.organizations[row.organization].reason or health.reason or "no request has been tested"
    nodes = (
        one.node for one in health.nodes if (one.node.organization, one.node.release) == (row.organization, release)
    )
    if node := next(nodes, None):
        participation = health.verdict.find(node)
        return participation.reason if participation.reason and participation.code != "unasked" else "not queried"
    has_failure = any(check.cluster == row.cluster and check.status == "failed" for check in snapshot.checks)
    return "not tested, because an earlier check failed" if has_failure else "not tested"
