"""Draw a trace as one line of hops, and describe its untested hops."""

from __future__ import annotations

from bevel_tui.records.text.enumerations import join_names
from bevel_tui.records.trace import PathTrace
from bevel_tui.views.state_labels import Line, Span, glyph, style

_STATES = {"passed": "ok", "failed": "failed", "untested": "unknown", "masked": "skipped"}


def draw_hops(trace: PathTrace, *, unicode: bool = True) -> Line:
    """Draw the hops from the client to the node, with the one where the request stops in bold."""
    spans: list[Span] = []
    for hop in trace.hops:
        state = _STATES[trace.evaluate_part(hop)]
        spans.append((f"{'  ' if spans else ''}{hop.name} ", "bold" if hop.kind == trace.stops_at else ""))
        spans.append((glyph(state, unicode=unicode), style(state)))
    return tuple(spans)


def describe_untested(trace: PathTrace) -> list[str]:
    """Return one line for each reason why hops were not tested."""
    names_by_reason: dict[str, list[str]] = {}
    for hop in trace.hops:
        if hop.status == "untested":
            names_by_reason.setdefault(hop.reason, []).append(hop.name)
    return [f"{join_names(names)} not tested: {reason}" for reason, names in names_by_reason.items()]
