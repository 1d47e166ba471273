"""The former place of the Ledger line. Import these names from `diagnosis.health`."""

from bevel_tui.diagnosis.health.judge import WORKS, judge_links
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines

__all__ = ["WORKS", "judge_links", "list_ledger_lines"]
