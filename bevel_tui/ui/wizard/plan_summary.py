"""Draws a plan's steps by cluster and stage, for the review step.

A step's stage is the length of its longest dependency chain, so steps in the same stage can run in parallel.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from itertools import groupby
from typing import TYPE_CHECKING

from textual.content import Content

from bevel_tui.records.steps import DnsStep, HandoffStep, KeysStep, ReleaseStep, SecretStep, Step

if TYPE_CHECKING:
    from bevel_tui.plan.graph import Plan


def plan_graph(plan: Plan, width: int, cluster_order: Sequence[str]) -> Content:
    """Render each cluster's stages from top to bottom within `width` cells, marking the critical path."""
    depth: dict[str, int] = {}
    for step in plan.steps:
        depth[step.id] = 1 + max((depth[need] for need in step.needs), default=0)
    critical = frozenset(plan.critical_path())
    lines = [Content.styled("Steps on the same line run in parallel. ◆ marks the critical path.", "$text-muted")]
    for cluster in plan.order_clusters(cluster_order):
        domain = next((s.domain for s in plan.steps if isinstance(s, DnsStep) and s.cluster == cluster), None)
        lines += [Content(""), Content.assemble((cluster, "bold"), (f"  {domain}" if domain else "", "$text-muted"))]
        steps = sorted((step for step in plan.steps if step.cluster == cluster), key=lambda step: depth[step.id])
        stages = [list(stage) for _, stage in groupby(steps, key=lambda step: depth[step.id])]
        for stage in stages:
            lines += _draw_stage(stage, critical, width, is_first=stage is stages[0], is_last=stage is stages[-1])
    return Content("\n").join(lines)


def _draw_stage(
    steps: Sequence[Step], critical: Container[str], width: int, *, is_first: bool, is_last: bool
) -> list[Content]:
    lead, continuation = ("  └─ ", "     ") if is_last else ("  ├─ ", "  │  ")
    first, *others = (
        Content.styled(f"◆ {_format_step_name(step)}", "bold")
        if step.id in critical
        else Content(_format_step_name(step))
        for step in steps
    )
    lines = [Content.styled("  ┌─ " if is_first else lead, "$text-muted") + first]
    for name in others:
        if len(lines[-1]) + len(name) + 3 > width:
            lines[-1] += " ·"
            lines.append(Content.styled(continuation, "$text-muted") + name)
        else:
            lines[-1] += Content(" · ") + name
    return lines


def _format_step_name(step: Step) -> str:
    if isinstance(step, ReleaseStep):
        return step.release
    if step.kind == "namespace":
        return f"namespace {step.namespace}"
    if isinstance(step, SecretStep | KeysStep):
        return f"Secret {step.name}"
    if isinstance(step, HandoffStep):
        if step.target_cluster != step.cluster:
            return f"{step.source.name} → {step.target_cluster}"
        return f"{step.source.name} → {(step.target_step or '').rpartition('/')[2] or step.namespace}"
    if isinstance(step, DnsStep):
        return f"DNS ({step.mode})"
    return {"address": "gateway address", "check": "checks"}.get(step.kind, step.id)
