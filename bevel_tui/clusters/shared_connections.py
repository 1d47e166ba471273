"""One connection per cluster while a command observes, each with its own request cache.

The search for a network, the rules and the comparison all read the same objects, and every request costs a round trip. Inside
`share_connections`, `connect_client` gives them the same client, which sends each request once. The caches end with the observation:
at the end of the block, or as soon as the command starts to change something or to wait for a change (`end_observation`).
"""

from __future__ import annotations

import contextlib
from collections.abc import Hashable, Iterator
from contextvars import ContextVar
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.kube.guarded_client import GuardedClient


class SharedConnections:
    """The clients of one observation, by kubeconfig files and context."""

    def __init__(self) -> None:
        self.clients: dict[Hashable, GuardedClient] = {}
        self.has_ended = False


_CURRENT: ContextVar[SharedConnections | None] = ContextVar("shared_connections", default=None)


def get_shared_connections() -> SharedConnections | None:
    """Return the connections of the current observation, or None outside of one."""
    shared = _CURRENT.get()
    return None if shared is None or shared.has_ended else shared


@contextlib.contextmanager
def share_connections() -> Iterator[None]:
    """Start an observation, or continue the one that the command has started. Either way, it ends with the block."""
    token = _CURRENT.set(get_shared_connections() or SharedConnections())
    try:
        yield
    finally:
        end_observation()
        _CURRENT.reset(token)


def end_observation() -> None:
    """Drop the caches for good. Call this before waiting for a change. The clients stay open for those who use them."""
    shared = get_shared_connections()
    if shared is not None:
        shared.has_ended = True
        for client in shared.clients.values():
            client.drop_cache()
        shared.clients.clear()
