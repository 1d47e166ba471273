"""List the private data collections of a network, with the peers that store them. This module is pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.private_stores import PrivateStore
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.endorsement.endorsers import build_collection_writes
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    find_msp_id,
    list_custom_msp_ids,
    list_partners,
    split_by_channel,
)
from bevel_tui.records.network import Network


def list_stores(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[PrivateStore]:
    """Yield the collections of each channel that has a chaincode, followed by its members' implicit collections."""
    msp_ids = list_custom_msp_ids(network)
    definitions = [one for chaincode in chaincodes(network) for one in split_by_channel(network, chaincode)]
    for channel in channels(network):
        peers = [node for node in nodes if node.role == "peer" and node.organization in channel.participants]
        own_chaincodes = [chaincode for chaincode in definitions if chaincode.channel == channel.name]
        for chaincode in own_chaincodes:
            for collection in chaincode.collections:
                yield PrivateStore(
                    f"collection {collection.name} of chaincode {chaincode.name} on channel {channel.name}",
                    tuple(peer for peer in peers if peer.organization in collection.organizations),
                    channel.name,
                    chaincode.name,
                    collection.name,
                    tuple(name for name in list_partners(network, channel.name) if name in collection.organizations),
                    collection.blocks_to_live,
                    writes=build_collection_writes(network, nodes, channel, chaincode, collection),
                )
        for organization in channel.participants if own_chaincodes else ():
            yield PrivateStore(
                f"the implicit collection of {organization} on channel {channel.name}",
                tuple(peer for peer in peers if peer.organization == organization),
                channel.name,
                name=f"_implicit_org_{find_msp_id(msp_ids, organization)}",
                is_implicit=True,
            )
