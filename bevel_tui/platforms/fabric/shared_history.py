"""Learn from other operators' histories which channels and updates were planned while this operator was away.

An update's number and signers depend on all earlier updates, so an operator who has skipped presets cannot compute them.
Another's history is only a claim, though. An update is adopted only if its result is what this operator's preset asks
for, so nobody can be made to sign anything else. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Protocol, TypeVar

from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.fabric.channel_members import NamesByChannel, Update, list_orderers, owner_of
from bevel_tui.platforms.fabric.names import channels, find_msp_id, list_custom_msp_ids, list_partners
from bevel_tui.records.network import Network


class _History(Protocol):
    @property
    def participants(self) -> NamesByChannel: ...
    @property
    def consenters(self) -> NamesByChannel: ...
    @property
    def updates(self) -> tuple[Update, ...]: ...
    @property
    def msp_ids(self) -> Mapping[str, str]: ...


History = TypeVar("History", bound=_History)


def select_shared_facts(
    own: History, shared: Mapping[str, History], network: Network
) -> tuple[NamesByChannel, NamesByChannel, tuple[Update, ...]]:
    """Return the channels' first participants and consenters, and the updates, with those from `shared` added.

    `shared` has the histories of the organizations that have deployed the same terms as `network`.
    """
    participants = dict(own.participants)
    consenters = dict(own.consenters)
    updates = list(own.updates)
    first = founder(network)
    for name, history in shared.items():
        for channel in (one.name for one in channels(network)):
            if first.managed or channel not in history.participants or channel not in history.consenters:
                continue
            # The founder creates the channels, so only it knows what one began with.
            is_corrected = name == first.name and history.participants[channel] != participants.get(channel)
            if channel not in participants or is_corrected:
                participants[channel] = history.participants[channel]
                consenters[channel] = history.consenters[channel]
                updates = [one for one in updates if one.channel != channel or one.state == "done"]
        offered = (
            one for one in history.updates if history.participants.get(one.channel) == participants.get(one.channel)
        )
        updates = _add_updates(updates, (one for one in offered if follows_from(network, one, own.msp_ids)), network)
    return participants, consenters, tuple(updates)


def _add_updates(known: list[Update], offered: Iterable[Update], network: Network) -> list[Update]:
    names = {organization.name for organization in network.organizations}
    updates = list(known)
    for update in sorted(offered, key=lambda one: one.number):
        earlier = next((one for one in updates if one.subject == update.subject), None)
        is_number_taken = any((one.channel, one.number) == (update.channel, update.number) for one in updates)
        if is_number_taken or (earlier is not None and earlier.number > update.number):
            continue
        # Their state only tells whether their own part is done. One that has lost a signer cannot be continued.
        is_open = bool(update.signers) and names.issuperset(update.signers)
        adopted = replace(update, state="unknown" if is_open else "done", replaces=earlier if is_open else None)
        updates = [*(one for one in updates if one is not earlier), adopted]
    return updates


def follows_from(network: Network, update: Update, msp_ids: Mapping[str, str]) -> bool:
    """Return whether an update leads to what the preset asks for. `msp_ids` are those of the update's history."""
    channel = next((one for one in channels(network) if one.name == update.channel), None)
    if channel is None or update.partner or (update.group and update.kind != "group"):
        return False
    if _uses_alias(network, update, msp_ids):
        return False
    orderers = [name.partition("/")[2] for name in list_orderers(network) if owner_of(name) == update.organization]
    match update.kind:
        case "member":
            return update.joins == (update.organization in channel.participants)
        case "group":
            return update.joins == bool(orderers)
        case "consenter":
            return update.joins == (update.orderer in orderers)
        case "endpoints":
            return set(update.endpoints or ()) <= set(orderers) and bool(update.endpoints) == bool(orderers)


def _uses_alias(network: Network, update: Update, msp_ids: Mapping[str, str]) -> bool:
    """Return whether the Job would find another organization or orderer than the update seems to name.

    It finds an organization by its MSP ID, and a consenter by the beginning of its hostname.
    """
    stated_ids = list_custom_msp_ids(network)
    names = {organization.name for organization in network.organizations} | list_partners(network).keys()
    msp_id = find_msp_id(stated_ids if update.organization in names else msp_ids, update.organization)
    other_ids = {find_msp_id(stated_ids, name) for name in names - {update.organization}}
    other_orderers = {
        name.partition("/")[2] for name in list_orderers(network) if owner_of(name) != update.organization
    }
    return msp_id in other_ids or "." in update.orderer or update.orderer in other_orderers
