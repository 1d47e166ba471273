"""Describe a chain's validators, their changes and the open votes as a `LedgerConfiguration`.

Each node only knows its own address, so the names come from the reports of all nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from bevel_tui.records.chain_activity import ChainActivity, ValidatorChange
from bevel_tui.records.ledger_configuration import (
    LedgerChange,
    LedgerConfiguration,
    LedgerSetting,
    SettingChange,
)
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.records.text.enumerations import join_names

VALIDATORS = "validators"


def describe_chain(answers: Sequence[ProcessQueryResult]) -> LedgerConfiguration | None:
    """Return the configuration that one network's nodes report, or None if none has listed the validators.

    No change is marked as harmful. Whether one is shows in the blocks, and LEDGER-TURNS then names it.
    """
    activities = [answer.activity for answer in answers if answer.activity and answer.activity.validators]
    if not activities:
        return None
    names = name_addresses(answers)
    newest = max(activities, key=lambda activity: activity.blocks[-1].number if activity.blocks else 0)
    validators = newest.validators or ()
    settings = (LedgerSetting(VALIDATORS, "validators", _count_validators(validators), validators),)
    changes = [*_describe_open_votes(newest, names)]
    changes += [_describe_change(change, names) for change in list_validator_changes(activities)]
    return LedgerConfiguration(settings=settings, changes=tuple(changes))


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


def _describe_change(change: ValidatorChange, names: Mapping[str, str]) -> LedgerChange:
    added = [names.get(address, address) for address in change.after if address not in change.before]
    removed = [names.get(address, address) for address in change.before if address not in change.after]
    details = [f"{word} {join_names(own, most=3)}" for word, own in (("with", added), ("without", removed)) if own]
    setting = SettingChange(
        VALIDATORS, "validators", str(len(change.before)), f"{len(change.after)}, {', '.join(details)}"
    )
    voters = tuple(names.get(vote.voter, vote.voter) for vote in change.votes)
    return LedgerChange((setting,), change.number, change.time, voters)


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
