"""Announce or refuse the preset's `env` and `values` that collide with a node's options.

A setting that the network was already deployed with only gets a warning, because its nodes may depend on it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.network.access.ways import read_ledger_ways
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.keys.lost_keys import is_deployed
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.option_collisions import OptionCollision, find_collisions, list_stated_options
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.records.effects import ACCESS_WIDENS, Effect, make_access_effect, make_effect
from bevel_tui.records.events import Notice
from bevel_tui.text.yaml_paths import format_path

#: `Notice.code`: the network already runs with a colliding setting
OPTION_KEPT = "option-collides"
_CODES = {
    "breaks": "option-breaks-node",
    "widens": ACCESS_WIDENS,
    "ignored": "option-ignored",
    "replaces": "option-replaced",
}


def add_option_effects(proposal: PlannedProposal) -> PlannedProposal:
    """Add an effect for each new collision, and a notice for each deployed one. The caller applies the loss gate."""
    collisions = find_collisions(proposal.network, proposal.plan.steps)
    recorded_state = proposal.former_state
    deployed = find_collisions(recorded_state.deployed, proposal.former_steps) if recorded_state else []
    new = [each for each in collisions if each not in deployed and not _is_open_already(proposal, each, deployed)]
    tolerated = _list_tolerated(proposal, new) if new else []
    effects = dict.fromkeys(describe_collision(each, is_tolerated=each in tolerated) for each in new)
    warnings = dict.fromkeys(str(each) for each in collisions if each in deployed)
    proposal = proposal.add_notices(Notice(level="warning", text=text, code=OPTION_KEPT) for text in warnings)
    removals = dict.fromkeys(_list_removed_locations(proposal, deployed, collisions))
    protections = dict.fromkeys(_list_ended_protections(proposal, deployed))
    return replace(proposal, effects=(*proposal.effects, *effects, *removals, *protections))


def _is_open_already(proposal: PlannedProposal, collision: OptionCollision, deployed: list[OptionCollision]) -> bool:
    """Return whether a setting opens no more than the nodes' deployed one does.

    Nodes that had no such setting, such as a new member's, are compared with those that the same line applied to.
    """
    if collision.rule.outcome != "widens" or proposal.former_state is None:
        return False
    option = collision.option
    stated = list_stated_options(proposal.former_state.deployed, proposal.former_steps)
    if any(each.key == option.key for each in stated):
        earlier = [each for each in deployed if each.option.key == option.key]
    else:
        earlier = [each for each in deployed if each.option.path == option.path]
    return any(each.rule == collision.rule and _opens_no_more(collision, each) for each in earlier)


def _opens_no_more(collision: OptionCollision, earlier: OptionCollision) -> bool:
    if not collision.words:
        return collision.option.value == earlier.option.value
    return {word.lower() for word in collision.words} <= {word.lower() for word in earlier.words}


def _list_ended_protections(proposal: PlannedProposal, deployed: list[OptionCollision]) -> Iterator[Effect]:
    """Yield an effect for each variable that turns on a node's own access control, and that the preset drops."""
    pattern = read_ledger_ways(proposal.network).protections
    if pattern is None:
        return
    ignored = [each.option for each in deployed if each.rule.is_removed]
    roles = find_roles(proposal.network)
    remaining = {(step.cluster, roles.get(step.id)) for step in select_releases(proposal.plan.steps)}
    stated = list_stated_options(proposal.network, proposal.plan.steps)
    enabled = {each.key for each in stated if (each.value or "true").lower() == "true"}
    earlier = (
        each for stored in proposal.stored_presets for each in list_stated_options(stored, proposal.former_steps)
    )
    for option in earlier:
        was_enabled = re.fullmatch(pattern, option.name) and (option.value or "true").lower() == "true"
        is_ended = (option.cluster, option.role) in remaining and option.key not in enabled
        if was_enabled and is_ended and option not in ignored:
            path = format_path(option.path)
            yield make_access_effect(path, f"{path}: without this setting, the nodes no longer enforce that protection")


def _list_removed_locations(
    proposal: PlannedProposal, deployed: list[OptionCollision], collisions: list[OptionCollision]
) -> Iterator[Effect]:
    """Yield a refusal for each data path that returns to its default while the nodes that use it remain."""
    locations = [each.option for each in deployed if each.rule.is_location]
    if not locations or starts_new_ledger(proposal.effects):
        return
    roles = find_roles(proposal.network)
    remaining = {(step.cluster, roles.get(step.id)) for step in select_releases(proposal.former_steps)}
    stated = {(each.option.cluster, each.option.role, each.option.name) for each in collisions}
    for option in locations:
        if (option.cluster, option.role) in remaining and (option.cluster, option.role, option.name) not in stated:
            path = format_path(option.path)
            sentence = f"{path}: without its previous value, the nodes would not find their current data"
            yield make_effect("data-path-removed", path, sentence, "risk", option.name)


def _list_tolerated(proposal: PlannedProposal, collisions: list[OptionCollision]) -> list[OptionCollision]:
    """Return the collisions that need no consent, because nodes may already run with them or have no data yet."""
    if proposal.former_state is not None:  # the last deployment may have stopped after it changed the nodes
        return find_collisions(proposal.former_state.applied, proposal.former_steps)
    if is_deployed(proposal.running, proposal.plan.steps):  # the records are lost
        return collisions
    return [each for each in collisions if each.rule.is_valid_at_creation(each.option.value)]


def describe_collision(collision: OptionCollision, *, is_tolerated: bool = False) -> Effect:
    """Return the effect of a new collision. If it breaks a node, the setting's name is its consent."""
    outcome = collision.rule.outcome
    effect = make_effect(_CODES[outcome], format_path(collision.option.path), str(collision), "warning")
    if outcome == "breaks" and collision.is_certain and not is_tolerated:
        return replace(effect, kind="risk", name=collision.option.name)
    if outcome == "widens":
        widening = make_access_effect(effect.subject, f"access widens through {collision}")
        return replace(widening, kind="warning", name="") if is_tolerated else widening
    return effect
