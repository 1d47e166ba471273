"""The JSON-RPC 2.0 client for Besu, GoQuorum and Substrate nodes.

Blocks have no practical size limit, and operators can limit how many calls a node accepts in one batch. A batch that is
too large for either side is therefore halved until it fits, and a single call is sent without a batch.
"""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import Any, NamedTuple

from bevel_tui.reachability.protocols.http import http, quote_response, raise_for_gateway_error
from bevel_tui.reachability.protocols.http_exchange import RESPONSE_LIMIT, Response, ResponseTooLongError, exchange
from bevel_tui.reachability.protocols.streams import ProbeError, Streams, Target, connected
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.text.rpc_requests import build_call, format_request

#: a method and its parameters
RpcCall = tuple[str, Sequence[object]]
#: calls per batch; Besu accepts up to 1024 (--rpc-http-max-batch-size)
BATCH_SIZE = 200
#: the error codes for a method that does not exist, and Besu's for one whose API is off
_DISABLED_CODES = frozenset({-32601, -32604})
_JSON = {"Content-Type": "application/json"}


class RpcReply(NamedTuple):
    """The response to one call. If the call has failed, `error` is the node's message, with its `code` and `data`."""

    result: Any = None
    error: str = ""
    code: int = 0
    data: str = ""

    @property
    def is_disabled(self) -> bool:
        """Whether the node does not offer the method at all."""
        return self.code in _DISABLED_CODES

    def describe_error(self, method: str) -> str:
        """Return the failure of a call to `method` as text."""
        return f"{method}: {self.error} ({self.code})" if self.code else f"{method}: {self.error}"


class RpcClient:
    """Calls a node, with a new connection for each request.

    All methods raise ProbeError if the node does not respond with JSON-RPC, and ResponseTooLongError if a single result
    exceeds `limit` bytes. `phases` has the timings of the last request.
    """

    def __init__(
        self, target: Target, trust: Trust | None = None, *, over_tls: bool = False, limit: int = RESPONSE_LIMIT
    ) -> None:
        self.target = target
        self.phases: dict[str, float] = {}
        self._trust = trust
        self._over_tls = over_tls
        self._limit = limit

    async def call(self, method: str, *params: object, size: int = 0) -> Any:
        """Return the result of one call, or raise ProbeError if it fails. The request is padded to `size` bytes."""
        reply, response = await self._send_single((method, params), size)
        if reply.error:
            raise self._describe_failure(reply.describe_error(method), response)
        return reply.result

    async def send(self, calls: Sequence[RpcCall]) -> list[RpcReply]:
        """Return the reply to each call, in order."""
        replies: list[RpcReply] = []
        size = BATCH_SIZE
        while batch := calls[len(replies) : len(replies) + size]:
            batch_replies = await self._send_batch(batch)
            if batch_replies is None:
                size = len(batch) // 2
            else:
                replies += batch_replies
        return replies

    async def read_results(self, calls: Sequence[RpcCall], *, required: bool = False) -> list[Any]:
        """Return the result of each call. A call that fails gives None, or raises ProbeError if `required` is true."""
        replies = await self.send(calls)
        for (method, _), reply in zip(calls, replies, strict=True):
            if required and reply.error:
                raise ProbeError("answer", reply.describe_error(method), phases=self.phases)
        return [reply.result for reply in replies]

    async def _send_single(self, call: RpcCall, size: int = 0) -> tuple[RpcReply, Response]:
        response = await self._request(format_request(call[0], *call[1]).rjust(size))
        return _parse_reply(self._parse_document(response)), response

    async def _send_batch(self, batch: Sequence[RpcCall]) -> list[RpcReply] | None:
        """Return the replies, or None if a batch of several calls is too large."""
        if len(batch) == 1:
            reply, _ = await self._send_single(batch[0])
            return [reply]
        requests = [build_call(number, *call) for number, call in enumerate(batch)]
        try:
            document = self._parse_document(await self._request(json.dumps(requests)))
        except ResponseTooLongError:
            return None
        if not isinstance(document, list):
            return None  # one error for the whole batch [Besu: JsonRpcArrayExecutor.java]
        replies = {str(reply.get("id")): reply for reply in document if isinstance(reply, dict)}
        return [_parse_reply(replies.get(str(number))) for number in range(len(batch))]

    async def _request(self, body: str) -> Response:
        """Post a request, and raise ProbeError if something in front of the node's API has turned it away."""
        self.phases = {}
        response = await self._post(body.encode())
        raise_for_gateway_error(response, self.target, self.phases)
        host = self.target.host
        if response.status in (301, 302, 307, 308):  # no node redirects
            problem = f"the request for {host} was redirected (HTTP {response.status}) before it reached the node"
            raise ProbeError("route", problem, evidence=quote_response(response, self.target), phases=self.phases)
        if response.status == 401:
            raise self._describe_failure("the node requires a valid token (HTTP 401)", response)
        if response.status == 403:
            raise self._describe_failure(f"the node rejects the hostname {host} (HTTP 403)", response)
        return response

    async def _post(self, body: bytes) -> Response:
        request: dict[str, Any] = {"method": "POST", "headers": _JSON, "body": body, "limit": self._limit}
        return await http(self.target, self._trust, self._over_tls, self.phases, **request)

    def _parse_document(self, response: Response) -> list[Any] | dict[str, Any]:
        try:
            document = json.loads(response.body)
        except (ValueError, RecursionError):
            document = None
        if isinstance(document, list) or (isinstance(document, dict) and document.keys() & {"result", "error"}):
            return document
        raise self._describe_failure(f"HTTP {response.status}, no JSON-RPC result", response)

    def _describe_failure(self, problem: str, response: Response) -> ProbeError:
        evidence = quote_response(response, self.target)
        is_host_rejected = response.status == 403
        return ProbeError("answer", problem, evidence=evidence, phases=self.phases, is_host_rejected=is_host_rejected)


