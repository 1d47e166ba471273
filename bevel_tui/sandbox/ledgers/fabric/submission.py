"""Simulates the orderers that a peer's Gateway service sends transactions to.

A peer opens its existing channels before its Gateway subscribes to their changes, so a peer that has restarted keeps the
endpoints that it started with [hyperledger/fabric: internal/peer/node/start.go]. The Gateway tries them in random order,
and gives up at a follower's BAD_REQUEST [internal/pkg/gateway/submit.go]. The sandbox always takes the bad order.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NoReturn

from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.sandbox.ledgers.fabric.blocks import RunningNode
from bevel_tui.sandbox.ledgers.fabric.ledgers import ChannelCopy, SimulatedChannel
from bevel_tui.sandbox.workloads.connections import can_connect
from bevel_tui.sandbox.workloads.shared_state import Site


def cache_endpoints(channel: SimulatedChannel, copy: ChannelCopy | None, peer: str) -> None:
    """Record the endpoints that a starting peer reads from its `copy` of a channel, if it has one."""
    channel.cached_endpoints.pop(peer, None)
    if copy is not None and channel.head.contains(copy):
        channel.cached_endpoints[peer] = channel.read_at(len(copy.blocks)).endpoints


def check_endpoints(channel: SimulatedChannel, peer: str, site: Site, orderers: Mapping[str, RunningNode]) -> None:
    """Raise GrpcError unless the orderers that a peer in `site` knows would accept its transaction."""
    endpoints = channel.cached_endpoints.get(peer, channel.endpoints)
    known = [channel.known_orderers[address] for address in endpoints if address in channel.known_orderers]
    reached = [one for one in known if one in orderers and can_connect(site, orderers[one].site)]
    if channel.evicted.intersection(reached):
        raise _make_rejection("channel creation request not allowed because the orderer system channel is not defined")
    if known and not any(map(channel.is_served_by, reached)):
        raise GrpcError(Status.UNAVAILABLE, "no orderers could successfully process transaction")


def reject_config_transaction(
    channel: SimulatedChannel, peer: str, site: Site, orderers: Mapping[str, RunningNode]
) -> NoReturn:
    """Raise the error for an envelope that only orderers may create [orderer/common/multichannel/registrar.go]."""
    check_endpoints(channel, peer, site, orderers)
    raise _make_rejection("message is of type that cannot be processed directly")


def _make_rejection(reason: str) -> GrpcError:
    return GrpcError(Status.ABORTED, f"received unsuccessful response from orderer: status=BAD_REQUEST, info={reason}")
