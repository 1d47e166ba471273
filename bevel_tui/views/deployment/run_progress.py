"""The answer about a run: one sentence, true counts, and the time. The screen and the terminal begin with it."""

from __future__ import annotations

from collections.abc import Iterable

from rich.cells import cell_len

from bevel_tui.records.effects import OTHERS_STAY
from bevel_tui.records.events import RunFinished
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.deployment.run_topics import (
    CHECKS,
    CLUSTER,
    DNS,
    GATEWAY,
    IMAGES,
    SETUP,
    assign_topics,
    order_titles,
)
from bevel_tui.views.run_parts import BAD, DONE, StepView, refused
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, Span, glyph, plural, style, word
from bevel_tui.views.text_width import Canvas, draw_headline, measure, wrap
from bevel_tui.views.time_formats import clock, duration

_DONE = {"deploy": "deployed", "destroy": "removed", "check": "checked"}
_NOUNS = {"deploy": "Deployment", "destroy": "Removal", "check": "Check"}
_REASONS = {"failed": "the run failed", "timed-out": "the time limit was reached", "interrupted": "interrupted"}
_IN_A_SENTENCE = {GATEWAY: "gateways", DNS: "DNS", SETUP: "the setup", "CAs": "CAs", "Genesis": "the genesis"}


def _state_run(view: RunView) -> tuple[str, str, str]:
    """The state of a run, a sentence about it, and the word of its badge. Without a word, the network's state is the badge."""
    noun = _NOUNS.get(view.command, "Run")
    if view.finished is not None:
        return *state_result(view, view.finished, names_network=False), ""
    if view.rolling_back:
        return "cancelled", "Rolling back what this run has created", "Stopping"
    if view.interrupted:
        return "cancelled", "The running steps finish first" if view.interrupted == 1 else "Stopping now", "Stopping"
    if view.held:
        return "failed", f"{noun} stopped: fix the cause below, then retry", "Action needed"
    if view.paused:
        return "waiting", f"{noun} paused: no new step starts", "Paused"
    if view.list_failing_links():
        return "warning", "A check fails. The deployment goes on if it passes", "Retrying"
    if any(step.state in BAD for step in view.steps.values()):
        return "failed", "A step has failed. The other steps go on", "Action needed"
    if domains := view.list_awaited_domains():
        is_manual = any(event.mode == "manual" and event.cluster not in view.simulated for event in domains)
        if is_manual:
            return "warning", "Create the DNS records. The deployment then goes on", ""
        return "running", f"{noun} is waiting for DNS records", ""
    return "running", _describe_work(view), ""


def _describe_work(view: RunView) -> str:
    topics = assign_topics(view)
    running = {topics[step.id].title for step in view.steps.values() if step.state == "running"}
    if CLUSTER in running:
        return "Starting the clusters on this machine"
    if view.started is None:
        return "Connecting to the clusters"
    if IMAGES in running:
        return "Building the image of your code"
    if all(step.started is None for step in view.steps.values()):
        return "Reading the clusters and the charts"
    if running == {CHECKS} or view.command == "check":
        return "Checking whether the network can be reached"
    titles = [title for title in order_titles(view, topics) if title in running and title != CHECKS]
    subjects = join_names([_IN_A_SENTENCE.get(title, title.lower()) for title in titles[:3]]) or "the network"
    return f"{'Removing' if view.command == 'destroy' else 'Deploying'} {subjects}"


def state_result(view: RunView, finished: RunFinished, *, names_network: bool = True) -> tuple[str, str]:
    """The state of a run that has ended, and the sentence that begins its summary."""
    took, done = duration(view.elapsed()), _DONE.get(view.command, "done")
    subject = f"Network {view.network} ({view.platform})" if view.platform else f"Network {view.network}"
    subject = subject if view.network and names_network else "The network"
    if any(notice.code == OTHERS_STAY for notice in view.notices):
        subject = f"Your part of network {view.network}"
    state = "ok" if finished.exit_code == 0 else "cancelled" if finished.outcome == "interrupted" else "failed"
    if refused(finished):
        if finished.outcome == "interrupted":
            return state, f"Interrupted. {subject} was not changed."
        return state, f"{subject} could not be {done}. Nothing was changed."
    if finished.outcome == "ok":
        staying = [step for step in view.steps.values() if step.kind == "release" and step.kept_by is not None]
        if view.command == "destroy" and staying:
            return (
                "warning",
                f"{subject} is still partly running: other programs manage {plural(len(staying), 'release')}.",
            )
        is_reachable = view.command == "deploy" and any(c.status == "ok" and c.id == "protocol" for c in view.checks)
        return state, f"{subject} is {done}{' and reachable' if is_reachable else ''}, after {took}."
    if finished.outcome == "unreachable":
        failed = sum(check.status == "failed" and check.id != "ledger-works" for check in view.checks)
        return state, f"{subject} is {done}, but {plural(max(1, failed), 'check')} failed."
    if finished.outcome not in _REASONS:
        return state, f"{subject} is not {done}."
    result = (
        f"is not fully {done}"
        if any(step.existed and step.is_node for step in view.steps.values())
        else f"is not {done}"
    )
    if finished.was_deployed:
        result = "was not fully updated, but it is still deployed"
    return state, f"{subject} {result}: {_REASONS[finished.outcome]} after {took}."


