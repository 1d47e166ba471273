"""Find the channels in which outsiders gain a veto because our members lose their keys. This module does no I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.channel_members import name_list
from bevel_tui.platforms.fabric.definitions.policies import is_channel_policy_met
from bevel_tui.platforms.fabric.history import ChannelHistory, list_organizations_with_keys, read_facts, read_policies
from bevel_tui.platforms.fabric.names import find_msp_id
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.text.enumerations import join_names

#: prefix of the consent names that give up the control of a channel; its name follows
MAJORITY = "majority/"


def list_own_names(recorded_state: PermanentFacts, history: ChannelHistory) -> set[str]:
    """Return every organization that the preset has ever had, except external ones."""
    names = list_organizations_with_keys(recorded_state).union(*history.participants.values())
    return names | {update.organization for update in history.updates if not update.partner}


def list_member_ids(recorded_state: PermanentFacts, history: ChannelHistory, channel: str) -> set[str]:
    """Return the MSP IDs in a channel according to the ledger or, if that was not read, the history."""
    recorded = [find_msp_id(history.msp_ids, name) for name in history.list_members(channel)]
    return set(recorded_state.listed.members.get(name_list(channel, "Application"), recorded))


def list_outsiders(recorded_state: PermanentFacts, history: ChannelHistory, channel: str) -> set[str]:
    """Return the MSP IDs of a channel's partners, including those that were admitted by hand."""
    own = {find_msp_id(history.msp_ids, name) for name in list_own_names(recorded_state, history)}
    return list_member_ids(recorded_state, history, channel) - own


def list_lost_majorities(
    recorded_state: PermanentFacts, gone: Collection[str], deleted: Collection[str]
) -> Iterator[Effect]:
    """Yield a risk for each shared channel that we no longer control if the `deleted` organizations stay without keys.

    Those in `gone` have lost their keys already.
    """
    facts = read_facts(recorded_state)
    before = {
        find_msp_id(facts.msp_ids, name) for name in list_organizations_with_keys(recorded_state).difference(gone)
    }
    after = before - {find_msp_id(facts.msp_ids, name) for name in deleted}
    for channel in facts.participants:
        members = list_member_ids(recorded_state, facts, channel)
        outsiders = list_outsiders(recorded_state, facts, channel)
        policy = read_policies(recorded_state, channel)["Admins"]
        is_weakened = bool(outsiders and (before - after) & members)
        if is_weakened and not is_channel_policy_met(policy, after, members, as_admins=True):
            sentence = (
                f"without the keys of {join_names(sorted(deleted))}, you could sign for {len(after & members)} of the "
                f"{len(members)} members of channel {channel}, and could no longer remove {join_names(sorted(outsiders))} on your own"
            )
            yield make_effect("partner-majority", channel, sentence, "risk", MAJORITY + channel)
