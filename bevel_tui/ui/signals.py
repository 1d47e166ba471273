"""Handles SIGTERM and a closed terminal, so that runs stop cleanly."""

from __future__ import annotations

import asyncio
import os
import signal
import stat
import sys
import threading
from collections.abc import Callable

from textual.message import Message


class TerminalClosed(Message):
    """Posted when terminal input ends. A terminal can close without sending a signal, for example under `sudo su`."""


def listen(leave: Callable[[], None]) -> Callable[[], None]:
    """Call `leave` once on SIGTERM or when the terminal closes, and return a function that removes the handlers.

    This does nothing on Windows or outside the main thread. Under nohup, a closed terminal is ignored.
    """
    if sys.platform == "win32" or threading.current_thread() is not threading.main_thread():
        return lambda: None
    loop = asyncio.get_running_loop()
    numbers = [n for n in (signal.SIGHUP, signal.SIGTERM) if signal.getsignal(n) == signal.SIG_DFL]

    received_signals: list[signal.Signals] = []

    def handle_signal(number: signal.Signals) -> None:
        received_signals.append(number)
        if len(received_signals) > 1:  # both the kernel and the shell may send the signal
            return
        if number == signal.SIGHUP:
            detach_from_terminal()
        leave()

    for number in numbers:
        loop.add_signal_handler(number, handle_signal, number)

    def remove_handlers() -> None:
        for number in numbers:
            loop.remove_signal_handler(number)

    return remove_handlers


def detach_from_terminal() -> None:
    """Redirect standard streams from the terminal to /dev/null, so that later reads and writes do not fail."""
    null = os.open(os.devnull, os.O_RDWR)
    for stream in (sys.__stdin__, sys.__stdout__, sys.__stderr__):
        # `isatty` cannot be used here, because it returns False for a closed terminal.
        if stream is not None and stat.S_ISCHR(os.fstat(stream.fileno()).st_mode):
            os.dup2(null, stream.fileno())
    os.close(null)
