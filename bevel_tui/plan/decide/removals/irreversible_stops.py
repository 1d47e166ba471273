"""Ask for consent to a stop that cannot be undone with the clusters that it uses.

There are no reasons here. The resumption is decided on the state that the stop would leave, and the stop needs consent
if that decision needs an absent organization. This only concerns the operator's own clusters. What other operators have
supplied stays in their imported bundles.
"""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, cast

from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.absence.needed_organizations import require_step_needs
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import PlannedProposal, Proposal
from bevel_tui.plan.decide.steps.postponed_jobs import list_postponed_ids
from bevel_tui.plan.observed.handoff_material import HandoffMaterial
from bevel_tui.plan.observed.ledger_members import LedgerMembers
from bevel_tui.plan.observed.observed_state import NoAnswer, ObjectList, ObservedState, Question, Releases
from bevel_tui.plan.observed.operators import find_own_names
from bevel_tui.plan.observed.questions import ChainHeight
from bevel_tui.plan.observed.recorded_state_loader import find_attempted_network
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.absence import ORGANIZATION_NEEDED
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.steps import Step
from bevel_tui.text.enumerations import join_names

#: the `Effect.code`, and the value for ``--allow-destructive``
NO_RESUME = "no-resume"
#: `decide` itself, which cannot be imported by its own rules
Decide = Callable[[Network, ObservedState, Command], Proposal]


def list_irreversible_stops(proposal: PlannedProposal, removed: Sequence[Step], decide: Decide) -> list[Effect]:
    """Return an effect for each unused cluster without which the `removed` releases could not be installed again."""
    facts = proposal.last.record
    if proposal.command.purge or facts is None or not list(select_releases(removed)):
        return []
    stored = find_attempted_network(proposal.running, facts) or facts.applied
    own_names = find_own_names(proposal.network, proposal.running)
    own = [one for one in stored.organizations if one.name in own_names]
    unused = {one.name: one.cluster for one in own if one.cluster not in proposal.running.clusters}
    if not unused:
        return []
    away = dict.fromkeys(unused.values(), BevelError(Code.CLUSTER_UNREACHABLE, "The stop does not use this cluster."))
    # a first deployment that has not finished only continues with --as, and then no cluster counts as silent
    silent = frozenset(away if facts.is_complete or facts.completed else ())
    # what an unfinished run has left in a dropped cluster is no reason to connect to it
    dropped = {one.name for one in facts.applied.clusters} - {one.name for one in stored.clusters}
    forgotten = tuple(dropped - proposal.running.clusters.keys())
    command = Command("deploy", away=away, silent=silent, forgotten=forgotten, planner=proposal.command.planner)
    try:
        resumption = decide(seen_by(stored, (one.name for one in own)), _predict_state(proposal, removed), command)
        needs = _list_needs(resumption, proposal.other_names)
    except BevelError as error:
        doubt = f"whether the stopped nodes can start again is unknown: {error.message.rstrip('.')}"
        return [_describe_stop(join_names(away), doubt)]
    reasons = {unused[need.organization]: need.reason for need in reversed(needs) if need.organization in unused}
    return [
        _describe_stop(cluster, f"the stopped nodes cannot start again without cluster {cluster}: {reason}")
        for cluster, reason in reasons.items()
    ]


def _predict_state(proposal: PlannedProposal, removed: Sequence[Step]) -> ObservedState:
    """Return the state after the stop: the handoff stores are up to date, the releases are gone, and no node responds."""
    running = proposal.running
    changed: dict[Question[Any], Any] = {ChainHeight(proposal.network, ()): None}
    for is_optional in (False, True):
        members = LedgerMembers(running.network, proposal.network, proposal.plan, is_optional)
        changed[members] = NoAnswer(Code.LEDGER_UNREACHABLE, "The nodes are stopped.")
    answers = ChainMap(changed, cast("dict[Question[Any], Any]", running.answers))
    for cluster, parts in HandoffMaterial(proposal.network, proposal.former_steps, running).plan_refresh().items():
        listing = ObjectList(cluster, "v1", "ConfigMap", HOME)
        config_maps = {one["metadata"]["name"]: one for one in (*running.answer(listing), *parts)}
        changed[listing] = tuple(config_maps.values())
    for step in select_releases(removed):
        releases = Releases(step.cluster, str(step.namespace))
        changed[releases] = {name: records for name, records in answers[releases].items() if name != step.release}
    return replace(running, answers=answers)


def _list_needs(resumption: Proposal, other_names: Sequence[str]) -> list[Effect]:
    """Return what the resumption needs from absent organizations. It takes no chart to know which releases it installs."""
    postponed_ids = list_postponed_ids(resumption)
    decisions = {}
    for step in filter(resumption.running.is_own, select_releases(resumption.plan.steps)):
        if (
            step.id not in postponed_ids
            and step.organization not in other_names
            and not resumption.running.revisions(step)
        ):
            decisions[step.id] = Decision("install", "it is stopped")
    refusals = resumption.add(require_step_needs(replace(resumption, decisions=decisions))).refusals
    return [refusal.effect for refusal in refusals if refusal.effect.code == ORGANIZATION_NEEDED]


def _describe_stop(cluster: str, sentence: str) -> Effect:
    return replace(make_effect(NO_RESUME, cluster, sentence, "risk", NO_RESUME, result=sentence), cluster=cluster)
