"""A run as a tree: clusters, organizations, steps and objects, each with its state.

`outline` returns the visible rows as small tuples; `draw` makes the line of one row. So only the rows on the screen are
drawn.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Literal

from bevel_tui.views.deployment.run_progress import count_steps, name_state
from bevel_tui.views.deployment.run_topics import assign_topics, name_place, name_step
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, OrganizationView, ResourceView, StepView
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line, Span, glyph, style, word
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas, draw_frame
from bevel_tui.views.time_formats import clock

Kind = Literal["cluster", "organization", "step", "resource"]

#: states by urgency; the most urgent state of the children is the parent's
_LOUDEST = ("failed", "timed-out", "running", "planned", "cancelled", "skipped", "ok", "unchanged")
#: cells below which the beginning of a detail says nothing
_LEAST_DETAIL = 20


@dataclass(frozen=True, slots=True)
class OutlineRow:
    """One row. `key` never changes during a run. `open` is None if the row has no children."""

    key: str
    kind: Kind
    depth: int
    open: bool | None
    cluster: ClusterProgress
    organization: OrganizationView | None = None
    step: StepView | None = None
    resource: ResourceView | None = None


def outline(view: RunView, shut: Collection[str], opened: Collection[str], pattern: str = "") -> list[OutlineRow]:
    """The visible rows in the plan's order. `shut` and `opened` are the keys that the user closed or opened.

    By default, clusters and organizations are open, and steps that run or have failed. With a `pattern`, the rows that
    match it are visible, and the rows above them.
    """
    if not pattern:
        return list(_outline_rows(view, shut, opened))
    kept_rows: list[OutlineRow] = []
    for row in reversed(list(_outline_rows(view, (), {f"s/{step}" for step in view.steps}))):
        if is_match(_row_words(row), pattern) or (kept_rows and row.depth < kept_rows[-1].depth):
            kept_rows.append(row)
    return kept_rows[::-1]


def _row_words(row: OutlineRow) -> str:
    if row.resource is not None:
        return f"{row.resource.kind} {row.resource.name} {row.resource.state}"
    if row.step is not None:
        return f"{row.step.label} {name_step(row.step)} {word(row.step.state)}"
    return str(row.organization.name) if row.organization is not None else row.cluster.name


def _outline_rows(view: RunView, shut: Collection[str], opened: Collection[str]) -> Iterator[OutlineRow]:
    for cluster in view.clusters.values():
        key = f"c/{cluster.name}"
        is_open = key not in shut
        yield OutlineRow(key, "cluster", 0, is_open if cluster.organizations else None, cluster)
        if not is_open:
            continue
        for organization in cluster.organizations.values():
            depth = 1
            if organization.name is not None:
                key = f"o/{cluster.name}/{organization.name}"
                is_open = key not in shut
                yield OutlineRow(key, "organization", 1, is_open, cluster, organization)
                if not is_open:
                    continue
                depth = 2
            for step in organization.steps.values():
                key = f"s/{step.id}"
                below = bool(step.resources)
                is_open = below and (
                    key in opened or (key not in shut and (step.state == "running" or step.state in BAD))
                )
                yield OutlineRow(key, "step", depth, is_open if below else None, cluster, organization, step)
                if is_open:
                    for _, resource in sorted(step.resources.items(), key=lambda item: str(item[0])):
                        name = f"r/{step.id}/{resource.kind}/{resource.namespace}/{resource.name}"
                        yield OutlineRow(name, "resource", depth + 1, None, cluster, organization, step, resource)


def urgent(view: RunView) -> str | None:
    """The key of the most urgent row: a failed step, else the running step on the critical path."""
    for name in view.held:
        return f"s/{name}"
    bad = [step for step in view.steps.values() if step.state in BAD]
    if bad:
        return f"s/{bad[-1].id}"
    troubled = [step for step in view.steps.values() if step.state == "running" and step.findings]
    if troubled:
        return f"s/{troubled[-1].id}"
    _, path = view.remaining()
    for name in path:
        if view.steps[name].state == "running":
            return f"s/{name}"
    running = [step for step in view.steps.values() if step.state == "running"]
    return f"s/{running[-1].id}" if running else None


def draw(row: OutlineRow, now: float, canvas: Canvas) -> Line:
    """The line for a row, in the canvas's width."""
    mark = " " if row.open is None else ("▾" if row.open else "▸") if canvas.unicode else ("-" if row.open else "+")
    lead: list[Span | str] = [" " * (2 * row.depth), (f"{mark} ", "dim")]
    if row.resource is not None:
        has_failed = row.step is not None and row.step.state in BAD
        return _resource_line(row.resource, has_failed, 2 * row.depth + 2, lead, canvas)
    if row.kind == "step" and row.step is not None:
        return _step_line(row.step, 2 * row.depth + 2, lead, now, canvas)
    steps = list(row.cluster.steps if row.organization is None else row.organization.steps.values())
    state = _state_of(steps)
    name = row.cluster.name if row.organization is None else str(row.organization.name)
    spans: list[Span | str] = [*lead, (f"{glyph(state, unicode=canvas.unicode)} ", style(state)), (name, "bold")]
    spans += ["  ", *count_steps(steps)]
    return canvas.fit(*spans)


