"""Implements the protocols that simulated components speak: HTTP, JSON-RPC, WebSocket, gRPC, or no response at all.

This module also extracts the server name from a TLS ClientHello.
"""

from __future__ import annotations

import asyncio
import base64
import hmac
import socket
import ssl
from collections.abc import Callable
from functools import partial
from typing import cast
from urllib.parse import quote, unquote

from aiohttp import WSMsgType, web
from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.exceptions import ProtocolError

from bevel_tui.platforms.common.shared_chart_values import PROXY_PLACEHOLDER
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status, frame_message, send_within_window
from bevel_tui.records.objects import Object
from bevel_tui.sandbox.workloads.shared_state import Component, SimulatedHttpResponse, World

#: the gRPC health check method, and its response with status (field 1) set to SERVING
HEALTH = "/grpc.health.v1.Health/Check"
SERVING = b"\x08\x01"
_IDLE_SECONDS = 60.0
#: the part of the token proxy's script that reads a password
_PASSWORD_CODE = "function listTokens("  # noqa: S105 - source code
#: the body of the token proxy's 401
TOKEN_REFUSAL = (
    "This node requires a valid token. Its operator gets the token with `bevel-tui connect`.\n"  # noqa: S105 - a message
    "Send it as the password in the URL (https://x:TOKEN@HOST or wss://x:TOKEN@HOST), "
    "or in the header `Authorization: Bearer TOKEN`.\n"
)


async def serve_component_request(
    world: World, component: Component, request: web.BaseRequest, route_timeout: float | None = None
) -> web.StreamResponse:
    """Return a component's response to an HTTP request, or Envoy's 504 if it takes longer than `route_timeout` seconds."""
    cors = {} if component.serves.token is None else {"Access-Control-Allow-Origin": "*"}
    if cors and request.method == "OPTIONS" and "Access-Control-Request-Method" in request.headers:
        return web.Response(
            status=204, headers={**cors, "Access-Control-Allow-Headers": "Authorization, Content-Type, *"}
        )
    if not _is_authorized(component, request):
        return web.Response(status=401, text=TOKEN_REFUSAL, headers={**cors, "WWW-Authenticate": "Bearer"})
    protocol = component.serves.protocol
    answer = world.services.http.get(protocol)
    if answer is None:
        return web.json_response({"simulated": True, "pod": component.pod["metadata"]["name"], "path": request.path})
    if protocol == "ws" or (protocol == "json-rpc" and _wants_websocket(request)):
        return await _serve_websocket(partial(answer, world, component, "POST", "/"), request)
    reply = answer(world, component, request.method, request.path, await request.read())
    if route_timeout is not None and reply.seconds > route_timeout:
        await world.clock.sleep(route_timeout)
        return web.Response(status=504, text="upstream request timeout")
    if reply.seconds:
        await world.clock.sleep(reply.seconds)
    return web.Response(status=reply.status, body=reply.body, content_type=reply.content_type, headers=cors)


def _is_authorized(component: Component, request: web.BaseRequest) -> bool:
    if component.serves.token is None or (component.serves.admits_plain_http and not request.secure):
        return True
    name, key = component.serves.token
    data = component.site.view.read("Secret", component.pod["metadata"]["namespace"], name).data
    token = base64.b64decode(data.get(key, "")).decode().strip()
    authorization = request.headers.get("Authorization", "")
    if not accepts_passwords(component.pod):
        return bool(token) and authorization == f"Bearer {token}"
    return has_token(authorization, token)


def accepts_passwords(pod: Object) -> bool:
    """Return whether a pod's token proxy has the code for basic authentication, which that of 0.12.0 lacks.

    A placeholder chart stands for the current proxy.
    """
    commands = (container.get("command", ()) for container in pod["spec"]["containers"])
    return any(
        _PASSWORD_CODE in argument or argument == PROXY_PLACEHOLDER for command in commands for argument in command
    )


def has_token(authorization: str, token: str) -> bool:
    """Return whether the token proxy accepts an Authorization header. The token may be a bearer token or a password."""
    match authorization.split():
        case [scheme, credentials] if scheme.lower() == "bearer":
            candidates = [credentials]
        case [scheme, credentials] if scheme.lower() == "basic":
            try:
                password = base64.b64decode(credentials).decode().partition(":")[2]
            except ValueError:
                return False
            candidates = [password, unquote(password)]
        case _:
            return False
    expected = token.encode()
    return bool(token) and any(hmac.compare_digest(one.encode(errors="replace"), expected) for one in candidates)


def _wants_websocket(request: web.BaseRequest) -> bool:
    return request.headers.get("Upgrade", "").lower() == "websocket"


async def _serve_websocket(
    answer: Callable[[bytes], SimulatedHttpResponse], request: web.BaseRequest
) -> web.StreamResponse:
    if not _wants_websocket(request):
        return web.Response(status=400, text='Can "Upgrade" only to "WebSocket".')
    socket = web.WebSocketResponse(heartbeat=30)
    try:
        await socket.prepare(request)
        async for message in socket:
            if message.type == WSMsgType.TEXT:
                await socket.send_str(answer(message.data.encode()).body.decode())
    except ConnectionResetError:  # the client has gone; raising would make aiohttp print a traceback
        return web.Response(status=499)
    return socket


