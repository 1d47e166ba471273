"""Write text to a terminal, pipe or file in the stream's encoding, without control characters and optionally in color.

Color is determined by the `--color` flag, then NO_COLOR, FORCE_COLOR and CLICOLOR_FORCE, and finally the terminal
(https://no-color.org, https://bixense.com/clicolors/).

If the pipe or terminal closes or the disk fills up, output stops but the deployment continues.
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
    """Return whether the stream is a terminal."""
    try:
        return stream.isatty()
    except (AttributeError, ValueError):
        return False


def is_dumb(environ: Mapping[str, str]) -> bool:
    """Return whether the terminal does not support cursor movement."""
    return environ.get("TERM", "").lower() in ("dumb", "unknown")


def wants_colour(flag: str, stream: TextIO, environ: Mapping[str, str]) -> bool:
    """Return whether to use color on `stream`. `flag` is ``auto``, ``always`` or ``never``."""
    if flag != "auto":
        return flag == "always"
    if environ.get("NO_COLOR"):
        return False
    if any(environ.get(name, "0") not in ("", "0") for name in ("FORCE_COLOR", "CLICOLOR_FORCE")):
        return True
    return is_terminal(stream) and not is_dumb(environ)


#: Matches commands that users are likely to copy and paste.
_COMMAND = re.compile(r"\b(bevel-tui|kubectl|helm|curl|openssl|nsupdate) ")


@dataclass(slots=True)
class TextStream:
    """A line-oriented output stream. `colour` enables ANSI styles, and `unicode` enables non-ASCII symbols.

    On a terminal, long lines are word-wrapped, except lines with a command, which must be safe to copy. In commands,
    ``--preset FILE`` is replaced with this run's preset.
    """

    #: The current command's preset option and related options, or "" if it has no preset.
    preset_option: ClassVar[str] = ""
    stream: TextIO
    colour: bool = False
    unicode: bool = field(init=False)
    closed: bool = False
    #: The terminal's width in cells, or 0 if the stream is not a terminal.
    width: int = 0

    def __post_init__(self) -> None:
        encoding = (getattr(self.stream, "encoding", None) or "utf-8").lower().replace("-", "").replace("_", "")
        self.unicode = encoding.startswith("utf")
        if not self.width and is_terminal(self.stream):
            self.width = shutil.get_terminal_size().columns

    def line(self, *spans: Span | str, hang: int | None = None) -> None:
        """Write and flush one line. If it wraps, the continuation lines are indented by `hang` cells."""
        text = "".join(span if isinstance(span, str) else span[0] for span in spans)
        if not self.width or len(text) <= self.width or _COMMAND.search(text):
            self.raw("".join(self._span(span) for span in spans))
            return
        from bevel_tui.views.text_width import Canvas, wrap

        indent = len(text) - len(text.lstrip()) + 2 if hang is None else hang
        for piece in wrap(Canvas(self.width - 1), *spans, hang=indent):
            self.raw("".join(self._span(span) for span in piece))

    def start_section(self, *spans: Span | str) -> None:
        """Write a blank line, followed by the given line."""
        self.line("")
        self.line(*spans)

    def sign(self, state: str) -> Span:
        """Return the styled symbol for a state, followed by a space."""
        return draw_sign(state, unicode=self.unicode)

    def label(self, state: str, width: int = 0) -> Span:
        """Return the styled symbol and label for a state, with the label padded to `width`."""
        return f"{glyph(state, unicode=self.unicode)} {word(state):<{width}}", style(state)

    def problem(self, problem: Problem, *, evidence: bool = True, heading: Span | None = None, indent: int = 0) -> None:
        """Write a problem. If `heading` is given, it replaces the symbol and code, and plain labels are used."""
        from bevel_tui.views.problems import PLAIN, list_paragraphs

        if heading is None:
            paragraphs = list_paragraphs(problem, unicode=self.unicode, evidence=evidence)
        else:
            paragraphs = list_paragraphs(problem, evidence=evidence, heading=heading, labels=PLAIN)
        self.paragraphs(paragraphs, indent)

    def paragraphs(self, paragraphs: Iterable[Paragraph], indent: int = 0) -> None:
        """Write the paragraphs of a problem with hanging indents."""
        for paragraph in paragraphs:
            self.line(" " * indent, *paragraph.spans, hang=indent + paragraph.hang)

    def raw(self, text: str) -> None:
        """Write a line, such as JSON, without sanitizing it."""
        if self.closed:
            return
        if not self.unicode:
            encoding = self.stream.encoding or "ascii"
            text = text.encode(encoding, "backslashreplace").decode(encoding)
        try:
            self.stream.write(f"{text}\n")
            self.stream.flush()
        except OSError as error:  # ENOSPC: the disk is full; EIO: the terminal is gone
            self._discard_output()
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

    def _discard_output(self) -> None:
        self.closed = True
        with suppress(OSError, ValueError):
            # otherwise the interpreter prints an error about the broken pipe when it exits
            null = os.open(os.devnull, os.O_WRONLY)
            os.dup2(null, self.stream.fileno())
            os.close(null)
