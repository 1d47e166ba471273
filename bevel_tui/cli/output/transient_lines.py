"""Show temporary lines at the bottom of the terminal and redraw them in place.

An interactive login can suspend them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from rich.console import Console
from rich.live import Live
from rich.text import Text

from bevel_tui.clusters.terminal import TerminalUser, use_terminal


class TransientLines:
    """Lines that stay on the terminal between `start` and `stop`.

    Anything written to stdout or stderr in the meantime is intercepted and printed above them. With `keeps_stdout`,
    stdout is not intercepted.
    """

    def __init__(self, console: Console, *, keeps_stdout: bool = False) -> None:
        self._console = console
        self._keeps_stdout = keeps_stdout
        self._text = Text()
        self._live: Live | None = None
        self._use = ExitStack()
        self._is_started = False

    def start(self) -> None:
        """Claim the terminal and start drawing."""
        self._is_started = True
        self._use.enter_context(use_terminal(TerminalUser(self._suspend, is_full_screen=False)))
        self._draw()

    def show(self, text: Text) -> None:
        """Replace the displayed lines with `text`."""
        self._text = text
        if self._live is not None:
            self._live.update(text, refresh=True)

    def stop(self) -> None:
        """Remove the lines, and show the cursor again."""
        self._is_started = False
        self._use.close()
        self._erase()

    @contextmanager
    def _suspend(self, _give_up: Callable[[], None]) -> Iterator[None]:
        self._erase()
        yield
        if self._is_started:
            self._draw()

    def _draw(self) -> None:
        # Create a new Live each time, because a restarted one would erase lines that the credential plugin printed.
        self._live = Live(
            self._text,
            console=self._console,
            auto_refresh=False,
            transient=True,
            vertical_overflow="crop",
            redirect_stdout=not self._keeps_stdout,
        )
        self._live.start(refresh=bool(self._text))

    def _erase(self) -> None:
        live = self._live
        self._live = None
        if live is not None:
            live.stop()
