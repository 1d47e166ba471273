"""Which nodes a Besu or GoQuorum network needs. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.quorums import LedgerNode, Service, build_consensus, list_access_services
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network


def list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[Service]:
    """Blocks need a quorum of validators. Applications use the members of their organization."""
    from bevel_tui.platforms.ethereum.consensus_limits import quorum  # it needs the registry, which imports this module

    consensus = read_settings(network).consensus
    yield build_consensus(nodes, "validator", lambda total: quorum(total, consensus))
    yield from list_access_services(nodes, "member")
