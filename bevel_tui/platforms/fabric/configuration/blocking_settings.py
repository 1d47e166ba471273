"""Find the settings that stop transactions by themselves, so that an idle ledger is not mistaken for a healthy one.

Each rule needs proof. A policy that names more than roles, for example, is assumed to be satisfiable. No I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from bevel_tui.platforms.fabric.configuration import channel_settings as fields
from bevel_tui.platforms.fabric.configuration.channel_settings import ChannelConfig, ChannelSetting, parse_quantity
from bevel_tui.platforms.fabric.configuration.preset_differences import UNDO_SECTION
from bevel_tui.platforms.fabric.definitions.policies import IMPLICIT_RULES, list_named_msps, parse_policy
from bevel_tui.platforms.fabric.names import channels, fabric_roles, find_msp_id, list_custom_msp_ids
from bevel_tui.records.ledger_configuration import AffectedStage, BlockingSetting
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: The deadline for a commit in Fabric's samples, and that of `bevel-tui contract`, in seconds. A preset that asks for a
#: batch timeout between the two has clients that wait longer.
_USUAL_DEADLINE = 60.0
_LONGEST_DEADLINE = 180.0
#: a transaction holds at least three certificates and three signatures
_SMALLEST_TRANSACTION = 2500
#: the ACL that names each policy, if any, its default, and what it guards [hyperledger/fabric: core/aclmgmt]
_CLIENT_POLICIES: tuple[tuple[str, str, AffectedStage, str], ...] = (
    ("peer/Propose", "Writers", "endorse", "the peers reject the proposals"),
    ("", "/Channel/Writers", "submit", "the orderers reject the transactions"),
    ("gateway/CommitStatus", "Readers", "deliver", "the peers refuse to confirm the commits"),
)
CORRECT = f"Correct the setting with a channel update ({UNDO_SECTION})."
_PERMANENT = "Fabric applies this setting to channel updates too, so it may be permanent (docs/fabric.md#changes-that-cannot-be-undone)."


def list_channel_blockers(network: Network, channel: str, config: ChannelConfig) -> list[BlockingSetting]:
    """Return the settings of a channel that stop the transactions of all, or of some of the preset's organizations."""
    return [
        *_check_ordering(network, channel, config.values),
        *_check_client_policies(network, config),
        *_check_block_policies(config),
    ]


def _check_ordering(network: Network, channel: str, values: Mapping[str, str]) -> Iterator[BlockingSetting]:
    if values.get(fields.CONSENSUS_STATE) == "maintenance":
        reason = "The channel is in maintenance mode, so the orderers reject all transactions"
        yield BlockingSetting(fields.CONSENSUS_STATE, "submit", reason, advice=CORRECT)
    limit = values.get(fields.ABSOLUTE_BYTES)
    if limit and parse_quantity(limit) < _SMALLEST_TRANSACTION:
        reason = f"The orderers reject transactions above {limit}, and every transaction is larger"
        yield BlockingSetting(fields.ABSOLUTE_BYTES, "submit", reason, advice=_PERMANENT)
    timeout = values.get(fields.BATCH_TIMEOUT, "")
    batch = next(one.batch for one in channels(network) if one.name == channel)
    is_intended = batch is not None and parse_quantity(batch.timeout or "") == parse_quantity(timeout)
    fills_at_once = values.get(fields.MAX_MESSAGES) == "1"
    fills_at_once = fills_at_once or parse_quantity(values.get(fields.PREFERRED_BYTES, "")) < _SMALLEST_TRANSACTION
    if parse_quantity(timeout) > (_LONGEST_DEADLINE if is_intended else _USUAL_DEADLINE) and not fills_at_once:
        reason = (
            f"Unless a block fills up, a transaction waits {_spell_duration(timeout)}, which is longer than clients do"
        )
        advice = "Set a shorter `batch.timeout` for the channel in the preset, such as 500ms, and deploy."
        yield BlockingSetting(fields.BATCH_TIMEOUT, "order", reason, advice=advice)


def _spell_duration(duration: str) -> str:
    seconds = parse_quantity(duration)
    return f"{seconds / 60:.0f} minutes" if seconds >= 120 else f"{seconds:.0f} seconds"


