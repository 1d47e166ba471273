"""Finds out whether the terminal has a light background, without delaying the first frame.

Unless $COLORFGBG says so, a command sends the OSC 11 query before it imports Textual, and the response arrives during
the import. Whatever has been read by then goes to the terminal driver, because it may include keys that were typed
ahead. The driver also handles a response that arrives later.
"""

from __future__ import annotations

import os
import re
import select
import signal
import sys
import termios
import threading
import tty
from contextlib import suppress
from typing import Any

from bevel_tui.text.display.light_terminal import parse_colorfgbg

QUERY = b"\x1b]11;?\x07"
RESPONSE = re.compile(rb"\x1b\]11;([^\x07\x1b]*)(?:\x07|\x1b\\)")
PARTIAL_RESPONSE = re.compile(rb"\x1b\](1(1(;[rgba:/0-9a-fA-F]{0,24}\x1b?)?)?)?\Z")
#: Each channel has one to four digits [XParseColor(3)].
_COLOUR = re.compile(rb"rgba?:([0-9a-f]{1,4})/([0-9a-f]{1,4})/([0-9a-f]{1,4})", re.IGNORECASE)
#: Prefixes of $TERM for consoles that may print the query
_CONSOLES = ("linux", "vt1", "vt2", "cons", "eterm")
_CLOSE_TIMEOUT_SECONDS = 0.3


def parse_response(data: bytes) -> bool | None:
    """Return whether the response in the terminal's input names a light background, or None if there is none."""
    response = RESPONSE.search(data)
    colour = _COLOUR.match(response[1]) if response else None
    if colour is None:
        return None
    red, green, blue = (int(digits, 16) / int(b"f" * len(digits), 16) for digits in colour.groups())
    return 0.299 * red + 0.587 * green + 0.114 * blue > 0.5


class TerminalBackground:
    """What is known about the terminal's background. After `send_query`, call `hand_over` or `close`."""

    def __init__(self) -> None:
        self._is_light = parse_colorfgbg(os.environ.get("COLORFGBG", ""))
        self._input = b""
        #: The terminal's original attributes, while they are changed
        self._attributes: list[Any] | None = None

    def send_query(self) -> None:
        """Query the terminal if necessary, with echo turned off so that its response is not displayed."""
        if self._is_light is not None or os.environ.get("NO_COLOR") or os.environ.get("TERM", "").startswith(_CONSOLES):
            return
        with suppress(OSError, termios.error):
            self._attributes = termios.tcgetattr(sys.stdin)
            self._restore_on_sigterm()
            silent = termios.tcgetattr(sys.stdin)
            silent[tty.LFLAG] &= ~(termios.ECHO | termios.ICANON)
            termios.tcsetattr(sys.stdin, termios.TCSANOW, silent)
            os.write(sys.stdout.fileno(), QUERY)

    def _restore_on_sigterm(self) -> None:
        is_main_thread = threading.current_thread() is threading.main_thread()
        if is_main_thread and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
            signal.signal(signal.SIGTERM, self._terminate)

    def _terminate(self, number: int, _frame: object) -> None:
        self.close()
        signal.raise_signal(number)

    def is_light(self) -> bool:
        """Return whether the background is known to be light by now."""
        with suppress(OSError):
            if self._attributes is not None and select.select([sys.stdin], [], [], 0)[0]:
                self._input += os.read(sys.stdin.fileno(), 4096)
                self._is_light = parse_response(self._input)
        return bool(self._is_light)

    def hand_over(self) -> tuple[bytes, list[Any] | None]:
        """Return the input that was read and the terminal attributes to restore, which the caller now owns."""
        if signal.getsignal(signal.SIGTERM) == self._terminate:  # the app only replaces the default handler
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
        state = self._input, self._attributes
        self._input = b""
        self._attributes = None
        return state

    def close(self) -> None:
        """Restore the terminal if no screen has opened, and discard the response so that the shell does not get it."""
        _, attributes = self.hand_over()
        if attributes is not None:
            with suppress(OSError, termios.error):
                if self._is_light is None:  # the response may still be on its way
                    select.select([sys.stdin], [], [], _CLOSE_TIMEOUT_SECONDS)
                termios.tcsetattr(sys.stdin, termios.TCSAFLUSH, attributes)
