"""Present a network's revisions as entries of the dashboard's history."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.records.revisions import Revision, RevisionOutcome
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.views.dashboard.changes import ChangeEntry
from bevel_tui.views.snapshots.objects import ScreenSubject

#: the state of each outcome in the table, and how the details say it
_OUTCOMES: Mapping[RevisionOutcome, tuple[str, str]] = {
    "succeeded": ("ok", "It succeeded."),
    "checks-failed": ("warning", "All changes were made, but a check failed."),
    "failed": ("failed", "It failed."),
    "waiting": ("waiting", "It waits for other operators."),
    "interrupted": ("warning", "It was stopped, or has not ended yet."),
}


def describe_revision(network: str, revision: Revision, *, is_current: bool) -> ChangeEntry:
    """Return the entry for a revision. Its time is 0 if that is unknown."""
    text = "; ".join(revision.changes) or ("First deployment" if revision.number == 1 else "The history begins")
    if revision.restores is not None:
        text = f"Rollback to {revision.restores}: {text}"
    if is_current:
        text = f"(current) {text}"
    subject = ScreenSubject("", "Ledger", None, network)
    return ChangeEntry(subject, _OUTCOMES[revision.outcome][0], text, revision.time or 0.0, revision)


def draw_revision(revision: Revision, failure: str, canvas: Canvas) -> list[Line]:
    """Draw who deployed a revision, how that ended, and what it changed. `failure` is the reason, if it is known."""
    user = f"Deployed by {revision.user}. " if revision.user else ""
    lines = wrap(canvas, f"{user}{_OUTCOMES[revision.outcome][1]} {failure}".rstrip(), hang=0)
    facts = [("Changed     ", change) for change in revision.changes]
    facts += [("Unfinished  ", step) for step in revision.failed_steps]
    return lines + [line for label, fact in facts for line in wrap(canvas, (label, "dim"), fact, hang=len(label))]
