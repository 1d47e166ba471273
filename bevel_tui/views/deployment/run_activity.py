"""Show what a run is working on: each current step with its latest event or log line, and one line for the queue."""

from __future__ import annotations

import re

from bevel_tui.network.ledger.catch_up import describe_briefly
from bevel_tui.text.display.state_labels import Line, plural, style, word
from bevel_tui.text.display.text_width import Canvas, draw_frame
from bevel_tui.text.display.time_formats import clock
from bevel_tui.views.deployment.run_outline import name_problem
from bevel_tui.views.deployment.run_topics import (
    assign_topics,
    name_step,
    name_topic,
    order_titles,
    qualify_step_name,
)
from bevel_tui.views.run_parts import BAD, StepView
from bevel_tui.views.state import RunView

#: what a release is for: the end of its chart's name, a pattern for its own name, and the words, which can use the
#: pattern's groups and the organization. Other releases, such as nodes, already have the name that the user knows.
_PURPOSES = (
    ("ca-server", r".*", "{owner}'s CA"),
    ("genesis", r".*", "{owner}'s genesis"),
    ("-init", r".*", "{owner}'s setup"),
    ("key-mgmt", r".*", "{owner}'s keys"),
    ("key-gen", r"(.*)", "keys for {0}"),
    ("ledger-policies", r".*", "{owner}'s policies"),
    ("ledger-routes", r".*-access", "{owner}'s gateway access"),
    ("ledger-routes", r"(.*)-\w+", "routes to {0}"),
    ("p2p-route", r"(.*)-p2p", "route to {0}"),
    ("membership", r"admit-(.*)", "{owner} admits {0}"),
    ("membership", r"announce-(.*)", "{owner} announces {0}"),
    ("channel-create", r"(.*)", "channel {0}"),
    ("channel-update", r"(.*)-update-.*", "{owner} configures {0}"),
    ("channel-join", r"(peer\d+)-(.*)", "{owner}/{0} joins {1}"),
    ("chaincode-install", r"install-(peer\d+)-(.*)", "{1} on {owner}/{0}"),
    ("chaincode-approve", r"approve-(.*)", "{owner} approves {0}"),
    ("chaincode-commit", r"commit-(.*)", "{owner} commits {0}"),
    ("chaincode-invoke", r"invoke-(.*)", "first call to {0}"),
    ("external-chaincode", r"cc-(.*)", "{owner}'s chaincode {0}"),
    ("crds-chart", r".*", "gateway CRDs"),
    ("gateway-defaults", r".*", "gateway settings"),
    ("-ingress", r".*", "gateway"),
    ("edge-stack", r".*", "gateway"),
)
#: if a step's latest line has fewer cells than this, it moves to a line of its own while the panel has room
_MIN_LATEST_WIDTH = 45
_MIN_LOG_LINES = 6


