"""The home screen, which lists the user's networks and drafts and the ways to add a network.

It keeps its imports small so that it appears quickly. After the first frame, it watches the kubeconfig's clusters and
any simulated ones, and lists their networks as they respond.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import partial
from time import monotonic, time
from typing import TYPE_CHECKING, ClassVar, NamedTuple, cast

from textual import events, on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from bevel_tui import api
from bevel_tui.api.inventory import parse_deployed
from bevel_tui.records.errors import BevelError
from bevel_tui.text.display.state_labels import clean, glyph
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.shell import quoted
from bevel_tui.text.yaml_paths import format_path
from bevel_tui.ui.activity import activity, show_activity
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.network_keys import MANAGE, VERBS
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.themes import theme_style
from bevel_tui.ui.widgets.options import DescribedOptions
from bevel_tui.ui.wizard.session import Setup

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.ui.deployment.session import RunHost, Session
    from bevel_tui.ui.widgets.lines import Lines
    from bevel_tui.ui.wizard.drafts import Source, StoredDraft
    from bevel_tui.ui.wizard.network_actions import NetworkActions
    from bevel_tui.views.dashboard.network_list import NetworkSummary

#: How long the networks' states are still considered current after the user leaves the screen, in seconds
_STATE_MAX_AGE = 5.0
_WELCOME = "Deploy a ledger network across Kubernetes clusters and keep it running."
_LOGO = """\
┏┓ ┏━╸╻ ╻┏━╸╻     ╺┳╸╻ ╻╻
┣┻┓┣╸ ┃┏┛┣╸ ┃  ╺━╸ ┃ ┃ ┃┃
┗━┛┗━╸┗┛ ┗━╸┗━╸    ╹ ┗━┛╹"""
#: The width of an entry's title when its help text is shown beside it
_TITLE_WIDTH = 17


class _Entry(NamedTuple):
    """A fixed entry on the home screen. `help` is shown beside the title, and `details` in the preview."""

    title: str
    help: str
    details: tuple[str, ...]


_ENTRIES = {
    "new": _Entry(
        "New network", "In your clusters, on this machine, or simulated",
        ("Choose the clusters, a ledger and a gateway, and say who runs where.",
         "Nothing changes in your clusters until you confirm.", "If you quit, your answers are saved as a draft."),
    ),
    "import": _Entry(
        "Import", "A preset, network.yaml, backup or running network",
        ("Open your own preset or an example, or convert Bevel's network.yaml.",
         "Restore a backup, or adopt a network from Helm, Flux or Ansible."),
    ),
    "join": _Entry(
        "Join a network", "You were invited by another company",
        ("First send that company your row, which is your request to join.",
         "Then open the file that comes back, and deploy your own nodes."),
    ),
    "demo": _Entry(
        "Take the tour", "Deploy, break and repair a simulated network",
        ("Deploy a network to three simulated clusters and repair an outage.",
         "The tour takes a few minutes and needs no clusters or containers."),
    ),
}  # fmt: skip
#: The key and label of each import option
_IMPORTS = {
    "open": ("p", "Your own preset or an example"),
    "import": ("f", "A Bevel network.yaml file"),
    "restore": ("b", "A backup"),
    "adopt": ("r", "A running network from Helm, Flux or Ansible"),
}


class _ListedNetwork(NamedTuple):
    """A network on the home screen. `run` is the run in this process that is changing it, if any."""

    summary: NetworkSummary
    is_in_sandbox: bool
    run: Session | None = None

    @property
    def enter_label(self) -> str:
        return self.summary.enter_label if self.run is None else "Show the run"


class StartList(DescribedOptions):
    """The home screen's list.

    The first click on a network selects it without opening it, so that the user can click its actions in the footer.
    """

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "select", "Open", id="start.open")]

    def on_click(self, event: events.Click) -> None:
        """Select the clicked network without opening it, unless it is already selected."""
        index = event.style.meta.get("option")
        if index is not None and index != self.highlighted and (self.options[index].id or "").startswith("network-"):
            event.prevent_default()
            self.highlighted = index


def _make_heading(title: str) -> Option:
    return Option(Content.styled(title, "bold $primary"), disabled=True)


class StartScreen(BaseScreen):
    """The home screen. `clusters` is whether a kubeconfig exists, and `note` is shown below the welcome."""

    heading = "Home"
    NEEDS_ALL_STYLES = False
    BINDINGS: ClassVar[list[BindingType]] = [
        MANAGE,
        *VERBS,
        Binding("backspace,delete", "delete_draft", "Delete", id="choice.clear", tooltip="Delete the draft"),
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump"),
    ]

    def __init__(self, setup: Setup, *, clusters: bool, note: str = "") -> None:
        super().__init__()
        self.setup = setup
        self._clusters = clusters
        self._note = note
        #: Networks and drafts by option ID
        self._networks: dict[str, _ListedNetwork] = {}
        self._drafts: dict[str, StoredDraft] = {}
        self._is_warm = False
        #: Whether the user has pressed a key or clicked. Until then, the cursor stays on the first entry.
        self._has_moved = False
        self._left_at = 0.0

    @property
    def _sessions(self) -> list[Session]:
        return cast("RunHost", self.app).sessions

    def body(self) -> ComposeResult:
        if self.has_class("-tall"):
            yield Static(Content(_LOGO), id="logo")
        yield Static(self._draw_status(_WELCOME), id="welcome")
        with Horizontal(id="start"):
            yield StartList(*self._list_options(), id="ways")

    def _list_entries(self) -> dict[str, _Entry]:
        is_offered = {"demo": self.setup.hooks.demo is not None, "join": self._clusters}
        return {name: entry for name, entry in _ENTRIES.items() if is_offered.get(name, True)}

    def _draw_entry(self, entry: _Entry) -> Content:
        """Render a fixed entry. On narrow terminals, the help text goes beside the title."""
        help_text = entry.help if self.app.size.width < 100 else ""
        return Content.assemble(("  • ", "$primary"), entry.title.ljust(_TITLE_WIDTH), (help_text, "$text-muted"))

    def _draw_row(self, sign: str, name: str, state: str, colour: str, *, remark: str, action: str) -> Content:
        """Render a network or draft.

        On narrow terminals, which have no preview, the row also includes `remark` and `action`.
        """
        names = [each.summary.facts.name for each in self._networks.values()]
        names += [draft.name for draft in self._drafts.values()]
        name = clean(name).ljust(max(map(len, names)))
        line = Content.assemble("  ", (f"{sign} ", colour), (name, "bold"), "  ", (state, colour))
        if self.app.size.width >= 100:
            return line
        action = f"  Enter {action}".rjust(self.app.size.width - 6 - line.cell_length)
        return Content.assemble(line, (f"{action}\n    {clean(remark)}", "$text-muted"))

    def _draw_network(self, network: _ListedNetwork) -> Content:
        summary = network.summary
        state = summary.state
        remark = f"Simulated · {summary.remark}" if summary.simulated else summary.remark
        colour = theme_style(state.style)
        return self._draw_row(
            glyph(state.sign), summary.facts.name, state.word, colour, remark=remark, action=network.enter_label
        )

    def _draw_draft(self, draft: StoredDraft) -> Content:
        remark = " · ".join(filter(None, (draft.ledger, draft.progress, draft.describe_clusters())))
        state = f"Draft, {draft.describe_age(time())}" if self.app.size.width < 100 else "Draft"
        return self._draw_row("✎", draft.name, state, "$primary", remark=remark, action="Continue")

    def _list_options(self) -> list[Option]:
        options = [Option(self._draw_network(network), id=key) for key, network in self._networks.items()]
        options += [Option(self._draw_draft(draft), id=key) for key, draft in self._drafts.items()]
        if options:
            options = [_make_heading("Your networks"), *options, _make_heading("")]
        return options + [Option(self._draw_entry(entry), id=name) for name, entry in self._list_entries().items()]

    @property
    def _selected_id(self) -> str:
        option = self.query_one(OptionList).highlighted_option if self.is_mounted else None
        return (option.id if option is not None else None) or ""

    def _refill_list(self, selected_id: str = "") -> None:
        """Rebuild the list and put the cursor on `selected_id`.

        Without `selected_id`, the cursor stays on the same entry if the user has moved it, and otherwise goes to the
        top.
        """
        selected_id = selected_id or (self._selected_id if self._has_moved else "")
        options = self._list_options()
        ids = [option.id for option in options]
        self.set_class(not (self._networks or self._drafts), "-first-visit")
        ways = self.query_one(OptionList)
        ways.set_options(options)
        ways.highlighted = ids.index(selected_id) if selected_id in ids else int(options[0].disabled)
        self.on_option_list_option_highlighted()

    def on_mount(self) -> None:
        self._show_drafts()
        self.query_one(OptionList).focus()
        self.call_after_refresh(self._finish_loading)

    def _finish_loading(self) -> None:
        """Mount the preview and import the next screens' modules, neither of which the first frame needs."""
        from bevel_tui.ui.widgets.lines import Lines

        self.query_one("#start").mount(Lines(id="start-preview", can_focus=False))
        self._warm_up()

    def on_resize(self, event: events.Resize) -> None:
        """Rebuild the list, because the width determines whether help texts appear in the list or the preview."""
        if self._is_warm:
            self._refill_list()

    def on_lines_resized(self) -> None:
        self._show_preview()

    def _show_preview(self) -> None:
        from bevel_tui.ui.wizard import start_preview

        selected = self._selected_id
        for widget in self.query("#start-preview") if selected else ():
            preview = cast("Lines", widget)
            canvas = Canvas(max(40, preview.room), preview.content_region.height)
            network = self._networks.get(selected)
            if network:
                title = network.summary.facts.name
                lines = start_preview.draw_network(network.summary, network.enter_label, canvas)
            elif draft := self._drafts.get(selected):
                title = draft.name
                lines = start_preview.draw_draft(draft, canvas)
            else:
                entry = _ENTRIES[selected]
                title = entry.title
                summary = () if self.has_class("-narrow") else (f"{entry.help}.",)  # or else the list has it
                lines = start_preview.draw_entry((*summary, *entry.details), canvas)
            preview.border_title = Content(clean(title))
            preview.show(lines, selected)

    @work(group="warm")
    async def _warm_up(self) -> None:
        await asyncio.to_thread(_import_next_screens)
        self._is_warm = True
        self.on_screen_resume()

    # ------------------------------------------------------------ the user's networks

    def on_screen_resume(self) -> None:
        """Watch the clusters while this screen is visible."""
        if not self._is_warm or not self.is_current:
            return
        from bevel_tui.views.dashboard.network_list import reset_summary

        if monotonic() - self._left_at > _STATE_MAX_AGE:
            for key, network in self._networks.items():
                self._networks[key] = network._replace(summary=reset_summary(network.summary))
        self._show_drafts()
        self.workers.cancel_group(self, "networks")
        watch = self.setup.hooks.watch
        if watch is None:
            return
        if self._clusters:
            self._watch_networks(watch, self.setup.own_kubeconfig, False)
        if self.setup.sandbox is not None:
            self._watch_networks(watch, str(self.setup.sandbox.kubeconfig), True)

    def on_screen_suspend(self) -> None:
        """Stop watching the clusters, because the next screen opens its own connections."""
        self._has_moved = True
        self._left_at = monotonic()
        self.workers.cancel_group(self, "networks")

    @work(group="networks")
    async def _watch_networks(
        self, watch: Callable[[str | None], Watching], kubeconfig: str | None, is_sandbox: bool
    ) -> None:
        from bevel_tui.views.dashboard.network_list import summarize_networks

        waiting = ExitStack()
        waiting.enter_context(show_activity(self.app, "Looking for your networks"))
        try:
            await asyncio.to_thread(api.prepare)
            async with watch(kubeconfig) as watching:
                async for snapshot in watching.snapshots():
                    diagnosis = await asyncio.to_thread(api.diagnose, snapshot, kubeconfig=kubeconfig)
                    summaries = await asyncio.to_thread(summarize_networks, snapshot, diagnosis)
                    self._show_networks(summaries, is_sandbox=is_sandbox)
                    self._set_status(_WELCOME)
                    waiting.close()
        except BevelError as error:
            self._set_status(f"Cannot list your networks: {clean(error.message)}")
        finally:
            waiting.close()

    def _set_status(self, text: str) -> None:
        self.query_one("#welcome", Static).update(self._draw_status(text))

    def _draw_status(self, text: str) -> Content:
        return Content.assemble(text, (f"\n{self._note}" if self._note else "", "$foreground"))

    @contextmanager
    def _disable_list(self) -> Iterator[None]:
        """Keep the user from choosing another entry while the `with` block runs."""
        ways = self.query_one(OptionList)
        ways.disabled = True
        try:
            yield
        finally:
            ways.disabled = False
            ways.focus()

    def _show_networks(self, summaries: list[NetworkSummary], *, is_sandbox: bool = False) -> None:
        """Replace the listed networks for either the user's clusters or the sandbox."""
        networks = {key: each for key, each in self._networks.items() if each.is_in_sandbox != is_sandbox}
        for summary in summaries:
            key = f"network-{'sandbox' if is_sandbox else 'own'}-{summary.facts.name}"
            networks[key] = self._add_run(_ListedNetwork(summary, is_sandbox))
        if networks != self._networks:
            self._networks = dict(sorted(networks.items()))
            self._show_drafts()

    def _add_run(self, network: _ListedNetwork) -> _ListedNetwork:
        """Attach the run that this process is performing on a network, if there is one.

        The clusters only reveal that a run is active, whereas the run itself also reports when it is waiting for the
        user.
        """
        from bevel_tui.views.network_state import evaluate_run

        summary = network.summary
        for run in self._sessions:
            if not run.running or run.deployment is None or run.deployment.check or run.network != summary.facts.name:
                continue
            if network.is_in_sandbox != (run.deployment.options.kubeconfig == self.setup.own_kubeconfig):
                return network._replace(
                    summary=replace(summary, state=evaluate_run(run.view) or summary.state), run=run
                )
        return network

    def on_option_list_option_highlighted(self) -> None:
        """Update the preview, header and footer keys for the entry under the cursor."""
        self.refresh_bindings()
        network = self._networks.get(self._selected_id)
        self.header.simulated = network is not None and network.summary.simulated
        if self.query("#start-preview"):
            self._show_preview()

    @on(events.Key)
    @on(events.MouseDown)
    def _keep_cursor(self) -> None:
        """After the first key press or click, keep the cursor on its entry when more networks appear."""
        self._has_moved = True

    def _enter_network(self, network: _ListedNetwork) -> Network | None:
        """Switch to a network's clusters and return its stored preset, or show an error and return None."""
        from bevel_tui.ui.widgets.dialog import show_errors

        self.setup.use_sandbox(network.is_in_sandbox)
        with show_errors(self.app):
            return parse_deployed(network.summary.facts)
        return None

    def _open_network(self, network: _ListedNetwork) -> None:
        if network.run is not None:
            cast("RunHost", self.app).show_run(network.run)
        elif network.summary.state.action.verb == "deploy":
            self._offer_menu(network)
        else:
            self._watch_network(network)

    def _watch_network(self, network: _ListedNetwork) -> None:
        preset = self._enter_network(network)
        if preset is not None and self.setup.hooks.dashboard is not None:
            self.setup.hooks.dashboard(self.app, self.setup, preset)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable the network and draft actions only while the cursor is on a network or draft, respectively."""
        if action in ("menu", "manage"):
            return self._selected_id in self._networks
        if action == "delete_draft":
            return self._selected_id in self._drafts
        return super().check_action(action, parameters)

    def action_menu(self) -> None:
        self._offer_menu(self._networks[self._selected_id])

    def _offer_menu(self, network: _ListedNetwork) -> None:
        summary = network.summary
        actions = self._make_actions(network)
        if actions is not None:
            actions.show_menu(summary.state, can_close=summary.can_close, watch=partial(self._watch_network, network))

    def action_manage(self, verb: str) -> None:
        actions = self._make_actions(self._networks[self._selected_id])
        if actions is not None:
            getattr(actions, verb)()

    def _make_actions(self, network: _ListedNetwork) -> NetworkActions | None:
        from bevel_tui.ui.wizard.network_actions import NetworkActions

        preset = self._enter_network(network)
        if preset is None:
            return None
        return NetworkActions(self.app, self.setup, preset, simulated=network.summary.simulated)

    async def on_unmount(self) -> None:
        """Remove the drafts that have been deployed, and stop the simulated clusters."""
        self.setup.remove_deployed_drafts(self._sessions)
        await self.setup.close()

    def unsaved(self) -> str | None:
        return self.setup.unsaved()

    def ends(self) -> str | None:
        """Return a warning that quitting stops the simulated clusters, or None if they have not been used."""
        if self.setup.sandbox is None or not self._sessions:
            return None
        if self.setup.saved is None:
            return "The simulated clusters will stop when you quit."
        preset = quoted(self.setup.saved)
        return (
            "The simulated clusters will stop when you quit. "
            f"To start a sandbox that keeps running, run this in another terminal:\n  bevel-tui sandbox up {preset}"
        )

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        selected = event.option.id or ""
        if selected in self._networks:
            self._open_network(self._networks[selected])
        elif selected in self._drafts:
            self._continue_draft(selected)
        else:
            self._open_entry(selected)

    def places(self) -> Iterable[PaletteCommand]:
        """Yield a "Go to" entry for each item in the list."""
        for network in self._networks.values():
            words = f"network {network.summary.details}"
            yield PaletteCommand(clean(network.summary.facts.name), words, partial(self._open_network, network))
        for key, draft in self._drafts.items():
            yield PaletteCommand(clean(draft.name), "draft", partial(self._continue_draft, key))
        for name, entry in self._list_entries().items():
            yield PaletteCommand(entry.title, entry.help, partial(self._open_entry, name))

    def commands(self) -> Iterable[PaletteCommand]:
        """Yield palette commands for the imports and for the dashboard of all networks."""
        from bevel_tui.network.wizard.choices import START_ENTRIES

        for way in self._list_imports():
            entry = START_ENTRIES[way]
            yield PaletteCommand(f"{entry.heading}: {entry.title}", entry.help, partial(self._start_import, way))
        if self.setup.hooks.dashboard is not None and self._has_clusters:
            yield PaletteCommand("Open the dashboard", "Show all networks and clusters", self._open_dashboard)

    @property
    def _has_clusters(self) -> bool:
        return self._clusters or self.setup.sandbox is not None

    def _open_dashboard(self) -> None:
        self.setup.use_sandbox(not self._clusters)
        if self.setup.hooks.dashboard is not None:
            self.setup.hooks.dashboard(self.app, self.setup, None)

    def _open_entry(self, name: str) -> None:
        hooks = self.setup.hooks
        if name == "import":
            self._offer_imports()
        elif name == "join":
            self._offer_joining()
        elif name == "demo" and hooks.demo is not None:
            hooks.demo(self.app)
        elif self._clusters or not (hooks.sandbox or hooks.deploy):
            self._start_in_own_clusters()
        else:
            self._start_wizard("simulated" if hooks.sandbox else "local")

    # ------------------------------------------------------------ drafts

    def _show_drafts(self) -> None:
        """Refresh the list of drafts, selecting the draft that the user has just left, if it is new."""
        self.setup.remove_deployed_drafts(self._sessions)
        known = self._drafts
        self._drafts = {f"draft-{key}": draft for key, draft in self.setup.list_drafts(self._sessions).items()}
        latest = f"draft-{self.setup.draft_id}"
        self._refill_list(latest if latest in self._drafts and latest not in known else "")

    @activity("Opening the draft", group="open")
    async def _continue_draft(self, key: str) -> None:
        from bevel_tui.ui.widgets.dialog import show_errors

        stored = self._drafts[key]
        with show_errors(self.app):
            with self._disable_list():
                running = self._find_running(stored)
                missing = await self.setup.continue_draft(key.removeprefix("draft-"), stored, running)
            if missing:
                fields = ", ".join(map(format_path, missing))
                text = f"Drafts don't store URLs with passwords. Enter these values again: {fields}"
                self.app.notify(text, severity="warning", timeout=60, markup=False)
            resume = partial(self._open_steps, *self.setup.list_resumed_steps(stored.step))
            if self.setup.draft.is_joining and self.setup.draft.key_place:
                self._offer_founders_file(resume)
            else:
                resume()

    def _find_running(self, draft: StoredDraft) -> Network | None:
        """Return the stored preset of the listed network that a draft edits, if there is one."""
        for network in self._networks.values():
            if (network.summary.facts.name, network.is_in_sandbox) == (draft.name, draft.source == "simulated"):
                with suppress(BevelError):
                    return parse_deployed(network.summary.facts)
        return None

    def action_delete_draft(self) -> None:
        from bevel_tui.ui.widgets.dialog import make_no_button, make_yes_button, show_choice_dialog

        key = self._selected_id

        def delete() -> None:
            self.setup.drafts.remove(key.removeprefix("draft-"))
            self._show_drafts()

        text = f"The answers for {clean(self._drafts[key].name)} will be deleted. No clusters are affected."
        answers = (make_no_button("Keep"), make_yes_button("Delete", delete))
        show_choice_dialog(self.app, "Delete the draft?", text, *answers)

    # ------------------------------------------------------------ adding a network

    def _open_steps(self, *steps: str) -> None:
        from bevel_tui.ui.wizard.step import create_step_screen

        for step in steps:
            self.app.push_screen(create_step_screen(step, self.setup))

    def _start_in_own_clusters(self) -> None:
        """Open the wizard synchronously, so that any keys typed ahead reach it."""
        self.setup.use_sandbox(False)
        self.setup.rows.clear()  # the next survey finds out which network names are taken
        self.setup.begin()
        self._open_steps("clusters")

    @activity("Preparing the clusters", group="open")
    async def _start_wizard(self, source: Source) -> None:
        from bevel_tui.ui.widgets.dialog import show_errors

        with show_errors(self.app):
            self.setup.begin()
            with self._disable_list():
                await self.setup.choose_source(source)
            self._open_steps("clusters")

    def _offer_founders_file(self, show_row: Callable[[], None]) -> None:
        from bevel_tui.ui.wizard.invitation import offer_founders_file

        offer_founders_file(self.app, self.setup, show_row)

    def _offer_joining(self) -> None:
        from bevel_tui.ui.wizard.invitation import offer_joining

        def make_row() -> None:
            self.setup.begin_joining()
            self._open_steps("clusters")

        offer_joining(self.app, self.setup, make_row)

    def _list_imports(self) -> list[str]:
        can_restore = self.setup.hooks.dashboard is not None and self._has_clusters
        return ["open", "import", *(["restore"] if can_restore else []), *(["adopt"] if self._clusters else [])]

    def _offer_imports(self) -> None:
        from bevel_tui.ui.widgets.dialog import DialogButton, show_choice_dialog

        answers = (DialogButton(*_IMPORTS[way], partial(self._start_import, way)) for way in self._list_imports())
        show_choice_dialog(self.app, "Import", "Nothing changes in your clusters until you confirm.", *answers)

    def _start_import(self, way: str) -> None:
        from bevel_tui.ui.wizard import existing_networks
        from bevel_tui.ui.wizard.network_actions import restore_backup

        self.setup.use_sandbox(way == "restore" and not self._clusters)
        if way == "open":
            existing_networks.ask_for_preset(self.app, self.setup)
        elif way == "import":
            existing_networks.ask_for_import(self.app, self.setup)
        elif way == "restore":
            restore_backup(self.app, self.setup)
        else:
            self._adopt_network()

    @activity("Looking for networks to adopt", group="open")
    async def _adopt_network(self) -> None:
        from bevel_tui.ui.wizard.existing_networks import adopt_network

        with self._disable_list():
            await adopt_network(self.app, self.setup)


def _import_next_screens() -> None:
    """Load what the next key press needs, while the user reads the home screen."""
    import bevel_tui.plan.build
    import bevel_tui.ui.wizard.existing_networks
    import bevel_tui.ui.wizard.network_actions
    import bevel_tui.views.dashboard.network_list  # noqa: F401
    from bevel_tui.network import schema

    schema.at(("platform",))
