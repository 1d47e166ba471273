"""Lay out the table of all nodes, and list the facts about one.

Restarts, CPU, memory and certificate expiry fit in 80 columns, unless the names are long. A wider terminal adds the other columns.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.certificate_list import SOON, Certificate, format_day
from bevel_tui.diagnosis.node_certificates import find_node_certificate
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, Span, glyph, plural, strip_styles, style
from bevel_tui.text.display.text_width import measure
from bevel_tui.text.display.time_formats import format_time_left
from bevel_tui.views.dashboard.node_rows import NodeRow
from bevel_tui.views.dashboard.pod_usage import Usage, UsageHistory, draw_cpu_trend, format_cpu, format_memory
from bevel_tui.views.node_roles import name_role
from bevel_tui.views.snapshots.overview import list_node_metrics

#: the title of the CPU chart, which is read together with the column before it
_TREND = " "
#: columns that are added in this order while there is room
_OPTIONAL_COLUMNS = (
    "Restarts",
    "CPU",
    "Memory",
    "Cert",
    "Block",
    "Cluster",
    _TREND,
    "Peers",
    "Age",
    "Version",
    "Kubernetes node",
)
_NUMBER_COLUMNS = frozenset({"Block", "Peers", "Restarts", "CPU", "Memory", "Cert", "Age"})
_MISSING = ("-", "dim")
#: blocks by which nodes that are read a moment apart may differ
_SYNC_TOLERANCE = 2
_CELL_PADDING = 2


class NodeVitals(NamedTuple):
    """A node with its usage and the first of its certificates to expire. Each is None if it is unknown."""

    row: NodeRow
    usage: Usage | None
    certificate: Certificate | None
    #: shown instead of the height, which would look like a lag beside the more frequently read pulse
    is_in_sync: bool = False


def sort_nodes(rows: Sequence[NodeRow]) -> list[NodeRow]:
    """Keep the nodes with problems first, and move those that rarely log anything to the end."""

    def rank(row: NodeRow) -> int:
        if row.condition.state in ("failed", "warning"):
            return 0
        role = name_role(row.name, row.organization.place.organization or "")
        return {"peer": 1, "validator": 1, "member": 1, "orderer": 2, "CA": 4}.get(role, 3)

    return sorted(rows, key=rank)


def collect_vitals(row: NodeRow, snapshot: Snapshot, history: UsageHistory) -> NodeVitals:
    """Look up a node's usage and certificate."""
    if row.workload is None:
        return NodeVitals(row, None, None)
    place = (row.workload.cluster, row.workload.namespace or "")
    hosts = {endpoint.host for endpoint in row.endpoints if endpoint.host}
    certificate = find_node_certificate(snapshot, *place, row.name, hosts)
    return NodeVitals(row, history.find(*place, row.pod), certificate, _is_in_sync(row, snapshot))


def _is_in_sync(row: NodeRow, snapshot: Snapshot) -> bool:
    """Return whether a healthy node has the newest blocks of all its chains, as confirmed by another node."""
    own_figures = [one for one in list_node_metrics(snapshot, row.organization.place) if one.node == row.name]
    for own in own_figures:
        same_chain = (one for one in snapshot.ledgers if (one.network, one.channel) == (own.network, own.channel))
        heights = [one.height for one in same_chain if one is not own and one.height is not None]
        if own.height is None or not heights:
            return False
        if max(abs(max(heights) - own.height), (own.best_height or 0) - own.height) > _SYNC_TOLERANCE:
            return False
    return bool(own_figures) and row.condition.state == "ok"


def name_node(row: NodeRow) -> str:
    """Return a name such as ``carrier/peer0``, as in findings and in the Ledger line."""
    return f"{row.organization.place.organization}/{row.name}"


def draw_columns(nodes: Sequence[NodeVitals], room: int) -> dict[str, list[Line]]:
    """Return the cells of each column by its title. Columns without any value are left out."""
    has_networks = len({node.row.organization.place.network for node in nodes}) > 1
    rows = [_make_cells(node, has_networks=has_networks) for node in nodes]
    columns = {}
    for title in rows[0] if rows else ():
        cells = [row[title] for row in rows]
        if any(strip_styles(cell) not in ("", "-") for cell in cells):
            columns[title] = _align_right(title, cells) if title in _NUMBER_COLUMNS else cells
    chosen = _choose_titles(columns, room)
    return {title: cells for title, cells in columns.items() if title in chosen}


