"""Ask the ledger for its members and settings, so that a deployment starts from what the ledger really holds."""

from __future__ import annotations

import contextlib
from dataclasses import replace

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.membership import needs_ledger_lists
from bevel_tui.network.changes.outside_validators import is_rule_change
from bevel_tui.network.changes.permanent_facts import Facts
from bevel_tui.plan.decide.gate.destructive_changes import list_moved
from bevel_tui.plan.decide.proposal import DraftProposal
from bevel_tui.plan.observed.ledger_members import find_ledger_lists
from bevel_tui.plan.observed.observed_state import NoAnswer, ObservedState
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import SETTINGS_UNVERIFIED, Effect
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import Step
from bevel_tui.text.enumerations import join_names


def add_ledger_lists(
    proposal: DraftProposal, recorded_state: Facts, former_steps: tuple[Step, ...]
) -> tuple[Facts, tuple[Notice, ...]]:
    """Add the ledger's own member lists to the recorded state if the change depends on them.

    If the ledger does not respond, return a notice that says so.
    """
    if not proposal.may_sign:  # the differences may be what the others have agreed on since
        return recorded_state, ()
    partners = platform(recorded_state.founding.platform.type).partners()
    is_compared = partners is not None and partners.is_ledger_compared(recorded_state)
    if recorded_state.is_complete and proposal.network == recorded_state.applied and not is_compared:
        return _add_outside_changes(proposal, recorded_state, former_steps)
    effects = list_effects(recorded_state, proposal.network)
    moved = list_moved(effects)
    if not keeps_ledger(effects):
        return recorded_state, ()
    needs_lists = any(map(is_rule_change, effects)) or needs_ledger_lists(recorded_state, proposal.network, moved)
    if not (needs_lists or is_compared):
        return _add_outside_changes(proposal, recorded_state, former_steps)
    try:
        listed = find_ledger_lists(proposal.running, recorded_state, replace(proposal.plan, steps=former_steps))
    except NoAnswer as error:
        text = f"{error.message} bevel-tui counts the members from its records, which don't include manual changes."
        return recorded_state, (
            Notice(text=text, code="members-from-records"),
            *_report_unverified(proposal, recorded_state),
        )
    listed_state = replace(recorded_state, listed=listed)
    return listed_state, _report_unverified(proposal, listed_state)


def _add_outside_changes(
    proposal: DraftProposal, recorded_state: Facts, former_steps: tuple[Step, ...]
) -> tuple[Facts, tuple[Notice, ...]]:
    """Add the ledger's lists if they show that somebody has changed a value of the preset there.

    A ledger that does not respond is left as it is, because this deployment may be what brings it back.
    """
    running = proposal.running
    hooks = platform(recorded_state.founding.platform.type).history_hooks()
    listed_state = recorded_state
    if _is_running(running) and hooks.name_compared_lists(recorded_state):
        former_plan = replace(proposal.plan, steps=former_steps)
        with contextlib.suppress(NoAnswer):
            listed = find_ledger_lists(running, recorded_state, former_plan, is_optional=True)
            listed_state = replace(recorded_state, listed=listed)
    is_changed = hooks.has_outside_changes(listed_state, proposal.network)
    return listed_state if is_changed else recorded_state, _report_unverified(proposal, listed_state)


def _is_running(running: ObservedState) -> bool:
    return running.has_inventory and not any(stored.is_restored for stored in running.records.values())


def _report_unverified(proposal: DraftProposal, recorded_state: Facts) -> tuple[Notice, ...]:
    """Name the values that the ledger has not reported. For a network that is not running, that is no surprise."""
    compared = platform(recorded_state.founding.platform.type).history_hooks().name_compared_lists(recorded_state)
    names = dict.fromkeys(name for key, name in compared.items() if key not in recorded_state.listed.members)
    if not names:
        return ()
    text = (
        f"The ledger could not be read beforehand, so these are not verified against the preset: "
        f"{join_names(list(names), most=4)}. Once the nodes respond, `status` shows any difference."
    )
    if _is_running(proposal.running):
        return (Notice(level="warning", text=text, code=SETTINGS_UNVERIFIED),)
    return (Notice(text=f"{text} Starting the network may undo manual changes to them.", code=SETTINGS_UNVERIFIED),)


def keeps_ledger(effects: tuple[Effect, ...]) -> bool:
    """Return whether all changed fields can be applied to the running ledger."""
    return not any(effect.kind in {"found", "never"} and effect.path for effect in effects)
