"""Keep track of the changes that absent organizations miss.

For each such organization, the founding record keeps the state of the last deployment that it took part in. Its former
steps are planned from that state, so the ordinary rules know what it has, what is new to it and what it must remove.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import cast

from bevel_tui.network.changes.pending_names import name_pending_steps
from bevel_tui.network.changes.permanent_facts import Facts
from bevel_tui.plan.changes import PlannedChanges
from bevel_tui.plan.decide.absence.absent_steps import find_holder, is_absent_step
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, DraftProposal, PlannedProposal
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.pending_restrictions import describe_open_access, is_restricted
from bevel_tui.records.effects import CHANGES_PENDING, RESTRICTION_PENDING, Effect, make_effect
from bevel_tui.records.events import CLUSTER_ABSENT, Notice
from bevel_tui.records.steps import HandoffStep, ReleaseStep, SecretStep, SecretValue, Step
from bevel_tui.text.enumerations import join_names, sort_names


def find_last_states(proposal: DraftProposal, recorded_state: Facts) -> dict[str, Facts]:
    """Return the last state of each organization that may lack changes of an earlier deployment."""
    foreign = {one.name for one in proposal.network.organizations if not one.managed}  # a bundle may list them
    stored_states = cast("Mapping[str, Facts]", recorded_state.last_states)  # mypy doesn't bind Self to a TypeVar
    last_states = {name: state for name, state in stored_states.items() if name not in foreign}
    if recorded_state.completed is None:
        return last_states
    # Nothing shows how far an absent organization got with the unfinished run. It is taken to have missed that run,
    # unless that would hide access which the run has opened.
    unfinished = recorded_state.attempted or recorded_state.applied
    for organization in recorded_state.applied.organizations:
        if proposal.attendance.is_absent(organization.name):
            restricts = partial(is_restricted, unfinished, cluster=organization.cluster)
            was_opened = restricts(recorded_state.completed) and restricts(proposal.network)
            received = unfinished if was_opened else recorded_state.completed
            last_states.setdefault(organization.name, replace(recorded_state, applied=received, attempted=None))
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


def record_pending_steps(
    proposal: DraftProposal, former: Facts, new: Facts, changes: PlannedChanges, deferred: Sequence[Step]
) -> Facts:
    """Return the `new` record with the changes and the `deferred` removals that the absent organizations miss."""
    attendance = proposal.attendance
    if not attendance.absent_names and not former.pending:
        return new
    missed = [step for step in changes.steps if is_absent_step(attendance, step)]
    missed.sort(key=lambda step: not (isinstance(step, ReleaseStep) and step.origin == "ledger"))
    missed += [step for step in deferred if not isinstance(step, HandoffStep)]
    # the organizations that catch up in this run keep their entries until it is complete
    pending = {name: step_ids for name, step_ids in former.pending.items() if attendance.is_present(name)}
    for step in missed:
        name = find_holder(proposal.network, step)
        if name is not None:
            pending[name] = (*pending.get(name, ()), step.id)
    last_states = find_last_states(proposal, former)
    return replace(new, pending=pending, last_states={name: last_states.get(name, former) for name in pending})


def announce_absences(proposal: PlannedProposal) -> PlannedProposal:
    """Say which clusters the run skips, who stays open, and what stays pending for whom."""
    attendance = proposal.attendance
    notices = []
    for name in sort_names(attendance.skipped_clusters, [cluster.name for cluster in proposal.network.clusters]):
        reason = "it does not respond" if name in attendance.silent_clusters else "its organizations are not selected"
        text = f"This run skips cluster {name}, because {reason}."
        notices.append(Notice(cluster=name, text=text, code=CLUSTER_ABSENT))
    effects = _list_pending_restrictions(proposal)
    effects += [_describe_pending(proposal, name, step_ids) for name, step_ids in proposal.pending.items()]
    return replace(proposal, effects=(*effects, *proposal.effects)).add_notices(notices)


def _list_pending_restrictions(proposal: PlannedProposal) -> list[Effect]:
    if proposal.former_state is None or proposal.new_state is None:
        return []
    open_access = describe_open_access(proposal.new_state)
    # an interrupted `close` has already recorded everyone as closed
    is_uncertain = proposal.command.close and not proposal.former_state.is_complete
    effects = []
    for name in proposal.attendance.absent_names:
        if name in open_access:
            effects.append(make_effect(RESTRICTION_PENDING, name, open_access[name], "warning"))
        elif is_uncertain:
            sentence = f"{name} may stay open until a deployment includes it, because the last run did not finish"
            effects.append(make_effect(RESTRICTION_PENDING, name, sentence, "warning"))
    return effects


def warn_about_old_secrets(proposal: DecidedProposal) -> Additions:
    """Name the absent organizations that miss a new password or token. Plans only hold references, so none shows that."""
    secrets = [step for step in proposal.changes.plan.steps if isinstance(step, SecretStep)]
    updated: set[SecretValue] = set()
    for step in secrets:
        if proposal.decisions.get(step.id, NOTHING).action == "update":
            updated.update(value for _, value in step.data if isinstance(value, SecretValue))
    effects = []
    for step in secrets:
        name = str(step.organization)
        is_unrecorded = proposal.attendance.is_absent(name) and step.id not in proposal.pending.get(name, ())
        if is_unrecorded and any(value in updated for _, value in step.data):
            sentence = f"{name} keeps its previous value of Secret {step.name} until a deployment includes it"
            effects.append(make_effect(RESTRICTION_PENDING, name, sentence, "warning"))
    return Additions(effects=effects)


def _describe_pending(proposal: PlannedProposal, name: str, step_ids: Sequence[str]) -> Effect:
    cluster = proposal.attendance.homes[name]
    when = f"when cluster {cluster} is back" if proposal.attendance.is_away(name) else "without --as"
    changes = join_names(name_pending_steps(proposal.network, step_ids), most=3)
    sentence = f"pending for {name}: {changes}. To complete that, deploy again {when}"
    return make_effect(CHANGES_PENDING, name, sentence, "warning")
