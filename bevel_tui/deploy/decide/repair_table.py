"""Moved to `plan.decide.repair_table`."""

from bevel_tui.plan.decide.repair_table import (
    FOREIGN_PENDING,
    TABLE,
    TAKE_OVER,
    Forget,
    Hooks,
    Repair,
    Situation,
    Word,
    find_situation,
    hooks_of,
    to_forget,
)

__all__ = [
    "FOREIGN_PENDING",
    "TABLE",
    "TAKE_OVER",
    "Forget",
    "Hooks",
    "Repair",
    "Situation",
    "Word",
    "find_situation",
    "hooks_of",
    "to_forget",
]
