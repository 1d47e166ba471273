"""Show a run as a tree of clusters, organizations, steps and objects, each with its state.

`outline` returns the visible rows as lightweight records and `draw` renders a single row, so only the rows on the
screen have to be rendered.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from bevel_tui.views.deployment.run_progress import count_steps
from bevel_tui.views.deployment.run_topics import assign_topics, name_step, qualify_step_name
from bevel_tui.views.finding_subject import name_cause
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, OrganizationView, ResourceView, StepView
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, Span, style, word
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas, draw_frame
from bevel_tui.views.time_formats import clock

#: states from most to least urgent; a parent takes the most urgent state of its children
_BY_URGENCY = ("failed", "timed-out", "running", "planned", "cancelled", "skipped", "ok", "unchanged")
#: the minimum width in cells at which a truncated detail is still useful
_MIN_DETAIL_WIDTH = 20


@dataclass(frozen=True, slots=True)
class OutlineRow:
    """A row in the tree. `key` is stable for the whole run. `open` is None if the row has no children."""

    key: str
    depth: int
    open: bool | None
    cluster: ClusterProgress
    organization: OrganizationView | None = None
    step: StepView | None = None
    resource: ResourceView | None = None


def outline(view: RunView, shut: Collection[str], opened: Collection[str], pattern: str = "") -> list[OutlineRow]:
    """Return the visible rows in plan order. `shut` and `opened` are the keys of the rows that the user collapsed or
    expanded.

    By default, clusters, organizations, and running or failed steps are expanded. If `pattern` is given, only the
    matching rows and their ancestors are visible.
    """
    if not pattern:
        return list(_list_outline_rows(view, shut, opened))
    kept_rows: list[OutlineRow] = []
    for row in reversed(list(_list_outline_rows(view, (), {f"s/{step}" for step in view.steps}))):
        if is_match(_build_search_text(row), pattern) or (kept_rows and row.depth < kept_rows[-1].depth):
            kept_rows.append(row)
    return kept_rows[::-1]


def _build_search_text(row: OutlineRow) -> str:
    if row.resource is not None:
        return f"{row.resource.kind} {row.resource.name} {row.resource.state}"
    if row.step is not None:
        return f"{row.step.label} {name_step(row.step)} {word(row.step.state)}"
    return str(row.organization.name) if row.organization is not None else row.cluster.name


def _list_outline_rows(view: RunView, shut: Collection[str], opened: Collection[str]) -> Iterator[OutlineRow]:
    for cluster in view.clusters.values():
        key = f"c/{cluster.name}"
        yield OutlineRow(key, 0, key not in shut if cluster.organizations else None, cluster)
        if key in shut:
            continue
        for organization in cluster.organizations.values():
            parent = OutlineRow(key, 0, True, cluster, organization)
            if organization.name is not None:
                own_key = f"o/{cluster.name}/{organization.name}"
                parent = OutlineRow(own_key, 1, own_key not in shut, cluster, organization)
                yield parent
            if parent.open:
                for step in organization.steps.values():
                    yield from _list_step_rows(parent, step, shut, opened)


def _list_step_rows(
    parent: OutlineRow, step: StepView, shut: Collection[str], opened: Collection[str]
) -> Iterator[OutlineRow]:
    key = f"s/{step.id}"
    is_open = key in opened or (key not in shut and step.is_current)
    row = replace(parent, key=key, depth=parent.depth + 1, open=is_open if step.resources else None, step=step)
    yield row
    if is_open:
        for _, resource in sorted(step.resources.items(), key=lambda item: str(item[0])):
            key = f"r/{step.id}/{resource.kind}/{resource.namespace}/{resource.name}"
            yield replace(row, key=key, depth=row.depth + 1, open=None, resource=resource)


def urgent(view: RunView) -> str | None:
    """Return the key of the most urgent row, which is a failed step or else the running step on the critical path."""
    if view.held:
        return f"s/{view.held[0]}"
    running = view.list_steps("running")
    troubled = view.list_steps(*BAD) or [step for step in running if step.findings]
    if troubled:
        return f"s/{troubled[-1].id}"
    for name in view.remaining()[1]:
        if view.steps[name].state == "running":
            return f"s/{name}"
    return f"s/{running[-1].id}" if running else None


def draw(row: OutlineRow, now: float, canvas: Canvas) -> Line:
    """Render a row as a line that fits the width of the canvas."""
    opened, closed = "▾▸" if canvas.unicode else "-+"
    mark = {None: " ", True: opened, False: closed}[row.open]
    lead = (" " * (2 * row.depth), (f"{mark} ", "dim"))
    indent = 2 * row.depth + 2
    if row.step is not None and row.resource is not None:
        return canvas.fit(*lead, *_draw_resource(row.resource, row.step.state in BAD, indent, canvas))
    if row.step is not None:
        return canvas.fit(*lead, *_draw_step(row.step, indent, now, canvas))
    if row.organization is None:
        name = row.cluster.name
        steps = list(row.cluster.steps)
    else:
        name = str(row.organization.name)
        steps = list(row.organization.steps.values())
    return canvas.fit(*lead, canvas.sign(_combine_states(steps)), (name, "bold"), "  ", *count_steps(steps))


def list_activity(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """Draw a frame that lists the running and failed steps, followed by the upcoming ones.

    Return no lines if none fit.
    """
    all_steps = _list_now_and_next(view)
    steps = all_steps[: max(0, canvas.height - 3)]
    if not steps:
        return []
    inner = Canvas(canvas.width - 4, unicode=canvas.unicode)
    names = [qualify_step_name(step) if step.organization else name_step(step) for step in steps]
    cluster_width = min(16, max(7, *(len(step.cluster) for step in steps)))
    name_width = max(12, min(canvas.width * 3 // 8, max(map(len, names))))
    lines = [inner.fit((f"  {'Cluster':<{cluster_width}}  {'Step':<{name_width}}  {'Time':>5}  Waiting for", "dim"))]
    for step, name in zip(steps, names, strict=True):
        state, detail = _describe_activity(view, step)
        detail = _shorten(detail, step, inner.width - cluster_width - name_width - 13, canvas)
        place = f"{inner.column(step.cluster, cluster_width)}  {inner.column(name, name_width)}"
        time, kind = ("", "dim") if state == "planned" else (clock(step.elapsed(now)), "")
        detail_span = (detail, "" if state == "running" else style(state))
        lines.append(inner.fit(canvas.sign(state), (place, kind), (f"  {time:>5}  ", "dim"), detail_span))
    hidden = len(all_steps) - len(steps)
    return draw_frame(lines, canvas, [("Now and next", "bold")], note=f"{hidden} more" if hidden else "")


def _list_now_and_next(view: RunView) -> list[StepView]:
    topics = assign_topics(view)
    current = view.list_steps("running", *BAD)
    current.sort(key=lambda step: (step.state not in BAD, step.kind == "check", step.cluster))
    coming = view.list_steps("planned", "skipped")
    return current + [step for step in coming if step.kind != "namespace" and topics[step.id].is_counted]


def _name_problem(step: StepView) -> str:
    """Return the title of a step's worst finding. Its cause and fix are shown in a panel of their own."""
    return name_cause(min(step.findings, key=lambda finding: finding.severity != "error"))


