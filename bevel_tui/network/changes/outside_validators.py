"""Refuse to change a chain's rules while its ledger lists validators that the deployment cannot update.

Such a validator would reject the new blocks, and the chain stops if its quorum needs that validator. All functions are
pure.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.text.enumerations import join_names

#: the values of `Effect.code`
OUTSIDE_VALIDATORS = "outside-validators"
UNKNOWN_VALIDATORS = "unknown-validators"


def is_rule_change(effect: Effect) -> bool:
    """Return whether an effect changes rules that every validator must apply."""
    return Fact.NEEDS_ALL_VALIDATORS in effect.facts


def check_rule_changes(effects: Sequence[Effect], recorded_state: PermanentFacts) -> tuple[Effect, ...]:
    """Return `effects`, with each rule change checked against the validators in `recorded_state.listed`."""
    return tuple(_check_rule_change(effect, recorded_state) if is_rule_change(effect) else effect for effect in effects)


def _check_rule_change(effect: Effect, recorded_state: PermanentFacts) -> Effect:
    if not recorded_state.listed.members and Fact.BEGUN not in effect.facts:
        reason = (
            "every validator must get the new rules, but no node returned the list of validators. If the network is "
            "stopped, first deploy it without this change. You need a node's public RPC endpoint, or permission for "
            "pods/portforward"
        )
        return replace(effect, kind="never", name="", code=UNKNOWN_VALIDATORS, reason=reason)
    outsiders = _list_outsiders(recorded_state)
    if not outsiders:
        return effect
    problem = (
        f"the ledger has validators that are not in the preset and will not get the new rules: {join_names(outsiders)}"
    )
    if Fact.BEGUN in effect.facts:
        reason = f"{effect.reason}. It has already begun, but {problem}. Vote them out before it takes effect"
        return replace(effect, kind="warning", code=OUTSIDE_VALIDATORS, reason=reason)
    reason = (
        f"{problem}. Vote them out, deploy the change, and vote them back in once their operators have applied the "
        "new genesis (see docs/besu.md#validators-outside-the-preset)"
    )
    return replace(effect, kind="never", name="", code=OUTSIDE_VALIDATORS, reason=reason)


def _list_outsiders(recorded_state: PermanentFacts) -> list[str]:
    current = next(iter(list_memberships(recorded_state)), None)
    return [] if current is None else [member.release for member in current.members if not member.organization]
