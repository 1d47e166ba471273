"""Suspends the screen during an interactive login, without blocking the event loop, so that runs and watches continue."""

from __future__ import annotations

import asyncio
import contextlib
import signal
import sys
from collections.abc import Callable, Iterator
from functools import partial

from textual.app import App

from bevel_tui.api.contexts import repeat_unfinished_logins
from bevel_tui.clusters.terminal import TerminalUser, use_terminal
from bevel_tui.records.errors import BevelError

_HEADING = "\nThe kubeconfig's credential plugin needs you to log in. Continue below or in your browser, or press Ctrl+C to go back.\n\n"


def suspend_for_logins(app: App[int]) -> contextlib.AbstractContextManager[object]:
    """Return a context in which an interactive login can suspend this application to use the terminal."""
    return use_terminal(TerminalUser(None if app.is_headless or app.is_web else partial(_suspend, app)))


async def log_in_again(app: App[int]) -> None:
    """Retry the unfinished logins and show the result."""
    try:
        count = await repeat_unfinished_logins()
    except BevelError as error:
        app.notify(" ".join((error.message, *error.details)), severity="error", timeout=10)
        return
    app.notify("You are logged in." if count else "There are no unfinished logins.")


@contextlib.contextmanager
def _suspend(app: App[int], give_up: Callable[[], None]) -> Iterator[None]:
    loop = asyncio.get_running_loop()
    previous_handler = signal.signal(signal.SIGINT, lambda *_: loop.call_soon_threadsafe(give_up))
    try:
        # Hold back screen updates. They are not written while suspended, so they would block.
        with app.batch_update(), app.suspend():
            sys.stderr.write(_HEADING)
            yield
            if not app.is_running:  # the application has exited and must not take over the terminal again
                raise asyncio.CancelledError
    finally:
        signal.signal(signal.SIGINT, previous_handler)
