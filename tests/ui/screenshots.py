"""Pictures of screens for the documentation: docs/pictures/NAME.svg, written with the snapshot of that name.

Recording snapshots (`BEVEL_TUI_RECORD=1`) writes those that are listed here. Textual's own export is six times as large,
and loads a font from the network; here a run of cells in one style is one text as wide as its cells, in whatever
monospaced font is there.
"""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from itertools import accumulate, chain
from pathlib import Path
from typing import NamedTuple

from rich.cells import cell_len
from rich.color import Color
from rich.segment import Segment
from rich.style import Style
from rich.terminal_theme import TerminalTheme

FOLDER = Path(__file__).parents[2] / "docs" / "pictures"
RECORDING = FOLDER / "demo" / "recording.svg"
#: snapshot -> the page of docs/ that shows it
SHOWN = {
    "ledger-120x40": "applications.md",
    "gateway-120x40": "tutorial.md",
    "review-120x40": "tutorial.md",
    "reach-done-120x40": "troubleshooting.md",
    "dashboard-partition-120x40": "troubleshooting.md",
    "adopt-preset-120x40": "other-tools.md",
}
#: pixels of a cell
WIDE, HIGH = 8.4, 17
BACK, FRONT = "#12151c", "#d5d9e6"
_THEME = TerminalTheme((18, 21, 28), (213, 217, 230), [(0, 0, 0)] * 8, None)
#: what stands for nothing when texts are compared
_BLANK = " \u00a0"
#: Words with single spaces between them. Browsers drop all other spaces, and would stretch the rest to fill their place.
_PHRASE = re.compile(r"\S+(?: \S+)*")
_FONTS = "DejaVu Sans Mono,Menlo,Consolas,monospace"


class Frame(NamedTuple):
    """The lines of a screen, and how long an animation shows them."""

    lines: Sequence[Sequence[Segment]]
    seconds: float


def render_svg(lines: Sequence[Sequence[Segment]], width: int, title: str) -> str:
    """Return an SVG of a screen that is `width` cells wide."""
    boxes, texts = _draw_screen(lines)
    return _draw_document(boxes, texts, width, len(lines), title)


def animate(frames: Sequence[Frame], width: int, title: str) -> str:
    """Return an SVG that plays the frames in a loop. A viewer without animations shows the first one.

    It needs no script, so it also plays as an image on GitHub. To keep it small, each element is stored only once.
    """
    boxes, texts = zip(*(_draw_screen(frame.lines) for frame in frames), strict=True)
    times = [0, *accumulate(frame.seconds for frame in frames)]
    return _draw_document(
        _animate_layer(boxes, times), _animate_layer(texts, times), width, len(frames[0].lines), title
    )


def _animate_layer(screens: Sequence[Sequence[str]], times: Sequence[float]) -> Iterator[str]:
    """Yield a group for each set of elements that appear and disappear together."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for element in dict.fromkeys(chain(*screens)):
        displays = tuple("inline" if element in screen else "none" for screen in screens)
        groups.setdefault(displays, []).append(element)
    for displays, elements in groups.items():
        changes = [n for n, display in enumerate(displays) if n == 0 or display != displays[n - 1]]
        values = ";".join(displays[n] for n in changes)
        key_times = ";".join(f"{times[n] / times[-1]:.4g}" for n in changes)
        timing = f'values="{values}" keyTimes="{key_times}" dur="{times[-1]:g}s" repeatCount="indefinite"'
        yield f'<g display="{displays[0]}"><animate attributeName="display" calcMode="discrete" {timing}/>'
        yield "".join(elements) + "</g>"


def _draw_screen(lines: Sequence[Sequence[Segment]]) -> tuple[list[str], list[str]]:
    """Return the elements for a screen's backgrounds and for its texts."""
    boxes, texts = [], []
    for row, line in enumerate(lines):
        column = 0
        for segment in Segment.simplify(line):
            cells = segment.cell_length
            front, back, weight = _read_style(segment.style or Style.null())
            y = row * HIGH
            if back != BACK:
                boxes.append(
                    f'<rect x="{_scale(column)}" y="{y}" width="{_scale(cells)}" height="{HIGH}" fill="{back}"/>'
                )
            attributes = ("" if front == FRONT else f' fill="{front}"') + weight
            for phrase in _PHRASE.finditer(segment.text):
                x = _scale(column + cell_len(segment.text[: phrase.start()]))
                length = f' textLength="{_scale(cell_len(phrase[0]))}"' if len(phrase[0]) > 1 else ""
                texts.append(f'<text x="{x}" y="{y + 13}"{length}{attributes}>{escape(phrase[0], quote=False)}</text>')
            column += cells
    return boxes, texts


def _scale(cells: int) -> str:
    return f"{cells * WIDE:.5g}"


def _draw_document(boxes: Iterable[str], texts: Iterable[str], width: int, height: int, title: str) -> str:
    size = f"{_scale(width)} {height * HIGH}"
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {size}" font-family="{_FONTS}" font-size="14" '
            f'fill="{FRONT}" role="img"><title>{escape(title)}</title>',
            f'<rect width="100%" height="100%" fill="{BACK}"/>',
            '<g shape-rendering="crispEdges">',
            *boxes,
            "</g>",
            *texts,
            "</svg>\n",
        ]
    )


def _read_style(style: Style) -> tuple[str, str, str]:
    """Colour of the text, colour behind it, and attributes."""
    front, back = _hex(style.color, FRONT, foreground=True), _hex(style.bgcolor, BACK, foreground=False)
    if style.reverse:
        front, back = back, front
    return front, back, (' font-weight="bold"' if style.bold else "") + (' opacity="0.6"' if style.dim else "")


def _hex(color: Color | None, default: str, *, foreground: bool) -> str:
    if color is None or color.is_default:
        return default
    return color.get_truecolor(_THEME, foreground=foreground).hex


def read_svg_lines(text: str) -> list[str]:
    """What an SVG of `render_svg` says, line by line: texts at their cells, as in the snapshot."""
    rows: dict[int, str] = {}
    for element in ET.fromstring(text).iter("{http://www.w3.org/2000/svg}text"):
        row, column = round((float(element.attrib["y"]) - 13) / HIGH), round(float(element.attrib["x"]) / WIDE)
        rows[row] = rows.get(row, "").ljust(column) + (element.text or "")
    return [rows.get(row, "").rstrip(_BLANK) for row in range(max(rows) + 1)]


def without_blanks(line: str) -> str:
    """A line whose wide characters take two cells differs from its text by blanks only."""
    return re.sub(rf"[{_BLANK}]+", "", line)
