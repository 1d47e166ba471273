"""Build the `Board` that a deployment fills in and a removal empties, from the state of the run.

The role columns are those of a running network's board. Another operator's row only has what our checks can see.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from bevel_tui.views.board.model import (
    BLANK,
    CLUSTER,
    DNS,
    GATEWAY,
    LINKS,
    ORGANIZATION,
    Board,
    BoardColumn,
    Cell,
    CellAddress,
    Mark,
    MarkState,
    Row,
    find_worst_state,
    name_row,
)
from bevel_tui.views.board.run_causes import RunPlace, list_run_causes
from bevel_tui.views.board.run_verdict import state_verdict
from bevel_tui.views.board.step_columns import CHANNELS, SETUP, assign_columns, find_role, title_run_roles
from bevel_tui.views.checks import CELL
from bevel_tui.views.deployment.run_problems import list_open_domains, list_wrong_records
from bevel_tui.views.other_operators import label_external_row
from bevel_tui.views.run_parts import BAD, DONE, StepView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network
    from bevel_tui.views.state import RunView

#: the columns that all organizations in a cluster share
_SHARED = (CLUSTER, GATEWAY, DNS, LINKS)


def build_run_board(view: RunView, network: Network | None = None, now: float | None = None) -> Board:
    """Return a run's board at the time `now`, which defaults to that of the latest event.

    The events name neither other operators' organizations nor the preset's order. Without the `network`, the rows are
    in the order of their clusters, and a cluster in which the run has no organization gets a row without one.
    """
    marker = _RunMarker(view)
    rows = []
    for cluster, organization, is_external in _list_owners(view, network):
        cells = name_row(cluster, organization)
        for title in marker.titles:
            marks = marker.mark_cell(cluster, organization, title, is_external=is_external)
            if is_external:  # a step that we have yet to hear of may have been done
                marks = tuple(mark for mark in marks if mark.state not in ("planned", "running"))
            cells[title] = cells.get(title, BLANK)._replace(marks=marks)
        rows.append(Row(cluster, organization or cluster, cells, is_external))
    titles = [title for title in marker.titles if any(row.cells[title] != BLANK for row in rows)]
    if titles and titles[-1] not in (*_SHARED, ORGANIZATION):
        rows = [_add_label(view, row, titles[-1]) if row.is_external else row for row in rows]
    verdict = state_verdict(view, view.now if now is None else now)
    return Board(view.network, verdict, tuple(map(BoardColumn, titles)), tuple(rows))


def find_cell_step(view: RunView, board: Board, address: CellAddress) -> StepView | None:
    """Return the step behind a cell that most needs attention, or None if the cell has no steps."""
    row = next(row for row in board.rows if row.organization == address.organization)
    steps = _RunMarker(view).list_steps(row.cluster, row.organization, address.column)
    return min(steps, key=lambda step: (step.state not in BAD, not step.findings, not step.is_current), default=None)


def mark_step(view: RunView, step: StepView) -> MarkState:
    """Return the state of what a step installs or removes. What exists counts as working until the step touches it."""
    is_removal = view.command == "destroy" or (step.applied is not None and step.applied.action == "uninstall")
    is_untouched = step.started is None or (step.state == "running" and step.applied is None and not step.waiting_for)
    if step.state in BAD:
        return "affected"
    if step.is_postponed and not (step.existed and step.is_node):
        is_settled = step.existed and all(step.id not in row.steps for row in view.changes)
        return "ok" if is_settled else "planned"
    if step.state in DONE and step.kept_by is None:
        return "ok" if not is_removal else "stopped" if view.keeps_data else "planned"
    if step.state == "running" and (is_removal or not (step.existed and is_untouched)):
        return "running"
    if step.kept_by is not None or (step.state == "skipped" and (step.existed or is_removal)):
        return "unknown"
    if is_untouched and (step.existed or is_removal):
        return "ok"
    if step.state == "cancelled" and step.applied is not None:  # its pods go on starting
        return "unknown"
    return "stopped" if step.state == "cancelled" and step.started is not None else "planned"


def _list_owners(view: RunView, network: Network | None) -> list[tuple[str, str, bool]]:
    """Return each row's cluster and organization, and whether another operator runs it."""
    owners = [(one.cluster, one.name, not one.managed) for one in network.organizations] if network else []
    for cluster in filter(None, view.clusters):
        names = [step.organization for step in view.clusters[cluster].steps if step.kind != "handoff"]
        known = {name for _, name, _ in owners}
        owners += ((cluster, name, False) for name in dict.fromkeys(names) if name and name not in known)
        if all(cluster != other for other, _, _ in owners) and (names or network is None):
            owners.append((cluster, "", not names))
    return owners


