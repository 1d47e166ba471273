"""Draw a trace as one line of hops, up to the one where the request stops. Hops without a result are left out."""

from __future__ import annotations

from bevel_tui.records.trace import Hop, PathTrace
from bevel_tui.text.display.state_labels import Line, Span, glyph, style
from bevel_tui.text.enumerations import join_names

_STATES = {"passed": "ok", "failed": "failed"}


def draw_hops(trace: PathTrace, *, unicode: bool = True) -> Line:
    """Draw the hops from the client to the node, with the one where the request stops in bold."""
    arrow = (" → " if unicode else " -> ", "dim")
    reached, beyond = _split_hops(trace)
    spans: list[Span] = []
    for hop in reached:
        state = _STATES.get(trace.evaluate_part(hop))
        if state is not None:
            name = (f"{hop.name} ", "bold" if hop.kind == trace.stops_at else "")
            spans += [arrow, name, (glyph(state, unicode=unicode), style(state))]
    if beyond:
        spans += [arrow, (f"{beyond[-1].name} (not reached)", "dim")]
    return tuple(spans[1:])


def describe_working_hops(trace: PathTrace) -> list[str]:
    """Return the evidence that the hops behind the fault are not its cause, as one line or none."""
    names = [hop.name for hop in _split_hops(trace)[1] if hop.status == "passed"]
    if not names:
        return []
    return [f"{join_names(names)} {'responds' if len(names) == 1 else 'respond'} when tested directly"]


def _split_hops(trace: PathTrace) -> tuple[tuple[Hop, ...], tuple[Hop, ...]]:
    """Return the hops up to and including the one where the request stops, and those behind it."""
    kinds = [hop.kind for hop in trace.hops]
    end = kinds.index(trace.stops_at) + 1 if trace.stops_at in kinds else len(kinds)
    return trace.hops[:end], trace.hops[end:]
