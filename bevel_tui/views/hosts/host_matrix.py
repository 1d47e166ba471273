"""Draw the screens' reachability matrix, which has a column for each place that the checks ran from.

Hostnames share a row only if they are in the same cluster and have the same result from every origin, so a tick in such
a row holds for each of them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from bevel_tui.text.display.state_labels import Line, Span, glyph, style
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.hosts import host_table
from bevel_tui.views.hosts.host_rows import PENDING, UNUSED, HostRow, find_domain, is_bad, name_origin
from bevel_tui.views.hosts.host_table import RowsByOrigin

#: one hostname's results, by origin
HostResults = Mapping[str, HostRow]
#: up to this many hostnames with the same problem keep their own rows
_MAX_ALIKE = 3
#: widths in cells: the cursor and the fold marker, a hostname, a result's text, and a numbered column
_MARGIN = 4
_MIN_LABEL = 26
_MIN_RESULT = 12
_NUMBERED = 3


@dataclass(frozen=True, slots=True)
class MatrixRow:
    """One hostname, a group of them, or a problem that has no hostname. `is_open` is None unless it is a group."""

    key: tuple[str, ...]
    label: str
    hosts: tuple[HostResults, ...]
    is_open: bool | None = None

    @property
    def cells(self) -> HostResults:
        """The results by origin. Those of a group's first hostname stand for all of them."""
        return self.hosts[0]

    @property
    def worst_origin(self) -> str:
        """The first origin with the most severe problem, or else the first origin."""
        return min(self.cells, key=lambda origin: _rank_state(self.cells[origin].state))

    @property
    def worst(self) -> HostRow:
        """The result from `worst_origin`."""
        return self.cells[self.worst_origin]


def _rank_state(state: str) -> int:
    return {"failed": 0, "warning": 1}.get(state, 2)


def join_origins(rows_by_origin: RowsByOrigin, order: Mapping[str, int] | None = None) -> list[MatrixRow]:
    """Return one row for each hostname and for each other problem: the problems first, then clusters by `order`."""
    results: dict[tuple[str, ...], dict[str, HostRow]] = {}
    for origin, host_rows in rows_by_origin.items():
        for row in host_rows:
            results.setdefault(row.key if row.host else (*row.key, origin), {})[origin] = row
    rows = [MatrixRow(key, next(iter(cells.values())).host, (cells,)) for key, cells in results.items()]
    positions = order or {}
    return sorted(rows, key=lambda row: (_rank_state(row.worst.state), positions.get(row.worst.cluster, 0)))


def filter_rows(rows: Sequence[MatrixRow], pattern: str) -> list[MatrixRow]:
    """Return the rows whose hostname or results match a filter."""
    return [row for row in rows if is_match(" ".join(f"{c.host} {c.answer}" for c in row.cells.values()), pattern)]


def group_rows(rows: Sequence[MatrixRow], opened: Collection[tuple[str, ...]] = ()) -> list[MatrixRow]:
    """Collapse the hostnames with equal results. A group whose key is in `opened` is followed by its hostnames."""
    groups: dict[tuple[str, ...], list[MatrixRow]] = {}
    for row in rows:
        groups.setdefault((row.worst.cluster, *_list_outcomes(row)) if row.label else row.key, []).append(row)
    grouped: list[MatrixRow] = []
    for members in groups.values():
        first = members[0].worst
        if len(members) <= (_MAX_ALIKE if is_bad(first.state) else 1):
            grouped += members
            continue
        key = (*first.key, "group")
        domain = find_domain(first.cluster, [member.worst for member in members])
        hosts = tuple(member.cells for member in members)
        grouped.append(MatrixRow(key, f"*.{domain}" if domain else first.cluster, hosts, key in opened))
        if key in opened:
            grouped += [replace(member, label="  " + member.label.removesuffix(f".{domain}")) for member in members]
    return grouped


def _list_outcomes(row: MatrixRow) -> Iterator[str]:
    for origin, cell in row.cells.items():
        yield from (origin, cell.state, cell.outcome, cell.answer if is_bad(cell.state) else "")


def evaluate_cell(row: MatrixRow, origin: str, *, is_running: bool = False) -> str:
    """Return a cell's display state: ``skipped`` for a host that is internal to its cluster, ``unknown`` if untested."""
    cell = row.cells.get(origin)
    if cell is not None and cell.state != "skipped":
        return cell.state
    if (cell or row.worst).outcome == UNUSED:
        return "skipped"
    return PENDING if cell is None and is_running else "unknown"


