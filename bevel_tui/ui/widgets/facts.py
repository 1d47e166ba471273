"""Facts in two columns: labels, and texts that stay in their column when they wrap."""

from __future__ import annotations

from collections.abc import Sequence

from textual.content import Content
from textual.css.styles import RulesMap

from bevel_tui.ui.widgets.options import OptionEntry


class FactList(OptionEntry):
    """`heading` stands at the top unless it is empty, `facts` are pairs of label and text, `notes` are whole lines at the end."""

    def __init__(self, heading: Content, facts: Sequence[tuple[str, str]], notes: Sequence[Content] = ()) -> None:
        column = max((len(label) for label, _ in facts), default=0) + 2
        super().__init__(heading, Content(""), column)
        self._facts, self._notes = tuple(facts), tuple(notes)

    def _whole(self, width: int) -> Content:
        lines = [self._title] if self._title.plain else []
        for label, text in self._facts:
            first, *following = Content(text).wrap(max(1, width - self._indent)) or [Content("")]
            lines.append(Content.styled(f"{label:<{self._indent}}", "$text-muted") + first)
            lines += [Content(" " * self._indent) + line for line in following]
        return Content("\n").join([*lines, *self._notes])

    def get_optimal_width(self, rules: RulesMap, container_width: int) -> int:
        """Take the whole width; texts wrap to it."""
        return container_width
