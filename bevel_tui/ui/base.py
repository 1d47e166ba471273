"""The base of every screen: header, body, help line and key footer, with jump mode, palette and help.

    class PlatformScreen(BaseScreen):
        heading = "Platform"
        BINDINGS = [Binding("ctrl+n", "next", "Next", id="wizard.next")]

        def body(self) -> ComposeResult:
            yield with_help(OptionList(...), "One sentence.\\n\\nThe whole story.")

        def commands(self) -> Iterable[PaletteCommand]:
            yield PaletteCommand("Use Besu", "...", self.use_besu)

The `id` of a Binding is its name in the keymap. A screen sets `self.header.network`, `.crumbs` and `.simulated`.
Textual calls the handler of an event in each class, the subclass first, so a handler never calls that of its base.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import ClassVar

from textual import events, on
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.command import CommandPalette
from textual.containers import Vertical
from textual.screen import Screen
from textual.widget import Widget
from textual.widgets import Input

from bevel_tui.key_bindings import NO_KEY
from bevel_tui.ui.help import Hint, help_of
from bevel_tui.ui.palette import PaletteCommand, PlaceProvider
from bevel_tui.ui.textual_internals import SteadyScreen
from bevel_tui.ui.widgets.footer import KeyFooter
from bevel_tui.ui.widgets.header import Header

FILTER = Binding("slash", "open_filter", "Filter", id="filter", tooltip="Filter the list, or search the text")


def close_screens_above(app: App[int], screen: Screen[None]) -> None:
    """The screens in between do not resume, so they begin no work while they close."""
    stack = app.screen_stack
    for closing in stack[stack.index(screen) + 1 : -1]:
        closing.disable_messages(events.ScreenResume)
    while app.screen is not screen:
        app.pop_screen()


class BaseScreen(SteadyScreen):
    """A screen with header, help line and key footer. Subclasses give `heading` and `body`."""

    heading: str = ""
    #: False if `first_frame.tcss` has all rules for this screen. The application then loads the others later
    NEEDS_ALL_STYLES: ClassVar[bool] = True
    #: style classes by size: -narrow below 100 columns, -wide from 160 columns, -low below 30 lines
    HORIZONTAL_BREAKPOINTS = [(0, "-narrow"), (100, "-medium"), (160, "-wide")]  # noqa: RUF012 - as Textual declares it
    VERTICAL_BREAKPOINTS = [(0, "-low"), (30, "-tall")]  # noqa: RUF012
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "back", "Back", id="back", tooltip="Go back"),
        Binding("question_mark,f1", "help", "Help", id="help", tooltip="Show this help"),
        replace(FILTER, show=False),
        Binding("colon", "go", "Go to", show=False, id="go", tooltip="Go to any object, cluster or page"),
        Binding("ctrl+o", "jump", "Jump", id="jump", tooltip="Jump to a field by a letter"),
    ]

    _resumed = False

    def compose(self) -> ComposeResult:
        self._take_size()
        yield Header()
        with Vertical(id="body"):
            yield from self.body()
        yield Hint(id="hint")
        yield KeyFooter()

    def _take_size(self) -> None:
        """Set the size classes before the screen has widgets. Later, Textual would style and lay out everything twice."""
        size = self.app.size
        for extent, steps in ((size.width, self.HORIZONTAL_BREAKPOINTS), (size.height, self.VERTICAL_BREAKPOINTS)):
            self.set_class(True, max(step for step in steps or () if step[0] <= extent)[1], update=False)

    def body(self) -> ComposeResult:
        """The screen's own widgets."""
        yield from ()

    def commands(self) -> Iterable[PaletteCommand]:
        """Palette commands of this screen, in addition to its keys."""
        return ()

    def name_key(self, action: str) -> str:
        """The key of an action, which the user's keymap may have changed. Empty if no key runs it now."""
        bindings = [active.binding for active in self.active_bindings.values() if active.binding.action == action]
        return self.app.get_key_display(bindings[-1]) if bindings and bindings[-1].key != NO_KEY else ""

    def unsaved(self) -> str | None:
        """A sentence that names what quitting would lose; None if nothing is lost."""
        return None

    @property
    def is_outdated(self) -> bool:
        """Whether later screens have replaced what this one shows. Going back then skips it."""
        return False

    @property
    def header(self) -> Header:
        """The first line."""
        return self.query_one(Header)

    @on(events.ScreenResume)
    def _skip_first_restyle(self, event: events.ScreenResume) -> None:
        """The styles were applied when the widgets were mounted."""
        if not self._resumed:
            self._resumed = True
            event.refresh_styles = False

    def on_mount(self) -> None:
        self.header.heading = self.heading
        self.watch(self, "focused", self._show_hint)

    def _show_hint(self, focused: Widget | None) -> None:
        self.query_one(Hint).show(help_of(focused))

    # ------------------------------------------------------------ actions

    def action_open_filter(self) -> None:
        """Open the filter of the focused list or text. Without one, take the first list of the screen."""
        from bevel_tui.ui.filter_line import Filterable, FilterLine

        lines = self.query(FilterLine)
        if lines:
            lines.first().query_one(Input).focus()
            return
        candidates = [*(self.focused.ancestors_with_self if self.focused else ()), *self.focus_chain]
        subject = next((widget for widget in candidates if isinstance(widget, Filterable)), None)
        if isinstance(subject, Widget):
            self.mount(FilterLine(subject))
        else:
            self.notify("This screen has no list.")

    def clear_filter(self) -> bool:
        """Remove the filter. Returns whether there was one."""
        from bevel_tui.ui.filter_line import FilterLine

        lines = self.query(FilterLine)
        for line in lines:
            line.clear()
        return bool(lines)

    def action_go(self) -> None:
        """Offer every place to which the user can go from here."""
        placeholder = "Go to an object, a cluster or a page"
        self.app.push_screen(CommandPalette(providers=[PlaceProvider], placeholder=placeholder))

    def places(self) -> Iterable[PaletteCommand]:
        """The places that this screen knows, for the key `:`. Their help holds other words that find them."""
        return ()

    def action_back(self) -> None:
        """Remove the filter. Without one, go back to the previous screen. The first screen has none."""
        if self.clear_filter():
            return
        stack = self.app.screen_stack
        if stack[0] is not self:
            valid = [screen for screen in stack[:-1] if not getattr(screen, "is_outdated", False)]
            close_screens_above(self.app, valid[-1] if valid else stack[0])

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide the key Back on the first screen, and the filter's key while it would be typed into a field."""
        if action == "open_filter" and isinstance(self.focused, Input):
            return False
        if action == "back":
            return bool(self.is_mounted and self.query("FilterLine")) or self.app.screen_stack[0] is not self
        return super().check_action(action, parameters)

    def action_help(self) -> None:
        from bevel_tui.ui.help_screen import HelpScreen, group_keys

        self.app.push_screen(HelpScreen(self.heading, help_of(self.focused), group_keys(self)))

    def action_jump(self) -> None:
        """Show a letter on every widget that can take the focus."""
        from bevel_tui.ui.jump_mode import JumpScreen
        from bevel_tui.ui.widgets.dialog import show_dialog

        if len(self.focus_chain) < 2:
            self.notify("This screen has only one field.")
            return
        show_dialog(self.app, JumpScreen(self.focus_chain), self.set_focus)
