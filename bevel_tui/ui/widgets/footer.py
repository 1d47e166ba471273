"""The line of keys, drawn by one widget. Textual's footer makes a widget for each key whenever the focus moves, which
is slow, and it cuts the last key if there is no room.
"""

from __future__ import annotations

from typing import NamedTuple

from rich.cells import cell_len
from textual import events
from textual.binding import ActiveBinding
from textual.content import Content
from textual.screen import Screen
from textual.widget import Widget

from bevel_tui.key_bindings import NO_KEY

#: actions that are left out first if there is no room: all screens have them or they are rare, and F1 lists them
_GIVE_WAY = ("jump", "shell", "adopt", "go", "review", "again", "move", "prompt", "filter", "checks")
#: the action that leads on comes first and is highlighted
_MAIN = "next"
#: every footer has room for these actions
_KEPT = ("back", "help", "quit")
#: actions of many screens follow the screen's own ones, always in this order
_LAST = ("checks", "shell", "open_filter", "go", "jump", *_KEPT)
_PALETTE = "command_palette"
#: below this width, the keys of the screen need the room of the palette's key
_PALETTE_FROM = 100


class _Key(NamedTuple):
    key: str
    shown: str
    words: str
    action: str
    enabled: bool
    tooltip: str

    @property
    def width(self) -> int:
        return cell_len(self.shown) + cell_len(self.words) + 3


def _sort_bindings(screen: Screen[object]) -> list[ActiveBinding]:
    """First the keys of the focused widget, then those of the screen as it declares them, then those of the application."""
    declared = [binding for base in reversed(type(screen).__mro__) for binding in vars(base).get("BINDINGS", ())]
    ids = [binding.id for binding in declared]

    def place(active: ActiveBinding) -> int:
        action = active.binding.action.rpartition(".")[2]
        if action == _MAIN:
            return -2
        if action in _LAST:  # of two keys for one action, the footer shows the first
            return len(ids) + 1 + _LAST.index(action) + (active.binding.key == "ctrl+q")
        if active.node is screen:
            return ids.index(active.binding.id)
        return len(ids) if active.node is screen.app else -1

    return sorted(screen.active_bindings.values(), key=place)


class KeyFooter(Widget):
    """Shows the keys that work now, and the palette's key on the right. A click works like the key."""

    ALLOW_SELECT = False
    DEFAULT_CSS = """
    KeyFooter { dock: bottom; height: 1; color: $footer-foreground; background: $footer-background; }
    """

    def __init__(self) -> None:
        super().__init__()
        self._keys: tuple[_Key, ...] = ()
        self._palette: _Key | None = None
        self._under_mouse: _Key | None = None
        #: the columns of each key
        self._spans: list[tuple[range, _Key]] = []

    def on_mount(self) -> None:
        self.screen.bindings_updated_signal.subscribe(self, self._update_keys)
        self._update_keys(self.screen)

    def _update_keys(self, screen: Screen[object]) -> None:
        """Draw again, if a key, its name or its availability has changed."""
        if not self.app.app_focus or not self.is_attached:
            return
        keys: dict[str, _Key] = {}
        for _, binding, enabled, tooltip in _sort_bindings(screen):
            action = binding.action.rpartition(".")[2]
            if binding.key != NO_KEY and (binding.show or action == _PALETTE):
                name = self.app.get_key_display(binding)
                words = binding.description
                keys.setdefault(action, _Key(binding.key, name, words, action, enabled, tooltip or words))
        palette = keys.pop(_PALETTE, None)
        if (tuple(keys.values()), palette) != (self._keys, self._palette):
            self._keys = tuple(keys.values())
            self._palette = palette
            self.refresh()

    def _fitting_keys(self, room: int) -> list[_Key]:
        fitting = list(self._keys)
        last_first = self._keys[::-1]
        rare = [key for name in _GIVE_WAY for key in self._keys if key.action.partition("(")[0] == name]
        for key in dict.fromkeys((*rare, *sorted(last_first, key=lambda key: key.action in _KEPT))):
            if sum(each.width for each in fitting) > room:
                fitting.remove(key)
        return fitting

    def render(self) -> Content:
        palette = self._palette if self.size.width >= _PALETTE_FROM else None
        right = palette.width if palette is not None else 0
        room = self.size.width - right
        parts: list[Content] = []
        self._spans = []
        column = 0
        for key in self._fitting_keys(room):
            parts.append(self._draw_key(key, " "))
            self._spans.append((range(column, column + key.width), key))
            column += key.width
        if palette is not None:
            parts += [Content(" " * (room - column)), self._draw_key(palette, "▏")]
            self._spans.append((range(room, self.size.width), palette))
        return Content("").join(parts)

    def _draw_key(self, key: _Key, separator: str) -> Content:
        key_text = Content.assemble((key.shown, "bold $footer-key-foreground"), f" {key.words} ")
        if key.action == _MAIN and key.enabled:
            marked = "bold $block-cursor-foreground on $block-cursor-background"
            key_text = Content.styled(f"{key.shown} {key.words} ", marked)
        elif not key.enabled:
            key_text = key_text.stylize("dim")
        elif key == self._under_mouse:
            key_text = key_text.stylize_before("on $block-hover-background")
        return Content.assemble((separator, "$foreground 20%"), key_text)

    # ------------------------------------------------------------ mouse

    def _key_at(self, column: int) -> _Key | None:
        return next((key for columns, key in self._spans if column in columns), None)

    def on_mouse_move(self, event: events.MouseMove) -> None:
        """Show a tooltip for the key under the mouse."""
        self._highlight_key(self._key_at(event.x))

    def on_leave(self) -> None:
        self._highlight_key(None)

    def _highlight_key(self, key: _Key | None) -> None:
        if key != self._under_mouse:
            self._under_mouse = key
            self.tooltip = key.tooltip if key is not None else None
            self.refresh()

    def on_mouse_down(self, event: events.MouseDown) -> None:
        key = self._key_at(event.x)
        if key is not None and key.enabled:
            self.app.simulate_key(key.key)
        elif key is not None:
            self.app.bell()
