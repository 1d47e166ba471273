"""The networks of a snapshot, one line each, and the recent blocks of a healthy one."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from bevel_tui.diagnosis.certificate_list import expiry
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.views.certificates import remaining
from bevel_tui.views.checks import list_exposures
from bevel_tui.views.drawing import Drawing
from bevel_tui.views.ledger_explorer import LedgerView, describe_row, fold_blocks
from bevel_tui.views.network_drawings import describe_snapshot
from bevel_tui.views.node_rows import NodeRow, list_node_rows
from bevel_tui.views.one_network import select_network
from bevel_tui.views.overview import overview
from bevel_tui.views.state_labels import Line, Span, few, glyph, plural, style
from bevel_tui.views.text_width import Canvas
from bevel_tui.views.verdict import Headline, make_headline, name_cause

#: codes of the findings that a renewal ends
RENEWABLE = frozenset({"TLS-EXPIRING", "TLS-EXPIRED"})


@dataclass(frozen=True, slots=True)
class NetworkSummary:
    """`attention` is the most urgent problem; empty if there is none."""

    facts: NetworkFacts
    headline: Headline
    attention: str
    details: str
    drawing: Drawing
    simulated: bool
    is_stopped: bool = False
    nodes: tuple[NodeRow, ...] = ()


def summarize_networks(snapshot: Snapshot, diagnosis: Diagnosis) -> list[NetworkSummary]:
    """A summary of each network, by name."""
    return [
        _summarize(facts, *select_network(snapshot, diagnosis, facts.name))
        for facts in sorted(snapshot.networks, key=lambda n: n.name)
    ]


def _summarize(facts: NetworkFacts, snapshot: Snapshot, diagnosis: Diagnosis) -> NetworkSummary:
    # other contexts of the kubeconfig say nothing about this network
    snapshot = replace(
        snapshot, clusters=tuple(cluster for cluster in snapshot.clusters if cluster.cluster in facts.clusters)
    )
    rows = overview(snapshot, diagnosis)
    drawing = describe_snapshot(snapshot, rows, diagnosis)
    nodes = [
        node for cluster in drawing.clusters for organization in cluster.organizations for node in organization.nodes
    ]
    problems = [
        finding for finding in diagnosis.roots if finding.severity != "info" and finding.cluster in facts.clusters
    ]
    attention = name_cause(problems[0]) if problems else next((row.note for row in rows.clusters if row.note), "")
    certificates = expiry(snapshot).certificates if problems and problems[0].code in RENEWABLE else ()
    if certificates:
        attention = f"certificates: {remaining(certificates[0].left)}"
    elif len(problems) > 1:
        attention = f"{plural(len(problems), 'problem')}: {attention}"
    if not attention and list_exposures(snapshot.checks):
        attention = "insecure settings"
    heights = [figures.height for figures in snapshot.ledgers if figures.height is not None]
    title = PLATFORMS[facts.platform].title if facts.platform in PLATFORMS else facts.platform
    ready = (
        f"{sum(node.state == 'ok' for node in nodes)}/{len(nodes)} nodes ready" if nodes and not rows.stopped else ""
    )
    details = (title, few(list(facts.clusters)), ready, f"block {max(heights):,}" if heights else "")
    headline = Headline("unknown", "its state is not known")
    for line in list_ledger_lines(snapshot):
        has_errors = any(problem.severity == "error" for problem in problems)
        headline = make_headline(
            line, judge_health(snapshot, facts), has_errors=has_errors, is_stopped=bool(rows.stopped)
        )
    if rows.stopped:
        attention = attention or "Enter resumes the network, or purges it."
    return NetworkSummary(
        facts,
        headline,
        attention,
        " · ".join(filter(None, details)),
        drawing,
        rows.simulated,
        bool(rows.stopped),
        tuple(list_node_rows(snapshot, rows, diagnosis)),
    )


def draw_nodes(nodes: Sequence[NodeRow], canvas: Canvas) -> list[Line]:
    """A table of as many nodes as fit the canvas."""
    table: list[list[Span]] = [[(title, "dim") for title in ("  Node", "Organization", "Cluster", "State", "Block")]]
    shown = nodes if len(nodes) < canvas.height else nodes[: max(0, canvas.height - 2)]
    for node in shown:
        place, (state, words, _) = node.organization.place, node.condition
        name = (f"{glyph(state)} {node.name}", "" if state == "ok" else style(state))
        height = "" if node.height is None else str(node.height)
        table.append(
            [name, (place.organization or "", ""), (place.cluster, "dim"), (words, style(state)), (height, "")]
        )
    more: list[Line] = [((f"  and {len(nodes) - len(shown)} more", "dim"),)] if len(shown) < len(nodes) else []
    return [*_align(table, canvas), *more] if shown else []


def draw_blocks(ledger: LedgerView, canvas: Canvas) -> list[Line]:
    """A table of the latest blocks, with the empty ones folded. If only heights are known, it has the latest numbers."""
    blocks = ledger.blocks
    table: list[list[Span]] = [[(title, "dim") for title in ("Time", "Block", "Content")]]
    for row in fold_blocks(reversed(blocks))[: max(1, canvas.height - 1)]:
        time, numbers, _, content = describe_row(row)
        table.append([(time, "dim"), (numbers, ""), (content, "green" if row[0].transactions else "dim")])
    if not blocks:
        table = [[(title, "dim") for title in ("Channel", "Block", "Content")]]
        latest: dict[str, int] = {}
        for node in ledger.heights.values():
            if node.height is not None:
                latest[node.channel] = max(node.height, latest.get(node.channel, 0))
        for channel, number in sorted(latest.items()):
            table.append([(channel, ""), (str(number), ""), ("press b to read it", "dim")])
    return _align(table, canvas) if len(table) > 1 else []


def _align(table: Sequence[Sequence[Span]], canvas: Canvas) -> list[Line]:
    widths = [max(len(text) for text, _ in column) + 2 for column in zip(*table, strict=True)]
    widths[-1] = 0
    return [
        canvas.fit(*((text.ljust(width), kind) for (text, kind), width in zip(row, widths, strict=True)))
        for row in table
    ]
