"""Find what a channel loses if an organization's keys go while its configuration still lists that organization.

A member without keys counts against every majority for good, because its own removal needs one too. The rules compare
the channel after the run with the keys after the run, so they hold for a purge, for an edit, and for the repetition of
an interrupted run. Channels that are no longer in the preset are included. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.platforms.common.membership import MEMBER_STAYS, STAYS, Departure, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.channel_members import name_list
from bevel_tui.platforms.fabric.definitions.policies import DEFAULT_POLICIES, is_channel_policy_met
from bevel_tui.platforms.fabric.endorsement.channel_policies import list_member_changes
from bevel_tui.platforms.fabric.history import (
    ChannelHistory,
    list_organizations_with_keys,
    plan_changes,
    read_facts,
    read_policies,
)
from bevel_tui.platforms.fabric.names import channels, find_msp_id, has_system_channel
from bevel_tui.platforms.fabric.partners.majority import MAJORITY, list_lost_majorities, list_member_ids
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.records.remedy import advise
from bevel_tui.text.enumerations import join_names

#: the `Effect.code` for a channel whose configuration can never be changed again
CHANNEL_FREEZES = "channel-freezes"


class _Group(NamedTuple):
    """The MSP IDs that govern a part of a channel after the run. `changes` names what needs their signatures."""

    channel: str
    role: str
    changes: str
    members: set[str]
    policy: str


def map_channel_nodes(recorded_state: PermanentFacts) -> dict[str, list[tuple[str, str]]]:
    """Return the (organization, release) pairs that store each channel."""
    facts = read_facts(recorded_state)
    orderers = list_nodes_with_keys(recorded_state, "orderer")
    peers = list_nodes_with_keys(recorded_state, "peer")
    return {
        channel: [
            *(
                node
                for node in orderers
                if "/".join(node) in facts.list_consenters(channel) or _is_leaving(facts, node)
            ),
            *(node for node in peers if node[0] in facts.list_members(channel)),
        ]
        for channel in facts.participants
        if channel not in facts.new_channels
    }


def _is_leaving(facts: ChannelHistory, orderer: tuple[str, str]) -> bool:
    """Return whether an interrupted run has begun to remove an orderer, which then still has its blocks."""
    return any((update.organization, update.orderer) == orderer and update.is_awaited for update in facts.updates)


def list_departure_risks(recorded_state: PermanentFacts, departure: Departure) -> Iterator[Effect]:
    """Yield a risk for each channel that still lists a departing organization after the run, and suffers from it."""
    wanted = departure.wanted
    # for an edit, `membership_rules` reports the channels in which partners gain a veto
    vetoes = [] if wanted else list(list_lost_majorities(recorded_state, departure.gone, departure.names))
    yield from vetoes
    history = read_facts(recorded_state) if wanted is None else plan_changes(recorded_state, wanted)[0]
    owners = list_organizations_with_keys(recorded_state)
    if wanted is not None:
        owners |= {one.name for one in wanted.organizations}
    before = _find_ids(history, owners.difference(departure.gone))
    after = before - _find_ids(history, departure.names)
    seen = after - _find_ids(history, departure.unseen)
    for group in _list_groups(recorded_state, history, is_edit=wanted is not None):
        staying = sorted(name for name in departure.names if find_msp_id(history.msp_ids, name) in group.members)
        if not staying or any(veto.subject == group.channel for veto in vetoes):
            continue
        advice = _advise_on_departure(recorded_state, wanted, group, staying)
        if after & group.members and _can_sign(group, before) and not _can_sign(group, seen):
            unseen = [name for name in departure.unseen if find_msp_id(history.msp_ids, name) in group.members]
            effect = _describe_freeze(group, staying, unseen if _can_sign(group, after) else ())
            yield replace(effect, remedy=advise(advice))
        elif wanted is not None:
            for name in staying:
                if _is_managed(wanted, group.channel) or _is_foreign(recorded_state, name):
                    yield replace(_describe_stay(group, name), remedy=advise(advice))


def _find_ids(history: ChannelHistory, names: Collection[str]) -> set[str]:
    return {find_msp_id(history.msp_ids, name) for name in names}


def _list_groups(recorded_state: PermanentFacts, history: ChannelHistory, *, is_edit: bool) -> Iterator[_Group]:
    for channel in history.participants:
        members = list_member_ids(recorded_state, history, channel)
        for update in list_member_changes(history, channel) if is_edit else ():
            changed = _find_ids(history, [update.organization])
            members = members | changed if update.joins else members - changed
        policy = read_policies(recorded_state, channel)["Admins"]
        yield _Group(channel, "members", "its members, policies or chaincodes", members, policy)
        owners = _find_ids(history, history.list_ordering_organizations(channel))
        listed = recorded_state.listed.members.get(name_list(channel, "Orderer"))
        if listed is not None:
            recorded = _find_ids(history, read_facts(recorded_state).list_ordering_organizations(channel))
            recorded |= _find_ids(history, _list_open_removals(history, channel) if is_edit else ())
            owners = (set(listed) - (recorded - owners)) | (owners - recorded)
        changes = "its orderers or batch settings"
        yield _Group(channel, "ordering organizations", changes, owners, DEFAULT_POLICIES["Admins"])


def _list_open_removals(planned: ChannelHistory, channel: str) -> list[str]:
    """Return the organizations whose removal from the Orderer group an earlier run may have left unfinished."""
    removals = (one for one in planned.updates if one.channel == channel and one.is_awaited and not one.joins)
    staying = planned.list_ordering_organizations(channel)
    return [update.organization for update in removals if update.organization not in staying]


def _can_sign(group: _Group, signers: Collection[str]) -> bool:
    return is_channel_policy_met(group.policy, signers, group.members, as_admins=True)


def _is_managed(wanted: Network, channel: str) -> bool:
    return any(one.name == channel for one in channels(wanted))


def _is_foreign(recorded_state: PermanentFacts, name: str) -> bool:
    return any(one.name == name and not one.managed for one in recorded_state.applied.organizations)


def _describe_freeze(group: _Group, staying: Collection[str], unseen: Collection[str]) -> Effect:
    names = join_names(staying)
    sentence = (
        f"channel {group.channel} would still list {names} among its {group.role}, and the others alone could never "
        f"change {group.changes} again"
    )
    if unseen:
        sentence += f" if {join_names(sorted(unseen))}, which cannot be seen from here, should be lost"
    result = f"channel {group.channel} still lists {names}, so the others may be unable to change {group.changes}"
    return make_effect(CHANNEL_FREEZES, group.channel, sentence, "risk", MAJORITY + group.channel, result=result)


def _describe_stay(group: _Group, name: str) -> Effect:
    sentence = f"{name} would remain among the {group.role} of channel {group.channel}, with valid certificates"
    result = f"{name} remains among the {group.role} of channel {group.channel}"
    return make_effect(MEMBER_STAYS, name, sentence, "risk", STAYS + name, result=result)


def _advise_on_departure(
    recorded_state: PermanentFacts, wanted: Network | None, group: _Group, staying: Collection[str]
) -> str:
    names = join_names(staying)
    if group.role != "members" and has_system_channel(recorded_state.founding):
        return f"Keep {names}, because orderers cannot leave a channel with Fabric 2.2."
    if wanted is None:
        return (
            f"To leave the network, remove {names} from the preset and deploy instead. To just stop, omit --purge-data."
        )
    if not _is_managed(wanted, group.channel):
        return f"Keep channel {group.channel} in the preset until {names} has left it."
    if not any(_is_foreign(recorded_state, name) for name in staying):
        return f"First deploy the previous preset, so that {names} runs and can sign. Then deploy this one."
    if group.role == "members":
        return f"Keep {names} in the preset until all operators have removed it from `participants` and deployed."
    return f"Keep {names} in the preset until the other ordering organizations are a majority."
