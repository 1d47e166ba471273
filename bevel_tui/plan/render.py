"""Render a plan as 80-column text, as JSON, or as a Mermaid diagram.

The output is deterministic and never contains secrets. The JSON has masked values (see `plan.masked_json`), and the
text and diagram have no values at all.
"""

from __future__ import annotations

import json
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise

from bevel_tui.plan import masked_json
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.gateways.node_ports import format_forwarding
from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    PasswordsStep,
    ReleaseStep,
    SecretStep,
    Step,
)
from bevel_tui.text import address_names

WIDTH = 80
CRITICAL = "*"

#: how the DNS records are created in each mode
DNS_WORDS = {
    "manual": "you create the records shown during the run",
    "external-dns": "external-dns creates the records from the Service's annotation",
    "rfc2136": "bevel-tui sends the records to your DNS server",
    "skip": "the run does not wait for the records",
}


# ---------------------------------------------------------------- JSON


def to_json(plan: Plan) -> str:
    """Return the plan as indented JSON with a final newline. docs/reference/scripting.md#plan has the keys."""
    document = {
        "network": plan.network_name,
        "id": plan.id,
        "platform": plan.platform,
        "gateway": plan.gateway,
        "notes": list(plan.notes),
        "steps": [masked_json.step(step) for step in plan.steps],
        "critical_path": list(plan.critical_path()),
        "critical_path_seconds": round(plan.estimate, 2),
        "endpoints": [masked_json.endpoint(endpoint) for endpoint in plan.endpoints],
    }
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


# ---------------------------------------------------------------- text


def text(plan: Plan, cluster_order: Sequence[str] = ()) -> str:
    """Return the plan as plain text with a final newline. Lines wrap at 80 columns, but long names are not split.

    The clusters in `cluster_order` come first, and the others follow by name.
    """
    clusters = plan.order_clusters(cluster_order)
    return "\n".join(line.rstrip() for line in _render_lines(plan, clusters)) + "\n"


def _render_lines(plan: Plan, clusters: Sequence[str]) -> Iterator[str]:
    counts = {"cluster": len(plan.clusters), "step": len(plan.steps), "release": len(select_releases(plan.steps))}
    yield f"Plan {plan.id} for network {plan.network_name} ({plan.platform})"
    yield ", ".join(_count_noun(number, noun) for noun, number in counts.items())
    yield f"gateway: {plan.gateway}"
    for note in plan.notes:
        yield from _wrap_text(note, "  note: ", "        ")
    handoff_files = _list_handoff_files(plan)
    for cluster in clusters:
        yield ""
        yield from _render_cluster(plan, cluster, handoff_files)
    yield ""
    yield from _critical_path(plan)
    if any(isinstance(step, DnsStep) and address_names.is_placeholder(step.domain) for step in plan.steps):
        yield from _wrap_text(
            "ip-of-cluster-N is a placeholder for a gateway address that is read during deployment.", "", ""
        )


def _list_handoff_files(plan: Plan) -> dict[str, list[str]]:
    files: dict[str, list[str]] = {}
    for step in plan.steps:
        if isinstance(step, HandoffStep) and step.target_step and step.target_file:
            files.setdefault(step.target_step, []).append(step.target_file)
    return files


def _render_cluster(plan: Plan, cluster: str, handoff_files: Mapping[str, Sequence[str]]) -> Iterator[str]:
    critical = frozenset(plan.critical_path())
    cluster_steps = [step for step in plan.steps if step.cluster == cluster]
    domain = next((step.domain for step in cluster_steps if isinstance(step, DnsStep)), None)
    yield f"Cluster {cluster}" + (f", domain {domain}" if domain else "")
    for stage, steps in groupby(sorted(cluster_steps, key=_stage_rank), key=_name_stage):
        yield f"  {stage}"
        for step in steps:
            yield from _render_step(plan, step, CRITICAL if step.id in critical else " ")
            if step.id in handoff_files:
                yield from _wrap_text(", ".join(handoff_files[step.id]), f"{' ' * 8}receives: ", " " * 10)
    yield from _render_endpoints(plan, cluster)


