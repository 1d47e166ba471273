"""Find the nodes that cannot follow the ledger, because they hold blocks that its voters don't have.

The voters' branch is the reference, since only that branch can grow. It is not necessarily the one to keep: after a
restore, the other nodes may have the only copy of confirmed transactions.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.diagnosis.health.model import VOTER_ROLES, BrokenLink, Health, join_node_names
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.records.text.enumerations import join_names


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


def _find_forks(snapshot: Snapshot, network: NetworkFacts, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    holders: dict[tuple[str, int], dict[str, list[NodeState]]] = {}
    for state in states:
        for block, block_hash in _collect_hashes(snapshot, network, state).items():
            holders.setdefault(block, {}).setdefault(block_hash, []).append(state)
    forked: set[tuple[str, LedgerNode]] = set()
    for (channel, number), by_hash in sorted(holders.items()):
        # Few nodes have the highest blocks, so those that differ earlier must not become the reference there.
        remaining = {key: [one for one in group if (channel, one.node) not in forked] for key, group in by_hash.items()}
        for link in _compare_holders(channel, number, remaining):
            forked.add((channel, link.state.node))
            yield link


def _collect_hashes(snapshot: Snapshot, network: NetworkFacts, state: NodeState) -> dict[tuple[str, int], str]:
    readings = list(state.figures)
    if not readings and state.pod:  # nodes without metrics have no `figures`
        place = (network.name, state.node.organization, state.node.release)
        readings = [one for one in snapshot.ledgers if (one.network, one.organization, one.node) == place]
    return {(one.channel, number): text for one in readings for number, text in one.hashes.items() if text}


def _compare_holders(channel: str, number: int, by_hash: Mapping[str, Sequence[NodeState]]) -> Iterator[BrokenLink]:
    def rank(block_hash: str) -> tuple[int, int]:
        return sum(state.node.role in VOTER_ROLES for state in by_hash[block_hash]), len(by_hash[block_hash])

    reference, *others = sorted(by_hash, key=rank, reverse=True)
    ledger = f"channel {channel}" if channel else "the chain"
    for block_hash in others:
        for state in by_hash[block_hash]:
            witness = min(by_hash[reference], key=lambda one: one.node.role not in VOTER_ROLES)
            reason = f"{ledger} has forked: block {number} differs between {witness.node} and {state.node}"
            error = f"block {number} is {block_hash} on {state.node}, but {reference} on {join_node_names(by_hash[reference])}"
            yield BrokenLink("fork", state, reason, (channel,), error=error)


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
