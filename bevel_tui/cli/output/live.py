"""The live terminal view of a run. It shows the same status, diagram and problems as the TUI, but takes no input.

It draws on the event loop, where the state changes, and at most once per tick to avoid flicker. `frame` turns a
`RunView`, a time and a size into lines that fit the terminal.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from rich.console import Console
from rich.text import Text

from bevel_tui.cli.output.colours import adapt_style
from bevel_tui.cli.output.renderer import Renderer
from bevel_tui.cli.output.transient_lines import TransientLines
from bevel_tui.records.events import REMOVAL_LISTED, AnyEvent, Notice, RunFinished
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_text
from bevel_tui.views.deployment.run_activity import draw_activity
from bevel_tui.views.deployment.run_drawing import describe_run
from bevel_tui.views.deployment.run_problems import draw_action_items
from bevel_tui.views.deployment.run_progress import draw_progress
from bevel_tui.views.deployment.run_stalls import HOLD_NOTE, IGNORE_OPTION
from bevel_tui.views.drawing import draw
from bevel_tui.views.state import RunView

#: Size limits on large terminals: the width in cells, and the height of the step table in lines.
_MAX_WIDTH = 110
_MAX_STEP_LINES = 11


def frame(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Return the lines of the view, giving space first to required user actions, then the diagram, then the steps."""
    if canvas.height < 1 or canvas.width < 1:
        return []
    width = min(canvas.width, _MAX_WIDTH)

    def within(height: int) -> Canvas:
        return Canvas(width, height, canvas.unicode)

    subject = f"{view.command} {view.network}" + (f" ({view.platform})" if view.platform else "")
    lines = [canvas.fit(("bevel-tui ", "bold"), subject, ("  simulated" if view.simulated else "", "yellow"))]
    lines += draw_progress(view, now, within(2))
    needs = draw_action_items(view, within(0), now)
    if view.list_holding_steps():
        needs = [*wrap(within(0), f"{HOLD_NOTE} {IGNORE_OPTION}"), *needs]
    room = canvas.height - len(lines) - max(len(needs), 3)
    if room >= 2:
        lines += draw(describe_run(view), within(room)).lines
    lines += needs
    lines += draw_activity(view, now, within(min(_MAX_STEP_LINES, canvas.height - len(lines))))
    return [within(1).fit(*line) for line in lines[: canvas.height]]


#: Redraw after this many seconds even without an event, to keep the timers current.
_REDRAW_INTERVAL = 1.0


class LiveView(Renderer):
    """Draws a run on `console`, a terminal on stderr. Closing it erases the view, before the summary goes to stdout."""

    def __init__(self, console: Console, *, unicode: bool = True) -> None:
        self.view = RunView()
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
            self._live.show(text(frame(self.view, now, canvas)))


def text(lines: Sequence[Line]) -> Text:
    """Join the lines into a rich `Text`. No markup is parsed, so brackets in names are preserved."""
    return Text("\n", no_wrap=True, overflow="crop", end="").join(map(_style_line, lines))


def _style_line(line: Line) -> Text:
    return Text.assemble(*((words, adapt_style(kind)) for words, kind in line))
