"""Members and orderers of Fabric channels, and the updates that change them. Pure.

A channel's configuration contains its members and its orderers. The policy for changes of both is ``MAJORITY
Admins``: more than half of the members, or of the orderer organizations, must sign an update. Organizations that no
longer answer count, too. Each update is stored with its signers, because the next one starts from its result.

The Jobs of an update do nothing if the configuration is as wanted. So an update with an unknown result counts as done:
both its repetition and its opposite are safe.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.shared_names import HELM_RELEASE, shorten_name
from bevel_tui.platforms.fabric.names import channels, fabric_roles, has_system_channel, orderer_name
from bevel_tui.records.network import Network

#: participants or orderers of each channel at its creation
NamesByChannel = Mapping[str, tuple[str, ...]]

#: ``planned``: the present run makes the change. ``prepared``: some of its releases exist, but the ledger is unchanged
State = Literal["planned", "prepared", "unknown", "done"]
#: the consenters by their keys, and the organizations of two groups by their MSP ids
ListedPart = Literal["consenters", "Application", "Orderer"]


@dataclass(frozen=True, slots=True)
class Update:
    """An organization that joins or leaves an existing channel with the `number`-th update of the channel. With
    `orderer`, it is about this orderer's release.

    The `signers` sign in order, and the last one submits the update. Until it is done, it keeps the update about the
    same subject that it `replaces`.
    """

    channel: str
    number: int
    organization: str
    joins: bool
    signers: tuple[str, ...]
    orderer: str = ""
    state: State = field(default="planned", compare=False)
    replaces: Update | None = field(default=None, compare=False, repr=False)

    @property
    def release(self) -> str:
        """The name of its release in the namespace of each signer."""
        suffix = f"-update-{self.number}"
        return shorten_name(self.channel, HELM_RELEASE - len(suffix)) + suffix

    @property
    def subject(self) -> tuple[str, str, str]:
        """Only the last update about a subject is stored."""
        return self.channel, self.organization, self.orderer


@dataclass(frozen=True, slots=True)
class UnsignedUpdate:
    """An update without a majority: more than half of `voters` must sign, and only its signers can."""

    update: Update
    voters: tuple[str, ...]


def name_list(channel: str, part: ListedPart) -> str:
    """The name of a part of a channel's configuration in `LedgerLists.members`."""
    return f"{channel}/{part}"


@dataclass(frozen=True, slots=True)
class ManualChanges:
    """The organizations that somebody has added to a group of a channel, or removed from it, without bevel-tui."""

    added: tuple[str, ...] = ()
    removed: tuple[str, ...] = ()


def members_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """The organizations in a channel's configuration."""
    changes = ((u.organization, u.joins) for u in updates if u.channel == channel and not u.orderer)
    return _apply_changes(made.get(channel, ()), changes)


def consenters_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """The orderers in a channel's configuration, in the same format as `list_orderers`."""
    changes = ((f"{u.organization}/{u.orderer}", u.joins) for u in updates if u.channel == channel and u.orderer)
    return _apply_changes(made.get(channel, ()), changes)


def _apply_changes(first_names: Iterable[str], changes: Iterable[tuple[str, bool]]) -> tuple[str, ...]:
    names = dict.fromkeys(first_names)
    for name, joins in changes:
        if joins:
            names[name] = None
        else:
            names.pop(name, None)
    return tuple(names)


def list_orderers(network: Network) -> tuple[str, ...]:
    """All orderers of a network as ``organization/release``."""
    return tuple(
        f"{organization.name}/{organization.release_names.get(name, name)}"
        for organization in network.organizations
        for index in range(fabric_roles(organization).orderers)
        for name in (orderer_name(network, organization, index),)
    )


def owner_of(orderer: str) -> str:
    """The organization of one of `list_orderers`."""
    return orderer.partition("/")[0]


def list_ordering_organizations(channel: str, made: NamesByChannel, updates: Sequence[Update]) -> tuple[str, ...]:
    """The organizations in a channel's group of orderers. One leaves the group with its last consenter."""
    owners = {owner_of(name) for name in consenters_of_channel(channel, made, updates)}
    return tuple(name for name in dict.fromkeys(map(owner_of, made.get(channel, ()))) if name in owners)


def withdraw_update(update: Update) -> tuple[Update, ...]:
    """What the record contains instead of an update that has not happened."""
    return () if update.replaces is None else (update.replaces,)


