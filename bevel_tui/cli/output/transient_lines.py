"""Lines at the end of a terminal that are redrawn in place and removed afterwards. A login can suspend them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from rich.console import Console
from rich.live import Live
from rich.text import Text

from bevel_tui.clusters.terminal import TerminalUser, use_terminal


class TransientLines:
    """Call `start`, then `stop`. What the program prints meanwhile appears above; with `keeps_stdout`, only its stderr."""

    def __init__(self, console: Console, *, keeps_stdout: bool = False) -> None:
        self._console = console
        self._keeps_stdout = keeps_stdout
        self._text = Text()
        self._live: Live | None = None
        self._use = ExitStack()
        self._is_started = False

    def start(self) -> None:
        """Begin to use the terminal."""
        self._is_started = True
        self._use.enter_context(use_terminal(TerminalUser(self._suspend, is_full_screen=False)))
        self._draw()

    def show(self, text: Text) -> None:
        """Replace the lines."""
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
        # a Live that starts again would erase as many lines as it had, with the plugin's text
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