def draw_activity(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Draw a frame with the failed and running steps, and the queue. Return no lines if nothing fits."""
    inner = Canvas(canvas.width - 4, canvas.height - 2, canvas.unicode)
    current = [step for step in view.list_steps("running", *BAD) if not _is_queued(view, step)]
    current.sort(key=lambda step: (step.state not in BAD, not step.findings, not step.is_node, step.cluster))
    queue = _draw_queue(view, inner) if inner.height > bool(current) else []
    room = max(0, inner.height - len(queue))
    lines = _draw_steps(view, current[:room], now, Canvas(inner.width, room, canvas.unicode)) + queue
    note = f"{len(current) - room} more" if len(current) > room else ""
    return draw_frame(lines, canvas, [("Now", "bold")], note=note) if lines else []


def draw_recent_logs(view: RunView, canvas: Canvas) -> list[Line]:
    """Draw the run's latest log lines if there is room. Lines that explain a failure are shown with their problem."""
    inner = Canvas(canvas.width - 4, canvas.height - 2)
    if inner.height < _MIN_LOG_LINES:
        return []
    entries = [line for line in view.logs if line.about == "output" and line.step and line.text.strip()]
    lines = []
    for entry in entries[-inner.height :]:
        name = inner.column(name_work(view, view.steps[str(entry.step)]), min(36, inner.width // 3))
        lines.append(inner.fit((f"{name}  ", "dim"), entry.text))
    return draw_frame(lines, canvas, [("Logs", "bold")]) if lines else []


def name_work(view: RunView, step: StepView) -> str:
    """Return what a step works on, in the terms of the preset. A removal keeps the names of its releases."""
    is_removal = view.command == "destroy" or step.is_rollback or (step.applied and step.applied.action == "uninstall")
    for chart, pattern, words in () if is_removal else _PURPOSES:
        if (step.chart or "").endswith(chart) and (match := re.fullmatch(pattern, step.label)):
            return words.format(*match.groups(), owner=step.organization or step.cluster)
    return qualify_step_name(step) if step.organization and step.kind != "namespace" else name_step(step)


def _is_queued(view: RunView, step: StepView) -> bool:
    """Return whether a step is waiting for other steps. Checks start early, and then wait for the nodes."""
    if step.kind == "check" and step.state == "running":
        return not all(need.ended for need in view.list_needs(step))
    return step.state == "planned"


def _draw_queue(view: RunView, canvas: Canvas) -> list[Line]:
    queued = [step for step in view.steps.values() if _is_queued(view, step)]
    if not queued:
        return []
    topics = assign_topics(view)
    titles = {topics[step.id].title for step in queued}
    subjects = [name_topic(title).removeprefix("the ") for title in order_titles(view, topics) if title in titles]
    text = f"{plural(len(queued), 'step')} queued: {', '.join(subjects)}"
    return [canvas.fit(canvas.sign("planned"), (_cut_words(text, canvas.width - 2, canvas), "dim"))]


def _draw_steps(view: RunView, steps: list[StepView], now: float, canvas: Canvas) -> list[Line]:
    if not steps:
        return []
    names = [name_work(view, step) for step in steps]
    cluster_width = min(16, max(len(step.cluster) for step in steps))
    name_width = min(canvas.width * 2 // 5, max(28, *map(len, names)))
    width = canvas.width - cluster_width - name_width - 13
    is_stacked = width < _MIN_LATEST_WIDTH and 2 * len(steps) <= canvas.height
    indent = " " * (cluster_width + 6)
    if is_stacked:
        name_width = canvas.width - cluster_width - 11
        width = canvas.width - len(indent)
    lines = []
    for step, name in zip(steps, names, strict=True):
        state = "warning" if step.has_findings else step.state
        place = f"{canvas.column(step.cluster, cluster_width)}  {canvas.column(name, name_width)}"
        head = (canvas.sign(state), place, (f"  {clock(step.elapsed(now)):>5}", "dim"))
        text = _cut_words(_describe_latest(view, step, width), width, canvas)
        latest = (text, "dim" if state == "running" else style(state))
        lines += [canvas.fit(*head), canvas.fit(indent, latest)] if is_stacked else [canvas.fit(*head, "  ", latest)]
    return lines


def _describe_latest(view: RunView, step: StepView, width: int) -> str:
    """Return a step's problem, or else the newest of its events, its log lines and what it is waiting for."""
    if step.awaited_nodes and step.state == "running":
        return step.waiting_for[0] if len(step.waiting_for[0]) <= width else describe_briefly(step.awaited_nodes[0])
    if step.has_findings:
        return name_problem(step)
    if step.state in BAD:
        return word(step.state)
    if step.kind == "check":
        return f"waiting for {_describe_check(view, step)}"
    for event in view.list_awaited_domains():
        if event.step == step.id:
            return f"waiting for the records for {event.domain}"
    entries = [(line.time, line.text.strip()) for line in reversed(step.logs) if line.text.strip()][:1]
    if step.waiting_for:
        wait = step.waiting_for[0] if step.kind == "image" else f"waiting for {step.waiting_for[0]}"
        entries.append((step.waiting_since or 0.0, _prefer_status(wait, step, width)))
    if step.applied is not None:  # of entries with the same time, the first wins, so this hides the chart's name
        entries.append((step.applied.time, f"Helm {step.applied.action} finished"))
    for resource in step.resources.values():  # an object's generated name would fill a narrow column
        status = resource.message or resource.evaluate(has_failed=False)[1]
        full = f"{resource.kind} {resource.name}: {status}"
        entries.append((resource.since, full if len(full) <= width else f"{resource.kind}: {status}"))
    entries += list(step.history)[-1:]
    return max(entries, key=lambda entry: entry[0], default=(0.0, ""))[1]


def _describe_check(view: RunView, step: StepView) -> str:
    for attempt in view.list_retries():
        if step.cluster in (attempt.result.cluster, attempt.result.vantage):
            return "another attempt" if attempt.result.category != "ledger" else "the nodes to agree"
    is_current = all((need.finished or 0.0) < (step.waiting_since or 0.0) for need in view.list_needs(step))
    return step.waiting_for[0] if step.waiting_for and is_current else "the results"


def _prefer_status(text: str, step: StepView, width: int) -> str:
    """Replace a text that is too long with the status of an unready object, which says more than half of its name."""
    messages = (each.message for each in step.resources.values() if each.state in ("pending", "progressing"))
    return next(filter(None, messages), text) if len(text) > width else text


def _cut_words(text: str, width: int, canvas: Canvas) -> str:
    whole_words = text[:width].rpartition(" ")[0]
    return whole_words + canvas.ellipsis if len(text) > width and whole_words else text
