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

from bevel_tui.platforms.common.organizations import founder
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
from bevel_tui.text.enumerations import join_names

#: the participants or orderers that each channel was created with
NamesByChannel = Mapping[str, tuple[str, ...]]

#: a list in a channel's configuration. Consenters are listed by key, and the two groups list their organizations by MSP
#: ID. ``policies`` has the text of each Application policy, and ``chaincodes`` the MSP IDs that each definition names.
#: ``settings`` has the value of every setting
ListedPart = Literal["consenters", "Application", "Orderer", "policies", "chaincodes", "settings"]
#: the key of the ledger's sequence number among the settings of a channel or a chaincode definition
SEQUENCE = "sequence"
#: the entry of a definition's list with the MSP IDs that have approved it, separated by blanks
APPROVERS = "approvers"
UpdateKind = Literal["member", "group", "consenter", "endpoints"]


@dataclass(frozen=True, slots=True)
class Update:
    """A channel configuration update that concerns one organization. See `kind` for what it changes.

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
    #: whether the organization joins or leaves the Orderer group, at a time when it has no consenter
    group: bool = False
    #: The orderers whose endpoints the organization lists afterwards, if the update only changes those. It is also set,
    #: and empty, for a consenter's removal that `tests_peers`.
    endpoints: tuple[str, ...] | None = None
    #: whether the peers restart afterwards, to learn the endpoints; False for the updates that older versions planned
    restarts_peers: bool = False
    #: Whether the Jobs do nothing if they are installed again. A partner's updates are never repeated, because the
    #: record may be older than the channel. Unlike `state`, this changes the plan, so it is compared.
    is_spent: bool = field(init=False, repr=False)
    #: Whether this is an unfinished change to the Orderer group, which other steps wait for. They never wait for a
    #: finished one, because its Jobs need a quorum that only those steps may bring back.
    is_awaited: bool = field(init=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "is_spent", bool(self.partner) and self.state == "done")
        object.__setattr__(self, "is_awaited", self.kind != "member" and self.state != "done")

    @property
    def kind(self) -> UpdateKind:
        """What changes: the channel's members, its Orderer group, one consenter, or the organization's endpoints."""
        if self.orderer:
            return "consenter"
        if self.endpoints is not None:
            return "endpoints"
        return "group" if self.group else "member"

    @property
    def tests_peers(self) -> bool:
        """Whether a consenter leaves with its endpoint still listed, and only the peers that go on using it restart."""
        return bool(self.orderer) and self.endpoints is not None

    @property
    def release(self) -> str:
        """The name of the update's release in each signer's namespace."""
        suffix = f"-update-{self.number}"
        return shorten_name(self.channel, HELM_RELEASE - len(suffix)) + suffix

    @property
    def subject(self) -> tuple[str, str, UpdateKind, str]:
        """The channel, organization, kind and orderer of the update. Only the latest update per subject is stored."""
        return self.channel, self.organization, self.kind, self.orderer


@dataclass(frozen=True, slots=True)
class UnsignedUpdate:
    """An update that is short of signatures: more than half of `voters` must sign, but only `update.signers` can."""

    update: Update
    voters: tuple[str, ...]
    #: the policy that applies instead of a majority, if any
    policy: str = ""


@dataclass(frozen=True, slots=True)
class _Signers:
    """The `voters` who sign an update, and whether they meet the `policy`, which is a majority if it is empty."""

    names: tuple[str, ...]
    voters: tuple[str, ...]
    is_enough: bool
    policy: str = ""

    def describe_need(self, channel: str) -> str:
        """Return why an absent signer is needed."""
        if self.policy:
            return f"those present do not satisfy the Admins policy of channel {channel}, {self.policy}"
        if len(self.voters) == 1:
            return f"only it can sign this update of channel {channel}"
        count = count_majority(len(self.voters))
        return f"{count} of {join_names(self.voters)} must sign this update of channel {channel}"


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
    changes = ((u.organization, u.joins) for u in updates if u.channel == channel and u.kind == "member")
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


def list_batch_signers(network: Network) -> tuple[str, ...]:
    """Return the majority of the ordering organizations that signs batch settings by default."""
    owners = tuple(dict.fromkeys(map(owner_of, list_orderers(network))))
    return owners[: count_majority(len(owners))]


def owner_of(orderer: str) -> str:
    """Return the organization part of an ``organization/release`` orderer name."""
    return orderer.partition("/")[0]


def list_ordering_organizations(channel: str, made: NamesByChannel, updates: Sequence[Update]) -> tuple[str, ...]:
    """Return the organizations in a channel's Orderer group.

    An organization is admitted before it gets a consenter, and leaves the group when its last consenter is removed.
    """
    owners = {owner_of(name) for name in consenters_of_channel(channel, made, updates)}
    is_admitted = dict.fromkeys(map(owner_of, made.get(channel, ())), False)
    for update in sorted(updates, key=lambda update: update.number):
        if update.channel == channel and update.kind in ("group", "consenter"):
            is_admitted[update.organization] = update.joins
    return tuple(name for name in is_admitted if is_admitted[name] or name in owners)


def list_endpoints(channel: str, owner: str, made: NamesByChannel, updates: Sequence[Update]) -> set[str]:
    """Return the release names of an organization's consenters that a channel lists as endpoints."""
    consenters = consenters_of_channel(channel, made, updates)
    names = {name.partition("/")[2] for name in consenters if owner_of(name) == owner}
    listed = set(names)
    for update in sorted(updates, key=lambda update: update.number):
        if (update.channel, update.organization) != (channel, owner):
            continue
        if update.kind == "endpoints" and not update.joins:
            listed = set(update.endpoints or ())
        elif update.orderer and update.joins:
            listed.add(update.orderer)
    return listed & names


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
    - `absent`: organizations that cannot sign in this run. `needed` has those without which an update is impossible.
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
        absent: Collection[str] = (),
    ) -> None:
        self._missing = missing
        self._absent = absent
        #: the absent organizations that the updates need, each with the reason for `require_organizations`
        self.needed: dict[str, str] = {}
        self._msp_ids = msp_ids or {}
        self._manual_changes = manual_changes or {}
        self.updates: list[Update] = []
        self.unsigned: list[UnsignedUpdate] = []
        #: prepared updates that are no longer needed
        self.withdrawn: list[Update] = []
        self._network = network
        self._leaving = [name for name in leaving if name not in absent]
        self._returning = returning
        self._used_numbers = used_numbers or {}
        self._remaining = {organization.name: organization for organization in network.organizations}
        for update in updates:
            can_finish = all(map(self._can_sign, update.signers))
            can_finish = can_finish and not self._has_new_definition(update)
            if update.state == "prepared" or (update.state == "unknown" and not can_finish):
                self.withdrawn.append(update)
                self.updates += withdraw_update(update)
            else:
                self.updates.append(update)

    def _can_sign(self, name: str) -> bool:
        return name in self._leaving or (name in self._remaining and name not in self._absent)

    @property
    def _has_one_operator(self) -> bool:
        """Whether the plan may depend on what only this operator knows, such as who is leaving."""
        return all(organization.managed for organization in self._remaining.values())

    def _require(self, names: Iterable[str], reason: str) -> None:
        for name in names:
            if name in self._absent:
                self.needed.setdefault(name, reason)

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

    def plan_orderers(self, made: NamesByChannel, participants: NamesByChannel) -> None:
        """Plan the updates that add and remove orderers, one consenter at a time as Raft requires.

        Nothing is planned for Fabric 2.2, where the system channel would have to be updated as well.
        """
        if has_system_channel(self._network):
            return
        for channel in channels(self._network):
            if channel.name in made:
                members = members_of_channel(channel.name, participants, self.updates)
                self._plan_channel_orderers(channel.name, made, members)
        for update in tuple(self.updates):  # including those that another operator has planned
            self._keep_last_restart(update)

    def _plan_channel_orderers(self, channel: str, made: NamesByChannel, members: Collection[str]) -> None:
        """Plan the admissions, the additions, the withdrawal of endpoints and the removals, in this order.

        The peers restart before the removals, because they never retry after a removed orderer has rejected a request.
        An organization that no longer signs cannot withdraw its endpoints, so the peers are dealt with afterwards.
        """
        present = consenters_of_channel(channel, made, self.updates)
        wanted = list_orderers(self._network)
        added = [name for name in wanted if name not in present or self._is_missing(channel, name)]
        removed = [name for name in present if name not in wanted and owner_of(name) in self._remaining]
        # a departing organization's Jobs use its first orderer, so that orderer is removed last
        departing = [name for name in reversed(present) if owner_of(name) not in self._remaining]
        if self._has_one_operator:
            removed += [name for name in departing if owner_of(name) in self._leaving]
        abrupt = [name for name in departing if name not in removed]
        # peers that restart for another change do so after these removals too, and then need no test
        removal = Update(channel, 0, "", False, (), restarts_peers=True)
        if not added and not removed:
            removal = Update(channel, 0, "", False, (), endpoints=())
        if self._has_one_operator:
            # a lost orderer would raise the quorum of every addition
            self._remove_consenters(removal, abrupt, made)
            self._add_consenters(channel, added, made, members)
        else:
            self._add_consenters(channel, added, made, members)
            self._remove_consenters(removal, abrupt, made)
        self._plan_endpoints(channel, removed, made)
        self._remove_consenters(Update(channel, 0, "", False, ()), removed, made)
        self._remove_empty_groups(channel, made)

    def require_block_sources(self, made: NamesByChannel) -> None:
        """Note the absent ordering organizations without which a new member's peers would get no blocks.

        A further peer gets its blocks from the organization's first one.
        """
        first = founder(self._network).name
        for update in self.updates:
            organization = self._remaining.get(update.organization)
            if update.kind != "member" or not update.joins or update.state == "done" or organization is None:
                continue
            owners = [*map(owner_of, made.get(update.channel, ()))]
            has_source = any(name in self._remaining and name not in self._absent for name in owners)
            if not has_source or not fabric_roles(organization).orderers:
                reason = f"the peers of {organization.name} get the first blocks of channel {update.channel} from it"
                self._require([first], reason)

    def _list_voters(self, channel: str, made: NamesByChannel, *, without: str) -> list[str]:
        return [name for name in list_ordering_organizations(channel, made, self.updates) if name != without]

    def _add_consenters(
        self, channel: str, names: Sequence[str], made: NamesByChannel, members: Collection[str]
    ) -> None:
        if names:
            reason = f"an orderer only joins channel {channel} while all of its other orderers are active"
            self._require(map(owner_of, list_orderers(self._network)), reason)
        removed_by_hand = self._manual_changes.get(name_list(channel, "Orderer"), ManualChanges()).removed
        for owner in dict.fromkeys(map(owner_of, names)):
            if owner not in list_ordering_organizations(channel, made, self.updates) or owner in removed_by_hand:
                # a member's definition is copied from the channel
                update = Update(channel, 0, owner, True, (), group=True, shares_definition=owner not in members)
                self._add(update, self._list_voters(channel, made, without=owner))
        for name in names:
            owner, _, orderer = name.partition("/")
            # the owner signs first: it has the orderer's certificate, and must sign for its addresses
            update = Update(channel, 0, owner, True, (), orderer, restarts_peers=True)
            self._add(update, [owner, *self._list_voters(channel, made, without=owner)])

    def _plan_endpoints(self, channel: str, removed: Collection[str], made: NamesByChannel) -> None:
        """Withdraw the endpoints of the `removed` orderers, and restore those that an interrupted run has withdrawn."""
        group = list_ordering_organizations(channel, made, self.updates)
        if removed and not self._choose_signers(Update(channel, 0, "", False, (), group=True), group, ()).is_enough:
            return  # the orderers remain consenters
        wanted = list_orderers(self._network)
        staying = [name for name in consenters_of_channel(channel, made, self.updates) if name in wanted]
        for owner in dict.fromkeys(map(owner_of, (*removed, *staying))):
            names = tuple(name.partition("/")[2] for name in staying if owner_of(name) == owner)
            if set(names) != list_endpoints(channel, owner, made, self.updates):
                self._require([owner], f"only it can change the endpoints of its orderers in channel {channel}")
                self._record(Update(channel, 0, owner, False, (owner,), endpoints=names, restarts_peers=True))

    def _remove_consenters(self, removal: Update, names: Iterable[str], made: NamesByChannel) -> None:
        """Plan an update like `removal` for each of the orderers."""
        for name in names:
            owner, _, orderer = name.partition("/")
            # the owner signs first, so that it never submits its own removal
            update = replace(removal, organization=owner, orderer=orderer)
            self._add(update, [owner, *self._list_voters(removal.channel, made, without=owner)])

    def _remove_empty_groups(self, channel: str, made: NamesByChannel) -> None:
        """Undo the admission of each organization that never got its consenter, and no longer wants one."""
        orderers = (*consenters_of_channel(channel, made, self.updates), *list_orderers(self._network))
        for name in reversed(list_ordering_organizations(channel, made, self.updates)):
            if name not in map(owner_of, orderers):
                # it may not have been admitted, and then cannot read the channel, so the others go first
                update = Update(channel, 0, name, False, (), group=True)
                self._add(update, [*self._list_voters(channel, made, without=name), name])

    def _is_missing(self, channel: str, name: str) -> bool:
        """Return whether a member or consenter was removed manually, and no unfinished update adds it already."""
        organization, _, orderer = name.partition("/")
        subject = Update(channel, 0, organization, True, (), orderer).subject
        open_subjects = {update.subject for update in self.updates if update.state != "done"}
        return (channel, name) in self._missing and subject not in open_subjects

    def _choose_signers(self, update: Update, voters: Sequence[str], absent: Collection[str]) -> _Signers:
        """Return those of the voters who sign: enough to meet the group's policy, or else all who can."""
        group = name_list(update.channel, "Application" if update.kind == "member" else "Orderer")
        changes = self._manual_changes.get(group, ManualChanges())
        is_readmitted = update.joins and update.kind == "consenter"
        removed = [name for name in changes.removed if not (is_readmitted and name == update.organization)]
        ids = {name: find_msp_id(self._msp_ids, name) for name in voters if name not in removed}
        added = [msp for msp in changes.added if msp not in ids.values()]
        staying = [name for name in ids if name in self._remaining and name not in absent]
        available = [name for name in ids if name in staying or name in self._leaving]
        if changes.policy:
            signer_ids = [ids[name] for name in available]
            is_met = is_channel_policy_met(changes.policy, signer_ids, [*ids.values(), *added], as_admins=True)
            is_met = is_met or (bool(available) and is_custom_rule(changes.policy))  # the orderers decide
            return _Signers(tuple(available), (*ids, *added), is_met, changes.policy)
        needed = count_majority(len(ids) + len(added))
        # other operators don't plan Jobs for an organization that is missing from their preset
        needs_leaving = len(staying) < needed and all(self._remaining[name].managed for name in staying)
        signers = available if needs_leaving else staying
        # each signer of a new orderer proves that it can reach it; across operators, that would take more bundles
        is_unanimous = update.joins and update.kind != "member" and self._has_one_operator
        return _Signers(tuple(signers if is_unanimous else signers[:needed]), (*ids, *added), len(signers) >= needed)

    def _add(self, update: Update, voters: Sequence[str]) -> None:
        """Choose the signers of an update and add it to the plan.

        An update that adds a member or orderer is attempted even without a majority, because the recorded membership
        may be out of date.
        """
        signers = self._choose_signers(update, voters, self._absent)
        if not signers.is_enough and (with_absent := self._choose_signers(update, voters, ())).is_enough:
            signers = with_absent
            self._require(signers.names, signers.describe_need(update.channel))
        update = replace(update, signers=self._order_signers(update, signers.names))
        removed = self._manual_changes.get(name_list(update.channel, "Application"), ManualChanges()).removed
        is_removed_already = bool(update.partner and update.signers) and update.organization in removed
        if not (signers.is_enough or is_removed_already):
            self.unsigned.append(UnsignedUpdate(update, signers.voters, signers.policy))
            if not update.joins or not update.signers:
                return
        self._record(update)

    def _order_signers(self, update: Update, names: tuple[str, ...]) -> tuple[str, ...]:
        """Let the operator that submits the previous update begin a departure's next one, which saves a round."""
        earlier = [one for one in self.updates if one.channel == update.channel]
        if not update.tests_peers or self._has_one_operator or not earlier:
            return names
        submitter = max(earlier, key=lambda one: one.number).signers[-1:]
        return tuple(sorted(names, key=lambda name: name not in submitter))

    def choose_batch_signers(self, channel: str) -> tuple[str, ...]:
        """Return a majority of the preset's ordering organizations, if possible of those that are present."""
        owners = tuple(dict.fromkeys(map(owner_of, list_orderers(self._network))))
        present_first = sorted(owners, key=lambda name: name in self._absent)
        signers = _Signers(tuple(present_first[: count_majority(len(owners))]), owners, is_enough=True)
        self._require(signers.names, signers.describe_need(channel))
        return signers.names

    def _record(self, update: Update) -> None:
        earlier = next((other for other in self.updates if other.subject == update.subject), None)
        update = replace(update, number=self._choose_number(update), replaces=earlier)
        if earlier is not None:
            self.updates.remove(earlier)
        self.updates.append(update)

    def _keep_last_restart(self, removal: Update) -> None:
        """Keep the number of the addition that a removal replaces, if the peers last restarted for that one.

        Their pods would otherwise change. It stays as a finished change of endpoints, without signers or Jobs.
        """
        addition = removal.replaces
        if addition is None or not (removal.tests_peers and addition.restarts_peers):
            return
        restarts = (one for one in self.updates if one.channel == addition.channel and one.restarts_peers)
        if all(one.number < addition.number for one in restarts):
            kept = replace(addition, signers=(), orderer="", endpoints=(addition.orderer,), state="done", replaces=None)
            self.updates = [*(one for one in self.updates if one.subject != kept.subject), kept]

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
