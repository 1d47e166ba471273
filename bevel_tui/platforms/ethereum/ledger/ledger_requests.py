"""JSON-RPC requests in batches to an Ethereum node.

Blocks have no practical size limit, and operators choose how many requests a node accepts at once. So a batch that is too large
for either side is halved until it fits.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.reachability.protocols.http import http, must_be_served, quote_response
from bevel_tui.reachability.protocols.http_exchange import ResponseTooLongError
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.objects import JsonView

#: requests in one batch; Besu accepts 1024 (--rpc-http-max-batch-size)
BATCH = 200
#: bytes of one answer; a token transfer has about 700 bytes in its block
LIMIT = 32 * 1024 * 1024
#: seconds for an answer with blocks, unless the preset's timeout for checks is longer
BLOCK_SECONDS = 30.0

Request = tuple[str, Sequence[object]]


class BatchRefusedError(ProbeError):
    """A node has answered a whole batch with one error [Besu: JsonRpcArrayExecutor.java]."""


def allow_long_answers(node: NodeAccess) -> NodeAccess:
    """The node with enough time to send full blocks."""
    if node.target is None:
        return node
    return replace(node, target=replace(node.target, timeout=max(node.target.timeout, BLOCK_SECONDS)))


async def request_batch(node: NodeAccess, requests: Sequence[Request], *, required: bool = False) -> list[Any]:
    """The results of `requests` (method, parameters) in their order. None for a request that the node refuses.

    Raises ProbeError if the node does not answer or refuses a `required` request, and ResponseTooLongError if a single result
    is too long.
    """
    results: list[Any] = []
    size = BATCH
    while batch := requests[len(results) : len(results) + size]:
        try:
            answers = await send_batch(node, batch)
        except (ResponseTooLongError, BatchRefusedError):
            if len(batch) == 1:
                raise
            size = len(batch) // 2
            continue
        for (method, _), answer in zip(batch, answers, strict=True):
            if required and "result" not in answer:
                raise ProbeError("answer", f"{method} failed: {_describe_error(answer)}")
            results.append(answer.get("result"))
    return results


def _describe_error(answer: Mapping[str, object]) -> str:
    error = answer.get("error")
    return f"{error.get('message')} ({error.get('code')})" if isinstance(error, Mapping) else "no answer"


async def send_batch(node: NodeAccess, batch: Sequence[Request]) -> list[JsonView]:
    """The answer to each request; empty if the node has left it out. Raises ProbeError."""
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
    must_be_served(response, node.target, phases)
    if response.status == 401:
        raise ProbeError("answer", "the node requires a valid token (HTTP 401)")
    try:
        document = json.loads(response.body)
        if isinstance(document, dict) and "jsonrpc" in document and "error" in document:
            raise BatchRefusedError("answer", f"{batch[0][0]} failed: {_describe_error(document)}")
        answers = {answer["id"]: answer for answer in document}
    except (ValueError, TypeError, KeyError, RecursionError):
        message = f"{node.endpoint.release} is not responding as an Ethereum node"
        raise ProbeError("answer", message, evidence=quote_response(response, node.target)) from None
    return [JsonView(answers.get(number)) for number in range(len(calls))]
