"""The wizard's review, which edits every setting and shows the preset, the plan and its requirements.

For a network that is already running, it also shows what the deployment would change, and asks for explicit consent to
destructive changes.
"""

from __future__ import annotations

import asyncio
from contextlib import aclosing, suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, ClassVar, Literal, cast

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.widgets import Static

from bevel_tui import api
from bevel_tui.network.model import Network
from bevel_tui.network.wizard.answers import ValidationResult
from bevel_tui.network.wizard.loss_outlook import assess_network
from bevel_tui.plan.forecast import Forecast
from bevel_tui.records.errors import BevelError
from bevel_tui.text.display.state_labels import Line, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.activity import activity
from bevel_tui.ui.help import with_help
from bevel_tui.ui.themes import join_lines, theme_style
from bevel_tui.ui.widgets.dialog import (
    DialogButton,
    ask_consent,
    make_no_button,
    make_yes_button,
    show_choice_dialog,
    show_dialog,
)
from bevel_tui.ui.widgets.tabs import TabbedScroll, TabChosen
from bevel_tui.ui.wizard import consortium, plan_summary
from bevel_tui.ui.wizard.editor import edit_preset
from bevel_tui.ui.wizard.joining import offer_shared_file
from bevel_tui.ui.wizard.question import EditScreen
from bevel_tui.ui.wizard.review_list import ReviewList
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step_screen import StepFactory, StepScreen
from bevel_tui.ui.yaml_text import yaml_content
from bevel_tui.views.findings.problems import format_error
from bevel_tui.views.review import review_facts
from bevel_tui.views.review.change_list import draw_effects, draw_review, is_blocked
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.creation import draw_creation
from bevel_tui.views.review.drawing import Drawing
from bevel_tui.views.review.effects import list_needed_names
from bevel_tui.views.review.plan_needs import summarize_tasks
from bevel_tui.views.review.review_rows import MORE, ReviewTable

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.plan_diff import Preview
    from bevel_tui.ui.deployment.session import RunHost, Session

#: The minimum width for showing a preset with its comments
_MIN_WIDTH_FOR_COMMENTS = 120
#: The minimum height for showing the summary below the answers
_MIN_HEIGHT_FOR_TAB = 40
#: The width of the text in a dialog
_DIALOG_WIDTH = 69
_DIALOG_MARGINS = 11
_BACK = make_no_button("Back to review")
_CHECK_FIRST = Content.styled(
    "! These values are permanent. Check them, and then choose Deploy again.", "bold $warning"
)
View = Literal["document", "plan", "needs", "changes"]
_VIEWS: tuple[tuple[View, str], ...] = (
    ("document", "Preset"),
    ("plan", "Plan"),
    ("needs", "Summary"),
    ("changes", "Changes"),
)


async def _preview_with_consents(network: Network, options: RunOptions) -> Preview:
    """Preview a deployment, listing the effects that it would have once the user consents to destructive changes.

    Consent can change the plan, so this may take a second preview.
    """
    preview = await api.preview(network, options)
    names = list_needed_names(preview)
    if names:
        with suppress(BevelError):
            consented = await api.preview(network, replace(options, allow_destructive=names))
            return replace(preview, effects=consented.effects, shown=consented.shown)
    return preview


