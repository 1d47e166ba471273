"""Show why a run is not moving: what the stalled steps are waiting for."""

from __future__ import annotations

from bevel_tui.text.display.state_labels import Line, glyph, plural, style
from bevel_tui.text.display.text_width import Canvas, draw_frame, wrap
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.state import RunView

HOLD_NOTE = "New nodes are installed once the link works."
IGNORE_OPTION = "To install them anyway, deploy with --ignore-links."
_MAX_STEPS = 3


def draw_unexplained_stalls(view: RunView, canvas: Canvas, now: float) -> list[Line]:
    """Draw a frame that says in full what the stalled steps are waiting for. That is no fault, so it has no colour."""
    inner = Canvas(canvas.width - 4, unicode=canvas.unicode)
    waits: dict[tuple[str, ...], list[str]] = {}
    idle_seconds = 0.0
    for step in view.list_stalled_steps():
        if step.stall is not None:
            waits.setdefault(step.stall.waiting_for, []).append(qualify_step_name(step))
            idle_seconds = max(idle_seconds, step.stall.seconds + max(0.0, now - step.stall.time))
    lines: list[Line] = []
    for reasons, (name, *others) in list(waits.items())[:_MAX_STEPS]:
        subject = f"{name} and {plural(len(others), 'more step')}" if others else name
        lines += wrap(inner, (subject, "bold"), f": waiting for {'; '.join(reasons)}" if reasons else "", hang=2)
    heading = (f"{glyph('waiting', unicode=canvas.unicode)} No progress for {duration(idle_seconds)}", style("waiting"))
    return draw_frame(lines, canvas, [heading], note="no fault found so far") if lines else []
