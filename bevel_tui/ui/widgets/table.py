"""The table widget used by all screens. Its cursor selects whole rows and stays on its row when the content changes.

Column widths are set together with the cells, because Textual would otherwise measure them later and briefly show stale
lines. Cells are never parsed as markup, so text from clusters cannot affect their style.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import ClassVar

from rich.segment import Segment
from rich.style import Style
from rich.text import Text
from textual import on
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.strip import Strip
from textual.widgets import DataTable

from bevel_tui.text.display.state_labels import clean, glyph, strip_styles, style, word
from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas, wrap_briefly
from bevel_tui.ui.textual_internals import clear_table_caches

#: A row's key and cells. The row with key `a/b` is a child of the row with key `a`.
Row = tuple[str, tuple[Text, ...]]

_NOT_DIM = Style(dim=False)


def plain_cell(text: object, kind: str = "") -> Text:
    """Return a cell that shows `text` as sanitized plain text."""
    return Text(clean(str(text)), kind, no_wrap=True)


def state_cell(name: str) -> Text:
    """Return a cell that shows a state's symbol and label."""
    return Text(f"{glyph(name)} {word(name)}", style(name), no_wrap=True)


class Table(DataTable[Text]):
    """A table of styled text, shown in a bordered panel if `title` is given. `/` filters the rows set by `fill`.

    Screens that add rows without `fill` can set `refill`, which is called whenever `pattern` changes.
    """

    DEFAULT_CSS = "Table { overflow-x: hidden; scrollbar-size-vertical: 1; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("home", "scroll_top", "First row", show=False, id="table.first"),
        Binding("end", "scroll_bottom", "Last row", show=False, id="table.last"),
        Binding("S", "sort", "Sort", show=False, id="table.sort", tooltip="Sort by the next column"),
        Binding("I", "invert", "Invert", show=False, id="table.invert", tooltip="Reverse the sort order"),
    ]

    def __init__(self, *columns: str, id: str, title: str | Content = "", sortable: bool = False) -> None:
        super().__init__(id=id, cursor_type="row", classes="panel" if title else None)
        self.border_title = title or None
        self.add_columns(*map(plain_cell, columns))
        self.pattern = ""
        #: How many lines the last column of a row may wrap into
        self.max_row_lines = 1
        self.refill: Callable[[], None] | None = None
        self._sortable = sortable
        self._sorted_column: int | None = None
        self._inverted = False
        self._room = 0
        self._all_rows: tuple[Row, ...] | None = None
        #: The index and key of the row that was selected before the table was cleared
        self._saved_cursor: tuple[int, str | None] | None = None

    def render_line(self, y: int) -> Strip:
        """Render one line. Dim text is disabled in the selected row, where it would be hard to read."""
        strip = super().render_line(y)
        bar = self.get_component_rich_style("datatable--cursor").bgcolor
        if not any(s.style and s.style.dim and s.style.bgcolor == bar for s in strip):
            return strip
        return Strip(Segment.apply_style(strip, post_style=_NOT_DIM), strip.cell_length)

    @property
    def selected_key(self) -> str | None:
        """The key of the row under the cursor, or None if the table is empty."""
        rows = self.ordered_rows
        return rows[self.cursor_row].key.value if 0 <= self.cursor_row < len(rows) else None

    def show_cursor_row(self) -> None:
        """Scroll until the cursor is visible."""
        self.move_cursor(row=self.cursor_row)

    # ------------------------------------------------------------ rows

    def set_columns(self, labels: Sequence[str]) -> None:
        """Set the columns for subsequent calls to `fill`. Changing the columns resets the sort column."""
        if [column.label.plain.rstrip(" ↑↓") for column in self.ordered_columns] != list(labels):
            self._sorted_column = None
            self._saved_cursor = (self.cursor_row, self.selected_key)
            self.clear(columns=True)
            self.add_columns(*map(plain_cell, labels))

    def fill(self, rows: Iterable[Row]) -> None:
        """Replace the rows, applying the user's filter and sort order.

        The cursor follows its row, except that a cursor on the first row stays at the top so that a new urgent row is
        selected.
        """
        self._all_rows = tuple(rows)
        self._show_rows(self._sort_rows(_keep_matching(self._all_rows, self.pattern)))
        self._mark_failure()

    @on(DataTable.RowHighlighted)
    def _mark_failure(self) -> None:
        """Use the error colour for the cursor when it is on a failed row, because the cursor hides the row's colours."""
        is_on_row = 0 <= self.cursor_row < self.row_count
        cells = self.get_row_at(self.cursor_row) if is_on_row else ()
        self.set_class(any(str(cell).startswith(glyph("failed")) for cell in cells), "-on-failure")

    def on_resize(self) -> None:
        if self._all_rows is not None and self._measure_room() != self._room:
            self.fill(self._all_rows)

    def _measure_room(self) -> int:
        """Return the width available for cell text, excluding padding and the scrollbar.

        It is negative before layout.
        """
        return self.content_region.width - 1 - 2 * len(self.columns)

    def _show_rows(self, rows: Sequence[Row]) -> None:
        columns = self.ordered_columns
        self._room = self._measure_room()
        table = [[column.label for column in columns], *(cells for _, cells in rows)]
        widths = _fit_columns(table, self._room)
        rows = [
            (key, (*map(_truncate_cell, cells[:-1], widths), _wrap_cell(cells[-1], widths[-1], self.max_row_lines)))
            for key, cells in rows
        ]
        shown = [(row.key.value, row.height) for row in self.ordered_rows]
        has_same_keys = shown == [(key, self._count_lines(cells)) for key, cells in rows]
        if has_same_keys and widths == [column.width for column in columns]:
            self._update_cells(rows)
            return
        for column, width in zip(columns, widths, strict=True):
            column.auto_width = False
            column.width = width
        self._replace_rows(rows)

    def _count_lines(self, cells: Sequence[Text]) -> int:
        return min(self.max_row_lines, cells[-1].plain.count("\n") + 1)

    def _update_cells(self, rows: Sequence[Row]) -> None:
        for number, (key, cells) in enumerate(rows):
            for column, cell, old in zip(self.ordered_columns, cells, self.get_row_at(number), strict=True):
                if cell != old:
                    self.update_cell(key, column.key, cell)
                    clear_table_caches(self)

    def _replace_rows(self, rows: Sequence[Row]) -> None:
        cursor_row, current = self._saved_cursor or (self.cursor_row, self.selected_key)
        self._saved_cursor = None
        top = self.scroll_offset.y
        self.clear()
        for key, cells in rows:
            self.add_row(*cells, key=key, height=self._count_lines(cells))
        keys = [key for key, _ in rows]
        if cursor_row > 0 and keys:
            self.move_cursor(row=keys.index(current) if current in keys else cursor_row, scroll=False)
            self.scroll_to(y=top, animate=False)

    def filter_by(self, pattern: str) -> str:
        """Show only the rows that match `pattern`, together with their ancestors."""
        self.pattern = pattern
        if self.refill is not None:
            self.refill()
        else:
            self.fill(self._all_rows or ())
        return f"{self.row_count} rows" if self._all_rows is None else f"{self.row_count} of {len(self._all_rows)}"

    # ------------------------------------------------------------ sorting

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable sorting only in sortable tables, because in the others the order is meaningful."""
        if action in ("sort", "invert"):
            return self._sortable
        return super().check_action(action, parameters)

    def action_sort(self) -> None:
        """Sort by the next column, or restore the original order after the last column."""
        following = 0 if self._sorted_column is None else self._sorted_column + 1
        self._sort_by(following if following < len(self.columns) else None, inverted=False)

    def action_invert(self) -> None:
        self._sort_by(self._sorted_column, inverted=not self._inverted)

    def on_data_table_header_selected(self, event: DataTable.HeaderSelected) -> None:
        """Sort by the clicked column, or reverse the order on a second click."""
        if self._sortable:
            same = event.column_index == self._sorted_column
            self._sort_by(event.column_index, inverted=same and not self._inverted)

    def _sort_by(self, column_number: int | None, *, inverted: bool) -> None:
        self._sorted_column = column_number
        self._inverted = inverted
        for number, column in enumerate(self.ordered_columns):
            label = column.label.plain.rstrip(" ↑↓")
            column.label = Text(f"{label} {'↓' if inverted else '↑'}" if number == column_number else label)
        self._saved_cursor = (self.cursor_row, self.selected_key)
        self.clear()  # otherwise Textual would keep the old column titles
        self.fill(self._all_rows or ())

    def _sort_rows(self, rows: tuple[Row, ...]) -> tuple[Row, ...]:
        column = self._sorted_column
        if column is not None:
            rows = tuple(sorted(rows, key=lambda row: _make_natural_key(row[1][column].plain)))
        return rows[::-1] if self._inverted else rows


def _fit_columns(table: Sequence[Sequence[Text]], room: int) -> list[int]:
    """Return the width of each column, shrinking the widest columns until they all fit in `room` cells."""
    widths = [max(cell.cell_len for cell in column) for column in zip(*table, strict=True)]
    while 0 < room < sum(widths):
        widths[widths.index(max(widths))] -= 1
    return widths


def _truncate_cell(cell: Text, width: int) -> Text:
    if cell.cell_len > width:
        cell = cell.copy()
        cell.truncate(width, overflow="ellipsis")
    return cell


def _wrap_cell(cell: Text, width: int, max_lines: int) -> Text:
    if max_lines == 1 or cell.cell_len <= width:
        return _truncate_cell(cell, width)
    lines = wrap_briefly(Canvas(width, max_lines), cell.plain, hang=0)
    return Text("\n".join(map(strip_styles, lines)), cell.style, no_wrap=True)


def _keep_matching(rows: tuple[Row, ...], pattern: str) -> tuple[Row, ...]:
    """Return the rows that match `pattern`, together with their ancestors.

    For example, the row with the key ``a`` is an ancestor of the row with the key ``a/b``.
    """
    if not pattern:
        return rows
    keys = {key for key, cells in rows if is_match(" ".join((key, *(cell.plain for cell in cells))), pattern)}
    return tuple(row for row in rows if row[0] in keys or any(key.startswith(f"{row[0]}/") for key in keys))


def _make_natural_key(text: str) -> list[tuple[bool, int, str]]:
    """Return a natural sort key, which puts `node-2` before `node-10`."""
    return [(part.isdigit(), int(part) if part.isdigit() else 0, part.lower()) for part in re.split(r"([0-9]+)", text)]
