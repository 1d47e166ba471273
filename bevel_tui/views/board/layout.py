"""Draw a `Board` as lines of styled text, for any width, with or without Unicode. No meaning depends on colour."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.text.display.state_labels import Line, Span, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, measure, wrap
from bevel_tui.text.enumerations import join_numbers
from bevel_tui.views.board.model import (
    BLANK,
    WORST_FIRST,
    Board,
    BoardColumn,
    BoardVerdict,
    Cell,
    CellAddress,
    Mark,
    MarkState,
    Row,
)

#: the symbol, the ASCII symbol and the style of each mark
_SIGNS: Mapping[MarkState, tuple[str, str, str]] = {
    "ok": ("●", "+", "green"),
    "running": ("◐", "*", "cyan"),
    "planned": ("·", ".", "dim"),
    "cause": ("✗", "x", "bold red"),
    "affected": ("○", "o", "dim"),
    "warning": ("!", "!", "yellow"),
    "unknown": ("?", "?", "yellow"),
    "stopped": ("■", "#", "dim"),
}
_MEANINGS: Mapping[MarkState, str] = {
    "ok": "works",
    "cause": "cause 1 is here",
    "affected": "suffers from a cause elsewhere",
    "warning": "works, but see warning 2",
    "unknown": "unknown, or not tested",
    "running": "in progress",
    "planned": "not begun",
    "stopped": "stopped on purpose",
}
_LEGEND_NUMBERS: Mapping[MarkState, int] = {"cause": 1, "warning": 2}
#: the most nodes that a cell shows one by one, and the most rows that `folds` leaves alone
_MAX_SIGNS = 5
_MAX_ROWS = 12
#: the most numbers or ranges of causes in one cell
_MAX_NUMBERS = 3
_MARGIN = 2
#: Two cells between columns leave room for the brackets around a selected cell.
_GAP = 2
_SHORT_TITLES = {"CHAINCODE": "CODE"}


class _Form(NamedTuple):
    """How much a board abbreviates. Quorums that are not aligned share one line, which names their columns."""

    is_short: bool = False
    aligns_footers: bool = True
    title_width: int = 99
    name_width: int = 99


#: from the widest to the narrowest
_FORMS = (
    _Form(),
    _Form(is_short=True),
    _Form(True, False, 99, 20),
    _Form(True, False, 7, 14),
    _Form(True, False, 5, 10),
    _Form(True, False, 4, 6),
)


class DrawnBoard(NamedTuple):
    """The lines of a board, and the line and the columns that each cell occupies."""

    lines: list[Line]
    places: dict[CellAddress, tuple[int, range]]

    def find_address(self, column: int, line: int) -> CellAddress | None:
        """Return the cell at a position, or None."""
        return next(
            (address for address, place in self.places.items() if line == place[0] and column in place[1]), None
        )


def draw_mark(state: MarkState, *, unicode: bool = True) -> Span:
    """Return the styled symbol of a mark."""
    sign, ascii_sign, kind = _SIGNS[state]
    return sign if unicode else ascii_sign, kind


def draw_legend(canvas: Canvas) -> list[Line]:
    """Draw a line for each mark, with its meaning."""
    lines = []
    for state, meaning in _MEANINGS.items():
        mark = tuple(_draw_marks([Mark(state, cause=_LEGEND_NUMBERS.get(state, 0))], canvas))
        lines.append(canvas.fit(" " * _MARGIN, *mark, " " * (3 + _GAP - measure(mark)), meaning))
    return lines


def draw_verdict(verdict: BoardVerdict, canvas: Canvas) -> list[Line]:
    """Draw the verdict with its facts at the right edge. The last facts give way to the sentence, except for the first."""
    kind = style(verdict.sign) if verdict.sign in ("failed", "warning", "unknown") else "bold"
    sign = (f"{glyph(verdict.sign, unicode=canvas.unicode)} ", style(verdict.sign))
    *lines, last = wrap(canvas, sign, (verdict.sentence, kind))
    for count in range(len(verdict.facts), 0, -1):
        facts = canvas.dot.join(verdict.facts[:count])
        room = canvas.width - measure(last) - len(facts)
        if room >= _GAP:
            return [*lines, (*last, (" " * room, ""), (facts, "dim"))]
    return [*lines, last, *(canvas.fit((f"  {fact}", "dim")) for fact in verdict.facts[:1])]


def draw_board(board: Board, canvas: Canvas, selected: CellAddress | None = None, *, folds: bool = False) -> DrawnBoard:
    """Draw the titles, the rows and the quorums. With `folds`, a long board counts its healthy rows in one line."""
    rows = list(board.rows)
    if not rows:
        return DrawnBoard([], {})
    if folds and len(rows) > _MAX_ROWS:
        rows = [row for row in rows if row.state != "ok"]
    for form in _FORMS:
        cells = [_draw_cells(board.columns, row, canvas, form) for row in rows]
        titles = [_shorten_title(column.title, form) for column in board.columns]
        footers = [column.footer if form.aligns_footers else "" for column in board.columns]
        starts = _place_columns(titles, cells, footers)
        if starts[-1] - _GAP < canvas.width:
            break
    drawn = DrawnBoard([_join([((title, "dim"),) for title in titles], starts, canvas)], {})
    for row, own_cells in zip(rows, cells, strict=True):
        addresses = [CellAddress(row.organization, column.title) for column in board.columns]
        for index, address in enumerate(addresses):
            drawn.places[address] = (len(drawn.lines), range(starts[index] - 1, starts[index + 1] - 1))
        chosen = addresses.index(selected) if selected in addresses else None
        drawn.lines.append(_join(own_cells, starts, canvas, chosen))
    if len(rows) < len(board.rows):
        count = plural(len(board.rows) - len(rows), "other organization" if rows else "organization")
        drawn.lines.append(
            canvas.fit(" " * _MARGIN, draw_mark("ok", unicode=canvas.unicode), f" {count} without a fault")
        )
    if any(footers):
        drawn.lines.append(_join([((footer, "dim"),) if footer else () for footer in footers], starts, canvas))
    elif quorums := [f"{column.title.lower()}s: {column.footer}" for column in board.columns if column.footer]:
        drawn.lines.append(canvas.fit(" " * _MARGIN, (canvas.dot.join(quorums), "dim")))
    return drawn


def draw_urgent_rows(board: Board, canvas: Canvas, most_rows: int) -> list[Line]:
    """Draw the most urgent rows in their order, and count the others in a further line."""
    urgent = sorted(board.rows, key=lambda row: WORST_FIRST.index(row.state or "ok"))[: max(0, most_rows)]
    lines = draw_board(replace(board, rows=tuple(row for row in board.rows if row in urgent)), canvas).lines
    omitted = len(board.rows) - len(urgent)
    return [*lines, ((f"  and {plural(omitted, 'more organization')}", "dim"),)] if lines and omitted else lines


def _shorten_title(title: str, form: _Form) -> str:
    title = _SHORT_TITLES.get(title, title) if form.is_short else title
    return title if len(title) <= form.title_width else f"{title[: form.title_width - 1]}."


def _draw_cells(columns: Sequence[BoardColumn], row: Row, canvas: Canvas, form: _Form) -> list[Line]:
    cells = []
    for column in columns:
        cell = row.cells.get(column.title, BLANK)
        words = (form.is_short and cell.short_words) or cell.words
        is_name = column in columns[:2]
        marks = tuple(_draw_marks(cell.marks, canvas))
        text = Canvas(form.name_width if is_name else canvas.width, unicode=canvas.unicode).fit(
            (words, _style_words(cell))
        )
        cells.append((*marks, (" ", ""), *text) if marks and text else (*marks, *text))
    return cells


def _style_words(cell: Cell) -> str:
    return _SIGNS[cell.tone][2] if cell.tone not in (None, "ok") else ""


def _draw_marks(marks: Sequence[Mark], canvas: Canvas) -> Iterator[Span]:
    """Yield a symbol for each mark, or the worst one and a count. The numbers of the causes follow the symbols."""
    state = Cell(tuple(marks)).state
    if state is None:
        return
    for shown in [mark.state for mark in marks] if len(marks) <= _MAX_SIGNS else [state]:
        yield draw_mark(shown, unicode=canvas.unicode)
    numbers = sorted({mark.cause for mark in marks if mark.cause})
    if numbers:
        yield f" {join_numbers(numbers, most=_MAX_NUMBERS)}", _SIGNS[state][2]
    if len(marks) > _MAX_SIGNS:
        working = sum(mark.state == "ok" for mark in marks)
        yield f" ({working} of {len(marks)})" if numbers else f" {working} of {len(marks)}", "dim"


def _place_columns(titles: Sequence[str], cells: Sequence[Sequence[Line]], footers: Sequence[str]) -> list[int]:
    """Return where each column starts, and where a further one would. A footer may run on below columns without one."""
    starts = [_MARGIN]
    footer_end = 0
    for index, footer in enumerate(footers):
        if footer:
            starts[-1] = max(starts[-1], footer_end)
            footer_end = starts[-1] + len(footer) + _GAP
        starts.append(starts[-1] + max([len(titles[index]), *(measure(row[index]) for row in cells)]) + _GAP)
    starts[-1] = max(starts[-1], footer_end)
    return starts


def _join(cells: Sequence[Line], starts: Sequence[int], canvas: Canvas, selected: int | None = None) -> Line:
    spans: list[Span] = []
    for index, (cell, start) in enumerate(zip(cells, starts, strict=False)):
        if index == selected:
            spans += [(" " * (start - 1 - measure(spans)), ""), ("[", "cyan"), *(cell or ((" ", ""),)), ("]", "cyan")]
        elif cell:
            spans += [(" " * (start - measure(spans)), ""), *cell]
    return canvas.fit(*spans)
