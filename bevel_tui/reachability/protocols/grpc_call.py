"""gRPC calls with one request and one response, over a connection that the Dialer has opened and that is verified.

Messages are bytes: the caller encodes them. The library `h2` handles HTTP/2. A gRPC library would open its own
connection, without the Dialer and the verified handshake.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import ssl
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import TYPE_CHECKING
from urllib.parse import unquote

from bevel_tui.reachability.protocols import tls
from bevel_tui.reachability.protocols.streams import ProbeError, Streams, Target, secured

if TYPE_CHECKING:
    from h2.connection import H2Connection


class Status(IntEnum):
    """The status codes of gRPC that callers tell apart."""

    UNKNOWN = 2
    DEADLINE_EXCEEDED = 4
    PERMISSION_DENIED = 7
    FAILED_PRECONDITION = 9
    ABORTED = 10
    UNIMPLEMENTED = 12
    UNAVAILABLE = 14


class GrpcError(Exception):
    """A server's refusal of a call. `details` is a message google.rpc.Status, or empty."""

    def __init__(self, status: int, message: str, details: bytes = b"") -> None:
        super().__init__(message)
        self.status = status
        self.message = message
        self.details = details


def frame_message(message: bytes) -> bytes:
    """A message with gRPC's five bytes: not compressed, and its length."""
    return b"\0" + len(message).to_bytes(4, "big") + message


def send_within_window(connection: H2Connection, stream: int, data: bytes) -> bytes:
    """Send as much of `data` as the other side's flow control allows, and return the rest."""
    while size := min(len(data), connection.local_flow_control_window(stream), connection.max_outbound_frame_size):
        connection.send_data(stream, data[:size])
        data = data[size:]
    return data


@dataclass(slots=True)
class GrpcResponse:
    """What a server has sent for one call. `headers` includes the trailers."""

    headers: dict[str, str] = field(default_factory=dict)
    body: bytearray = field(default_factory=bytearray)
    has_ended: bool = False

    @property
    def message(self) -> bytes:
        """The body without gRPC's five bytes."""
        return bytes(self.body[5:])

    def read_result(self, unanswered: GrpcError) -> bytes | GrpcError:
        """The message or the server's refusal. `unanswered` if the server has sent no status."""
        status = self.headers.get("grpc-status", "")
        if status == "0":
            return self.message
        if not status.isdecimal():
            return unanswered
        details = base64.b64decode(self.headers.get("grpc-status-details-bin", "") + "==")  # sent without padding
        return GrpcError(int(status), unquote(self.headers.get("grpc-message", "")), details)


class GrpcConnection:
    """An open connection, for one caller at a time."""

    def __init__(self, streams: Streams, authority: str) -> None:
        from h2.config import H2Configuration
        from h2.connection import H2Connection

        self._reader, self._writer = streams
        self._authority = authority
        self._connection = H2Connection(H2Configuration(client_side=True, header_encoding="utf-8"))
        self._connection.initiate_connection()
        #: the start of what the server has sent, as evidence if it is not HTTP/2
        self.first_bytes = b""
        #: `time.perf_counter()` when the server first sent data or closed the connection
        self.first_read_at: float | None = None
        self.speaks_http2 = False

    async def call(self, path: str, request: bytes, seconds: float) -> bytes:
        """The response to a request. Raises GrpcError, also if the time passes or the connection is lost."""
        (result,) = await self.call_all(path, [request], seconds)
        if isinstance(result, GrpcError):
            raise result
        return result

    async def call_all(self, path: str, requests: Sequence[bytes], seconds: float) -> list[bytes | GrpcError]:
        """Send several requests at the same time, and return the response or the error of each."""
        from h2.exceptions import H2Error

        responses = [GrpcResponse() for _ in requests]
        unanswered = GrpcError(Status.UNAVAILABLE, "the connection was lost")
        try:
            async with asyncio.timeout(seconds):
                await self._transfer(path, requests, responses)
        except TimeoutError:
            unanswered = GrpcError(Status.DEADLINE_EXCEEDED, f"no response within {seconds:g} s")
        except (H2Error, OSError):
            pass
        return [response.read_result(unanswered) for response in responses]

    async def exchange(self, path: str, request: bytes) -> GrpcResponse:
        """Send a request and return the response with any status, or a part of it if the server closes the connection.

        The caller limits the time. Raises h2's errors and OSError.
        """
        response = GrpcResponse()
        await self._transfer(path, [request], [response])
        return response

    async def _transfer(self, path: str, requests: Sequence[bytes], responses: Sequence[GrpcResponse]) -> None:
        headers = {":method": "POST", ":scheme": "https", ":path": path, ":authority": self._authority}
        headers |= {"te": "trailers", "content-type": "application/grpc", "user-agent": "bevel-tui"}
        by_stream = {}
        unsent = {}
        for request, response in zip(requests, responses, strict=True):
            stream = self._connection.get_next_available_stream_id()
            self._connection.send_headers(stream, list(headers.items()))
            by_stream[stream] = response
            unsent[stream] = frame_message(request)
        while not all(response.has_ended for response in responses):
            for stream, data in unsent.items():
                if data and not by_stream[stream].has_ended:
                    unsent[stream] = send_within_window(self._connection, stream, data)
                    if not unsent[stream]:
                        self._connection.end_stream(stream)
            self._writer.write(self._connection.data_to_send())
            data = await self._reader.read(65536)
            self.first_read_at = self.first_read_at or time.perf_counter()
            if not data:
                break
            self._receive(data, by_stream)

    def _receive(self, data: bytes, by_stream: Mapping[int, GrpcResponse]) -> None:
        from h2 import events
        from h2.exceptions import ProtocolError

        if not self.speaks_http2:
            self.first_bytes = (self.first_bytes + data)[:40]
            # A server's first frame is SETTINGS, with its type in the fourth byte (RFC 9113 3.4). h2 would first wait
            # for the whole frame.
            if len(self.first_bytes) > 3 and self.first_bytes[3] != 4:
                raise ProtocolError("the first frame is not SETTINGS")
        for event in self._connection.receive_data(data):
            if isinstance(event, events.RemoteSettingsChanged):
                self.speaks_http2 = True
            if isinstance(event, events.ConnectionTerminated):
                for unfinished in by_stream.values():
                    unfinished.has_ended = True
            stream = getattr(event, "stream_id", 0)
            if stream in by_stream:
                self._add_event(by_stream[stream], event, stream)

    def _add_event(self, response: GrpcResponse, event: object, stream: int) -> None:
        from h2 import events

        match event:
            case events.ResponseReceived() | events.TrailersReceived():
                response.headers |= {str(name): str(value) for name, value in event.headers or ()}
            case events.DataReceived():
                response.body += event.data or b""
                self._connection.acknowledge_received_data(event.flow_controlled_length or 0, stream)
            case events.StreamEnded() | events.StreamReset():
                response.has_ended = True


@contextlib.asynccontextmanager
async def connect_grpc(target: Target, pem: str) -> AsyncIterator[GrpcConnection]:
    """Connect to a server whose certificate the CA in `pem` has issued for `target.host`. Raises ProbeError."""
    phases: dict[str, float] = {}
    async with contextlib.AsyncExitStack() as stack:
        try:
            streams = await stack.enter_async_context(
                secured(target, tls.context(tls.Trust(pem), ("h2",)), phases, sni=target.host)
            )
        except ssl.SSLCertVerificationError as error:
            raise ProbeError("other-ca", f"the certificate was refused: {error.verify_message}") from None
        yield GrpcConnection(streams, f"{target.host}:{target.port}")
