"""Send batches of JSON-RPC requests to an Ethereum node.

Blocks have no practical size limit, and operators can limit how many requests a node accepts per batch. A batch that is
too large for either side is therefore halved until it fits.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.reachability.protocols.http import http, quote_response, raise_for_gateway_error
from bevel_tui.reachability.protocols.http_exchange import ResponseTooLongError
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.objects import JsonView

#: requests per batch; Besu accepts up to 1024 (--rpc-http-max-batch-size)
BATCH = 200
#: the maximum response size in bytes; a token transfer takes up about 700 bytes in its block
LIMIT = 32 * 1024 * 1024
#: the timeout for responses that contain blocks, unless the preset's timeout for checks is longer
BLOCK_SECONDS = 30.0

Request = tuple[str, Sequence[object]]


class BatchRejectedError(ProbeError):
    """Raised when a node rejects a whole batch with a single error [Besu: JsonRpcArrayExecutor.java]."""


def with_block_timeout(node: NodeAccess) -> NodeAccess:
    """Return a copy of `node` whose timeout is long enough to download full blocks."""
    if node.target is None:
        return node
    return replace(node, target=replace(node.target, timeout=max(node.target.timeout, BLOCK_SECONDS)))


async def request_batch(node: NodeAccess, requests: Sequence[Request], *, required: bool = False) -> list[Any]:
    """Send (method, parameters) requests and return their results in order, with None for each rejected request.

    Raise ProbeError if the node does not respond, or if it rejects a request and `required` is true. Raise
    ResponseTooLongError if a single result is too large.
    """
    results: list[Any] = []
    size = BATCH
    while batch := requests[len(results) : len(results) + size]:
        try:
            replies = await send_batch(node, batch)
        except (ResponseTooLongError, BatchRejectedError):
            if len(batch) == 1:
                raise
            size = len(batch) // 2
            continue
        for (method, _), reply in zip(batch, replies, strict=True):
            if required and "result" not in reply:
                raise ProbeError("answer", f"{method} failed: {_describe_error(reply)}")
            results.append(reply.get("result"))
    return results


def _describe_error(reply: Mapping[str, object]) -> str:
    error = reply.get("error")
    return f"{error.get('message')} ({error.get('code')})" if isinstance(error, Mapping) else "no response"


async def send_batch(node: NodeAccess, batch: Sequence[Request]) -> list[JsonView]:
    """Send one batch and return the response to each request, or an empty view if the node omitted it.

    Raise ProbeError if the batch as a whole fails.
    """
    if node.target is None:
        raise ProbeError("unreachable", f"only pods in {node.endpoint.cluster} can reach {node.endpoint.release}")
    calls = [
        {"jsonrpc": "2.0", "id": number, "method": method, "params": list(parameters)}
        for number, (method, parameters) in enumerate(batch)
    ]
    phases: dict[str, float] = {}
    response = await http(
        node.target,
        node.trust,
        node.endpoint.over_tls,
        phases,
        method="POST",
        headers={"Content-Type": "application/json"},
        body=json.dumps(calls).encode(),
        limit=LIMIT,
    )
    raise_for_gateway_error(response, node.target, phases)
    if response.status == 401:
        raise ProbeError("answer", "the node requires a valid token (HTTP 401)")
    try:
        document = json.loads(response.body)
        if isinstance(document, dict) and "jsonrpc" in document and "error" in document:
            raise BatchRejectedError("answer", f"{batch[0][0]} failed: {_describe_error(document)}")
        replies = {reply["id"]: reply for reply in document}
    except (ValueError, TypeError, KeyError, RecursionError):
        message = f"{node.endpoint.release} did not return a valid Ethereum JSON-RPC response"
        raise ProbeError("answer", message, evidence=quote_response(response, node.target)) from None
    return [JsonView(replies.get(number)) for number in range(len(calls))]
