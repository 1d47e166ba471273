"""All code that uses private names of Textual, each part with its reason. Textual has no public means for these.

`tests/ui/test_textual_internals.py` fails if a release of Textual changes one of them, or if another module overrides one.
"""

from __future__ import annotations

import os
import re
import select
import sys
from codecs import getincrementaldecoder
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, TextIO, cast

from textual._xterm_parser import XTermParser
from textual.app import App
from textual.css.query import NoMatches
from textual.drivers.linux_driver import LinuxDriver
from textual.geometry import Size
from textual.message import Message
from textual.screen import Screen
from textual.widget import MountError
from textual.worker import WorkerFailed

from bevel_tui.bug_reports import BugReport, report_bug
from bevel_tui.debug_log import redirect_debug_log
from bevel_tui.ui.signals import TerminalClosed, forget_terminal

#: a mouse report in the X10 form, which terminals send after a reattach. Its three bytes could pass for keys
_OLD_MOUSE_REPORT = re.compile(rb"\x1b\[M...", re.DOTALL)
_BEGINNING_OF_REPORT = re.compile(rb"(\x1b\[(M.{0,2})?)?\Z", re.DOTALL)


class GuardedApp(App[int]):
    """An application whose crashes are real, and show no secrets."""

    _bug_report: BugReport | None = None

    async def run_async(self, **options: Any) -> int | None:
        """Run with the debug log in a file. After a crash, say where the traceback is."""
        with redirect_debug_log():
            code = await super().run_async(**options)
        if self._bug_report is not None:
            sys.stderr.write(f"error: {self._bug_report}\n")
        return code

    def _handle_exception(self, error: Exception) -> None:
        """A callback that was due when the application began to exit may find its widgets gone. That is no crash."""
        cause = error.error if isinstance(error, WorkerFailed) else error
        if not (self._exit and isinstance(cause, MountError | NoMatches)):
            super()._handle_exception(error)

    def _fatal_error(self) -> None:
        """End with a bug report. Textual's own traceback shows local variables, which may hold a passphrase."""
        error = self._exception
        if error is not None and self._bug_report is None:
            self._bug_report = report_bug(error.error if isinstance(error, WorkerFailed) else error)
        self.panic()


class SteadyScreen(Screen[None]):
    """A screen that is laid out once before its first frame."""

    def _screen_resized(self, size: Size) -> None:
        """Ignore a resize to the size that the screen already has. Textual sends one after the first layout."""
        if size != self._compositor.size:
            super()._screen_resized(size)


class InputReader:
    """Turns the bytes of a terminal into events, and drops what it does not understand."""

    def __init__(self) -> None:
        self._parser = XTermParser()
        self._decoder = getincrementaldecoder("utf-8")("ignore")
        self._unfinished = b""
        self.has_old_mouse = False

    def read(self, data: bytes) -> Iterable[Message]:
        """The events of these bytes. No bytes mean a pause, after which a single Escape counts as a key."""
        data, count = _OLD_MOUSE_REPORT.subn(b"", self._unfinished + data if data else b"")
        self.has_old_mouse = count > 0
        end = cast("re.Match[bytes]", _BEGINNING_OF_REPORT.search(data)).start()
        text = self._decoder.decode(data[:end])
        self._unfinished = data[end:]
        try:
            return [*(self._parser.feed(text) if text else ()), *self._parser.tick()]
        except (ValueError, ArithmeticError, LookupError):  # such as a key code beyond Unicode
            self._parser = XTermParser()
            return ()


class _LossyOutput:
    """Drops what a closed terminal refuses."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.fileno = stream.fileno

    def write(self, text: str) -> None:
        with suppress(OSError):
            self._stream.write(text)

    def flush(self) -> None:
        with suppress(OSError):
            self._stream.flush()


class TerminalDriver(LinuxDriver):
    """The driver for terminals that send unexpected bytes or disappear. It posts `TerminalClosed` when the input ends.

    Textual's own ends the application at a byte that is not UTF-8, reads a closed terminal for ever, and blocks after a failed write.
    """

    def start_application_mode(self) -> None:
        """Take over the terminal."""
        if not isinstance(self._file, _LossyOutput):
            self._file = cast("TextIO", _LossyOutput(cast("TextIO", self._file)))  # type: ignore[assignment]
        super().start_application_mode()  # type: ignore[no-untyped-call]

    def run_input_thread(self) -> None:
        """Pass on events until the application or the terminal ends."""
        reader = InputReader()
        while not self.exit_event.is_set():
            data = self._read_bytes()
            if data is None:
                forget_terminal()
                self.send_message(TerminalClosed())
                return
            for event in reader.read(data):
                self.process_message(event)
            if reader.has_old_mouse:  # the terminal has forgotten which reports we asked for
                self._enable_mouse_support()

    def _read_bytes(self) -> bytes | None:
        """What arrives within a tenth of a second. None if the input has ended."""
        try:
            return (os.read(self.fileno, 4096) or None) if select.select([self.fileno], [], [], 0.1)[0] else b""
        except BlockingIOError:
            return b""
        except OSError:
            return None
