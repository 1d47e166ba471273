"""Show long output in the user's pager, as git and gh do. Output to pipes and files is not affected."""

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
    """A text buffer that claims to be a terminal, so that colors and widths are preserved."""

    encoding = "utf-8"

    def isatty(self) -> bool:
        """Return True, because the text will be shown on a terminal."""
        return True


@contextmanager
def paged() -> Iterator[None]:
    """Send the block's stdout through $PAGER if it does not fit on the terminal.

    The pager is used only if both stdin and stdout are terminals. Output written before an error is still shown.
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
    """Write Markdown to stdout, rendered on a terminal and unchanged otherwise."""
    if not is_terminal(sys.stdout):
        sys.stdout.write(text if text.endswith("\n") else f"{text}\n")
        return
    from rich.console import Console
    from rich.markdown import Markdown
    from rich.theme import Theme

    width = min(shutil.get_terminal_size().columns, 120)
    coloured = wants_colour("auto", sys.stdout, os.environ)
    console = Console(file=sys.stdout, width=width, force_terminal=coloured, no_color=not coloured, highlight=False)
    # Rich draws code on a dark background by default.
    console.push_theme(Theme({"markdown.code": "bold", "markdown.code_block": "none"}))
    console.print(Markdown(text, hyperlinks=False, code_theme="ansi_light"))
