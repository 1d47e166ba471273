"""Runs a command in a container and streams its input and output, as `kubectl exec` does.

The WebSocket carries one channel per stream: the first byte of each message names it [kubernetes:
staging/src/k8s.io/apimachinery/pkg/util/remotecommand/constants.go]. Protocol v5, which ends the input, needs Kubernetes
1.30: commands that read must know by themselves how much comes.
"""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.kube.transport import Transport
from bevel_tui.records.objects import JsonView

if TYPE_CHECKING:
    import aiohttp

_PROTOCOLS = ("v5.channel.k8s.io", "v4.channel.k8s.io")
_STDIN, _STDOUT, _STDERR, _ERROR = range(4)
#: bytes of one message to the server
PIECE = 32 * 1024
#: seconds without a byte after which the connection counts as dead; a command may work for a while before it says more
SILENT = 900.0
#: bytes of its complaints that are kept
_WORDS = 4096


class CommandFailed(Exception):  # noqa: N818 - what happened, in the words of the vocabulary
    """The command ended with another exit code than 0; what it wrote to stderr is the message."""


class ExecStream:
    """A command that runs in a container."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        self._socket = socket
        self._complaints = b""
        #: how the command ended; output that was on its way may still follow
        self._status: JsonView | None = None
        self._closed = False

    async def read(self) -> bytes:
        """The next piece of its output; empty once it has ended with exit code 0. Raises CommandFailed and ApiError."""
        import aiohttp

        while not self._closed:
            try:
                message = await self._socket.receive(timeout=SILENT)
            except TimeoutError:
                raise ApiError(0, "Unreachable", f"no data for {SILENT:.0f} s") from None
            if message.type is not aiohttp.WSMsgType.BINARY:
                self._closed = True
                self._check_exit_status()
                break
            channel = message.data[0]
            data = message.data[1:]
            if channel == _STDOUT and data:
                return bytes(data)
            if channel == _STDERR:
                self._complaints = (self._complaints + data)[-_WORDS:]
            if channel == _ERROR:
                self._status = JsonView(json.loads(data))
        return b""

    async def write(self, data: bytes) -> None:
        """Send input. Raises ApiError."""
        for start in range(0, len(data), PIECE):
            try:
                await self._socket.send_bytes(bytes((_STDIN,)) + data[start : start + PIECE])
            except ConnectionError:
                raise ApiError(0, "Unreachable", "the connection to the container was lost") from None

    def _check_exit_status(self) -> None:
        if self._status is None:
            raise ApiError(0, "Unreachable", "the connection to the container was lost")
        if self._status.text("status") != "Success":
            error_text = self._complaints.decode(errors="replace").strip()
            raise CommandFailed(error_text or self._status.text("message") or "it failed")


@asynccontextmanager
async def run(
    client: Transport, namespace: str, pod: str, container: str, command: Sequence[str], *, stdin: bool = False
) -> AsyncIterator[ExecStream]:
    """Start a command; it is cut off with the context. Raises ApiError."""
    query = [("command", argument) for argument in command]
    query += [("container", container), ("stdout", "true"), ("stderr", "true")]
    query += [("stdin", "true")] if stdin else []
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/exec"
    socket = await client.websocket(path, query=query, protocols=_PROTOCOLS)
    try:
        yield ExecStream(socket)
    finally:
        await socket.close()
