"""Attaches help texts to widgets, for display in the hint line above the footer and in the F1 dialog.

    yield with_help(Input(id="domain"), "Hostnames in this domain point to the cluster's gateway.\\n\\nIt must ...")

The hint line shows only the first paragraph, while F1 shows the full text.
"""

from __future__ import annotations

from typing import TypeVar

from textual.content import Content
from textual.widget import Widget
from textual.widgets import Static

W = TypeVar("W", bound=Widget)


def with_help(widget: W, text: str) -> W:
    """Attach a help text to a widget and return the widget. Use plain text, with blank lines between paragraphs."""
    widget.help_text = text  # type: ignore[attr-defined]
    return widget


def get_help_text(widget: Widget | None) -> str:
    """Return the help text of a widget or its closest ancestor that has one, or an empty string."""
    nodes = widget.ancestors_with_self if widget is not None else ()
    for node in nodes:
        if text := getattr(node, "help_text", None):
            return str(text)
    return ""


class Hint(Static):
    """The line above the footer, which shows an error or the first paragraph of the focused widget's help."""

    def show(self, text: str) -> None:
        """Show the first paragraph of `text`, or hide the line if that paragraph is empty."""
        first = " ".join(text.split("\n\n", 1)[0].split())
        self.display = bool(first)
        self.update(Content(first))
