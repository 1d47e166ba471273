"""Track the members and orderers of Fabric channels, and plan the configuration updates that change them.

A channel's configuration lists its members and its orderers. Both are governed by the ``MAJORITY Admins`` policy, so
more than half of the members (or of the orderer organizations) must sign an update. Organizations that are no longer
responding still count towards the total. Each update is recorded with its signers, because the next update builds on
its result.

An update's Jobs do nothing if the configuration is already as desired. An update with an unknown result can therefore
be treated as done, since it is safe both to repeat and to reverse. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.shared_names import HELM_RELEASE, shorten_name
from bevel_tui.platforms.fabric.definitions.committed import State
from bevel_tui.platforms.fabric.definitions.policies import is_channel_policy_met, is_custom_rule
from bevel_tui.platforms.fabric.names import (
    channels,
    fabric_roles,
    find_msp_id,
    has_system_channel,
    list_partners,
    orderer_name,
)
from bevel_tui.records.network import Network

#: the participants or orderers that each channel was created with
NamesByChannel = Mapping[str, tuple[str, ...]]

#: a list in a channel's configuration. Consenters are listed by key, and the two groups list their organizations by MSP
#: ID. ``policies`` has the text of each Application policy, and ``chaincodes`` the MSP IDs that each definition names.
#: ``settings`` has the value of every setting
ListedPart = Literal["consenters", "Application", "Orderer", "policies", "chaincodes", "settings"]
#: the key of the ledger's sequence number among the settings of a channel or a chaincode definition
SEQUENCE = "sequence"


@dataclass(frozen=True, slots=True)
class Update:
    """A channel configuration update that adds or removes an organization, or one of its orderers if `orderer` is set.

    `number` counts the updates of the channel, and `orderer` is a release name. The `signers` sign in order, and the
    last one submits the update. Until the update is done, `replaces` holds the previous update with the same subject.
    """

    channel: str
    number: int
    organization: str
    joins: bool
    signers: tuple[str, ...]
    orderer: str = ""
    state: State = field(default="planned", compare=False)
    replaces: Update | None = field(default=None, compare=False, repr=False)
    #: whether every signer gets the new organization's definition; False for admissions that older versions planned
    shares_definition: bool = field(default=False, compare=False)
    #: for an external organization, its `ExternalOrganization.digest` at the time of its admission
    partner: str = ""
    #: Whether the Jobs do nothing if they are installed again. A partner's updates are never repeated, because the
    #: record may be older than the channel. Unlike `state`, this changes the plan, so it is compared.
    is_spent: bool = field(init=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "is_spent", bool(self.partner) and self.state == "done")

    @property
    def release(self) -> str:
        """The name of the update's release in each signer's namespace."""
        suffix = f"-update-{self.number}"
        return shorten_name(self.channel, HELM_RELEASE - len(suffix)) + suffix

    @property
    def subject(self) -> tuple[str, str, str]:
        """The channel, organization and orderer that the update affects.

        Only the latest update per subject is stored.
        """
        return self.channel, self.organization, self.orderer


@dataclass(frozen=True, slots=True)
class UnsignedUpdate:
    """An update that is short of signatures: more than half of `voters` must sign, but only `update.signers` can."""

    update: Update
    voters: tuple[str, ...]
    #: the policy that applies instead of a majority, if any
    policy: str = ""


def name_list(channel: str, part: ListedPart) -> str:
    """Return the key in `LedgerLists.members` for a part of a channel's configuration."""
    return f"{channel}/{part}"


def name_definition_list(channel: str, chaincode: str) -> str:
    """Return the key in `LedgerLists.members` for the settings of a committed chaincode definition."""
    return f"{channel}/chaincodes/{chaincode}"


def name_msp_list(channel: str, msp: str) -> str:
    """Return the key in `LedgerLists.members` for a member's `Msp.summarize`."""
    return f"{channel}/Application/{msp}"


@dataclass(frozen=True, slots=True)
class ManualChanges:
    """The organizations that were added to or removed from a channel's group without bevel-tui."""

    added: tuple[str, ...] = ()
    removed: tuple[str, ...] = ()
    #: the group's Admins policy, if it is no longer the default
    policy: str = ""


def members_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """Return the member organizations of a channel after applying the updates."""
    changes = ((u.organization, u.joins) for u in updates if u.channel == channel and not u.orderer)
    return _apply_changes(made.get(channel, ()), changes)


def list_admitted(channel: str, updates: Iterable[Update]) -> dict[str, str]:
    """Return the external organizations among a channel's members, each with its `Update.partner`."""
    return {one.organization: one.partner for one in updates if one.partner and one.joins and one.channel == channel}


def consenters_of_channel(channel: str, made: NamesByChannel, updates: Iterable[Update]) -> tuple[str, ...]:
    """Return the orderers of a channel after applying the updates, as ``organization/release``."""
    changes = ((f"{u.organization}/{u.orderer}", u.joins) for u in updates if u.channel == channel and u.orderer)
    return _apply_changes(made.get(channel, ()), changes)


