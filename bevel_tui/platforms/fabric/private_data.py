"""List the private data collections of a network, with the peers that store them. This module is pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.private_stores import PrivateStore
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    find_msp_id,
    list_custom_msp_ids,
    list_partners,
)
from bevel_tui.platforms.fabric.settings import Collection
from bevel_tui.records.network import Network


def list_stores(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[PrivateStore]:
    """Yield the collections of each channel that has a chaincode, followed by its members' implicit collections."""
    msp_ids = list_custom_msp_ids(network)
    for channel in channels(network):
        peers = [node for node in nodes if node.role == "peer" and node.organization in channel.participants]
        own_chaincodes = [chaincode for chaincode in chaincodes(network) if channel.name in chaincode.channels]
        for chaincode in own_chaincodes:
            for collection in chaincode.collections:
                yield _describe_collection(network, channel.name, chaincode.name, collection, peers)
        for organization in channel.participants if own_chaincodes else ():
            yield PrivateStore(
                f"the implicit collection of {organization} on channel {channel.name}",
                tuple(peer for peer in peers if peer.organization == organization),
                channel.name,
                name=f"_implicit_org_{find_msp_id(msp_ids, organization)}",
                is_implicit=True,
            )


def _describe_collection(
    network: Network, channel: str, chaincode: str, collection: Collection, peers: Sequence[LedgerNode]
) -> PrivateStore:
    return PrivateStore(
        f"collection {collection.name} of chaincode {chaincode} on channel {channel}",
        tuple(peer for peer in peers if peer.organization in collection.organizations),
        channel,
        chaincode,
        collection.name,
        tuple(name for name in list_partners(network, channel) if name in collection.organizations),
        collection.blocks_to_live,
    )