def _check_client_policies(network: Network, config: ChannelConfig) -> Iterator[BlockingSetting]:
    """Check each policy that a transaction must pass, for the users of each organization or else its administrator."""
    members = config.msps.get("Application", [])
    ids = list_custom_msp_ids(network)
    clients = [organization for organization in network.organizations if find_msp_id(ids, organization.name) in members]
    for resource, default, stage, consequence in _CLIENT_POLICIES:
        acl = config.settings.get(f"Application/ACLs/{resource}")
        path = _resolve_path(acl.value if acl else default)
        if acl is None and path not in config.policies:
            continue
        refused = []
        for organization in clients:
            roles = ("member", "client") if fabric_roles(organization).users else ("member", "client", "admin")
            if not _is_met(config, path, [find_msp_id(ids, organization.name)], roles):
                refused.append(organization.name)
        field = acl.field if acl else _name_field(path)
        if refused and len(refused) == len(clients):
            yield BlockingSetting(field, stage, f"No client satisfies policy {path}, so {consequence}", advice=CORRECT)
            continue
        for name in refused:
            reason = f"The clients of {name} do not satisfy policy {path}, so {consequence}"
            yield BlockingSetting(field, stage, reason, name, CORRECT)


def _check_block_policies(config: ChannelConfig) -> Iterator[BlockingSetting]:
    path = "/Channel/Orderer/BlockValidation"
    orderers = config.msps.get("Orderer", [])
    is_raft = fields.CONSENTERS in config.settings  # only the leader signs a block
    if is_raft and _has_no_signer(config, path, orderers, "orderer"):
        reason = f"No orderer's signature satisfies policy {path}, so the peers reject every new block"
        yield BlockingSetting(_name_field(path), "deliver", reason, advice=_PERMANENT)
    path = "/Channel/Readers"
    members = config.msps.get("Application", [])
    if members and _has_no_signer(config, path, members, "peer"):
        reason = f"No peer satisfies policy {path}, so the orderers deliver no blocks"
        yield BlockingSetting(_name_field(path), "deliver", reason, advice=CORRECT)


def _has_no_signer(config: ChannelConfig, path: str, msps: Iterable[str], role: str) -> bool:
    """Return whether a policy exists, and no single node with `role` in any of `msps` satisfies it."""
    return path in config.policies and not any(_is_met(config, path, [msp], ("member", role)) for msp in msps)


def list_definition_blockers(settings: Mapping[str, ChannelSetting], config: ChannelConfig) -> list[BlockingSetting]:
    """Return a chaincode's endorsement policy if the peers of all the channel's members together cannot satisfy it."""
    text = settings["policy"].value
    members = config.msps.get("Application", [])
    roles = ("member", "peer")
    is_reference = "(" not in text and " " not in text
    if _is_met(config, _resolve_path(text), members, roles) if is_reference else _is_rule_met(text, members, roles):
        return []
    strangers = sorted(list_named_msps(config.policies.get(text, text)).difference(members))
    reason = "The channel's peers cannot satisfy the endorsement policy"
    if strangers:
        reason += f", because no member has the MSP ID {join_names(strangers, 'or', most=3)}"
    advice = "Correct the chaincode's `endorsement` in the preset, and deploy."
    return [BlockingSetting("policy", "endorse", reason, advice=CORRECT if is_reference else advice)]


def _resolve_path(reference: str) -> str:
    return reference if reference.startswith("/") else f"/Channel/Application/{reference}"


def _name_field(path: str) -> str:
    group, _, name = path.removeprefix("/Channel").rpartition("/")
    return f"{group}/Policies/{name}".removeprefix("/")


def _is_met(config: ChannelConfig, path: str, msps: Collection[str], roles: Collection[str]) -> bool:
    """Return whether signatures from `msps` may satisfy a policy [hyperledger/fabric: common/policies/implicitmeta.go]."""
    text = config.policies.get(path)
    if text is None:
        return False
    rule, _, name = text.partition(" ")
    if rule not in IMPLICIT_RULES:
        return _is_rule_met(text, msps, roles)
    groups = config.subgroups[path.rpartition("/")[0]]
    needed = {"ANY": 1, "ALL": len(groups), "MAJORITY": len(groups) // 2 + 1}[rule] if groups else 0
    return sum(_is_met(config, f"{group}/{name}", msps, roles) for group in groups) >= needed


def _is_rule_met(text: str, msps: Collection[str], roles: Collection[str]) -> bool:
    try:
        return parse_policy(text).is_satisfied_by(msps, roles)
    except (ValueError, IndexError, RecursionError):
        return True
