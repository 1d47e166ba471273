"""Who uses the terminal. A login needs it, so each view that draws there says how it makes room.

The module imports nothing of the program: views above and logins below both use it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass

#: Frees the terminal for the time of a context. It gets a function that ends the login, for Ctrl+C.
MakeRoom = Callable[[Callable[[], None]], contextlib.AbstractContextManager[None]]


@dataclass(frozen=True, slots=True, eq=False)
class TerminalUser:
    """A view or a protocol that uses the terminal. Without `make_room`, no login gets it."""

    make_room: MakeRoom | None
    #: whether making room interrupts the user, so that it is only done for a login that needs a person
    is_full_screen: bool = True


def keep_terminal(_give_up: Callable[[], None]) -> contextlib.AbstractContextManager[None]:
    """The `MakeRoom` that changes nothing."""
    return contextlib.nullcontext()


_NOBODY = TerminalUser(keep_terminal, is_full_screen=False)
_users: list[TerminalUser] = []


@contextlib.contextmanager
def use_terminal(user: TerminalUser) -> Iterator[None]:
    """Announce a user of the terminal for the time of the context."""
    _users.append(user)
    try:
        yield
    finally:
        _users.remove(user)


def get_terminal_user() -> TerminalUser:
    """Return the latest user of the terminal."""
    return _users[-1] if _users else _NOBODY
