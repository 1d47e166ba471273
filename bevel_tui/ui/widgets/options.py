"""An option list whose selection is readable in every theme, and list entries that stay indented when wrapped."""

from __future__ import annotations

from collections.abc import Sequence

from rich.segment import Segment
from rich.style import Style as RichStyle
from textual import events
from textual.content import Content
from textual.css.styles import RulesMap
from textual.geometry import Region, Size
from textual.strip import Strip
from textual.style import Style
from textual.visual import RenderOptions, Visual
from textual.widgets import OptionList

from bevel_tui.text.display.text_filter import is_match


class OptionEntry(Visual):
    """A title with a description below it. The description stays indented when it wraps."""

    def __init__(self, title: Content, words: Content, indent: int = 2) -> None:
        self._title = title
        self._description = words
        self._indent = indent
        #: Caches the wrapped text for the last width, which a list requests several times per layout
        self._wrapped: tuple[int, Content] | None = None

    @property
    def text(self) -> str:
        """The entry as a single line of plain text."""
        return " ".join(self._wrap_to_width(10_000).plain.split())

    def _wrap_to_width(self, width: int) -> Content:
        if self._wrapped is None or self._wrapped[0] != width:
            margin = Content(" " * self._indent)
            below = [margin + line for line in self._description.wrap(max(1, width - self._indent))]
            self._wrapped = width, Content("\n").join([self._title, *below])
        return self._wrapped[1]

    def render_strips(self, width: int, height: int | None, style: Style, options: RenderOptions) -> list[Strip]:
        return self._wrap_to_width(width).render_strips(width, height, style, options)

    def get_optimal_width(self, rules: RulesMap, container_width: int) -> int:
        longest = max(self._title.cell_length, self._description.cell_length + self._indent)
        return min(container_width, longest)

    def get_height(self, rules: RulesMap, width: int) -> int:
        return self._wrap_to_width(width).get_height(rules, width)


class DescribedOptions(OptionList):
    """An OptionList that draws the selected entry in a single colour, so that it stays readable on the cursor."""

    DEFAULT_CSS = """
    DescribedOptions > .option-list--option-highlighted {
        color: $block-cursor-blurred-foreground;
        background: $block-cursor-blurred-background;
    }
    DescribedOptions:focus > .option-list--option-highlighted {
        color: $block-cursor-foreground;
        background: $block-cursor-background;
    }
    """

    #: The content size when the list was first rendered
    _first_size: Size | None = None
    _was_resized = False

    def render_lines(self, crop: Region) -> list[Strip]:
        if self._first_size is None:
            self._first_size = self.scrollable_content_region.size
        return super().render_lines(crop)

    def on_resize(self, event: events.Resize) -> None:
        """Skip re-rendering on the first resize if the entries were already rendered at that size."""
        if not self._was_resized and self._first_size == self.scrollable_content_region.size:
            event.prevent_default()
        self._was_resized = True

    def action_page_up(self) -> None:
        """Page up, working around Textual clearing the selection when the page starts with a heading."""
        super().action_page_up()  # type: ignore[no-untyped-call]
        if self.highlighted is None:
            self.action_first()

    def filter_by(self, pattern: str) -> str:
        """Move to the first entry that matches `pattern`. No entries are hidden, because these lists are short."""
        matching = [
            number
            for number, option in enumerate(self.options)
            if not option.disabled
            and is_match(option.prompt.text if isinstance(option.prompt, OptionEntry) else str(option.prompt), pattern)
        ]
        if pattern and matching:
            self.highlighted = matching[0]
        return f"{len(matching)} of {self.option_count}"

    def update_node_styles(self, animate: bool = True) -> None:
        """Skip style updates until the list is mounted, because mounting applies all styles anyway."""
        if self.is_attached:
            super().update_node_styles(animate)

    def render_line(self, y: int) -> Strip:
        """Render one line, using the cursor's colours for the selected entry."""
        strip = super().render_line(y)
        bar = self.get_component_rich_style("option-list--option-highlighted")
        if bar.bgcolor is None or not any(s.style and s.style.bgcolor == bar.bgcolor for s in strip):
            return strip
        return Strip(Segment.apply_style(strip, post_style=RichStyle(color=bar.color)), strip.cell_length)


class FactList(OptionEntry):
    """A two-column list of labels and values, with an optional heading."""

    def __init__(self, facts: Sequence[tuple[str, str]], heading: Content | None = None) -> None:
        column = max((len(label) for label, _ in facts), default=0) + 2
        super().__init__(heading or Content(""), Content(""), column)
        self._facts = tuple(facts)

    def _wrap_to_width(self, width: int) -> Content:
        lines = [self._title] if self._title.plain else []
        for label, text in self._facts:
            first, *following = Content(text).wrap(max(1, width - self._indent)) or [Content("")]
            lines.append(Content.styled(f"{label:<{self._indent}}", "$text-muted") + first)
            lines += [Content(" " * self._indent) + line for line in following]
        return Content("\n").join(lines)

    def get_optimal_width(self, rules: RulesMap, container_width: int) -> int:
        """Use the container's full width, because the values wrap to fit."""
        return container_width
