"""The board as a widget. The arrow keys or a click select a cell, and Enter or a second click opens it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message
from textual.strip import Strip

from bevel_tui.text.display.text_filter import is_match
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.board.layout import DrawnBoard, draw_board
from bevel_tui.views.board.model import ORGANIZATION, Board, CellAddress


class BoardView(Lines):
    """Shows a `Board`, and scrolls if it needs more than the given number of lines."""

    help_text = "Select a cell with the arrow keys or the mouse, and press Enter to open it."
    DEFAULT_CSS = "BoardView { height: 1; padding: 0 0 0 1; background: $background; }"
    #: The IDs are those of the map that the board has replaced, so that users' keymaps still apply.
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1, 0)", show=False, id="map.up"),
        Binding("down", "move(1, 0)", show=False, id="map.down"),
        Binding("left", "move(0, -1)", show=False, id="map.left"),
        Binding("right", "move(0, 1)", show=False, id="map.right"),
        Binding("enter", "open", "Open", id="map.open", tooltip="Open the selected cell"),
    ]

    class Selected(Message):
        """Posted when a different cell is selected."""

    @dataclass
    class EdgeReached(Message):
        """Posted when the user tries to move above the first row (-1) or below the last one (1)."""

        by: int

    @dataclass
    class Opened(Message):
        """Posted when the user opens a cell."""

        address: CellAddress

    def __init__(self) -> None:
        super().__init__(id="board")
        self.board: Board | None = None
        self._most_lines = 1
        self._drawn = DrawnBoard([], {})
        self._chosen: CellAddress | None = None

    @property
    def selected(self) -> CellAddress | None:
        """The selected cell. It defaults to the first organization's name, and stays in its row if a column goes."""
        if self.board is None or not self.board.rows:
            return None
        organization, column = self._chosen or ("", "")
        if organization not in {row.organization for row in self.board.rows}:
            organization = self.board.rows[0].organization
        return CellAddress(
            organization, column if column in {one.title for one in self.board.columns} else ORGANIZATION
        )

    def show_board(self, board: Board, most_lines: int) -> None:
        """Show a board in at most `most_lines` lines."""
        self.board = board
        self._most_lines = max(1, most_lines)
        self._draw()

    def select(self, address: CellAddress) -> None:
        """Move the cursor to a cell, and scroll to it."""
        self._chosen = address
        self._draw()
        if address in self._drawn.places:
            line = self._drawn.places[address][0]
            lowest = line + 2 - self._most_lines  # one line beyond it, so that the titles and the quorums appear
            self.scroll_to(y=min(max(self.scroll_offset.y, lowest), line - 1), animate=False)
        self.post_message(self.Selected())

    def _draw(self) -> None:
        if self.board is not None:
            self._drawn = draw_board(self.board, Canvas(self.room), self.selected)
            self.styles.height = min(len(self._drawn.lines), self._most_lines)
            self.show(self._drawn.lines)

    def render_line(self, y: int) -> Strip:
        """Keep the titles in the first line while the rows scroll."""
        return self.strip(self._drawn.lines[0]) if y == 0 and self._drawn.lines else super().render_line(y)

    def on_resize(self) -> None:
        self._draw()

    def filter_by(self, pattern: str) -> str:
        """Select the first row whose organization or cluster matches `pattern`."""
        rows = self.board.rows if self.board else ()
        matching = [row for row in rows if is_match(f"{row.cluster} {row.organization}", pattern)]
        if pattern and matching:
            self.select(CellAddress(matching[0].organization, ORGANIZATION))
        return f"{len(matching)} of {len(rows)}"

    def action_move(self, down: int, right: int) -> None:
        if self.board is None or self.selected is None:
            return
        organizations = [row.organization for row in self.board.rows]
        titles = [column.title for column in self.board.columns]
        organization = _step(organizations, self.selected.organization, down)
        if down and organization == self.selected.organization:
            self.post_message(self.EdgeReached(down))
        self.select(CellAddress(organization, _step(titles, self.selected.column, right)))

    def action_open(self) -> None:
        if self.selected is not None:
            self.post_message(self.Opened(self.selected))

    def on_click(self, event: events.Click) -> None:
        offset = event.get_content_offset(self)
        address = self._drawn.find_address(offset.x, offset.y + self.scroll_offset.y) if offset and offset.y else None
        if address is not None and address == self._chosen:
            self.action_open()
        elif address is not None:
            self.select(address)


def _step(names: list[str], current: str, by: int) -> str:
    return names[max(0, min(names.index(current) + by, len(names) - 1))]
