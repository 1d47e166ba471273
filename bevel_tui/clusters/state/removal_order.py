"""Moved to `plan.removal_order`."""

from bevel_tui.plan.removal_order import (
    cluster_of,
    in_order,
    is_kept_with_data,
    removal_needs,
    removal_order,
    step_object,
)

__all__ = ["cluster_of", "in_order", "is_kept_with_data", "removal_needs", "removal_order", "step_object"]
