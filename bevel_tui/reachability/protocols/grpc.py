"""The gRPC health check (grpc.health.v1.Health/Check) over an open connection.

Fabric's peers support it. Orderers of the versions that Bevel has images for (2.2 and 2.5) do not. The library `h2`
handles HTTP/2 and is imported on demand. This module adds
gRPC's five-byte frame and reads one number. A gRPC client library would open its own connection, without the Dialer
and the verified handshake.
"""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass
from typing import Literal

from bevel_tui.protobuf import read_number
from bevel_tui.reachability.protocols.streams import ProbeError, Streams, Target

PATH = "/grpc.health.v1.Health/Check"
#: health.proto's ServingStatus
_STATUS: dict[int, Literal["unknown", "serving", "not serving", "service unknown"]] = {
    0: "unknown",
    1: "serving",
    2: "not serving",
    3: "service unknown",
}
#: gRPC status codes of servers without the service, or with required authentication
_SILENT = {"12": "not implemented", "7": "not permitted", "16": "not authenticated"}


@dataclass(frozen=True, slots=True)
class Health:
    """A component's answer. `serving` is None if it does not report its health; `words` is the answer as text."""

    serving: bool | None
    words: str


async def health(streams: Streams, target: Target, phases: dict[str, float]) -> Health:
    """Send the request and set ``phases["first-byte"]``.

    Raises ProbeError: `timeout`, `closed` (before any HTTP/2 data) or `answer` (no HTTP/2 or no gRPC). If the server
    closes the connection later, for example because it requires a client certificate, its health is unknown.
    """
    from h2.exceptions import ProtocolError

    started = time.perf_counter()
    call = _Call(target)
    try:
        async with asyncio.timeout(target.timeout):
            return await _call_health(call, streams, phases, started)
    except TimeoutError as error:
        problem = f"no HTTP/2 response within {target.timeout:g} s"
        if call.greeted:
            problem = f"the component supports HTTP/2, but did not respond to a call within {target.timeout:g} s"
        raise ProbeError("timeout", problem, evidence=target.route, phases=phases) from error
    except ProtocolError as error:
        evidence = (*target.route, f"first bytes: {call.first[:40]!r}")
        raise ProbeError("answer", "the server does not support HTTP/2", evidence=evidence, phases=phases) from error


async def _call_health(call: _Call, streams: Streams, phases: dict[str, float], started: float) -> Health:
    reader, writer = streams
    writer.write(call.begin())
    while not call.ended:
        data = await reader.read(16384)
        phases.setdefault("first-byte", time.perf_counter() - started)
        if not data:
            if not call.greeted:
                raise ProbeError("closed", "the component closed the connection after the handshake", phases=phases)
            return Health(None, "the connection was closed")
        writer.write(call.take(data))
    return call.answer(phases)


class _Call:
    """The client's side of one call, without a socket."""

    def __init__(self, target: Target) -> None:
        from h2.config import H2Configuration
        from h2.connection import H2Connection

        self._target = target
        self._connection = H2Connection(H2Configuration(client_side=True, header_encoding="utf-8"))
        self._headers: dict[str, str] = {}
        self._body = bytearray()
        self.first = b""
        #: the server has sent SETTINGS, so it speaks HTTP/2
        self.greeted = False
        self.ended = False

    def begin(self) -> bytes:
        """The preface, and the call with an empty HealthCheckRequest, which is about the whole server."""
        host = self._target.host if self._target.port == 443 else f"{self._target.host}:{self._target.port}"
        self._connection.initiate_connection()
        self._connection.send_headers(
            1,
            [
                (":method", "POST"),
                (":scheme", "https"),
                (":path", PATH),
                (":authority", host),
                ("te", "trailers"),
                ("content-type", "application/grpc"),
                ("user-agent", "bevel-tui"),
            ],
        )
        self._connection.send_data(1, bytes(5), end_stream=True)
        return self._connection.data_to_send()

    def take(self, data: bytes) -> bytes:
        """Process received data and return the data to send. Raises h2's ProtocolError."""
        from h2 import events
        from h2.exceptions import ProtocolError

        self.first = self.first if self.greeted else (self.first + data)[:40]
        # a server's first frame is SETTINGS, with its type in the fourth byte (RFC 9113 3.4); h2 would wait for the
        # whole frame first
        if not self.greeted and len(self.first) > 3 and self.first[3] != 4:
            raise ProtocolError("the first frame is not SETTINGS")
        for event in self._connection.receive_data(data):
            match event:
                case events.RemoteSettingsChanged():
                    self.greeted = True
                case events.ResponseReceived() | events.TrailersReceived():
                    self._headers.update({str(name): str(value) for name, value in event.headers or ()})
                case events.DataReceived():
                    self._body += event.data or b""
                    self._connection.acknowledge_received_data(event.flow_controlled_length or 0, 1)
                case events.StreamEnded() | events.StreamReset() | events.ConnectionTerminated():
                    self.ended = True
        return self._connection.data_to_send()

    def answer(self, phases: dict[str, float]) -> Health:
        """The result of the call. Raises ProbeError."""
        code = self._headers.get("grpc-status")
        if code == "0":
            status = _STATUS.get(read_number(bytes(self._body[5:]), 1), "unknown")
            return Health(status == "serving", status)
        if code in _SILENT:
            return Health(None, _SILENT[code])
        problem = self._headers.get("grpc-message") or (f"gRPC status {code}" if code else "no gRPC response")
        evidence = (*self._target.route, f"HTTP {self._headers.get(':status', 'none')}, grpc-status {code or 'none'}")
        raise ProbeError("answer", f"the health call failed: {problem}", evidence=evidence, phases=phases)
