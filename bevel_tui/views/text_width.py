"""Fits text into a number of terminal cells."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from rich.cells import cell_len, set_cell_size

from bevel_tui.views.state_labels import Line, Span, clean, glyph, style

#: a word of a shell command; it may contain quoted spaces
_WORD = re.compile(r"""(?:[^\s'"]|'[^']*'|"(?:\\.|[^"\\])*"|['"])+""")

_OPTION = re.compile(r"--?[\w-]+")
#: where a word that is longer than a line may break, the best place first: after a dot or a slash, after a hyphen, anywhere
_NAME_PARTS = (r"[^./,]*[./,]+|[^./,]+", r"[^-_:=]*[-_:=]+|[^-_:=]+", r".")
#: cells from which a badge leaves room for the usual sentences
_BADGE_FROM = 98


@dataclass(frozen=True, slots=True)
class Canvas:
    """The available width and height, and whether signs beyond ASCII are possible."""

    width: int
    height: int = 1_000_000
    unicode: bool = True

    def fit(self, *spans: Span | str) -> Line:
        """The spans as one line. Text that does not fit ends in an ellipsis."""
        given = [(clean(s), "") if isinstance(s, str) else (clean(s[0]), s[1]) for s in spans]
        if sum(cell_len(text) for text, _ in given) <= self.width:
            return tuple(span for span in given if span[0])
        room, fitted = self.width - 1, []
        for text, kind in given:
            cells = cell_len(text)
            if cells > room:
                fitted.append((set_cell_size(text, room) + ("…" if self.unicode else "~"), kind))
                break
            fitted.append((text, kind))
            room -= cells
        return tuple(span for span in fitted if span[0])

    def column(self, text: str, width: int) -> str:
        """The text, padded or cut to exactly `width` cells."""
        text = clean(text)
        if cell_len(text) <= width:
            return set_cell_size(text, width)
        return set_cell_size(text, width - 1) + ("…" if self.unicode else "~")

    @property
    def dot(self) -> str:
        """The separator between facts on one line."""
        return " · " if self.unicode else " | "

    @property
    def arrow(self) -> str:
        """The arrow between steps of a path."""
        return " → " if self.unicode else " -> "


def wrap(canvas: Canvas, *spans: Span | str, hang: int = 2) -> list[Line]:
    """The spans as lines that fit the canvas. Continuation lines are indented by `hang` cells."""
    clean_spans = [(clean(s), "") if isinstance(s, str) else (clean(s[0]), s[1]) for s in spans]
    full_text = "".join(text for text, _ in clean_spans)
    if len(full_text) <= canvas.width and full_text.isascii():
        return [tuple(span for span in clean_spans if span[0])]
    pieces = _break_lines(full_text, max(hang + 10, canvas.width), hang)
    return _restore_styles(full_text, pieces, clean_spans, hang)


def _break_lines(text: str, width: int, hang: int) -> list[str]:
    """The text as lines. Unlike `textwrap`, this breaks a long host name or URL between its parts."""
    lines = [""]
    for spaces, whole_word in re.findall(r"( *)([^ ]+)", text):
        gap = spaces
        for part in _split_name(whole_word, width - hang):
            if len(lines[-1] + gap + part) <= width or not lines[-1]:
                lines[-1] += gap + part
            else:
                lines.append(" " * hang + part)
            gap = ""
    return lines


def _split_name(name: str, room: int, patterns: Sequence[str] = _NAME_PARTS) -> list[str]:
    """The largest parts of a name that fit into `room` cells."""
    if len(name) <= room or not patterns:
        return [name]
    return [piece for part in re.findall(patterns[0], name) for piece in _split_name(part, room, patterns[1:])]


def draw_headline(canvas: Canvas, state: str, sentence: str, *, badge: str = "") -> list[Line]:
    """The answer of a view, after the sign of its state. A wide canvas has the sign in a badge with this word."""
    sign = glyph(state, unicode=canvas.unicode)
    if badge and canvas.width >= _BADGE_FROM:
        mark = f" {sign} {badge.upper()} "
        return wrap(canvas, (mark, f"reverse {style(state)}"), (f"  {sentence}", "bold"), hang=len(mark) + 2)
    emphasis = style(state) if state in ("failed", "warning") else "bold"
    return wrap(canvas, (f"{sign} ", style(state)), (sentence, emphasis))


def draw_frame(
    lines: Sequence[Line], canvas: Canvas, title: Sequence[Span], *, edge: str = "dim", note: str = ""
) -> list[Line]:
    """Lines that are 4 cells narrower than the canvas, in a frame. `note` stands right of the title."""
    corners, rule, bar = ("╭╮╰╯", "─", "│") if canvas.unicode else ("++++", "-", "|")

    def draw_border(start: str, label: Line, end: str, right: str = "") -> Line:
        label = ((" ", ""), *Canvas(canvas.width - 6, unicode=canvas.unicode).fit(*label), (" ", "")) if label else ()
        room = canvas.width - 4 - measure(label)
        right = f" {right} " if right and len(right) + 4 < room else ""
        return ((start + rule, edge), *label, (rule * (room - len(right)), edge), (right, "dim"), (rule + end, edge))

    body = [
        ((f"{bar} ", edge), *line, (" " * (canvas.width - 4 - measure(line)), ""), (f" {bar}", edge)) for line in lines
    ]
    return [draw_border(corners[0], tuple(title), corners[1], note), *body, draw_border(corners[2], (), corners[3])]


def measure(spans: Iterable[Span]) -> int:
    """The number of cells of a line."""
    return sum(cell_len(text) for text, _ in spans)


def command(canvas: Canvas, text: str, *, indent: int = 2) -> list[Line]:
    """A shell command. Long commands continue after a backslash, so that they can be pasted."""
    shell_words: list[str] = []
    for part in _WORD.findall(clean(text)):  # an option stays with its value, if one line holds both
        is_value = shell_words and _OPTION.fullmatch(shell_words[-1]) and not part.startswith("-")
        if is_value and indent + len(shell_words[-1]) + len(part) + 5 <= canvas.width:
            shell_words[-1] += f" {part}"
        else:
            shell_words.append(part)
    lines, line = [], ""
    for word_ in shell_words:
        longer = f"{line} {word_}" if line else word_
        if line and indent + len(longer) + 2 > canvas.width:
            lines.append(f"{line} \\")
            line = f"  {word_}"
        else:
            line = longer
    return [part for piece in (*lines, line) for part in _break_long_word(piece, indent, canvas.width)]


def _break_long_word(line: str, indent: int, width: int) -> list[Line]:
    """A line of a command in parts that fit. Further parts have no indent, which would split the word for a shell.

    A line with single quotes stays whole, because a backslash does not continue it there.
    """
    parts: list[Line] = []
    while "'" not in line and indent + 10 < width < indent + len(line):
        room = min(width - indent - 1, len(line) - 3)  # the last part keeps more than its own backslash
        parts.append(((" " * indent, ""), (f"{line[:room]}\\", "cyan")))
        line, indent = line[room:], 0
    return [*parts, ((" " * indent, ""), (line, "cyan"))]


def _restore_styles(whole: str, pieces: list[str], given: list[tuple[str, str]], hang: int) -> list[Line]:
    """Apply the styles of the characters to the wrapped lines."""
    styles = [kind for text, kind in given for _ in text]
    lines: list[Line] = []
    position = 0
    for number, piece in enumerate(pieces):
        indent, text = ("", piece) if not number else (" " * hang, piece[hang:])
        start = whole.find(text, position)
        start = position if start < 0 else start
        position = start + len(text)
        spans: list[Span] = [(indent, "")] if indent else []
        for character, kind in zip(text, styles[start:position], strict=False):
            if spans and spans[-1][1] == kind:
                spans[-1] = (spans[-1][0] + character, kind)
            else:
                spans.append((character, kind))
        lines.append(tuple(spans))
    return lines