class RpcConnection(RpcClient):
    """A client for a forwarded port, where each new connection costs a stream through the API server.

    It keeps one connection without TLS open, so call `aclose` afterwards. All requests together get `seconds`. The
    responses to one `send` together get `limit` bytes, so a batch whose response is too long fails without being halved.
    """

    def __init__(self, target: Target, seconds: float, *, limit: int) -> None:
        super().__init__(target, limit=limit)
        self._deadline = time.monotonic() + seconds
        self._stack = AsyncExitStack()
        self._streams: Streams | None = None
        self._bytes_left = limit

    async def send(self, calls: Sequence[RpcCall]) -> list[RpcReply]:
        """Return the reply to each call, in order."""
        try:
            return await super().send(calls)
        finally:
            self._bytes_left = self._limit

    async def aclose(self) -> None:
        """Close the connection if it is open."""
        self._streams = None
        await self._stack.aclose()

    async def _post(self, body: bytes) -> Response:
        try:
            return await self._exchange(body, "keep-alive", min(RESPONSE_LIMIT, self._bytes_left))
        except ResponseTooLongError:
            pass  # `exchange` only finds the end of a longer response if the server closes the connection
        except ProbeError as error:
            if error.kind != "closed":
                raise
        try:
            return await self._exchange(body, "close", self._bytes_left)
        except ResponseTooLongError:
            raise ProbeError("answer", f"the response is longer than {self._limit} bytes") from None

    async def _exchange(self, body: bytes, persistence: str, limit: int) -> Response:
        remaining = self._deadline - time.monotonic()
        if remaining <= 0:
            raise ProbeError("timeout", "the node is slow to respond")
        target = replace(self.target, timeout=min(self.target.timeout, remaining))
        if self._streams is None:
            self._streams = await self._stack.enter_async_context(connected(target, {}))
        headers = {**_JSON, "Connection": persistence}
        try:
            response = await exchange(self._streams, target, {}, method="POST", headers=headers, body=body, limit=limit)
        except ProbeError:
            await self.aclose()
            raise
        if "close" in (persistence, response.headers.get("Connection", "").lower()):
            await self.aclose()
        self._bytes_left -= len(response.body)
        return response


def _parse_reply(reply: object) -> RpcReply:
    match reply:
        case {"error": {"message": message, **fields}}:
            code = fields.get("code")
            data = str(fields.get("data") or "")
            return RpcReply(None, str(message)[:500] or "no reason given", code if isinstance(code, int) else 0, data)
        case {"result": result}:
            return RpcReply(result)
    return RpcReply(error="no result")


def parse_number(quantity: object) -> int | None:
    """Return the value of a hexadecimal quantity, or None if it is not one."""
    try:
        return int(quantity, 16) if isinstance(quantity, str) and len(quantity) <= 66 else None
    except ValueError:
        return None


def parse_quantity(quantity: object) -> int:
    """Like `parse_number`, but raise ValueError if the value is not a quantity."""
    number = parse_number(quantity)
    if number is None:
        raise ValueError(f"{quantity!r:.80} is not a quantity")
    return number
