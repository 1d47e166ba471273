"""Compare two versions of a configuration, and say which stages of a transaction each difference can break for whom.

`_EFFECTS` has one row for each kind of setting. A row also says in which direction a change can do harm, so that an
admission, a renewal or the repair of a fault is never a suspect. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.platforms.fabric.configuration.certificate_names import remove_expiry
from bevel_tui.platforms.fabric.configuration.channel_settings import (
    SEPARATOR,
    ChannelSetting,
    parse_quantity,
    split_items,
)
from bevel_tui.records.ledger_configuration import AffectedStage, SettingChange

#: a batch timeout in seconds that clients are expected to wait for; new channels start with 2
_USUAL_BATCH_SECONDS = 3.0
#: the length from which a changed list is shown without its unchanged items
_LONG_LIST = 90
#: the policies of a new channel, by name [fabric-genesis/files/configtx_2_5.tpl]
_DEFAULT_POLICIES = {
    "Readers": ("ANY Readers", "OR('{}.member')"),
    "Writers": ("ANY Writers", "OR('{}.member')"),
    "Endorsement": ("MAJORITY Endorsement", "OR('{}.member')"),
    "BlockValidation": ("ANY Writers",),
}
#: the stages that need each resource, and its default policy [hyperledger/fabric: core/aclmgmt/defaultaclprovider.go]
_ACLS: dict[str, tuple[AffectedStage, str]] = {
    "peer/Propose": ("endorse", "Writers"),
    "peer/ChaincodeToChaincode": ("endorse", "Writers"),
    "gateway/CommitStatus": ("deliver", "Readers"),
    "gateway/ChaincodeEvents": ("deliver", "Readers"),
    "event/Block": ("deliver", "Readers"),
    "event/FilteredBlock": ("deliver", "Readers"),
}


def _always(old: str, new: str) -> bool:
    return True


def _is_lower(old: str, new: str) -> bool:
    return parse_quantity(new) < parse_quantity(old)


def _is_slower(old: str, new: str) -> bool:
    return parse_quantity(new) > max(parse_quantity(old), _USUAL_BATCH_SECONDS)


def _loses_item(old: str, new: str) -> bool:
    return not set(map(remove_expiry, split_items(old))) <= set(map(remove_expiry, split_items(new)))


def _gains_item(old: str, new: str) -> bool:
    return _loses_item(new, old)


def _differs_from(*harmless: str) -> Callable[[str, str], bool]:
    return lambda old, new: new not in harmless


def _changes_items(old: str, new: str) -> bool:
    return _loses_item(old, new) or _gains_item(old, new)


class _Effect(NamedTuple):
    """What a setting can break if `can_harm(old, new)`. `is_local` means that only its own organization is affected."""

    stages: tuple[AffectedStage, ...]
    can_harm: Callable[[str, str], bool] = _always
    is_local: bool = False


#: The others need an organization's endorsements and orderers, so its identities matter to everybody.
_IDENTITY: tuple[AffectedStage, ...] = ("connect", "endorse", "submit", "deliver", "validate")
_CONSENSUS: tuple[AffectedStage, ...] = ("submit", "order")
_CONTRACT: tuple[AffectedStage, ...] = ("endorse", "validate")
_HARMLESS = _Effect(())
_EFFECTS = {
    "BatchTimeout": _Effect(("order",), _is_slower),
    "max_message_count": _Effect(("order",), _is_lower),
    "preferred_max_bytes": _Effect(("order",), _is_lower),
    "absolute_max_bytes": _Effect(("submit",), _is_lower),
    "state": _Effect(("submit", "order", "deliver"), _differs_from("normal")),
    "type": _Effect(_CONSENSUS),
    "consenters": _Effect(_CONSENSUS, _changes_items),
    "consenter_certs": _Effect(("connect", *_CONSENSUS), _loses_item),
    "tick_interval": _Effect(_CONSENSUS, _differs_from("500ms")),
    "election_tick": _Effect(_CONSENSUS, _differs_from("10")),
    "heartbeat_tick": _Effect(_CONSENSUS, _differs_from("1")),
    "max_inflight_blocks": _Effect(("order",), _is_lower),
    "snapshot_interval_size": _Effect(("order",), _is_lower),
    "Endpoints": _Effect(("submit", "deliver"), _loses_item),
    "OrdererAddresses": _Effect(("submit", "deliver"), _loses_item),
    "AnchorPeers": _Effect(("connect", "endorse"), _loses_item),
    "members": _Effect((*_IDENTITY, "order"), _loses_item),  # an organization takes its orderers' TLS roots with it
    "Capabilities": _Effect(("endorse", "order", "deliver", "validate")),
    "Readers": _Effect(("connect", "endorse", "deliver")),
    "Writers": _Effect(("endorse", "submit", "deliver")),
    "Endorsement": _Effect(_CONTRACT),
    "BlockValidation": _Effect(("deliver",)),
    "Admins": _HARMLESS,
    "LifecycleEndorsement": _HARMLESS,
    "mod_policy": _HARMLESS,
    "Consortium": _HARMLESS,
    "root_certs": _Effect(_IDENTITY, _loses_item),
    "intermediate_certs": _Effect(_IDENTITY, _loses_item),
    "tls_root_certs": _Effect(("connect", "endorse", *_CONSENSUS, "deliver"), _loses_item),
    "tls_intermediate_certs": _Effect(("connect", "endorse", *_CONSENSUS, "deliver"), _loses_item),
    "admins": _Effect(("endorse", "submit"), _loses_item, is_local=True),
    "revocation_list": _Effect(_IDENTITY, _gains_item),
    "organizational_units": _Effect(_IDENTITY, _differs_from("")),
    "node_ous": _Effect(_IDENTITY, _differs_from("enabled")),
    "node_ou": _Effect(_IDENTITY, _loses_item),
    # the parts of a chaincode definition
    "sequence": _HARMLESS,
    "version": _Effect(_CONTRACT),
    "policy": _Effect(_CONTRACT),
    "init": _Effect(("endorse",), _differs_from("not required")),
    "plugins": _Effect(_CONTRACT),
    "collections": _Effect(_CONTRACT, _loses_item),
    "collection": _Effect(_CONTRACT),
}
#: for a setting that is not in the table, such as a policy with a name of its own
_UNKNOWN = _Effect(("connect", "endorse", "submit", "order", "deliver", "validate"), lambda old, new: bool(old))


def describe_change(setting: ChannelSetting, old: str, new: str, owners: Mapping[str, str]) -> SettingChange:
    """Return the change of a setting from `old` to `new`, with its possible effects."""
    effect = _find_effect(setting)
    stages = effect.stages if effect.can_harm(old, new) else ()
    organization = owners.get(setting.msp, setting.msp) if effect.is_local else ""
    if setting.items and len(old) + len(new) > _LONG_LIST:
        old_items = split_items(old)
        new_items = split_items(new)
        old = _abbreviate(old_items, new_items)
        new = _abbreviate(new_items, old_items)
    return SettingChange(setting.field, setting.label, old, new, stages, organization)


def _find_effect(setting: ChannelSetting) -> _Effect:
    if setting.kind == "ACL":
        stage, policy = _ACLS.get(setting.field.partition("/ACLs/")[2], (None, ""))
        defaults = ("", policy, f"/Channel/Application/{policy}")
        return _Effect((stage,), _differs_from(*defaults)) if stage else _HARMLESS
    effect = _EFFECTS.get(setting.kind, _UNKNOWN)
    if setting.kind not in _DEFAULT_POLICIES:
        return effect
    texts = (text.replace("{}", setting.msp) for text in _DEFAULT_POLICIES[setting.kind])
    is_local = setting.kind == "Writers" and setting.field.startswith(f"Application/{setting.msp}/")
    return effect._replace(can_harm=_differs_from(*texts), is_local=is_local)


def _abbreviate(items: Sequence[str], others: Sequence[str]) -> str:
    own_items = [item for item in items if item not in others]
    parts = own_items[:3] + ([f"{len(own_items) - 3} more"] if own_items[3:] else [])
    if len(own_items) < len(items):
        parts.append(f"{len(items) - len(own_items)} unchanged")
    return SEPARATOR.join(parts)


def compare_settings(
    old: Mapping[str, ChannelSetting], new: Mapping[str, ChannelSetting], owners: Mapping[str, str]
) -> list[SettingChange]:
    """Return the differences between two versions. Something that is added or removed is listed without its parts."""
    changes = []
    for field, setting in {**old, **new}.items():
        old_value = old[field].value if field in old else ""
        new_value = new[field].value if field in new else ""
        is_in_both = field in old and field in new
        if old_value != new_value and (is_in_both or _has_owner(setting, new if field in old else old)):
            longest = max(old.get(field, setting), setting, key=lambda one: len(one.items))
            changes.append(describe_change(longest, old_value, new_value, owners))
    return changes


def _has_owner(setting: ChannelSetting, version: Mapping[str, ChannelSetting]) -> bool:
    """Return whether the organization, consenter or collection that a setting belongs to exists in `version`."""
    if setting.kind in ("consenter_certs", "collection"):
        return False
    return not setting.msp or f"{setting.field.partition('/')[0]}/{setting.msp}/MSP/node_ous" in version
