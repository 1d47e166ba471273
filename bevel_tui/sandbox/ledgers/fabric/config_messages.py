"""Encodes a simulated channel's configuration and chaincode definitions as Fabric's protobuf messages."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

from bevel_tui.platforms.fabric.definitions.policies import (
    IMPLICIT_RULES,
    NUMBERED_ROLES,
    Policy,
    Principal,
    parse_policy,
)
from bevel_tui.protobuf import encode
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from bevel_tui.sandbox.workloads.shared_state import World

_COLLECTION_FIELDS = ("requiredPeerCount", "maxPeerCount", "blockToLive", "memberOnlyRead", "memberOnlyWrite")


def encode_config(world: World, channel: SimulatedChannel) -> bytes:
    """Encode a channel's organizations, consenters and policies as a Config message."""
    consensus = encode_consensus_type(world.ledger(Ledgers), channel.consenters)
    ordering = (msp for msp in channel.block["orderer"] if msp not in channel.removed_orderer_msps)
    policies = [
        (4, encode((1, name), (2, encode((2, _encode_policy(text)))))) for name, text in channel.policies.items()
    ]
    groups = {
        "Application": encode(*_encode_organizations(channel, channel.members), *policies),
        "Orderer": encode(*_encode_organizations(channel, ordering), (3, consensus)),
    }
    channel_group = encode(*((2, encode((1, name), (2, group))) for name, group in groups.items()))
    return encode((1, channel.sequence), (2, channel_group))


def encode_consensus_type(ledgers: Ledgers, consenters: Mapping[str, str]) -> bytes:
    """Encode the entry of the Orderer group's values that lists the consenters, given as keys by address."""
    entries = []
    for address, key in consenters.items():
        host, _, port = address.rpartition(":")
        certificate = ledgers.certificates.get(key, b"")
        entries.append((1, encode((1, host), (2, int(port)), (3, certificate), (4, certificate))))
    return encode((1, "ConsensusType"), (2, encode((2, encode((1, "etcdraft"), (2, encode(*entries)))))))


def _encode_organizations(channel: SimulatedChannel, ids: Iterable[str]) -> list[tuple[int, bytes]]:
    groups = []
    for msp in ids:
        files = channel.partners[msp].files if msp in channel.partners else {}
        config = encode((1, msp), *((part.number, pem) for part in files for pem in files[part]))
        value = encode((1, "MSP"), (2, encode((2, encode((2, config))))))
        groups.append((2, encode((1, msp), (2, encode((3, value))))))
    return groups


def _encode_policy(text: str) -> bytes:
    rule, _, name = text.partition(" ")
    if rule in IMPLICIT_RULES:
        return encode((1, 3), (2, encode((1, name), (2, IMPLICIT_RULES.index(rule)))))
    return encode((1, 1), (2, _encode_signature_policy(text)))


def _encode_signature_policy(text: str) -> bytes:
    policy = parse_policy(text)
    principals = list(policy.list_principals())

    def encode_rule(rule: Policy | Principal) -> bytes:
        if isinstance(rule, Principal):
            return encode((1, principals.index(rule)))
        return encode((2, encode((1, rule.needed), *((2, encode_rule(part)) for part in rule.parts))))

    roles = (encode((1, principal.msp), (2, NUMBERED_ROLES.index(principal.role))) for principal in principals)
    return encode((2, encode_rule(policy)), *((3, encode((2, role))) for role in roles))


def encode_definitions(channel: SimulatedChannel) -> bytes:
    """Encode the committed chaincodes as a QueryChaincodeDefinitionsResult message."""
    result = b""
    for name, definition in channel.committed.items():
        policy = encode((2, "/Channel/Application/Endorsement"))
        if definition.policy:
            policy = encode((1, _encode_signature_policy(definition.policy)))
        message = encode((1, name), (2, definition.sequence), (3, definition.version), (4, "escc"), (5, "vscc"))
        message += encode((6, policy), (7, _encode_collections(definition.collections)), (8, definition.init_required))
        result += encode((1, message))
    return result


def _encode_collections(text: str) -> bytes:
    package = b""
    for entry in json.loads(text or "[]"):
        config = encode((1, entry["name"]), (2, encode((1, _encode_signature_policy(entry["policy"])))))
        config += encode(*((number, entry[key]) for number, key in enumerate(_COLLECTION_FIELDS, start=3)))
        if "endorsementPolicy" in entry:
            config += encode((8, encode((1, _encode_signature_policy(entry["endorsementPolicy"]["signaturePolicy"])))))
        package += encode((1, encode((1, config))))
    return package