class UpdatePlanner:
    """Adds the updates that give the channels the members and orderers of a network.

    `leaving` are organizations outside the network that still sign. `returning` have new keys, so a channel that lists
    them needs them again. `used_numbers` are the highest numbers of withdrawn updates, whose releases may still exist.
    `manual_changes` correct the voters, by `name_list`.
    """

    def __init__(
        self,
        network: Network,
        updates: Iterable[Update],
        leaving: Collection[str] = (),
        returning: Collection[str] = (),
        used_numbers: Mapping[str, int] | None = None,
        manual_changes: Mapping[str, ManualChanges] | None = None,
    ) -> None:
        self._manual_changes = manual_changes or {}
        self.updates: list[Update] = []
        self.unsigned: list[UnsignedUpdate] = []
        #: prepared updates that the network does not need any more
        self.withdrawn: list[Update] = []
        self._network = network
        self._leaving = leaving
        self._returning = returning
        self._used_numbers = used_numbers or {}
        self._staying = {organization.name: organization for organization in network.organizations}
        for update in updates:
            can_end = all(name in self._staying or name in leaving for name in update.signers)
            if update.state == "prepared" or (update.state == "unknown" and not can_end):
                self.withdrawn.append(update)
                self.updates += withdraw_update(update)
            else:
                self.updates.append(update)

    def plan_members(self, made: NamesByChannel) -> None:
        """Removals come first, because fewer signatures are necessary afterwards. Channels outside `made` need none."""
        for channel in channels(self._network):
            if channel.name not in made:
                continue
            wanted = [name for name in channel.participants if name in self._staying]
            present = members_of_channel(channel.name, made, self.updates)
            changes = [(name, False) for name in present if name not in wanted]
            changes += [(name, True) for name in wanted if name not in present or name in self._returning]
            for name, joins in changes:
                others = [member for member in members_of_channel(channel.name, made, self.updates) if member != name]
                # an organization that leaves signs last, so that others decide if possible
                self._add(Update(channel.name, 0, name, joins, ()), others if joins else [*others, name])

    def plan_orderers(self, made: NamesByChannel) -> None:
        """Change one consenter at a time, as Raft requires.

        Only organizations in the channel's group of orderers can get more. Fabric 2.2 gets no updates, because its
        system channel would need them, too.
        """
        if has_system_channel(self._network):
            return
        for channel in channels(self._network):
            if channel.name not in made:
                continue
            for name, joins in self._list_orderer_changes(channel.name, made):
                owner, _, orderer = name.partition("/")
                group = list_ordering_organizations(channel.name, made, self.updates)
                others = [other for other in group if other != owner]
                # the owner has the orderer's certificate and signs for its addresses; it never submits its own removal
                self._add(Update(channel.name, 0, owner, joins, (), orderer), [owner, *others])

    def _list_orderer_changes(self, channel: str, made: NamesByChannel) -> list[tuple[str, bool]]:
        present = consenters_of_channel(channel, made, self.updates)
        owners = {owner_of(name) for name in present}
        for update in self.updates:
            if update.channel == channel and update.orderer and update.state == "unknown":
                owners.add(update.organization)
        wanted = [name for name in list_orderers(self._network) if owner_of(name) in owners]
        changes = [(name, True) for name in wanted if name not in present]
        changes += [(name, False) for name in present if name not in wanted and owner_of(name) in self._staying]
        # the Jobs of an organization that leaves use its first orderer, which therefore goes last
        return changes + [(name, False) for name in reversed(present) if owner_of(name) not in self._staying]

    def _choose_signers(self, voters: Sequence[str]) -> tuple[str, ...]:
        """A majority of the voters, or else all that can sign."""
        needed = count_majority(len(voters))
        signers = [name for name in voters if name in self._staying]
        # other operators do not plan the Jobs of an organization that their preset lacks
        if len(signers) < needed and all(self._staying[name].managed for name in signers):
            signers = [name for name in voters if name in self._staying or name in self._leaving]
        return tuple(signers[:needed])

    def _add(self, update: Update, voters: Sequence[str]) -> None:
        """Add an update with its signers. Without a majority, a join is still tried: the record may be wrong."""
        group = name_list(update.channel, "Orderer" if update.orderer else "Application")
        changes = self._manual_changes.get(group, ManualChanges())
        voters = [*(name for name in voters if name not in changes.removed), *changes.added]
        update = replace(update, signers=self._choose_signers(voters))
        if len(update.signers) < count_majority(len(voters)):
            self.unsigned.append(UnsignedUpdate(update, tuple(voters)))
            if not update.joins or not update.signers:
                return
        earlier = next((other for other in self.updates if other.subject == update.subject), None)
        update = replace(update, number=self._choose_number(update), replaces=earlier)
        if earlier is not None:
            self.updates.remove(earlier)
        self.updates.append(update)

    def _choose_number(self, update: Update) -> int:
        """The number of the same prepared update, whose signatures are still valid, or else a new one."""
        last = max((other.number for other in self.updates if other.channel == update.channel), default=0)
        for prepared in self.withdrawn:
            if prepared.number > last and prepared == replace(update, number=prepared.number):
                self.withdrawn.remove(prepared)
                return prepared.number
        withdrawn_numbers = [other.number for other in self.withdrawn if other.channel == update.channel]
        return 1 + max(last, self._used_numbers.get(update.channel, 0), *withdrawn_numbers)
