"""Find the nodes that cannot follow the ledger, because they hold blocks that its voters don't have.

The voters' branch is the reference, since only that branch can grow. It is not necessarily the one to keep: after a
restore, the other nodes may have the only copy of confirmed transactions.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.compared_states import collect_readings, find_state_links
from bevel_tui.diagnosis.health.model import BrokenLink, Health, join_node_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger.ledger_forks import ChannelHashes, Divergence, find_divergences, select_hashes
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names


def find_diverged_nodes(snapshot: Snapshot, network: NetworkFacts, health: Health) -> dict[LedgerNode, BrokenLink]:
    """Return a link for each node that has forked, is ahead of the orderers or has another state, with its channels."""
    by_node: dict[LedgerNode, list[BrokenLink]] = {}
    links = [*_find_forks(snapshot, network, health.nodes), *_find_nodes_ahead(health)]
    links += find_state_links(snapshot, network, health.nodes)
    for link in links:
        by_node.setdefault(link.state.node, []).append(link)
    return {node: _merge_links(links) for node, links in by_node.items()}


def _merge_links(links: Sequence[BrokenLink]) -> BrokenLink:
    links = [link for link in links if not link.is_unconfirmed] or links
    first = links[0]
    channels = tuple(dict.fromkeys(channel for link in links for channel in link.channels))
    reason = f"{first.reason} (likewise in {join_names(channels[1:], most=3)})" if channels[1:] else first.reason
    return replace(first, reason=reason, channels=channels)


def list_divergences(
    snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]
) -> dict[str, list[Divergence]]:
    """Return the nodes that have left the voters' branch, for each channel that has forked."""
    hashes = _collect_hashes(snapshot, network, states)
    by_channel = {channel: find_divergences(hashes[channel]) for channel in sorted(hashes)}
    return {channel: divergences for channel, divergences in by_channel.items() if divergences}


def _find_forks(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    by_node = {state.node: state for state in states}
    for channel, hashes in sorted(_collect_hashes(snapshot, network, states).items()):
        for divergence in find_divergences(hashes):
            node = divergence.node
            number = divergence.number
            others = join_node_names([by_node[other] for other in divergence.others])
            usual_hash = hashes[divergence.others[0]][number]
            error = f"block {number} is {hashes[node][number]} on {node}, but {usual_hash} on {others}"
            yield BrokenLink("fork", by_node[node], divergence.describe(channel), (channel,), error=error)


def _collect_hashes(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> dict[str, ChannelHashes]:
    by_channel = collect_readings(snapshot, network, states)
    return {channel: select_hashes(readings) for channel, readings in by_channel.items()}


def _find_nodes_ahead(health: Health) -> Iterator[BrokenLink]:
    for state in health.nodes:
        for figures in state.figures:
            voter = health.channels[figures.channel].find_outrun_voter(figures)
            if voter is not None:
                reason = (
                    f"the orderers of channel {figures.channel} are at block {voter.height}, "
                    f"behind {state.node} at block {figures.height}"
                )
                error = f"the newest orderer, {voter.organization}/{voter.node}, is at block {voter.height}"
                yield BrokenLink("ahead", state, reason, (figures.channel,), error=error)
