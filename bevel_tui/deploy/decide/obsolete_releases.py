"""Moved to `plan.decide.obsolete_releases`."""

from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps, find_removal_steps, list_added_steps

__all__ = ["PREFIX", "RemovalSteps", "find_removal_steps", "list_added_steps"]
