"""The live view on a terminal: the same answer, drawing and problems as on the screen, without its keys.

It draws from the event loop, because the state changes there, and at most once per tick, to avoid flicker. `frame`
turns a `RunView`, a time and a size into lines that fit the terminal.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from rich.console import Console
from rich.text import Text

from bevel_tui.cli.output.renderer import Renderer
from bevel_tui.cli.output.transient_lines import TransientLines
from bevel_tui.records.events import REMOVAL_LISTED, AnyEvent, Notice, RunFinished
from bevel_tui.views.deployment.run_drawing import describe_run
from bevel_tui.views.deployment.run_outline import list_activity
from bevel_tui.views.deployment.run_problems import draw_needs
from bevel_tui.views.deployment.run_progress import draw_progress
from bevel_tui.views.drawing import draw
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, clean
from bevel_tui.views.text_width import Canvas

#: the view does not use more of a large terminal: cells, and lines for the table of steps
_WIDEST = 110
_MOST_STEPS = 11


def frame(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """The lines of the view. What the user must do gets room first, then the drawing, then the steps."""
    if canvas.height < 1 or canvas.width < 1:
        return []
    width = min(canvas.width, _WIDEST)

    def within(height: int) -> Canvas:
        return Canvas(width, height, canvas.unicode)

    subject = f"{view.command} {view.network}" + (f" ({view.platform})" if view.platform else "")
    lines = [canvas.fit(("bevel-tui ", "bold"), subject, ("  simulated" if view.simulated else "", "yellow"))]
    lines += draw_progress(view, now, within(2))
    needs = draw_needs(view, within(0), now)
    room = canvas.height - len(lines) - max(len(needs), 3)
    if room >= 2:
        lines += draw(describe_run(view), within(room)).lines
    lines += needs
    lines += list_activity(view, now, within(min(_MOST_STEPS, canvas.height - len(lines))))
    return [within(1).fit(*line) for line in lines[: canvas.height]]


#: seconds after which the view is drawn again without an event, for its clocks
_CLOCK = 1.0


class LiveView(Renderer):
    """Draws a run on `console`, a terminal on stderr. The view disappears when it is closed, and the summary follows on
    stdout.
    """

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
        """Store an event. The next tick draws it."""
        self.view.apply(event)
        if isinstance(event, Notice) and event.code == REMOVAL_LISTED:
            with contextlib.suppress(OSError):  # it stays above the view, which disappears
                self._console.print(Text(clean(event.text)))
        if isinstance(event, RunFinished):
            self._draw(event.time)

    def tick(self, now: float) -> None:
        """Draw, if something has changed."""
        revision, when = self._drawn
        if revision != self.view.revision or now - when >= _CLOCK:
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
    """Lines as a rich text. They contain no markup, so brackets in names stay."""
    return Text("\n", no_wrap=True, overflow="crop", end="").join(Text.assemble(*line) for line in lines)
