"""Draw the summary of a network's latest incident: when it happened, how long the ledger was down, and why."""

from __future__ import annotations

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap_fact
from bevel_tui.text.display.time_formats import format_moment, format_period
from bevel_tui.views.dashboard.cause_lines import state_cause
from bevel_tui.views.dashboard.state_lines import draw_rule
from bevel_tui.views.situation.model import Situation

_LABEL_WIDTH = 10


def draw_last_incident(situation: Situation, canvas: Canvas) -> list[Line]:
    """Draw the latest incident once it is over, or else nothing."""
    incident = situation.last_incident
    if incident is None or situation.onset:
        return []

    def describe_period(start: float, end: float, *, is_exact: bool) -> str:
        times = f"{format_moment(start, situation.taken)} to {format_moment(end, situation.taken)}"
        return f"for {format_period(end - start, is_exact=is_exact)} ({times})"

    start, is_exact = incident.onset
    period = describe_period(start, incident.end, is_exact=is_exact)
    facts = [("Incident", f"not healthy {period}")]
    for outage in situation.outages:
        if outage.last_seen >= start:
            period = describe_period(outage.start, outage.last_seen, is_exact=outage.is_exact)
            facts.append(("Outage", f"ledger down {period}"))
    for number, chain in enumerate(incident.chains, start=1):
        facts.append((f"Cause {number}" if len(incident.chains) > 1 else "Cause", state_cause(chain)))
    lines = (line for label, text in facts for line in wrap_fact(canvas, label.ljust(_LABEL_WIDTH), text))
    return [draw_rule(f"Last incident of {situation.network}", canvas), *lines]
