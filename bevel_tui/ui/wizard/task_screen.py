"""The progress screen for backups, restores and renewals, which report text messages instead of run events."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import ClassVar

from textual.binding import Binding, BindingType

from bevel_tui import api
from bevel_tui.records.errors import BevelError
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, draw_sign
from bevel_tui.text.display.text_width import Canvas, command, wrap
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.help import with_help
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.findings.problems import draw_problem, from_error

_HELP = "Press y to copy the equivalent command."


class TaskScreen(TextScreen):
    """Runs a task and shows its progress.

    `work` is called with this screen and returns a success message. `command` is the equivalent CLI command. The user
    cannot leave while the task is running, because it may have stopped nodes that it still has to restart.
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
        #: One of ``running``, ``ok`` and ``failed``
        self.state = "running"
        self._headline = f"{title} of {network} is running."
        self._entries: list[Line] = []
        self._problem: Problem | None = None

    def on_mount(self) -> None:
        start_activity(self, f"{self.heading} in progress", self._run_task)

    async def _run_task(self) -> None:
        try:
            self._headline = await self._work(self)
            self.state = "ok"
        except BevelError as error:
            self.state = "failed"
            self._headline = error.message
            self._problem = from_error(error)
        self.redraw()
        self.refresh_bindings()

    def tell(self, text: str | Line) -> None:
        """Append a progress message."""
        self._entries.append(((text, ""),) if isinstance(text, str) else text)
        self.redraw()

    def warn(self, text: str) -> None:
        """Append a warning."""
        self.tell(((text, "yellow"),))

    def draw(self, canvas: Canvas) -> list[Line]:
        lines = [(("Equivalent command", "dim"),), *command(canvas, self._command), ()]
        lines += [line for entry in self._entries for line in wrap(canvas, *entry, hang=4)]
        lines += [()] if self._entries else []
        if self._problem is not None:
            return lines + draw_problem(self._problem, canvas)
        return lines + wrap(canvas, draw_sign(self.state), (self._headline, "bold"))

    def unsaved(self) -> str | None:
        """Return a warning if quitting would interrupt the task."""
        return self._headline + " Quitting will interrupt it." if self.state == "running" else None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable Cancel while the task is running, and disable navigation until it has finished."""
        if action == "cancel":
            return self.state == "running" and self._can_stop
        if action in ("back", "go") and self.state == "running":
            return False
        return super().check_action(action, parameters)

    def action_back(self) -> None:
        """Clear the filter if one is active, and otherwise close the screen so that the caller can continue."""
        if not self.clear_filter():
            self.dismiss()

    def action_cancel(self) -> None:
        self.cancel.request()
        self.notify("Stopping at the next safe point.")

    def action_copy(self) -> None:
        self.app.push_screen(CopyDialog(("Command", self._command)))
