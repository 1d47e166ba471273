"""Report whether a ledger is working, as a line of text or as JSON.

This is separate from `checks` so that `status` does not have to import the hostname table.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import clean
from bevel_tui.views.checks import choose_ledger_state, ledger

if TYPE_CHECKING:
    from bevel_tui.diagnosis.explanation.model import CauseList


def print_ledger_line(
    printer: TextStream, results: Sequence[CheckResult], explanation: CauseList | None = None
) -> None:
    """Print whether the ledger is working and what was not tested, unless no node was queried."""
    line = ledger(results)
    if line is None:
        return
    summary = line.summary
    if explanation is not None and line.facts.get("answer") == "no":
        summary = explanation.ledger_summary or summary
    printer.line(("Ledger", "bold"), "  ", printer.sign(choose_ledger_state(line)), clean(summary), hang=10)
    if "untested" in line.facts:
        printer.line(" " * 10, (f"Not tested: {clean(line.facts['untested'])}", "dim"), hang=10)


def describe_ledgers(lines: Iterable[CheckResult]) -> list[dict[str, object]]:
    """Return each ledger's status for a JSON document. `takes_transactions` is yes, no or unknown."""
    return [
        {
            "network": line.target,
            "takes_transactions": line.facts.get("answer", "unknown"),
            "summary": line.summary,
            "not_from": line.facts.get("not-from", "").split(),
            **({"not_tested": line.facts["untested"]} if "untested" in line.facts else {}),
        }
        for line in lines
    ]
