"""Ask a peer to pass a read to the peers of the other organizations.

A peer that cannot connect to another cluster still gets its gossip and its blocks, over connections that the other side has
opened. So all its metrics look healthy. Its Gateway service uses the connections that collect endorsements, and a read through
that service is the only test of them that needs no pod and no transaction. The peer's own identity signs the read, because it
has the fewest rights, and because the Gateway drops its connection to a peer that refuses a signature.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping
from functools import partial

from bevel_tui.platforms.common.node_metrics import Relay
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.names import channels, find_msp_id, has_system_channel, list_stated_ids
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status, connect_grpc
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network


def describe_relay(network: Network) -> Relay | None:
    """None for Fabric 2.2, which has no Gateway service."""
    if has_system_channel(network):
        return None
    return Relay("peer", 7051, "{release}-msp", partial(_list_partners, network), partial(_ask_partners, network))


def _list_partners(network: Network, organization: str) -> dict[str, str]:
    """The organizations that share a channel with this one, and the first such channel."""
    partners: dict[str, str] = {}
    for channel in channels(network):
        if organization in channel.participants:
            partners = dict.fromkeys(channel.participants, channel.name) | partners
    partners.pop(organization, None)
    return partners


async def _ask_partners(
    network: Network, node: LedgerNode, secret: Mapping[str, bytes], peer: Target
) -> dict[str, str]:
    from bevel_tui.platforms.fabric import gateway_messages as messages

    ids, partners = list_stated_ids(network), _list_partners(network, node.organization)
    signer = messages.Signer(find_msp_id(ids, node.organization), secret["signcerts"], secret["keystore"])

    def make_request(partner: str) -> bytes:
        arguments, endorsers = ("QueryChaincodeDefinitions", b""), [find_msp_id(ids, partner)]
        proposal = messages.ChaincodeProposal(partners[partner], "_lifecycle", arguments, endorsers=endorsers)
        return messages.make_proposal_request(proposal, signer, secrets.token_bytes(24), int(time.time()))[1]

    async with connect_grpc(peer, secret["tlscacerts"].decode()) as connection:

        async def ask(names: list[str]) -> dict[str, bytes | GrpcError]:
            requests = [make_request(name) for name in names]
            return dict(zip(names, await connection.call_all(messages.EVALUATE, requests, peer.timeout), strict=True))

        results = await ask(list(partners))
        # A connection that has failed earlier refuses calls until its next attempt. The refusal makes the peer open a new one.
        refused = [name for name, result in results.items() if _read_status(result) == Status.UNAVAILABLE]
        if refused:
            results |= await ask(refused)

    failures = {}
    for name, result in results.items():
        if not isinstance(result, GrpcError) or result.status == Status.UNKNOWN:  # an error of the other peer's own
            failures[name] = ""
        elif result.status == Status.DEADLINE_EXCEEDED:
            failures[name] = result.message
        elif result.status == Status.UNAVAILABLE and (refusals := messages.read_refusals(result.details)):
            failures[name] = refusals[0]
    return failures


def _read_status(result: bytes | GrpcError) -> int:
    return result.status if isinstance(result, GrpcError) else 0
