"""What Ctrl+C and SIGTERM do to a command without a screen."""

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
    """Stop the run after Ctrl+C, SIGTERM, or when the terminal closes. A second Ctrl+C quits at once.

    The kernel and the shell may both report a closed terminal; this counts once. Under nohup it is ignored.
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
