"""Test a peer's outgoing connections by having it relay a query to an organization's peers or to their chaincode.

A peer that cannot connect to another cluster still receives gossip and blocks over connections that the other side
opened, so all its metrics look healthy. Its Gateway service, however, uses the same connections as endorsement does,
and a query through it is the only way to test them without a pod or a transaction.

The query is signed with the peer's own identity, because that has the fewest permissions, and because the Gateway drops
its connection to any peer that rejects a signature.
"""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from functools import partial

from bevel_tui.platforms.common.node_metrics import ReadOutcome, Relay, RelayedRead
from bevel_tui.platforms.common.node_questions import QuestionSession
from bevel_tui.platforms.fabric.health.harmless_queries import NOT_INITIALIZED, NOT_INSTALLED, propose_query
from bevel_tui.platforms.fabric.messages import gateway_messages as messages
from bevel_tui.platforms.fabric.names import channels, find_msp_id, has_system_channel, list_custom_msp_ids
from bevel_tui.platforms.fabric.queries.node_client import connect_node, read_signer
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.records.network import Network

#: appears in the error if the other peer was reached but rejected the query, e.g. for a revoked certificate [grpc-go:
#: status]
_REJECTED_BY_PEER = "rpc error: code = Unknown"


def describe_relay(network: Network) -> Relay | None:
    """Describe how the network's peers relay queries. Return None for Fabric 2.2, which has no Gateway service."""
    if has_system_channel(network):
        return None
    return Relay("peer", partial(_list_partners, network), _send_reads)


def _list_partners(network: Network, organization: str) -> list[RelayedRead]:
    """Return one query for each organization that shares a channel with `organization`.

    Each query uses the first channel that the two organizations share.
    """
    partners: dict[str, str] = {}
    for channel in channels(network):
        if organization in channel.participants:
            partners = dict.fromkeys(channel.participants, channel.name) | partners
    return [RelayedRead(partner, channel) for partner, channel in partners.items() if partner != organization]


async def _send_reads(
    session: QuestionSession, reads: Sequence[RelayedRead], seconds: float
) -> dict[RelayedRead, ReadOutcome]:
    node = session.node
    ids = list_custom_msp_ids(session.network)
    signer = await read_signer(session, node.release)
    connection = await connect_node(session)

    def make_request(read: RelayedRead) -> bytes:
        call = propose_query(read.channel, read.contract, [find_msp_id(ids, read.organization)])
        return messages.make_proposal_request(call, signer, secrets.token_bytes(24), int(session.read_time()))[1]

    async def send(some: Sequence[RelayedRead]) -> dict[RelayedRead, GrpcError]:
        results = await connection.call_all(messages.EVALUATE, [make_request(read) for read in some], seconds)
        return {read: one for read, one in zip(some, results, strict=True) if isinstance(one, GrpcError)}

    errors = await send(reads)
    # A connection that failed earlier rejects calls until it reconnects. The rejection triggers a reconnect, so retry
    # once.
    refused = [read for read, error in errors.items() if error.status == Status.UNAVAILABLE]
    errors = {read: error for read, error in errors.items() if read not in refused} | await send(refused)

    outcomes = {read: ReadOutcome("answers") for read in reads if read not in errors}
    for read, error in errors.items():
        refusal = next(iter(messages.read_refusals(error.details)), "")
        outcome = _classify_relay_error(read, error, refusal, is_own=read.organization == node.organization)
        if outcome:
            outcomes[read] = outcome
    return outcomes


def _classify_relay_error(read: RelayedRead, error: GrpcError, refusal: str, *, is_own: bool) -> ReadOutcome | None:
    """Convert the error from a relayed query into an outcome [internal/pkg/gateway/apiutils.go].

    Return None if the error says nothing about connectivity, for example if a policy forbids queries from peers.
    """
    if error.status == Status.UNKNOWN:  # the chaincode's own error
        return ReadOutcome("answers")
    if error.status == Status.DEADLINE_EXCEEDED:
        return ReadOutcome("silent", error.message, has_timed_out=True)
    if error.status == Status.UNAVAILABLE and refusal and not read.contract:
        return ReadOutcome("unasked" if _REJECTED_BY_PEER in refusal else "silent", refusal)
    if error.status == Status.ABORTED and NOT_INITIALIZED not in refusal:  # the peer was reached but failed
        return ReadOutcome("silent" if read.contract else "unasked", refusal or error.message)
    if error.status == Status.UNIMPLEMENTED:  # the Gateway service is disabled, so only older SDKs work
        return ReadOutcome("unasked", error.message)
    # only for the peer's own organization, because gossip takes a few seconds to announce the others' chaincodes
    if read.contract and is_own and NOT_INSTALLED in error.message:
        return ReadOutcome("silent", error.message)
    return None
