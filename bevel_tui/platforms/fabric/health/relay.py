"""Ask a peer to pass a read to the peers of an organization, or through them to a chaincode.

A peer that cannot connect to another cluster still gets its gossip and its blocks, over connections that the other side has
opened. So all its metrics look healthy. Its Gateway service uses the connections that collect endorsements, and a read through
that service is the only test of them that needs no pod and no transaction. The peer's own identity signs the read, because it
has the fewest rights, and because the Gateway drops its connection to a peer that refuses a signature.
"""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from functools import partial

from bevel_tui.platforms.common.node_metrics import ReadOutcome, Relay, RelayedRead
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.names import channels, find_msp_id, has_system_channel, list_stated_ids
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status, connect_grpc
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.records.network import Network

#: The contract API of every language has this function. Any other chaincode answers with an error of its own
GET_METADATA = "org.hyperledger.fabric:GetMetadata"
#: a peer's words for a chaincode that an organization lacks, and for one that waits for its Init
#: [hyperledger/fabric: internal/pkg/gateway/registry.go, core/chaincode/chaincode_support.go]
_NOT_INSTALLED = "no peers available to evaluate"
_NOT_INITIALIZED = "has not been initialized"
#: in the error of another peer that was reached and has refused, as for a revoked certificate [grpc-go: status]
_ANSWERED = "rpc error: code = Unknown"


def describe_relay(network: Network) -> Relay | None:
    """None for Fabric 2.2, which has no Gateway service."""
    if has_system_channel(network):
        return None
    return Relay("peer", 7051, "{release}-msp", partial(_list_partners, network), partial(_send_reads, network))


def _list_partners(network: Network, organization: str) -> list[RelayedRead]:
    """A read for each organization that shares a channel with this one, in the first such channel."""
    partners: dict[str, str] = {}
    for channel in channels(network):
        if organization in channel.participants:
            partners = dict.fromkeys(channel.participants, channel.name) | partners
    return [RelayedRead(partner, channel) for partner, channel in partners.items() if partner != organization]


async def _send_reads(
    network: Network, node: LedgerNode, secret: Mapping[str, bytes], peer: Target, reads: Sequence[RelayedRead]
) -> dict[RelayedRead, ReadOutcome]:
    from bevel_tui.platforms.fabric import gateway_messages as messages

    ids = list_stated_ids(network)
    signer = messages.Signer(find_msp_id(ids, node.organization), secret["signcerts"], secret["keystore"])

    def make_request(read: RelayedRead) -> bytes:
        arguments = (GET_METADATA,) if read.contract else ("QueryChaincodeDefinitions", "")
        endorsers = [find_msp_id(ids, read.organization)]
        call = messages.ChaincodeProposal(read.channel, read.contract or "_lifecycle", arguments, endorsers=endorsers)
        return messages.make_proposal_request(call, signer, secrets.token_bytes(24), int(time.time()))[1]

    async with connect_grpc(peer, secret["tlscacerts"].decode()) as connection:

        async def send(some: Sequence[RelayedRead]) -> dict[RelayedRead, GrpcError]:
            results = await connection.call_all(messages.EVALUATE, [make_request(read) for read in some], peer.timeout)
            return {read: one for read, one in zip(some, results, strict=True) if isinstance(one, GrpcError)}

        errors = await send(reads)
        # A connection that has failed earlier refuses calls until its next attempt. The refusal makes the peer open a new one.
        refused = [read for read, error in errors.items() if error.status == Status.UNAVAILABLE]
        errors = {read: error for read, error in errors.items() if read not in refused} | await send(refused)

    outcomes = {read: ReadOutcome("answers") for read in reads if read not in errors}
    for read, error in errors.items():
        refusal = next(iter(messages.read_refusals(error.details)), "")
        outcome = _judge_error(read, error, refusal, is_own=read.organization == node.organization)
        if outcome:
            outcomes[read] = outcome
    return outcomes


def _judge_error(read: RelayedRead, error: GrpcError, refusal: str, *, is_own: bool) -> ReadOutcome | None:
    """None if the error says nothing about the way, as when a policy forbids reads to peers [internal/pkg/gateway/apiutils.go]."""
    if error.status == Status.UNKNOWN:  # the chaincode's own error
        return ReadOutcome("answers")
    if error.status == Status.DEADLINE_EXCEEDED:
        return ReadOutcome("silent", error.message)
    if error.status == Status.UNAVAILABLE and refusal and not read.contract:
        return ReadOutcome("unasked" if _ANSWERED in refusal else "silent", refusal)
    if error.status == Status.ABORTED and _NOT_INITIALIZED not in refusal:  # the peer was reached, and has failed
        return ReadOutcome("silent" if read.contract else "unasked", refusal or error.message)
    if error.status == Status.UNIMPLEMENTED:  # the Gateway service is off, so only clients of older SDKs can work
        return ReadOutcome("unasked", error.message)
    # gossip tells the chaincodes of other organizations only some seconds later
    if read.contract and is_own and _NOT_INSTALLED in error.message:
        return ReadOutcome("silent", error.message)
    return None
