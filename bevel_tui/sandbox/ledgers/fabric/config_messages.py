"""Encodes a simulated channel's configuration and chaincode definitions as Fabric's protobuf messages."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.platforms.fabric.definitions.policies import (
    IMPLICIT_RULES,
    NUMBERED_ROLES,
    Policy,
    Principal,
    parse_policy,
)
from bevel_tui.platforms.fabric.msp import MspPart
from bevel_tui.reachability.protocols.protobuf import encode
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, SimulatedDefinition
from bevel_tui.sandbox.workloads.shared_state import World

_COLLECTION_FIELDS = ("requiredPeerCount", "maxPeerCount", "blockToLive", "memberOnlyRead", "memberOnlyWrite")
#: [fabric-genesis/files/configtx_2_5.tpl]
_BATCH_SIZES = {"max_message_count": 10, "absolute_max_bytes": 98 << 20, "preferred_max_bytes": 1 << 20}
DEFAULT_BATCH: dict[str, Any] = {"timeout": "2s", **_BATCH_SIZES}
_ACCESS_POLICIES = {"Readers": "ANY Readers", "Writers": "ANY Writers"}
#: the type of a configuration transaction
CONFIG = 1


def encode_config(world: World, channel: SimulatedChannel) -> bytes:
    """Encode a channel's configuration as a Config message."""
    consensus = encode_consensus_type(world.ledger(Ledgers), channel.consenters, channel.is_in_maintenance)
    batch = DEFAULT_BATCH | channel.batch
    sizes = encode(*((number, batch[key]) for number, key in enumerate(_BATCH_SIZES, start=1)))
    application = (
        *_encode_organizations(world.ledger(Ledgers), channel, "Application", channel.members),
        *_encode_policies(_ACCESS_POLICIES | channel.policies),
    )
    orderer = (
        *_encode_organizations(world.ledger(Ledgers), channel, "Orderer", channel.ordering),
        (3, consensus),
        _encode_value("BatchSize", sizes),
        _encode_value("BatchTimeout", encode((1, batch["timeout"]))),
        *_encode_policies(_ACCESS_POLICIES | {"BlockValidation": "ANY Writers"}),
    )
    groups = {"Application": encode(*application), "Orderer": encode(*orderer)}
    subgroups = ((2, encode((1, name), (2, group))) for name, group in groups.items())
    updates = sum(block.transaction["type"] == CONFIG for block in channel.blocks)
    return encode((1, updates), (2, encode(*subgroups, *_encode_policies(_ACCESS_POLICIES))))


def _encode_value(name: str, value: bytes) -> tuple[int, bytes]:
    return 3, encode((1, name), (2, encode((2, value))))


def _encode_policies(policies: Mapping[str, str]) -> list[tuple[int, bytes]]:
    return [(4, encode((1, name), (2, encode((2, _encode_policy(text)))))) for name, text in policies.items()]


def encode_consensus_type(ledgers: Ledgers, consenters: Mapping[str, str], is_in_maintenance: bool = False) -> bytes:
    """Encode the entry of the Orderer group's values that lists the consenters, given as keys by address."""
    entries = []
    for address, key in consenters.items():
        host, _, port = address.rpartition(":")
        certificate = ledgers.certificates.get(key, b"")
        entries.append((1, encode((1, host), (2, int(port)), (3, certificate), (4, certificate))))
    return _encode_value("ConsensusType", encode((1, "etcdraft"), (2, encode(*entries)), (3, is_in_maintenance)))[1]


def _encode_organizations(
    ledgers: Ledgers, channel: SimulatedChannel, group: str, ids: Iterable[str]
) -> list[tuple[int, bytes]]:
    groups = []
    for msp in ids:
        root = ledgers.certificates.get(channel.authority_keys.get(msp, ""))
        files = channel.partners[msp].files if msp in channel.partners else {MspPart.TLS_ROOTS: (root,) if root else ()}
        config = encode((1, msp), *((part.number, pem) for part in files for pem in files[part]))
        values = [_encode_value("MSP", encode((2, config)))]
        if addresses := channel.addresses.get(f"{group}/{msp}/Endpoints"):
            values.append(_encode_value("Endpoints", encode(*((1, address) for address in addresses))))
        if addresses := channel.addresses.get(f"{group}/{msp}/AnchorPeers"):
            peers = (address.rpartition(":") for address in addresses)
            anchors = encode(*((1, encode((1, host), (2, int(port)))) for host, _, port in peers))
            values.append(_encode_value("AnchorPeers", anchors))
        policies = _encode_policies(dict.fromkeys(("Readers", "Writers", "Endorsement"), f"OR('{msp}.member')"))
        groups.append((2, encode((1, msp), (2, encode(*values, *policies)))))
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
    messages = (encode((1, name)) + encode_definition(one, first=2) for name, one in channel.committed.items())
    return encode(*((1, message) for message in messages))


def encode_definition(definition: SimulatedDefinition, first: int = 1) -> bytes:
    """Encode the fields that the lifecycle's results share. `first` is the field number of the sequence."""
    policy = encode((2, "/Channel/Application/Endorsement"))
    if definition.policy:
        policy = encode((1, _encode_signature_policy(definition.policy)))
    collections = _encode_collections(definition.collections)
    values: tuple[int | str | bytes, ...] = (
        definition.sequence,
        definition.version,
        "escc",
        "vscc",
        policy,
        collections,
        definition.init_required,
    )
    return encode(*enumerate(values, start=first))


def _encode_collections(text: str) -> bytes:
    package = b""
    for entry in json.loads(text or "[]"):
        config = encode((1, entry["name"]), (2, encode((1, _encode_signature_policy(entry["policy"])))))
        config += encode(*((number, entry[key]) for number, key in enumerate(_COLLECTION_FIELDS, start=3)))
        if "endorsementPolicy" in entry:
            config += encode((8, encode((1, _encode_signature_policy(entry["endorsementPolicy"]["signaturePolicy"])))))
        package += encode((1, encode((1, config))))
    return package