def list_activity(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """A frame with the steps that run or have failed, and then with those that come next. Empty if nothing fits."""
    topics = assign_topics(view)
    steps = list(view.steps.values())
    current = [step for step in steps if step.state == "running" or step.state in BAD]
    current.sort(key=lambda step: (step.state not in BAD, step.kind == "check", step.cluster))
    coming = [step for step in steps if step.state in ("planned", "skipped") and step.kind != "namespace"]
    coming = [step for step in coming if topics[step.id].is_counted]
    steps = [*current, *coming][: max(0, canvas.height - 3)]
    if not steps:
        return []
    inner = Canvas(canvas.width - 4, unicode=canvas.unicode)
    names = {step.id: name_place(step) if step.organization else name_step(step) for step in steps}
    cluster_width = min(16, max(7, *(len(step.cluster) for step in steps)))
    name_width = max(12, min(canvas.width * 3 // 8, max(map(len, names.values()))))
    lines = [inner.fit((f"  {'Cluster':<{cluster_width}}  {'Step':<{name_width}}  {'Time':>5}  Waiting for", "dim"))]
    for step in steps:
        state = "warning" if step.state == "running" and step.findings else step.state.replace("skipped", "planned")
        # the cause of a problem appears once, above this table
        detail = {"running": _describe_wait(view, step), "warning": "has a problem"}.get(state, name_state(step))
        if state == "planned":
            needs = (view.steps[name] for name in step.needs if name in view.steps)
            detail = next((_name_need(need, step) for need in needs if need.state not in DONE), "its turn")
        detail = _shorten(detail, step, inner.width - cluster_width - name_width - 13, canvas)
        place = f"{inner.column(step.cluster, cluster_width)}  {inner.column(names[step.id], name_width)}"
        lines.append(
            inner.fit(
                (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
                (place, "dim" if state == "planned" else ""),
                (f"  {'' if state == 'planned' else clock(step.elapsed(now)):>5}  ", "dim"),
                (detail, "" if state == "running" else style(state)),
            )
        )
    hidden = len(current) + len(coming) - len(steps)
    return draw_frame(lines, canvas, [("Now and next", "bold")], note=f"{hidden} more" if hidden > 0 else "")


def _describe_wait(view: RunView, step: StepView) -> str:
    if step.kind == "check":
        return _describe_check(view, step)
    for event in view.list_awaited_domains() if step.kind == "dns" else ():
        if event.step == step.id:
            return f"the records for {event.domain}"
    first, *others = step.waiting_for or ("",)
    return first + (f" and {len(others)} more" if others else "")


def _describe_check(view: RunView, step: StepView) -> str:
    needs = [view.steps[name] for name in step.needs if name in view.steps]
    if not all(need.ended for need in needs):
        return "the nodes to start"
    for attempt in view.list_retries():
        if step.cluster in (attempt.result.cluster, attempt.result.vantage):
            return "another attempt" if attempt.result.category != "ledger" else "the nodes to agree"
    is_current = all((need.finished or 0.0) < (step.waiting_since or 0.0) for need in needs)
    return step.waiting_for[0] if step.waiting_for and is_current else "the answers"


def _name_need(need: StepView, step: StepView) -> str:
    """The step that another one waits for. The row already names their common cluster or organization."""
    if need.kind == "namespace":
        return "its namespace"
    is_same_place = (need.cluster, need.organization) == (step.cluster, step.organization)
    return name_step(need) if is_same_place and need.kind != "cluster" else name_place(need)


def _shorten(text: str, step: StepView, width: int, canvas: Canvas) -> str:
    """Fit a wait into a column. An object's own reason says more than the beginning of its name."""
    if len(text) > width and step.state == "running":
        reasons = (each.message for each in step.resources.values() if each.state in ("pending", "progressing"))
        text = next(filter(None, reasons), text)
    if len(text) <= width:
        return text
    whole_words = text[:width].rpartition(" ")[0]
    return whole_words + ("…" if canvas.unicode else "~") if whole_words else text


def _state_of(steps: list[StepView]) -> str:
    step_states = {step.state for step in steps}
    if (
        "planned" in step_states
        and step_states & {"ok", "unchanged"}
        and not step_states & {"failed", "timed-out", "running"}
    ):
        return "waiting"
    return next((state for state in _LOUDEST if state in step_states), "planned")


def _step_line(step: StepView, indent: int, lead: list[Span | str], now: float, canvas: Canvas) -> Line:
    troubled = step.state == "running" and bool(step.findings)
    state = "warning" if troubled else step.state
    name = _measure_name(indent, canvas)
    spans: list[Span | str] = [
        *lead,
        (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
        f"{canvas.column(name_step(step), name)}  ",
        (f"{word(state) if troubled else name_state(step):<9}", style(state)),
    ]
    if step.state in ("planned", "skipped"):
        return canvas.fit(*spans)
    spans.append((f" {clock(step.elapsed(now)):>5}", "dim"))
    has_room = canvas.width - indent - name - 21 >= _LEAST_DETAIL  # the panel beside the tree has it, too
    return canvas.fit(*spans, *(("  ", _step_detail(step)) if has_room else ()))


def _step_detail(step: StepView) -> Span:
    if step.state in BAD:
        return ("", "")  # the panel beside the tree has the cause
    if step.ended:
        return (step.reason or "", "dim")
    if step.findings:
        return ("has a problem", style("warning"))
    return (f"waiting for {step.waiting_for[0]}" if step.waiting_for and step.kind != "check" else "", "")


def _measure_name(indent: int, canvas: Canvas) -> int:
    """The cells for a name, so that the states of all rows stand in one column."""
    return max(10, min(max(36, canvas.width * 3 // 5) - indent, canvas.width - indent - 28))


def _resource_line(
    resource: ResourceView, has_failed: bool, indent: int, lead: list[Span | str], canvas: Canvas
) -> Line:
    """An object of a step. After the step `has_failed`, an object that is not ready no longer counts as progressing."""
    state, label = resource.judge(has_failed=has_failed)
    return canvas.fit(
        *lead,
        (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
        (f"{canvas.column(f'{resource.kind} {resource.name}', _measure_name(indent, canvas))}  ", "dim"),
        (f"{label:<9}", style(state)),
        ("" if has_failed else f" {resource.message}", "dim"),
    )
