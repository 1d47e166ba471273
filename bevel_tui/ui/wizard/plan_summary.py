"""Summarizes a plan for the review step: its steps by cluster and stage, its requirements, and its duration.

A step's stage is the length of its longest dependency chain, so steps in the same stage can run in parallel.
"""

from __future__ import annotations

import functools
import math
import operator
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import TYPE_CHECKING

from textual.content import Content

from bevel_tui.records.gateways.node_ports import describe_forwarding
from bevel_tui.records.steps import AddressStep, DnsStep, HandoffStep, KeysStep, ReleaseStep, SecretStep, Step
from bevel_tui.ui.themes import join_lines
from bevel_tui.views.state_labels import Line, few, plural
from bevel_tui.views.text_width import Canvas, wrap

if TYPE_CHECKING:
    from bevel_tui.plan.footprint import Footprint
    from bevel_tui.plan.graph import Plan
    from bevel_tui.records.problem import Problem
from bevel_tui.records.survey import SurveyRow

_SIZE_ADVICE = "; choose a smaller size in the Options step"


def plan_graph(plan: Plan, width: int) -> Content:
    """Render each cluster's stages from top to bottom within `width` cells, marking the critical path."""
    depth: dict[str, int] = {}
    for step in plan.steps:
        depth[step.id] = 1 + max((depth[need] for need in step.needs), default=0)
    critical = frozenset(plan.critical_path())
    lines = [Content.styled("Steps on the same line run in parallel. ◆ marks the critical path.", "$text-muted")]
    for cluster in plan.clusters:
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


def list_firewall_tasks(plan: Plan) -> list[str]:
    """Return instructions for the ports that the user must open, grouping clusters that need the same ports."""
    gateways = [step for step in plan.steps if isinstance(step, AddressStep)]
    ports = {step.cluster: step.ports for step in gateways}
    tasks = [describe_forwarding(step) for step in gateways if step.public_address]
    for opened in dict.fromkeys(ports.values()):
        names = [name for name in ports if ports[name] == opened]
        clusters = f"all {len(names)} clusters" if len(names) == len(ports) > 2 else few(names)
        tasks.append(f"Open TCP {_format_ranges(opened)} in the firewall for {clusters}")
    node_ports = {endpoint.port for endpoint in plan.endpoints if endpoint.node_port}
    return tasks or ([f"Open these node ports: {_format_ranges(node_ports)}"] if node_ports else [])


def _format_ranges(ports: Iterable[int]) -> str:
    runs: list[list[int]] = []
    for port in sorted(ports):
        if runs and port == runs[-1][-1] + 1:
            runs[-1].append(port)
        else:
            runs.append([port])
    return ", ".join(str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}" for run in runs)


def list_cluster_warnings(wanted: Mapping[str, Footprint], rows: Mapping[str, SurveyRow | None]) -> list[str]:
    """Return warnings about clusters that may not meet the network's requirements."""
    clusters_by_warning: dict[str, list[str]] = {}
    for name, footprint in wanted.items():
        for warning in _find_warnings(footprint, rows.get(name)):
            clusters_by_warning.setdefault(warning, []).append(name)
    return [f"{', '.join(names)}: {warning}" for warning, names in clusters_by_warning.items()]


def draw_summary(
    plan: Plan, wanted: Mapping[str, Footprint], warnings: Sequence[str], width: int, *, simulated: bool
) -> Content:
    """Render the warnings, each cluster's resource usage, the user's tasks and the duration within `width` cells."""
    canvas = Canvas(width)
    lines = [line for warning in warnings for line in wrap(canvas, (f"! {warning}", "yellow"))]
    lines += [*([()] if warnings else []), (("bevel-tui installs", "bold"),), *_draw_footprints(wanted, canvas)]
    tasks = [] if simulated else _list_tasks(plan)
    lines += [(), (("To do", "bold"),)] if tasks else []
    for number, task in enumerate(tasks, start=1):
        lines += wrap(canvas, (f"  {number}  ", "cyan"), task, hang=5)
    lines += [(), (("Duration", "bold"),), *wrap(canvas, "  ", _estimate_duration(plan, simulated=simulated))]
    return join_lines(lines)


def _list_tasks(plan: Plan) -> list[str]:
    tasks = list_firewall_tasks(plan)
    domains = [f"*.{step.domain}" for step in plan.steps if isinstance(step, DnsStep) and step.mode == "manual"]
    if domains:
        tasks.append(f"Create the DNS records shown during deployment for {few(domains)}")
    return tasks


def _draw_footprints(wanted: Mapping[str, Footprint], canvas: Canvas) -> list[Line]:
    table = [("Cluster", "Releases", "Pods", "Cores", "Memory", "Volumes", "Balancers")]
    # Round before summing, so that the displayed figures add up to the total.
    figures = {
        name: (each.releases, each.pods, round(each.millicores / 1000, 1), round(each.memory / 2**30, 1), each.gibibytes, each.balancers)
        for name, each in wanted.items()
    }  # fmt: skip
    sums = [("all", tuple(map(sum, zip(*figures.values(), strict=True))))] if len(wanted) > 1 else []
    for name, (releases, pods, cores, memory, volumes, balancers) in (*figures.items(), *sums):
        sizes = (f"{cores:.1f}", f"{memory:.1f} GiB", f"{volumes} GiB")
        table.append((name, str(releases), str(pods), *sizes, str(balancers)))
    name_width, *widths = (max(map(len, column)) for column in zip(*table, strict=True))
    lines: list[Line] = []
    for name, *cells in table:
        text = "".join(cell.rjust(width + 2) for cell, width in zip(cells, widths, strict=True))
        lines.append(canvas.fit((f"  {name:<{name_width}}{text}", "" if lines else "dim")))
    total = functools.reduce(operator.add, wanted.values())
    if total.silent:
        lines += wrap(canvas, (f"  {total.silent} of {total.pods} pods have no resource requests.", "dim"))
    return lines


def _find_warnings(footprint: Footprint, row: SurveyRow | None) -> Iterator[str]:
    if row is None or row.state != "reachable":
        yield "this cluster has not responded yet"
        return
    for problem in row.problems:
        if _is_relevant(problem, footprint):
            yield f"{problem.cause}. {problem.remedy}"
    if row.missing_rights:
        yield f"missing permissions: {'; '.join(row.missing_rights[:3])}"
    if row.cpu is not None and footprint.millicores > 1000 * row.cpu:
        yield f"the pods request {footprint.millicores / 1000:g} cores, but the nodes have only {row.cpu:g}{_SIZE_ADVICE}"
    if row.memory is not None and footprint.memory > row.memory:
        yield f"the pods request {footprint.memory / 2**30:.1f} GiB of memory, but the nodes have only {row.memory / 2**30:.1f} GiB{_SIZE_ADVICE}"
    if row.ready_nodes is not None and footprint.pods + footprint.jobs > 110 * row.ready_nodes:
        yield f"{footprint.pods} pods exceed the usual limit of 110 pods on each of the {row.ready_nodes} nodes"


def _is_relevant(problem: Problem, footprint: Footprint) -> bool:
    if problem.code.startswith("SVC-"):
        return bool(footprint.balancers)
    return bool(footprint.volumes) or not problem.code.startswith("PVC-")


def _estimate_duration(plan: Plan, *, simulated: bool) -> str:
    if not simulated:
        return "usually 5 to 20 minutes, mostly for image downloads and DNS records"
    minutes = plural(max(1, math.ceil(plan.estimate / 60)), "minute")
    return f"about {minutes} on simulated clusters, longer on a busy machine"
