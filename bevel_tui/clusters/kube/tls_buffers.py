"""Reduce the receive buffer that asyncio allocates for each TLS connection."""

from __future__ import annotations

import asyncio.sslproto

#: In bytes. A smaller buffer would make large responses use more CPU.
BUFFER_SIZE = 64 * 1024


def shrink_tls_buffers() -> None:
    """Use a buffer of `BUFFER_SIZE` instead of 256 KiB for every new TLS connection in this process.

    Every watch has its own connection, so 8 clusters need more than 200 connections, whose default buffers take about
    60 MB.
    """
    # asyncio has no option for this. If a later Python ignores the attribute, the buffers keep their default size.
    asyncio.sslproto.SSLProtocol.max_size = BUFFER_SIZE