def _describe_activity(view: RunView, step: StepView) -> tuple[str, str]:
    """Return a step's state and a description of what it is waiting for."""
    if step.has_findings:
        return "warning", _name_problem(step)
    if step.state == "running":
        return "running", _describe_wait(view, step)
    if step.state in BAD:
        return step.state, word(step.state)
    earlier = view.list_needs(step)
    if view.command == "destroy":  # a removal runs in reverse order
        earlier = [other for other in view.steps.values() if step.id in other.needs]
    return "planned", next((_name_dependency(need, step) for need in earlier if need.state not in DONE), "its turn")


def _describe_wait(view: RunView, step: StepView) -> str:
    if step.kind == "check":
        return _describe_check(view, step)
    for event in view.list_awaited_domains() if step.kind == "dns" else ():
        if event.step == step.id:
            return f"the records for {event.domain}"
    first, *others = step.waiting_for or ("",)
    return first + (f" and {len(others)} more" if others else "")


def _describe_check(view: RunView, step: StepView) -> str:
    needs = view.list_needs(step)
    if not all(need.ended for need in needs):
        return "the nodes to start"
    for attempt in view.list_retries():
        if step.cluster in (attempt.result.cluster, attempt.result.vantage):
            return "another attempt" if attempt.result.category != "ledger" else "the nodes to agree"
    is_current = all((need.finished or 0.0) < (step.waiting_since or 0.0) for need in needs)
    return step.waiting_for[0] if step.waiting_for and is_current else "the results"


