"""The start screen. It imports little, so that it appears quickly.

After the first frame it watches the kubeconfig's clusters, and lists their networks as they answer. If there is no
kubeconfig, it offers simulated clusters first.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar, cast

from textual import events, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from bevel_tui.network.wizard.choices import START_ENTRIES, StartEntry
from bevel_tui.records.errors import BevelError
from bevel_tui.records.text.shell import quoted
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.network_keys import MANAGE, VERBS
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.themes import theme_style
from bevel_tui.ui.widgets.options import DescribedOptions
from bevel_tui.ui.wizard.session import LOCAL_CONTEXTS, SANDBOX_CONTEXTS, Setup
from bevel_tui.views.state_labels import clean

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.adopt.releases_to_networks import RunningNetwork
    from bevel_tui.ui.deployment.run_host import RunHost
    from bevel_tui.ui.widgets.lines import Lines
    from bevel_tui.ui.wizard.network_actions import NetworkActions
    from bevel_tui.views.dashboard.network_list import NetworkSummary

_ADOPTION = (
    "You can adopt networks that Helm, Flux, Argo CD or Bevel's playbooks have deployed. With Argo CD, the kubeconfig also needs a "
    "context for its cluster. The start screen lists the networks of bevel-tui."
)
_WELCOME = "Deploy a ledger network across Kubernetes clusters, and keep it running."
_LOGO = """\
┏┓ ┏━╸╻ ╻┏━╸╻     ╺┳╸╻ ╻╻
┣┻┓┣╸ ┃┏┛┣╸ ┃  ╺━╸ ┃ ┃ ┃┃
┗━┛┗━╸┗┛ ┗━╸┗━╸    ╹ ┗━┛╹"""
#: cells for the title of an entry that has its help beside it
_TITLE_WIDTH = 26


class StartList(DescribedOptions):
    """The entries. The first click on a network only selects it, so that the mouse can reach its keys in the footer."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "select", "Open", id="start.open")]

    def on_click(self, event: events.Click) -> None:
        """Select the clicked network, unless it is selected already."""
        index = event.style.meta.get("option")
        if index is not None and index != self.highlighted and (self.options[index].id or "").startswith("network-"):
            event.prevent_default()
            self.highlighted = index


def _make_heading(title: str, *, is_first: bool) -> Option:
    return Option(Content.styled(title if is_first else f"\n{title}", "bold $primary"), disabled=True)


