"""The base class for all screens, with a header, body, hint line and footer, plus jump mode, the palette and help.

    class PlatformScreen(BaseScreen):
        heading = "Platform"
        BINDINGS = [Binding("ctrl+n", "next", "Next", id="wizard.next")]

        def body(self) -> ComposeResult:
            yield with_help(OptionList(...), "A short hint.\\n\\nThe full explanation.")

        def commands(self) -> Iterable[PaletteCommand]:
            yield PaletteCommand("Use Besu", "...", self.use_besu)

The `id` of a Binding is its name in the keymap. A screen fills in its header by setting `self.header.network`,
`.crumbs` and `.simulated`. Textual calls an event's handler in every class of the hierarchy, starting with the
subclass, so handlers must not call `super()`.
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

from bevel_tui.records.key_bindings import NO_KEY
from bevel_tui.ui.help import Hint, get_help_text
from bevel_tui.ui.palette import PaletteCommand, PlaceProvider
from bevel_tui.ui.textual_internals import SingleLayoutScreen
from bevel_tui.ui.widgets.footer import KeyFooter
from bevel_tui.ui.widgets.header import Header

FILTER = Binding("slash", "open_filter", "Filter", id="filter", tooltip="Filter the list, or search the text")


def close_screens_above(app: App[int], screen: Screen[None]) -> None:
    """Close all screens above `screen`, without letting the intermediate screens resume and start new work."""
    stack = app.screen_stack
    for closing in stack[stack.index(screen) + 1 : -1]:
        closing.disable_messages(events.ScreenResume)
    while app.screen is not screen:
        app.pop_screen()


class BaseScreen(SingleLayoutScreen):
    """A screen with a header, a hint line and a key footer. Subclasses define `heading` and `body`."""

    heading: str = ""
    #: False if `first_frame.tcss` is enough for this screen, in which case the other stylesheets are loaded later
    NEEDS_ALL_STYLES: ClassVar[bool] = True
    #: CSS classes by terminal size: -narrow below 100 columns, -wide from 160 columns, -low below 30 lines
    HORIZONTAL_BREAKPOINTS = [(0, "-narrow"), (100, "-medium"), (160, "-wide")]  # noqa: RUF012 - as Textual declares it
    VERTICAL_BREAKPOINTS = [(0, "-low"), (30, "-tall")]  # noqa: RUF012
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "back", "Back", id="back", tooltip="Go back"),
        Binding("question_mark,f1", "help", "Help", id="help", tooltip="Show this help"),
        replace(FILTER, show=False),
        Binding("colon", "go", "Go to", show=False, id="go", tooltip="Go to any object, cluster or page"),
        Binding("ctrl+o", "jump", "Jump", id="jump", tooltip="Jump to a field by letter"),
    ]

    _resumed = False

    def compose(self) -> ComposeResult:
        self._set_size_classes()
        yield Header()
        with Vertical(id="body"):
            yield from self.body()
        yield Hint(id="hint")
        yield KeyFooter()

    def _set_size_classes(self) -> None:
        """Set the size classes before any widgets are mounted, so that Textual styles and lays them out only once."""
        size = self.app.size
        for extent, steps in ((size.width, self.HORIZONTAL_BREAKPOINTS), (size.height, self.VERTICAL_BREAKPOINTS)):
            self.set_class(True, max(step for step in steps or () if step[0] <= extent)[1], update=False)

    def body(self) -> ComposeResult:
        """Yield the widgets that go between the header and the hint line."""
        yield from ()

    def commands(self) -> Iterable[PaletteCommand]:
        """Return the palette commands that this screen provides in addition to its key bindings."""
        return ()

    def get_key_label(self, action: str) -> str:
        """Return the key bound to an action under the user's keymap, or an empty string if there is no active binding."""
        bindings = [active.binding for active in self.active_bindings.values() if active.binding.action == action]
        return self.app.get_key_display(bindings[-1]) if bindings and bindings[-1].key != NO_KEY else ""

    def unsaved(self) -> str | None:
        """Return a sentence describing the work that would be lost by quitting, or None if there is none."""
        return None

    @property
    def is_outdated(self) -> bool:
        """Whether this screen's content has been superseded by a later screen, so that Back should skip it."""
        return False

    @property
    def header(self) -> Header:
        """The header at the top of the screen."""
        return self.query_one(Header)

    @on(events.ScreenResume)
    def _skip_first_restyle(self, event: events.ScreenResume) -> None:
        """Skip restyling on the first resume, because styles were already applied when the widgets were mounted."""
        if not self._resumed:
            self._resumed = True
            event.refresh_styles = False

    def on_mount(self) -> None:
        self.header.heading = self.heading
        self.watch(self, "focused", self._show_hint)

    def _show_hint(self, focused: Widget | None) -> None:
        self.query_one(Hint).show(get_help_text(focused))

    # ------------------------------------------------------------ actions

    def action_open_filter(self) -> None:
        """Open the filter for the focused list or text, falling back to the first list on the screen."""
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
            self.notify("There is nothing to filter here.")

    def clear_filter(self) -> bool:
        """Clear the filter and return whether one was active."""
        from bevel_tui.ui.filter_line import FilterLine

        lines = self.query(FilterLine)
        for line in lines:
            line.clear()
        return bool(lines)

    def action_go(self) -> None:
        """Open the "Go to" palette with all destinations that are reachable from this screen."""
        placeholder = "Go to an object, a cluster or a page"
        self.app.push_screen(CommandPalette(providers=[PlaceProvider], placeholder=placeholder))

    def places(self) -> Iterable[PaletteCommand]:
        """Return this screen's entries for the "Go to" palette (`:`). An entry's help text holds extra search terms."""
        return ()

    def action_back(self) -> None:
        """Clear the filter if one is active. Otherwise, go back to the previous screen, if there is one."""
        if self.clear_filter():
            return
        stack = self.app.screen_stack
        if stack[0] is not self:
            valid = [screen for screen in stack[:-1] if not getattr(screen, "is_outdated", False)]
            close_screens_above(self.app, valid[-1] if valid else stack[0])

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide the Back key on the first screen, and the Filter key while a text field has focus."""
        if action == "open_filter" and isinstance(self.focused, Input):
            return False
        if action == "back":
            return bool(self.is_mounted and self.query("FilterLine")) or self.app.screen_stack[0] is not self
        return super().check_action(action, parameters)

    def action_help(self) -> None:
        from bevel_tui.ui.help_screen import HelpScreen, group_keys

        has_board = bool(self.query("BoardView"))
        self.app.push_screen(
            HelpScreen(self.heading, get_help_text(self.focused), group_keys(self), has_board=has_board)
        )

    def action_jump(self) -> None:
        """Enter jump mode, which labels every focusable widget with a letter."""
        from bevel_tui.ui.jump_mode import JumpScreen
        from bevel_tui.ui.widgets.dialog import show_dialog

        if len(self.focus_chain) < 2:
            self.notify("This screen has only one field.")
            return
        show_dialog(self.app, JumpScreen(self.focus_chain), self.set_focus)
