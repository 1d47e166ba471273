"""Compare the ledger's validators with the preset, to find those that a deployment must vote in again, or out. No I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bevel_tui.platforms.common.membership import list_nodes, list_nodes_with_keys
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.ethereum.consensus_limits import can_vote_back
from bevel_tui.platforms.ethereum.history import explain_repeated_vote
from bevel_tui.platforms.ethereum.members import VALIDATORS
from bevel_tui.records.effects import SETTING_DIFFERS, SETTING_REVERTED, Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep


def list_missing_validators(recorded_state: PermanentFacts, wanted: Network) -> list[tuple[str, str]]:
    """Return the (organization, release) of each wanted validator that has a key which the ledger does not list."""
    listed = recorded_state.listed.members.get(VALIDATORS)
    if not listed or not (recorded_state.is_complete or recorded_state.completed):
        return []
    keys = recorded_state.listed.node_keys
    return [node for node in list_nodes(wanted, "validator") if node in keys and keys[node] not in listed]


def list_voted_out(recorded_state: PermanentFacts, wanted: Network) -> list[tuple[str, str]]:
    """Return the missing validators that no preset has removed."""
    missing = list_missing_validators(recorded_state, wanted)
    if not missing:
        return []
    earlier = set(list_nodes(recorded_state.deployed, "validator")) & set(
        list_nodes(recorded_state.applied, "validator")
    )
    return [node for node in missing if node in earlier]


def list_leavers(recorded_state: PermanentFacts, wanted: Network, recorded: Mapping[str, str]) -> dict[str, str]:
    """Return the names of the departing organizations' validators, by address, if some voters may not know them.

    A Job only votes out the validators that its organization once voted for, and one that has missed a deployment may
    never have. The `recorded` ones stay until the validators change again, so that no Job runs needlessly.
    """
    last = recorded_state.attempted or recorded_state.applied
    leavers = dict(recorded) if recorded and list_nodes(last, "validator") == list_nodes(wanted, "validator") else {}
    if recorded_state.is_complete and not recorded_state.pending:
        return leavers
    staying = {organization.name for organization in wanted.organizations}
    validators = list_nodes_with_keys(recorded_state, "validator")
    for node, address in recorded_state.listed.node_keys.items():
        owner, release = node
        if owner not in staying and node in validators and address in recorded_state.listed.members.get(VALIDATORS, ()):
            leavers[address] = release
    return leavers


def explain_rerun(recorded_state: PermanentFacts, wanted: Network, step: ReleaseStep) -> str:
    """Return why an unchanged release's Job must vote again, or "" if it need not."""
    if step.release == "admit-validators" and can_vote_back(wanted) and list_missing_validators(recorded_state, wanted):
        return "the ledger no longer has all the validators that its Job voted for"
    return explain_repeated_vote(recorded_state, wanted, step)


def describe_voted_out(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield what a deployment does about each validator that was voted out."""
    for node in list_voted_out(recorded_state, wanted):
        name = "/".join(node)
        if can_vote_back(wanted):
            sentence = f"a manual change to the validators is reverted: {name} is voted in again"
            result = f"a manual change to the validators was reverted: {name} was voted in again"
            yield make_effect(SETTING_REVERTED, name, sentence, "warning", result=result)
        else:
            sentence = f"{name} is not a validator on the ledger until more than half of the validators vote for it"
            yield make_effect(SETTING_DIFFERS, name, sentence, "warning")
