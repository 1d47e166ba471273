"""Describe how a deployment affects the channels of a running Fabric network, and refuse unsupported changes.

Members and orderers join and leave through channel configuration updates (see `channel_members`). A channel may also
have been updated without bevel-tui, so the user can override any refusal that is based on the channel's recorded state.
This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.absence import make_need
from bevel_tui.platforms.common.membership import MEMBER_STAYS, STAYS
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.service_names import refuse_naming_change
from bevel_tui.platforms.fabric.channel_members import (
    ManualChanges,
    UnsignedUpdate,
    Update,
    list_orderers,
    name_list,
    owner_of,
)
from bevel_tui.platforms.fabric.configuration.capabilities import V3_0, list_unsupported_channels
from bevel_tui.platforms.fabric.endorsement.channel_policies import check_chaincodes
from bevel_tui.platforms.fabric.history import (
    ChannelHistory,
    compare_with_ledger,
    find_manual_changes,
    get_channel_history,
    list_organizations_with_keys,
    plan_changes,
    read_facts,
)
from bevel_tui.platforms.fabric.images import read_version
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    find_msp_id,
    has_system_channel,
    is_served_in_cluster,
    list_custom_msp_ids,
    list_users,
    read_state_database,
)
from bevel_tui.platforms.fabric.partners.membership_rules import list_partner_effects
from bevel_tui.platforms.fabric.rules.chaincode_change_rules import list_chaincode_effects
from bevel_tui.platforms.fabric.rules.collection_rules import refuse_new_shortages
from bevel_tui.platforms.fabric.rules.orderers.announcements import describe_changes
from bevel_tui.platforms.fabric.rules.orderers.orderer_change import list_consenter_changes
from bevel_tui.platforms.fabric.rules.orderers.refusals import check_dropped_channels, check_orderer_counts
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.records.effects import CHANNEL, GENESIS, SETTING_KEPT, USER, Effect, make_effect
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.remedy import advise
from bevel_tui.text.enumerations import join_names


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield the refused changes, followed by the deployment's effects on the channels and chaincodes."""
    facts = read_facts(recorded_state)
    planned, planner = plan_changes(recorded_state, wanted)
    manual_changes = find_manual_changes(recorded_state, wanted)
    yield from check_version(recorded_state, wanted)
    yield from _check_capabilities(recorded_state, wanted)
    yield from check_state_database(recorded_state, wanted)
    yield from _check_msp_ids(recorded_state, facts, wanted)
    if any(map(is_served_in_cluster, chaincodes(recorded_state.deployed))):
        yield from refuse_naming_change(
            recorded_state.deployed, wanted, "the IDs of the approved chaincode packages depend on these names"
        )
    yield from check_orderer_counts(recorded_state, wanted)
    consenter_changes = list_consenter_changes(planned, wanted)
    yield from check_dropped_channels(recorded_state, planned, wanted, consenter_changes)
    for channel in channels(wanted):
        if channel.name in facts.participants:
            removed = manual_changes.get(name_list(channel.name, "Application"), ManualChanges()).removed
            members = [name for name in facts.list_members(channel.name) if name not in removed]
            yield from _check_member_keys(recorded_state, members, channel.name, channel.participants)
        elif has_system_channel(wanted):
            yield from _check_consortium(recorded_state, channel.name, channel.participants)
    unsigned = (effect for one in planner.unsigned for effect in _describe_unsigned(recorded_state, wanted, one))
    yield from dict.fromkeys(unsigned)
    yield from (make_need(name, reason) for name, reason in planner.needed.items())
    yield from compare_with_ledger(recorded_state, wanted).effects
    yield from _describe_channels(recorded_state, planned, wanted)
    yield from _check_last_channels(recorded_state, facts, planned, wanted)
    yield from describe_changes(consenter_changes, planned, wanted)
    yield from list_partner_effects(recorded_state, planned, wanted)
    yield from check_chaincodes(recorded_state, planned, wanted)
    yield from refuse_new_shortages(recorded_state.deployed, wanted)
    if has_system_channel(wanted):
        yield from _describe_remaining_consenters(recorded_state, wanted)
    yield from _describe_batches(recorded_state, wanted)
    yield from _check_users(recorded_state, facts, wanted)
    yield from list_chaincode_effects(recorded_state, facts.definitions, wanted)


