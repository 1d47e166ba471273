"""Health checks for GoQuorum networks, where they differ from those that it shares with Besu."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.node_inquiry import BlockPace, NodeInquiry
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.ethereum import checks
from bevel_tui.platforms.ethereum.consensus_limits import idle_period, longest_pause
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.reachability.ledger_probes import ProtocolProbe
from bevel_tui.reachability.protocols.peer_ports import probe_throttled_rlpx
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics


async def _ask_node(session: QuestionSession) -> LedgerMetrics | None:
    reader = checks.CHECKS.head_reader
    heads = await reader.choose_request(with_peers=True)(await session.forward_port(reader.port)) if reader else ()
    return next(iter(heads), None)


def _find_pace(network: Network) -> BlockPace | None:
    settings = read_settings(network)
    return None if settings.consensus == "raft" else BlockPace(idle_period(settings), longest_pause(network))


CHECKS = replace(
    checks.CHECKS,
    inquiry=NodeInquiry(ask=_ask_node, find_pace=_find_pace),
    probes={**checks.CHECKS.probes, "tcp": ProtocolProbe(probe_throttled_rlpx, is_throttled=True)},
)
