"""The parts of the platform definition that Besu and GoQuorum share. The platform registry imports this module."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from bevel_tui.platforms.common.ledger_ways import WayKind
from bevel_tui.platforms.common.naming import ModuleName
from bevel_tui.platforms.common.platform import ExplorerModuleName, InteropModuleName, Platform
from bevel_tui.platforms.common.private_stores import PrivateStore
from bevel_tui.platforms.common.quorums import LedgerNode, Service, build_consensus, list_access_services
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network

MODULES: dict[ModuleName, str] = {
    "names": "bevel_tui.platforms.ethereum.names",
    "members": "bevel_tui.platforms.ethereum.members",
    "hash_reader": "bevel_tui.platforms.ethereum.block_hashes",
    "member_reader": "bevel_tui.platforms.ethereum.member_reader",
    "peer_reader": "bevel_tui.platforms.ethereum.member_reader",
    "early_starts": "bevel_tui.platforms.ethereum.early_starts",
    "certificates": "bevel_tui.platforms.ethereum.certificates",
    "stored_chains": "bevel_tui.platforms.ethereum.stored_chains",
}
EXPLORER_MODULES: dict[ExplorerModuleName, str] = {
    "connection": "bevel_tui.platforms.ethereum.explorer.connection",
    "ledger_reader": "bevel_tui.platforms.ethereum.explorer.ledger_reader",
    "contracts": "bevel_tui.platforms.ethereum.explorer.contracts.commands",
}
INTEROP_MODULES: dict[InteropModuleName, str] = {"bevel_yaml": "bevel_tui.platforms.ethereum.interop.network_yaml"}
NODE_VOLUMES = (
    VolumeSize("storage.size", "ledger"),
    VolumeSize("tessera.storage.size", "fixed", "transaction-manager"),
    VolumeSize("tessera.storage.dbSize", "database", "transaction-manager"),
)
NODE_WAYS: Mapping[WayKind, str] = {
    "json-rpc": "Anyone who reaches a gateway can read the ledger and send transactions over JSON-RPC.",
    "p2p": "Any node that has the genesis can copy the ledger and send transactions over the p2p ports.",
    "pods": "Pods in any namespace can connect to the nodes.",
}
ONLY_IN_NODE_VOLUMES = {"tessera": "private payloads that no other participant has"}


def _list_loss_notes(network: Network) -> Sequence[str]:
    from bevel_tui.platforms.ethereum.consensus_limits import describe_cluster_loss

    return tuple(describe_cluster_loss(network))


def _list_private_stores(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[PrivateStore]:
    if read_settings(network).transaction_manager == "tessera":
        members = tuple(node for node in nodes if node.role == "member")
        yield PrivateStore("Tessera's private payloads", members, is_divided=True)


def _list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[Service]:
    """Yield the network's services, each with the nodes that it requires.

    Consensus requires a quorum of validators, and an organization's access to the ledger requires its member nodes. A
    joined chain needs none of our nodes.
    """
    from bevel_tui.platforms.ethereum.consensus_limits import quorum

    consensus = read_settings(network).consensus
    yield build_consensus(
        nodes, "validator", lambda total: 0 if network.platform.joins_chain else quorum(total, consensus)
    )
    yield from list_access_services(nodes, "member")


describe_platform = partial(
    Platform,
    tried_on="real nodes and gateways",
    list_loss_notes=_list_loss_notes,
    list_services=_list_services,
    list_private_stores=_list_private_stores,
    steady_blocks=True,
    shell_method="eth_blockNumber",
    can_restrict_rpc=True,
    protocols=frozenset({"tcp", "http", "https", "ws", "wss"}),
    keeps_ports=True,
    renewal_module="bevel_tui.platforms.ethereum.renewal",
)
