"""Members and orderers of Fabric channels, and the updates that change them. Pure.

A channel's configuration contains its members and its orderers. The policy for changes of both is ``MAJORITY
Admins``: more than half of the members, or of the orderer organizations, must sign an update. Organizations that no
longer answer count, too. Each update is stored with its signers, because the next one starts from its result.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel, orderer_name
from bevel_tui.records.network import Network

#: participants of each channel at its creation
NamesByChannel = Mapping[str, tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class Update:
    """An organization that joins or leaves an existing channel with the `number`-th update of the channel. With
    `orderer`, it is about this orderer's release.

    The `signers` sign in order, and the last one submits the update.
    """

    channel: str
    number: int
    organization: str
    joins: bool
    signers: tuple[str, ...]
    orderer: str = ""


@dataclass(frozen=True, slots=True)
class UnsignedUpdate:
    """An update without a majority: `needed` of `members_of_channel` must sign, and only `there` are in the network."""

    channel: str
    organization: str
    joins: bool
    members: tuple[str, ...]
    needed: int
    there: tuple[str, ...]
    orderer: str = ""


def members_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """The organizations in a channel's configuration."""
    organizations = dict.fromkeys(made.get(channel, ()))
    for update in updates:
        if update.orderer:
            continue
        if update.channel == channel and update.joins:
            organizations[update.organization] = None
        elif update.channel == channel:
            organizations.pop(update.organization, None)
    return tuple(organizations)


def majority(members: Collection[object]) -> int:
    """The number of required signatures: more than half."""
    return len(members) // 2 + 1


def plan_member_updates(
    network: Network, made: NamesByChannel, updates: Sequence[Update]
) -> tuple[tuple[Update, ...], tuple[UnsignedUpdate, ...]]:
    """The updates that give the channels the participants in `network`, and those without a majority.

    Only the last update of each organization in a channel is stored. Channels that are not in `made` need none.
    """
    present_organizations = [organization.name for organization in network.organizations]
    all_updates, unsigned = list(updates), []
    for channel in channels(network):
        if channel.name not in made:
            continue
        for name, joins in _list_changes(channel.participants, members_of_channel(channel.name, made, all_updates)):
            channel_members = members_of_channel(channel.name, made, all_updates)
            needed = majority(channel_members)
            # organizations that leave sign last, so that others decide if possible
            possible_signers = sorted(
                (member for member in channel_members if member in present_organizations),
                key=lambda member: member == name,
            )
            if len(possible_signers) < needed:
                unsigned.append(
                    UnsignedUpdate(channel.name, name, joins, channel_members, needed, tuple(possible_signers))
                )
                continue
            all_updates = _add_update(
                all_updates, Update(channel.name, 0, name, joins, tuple(possible_signers[:needed]))
            )
    channel_names = {channel.name for channel in channels(network)}
    return tuple(u for u in all_updates if u.channel in channel_names), tuple(unsigned)


def _list_changes(new_members: Sequence[str], old_members: Sequence[str]) -> Iterator[tuple[str, bool]]:
    """Changes of members. Removals come first, because fewer signatures are necessary afterwards."""
    yield from ((name, False) for name in old_members if name not in new_members)
    yield from ((name, True) for name in new_members if name not in old_members)


def _add_update(updates: Iterable[Update], new: Update) -> list[Update]:
    """The updates with one more, numbered. It replaces earlier updates about the same subject."""
    earlier_updates = list(updates)
    number = 1 + max((u.number for u in earlier_updates if u.channel == new.channel), default=0)
    subject = (new.channel, new.organization, new.orderer)
    return [
        *(u for u in earlier_updates if (u.channel, u.organization, u.orderer) != subject),
        replace(new, number=number),
    ]


# ---------------------------------------------------------------- orderers


def list_orderers(network: Network) -> tuple[str, ...]:
    """All orderers of a network as ``organization/release``."""
    return tuple(
        f"{organization.name}/{organization.release_names.get(name, name)}"
        for organization in network.organizations
        for index in range(fabric_roles(organization).orderers)
        for name in (orderer_name(network, organization, index),)
    )


def consenters_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """The orderers in a channel's configuration, in the same format as `list_orderers`."""
    orderer_names = dict.fromkeys(made.get(channel, ()))
    for update in updates:
        if update.channel == channel and update.orderer:
            name = f"{update.organization}/{update.orderer}"
            if update.joins:
                orderer_names[name] = None
            else:
                orderer_names.pop(name, None)
    return tuple(orderer_names)


def plan_orderer_updates(
    network: Network, made: NamesByChannel, updates: Sequence[Update]
) -> tuple[tuple[Update, ...], tuple[UnsignedUpdate, ...]]:
    """The updates that make all orderers of `network` consenters of every channel, one at a time as Raft requires,
    and those without a majority.

    Only organizations that have orderers already can change them: others are not in the channel's orderer group.
    `made`: the orderers of each channel at its creation. Fabric 2.5 only, because with 2.2 the system channel would
    need the change, too.
    """
    if has_system_channel(network):
        return tuple(updates), ()
    all_updates, unsigned = list(updates), []
    present_organizations = {organization.name for organization in network.organizations}
    for channel in channels(network):
        if channel.name not in made:
            continue
        groups = tuple(dict.fromkeys(name.partition("/")[0] for name in made[channel.name]))
        channel_consenters = consenters_of_channel(channel.name, made, all_updates)
        wanted_consenters = [name for name in list_orderers(network) if name.partition("/")[0] in groups]
        changes = [(n, True) for n in wanted_consenters if n not in channel_consenters] + [
            (n, False) for n in channel_consenters if n not in wanted_consenters
        ]
        for name, joins in changes:
            owner, _, orderer = name.partition("/")
            needed = majority(groups)
            # the orderer's owner has its certificate, and must also sign for its addresses
            possible_signers = sorted(
                (group for group in groups if group in present_organizations), key=lambda group: group != owner
            )
            if owner not in present_organizations or len(possible_signers) < needed:
                unsigned.append(
                    UnsignedUpdate(channel.name, owner, joins, groups, needed, tuple(possible_signers), orderer)
                )
                continue
            all_updates = _add_update(
                all_updates, Update(channel.name, 0, owner, joins, tuple(possible_signers[:needed]), orderer)
            )
    return tuple(all_updates), tuple(unsigned)
