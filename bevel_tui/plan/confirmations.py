"""Tell apart the confirmations of a step that runs again, such as the approval of each version of a chaincode.

A bundle names a finished step only by its ID, which stays the same. The importing operator therefore also stores the
outcome that its own plan has for the step, and an upgrade waits for a confirmation with that outcome.
"""

from __future__ import annotations

from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ReleaseStep, Step


def identify_outcome(plan: Plan, step: Step) -> str:
    """Return what a step achieves in this plan, or "" if one confirmation of it lasts."""
    return platform(plan.platform).identify_outcome(step.chart, step.values) if isinstance(step, ReleaseStep) else ""


def name_confirmed_outcome(plan: Plan, step: Step) -> str:
    """Return the name under which an import stores that a step has achieved its planned outcome."""
    outcome = identify_outcome(plan, step)
    return f"{step.id}@{outcome}" if outcome else step.id
