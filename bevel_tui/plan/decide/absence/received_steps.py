"""Plan what the organizations have really received, so that the diagnosis does not report pending changes as damage."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.plan.decide.absence.missed_changes import restore_last_steps
from bevel_tui.plan.decide.command import Planner
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.steps import CheckStep, Step


def omit_pending_changes(plan: Plan, facts: PermanentFacts | None, planner: Planner) -> Plan:
    """Return a deployed network's plan, with the steps of each organization as of its last deployment."""
    if facts is None or not facts.pending:
        return plan
    steps = restore_last_steps(
        facts, plan.steps, facts.last_states, lambda state: planner(state.applied, predict_facts(state, state.applied))
    )
    served = {endpoint.id for step in select_releases(steps) for endpoint in step.endpoints}
    received: list[Step] = []
    for step in steps:
        if isinstance(step, CheckStep):
            received.append(replace(step, endpoints=tuple(one for one in step.endpoints if one.id in served)))
        else:
            received.append(step)
    return replace(plan, steps=tuple(received), endpoints=tuple(one for one in plan.endpoints if one.id in served))
