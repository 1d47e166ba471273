"""The answers of simulated Substrate nodes about their health and their storage."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from typing import Any

from bevel_tui.sandbox.ledgers.substrate.chain import ChainFollower, read_storage, state
from bevel_tui.sandbox.workloads.shared_state import Component, HttpAnswer, PlatformServices, World, answer_json


def _answer_health(world: World, component: Component) -> str:
    """The answer to `system_health`, with the newest finalized block, which the probe pod's script adds."""
    node_state = state(world, component.site, component.pod)
    result = {"peers": node_state.peers, "isSyncing": False, "shouldHavePeers": True}
    answer = json.dumps({"jsonrpc": "2.0", "result": result, "id": 1}, separators=(",", ":"))
    current_time = time.time()
    block_time = int((current_time - node_state.age) * 1000).to_bytes(8, "little").hex() if node_state.finalized else ""
    return f"{answer};number={hex(node_state.finalized)};made={block_time and '0x' + block_time};first={node_state.genesis};now={int(current_time)}"


def _answer_rpc(world: World, component: Component, method: str, path: str, body: bytes) -> HttpAnswer:
    """The answer to a batch of JSON-RPC requests, or to a probe of the kubelet."""
    if method != "POST":
        return HttpAnswer(200)
    try:
        answers = [
            {"jsonrpc": "2.0", "id": call["id"], **_answer_call(world, component, call)} for call in json.loads(body)
        ]
    except (ValueError, LookupError, TypeError):
        return HttpAnswer(400)
    return answer_json(answers)


def _answer_call(world: World, component: Component, call: Mapping[str, Any]) -> dict[str, object]:
    if call["method"] == "chain_getHeader":
        return {"result": {"number": hex(state(world, component.site, component.pod).finalized)}}
    if call["method"] == "state_getStorage":
        return {"result": read_storage(component.site, component.pod).get(call["params"][0])}
    return {"error": {"code": -32601, "message": "Method not found"}}


SERVICES = PlatformServices(http={"substrate-rpc": _answer_rpc}, pods={"health": _answer_health}, follow=ChainFollower)
