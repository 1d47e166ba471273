"""Share one caching connection per cluster during an observation, the read-only phase of a command.

Finding the network, evaluating the rules and comparing state all read the same objects, and every request costs a round
trip. Inside `share_connections`, `connect_client` returns the same client to all of them, so each request is sent only
once. The caches are dropped at the end of the block, or as soon as the command starts making or waiting for a change
(see `end_observation`).
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable, Hashable, Iterator
from contextvars import ContextVar
from typing import TYPE_CHECKING

from bevel_tui.tasks import gather_outcomes, run_blocking, share_event_loop, stop_tasks

if TYPE_CHECKING:
    from bevel_tui.clusters.kube.caching_client import CachingClient
    from bevel_tui.clusters.kube.guarded_client import GuardedClient


class SharedConnections:
    """The clients for an observation, keyed by kubeconfig files and context."""

    def __init__(self) -> None:
        self.clients: dict[Hashable, GuardedClient] = {}
        self.has_ended = False
        #: fills the cache of each client that is used from now on, in the background
        self.read_ahead: Callable[[CachingClient], Awaitable[None]] | None = None
        #: the clients whose sockets stay open between their users, or None if each user has its own event loop
        self.kept: list[GuardedClient] | None = None
        #: when each cluster that has not responded yet was first asked, on the monotonic clock
        self.silent_since: dict[Hashable, float] = {}
        self._reads: dict[GuardedClient, asyncio.Task[None]] = {}

    def add(self, key: Hashable, client: GuardedClient) -> None:
        """Share a new client."""
        self.clients[key] = client
        self.silent_since[key] = time.monotonic()
        client.start_cache()
        if self.kept is not None:
            client.add_user()
            self.kept.append(client)

    def start_reading_ahead(self, client: GuardedClient) -> None:
        """Run `read_ahead` for a client, unless it has run before."""

        async def read(read_ahead: Callable[[CachingClient], Awaitable[None]]) -> None:
            client.add_user()
            async with client:
                await read_ahead(client)

        if self.read_ahead is not None and client not in self._reads:
            self._reads[client] = asyncio.create_task(read(self.read_ahead))

    async def stop_reading_ahead(self) -> None:
        """Cancel the reads that nobody has waited for."""
        self.read_ahead = None
        await stop_tasks(*self._reads.values())


_CURRENT: ContextVar[SharedConnections | None] = ContextVar("shared_connections", default=None)


def get_shared_connections() -> SharedConnections | None:
    """Return the current observation's connections, or None if no observation is in progress."""
    shared = _CURRENT.get()
    return None if shared is None or shared.has_ended else shared


@contextlib.contextmanager
def share_connections() -> Iterator[SharedConnections]:
    """Start an observation, or join the one in progress. In both cases, the observation ends when the block exits."""
    shared = get_shared_connections() or SharedConnections()
    token = _CURRENT.set(shared)
    try:
        yield shared
    finally:
        end_observation()
        _CURRENT.reset(token)


@contextlib.contextmanager
def keep_connections() -> Iterator[None]:
    """Like `share_connections`, for a whole command. Its calls of `run_blocking` also share their sockets."""

    async def close(clients: list[GuardedClient]) -> None:
        await shared.stop_reading_ahead()
        await gather_outcomes(client.close() for client in clients)

    with share_event_loop(), share_connections() as shared:
        shared.kept = []
        try:
            yield
        finally:
            if shared.kept:
                run_blocking(close(shared.kept))


def end_observation() -> None:
    """Drop the request caches permanently, leaving the clients open. Call this before waiting for a change."""
    shared = get_shared_connections()
    if shared is not None:
        shared.has_ended = True
        for client in shared.clients.values():
            client.drop_cache()
        shared.clients.clear()
