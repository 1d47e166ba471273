"""The help dialog (? or F1), which shows the screen's keys grouped by panel, and the focused widget's help text.

A binding's group is derived from its ID, so new keys usually do not need an entry here.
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

from bevel_tui.records.key_bindings import NO_KEY
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, measure, wrap
from bevel_tui.text.enumerations import join_names
from bevel_tui.ui.themes import join_lines
from bevel_tui.ui.widgets.dialog import link_keys
from bevel_tui.views.board.layout import draw_legend

#: The dialog's width with one and with two columns, and the cells used by its border, padding and scrollbar
_NARROW = 76
_WIDE = 128
_FRAME = 8
_KEYS = (("n", "Show keymap names"), ("escape", "Close"))

#: The groups in display order, each with its binding IDs or ID prefixes. The empty title is the screen's own group.
_GROUPS: dict[str, str] = {
    "Go to": "dashboard.findings dashboard.tab-checks dashboard.timeline dashboard.places dashboard.nodes",
    "Selected row": "dashboard.open dashboard.yaml dashboard.events dashboard.logs dashboard.act dashboard.copy "
    "dashboard.object dashboard.root",
    "": "",
    "Network": "network dashboard.manage dashboard.ledger dashboard.connect dashboard.adopt",
    "Tabs": "panel review.document review.plan review.needs review.command review.changes",
    "Wizard": "wizard",
    "Logs": "logs dashboard.previous",
    "Board": "map dashboard.next-in-cell",
    "Lists and text": "down up table tree hosts lines",
    "Fields": "choice form",
    "Everywhere": "back filter go help jump palette leave quit",
}
_TITLES = {name: title for title, names in _GROUPS.items() for name in names.split()}


class KeyRow(NamedTuple):
    """A row in the key list: an action's keys, its description, and its name in the keymap."""

    keys: str
    description: str
    name: str


def group_keys(screen: Screen[None]) -> dict[str, list[KeyRow]]:
    """Return the keys that are currently active on a screen, by group title."""
    by_action: dict[str, list[Binding]] = {}
    for active in screen.active_bindings.values():
        binding = active.binding
        # Bindings without an ID are Textual's built-in ones.
        if binding.description and binding.id and binding.key != NO_KEY:
            by_action.setdefault(binding.action, []).append(binding)
    groups: dict[str, list[KeyRow]] = {title: [] for title in _GROUPS}
    for bindings in by_action.values():
        first = bindings[0]
        name = str(bindings[0].id)
        keys = join_names((screen.app.get_key_display(binding) for binding in bindings[:3]), "or")
        names = ", ".join(dict.fromkeys(str(binding.id) for binding in bindings))
        title = _TITLES.get(name) or _TITLES.get(name.partition(".")[0], "")
        groups[title].append(KeyRow(keys, first.tooltip or first.description, names))
    return {title: rows for title, rows in groups.items() if rows}


def _arrange_in_columns(blocks: list[list[Line]], canvas: Canvas) -> list[Line]:
    """Arrange blocks in two columns of about equal height. Each block must end with an empty line."""
    left: list[Line] = []
    right: list[Line] = []
    for block in blocks:
        is_left_full = left and 2 * len(left) + len(block) > sum(map(len, blocks))
        (right if right or is_left_full else left).extend(block)
    pairs = zip_longest(left[:-1], right[:-1], fillvalue=())
    return [(*one, (" " * (canvas.width + 4 - measure(one)) if other else "", ""), *other) for one, other in pairs]


def _draw_legend(canvas: Canvas) -> list[Line]:
    """Draw the legend, in two columns if there is room, so that a small terminal also shows the first keys."""
    lines = draw_legend(canvas)
    half = len(lines) // 2
    width = max(map(measure, lines[:half]))
    if width + max(map(measure, lines[half:])) > canvas.width:
        return lines
    pairs = zip_longest(lines[:half], lines[half:], fillvalue=())
    return [(*left, (" " * (width - measure(left)), ""), *right) for left, right in pairs]


class HelpScreen(ModalScreen[None]):
    """The help dialog. `groups` is the result of `group_keys`, and `text` is the focused widget's help.

    A screen that `has_board` also gets the legend of its marks. Elsewhere, a symbol has its label beside it.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,f1,question_mark,q", "dismiss", "Close", id="help.close"),
        Binding("n", "names", show=False, id="help.names"),
        Binding("up,k", "scroll(-1)", show=False, id="help.up"),
        Binding("down,j", "scroll(1)", show=False, id="help.down"),
    ]

    def __init__(self, title: str, text: str, groups: dict[str, list[KeyRow]], *, has_board: bool = False) -> None:
        super().__init__()
        self._has_board = has_board
        self._heading = title
        self._text = text
        self._groups = groups
        self._shows_names = False

    def compose(self) -> ComposeResult:
        with VerticalScroll(id="help", classes="dialog") as box:
            box.border_title = f"Help: {self._heading}" if self._heading else "Help"
            box.border_subtitle = link_keys(*_KEYS)
            is_about_field = "Wizard" in self._groups  # in the wizard, the field's help matters most
            text = [Static(Content(self._text), classes="prose")] if self._text else []
            keys = Static(id="help-keys", classes="prose")
            yield from (*text, keys) if is_about_field else (keys, *text)

    def on_resize(self) -> None:
        room = self.app.size.width * 96 // 100
        self.query_one("#help").styles.width = width = min(room, _WIDE if room >= 110 else _NARROW)
        self.query_one("#help").styles.max_height = self.app.size.height - 2
        self.query_one("#help-keys", Static).update(self._draw_keys(width - _FRAME))
        self.call_after_refresh(self._show_scroll_hint)

    def _show_scroll_hint(self) -> None:
        box = self.query_one("#help")
        box.border_subtitle = link_keys(("pagedown", "More"), *_KEYS) if box.max_scroll_y else link_keys(*_KEYS)

    def _draw_keys(self, width: int) -> Content:
        has_two_columns = width > _NARROW
        canvas = Canvas(width // 2 - 2 if has_two_columns else width)
        blocks = [self._draw_group(title, rows, canvas) for title, rows in self._groups.items()]
        if self._has_board:
            blocks.insert(0, [(("Marks on the board", "bold"),), *_draw_legend(canvas), ()])
        return join_lines(_arrange_in_columns(blocks, canvas) if has_two_columns else [*chain(*blocks)][:-1])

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
