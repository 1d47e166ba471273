"""Work out which nodes a Fabric network needs in order to accept transactions.

These are a majority of the orderers, plus the peers and chaincode servers that the endorsement policies require. This
module does no I/O.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.platforms.common.quorums import (
    LedgerNode,
    NodeQuorum,
    Service,
    build_consensus,
    count_majority,
    list_access_services,
)
from bevel_tui.platforms.fabric.definitions.policies import Policy, Principal, can_endorse, parse_policy
from bevel_tui.platforms.fabric.names import chaincodes, channels, split_by_channel
from bevel_tui.platforms.fabric.settings import Chaincode, Channel
from bevel_tui.platforms.fabric.steps.release_builder import msp_id
from bevel_tui.records.network import Network

_NEVER_MET = NodeQuorum(1, ())


def list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[Service]:
    """Yield the network's consensus, endorsement and access services, each with the nodes that it requires.

    A channel with no chaincodes in the preset may still have some, so it is evaluated with Fabric's default policy.
    """
    by_organization: dict[str, list[LedgerNode]] = {organization.name: [] for organization in network.organizations}
    for node in nodes:
        by_organization.setdefault(node.organization, []).append(node)
    definitions = [one for chaincode in chaincodes(network) for one in split_by_channel(network, chaincode)]
    for channel in channels(network):
        yield build_consensus(nodes, "orderer", count_majority, channel.name)
        own_definitions = [definition for definition in definitions if definition.channel == channel.name]
        for definition in own_definitions or (None,):
            yield _build_endorsement(network, by_organization, channel, definition)
    yield from list_access_services(nodes, "peer")


def _build_endorsement(
    network: Network, nodes: Mapping[str, Sequence[LedgerNode]], channel: Channel, chaincode: Chaincode | None
) -> Service:
    endorsers = {
        msp_id(organization): _build_endorser(nodes[organization.name], chaincode)
        for organization in network.organizations
        if organization.name in (chaincode.organizations if chaincode else channel.participants)
    }
    if chaincode and chaincode.endorsement:
        quorum = _convert_policy(parse_policy(chaincode.endorsement), endorsers)
    else:
        quorum = NodeQuorum(count_majority(len(channel.participants)), tuple(endorsers.values()))
    subject = f"chaincode {chaincode.name}" if chaincode else "endorsement"
    name = f"{subject} on channel {channel.name}"
    return Service("endorsement", name, quorum, channel.name, chaincode.name if chaincode else "")


def _build_endorser(nodes: Sequence[LedgerNode], chaincode: Chaincode | None) -> NodeQuorum:
    """Return the nodes that an organization needs to endorse: one peer, plus its chaincode server if it has one."""
    peers = NodeQuorum(1, tuple(node for node in nodes if node.role == "peer"))
    if not (chaincode and chaincode.server_image):
        return peers
    return NodeQuorum(2, (peers, *(node for node in nodes if node.release == f"cc-{chaincode.name}")))


def _convert_policy(policy: Policy | Principal, endorsers: Mapping[str, NodeQuorum]) -> NodeQuorum:
    if isinstance(policy, Principal):
        return endorsers.get(policy.msp, _NEVER_MET) if can_endorse(policy) else _NEVER_MET
    return NodeQuorum(policy.needed, tuple(_convert_policy(part, endorsers) for part in policy.parts))
