"""Encode and decode the protobuf messages of a peer's discovery service, which are the same in Fabric 2.2 to 3.

A request holds several queries, and the response has one result for each. This module does no I/O.
[fabric-protos: discovery/protocol.proto, gossip/message.proto, msp/msp_config.proto]
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_number, read_text

DISCOVER = "/discovery.Discovery/Discover"
#: the only error for a missing channel, an invalid identity, and an identity that is not one of the channel's writers
ACCESS_DENIED = "access denied"
#: part of the error for a chaincode whose definition is not committed [fabric: discovery/endorsement/endorsement.go]
NO_DEFINITION = "No metadata was found"
#: A plan with more layouts would bloat a snapshot, and take a second to read.
MAX_LAYOUTS = 256


class DiscoveredPeer(NamedTuple):
    """A peer that the queried peer knows in a channel. `endpoint` is the address that it advertises."""

    msp: str
    endpoint: str


def make_plan_query(channel: str, chaincode: str, collection: str = "") -> bytes:
    """Build the query for an endorsement plan. With `collection`, it is for a call that only writes to that."""
    # with no_private_reads, the endorsers need not be members of the collection
    options = ((2, collection), (3, 1)) if collection else ()
    return encode((1, channel), (4, encode((1, encode((1, encode((1, chaincode), *options)))))))


def make_peers_query(channel: str, chaincode: str = "") -> bytes:
    """Build the query for a channel's peers, or for those that can run a chaincode's current definition."""
    return encode((1, channel), (3, encode((1, encode((1, encode((1, chaincode)))))) if chaincode else b""))


def make_members_query(channel: str) -> bytes:
    """Build the query for the definitions of a channel's organizations."""
    return encode((1, channel), (2, b""))


def make_request(queries: Sequence[bytes], signer: Signer, certificate_hash: bytes) -> bytes:
    """Build a signed request. `certificate_hash` is the SHA-256 hash of the connection's TLS client certificate."""
    request = encode((1, encode((1, signer.identity), (2, certificate_hash))), *((2, query) for query in queries))
    return encode((1, request), (2, signer.sign(request)))


def list_results(response: bytes) -> list[bytes]:
    """Return the result of each query."""
    return read_fields(response).get(1, [])


def read_error(result: bytes) -> str:
    """Return a result's error, or an empty string."""
    return " ".join(read_text(result, 1, 1).split())


def read_layouts(result: bytes) -> list[tuple[str, ...]]:
    """Return the combinations of endorsers in a plan. Each has an MSP ID for every signature that it needs.

    A majority of many organizations has up to 10,000 of them. Reading stops after `MAX_LAYOUTS` + 1.
    """
    descriptor = read_bytes(result, 3, 1)
    # a group stands for one principal of the policy, so all its peers belong to the same MSP
    msps = {group: read_text(peers, 1, 3, 1) for group, peers in _read_map(descriptor, 2)}
    layouts = set()
    for layout in read_fields(descriptor).get(3, ()):
        signers: list[str] = []
        for entry in read_fields(layout).get(1, ()):
            signers += [msps.get(read_text(entry, 1), "")] * min(read_number(entry, 2), 1000)
        layouts.add(tuple(sorted(signers)))
        if len(layouts) > MAX_LAYOUTS:
            break
    return sorted(layouts)


def read_peers(result: bytes) -> list[DiscoveredPeer]:
    """Return the peers in the result of a `make_peers_query`."""
    peers = []
    for msp, members in _read_map(read_bytes(result, 4), 1):
        for peer in read_fields(members).get(1, ()):
            # membership_info, Envelope.payload, GossipMessage.alive_msg, membership, endpoint
            peers.append(DiscoveredPeer(msp, read_text(peer, 2, 1, 5, 1, 1)))
    return sorted(peers)


def read_revocation_lists(result: bytes, msp: str) -> list[bytes] | None:
    """Return an organization's revocation lists (PEM) from a `make_members_query`, or None if it is not listed."""
    definition = dict(_read_map(read_bytes(result, 2), 1)).get(msp)
    return None if definition is None else read_fields(definition).get(5, [])


def _read_map(message: bytes, number: int) -> Iterator[tuple[str, bytes]]:
    for entry in read_fields(message).get(number, ()):
        yield read_text(entry, 1), read_bytes(entry, 2)
