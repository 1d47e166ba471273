"""Moved to `plan.decide.decision`."""

from bevel_tui.plan.decide.decision import NOTHING, Action, Decision, list_available_corrections, may_change

__all__ = ["NOTHING", "Action", "Decision", "list_available_corrections", "may_change"]
