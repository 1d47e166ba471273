"""What a deployment does to the channels of a running Fabric network, and the changes that they do not support. Pure.

Members and orderers join and leave through updates of channel configurations (`channel_members`). Somebody can also
update a channel without bevel-tui, so the user can overrule each refusal that rests on the record of a channel.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.service_names import refuse_other_names
from bevel_tui.platforms.fabric.chaincode_change_rules import list_chaincode_effects
from bevel_tui.platforms.fabric.channel_members import (
    ManualChanges,
    UnsignedUpdate,
    Update,
    list_orderers,
    name_list,
    owner_of,
)
from bevel_tui.platforms.fabric.history import (
    ChannelHistory,
    find_manual_changes,
    list_organizations_with_keys,
    plan_changes,
    read_facts,
)
from bevel_tui.platforms.fabric.images import read_version
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    fabric_roles,
    find_msp_id,
    has_system_channel,
    is_served_in_cluster,
    list_stated_ids,
    read_state_database,
)
from bevel_tui.platforms.fabric.renewal.users import list_users
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.records.effects import CHANNEL, GENESIS, USER, Effect, make_effect
from bevel_tui.records.network import Network, Organization

_ORDERERS_OF_SYSTEM_CHANNEL = (
    "with Fabric 2.2, the system channel lists the orderers, and new orderers need that channel's latest "
    "block; Bevel has playbooks for this task, but no chart"
)
_ORDERERS_OF_CHANNELS = (
    "the configuration of every channel lists the organizations that run orderers; you can change "
    "the number of their orderers, or remove such an organization from the preset"
)


def list_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """The refusals, then what happens to the channels and the chaincodes."""
    facts = read_facts(past)
    (planned, planner) = plan_changes(past, wanted)
    manual_changes = find_manual_changes(past, wanted)
    yield from check_version(past, wanted)
    yield from check_state_database(past, wanted)
    yield from _check_msp_ids(past, facts, wanted)
    if any(map(is_served_in_cluster, chaincodes(past.deployed))):
        yield from refuse_other_names(
            past.deployed, wanted, "the IDs of the approved chaincode packages depend on these names"
        )
    yield from _check_orderer_counts(past, facts, wanted)
    for channel in channels(wanted):
        if channel.name in facts.participants:
            removed = manual_changes.get(name_list(channel.name, "Application"), ManualChanges()).removed
            members = [name for name in facts.list_members(channel.name) if name not in removed]
            yield from _check_member_keys(past, members, channel.name, channel.participants)
        elif has_system_channel(wanted):
            yield from _check_consortium(past, channel.name, channel.participants)
    yield from dict.fromkeys(effect for one in planner.unsigned for effect in _describe_unsigned(past, one))
    yield from _describe_channels(past, planned, wanted)
    if has_system_channel(wanted):
        yield from _describe_kept_consenters(past, wanted)
    yield from _describe_batches(past, wanted)
    yield from _check_users(past, facts, wanted)
    yield from list_chaincode_effects(past, facts.definitions, wanted)


def _make_refusal(channel: str, code: str, before: str, after: str, reason: str) -> Effect:
    return Effect(f"channel {channel}", before, after, "risk", f"{CHANNEL}{channel}", reason, code, channel)


def _check_msp_ids(past: PermanentFacts, facts: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """An id stays with its organization. The preset of an adopted one may come to state the id that it has."""
    former_ids = {**facts.msp_ids, **list_stated_ids(past.applied)}
    ids = list_stated_ids(wanted)
    with_keys = list_organizations_with_keys(past)
    known_names = with_keys | {update.organization for update in facts.updates}
    owners = {find_msp_id(former_ids, name): name for name in sorted(known_names)}
    for index, organization in enumerate(wanted.organizations):
        name = organization.name
        path = f"organizations[{index}].fabric.msp_id"
        former = find_msp_id(former_ids, name)
        msp = find_msp_id(ids, name)
        if name in with_keys and former != msp and organization.state == "new":
            yield Effect(
                path, former, msp, "found", GENESIS, f"the channels and their blocks identify {name} by this id"
            )
        elif owners.get(msp, name) != name:
            yield Effect(path, "none", msp, "found", GENESIS, f"the channels' blocks identify {owners[msp]} by this id")


def _check_users(past: PermanentFacts, facts: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """A certificate keeps its rights until it is revoked, and a revocation cannot be undone."""
    former_users = {organization.name: list_users(organization) for organization in past.deployed.organizations}
    unmanaged = sorted(facts.participants.keys() - {channel.name for channel in channels(wanted)})
    for organization in wanted.organizations:
        if not organization.managed or organization.state != "new":
            continue
        name = organization.name
        revocations = list(_describe_revocations(organization, former_users.get(name, {})))
        if not revocations:
            continue
        yield from revocations
        if "closed" not in (organization.exposure, past.joined.get(name, organization).exposure):
            sentence = f"{name} is open, so a revoked user can enrol again until you run `bevel-tui close`"
            yield make_effect("revocation-incomplete", name, sentence, "warning")
        missed = ", ".join(channel for channel in unmanaged if name in facts.list_members(channel))
        if missed:
            sentence = f"channels that are no longer in the preset still accept revoked users of {name}: {missed}"
            yield make_effect("revocation-incomplete", name, sentence, "warning")


def _describe_revocations(organization: Organization, former: Mapping[str, Mapping[str, str]]) -> Iterator[Effect]:
    name = organization.name
    users = list_users(organization)
    for user, attributes in former.items():
        if users.get(user) != attributes:
            fate = "gets new keys with other attributes" if user in users else "loses access"
            sentence = f"user {user} of {name} {fate}: its current certificates are revoked"
            yield make_effect("user-revoked", f"{name}/{user}", sentence, "risk", f"{USER}{name}/{user}")


def _check_orderer_counts(past: PermanentFacts, facts: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Channel updates can add and remove orderers only for organizations that have some already (2.5)."""
    owners_by_channel = _list_consenter_owners(facts, wanted)
    founding_owners = [owner_of(orderer) for orderer in list_orderers(past.founding)]
    for index, organization in enumerate(wanted.organizations):
        name = organization.name
        count = fabric_roles(organization).orderers
        counts = [owners.count(name) for owners in owners_by_channel.values()] or [founding_owners.count(name)]
        can_update = count > 0 and not has_system_channel(wanted)
        if set(counts) == {count} or (can_update and 0 not in counts):
            continue
        if can_update and name in founding_owners:
            for channel, owners in owners_by_channel.items():
                if name not in owners:
                    reason = f"{name} has left the orderers of {channel}, and can take part again only with peers"
                    yield _make_refusal(channel, "orderers-left", "0 orderers", str(count), reason)
        elif count or name in list_organizations_with_keys(past):
            reason = _ORDERERS_OF_SYSTEM_CHANNEL if has_system_channel(wanted) else _ORDERERS_OF_CHANNELS
            yield Effect(
                f"organizations[{index}].fabric.orderers", str(max(counts)), str(count), "found", GENESIS, reason
            )


