"""The screen of a deployment: the drawing of the network or the tree of steps, problems, and the keys that control the run.

The run is a `Session` of the application. This screen reads it up to ten times a second.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from datetime import tzinfo
from functools import partial
from time import monotonic
from typing import TYPE_CHECKING, Any, ClassVar, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container, Vertical

from bevel_tui.api.contracts import has_contracts
from bevel_tui.records.errors import BevelError
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.run_tree import RunTree
from bevel_tui.ui.help import with_help
from bevel_tui.ui.palette import Command
from bevel_tui.ui.widgets.dialog import Answer, Dialog, ask_minutes
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.ui.widgets.tabs import TabbedLines, TabChosen
from bevel_tui.views import run_panels
from bevel_tui.views.endpoint_commands import call
from bevel_tui.views.run_drawing import describe_run
from bevel_tui.views.run_outline import list_activity, name_step
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.state_labels import Line, clean
from bevel_tui.views.text_width import Canvas

if TYPE_CHECKING:
    from bevel_tui.ui.deployment.run_host import RunHost
    from bevel_tui.ui.deployment.session import Deployment, Session

#: seconds between two looks at the run
LOOK_EVERY = 0.1
_TABS = ("step", "events", "logs")
_NEEDS = (
    "Problems with causes and remedies, and DNS records to create. Press y to copy them.\n\n"
    "Press y to copy the records in your DNS provider's format. The run continues after you fix the problem or "
    "create the records. Press t to retry a failed step."
)
_MAP = f"Each cluster goes through five phases. Press s to see their steps.\n\n{NetworkMap.help_text}"
_DETAIL = "Details of the selected row: 1 state, 2 events, 3 logs.\n\nJob logs remain available after Kubernetes deletes the pods."


class DeployScreen(BaseScreen):
    """Shows a session. If it gets a `Deployment`, it starts one."""

    heading = "Deploy"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump", tooltip="Label each panel with a letter"),
        Binding("ctrl+q", "app.quit", "Quit", show=False, id="quit", priority=True),
        Binding("s", "steps", "Steps", id="run.steps", tooltip="Switch between the drawing and the list of all steps"),
        Binding("p", "pause", "Pause", id="run.pause", tooltip="Pause or resume the run"),
        Binding("t", "retry", "Retry", id="run.retry", tooltip="Retry the failed step"),
        Binding("x", "extend", "More time", id="run.extend", tooltip="Extend the time limit for the step or the run"),
        Binding("c", "cancel", "Cancel", id="run.cancel", tooltip="Stop the run. Keep or remove what it created"),
        Binding("y", "copy", "Copy", id="run.copy", tooltip="Copy DNS records, remedies or the example call"),
        Binding("r", "reach", "Checks", id="run.reach", tooltip="Show checks, endpoints and next steps"),
        Binding("i", "send", "Send", id="run.send", tooltip="Send a transaction, and watch it arrive in each cluster"),
        Binding("w", "watch", "Dashboard", id="run.watch", tooltip="Watch the deployed network"),
        Binding(
            "b",
            "practise",
            "Break something",
            id="run.practise",
            tooltip="Break something in the simulated clusters, then repair it in the dashboard",
        ),
        Binding("escape", "back", "Back", id="back", tooltip="Go back. The run continues"),
        Binding("u", "tab('needs')", "Problems", show=False, id="panel.needs"),
        Binding("1,d", "tab('step')", "State", show=False, id="panel.step"),
        Binding("2,e", "tab('events')", "Events", show=False, id="panel.events"),
        Binding("3,l", "tab('logs')", "Logs", show=False, id="panel.logs"),
    ]

    def __init__(self, run: Session | Deployment, *, zone: tzinfo | None = None) -> None:
        """`zone` is the time zone of times of day (None: the machine's)."""
        super().__init__()
        self._run: Session | Deployment = run
        self._zone = zone
        self._tab = "step"
        self._chose_tab = False
        self._shows_steps = False
        self._drawn: tuple[object, ...] = ()
        self._can: tuple[object, ...] = ()
        self._rest = 0.0

    @property
    def session(self) -> Session:
        """The run that this screen shows."""
        from bevel_tui.ui.deployment.session import Deployment

        if isinstance(self._run, Deployment):
            self._run = cast("RunHost", self.app).begin(self._run)
        return self._run

    def body(self) -> ComposeResult:
        yield Lines(id="progress")
        yield with_help(NetworkMap(marks_first=False), _MAP)
        with Container(id="panels"):
            yield RunTree(id="tree", classes="panel")
            with Vertical(id="side"):
                yield with_help(Lines(id="needs", classes="panel"), _NEEDS)
                yield with_help(
                    Lines(id="activity", classes="panel"),
                    "The steps that run now, then the finished ones. Press s for all steps.",
                )
                yield with_help(TabbedLines(id="detail", classes="panel"), _DETAIL)

    def on_mount(self) -> None:
        super().on_mount()
        self.query_one("#progress").can_focus = False
        self.query_one(RunTree).border_title = "Steps"
        self.query_one("#activity").border_title = "Activity"
        self.query_one(NetworkMap).focus()
        if self.session.deployment is not None and self.session.deployment.destroy:
            self.heading = self.header.heading = "Destroy"
        self.set_interval(LOOK_EVERY, self._look_in_time)
        self.look()

    def on_screen_resume(self) -> None:
        """Draw again when the user returns to the screen."""
        self._drawn = ()
        self._rest = 0.0
        self.look()

    def on_lines_resized(self) -> None:
        """Wrap the lines again for the new width."""
        self._drawn = ()
        self.look()

    # ------------------------------------------------------------ looking

    def _current_time(self) -> float:
        return cast("RunHost", self.app).clock()

    def _look_in_time(self) -> None:
        """Draw, unless the last drawing was slow. Drawing takes at most a quarter of the time, so that keys respond
        quickly.
        """
        began = monotonic()
        if began < self._rest:
            return
        self.look()
        if self.is_current:
            self._rest = float("inf")
            self.call_after_refresh(self._rest_after_drawing, began)

    def _rest_after_drawing(self, began: float) -> None:
        self._rest = monotonic() + 3 * (monotonic() - began - 0.01)

    def look(self) -> None:
        """Draw the run, if it has changed or a second has passed."""
        if not self.is_current or not self.is_mounted:
            return
        view, current_time = self.session.view, self._current_time()
        tree = self.query_one(RunTree)
        state = (
            view.revision,
            int(current_time) if view.finished is None else 0,
            self._tab,
            self._shows_steps,
            tree.chosen and tree.chosen.key,
        )
        if state == self._drawn:
            return
        self._drawn = state
        tree.look(view, current_time)
        header = self.header
        header.network, header.simulated = self.session.network, bool(view.simulated)
        progress = self.query_one("#progress", Lines)
        canvas = Canvas(max(20, progress.size.width - 2))
        progress.show(run_panels.progress(view, current_time, canvas, with_path=self._shows_steps))
        self._look_at_needs()
        if self._shows_steps:
            self._look_at_step()
        else:
            self._look_at_network()
        can = tuple(
            self.check_action(action, ())
            for action in ("pause", "retry", "reach", "copy", "cancel", "practise", "watch", "send")
        )
        if can != self._can:  # drawing the footer is slow: only do it after a change
            self._can = can
            self.refresh_bindings()

    def _look_at_needs(self) -> None:
        needs = self.query_one("#needs", Lines)
        width = needs.room if needs.size.width else self.app.size.width - 5  # the box has no width before it is shown
        canvas = Canvas(width, self.app.size.height - 12)
        lines = run_panels.needs(self.session.view, canvas)
        lines += self._list_next_keys(canvas)
        self.set_class(bool(lines), "-needed")
        finished = self.session.view.finished
        self.set_class(finished is not None and finished.exit_code == 0, "-succeeded")
        in_view = bool(lines) and (self._tab == "needs" or not self._chose_tab)
        self.set_class(in_view, "-needs-first")
        narrow, room = self.has_class("-narrow"), self.query_one("#side").size.height
        has_ended = finished is not None
        self.set_class(has_ended, "-ended")
        is_alone = not self._shows_steps and (has_ended or self.has_class("-low"))
        needs.styles.height = (
            None
            if is_alone or (narrow and self._shows_steps)
            else min(len(lines) + 2, room * 3 // (5 if self._shows_steps else 4))
        )
        needs.border_title = "Result" if has_ended else run_panels.needs_title(self.session.view)
        needs.show(lines)

    def _list_next_keys(self, canvas: Canvas) -> list[Line]:
        """After the run: a call that the user can paste, and the keys that lead on."""
        view = self.session.view
        if view.finished is None or view.command != "deploy":
            return []
        addresses = self._list_addresses(canvas) if view.finished.exit_code == 0 else []
        offers = [("r", "endpoints and checks")] if view.finished.outcome in ("ok", "unreachable") else []
        offers += [("i", "send a transaction")] if self.check_action("send", ()) else []
        offers += [("w", "dashboard")] if self.check_action("watch", ()) else []
        offers += [("b", "break something")] if self.check_action("practise", ()) else []
        offers += [("Esc", "edit")] if self._from_wizard else []
        keys = run_panels.list_keys(canvas, "Next:", offers) if offers else []
        # in a low terminal, the addresses must not push the keys out of sight
        return [*keys, *addresses] if self.has_class("-low") else [*addresses, *keys]

    def _list_addresses(self, canvas: Canvas) -> list[Line]:
        """One address of each organization, and a call of the first one. A low terminal has the call behind the key r."""
        view = self.session.view
        shown = [endpoint for endpoint in view.endpoints if endpoint.exposed and endpoint.is_main][:4]
        if not shown:
            return []
        width = max(len(endpoint.organization) for endpoint in shown)
        lines: list[Line] = [
            (),
            (("Addresses", "bold"),),
            *(canvas.fit((f"  {e.organization:<{width}}  ", "dim"), e.url) for e in shown),
        ]
        if self.has_class("-low"):
            return lines[1:]
        if example := self._write_example_call():
            lines += [
                (),
                (("Call a node yourself", "bold"), ("  y copies it", "dim")),
                *run_panels.command(canvas, example),
            ]
        return [*lines, ()]

    def _write_example_call(self) -> str:
        """A call of the first endpoint that this machine can reach; empty if there is none."""
        view, loopbacks = self.session.view, self.session.loopbacks
        reachable = (e for e in view.endpoints if e.exposed and (e.url in loopbacks or not view.simulated))
        endpoint = min(reachable, key=lambda each: not each.is_main, default=None)
        if view.finished is None or view.finished.exit_code != 0:
            return ""
        return call(endpoint, view.platform, loopbacks) if endpoint is not None else ""

    def _look_at_network(self) -> None:
        view, height = self.session.view, self.app.size.height
        is_crowded = self.has_class("-low") and self.has_class("-needed")
        self.query_one(NetworkMap).show_drawing(describe_run(view), 6 if is_crowded else height // 2)
        self.header.crumbs = ()
        self.session.control.watched = None
        activity = self.query_one("#activity", Lines)
        if activity.region.area:
            lines = list_activity(view, self._current_time(), Canvas(activity.room, activity.content_region.height))
            activity.show(lines or [(("No step has started yet.", "dim"),)])

    def action_steps(self) -> None:
        """Switch between the drawing and the tree of steps."""
        self._show_steps(not self._shows_steps)

    def _show_steps(self, shows_steps: bool) -> None:
        if shows_steps != self._shows_steps:
            self.clear_filter()
            self._shows_steps = shows_steps
            self.set_class(shows_steps, "-steps")
            self.set_focus(self.query_one(RunTree if shows_steps else NetworkMap))
        self.look()

    def on_network_map_opened(self, event: NetworkMap.Opened) -> None:
        """Show the steps of a cluster or an organization."""
        cluster, organization, _ = event.part
        self._show_steps(True)
        self.query_one(RunTree).go_to(f"o/{cluster}/{organization}" if organization else f"c/{cluster}")

    @property
    def _from_wizard(self) -> bool:
        """Whether the wizard is below this screen, so that the user can go back and change answers."""
        stack = self.app.screen_stack
        return self in stack[1:] and hasattr(stack[stack.index(self) - 1], "draft")

    def _look_at_step(self) -> None:
        detail = self.query_one("#detail", TabbedLines)
        row = self.query_one(RunTree).chosen
        step = row.step if row is not None else None
        crumbs: tuple[str, ...] = ()
        if row is not None:
            namespace = step.namespace if step is not None else None
            crumbs = tuple(filter(None, (row.cluster.name, namespace)))
        self.header.crumbs = crumbs
        tab = self._tab if self._tab in _TABS else "step"
        detail.show_tabs(("State", "Events", "Logs"), _TABS.index(tab))
        detail.border_subtitle = clean(name_step(step) if step is not None else crumbs[0] if crumbs else "")
        lines = self._detail_lines(step, tab, Canvas(detail.room, detail.content_region.height))
        detail.show(lines, (row and row.key, tab), tail=tab != "step")
        self.session.control.watched = step.id if step is not None and tab == "logs" else None

    def _detail_lines(self, step: StepView | None, tab: str, canvas: Canvas) -> list[Line]:
        view, current_time = self.session.view, self._current_time()
        if step is None:
            row = self.query_one(RunTree).chosen
            return run_panels.about_cluster(row.cluster, canvas) if row is not None else []
        if tab == "events":
            return run_panels.history(step, canvas, self._zone) or [(("No events yet.", "dim"),)]
        if tab == "logs":
            return run_panels.logs(step, canvas, self._zone) or [(("No logs yet.", "dim"),)]
        return run_panels.about(
            view, step, current_time, canvas, self._zone, problems=not self.query_one("#needs").region.area
        )

    def on_run_tree_chosen(self) -> None:
        """Another row."""
        if self._shows_steps:
            self._look_at_step()

    def on_tab_chosen(self, event: TabChosen) -> None:
        """A click on a tab."""
        self.action_tab(_TABS[event.index])

    def action_tab(self, name: str) -> None:
        """Show another tab of the step, or the problems."""
        self._tab = name
        self._chose_tab = name != "needs"
        self._show_steps(self._shows_steps or self._chose_tab)

    # ------------------------------------------------------------ steering

    def _selected_step(self) -> StepView | None:
        row = self.query_one(RunTree).chosen
        return row.step if row is not None else None

    def _failed_step(self) -> StepView | None:
        """The failed step that `t` retries: the selected one, or the only one."""
        step, view = self._selected_step(), self.session.view
        if step is not None and step.state in BAD:
            return step
        bad = [s for s in view.steps.values() if s.state in BAD]
        return bad[0] if len(bad) == 1 else None

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide keys that do nothing now."""
        view = self.session.view if self.is_mounted else None
        going = view is not None and view.finished is None and self.session.running and not view.interrupted
        if action in ("pause", "extend", "cancel"):
            return going or (action == "cancel" and view is not None and view.finished is None)
        if action == "retry":
            return going and self._failed_step() is not None
        if action in ("practise", "watch"):
            deployment = self.session.deployment if self.is_mounted else None
            ended = view is not None and view.finished is not None and view.finished.exit_code == 0
            return ended and deployment is not None and getattr(deployment, action) is not None
        if action == "send":
            deployed = self.session.deployed if self.is_mounted else None
            return deployed is not None and has_contracts(deployed[0])
        if action == "reach":
            return view is None or view.command != "destroy"
        if action == "copy":
            return view is not None and self._may_copy()
        return super().check_action(action, parameters)

    def action_pause(self) -> None:
        """Pause or continue the run."""
        control = self.session.control
        if control.paused:
            control.resume()
        else:
            control.pause()
            self.notify("Running steps continue. Press p again to start new steps.", title="Paused")

    def action_retry(self) -> None:
        """Retry the failed step."""
        step = self._failed_step()
        if step is not None:
            self.session.control.retry(step.id)
            self.notify(f"Retrying {step.label}.")

    def action_extend(self) -> None:
        """Ask how much more time the step or the run gets."""
        step = self._selected_step()
        is_for_step = step is not None and step.state == "running" and step.budget is not None
        subject = f"step {step.label}" if step is not None and is_for_step else "the whole run"

        def answered(answer: str | None) -> None:
            if answer is not None:
                self.session.control.extend(step.id if step is not None and is_for_step else None, 60.0 * int(answer))
                self.notify(f"Added {answer} minutes for {subject}.")

        text = f"More time for {subject}."
        if not is_for_step:
            text += "\n\nTo give one step more time, select a running step that has a time limit."
        self.app.push_screen(ask_minutes(text), answered)

    def action_cancel(self) -> None:
        """Ask how to cancel the run."""
        control, view = self.session.control, self.session.view

        def answered(answer: str | None) -> None:
            if answer in ("keep", "back"):
                control.stop(rollback=answer == "back")
            elif answer == "now":
                control.stop()
                control.stop()
            elif answer == "finish":
                control.finish()

        answers = [
            Answer("keep", "Stop and keep everything; the next run resumes", "k"),
            Answer("back", "Stop and remove what this run created", "r", danger=True),
            Answer("now", "Stop within two seconds, without waiting for steps", "n", danger=True),
        ]
        text = "Running steps finish first."
        if view.command == "destroy":
            answers = [Answer("keep", "Stop; the next run removes the rest", "k"), answers[2]]
        if view.interrupted:
            answers, text = answers[-1:], "The run is already stopping."
        elif view.held:
            answers.insert(0, Answer("finish", "End the run and mark it as failed", "e"))
        self.app.push_screen(Dialog("Cancel the run?", text, answers), answered)

    # ------------------------------------------------------------ copying

    def _may_copy(self) -> bool:
        view = self.session.view
        has_remedy = bool(view.open_findings) or any(step.remedy for step in view.steps.values())
        return has_remedy or any(run_panels.waiting(view)) or bool(self._write_example_call())

    def _copyable_texts(self) -> list[tuple[str, str, str]]:
        """The texts that can be copied now, as (title, help, text)."""
        from bevel_tui import api

        texts = []
        for event in run_panels.waiting(self.session.view):
            for form in api.dns_forms():
                try:
                    text = api.dns_recipe(event, form)
                except ValueError:  # this format cannot express these records
                    continue
                texts.append((f"{event.domain}: {form}", f"{len(event.records)} records", text))
        remedies = [finding.remedy for _, finding in self.session.view.open_findings]
        remedies += [step.remedy for step in self.session.view.steps.values() if step.state in BAD and step.remedy]
        if remedies:
            texts.append(("Remedies", "", "\n".join(dict.fromkeys(remedies))))
        if example := self._write_example_call():
            texts.append(("Example call", "", example))
        return texts

    def action_copy(self) -> None:
        """Copy. If there are several texts, ask which one."""
        from bevel_tui.ui.widgets.copy_dialog import CopyDialog

        texts = self._copyable_texts()
        if texts:
            self.app.push_screen(CopyDialog(texts))

    def action_practise(self) -> None:
        """Break something in the simulated clusters."""
        deployment = self.session.deployment
        if deployment is not None and deployment.practise is not None:
            self.run_worker(self._run_practice(deployment.practise), name="practise", exclusive=True)

    async def _run_practice(self, practise: Callable[[Any], Awaitable[None]]) -> None:
        try:
            await practise(self.app)
        except BevelError as error:
            self.notify(error.remedy, title=error.message, severity="error")

    def action_watch(self) -> None:
        """Open the dashboard."""
        deployment = self.session.deployment
        if deployment is not None and deployment.watch is not None:
            deployment.watch(self.app)

    def action_send(self) -> None:
        """Open the explorer with the question for a transaction."""
        cast("RunHost", self.app).offer_transaction(self.session)

    def action_reach(self) -> None:
        """Open the checks and the summary."""
        from bevel_tui.ui.deployment.reachability_screen import ReachScreen

        self.app.push_screen(ReachScreen(self.session))

    def places(self) -> Iterable[Command]:
        """The steps, and the pages of the run."""
        yield Command("Checks and summary", "page reachability endpoints", self.action_reach)
        for tab, title in (("needs", "Problems"), ("step", "State"), ("events", "Events"), ("logs", "Logs")):
            yield Command(title, "panel", partial(self.action_tab, tab))
        for step in self.session.view.steps.values():
            words = f"{step.cluster} {step.namespace or ''} {step.state}"
            yield Command(step.label, words, partial(self._go_to, step))

    def commands(self) -> Iterable[Command]:
        """Palette commands that select a step by its name."""
        for step in self.session.view.steps.values():
            yield Command(
                f"Go to {step.cluster}/{step.label}", f"{step.kind}, {step.state}", partial(self._go_to, step)
            )

    def _go_to(self, step: StepView) -> None:
        self._show_steps(True)
        self.query_one(RunTree).go_to(f"s/{step.id}")
