"""Simple syntax highlighting for YAML keys and comments."""

from __future__ import annotations

from textual.content import Content

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap


def yaml_content(text: str) -> Content:
    """Return YAML text with its keys and comments highlighted."""
    lines = []
    for line in text.splitlines():
        end = line.index("# ") if " # " in line else len(line)
        end = 0 if line.startswith("#") else end
        key, colon, value = line[:end].partition(":")
        lines.append(Content.assemble((key, "bold" if colon else ""), colon, value, (line[end:], "$text-muted")))
    return Content("\n").join(lines)


def yaml_lines(text: str, canvas: Canvas) -> list[Line]:
    """Wrap YAML text into lines for a `Lines` widget, with bold keys and indented continuation lines."""
    lines: list[Line] = []
    for line in text.splitlines():
        key, colon, value = line.partition(":")
        spans = ((key, "bold"), colon + value) if colon else (line,)
        lines += wrap(canvas, *spans, hang=len(line) - len(line.lstrip()) + 4)
    return lines