class Grpc(asyncio.Protocol):
    """A gRPC server for grpc.health.v1 and the platforms' methods. All other calls return UNIMPLEMENTED."""

    def __init__(self, world: World, component: Component) -> None:
        self._world = world
        self._component = component
        self._transport: asyncio.Transport | None = None
        self._connection = H2Connection(H2Configuration(client_side=False, header_encoding="utf-8"))
        #: by stream ID: each request's path and body, and the part of each response that flow control is holding back
        self._requests: dict[int, tuple[str, bytearray]] = {}
        self._unsent: dict[int, bytes] = {}

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._connection.initiate_connection()
        self._transport.write(self._connection.data_to_send())
        asyncio.get_running_loop().call_later(_IDLE_SECONDS, transport.close)

    def data_received(self, data: bytes) -> None:
        if self._transport is None:
            return
        try:
            for event in self._connection.receive_data(data):
                stream = getattr(event, "stream_id", 0)
                if isinstance(event, events.RequestReceived):
                    self._requests[stream] = (dict(event.headers or ()).get(":path", ""), bytearray())  # type: ignore[call-overload]
                elif isinstance(event, events.DataReceived):
                    self._requests[stream][1].extend(event.data or b"")
                    self._connection.acknowledge_received_data(event.flow_controlled_length or 0, stream)
                elif isinstance(event, events.StreamEnded):
                    self._handle_request(stream)
            self._send_responses()
        except ProtocolError:
            self._transport.close()
            return
        self._transport.write(self._connection.data_to_send())

    def _handle_request(self, stream: int) -> None:
        path, body = self._requests.pop(stream)
        headers = [(":status", "200"), ("content-type", "application/grpc")]
        try:
            self._unsent[stream] = frame_message(self._call_method(path, bytes(body[5:])))
        except GrpcError as error:
            headers += [("grpc-status", str(int(error.status))), ("grpc-message", quote(error.message))]
            if error.details:
                headers.append(("grpc-status-details-bin", base64.b64encode(error.details).decode().rstrip("=")))
        self._connection.send_headers(stream, headers, end_stream=stream not in self._unsent)

    def _call_method(self, path: str, request: bytes) -> bytes:
        if path == HEALTH:
            return SERVING
        if path not in self._world.services.grpc:
            raise GrpcError(Status.UNIMPLEMENTED, f"the sandbox does not simulate {path}")
        return self._world.services.grpc[path](self._world, self._component, request)

    def _send_responses(self) -> None:
        for stream, data in list(self._unsent.items()):
            self._unsent[stream] = send_within_window(self._connection, stream, data)
            if not self._unsent[stream]:
                del self._unsent[stream]
                self._connection.send_headers(stream, [("grpc-status", "0")], end_stream=True)


class SilentServer(asyncio.Protocol):
    """Accepts connections but never sends anything, like a process that hangs."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        asyncio.get_running_loop().call_later(_IDLE_SECONDS, transport.close)


class PeerServer(SilentServer):
    """Closes the connection after a handshake, which is always invalid because simulated nodes never send one."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._transport = transport

    def data_received(self, data: bytes) -> None:
        self._transport.close()


_PEEK_BYTES = 16384
_PEEK_ATTEMPTS = 50


def is_tls(data: bytes) -> bool:
    """Return whether `data` starts with a TLS handshake record."""
    return data[:2] == b"\x16\x03"


def server_name(data: bytes) -> str | None:
    """Return the lowercase server name (SNI) in a ClientHello, or None if there is none.

    Raise ValueError if the ClientHello is incomplete.
    """
    names: list[str | None] = []

    def end_handshake(_connection: object, name: str | None, _context: object) -> int:
        names.append(name)
        return ssl.ALERT_DESCRIPTION_HANDSHAKE_FAILURE

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.sni_callback = end_handshake
    incoming = ssl.MemoryBIO()
    incoming.write(data)
    try:
        context.wrap_bio(incoming, ssl.MemoryBIO(), server_side=True).do_handshake()
    except ssl.SSLWantReadError:
        raise ValueError("the ClientHello is incomplete") from None
    except ssl.SSLError:
        pass
    return names[0].lower() if names and names[0] else None


async def peek(sock: socket.socket, timeout: float = 10.0) -> bytes:  # noqa: ASYNC109 - a proxy's timeout
    """Return the first bytes of a connection without consuming them.

    The result is empty if the client closed the connection or sent nothing.
    """
    loop = asyncio.get_running_loop()
    readable = asyncio.Event()
    loop.add_reader(sock, readable.set)
    try:
        await asyncio.wait_for(readable.wait(), timeout)
    except TimeoutError:
        return b""
    finally:
        loop.remove_reader(sock)
    data = b""
    for _ in range(_PEEK_ATTEMPTS):
        try:
            data = sock.recv(_PEEK_BYTES, socket.MSG_PEEK)
        except (BlockingIOError, InterruptedError):
            data = b""
        except OSError:
            return b""
        if not is_tls(data):
            return data
        try:
            server_name(data)
            return data
        except ValueError:
            await asyncio.sleep(0.01)  # wait for the rest of the ClientHello
    return data
