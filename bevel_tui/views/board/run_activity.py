"""Show what a run is working on: its slowest step, and a small panel of steps for each cluster."""

from __future__ import annotations

import math
import re
from dataclasses import replace

from bevel_tui.network.ledger.catch_up import describe_briefly
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, draw_frame, measure
from bevel_tui.text.display.time_formats import duration, format_period
from bevel_tui.views.board.layout import draw_mark
from bevel_tui.views.board.model import MarkState
from bevel_tui.views.deployment.run_outline import name_problem
from bevel_tui.views.deployment.step_names import name_step, qualify_step_name
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, StepView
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
    ("gateway-admission", r".*", "gateway admission rules"),
    ("-ingress", r".*", "gateway"),
    ("edge-stack", r".*", "gateway"),
)
_PANEL_MARKS: dict[str, MarkState] = {"running": "running", **dict.fromkeys(DONE, "ok"), **dict.fromkeys(BAD, "cause")}
#: seconds after which a step is slow enough to be named
_SLOW_SECONDS = 5.0
_MIN_PANEL_WIDTH = 25
_MAX_PANEL_STEPS = 4


def draw_slow_step(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Draw the step that has been running longest, with what it waits for, unless another text describes that wait."""
    steps = [step for step in view.list_steps("running") if not _is_queued(view, step) and not view.is_external(step)]
    # A link test only runs alongside the steps that take the time.
    step = max(steps, key=lambda step: (step.kind not in ("links", "check"), step.elapsed(now)), default=None)
    if step is None or step.elapsed(now) < _SLOW_SECONDS or view.list_stalled_steps() or view.list_awaited_domains():
        return []
    head = canvas.fit((f"  {step.cluster}  ", "dim"), name_work(view, step))
    time = f" ({_format_elapsed(step, now)})"
    width = canvas.width - measure(head) - len(time) - 2
    latest = _cut_words(_describe_latest(view, step, width), width, canvas)
    return [canvas.fit(*head, f": {latest}" if latest else "", (time, "dim"))]


def draw_cluster_panels(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Draw a frame for each cluster that has steps, side by side, with its current steps and then its latest ones."""
    clusters = [cluster for cluster in view.clusters.values() if cluster.name and cluster.organizations]
    if not clusters:
        return []
    row_count = math.ceil(len(clusters) / max(1, (canvas.width + 1) // (_MIN_PANEL_WIDTH + 1)))
    per_row = math.ceil(len(clusters) / row_count)
    height = max(1, min(_MAX_PANEL_STEPS, canvas.height // row_count - 2))
    inner = Canvas((canvas.width + 1) // per_row - 5, height, canvas.unicode)
    lines: list[Line] = []
    for start in range(0, len(clusters), per_row):
        panels = [_draw_panel(view, cluster, now, inner) for cluster in clusters[start : start + per_row]]
        for parts in zip(*panels, strict=True):
            lines.append(tuple(span for part in parts for span in ((" ", ""), *part))[1:])
    return lines


def _draw_panel(view: RunView, cluster: ClusterProgress, now: float, inner: Canvas) -> list[Line]:
    steps = [step for step in cluster.steps if step.started is not None and not _is_queued(view, step)]
    steps = [step for step in steps if not step.is_postponed and not view.is_external(step)]
    steps = [
        step for step in steps if step.kind != "handoff" or step.state not in DONE
    ]  # they would crowd out the rest
    steps.sort(key=lambda step: (step.state not in BAD, step.ended, -(step.finished or 0.0), not step.is_node))
    owners = [name for name in cluster.organizations if name]
    lines: list[Line] = []
    for step in steps[: inner.height]:
        name = name_work(view, step)
        if len(owners) == 1:  # the board says whose cluster it is
            name = re.sub(rf"^{re.escape(owners[0])}(/|'s | )", "", name)
        time = f" {_format_elapsed(step, now)}"
        width = max(1, inner.width - 2 - len(time))
        lines.append(
            inner.fit(
                draw_mark(_mark_work(step), unicode=inner.unicode), f" {inner.column(name, width)}", (time, "dim")
            )
        )
    lines += [()] * (inner.height - len(lines))
    return draw_frame(lines, replace(inner, width=inner.width + 4), [(cluster.name, "bold")])


def _mark_work(step: StepView) -> MarkState:
    if step.has_findings:
        return "cause" if any(finding.severity == "error" for finding in step.findings) else "warning"
    return _PANEL_MARKS.get(step.state, "stopped")


def _format_elapsed(step: StepView, now: float) -> str:
    """Format a step's time in whole seconds, so that it changes once a second."""
    seconds = step.elapsed(now)
    return format_period(seconds) if 0 <= seconds < 60 else duration(seconds)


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


def _describe_latest(view: RunView, step: StepView, width: int) -> str:
    """Return a step's problem, or else the newest of its events and what it is waiting for."""
    if step.awaited_nodes:
        return step.waiting_for[0] if len(step.waiting_for[0]) <= width else describe_briefly(step.awaited_nodes[0])
    if step.has_findings:
        return name_problem(step)
    if step.kind == "check":
        return f"waiting for {_describe_check(view, step)}"
    entries: list[tuple[float, str]] = []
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
