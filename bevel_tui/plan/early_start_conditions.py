"""Let a step start as soon as an earlier step meets a condition, instead of waiting for it to finish.

Normally, a step can rely on all of its transitive dependencies having finished. That no longer holds with early starts:
if C depends on B, and B started early, then A (which B depends on) may still be running when B finishes. C therefore
also waits for A to finish, unless the platform defines a weaker condition.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from functools import partial

from bevel_tui.plan.graph import sort_steps
from bevel_tui.platforms.common.definition.planner import EarlyRule
from bevel_tui.records.steps import AddressStep, DnsStep, ReleaseStep, Step, StepNeed


def collect_waits(steps: Iterable[Step]) -> dict[str, dict[str, StepNeed | None]]:
    """Return, for each step ID, the earlier steps that it waits for and the condition for each.

    A condition of None means that the earlier step must finish. `steps` must be in dependency order.
    """
    waits_by_step: dict[str, dict[str, StepNeed | None]] = {}
    for step in steps:
        declared = {wait.step: wait for wait in step.waits if wait.early}
        waits_by_step[step.id] = {
            name: declared.get(name) for name in (*step.needs, *_find_inherited_waits(step, waits_by_step))
        }
    return waits_by_step


def add_waits(steps: Iterable[Step], find_rule: Callable[[Step], EarlyRule | None]) -> list[Step]:
    """Return the steps in their original order, with the platform's early start conditions added."""
    steps = tuple(steps)
    by_id = {step.id: step for step in steps}
    early_waits: dict[str, dict[str, StepNeed]] = {}
    for step in sort_steps(steps):
        rule = partial(_find_gateway_wait, step) if isinstance(step, AddressStep | DnsStep) else find_rule(step)
        waits = early_waits[step.id] = {}
        if rule is None:
            continue
        inherited = _find_inherited_waits(step, early_waits)
        for name in dict.fromkeys((*step.needs, *inherited)):
            earlier = by_id[name]
            wait = rule(earlier, inherited.get(name)) if isinstance(earlier, ReleaseStep) else None
            if wait is not None:
                waits[name] = wait
    return [
        replace(step, waits=(*step.waits, *early_waits[step.id].values())) if early_waits[step.id] else step
        for step in steps
    ]


def _find_gateway_wait(step: Step, earlier: ReleaseStep, inherited: StepNeed | None) -> StepNeed | None:
    """Let address and DNS steps start before the gateway's pods are ready, as its Service gets an address sooner."""
    if isinstance(step, AddressStep) and inherited is None:
        return StepNeed(earlier.id, "applied")
    return inherited


def _find_inherited_waits(
    step: Step, waits_by_step: Mapping[str, Mapping[str, StepNeed | None]]
) -> dict[str, StepNeed]:
    """Return the indirect dependencies that may be unfinished, because a direct dependency started early.

    Each is mapped to the condition that the direct dependency waited for.
    """
    return {
        name: wait
        for need in step.needs
        for name, wait in waits_by_step[need].items()
        if wait is not None and name not in step.needs
    }
