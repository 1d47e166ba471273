"""The live terminal view of a run. It shows the same verdict, board and causes as the TUI, but takes no input.

It draws on the event loop, where the state changes, and at most once per tick to avoid flicker. `frame` turns a
`RunView`, a time and a size into lines that fit the terminal.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from typing import TYPE_CHECKING

from rich.console import Console
from rich.text import Text

from bevel_tui.cli.output.colours import adapt_style
from bevel_tui.cli.output.renderer import Renderer
from bevel_tui.cli.output.transient_lines import TransientLines
from bevel_tui.records.events import REMOVAL_LISTED, AnyEvent, Notice, RunFinished
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_text
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.layout import draw_urgent_rows, draw_verdict
from bevel_tui.views.board.run_action_items import draw_action_items, draw_progress
from bevel_tui.views.state import RunView

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

#: the width limit for sentences and the bar on large terminals, in cells
_MAX_WIDTH = 110


def frame(view: RunView, now: float, canvas: Canvas, network: Network | None = None) -> list[Line]:
    """Return the lines of the view. On a short terminal, the board gives way to what the user has to do."""
    if canvas.height < 1 or canvas.width < 1:
        return []
    inner = Canvas(min(canvas.width, _MAX_WIDTH), 0, canvas.unicode)
    board = build_run_board(view, network, now)
    notes = ("simulated",) if view.simulated else ()
    lines = draw_verdict(board.verdict._replace(facts=(*notes, *board.verdict.facts)), inner)
    needs = draw_action_items(view, inner, now)
    if view.list_holding_steps() and view.finished is None:
        way_out = wrap(inner, "  Ctrl+C is safe. To go on anyway, deploy with --ignore-links.")
        needs = [*needs[: max(1, canvas.height - len(lines) - len(way_out) - 2)], (), *way_out]
    below = [line for part in (draw_progress(view, now, inner), needs) if part for line in ((), *part)]
    room = canvas.height - len(lines) - len(below) - 2  # without the blank line and the titles
    rows = draw_urgent_rows(board, canvas, room if len(board.rows) <= room else room - 1)
    lines += [(), *rows, *below] if rows else below
    return [canvas.fit(*line) for line in lines[: canvas.height]]


#: Redraw after this many seconds even without an event, to keep the timers current.
_REDRAW_INTERVAL = 1.0


class LiveView(Renderer):
    """Draws a run on `console`, a terminal on stderr. Closing it erases the view, before the summary goes to stdout."""

    def __init__(self, console: Console, *, unicode: bool = True, network: Network | None = None) -> None:
        self._network = network
        self.view = RunView()
        self.view.add_operators(network)
        self._console = console
        self._unicode = unicode
        self._live = TransientLines(console)
        self._drawn = (-1, float("-inf"))

    def __enter__(self) -> LiveView:
        self._live.start()
        return self

    def handle(self, event: AnyEvent) -> None:
        """Apply an event to the view, which is redrawn on the next tick."""
        self.view.apply(event)
        if isinstance(event, Notice) and event.code == REMOVAL_LISTED:
            with contextlib.suppress(OSError):  # print above the transient view, so that the text remains
                lines = wrap_text(clean(event.text), self._console.width - 1)
                self._console.print(Text("\n".join(lines)), soft_wrap=True)
        if isinstance(event, RunFinished):
            self._draw(event.time)

    def tick(self, now: float) -> None:
        """Redraw if the view has changed or its timers need updating."""
        revision, when = self._drawn
        if revision != self.view.revision or now - when >= _REDRAW_INTERVAL:
            self._draw(now)

    def close(self) -> None:
        """Remove the view and show the cursor again."""
        with contextlib.suppress(OSError):
            self._live.stop()

    def _draw(self, now: float) -> None:
        self._drawn = (self.view.revision, now)
        size = self._console.size
        # writing to the last line or column makes some terminals scroll or wrap
        canvas = Canvas(max(1, size.width - 1), max(1, size.height - 1), self._unicode)
        with contextlib.suppress(OSError):  # a deployment continues after its terminal was closed
            # The terminal echoes Ctrl+C at the cursor. After a full line, that would wrap and leave a line behind.
            cursor_line = ((" ", ""),)  # rich drops an empty last line
            self._live.show(text([*frame(self.view, now, canvas, self._network), cursor_line]))


def text(lines: Sequence[Line]) -> Text:
    """Join the lines into a rich `Text`. No markup is parsed, so brackets in names are preserved."""
    return Text("\n", no_wrap=True, overflow="crop", end="").join(map(_style_line, lines))


def _style_line(line: Line) -> Text:
    return Text.assemble(*((words, adapt_style(kind)) for words, kind in line))
