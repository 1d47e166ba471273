"""The dialog that ? and F1 open: the keys of the screen, grouped by the panel in which they work, and the help of the
focused widget. The id of a binding decides its group, so a new key needs no entry here.
"""

from __future__ import annotations

from itertools import chain, zip_longest
from typing import ClassVar, NamedTuple

from rich.cells import cell_len
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.screen import ModalScreen, Screen
from textual.widgets import Static

from bevel_tui.key_bindings import NO_KEY
from bevel_tui.ui.themes import join_lines
from bevel_tui.ui.widgets.dialog import link_keys
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, measure, wrap

#: cells of the dialog with one column and with two, and those that its border, padding and scrollbar take
_NARROW = 76
_WIDE = 128
_FRAME = 8

#: the groups in their order, each with ids or first words of ids. The empty title stands for that of the screen
_GROUPS: dict[str, str] = {
    "Selected row": "dashboard.open dashboard.yaml dashboard.events dashboard.logs dashboard.act dashboard.copy "
    "dashboard.object dashboard.root",
    "": "",
    "Network": "network dashboard.manage dashboard.ledger dashboard.connect dashboard.adopt",
    "Tabs": "dashboard.findings dashboard.tab-checks dashboard.timeline dashboard.places "
    "dashboard.nodes panel review.document review.plan review.needs review.command review.changes",
    "Wizard": "wizard",
    "Logs": "logs dashboard.previous",
    "Drawing": "map",
    "Lists and texts": "down up table tree hosts lines",
    "Fields": "choice form",
    "Everywhere": "back filter go help jump palette leave quit",
}
_TITLES = {name: title for title, names in _GROUPS.items() for name in names.split()}
_SIGNS: list[Line] = [
    (("  ✓ ", "green"), ("works   ", ""), ("! ", "yellow"), ("warning   ", ""), ("✗ ", "bold red"), ("failed", "")),
    (("  nodes: ", ""), ("○ ", "dim"), ("planned  ", ""), ("◐ ", "cyan"), ("starting  ", ""), ("● ", "green"), ("ready", "")),
    (("  ◌ ", "dim"), ("suffers from a fault elsewhere", "")),
    (("  ┄┄ ", "dim"), ("a link that was not tested", "")),
]  # fmt: skip


class KeyRow(NamedTuple):
    """The keys of an action, what it does, and its name in the keymap."""

    keys: str
    description: str
    name: str


def group_keys(screen: Screen[None]) -> dict[str, list[KeyRow]]:
    """The keys that work on a screen now, by the titles of their groups."""
    by_action: dict[str, list[Binding]] = {}
    for active in screen.active_bindings.values():
        binding = active.binding
        # bindings without an id are those that Textual gives to every widget of the kind
        if binding.description and binding.id and binding.key != NO_KEY:
            by_action.setdefault(binding.action, []).append(binding)
    groups: dict[str, list[KeyRow]] = {title: [] for title in _GROUPS}
    for bindings in by_action.values():
        first = bindings[0]
        name = str(bindings[0].id)
        keys = " ".join(screen.app.get_key_display(binding) for binding in bindings[:3])
        names = ", ".join(dict.fromkeys(str(binding.id) for binding in bindings))
        title = _TITLES.get(name) or _TITLES.get(name.partition(".")[0], "")
        groups[title].append(KeyRow(keys, first.tooltip or first.description, names))
    return {title: rows for title, rows in groups.items() if rows}


def _set_side_by_side(blocks: list[list[Line]], canvas: Canvas) -> list[Line]:
    """Two columns of about the same height. Each block ends with an empty line."""
    left: list[Line] = []
    right: list[Line] = []
    for block in blocks:
        is_left_full = left and 2 * len(left) + len(block) > sum(map(len, blocks))
        (right if right or is_left_full else left).extend(block)
    pairs = zip_longest(left[:-1], right[:-1], fillvalue=())
    return [(*one, (" " * (canvas.width + 4 - measure(one)) if other else "", ""), *other) for one, other in pairs]


class HelpScreen(ModalScreen[None]):
    """`groups` come from `group_keys`; `text` is the help of the focused widget."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,f1,question_mark,q", "dismiss", "Close", id="help.close"),
        Binding("n", "names", show=False, id="help.names"),
        Binding("up,k", "scroll(-1)", show=False, id="help.up"),
        Binding("down,j", "scroll(1)", show=False, id="help.down"),
    ]

    def __init__(self, title: str, text: str, groups: dict[str, list[KeyRow]]) -> None:
        super().__init__()
        self._heading = title
        self._text = text
        self._groups = groups
        self._shows_names = False

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="help", classes="dialog") as box:
            box.border_title = f"Help: {self._heading}" if self._heading else "Help"
            box.border_subtitle = link_keys(("n", "Names for the settings file"), ("escape", "Close"))
            is_about_field = "Wizard" in self._groups  # there, F1 asks what to answer
            text = [Static(Content(self._text), classes="prose")] if self._text else []
            keys = Static(id="help-keys", classes="prose")
            yield from (*text, keys) if is_about_field else (keys, *text)

    def on_resize(self) -> None:
        room = self.app.size.width * 96 // 100
        self.query_one("#help").styles.width = width = min(room, _WIDE if room >= 110 else _NARROW)
        self.query_one("#help-keys", Static).update(self._draw_keys(width - _FRAME))

    def _draw_keys(self, width: int) -> Content:
        has_two_columns = width > _NARROW
        canvas = Canvas(width // 2 - 2 if has_two_columns else width)
        blocks = [self._draw_group(title, rows, canvas) for title, rows in self._groups.items()]
        blocks.append([(("Signs", "bold"),), *_SIGNS, ()])
        return join_lines(_set_side_by_side(blocks, canvas) if has_two_columns else [*chain(*blocks)][:-1])

    def _draw_group(self, title: str, rows: list[KeyRow], canvas: Canvas) -> list[Line]:
        width = max(cell_len(row.keys) for group in self._groups.values() for row in group)
        lines: list[Line] = [((title or self._heading or "This screen", "bold"),)]
        for keys, description, name in rows:
            setting = (f"  {name}" if self._shows_names else "", "dim")
            lines += wrap(canvas, (f"  {keys:<{width}}", "title"), f"  {description}", setting, hang=width + 4)
        return [*lines, ()]

    def action_names(self) -> None:
        self._shows_names = not self._shows_names
        self.on_resize()

    def action_scroll(self, lines: int) -> None:
        self.query_one("#help").scroll_relative(y=lines, animate=False)
