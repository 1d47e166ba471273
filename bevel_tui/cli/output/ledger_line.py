"""Report whether a ledger is working, as a line of text or as JSON.

This is separate from `checks` so that `status` does not have to import the hostname table.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.checks import CheckResult
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.state_labels import clean


def print_ledger_line(printer: TextStream, results: Sequence[CheckResult]) -> None:
    """Print whether the ledger is working, unless no node was queried."""
    line = ledger(results)
    if line is not None:
        printer.line(("Ledger", "bold"), "  ", printer.sign(choose_ledger_state(line)), clean(line.summary), hang=10)


def describe_ledgers(lines: Iterable[CheckResult]) -> list[dict[str, object]]:
    """Return each ledger's status for a JSON document. `takes_transactions` is yes, no or unknown."""
    return [
        {
            "network": line.target,
            "takes_transactions": line.facts.get("answer", "unknown"),
            "summary": line.summary,
            "not_from": line.facts.get("not-from", "").split(),
        }
        for line in lines
    ]
