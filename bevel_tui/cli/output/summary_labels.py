"""The column of labels in a run's summary."""

from __future__ import annotations

from bevel_tui.text.display.state_labels import Span

LABEL_WIDTH = 11


def draw_label(label: str) -> Span:
    """Return the first column of a line in the summary."""
    return label.ljust(LABEL_WIDTH), "bold"
