"""Combine what the checks and the metrics pages say about each node into the `ledgers` of a snapshot."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.diagnosis.relations.ledger_nodes import collect_figures, list_node_states
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot


def merge_metrics(snapshot: Snapshot, metrics: tuple[LedgerMetrics, ...]) -> tuple[LedgerMetrics, ...]:
    """Merge the figures from a snapshot's checks with `metrics`, preferring the metrics where a node has both."""
    by_node = {(one.network, one.organization, one.node, one.channel): one for one in snapshot.ledgers}
    with_metrics = replace(snapshot, ledgers=(*metrics, *snapshot.ledgers))
    for network in snapshot.networks:
        # A node's state has its figures on the ledger's clock, while a snapshot stores them as they were read.
        readings = collect_figures(with_metrics, network)
        if not any(readings.values()):
            continue
        for state in list_node_states(with_metrics, network):
            for figures in readings[state.node.organization, state.node.release] if state.figures else ():
                key = (network.name, figures.organization, figures.node, figures.channel)
                checked = by_node.get(key, figures)
                heights = [height for height in (figures.height, checked.height) if height is not None]
                # On a channel, a count of zero shows that the peer has loaded it, and is normal for the only peer.
                is_searching = not figures.channel and state.is_searching(figures)
                by_node[key] = replace(
                    figures,
                    height=max(heights, default=None),
                    peers=None if is_searching else figures.peers,
                    genesis=checked.genesis,
                    since=checked.since,
                )
    # nodes without a metrics page still report hashes
    for figures in (one for one in metrics if one.hashes or one.uncompared):
        key = (figures.network, figures.organization, figures.node, figures.channel)
        if not figures.channel and figures.block_age is None:
            by_node[key] = replace(by_node.get(key, figures), hashes=figures.hashes, uncompared=figures.uncompared)
    return tuple(by_node.values())
