"""Simulates a peer's discovery service, which hides the reason for a refusal just as the real one does.

Unlike a real peer, it forgets a stopped peer at once, and it cannot see the connection's client certificate.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import combinations
from math import comb

from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_text
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.ledgers.fabric.chaincode_calls import choose_needed, find_package, is_endorsed
from bevel_tui.sandbox.ledgers.fabric.gateway import open_channel
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from bevel_tui.sandbox.ledgers.fabric.written_blocks import identify_node
from bevel_tui.sandbox.workloads.connections import are_separated
from bevel_tui.sandbox.workloads.shared_state import Component, World

DISCOVER = "/discovery.Discovery/Discover"
_HASH_BYTES = 32
#: A real peer stops at 10,000, but it is faster, and does not share its process with all others.
_MAX_COMBINATIONS = 1024


@dataclass(frozen=True, slots=True)
class _Member:
    """A peer that gossip has announced. `chaincodes` are those that it has approved and installed."""

    msp: str
    certificate: bytes
    endpoint: str
    chaincodes: frozenset[str]

    def encode(self) -> bytes:
        alive_message = encode((5, encode((1, encode((1, self.endpoint))))))
        return encode((2, encode((1, alive_message))), (3, encode((1, self.msp), (2, self.certificate))))


def discover(world: World, component: Component, signed: bytes) -> bytes:
    """Handle a Discovery.Discover request."""
    if component.serves.port != blocks.PEER_PORT:
        raise GrpcError(Status.UNIMPLEMENTED, "unknown service discovery.Discovery")
    request = read_bytes(signed, 1)
    if len(read_bytes(request, 1, 2)) != _HASH_BYTES:
        raise GrpcError(Status.UNKNOWN, "client claimed TLS hash doesn't match computed TLS hash from gRPC stream")
    queries = read_fields(request).get(2, ())
    return encode(*((1, _answer_query(world, component, signed, query)) for query in queries))


def _answer_query(world: World, component: Component, signed: bytes, query: bytes) -> bytes:
    try:
        channel = open_channel(world, component, read_text(query, 1), read_bytes(signed, 1, 1, 1), signed)
    except GrpcError:
        return _encode_error("access denied")
    fields = read_fields(query)
    if 2 in fields:
        return _encode_organizations(channel)
    members = _list_members(world, component, channel)
    if 3 in fields:
        return _encode_peers(channel, members, read_text(query, 3, 1, 1, 1))
    return _encode_plan(channel, members, read_text(query, 4, 1, 1, 1), read_text(query, 4, 1, 1, 2))


def _list_members(world: World, component: Component, channel: SimulatedChannel) -> list[_Member]:
    """Return the peers that a peer knows. Outside organizations are assumed to have one with every chaincode."""
    ledgers = world.ledger(Ledgers)
    members = [_Member(msp, b"", f"peer0.{msp.lower()}:7051", frozenset(channel.committed)) for msp in channel.partners]
    for peer, node in blocks.running_nodes(world, blocks.PEER_PORT).items():
        if peer in ledgers.channels[channel.name].peers and not are_separated(component.site, node.site):
            msp, certificate = identify_node(world, peer, blocks.PEER_PORT)
            endpoint = ledgers.settings.get(node.pod["metadata"]["uid"], {}).get("CORE_PEER_GOSSIP_EXTERNALENDPOINT")
            names = frozenset(name for name in channel.committed if find_package(world, channel, name, peer))
            members.append(_Member(msp, certificate, endpoint or "", names))
    return [member for member in members if member.msp in channel.members]


def _encode_error(message: str) -> bytes:
    return encode((1, encode((1, message))))


def _encode_organizations(channel: SimulatedChannel) -> bytes:
    entries = []
    for msp in channel.members:
        revocations = [(5, base64.b64decode(pem)) for pem in sorted(channel.revocations.get(msp, ()))]
        entries.append((1, encode((1, msp), (2, encode((1, msp), *revocations)))))
    return encode((2, encode(*entries)))


def _encode_groups(number: int, members: list[_Member]) -> bytes:
    """Encode a map from each MSP to its peers."""
    entries = []
    for msp in sorted({member.msp for member in members}):
        peers = encode(*((1, member.encode()) for member in members if member.msp == msp))
        entries.append((number, encode((1, msp), (2, peers))))
    return encode(*entries)


def _encode_peers(channel: SimulatedChannel, members: list[_Member], name: str) -> bytes:
    if name and name not in channel.committed:
        return _encode_error(f"No metadata was found for chaincode {name} in channel {channel.name}")
    selected = [member for member in members if not name or name in member.chaincodes]
    return encode((4, _encode_groups(1, selected)))


def _encode_plan(channel: SimulatedChannel, members: list[_Member], name: str, collection: str) -> bytes:
    refusal = _encode_error(f'failed constructing descriptor for chaincodes:<name:"{name}" > ')
    definition = channel.committed.get(name)
    if definition is None:
        return refusal
    for stored in json.loads(definition.collections or "[]"):
        if stored["name"] == collection and "endorsementPolicy" in stored:
            definition = replace(definition, policy=stored["endorsementPolicy"]["signaturePolicy"])
    endorsers = [member for member in members if name in member.chaincodes]
    layouts = _list_layouts(sorted({member.msp for member in endorsers}), partial(is_endorsed, channel, definition))
    if not layouts:
        return refusal
    quantities = [(3, encode(*((1, encode((1, msp), (2, 1))) for msp in layout))) for layout in layouts]
    return encode((3, encode((1, encode((1, name)) + _encode_groups(2, endorsers) + encode(*quantities)))))


def _list_layouts(msps: Sequence[str], is_enough: Callable[[Sequence[str]], bool]) -> list[tuple[str, ...]]:
    """Return the groups that satisfy a policy, and have no member to spare.

    Like a real peer, this leaves out organizations if there are too many combinations [hyperledger/fabric:
    common/graph/perm.go].
    """
    if not is_enough(msps):
        return []
    if 2 ** len(msps) > _MAX_COMBINATIONS:
        needed = choose_needed(msps, is_enough)
        kept = needed + [msp for msp in msps if msp not in needed]
        while comb(len(kept), len(needed)) > _MAX_COMBINATIONS:
            kept.pop()
        return list(filter(is_enough, combinations(sorted(kept), len(needed))))
    layouts: list[tuple[str, ...]] = []
    for size in range(1, len(msps) + 1):
        for group in combinations(msps, size):
            if not any(set(layout) <= set(group) for layout in layouts) and is_enough(group):
                layouts.append(group)
    return layouts
