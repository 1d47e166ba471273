"""Express a chaincode definition as settings, whether it comes from the ledger or from the preset. No I/O."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress

from bevel_tui.platforms.fabric.configuration.channel_settings import SEPARATOR, ChannelSetting
from bevel_tui.platforms.fabric.definitions.collections import format_collections
from bevel_tui.platforms.fabric.definitions.committed import Definition
from bevel_tui.platforms.fabric.definitions.ledger_messages import LedgerDefinition
from bevel_tui.platforms.fabric.definitions.policies import Policy, Principal, parse_policy
from bevel_tui.text.printable import printable

DEFAULT_POLICY = "/Channel/Application/Endorsement"
_COLLECTION_LABELS = {
    "requiredPeerCount": "required_peers",
    "maxPeerCount": "max_peers",
    "blockToLive": "blocks_to_live",
    "memberOnlyRead": "member_only_read",
    "memberOnlyWrite": "member_only_write",
}


def list_definition_settings(definition: LedgerDefinition) -> dict[str, ChannelSetting]:
    """Return the content of a definition by key. The sequence is not part of it."""
    names = tuple(sorted(printable(collection["name"]) for collection in definition.collections))
    settings = [
        ChannelSetting("version", "version", printable(definition.version), "version"),
        ChannelSetting("policy", "endorsement policy", _describe_policy(definition.policy), "policy"),
        ChannelSetting("init", "initialization", "required" if definition.needs_init else "not required", "init"),
        ChannelSetting("plugins", "plugins", printable(" and ".join(definition.plugins)), "plugins"),
        ChannelSetting("collections", "collections", SEPARATOR.join(names), "collections", names),
    ]
    for collection in definition.collections:
        values = {label: str(collection[key]).lower() for key, label in _COLLECTION_LABELS.items()}
        values["members"] = _normalize_policy(collection["policy"])
        values["endorsement"] = _describe_policy(collection.get("endorsementPolicy", {}))
        name = printable(collection["name"])
        for key, value in values.items():
            settings.append(
                ChannelSetting(f"collections/{name}/{key}", f"{key} of collection {name}", value, "collection")
            )
    return {setting.field: setting for setting in settings}


def list_preset_settings(definition: Definition, msp_ids: Mapping[str, str]) -> dict[str, ChannelSetting]:
    """Return the settings that a deployment commits. `msp_ids` comes from `list_custom_msp_ids`."""
    policy = (
        {"signaturePolicy": definition.endorsement}
        if definition.endorsement
        else {"channelConfigPolicy": DEFAULT_POLICY}
    )
    collections = json.loads(format_collections(definition.collections, msp_ids))
    return list_definition_settings(
        LedgerDefinition("", definition.version, 0, definition.needs_init, policy, collections)
    )


def _describe_policy(policy: Mapping[str, str]) -> str:
    if "signaturePolicy" in policy:
        return _normalize_policy(policy["signaturePolicy"])
    return printable(policy.get("channelConfigPolicy", ""))


def _normalize_policy(text: str) -> str:
    """Return one spelling for policies that differ only in spaces, the order of their parts, or their operators."""
    with suppress(ValueError):
        return _format_policy(parse_policy(text))
    return text


def _format_policy(policy: Policy | Principal) -> str:
    if isinstance(policy, Principal):
        return f"'{policy.msp}.{policy.role}'"
    opening = {len(policy.parts): "AND(", 1: "OR("}.get(policy.needed, f"OutOf({policy.needed},")
    return f"{opening}{','.join(sorted(map(_format_policy, policy.parts)))})"
