"""Makes a pod's port reachable on loopback through the API server, as `kubectl port-forward` does.

Each connection gets a WebSocket. The first byte of a message names its channel, and each channel begins with the port's number
[kubernetes: staging/src/k8s.io/kubelet/pkg/cri/streaming/portforward/websocket.go].
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from typing import TYPE_CHECKING

from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.kube.transport import Transport
from bevel_tui.tasks import gather_outcomes, run_tasks, stop_tasks

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse, web

PROTOCOLS = ("v4.channel.k8s.io",)
DATA = b"\0"
ERROR = b"\1"


@contextlib.asynccontextmanager
async def forward_port(client: Transport, namespace: str, pod: str, port: int) -> AsyncIterator[int]:
    """Yield a port on 127.0.0.1 that leads to the pod's port. Raises ApiError if the cluster refuses."""
    # opened at once, so that a refusal reaches the caller
    unused_sockets = [await _open_socket(client, namespace, pod, port)]
    connections: list[asyncio.Task[None]] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(ApiError):
            socket = unused_sockets.pop() if unused_sockets else await _open_socket(client, namespace, pod, port)
            await relay(socket, reader, writer, skipped=1)

    server = await asyncio.start_server(
        lambda *streams: connections.append(asyncio.create_task(serve(*streams))), "127.0.0.1", 0
    )
    try:
        yield server.sockets[0].getsockname()[1]
    finally:
        server.close()
        await stop_tasks(*connections)
        await gather_outcomes(socket.close() for socket in unused_sockets)


async def _open_socket(client: Transport, namespace: str, pod: str, port: int) -> ClientWebSocketResponse:
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/portforward"
    return await client.websocket(path, query=[("ports", str(port))], protocols=PROTOCOLS)


async def relay(
    socket: ClientWebSocketResponse | web.WebSocketResponse,
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    *,
    skipped: int = 0,
) -> None:
    """Copy between a WebSocket and a connection until one of them ends. The first `skipped` data messages are not copied."""

    async def send() -> None:
        while data := await reader.read(32 * 1024):
            await socket.send_bytes(DATA + data)

    async def receive() -> None:
        count = 0
        while isinstance(data := (await socket.receive()).data, bytes):
            if data[:1] == DATA:
                count += 1
                if count > skipped:
                    writer.write(data[1:])
                    await writer.drain()
            elif len(data) > 3:  # more than the port's number: the pod cannot be reached
                return

    try:
        async with run_tasks(send(), receive()) as directions:
            await asyncio.wait(directions, return_when=asyncio.FIRST_COMPLETED)
    finally:
        await socket.close()
