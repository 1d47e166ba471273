"""Suspends the screen during an interactive login. Runs and watches continue, so this must not block the event loop."""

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

_HEADING = "\nThe kubeconfig's credential plugin needs you to log in. Look below, or in your browser. Ctrl+C returns to bevel-tui.\n\n"


def offer_room(app: App[int]) -> contextlib.AbstractContextManager[object]:
    """While the context is open, logins can ask this application for the terminal."""
    return use_terminal(TerminalUser(None if app.is_headless or app.is_web else partial(_suspend, app)))


async def log_in_again(app: App[int]) -> None:
    """Begin the unfinished logins again, and tell the result."""
    try:
        count = await repeat_unfinished_logins()
    except BevelError as error:
        app.notify(" ".join((error.message, *error.details)), severity="error", timeout=10)
        return
    app.notify("You are logged in." if count else "No login is unfinished.")


@contextlib.contextmanager
def _suspend(app: App[int], give_up: Callable[[], None]) -> Iterator[None]:
    loop = asyncio.get_running_loop()
    former_handler = signal.signal(signal.SIGINT, lambda *_: loop.call_soon_threadsafe(give_up))
    try:
        # A suspended application would block on its next updates, because nothing writes them.
        with app.batch_update(), app.suspend():
            sys.stderr.write(_HEADING)
            yield
            if not app.is_running:  # it has ended meanwhile, and must not take the terminal again
                raise asyncio.CancelledError
    finally:
        signal.signal(signal.SIGINT, former_handler)
