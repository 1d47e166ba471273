"""Tell an operator without an exchange when to export a bundle: once per round, and only for what the receiver lacks.

In Fabric, for example, an organization first gets the orderers' CA, and gets the channel later, after its own certificates
have arrived. A round consists of all material that depends on the same waits for others. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.ownership import awaited_steps, list_owed_steps, run_needs
from bevel_tui.plan.step_queries import find_producer
from bevel_tui.records.steps import HandoffStep, Step


def list_new_material(proposal: Proposal, noted: Collection[str]) -> dict[str, set[str]]:
    """Return, by receiving organization, the IDs of the steps whose material or completion is news to it.

    `noted` are the receivers for which an earlier run has stored this result.
    """
    former_state = proposal.former_state
    steps = {step.id: step for step in proposal.plan.steps}
    deliveries = list(_list_deliveries(proposal.network, proposal.plan.steps))
    known = {(receiver, step_id) for receiver, step_id in deliveries if receiver in noted}
    if former_state is not None and proposal.running.has_records:
        known = set(_list_deliveries(former_state.applied, proposal.former_steps))
    new_material: dict[str, set[str]] = {}
    for receiver, step_id in deliveries:
        if (receiver, step_id) not in known or _is_made_again(proposal, steps[step_id]):
            new_material.setdefault(receiver, set()).add(step_id)
    return new_material


def _list_deliveries(network: Network, steps: Sequence[Step]) -> Iterator[tuple[str, str]]:
    for step in steps:
        if isinstance(step, HandoffStep) and step.crossing == "export":
            yield from ((name, step.id) for name in step.receivers)
    for step_id, names in list_owed_steps(network, steps).items():
        yield from ((name, step_id) for name in names)


def _is_made_again(proposal: Proposal, step: Step) -> bool:
    """Return whether the run gives the sender new keys, or repeats the Job that makes a handoff's material."""
    if not isinstance(step, HandoffStep) or proposal.new_record is None:
        return False
    producer = find_producer(proposal.plan.steps, step.source, step.cluster)
    decision = NOTHING if producer is None else proposal.decisions.get(producer.id, NOTHING)
    if producer is None or not decision.uses_helm:
        return False
    has_new_keys = step.organization not in proposal.new_record.created and decision.action == "install"
    return has_new_keys or (step.policy == "follow" and producer.origin == "own" and bool(decision.records))


def list_rounds(steps: Sequence[Step], unexported: Mapping[str, Collection[str]]) -> list[tuple[str, frozenset[str]]]:
    """Group the steps in `unexported` into rounds, and return each one's receiver and steps."""
    imports = {step.id for step in steps if isinstance(step, HandoffStep) and step.crossing == "import"}
    waits = imports.union(awaited_steps(steps))
    needs = run_needs(steps)
    awaited: dict[str, frozenset[str]] = {}
    for step in steps:
        awaited[step.id] = frozenset(waits & {step.id}).union(*(awaited[need] for need in needs[step.id]))
    rounds: dict[tuple[str, frozenset[str]], set[str]] = {}
    for name, step_ids in unexported.items():
        for step_id in awaited.keys() & set(step_ids):
            rounds.setdefault((name, awaited[step_id]), set()).add(step_id)
    return [(name, frozenset(step_ids)) for (name, _), step_ids in rounds.items()]
