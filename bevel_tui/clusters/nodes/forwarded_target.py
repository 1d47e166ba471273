"""Reach a node's port from this machine, for queries that must work without a gateway."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target


@asynccontextmanager
async def forward_target(
    client: ClusterClient, namespace: str, pod: str, port: int, seconds: float
) -> AsyncIterator[Target]:
    """Yield the target for a pod's port. Raises ApiError, or TimeoutError if the block takes over twice `seconds`."""
    async with asyncio.timeout(2 * seconds), client.forward_port(namespace, pod, port) as local_port:
        yield Target("localhost", local_port, "127.0.0.1", Dialer(), seconds)
