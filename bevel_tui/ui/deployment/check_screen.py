"""The detail dialog for a row of the reachability table, which shows each check with its evidence and phase timings."""

from __future__ import annotations

from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen
from textual.widgets import Static

from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import Line, clean, draw_sign
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.themes import join_lines
from bevel_tui.views.checks import about, format_phases
from bevel_tui.views.findings.problems import draw_problem, from_check
from bevel_tui.views.hosts.host_rows import is_bad

_MAX_WIDTH = 110


class CheckScreen(ModalScreen[None]):
    """A dialog that lists checks, with problems first. Pressing Esc or clicking outside closes it."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,enter,q", "dismiss", "Close", id="check.close"),
        Binding("n", "dismiss", show=False, id="check.decline"),
    ]

    def __init__(self, *checks: CheckResult, title: str = "") -> None:
        super().__init__()
        self.checks = sorted(checks, key=lambda check: {"failed": 0, "warning": 1}.get(check.status, 2))
        self._title = title or checks[0].target

    def compose(self) -> ComposeResult:
        width = min(_MAX_WIDTH, self.app.size.width - 4)
        lines = [line for check in self.checks for line in draw_check(check, Canvas(width - 8))]
        with VerticalScroll(classes="dialog", id="check") as box:
            box.styles.width = width
            box.border_title = Content(clean(self._title))
            box.border_subtitle = "esc Close"
            yield Static(join_lines(lines))

    def on_click(self, event: events.Click) -> None:
        """Close the dialog when the user clicks outside it."""
        if event.widget is self:
            self.dismiss()


def draw_check(check: CheckResult, canvas: Canvas) -> list[Line]:
    """Render the result of a check, followed by its ID, where it ran, and its timings."""
    if is_bad(check.status):
        lines = draw_problem(from_check(check), canvas)
    else:
        lines = wrap(canvas, draw_sign(check.status), about(check))
    origin = "" if check.vantage == "here" else f"from a pod in {check.vantage}"
    facts = canvas.dot.join(filter(None, (check.id, origin, format_phases(check.phases))))
    return [*lines, *wrap(canvas, (f"  {facts}", "dim")), *([()] if is_bad(check.status) else [])]
