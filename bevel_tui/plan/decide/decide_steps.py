"""Run the deployment rules that need the charts: each step's action, its effects on the nodes, and admission."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.absence.missed_changes import warn_about_old_secrets
from bevel_tui.plan.decide.absence.missing_nodes import check_missing_nodes, exempt_upgrades_in_place
from bevel_tui.plan.decide.absence.needed_organizations import require_step_needs, require_useful_run
from bevel_tui.plan.decide.departures.running_orderers import check_running_orderers
from bevel_tui.plan.decide.effects.drift_refusals import check_drift
from bevel_tui.plan.decide.effects.permanence.way_back import announce_permanent_changes
from bevel_tui.plan.decide.effects.step_effects import describe_steps
from bevel_tui.plan.decide.gateways.auto_domains import check_missing_addresses
from bevel_tui.plan.decide.gateways.node_ports import check_gateway_node_ports
from bevel_tui.plan.decide.gateways.source_ranges import check_source_ranges
from bevel_tui.plan.decide.proposal import (
    Additions,
    Proposal,
    ReviewedProposal,
)
from bevel_tui.plan.decide.steps.admission import check_admission
from bevel_tui.plan.decide.steps.broken_nodes import check_broken_nodes
from bevel_tui.plan.decide.steps.catching_up_peers import plan_catch_up_repairs, plan_catch_ups
from bevel_tui.plan.decide.steps.drift_entries import describe_drift
from bevel_tui.plan.decide.steps.external_dns_credentials import check_dns_credentials
from bevel_tui.plan.decide.steps.foreign_releases import check_foreign_releases
from bevel_tui.plan.decide.steps.lost_objects import plan_repairs
from bevel_tui.plan.decide.steps.object_actions import list_terminating
from bevel_tui.plan.decide.steps.peer_lists import warn_about_unknown_peers
from bevel_tui.plan.decide.steps.permissions import check_deploy_permissions
from bevel_tui.plan.decide.steps.pinned_images import report_unshared_pins
from bevel_tui.plan.decide.steps.postponed_jobs import announce_postponed
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.plan.decide.steps.revocations import plan_revocations
from bevel_tui.plan.decide.steps.step_actions import choose_actions
from bevel_tui.plan.decide.volumes.claim_rules import check_deleted_claims
from bevel_tui.plan.decide.volumes.storage_formats import check_storage_formats
from bevel_tui.plan.observed.observed_state import NotObserved, ObservedState
from bevel_tui.records.events import Notice

Rule = Callable[[Proposal], Additions]

#: what the steps do to the nodes
_NODE_RULES: tuple[Rule, ...] = (
    describe_drift,
    describe_steps,
    check_drift,
    announce_permanent_changes,
    plan_catch_ups,
    check_deleted_claims,
    check_storage_formats,
    plan_revocations,
    check_broken_nodes,
    check_missing_nodes,
    check_running_orderers,
    exempt_upgrades_in_place,
)
#: Whether the clusters would accept the steps, and what is left to do. An execution that is already refused skips both.
_EXECUTION_RULES: tuple[Rule, ...] = (check_deploy_permissions, check_missing_addresses)
_FINAL_RULES: tuple[Rule, ...] = (
    check_gateway_node_ports,
    check_source_ranges,
    check_dns_credentials,
    check_admission,
    plan_catch_up_repairs,
    plan_repairs,
    require_useful_run,
)


def decide_steps(reviewed: ReviewedProposal) -> Proposal:
    """Add each step's action, and the resulting effects and refusals, as far as the command's scope requires.

    Raise BevelError if a step cannot be decided.
    """
    proposal = reviewed.conclude()
    command = proposal.command
    if command.scope == "plan" or _should_stop(proposal):
        return proposal
    if command.scope == "execution" and not command.has_waited:
        terminating = list_terminating(proposal)
        if terminating:
            return replace(proposal, terminating=tuple(terminating))
    return _apply_rules(_select_rules(proposal), proposal, proposal.running)


def _select_rules(proposal: ReviewedProposal) -> list[Rule]:
    """Return the rules that apply to a deployment, in the order in which they build on each other."""
    rules: list[Rule] = [_decide_actions, warn_about_old_secrets, warn_about_unknown_peers, _report_pins]
    if any(refusal.is_about_state for refusal in proposal.refusals):  # no node can start
        rules += [require_step_needs]
    else:
        rules += [plan_returns, require_step_needs, check_foreign_releases]
        if proposal.command.plan is None:  # a plan supplied by the caller has no recorded state to compare with
            rules += _NODE_RULES
    if proposal.command.scope == "execution":
        rules += _EXECUTION_RULES
    return [*rules, *_FINAL_RULES]


def _apply_rules(rules: Sequence[Rule], proposal: Proposal, running: ObservedState) -> Proposal:
    """Apply each rule to the newest state. If one needs another round of observation, the decision resumes with it."""
    proposal = replace(proposal, running=running)
    for position, rule in enumerate(rules):
        if rule in (*_EXECUTION_RULES, *_FINAL_RULES) and _should_stop(proposal):
            break
        try:
            proposal = proposal.add(rule(proposal))
        except NotObserved as missing:
            missing.resume = partial(_apply_rules, rules[position:], proposal)
            raise
    answers = {question: answer for question, answer in running.answers.items() if not question.is_large}
    permit = proposal.permit if proposal.error is None else Permit()
    return replace(proposal, running=replace(running, answers=answers), permit=permit)


def _should_stop(proposal: ReviewedProposal) -> bool:
    return proposal.command.scope == "execution" and proposal.error is not None


def _decide_actions(proposal: ReviewedProposal) -> Additions:
    """Choose each step's action, and say which steps the run leaves out."""
    decisions, skipped = choose_actions(proposal, {})
    notices = announce_postponed(proposal, decisions)
    left_out = dict.fromkeys(str(step.organization) for step in proposal.plan.steps if step.id in skipped)
    names = [name for name in left_out if name not in proposal.pending]
    if names:
        text = f"This run skips {', '.join(names)}, where a deployment without --as would make changes."
        notices.insert(0, Notice(level="warning", text=text, code="others-differ"))
    return Additions(decisions=decisions, skipped=skipped, notices=notices)


def _report_pins(proposal: ReviewedProposal) -> Additions:
    return Additions(notices=report_unshared_pins(proposal))
