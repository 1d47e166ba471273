"""The dashboard's tab Nodes: the table, the selected node in words, and the latest blocks."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing, suppress

from rich.text import Text
from textual import work
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical

from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.table import Table, plain_cell
from bevel_tui.views.ledger_explorer import LedgerView
from bevel_tui.views.network_list import draw_blocks
from bevel_tui.views.node_rows import NodeRow, list_node_rows
from bevel_tui.views.objects import list_events
from bevel_tui.views.pod_usage import format_cpu, format_memory
from bevel_tui.views.problems import draw_problem, from_finding
from bevel_tui.views.state_labels import Line, glyph, plural, style
from bevel_tui.views.text_width import Canvas, wrap

Follow = Callable[[Network, LedgerQuery], AsyncGenerator[NodeHeight | LedgerBlock]]

_HELP = (
    "Enter describes the pod of the selected node, and l shows its logs.\n\n"
    "A node works if its program answers. CPU and memory appear if the cluster has a metrics API."
)
#: the blocks with which the list of recent blocks begins
_RECENT = 20
_NAME = "  Node"
#: columns that are left out if there is no room, in this order
_DISPENSABLE = ("Version", "Connected", "Cluster", "Restarts", "CPU", "Memory", "Organization")


class NodesTab(Vertical):
    """`follow` reads the blocks of a network; without it, no blocks are shown."""

    def __init__(self, source: SnapshotSource, follow: Follow | None) -> None:
        super().__init__(id="nodes")
        self._source, self._follow = source, follow
        self.rows: dict[str | None, NodeRow] = {}
        #: the network whose blocks are followed, and its ledger
        self._followed, self._ledger = "", LedgerView()

    def compose(self) -> ComposeResult:
        yield with_help(Table(id="node-table", sortable=True), _HELP)
        with Horizontal(classes="words"):
            for name in ("node", "blocks"):
                lines = Lines(id=name)
                lines.can_focus = False
                yield lines

    @property
    def selected(self) -> NodeRow | None:
        """The node under the cursor."""
        return self.rows.get(self.query_one(Table).selected_key)

    def draw(self) -> None:
        """Show the newest snapshot."""
        source, table = self._source, self.query_one(Table)
        if source.snapshot is None or source.overview is None:
            return
        self.rows = {row.key: row for row in list_node_rows(source.snapshot, source.overview, source.diagnosis)}
        cells = {row.key: self._make_cells(row) for row in self.rows.values()}
        columns = _choose_columns(list(cells.values()), self.app.size.width - 3)
        table.set_columns(columns)
        table.fill((key, tuple(row[name] for name in columns)) for key, row in cells.items())
        self._show_selected()

    def _make_cells(self, row: NodeRow) -> dict[str, Text]:
        place, (state, words, _) = row.organization.place, row.condition
        usage = self._source.usage.find(place.cluster, row.workload.namespace or "", row.pod) if row.workload else None
        name = plain_cell(f"{glyph(state)} {row.name}", "" if state == "ok" else "bold")
        name.stylize(style(state), 0, 1)

        def figure(value: object, width: int, kind: str = "") -> Text:
            return (
                plain_cell(f"{'-':>{width}}", "dim") if value in (None, "") else plain_cell(f"{value:>{width}}", kind)
            )

        return {
            _NAME: name,
            "Organization": plain_cell(place.organization),
            "Cluster": plain_cell(place.cluster, "dim"),
            "State": plain_cell(words, style(state)),
            "Block": figure(row.height, 5),
            "Connected": figure(row.peers, 9),
            "CPU": figure(format_cpu(usage.millicores) if usage else None, 10, "cyan"),
            "Memory": figure(format_memory(usage.memory) if usage else None, 6),
            "Restarts": figure(row.restarts, 8, "yellow" if row.restarts else "dim"),
            "Version": figure(row.version, 1, "dim"),
        }

    def on_data_table_row_highlighted(self) -> None:
        """Describe the node under the cursor."""
        self._show_selected()

    def on_lines_resized(self) -> None:
        """Wrap the lines for the new width."""
        self._show_selected()
        self._show_blocks()

    def _show_selected(self) -> None:
        box, row = self.query_one("#node", Lines), self.selected
        canvas, snapshot = Canvas(box.room), self._source.snapshot
        lines = _describe_node(row, canvas) if row is not None else []
        room = box.content_region.height - len(lines) - 2
        if room > 0 and snapshot is not None and row is not None and row.workload is not None:
            events = list_events(snapshot, row.workload)[:room]
            lines += [(), (("Recent events", "bold"),), *(canvas.fit(*event) for event in events)] if events else []
        box.show(lines, row and row.key)

    # ------------------------------------------------------------ blocks

    def follow_blocks(self, name: str) -> None:
        """Read the blocks of the network of this name. The empty name stops that."""
        if name == self._followed or self._follow is None:
            return
        self._followed, self._ledger = name, LedgerView()
        self.workers.cancel_group(self, "blocks")
        self._show_blocks()
        if (network := self._source.network(name)) is not None:
            self._read_blocks(self._follow(network, LedgerQuery(blocks=_RECENT)))

    @work(group="blocks")
    async def _read_blocks(self, following: AsyncGenerator[NodeHeight | LedgerBlock]) -> None:
        with suppress(BevelError):  # some ledgers can only be read by a pod, which the key b starts
            async with aclosing(following) as entries:
                async for entry in entries:
                    is_block = isinstance(self._ledger.apply(entry), LedgerBlock)
                    if (is_block or not self._ledger.blocks) and self.screen.is_current:
                        self._show_blocks()

    def _show_blocks(self) -> None:
        blocks = self.query_one("#blocks", Lines)
        blocks.display = bool(self._ledger.blocks or self._ledger.heights) and self.app.size.width >= 100
        blocks.show(draw_blocks(self._ledger, Canvas(blocks.room, blocks.content_region.height)))


def _choose_columns(rows: list[dict[str, Text]], room: int) -> list[str]:
    """The columns that have a value, and that fit."""
    widths = {
        name: 2 + max(len(name), *(row[name].cell_len for row in rows))
        for name in (rows[0] if rows else ())
        if any(row[name].plain.strip() != "-" for row in rows)
    }
    for name in _DISPENSABLE:
        if sum(widths.values()) > room:
            widths.pop(name, None)
    return list(widths)


def _describe_node(row: NodeRow, canvas: Canvas) -> list[Line]:
    place, (state, words, reason) = row.organization.place, row.condition
    lines = wrap(
        canvas,
        (f"{row.name} of {place.organization}", "bold"),
        f" in {place.cluster}: ",
        (words, style(state)),
        f"; {reason}" if reason and row.cause is None else "",
        hang=0,
    )
    if row.cause is not None and state != "ok":
        return [*lines, *draw_problem(from_finding(row.cause, ""), canvas, evidence=False)]
    figures = (
        f"block {row.height}" if row.height is not None else "",
        plural(row.peers, "peer") if row.peers is not None else "",
    )
    facts = (
        ("ledger", ", ".join(filter(None, figures))),
        ("pod", f"{row.workload.namespace}/{row.pod}" if row.workload and row.pod else ""),
        ("version", row.version),
        ("address", ", ".join(row.addresses)),
    )
    return [*lines, *(canvas.fit((f"{label:<9}", "dim"), text) for label, text in facts if text)]
