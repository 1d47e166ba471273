"""The lateness of blocks, which `ledger_judge` defines."""

from bevel_tui.reachability.ledger_judge import LATENESS

__all__ = ["LATENESS"]
