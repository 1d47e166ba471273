"""The last screen of a deployment: whether the network can be reached, and how an application connects to it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.checks import cells, ledger, ordered
from bevel_tui.views.deployment.run_drawing import describe_reachability
from bevel_tui.views.deployment.run_panels import ledger_line
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.drawing import draw
from bevel_tui.views.endpoint_commands import call
from bevel_tui.views.host_table import draw_paths, state_answer
from bevel_tui.views.problems import draw_problem
from bevel_tui.views.reachability import draw_connection_help
from bevel_tui.views.run_parts import DONE
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, draw_headline, wrap

if TYPE_CHECKING:
    from bevel_tui.ui.deployment.run_host import RunHost
    from bevel_tui.ui.deployment.session import Session

_REDRAW_EVERY = 0.2
_COPY = Binding("y", "copy", "Copy", id="reach.copy", tooltip="Copy endpoints, calls or suggested commands")


class _SessionScreen(BaseScreen):
    """A screen about the endpoints of a session."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session

    def on_mount(self) -> None:
        self.header.network, self.header.simulated = self.session.network, bool(self.session.view.simulated)

    def action_copy(self) -> None:
        """Copy addresses, example calls or commands."""
        from bevel_tui.ui.widgets.copy_dialog import CopyDialog

        session = self.session
        outside = [endpoint for endpoint in session.view.endpoints if endpoint.exposed]
        texts = {
            "Addresses": [endpoint.url for endpoint in outside],
            "Calls": [call(endpoint, session.view.platform, session.loopbacks) for endpoint in outside],
            "Next commands": [step.command for step in session.next_steps()],
        }
        self.app.push_screen(CopyDialog([(title, "", "\n".join(lines)) for title, lines in texts.items()]))


