"""The start screen. It imports little, so that it appears quickly.

After the first frame it watches the kubeconfig's clusters, and lists their networks as they answer. If there is no
kubeconfig, it offers simulated clusters first.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from importlib import import_module
from pathlib import Path
from time import monotonic
from typing import TYPE_CHECKING, ClassVar, cast

from textual import events, on, work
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
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.ui.deployment.session import RunHost
    from bevel_tui.ui.widgets.lines import Lines
    from bevel_tui.ui.wizard.network_actions import NetworkActions
    from bevel_tui.views.dashboard.network_list import NetworkSummary

#: seconds for which the states of the networks are shown again after the user has left the screen
_FRESH_FOR = 5.0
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
    BINDINGS: ClassVar[list[BindingType]] = [MANAGE, *VERBS, Binding("ctrl+o", "jump", "Jump", show=False, id="jump")]

    def __init__(self, setup: Setup, *, clusters: bool) -> None:
        super().__init__()
        self.setup = setup
        self._clusters = clusters
        self._recent: tuple[Path, ...] = ()
        self._networks: list[NetworkSummary] = []
        self._is_warm = False
        #: whether the user has pressed a key. Until then, the cursor goes to the first network that is found
        self._has_moved = False
        self._left_at = 0.0

    def body(self) -> ComposeResult:
        if self.has_class("-tall"):
            yield Static(Content(_LOGO), id="logo")
        yield Static(Content(_WELCOME), id="welcome")
        with Horizontal(id="start"):
            yield StartList(*self._list_options(), id="ways")

    def _possible_ways(self) -> list[str]:
        hooks, is_simulated = self.setup.hooks, self.setup.simulated is not None
        can_watch = hooks.dashboard is not None and (self._clusters or is_simulated)
        is_possible = {
            "new": self._clusters,
            "sandbox": hooks.sandbox is not None,
            "local": hooks.deploy is not None and not is_simulated,
            "open": True,
            "import": True,
            "dashboard": can_watch,
            "adopt": self._clusters,
            "restore": can_watch,
            "demo": hooks.demo is not None,
        }
        ways = [way for way in is_possible if is_possible[way]]
        if not self._clusters:  # without a kubeconfig, the trials come first
            ways.insert(ways.index("open"), "new")
        return ways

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
        ways = self.query_one(OptionList)
        ways.highlighted = 1
        ways.focus()
        self.call_after_refresh(self._later)

    def _later(self) -> None:
        """Load what the first paint does not need: the preview, recent presets, and the modules of the next screens."""
        from bevel_tui.ui.widgets.lines import Lines

        self.query_one("#start").mount(Lines(id="start-preview", can_focus=False))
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
            from bevel_tui.views.dashboard.network_list import forget_state

            if monotonic() - self._left_at > _FRESH_FOR:
                self._show_networks([forget_state(network) for network in self._networks])
            self._watch_networks(self.setup.hooks.watch)

    def on_screen_suspend(self) -> None:
        """Stop watching: the next screen has its own connections."""
        self._has_moved = True
        self._left_at = monotonic()
        self.workers.cancel_group(self, "networks")

    @work(exclusive=True, group="networks")
    async def _watch_networks(self, watch: Callable[[str | None], Watching]) -> None:
        from bevel_tui import api
        from bevel_tui.views.dashboard.network_list import summarize_networks

        if not self._networks:
            self._say("Looking for your networks...")
        try:
            await asyncio.to_thread(api.prepare)
            async with watch(self.setup.kubeconfig) as watching:
                async for snapshot in watching.snapshots():
                    diagnosis = await asyncio.to_thread(api.diagnose, snapshot, kubeconfig=self.setup.kubeconfig)
                    self._show_networks(await asyncio.to_thread(summarize_networks, snapshot, diagnosis))
                    self._say(_WELCOME)
        except BevelError as error:
            self._say(f"Your networks are not listed: {clean(error.message)}")

    def _say(self, text: str) -> None:
        self.query_one("#welcome", Static).update(Content(text))

    @contextmanager
    def _wait_for(self, text: str) -> Iterator[None]:
        """Show `text` in the place of the list while the block runs."""
        ways = self.query_one(OptionList)
        self._say(text)
        ways.loading = True
        try:
            yield
        finally:
            self._say(_WELCOME)
            ways.loading = False
            ways.focus()

    def _show_networks(self, networks: list[NetworkSummary]) -> None:
        if networks != self._networks:
            self._networks = networks
            self._refill_list()
            self.on_option_list_option_highlighted()

    @property
    def _selected_network(self) -> NetworkSummary | None:
        option = self.query_one(OptionList).highlighted_option if self._networks else None
        return next((each for each in self._networks if option and option.id == f"network-{each.facts.name}"), None)

    def on_option_list_option_highlighted(self) -> None:
        """Show the entry under the cursor. A network has keys of its own."""
        if self._networks:
            self.refresh_bindings()
            self.header.simulated = (self._selected_network or self._networks[0]).simulated
        if self.query("#start-preview"):
            self._show_preview()

    @on(events.Key)
    @on(events.MouseDown)
    def _keep_cursor(self) -> None:
        """From the first key or click on, the cursor stays on its entry when networks appear."""
        self._has_moved = True

    def _parse_network(self, summary: NetworkSummary) -> Network | None:
        from bevel_tui.api.inventory import parse_deployed
        from bevel_tui.ui.widgets.dialog import show_errors

        with show_errors(self.app):
            return parse_deployed(summary.facts)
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
        if self._selected_network is not None:
            self._offer_menu(self._selected_network)

    def _offer_menu(self, summary: NetworkSummary) -> None:
        if (actions := self._make_actions(summary)) is not None:
            actions.offer_menu(summary.state, can_close=summary.can_close, watch=partial(self._watch_network, summary))

    def action_manage(self, verb: str) -> None:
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
        from bevel_tui.ui.wizard.existing_networks import open_preset

        way = event.option.id or ""
        if way.startswith("recent-"):
            open_preset(self.app, self.setup, self._recent[int(way.removeprefix("recent-"))])
        elif self._selected_network is not None:
            self._open_network(self._selected_network)
        else:
            self._open_way(way)

    def places(self) -> Iterable[PaletteCommand]:
        """The entries of the list."""
        for network in self._networks:
            words = f"network {network.details}"
            yield PaletteCommand(clean(network.facts.name), words, partial(self._open_network, network))
        for way in self._possible_ways():
            entry = START_ENTRIES[way]
            yield PaletteCommand(f"{entry.heading}: {entry.title}", entry.help, partial(self._open_way, way))

    def _open_way(self, way: str) -> None:
        from bevel_tui.ui.wizard import existing_networks
        from bevel_tui.ui.wizard.network_actions import restore_backup

        app, setup, hooks = self.app, self.setup, self.setup.hooks
        actions: dict[str, Callable[[], object]] = {
            "new": self._start_new,
            "sandbox": self.open_sandbox,
            "local": self._start_local,
            "open": partial(existing_networks.ask_for_preset, app, setup),
            "adopt": self._adopt_network,
            "import": partial(existing_networks.ask_for_import, app, setup),
            "restore": partial(restore_backup, app, setup),
            "dashboard": lambda: hooks.dashboard and hooks.dashboard(app, setup, None),
            "demo": lambda: hooks.demo and hooks.demo(app),
        }
        actions[way]()

    @work(exclusive=True)
    async def _adopt_network(self) -> None:
        from bevel_tui.ui.wizard.existing_networks import adopt_network

        with self._wait_for("Reading your clusters. This takes a few seconds."):
            await adopt_network(self.app, self.setup)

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

    def _open_first_step(self) -> None:
        from bevel_tui.ui.wizard.step import screen_of

        self.app.push_screen(screen_of("clusters", self.setup))

    def open_sandbox(self, answers: Network | None = None) -> None:
        """Start simulated clusters, and open the first step. `answers` has their contexts."""
        if self.setup.simulated is not None:
            self._start_new()
        else:
            self._start_sandbox(answers)

    @work(exclusive=True, description="sandbox")
    async def _start_sandbox(self, answers: Network | None) -> None:
        from bevel_tui.ui.widgets.dialog import show_errors

        with show_errors(self.app):
            with self._wait_for("Two simulated clusters are starting. This takes a few seconds."):
                await self.setup.simulate(SANDBOX_CONTEXTS)
            self.setup.begin(answers)
            self.setup.draft.pick(SANDBOX_CONTEXTS)
            self.header.simulated = True
            self._open_first_step()


def _import_next_screens() -> None:
    import_module("bevel_tui.network.schema").at(("platform",))
    steps = ("clusters", "platform", "gateway", "organizations", "services", "review")
    for name in (*steps, "network_actions", "existing_networks"):
        import_module(f"bevel_tui.ui.wizard.{name}")
    for name in ("plan.build", "views.dashboard.network_list"):
        import_module(f"bevel_tui.{name}")
