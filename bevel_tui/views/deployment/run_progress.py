"""Draw the headline for a run, with a status sentence, step counts and timing, for the screen and the terminal."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import tzinfo

from bevel_tui.records.effects import CHANGES_PENDING, OTHERS_STAY
from bevel_tui.records.errors import Code
from bevel_tui.records.events import CLUSTER_ABSENT, DATA_KEPT, NOTHING_INSTALLED, RunFinished
from bevel_tui.text.display.state_labels import Line, Span, glyph, plural, style, word
from bevel_tui.text.display.text_width import Canvas, draw_headline, measure, wrap_badge
from bevel_tui.text.display.time_formats import clock, duration, time_of_day
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.deployment.run_topics import describe_work
from bevel_tui.views.run_parts import BAD, DONE, StepView, refused
from bevel_tui.views.state import RunView

_DONE = {"deploy": "deployed", "destroy": "removed", "check": "checked"}
_NOUNS = {"deploy": "Deployment", "destroy": "Removal", "check": "Check"}
_REASONS = {"failed": "the run failed", "timed-out": "the time limit was reached", "interrupted": "interrupted"}


def _summarize_run(view: RunView) -> tuple[str, str, str]:
    """Return a run's state, a sentence about it, and its badge label.

    If the label is empty, the badge should show the network's state instead.
    """
    noun = _NOUNS.get(view.command, "Run")
    if view.finished is not None:
        return *summarize_result(view, view.finished, names_network=False), ""
    if view.rolling_back:
        return "cancelled", "Rolling back what this run created", "Stopping"
    if view.interrupted:
        return "cancelled", "Letting running steps finish" if view.interrupted == 1 else "Stopping now", "Stopping"
    if view.held:
        return "failed", f"{noun} stopped: fix the cause below, then retry", "Action needed"
    if view.paused:
        return "waiting", f"{noun} paused: no new steps will start", "Paused"
    if holding_steps := view.list_holding_steps():
        if all(finding.severity != "error" for step in holding_steps for finding in step.findings):
            return "running", "Waiting for a new load balancer to become active", ""
        return "warning", "A link is blocked. Nodes are installed once it works", "Waiting for you"
    if any(finding.severity == "error" for step in view.list_stalled_steps() for finding in step.findings):
        return "warning", "A step is stalled. It continues once the cause is fixed", "Waiting for you"
    if view.list_failing_links():
        return "warning", "A check failed. The deployment continues if it passes", "Retrying"
    if view.list_steps(*BAD):
        return "failed", "A step failed. The other steps continue", "Action needed"
    if any(view.needs_manual_records(event) for event in view.list_awaited_domains()):
        return "warning", "Create the DNS records to continue the deployment", ""
    return "running", f"{noun} is waiting for DNS records" if view.list_awaited_domains() else describe_work(view), ""


def summarize_result(view: RunView, finished: RunFinished, *, names_network: bool = True) -> tuple[str, str]:
    """Return the state of a finished run and the first sentence of its summary."""
    subject = _name_subject(view, names_network)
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
        if finished.code in (Code.DESTRUCTIVE, Code.GATEWAY_SHARED):  # a refusal says itself that nothing was changed
            return state, f"{subject} could not be {done}."
        return state, f"{subject} could not be {done}. Nothing was changed."
    if finished.outcome == "ok" and view.command == "destroy":
        kept = view.count_kept_releases()
        if kept:
            return "warning", f"{subject} is still partly running: other tools manage {plural(kept, 'release')}."
    return state, f"{subject} {_describe_outcome(view, finished, done)}."


def _name_subject(view: RunView, names_network: bool) -> str:
    if any(notice.code == OTHERS_STAY for notice in view.notices):
        return f"Your part of network {view.network}"
    if not (view.network and names_network):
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
    had_nodes = any(step.is_node and (step.existed or step.state in DONE) for step in view.steps.values())
    return f"is not {'fully ' if had_nodes else ''}{done}: {reason}"


def _describe_omissions(view: RunView) -> str:
    absent = view.list_absent_clusters()
    if not absent:
        return "some changes are pending"
    skipped = f"cluster {absent[0]} was skipped" if len(absent) == 1 else f"clusters {join_names(absent)} were skipped"
    has_pending = any(notice.code == CHANGES_PENDING for notice in view.notices)
    return f"{skipped} and changes are pending" if has_pending else skipped


def count_steps(steps: Iterable[StepView], *, has_ended: bool = False) -> list[Span]:
    """Summarize the steps by state, such as ``27 done, 3 failed, 12 skipped``. Each step is counted once."""
    counts = dict.fromkeys(("done", "running", "failed", "skipped", "pending", "not finished"), 0)
    for step in steps:
        unfinished = "not finished" if has_ended else word(step.state)
        name = "done" if step.state in DONE else "failed" if step.state in BAD else unfinished
        counts[name if name in counts else "not finished"] += 1
    styles = {"done": "", "running": style("running"), "failed": style("failed")}
    spans: list[Span] = []
    for name, count in counts.items():
        if count:
            spans += [*([(", ", "dim")] if spans else []), (f"{count} {name}", styles.get(name, "dim"))]
    return spans


def draw_progress(
    view: RunView, now: float, canvas: Canvas, *, has_badge: bool = False, purges: bool = False
) -> list[Line]:
    """Draw the run's status sentence, followed by a progress bar, counts and timing unless the run has succeeded.

    `purges` means that a removal also deletes the data.
    """
    lines = (
        _draw_with_badge(view, canvas, purges=purges) if has_badge else draw_headline(canvas, *_summarize_run(view)[:2])
    )
    if view.finished is not None and (view.finished.exit_code == 0 or not view.steps):
        return lines
    time = _describe_time(view, now)
    if view.started is None:  # the plan is not known yet, so a progress bar would be meaningless
        note = "  Gateways, nodes and checks come next." if view.steps else ""
        return [*lines, canvas.fit((note.ljust(canvas.width - len(time)) + time, "dim"))]
    counts = [(f"{len(view.list_steps(*DONE))} of {plural(len(view.steps), 'step')} done", "")]
    busy = count_steps(view.list_steps("running", *BAD))
    if busy:
        counts += [(", ", "dim"), *busy]
    # the bar keeps a fixed width, and only shrinks to fit unusually long counts and times
    cells = max(0, min(40, canvas.width - 64 - 2 * len(str(len(view.steps)))))
    cells = min(cells, max(0, canvas.width - measure(counts) - len(time) - 5))
    left = [("  ", ""), *_draw_bar(view, cells, canvas), (" " if cells else "", ""), *counts]
    return [*lines, canvas.fit(*left, " " * max(2, canvas.width - measure(left) - len(time)), (time, "dim"))]


def draw_past_result(view: RunView, finished: RunFinished, canvas: Canvas, zone: tzinfo | None) -> list[Line]:
    """Draw the result of an earlier run.

    The badge shows when the run finished instead of the network's state, which may have changed since then.
    """
    badge = f" RESULT OF {time_of_day(finished.time, zone)} ", "reverse"
    return wrap_badge(canvas, badge, summarize_result(view, finished, names_network=False)[1], "")


def _describe_time(view: RunView, now: float) -> str:
    retries = view.list_failing_links()
    if retries:
        return f"retrying for {clock(max(0.0, *(each.time + each.seconds_left - now for each in retries)))} more"
    seconds_left = view.estimate_time_left(now)
    return f"{clock(view.elapsed(now))} elapsed" + (f", about {clock(seconds_left)} left" if seconds_left else "")


def _draw_with_badge(view: RunView, canvas: Canvas, *, purges: bool) -> list[Line]:
    from bevel_tui.views.network_state import RESUME, evaluate_run  # slow to import, and only screens show a badge

    state, sentence, own_word = _summarize_run(view)
    text = own_word or {"warning": "Partly done"}.get(state, word(state))
    badge = f" {glyph(state)} {text.upper()} ", f"reverse {style(state)}"
    network = None if own_word else evaluate_run(view, purges=purges)
    if network is not None:
        badge = network.draw_badge()
        if view.finished is not None and view.finished.outcome in _REASONS and network.action == RESUME:
            reason = _REASONS[view.finished.outcome]
            if network.name == "waiting":  # the end of the run is not why it needs DNS records
                sentence = f"{reason.capitalize()}. {network.sentence}"
            else:
                sentence = f"{network.sentence}: {reason}"
        elif network.name == "stopped":
            sentence = network.sentence
    return wrap_badge(canvas, badge, sentence)


def _draw_bar(view: RunView, cells: int, canvas: Canvas) -> list[Span]:
    total = max(1, len(view.steps))
    done = cells * len(view.list_steps(*DONE)) // total
    failed = min(cells - done, -(-cells * len(view.list_steps(*BAD)) // total))
    full, empty = ("█", "░") if canvas.unicode else ("#", ".")
    return [(full * done, "green"), (full * failed, style("failed")), (empty * (cells - done - failed), "dim")]
