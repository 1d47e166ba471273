"""Fits text into a number of terminal cells."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from rich.cells import cell_len, set_cell_size

from bevel_tui.views.state_labels import Line, Span, clean, draw_sign, glyph, strip_styles, style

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
        line = _clean_spans(spans)
        if measure(line) <= self.width:
            return line
        room = self.width - 1
        fitted = []
        for text, kind in line:
            if cell_len(text) > room:
                fitted.append((set_cell_size(text, room) + self.ellipsis, kind))
                break
            fitted.append((text, kind))
            room -= cell_len(text)
        return tuple(fitted)

    def column(self, text: str, width: int) -> str:
        """The text, padded or cut to exactly `width` cells."""
        text = clean(text)
        if cell_len(text) <= width:
            return set_cell_size(text, width)
        return set_cell_size(text, width - 1) + self.ellipsis

    def sign(self, state: str) -> Span:
        """The sign of a state in its style, with a space after it."""
        return draw_sign(state, unicode=self.unicode)

    @property
    def ellipsis(self) -> str:
        """The end of a text that was cut."""
        return "…" if self.unicode else "~"

    @property
    def dot(self) -> str:
        """The separator between facts on one line."""
        return " · " if self.unicode else " | "

    @property
    def arrow(self) -> str:
        """The arrow between steps of a path."""
        return " → " if self.unicode else " -> "


def _clean_spans(spans: Iterable[Span | str]) -> Line:
    styled = ((span, "") if isinstance(span, str) else span for span in spans)
    return tuple((clean(text), kind) for text, kind in styled if text)


def wrap(canvas: Canvas, *spans: Span | str, hang: int = 2) -> list[Line]:
    """The spans as lines that fit the canvas. Continuation lines are indented by `hang` cells."""
    line = _clean_spans(spans)
    text = strip_styles(line)
    if len(text) <= canvas.width and text.isascii():
        return [line]
    return _restore_styles(text, _break_lines(text, max(hang + 10, canvas.width), hang), line, hang)


def wrap_fact(canvas: Canvas, label: str, text: str, kind: str = "") -> list[Line]:
    """A text that stays right of its dim label when it wraps. Empty without a text."""
    return wrap(canvas, (label, "dim"), (text, kind), hang=len(label)) if text else []


def wrap_badge(canvas: Canvas, badge: Span, sentence: str, kind: str = "bold") -> list[Line]:
    """A sentence that stays right of its badge when it wraps."""
    return wrap(canvas, badge, (f"  {sentence}", kind), hang=len(badge[0]) + 2)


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
        return wrap_badge(canvas, (f" {sign} {badge.upper()} ", f"reverse {style(state)}"), sentence)
    emphasis = style(state) if state in ("failed", "warning") else "bold"
    return wrap(canvas, (f"{sign} ", style(state)), (sentence, emphasis))


def draw_frame(
    lines: Sequence[Line], canvas: Canvas, title: Sequence[Span], *, edge: str = "dim", note: str = "", foot: Line = ()
) -> list[Line]:
    """Lines that are 4 cells narrower than the canvas, in a frame. `note` stands right of the title, `foot` in the lower edge."""
    corners, rule, bar = ("╭╮╰╯", "─", "│") if canvas.unicode else ("++++", "-", "|")

    def draw_border(start: str, label: Line, end: str, right: str = "") -> Line:
        label = ((" ", ""), *Canvas(canvas.width - 6, unicode=canvas.unicode).fit(*label), (" ", "")) if label else ()
        left = ((start + rule, edge), *label)
        room = canvas.width - 4 - measure(label)
        if right and len(right) + 4 < room:
            return (*left, (rule * (room - len(right) - 2), edge), (f" {right} ", "dim"), (rule + end, edge))
        return (*left, (rule * room + rule + end, edge))

    body = [
        ((f"{bar} ", edge), *line, (" " * (canvas.width - 4 - measure(line)), ""), (f" {bar}", edge)) for line in lines
    ]
    return [draw_border(corners[0], tuple(title), corners[1], note), *body, draw_border(corners[2], foot, corners[3])]


def measure(spans: Iterable[Span]) -> int:
    """The number of cells of a line."""
    return sum(cell_len(text) for text, _ in spans)


def command(canvas: Canvas, text: str, *, indent: int = 2) -> list[Line]:
    """A shell command. Long commands continue after a backslash, so that they can be pasted."""
    lines = []
    line = ""
    for word in _split_command(clean(text), canvas.width - indent):
        longer = f"{line} {word}" if line else word
        if line and indent + len(longer) + 2 > canvas.width:
            lines.append(f"{line} \\")
            line = f"  {word}"
        else:
            line = longer
    return [part for piece in (*lines, line) for part in _break_long_word(piece, indent, canvas.width)]


def _split_command(text: str, room: int) -> list[str]:
    """An option stays with its value, if one line holds both."""
    words: list[str] = []
    for word in _WORD.findall(text):
        is_value = words and _OPTION.fullmatch(words[-1]) and not word.startswith("-")
        if is_value and len(words[-1]) + len(word) + 5 <= room:
            words[-1] += f" {word}"
        else:
            words.append(word)
    return words


def _break_long_word(line: str, indent: int, width: int) -> list[Line]:
    """A line of a command in parts that fit. Further parts have no indent, which would split the word for a shell.

    A line with single quotes stays whole, because a backslash does not continue it there.
    """
    parts: list[Line] = []
    while "'" not in line and indent + 10 < width < indent + len(line):
        room = min(width - indent - 1, len(line) - 3)  # the last part keeps more than its own backslash
        parts.append(((" " * indent, ""), (f"{line[:room]}\\", "cyan")))
        line = line[room:]
        indent = 0
    return [*parts, ((" " * indent, ""), (line, "cyan"))]


def _restore_styles(whole: str, pieces: list[str], given: Line, hang: int) -> list[Line]:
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
