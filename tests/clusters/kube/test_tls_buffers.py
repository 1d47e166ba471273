"""The smaller buffers of TLS connections."""

from __future__ import annotations

import asyncio
import asyncio.sslproto
import ssl
import tracemalloc

import pytest
import trustme

from bevel_tui.clusters.kube.tls_buffers import BUFFER_SIZE, shrink_tls_buffers


async def test_small_tls_buffers_save_memory_and_lose_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    """This fails if a version of Python ignores the attribute that `shrink_tls_buffers` sets."""
    monkeypatch.setattr(asyncio.sslproto.SSLProtocol, "max_size", 256 * 1024)  # the default, restored after the test
    shrink_tls_buffers()
    authority = trustme.CA()
    server_context, client_context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    authority.issue_cert("127.0.0.1").configure_cert(server_context)
    authority.configure_trust(client_context)
    response = bytes(range(256)) * 8192

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readline()
        writer.write(response)
        await writer.drain()
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1", ssl=server_context) as server:
        tracemalloc.start()
        try:
            reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname(), ssl=client_context)
            largest_block = max(trace.size for trace in tracemalloc.take_snapshot().traces)
        finally:
            tracemalloc.stop()
        writer.write(b"request\n")
        assert await reader.read() == response
        writer.close()
    assert largest_block < 2 * BUFFER_SIZE
