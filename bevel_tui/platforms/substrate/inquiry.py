"""Ask a Substrate node for its peers and its latest finalized block, through a forwarded port.

These are the calls that the probe pod's script makes.
"""

from __future__ import annotations

import time
from contextlib import aclosing
from dataclasses import replace

from bevel_tui.platforms.common.node_inquiry import BlockPace, NodeInquiry
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.substrate.names import RPC_PORT
from bevel_tui.platforms.substrate.probes import HALTED, HEALTH_METHOD, parse_block_time
from bevel_tui.reachability.channel_health import LATENESS
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.probe_pod.script import TIMESTAMP
from bevel_tui.reachability.protocols.http_exchange import RESPONSE_LIMIT
from bevel_tui.reachability.protocols.json_rpc import RpcConnection, parse_quantity
from bevel_tui.reachability.protocols.streams import ProbeError
from bevel_tui.records.snapshot import LedgerMetrics

#: A slot lasts six seconds, and finality trails the newest block by two of them.
_PACE = BlockPace(18.0, HALTED - LATENESS, "finalized block")


async def _ask_node(session: QuestionSession) -> LedgerMetrics:
    target = await session.forward_port(RPC_PORT)
    async with aclosing(RpcConnection(target, 1.5 * target.timeout, limit=RESPONSE_LIMIT)) as node:
        health, head, genesis = await node.read_results(
            [(HEALTH_METHOD, []), ("chain_getFinalizedHead", []), ("chain_getBlockHash", [0])], required=True
        )
        header, made = await node.read_results(
            [("chain_getHeader", [head]), ("state_getStorage", [TIMESTAMP, head])], required=True
        )
    asked = time.time()
    try:
        figures = replace(UNNAMED, height=parse_quantity(header["number"]), peers=int(health["peers"]))
        return replace(figures, genesis=str(genesis), asked=asked, block_age=asked - parse_block_time(made or ""))
    except (KeyError, TypeError, ValueError):
        raise ProbeError("answer", "the node did not return its latest finalized block") from None


INQUIRY = NodeInquiry(ask=_ask_node, find_pace=lambda network: _PACE)