def _add_label(view: RunView, row: Row, title: str) -> Row:
    label = Cell(words=label_external_row(row.organization, view.list_operator_waits()))
    return Row(row.cluster, row.organization, {**row.cells, title: label}, is_external=True)


class _RunMarker:
    """Marks the cells of one run."""

    def __init__(self, view: RunView) -> None:
        self._view = view
        roles = dict.fromkeys(title_run_roles(view).values())
        self.titles = (CLUSTER, ORGANIZATION, GATEWAY, DNS, LINKS, SETUP, *roles, CHANNELS)
        self._steps: dict[tuple[str, str], list[StepView]] = {}
        for name, title in assign_columns(view).items():
            step = view.steps[name]
            owner = step.cluster if title in _SHARED else str(step.organization)
            self._steps.setdefault((owner, title), []).append(step)
        self._causes: dict[RunPlace, Mark] = {}
        for number, problem, places in reversed(list_run_causes(view)):
            self._causes |= dict.fromkeys(places, Mark("cause" if problem.severity == "error" else "warning", number))
        results = (*view.checks, *(attempt.result for attempt in view.list_failing_links()))
        finals = [check for check in results if check.id == CELL and check.status != "skipped"]
        self._links = {(check.vantage, check.cluster): check.status for check in (*view.links, *finals)}
        undone = {(step.cluster, step.label) for step in view.list_steps(*DONE) if step.is_rollback}
        self._removed = {step.id for step in view.steps.values() if (step.cluster, step.label) in undone}

    def list_steps(self, cluster: str, organization: str, title: str) -> list[StepView]:
        return self._steps.get((cluster if title in _SHARED else organization, title), [])

    def mark_cell(self, cluster: str, organization: str, title: str, *, is_external: bool) -> tuple[Mark, ...]:
        """Return a mark for each node in a cell, or else for its causes, or else one mark for all of its steps."""
        steps = self.list_steps(cluster, organization, title)
        if is_external:
            steps = [step for step in steps if step.state != "skipped"]
        nodes = {step.label: step for step in steps if find_role(step)}  # a rollback's step replaces the original
        if nodes:
            return tuple(self._mark_step(step)._replace(release=step.label) for step in nodes.values())
        places: list[RunPlace] = [(cluster, title), *(step.id for step in steps)]
        causes = dict.fromkeys(self._causes[place] for place in places if place in self._causes)
        if causes or title in (CLUSTER, ORGANIZATION):
            return tuple(causes)
        state = self._combine_steps(steps)
        if title == LINKS:
            state = self._test_links(cluster, state, is_external=is_external)
        elif title in _SHARED:
            state = self._test_entrance(cluster, title, state)
        return (Mark(state),) if state else ()

    def _mark_step(self, step: StepView) -> Mark:
        state = "planned" if step.id in self._removed else mark_step(self._view, step)
        return self._causes.get(step.id, Mark(state))

    def _combine_steps(self, steps: Sequence[StepView]) -> MarkState | None:
        states = {self._mark_step(step).state for step in steps}
        if "ok" in states and states <= {"ok", "planned", "stopped"} and len(states) > 1:
            if self._view.finished is not None and self._view.finished.outcome == "waiting":
                return "planned"
            return "running" if self._view.finished is None and not self._view.held else "stopped"
        return find_worst_state(states)

    def _test_entrance(self, cluster: str, title: str, state: MarkState | None) -> MarkState | None:
        """Return the state of a gateway or a domain. Its checks count if it has no steps, or if they have failed."""
        missing = [domain for domain in list_open_domains(self._view) if domain.cluster == cluster]
        if title == DNS and (list_wrong_records(missing) or any(map(self._view.needs_manual_records, missing))):
            return "warning"
        checks = self._view.clusters[cluster].checks.values() if cluster in self._view.clusters else ()
        statuses = {
            one.status for one in checks if (one.category == "dns" if title == DNS else one.id == "tcp-connect")
        }
        if "failed" in statuses:
            return "affected"
        return state or ("ok" if "ok" in statuses else None)

    def _test_links(self, cluster: str, state: MarkState | None, *, is_external: bool) -> MarkState | None:
        """Return the state of the links from a cluster. The early test can't prove those to ports that are still idle."""
        statuses = {target: status for (origin, target), status in self._links.items() if origin == cluster}
        if "failed" in statuses.values():
            return "affected"
        others = {step.cluster for step in self._view.steps.values() if step.is_node}.union(statuses) - {cluster}
        if others and all(statuses.get(other) in ("ok", "warning") for other in others):
            return "ok"
        if is_external or not others or self._view.command == "destroy":
            return None
        if self._view.finished is not None:
            if self._view.finished.outcome == "waiting":  # the final checks are left for a later run
                return "planned"
            return "unknown" if statuses or state == "ok" else state
        return "running" if state == "ok" else state or "planned"
