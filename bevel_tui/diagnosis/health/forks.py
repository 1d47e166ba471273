"""Find the nodes that cannot follow the ledger, because they hold blocks that its voters don't have.

The voters' branch is the reference, since only that branch can grow. It is not necessarily the one to keep: after a
restore, the other nodes may have the only copy of confirmed transactions.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.diagnosis.health.model import BrokenLink, Health, join_node_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.network.ledger_forks import Divergence, find_divergences
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names


def find_diverged_nodes(snapshot: Snapshot, network: NetworkFacts, health: Health) -> dict[LedgerNode, BrokenLink]:
    """Return a link for each node that has forked or is ahead of the orderers, with all the affected channels."""
    by_node: dict[LedgerNode, list[BrokenLink]] = {}
    for link in (*_find_forks(snapshot, network, health.nodes), *_find_nodes_ahead(health)):
        by_node.setdefault(link.state.node, []).append(link)
    return {node: _merge_links(links) for node, links in by_node.items()}


def _merge_links(links: Sequence[BrokenLink]) -> BrokenLink:
    first = links[0]
    channels = tuple(dict.fromkeys(channel for link in links for channel in link.channels))
    reason = f"{first.reason} (likewise in {join_names(channels[1:], most=3)})" if channels[1:] else first.reason
    return BrokenLink(first.link, first.state, reason, channels, error=first.error)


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


def _collect_hashes(
    snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]
) -> dict[str, dict[LedgerNode, Mapping[int, str]]]:
    hashes: dict[str, dict[LedgerNode, Mapping[int, str]]] = {}
    for state in states:
        readings = list(state.figures)
        if not readings and state.pod:  # nodes without metrics have no `figures`
            place = (network.name, state.node.organization, state.node.release)
            readings = [one for one in snapshot.ledgers if (one.network, one.organization, one.node) == place]
        for reading in readings:
            hashes.setdefault(reading.channel, {})[state.node] = reading.hashes
    return hashes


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
