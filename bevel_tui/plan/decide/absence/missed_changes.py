"""Keep track of the changes that absent organizations miss.

For each such organization, the founding record keeps the state of the last deployment that it took part in. Its former
steps are planned from that state, so the ordinary rules know what it has, what is new to it and what it must remove.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import replace
from typing import cast

from bevel_tui.network.pending_names import name_pending_steps
from bevel_tui.network.permanent_facts import Facts
from bevel_tui.plan.decide.absence.absent_steps import find_holder, is_absent_step, list_changed_steps
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.graph import Plan
from bevel_tui.records.effects import CHANGES_PENDING, Effect, make_effect
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names


def find_last_states(proposal: Proposal, recorded_state: Facts) -> dict[str, Facts]:
    """Return the last state of each organization that may lack changes of an earlier deployment."""
    foreign = {one.name for one in proposal.network.organizations if not one.managed}  # a bundle may list them
    stored_states = cast("Mapping[str, Facts]", recorded_state.last_states)  # mypy doesn't bind Self to a TypeVar
    last_states = {name: state for name, state in stored_states.items() if name not in foreign}
    if recorded_state.completed is not None:  # nothing shows how far an absent cluster got with the last run
        completed_state = replace(recorded_state, applied=recorded_state.completed)
        for organization in recorded_state.applied.organizations:
            if organization.cluster in proposal.absent_clusters:
                last_states.setdefault(organization.name, completed_state)
    return last_states


def restore_last_steps(
    recorded_state: Facts,
    steps: tuple[Step, ...],
    last_states: Mapping[str, Facts],
    plan_state: Callable[[Facts], Plan],
) -> tuple[Step, ...]:
    """Return the last deployment's steps, with those of each organization in `last_states` as it really has them."""
    if not last_states:
        return steps
    network = recorded_state.applied
    mixed = [step for step in steps if find_holder(network, step) not in last_states]
    for name, state in last_states.items():
        mixed += [step for step in plan_state(state).steps if find_holder(network, step) == name]
    positions = {step.id: position for position, step in enumerate(steps)}
    step_ids = {step.id for step in mixed}
    mixed.sort(key=lambda step: positions.get(step.id, len(positions)))
    return tuple(_keep_needs(step, step_ids) for step in mixed)


def _keep_needs(step: Step, step_ids: Container[str]) -> Step:
    needs = tuple(need for need in step.needs if need in step_ids)
    return replace(step, needs=needs, waits=tuple(wait for wait in step.waits if wait.step in step_ids))


def record_pending_steps(proposal: Proposal, removals: Sequence[Step]) -> Proposal:
    """Store the steps and `removals` that the absent organizations miss, and announce them."""
    former_record = proposal.former_record
    new_record = proposal.new_record
    if former_record is None or new_record is None:
        return proposal
    absent = [step for step in proposal.plan.steps if is_absent_step(proposal, step)]
    removals = [step for step in removals if not isinstance(step, HandoffStep)]
    pending: dict[str, tuple[str, ...]] = {}
    changed = list_changed_steps(absent, proposal.former_steps)
    changed.sort(key=lambda step: not (isinstance(step, ReleaseStep) and step.origin == "ledger"))
    for step in (*changed, *removals):
        name = find_holder(proposal.network, step)
        if name is not None:
            pending[name] = (*pending.get(name, ()), step.id)
    last_states = find_last_states(proposal, former_record)
    # the organizations that catch up in this run keep their entries until it is complete
    names = [one.name for one in proposal.network.organizations if one.managed and not proposal.is_absent(one.name)]
    returning = {name: former_record.pending[name] for name in names if name in former_record.pending}
    states = {name: last_states.get(name, former_record) for name in (*returning, *pending)}
    new_record = replace(new_record, pending=returning | pending, last_states=states)
    effects = [_describe_pending(proposal, name, step_ids) for name, step_ids in pending.items()]
    return replace(proposal, new_record=new_record, pending=pending, effects=(*effects, *proposal.effects))


def _describe_pending(proposal: Proposal, name: str, step_ids: Sequence[str]) -> Effect:
    cluster = next(one.cluster for one in proposal.network.organizations if one.name == name)
    when = f"when cluster {cluster} is back" if cluster in proposal.command.away else "without --as"
    changes = join_names(name_pending_steps(proposal.network, step_ids), most=3)
    sentence = f"pending for {name}: {changes}. To complete that, deploy again {when}"
    return make_effect(CHANGES_PENDING, name, sentence, "warning")
