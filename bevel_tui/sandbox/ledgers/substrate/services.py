"""The answers of simulated Substrate nodes about their health."""

from __future__ import annotations

import json
import time
from typing import TYPE_CHECKING

from bevel_tui.sandbox.ledgers.substrate.chain import ChainFollower, state
from bevel_tui.sandbox.workloads.shared_state import PlatformServices

if TYPE_CHECKING:
    from bevel_tui.sandbox.workloads.shared_state import Component, World


def _answer_health(world: World, component: Component) -> str:
    """The answer to `system_health`, with the newest finalized block, which the probe pod's script adds."""
    node_state = state(world, component.site, component.pod)
    result = {"peers": node_state.peers, "isSyncing": False, "shouldHavePeers": True}
    answer = json.dumps({"jsonrpc": "2.0", "result": result, "id": 1}, separators=(",", ":"))
    current_time = time.time()
    block_time = int((current_time - node_state.age) * 1000).to_bytes(8, "little").hex() if node_state.finalized else ""
    return f"{answer};number={hex(node_state.finalized)};made={block_time and '0x' + block_time};first={node_state.genesis};now={int(current_time)}"


SERVICES = PlatformServices(pods={"health": _answer_health}, follow=ChainFollower)
