"""Run the deployment rules that need the charts: each step's action, its effects on the nodes, and admission."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any, Concatenate, ParamSpec, TypeVar, cast

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.absence.missed_changes import warn_about_old_secrets
from bevel_tui.plan.decide.absence.missing_nodes import check_missing_nodes, list_upgrades_in_place
from bevel_tui.plan.decide.absence.needed_organizations import require_step_needs, require_useful_run
from bevel_tui.plan.decide.decision import ReturningNodes
from bevel_tui.plan.decide.effects.step_effects import add_step_effects
from bevel_tui.plan.decide.gateways.auto_domains import check_missing_addresses
from bevel_tui.plan.decide.gateways.node_ports import check_gateway_node_ports
from bevel_tui.plan.decide.proposal import NO_NODE_WORK, DecidedProposal, NodeWork, Proposal, ReviewedProposal
from bevel_tui.plan.decide.steps.admission import check_admission
from bevel_tui.plan.decide.steps.catching_up_peers import list_catch_up_repairs, plan_catch_ups
from bevel_tui.plan.decide.steps.external_dns_credentials import check_dns_credentials
from bevel_tui.plan.decide.steps.foreign_releases import check_foreign_releases
from bevel_tui.plan.decide.steps.lost_objects import list_repairs
from bevel_tui.plan.decide.steps.object_actions import list_terminating
from bevel_tui.plan.decide.steps.peer_lists import warn_about_unknown_peers
from bevel_tui.plan.decide.steps.permissions import check_deploy_permissions
from bevel_tui.plan.decide.steps.postponed_jobs import announce_postponed
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.plan.decide.steps.revocations import plan_revocations
from bevel_tui.plan.decide.steps.step_actions import choose_actions
from bevel_tui.plan.decide.volumes.storage_formats import check_storage_formats
from bevel_tui.plan.observed.observed_state import NotObserved, ObservedState
from bevel_tui.records.events import Notice
from bevel_tui.records.problem import Problem

Stage = TypeVar("Stage", bound=ReviewedProposal)
Arguments = ParamSpec("Arguments")
T = TypeVar("T")


class _RuleCache:
    """Runs each rule once, although a decision starts again whenever a rule needs another round of observation."""

    def __init__(self, running: ObservedState, results: dict[object, Any]) -> None:
        self._running = running
        self._results = results

    def apply(
        self,
        rule: Callable[Concatenate[Stage, Arguments], T],
        proposal: Stage,
        *args: Arguments.args,
        **kwargs: Arguments.kwargs,
    ) -> T:
        """Return the rule's result from an earlier round, or else apply it to the newest observed state."""
        if rule not in self._results:
            self._results[rule] = rule(replace(proposal, running=self._running), *args, **kwargs)
        return cast("T", self._results[rule])


def decide_steps(proposal: ReviewedProposal) -> Proposal:
    """Add each step's action, and the resulting effects and refusals, as far as the command's scope requires.

    Raise BevelError if a step cannot be decided.
    """
    command = proposal.command
    if command.scope == "plan" or _should_stop(proposal):
        return proposal.conclude()
    if command.scope == "execution" and not command.has_waited:
        terminating = list_terminating(proposal)
        if terminating:
            return replace(proposal.conclude(), terminating=tuple(terminating))
    return _resume(proposal, {}, proposal.running)


def _resume(proposal: ReviewedProposal, results: dict[object, Any], running: ObservedState) -> Proposal:
    try:
        return _apply_rules(proposal, _RuleCache(running, results))
    except NotObserved as missing:
        missing.resume = partial(_resume, proposal, results)
        raise


def _apply_rules(reviewed: ReviewedProposal, rules: _RuleCache) -> Proposal:
    can_start_nodes = not any(refusal.is_about_state for refusal in reviewed.refusals)
    decisions, skipped = rules.apply(choose_actions, reviewed, {})
    returning, starts = rules.apply(plan_returns, reviewed, decisions) if can_start_nodes else (ReturningNodes(), [])

    decided = reviewed.as_decided(decisions, skipped, returning)
    decided = _warn_about_skipped(rules.apply(require_step_needs, decided))
    decided = decided.add_notices(announce_postponed(decided, decisions))
    decided = decided.add_effects(warn_about_old_secrets(decided))
    decided = rules.apply(warn_about_unknown_peers, decided).add_effects(starts)

    nodes = NO_NODE_WORK
    if can_start_nodes:
        decided = check_foreign_releases(decided)
        if reviewed.command.plan is None:  # a plan supplied by the caller has no recorded state to compare with
            decided, nodes = _plan_node_work(decided, rules)

    decided, obstacles = _check_feasibility(decided, rules)
    repairs: dict[str, str] = {}
    if not _should_stop(decided):
        repairs = list_catch_up_repairs(decided, nodes.catch_ups) | rules.apply(list_repairs, decided)
    return _finish(rules.apply(require_useful_run, decided.as_complete(nodes, repairs, obstacles)))


def _plan_node_work(proposal: DecidedProposal, rules: _RuleCache) -> tuple[DecidedProposal, NodeWork]:
    proposal, changes = rules.apply(add_step_effects, proposal)
    proposal, catch_ups = rules.apply(plan_catch_ups, proposal)
    proposal = rules.apply(check_storage_formats, proposal)
    proposal, revoking = rules.apply(plan_revocations, proposal)
    proposal, pausing_ids = rules.apply(check_missing_nodes, proposal, changes)
    unguarded_ids = frozenset(list_upgrades_in_place(proposal, changes) | pausing_ids)
    return proposal, NodeWork(changes=changes, unguarded_ids=unguarded_ids, catch_ups=catch_ups, revoking=revoking)


def _check_feasibility(proposal: DecidedProposal, rules: _RuleCache) -> tuple[DecidedProposal, tuple[Problem, ...]]:
    """Reject what the clusters would reject, and return the obstacles to admission."""
    checks = [check_deploy_permissions, check_missing_addresses] if proposal.command.scope == "execution" else []
    for check in (*checks, check_gateway_node_ports, check_dns_credentials):
        if not _should_stop(proposal):
            proposal = rules.apply(check, proposal)
    if _should_stop(proposal):
        return proposal, ()
    return rules.apply(check_admission, proposal)


def _should_stop(proposal: ReviewedProposal) -> bool:
    return proposal.command.scope == "execution" and proposal.error is not None


def _warn_about_skipped(proposal: DecidedProposal) -> DecidedProposal:
    skipped = dict.fromkeys(str(step.organization) for step in proposal.plan.steps if step.id in proposal.skipped)
    names = [name for name in skipped if name not in proposal.pending]
    if not names:
        return proposal
    text = f"This run skips {', '.join(names)}, where a deployment without --as would make changes."
    return proposal.add_notices([Notice(level="warning", text=text, code="others-differ")])


def _finish(proposal: Proposal) -> Proposal:
    running = proposal.running
    answers = {question: answer for question, answer in running.answers.items() if not question.is_large}
    permit = proposal.permit if proposal.error is None else Permit()
    return replace(proposal, running=replace(running, answers=answers), permit=permit)
