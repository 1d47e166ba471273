"""The tables of all screens. The cursor selects whole rows, and stays on its row when the content changes.

Each column gets its width when its cells are set. If Textual measured the columns later, it would show old lines first.
Text from clusters cannot style its cell.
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

from bevel_tui.views.state_labels import clean, glyph, style, word
from bevel_tui.views.text_filter import is_match

#: the key of a row and its cells. A row with the key `a/b` is below the row `a`
Row = tuple[str, tuple[Text, ...]]

_CLEAR = Style(dim=False)


def plain_cell(text: object, kind: str = "") -> Text:
    """A cell of plain text."""
    return Text(clean(str(text)), kind, no_wrap=True)


def state_cell(name: str) -> Text:
    """Sign and word of a state."""
    return Text(f"{glyph(name)} {word(name)}", style(name), no_wrap=True)


class Table(DataTable[Text]):
    """A table with rows of styled text. `/` filters the rows that `fill` has set. With a `title`, it is a panel.

    `refill` is for screens that set rows without `fill`: it is called after a change of `pattern`.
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
        self.refill: Callable[[], None] | None = None
        self._sortable = sortable
        self._sorted_column: int | None = None
        self._inverted = False
        self._room = 0
        self._all_rows: tuple[Row, ...] | None = None
        #: the number and the key of the selected row before `set_columns` has emptied the table
        self._former_cursor: tuple[int, str | None] | None = None

    def render_line(self, y: int) -> Strip:
        """Draw a line. In the selected row no text is dim, because it would be hard to read."""
        strip = super().render_line(y)
        bar = self.get_component_rich_style("datatable--cursor").bgcolor
        if not any(s.style and s.style.dim and s.style.bgcolor == bar for s in strip):
            return strip
        return Strip(Segment.apply_style(strip, post_style=_CLEAR), strip.cell_length)

    @property
    def selected_key(self) -> str | None:
        """The key of the row with the cursor. None in an empty table."""
        rows = self.ordered_rows
        return rows[self.cursor_row].key.value if 0 <= self.cursor_row < len(rows) else None

    def show_cursor_row(self) -> None:
        """Scroll until the cursor is visible."""
        self.move_cursor(row=self.cursor_row)

    # ------------------------------------------------------------ rows

    def set_columns(self, labels: Sequence[str]) -> None:
        """Use these columns from the next `fill` on. With other columns than before, the order starts anew."""
        if [column.label.plain.rstrip(" ↑↓") for column in self.ordered_columns] != list(labels):
            self._sorted_column, self._former_cursor = None, (self.cursor_row, self.selected_key)
            self.clear(columns=True)
            self.add_columns(*map(plain_cell, labels))

    def fill(self, rows: Iterable[Row]) -> None:
        """Show these rows, filtered and sorted as the user wants. The cursor stays on its row. On the first row it stays
        at the top, so that a new urgent row is selected.
        """
        self._all_rows = tuple(rows)
        self._show_rows(self._sort_rows(_keep_matching(self._all_rows, self.pattern)))
        self._mark_failure()

    @on(DataTable.RowHighlighted)
    def _mark_failure(self) -> None:
        """The cursor's colours replace those of its row, so a failure gets a cursor in its colour."""
        is_on_row = 0 <= self.cursor_row < self.row_count
        cells = self.get_row_at(self.cursor_row) if is_on_row else ()
        self.set_class(any(str(cell).startswith(glyph("failed")) for cell in cells), "-on-failure")

    def on_resize(self) -> None:
        if self._all_rows is not None and self._measure_room() != self._room:
            self.fill(self._all_rows)

    def _measure_room(self) -> int:
        """The cells for the texts of all columns, without their margins and the scrollbar. Negative before the first layout."""
        return self.content_region.width - 1 - 2 * len(self.columns)

    def _show_rows(self, rows: Sequence[Row]) -> None:
        columns = self.ordered_columns
        self._room = self._measure_room()
        table = [[column.label for column in columns], *(cells for _, cells in rows)]
        widths = _fit_columns(table, self._room)
        rows = [(key, tuple(map(_cut_cell, cells, widths))) for key, cells in rows]
        has_same_keys = [row.key.value for row in self.ordered_rows] == [key for key, _ in rows]
        if has_same_keys and widths == [column.width for column in columns]:
            self._update_cells(rows)
            return
        for column, width in zip(columns, widths, strict=True):
            column.auto_width = False
            column.width = width
        self._replace_rows(rows)

    def _update_cells(self, rows: Sequence[Row]) -> None:
        for number, (key, cells) in enumerate(rows):
            for column, cell, old in zip(self.ordered_columns, cells, self.get_row_at(number), strict=True):
                if cell != old:
                    self.update_cell(key, column.key, cell)

    def _replace_rows(self, rows: Sequence[Row]) -> None:
        cursor_row, current = self._former_cursor or (self.cursor_row, self.selected_key)
        self._former_cursor, top = None, self.scroll_offset.y
        self.clear()
        for key, cells in rows:
            self.add_row(*cells, key=key)
        keys = [key for key, _ in rows]
        if cursor_row > 0 and keys:
            self.move_cursor(row=keys.index(current) if current in keys else cursor_row, scroll=False)
            self.scroll_to(y=top, animate=False)

    def filter_by(self, pattern: str) -> str:
        """Show only rows that match, and the rows above them."""
        self.pattern = pattern
        if self.refill is not None:
            self.refill()
        else:
            self.fill(self._all_rows or ())
        return f"{self.row_count} rows" if self._all_rows is None else f"{self.row_count} of {len(self._all_rows)}"

    # ------------------------------------------------------------ order

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Offer sorting only in tables whose order has no meaning of its own."""
        if action in ("sort", "invert"):
            return self._sortable
        return super().check_action(action, parameters)

    def action_sort(self) -> None:
        """Sort by the next column. After the last one, the original order returns."""
        following = 0 if self._sorted_column is None else self._sorted_column + 1
        self._sort_by(following if following < len(self.columns) else None, inverted=False)

    def action_invert(self) -> None:
        self._sort_by(self._sorted_column, inverted=not self._inverted)

    def on_data_table_header_selected(self, event: DataTable.HeaderSelected) -> None:
        """Sort by the clicked column; a second click inverts the order."""
        if self._sortable:
            same = event.column_index == self._sorted_column
            self._sort_by(event.column_index, inverted=same and not self._inverted)

    def _sort_by(self, column_number: int | None, *, inverted: bool) -> None:
        self._sorted_column = column_number
        self._inverted = inverted
        for number, column in enumerate(self.ordered_columns):
            label = column.label.plain.rstrip(" ↑↓")
            column.label = Text(f"{label} {'↓' if inverted else '↑'}" if number == column_number else label)
        self._former_cursor = (self.cursor_row, self.selected_key)
        self.clear()  # otherwise Textual would keep the old titles
        self.fill(self._all_rows or ())

    def _sort_rows(self, rows: tuple[Row, ...]) -> tuple[Row, ...]:
        column = self._sorted_column
        if column is not None:
            rows = tuple(sorted(rows, key=lambda row: _natural_key(row[1][column].plain)))
        return rows[::-1] if self._inverted else rows


def _fit_columns(table: Sequence[Sequence[Text]], room: int) -> list[int]:
    """The width of each column. If they need more than `room` cells, the widest ones give way."""
    widths = [max(cell.cell_len for cell in column) for column in zip(*table, strict=True)]
    while 0 < room < sum(widths):
        widths[widths.index(max(widths))] -= 1
    return widths


def _cut_cell(cell: Text, width: int) -> Text:
    if cell.cell_len > width:
        cell = cell.copy()
        cell.truncate(width, overflow="ellipsis")
    return cell


def _keep_matching(rows: tuple[Row, ...], pattern: str) -> tuple[Row, ...]:
    """The rows that match, and those above them in the hierarchy of their keys."""
    if not pattern:
        return rows
    keys = {key for key, cells in rows if is_match(" ".join((key, *(cell.plain for cell in cells))), pattern)}
    return tuple(row for row in rows if row[0] in keys or any(key.startswith(f"{row[0]}/") for key in keys))


def _natural_key(text: str) -> list[tuple[bool, int, str]]:
    """Sorts `node-2` before `node-10`."""
    return [(part.isdigit(), int(part) if part.isdigit() else 0, part.lower()) for part in re.split(r"([0-9]+)", text)]
