"""Writes text to a terminal, pipe or file: without control characters, in the stream's encoding, with colour if wanted.

The `--color` flag decides about colour, then NO_COLOR, FORCE_COLOR, CLICOLOR_FORCE, then the terminal
(https://no-color.org, https://bixense.com/clicolors/).

A closed pipe or terminal, or a full disk, does not end a deployment. Output stops there.
"""

from __future__ import annotations

import os
import re
import shutil
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, ClassVar, TextIO

from bevel_tui.records.problem import Problem
from bevel_tui.views.state_labels import Span, clean, draw_sign, glyph, style, word

if TYPE_CHECKING:
    from bevel_tui.views.problems import Paragraph


def is_terminal(stream: TextIO) -> bool:
    """Whether the stream is a terminal."""
    try:
        return stream.isatty()
    except (AttributeError, ValueError):
        return False


def is_dumb(environ: Mapping[str, str]) -> bool:
    """Whether the terminal cannot move its cursor."""
    return environ.get("TERM", "").lower() in ("dumb", "unknown")


def wants_colour(flag: str, stream: TextIO, environ: Mapping[str, str]) -> bool:
    """`flag` is ``auto``, ``always`` or ``never``."""
    if flag != "auto":
        return flag == "always"
    if environ.get("NO_COLOR"):
        return False
    if any(environ.get(name, "0") not in ("", "0") for name in ("FORCE_COLOR", "CLICOLOR_FORCE")):
        return True
    return is_terminal(stream) and not is_dumb(environ)


#: commands that users paste
_COMMAND = re.compile(r"\b(bevel-tui|kubectl|helm|curl|openssl|nsupdate) ")


@dataclass(slots=True)
class TextStream:
    """A stream of lines. `colour`: write ANSI styles; `unicode`: use signs beyond ASCII.

    On a terminal, long lines are wrapped between words. Lines with a command are not wrapped, so that a copy has no
    line break. In commands, ``--preset FILE`` names the preset of this run.
    """

    #: the option of the present command, with those that belong to it; empty if it has no preset
    preset_option: ClassVar[str] = ""
    stream: TextIO
    colour: bool = False
    unicode: bool = field(init=False)
    closed: bool = False
    #: width of the terminal in cells; 0 if there is none
    width: int = 0

    def __post_init__(self) -> None:
        encoding = (getattr(self.stream, "encoding", None) or "utf-8").lower().replace("-", "").replace("_", "")
        self.unicode = encoding.startswith("utf")
        if not self.width and is_terminal(self.stream):
            self.width = shutil.get_terminal_size().columns

    def line(self, *spans: Span | str, hang: int | None = None) -> None:
        """Write one line and flush it. On a narrow terminal, its continuation is indented by `hang` cells."""
        text = "".join(span if isinstance(span, str) else span[0] for span in spans)
        if not self.width or len(text) <= self.width or _COMMAND.search(text):
            self.raw("".join(self._span(span) for span in spans))
            return
        from bevel_tui.views.text_width import Canvas, wrap

        indent = len(text) - len(text.lstrip()) + 2 if hang is None else hang
        for piece in wrap(Canvas(self.width - 1), *spans, hang=indent):
            self.raw("".join(self._span(span) for span in piece))

    def begin_section(self, *spans: Span | str) -> None:
        """Write a line after an empty one."""
        self.line("")
        self.line(*spans)

    def sign(self, state: str) -> Span:
        """The sign of a state in its style, with a space after it."""
        return draw_sign(state, unicode=self.unicode)

    def label(self, state: str, width: int = 0) -> Span:
        """The sign and the word of a state in its style. The word is padded to `width`."""
        return f"{glyph(state, unicode=self.unicode)} {word(state):<{width}}", style(state)

    def problem(self, problem: Problem, *, evidence: bool = True, heading: Span | None = None, indent: int = 0) -> None:
        """Write a problem. `heading` replaces its sign and its code, and gives it the plain labels."""
        from bevel_tui.views.problems import PLAIN, list_paragraphs

        if heading is None:
            paragraphs = list_paragraphs(problem, unicode=self.unicode, evidence=evidence)
        else:
            paragraphs = list_paragraphs(problem, evidence=evidence, heading=heading, labels=PLAIN)
        self.paragraphs(paragraphs, indent)

    def paragraphs(self, paragraphs: Iterable[Paragraph], indent: int = 0) -> None:
        """Write the parts of a problem."""
        for paragraph in paragraphs:
            self.line(" " * indent, *paragraph.spans, hang=indent + paragraph.hang)

    def raw(self, text: str) -> None:
        """Write a line without cleaning it, such as JSON."""
        if self.closed:
            return
        if not self.unicode:
            encoding = self.stream.encoding or "ascii"
            text = text.encode(encoding, "backslashreplace").decode(encoding)
        try:
            self.stream.write(f"{text}\n")
            self.stream.flush()
        except OSError as error:  # ENOSPC: the disk is full; EIO: the terminal is gone
            self._give_up()
            if not isinstance(error, BrokenPipeError) and self.stream is not sys.stderr and sys.stderr is not None:
                TextStream(sys.stderr).line(f"warning: the rest of the output cannot be written: {error.strerror}")

    def _span(self, span: Span | str) -> str:
        text, kind = (span, "") if isinstance(span, str) else span
        text = clean(text)
        if self.preset_option:
            text = text.replace("--preset FILE", self.preset_option)
        if not self.colour or not kind or not text:
            return text
        from rich.color import ColorSystem
        from rich.style import Style

        return Style.parse(kind).render(text, color_system=ColorSystem.STANDARD)

    def _give_up(self) -> None:
        self.closed = True
        with suppress(OSError, ValueError):
            # otherwise the interpreter prints an error about the broken pipe when it exits
            null = os.open(os.devnull, os.O_WRONLY)
            os.dup2(null, self.stream.fileno())
            os.close(null)
