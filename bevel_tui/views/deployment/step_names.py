"""Name the steps of a run as the user sees them."""

from __future__ import annotations

from bevel_tui.views.run_parts import StepView, describe_purpose


def name_step(step: StepView) -> str:
    """Return a step's display name, which is numbered if an earlier step in the same place has the same purpose."""
    purpose = describe_purpose(step)
    return f"{purpose} ({step.ordinal})" if step.ordinal > 1 else purpose


def qualify_step_name(step: StepView) -> str:
    """Return a step's name together with its owner, such as ``carrier/peer0`` or ``haproxy in east``."""
    if step.kind == "cluster":
        return f"kind cluster in {step.cluster}"
    names_owner = step.organization in step.label.split("-") and not step.is_node
    if step.kind in ("handoff", "image", "transfer") or names_owner:
        return name_step(step)
    if step.organization is None:
        return f"{name_step(step)} in {step.cluster}"
    return f"{step.organization}/{name_step(step)}"
