"""A run as a tree: clusters, organizations, steps and objects, each with its state.

`outline` returns the visible rows as small tuples; `draw` makes the line of one row. So only the rows on the screen are
drawn.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Literal

from bevel_tui.views.run_parts import BAD, DONE, ClusterView, OrganizationView, ResourceView, StepView
from bevel_tui.views.run_progress import count_steps
from bevel_tui.views.run_topics import assign_topics, name_place, name_step
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import OF_OBJECTS, Line, Span, glyph, style, word
from bevel_tui.views.text_filter import is_match
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.time_formats import clock

Kind = Literal["cluster", "organization", "step", "resource"]

#: states by urgency; the most urgent state of the children is the parent's
_LOUDEST = ("failed", "timed-out", "running", "planned", "cancelled", "skipped", "ok", "unchanged")


@dataclass(frozen=True, slots=True)
class Row:
    """One row. `key` never changes during a run. `open` is None if the row has no children."""

    key: str
    kind: Kind
    depth: int
    open: bool | None
    cluster: ClusterView
    organization: OrganizationView | None = None
    step: StepView | None = None
    resource: ResourceView | None = None


def outline(view: RunView, shut: Collection[str], opened: Collection[str], pattern: str = "") -> list[Row]:
    """The visible rows in the plan's order. `shut` and `opened` are the keys that the user closed or opened.

    By default, clusters and organizations are open, and steps that run or have failed. With a `pattern`, the rows that
    match it are visible, and the rows above them.
    """
    if not pattern:
        return list(_outline_rows(view, shut, opened))
    kept_rows: list[Row] = []
    for row in reversed(list(_outline_rows(view, (), {f"s/{step}" for step in view.steps}))):
        if is_match(_row_words(row), pattern) or (kept_rows and row.depth < kept_rows[-1].depth):
            kept_rows.append(row)
    return kept_rows[::-1]


def _row_words(row: Row) -> str:
    if row.resource is not None:
        return f"{row.resource.kind} {row.resource.name} {row.resource.state}"
    if row.step is not None:
        return f"{row.step.label} {name_step(row.step)} {word(row.step.state)}"
    return str(row.organization.name) if row.organization is not None else row.cluster.name


def _outline_rows(view: RunView, shut: Collection[str], opened: Collection[str]) -> Iterator[Row]:
    for cluster in view.clusters.values():
        key = f"c/{cluster.name}"
        is_open = key not in shut
        yield Row(key, "cluster", 0, is_open if cluster.organizations else None, cluster)
        if not is_open:
            continue
        for organization in cluster.organizations.values():
            depth = 1
            if organization.name is not None:
                key = f"o/{cluster.name}/{organization.name}"
                is_open = key not in shut
                yield Row(key, "organization", 1, is_open, cluster, organization)
                if not is_open:
                    continue
                depth = 2
            for step in organization.steps.values():
                key = f"s/{step.id}"
                below = bool(step.resources)
                is_open = below and (
                    key in opened or (key not in shut and (step.state == "running" or step.state in BAD))
                )
                yield Row(key, "step", depth, is_open if below else None, cluster, organization, step)
                if is_open:
                    for resource in step.resources.values():
                        name = f"r/{step.id}/{resource.kind}/{resource.namespace}/{resource.name}"
                        yield Row(name, "resource", depth + 1, None, cluster, organization, step, resource)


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


def draw(row: Row, now: float, canvas: Canvas) -> Line:
    """The line for a row, in the canvas's width."""
    mark = " " if row.open is None else ("▾" if row.open else "▸") if canvas.unicode else ("-" if row.open else "+")
    lead: list[Span | str] = [" " * (2 * row.depth), (f"{mark} ", "dim")]
    if row.resource is not None:
        return _resource_line(row.resource, lead, canvas)
    if row.kind == "step" and row.step is not None:
        return _step_line(row.step, 2 * row.depth + 2, lead, now, canvas)
    steps = list(row.cluster.steps if row.organization is None else row.organization.steps.values())
    state = _state_of(steps)
    name = row.cluster.name if row.organization is None else str(row.organization.name)
    spans: list[Span | str] = [*lead, (f"{glyph(state, unicode=canvas.unicode)} ", style(state)), (name, "bold")]
    spans += ["  ", *count_steps(steps)]
    return canvas.fit(*spans)


def list_activity(view: RunView, now: float, canvas: Canvas) -> list[Line]:
    """A table of the steps that run or have failed, then of the latest finished ones. It has at most the canvas's height."""
    topics = assign_topics(view)
    steps = [step for step in view.steps.values() if step.started is not None and step.state != "unchanged"]
    steps = [step for step in steps if step.state != "ok" or (topics[step.id].is_counted and step.kind != "namespace")]
    # checks begin early and wait for the nodes, which is no news
    steps = [step for step in steps if step.kind != "check" or step.ended or view.clusters[step.cluster].checks]
    steps.sort(key=lambda step: (step.state not in BAD, step.ended, -(step.finished or 0.0), step.cluster))
    steps = steps[: max(0, canvas.height - 1)]
    if not steps:
        return []
    part_width = max(10, *(len(topics[step.id].title) for step in steps)) + 2 if canvas.width >= 100 else 0
    name_width = max(20, min(canvas.width * 3 // 8, max(len(name_place(step)) for step in steps)))
    lines = [
        canvas.fit((f"  {'Part'.ljust(part_width)[:part_width]}{'Step':<{name_width}}  {'Time':>5}  State", "dim"))
    ]
    for step in steps:
        state = "warning" if step.state == "running" and step.findings else step.state
        emphasis = "dim" if step.state in DONE else ""
        # the cause of a problem appears once, above this table
        detail = {"warning": "has a problem", "ok": "done"}.get(state, word(state))
        lines.append(
            canvas.fit(
                (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
                (topics[step.id].title.ljust(part_width)[:part_width], emphasis),
                (canvas.column(name_place(step), name_width), emphasis),
                (f"  {clock(step.elapsed(now)):>5}  ", "dim"),
                (_describe_wait(step) or detail, "") if state == "running" else (detail, emphasis or style(state)),
            )
        )
    return lines


def _describe_wait(step: StepView) -> str:
    if step.kind == "check" or not step.waiting_for:
        return ""
    first, *others = step.waiting_for
    return f"waiting for {first.removesuffix(': running')}" + (f", and {len(others)} more" if others else "")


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
    name = max(10, min(max(36, canvas.width // 2) - indent, canvas.width - indent - 28))
    spans: list[Span | str] = [
        *lead,
        (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
        f"{canvas.column(name_step(step), name)} ",
        (f"{word(state):<9}", style(state)),
    ]
    if step.state in ("planned", "skipped"):
        return canvas.fit(*spans)
    spans.append((f" {clock(step.elapsed(now)):>5}", "dim"))
    return canvas.fit(*spans, "  ", _step_detail(step))


def _step_detail(step: StepView) -> Span:
    if step.state in BAD:
        return ("", "")  # the panel beside the tree has the cause
    if step.ended:
        return (step.reason or "", "dim")
    if step.findings:
        return ("has a problem", style("warning"))
    return (_describe_wait(step), "")


def _resource_line(resource: ResourceView, lead: list[Span | str], canvas: Canvas) -> Line:
    state = OF_OBJECTS.get(resource.state, "planned")
    message_text = f"  {resource.message}" if resource.message else ""
    return canvas.fit(
        *lead,
        (f"{glyph(state, unicode=canvas.unicode)} ", style(state)),
        (f"{resource.kind} ", "dim"),
        f"{resource.name} ",
        (resource.state, style(state)),
        (message_text, "dim"),
    )
