"""List the chains that the pulse shows, with what a snapshot knows about them."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.health.channel_answers import is_channel_working
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.chain_reading import ChainKey
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


class PulseChainFacts(NamedTuple):
    """The highest block that any node has reported, and why no node's counters can be read, if that is known."""

    height: int | None = None
    obstacle: str = ""
    #: whether the chain is known to accept transactions
    is_working: bool = False


def list_chains(snapshot: Snapshot) -> dict[ChainKey, PulseChainFacts]:
    """Return the chains of all networks. A ledger without blocks has none."""
    chains = {}
    for network in snapshot.networks:
        heights: dict[str, int] = {}
        for figures in snapshot.ledgers:
            if figures.network in {"", network.name} and figures.height is not None:
                heights[figures.channel] = max(figures.height, heights.get(figures.channel, 0))
        obstacle = _describe_obstacle(snapshot, network.name)
        for channel in _list_channels(network) or heights:
            is_working = is_channel_working(evaluate_health(snapshot, network), channel)
            chains[ChainKey(network.name, channel)] = PulseChainFacts(heights.get(channel), obstacle, is_working)
    return chains


def _list_channels(network: NetworkFacts) -> list[str]:
    shape = read_shape(network.document)
    if shape is None or shape.metrics is None:
        return []
    if shape.metrics.block_period:
        return [""]
    return sorted({channel for node in shape.nodes if node.managed for channel in shape.metrics.list_channels(node)})


def _describe_obstacle(snapshot: Snapshot, network: str) -> str:
    answers = [answer for answer in snapshot.answers if answer.network == network and not answer.partner]
    if not answers or any(answer.has_metrics for answer in answers):
        return ""
    if any(answer.has_metrics is False for answer in answers):
        return "The nodes expose no metrics. Add `monitoring` to the preset."
    return next((f"The nodes cannot be read: {answer.detail}" for answer in answers if answer.detail), "")
