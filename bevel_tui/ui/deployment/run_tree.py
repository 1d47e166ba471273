"""The step tree of a run. Its cursor follows the most urgent step until the user moves it."""

from __future__ import annotations

from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.geometry import Region, Size
from textual.message import Message
from textual.strip import Strip

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.deployment.run_outline import OutlineRow, draw, outline, urgent
from bevel_tui.views.run_parts import BAD
from bevel_tui.views.state import RunView


class RunTree(Lines):
    """Shows a `RunView` as a tree, and posts `Chosen` when the selection changes."""

    help_text = (
        "The cursor follows the most urgent step until you move it. Press f to follow again.\n\n"
        "The tree shows clusters, organizations, steps and each step's objects, with their states. "
        "To expand or collapse a row, press Space or Enter, or use Right and Left. "
        "The panel beside the tree shows details of the selected row. Press 1, 2 or 3 to choose which details to show, or u to show problems."
    )
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "move(-1)", "Up", show=False, id="tree.up"),
        Binding("down,j", "move(1)", "Down", show=False, id="tree.down"),
        Binding("pageup", "move(-20)", "Page up", show=False, id="tree.page-up"),
        Binding("pagedown", "move(20)", "Page down", show=False, id="tree.page-down"),
        Binding("home,g", "move(-1000000)", "First row", show=False, id="tree.first"),
        Binding("end,G", "move(1000000)", "Last row", show=False, id="tree.last"),
        Binding("space,enter", "turn", "Open or close", show=False, id="tree.toggle"),
        Binding("left,h", "shut", "Close", show=False, id="tree.close"),
        Binding("right", "open", "Open", show=False, id="tree.open"),
        Binding("f", "follow", "Follow", show=False, id="tree.follow", tooltip="Follow the most urgent step again"),
    ]

    class Chosen(Message):
        """Posted when the selected row changes."""

    def __init__(self) -> None:
        super().__init__(id="tree", title="Steps")
        self.following = True
        self._view = RunView()
        self._now = 0.0
        self._rows: list[OutlineRow] = []
        self._collapsed: set[str] = set()
        self._expanded: set[str] = set()
        self._cursor = 0
        self._key: str | None = None
        #: The visible rows as they were last drawn, by row number
        self._drawn_lines: dict[int, Line] = {}

    @property
    def line_count(self) -> int:
        """The number of rows.

        The base class counts the lines in `_shown`, which this widget does not fill because it renders only visible
        rows.
        """
        return len(self._rows)

    @property
    def chosen(self) -> OutlineRow | None:
        """The selected row."""
        return self._rows[self._cursor] if self._cursor < len(self._rows) else None

    def show_run(self, view: RunView, now: float) -> None:
        """Show the current state of the run. The cursor stays on the same row, even if that row has moved."""
        self._view = view
        self._now = now
        self._rebuild_rows()
        urgent_row = urgent(view) if self.following else None
        if urgent_row is not None:
            self._go_to(urgent_row)
        top = self.scroll_offset.y
        height = self.scrollable_content_region.height
        canvas = Canvas(max(1, self.scrollable_content_region.width))
        drawn_lines = {n: draw(self._rows[n], now, canvas) for n in range(top, min(top + height, len(self._rows)))}
        if drawn_lines.keys() != self._drawn_lines.keys():
            self.refresh()
        else:
            for number, line in drawn_lines.items():
                if line != self._drawn_lines[number]:
                    self.refresh_line(number)
        self._drawn_lines = drawn_lines

    def filter_by(self, pattern: str) -> str:
        """Show only the rows that match `pattern` and their ancestors, and return a summary of the row count."""
        self.pattern = pattern
        self.following = self.following and not pattern
        self._rebuild_rows()
        self.refresh()
        return f"{len(self._rows)} rows"

    def _rebuild_rows(self) -> None:
        self._rows = outline(self._view, self._collapsed, self._expanded, self.pattern)
        if self._key is not None and (self.chosen is None or self.chosen.key != self._key):
            self._cursor = next((i for i, row in enumerate(self._rows) if row.key == self._key), self._cursor)
        self._cursor = max(0, min(self._cursor, len(self._rows) - 1))
        self.virtual_size = Size(self.size.width, len(self._rows))
        self._post_if_selection_changed()

    def _post_if_selection_changed(self) -> None:
        key = self.chosen.key if self.chosen is not None else None
        if key != self._key:
            self._key = key
            self.post_message(self.Chosen())

    def go_to(self, key: str) -> None:
        """Select a row and stop following the most urgent step."""
        self.following = False
        self._go_to(key)

    def _go_to(self, key: str) -> None:
        for number, row in enumerate(self._rows):
            if row.key == key:
                self._move_cursor(number)
                return

    def _move_cursor(self, number: int) -> None:
        old_cursor = self._cursor
        self._cursor = max(0, min(number, len(self._rows) - 1))
        self._post_if_selection_changed()
        window = self.scrollable_content_region.height
        # Keep one row visible above and below the cursor.
        around = Region(0, max(0, self._cursor - 1), 1, min(3, max(1, window)))
        self.scroll_to_region(around, animate=False, force=True)  # the scrollbar may not appear until the next layout
        self.refresh_line(old_cursor)
        self.refresh_line(self._cursor)

    def on_resize(self) -> None:
        """Keep the selected row visible."""
        self.call_after_refresh(lambda: self._move_cursor(self._cursor))

    def render_line(self, y: int) -> Strip:
        """Render one row, highlighting it if it is selected."""
        number = y + self.scroll_offset.y
        if not 0 <= number < len(self._rows):
            return self.strip(())
        canvas = Canvas(max(1, self.scrollable_content_region.width))
        line = self._drawn_lines[number] = draw(self._rows[number], self._now, canvas)
        if number != self._cursor:
            return self.strip(line)
        step = self._rows[number].step
        return self.strip(line, self.choose_cursor_style(has_failed=step is not None and step.state in BAD))

    # ------------------------------------------------------------ keys and mouse

    def action_move(self, rows: int) -> None:
        self.following = False
        self._move_cursor(self._cursor + rows)

    def action_turn(self) -> None:
        row = self.chosen
        if row is not None and row.open is not None:
            self._set_row_open(row, not row.open)

    def action_open(self) -> None:
        """Expand the selected row, or move down to its first child if it is already expanded."""
        row = self.chosen
        if row is not None and row.open is False:
            self._set_row_open(row, True)
        else:
            self.action_move(1)

    def action_shut(self) -> None:
        """Collapse the selected row, or move to its parent if it is already collapsed."""
        row = self.chosen
        if row is None:
            return
        if row.open:
            self._set_row_open(row, False)
            return
        self.following = False
        for number in range(self._cursor - 1, -1, -1):
            if self._rows[number].depth < row.depth:
                self._move_cursor(number)
                return

    def action_follow(self) -> None:
        self.following = True
        self.show_run(self._view, self._now)

    def _set_row_open(self, row: OutlineRow, is_open: bool) -> None:
        self.following = False
        (self._expanded if is_open else self._collapsed).add(row.key)
        (self._collapsed if is_open else self._expanded).discard(row.key)
        self._rebuild_rows()
        self.refresh()

    def on_click(self, event: events.Click) -> None:
        """Select the clicked row. Clicking its arrow or double-clicking expands or collapses it."""
        offset = event.get_content_offset(self)
        if offset is None:
            return
        number = offset.y + self.scroll_offset.y
        if not 0 <= number < len(self._rows):
            return
        self.following = False
        self._move_cursor(number)
        row = self._rows[number]
        if row.open is not None and (event.chain == 2 or 2 * row.depth <= offset.x <= 2 * row.depth + 1):
            self._set_row_open(row, not row.open)
