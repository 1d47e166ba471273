"""Summaries of a plan for the review: its steps by cluster and stage, its requirements, and its duration.

A stage is the number of steps that must come first. Steps of one stage can run at the same time.
"""

from __future__ import annotations

import functools
import operator
from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from textual.content import Content

from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    ReleaseStep,
    SecretStep,
    Step,
)
from bevel_tui.ui.themes import content_spans
from bevel_tui.views.requirements import describe_requests, describe_volumes
from bevel_tui.views.run_panels import wrap
from bevel_tui.views.text_width import Canvas

if TYPE_CHECKING:
    from bevel_tui.plan.footprint import Footprint
    from bevel_tui.plan.graph import Plan
    from bevel_tui.records.survey import SurveyRow

_SMALLER = "; the size is chosen in the step Options"


def plan_graph(plan: Plan, width: int) -> Content:
    """The stages of each cluster from top to bottom. Steps of the critical path are marked. `width` is in cells."""
    depth: dict[str, int] = {}
    for step in plan.steps:
        depth[step.id] = 1 + max((depth[need] for need in step.needs), default=0)
    critical = frozenset(plan.critical_path())
    lines = [Content.styled("Steps on the same line run in parallel. ◆ marks the critical path.", "$text-muted")]
    for cluster in plan.clusters:
        domain = next((s.domain for s in plan.steps if isinstance(s, DnsStep) and s.cluster == cluster), None)
        lines += [Content(""), Content.assemble((cluster, "bold"), (f"  {domain}" if domain else "", "$text-muted"))]
        stages: dict[int, list[Step]] = {}
        for step in plan.steps:
            if step.cluster == cluster:
                stages.setdefault(depth[step.id], []).append(step)
        for number, (_, steps) in enumerate(sorted(stages.items())):
            lead = "  ┌─ " if number == 0 else "  └─ " if number == len(stages) - 1 else "  ├─ "
            continuation = "     " if number == len(stages) - 1 else "  │  "
            parts: list[tuple[str, str] | str] = [(lead, "$text-muted")]
            column = len(lead)
            for i, step in enumerate(steps):
                step_name = f"◆ {_step_name(step)}" if step.id in critical else _step_name(step)
                if i and column + len(step_name) + 3 > width:
                    lines.append(Content.assemble(*parts, " ·"))
                    parts, column = [(continuation, "$text-muted")], len(continuation)
                elif i:
                    parts.append(" · ")
                    column += 3
                parts.append((step_name, "bold" if step.id in critical else ""))
                column += len(step_name)
            lines.append(Content.assemble(*parts))
    return Content("\n").join(lines)


def _step_name(step: Step) -> str:
    if isinstance(step, ReleaseStep):
        return step.release
    if isinstance(step, NamespaceStep):
        return f"namespace {step.namespace}"
    if isinstance(step, SecretStep | KeysStep):
        return f"Secret {step.name}"
    if isinstance(step, HandoffStep):
        if step.target_cluster != step.cluster:
            return f"{step.source.name} → {step.target_cluster}"
        return f"{step.source.name} → {(step.target_step or '').rpartition('/')[2] or step.namespace}"
    if isinstance(step, AddressStep):
        return "address of the gateway"
    if isinstance(step, DnsStep):
        return f"DNS ({step.mode})"
    if isinstance(step, CheckStep):
        return "checks"
    return step.id


def cluster_needs(
    plan: Plan, wanted: Mapping[str, Footprint], rows: Mapping[str, SurveyRow | None], width: int, *, simulated: bool
) -> Content:
    """The requirements of each cluster, compared with what it offers, and the duration. `width` is in cells."""
    canvas, lines = Canvas(width), []
    for cluster, footprint in wanted.items():
        lines.append(Content.styled(cluster, "bold"))
        facts = [
            ("pods", f"{footprint.pods}, and {footprint.jobs} Jobs"),
            ("requests", describe_requests(footprint)),
            ("volumes", describe_volumes(footprint)),
            (
                "gateway",
                "1 load balancer address"
                if footprint.balancers == 1
                else f"{footprint.balancers} load balancer addresses"
                if footprint.balancers
                else "none",
            ),
            ("releases", str(footprint.releases)),
        ]
        row = rows.get(cluster)
        if row is not None and row.cpu is not None and row.memory is not None:
            facts.append(
                ("available", f"{row.ready_nodes} nodes ready: {row.cpu:g} cores, {row.memory / 2**30:.0f} GiB")
            )
        lines += _fact_lines(canvas, facts)
        for doubt in _find_doubts(footprint, row):
            lines += [
                Content.assemble(*content_spans(line)) for line in wrap(canvas, (f"  ! {doubt}", "yellow"), hang=4)
            ]
        lines.append(Content(""))
    if len(wanted) > 1:
        total = functools.reduce(operator.add, wanted.values())
        facts = [
            ("pods", str(total.pods)),
            ("requests", describe_requests(total)),
            ("storage", f"{total.gibibytes} GiB"),
        ]
        lines.append(Content.styled("All clusters", "bold"))
        lines += [*_fact_lines(canvas, facts), Content("")]
    lines += _fact_lines(canvas, [("duration", duration_text(plan, simulated=simulated))])
    return Content("\n").join(lines)


def _fact_lines(canvas: Canvas, facts: Iterable[tuple[str, str]]) -> list[Content]:
    lines = [line for name, value in facts for line in wrap(canvas, (f"  {name:<11}", "dim"), value, hang=13)]
    return [Content.assemble(*content_spans(line)) for line in lines]


def _find_doubts(footprint: Footprint, row: SurveyRow | None) -> Iterator[str]:
    if row is None or row.state != "reachable":
        yield "this cluster has not responded yet"
        return
    if footprint.volumes and row.storage_classes is not None and row.storage_class is None:
        yield "the cluster has no default StorageClass for these volumes"
    if footprint.balancers and row.load_balancer is False:
        yield f"the gateway might not get an address: {row.load_balancer_why}"
    if row.missing_rights:
        yield f"missing permissions: {'; '.join(row.missing_rights[:3])}"
    if row.cpu is not None and footprint.millicores > 1000 * row.cpu:
        yield f"the pods request {footprint.millicores / 1000:g} cores, but the nodes have only {row.cpu:g}{_SMALLER}"
    if row.memory is not None and footprint.memory > row.memory:
        yield f"the pods request {footprint.memory / 2**30:.1f} GiB of memory, but the nodes have only {row.memory / 2**30:.1f} GiB{_SMALLER}"
    if row.ready_nodes is not None and footprint.pods + footprint.jobs > 110 * row.ready_nodes:
        yield f"{footprint.pods} pods exceed the usual limit of 110 pods on each of the {row.ready_nodes} nodes"


def _round_to_minutes(seconds: float) -> str:
    """An estimate in whole minutes."""
    return "1 minute" if seconds <= 60 else f"{-(-seconds // 60):.0f} minutes"


def duration_text(plan: Plan, *, simulated: bool) -> str:
    """The estimated duration of the critical path, as text."""
    seconds = plan.estimate
    if simulated:
        return f"about {_round_to_minutes(seconds)} on simulated clusters, longer on a busy machine"
    return (
        f"usually 5 to 20 minutes, mostly for image downloads and DNS records; the {len(plan.critical_path())} steps "
        f"on the critical path take {seconds:.0f} s"
    )