def _name_dependency(need: StepView, step: StepView) -> str:
    """Return the name of the step `need`, omitting the cluster or organization if it is the same as that of `step`."""
    if need.kind == "namespace":
        return "its namespace"
    is_same_place = (need.cluster, need.organization) == (step.cluster, step.organization)
    return name_step(need) if is_same_place and need.kind != "cluster" else qualify_step_name(need)


def _shorten(text: str, step: StepView, width: int, canvas: Canvas) -> str:
    """Shorten the text that says what a step is waiting for, so that it fits in `width`.

    If the text is too long, the status message of an unready object is used instead, rather than truncating the
    object's name.
    """
    if len(text) > width and step.state == "running":
        reasons = (each.message for each in step.resources.values() if each.state in ("pending", "progressing"))
        text = next(filter(None, reasons), text)
    if len(text) <= width:
        return text
    whole_words = text[:width].rpartition(" ")[0]
    return whole_words + canvas.ellipsis if whole_words else text


def _combine_states(steps: list[StepView]) -> str:
    states = {step.state for step in steps}
    if "planned" in states and states & DONE and not any(step.is_current for step in steps):
        return "waiting"
    return next((state for state in _BY_URGENCY if state in states), "planned")


def _draw_step(step: StepView, indent: int, now: float, canvas: Canvas) -> list[Span]:
    state, label = ("warning", word("warning")) if step.has_findings else (step.state, word(step.state))
    width = _measure_name(indent, canvas)
    spans = [canvas.sign(state), (f"{canvas.column(name_step(step), width)}  ", ""), (f"{label:<9}", style(state))]
    if step.state in ("planned", "skipped"):
        return spans
    spans.append((f" {clock(step.elapsed(now)):>5}", "dim"))
    has_room = canvas.width - indent - width - 21 >= _MIN_DETAIL_WIDTH  # the side panel shows it too
    return [*spans, ("  ", ""), _draw_step_detail(step)] if has_room else spans


def _draw_step_detail(step: StepView) -> Span:
    if step.state in BAD:
        return ("", "")  # the side panel shows the cause
    if step.ended:
        return (step.reason or "", "dim")
    if step.findings:
        return (_name_problem(step), style("warning"))
    return (f"waiting for {step.waiting_for[0]}" if step.waiting_for and step.kind != "check" else "", "")


def _measure_name(indent: int, canvas: Canvas) -> int:
    """Return the width of the name column at this indent, so that the states of all rows line up."""
    return max(10, min(max(36, canvas.width * 3 // 5) - indent, canvas.width - indent - 28))


def _draw_resource(resource: ResourceView, has_failed: bool, indent: int, canvas: Canvas) -> list[Span]:
    """Draw one of a step's objects. Once the step has failed, an unready object is no longer shown as progressing."""
    state, label = resource.evaluate(has_failed=has_failed)
    name = canvas.column(f"{resource.kind} {resource.name}", _measure_name(indent, canvas))
    message = "" if has_failed else f" {resource.message}"
    return [canvas.sign(state), (f"{name}  ", "dim"), (f"{label:<9}", style(state)), (message, "dim")]
