"""A network's state in one word and one clause, for the first line of the dashboard and for the start screen."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.health.model import Health, join_names
from bevel_tui.diagnosis.short_findings import get_short_cause
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.views.checks import choose_ledger_state
from bevel_tui.views.state_labels import clean

_WORDS = {"ok": "Healthy", "warning": "Degraded", "failed": "Down", "stopped": "Stopped"}


class Headline(NamedTuple):
    """`state` is one of `state_labels`. `answer` says whether the ledger takes transactions, and `reason` why not."""

    state: str
    answer: str
    reason: str = ""

    @property
    def word(self) -> str:
        """Such as ``Degraded``."""
        return _WORDS.get(self.state, "Unknown")


def make_headline(line: CheckResult, health: Health, *, has_errors: bool, is_stopped: bool) -> Headline:
    """The headline of a Ledger line. A ledger that works is not healthy while the diagnosis has errors."""
    if is_stopped:
        return Headline("stopped", "its data is kept")
    state = choose_ledger_state(line)
    if health.answer != "yes":
        answer = "takes no transactions" if health.answer == "no" else "may not take transactions"
        reason = health.reason
    elif health.blocked:
        answer = f"takes transactions, but not from {join_names(health.blocked)}"
        reason = health.organizations[health.blocked[0]].reason
    else:
        answer, reason = health.sentence if state == "ok" else line.summary, ""
    return Headline("warning" if state == "ok" and has_errors else state, answer, reason)


def name_cause(finding: Finding) -> str:
    """The kind of a finding's cause, short enough for a row of a list."""
    if finding.code == "HELM-GONE":  # the title of this code covers every kind of object
        return clean(f"{'An' if finding.kind[:1] in 'AEIOU' else 'A'} {finding.kind} is missing")
    entry = BY_CODE.get(finding.code)
    return clean(entry.title if entry is not None else get_short_cause(finding))