def _apply_changes(initial_names: Iterable[str], changes: Iterable[tuple[str, bool]]) -> tuple[str, ...]:
    names = dict.fromkeys(initial_names)
    for name, joins in changes:
        if joins:
            names[name] = None
        else:
            names.pop(name, None)
    return tuple(names)


def list_orderers(network: Network) -> tuple[str, ...]:
    """Return all orderers of a network as ``organization/release``."""
    return tuple(
        f"{organization.name}/{organization.release_names.get(name, name)}"
        for organization in network.organizations
        for index in range(fabric_roles(organization).orderers)
        for name in (orderer_name(network, organization, index),)
    )


def owner_of(orderer: str) -> str:
    """Return the organization part of an ``organization/release`` orderer name."""
    return orderer.partition("/")[0]


def list_ordering_organizations(channel: str, made: NamesByChannel, updates: Sequence[Update]) -> tuple[str, ...]:
    """Return the organizations in a channel's Orderer group.

    An organization leaves the group when its last consenter is removed.
    """
    owners = {owner_of(name) for name in consenters_of_channel(channel, made, updates)}
    return tuple(name for name in dict.fromkeys(map(owner_of, made.get(channel, ()))) if name in owners)


def withdraw_update(update: Update) -> tuple[Update, ...]:
    """Return what to record in place of an update that was never applied: the update it replaced, if any."""
    return () if update.replaces is None else (update.replaces,)