def _render_endpoints(plan: Plan, cluster: str) -> Iterator[str]:
    names = sorted({(e.host, e.port, e.protocol) for e in plan.endpoints if e.cluster == cluster and e.exposed})
    if names:
        yield "  External endpoints"
        for host, port, protocol in names:
            yield f"      {protocol:<6}{host}:{port}"


def _name_stage(step: Step) -> str:
    if isinstance(step, CheckStep):
        return "Check"
    if isinstance(step, HandoffStep):
        return "Handoffs from this cluster"
    stage = "Gateway" if step.organization is None else f"Organization {step.organization}"
    if step.managed:
        return stage
    return f"{stage} (by {step.organization}'s owner)" if step.organization else f"{stage} (by its owner)"


def _stage_rank(step: Step) -> tuple[int, str]:
    """Return the key that sorts steps by stage: gateway, organizations, handoffs, check.

    Within a stage, steps keep their plan order.
    """
    stage = _name_stage(step)
    order = {"Gateway": 0, "Organization": 1, "Handoffs": 2, "Check": 3}
    return order[stage.partition(" ")[0]], stage


def _render_step(plan: Plan, step: Step, mark: str) -> Iterator[str]:
    indent = " " * 8
    yield from _wrap_text(_describe_step(step), f"    {mark} ", indent)
    if isinstance(step, AddressStep):
        yield from _wrap_text(", ".join(_group_ports(step.ports)) or "none", f"{indent}ports: ", indent)
        if step.node_ports:
            yield from _wrap_text(f"forward to {step.forwarding_targets}:", indent, indent)
            yield from (f"{indent}  {run}" for run in format_forwarding(step.node_ports).split(", "))
        elif step.public_address:
            yield f"{indent}forward these ports to the address of the Service"
    # every step depends on its namespace, so that dependency is not shown
    needs = [
        _shorten_id(plan, need, step.cluster) for need in step.needs if not isinstance(plan.step(need), NamespaceStep)
    ]
    if needs:
        yield from _wrap_text(", ".join(needs), f"{indent}after: ", f"{indent}  ")


def _describe_step(step: Step) -> str:
    if isinstance(step, SecretStep):
        return f"Secret {step.name} in {step.namespace}"
    if isinstance(step, KeysStep):
        return f"{'passwords' if isinstance(step, PasswordsStep) else 'keys'} {step.name} in {step.namespace}"
    if isinstance(step, ReleaseStep):
        return f"{step.release}  ({step.chart} {step.chart_version} in {step.namespace})"
    if isinstance(step, HandoffStep):
        return _describe_handoff(step) + _describe_crossing(step)
    if isinstance(step, AddressStep):
        return f"address of {step.title}" + (f": {step.public_address}" if step.public_address else "")
    if isinstance(step, DnsStep):
        return _describe_dns(step)
    if isinstance(step, CheckStep):
        return _describe_check(step)
    return f"namespace {step.namespace}"


def _describe_dns(step: DnsStep) -> str:
    name = f"*.{step.domain}" if step.domain else _count_noun(len(step.hosts), "name")
    server_note = f" ({step.update.server})" if step.update is not None else ""
    way = "the hostnames contain its address" if _has_address_name(step) else DNS_WORDS[step.mode] + server_note
    return f"DNS {name} -> this gateway: {way}"


def _describe_check(step: CheckStep) -> str:
    exposed = sum(endpoint.exposed for endpoint in step.endpoints)
    counts = {"through the gateway": exposed, "inside the cluster": len(step.endpoints) - exposed}
    return "probe " + " and ".join(f"{_count_noun(count, 'endpoint')} {way}" for way, count in counts.items() if count)


def _has_address_name(step: DnsStep) -> bool:
    """Return whether the hostnames contain the gateway's address, and therefore need no DNS records."""
    return address_names.is_placeholder(step.domain) or (
        step.mode == "skip" and address_names.read_address(step.domain) is not None
    )


def _describe_crossing(step: HandoffStep) -> str:
    """Return a note with the command that transfers a handoff between operators, or "" if none is needed."""
    if step.crossing == "import":
        return " (from a bundle)"
    return f" (in the bundle for {', '.join(step.receivers)})" if step.crossing == "export" else ""


