"""Handle Ctrl+C and SIGTERM in commands that do not use the full-screen interface."""

from __future__ import annotations

import asyncio
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation


@contextmanager
def cancel_on_signals() -> Iterator[Cancellation]:
    """Cancel the run on Ctrl+C, on SIGTERM, or when the terminal closes. A second Ctrl+C quits immediately.

    When a terminal closes, both the kernel and the shell may send SIGHUP, so SIGHUP never counts as a second request.
    Under nohup, SIGHUP is ignored.
    """
    from bevel_tui.clusters.stop_pause_retry import Cancellation

    cancel = Cancellation()
    loop = asyncio.get_running_loop()
    signals = [signal.SIGINT, signal.SIGTERM]
    for number in signals:
        loop.add_signal_handler(number, cancel.request)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        loop.add_signal_handler(signal.SIGHUP, lambda: cancel.stage or cancel.request())
        signals.append(signal.SIGHUP)
    try:
        yield cancel
    finally:
        for number in signals:
            loop.remove_signal_handler(number)
