"""Locate the causes of a run's failed checks. A check can fail in one cluster because of a node in another."""

from __future__ import annotations

from bevel_tui.records.findings import Finding
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.state import RunView


def list_check_causes(view: RunView) -> list[Finding]:
    """Return the errors that explain why check steps have failed."""
    steps = [step for step in view.list_steps(*BAD) if step.kind == "check"]
    return [finding for step in steps for finding in step.findings if finding.severity == "error"]


def find_release_step(view: RunView, finding: Finding) -> StepView | None:
    """Return the step whose release a finding is about. Charts name their objects after the release."""
    place = (finding.cluster, finding.namespace)
    steps = [step for step in view.steps.values() if step.release and (step.cluster, step.namespace) == place]
    owners = [step for step in steps if f"-{step.release}-" in f"-{finding.name}-"]
    return max(owners, key=lambda step: len(step.label), default=None)
