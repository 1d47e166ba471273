"""The final screens of a deployment, which show whether the network is reachable and how applications connect to it."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import ClassVar

from textual import on
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import LINK_FINDING
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, draw_headline, wrap
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.deployment.reachability_panel import ReachabilityPanel
from bevel_tui.ui.deployment.session import Session, get_host
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.checks import ledger, ordered
from bevel_tui.views.deployment.endpoint_commands import call, draw_connection_help
from bevel_tui.views.deployment.run_panels import ledger_line
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.findings.problems import draw_problem
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import LinkGrid, build_run_grid
from bevel_tui.views.run_parts import DONE
from bevel_tui.views.state import RunView

_REDRAW_EVERY = 0.2
_COPY = Binding("y", "copy", "Copy", id="reach.copy", tooltip="Copy endpoints, calls or suggested commands")
_BADGES = {"ok": "Reachable", "unknown": "Partly tested", "running": "Running", "failed": "Failed"}
#: Badges by whether the ledger accepts transactions. The dashboard uses the same words for the same fault.
_FAULT_BADGES = {"yes": ("warning", "Degraded"), "no": ("failed", "Down")}


def _count_started_nodes(view: RunView, canvas: Canvas) -> list[Line]:
    nodes = [step for step in view.steps.values() if step.is_node]
    if view.finished is not None or not nodes:
        return []
    started = f"  {sum(step.state in DONE for step in nodes)} of {len(nodes)} nodes have started."
    return wrap(canvas, (f"{started} The checks will then be repeated from each cluster.", "dim"))


def _open_copy_dialog(app: App[int], session: Session) -> None:
    outside = [endpoint for endpoint in session.view.endpoints if endpoint.exposed]
    texts = {
        "Addresses": [endpoint.url for endpoint in outside],
        "Calls": [call(endpoint, session.view.platform, session.loopbacks) for endpoint in outside],
        "Next commands": [step.command for step in session.next_steps()],
    }
    app.push_screen(CopyDialog(*((title, "\n".join(lines)) for title, lines in texts.items())))


class ReachabilityScreen(BaseScreen):
    """Shows the overall result above the grid of links. Subclasses supply the checks of a run or of a watch."""

    heading = "Reachability"
    DEFAULT_CSS = """
    ReachabilityScreen #answer { padding: 0 0 0 1; overflow-y: hidden; background: $background; }
    ReachabilityScreen #hosts { margin: 0 1; }
    ReachabilityScreen.-narrow #hosts { margin: 0; }
    ReachabilityScreen.-tall #answer { margin: 1 0; }
    """
    AUTO_FOCUS = "#hosts"

    _checks: Sequence[CheckResult] = ()

    def body(self) -> ComposeResult:
        yield Lines(id="answer", can_focus=False)
        yield ReachabilityPanel(id="hosts", title="Links")

    def show_grid(self, grid: LinkGrid) -> None:
        """Show a grid, with its summary above it."""
        self._checks = grid.results
        self.query_one(ReachabilityPanel).show_grid(grid)
        canvas = Canvas(max(20, self.app.size.width - 2))
        lines = self.draw_answer(canvas, *summarize_grid(grid))
        answer = self.query_one("#answer", Lines)
        answer.styles.height = len(lines)
        answer.show(lines)

    def draw_answer(self, canvas: Canvas, state: str, sentence: str) -> list[Line]:
        """Return the lines above the grid. `state` and `sentence` summarize it."""
        raise NotImplementedError

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return bool(self._checks) if action in ("every", "problems") else super().check_action(action, parameters)

    def action_problems(self) -> None:
        self.query_one(ReachabilityPanel).toggle_problems()

    def action_every(self) -> None:
        self.app.push_screen(CheckScreen(*ordered(self._checks), title="All checks"))


class ReachScreen(ReachabilityScreen):
    """Shows a run's reachability checks as their results arrive."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("w", "watch", "Dashboard", id="reach.watch", tooltip="Watch the deployed network"),
        Binding("r", "recheck", "Check again", id="reach.again", tooltip="Rerun all checks, including from pods"),
        Binding("o", "connect", "Connect", id="reach.connect", tooltip="Show how to connect an application"),
        Binding("escape", "back", "Back", id="back", tooltip="Go back to the deployment"),
        Binding("u", "problems", "Problems", id="reach.problems", tooltip="List all problems, or return to the grid"),
        Binding("v", "every", "All checks", id="reach.all", tooltip="List every check"),
        _COPY,
    ]

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        #: The session whose checks are shown: either the deployment or the latest rerun of its checks
        self._checked = session
        self._drawn: tuple[object, ...] = ()
        self._available: tuple[object, ...] = ()

    def on_mount(self) -> None:
        self.header.network, self.header.simulated = self.session.network, bool(self.session.view.simulated)
        self.set_interval(_REDRAW_EVERY, self.redraw)
        self.redraw()

    @on(Lines.Resized)
    def redraw(self) -> None:
        """Redraw the screen if the state has changed."""
        view = self._checked.view
        state = (id(view), view.revision, self.app.size)
        if not self.is_current or not self.is_mounted or state == self._drawn:
            return
        self._drawn = state
        planned = self.session.list_planned_hosts() if view.finished is None else ()
        self.show_grid(build_run_grid(view, planned))
        available = tuple(self.check_action(action, ()) for action in ("recheck", "copy", "watch", "every"))
        if available != self._available:  # redrawing the footer is slow
            self._available = available
            self.refresh_bindings()

    def draw_answer(self, canvas: Canvas, state: str, sentence: str) -> list[Line]:
        """Render the overall result, the Ledger line and the first problem."""
        view = self._checked.view
        grid = self.query_one(ReachabilityPanel).grid
        line = ledger(view.checks)
        badge = _BADGES.get(state, "")
        if state == "failed" and line is not None and line.facts.get("joined") != "syncing":
            state, badge = _FAULT_BADGES.get(line.facts.get("answer", ""), (state, badge))
        has_failed = any(row.state == "failed" for rows in grid.rows_by_origin.values() for row in rows)
        lines = draw_headline(canvas, state, sentence, badge=badge) + ledger_line(line, canvas, is_explained=has_failed)
        # The grid explains a blocked link itself.
        problems = [one for one in list_run_problems(view) if not (grid.has_blocked_link and one.code == LINK_FINDING)]
        for problem in problems[:1]:
            lines += draw_problem(problem, canvas, evidence=False)
        if not grid.has_blocked_link:  # a blocked link's fix needs the room
            lines += _count_started_nodes(view, canvas)
        return lines

    # ------------------------------------------------------------ actions

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        deployment = self.session.deployment
        view = self.session.view
        if action == "recheck":
            return deployment is not None and self._checked.view.finished is not None
        if action == "watch":
            return deployment is not None and deployment.watch is not None and view.finished is not None
        if action in ("copy", "connect"):
            return bool(view.endpoints)
        return super().check_action(action, parameters)

    def action_recheck(self) -> None:
        self._checked = self.session.rerun_checks()
        get_host(self.app).sessions.append(self._checked)
        self.redraw()

    def action_copy(self) -> None:
        _open_copy_dialog(self.app, self.session)

    def action_connect(self) -> None:
        self.app.push_screen(EndpointsScreen(self.session))

    def action_watch(self) -> None:
        deployment = self.session.deployment
        if deployment is not None and deployment.watch is not None:
            self.session.is_past = True
            deployment.watch(self.app)

    def commands(self) -> Iterable[PaletteCommand]:
        show_run = get_host(self.app).show_run
        yield PaletteCommand("Show the steps", "Open the deployment screen", lambda: show_run(self.session))


class EndpointsScreen(TextScreen):
    """Shows a deployed network's endpoints with example calls, its files, and suggested next commands."""

    heading = "Connect an application"
    BINDINGS: ClassVar[list[BindingType]] = [_COPY]

    def __init__(self, session: Session) -> None:
        box = Lines(id="endpoints", classes="panel")
        super().__init__(box, session.network, simulated=bool(session.view.simulated))
        self.session = session

    def draw(self, canvas: Canvas) -> list[Line]:
        session = self.session
        steps = self.session.next_steps()
        files = [("preset", session.deployment.preset)] if session.deployment and session.deployment.preset else []
        files += [("report", str(session.report / "report.html"))] if session.report is not None else []
        return draw_connection_help(session.view, canvas, files=files, steps=steps, loopbacks=session.loopbacks)

    def action_copy(self) -> None:
        _open_copy_dialog(self.app, self.session)