class MatrixColumns:
    """The matrix's columns. If the origins' names don't fit, they are numbered, and a legend lists them."""

    def __init__(
        self, rows: Sequence[MatrixRow], origins: Sequence[str], current: str, canvas: Canvas, *, is_running: bool
    ) -> None:
        self._canvas = canvas
        self._current = current
        self._is_running = is_running
        longest = max(len(row.label) + len(_count_hosts(row)) for row in rows)
        room = canvas.width - _MARGIN - _MIN_LABEL - 1
        self._titles = {origin: f" {name_origin(origin)} " for origin in origins}
        if self._measure_titles() > room:
            self._titles = {origin: f" {origin} " for origin in origins}
        self._is_numbered = self._measure_titles() > room
        if self._is_numbered:
            titles = [(origin, str(number).center(_NUMBERED)) for number, origin in enumerate(origins, 1)]
            count = max(1, room // _NUMBERED)
            first = origins.index(current) // count * count
            self._titles = dict(titles[first : first + count])
        free = canvas.width - _MARGIN - 1 - self._measure_titles()
        self._label_width = max(_MIN_LABEL, min(longest, free))
        self._has_results = free - self._label_width > _MIN_RESULT

    def _measure_titles(self) -> int:
        return sum(map(len, self._titles.values()))

    def find_origin(self, x: int) -> str | None:
        """Return the origin whose column contains a horizontal position."""
        x -= _MARGIN + self._label_width + 1
        for origin, title in self._titles.items():
            if 0 <= x < len(title):
                return origin
            x -= len(title)
        return None

    def draw_titles(self) -> list[Line]:
        """Draw the legend, if there is one, and the column titles."""
        titles = [(title, "match" if origin == self._current else "bold") for origin, title in self._titles.items()]
        line = self._canvas.fit(("Checked from ".rjust(_MARGIN + self._label_width + 1), "dim"), *titles)
        if not self._is_numbered:
            return [line]
        legend = "  ".join(f"{title.strip()}={name_origin(origin)}" for origin, title in self._titles.items())
        return [*wrap(self._canvas, (f" {legend}", "dim"), hang=1), line]

    def draw_row(self, row: MatrixRow, *, is_selected: bool) -> Line:
        """Draw a row. The selected row has a cursor, and brackets around its cell for the current origin."""
        canvas = self._canvas
        worst = row.worst
        cursor = "> " if is_selected else "  "
        emphasis = style(worst.state) if is_bad(worst.state) else ""
        if not row.label:
            text = worst.answer if worst.checks[0].category == "exposure" else worst.checks[0].summary
            return canvas.fit(cursor, canvas.sign(worst.state), (f"{worst.cluster}: {text}", emphasis))
        marker = {None: "  ", True: "▾ ", False: "▸ "}[row.is_open]
        count = _count_hosts(row)
        label = canvas.column(row.label, self._label_width - len(count))
        cells = [self._draw_cell(row, origin, is_selected=is_selected) for origin in self._titles]
        result = (f" {self._describe_result(row)}" if self._has_results else "", emphasis or "dim")
        return canvas.fit(cursor, (marker, "dim"), (label, emphasis), (f"{count} ", "dim"), *cells, result)

    def _draw_cell(self, row: MatrixRow, origin: str, *, is_selected: bool) -> Span:
        state = evaluate_cell(row, origin, is_running=self._is_running)
        sign = f"[{glyph(state)}]" if is_selected and origin == self._current else glyph(state)
        return sign.center(len(self._titles[origin])), style(state)

    def _describe_result(self, row: MatrixRow) -> str:
        cell = row.worst if is_bad(row.worst.state) else row.cells.get(self._current)
        if cell is None or (cell.state == "ok" and row.is_open is not None):
            return ""
        return cell.answer


def _count_hosts(row: MatrixRow) -> str:
    return "" if row.is_open is None else f" {len(row.hosts):>3} hosts"


def explain_cell(row: MatrixRow, origin: str, canvas: Canvas, *, is_detailed: bool) -> list[Line]:
    """Describe a row as one origin sees it. `is_detailed` adds the evidence and each link on the path."""
    explain = host_table.explain_path if is_detailed else host_table.explain_row
    if not row.label:
        return explain(row.worst, row.worst_origin, canvas)
    cell = row.cells.get(origin)
    if cell is None:
        return wrap(canvas, canvas.sign("unknown"), f"There is no result from {name_origin(origin)}.")
    title = (f"From {name_origin(origin)}: ", "bold")
    if row.is_open is None or is_bad(cell.state):
        return [canvas.fit(title, *host_table.draw_stages(cell, canvas)), *explain(cell, origin, canvas)]
    titles, heading, *table = host_table.draw_table([cells[origin] for cells in row.hosts], canvas)
    lines = [canvas.fit((f"From {name_origin(origin)} to", "bold"), *heading.line), titles.line]
    shown = table if len(table) + 2 <= canvas.height else table[: max(0, canvas.height - 3)]
    lines += [entry.line for entry in shown]
    if len(shown) < len(table):
        lines.append(canvas.fit((f"    and {len(table) - len(shown)} more", "dim")))
    return lines