def _make_refusal(channel: str, code: str, before: str, after: str, reason: str) -> Effect:
    return Effect(f"channel {channel}", before, after, "risk", f"{CHANNEL}{channel}", reason, code, channel)


def _check_msp_ids(recorded_state: PermanentFacts, facts: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Refuse to change an organization's MSP ID or to give it to another organization.

    An adopted organization is exempt from the first rule, so that its preset can be corrected to the ID it really has.
    """
    previous_ids = {**facts.msp_ids, **list_custom_msp_ids(recorded_state.applied)}
    ids = list_custom_msp_ids(wanted)
    with_keys = list_organizations_with_keys(recorded_state)
    known_names = with_keys | {update.organization for update in facts.updates}
    owners = {find_msp_id(previous_ids, name): name for name in sorted(known_names)}
    for index, organization in enumerate(wanted.organizations):
        name = organization.name
        path = f"organizations[{index}].fabric.msp_id"
        previous = find_msp_id(previous_ids, name)
        msp = find_msp_id(ids, name)
        if name in with_keys and previous != msp and organization.state == "new":
            reason = (
                f"the channels and their blocks identify {name} by this ID. "
                "To keep the ledger, add another organization with the new ID instead"
            )
            yield Effect(path, previous, msp, "found", GENESIS, reason)
        elif owners.get(msp, name) != name:
            reason = f"existing blocks already use this ID for {owners[msp]}. To keep the ledger, choose another ID"
            yield Effect(path, "none", msp, "found", GENESIS, reason)


def _check_users(recorded_state: PermanentFacts, facts: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Yield the effects of revoking users.

    A certificate keeps its permissions until it is revoked, which is permanent.
    """
    previous_users = {
        organization.name: list_users(organization) for organization in recorded_state.deployed.organizations
    }
    unmanaged = sorted(facts.participants.keys() - {channel.name for channel in channels(wanted)})
    for organization in wanted.organizations:
        if not organization.managed or organization.state != "new":
            continue
        name = organization.name
        revocations = list(_describe_revocations(organization, previous_users.get(name, {})))
        if not revocations:
            continue
        yield from revocations
        if "closed" not in (organization.exposure, recorded_state.joined.get(name, organization).exposure):
            sentence = f"{name} is open, so a revoked user can enrol again until you run `bevel-tui close`"
            yield make_effect("revocation-incomplete", name, sentence, "warning")
        missed = ", ".join(channel for channel in unmanaged if name in facts.list_members(channel))
        if missed:
            sentence = f"channels that are no longer in the preset still accept revoked users of {name}: {missed}"
            yield make_effect("revocation-incomplete", name, sentence, "warning")


def _describe_revocations(organization: Organization, previous: Mapping[str, Mapping[str, str]]) -> Iterator[Effect]:
    name = organization.name
    users = list_users(organization)
    for user, attributes in previous.items():
        if users.get(user) != attributes:
            if user in users:
                sentence = f"user {name}/{user} gets new keys and attributes, and its current certificates are revoked"
            else:
                sentence = f"user {name}/{user} loses access: its current certificates are revoked"
            result = f"the previous certificates of user {name}/{user} were revoked"
            yield make_effect("user-revoked", f"{name}/{user}", sentence, "risk", f"{USER}{name}/{user}", result=result)


def _check_member_keys(
    recorded_state: PermanentFacts, members: Sequence[str], channel: str, wanted: Sequence[str]
) -> Iterator[Effect]:
    """Refuse to let an organization rejoin with new keys while the channel still has its old certificates."""
    for name in sorted({*wanted} & {*members} - list_organizations_with_keys(recorded_state)):
        reason = (
            f"{name} left the network, but {channel} still has its old certificates: use a different name for the "
            "organization, or create another channel"
        )
        yield _make_refusal(channel, "old-certificates", ", ".join(members), ", ".join(wanted), reason)


def _check_consortium(recorded_state: PermanentFacts, channel: str, participants: Sequence[str]) -> Iterator[Effect]:
    """Refuse a new Fabric 2.2 channel that has participants outside the system channel's consortium."""
    outsiders = [name for name in participants if name not in channels(recorded_state.founding)[0].participants]
    if outsiders:
        reason = (
            f"{', '.join(outsiders)} joined after the genesis was created: with Fabric 2.2, a new channel can include "
            "only members of the system channel's consortium. Create the channel with only consortium members, "
            "then add the other organizations"
        )
        yield _make_refusal(channel, "outside-consortium", "none", ", ".join(participants), reason)


def _describe_unsigned(recorded_state: PermanentFacts, wanted: Network, unsigned: UnsignedUpdate) -> Iterator[Effect]:
    """Yield the effect of a channel update that cannot be signed by a majority.

    An update that adds a member or orderer is refused. One that removes a member or orderer is skipped, and only the
    deployment that first requests the removal reports that.
    """
    update = unsigned.update
    voters = ", ".join(unsigned.voters)
    name = update.organization
    channel = update.channel
    required = count_majority(len(unsigned.voters))
    if unsigned.policy:
        shortfall = f"your organizations do not satisfy the channel's Admins policy, {unsigned.policy}"
    elif update.signers:
        shortfall = f"{required} of {voters} must sign, but only {', '.join(update.signers)} can"
    else:
        shortfall = f"{required} of {voters} must sign, but none of them can"
    if update.joins:
        reason = (
            f"{update.orderer or name} cannot join: {shortfall}. The others use other tools, or left "
            "without a channel update. Collect their signatures (docs/fabric.md#change-a-channel-policy), or create another channel"
        )
        yield _make_refusal(channel, "too-few-signers", voters, f"with {update.orderer or name}", reason)
    elif update.partner:
        sentence = f"{name} cannot be removed from channel {channel}: {shortfall}. Collect the signatures by hand (docs/fabric.md#change-a-channel-policy)"
        yield make_effect("too-few-signers", channel, sentence, "never")
    elif name not in recorded_state.joined and recorded_state.is_complete:
        return  # the organization left in an earlier run
    elif update.orderer and f"{name}/{update.orderer}" in list_orderers(recorded_state.applied):
        sentence = (
            f"{name}/{update.orderer} remains a consenter of channel {channel} and counts as down: {shortfall}. "
            "The channel's orderers can no longer be changed"
        )
        yield _describe_skipped_removal(wanted, "consenter-stays", name, sentence)
    elif update.kind == "member" and any(
        c.name == channel and name in c.participants for c in channels(recorded_state.applied)
    ):
        sentence = f"{name} remains in channel {channel} with valid keys: {shortfall}. No new organization can join the channel afterwards"
        yield _describe_skipped_removal(wanted, MEMBER_STAYS, name, sentence)


def _describe_skipped_removal(wanted: Network, code: str, name: str, sentence: str) -> Effect:
    """Return a risk, or a warning if the whole organization leaves. `departures` then knows whether it has keys."""
    if all(organization.name != name for organization in wanted.organizations):
        return make_effect(code, name, sentence, "warning")
    advice = "Undo the change, or collect the signatures by hand (docs/fabric.md#change-a-channel-policy)."
    return replace(make_effect(code, name, sentence, "risk", STAYS + name, result=sentence), remedy=advise(advice))


def _describe_channels(recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    names = {channel.name for channel in channels(wanted)}
    for name in planned.new_channels:
        result = f"channel {name} was created for {join_names(planned.participants[name])}"
        yield make_effect(
            "channel-created",
            name,
            f"channel {name} is created for {join_names(planned.participants[name])}",
            result=result,
        )
    for channel in channels(recorded_state.applied):
        if channel.name not in names and channel.name in planned.participants:
            sentence = f"bevel-tui no longer manages channel {channel.name}; it remains on its orderers and peers"
            yield make_effect("channel-unmanaged", channel.name, sentence, "warning")
    for update in planned.updates:
        if update.state != "done" and update.channel in names and not update.partner and update.kind == "member":
            yield _describe_member_update(update)


def _check_last_channels(
    recorded_state: PermanentFacts, facts: ChannelHistory, planned: ChannelHistory, wanted: Network
) -> Iterator[Effect]:
    """Ask for consent if an organization stays in the preset, but loses its last channel.

    The edit decides, not the updates: another operator may have planned them already, and they may take several runs.
    """
    previous = recorded_state.attempted or recorded_state.applied
    members = {name for channel in planned.participants for name in planned.list_members(channel)}
    former_members = {name for channel in facts.participants for name in facts.list_members(channel)}
    if any(update.state != "done" for update in get_channel_history(recorded_state).updates):
        former_members |= _list_participants(recorded_state.deployed)
    leaving = (_list_participants(previous) & former_members) - members
    for name in (organization.name for organization in wanted.organizations if organization.name in leaving):
        sentence = f"{name} loses access to the ledger, because it leaves its last channel"
        yield make_effect("last-channel", name, sentence, "risk", name, result=f"{name} is no longer in any channel")


def _list_participants(network: Network) -> set[str]:
    return {name for channel in channels(network) for name in channel.participants}


def _describe_remaining_consenters(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    remaining = {organization.name for organization in wanted.organizations}
    for orderer in list_orderers(recorded_state.applied):
        owner = owner_of(orderer)
        if owner not in remaining:
            sentence = f"{orderer} remains a consenter and counts as down: orderers cannot be removed with Fabric 2.2"
            yield make_effect("consenter-stays", owner, sentence, "warning")


def _describe_batches(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    previous = {channel.name: channel.batch or Batch() for channel in channels(recorded_state.deployed)}
    for channel in channels(wanted):
        settings = dict(channel.batch or Batch()).items() if channel.name in previous else ()
        changes = [
            f"{name} {value}" for name, value in settings if value not in (None, getattr(previous[channel.name], name))
        ]
        if changes:
            sentence = (
                f"the batch settings of channel {channel.name} change to {', '.join(changes)}; no restart is needed"
            )
            result = f"the batch settings of channel {channel.name} changed to {', '.join(changes)}"
            yield make_effect("batch-changes", channel.name, sentence, result=result)
        omitted = {name for name, value in settings if value is None}
        kept = [f"{name} {value}" for name, value in previous.get(channel.name, ()) if value and name in omitted]
        if kept:
            sentence = (
                f"channel {channel.name} keeps {join_names(kept)}, which the preset now omits. "
                "To change a batch setting, set it explicitly"
            )
            yield make_effect(SETTING_KEPT, channel.name, sentence, "warning")


def _describe_member_update(update: Update) -> Effect:
    name = update.organization
    channel = update.channel
    if update.joins:
        result = f"{name} joined channel {channel} and can read its history"
        return make_effect(
            "member-joins", name, f"{name} joins channel {channel} and can read its history", result=result
        )
    result = f"{name} left channel {channel}"
    return make_effect("member-leaves", name, f"{name} leaves channel {channel}", result=result)


def bound(recorded_state: PermanentFacts, organization: str) -> str | None:
    """Return why an organization cannot be moved, or None if it can.

    Its certificates are only valid for its current location, so it cannot move while a channel contains them.
    """
    facts = read_facts(recorded_state)
    names = [
        channel.name
        for channel in channels(recorded_state.applied)
        if organization in (*facts.list_members(channel.name), *map(owner_of, facts.list_consenters(channel.name)))
    ]
    if not names:
        return None
    reason = f"{organization} would get new certificates, but the current ones are in the configuration of {join_names(names)}"
    if any(member.name == organization for member in recorded_state.founding.organizations):
        return reason  # the refusal has a remedy for the organizations in the genesis
    return f"{reason}. Remove it from the preset, deploy with --allow-destructive {organization}, and add it again"


def check_version(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Refuse a version change that would add or remove the system channel."""
    if has_system_channel(recorded_state.founding) != has_system_channel(wanted):
        old_version, new_version = (
            read_version(network).rpartition(".")[0] for network in (recorded_state.founding, wanted)
        )
        reason = "Fabric 2.2 manages its channels with a system channel, which later versions do not have; Bevel has no chart that removes the system channel"
        yield Effect("platform.version", old_version, new_version, "never", GENESIS, reason)


def _check_capabilities(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Refuse a downgrade to a version whose orderers and peers stop when they open one of the channels."""
    for channel in list_unsupported_channels(recorded_state, wanted):
        sentence = f"channel {channel} has the capability {V3_0}, which Fabric {read_version(wanted)} cannot process"
        yield make_effect("capability-too-new", channel, sentence, "risk", CHANNEL + channel)


def check_state_database(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Refuse to change the state database: a peer cannot switch, and all peers of a channel must use the same kind."""
    old_database, new_database = map(read_state_database, (recorded_state.founding, wanted))
    if old_database != new_database:
        reason = "the peers store their state in this database, and chaincode queries depend on it"
        yield Effect("platform.state_database", old_database, new_database, "found", GENESIS, reason)