def _list_consenter_owners(facts: ChannelHistory, wanted: Network) -> dict[str, list[str]]:
    """The organization of each consenter, by channel: for the preset's existing channels, or else for all."""
    names = [channel.name for channel in channels(wanted) if channel.name in facts.consenters] or [*facts.consenters]
    owners = {name: [owner_of(orderer) for orderer in facts.list_consenters(name)] for name in names}
    for update in facts.updates:
        may_remain = update.orderer and not update.joins and update.state != "done"
        if may_remain and update.channel in owners:
            owners[update.channel].append(update.organization)
    return owners


def _check_member_keys(
    past: PermanentFacts, members: Sequence[str], channel: str, wanted: Sequence[str]
) -> Iterator[Effect]:
    """An organization that a channel still contains cannot return with new keys."""
    for name in sorted({*wanted} & {*members} - list_organizations_with_keys(past)):
        reason = (
            f"{name} left the network, but {channel} still has its old certificates: use a different name for the "
            "organization, or create another channel"
        )
        yield _make_refusal(channel, "old-certificates", ", ".join(members), ", ".join(wanted), reason)


def _check_consortium(past: PermanentFacts, channel: str, participants: Sequence[str]) -> Iterator[Effect]:
    """2.2: a new channel can contain only members of the system channel's consortium."""
    lacking = [name for name in participants if name not in channels(past.founding)[0].participants]
    if lacking:
        reason = (
            f"{', '.join(lacking)} joined after the genesis was created: with Fabric 2.2, a new channel can include "
            "only members of the system channel's consortium. Create the channel with only consortium members, "
            "then add the other organizations"
        )
        yield _make_refusal(channel, "outside-consortium", "none", ", ".join(participants), reason)


