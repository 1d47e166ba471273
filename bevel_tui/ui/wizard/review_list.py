"""The review's list of values, which remembers which of the permanent ones have been on the screen."""

from __future__ import annotations

from typing import ClassVar

from textual import events, on
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets.option_list import Option

from bevel_tui.text.display.state_labels import plural, strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.themes import join_lines
from bevel_tui.ui.widgets.options import DescribedOptions
from bevel_tui.views.review.review_rows import (
    HEADINGS,
    ReviewRow,
    ReviewTable,
    draw_row,
    measure_labels,
)

#: The minimum height of the terminal for blank lines between the groups
_MIN_HEIGHT_FOR_GAPS = 34


class ReviewList(DescribedOptions):
    """Lists the common rows, all rows, or the results of a search. The cursor starts at the row with `first_key`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "select", "Change", id="choice.open", tooltip="Change the value"),
        Binding("backspace,delete", "screen.undo", "Undo", id="choice.clear", tooltip="Revert to the running value"),
    ]

    def __init__(self, first_key: str) -> None:
        super().__init__(id="answers", compact=True)
        self.table: ReviewTable | None = None
        self._first_key = first_key
        self._pattern = ""
        self._is_expanded = False
        self._rows: dict[str, ReviewRow] = {}
        #: The row and the words of each line. A heading has no row.
        self._drawn: list[tuple[ReviewRow | None, str]] = []
        self._visible_lines: list[tuple[ReviewRow | None, str]] = []
        self._seen: set[tuple[ReviewRow | None, str]] = set()

    @property
    def selected_row(self) -> ReviewRow | None:
        option = self.highlighted_option
        return self._rows.get(option.id or "") if option else None

    def show(self, table: ReviewTable) -> None:
        """Show the rows. The cursor stays on its row, unless there is a first error to move to."""
        had_errors = self.table is not None and self.table.rows[0].group == "errors"
        self.table = table
        self._draw()
        if table.rows[0].group == "errors" and not had_errors:
            self.action_first()

    def filter_by(self, pattern: str) -> str:
        """Search all settings, including those that have no row."""
        self._pattern = pattern
        if pattern:
            self.highlighted = None
        self._draw()
        return plural(len(self._rows), "setting")

    def toggle_rare_rows(self) -> None:
        self._is_expanded = not self._is_expanded
        self._draw()
        rare = [key for key, row in self._rows.items() if row.is_rare]
        if rare:
            self.highlighted = self.get_option_index(rare[0])
            self.scroll_end(animate=False)

    def _list_rows(self) -> list[ReviewRow]:
        if self.table is None:
            return []
        if self._pattern:
            return self.table.search(self._pattern)
        return self.table.rows if self._is_expanded else self.table.list_common()

    @on(events.Resize)
    def _draw(self) -> None:
        selected_key = self.selected_row.key if self.selected_row else self._first_key
        rows = self._list_rows()
        self._rows = {row.key: row for row in rows}
        self._drawn = []
        canvas = Canvas(max(20, (self.content_region.width or self.app.size.width - 2) - 1))
        label_width = measure_labels(rows)
        headings = self.table.headings if self.table else HEADINGS
        has_gaps = self.app.size.height >= _MIN_HEIGHT_FOR_GAPS
        options = []
        for index, row in enumerate(rows):
            if index == 0 or row.group != rows[index - 1].group:
                gap = "\n" if index and has_gaps else ""
                options.append(Option(Content.styled(gap + headings[row.group], "bold $primary"), disabled=True))
                self._drawn += [(None, "")] * (1 + len(gap))
            lines = draw_row(row, label_width, canvas)
            if row.table is not None and has_gaps:
                options.append(Option("", disabled=True))
                self._drawn.append((None, ""))
            options.append(Option(join_lines(lines), id=row.key))
            self._drawn += [(row, " ".join(strip_styles(line).split())) for line in lines]
        top = self.scroll_y
        self.clear_options()
        self.add_options(options)
        self.scroll_y = top
        for row in sorted(rows, key=lambda row: (row.key != selected_key, bool(row.lock)))[:1]:
            self.highlighted = self.get_option_index(row.key)
        self.call_after_refresh(self._record_visible_lines)

    def watch_highlighted(self, highlighted: int | None) -> None:
        super().watch_highlighted(highlighted)
        if highlighted == 1:  # the cursor skips headings, which would leave the first one out of view
            self.scroll_y = 0

    def watch_scroll_y(self, old_value: float, new_value: float) -> None:
        self._mark_seen()
        super().watch_scroll_y(old_value, new_value)
        self.call_after_refresh(self._record_visible_lines)

    def _record_visible_lines(self) -> None:
        if self.is_attached and self.screen.is_active:
            top = self.scroll_offset.y
            self._visible_lines = self._drawn[top : top + self.content_region.height]

    @on(events.Blur)
    def _mark_seen(self) -> None:
        """Count the visible lines when the user moves on, so that a frame during the layout does not count."""
        self._seen.update(self._visible_lines)

    def scroll_to_unseen(self) -> bool:
        """Scroll to the first permanent value that has not been on the screen, and return whether there is one.

        End any search first.
        """
        self._mark_seen()
        for number, (row, text) in enumerate(self._drawn):
            if row is not None and row.group == "permanent" and (row, text) not in self._seen:
                self.highlighted = self.get_option_index(row.key)
                self.scroll_y = number if number > 1 else 0
                self.call_after_refresh(self._record_visible_lines)
                return True
        return False