class ReviewScreen(StepScreen):
    """Shows whether the network is ready to deploy, the answers, and tabs for the preset, plan, summary and changes."""

    section_id = "review"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("ctrl+n", "next", "Deploy", id="wizard.deploy", tooltip="Deploy the network"),
        Binding(
            "E",
            "edit_text",
            "Editor",
            show=False,
            id="review.editor",
            tooltip="Save the preset, edit it in $EDITOR and reload it",
        ),
        Binding("slash", "open_filter", "Search", id="filter", tooltip="Search all settings"),
        Binding("ctrl+e", "more", "More", show=False, id="wizard.more", tooltip="Show or hide the other settings"),
        *(
            # These keys are shown in the tab titles instead of the footer.
            Binding(number, f"view('{view}')", title, show=False, id=f"review.{view}", tooltip=f"{title} tab")
            for number, (view, title) in zip("1235", _VIEWS, strict=True)
        ),
        Binding("4", "command", "Command", show=False, id="review.command", tooltip="Show the equivalent command"),
    ]

    def __init__(
        self, setup: Setup, create_step: StepFactory, *, editing: bool = False, focus: YamlPath | None = None
    ) -> None:
        super().__init__(setup, create_step, editing=editing, focus=focus)
        self._view: View = "needs"
        #: The validation result that is currently displayed
        self._validation: ValidationResult | None = None
        #: What a deployment would use, or None if the answers have errors. It is an estimate until the clusters respond.
        self._forecast: Forecast | None = None
        #: The network that the forecast is for, and whether its clusters could be read
        self._forecast_key: tuple[Network, bool] | None = None
        self._is_checking = False
        #: The network being compared with its clusters, and the result, which is None until the clusters respond
        self._compared: Network | None = None
        self._comparison: Preview | BevelError | None = None
        self._deploys_after_comparison = False
        #: How many runs had ended when the comparison began. Each further one makes it outdated.
        self._finished_runs = 0
        #: The network that the user has been asked to confirm. A cluster that responds late can change proposed names.
        self._offered: Network | None = None

    def content(self) -> ComposeResult:
        yield Static(id="verdict")
        with Vertical(id="split"):
            yield ReviewList(str(self._focus[0]) if self._focus else "")
            with TabbedScroll(id="views", classes="panel"):
                yield Static("", id="view")

    @property
    def _answers(self) -> ReviewList:
        return self.query_one(ReviewList)

    def on_mount(self) -> None:
        with_help(
            self.query_one("#views"),
            "Press Esc to return to your answers.\n\nPress 1 to 3 to see the preset with its equivalent command, the plan, or the summary. "
            "Press Ctrl+S to save the preset, or Ctrl+N to deploy.",
        )
        self.set_focus(self.query_one("#answers"))
        self.set_interval(0.5, self._poll_for_changes)
        unsurveyed = [context for context in self.draft.contexts if context not in self.setup.rows]
        if unsurveyed and self.setup.is_running:  # opened for a deployed network, skipping the Clusters step
            self._survey(unsurveyed)

    def on_unmount(self) -> None:
        self.setup.remove_deployed_drafts(cast("RunHost", self.app).sessions)

    @activity("Reading the clusters")
    async def _survey(self, contexts: list[str]) -> None:
        with suppress(BevelError):  # the comparison reports this error
            async with aclosing(api.look(self.setup.kubeconfig, contexts)) as rows:
                async for row in rows:
                    self.setup.record_survey_row(row)

    def _poll_for_changes(self) -> None:
        """Refresh the screen if a cluster has responded or the preset file has changed on disk.

        A changed file is only reloaded if there are no unsaved answers.
        """
        if not self.is_current:
            return
        file = self.setup.file
        if file is not None and self.setup.saved is not None and file.has_changed() and not self.setup.dirty:
            with suppress(BevelError):  # the user may still be editing; saving reports the errors
                self.setup.reload()
                self.notify(str(self.setup.saved), title="Reloaded the changed preset")
        if self.draft.evaluate() is not self._validation:
            self.show_answers()
        self._compare_if_running()

    async def answered(self, path: YamlPath) -> None:
        """Refresh the whole screen after an answer has changed."""
        self.show_answers()

    def show_answers(self) -> None:
        """Update the summary, the errors and the selected tab."""
        self._update_forecast()
        super().show_answers()
        self._validation = self.draft.evaluate()
        self._lock_after_deployment()
        table = ReviewTable(self.draft, self._forecast, self.setup.running)
        self._answers.show(table)
        self.header.heading = "Edit" if self.setup.running else self.heading
        self.set_class(self.setup.running is not None, "-editing")
        self._compare_if_running()
        self._show_view()
        self.query_one("#verdict", Static).update(self._draw_readiness(self._validation))

    def _lock_after_deployment(self) -> None:
        """Lock the permanent values once they are deployed. After a failure, the user may still need to correct one."""
        network = self.setup.deployed.get(str(self.draft.get(("name",))))
        if network is None or (self.setup.running and self.setup.running.network is network):
            return
        runs = self._list_runs()
        if runs and runs[-1].has_succeeded:
            self.setup.lock_settings(network)

    def describe_network(self) -> Drawing:
        if self._forecast is None:
            return super().describe_network()
        return review_facts.describe_forecast(self.draft, self._forecast)

    def draw_notices(self, canvas: Canvas) -> list[Line]:
        if self._forecast is None or (self.has_class("-viewing") and self._view == "needs"):
            return []
        lines = self._draw_all_notices(self._forecast, Canvas(canvas.width))
        if len(lines) > canvas.height:
            return [*lines[: max(0, canvas.height - 1)], canvas.fit(("Press 3 to read on.", "dim"))]
        return lines

    def _draw_all_notices(self, forecast: Forecast, canvas: Canvas) -> list[Line]:
        warnings = self._list_warnings(forecast)
        if self.setup.is_running:  # its firewalls and DNS records are in place
            return review_facts.draw_warnings(forecast, warnings, canvas)
        return review_facts.draw_notices(forecast, warnings, canvas, simulated=self.setup.is_simulated)

    def _update_forecast(self) -> None:
        network = self.draft.evaluate().network
        can_read = self.setup.can_read_clusters
        key = None if network is None else (self.setup.adapt_network(network), can_read)
        if key is not None and key == self._forecast_key:
            return
        self.workers.cancel_group(self, "forecast")
        self._forecast_key = key
        self._forecast = None if network is None else self.setup.estimate(network)
        self._is_checking = network is not None and can_read
        if network is not None and can_read:
            self._read_forecast(network)

    @activity("Checking the clusters", group="forecast", restarts=True)
    async def _read_forecast(self, network: Network) -> None:
        await asyncio.to_thread(api.prepare)
        self._forecast = await self.setup.read_forecast(network)
        self._is_checking = False
        if self.is_current and self.query("#answers"):
            self.show_answers()

    def _draw_readiness(self, validation: ValidationResult) -> Content:
        if validation.network is None or self._forecast is None:
            return Content.assemble(
                (f"✗ {plural(len(validation.errors), 'answer needs', 'answers need')} fixing. ", "bold $error"),
                "Select an error to go to its question.",
            )
        if self._forecast.conflict is not None:
            return Content.styled("✗ This network conflicts with another one. See the Summary tab.", "bold $error")
        if self.setup.is_running:
            text = f"Network {validation.network.name} exists. Deploy to apply your changes."
            return Content.assemble((text, "bold"), self._point_to_warnings(validation, self._forecast))
        badge = (" ✓ Ready to deploy ", "bold $background on $success")
        if self._is_checking:
            badge = (" ◐ Checking…       ", "reverse")
        losses = assess_network(self._forecast.network)
        fact = (f" {glyph(losses.state)} {losses.sentence}", theme_style(style(losses.state)))
        return Content.assemble(badge, fact, self._point_to_warnings(validation, self._forecast))

    def _point_to_warnings(self, validation: ValidationResult, forecast: Forecast) -> Content:
        """Return a line that says where the warnings are, unless they are already beside the answers."""
        in_rows = {problem.message for problem in validation.problems}
        in_tab = set() if self.has_class("-beside") else set(self._list_warnings(forecast))
        places = {"at the end of the list": in_rows, "in the Summary (press 3)": in_tab}
        counts = [f"{plural(len(warnings), 'warning')} {place}" for place, warnings in places.items() if warnings]
        return Content.styled(f"\n! {', and '.join(counts)}" if counts else "", "$warning")

    def _compare_if_running(self) -> None:
        # A deployment may be changing the clusters. `is_current` would also hold for the screen just below its own.
        if not self.is_active:
            return
        network = self.draft.evaluate().network if self.setup.is_running else None
        finished_runs = sum(not run.running for run in cast("RunHost", self.app).sessions)
        if (network, finished_runs) == (self._compared, self._finished_runs):
            return
        self._finished_runs = finished_runs
        self._compared = network
        self._comparison = None
        self._deploys_after_comparison = False
        if network is not None:
            self._view = "changes"
            self._compare(network)
        elif self._view == "changes":
            self._view = "needs"

    @activity("Previewing the changes", restarts=True)
    async def _compare(self, network: Network) -> None:
        target = self.setup.adapt_network(network)
        result: Preview | BevelError
        try:
            await asyncio.to_thread(api.prepare)
            result = await _preview_with_consents(target, self.setup.make_options(journal=False))
        except BevelError as error:
            result = error
        if network == self._compared:
            self._comparison = result
            self._show_view()
            if self._deploys_after_comparison and self.is_current:
                self._offer_deployment()
            self._deploys_after_comparison = False

    def _draw_changes(self, width: int) -> Content:
        comparison = self._comparison
        if comparison is None or self._compared is None:
            return Content.styled("Comparing your answers with the running network...", "$text-muted")
        if isinstance(comparison, BevelError):
            return Content.assemble(("✗ Cannot preview the changes.\n", "bold $error"), format_error(comparison))
        return join_lines(draw_review(self._compared.name, comparison, Canvas(width)))

    @property
    def _preview(self) -> Preview | None:
        return None if isinstance(self._comparison, BevelError) else self._comparison

    @property
    def _needed_names(self) -> tuple[str, ...]:
        return list_needed_names(self._preview) if self._preview is not None else ()

    def action_edit_text(self) -> None:
        network = self.draft.evaluate().network
        if network is None:
            self.notify(self.draft.evaluate().errors[0].message, title="Fix the errors first", severity="error")
        else:
            edit_preset(self, network)

    # ------------------------------------------------------------ answers

    def on_option_list_option_highlighted(self) -> None:
        for answers in self.query(ReviewList):  # the screen may be closing
            row = answers.selected_row
            text = "" if row is None else row.help
            with_help(answers, f"You can't change this, because {row.lock}." if row and row.lock else text)
            self._show_hint(self.focused)
            self.refresh_bindings()

    def on_option_list_option_selected(self) -> None:
        """Open the page that changes the selected value."""
        row = self._answers.selected_row
        if row is None:
            return
        self.app.clear_notifications()
        if row.lock and not row.has_open_fields:
            key = self.get_key_label("edit_text")
            self.notify(
                f"It is locked because {row.lock}. To start over with a new ledger, press {key} and edit the preset."
            )
        elif row.key == MORE:
            self._answers.toggle_rare_rows()
        elif row.section == "review":
            self.action_edit_text()
        elif row.is_single:
            self.app.push_screen(EditScreen(self.setup, self.create_step, row.section, focus=row.path, is_single=True))
        else:
            self.app.push_screen(self.create_step(row.section, self.setup, editing=True, focus=row.path))

    async def action_more(self) -> None:
        self._close_view()
        self._answers.toggle_rare_rows()

    def action_undo(self) -> None:
        answers = self._answers
        if answers.table is not None and answers.selected_row is not None:
            answers.table.undo_edits(answers.selected_row)
            self.show_answers()

    def action_open_filter(self) -> None:
        self._close_view()
        super().action_open_filter()

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "undo":
            return any(each.selected_row and each.selected_row.edits for each in self.query(ReviewList))
        return action == "more" or super().check_action(action, parameters)

    # ------------------------------------------------------------ views

    def action_view(self, view: View) -> None:
        if view == "changes" and self._compared is None:
            return
        self._view = view
        self.add_class("-viewing")
        self._show_view()
        views = self.query_one("#views", VerticalScroll)
        views.scroll_home(animate=False)
        self.set_focus(views)

    def _close_view(self) -> None:
        self.remove_class("-viewing")
        self._view = "needs" if self._compared is None else "changes"
        self._show_view()
        self.set_focus(self._answers)

    def action_back(self) -> None:
        """Return from a tab to the answers, or else to the previous screen."""
        if self.has_class("-viewing"):
            self._close_view()
        else:
            super().action_back()

    def action_command(self) -> None:
        """Show the tab that has the equivalent command. For a running network, that is the fourth one, Changes."""
        self.action_view("document" if self._compared is None else "changes")

    def on_tab_chosen(self, event: TabChosen) -> None:
        self.action_view(_VIEWS[event.index][0])

    def _show_view(self) -> None:
        names = [name for name, _ in _VIEWS]
        titles = [title for name, title in _VIEWS if name != "changes" or self._compared is not None]
        views = self.query_one("#views", TabbedScroll)
        is_closed = (
            self.app.size.height < _MIN_HEIGHT_FOR_TAB and self._view != "changes" and not self.has_class("-viewing")
        )
        reminder = self._remind_of_tasks() if is_closed and not self.has_class("-beside") else ""
        views.show_tabs(titles, None if is_closed else names.index(self._view), reminder)
        views.set_class(is_closed, "-closed")
        self.set_class(not is_closed and self._view == "needs" and not self.has_class("-viewing"), "-summarized")
        views.can_focus = not is_closed
        view = self.query_one("#view", Static)
        view.set_class(self._view == "document", "-whole-lines")
        view.update(self._build_view_content())
        self._draw_network()

    def _remind_of_tasks(self) -> str:
        """Return a few words on the user's tasks, which the closed Summary tab has in full."""
        if self._forecast is None or self.setup.is_running or self.setup.is_simulated:
            return ""
        return summarize_tasks(self._forecast.plan)

    def on_resize(self) -> None:
        self._draw_network()  # decides whether the notices are beside the answers
        self._show_view()
        self.query_one("#verdict", Static).update(self._draw_readiness(self.draft.evaluate()))

    def _build_view_content(self) -> Content:
        network = self.draft.evaluate().network
        forecast = self._forecast
        if network is None or forecast is None:
            return Content.assemble(
                ("Some answers have errors.\n\n", "bold"),
                "Select an error in the list of answers and press Enter to fix it.",
            )
        command = self.setup.command(self._needed_names)
        if self._view == "document":
            room = self.query_one("#views").size.width
            text = (self.setup.text() or "") if room >= _MIN_WIDTH_FOR_COMMENTS else self.setup.plain_text()
            advice = "To deploy this preset" if self.setup.saved else "Save this preset with Ctrl+S. To deploy it"
            return yaml_content(f"# {advice} (plan {api.plan(network).id}):\n# {command}\n{text}")
        box = self.query_one("#views")
        # Reserve room for the scrollbar, which may only appear once the text is drawn.
        bar = 0 if box.show_vertical_scrollbar else box.styles.scrollbar_size_vertical
        width = max(30, box.scrollable_content_region.width - bar)
        if self._view == "changes":
            changes = self._draw_changes(width)
            if self._preview is None or not self._preview.changes or is_blocked(self._preview):
                return changes
            return Content.assemble(changes, (f"\n\nEquivalent command: {command}", "$text-muted"))
        if self._view == "plan":
            return plan_summary.plan_graph(forecast.plan, width, [each.name for each in forecast.network.clusters])
        canvas = Canvas(width)
        is_shown_beside = self.has_class("-beside") and not self.has_class("-viewing")
        notices = [] if is_shown_beside else self._draw_all_notices(forecast, canvas)
        summary = review_facts.draw_summary(forecast, canvas, simulated=self.setup.is_simulated)
        return join_lines([*notices, (), *summary] if notices else summary)

    def _list_warnings(self, forecast: Forecast) -> list[str]:
        warnings = review_facts.list_warnings(self.draft, forecast, simulated=self.setup.is_simulated)
        losses = assess_network(forecast.network)
        if self.setup.is_running and losses.state == "warning":  # only a new network's headline says it
            return [losses.sentence, *warnings]
        return warnings

    # ------------------------------------------------------------ deploying

    def action_next(self) -> None:
        """Deploy the network if there are no errors, asking for confirmation where needed."""
        errors = self.draft.evaluate().errors
        if errors:
            self.notify(errors[0].message, title="Incomplete", severity="error")
            return
        self.clear_filter()
        if self.draft.evaluate() is not self._validation:
            self.show_answers()
        if not self.setup.is_running and self._answers.scroll_to_unseen():
            self._close_view()
            self.app.clear_notifications()  # they would cover the values
            self.query_one("#verdict", Static).update(_CHECK_FIRST)
            return
        network = self.draft.evaluate().network
        if network is not None and consortium.must_send_file(self.setup):
            offer_shared_file(self.app, self.setup, network, self._offer_deployment)
        else:
            self._offer_deployment()

    def _offer_deployment(self) -> None:
        if self.setup.hooks.deploy is None:
            self.notify(f"Save the preset and run: {self.setup.command()}", title="Deploy")
            return
        active_run = next((run for run in self._list_runs() if run.running), None)
        if active_run is not None:
            self.notify("Another run is still changing this network. You can deploy when it has finished.")
            cast("RunHost", self.app).show_run(active_run)
            return
        self._update_forecast()
        self._compare_if_running()
        self._choose_confirmation()

    def _choose_confirmation(self) -> None:
        self.setup.consent = ()
        self._offered = self.draft.evaluate().network
        unknown = self.setup.unknown_contexts()
        comparison = self._comparison
        if unknown:
            self._offer_rehearsal(unknown)
        elif self._compared is not None and comparison is None:
            self._deploys_after_comparison = True
            self.action_view("changes")
        elif self._preview is not None and self._preview.is_refused:
            self.action_view("changes")
            text = "This change is refused. The Changes tab shows why."
            self.notify(text, title="Not deployed", severity="error")
        elif self._needed_names:
            self._ask_consent(self._needed_names)
        elif self.setup.needs_confirmation:
            self._confirm_deployment()
        else:
            self._start_deployment()

    def _list_runs(self) -> list[Session]:
        """Return the runs that change or have changed this network."""
        runs = []
        for run in cast("RunHost", self.app).sessions:
            if run.deployment is None or run.deployment.check:
                continue
            if run.network == self.draft.get(("name",)) and run.deployment.options.kubeconfig == self.setup.kubeconfig:
                runs.append(run)
        return runs

    def _ask_consent(self, names: tuple[str, ...]) -> None:
        """Have the user type the names of what the deployment will destroy, which also confirms the deployment."""
        saves = self.setup.saved is not None and self.setup.dirty

        def deploy(_names: list[str]) -> None:
            self.setup.consent = names
            if saves:
                self.action_save(self._start_deployment)
            else:
                self._start_deployment()

        saving = f"\n\n{self.setup.saved} will be saved first." if saves else ""
        command = f"\n\nEquivalent command: {self.setup.command(names)}"
        name = str(self.draft.get(("name",)))
        effects = draw_effects(name, replace(self._preview, error=None), Canvas(_DIALOG_WIDTH)) if self._preview else []
        text = Content.assemble(join_lines(effects), saving, (command, "$text-muted"))
        show_dialog(self.app, ask_consent("This deployment deletes data", text, names, verb="Deploy"), deploy)

    def _confirm_deployment(self) -> None:
        simulated = self.setup.is_simulated
        answers = [make_yes_button("Deploy", self._start_deployment, danger=not simulated)]
        if self.setup.dirty:
            save = DialogButton(
                "s",
                f"Save your answers as {self.setup.default_path().name}, then deploy",
                partial(self.action_save, self._start_deployment),
            )
            answers = [save, answers[0]._replace(label="Deploy without saving")]
        # Deploying to simulated clusters is harmless, so Back does not need to be the default.
        answers.insert(len(answers) if simulated else 0, _BACK)
        title = "Deploy to simulated clusters?" if simulated else "Deploy to real clusters?"
        if self.setup.is_local:
            title = "Deploy to clusters on this machine?"
        show_choice_dialog(self.app, title, self._describe_deployment(), *answers).add_class("-long")

    def _describe_deployment(self) -> Content:
        """Describe what will be created or changed, and in which contexts."""
        forecast = self._forecast
        assert forecast is not None  # noqa: S101 - the answers have no errors
        width = min(_DIALOG_WIDTH, self.app.size.width - _DIALOG_MARGINS)
        if self._compared is not None:
            contexts = join_names([context for _, context in targets(forecast.network)])
            heading = f"This changes network {forecast.network.name} in {contexts}:\n\n"
            return Content.assemble(heading, self._draw_changes(width))
        access = ReviewTable(self.draft, forecast).describe_access().text
        losses = assess_network(forecast.network)
        warnings = [losses.sentence] if losses.state == "warning" else []
        warnings += dict.fromkeys(problem.message for problem in self.draft.evaluate().problems)
        warnings += self._list_warnings(forecast)
        is_trial = self.draft.is_on_this_machine
        return join_lines(draw_creation(forecast, access, warnings, Canvas(width), is_trial=is_trial))

    def _offer_rehearsal(self, unknown: tuple[str, ...]) -> None:
        """Offer simulated, local or other clusters when the preset's contexts are missing from the kubeconfig."""

        def plan_local_clusters() -> None:
            self.setup.plan_local_clusters(unknown)
            self.show_answers()
            self._choose_confirmation()

        text = f"Not found in your kubeconfig: {', '.join(unknown)}."
        answers = [DialogButton("c", "Choose other clusters", partial(self.go, "clusters")), _BACK]
        if len(unknown) == len(self.draft.contexts):
            answers.insert(0, DialogButton("l", "Create clusters on this machine", plan_local_clusters))
        if self.setup.hooks.sandbox is not None:
            text += "\n\nYou can rehearse the deployment on simulated clusters on this machine."
            text += " No containers are started."
            answers.insert(0, DialogButton("r", "Rehearse on simulated clusters", self._start_rehearsal))
        show_choice_dialog(self.app, "Contexts not found", text, *answers)

    @activity("Starting the simulated clusters")
    async def _start_rehearsal(self) -> None:
        try:
            await self.setup.simulate(self.draft.contexts)
        except BevelError as error:
            self.notify(" ".join((error.message, *error.details)), title="Sandbox failed to start", severity="error")
            return
        self.show_answers()
        self._offered = self.draft.evaluate().network
        self._start_deployment()

    def _start_deployment(self) -> None:
        network = self.draft.evaluate().network
        deploy = self.setup.hooks.deploy
        if network != self._offered:
            self.notify("The values have changed meanwhile. Check them, and deploy again.", severity="warning")
        elif network is not None and deploy is not None:
            self.setup.submit(network)
            self.setup.shown = self._preview.shown if self._preview is not None else None
            self._compared = None
            self._close_view()
            self._forecast_key = None
            self.workers.cancel_group(self, "forecast")
            self.app.clear_notifications()
            deploy(self.app, network, self.setup)
