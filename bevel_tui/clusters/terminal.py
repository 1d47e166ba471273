"""Lets an interactive login suspend whichever view is drawing on the terminal.

The module imports nothing from bevel-tui, because both views and logins use it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass

#: Frees the terminal during a `with` block. Its argument cancels the login, for Ctrl+C.
Suspend = Callable[[Callable[[], None]], contextlib.AbstractContextManager[None]]


@dataclass(frozen=True, slots=True, eq=False)
class TerminalUser:
    """A view or a protocol that uses the terminal. Without `suspend`, no login gets it."""

    suspend: Suspend | None
    #: whether suspending interrupts the user, so that it is only done for a login that needs a person
    is_full_screen: bool = True


def keep_terminal(_give_up: Callable[[], None]) -> contextlib.AbstractContextManager[None]:
    """The `Suspend` that changes nothing."""
    return contextlib.nullcontext()


_NOBODY = TerminalUser(keep_terminal, is_full_screen=False)
_users: list[TerminalUser] = []


@contextlib.contextmanager
def use_terminal(user: TerminalUser) -> Iterator[None]:
    """Register a user of the terminal during the block."""
    _users.append(user)
    try:
        yield
    finally:
        _users.remove(user)


def get_terminal_user() -> TerminalUser:
    """Return the latest user of the terminal."""
    return _users[-1] if _users else _NOBODY
