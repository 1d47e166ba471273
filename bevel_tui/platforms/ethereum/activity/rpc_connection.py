"""Send batches of JSON-RPC requests to one node over a single connection.

Each new connection to a forwarded port costs a stream through the API server, so the connection is kept open. Operators
can limit the size of a batch, so a rejected batch is halved until it fits.
"""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import Any, NamedTuple

from bevel_tui.reachability.protocols.http_exchange import Response, ResponseTooLongError, exchange
from bevel_tui.reachability.protocols.streams import ProbeError, Streams, Target, connected

#: a method and its parameters
RpcCall = tuple[str, Sequence[object]]
#: the maximum size of a response in bytes
MAX_RESPONSE = 8 << 20
#: `exchange` only finds the end of a longer response if the server closes the connection
_MAX_KEPT_RESPONSE = 1 << 20
#: all requests together get this multiple of the timeout for one
_TIMEOUTS = 1.5


class RpcReply(NamedTuple):
    """The response to one request. `error` is the node's message, and `code` its JSON-RPC error code."""

    result: Any = None
    error: str = ""
    code: int = 0


class RpcConnection:
    """A connection that opens on first use, and again if the node closes it. Call `close` afterwards."""

    def __init__(self, target: Target) -> None:
        self._target = target
        self._deadline = time.monotonic() + _TIMEOUTS * target.timeout
        self._stack = AsyncExitStack()
        self._streams: Streams | None = None

    async def close(self) -> None:
        """Close the connection if it is open."""
        self._streams = None
        await self._stack.aclose()

    async def call(self, calls: Sequence[RpcCall]) -> list[RpcReply]:
        """Return the reply to each call. Raise ProbeError if the node does not respond with JSON-RPC in time."""
        if not calls:
            return []
        requests = [
            {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
            for number, (method, parameters) in enumerate(calls)
        ]
        document = _parse_document(await self._post(json.dumps(requests).encode()))
        if isinstance(document, list):
            replies = {str(reply.get("id")): reply for reply in document if isinstance(reply, dict)}
            return [_parse_reply(replies.get(str(number), {})) for number in range(len(calls))]
        if len(calls) == 1:
            return [_parse_reply(document)]
        half = len(calls) // 2
        return [*await self.call(calls[:half]), *await self.call(calls[half:])]

    async def read_results(self, calls: Sequence[RpcCall]) -> list[Any]:
        """Return the result of each call, or None for a call that the node rejects."""
        return [reply.result for reply in await self.call(calls)]

    async def _post(self, body: bytes) -> Response:
        try:
            return await self._exchange(body, "keep-alive", _MAX_KEPT_RESPONSE)
        except ResponseTooLongError:
            return await self._exchange(body, "close", MAX_RESPONSE)
        except ProbeError as error:
            if error.kind != "closed":
                raise
        return await self._exchange(body, "close", MAX_RESPONSE)

    async def _exchange(self, body: bytes, persistence: str, limit: int) -> Response:
        remaining = self._deadline - time.monotonic()
        if remaining <= 0:
            raise ProbeError("timeout", "the node is slow to respond")
        target = replace(self._target, timeout=min(self._target.timeout, remaining))
        if self._streams is None:
            self._streams = await self._stack.enter_async_context(connected(target, {}))
        headers = {"Content-Type": "application/json", "Connection": persistence}
        try:
            response = await exchange(self._streams, target, {}, method="POST", headers=headers, body=body, limit=limit)
        except ProbeError:
            await self.close()
            raise
        if "close" in (persistence, response.headers.get("Connection", "").lower()):
            await self.close()
        return response


def _parse_document(response: Response) -> list[Any] | dict[str, Any]:
    try:
        document = json.loads(response.body)
    except (ValueError, RecursionError):
        document = None
    is_admitted = response.status not in {401, 403}
    if is_admitted and (isinstance(document, list) or (isinstance(document, dict) and "error" in document)):
        return document
    raise ProbeError("answer", f"the node responds with HTTP {response.status} instead of JSON-RPC")


def _parse_reply(reply: dict[str, Any]) -> RpcReply:
    if "result" in reply:
        return RpcReply(reply["result"])
    error = reply.get("error")
    if not isinstance(error, dict):
        return RpcReply(error="no result")
    code = error.get("code")
    return RpcReply(error=str(error.get("message"))[:200], code=code if isinstance(code, int) else 0)


def parse_number(quantity: object) -> int | None:
    """Return the value of a hexadecimal quantity, or None if it is not one."""
    try:
        return int(quantity, 16) if isinstance(quantity, str) and len(quantity) <= 66 else None
    except ValueError:
        return None
