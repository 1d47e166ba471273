"""Describe a chain's validators, their changes and the open votes as a `LedgerConfiguration`.

Each node only knows its own address, so the names come from the reports of all nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.platforms.registry import platform
from bevel_tui.records.chain_activity import ChainActivity, ValidatorChange
from bevel_tui.records.ledger_configuration import (
    LedgerChange,
    LedgerConfiguration,
    LedgerSetting,
    PresetDifference,
    SettingChange,
)
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import ProcessQueryResult, Snapshot
from bevel_tui.text.enumerations import join_names

VALIDATORS = "validators"
_VOTE_BACK = (
    "Unless a deployment is still adding the validator, have more than half of the validators vote for {addresses}. "
    "See docs/besu.md#vote-on-a-validator."
)
_START_OR_VOTE = (
    "Ask the owner of the new validator to start it. Once there are blocks again, it can be voted out. If no node has "
    "its key, see docs/besu.md#vote-on-a-validator."
)


def describe_chain(snapshot: Snapshot, network: str) -> LedgerConfiguration | None:
    """Return the configuration that the named network's nodes report, or None if none has listed the validators."""
    answers = [answer for answer in snapshot.answers if answer.network == network]
    activities = [answer.activity for answer in answers if answer.activity and answer.activity.validators]
    shape = next((read_shape(one.document) for one in snapshot.networks if one.name == network), None)
    if not activities or shape is None:
        return None
    names = name_addresses(answers)
    newest = max(activities, key=lambda activity: activity.blocks[-1].number if activity.blocks else 0)
    validators = newest.validators or ()
    settings = (LedgerSetting(VALIDATORS, "validators", _count_validators(validators), validators),)
    wanted = name_addresses(answer for answer in answers if answer.program == "validator")
    unlisted = {address: name for address, name in wanted.items() if address not in validators}
    # An address without a name may belong to a node of the preset that is down, unless there are too many.
    has_strangers = len(validators) + len(unlisted) > sum(node.role == "validator" for node in shape.nodes)
    is_ours = has_strangers and not shape.network.platform.joins_chain
    idle = {*validators} - {*names, *(block.proposer for block in newest.blocks)} if is_ours else set()
    changes = [*_describe_open_votes(newest, names)]
    changes += [_describe_change(change, names, {*unlisted, *idle}) for change in list_validator_changes(activities)]
    if not all(organization.managed for organization in shape.network.organizations):
        # Their deployments end before the vote does, which is listed among the changes.
        candidates = {vote.subject for vote in newest.open_votes or () if vote.is_addition}
        unlisted = {address: name for address, name in unlisted.items() if address not in candidates}
    differences = (_describe_difference(shape.network, unlisted),) if unlisted else ()
    return LedgerConfiguration(settings=settings, changes=tuple(changes), differences=differences)


def name_addresses(answers: Iterable[ProcessQueryResult]) -> dict[str, str]:
    """Return the name of each node that has reported its address, by address."""
    return {
        one.activity.address: f"{one.organization}/{one.node}"
        for one in answers
        if one.activity and one.activity.address
    }


def list_validator_changes(activities: Iterable[ChainActivity]) -> list[ValidatorChange]:
    """Return the changes that any node has reported, newest first."""
    changes = {change.number: change for activity in activities for change in activity.changes}
    return [changes[number] for number in sorted(changes, reverse=True)]


def _count_validators(addresses: Sequence[str]) -> str:
    return "1 validator" if len(addresses) == 1 else f"{len(addresses)} validators"


def _describe_difference(network: Network, unlisted: Mapping[str, str]) -> PresetDifference:
    rules = platform(network.platform.type).checks().validator_rules
    listed = join_names(list(unlisted.values()), most=3)
    change = SettingChange(VALIDATORS, "validators", None, f"do not include {listed}", ("order",))
    if rules is not None and rules.can_vote_back(network):
        return PresetDifference(change)
    return PresetDifference(change, _VOTE_BACK.format(addresses=join_names(list(unlisted), most=3)))


def _describe_change(change: ValidatorChange, names: Mapping[str, str], suspects: set[str]) -> LedgerChange:
    """Only a change that concerns one of the `suspects` can cost the chain its quorum."""
    added = [names.get(address, address) for address in change.after if address not in change.before]
    removed = [names.get(address, address) for address in change.before if address not in change.after]
    details = [f"{word} {join_names(own, most=3)}" for word, own in (("with", added), ("without", removed)) if own]
    setting = SettingChange(
        VALIDATORS, "validators", str(len(change.before)), f"{len(change.after)}, {', '.join(details)}"
    )
    voters = tuple(names.get(vote.voter, vote.voter) for vote in change.votes)
    if suspects.isdisjoint({*change.before} ^ {*change.after}):
        return LedgerChange((setting,), change.number, change.time, voters)
    advice = _START_OR_VOTE if added else ""
    return LedgerChange((replace(setting, stages=("order",)),), change.number, change.time, voters, advice=advice)


def _describe_open_votes(activity: ChainActivity, names: Mapping[str, str]) -> Iterator[LedgerChange]:
    votes = activity.open_votes or ()
    needed = len(activity.validators or ()) // 2 + 1
    for subject, is_addition in dict.fromkeys((vote.subject, vote.is_addition) for vote in votes):
        voters = tuple(names.get(vote.voter, vote.voter) for vote in votes if vote.subject == subject)
        blocks = [block for block in activity.blocks if block.vote is not None and block.vote.subject == subject]
        label = f"vote to {'add' if is_addition else 'remove'} validator {names.get(subject, subject)}"
        setting = SettingChange(f"votes/{subject}", label, "", f"{len(voters)} of {needed} votes")
        last = blocks[-1] if blocks else None
        yield LedgerChange((setting,), last.number if last else None, last.time if last else None, voters)
