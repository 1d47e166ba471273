"""Run a command in a container and stream its input and output, like `kubectl exec`.

The WebSocket carries one channel per stream, identified by the first byte of each message [kubernetes:
staging/src/k8s.io/apimachinery/pkg/util/remotecommand/constants.go].

Only protocol v4 is offered. With v5, a translator in the API server writes the status, and reports success even if the
runtime's stream broke off, which happens on slow links [kubernetes: apiserver/pkg/util/proxy/streamtranslator.go]. v4
cannot close stdin, so commands that read input cannot rely on EOF.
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

_PROTOCOLS = ("v4.channel.k8s.io",)
_STDIN, _STDOUT, _STDERR, _ERROR = range(4)
#: maximum size in bytes of a message to the server
PIECE = 32 * 1024
#: seconds without data before the connection is considered dead; commands can run for a long time without output
SILENT = 900.0
#: how many bytes of the command's stderr are retained
_MAX_STDERR_BYTES = 4096


class CommandFailed(Exception):  # noqa: N818 - named after the event
    """The command exited with a non-zero code. The message is its stderr output."""


class ExecStream:
    """The input and output of a command that is running in a container."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        self._socket = socket
        self._stderr = b""
        #: the command's exit status, which may arrive before the last of its output
        self._status: JsonView | None = None
        self._closed = False

    async def read(self) -> bytes:
        """Return the next chunk of stdout, or b"" once the command has exited successfully.

        Raise CommandFailed if the command fails, and ApiError if the connection is lost.
        """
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
                self._stderr = (self._stderr + data)[-_MAX_STDERR_BYTES:]
            if channel == _ERROR:
                self._status = JsonView(json.loads(data))
        return b""

    async def write(self, data: bytes) -> None:
        """Write to the command's stdin. Raise ApiError if the connection is lost."""
        for start in range(0, len(data), PIECE):
            try:
                await self._socket.send_bytes(bytes((_STDIN,)) + data[start : start + PIECE])
            except ConnectionError:
                raise ApiError(0, "Unreachable", "the connection to the container was lost") from None

    def _check_exit_status(self) -> None:
        if self._status is None:
            raise ApiError(0, "Unreachable", "the connection to the container was lost")
        if self._status.text("status") != "Success":
            error_text = self._stderr.decode(errors="replace").strip()
            raise CommandFailed(error_text or self._status.text("message") or "the command failed")


@asynccontextmanager
async def run(
    client: Transport, namespace: str, pod: str, container: str, command: Sequence[str], *, stdin: bool = False
) -> AsyncIterator[ExecStream]:
    """Start a command and yield its stream, closing the connection on exit. May raise ApiError."""
    query = [("command", argument) for argument in command]
    query += [("container", container), ("stdout", "true"), ("stderr", "true")]
    query += [("stdin", "true")] if stdin else []
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}/exec"
    socket = await client.websocket(path, query=query, protocols=_PROTOCOLS)
    try:
        yield ExecStream(socket)
    finally:
        await socket.close()
