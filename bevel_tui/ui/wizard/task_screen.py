"""The screen of work that reports in sentences instead of events: a backup, a restore or a renewal."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import ClassVar

from textual.binding import Binding, BindingType

from bevel_tui import api
from bevel_tui.records.errors import BevelError
from bevel_tui.records.problem import Problem
from bevel_tui.ui.help import with_help
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.problems import draw_problem, from_error
from bevel_tui.views.state_labels import Line, draw_sign
from bevel_tui.views.text_width import Canvas, command, wrap

_HELP = "Press y to copy the command that does the same without screens."


class TaskScreen(TextScreen):
    """Runs `work`, which gets this screen and returns the sentence for its success. `command` does the same without screens.

    The user cannot leave while it runs, because the work may have stopped nodes that it must start again.
    """

    IS_LOG = True
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("c", "cancel", "Cancel", id="task.cancel", tooltip="Stop at the next safe point"),
        Binding("y", "copy", "Copy", id="task.copy", tooltip="Copy the equivalent command"),
    ]

    def __init__(
        self,
        title: str,
        network: str,
        command: str,
        work: Callable[[TaskScreen], Awaitable[str]],
        *,
        can_stop: bool = True,
        simulated: bool = False,
    ) -> None:
        super().__init__(with_help(Lines(id="task", title=title), _HELP), network, simulated=simulated)
        self.heading = title
        self._command = command
        self._work = work
        self._can_stop = can_stop
        self.cancel = api.Cancellation()
        #: ``running``, ``ok`` or ``failed``
        self.state = "running"
        self._headline = f"{title} of {network} is running."
        self._entries: list[Line] = []
        self._problem: Problem | None = None

    def on_mount(self) -> None:
        self.run_worker(self._carry_out(), name="task")

    async def _carry_out(self) -> None:
        try:
            self.state, self._headline = "ok", await self._work(self)
        except BevelError as error:
            self.state = "failed"
            self._headline = error.message
            self._problem = from_error(error)
        self.redraw()
        self.refresh_bindings()

    def tell(self, text: str | Line) -> None:
        """Add a result."""
        self._entries.append(((text, ""),) if isinstance(text, str) else text)
        self.redraw()

    def warn(self, text: str) -> None:
        """Add a remark."""
        self.tell(((text, "yellow"),))

    def draw(self, canvas: Canvas) -> list[Line]:
        lines = [(("The equivalent command", "dim"),), *command(canvas, self._command), ()]
        lines += [line for entry in self._entries for line in wrap(canvas, *entry, hang=4)]
        lines += [()] if self._entries else []
        if self._problem is not None:
            return lines + draw_problem(self._problem, canvas)
        return lines + wrap(canvas, draw_sign(self.state), (self._headline, "bold"))

    def unsaved(self) -> str | None:
        """A sentence about the work that quitting would interrupt."""
        return self._headline + " Quitting interrupts it." if self.state == "running" else None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Offer Cancel while the work runs, and the ways out after it."""
        if action == "cancel":
            return self.state == "running" and self._can_stop
        if action in ("back", "go") and self.state == "running":
            return False
        return super().check_action(action, parameters)

    def action_back(self) -> None:
        """Leave, and let the caller continue."""
        if not self.clear_filter():
            self.dismiss()

    def action_cancel(self) -> None:
        self.cancel.request()
        self.notify("Stopping at the next safe point.")

    def action_copy(self) -> None:
        self.app.push_screen(CopyDialog(("Command", self._command)))