class UpdatePlanner:
    """Plans the updates that bring the channels' members and orderers in line with a network.

    - `leaving`: organizations that are no longer in the network but can still sign.
    - `returning`: organizations with new keys, which must be added again even if a channel already lists them.
    - `used_numbers`: the highest number of any withdrawn update, by channel. These numbers are not reused, because the
      withdrawn updates' releases may still exist.
    - `manual_changes`: changes made without bevel-tui to the organizations that can sign, keyed by `name_list`.
    - `msp_ids`: the custom MSP IDs, including those of departed organizations.
    - `missing`: the (channel, member or consenter) pairs that were removed without bevel-tui, and are added again.
    """

    def __init__(
        self,
        network: Network,
        updates: Iterable[Update],
        leaving: Collection[str] = (),
        returning: Collection[str] = (),
        used_numbers: Mapping[str, int] | None = None,
        manual_changes: Mapping[str, ManualChanges] | None = None,
        msp_ids: Mapping[str, str] | None = None,
        missing: Collection[tuple[str, str]] = (),
    ) -> None:
        self._missing = missing
        self._msp_ids = msp_ids or {}
        self._manual_changes = manual_changes or {}
        self.updates: list[Update] = []
        self.unsigned: list[UnsignedUpdate] = []
        #: prepared updates that are no longer needed
        self.withdrawn: list[Update] = []
        self._network = network
        self._leaving = leaving
        self._returning = returning
        self._used_numbers = used_numbers or {}
        self._remaining = {organization.name: organization for organization in network.organizations}
        for update in updates:
            can_finish = all(name in self._remaining or name in leaving for name in update.signers)
            can_finish = can_finish and not self._has_new_definition(update)
            if update.state == "prepared" or (update.state == "unknown" and not can_finish):
                self.withdrawn.append(update)
                self.updates += withdraw_update(update)
            else:
                self.updates.append(update)

    def _has_new_definition(self, update: Update) -> bool:
        partner = list_partners(self._network, update.channel).get(update.organization)
        return update.joins and partner is not None and partner.digest != update.partner

    def plan_partner_removals(self, made: NamesByChannel) -> None:
        """Plan the updates that remove external organizations. They come first, to strengthen our majority."""
        for channel in channels(self._network):
            wanted = list_partners(self._network, channel.name)
            for name, digest in list_admitted(channel.name, self.updates).items():
                if name not in wanted:
                    update = Update(channel.name, 0, name, False, (), partner=digest)
                    self._add(update, members_of_channel(channel.name, made, self.updates))

    def plan_partner_admissions(self, made: NamesByChannel) -> None:
        """Plan the updates that admit external organizations, also to new channels. They come last."""
        for channel in channels(self._network):
            for name, partner in list_partners(self._network, channel.name).items():
                present = members_of_channel(channel.name, made, self.updates)
                if name not in present:
                    self._add(Update(channel.name, 0, name, True, (), partner=partner.digest), present)

    def plan_members(self, made: NamesByChannel) -> None:
        """Plan the updates that add and remove members of the existing channels, which are those in `made`.

        Removals come first, because they reduce the number of signatures that later updates need.
        """
        for channel in channels(self._network):
            if channel.name not in made:
                continue
            wanted = [name for name in channel.participants if name in self._remaining]
            present = members_of_channel(channel.name, made, self.updates)
            partners = list_admitted(channel.name, self.updates)
            changes = [(name, False) for name in present if name not in wanted and name not in partners]
            for name in wanted:
                if name not in present or name in self._returning or self._is_missing(channel.name, name):
                    changes.append((name, True))
            for name, joins in changes:
                others = [member for member in members_of_channel(channel.name, made, self.updates) if member != name]
                # the departing organization comes last, so that it only signs if the others have no majority
                update = Update(channel.name, 0, name, joins, (), shares_definition=joins)
                self._add(update, others if joins else [*others, name])

    def plan_orderers(self, made: NamesByChannel) -> None:
        """Plan the updates that add and remove orderers, one consenter at a time as Raft requires.

        Only organizations that are already in the channel's Orderer group can add orderers. Nothing is planned for
        Fabric 2.2, where the system channel would have to be updated as well.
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
                # the owner signs first: it has the orderer's certificate, must sign for its addresses, and never
                # submits its own removal
                self._add(Update(channel.name, 0, owner, joins, (), orderer), [owner, *others])

    def _list_orderer_changes(self, channel: str, made: NamesByChannel) -> list[tuple[str, bool]]:
        present = consenters_of_channel(channel, made, self.updates)
        owners = {owner_of(name) for name in present}
        for update in self.updates:
            if update.channel == channel and update.orderer and update.state == "unknown":
                owners.add(update.organization)
        wanted = [name for name in list_orderers(self._network) if owner_of(name) in owners]
        changes = [(name, True) for name in wanted if name not in present or self._is_missing(channel, name)]
        changes += [(name, False) for name in present if name not in wanted and owner_of(name) in self._remaining]
        # a departing organization's Jobs use its first orderer, so that orderer is removed last
        return changes + [(name, False) for name in reversed(present) if owner_of(name) not in self._remaining]

    def _is_missing(self, channel: str, name: str) -> bool:
        """Return whether a member or consenter was removed manually, and no unfinished update adds it already."""
        organization, _, orderer = name.partition("/")
        open_subjects = {update.subject for update in self.updates if update.state != "done"}
        return (channel, name) in self._missing and (channel, organization, orderer) not in open_subjects

    def _choose_signers(self, voters: Sequence[str]) -> tuple[str, ...]:
        """Return a majority of the voters, or all who can sign if there are too few."""
        needed = count_majority(len(voters))
        signers = [name for name in voters if name in self._remaining]
        # other operators don't plan Jobs for an organization that is missing from their preset
        if len(signers) < needed and all(self._remaining[name].managed for name in signers):
            signers = [name for name in voters if name in self._remaining or name in self._leaving]
        return tuple(signers[:needed])

    def _add(self, update: Update, voters: Sequence[str]) -> None:
        """Choose the signers of an update and add it to the plan.

        An update that adds a member or orderer is attempted even without a majority, because the recorded membership
        may be out of date.
        """
        group = name_list(update.channel, "Orderer" if update.orderer else "Application")
        changes = self._manual_changes.get(group, ManualChanges())
        ids = {name: find_msp_id(self._msp_ids, name) for name in voters if name not in changes.removed}
        added = [msp for msp in changes.added if msp not in ids.values()]
        voters = [*ids, *added]
        if changes.policy:
            signers = tuple(name for name in ids if name in self._remaining or name in self._leaving)
            signer_ids = [ids[name] for name in signers]
            is_signed = is_channel_policy_met(changes.policy, signer_ids, [*ids.values(), *added], as_admins=True)
            is_signed = is_signed or (bool(signers) and is_custom_rule(changes.policy))  # the orderers decide
        else:
            signers = self._choose_signers(voters)
            is_signed = len(signers) >= count_majority(len(voters))
        update = replace(update, signers=signers)
        is_removed_already = bool(update.partner and signers) and update.organization in changes.removed
        if not (is_signed or is_removed_already):
            self.unsigned.append(UnsignedUpdate(update, tuple(voters), changes.policy))
            if not update.joins or not update.signers:
                return
        earlier = next((other for other in self.updates if other.subject == update.subject), None)
        update = replace(update, number=self._choose_number(update), replaces=earlier)
        if earlier is not None:
            self.updates.remove(earlier)
        self.updates.append(update)

    def _choose_number(self, update: Update) -> int:
        """Return the number for an update.

        If an identical update was already prepared and its signatures are still valid, its number is reused.
        """
        last = max((other.number for other in self.updates if other.channel == update.channel), default=0)
        for prepared in self.withdrawn:
            if prepared.number > last and prepared == replace(update, number=prepared.number):
                self.withdrawn.remove(prepared)
                return prepared.number
        withdrawn_numbers = [other.number for other in self.withdrawn if other.channel == update.channel]
        return 1 + max(last, self._used_numbers.get(update.channel, 0), *withdrawn_numbers)
