"""Share one caching connection per cluster during an observation, the read-only phase of a command.

Finding the network, evaluating the rules and comparing state all read the same objects, and every request costs a round
trip. Inside `share_connections`, `connect_client` returns the same client to all of them, so each request is sent only
once. The caches are dropped at the end of the block, or as soon as the command starts making or waiting for a change
(see `end_observation`).
"""

from __future__ import annotations

import contextlib
from collections.abc import Hashable, Iterator
from contextvars import ContextVar
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.kube.guarded_client import GuardedClient


class SharedConnections:
    """The clients for an observation, keyed by kubeconfig files and context."""

    def __init__(self) -> None:
        self.clients: dict[Hashable, GuardedClient] = {}
        self.has_ended = False


_CURRENT: ContextVar[SharedConnections | None] = ContextVar("shared_connections", default=None)


def get_shared_connections() -> SharedConnections | None:
    """Return the current observation's connections, or None if no observation is in progress."""
    shared = _CURRENT.get()
    return None if shared is None or shared.has_ended else shared


@contextlib.contextmanager
def share_connections() -> Iterator[None]:
    """Start an observation, or join the one in progress. In both cases, the observation ends when the block exits."""
    token = _CURRENT.set(get_shared_connections() or SharedConnections())
    try:
        yield
    finally:
        end_observation()
        _CURRENT.reset(token)


def end_observation() -> None:
    """Drop the request caches permanently, leaving the clients open. Call this before waiting for a change."""
    shared = get_shared_connections()
    if shared is not None:
        shared.has_ended = True
        for client in shared.clients.values():
            client.drop_cache()
        shared.clients.clear()
