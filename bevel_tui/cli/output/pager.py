"""Shows long output with the user's pager, as git and gh do. In pipes and files nothing changes."""

from __future__ import annotations

import io
import os
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import click

from bevel_tui.cli.output.text_stream import is_dumb, is_terminal, wants_colour


class _Page(io.StringIO):
    """Collects text, and answers as the terminal would, so that colours and widths stay as they are."""

    encoding = "utf-8"

    def isatty(self) -> bool:
        """The text is for a terminal."""
        return True


@contextmanager
def paged() -> Iterator[None]:
    """Send what the block writes to stdout through $PAGER, if it is longer than the terminal.

    $PAGER is used only if stdin and stdout are a terminal. What was written before an error is shown, too.
    """
    out = sys.stdout
    if not (is_terminal(out) and sys.stdin is not None and is_terminal(sys.stdin)) or is_dumb(os.environ):
        yield
        return
    page = _Page()
    page.encoding = out.encoding or "utf-8"
    sys.stdout = page
    try:
        yield
    finally:
        sys.stdout = out
        text = page.getvalue()
        if text.count("\n") >= shutil.get_terminal_size().lines:
            os.environ.setdefault("LESS", "FRX")
            click.echo_via_pager(text, color=wants_colour("auto", out, os.environ))
        else:
            out.write(text)
            out.flush()


def write_markdown(text: str) -> None:
    """Write Markdown to stdout: rendered on a terminal, else as it is."""
    if not is_terminal(sys.stdout):
        sys.stdout.write(text if text.endswith("\n") else f"{text}\n")
        return
    from rich.console import Console
    from rich.markdown import Markdown

    width = min(shutil.get_terminal_size().columns, 120)
    coloured = wants_colour("auto", sys.stdout, os.environ)
    console = Console(file=sys.stdout, width=width, force_terminal=coloured, no_color=not coloured, highlight=False)
    console.print(Markdown(text, hyperlinks=False))