def _align_right(title: str, cells: Sequence[Line]) -> list[Line]:
    width = max(len(title), *map(measure, cells))
    return [((" " * (width - measure(cell)), ""), *cell) for cell in cells]


def _choose_titles(columns: Mapping[str, Sequence[Line]], room: int) -> set[str]:
    widths = {title: _CELL_PADDING + max(len(title), *map(measure, cells)) for title, cells in columns.items()}
    chosen = widths.keys() - _OPTIONAL_COLUMNS
    for title in _OPTIONAL_COLUMNS:
        if title in widths and widths[title] + sum(widths[other] for other in chosen) <= room:
            chosen.add(title)
    return chosen


def _make_cells(node: NodeVitals, *, has_networks: bool) -> dict[str, Line]:
    row, usage, certificate, is_in_sync = node
    height = _MISSING if row.height is None else (f"{row.height:,}", "")
    place = row.organization.place
    state = row.condition.state
    restarts = (str(row.restarts), "yellow" if row.restarts else "dim")
    spans = {
        "Network": (place.network if has_networks else "", "dim"),
        "Cluster": (place.cluster, "dim"),
        "State": (row.condition.words, style(state)),
        "Block": ("in sync", "") if is_in_sync else height,
        "Peers": _MISSING if row.peers is None else (str(row.peers), ""),
        "Restarts": restarts if row.pod and state != "unknown" else _MISSING,
        "CPU": (format_cpu(usage.millicores[-1]).rjust(3), "") if usage else _MISSING,
        _TREND: (draw_cpu_trend(usage.millicores) if usage else "", "cyan"),
        "Memory": (format_memory(usage.memory), "") if usage else _MISSING,
        "Cert": _draw_time_left(certificate.left) if certificate else _MISSING,
        "Age": (row.age, "dim"),
        "Version": (row.version, "dim"),
        "Kubernetes node": (row.machine, "dim"),
    }
    name = (
        (glyph(row.mark), style(row.mark)),
        (" ", ""),
        (name_node(row), "bold" if state in ("failed", "warning") else ""),
    )
    return {"  Node": name, **{title: (span,) for title, span in spans.items()}}


def _draw_time_left(seconds: float) -> Span:
    if seconds <= 0:
        return "expired", "bold red"
    return f"{seconds // 86400:.0f}d", "yellow" if seconds < SOON else ""


def list_node_facts(node: NodeVitals) -> dict[str, str]:
    """Return a node's figures by label. An unknown one is empty."""
    row, usage, certificate, is_in_sync = node
    _, words, reason = row.condition
    ledger = [
        "" if row.height is None else "in sync" if is_in_sync else f"block {row.height:,} at the last query",
        "" if row.peers is None else plural(row.peers, "peer"),
    ]
    load = "unknown: the metrics API has no sample, or cannot be read"
    if usage is not None:
        cpu = f"{format_cpu(usage.millicores[-1])} {draw_cpu_trend(usage.millicores).rstrip()}"
        load = f"CPU {cpu}, memory {format_memory(usage.memory)}"
    pod = [row.pod, row.age and f"{row.age} old", plural(row.restarts, "restart"), row.machine and f"on {row.machine}"]
    return {
        "State": ", ".join(filter(None, (f"{words}: {reason}" if reason else words, *ledger))),
        "Address": row.addresses[0] if row.addresses else "",
        "Workload": f"{row.workload.namespace}/{row.workload.name}" if row.workload else "",
        "Certificate": _describe_certificate(certificate),
        "Usage": load if row.pod else "",
        "Pod": ", ".join(filter(None, pod)) if row.pod else "",
        "Version": row.version,
    }


def _describe_certificate(certificate: Certificate | None) -> str:
    if certificate is None:
        return ""
    day = format_day(certificate.not_after)
    return (
        f"expired on {day}" if certificate.left <= 0 else f"expires on {day}, in {format_time_left(certificate.left)}"
    )
