"""Describe what a plan needs from the user and from the clusters, and how long it takes."""

from __future__ import annotations

import functools
import math
import operator
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from bevel_tui.records.gateways.node_ports import describe_forwarding, format_ports
from bevel_tui.records.steps import AddressStep, DnsStep
from bevel_tui.text.display.state_labels import Line, few, plural
from bevel_tui.text.display.text_width import Canvas, wrap

if TYPE_CHECKING:
    from bevel_tui.plan.footprint import Footprint
    from bevel_tui.plan.graph import Plan
    from bevel_tui.records.problem import Problem
    from bevel_tui.records.survey import SurveyRow

_SIZE_ADVICE = "; choose a smaller size in the review"


def list_firewall_tasks(plan: Plan) -> list[str]:
    """Return instructions for the ports that the user must open, grouping clusters that need the same ports."""
    gateways = [step for step in plan.steps if isinstance(step, AddressStep) and step.managed]
    ports = {step.cluster: step.ports for step in gateways}
    tasks = [describe_forwarding(step) for step in gateways if step.public_address]
    for opened in dict.fromkeys(ports.values()):
        names = [name for name in ports if ports[name] == opened]
        clusters = f"all {len(names)} clusters" if len(names) == len(ports) > 2 else few(names)
        tasks.append(
            f"Open inbound TCP {format_ports(opened)} in the firewall for {clusters}, from every cluster and your clients"
        )
    node_ports = {endpoint.port for endpoint in plan.endpoints if endpoint.node_port}
    return tasks or ([f"Open these node ports: {format_ports(node_ports)}"] if node_ports else [])


def list_cluster_warnings(wanted: Mapping[str, Footprint], rows: Mapping[str, SurveyRow | None]) -> list[str]:
    """Return warnings about clusters that may not meet the network's requirements."""
    clusters_by_warning: dict[str, list[str]] = {}
    for name, footprint in wanted.items():
        for warning in _find_warnings(footprint, rows.get(name)):
            clusters_by_warning.setdefault(warning, []).append(name)
    return [f"{', '.join(names)}: {warning}" for warning, names in clusters_by_warning.items()]


def draw_needs(plan: Plan, wanted: Mapping[str, Footprint], canvas: Canvas, *, simulated: bool) -> list[Line]:
    """Render each cluster's resource usage and the duration."""
    lines: list[Line] = [(("bevel-tui installs", "bold"),), *_draw_footprints(wanted, canvas)]
    return [*lines, (), (("Duration", "bold"),), *wrap(canvas, "  ", _estimate_duration(plan, simulated=simulated))]


def draw_tasks(tasks: Sequence[str], canvas: Canvas) -> list[Line]:
    """Render the user's tasks as a numbered list."""
    lines: list[Line] = [(("To do", "bold"),)] if tasks else []
    for number, task in enumerate(tasks, start=1):
        lines += wrap(canvas, (f"{number} ", "cyan"), task)
    return lines


def list_tasks(plan: Plan) -> list[str]:
    """Return what the user must do outside bevel-tui."""
    tasks = list_firewall_tasks(plan)
    if domains := _list_manual_domains(plan):
        tasks.append(f"When the deployment asks, create DNS records for {few(domains)}")
    return tasks


def summarize_tasks(plan: Plan) -> str:
    """Return the kinds of tasks in a few words, or "" if there are none."""
    kinds = {"open ports": list_firewall_tasks(plan), "create DNS records": _list_manual_domains(plan)}
    summary = ", ".join(kind for kind, tasks in kinds.items() if tasks)
    return summary and f"To do: {summary}"


def _list_manual_domains(plan: Plan) -> list[str]:
    dns_steps = [step for step in plan.steps if isinstance(step, DnsStep) and step.managed]
    return [f"*.{step.domain}" for step in dns_steps if step.mode == "manual"]


def _round_figures(footprint: Footprint) -> tuple[float, ...]:
    """Return the table's columns. They are rounded before any sum, so that the displayed figures add up."""
    cores = round(footprint.millicores / 1000, 1)
    memory = round(footprint.memory / 2**30, 1)
    return footprint.releases, footprint.pods, cores, memory, footprint.gibibytes, footprint.balancers


def describe_total(wanted: Mapping[str, Footprint], *, is_short: bool = False) -> str:
    """Return what the network requests in all clusters together."""
    _, _, cores, memory, volumes, balancers = map(sum, zip(*map(_round_figures, wanted.values()), strict=True))
    if is_short:
        return f"{cores:.1f} cores, {memory:.1f} GiB, {volumes} GiB of volumes"
    text = f"{cores:.1f} cores, {memory:.1f} GiB of memory, {volumes} GiB of volumes"
    return f"{text}, {plural(int(balancers), 'load balancer')}" if balancers else text


def _draw_footprints(wanted: Mapping[str, Footprint], canvas: Canvas) -> list[Line]:
    table = [("Cluster", "Releases", "Pods", "Cores", "Memory", "Volumes", "Balancers")]
    figures = {name: _round_figures(each) for name, each in wanted.items()}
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
    if row is not None and row.simulated and row.state == "waiting":
        return
    if row is None or row.state != "reachable":
        yield "this cluster has not responded yet"
        return
    for problem in row.problems:
        if _is_relevant(problem, footprint):
            yield f"{problem.cause}. {problem.remedy}"
    if row.missing_rights:
        yield f"missing permissions: {'; '.join(row.missing_rights[:3])}"
    if row.cpu is not None and footprint.millicores > 1000 * row.cpu:
        yield f"the pods request {footprint.millicores / 1000:g} cores, but the Kubernetes nodes have only {row.cpu:g}{_SIZE_ADVICE}"
    if row.memory is not None and footprint.memory > row.memory:
        yield f"the pods request {footprint.memory / 2**30:.1f} GiB of memory, but the Kubernetes nodes have only {row.memory / 2**30:.1f} GiB{_SIZE_ADVICE}"
    if row.ready_nodes and footprint.pods + footprint.jobs > 110 * row.ready_nodes:
        yield f"{footprint.pods} pods exceed the usual limit of 110 pods on each of the {row.ready_nodes} Kubernetes nodes"


def _is_relevant(problem: Problem, footprint: Footprint) -> bool:
    if problem.code.startswith("SVC-"):
        return bool(footprint.balancers)
    return bool(footprint.volumes) or not problem.code.startswith("PVC-")


def _estimate_duration(plan: Plan, *, simulated: bool) -> str:
    if not simulated:
        return "usually 5 to 20 minutes, mostly for image downloads and DNS records"
    minutes = plural(max(1, math.ceil(plan.estimate / 60)), "minute")
    return f"about {minutes} on simulated clusters, longer on a busy machine"
