"""Decode the policies and chaincode definitions that a peer reports, into the forms that the `peer` command accepts.

Field numbers are from [fabric-protos: common/policies.proto, peer/collection.proto, peer/lifecycle/lifecycle.proto].
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from bevel_tui.platforms.fabric.definitions.policies import CUSTOM_RULE, IMPLICIT_RULES, NUMBERED_ROLES, list_named_msps
from bevel_tui.protobuf import read_bytes, read_fields, read_number, read_text
from bevel_tui.records.preset_problem import printable

_IMPLICIT_META = 3


@dataclass(frozen=True, slots=True)
class LedgerDefinition:
    """A committed chaincode definition. `policy` and `collections` use the keys of Fabric's collections file."""

    name: str
    version: str
    sequence: int
    needs_init: bool
    policy: dict[str, str]
    collections: list[dict[str, Any]]

    def list_policies(self) -> list[str]:
        """Return its signature policies, including those of its collections."""
        texts = [self.policy.get("signaturePolicy")]
        for collection in self.collections:
            texts += [collection["policy"], collection.get("endorsementPolicy", {}).get("signaturePolicy")]
        return [text for text in texts if text]

    def list_msps(self) -> set[str]:
        """Return the MSP IDs that its policies and collections name."""
        return {msp for text in self.list_policies() for msp in list_named_msps(text)}


def read_channel_policy(policy: bytes) -> str:
    """Return a Policy message as it is written in configtx.yaml, or as a `CUSTOM_RULE` if that syntax cannot express it."""
    value = read_bytes(policy, 2)
    if read_number(policy, 1) != _IMPLICIT_META:
        return _read_signature_policy(value)
    rule = read_number(value, 2)
    name = read_text(value, 1)
    return f"{IMPLICIT_RULES[rule]} {name}" if rule < len(IMPLICIT_RULES) and name.isprintable() else CUSTOM_RULE


def _read_signature_policy(envelope: bytes) -> str:
    identities = read_fields(envelope).get(3, ())
    # roles, organizational units and certificates all start with their MSP ID
    custom = CUSTOM_RULE + " ".join(sorted({printable(read_text(identity, 2, 1), 250) for identity in identities}))
    if any(read_number(identity, 1) for identity in identities):  # a principal that is not a role
        return custom
    try:
        principals = [f"'{read_text(one, 2, 1)}.{NUMBERED_ROLES[read_number(one, 2, 2)]}'" for one in identities]
        text = _format_rule(read_bytes(envelope, 2), principals)
    except (IndexError, RecursionError):
        return custom
    if text in principals:
        text = f"OR({text})"
    return text if list_named_msps(text) else custom


def _format_rule(rule: bytes, principals: Sequence[str]) -> str:
    if 2 not in read_fields(rule):
        return principals[read_number(rule, 1)]
    needed = read_number(rule, 2, 1)
    parts = [_format_rule(part, principals) for part in read_fields(read_bytes(rule, 2)).get(2, ())]
    opening = {len(parts): "AND(", 1: "OR("}.get(needed, f"OutOf({needed},")
    return f"{opening}{','.join(parts)})"


def read_definitions(result: bytes) -> list[LedgerDefinition]:
    """Decode a QueryChaincodeDefinitionsResult message. The names are safe to use in file names."""
    return [
        LedgerDefinition(
            read_text(message, 1),
            read_text(message, 3),
            read_number(message, 2),
            bool(read_number(message, 8)),
            _read_application_policy(read_bytes(message, 6)),
            [_read_collection(read_bytes(one, 1)) for one in read_fields(read_bytes(message, 7)).get(1, ())],
        )
        for message in sorted(read_fields(result).get(1, ()))
        if re.fullmatch(r"[A-Za-z0-9_-]+", read_text(message, 1))
    ]


def _read_application_policy(policy: bytes) -> dict[str, str]:
    if read_bytes(policy, 1):
        return {"signaturePolicy": _read_signature_policy(read_bytes(policy, 1))}
    return {"channelConfigPolicy": read_text(policy, 2)}


def _read_collection(config: bytes) -> dict[str, Any]:
    collection: dict[str, Any] = {
        "name": read_text(config, 1),
        "policy": _read_signature_policy(read_bytes(config, 2, 1)),
        "requiredPeerCount": read_number(config, 3),
        "maxPeerCount": read_number(config, 4),
        "blockToLive": read_number(config, 5),
        "memberOnlyRead": bool(read_number(config, 6)),
        "memberOnlyWrite": bool(read_number(config, 7)),
    }
    if read_bytes(config, 8):
        collection["endorsementPolicy"] = _read_application_policy(read_bytes(config, 8))
    return collection
