"""Help texts. Each belongs to a widget, and appears in the line above the keys and under F1.

    yield with_help(Input(id="domain"), "Names below this domain lead to the cluster's gateway.\\n\\nIt must ...")

The line shows the first paragraph, F1 shows all.
"""

from __future__ import annotations

from typing import TypeVar

from textual.content import Content
from textual.widget import Widget
from textual.widgets import Static

W = TypeVar("W", bound=Widget)


def with_help(widget: W, text: str) -> W:
    """Give a widget its help: plain text, with an empty line between paragraphs."""
    widget.help_text = text  # type: ignore[attr-defined]
    return widget


def help_of(widget: Widget | None) -> str:
    """The help of the widget, or of the closest parent that has one; empty if there is none."""
    nodes = widget.ancestors_with_self if widget is not None else ()
    return next((str(text) for node in nodes if (text := getattr(node, "help_text", None))), "")


class Hint(Static):
    """The line above the keys: the first paragraph of the focused widget's help, or an error."""

    def show(self, text: str) -> None:
        """Show the first paragraph of `text`. Without text, the line disappears."""
        first = " ".join(text.split("\n\n", 1)[0].split())
        self.display = bool(first)
        self.update(Content(first))
