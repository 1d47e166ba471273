"""Say how far a run has come: its result and its progress bar."""

from __future__ import annotations

from bevel_tui.records.effects import CHANGES_PENDING, OTHERS_STAY
from bevel_tui.records.errors import Code
from bevel_tui.records.events import CLUSTER_ABSENT, DATA_KEPT, NOTHING_INSTALLED, RunFinished
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.display.time_formats import duration
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.other_operators import describe_waits, list_parties_ahead
from bevel_tui.views.run_parts import DONE, refused
from bevel_tui.views.state import RunView

_DONE = {"deploy": "deployed", "destroy": "removed", "check": "checked"}
_REASONS = {"failed": "the run failed", "timed-out": "the time limit was reached", "interrupted": "interrupted"}


def summarize_result(view: RunView, finished: RunFinished) -> tuple[str, str]:
    """Return the state of a finished run and the first sentence of its summary."""
    if finished.outcome == "waiting":
        waits = describe_waits(view.network or "The network", finished.waits)
        is_behind = bool(list_parties_ahead(finished.waits))
        return "waiting", f"{waits}. This run signed nothing." if is_behind else f"Your part is done. {waits}."
    subject = _name_subject(view)
    done = "stopped" if view.keeps_data else _DONE.get(view.command, "done")
    if finished.exit_code == 0:
        state = "ok"
    elif finished.outcome == "interrupted":
        state = "cancelled"
    else:
        state = "failed"
    if refused(finished):
        if finished.outcome == "interrupted":
            return state, f"Interrupted. {subject} was not changed."
        is_update = view.command == "deploy" and finished.was_deployed
        sentence = f"{subject} could not be {'updated, but it is still deployed' if is_update else done}."
        if finished.code in (Code.DESTRUCTIVE, Code.GATEWAY_SHARED):  # a refusal says itself that nothing was changed
            return state, sentence
        return state, f"{sentence} Nothing was changed."
    if finished.outcome == "ok" and view.command == "destroy":
        kept = view.count_kept_releases()
        if kept:
            return "warning", f"{subject} is still partly running: other tools manage {plural(kept, 'release')}."
    return state, f"{subject} {_describe_outcome(view, finished, done)}."


def _name_subject(view: RunView) -> str:
    if any(notice.code == OTHERS_STAY for notice in view.notices):
        return f"Your part of network {view.network}"
    if not view.network:
        return "The network"
    return f"Network {view.network} ({view.platform})" if view.platform else f"Network {view.network}"


def _describe_outcome(view: RunView, finished: RunFinished, done: str) -> str:
    took = duration(view.elapsed())
    if finished.outcome == "ok":
        codes = {notice.code for notice in view.notices}
        if NOTHING_INSTALLED in codes:
            return "was already stopped" if DATA_KEPT in codes else "is not deployed, so nothing was changed"
        if view.command == "destroy" and not view.keeps_data:
            return f"was removed (took {took})"
        if CLUSTER_ABSENT in codes or CHANGES_PENDING in codes:
            return f"is {done}, but {_describe_omissions(view)} (took {took})"
        is_reachable = view.command == "deploy" and any(c.status == "ok" and c.id == "protocol" for c in view.checks)
        return f"is {done}{' and reachable' if is_reachable else ''} (took {took})"
    if finished.outcome == "unreachable":
        failed = sum(check.status == "failed" and check.id != "ledger-works" for check in view.checks)
        return f"is {done}, but {plural(max(1, failed), 'check')} failed"
    if finished.outcome not in _REASONS:
        return f"is not {done}"
    reason = f"{_REASONS[finished.outcome]} after {took}"
    if finished.was_deployed:
        return f"was not fully updated, but it is still deployed: {reason}"
    had_nodes = any(
        step.is_node and (step.existed or step.applied or step.state in DONE) for step in view.steps.values()
    )
    return f"is not {'fully ' if had_nodes else ''}{done}: {reason}"


def _describe_omissions(view: RunView) -> str:
    absent = view.list_absent_clusters()
    if not absent:
        return "some changes are pending"
    skipped = f"cluster {absent[0]} was skipped" if len(absent) == 1 else f"clusters {join_names(absent)} were skipped"
    has_pending = any(notice.code == CHANGES_PENDING for notice in view.notices)
    return f"{skipped} and changes are pending" if has_pending else skipped


def draw_bar(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw the progress bar with the number of finished steps. Return no lines until the plan is known."""
    if view.started is None or not view.steps:
        return []
    done = len(view.list_steps(*DONE))
    total = str(len(view.steps))
    cells = max(0, canvas.width - 2 * len(total) - 5)
    filled = cells * done // len(view.steps)
    full, empty = "━─" if canvas.unicode else "#."
    count = f"  {done:>{len(total)}}/{total}"
    return [canvas.fit("  ", (full * filled, "green"), (empty * (cells - filled), "dim"), (count, "dim"))]
