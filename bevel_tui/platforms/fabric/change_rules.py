"""Changes that a running Fabric network does not support, with their reasons. Pure.

Members join and leave through updates of channel configurations (`channel_members`). This module refuses changes
without a possible majority of signatures, and changes that channel updates cannot make. Each function is a rule.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import Past
from bevel_tui.platforms.fabric.chaincode_change_rules import check_chaincodes
from bevel_tui.platforms.fabric.channel_members import (
    consenters_of_channel,
    list_orderers,
    members_of_channel,
    plan_member_updates,
    plan_orderer_updates,
)
from bevel_tui.platforms.fabric.history import channels_of
from bevel_tui.platforms.fabric.images import read_state_database, read_version
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.network import Network


def list_effects(past: Past, wanted: Network) -> Iterator[Effect]:
    """The effects from all rules."""
    for rule in RULES:
        yield from rule(past, wanted)


def check_orderer_counts(past: Past, wanted: Network) -> Iterator[Effect]:
    """Channel updates can add and remove orderers only for organizations that have some already (2.5)."""
    founding_counts = {
        organization.name: fabric_roles(organization).orderers for organization in past.founding.organizations
    }
    for index, organization in enumerate(wanted.organizations):
        count = fabric_roles(organization).orderers
        previous_count = founding_counts.get(organization.name, 0)
        if count == previous_count or (count and previous_count and not has_system_channel(wanted)):
            continue
        yield Effect(
            f"organizations[{index}].fabric.orderers",
            str(previous_count),
            str(count),
            "found",
            GENESIS,
            "with Fabric 2.2, the system channel lists the orderers, and new orderers need that channel's latest "
            "block; Bevel has playbooks for this task, but no chart"
            if has_system_channel(wanted)
            else "the configuration of every channel lists the organizations that run orderers; "
            "you can change only the number of orderers in these organizations",
        )


def check_orderer_signatures(past: Past, wanted: Network) -> Iterator[Effect]:
    """More than half of the orderer organizations must sign a change of orderers."""
    first_consenters = {
        channel.name: channels_of(past).consenters[channel.name]
        for channel in channels(wanted)
        if channel.name in channels_of(past).consenters
    }
    for update in plan_orderer_updates(wanted, first_consenters, channels_of(past).updates)[1]:
        if update.joins:
            yield Effect(
                f"channel {update.channel}",
                "orderers",
                update.orderer,
                "never",
                "",
                f"{update.orderer} can become an orderer only if {update.needed} of {', '.join(update.members)} sign "
                f"the update (still in the network: {', '.join(update.there) or 'none'})",
            )


def check_raft_majority(past: Past, wanted: Network) -> Iterator[Effect]:
    """The orderers of a removed organization stay consenters. Without more than half of the consenters, Raft has no
    leader."""
    first_consenters = {
        c.name: channels_of(past).consenters[c.name] for c in channels(wanted) if c.name in channels_of(past).consenters
    }
    updates, _ = plan_orderer_updates(wanted, first_consenters, channels_of(past).updates)
    present_orderers = set(list_orderers(wanted))
    for channel in first_consenters:
        channel_consenters = consenters_of_channel(channel, first_consenters, updates)
        alive = [name for name in channel_consenters if name in present_orderers]
        if channel_consenters and len(alive) * 2 <= len(channel_consenters) and present_orderers:
            yield Effect(
                f"channel {channel}",
                f"{len(channel_consenters)} orderers",
                f"{len(alive)} of them",
                "never",
                "",
                f"{len(alive)} of {len(channel_consenters)} orderers are not a majority, so {channel} would no longer "
                "accept transactions; first reduce the number of orderers in the organization that is leaving, then deploy",
            )


def check_member_signatures(past: Past, wanted: Network) -> Iterator[Effect]:
    """More than half of a channel's members must sign a new member's update, including members that have left."""
    first_participants = {
        channel.name: channels_of(past).participants[channel.name]
        for channel in channels(wanted)
        if channel.name in channels_of(past).participants
    }
    participants = {channel.name: channel.participants for channel in channels(wanted)}
    for update in plan_member_updates(wanted, first_participants, channels_of(past).updates)[1]:
        if update.joins:
            yield Effect(
                f"channel {update.channel}",
                ", ".join(update.members),
                ", ".join(participants[update.channel]),
                "never",
                "",
                f"{update.organization} can join only if {update.needed} of the channel's members "
                f"({', '.join(update.members)}) sign the update (still in the network: "
                f"{', '.join(update.there) or 'none'}). The configuration still lists members that left without a "
                f"channel update. Create another channel for {update.organization}",
            )


def check_member_keys(past: Past, wanted: Network) -> Iterator[Effect]:
    """An organization that a channel still contains cannot return with new keys, because the channel has its old
    certificates.

    After `destroy`, `past.applied` is the founding network. `past.joined` still has all organizations of the last
    deployment, whose keys are kept.
    """
    with_keys = {organization.name for organization in past.applied.organizations} | past.joined.keys()
    for channel in channels(wanted):
        channel_members = members_of_channel(channel.name, channels_of(past).participants, channels_of(past).updates)
        for name in channel.participants:
            if name in channel_members and name not in with_keys:
                yield Effect(
                    f"channel {channel.name}",
                    ", ".join(channel_members),
                    ", ".join(channel.participants),
                    "never",
                    "",
                    f"{name} left the network, but {channel.name} still has its old certificates: use a different name "
                    "for the organization, or create another channel",
                )


def check_consortium(past: Past, wanted: Network) -> Iterator[Effect]:
    """2.2: a new channel can contain only members of the system channel's consortium."""
    if not has_system_channel(wanted):
        return
    first = channels(past.founding)[0].participants
    for channel in channels(wanted):
        lacking = [name for name in channel.participants if name not in first]
        if channel.name not in channels_of(past).participants and lacking:
            yield Effect(
                f"channel {channel.name}",
                "none",
                ", ".join(channel.participants),
                "never",
                "",
                f"{', '.join(lacking)} joined after the genesis was created: with Fabric 2.2, a new channel can include "
                "only members of the system channel's consortium. Create the channel with only consortium members, "
                "then add the other organizations",
            )


