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
    """The input has ended. A terminal can close without a signal, for example below `sudo su`."""


def listen(leave: Callable[[], None]) -> Callable[[], None]:
    """Call `leave` once when the terminal closes or SIGTERM arrives. The returned function ends that. Does nothing on
    Windows, outside the main thread, and for a closed terminal under nohup.
    """
    if sys.platform == "win32" or threading.current_thread() is not threading.main_thread():
        return lambda: None
    loop = asyncio.get_running_loop()
    numbers = [n for n in (signal.SIGHUP, signal.SIGTERM) if signal.getsignal(n) == signal.SIG_DFL]

    received_signals: list[signal.Signals] = []

    def heard(number: signal.Signals) -> None:
        received_signals.append(number)
        if len(received_signals) > 1:  # both the kernel and the shell send the signal
            return
        if number == signal.SIGHUP:
            forget_terminal()
        leave()

    for number in numbers:
        loop.add_signal_handler(number, heard, number)

    def end() -> None:
        for number in numbers:
            loop.remove_signal_handler(number)

    return end


def forget_terminal() -> None:
    """Replace the terminal, so that code that still reads or writes gets no error."""
    null = os.open(os.devnull, os.O_RDWR)
    for stream in (sys.__stdin__, sys.__stdout__, sys.__stderr__):
        # `isatty` is false for a terminal that has been closed
        if stream is not None and stat.S_ISCHR(os.fstat(stream.fileno()).st_mode):
            os.dup2(null, stream.fileno())
    os.close(null)
