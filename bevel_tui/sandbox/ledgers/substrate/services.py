"""Simulates the health and storage endpoints of Substrate nodes."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from typing import Any

from bevel_tui.reachability.probe_pod.script import TIMESTAMP
from bevel_tui.sandbox.ledgers.substrate.chain import ChainFollower, State, read_storage, state
from bevel_tui.sandbox.workloads.shared_state import (
    Component,
    PlatformServices,
    SimulatedHttpResponse,
    World,
    build_json_response,
)


def _describe_health(node_state: State) -> dict[str, object]:
    return {"peers": node_state.peers, "isSyncing": False, "shouldHavePeers": True}


def _encode_block_time(node_state: State) -> str:
    milliseconds = int((time.time() - node_state.age) * 1000)
    return f"0x{milliseconds.to_bytes(8, 'little').hex()}" if node_state.finalized else ""


def _report_health(world: World, component: Component) -> str:
    """Return the `system_health` response, followed by the finalized block details that the probe script appends."""
    node_state = state(world, component.site, component.pod)
    response = json.dumps({"jsonrpc": "2.0", "result": _describe_health(node_state), "id": 1}, separators=(",", ":"))
    return f"{response};number={hex(node_state.finalized)};made={_encode_block_time(node_state)};first={node_state.genesis};now={int(time.time())}"


def _handle_rpc_request(
    world: World, component: Component, method: str, path: str, body: bytes
) -> SimulatedHttpResponse:
    """Handle a JSON-RPC request, a batch of them, or a kubelet probe."""
    if method != "POST":
        return SimulatedHttpResponse(200)
    try:
        document = json.loads(body)
        calls = document if isinstance(document, list) else [document]
        responses = [{"jsonrpc": "2.0", "id": call["id"], **_call_method(world, component, call)} for call in calls]
    except (ValueError, LookupError, TypeError):
        return SimulatedHttpResponse(400)
    return build_json_response(responses if isinstance(document, list) else responses[0])


def _call_method(world: World, component: Component, call: Mapping[str, Any]) -> dict[str, object]:
    if call["method"] == "state_getStorage" and call["params"][0] != TIMESTAMP:
        return {"result": read_storage(component.site, component.pod).get(call["params"][0])}
    node_state = state(world, component.site, component.pod)
    results = {
        "system_health": _describe_health(node_state),
        "chain_getFinalizedHead": f"0x{node_state.finalized:064x}",
        "chain_getBlockHash": node_state.genesis,
        "chain_getHeader": {"number": hex(node_state.finalized)},
        "state_getStorage": _encode_block_time(node_state) or None,
    }
    if call["method"] in results:
        return {"result": results[call["method"]]}
    return {"error": {"code": -32601, "message": "Method not found"}}


SERVICES = PlatformServices(
    http={"substrate-rpc": _handle_rpc_request}, pods={"health": _report_health}, follow=ChainFollower
)
