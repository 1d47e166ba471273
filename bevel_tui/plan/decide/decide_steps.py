"""Run the deployment rules that apply once the plan is built. Each rule takes a proposal and returns an updated one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.absence.missing_nodes import check_missing_nodes, exempt_running_nodes
from bevel_tui.plan.decide.absence.needed_organizations import require_step_needs, require_useful_run
from bevel_tui.plan.decide.effects.step_effects import add_step_effects
from bevel_tui.plan.decide.gateways.auto_domains import check_missing_addresses
from bevel_tui.plan.decide.gateways.node_ports import check_gateway_node_ports
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.admission import check_admission
from bevel_tui.plan.decide.steps.catching_up_peers import list_catch_up_repairs, plan_catch_ups
from bevel_tui.plan.decide.steps.external_dns_credentials import check_dns_credentials
from bevel_tui.plan.decide.steps.foreign_releases import check_foreign_releases
from bevel_tui.plan.decide.steps.lost_objects import list_repairs
from bevel_tui.plan.decide.steps.object_actions import list_terminating
from bevel_tui.plan.decide.steps.peer_lists import warn_about_unknown_peers
from bevel_tui.plan.decide.steps.permissions import check_deploy_permissions
from bevel_tui.plan.decide.steps.returning_nodes import plan_returns
from bevel_tui.plan.decide.steps.revocations import plan_revocations
from bevel_tui.plan.decide.steps.step_actions import add_decisions
from bevel_tui.plan.decide.volumes.storage_formats import check_storage_formats
from bevel_tui.plan.observed.observed_state import NotObserved
from bevel_tui.records.events import Notice

Rule = Callable[[Proposal], Proposal]


def decide_steps(proposal: Proposal) -> Proposal:
    """Add each step's action, and the resulting effects and refusals, as far as the command's scope requires.

    Raise BevelError if a step cannot be decided.
    """
    command = proposal.command
    if command.scope == "plan" or _should_stop(proposal):
        return proposal
    if command.scope == "execution" and not command.has_waited:
        terminating = list_terminating(proposal)
        if terminating:
            return replace(proposal, terminating=tuple(terminating))
    rules: list[Rule] = [add_decisions, require_step_needs, _warn_about_skipped, warn_about_unknown_peers]
    if not any(refusal.is_about_state for refusal in proposal.refusals):
        rules += [plan_returns, check_foreign_releases]
        if command.plan is None:  # a plan supplied by the caller has no recorded state to compare with
            rules += [add_step_effects, plan_catch_ups, check_storage_formats, plan_revocations]
            rules += [exempt_running_nodes, check_missing_nodes]
    reviews: list[Rule] = [check_deploy_permissions, check_missing_addresses] if command.scope == "execution" else []
    reviews += [check_gateway_node_ports, check_dns_credentials, check_admission, _add_repairs, require_useful_run]
    return _apply_rules(proposal, [*rules, *map(_skip_if_refused, reviews), _finish])


def _apply_rules(proposal: Proposal, rules: Sequence[Rule]) -> Proposal:
    if not rules:
        return proposal
    try:
        completed = rules[0](proposal)
    except NotObserved as missing:
        missing.resume = lambda running: _apply_rules(replace(proposal, running=running), rules)
        raise
    return _apply_rules(completed, rules[1:])


def _should_stop(proposal: Proposal) -> bool:
    return proposal.command.scope == "execution" and proposal.error is not None


def _skip_if_refused(rule: Rule) -> Rule:
    return lambda proposal: proposal if _should_stop(proposal) else rule(proposal)


def _warn_about_skipped(proposal: Proposal) -> Proposal:
    skipped = dict.fromkeys(str(step.organization) for step in proposal.plan.steps if step.id in proposal.skipped)
    names = [name for name in skipped if name not in proposal.pending]
    if not names:
        return proposal
    text = f"This run skips {', '.join(names)}, where a deployment without --as would make changes."
    return proposal.add_notices([Notice(level="warning", text=text, code="others-differ")])


def _add_repairs(proposal: Proposal) -> Proposal:
    return replace(proposal, repairs=list_catch_up_repairs(proposal) | list_repairs(proposal))


def _finish(proposal: Proposal) -> Proposal:
    running = proposal.running
    answers = {question: answer for question, answer in running.answers.items() if not question.is_large}
    permit = proposal.permit if proposal.error is None else Permit()
    return replace(proposal, running=replace(running, answers=answers), permit=permit)