class ReachScreen(_SessionScreen):
    """Shows the checks of a session while they finish."""

    heading = "Reachability"
    DEFAULT_CSS = """
    ReachScreen #answer { padding: 0 0 0 1; overflow-y: hidden; background: $background; }
    ReachScreen #hosts { margin: 0 1; }
    ReachScreen.-narrow #hosts { margin: 0; }
    ReachScreen.-tall #answer { margin: 1 0; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("r", "recheck", "Check again", id="reach.again", tooltip="Run all checks again, also from pods"),
        Binding("o", "connect", "Connect", id="reach.connect", tooltip="Show how an application connects"),
        Binding("w", "watch", "Dashboard", id="reach.watch", tooltip="Watch the deployed network"),
        Binding("escape", "back", "Back", id="back", tooltip="Go back to the deployment"),
        Binding("u", "problems", "Problems", id="reach.problems", tooltip="Show only problems, or all names"),
        Binding("v", "every", "All checks", id="reach.all", tooltip="List every check"),
        _COPY,
    ]

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        #: the session whose checks are shown: the deployment, or the latest repetition of its checks
        self._checked = session
        self._drawn: tuple[object, ...] = ()
        self._available: tuple[object, ...] = ()

    def body(self) -> ComposeResult:
        yield Lines(id="answer")
        yield ReachabilityPanel(id="hosts", classes="panel")

    def on_mount(self) -> None:
        self.query_one("#answer").can_focus = False
        self.query_one(ReachabilityPanel).border_title = "Host names"
        self.query_one(ReachabilityPanel).focus()
        self.set_interval(_REDRAW_EVERY, self.redraw)
        self.redraw()

    def on_lines_resized(self) -> None:
        """Wrap the lines again for the new width."""
        self.redraw()

    def redraw(self) -> None:
        """Draw the current state, if it has changed."""
        view = self._checked.view
        state = (id(view), view.revision, self.app.size)
        if not self.is_current or not self.is_mounted or state == self._drawn:
            return
        self._drawn = state
        planned = self.session.list_planned_hosts() if view.finished is None else ()
        self.query_one(ReachabilityPanel).show_checks(view.checks, is_running=view.finished is None, planned=planned)
        answer, lines = self.query_one("#answer", Lines), self._draw_answer()
        answer.styles.height = len(lines)
        answer.show(lines)
        available = tuple(self.check_action(action, ()) for action in ("recheck", "copy", "watch", "every"))
        if available != self._available:  # drawing the footer is slow
            self._available = available
            self.refresh_bindings()

    def _draw_answer(self) -> list[Line]:
        """The answer and the Ledger line. A large terminal also has room for the drawing of the network."""
        view, (width, height) = self._checked.view, self.app.size
        canvas = Canvas(max(20, width - 2))
        rows_by_origin = self.query_one(ReachabilityPanel).rows_by_origin
        state, sentence = state_answer(rows_by_origin, is_running=view.finished is None)
        answer = line.facts.get("answer") if (line := ledger(view.checks)) is not None else None
        badge = {"ok": "Reachable", "running": "Running", "failed": "Failed"}.get(state, "")
        if state == "failed" and answer in ("yes", "no"):  # the dashboard has the same words for the same fault
            state, badge = ("warning", "Degraded") if answer == "yes" else ("failed", "Down")
        lines = draw_headline(canvas, state, sentence, badge=badge)
        has_failed = any(row.state == "failed" for rows in rows_by_origin.values() for row in rows)
        lines += ledger_line(line, canvas, is_explained=has_failed)
        for problem in list_run_problems(view)[:1]:  # the drawing marks its nodes
            lines += draw_problem(problem, canvas, evidence=False)
        if view.finished is None and (nodes := [step for step in view.steps.values() if step.is_node]):
            started = f"  {sum(step.state in DONE for step in nodes)} of {len(nodes)} nodes have started."
            lines += wrap(canvas, (f"{started} Then a pod in each cluster repeats the checks.", "dim"))
        if self.has_class("-tall") and len(view.clusters) == 2:
            drawing = describe_reachability(self.session.view, view.checks)
            lines += [(), *draw(drawing, Canvas(canvas.width, max(5, height // 7))).lines]
        elif 2 < len(view.clusters) < height // 3 - 2 and (paths := draw_paths(view.checks, canvas)):
            is_path_broken = any("failed" in row.values() for row in cells(view.checks).values())
            lines += [(), *paths] if is_path_broken or not has_failed else []  # ticks would contradict the answer
        return lines

    # ------------------------------------------------------------ actions

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide keys that do nothing now."""
        deployment, view = self.session.deployment, self.session.view
        if action == "recheck":
            return deployment is not None and self._checked.view.finished is not None
        if action == "watch":
            return deployment is not None and deployment.watch is not None and view.finished is not None
        if action in ("copy", "connect"):
            return bool(view.endpoints)
        if action in ("every", "problems"):
            return bool(self._checked.view.checks)
        return super().check_action(action, parameters)

    def action_problems(self) -> None:
        """Switch between problems and all names."""
        self.query_one(ReachabilityPanel).toggle_problems()

    def action_every(self) -> None:
        """List every check."""
        self.app.push_screen(CheckScreen(*ordered(self._checked.view.checks), title="All checks"))

    def action_recheck(self) -> None:
        """Run all checks again."""
        self._checked = self.session.checked_again()
        cast("RunHost", self.app).sessions.append(self._checked)
        self.redraw()

    def action_connect(self) -> None:
        """Show the endpoints with example calls."""
        self.app.push_screen(EndpointsScreen(self.session))

    def action_watch(self) -> None:
        """Open the dashboard."""
        deployment = self.session.deployment
        if deployment is not None and deployment.watch is not None:
            deployment.watch(self.app)

    def commands(self) -> Iterable[PaletteCommand]:
        """Palette commands, in addition to the keys."""
        host = cast("RunHost", self.app)
        yield PaletteCommand("Show the steps", "The deployment's steps", lambda: host.show_run(self.session))


class EndpointsScreen(_SessionScreen):
    """The endpoints of a deployed network with example calls, its files, and the next commands."""

    heading = "Connect an application"
    BINDINGS: ClassVar[list[BindingType]] = [_COPY]

    def body(self) -> ComposeResult:
        yield Lines(id="endpoints", classes="panel")

    def on_mount(self) -> None:
        self.query_one("#endpoints").focus()

    def on_lines_resized(self) -> None:
        """Wrap the lines for the width."""
        box, session = self.query_one("#endpoints", Lines), self.session
        files = [("preset", session.deployment.preset)] if session.deployment and session.deployment.preset else []
        files += [("report", str(session.report / "report.html"))] if session.report is not None else []
        steps = session.next_steps()
        box.show(
            draw_connection_help(session.view, Canvas(box.room), files=files, steps=steps, loopbacks=session.loopbacks)
        )