def name_state(step: StepView) -> str:
    """The one word that screens use for the state of a step."""
    return {"ok": "done", "planned": "queued", "skipped": "blocked"}.get(step.state, word(step.state))


def count_steps(steps: Iterable[StepView], *, has_ended: bool = False) -> list[Span]:
    """``27 done, 3 failed, 12 blocked``. Each step counts once."""
    counts = dict.fromkeys(("done", "running", "failed", "blocked", "queued", "not finished"), 0)
    for step in steps:
        unfinished = "not finished" if has_ended else name_state(step)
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
    """The sentence about the run. Below it are a bar, the counts and the time, unless the run has succeeded.

    `purges`: a removal deletes the data, too.
    """
    lines = _draw_with_badge(view, canvas, purges=purges) if has_badge else draw_headline(canvas, *_state_run(view)[:2])
    if view.finished is not None and (view.finished.exit_code == 0 or not view.steps):
        return lines
    seconds_left = view.estimate_time_left(now)
    time = f"{clock(view.elapsed(now))} elapsed" + (f", about {clock(seconds_left)} left" if seconds_left else "")
    if retries := view.list_failing_links():
        time = f"retrying for {clock(max(0.0, *(each.time + each.seconds_left - now for each in retries)))} more"
    if view.started is None:  # the plan is not known yet, so a bar would say nothing
        note = "  Then the gateways, the nodes and the checks follow." if view.steps else ""
        return [*lines, canvas.fit((note.ljust(canvas.width - len(time)) + time, "dim"))]
    done = sum(step.state in DONE for step in view.steps.values())
    busy = count_steps(step for step in view.steps.values() if step.state == "running" or step.state in BAD)
    counts = [(f"{done} of {plural(len(view.steps), 'step')} done", ""), *([(", ", "dim"), *busy] if busy else [])]
    # the bar has a steady width, and gives way to the longest counts and times
    cells = max(0, min(40, canvas.width - 64 - 2 * len(str(len(view.steps)))))
    cells = min(cells, max(0, canvas.width - measure(counts) - len(time) - 5))
    left = ["  ", *_draw_bar(view, cells, canvas), " " if cells else "", *counts]
    used = sum(cell_len(span if isinstance(span, str) else span[0]) for span in left)
    return [*lines, canvas.fit(*left, " " * max(2, canvas.width - used - len(time)), (time, "dim"))]


def _draw_with_badge(view: RunView, canvas: Canvas, *, purges: bool) -> list[Line]:
    from bevel_tui.views.network_state import RESUME, judge_run  # only screens have a badge, and this loads slowly

    state, sentence, own_word = _state_run(view)
    text = own_word or {"warning": "Partly done"}.get(state, word(state))
    badge = f" {glyph(state)} {text.upper()} ", f"reverse {style(state)}"
    if not own_word and (network := judge_run(view, purges=purges)) is not None:
        badge = network.draw_badge()
        if view.finished is not None and view.finished.outcome in _REASONS and network.action == RESUME:
            sentence = f"{network.sentence}: {_REASONS[view.finished.outcome]}"
    return wrap(canvas, badge, (f"  {sentence}", "bold"), hang=len(badge[0]) + 2)


def _draw_bar(view: RunView, cells: int, canvas: Canvas) -> list[Span]:
    total = max(1, len(view.steps))
    done = cells * sum(step.state in DONE for step in view.steps.values()) // total
    failed = min(cells - done, -(-cells * sum(step.state in BAD for step in view.steps.values()) // total))
    full, empty = ("█", "░") if canvas.unicode else ("#", ".")
    return [(full * done, "green"), (full * failed, style("failed")), (empty * (cells - done - failed), "dim")]
