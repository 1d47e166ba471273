"""Trims a plan, for tests that only need some steps and their dependencies."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.graph import Plan


def trim_plan_to(plan: Plan, *ids: str) -> Plan:
    """Return the plan with only these steps and their direct and indirect dependencies."""
    steps = {step.id: step for step in plan.steps}
    wanted: set[str] = set()
    queue = list(ids)
    while queue:
        name = queue.pop()
        wanted.add(name)
        queue += [need for need in steps[name].needs if need not in wanted]
    return replace(plan, steps=tuple(step for step in plan.steps if step.id in wanted))
