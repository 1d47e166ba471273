"""Check a deployment's chaincodes against the members and policies that their channels really have.

Administrators can change both with Fabric's tools. If the ledger was not read, the preset's participants and the default
policies apply. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.channel_members import Update, name_list
from bevel_tui.platforms.fabric.definitions.committed import list_places
from bevel_tui.platforms.fabric.definitions.policies import is_channel_policy_met, is_custom_rule
from bevel_tui.platforms.fabric.endorsement.chaincode_absence_rules import ChannelCommit, list_absence_effects
from bevel_tui.platforms.fabric.history import ChannelHistory, list_established_channels, read_facts, read_policies
from bevel_tui.platforms.fabric.names import channels, find_msp_id, list_all_participants
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.effects import CONTRACT, Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: prefix of the consent names that accept a shortage of endorsers; the chaincode's name follows
ENDORSERS = "endorsers/"


def is_established(recorded_state: PermanentFacts, channel: str) -> bool:
    """Return whether a channel was part of a complete deployment, so that it may have been changed since."""
    return channel in list_established_channels(recorded_state)


def list_member_changes(planned: ChannelHistory, channel: str) -> list[Update]:
    """Return the updates with which a deployment adds and removes a channel's members, in order."""
    updates = (
        one for one in planned.updates if one.channel == channel and one.state != "done" and one.kind == "member"
    )
    return sorted(updates, key=lambda update: update.number)


def list_channels_to_read(recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network) -> set[str]:
    """Return the channels whose policies decide whether the deployment's chaincodes work."""
    names = {str(chaincode.channel) for chaincode, _ in _list_affected_chaincodes(recorded_state, planned, wanted)}
    return {name for name in names if is_established(recorded_state, name)}


def _list_affected_chaincodes(
    recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network
) -> Iterator[tuple[Chaincode, bool]]:
    """Yield each chaincode whose definition, organizations or channel members change, and whether it needs a commit."""
    recorded = read_facts(recorded_state).definitions
    for place, chaincode in list_places(wanted):
        if planned.definitions[place].state != "done":
            yield chaincode, True
        elif recorded[place].organizations != chaincode.organizations or list_member_changes(
            planned, str(chaincode.channel)
        ):
            yield chaincode, False


def check_chaincodes(recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network) -> Iterator[Effect]:
    """Refuse a commit that the channel would reject, and a change that leaves a chaincode short of endorsers."""
    for chaincode, needs_commit in _list_affected_chaincodes(recorded_state, planned, wanted):
        name = chaincode.name
        channel = str(chaincode.channel)
        policies = read_policies(recorded_state, channel)
        members = _predict_members(recorded_state, planned, wanted, channel)
        own = {find_msp_id(planned.msp_ids, organization) for organization in chaincode.organizations}
        share = f"the preset runs it in {len(own & members)} of the {len(members)} members of channel {channel}"
        approvers = planned.definitions[f"{name}/{channel}"].approvers
        approving = own | {find_msp_id(planned.msp_ids, organization) for organization in approvers}
        can_commit = is_channel_policy_met(policies["LifecycleEndorsement"], approving, members)
        lifecycle = f"{share}, whose LifecycleEndorsement policy is {policies['LifecycleEndorsement']}"
        is_endorsed = chaincode.endorsement or is_channel_policy_met(policies["Endorsement"], own, members)
        if needs_commit and recorded_state.absent:
            commit = ChannelCommit(wanted, chaincode, policies, members, planned.msp_ids, approvers)
            yield from list_absence_effects(recorded_state, commit)
        if needs_commit and approvers:
            sentence = f"{join_names(approvers)} will approve chaincode {name} without running it: {lifecycle}"
            result = f"{join_names(approvers)} approved chaincode {name} without running it"
            yield make_effect("approval-only", name, sentence, result=result)
        if not needs_commit:
            yield from _check_former_approvers(recorded_state, chaincode)
        if needs_commit and not can_commit and not is_custom_rule(policies["LifecycleEndorsement"]):
            sentence = f"chaincode {name} cannot be committed: {lifecycle}"
            yield make_effect("too-few-approvers", name, sentence, "risk", CONTRACT + name)
        elif not is_endorsed and not is_custom_rule(policies["Endorsement"]):
            sentence = (
                f"chaincode {name} would have too few endorsers until more members run it: {share}, "
                f"whose Endorsement policy is {policies['Endorsement']}"
            )
            yield make_effect("too-few-endorsers", name, sentence, "risk", ENDORSERS + name)
        elif not is_endorsed or is_custom_rule(policies["LifecycleEndorsement"]):
            sentence = f"bevel-tui cannot tell whether the policies of channel {channel} allow chaincode {name}, because they name more than roles"
            yield make_effect("policy-unknown", name, sentence, "warning")
        elif not can_commit:
            sentence = f"the next upgrade of chaincode {name} will need the approval of more organizations: {lifecycle}"
            yield make_effect("too-few-approvers", name, sentence, "warning")


def _check_former_approvers(recorded_state: PermanentFacts, chaincode: Chaincode) -> Iterator[Effect]:
    """Refuse to run a definition in an organization that has approved it without a package."""
    approvers = read_facts(recorded_state).definitions[f"{chaincode.name}/{chaincode.channel}"].approvers
    names = join_names([name for name in approvers if name in chaincode.organizations])
    if names and chaincode.repository is not None:
        sentence = (
            f"{names} approved chaincode {chaincode.name} without its package; to run it there, use a new version"
        )
        yield make_effect("definition-refused", chaincode.name, sentence, "risk", CONTRACT + chaincode.name)


def _predict_members(
    recorded_state: PermanentFacts, planned: ChannelHistory, wanted: Network, channel: str
) -> set[str]:
    """Return the MSP IDs that a channel will have after the deployment."""
    listed = recorded_state.listed.members.get(name_list(channel, "Application"))
    if listed is None:
        settings = next(one for one in channels(wanted) if one.name == channel)
        return {find_msp_id(planned.msp_ids, name) for name in list_all_participants(wanted, settings)}
    members = set(listed)
    for update in list_member_changes(planned, channel):
        msp = find_msp_id(planned.msp_ids, update.organization)
        members = members | {msp} if update.joins else members - {msp}
    return members
