"""Whether a ledger works, as a line or as JSON. It is apart from `checks`, so that `status` loads no table of host names."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.checks import CheckResult
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.state_labels import clean


def print_ledger_line(printer: TextStream, results: Sequence[CheckResult]) -> None:
    """Print whether the ledger works; nothing if no node was asked."""
    line = ledger(results)
    if line is not None:
        printer.line(("Ledger", "bold"), "  ", printer.sign(choose_ledger_state(line)), clean(line.summary), hang=10)


def describe_ledgers(lines: Iterable[CheckResult]) -> list[dict[str, object]]:
    """The verdicts for a JSON document. `takes_transactions` is yes, no or unknown."""
    return [
        {
            "network": line.target,
            "takes_transactions": line.facts.get("answer", "unknown"),
            "summary": line.summary,
            "not_from": line.facts.get("not-from", "").split(),
        }
        for line in lines
    ]
