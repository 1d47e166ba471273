"""The deployment screen, which shows the board or the step tree, any problems, and keys to control the run.

The run itself is a `Session` owned by the application, which this screen polls up to ten times a second.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from datetime import tzinfo
from functools import partial
from time import monotonic
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container, Vertical
from textual.screen import Screen

from bevel_tui.api.contracts import has_contracts
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.display.time_formats import time_of_day
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import quoted
from bevel_tui.ui.activity import activity
from bevel_tui.ui.base import BaseScreen, close_screens_above
from bevel_tui.ui.deployment.reachability_screen import ReachScreen
from bevel_tui.ui.deployment.run_tree import RunTree
from bevel_tui.ui.deployment.session import Deployment, Session, get_host
from bevel_tui.ui.help import with_help
from bevel_tui.ui.network_keys import bind_verb, list_verb_keys
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import DialogButton, ask_minutes, notify_errors, show_choice_dialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.tabs import TabbedLines, TabChosen
from bevel_tui.views.board.deployment import build_run_board, find_cell_step
from bevel_tui.views.board.layout import draw_verdict
from bevel_tui.views.board.model import CLUSTER, ORGANIZATION, Board, BoardVerdict, CellAddress
from bevel_tui.views.board.run_action_items import draw_action_items, draw_progress
from bevel_tui.views.board.run_activity import draw_cluster_panels
from bevel_tui.views.deployment import run_panels, run_problems
from bevel_tui.views.deployment.endpoint_commands import call
from bevel_tui.views.deployment.open_items import choose_verb, draw_open_items
from bevel_tui.views.deployment.run_problems import is_sandbox_creating_records, list_open_domains, write_sandbox_update
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.findings.problems import format_problem
from bevel_tui.views.run_parts import BAD, StepView

#: Seconds between redraws
REDRAW_EVERY = 0.1
_TABS = ("step", "events", "logs")
#: Actions whose availability depends on the state of the run
_RUN_ACTIONS = (
    "ignore_links",
    "pause",
    "extend",
    "cancel",
    "retry",
    "reach",
    "copy",
    "practise",
    "watch",
    "send",
    "manage",
)
_NEEDS_HELP = (
    "Shows what the run needs from you, or its result. "
    "You can copy DNS records in your provider's format. The run continues once they exist."
)
_DETAIL_HELP = "Details of the selected row: 1 state, 2 events, 3 logs.\n\nJob logs remain available after Kubernetes deletes the pods."


class _RunBoard(BoardView):
    """A board that leaves the footer to the keys that control the run."""

    BINDINGS: ClassVar[list[BindingType]] = [
        replace(binding, show=False) for binding in Binding.make_bindings(BoardView.BINDINGS)
    ]


class DeployScreen(BaseScreen):
    """Shows the progress of a session. If given a `Deployment`, it starts a new session for it."""

    heading = "Deploy"
    DEFAULT_CSS = """
    DeployScreen #verdict, DeployScreen #progress, DeployScreen #needs, DeployScreen #activity {
        padding: 0 0 0 1; background: $background;
    }
    DeployScreen #verdict, DeployScreen #progress { overflow-y: hidden; }
    DeployScreen.-tall #verdict { margin-top: 1; }
    DeployScreen #board { margin: 1 0; }
    DeployScreen #panels { layout: horizontal; height: 1fr; }
    DeployScreen #side, DeployScreen #activity { width: 1fr; height: 1fr; }
    DeployScreen #tree, DeployScreen #detail, DeployScreen #needs { display: none; height: 1fr; }
    DeployScreen.-needed #needs { display: block; }
    DeployScreen.-needed #activity { margin-top: 1; }
    DeployScreen.-ended #activity, DeployScreen.-crowded #activity { display: none; }

    /* The step tree is beside the problems and details, or above them on a narrow terminal. */
    DeployScreen.-steps #board, DeployScreen.-steps #activity { display: none; }
    DeployScreen.-steps #tree { display: block; width: 11fr; margin-left: 1; }
    DeployScreen.-steps #side { width: 9fr; }
    DeployScreen.-steps #detail { display: block; margin: 0 1; }
    DeployScreen.-steps.-narrow #panels { layout: vertical; }
    DeployScreen.-steps.-narrow #tree { width: 1fr; height: 11fr; margin: 0; }
    DeployScreen.-steps.-narrow #detail { margin: 0; }
    DeployScreen.-steps.-narrow #side { width: 1fr; height: 10fr; }
    DeployScreen.-steps.-narrow.-low #needs { display: none; }
    DeployScreen.-steps.-narrow.-low.-needs-first #needs { display: block; height: 1fr; }
    DeployScreen.-steps.-narrow.-low.-needs-first #detail { display: none; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump", tooltip="Label each panel with a letter"),
        Binding("ctrl+q", "app.quit", "Quit", show=False, id="quit", priority=True),
        Binding("t", "retry", "Retry", id="run.retry", tooltip="Retry the failed steps"),
        Binding(
            "A",
            "ignore_links",
            "Go on anyway",
            id="run.ignore-links",
            tooltip="Install the nodes although a link is blocked",
        ),
        Binding("w", "watch", "Dashboard", id="run.watch", tooltip="Watch the deployed network"),
        Binding("c", "cancel", "Cancel", id="run.cancel", tooltip="Stop the run, and optionally roll it back"),
        Binding("y", "copy", "Copy", id="run.copy", tooltip="Copy DNS records, fixes or the example call"),
        Binding("i", "send", "Send", id="run.send", tooltip="Send a transaction and watch it reach each cluster"),
        Binding(
            "X",
            "practise",
            "Break something",
            id="run.practise",
            tooltip="Break something in the simulated clusters, then repair it in the dashboard",
        ),
        Binding("s", "steps", "Steps", id="run.steps", tooltip="Switch between the board and the list of steps"),
        Binding("r", "reach", "Reachability", id="run.reach", tooltip="Show which hosts are reachable, and from where"),
        Binding("p", "pause", "Pause", id="run.pause", tooltip="Pause or resume the run"),
        Binding("x", "extend", "More time", id="run.extend", tooltip="Extend the time limit for the step or the run"),
        Binding("escape", "back", "Back", id="back", tooltip="Go back without stopping the run"),
        bind_verb("back_up", "run"),
        bind_verb("edit", "run"),
        Binding("u", "tab('needs')", "Problems", show=False, id="panel.needs"),
        Binding("1,d", "tab('step')", "State", show=False, id="panel.step"),
        Binding("2,e", "tab('events')", "Events", show=False, id="panel.events"),
        Binding("3,l", "tab('logs')", "Logs", show=False, id="panel.logs"),
    ]

    def __init__(self, run: Session | Deployment, *, zone: tzinfo | None = None) -> None:
        """`zone` is the time zone for displayed times, and defaults to the local time zone."""
        super().__init__()
        self._run: Session | Deployment = run
        self._zone = zone
        self._tab = "step"
        self._chose_tab = False
        self._shows_steps = False
        self._drawn: tuple[object, ...] = ()
        self._footer_state: tuple[object, ...] = ()
        self._next_redraw_at = 0.0
        self._known_runs = 0
        self._first_cause: CellAddress | None = None

    @property
    def is_outdated(self) -> bool:
        """Whether this run has ended and a later run for the same network has superseded it.

        A successful run in the sandbox is only superseded by a removal, because only this screen can inject the next
        practice fault.
        """
        session = self.session
        later = [run for run in get_host(self.app).sessions[self._known_runs :] if run.network == session.network]
        if session.has_succeeded and session.deployment is not None and session.deployment.practise is not None:
            later = [run for run in later if run.deployment is not None and run.deployment.destroy]
        return not session.running and bool(later)

    @property
    def session(self) -> Session:
        """The run that this screen shows."""
        if isinstance(self._run, Deployment):
            self._run = get_host(self.app).begin(self._run)
        return self._run

    def body(self) -> ComposeResult:
        yield Lines(id="verdict", can_focus=False)
        yield _RunBoard()
        yield Lines(id="progress", can_focus=False)
        with Container(id="panels"):
            yield RunTree()
            with Vertical(id="side"):
                yield with_help(Lines(id="needs"), f"\n\n{_NEEDS_HELP}")
                yield with_help(Lines(id="activity"), "\n\nShows each cluster's current and latest steps.")
                yield with_help(TabbedLines(id="detail", classes="panel"), _DETAIL_HELP)

    def on_mount(self) -> None:
        self.query_one(BoardView).focus()
        if self.session.deployment is not None and self.session.deployment.destroy:
            self.heading = "Destroy"
        self._known_runs = len(get_host(self.app).sessions)
        self.set_interval(REDRAW_EVERY, self._redraw_throttled)
        self.redraw()

    def on_screen_resume(self) -> None:
        self._next_redraw_at = 0.0
        self.on_lines_resized()

    def on_lines_resized(self) -> None:
        self._drawn = ()
        self.redraw()

    # ------------------------------------------------------------ drawing

    def _redraw_throttled(self) -> None:
        """Redraw, unless it is too soon after the last redraw.

        Drawing may take up at most a quarter of the time, so that the UI stays responsive when drawing is slow.
        """
        started = monotonic()
        if started < self._next_redraw_at:
            return
        self.redraw()
        if self.is_current:
            self._next_redraw_at = float("inf")
            self.call_after_refresh(self._schedule_next_redraw, started)

    def _schedule_next_redraw(self, started: float) -> None:
        self._next_redraw_at = monotonic() + 3 * (monotonic() - started - 0.01)

    def redraw(self) -> None:
        """Redraw the run if it has changed or a second has passed."""
        if not self.is_current or not self.is_mounted:
            return
        if self._is_finished_remedy():  # the dashboard shows whether it has worked
            self.action_watch()
            return
        view = self.session.view
        current_time = get_host(self.app).clock()
        tree = self.query_one(RunTree)
        second = int(current_time) if view.finished is None else 0
        state = (view.revision, second, self._tab, self._shows_steps, tree.chosen and tree.chosen.key)
        if state == self._drawn:
            return
        self._drawn = state
        tree.show_run(view, current_time)
        self.header.network = self.session.network
        self.header.simulated = bool(view.simulated)
        canvas = Canvas(max(20, self.app.size.width - 2))
        view.add_operators(self.session.preset)
        board = build_run_board(view, self.session.preset, current_time)
        used_lines = self._show_fixed("#verdict", draw_verdict(self._date_verdict(board.verdict), canvas))
        progress = draw_progress(view, current_time, canvas)
        if progress:  # a steady height keeps the panels in place while slow steps come and go
            progress = progress[:1] if self._shows_steps else [*progress, (), ()][:3]
        used_lines += self._show_fixed("#progress", progress)
        used_lines += self._draw_action_items()
        if self._shows_steps:
            self._draw_step()
        else:
            self._draw_network(board, used_lines)
        has_dns_responses = any(domain.servers for domain in view.list_awaited_domains())  # the hint depends on this
        needs_records = bool(view.list_awaited_domains()) and not is_sandbox_creating_records(view, current_time)
        footer_state = (has_dns_responses, needs_records, *(self.check_action(action, ()) for action in _RUN_ACTIONS))
        if footer_state != self._footer_state:  # redrawing the footer is slow, so only do it on a change
            self._footer_state = footer_state
            self.refresh_bindings()
            self._update_hint(needs_records=needs_records)

    def _show_fixed(self, selector: str, lines: list[Line]) -> int:
        """Show lines in a widget that is exactly as tall as they are, and return their number."""
        widget = self.query_one(selector, Lines)
        widget.styles.height = len(lines)
        widget.show(lines)
        return len(lines)

    def _date_verdict(self, verdict: BoardVerdict) -> BoardVerdict:
        """Add the time to the result of an earlier run, because the network may have changed since then."""
        finished = self.session.view.finished
        if finished is None or not self.session.is_past:
            return verdict
        return BoardVerdict("info", f"Result of {time_of_day(finished.time, self._zone)}: {verdict.sentence}")

    def _update_hint(self, *, needs_records: bool) -> None:
        """Update the hint line to suggest the next key to press, if the run needs the user to act."""
        view = self.session.view
        templates = {"retry": "Fix the cause, then press {} to retry."}
        if self.check_action("ignore_links", ()):
            templates["copy"] = "The links are tested again every few seconds. Press {} to copy the fix."
        if needs_records:
            templates["copy"] = "Press {} to copy the records, optionally in your DNS provider's format."
            if write_sandbox_update(view):
                templates["copy"] = "Press {} for a command that sets the records in the sandbox."
        if view.finished is not None and view.finished.outcome not in ("ok", "unreachable") and self._is_from_wizard:
            templates["back"] = "To resume, press {} and deploy again."
        keys = {action: self.get_key_label(action) for action in templates}
        hints = [templates[action].format(key) for action, key in keys.items() if key]
        with_help(self.query_one(BoardView), f"{''.join(hints[:1])}\n\n{BoardView.help_text}")
        self._show_hint(self.focused)

    def _draw_action_items(self) -> int:
        """Show the required user actions or the result, and return the number of lines that they take up."""
        view = self.session.view
        needs = self.query_one("#needs", Lines)
        width = needs.room if needs.size.width else self.app.size.width - 2  # the box has no width until it is shown
        canvas = Canvas(width, 0 if self._shows_steps else self.app.size.height - 12)
        problems = draw_action_items(view, canvas, get_host(self.app).clock())
        result = run_panels.draw_result(
            view, canvas, example=self._build_example_call(), open_items=self._draw_open_items(canvas)
        )
        is_deployed = view.finished is not None and view.finished.outcome == "ok"
        gap: list[Line] = [()] if result and problems else []
        lines = [*result, *gap, *problems] if is_deployed else [*problems, *gap, *result]
        self._lay_out_action_items(len(lines), is_idle=view.finished is not None or bool(view.held))
        needs.show(lines)
        return len(lines)

    def _draw_open_items(self, canvas: Canvas) -> list[Line]:
        """Draw what is still open, unless the user may have settled it in the dashboard or in a later run."""
        finished = self.session.view.finished
        if finished is None or self.session.is_past:
            return []
        return draw_open_items(finished.open_items, list_verb_keys(self), canvas)

    def _lay_out_action_items(self, line_count: int, *, is_idle: bool) -> None:
        self.set_class(line_count > 0, "-needed")
        self.set_class(line_count > 0 and not self._chose_tab, "-needs-first")
        self.set_class(is_idle, "-ended")
        height = self.query_one("#side").size.height
        room = height * 3 // (5 if self._shows_steps else 4)
        is_crowded = self.has_class("-low") and line_count > max(0, min(room, height - 4))
        self.set_class(is_crowded, "-crowded")
        is_sized_by_styles = self.has_class("-narrow") if self._shows_steps else is_idle or is_crowded
        self.query_one("#needs").styles.height = None if is_sized_by_styles else min(line_count, room)

    def _build_example_call(self) -> str:
        """Return an example call to an endpoint that this machine can reach, or an empty string if there is none."""
        view = self.session.view
        loopbacks = self.session.loopbacks
        reachable = (e for e in view.endpoints if e.exposed and (e.url in loopbacks or not view.simulated))
        endpoint = min(reachable, key=lambda each: not each.is_main, default=None)
        if endpoint is None or not self.session.has_succeeded:
            return ""
        if not endpoint.needs_token:
            return call(endpoint, view.platform, loopbacks)
        # Calling this endpoint requires the files that `bevel-tui connect` writes.
        kubeconfig = self.session.deployed[1].kubeconfig if self.session.deployed else None
        return f"bevel-tui connect {view.network}" + (f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else "")

    def _draw_network(self, board: Board, used_lines: int) -> None:
        """Draw the board in the remaining lines, but at least a few of its rows, and the clusters' panels below it."""
        view = self.session.view
        height = self.app.size.height
        free = height - 5 - used_lines - self.has_class("-tall")
        board_view = self.query_one(BoardView)
        board_view.show_board(board, max(4, min(free, height * 3 // 5 - 4)))
        first_cause = board.locate_cause(1)
        if first_cause is not None and first_cause != self._first_cause:  # Enter then opens what has failed
            self.call_after_refresh(board_view.select, first_cause)  # it can only scroll once it has its height
        self._first_cause = first_cause
        self.header.crumbs = ()
        step = self._get_selected_step()  # the most urgent one, unless the user has chosen another
        self.session.control.watched = step.id if step is not None else None
        activity = self.query_one("#activity", Lines)
        if activity.region.area:
            canvas = Canvas(activity.room, activity.content_region.height)
            activity.show(draw_cluster_panels(view, get_host(self.app).clock(), canvas))

    def action_steps(self) -> None:
        self._show_steps(not self._shows_steps)

    def _show_steps(self, shows_steps: bool) -> None:
        if shows_steps != self._shows_steps:
            self.clear_filter()
            self._shows_steps = shows_steps
            self.set_class(shows_steps, "-steps")
            self.set_focus(self.query_one(RunTree if shows_steps else BoardView))
        self.redraw()

    def on_board_view_opened(self, event: BoardView.Opened) -> None:
        """Show the most urgent step behind a cell, or else the steps of its organization or cluster."""
        board = self.query_one(BoardView).board
        if board is None:
            return
        organization, column = event.address
        cluster = next(row.cluster for row in board.rows if row.organization == organization)
        step = find_cell_step(self.session.view, board, event.address)
        is_name = column in (CLUSTER, ORGANIZATION) and not board.find_cell(event.address).marks
        self._go_to(f"c/{cluster}")
        if step is not None and not is_name:
            self._go_to(f"s/{step.id}")
        elif column != CLUSTER:
            self._go_to(f"o/{cluster}/{organization}")

    @property
    def _is_from_wizard(self) -> bool:
        """Whether this screen was opened from the wizard, so that the user can go back and change their answers."""
        stack = self.app.screen_stack
        return self in stack[1:] and hasattr(stack[stack.index(self) - 1], "draft")

    def _draw_step(self) -> None:
        detail = self.query_one("#detail", TabbedLines)
        row = self.query_one(RunTree).chosen
        step = self._get_selected_step()
        names = (row.cluster.name if row else None, step.namespace if step else None)
        self.header.crumbs = crumbs = tuple(name for name in names if name)
        tab = self._tab if self._tab in _TABS else "step"
        detail.show_tabs(("State", "Events", "Logs"), _TABS.index(tab))
        first_crumb = crumbs[0] if crumbs else ""
        detail.border_subtitle = clean(qualify_step_name(step) if step is not None else first_crumb)
        lines = self._draw_detail_lines(step, tab, Canvas(detail.room, detail.content_region.height))
        detail.show(lines, (row and row.key, tab), tail=tab != "step")
        self.session.control.watched = step.id if step is not None and tab == "logs" else None

    def _draw_detail_lines(self, step: StepView | None, tab: str, canvas: Canvas) -> list[Line]:
        if step is None:
            row = self.query_one(RunTree).chosen
            return run_panels.describe_cluster(row.cluster, canvas) if row is not None else []
        if tab == "events":
            return run_panels.history(step, canvas, self._zone) or [(("No events yet.", "dim"),)]
        if tab == "logs":
            return run_panels.logs(step, canvas, self._zone) or [(("No logs yet.", "dim"),)]
        now = get_host(self.app).clock()
        has_needs = bool(self.query_one("#needs").region.area)
        return run_panels.describe_step(self.session.view, step, now, canvas, self._zone, problems=not has_needs)

    def on_run_tree_chosen(self) -> None:
        if self._shows_steps:
            self._draw_step()

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.action_tab(_TABS[event.index])

    def action_tab(self, name: str) -> None:
        self._tab = name
        self._chose_tab = name != "needs"
        self._show_steps(self._shows_steps or self._chose_tab)

    # ------------------------------------------------------------ controlling the run

    def _get_selected_step(self) -> StepView | None:
        row = self.query_one(RunTree).chosen
        return row.step if row is not None else None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action not in _RUN_ACTIONS:
            return super().check_action(action, parameters)
        if not self.is_mounted:  # the run may not exist yet
            return False
        view = self.session.view
        if action == "copy":
            return bool(self._list_problems() or list_open_domains(view) or self._build_example_call())
        if action == "reach":
            return view.command != "destroy" and bool(view.steps)
        return self._is_available_during_run(action) if view.finished is None else self._is_available_after_run(action)

    def _is_available_during_run(self, action: str) -> bool:
        view = self.session.view
        if action == "cancel":
            return True
        if not self.session.running or view.interrupted:
            return False
        if action == "ignore_links":
            return any(step.state == "running" for step in view.list_holding_steps())
        if action == "retry":
            return bool(view.list_steps(*BAD))
        return action in ("pause", "extend") and not view.held

    def _is_available_after_run(self, action: str) -> bool:
        session = self.session
        if action == "send":
            return session.deployed is not None and has_contracts(session.deployed[0])
        if action == "watch" and self._find_dashboard() is not None:
            return True
        is_offered = action in ("practise", "watch", "manage") and bool(getattr(session.deployment, action, None))
        return is_offered and session.has_succeeded

    def action_pause(self) -> None:
        control = self.session.control
        if control.paused:
            control.resume()
        else:
            control.pause()
            self.notify("Running steps continue, but no new ones start. Press p to resume.", title="Paused")

    def action_ignore_links(self) -> None:
        text = "A step will probably stall until the link works, and the domains can no longer be changed."
        go_on = DialogButton("i", "Install the nodes anyway", self.session.control.ignore_links, danger=True)
        show_choice_dialog(self.app, "Go on although a link is blocked?", text, go_on, until=self.session.ended)

    def action_retry(self) -> None:
        """Retry the selected step if it has failed, and otherwise retry all failed steps."""
        steps = self.session.view.list_steps(*BAD)
        selected = self._get_selected_step()
        if self._shows_steps and selected is not None and selected.state in BAD:
            steps = [selected]
        for step in steps:
            self.session.control.retry(step.id)
        self.notify(clean(f"Retrying {join_names(map(qualify_step_name, steps))}."))

    def action_extend(self) -> None:
        step = self._get_selected_step()
        step_id = None
        subject = "the whole run"
        advice = "\n\nTo give one step more time, select a running step that has a time limit."
        if step is not None and step.state == "running" and step.budget is not None:
            step_id = step.id
            subject = f"step {step.label}"
            advice = ""

        def extend(minutes: int) -> None:
            self.session.control.extend(step_id, 60.0 * minutes)
            self.notify(f"Added {minutes} minutes for {subject}.")

        ask_minutes(self.app, f"Extend the time limit for {subject}.{advice}", extend, self.session.ended)

    def action_cancel(self) -> None:
        control = self.session.control
        view = self.session.view
        stop_now = self.session.stop_now
        text = "Running steps will finish first."
        roll_back = partial(control.stop, rollback=True)
        answers = [
            DialogButton("k", "Stop and keep everything, to resume later", control.stop),
            DialogButton("r", "Stop and remove what this run created", roll_back, danger=True),
        ]
        if view.command == "destroy":
            answers = [DialogButton("k", "Stop; the next run removes the rest", control.stop)]
        if view.interrupted:
            answers = []
            text = "The run is already stopping."
        elif view.held:
            answers.insert(0, DialogButton("e", "End the run and mark it as failed", control.finish))
        now = DialogButton("i", "Interrupt the steps and stop within two seconds", stop_now, danger=True)
        show_choice_dialog(self.app, "Cancel the run?", text, *answers, now, until=self.session.ended)

    # ------------------------------------------------------------ copying

    def _list_problems(self) -> list[Problem]:
        view = self.session.view
        return run_problems.list_run_problems(view) + run_problems.list_failed_checks(view)

    def action_copy(self) -> None:
        texts = run_problems.list_record_texts(list_open_domains(self.session.view))
        update = write_sandbox_update(self.session.view)
        if update:
            texts.insert(0, ("Command to create the records in the sandbox", update))
        example = self._build_example_call()
        if example:
            texts.append(("Example call", example))
        problems = self._list_problems()
        if problems:
            texts.append(("Problems and fixes", "\n\n".join(format_problem(p, evidence=True) for p in problems)))
        if texts:
            self.app.push_screen(CopyDialog(*texts))

    @activity("Injecting a fault")
    async def action_practise(self) -> None:
        """Inject a fault into the simulated clusters for the user to diagnose."""
        deployment = self.session.deployment
        if deployment is not None and deployment.practise is not None:
            with notify_errors(self.app):
                await deployment.practise(self.app)
                self.session.is_past = True

    @activity("Reading the network", restarts=True)
    async def action_manage(self, verb: str) -> None:
        """Back up or edit the deployed network."""
        deployment = self.session.deployment
        finished = self.session.view.finished
        if deployment is not None and deployment.manage is not None and finished is not None:
            with notify_errors(self.app):
                await deployment.manage(self.app, self.session, choose_verb(verb, finished.open_items))

    def _is_finished_remedy(self) -> bool:
        """Return whether this is a repair or a rollback that a dashboard has started, and that has just succeeded."""
        session = self.session
        options = session.deployment.options if session.deployment else None
        is_remedy = options is not None and (options.repair or options.restores is not None)
        return is_remedy and session.has_succeeded and not session.is_past and self._find_dashboard() is not None

    def _find_dashboard(self) -> Screen[None] | None:
        screens = reversed(self.app.screen_stack)
        return next((screen for screen in screens if getattr(screen, "heading", "") == "Dashboard"), None)

    def action_watch(self) -> None:
        """Return to the dashboard that started the run, or open a new dashboard."""
        deployment = self.session.deployment
        self.session.is_past = True
        dashboard = self._find_dashboard()
        if dashboard is not None:
            close_screens_above(self.app, dashboard)
        elif deployment is not None and deployment.watch is not None:
            deployment.watch(self.app)

    def action_send(self) -> None:
        """Open the ledger screen and prompt for a transaction to send."""
        get_host(self.app).prompt_for_transaction(self.session)

    def action_reach(self) -> None:
        """Open the reachability screen."""
        self.app.push_screen(ReachScreen(self.session))

    def places(self) -> Iterable[PaletteCommand]:
        """Yield "Go to" entries for the run's pages, panels and steps."""
        yield PaletteCommand("Reachability", "page checks endpoints", self.action_reach)
        for tab, title in (("needs", "Problems"), ("step", "State"), ("events", "Events"), ("logs", "Logs")):
            yield PaletteCommand(title, "panel", partial(self.action_tab, tab))
        for step in self.session.view.steps.values():
            words = f"{step.cluster} {step.namespace or ''} {step.state}"
            yield PaletteCommand(step.label, words, partial(self._go_to, f"s/{step.id}"))

    def commands(self) -> Iterable[PaletteCommand]:
        """Yield a palette command for jumping to each step."""
        for step in self.session.view.steps.values():
            title = f"Go to {step.cluster}/{step.label}"
            yield PaletteCommand(title, f"{step.kind}, {step.state}", partial(self._go_to, f"s/{step.id}"))

    def _go_to(self, row_key: str) -> None:
        self._show_steps(True)
        self.query_one(RunTree).go_to(row_key)
