"""A scrollable, searchable view of styled lines. Only visible lines are rendered, so long texts stay fast.

A line is a tuple of (text, style) spans, as produced by `views`. The styles come from `text.display.state_labels` and are
coloured by the theme.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from rich.segment import Segment
from rich.style import Style
from textual.binding import Binding, BindingType
from textual.color import Color
from textual.content import Content
from textual.geometry import Size
from textual.message import Message
from textual.scroll_view import ScrollView
from textual.strip import Strip

from bevel_tui.text.display.state_labels import Line, strip_styles
from bevel_tui.text.display.text_filter import is_match, mark_matches

#: Maps the styles in `text.display.state_labels` and the cursor styles to component classes
_CLASSES = {
    "": "lines--plain",
    "dim": "lines--dim",
    "green": "lines--good",
    "cyan": "lines--busy",
    "yellow": "lines--warn",
    "bold red": "lines--bad",
    "bold": "lines--bold",
    **{name: f"lines--{name}" for name in ("match", "cursor", "cursor-blurred", "cursor-failed")},
}


class Lines(ScrollView, can_focus=True):
    """Shows lines that the caller has wrapped to the widget's width (`room`). It only scrolls vertically."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("n", "match(1)", "Next match", show=False, id="lines.next"),
        Binding("N", "match(-1)", "Previous match", show=False, id="lines.previous"),
    ]
    COMPONENT_CLASSES: ClassVar[set[str]] = set(_CLASSES.values())
    DEFAULT_CSS = """
    Lines { overflow-x: hidden; overflow-y: auto; scrollbar-size-vertical: 1; }
    Lines .lines--plain { color: $foreground; }
    Lines .lines--dim { color: $text-muted; }
    Lines .lines--good { color: $success; }
    Lines .lines--busy { color: $accent; }
    Lines .lines--warn { color: $warning; }
    Lines .lines--bad { color: $error; text-style: bold; }
    Lines .lines--bold { text-style: bold; }
    Lines .lines--match { text-style: reverse; }
    Lines .lines--cursor { background: $block-cursor-background; color: $block-cursor-foreground; }
    Lines .lines--cursor-failed { background: $error; color: $background; }
    Lines .lines--cursor-blurred { background: $block-cursor-blurred-background; color: $foreground; }
    """

    def __init__(
        self, *, id: str | None = None, classes: str | None = None, title: str = "", can_focus: bool = True
    ) -> None:
        """If `title` is given, the lines are shown in a bordered panel."""
        super().__init__(id=id, classes="panel" if title else classes)
        self.can_focus = can_focus
        self.pattern = ""
        if title:
            self.border_title = Content(title)
        self._match: int | None = None
        self._shown: Sequence[Line] = ()
        self._about: object = None
        self._style_cache: dict[str, Style] = {}

    @property
    def room(self) -> int:
        """The usable line width in cells, which always excludes the scrollbar's column."""
        # A view that is not laid out yet has no width, and would show one word per line for a frame.
        width = self.content_region.width or self.app.size.width - 4
        return max(1, width - 1)

    @property
    def line_count(self) -> int:
        """The total number of lines."""
        return len(self._shown)

    def show(self, lines: Sequence[Line], about: object = None, *, tail: bool = False) -> None:
        """Show the given lines, skipping the redraw if nothing has changed.

        `about` identifies the content. When it changes, the view scrolls to the top, or to the end if `tail` is set.
        With `tail`, the view also follows new lines until the user scrolls up.
        """
        new = about != self._about
        self._about = about
        if lines == self._shown and not new:
            return
        at_end = tail and (new or self.scroll_offset.y >= self.max_scroll_y - 1)
        if new and not tail:
            self.scroll_home(animate=False)
        self._shown = lines
        self.virtual_size = Size(self.size.width, len(lines))
        if at_end:
            self.call_after_refresh(self.scroll_end, animate=False)
        self.refresh()

    def notify_style_update(self) -> None:
        """Clear the cached styles of the previous theme."""
        self._style_cache.clear()
        super().notify_style_update()

    def render_line(self, y: int) -> Strip:
        number = y + self.scroll_offset.y
        line = self._shown[number] if 0 <= number < len(self._shown) else ()
        return self.strip(mark_matches(line, self.pattern) if self.pattern else line)

    def strip(self, line: Line, over: Style | None = None) -> Strip:
        """Render a line in the theme's colours at the widget's full width, with `over` applied on top of its styles."""
        base = self.style_of("base")
        segments = [Segment(text, base + self.style_of(kind) + over) for text, kind in line]
        return Strip(segments).adjust_cell_length(self.scrollable_content_region.width, base + over)

    # ------------------------------------------------------------ searching

    def filter_by(self, pattern: str) -> str:
        """Highlight the matches of `pattern`, and go to the first match at or below the top of the view."""
        self.pattern = pattern
        self._match = None
        self.refresh()
        matching = self._find_matching_lines()
        if pattern and matching:
            following = next((number for number in matching if number >= self.scroll_offset.y), matching[0])
            return self._go_to_match(following)
        return "no match"

    def _find_matching_lines(self) -> list[int]:
        return [n for n, line in enumerate(self._shown) if is_match(strip_styles(line), self.pattern)]

    def _go_to_match(self, number: int) -> str:
        self._match = number
        if not self.scroll_offset.y <= number < self.scroll_offset.y + self.content_region.height:
            self.scroll_to(y=max(0, number - 2), animate=False)
        matching = self._find_matching_lines()
        return f"line {matching.index(number) + 1} of {len(matching)}, n next, N previous"

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Let the screen handle n and N unless a search is active."""
        if action == "match":
            return bool(self.pattern)
        return super().check_action(action, parameters)

    def action_match(self, direction: int) -> None:
        """Go to the next (1) or previous (-1) matching line."""
        matching = self._find_matching_lines()
        if matching:
            index = matching.index(self._match) + direction if self._match in matching else 0
            self._go_to_match(matching[index % len(matching)])

    def style_of(self, kind: str) -> Style:
        """Return the theme style that corresponds to a style from `text.display.state_labels`."""
        if kind not in self._style_cache:  # a lookup walks all ancestors, which is too slow per line
            self._style_cache[kind] = self._look_up_style(kind)
        return self._style_cache[kind]

    def _look_up_style(self, kind: str) -> Style:
        if kind.startswith("reverse "):
            return self.style_of(kind.removeprefix("reverse ")) + Style(reverse=True, bold=True)
        if kind == "base":
            return self.rich_style
        if kind == "dim":
            return self._muted_style()
        return self.get_component_rich_style(_CLASSES.get(kind, "lines--plain"), partial=True)

    def choose_cursor_style(self, *, has_failed: bool) -> Style:
        """Return the style of the selected row.

        The cursor hides the row's own colours, so it has a distinct style when it is on a failed row.
        """
        if not self.has_focus:
            return self.style_of("cursor-blurred")
        return self.style_of("cursor-failed" if has_failed else "cursor")

    def _muted_style(self) -> Style:
        """Return the style for muted text. Most themes derive it from the background instead of naming a colour."""
        theme_colours = self.app.theme_variables
        muted = theme_colours.get("text-muted", "auto")
        if muted.startswith("auto"):
            foreground = Color.parse(theme_colours["foreground"])
            background = Color.parse(theme_colours["background"])
            return Style(color=foreground.blend(background, 0.35).rich_color)
        return Style(color=Color.parse(muted).rich_color)

    class Resized(Message):
        """Posted when the widget is resized, so that its lines can be rewrapped."""

    def on_resize(self) -> None:
        self.post_message(self.Resized())
        self.virtual_size = Size(self.size.width, self.line_count)