def _describe_unsigned(past: PermanentFacts, unsigned: UnsignedUpdate) -> Iterator[Effect]:
    """A join without a majority is refused. A removal is left out, and the run that asks for it says so."""
    update = unsigned.update
    voters = ", ".join(unsigned.voters)
    name = update.organization
    channel = update.channel
    signers = ", ".join(update.signers) or "nobody"
    lack = f"{count_majority(len(unsigned.voters))} of {voters} must sign, and only {signers} can"
    if update.joins:
        reason = (
            f"{update.orderer or name} cannot join: {lack}. The configuration also lists organizations that left without a "
            "channel update. Create another channel"
        )
        yield _make_refusal(channel, "too-few-signers", voters, f"with {update.orderer or name}", reason)
    elif name not in past.joined and past.is_complete:
        return  # it left in an earlier run
    elif update.orderer and f"{name}/{update.orderer}" in list_orderers(past.applied):
        sentence = (
            f"{update.orderer} of {name} stays a consenter of channel {channel} and counts as failed: {lack}. "
            "The channel's orderers cannot change again"
        )
        yield make_effect("consenter-stays", name, sentence, "warning")
    elif not update.orderer and any(c.name == channel and name in c.participants for c in channels(past.applied)):
        sentence = f"{name} stays in channel {channel}, and its keys stay valid there: {lack}. No new organization can join the channel afterwards"
        yield make_effect("member-stays", name, sentence, "warning")


def _describe_channels(past: PermanentFacts, planned: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    names = {channel.name for channel in channels(wanted)}
    for name in planned.new_channels:
        yield make_effect(
            "channel-created", name, f"channel {name} is created for {', '.join(planned.participants[name])}"
        )
    for channel in channels(past.applied):
        if channel.name not in names and channel.name in planned.participants:
            sentence = f"bevel-tui no longer manages channel {channel.name}; its orderers and peers keep it"
            yield make_effect("channel-unmanaged", channel.name, sentence, "warning")
    for update in planned.updates:
        if update.state != "done" and update.channel in names:
            yield _describe_update(update)


def _describe_kept_consenters(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    staying = {organization.name for organization in wanted.organizations}
    for orderer in list_orderers(past.applied):
        owner, _, name = orderer.partition("/")
        if owner not in staying:
            sentence = f"{name} of {owner} stays a consenter and counts as failed: Fabric 2.2 keeps its orderers"
            yield make_effect("consenter-stays", owner, sentence, "warning")


def _describe_batches(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    former = {channel.name: channel.batch or Batch() for channel in channels(past.deployed)}
    for channel in channels(wanted):
        settings = dict(channel.batch or Batch()).items() if channel.name in former else ()
        changes = [
            f"{name} {value}" for name, value in settings if value not in (None, getattr(former[channel.name], name))
        ]
        if changes:
            sentence = f"channel {channel.name} gets the batch settings {', '.join(changes)}; no node restarts"
            yield make_effect("batch-changes", channel.name, sentence)


def _describe_update(update: Update) -> Effect:
    name = update.organization
    channel = update.channel
    orderer = update.orderer
    if orderer and update.joins:
        return make_effect("consenter-joins", name, f"{orderer} of {name} becomes a consenter of channel {channel}")
    if orderer:
        return make_effect("consenter-leaves", name, f"{orderer} of {name} leaves the consenters of channel {channel}")
    if update.joins:
        return make_effect("member-joins", name, f"{name} joins channel {channel} and can read its history")
    return make_effect("member-leaves", name, f"{name} leaves channel {channel}")


def bound(past: PermanentFacts, organization: str) -> str | None:
    """An organization cannot move while channels contain its certificates. They are valid only for its present place."""
    facts = read_facts(past)
    names = [
        channel.name
        for channel in channels(past.applied)
        if organization in (*facts.list_members(channel.name), *map(owner_of, facts.list_consenters(channel.name)))
    ]
    if not names:
        return None
    return (
        f"the configuration of {', '.join(names)} contains the certificates of {organization}, which would change: "
        "remove the organization from the preset, deploy, and then add it again"
    )


def check_version(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """A network always keeps or never gets a system channel."""
    if has_system_channel(past.founding) != has_system_channel(wanted):
        old_version, new_version = (read_version(network).rpartition(".")[0] for network in (past.founding, wanted))
        reason = "Fabric 2.2 manages its channels with a system channel, which later versions do not have; Bevel has no chart that removes the system channel"
        yield Effect("platform.version", old_version, new_version, "never", GENESIS, reason)


def check_state_database(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """A peer cannot change its database, and all peers of a channel must have the same kind."""
    old_database, new_database = map(read_state_database, (past.founding, wanted))
    if old_database != new_database:
        reason = "the peers' volumes contain the state in this database, and a chaincode's queries depend on it"
        yield Effect("platform.state_database", old_database, new_database, "found", GENESIS, reason)
