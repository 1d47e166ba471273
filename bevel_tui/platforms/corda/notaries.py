"""Which nodes a Corda network needs. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.records.network import Network


def list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[Service]:
    """Each notary and each node is a party of its own, so none stands in for another."""
    for node in nodes:
        if node.role == "notary":
            yield Service("consensus", f"notarization by {node.release}", NodeQuorum(1, (node,)))
        elif node.role == "node":
            yield Service("access", f"{node.release}'s access to the ledger", NodeQuorum(1, (node,)))
