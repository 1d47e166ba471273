"""Draw what stands below a run's board: its causes, the DNS records to create, or else its progress."""

from __future__ import annotations

from bevel_tui.records.events import BUNDLE_READY
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, command, wrap
from bevel_tui.views.board.run_activity import draw_slow_step
from bevel_tui.views.board.run_cause_lines import draw_causes
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.run_problems import draw_open_records
from bevel_tui.views.deployment.run_progress import draw_bar
from bevel_tui.views.deployment.run_stalls import draw_unexplained_stalls
from bevel_tui.views.deployment.step_names import qualify_step_name
from bevel_tui.views.other_operators import describe_live_wait, draw_bundle_tasks, list_bundle_tasks
from bevel_tui.views.run_parts import BAD
from bevel_tui.views.state import RunView

_MAX_LOG_LINES = 5


def draw_progress(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Draw the bar and the slowest step. Return no lines if the run has ended, or if a cause takes their place."""
    if view.finished is not None or any(cause.problem.severity == "error" for cause in list_run_causes(view)):
        return []
    return [*draw_bar(view, canvas), *draw_slow_step(view, now, canvas)]


def draw_action_items(view: RunView, canvas: Canvas, now: float = 0.0) -> list[Line]:
    """Draw each cause, the DNS records to create, and a failed step's log. Return no lines if all is well."""
    causes = list_run_causes(view)
    lines = [*_draw_impact(view, canvas), *draw_causes(view, canvas)]
    lines += draw_open_records(view, canvas, now)
    lines += _draw_operator_waits(view, canvas)
    if all(cause.problem.severity != "error" for cause in causes):
        return lines + draw_unexplained_stalls(view, canvas, now)
    return lines + _draw_failed_log(view, canvas)


def _draw_operator_waits(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw whom a run is waiting for, and the bundles that they may need first. A finished run has these in its result."""
    waits = view.list_operator_waits()
    if view.finished is not None or not waits:
        return []
    lines: list[Line] = []
    for wait in waits:
        lines += wrap(canvas, canvas.sign("waiting"), f"Waiting {describe_live_wait(wait)}", hang=2)
    for text in dict.fromkeys(notice.text for notice in view.notices if notice.code == BUNDLE_READY):
        lines += command(canvas, text)  # it ends with one, which has to stay pasteable
    return lines + draw_bundle_tasks(list_bundle_tasks(view.network, waits, (), has_exchange=view.has_exchange), canvas)


def _draw_impact(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw the Ledger line above the causes of a run that waits for a retry. A finished run has it in its result."""
    line = ledger(view.checks)
    if view.finished is not None or line is None or line.status != "failed" or not view.list_check_causes():
        return []
    return wrap(canvas, canvas.sign(choose_ledger_state(line)), f"Ledger {line.summary}")


def _draw_failed_log(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw the end of the first failed step's log."""
    for step in view.list_steps(*BAD):
        texts = [line.text for line in step.logs]
        if texts:
            title = canvas.fit((f"  Log of {qualify_step_name(step)}", "bold"))
            return [(), title, *(canvas.fit((f"  {text}", "dim")) for text in texts[-_MAX_LOG_LINES:])]
    return []
