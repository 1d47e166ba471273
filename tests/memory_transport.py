"""Hand requests to the simulated API servers of this process directly, without sockets, TLS or HTTP parsing.

That work takes a quarter of a simulated deployment, and is the same in each of them. Tests with the marker `sandbox` skip
it, except for those that `conftest.py` lists. Helm, kubectl and other processes always use real connections.

A server with a fault may hang or drop the connection, so it is reached through its port without TLS, as WebSockets are.
A client that has a proxy, or that does not trust the server's CA, connects as usual.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import json
import time
import weakref
from collections.abc import AsyncIterator, Iterator, Sequence
from email.utils import formatdate
from types import SimpleNamespace
from typing import Any, Self
from unittest import mock

import aiohttp
from aiohttp import web
from multidict import CIMultiDict
from yarl import URL

from bevel_tui.clusters.kube.official_client import HttpClient
from bevel_tui.sandbox.apiserver import SimulatedCluster
from bevel_tui.sandbox.apiserver.http import Handler
from bevel_tui.sandbox.apiserver.watch import Stream

_start_cluster = SimulatedCluster.start
_send_events = Stream.send
_send_request = HttpClient.request
_open_websocket = HttpClient.open_websocket

#: clusters by their event loop's ID and each of their ports
_clusters: weakref.WeakValueDictionary[tuple[int, int], SimulatedCluster] = weakref.WeakValueDictionary()


@contextlib.contextmanager
def connect_in_memory() -> Iterator[None]:
    """During the block, requests to the clusters that start in it need no connection."""
    with (
        mock.patch.object(SimulatedCluster, "start", _start_and_register),
        mock.patch.object(Stream, "send", _hand_over_stream),
        mock.patch.object(HttpClient, "request", _send_in_memory),
        mock.patch.object(HttpClient, "open_websocket", _open_plain_websocket),
    ):
        yield


async def _start_and_register(cluster: SimulatedCluster, *arguments: Any, **options: Any) -> SimulatedCluster:
    await _start_cluster(cluster, *arguments, **options)
    for port in (cluster.port, cluster.plain_port):
        _clusters[id(asyncio.get_running_loop()), port] = cluster
    return cluster


def _find_cluster(client: HttpClient, url: URL) -> SimulatedCluster | None:
    """Return the running cluster of this event loop that the client would reach at the URL, and would trust."""
    cluster = _clusters.get((id(asyncio.get_running_loop()), url.port))
    if cluster is None or cluster._runner is None or url.raw_host != cluster.host or client._any_proxy:
        return None
    is_trusted = (
        url.port == cluster.plain_port or client.configuration.ca_cert_data == cluster.authority.pem.decode().strip()
    )
    return cluster if is_trusted else None


def _to_plain_url(url: URL, cluster: SimulatedCluster) -> URL:
    return url.with_scheme("http").with_port(cluster.plain_port)


async def _open_plain_websocket(
    client: HttpClient, address: str, headers: CIMultiDict[str], protocols: Sequence[str]
) -> aiohttp.ClientWebSocketResponse:
    url = URL(address)
    if cluster := _find_cluster(client, url):
        url = _to_plain_url(url, cluster)
    return await _open_websocket(client, url, headers, protocols)


async def _send_in_memory(client: HttpClient, method: str, address: str, **options: Any) -> Any:
    await asyncio.sleep(0)  # a request lets other tasks run
    url = URL(address, encoded=True)
    cluster = _find_cluster(client, url)
    if cluster is None:
        return await _send_request(client, method, address, **options)
    if cluster.faults or cluster.kubelets.lost or "follow" in url.query:
        return await _send_request(client, method, _to_plain_url(url, cluster), **options)
    request = _Request(method, url, options["headers"], options["body"])
    response = await Handler(cluster)(request)
    return SimpleNamespace(response=_Watch(request) if request.stream else _Response(url, response))


async def _hand_over_stream(stream: Stream, request: Any, response: web.StreamResponse) -> None:
    if isinstance(request, _Request):
        request.stream = stream
    else:
        await _send_events(stream, request, response)


def _encode_body(body: object) -> bytes:
    if body is None or isinstance(body, bytes):
        return body or b""
    return json.dumps(body).encode()


class _Request:
    """The part of `web.BaseRequest` that the sandbox uses. It is its own `content`."""

    transport = None

    def __init__(self, method: str, url: URL, headers: CIMultiDict[str], body: object) -> None:
        self.method = method
        self.url = url
        self.path = url.path
        self.query = url.query
        self.headers = headers
        self.content_type = headers["Content-Type"]
        self._data = _encode_body(body)
        self.can_read_body = bool(self._data)
        #: the watch that the server has accepted
        self.stream: Stream | None = None

    @property
    def content(self) -> Self:
        return self

    async def iter_any(self) -> AsyncIterator[bytes]:
        yield self._data

    async def read(self) -> bytes:
        return self._data


class _Response:
    """The part of `aiohttp.ClientResponse` that bevel-tui uses."""

    def __init__(self, url: URL, response: web.StreamResponse) -> None:
        self.url = url
        self.status = response.status
        self.reason = response.reason
        self._response = response

    @property
    def content_type(self) -> str:
        return self._response.content_type

    @property
    def headers(self) -> CIMultiDict[str]:
        return CIMultiDict(self._response.headers, Date=formatdate(time.time(), usegmt=True))

    async def read(self) -> bytes:
        return self._response.body or b""

    async def text(self, errors: str = "strict") -> str:
        return (await self.read()).decode(errors=errors)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        pass


class _Watch:
    """Both ends of a watch: the response that the server writes, and the one that the client reads."""

    status = 200

    def __init__(self, request: _Request) -> None:
        self._request = request
        #: None ends the watch
        self._chunks: asyncio.Queue[bytes | None] = asyncio.Queue()

    def enable_chunked_encoding(self) -> None:
        pass

    async def prepare(self, _: _Request) -> None:
        pass

    async def write(self, chunk: bytes) -> None:
        self._chunks.put_nowait(chunk)

    async def write_eof(self) -> None:
        pass

    @property
    async def content(self) -> AsyncIterator[bytes]:
        while chunk := await self._chunks.get():
            for line in chunk.splitlines():
                yield line

    async def __aenter__(self) -> Self:
        sending = _send_events(self._request.stream, self._request, self)
        # With the client's context, the server's task would count as part of a command (see `sequences/shell.py`).
        self._server_task = contextvars.Context().run(asyncio.create_task, sending)
        self._server_task.add_done_callback(lambda _: self._chunks.put_nowait(None))
        return self

    async def __aexit__(self, *_: object) -> None:
        self._server_task.cancel()