def _describe_handoff(step: HandoffStep) -> str:
    if step.keep_fields:
        key = f" ({step.key}: only {', '.join(field.rpartition('.')[2] for field in step.keep_fields)})"
    elif step.log is not None:
        key = f" (log of {step.log.container}: {step.key})"
    elif step.member is not None:
        key = f" ({step.key}: {step.member})"
    elif step.key:
        key = f" ({step.key})"
    else:
        key = f" (only {', '.join(step.keep)})" if step.keep else ""
    source = f"{step.source.kind} {step.source.namespace}/{step.source.name}{key}"
    if step.target_object is not None:
        target = f"{step.target_object.kind} {step.target_object.namespace}/{step.target_object.name}"
        return f"{source} -> {target} in cluster {step.target_cluster}"
    return f"{source} -> {step.target_step}"


def _shorten_id(plan: Plan, name: str, cluster: str) -> str:
    """Return a short name for a dependency, omitting the cluster if it is the one being rendered."""
    step = plan.step(name)
    if step.cluster != cluster:
        return name
    if isinstance(step, ReleaseStep):
        return step.release
    return name.removeprefix(f"{cluster}/")


def _critical_path(plan: Plan) -> Iterator[str]:
    yield f"Critical path, marked {CRITICAL}: {plan.estimate:.1f} s in the sandbox"
    yield from _wrap_text(" -> ".join(plan.critical_path()), "  ", "  ")


def _group_ports(ports: Sequence[int]) -> list[str]:
    """Format ascending ports, collapsing three or more consecutive ones into a range: ``80``, ``15010-15014``."""
    runs: list[list[int]] = []
    for port in ports:
        if runs and port == runs[-1][-1] + 1:
            runs[-1].append(port)
        else:
            runs.append([port])
    ranges: list[str] = []
    for run in runs:
        ranges += [f"{run[0]}-{run[-1]}"] if len(run) > 2 else [str(port) for port in run]
    return ranges


def _count_noun(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"


def _wrap_text(sentence: str, first: str, indent: str) -> Iterable[str]:
    if sentence and len(first) + len(sentence) <= WIDTH:
        return [first + sentence]
    return textwrap.wrap(
        sentence,
        WIDTH,
        initial_indent=first,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )


# ---------------------------------------------------------------- Mermaid


def mermaid(plan: Plan) -> str:
    """Return the plan as a Mermaid flowchart with a subgraph for each cluster and thick arrows on the critical path."""
    names = {step.id: f"s{index}" for index, step in enumerate(plan.steps)}
    critical = plan.critical_path()
    lines = ["flowchart LR"]
    for index, cluster in enumerate(plan.clusters):
        lines.append(f'  subgraph c{index}["{_escape_text(cluster)}"]')
        lines += [f"    {names[s.id]}{_draw_shape(s)}" for s in plan.steps if s.cluster == cluster]
        lines.append("  end")
    along = set(pairwise(critical))
    for step in plan.steps:
        for need in sorted(set(step.needs)):
            arrow = "==>" if (need, step.id) in along else "-->"
            lines.append(f"  {names[need]} {arrow} {names[step.id]}")
    if critical:
        lines.append("  classDef critical stroke-width:3px")
        lines.append(f"  class {','.join(names[name] for name in critical)} critical")
    return "\n".join(lines) + "\n"


def _draw_shape(step: Step) -> str:
    if isinstance(step, ReleaseStep):
        return f'["{_escape_text(step.release)}<br/>{_escape_text(step.chart)}"]'
    if isinstance(step, HandoffStep):
        return f'[/"{_escape_text(step.source.name)}"/]'
    if isinstance(step, CheckStep | DnsStep | AddressStep):
        return f'{{{{"{step.kind}"}}}}'
    name = step.name if isinstance(step, SecretStep | KeysStep) else step.namespace or step.id
    return f'("{step.kind} {_escape_text(name)}")'


def _escape_text(label: str) -> str:
    return label.replace("&", "&amp;").replace('"', "&quot;").replace("<", "&lt;").replace(">", "&gt;")