class StartScreen(BaseScreen):
    """Offers a new network, simulated clusters, presets, an import and the dashboard. `clusters`: whether a kubeconfig
    exists.
    """

    heading = "Start"
    NEEDS_ALL_STYLES = False
    BINDINGS: ClassVar[list[BindingType]] = [
        MANAGE,
        *VERBS,
        Binding("ctrl+o", "jump", "Jump", show=False, id="jump"),
    ]

    def __init__(self, setup: Setup, *, clusters: bool) -> None:
        super().__init__()
        self.setup = setup
        self._clusters = clusters
        self._recent: tuple[Path, ...] = ()
        self._networks: list[NetworkSummary] = []
        self._is_warm = False
        #: whether the user has pressed a key. Until then, the cursor goes to the first network that is found
        self._has_moved = False

    def body(self) -> ComposeResult:
        if self.has_class("-tall"):
            yield Static(Content(_LOGO), id="logo")
        yield Static(Content(_WELCOME), id="welcome")
        with Horizontal(id="start"):
            yield StartList(*self._list_options(), id="ways")

    def _possible_ways(self) -> list[str]:
        hooks = self.setup.hooks
        trials = [
            *(["sandbox"] if hooks.sandbox is not None else []),
            *(["local"] if hooks.deploy is not None and self.setup.simulated is None else []),
        ]
        ways = [*(["new", *trials] if self._clusters else [*trials, "new"]), "open", "import"]
        if hooks.dashboard is not None and (self._clusters or self.setup.simulated):
            ways.append("dashboard")
        if self._clusters:
            ways.append("adopt")
        if hooks.dashboard is not None and (self._clusters or self.setup.simulated):
            ways.append("restore")
        return [*ways, *(["demo"] if hooks.demo is not None else [])]

    def _describe_way(self, name: str) -> StartEntry:
        has_no_clusters = name == "new" and not self._clusters and self.setup.simulated is None
        return START_ENTRIES[name]._replace(help="No kubeconfig was found") if has_no_clusters else START_ENTRIES[name]

    def _draw_entry(self, title: Content, help_text: str) -> Content:
        """A narrow terminal has no preview, so the help is beside the title."""
        if self.app.size.width >= 100:
            return Content("  ") + title
        gap = " " * max(2, _TITLE_WIDTH - title.cell_length)
        return Content.assemble("  ", title, gap, (help_text, "$text-muted"))

    def _draw_network(self, network: NetworkSummary) -> Content:
        """A narrow terminal has no preview, so the remark is below the name, and the next action beside it."""
        state, colour = network.state, theme_style(network.state.style)
        name = clean(network.facts.name).ljust(max(len(each.facts.name) for each in self._networks))
        line = Content.assemble("  ", (f"{state.draw_sign()} ", colour), (name, "bold"), "  ", (state.word, colour))
        if self.app.size.width >= 100:
            return line
        action = f"  Enter {network.enter_label}".rjust(self.app.size.width - 6 - line.cell_length)
        return Content.assemble(line, (f"{action}\n    {clean(network.remark)}", "$text-muted"))

    def _list_options(self) -> list[Option]:
        options = [_make_heading("Your networks", is_first=True)] if self._networks else []
        options += [Option(self._draw_network(one), id=f"network-{one.facts.name}") for one in self._networks]
        heading = ""
        for name in self._possible_ways():
            way = self._describe_way(name)
            if way.heading != heading:
                heading = way.heading
                options.append(_make_heading(heading, is_first=not options))
            options.append(Option(self._draw_entry(Content(way.title), way.help), id=name))
        options += [_make_heading("Recent presets", is_first=False)] if self._recent else []
        for number, path in enumerate(self._recent):
            options.append(Option(self._draw_entry(Content(path.name), str(path.parent)), id=f"recent-{number}"))
        return options

    def _refill_list(self) -> None:
        """Show the entries again. The cursor stays on its entry once the user has moved it."""
        ways, options = self.query_one(OptionList), self._list_options()
        chosen = ways.highlighted_option.id if ways.highlighted_option is not None and self._has_moved else None
        ways.set_options(options)
        ways.highlighted = next((index for index, option in enumerate(options) if chosen and option.id == chosen), 1)

    def on_mount(self) -> None:
        super().on_mount()
        ways = self.query_one(OptionList)
        ways.highlighted = 1
        ways.focus()
        self.call_after_refresh(self._later)

    def _later(self) -> None:
        """Load what the first paint does not need: the preview, recent presets, and the modules of the next screens."""
        from bevel_tui.ui.widgets.lines import Lines

        preview = Lines(id="start-preview")
        preview.can_focus = False
        self.query_one("#start").mount(preview)
        if self.setup.recent is not None:
            self._recent = self.setup.recent.paths()
            if self._recent:
                self._refill_list()
        self._warm_up()

    def on_resize(self, event: events.Resize) -> None:
        """Move the help between the list and the preview."""
        if self._is_warm:
            self._refill_list()

    def on_lines_resized(self) -> None:
        """Draw the preview for the new size."""
        self._show_preview()

    def _show_preview(self) -> None:
        from bevel_tui.ui.wizard import start_preview
        from bevel_tui.views.text_width import Canvas

        option, network = self.query_one(OptionList).highlighted_option, self._selected_network
        name = option.id if option is not None else None
        for widget in self.query("#start-preview") if name else ():
            preview = cast("Lines", widget)
            canvas = Canvas(max(40, preview.room), preview.content_region.height)
            if network is not None:
                title, lines = clean(network.facts.name), start_preview.draw_network(network, canvas)
            elif name in START_ENTRIES:
                way = self._describe_way(str(name))
                title, lines = f"{way.title} · {way.help}", start_preview.draw_way(way, canvas)
            else:
                path = self._recent[int(str(name).removeprefix("recent-"))]
                title, lines = str(path), start_preview.draw_recent(path, canvas)
            preview.border_title = Content(title)
            preview.show(lines, name)

    @work(group="warm")
    async def _warm_up(self) -> None:
        await asyncio.to_thread(_import_next_screens)
        self._is_warm = True
        self.on_screen_resume()

    # ------------------------------------------------------------ the user's networks

    def on_screen_resume(self) -> None:
        """Watch the clusters while this screen is visible."""
        if self._is_warm and self.is_current and self.setup.hooks.watch and (self._clusters or self.setup.simulated):
            self._watch_networks(self.setup.hooks.watch)

    def on_screen_suspend(self) -> None:
        """Stop watching: the next screen has its own connections."""
        self._has_moved = True
        self.workers.cancel_group(self, "networks")

    @work(exclusive=True, group="networks")
    async def _watch_networks(self, watch: Callable[[str | None], Any]) -> None:
        from bevel_tui import api
        from bevel_tui.views.dashboard.network_list import summarize_networks

        welcome = self.query_one("#welcome", Static)
        if not self._networks:
            welcome.update(Content("Looking for your networks..."))
        try:
            await asyncio.to_thread(api.prepare)
            async with watch(self.setup.kubeconfig) as watching:
                async for snapshot in watching.snapshots():
                    diagnosis = await asyncio.to_thread(api.diagnose, snapshot, kubeconfig=self.setup.kubeconfig)
                    self._show_networks(await asyncio.to_thread(summarize_networks, snapshot, diagnosis))
                    welcome.update(Content(_WELCOME))
        except BevelError as error:
            welcome.update(Content(f"Your networks are not listed: {clean(error.message)}"))

    def _show_networks(self, networks: list[NetworkSummary]) -> None:
        if networks != self._networks:
            self._networks = networks
            self._refill_list()
            self.on_option_list_option_highlighted()

    @property
    def _selected_network(self) -> NetworkSummary | None:
        option = self.query_one(OptionList).highlighted_option if self._networks else None
        return next(
            (network for network in self._networks if option and option.id == f"network-{network.facts.name}"), None
        )

    def on_option_list_option_highlighted(self) -> None:
        """Show the entry under the cursor. A network has keys of its own."""
        if self._networks:
            self.refresh_bindings()
            self.header.simulated = (self._selected_network or self._networks[0]).simulated
        if self.query("#start-preview"):
            self._show_preview()

    def on_mouse_down(self) -> None:
        """Treat a click like a key."""
        self._has_moved = True

    def on_key(self) -> None:
        """From the first key on, the cursor stays on its entry when networks appear."""
        self._has_moved = True

    def _parse_network(self, summary: NetworkSummary) -> Network | None:
        from bevel_tui.api.inventory import parse_deployed

        try:
            return parse_deployed(summary.facts)
        except BevelError as error:
            self.complain(error)
            return None

    def _open_network(self, summary: NetworkSummary) -> None:
        if summary.state.action.verb == "deploy":
            self._offer_menu(summary)
        else:
            self._watch_network(summary)

    def _watch_network(self, summary: NetworkSummary) -> None:
        network = self._parse_network(summary)
        if network is not None and self.setup.hooks.dashboard is not None:
            self.setup.hooks.dashboard(self.app, self.setup, network)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Offer the actions on a network only while the cursor is on one."""
        if action in ("menu", "manage"):
            return self._selected_network is not None
        return super().check_action(action, parameters)

    def action_menu(self) -> None:
        """List the actions on the selected network."""
        if self._selected_network is not None:
            self._offer_menu(self._selected_network)

    def _offer_menu(self, summary: NetworkSummary) -> None:
        if (actions := self._make_actions(summary)) is not None:
            actions.offer_menu(summary.state, can_close=summary.can_close, watch=partial(self._watch_network, summary))

    def action_manage(self, verb: str) -> None:
        """Begin an action on the selected network."""
        if self._selected_network is not None and (actions := self._make_actions(self._selected_network)) is not None:
            getattr(actions, verb)()

    def _make_actions(self, summary: NetworkSummary) -> NetworkActions | None:
        from bevel_tui.ui.wizard.network_actions import NetworkActions

        network = self._parse_network(summary)
        return None if network is None else NetworkActions(self.app, self.setup, network, simulated=summary.simulated)

    async def on_unmount(self) -> None:
        """Stop the simulated clusters."""
        await self.setup.close()

    def unsaved(self) -> str | None:
        """A sentence about unsaved answers."""
        return self.setup.unsaved()

    def ends(self) -> str | None:
        """A sentence about simulated clusters, which stop when the program quits."""
        if self.setup.simulated is None or not cast("RunHost", self.app).sessions:
            return None
        preset = quoted(self.setup.saved) if self.setup.saved is not None else "FILE"
        return (
            "The simulated clusters stop when you quit. "
            f"To start clusters that keep running, use this command in another terminal:\n  bevel-tui sandbox up --preset {preset}"
        )

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        """Open the selected entry."""
        way = event.option.id or ""
        if way.startswith("recent-"):
            self._open_preset(self._recent[int(way.removeprefix("recent-"))])
        elif self._selected_network is not None:
            self._open_network(self._selected_network)
        else:
            self._open_way(way)

    def places(self) -> Iterable[PaletteCommand]:
        """The entries of the list."""
        for network in self._networks:
            yield PaletteCommand(
                clean(network.facts.name), f"network {network.details}", partial(self._open_network, network)
            )
        for way in self._possible_ways():
            entry = START_ENTRIES[way]
            yield PaletteCommand(f"{entry.heading}: {entry.title}", entry.help, partial(self._open_way, way))

    def _open_way(self, way: str) -> None:
        actions: dict[str, Callable[[], Any]] = {
            "new": self._start_new,
            "sandbox": self.open_sandbox,
            "local": self._start_local,
            "open": self._ask_preset,
            "adopt": self._adopt_network,
            "import": self._ask_import,
            "restore": self._restore_backup,
            "dashboard": self._open_dashboard,
            "demo": lambda: self.setup.hooks.demo and self.setup.hooks.demo(self.app),
        }
        actions[way]()

    # ------------------------------------------------------------ the ways

    def _start_new(self) -> None:
        """Continue with the answers so far, unless they describe a network that runs."""
        from bevel_tui.ui.wizard.network_actions import confirm_discard

        def begin() -> None:
            self.setup.begin()
            self.setup.rows.clear()  # the next survey finds the names that are taken now
            if self.setup.simulated is not None:
                self.setup.draft.pick(SANDBOX_CONTEXTS)
            self._open_first_step()

        if self.setup.is_running:
            confirm_discard(self.app, self.setup, begin)
        else:
            self._open_first_step()

    def _start_local(self) -> None:
        from bevel_tui.ui.wizard.network_actions import confirm_discard

        def begin() -> None:
            self.setup.begin()
            self.setup.rows.clear()
            self.setup.plan_local_clusters(LOCAL_CONTEXTS)
            self.setup.draft.pick(LOCAL_CONTEXTS)
            self._open_first_step()

        confirm_discard(self.app, self.setup, begin)

    def _restore_backup(self) -> None:
        from bevel_tui.ui.wizard.network_actions import restore_backup

        restore_backup(self.app, self.setup)

    def _open_first_step(self) -> None:
        from bevel_tui.ui.wizard.step import screen_of

        self.app.push_screen(screen_of("clusters", self.setup))

    def open_sandbox(self, answers: Network | None = None) -> None:
        """Start simulated clusters, and open the first step. `answers` has their contexts."""
        if self.setup.simulated is not None:
            self._start_new()
            return
        self.query_one("#welcome", Static).update(
            Content("Two simulated clusters are starting. This takes a few seconds.")
        )
        self.query_one(OptionList).loading = True
        self.run_worker(self._start_sandbox(answers), name="sandbox", exclusive=True)

    async def _start_sandbox(self, answers: Network | None) -> None:
        try:
            await self.setup.simulate(SANDBOX_CONTEXTS)
        except BevelError as error:
            self.complain(error)
            return
        finally:
            self.query_one("#welcome", Static).update(Content(_WELCOME))
            self.query_one(OptionList).loading = False
            self.query_one(OptionList).focus()
        self.setup.begin(answers)
        self.setup.draft.pick(SANDBOX_CONTEXTS)
        self.header.simulated = True
        self._open_first_step()

    def _ask_preset(self) -> None:
        from bevel_tui.network.shipped import about, names
        from bevel_tui.ui.wizard.file_dialog import FileDialog

        offers = dict.fromkeys(_list_local_presets(), "Your preset in this folder.")
        offers |= {name: about(name) for name in names()}
        self.app.push_screen(FileDialog("Open a preset", "", saving=False, names=offers), self._open_preset)

    def _open_preset(self, path: Path | None) -> None:
        from bevel_tui import api
        from bevel_tui.ui.wizard.step import screen_of

        if path is None:
            return
        try:
            self.setup.begin(api.load(str(path)), path if path.is_file() else None)
        except BevelError as error:
            self.complain(error)
            return
        if path.is_file() and self.setup.recent is not None:
            self.setup.recent.add(path)
        self.app.push_screen(screen_of("clusters", self.setup))
        self.app.push_screen(screen_of("review", self.setup))

    def _ask_import(self) -> None:
        from bevel_tui.ui.wizard.file_dialog import FileDialog

        self.app.push_screen(FileDialog("Import network.yaml", "network.yaml", saving=False), self._import_network)

    def _import_network(self, path: Path | None) -> None:
        from bevel_tui import api
        from bevel_tui.ui.wizard.step import screen_of

        if path is None:
            return
        try:
            imported = api.import_network_yaml(path)
        except BevelError as error:
            self.complain(error)
            return
        self.setup.begin(imported.network)
        self.app.push_screen(screen_of("clusters", self.setup))
        self.app.push_screen(screen_of("review", self.setup))
        if imported.notes:
            from bevel_tui.ui.widgets.dialog import Dialog, DialogButton

            notes_text = "\n".join(str(note) for note in imported.notes)
            self.app.push_screen(Dialog("Import notes", notes_text, (DialogButton("ok", "Continue", "c"),)))

    def _adopt_network(self) -> None:
        self.query_one("#welcome", Static).update(Content("Reading your clusters. This takes a few seconds."))
        self.query_one(OptionList).loading = True
        self.run_worker(self._find_running(), name="adopt", exclusive=True)

    async def _find_running(self) -> None:
        """Find the networks that others deployed, and open the preset of one."""
        from bevel_tui import api
        from bevel_tui.operations.adopt.releases_to_networks import NoNetworkError
        from bevel_tui.ui.widgets.dialog import Dialog, DialogButton

        try:
            networks = await api.running_networks(kubeconfig=self.setup.kubeconfig)
            if len(networks) == 1:
                await self._describe_running(networks[0])
        except NoNetworkError as error:
            self.app.push_screen(
                Dialog("Nothing to adopt", f"{error.message}\n\n{_ADOPTION}", (DialogButton("ok", "Back", "b"),))
            )
            return
        except BevelError as error:
            self.complain(error)
            return
        finally:
            self.query_one("#welcome", Static).update(Content(_WELCOME))
            self.query_one(OptionList).loading = False
            self.query_one(OptionList).focus()
        if len(networks) > 1:
            self._choose_network(networks)

    async def _describe_running(self, network: RunningNetwork) -> None:
        """Open the preset of a network. Raises BevelError if a preset cannot describe it."""
        from bevel_tui.ui.wizard.step import screen_of

        description = await asyncio.to_thread(network.describe)
        self.setup.begin(description.network)
        self.app.push_screen(screen_of("clusters", self.setup))
        self.app.push_screen(screen_of("review", self.setup))
        if description.unknown:
            from bevel_tui.ui.widgets.dialog import Dialog, DialogButton

            unknown_text = "\n".join(f"{path}: {sentence}" for path, sentence in description.unknown)
            self.app.push_screen(Dialog("Not in the clusters", unknown_text, (DialogButton("ok", "Continue", "c"),)))

    def _choose_network(self, networks: Sequence[RunningNetwork]) -> None:
        """Ask which of several networks is meant."""
        from bevel_tui.ui.widgets.dialog import Dialog, DialogButton

        async def describe(network: RunningNetwork) -> None:
            try:
                await self._describe_running(network)
            except BevelError as error:
                self.complain(error)

        def chosen(value: str | None) -> None:
            if value is not None:
                self.run_worker(describe(networks[int(value)]), name="adopt", exclusive=True)

        answers = [DialogButton(str(index), network.label, str(index + 1)) for index, network in enumerate(networks)]
        self.app.push_screen(Dialog("Which network?", "A preset describes one network.", answers), chosen)

    def _open_dashboard(self) -> None:
        show = self.setup.hooks.dashboard
        if show is not None:
            show(self.app, self.setup, None)

    def complain(self, error: BevelError) -> None:
        """Show an error with its remedy."""
        from bevel_tui.ui.widgets.dialog import show_error

        show_error(self.app, error)


def _list_local_presets() -> list[str]:
    presets = []
    for path in sorted((*Path().glob("*.yaml"), *Path().glob("*.yml"))):
        with suppress(OSError):
            if path.is_file():
                with path.open("rb") as file:
                    presets += [path.name] if b"bevel-tui/v1" in file.read(8192) else []
    return presets


def _import_next_screens() -> None:
    """Import the next screens in the background."""
    from importlib import import_module

    import_module("bevel_tui.network.schema").at(("platform",))
    for name in ("clusters", "platform", "gateway", "organizations", "services", "review"):
        import_module(f"bevel_tui.ui.wizard.{name}")
    for name in ("plan.build", "views.dashboard.network_list", "ui.wizard.network_actions"):
        import_module(f"bevel_tui.{name}")
