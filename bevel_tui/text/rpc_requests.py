"""Encode JSON-RPC 2.0 requests, for the client in `reachability.protocols.json_rpc` and for the commands that we print."""

from __future__ import annotations

import json
from collections.abc import Sequence


def format_request(method: str, *params: object) -> str:
    """Return the body of a request with a single call."""
    return json.dumps(build_call(1, method, params), separators=(",", ":"))


def build_call(number: int, method: str, params: Sequence[object]) -> dict[str, object]:
    """Return one call of a request. Its reply has `number` as its ID."""
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": list(params)}