def known_in(past: Past, organization: str) -> tuple[str, ...]:
    """The channels that contain an organization's certificates. They are valid only for its present place."""
    return tuple(
        c
        for c in channels_of(past).participants
        if organization in members_of_channel(c, channels_of(past).participants, channels_of(past).updates)
    )


def bound(past: Past, organization: str) -> str | None:
    """An organization cannot move while channels contain its certificates."""
    channel_names = known_in(past, organization)
    if not channel_names:
        return None
    return (
        f"the configuration of {', '.join(channel_names)} contains the certificates of {organization}, which would change: "
        "remove the organization from the preset, deploy, and then add it again"
    )


def check_version(past: Past, wanted: Network) -> Iterator[Effect]:
    """A network always keeps or never gets a system channel."""
    if has_system_channel(past.founding) != has_system_channel(wanted):
        old_version, new_version = (read_version(network).rpartition(".")[0] for network in (past.founding, wanted))
        reason = "Fabric 2.2 manages its channels with a system channel, which later versions do not have; Bevel has no chart that removes the system channel"
        yield Effect("platform.version", old_version, new_version, "never", GENESIS, reason)


def check_state_database(past: Past, wanted: Network) -> Iterator[Effect]:
    """A peer cannot change its database, and all peers of a channel must have the same kind."""
    old_database, new_database = map(read_state_database, (past.founding, wanted))
    if old_database != new_database:
        reason = "the peers' volumes contain the state in this database, and a chaincode's queries depend on it"
        yield Effect("platform.state_database", old_database, new_database, "found", GENESIS, reason)


RULES = (
    check_version,
    check_state_database,
    check_orderer_counts,
    check_orderer_signatures,
    check_raft_majority,
    check_member_signatures,
    check_member_keys,
    check_consortium,
    check_chaincodes,
)
