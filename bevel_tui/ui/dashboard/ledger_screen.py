"""A live view of a network's ledger, with node heights, activity, and the latest blocks and transactions."""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import Awaitable, Callable
from contextlib import ExitStack, aclosing
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import DataTable, Sparkline, Static

from bevel_tui.api import contracts
from bevel_tui.api.ledger import follow_ledger, open_ledger_entry
from bevel_tui.explorer import explorer_rows
from bevel_tui.explorer.explorer_rows import (
    LedgerView,
    describe_height,
    describe_row,
    list_details,
    summarize_transaction,
)
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction
from bevel_tui.text.display.state_labels import Line, clean, strip_styles
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.shell import quoted
from bevel_tui.ui.activity import activity, show_activity
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.base_screen import RowTable
from bevel_tui.ui.dashboard.transaction_panel import TransactionPanel
from bevel_tui.ui.deployment.session import get_host
from bevel_tui.ui.filter_line import FilterLine
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import DialogQuestion, QuestionDialog, notify_errors, require, show_dialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.ui.widgets.table import Row, Table, plain_cell, state_cell

#: The number of blocks to load initially, and the maximum number of rows to list
_INITIAL_BLOCKS = 100
_MAX_ROWS = 500
#: The time span of the plots, in minutes
_PLOT_MINUTES = 30
#: Seconds between redraws, and seconds to wait before retrying after the ledger could not be read
_REDRAW_EVERY = 0.5
_RETRY_AFTER = 10.0
#: After a slow redraw, the pause is this multiple of its duration, up to a limit in seconds
_PAUSE_FACTOR = 20
_MAX_PAUSE = 5.0


class LedgerScreen(BaseScreen):
    """Shows live updates from a ledger. Enter opens the selected block or transaction."""

    heading = "Ledger"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("i", "send", "Send", id="ledger.send", tooltip="Send a transaction and watch it reach each cluster"),
        Binding("y", "copy", "Copy", id="ledger.copy", tooltip="Copy the hash or the content of the selected entry"),
        Binding("slash", "open_filter", "Filter", id="filter", tooltip="Filter the list"),
        Binding(
            "F",
            "find",
            "Find",
            id="ledger.find",
            tooltip="Open any block or transaction by its number or hash",
        ),
        Binding("z", "fold", "Empty blocks", id="ledger.fold", tooltip="Expand or collapse empty blocks"),
    ]

    def __init__(
        self,
        network: Network,
        *,
        kubeconfig: str | None = None,
        channel: str = "",
        organization: str = "",
        simulated: bool = False,
        find_simulated: Callable[[], Awaitable[bool]] | None = None,
        pods: bool = True,
        preset_option: str = "",
        is_sending: bool = False,
    ) -> None:
        """Create the ledger screen for a network.

        If the caller does not know yet whether the clusters are `simulated`, it can pass `find_simulated` to query
        them. `pods` allows the screen to send transactions and to start pods, which some ledgers require.
        `preset_option` identifies the network in the commands that are displayed. With `is_sending`, the screen prompts
        for a transaction as soon as it opens.
        """
        super().__init__()
        self._network = network
        self._simulated = simulated
        self._find_simulated = find_simulated
        self._query = LedgerQuery(blocks=_INITIAL_BLOCKS, channel=channel)
        self._organization = organization
        self._view = LedgerView(organization)
        self._entries: dict[str, LedgerBlock | LedgerTransaction] = {}
        self._needs_redraw = True
        self._collapses_empty_blocks = True
        self._problem = ""
        self._kubeconfig = kubeconfig
        self._pods = pods
        self._is_sending = is_sending
        options = f" {preset_option}" if preset_option else ""
        if kubeconfig and "--kubeconfig" not in options:
            options += f" --kubeconfig {quoted(kubeconfig)}"
        self._sent = TransactionPanel(network, kubeconfig, channel, options)

    def body(self) -> ComposeResult:
        yield Static("Reading the ledger...", id="ledger-state")
        with Horizontal(id="ledger-activity"):
            yield Static("blocks/min ")
            yield Sparkline(id="blocks-plot", summary_function=max)
            yield Static("  transactions/min ")
            yield Sparkline(id="transactions-plot", summary_function=max)
        yield self._sent
        yield Table("Node", "Cluster", "State", "Block", id="ledger-nodes", title="Nodes")
        yield RowTable("Time", "Block", "From", "Content", id="ledger-blocks", title="Blocks")

    def on_mount(self) -> None:
        self.header.network, self.header.simulated = self._network.name, self._simulated
        blocks = self.query_one("#ledger-blocks", Table)
        blocks.refill = lambda: blocks.fill(self._list_entries())  # filtering also searches collapsed blocks
        self.set_focus(blocks)
        self.set_timer(_REDRAW_EVERY, self._keep_drawing)
        self.run_worker(self._read(), name="ledger", group="ledger")
        if self._find_simulated is not None:
            self.run_worker(self._mark_simulated(self._find_simulated), name="simulated", group="simulated")
        if self._is_sending:
            self.action_send()

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Hide the Send key if transactions cannot be sent, and enable Back while the transaction panel is open."""
        if action == "back" and self._sent.display:
            return True
        if action == "send":
            return self._pods and contracts.has_contracts(self._network)
        return super().check_action(action, parameters)

    def action_back(self) -> None:
        """Close the transaction panel if it is open, and otherwise go back."""
        if self._sent.display and not self.query(FilterLine):
            self._sent.display = False
        else:
            super().action_back()

    def action_send(self) -> None:
        self._sent.ask_for_call()

    async def _mark_simulated(self, find_simulated: Callable[[], Awaitable[bool]]) -> None:
        self._simulated = self.header.simulated = await find_simulated()

    async def _read(self) -> None:
        """Follow the ledger and apply its updates to the view, retrying after a delay if it cannot be read."""
        while True:
            waiting = ExitStack()
            waiting.enter_context(show_activity(self.app, "Reading the ledger"))
            try:
                entries = follow_ledger(self._network, self._query, kubeconfig=self._kubeconfig, pods=self._pods)
                async with aclosing(entries):
                    async for entry in entries:
                        waiting.close()
                        self._problem = ""
                        self._view.apply(entry)
                        self._needs_redraw = True
                return
            except BevelError as error:
                self._problem = f"{error.message} {error.remedy}"
            finally:
                waiting.close()
            await asyncio.sleep(_RETRY_AFTER)
            self._view = LedgerView(self._organization)

    def _keep_drawing(self) -> None:
        """Draw, and pause longer after a slow redraw, so that a long list does not hold up reading the ledger."""
        started_at = time.perf_counter()
        self._draw()
        pause = min(_PAUSE_FACTOR * (time.perf_counter() - started_at), _MAX_PAUSE)
        self.set_timer(max(_REDRAW_EVERY, pause), self._keep_drawing)

    def _draw(self) -> None:
        now = get_host(self.app).clock()
        state = self._problem or ("Reading the ledger..." if not self._view.heights else self._view.describe_state(now))
        self.query_one("#ledger-state", Static).update(Content("\n".join(map(clean, (state, *self._list_causes())))))
        self._sent.draw(self._view.heights.values())
        # On a small terminal, the transaction panel replaces the node table.
        self.query_one("#ledger-nodes").display = not (self._sent.display and self.has_class("-low"))
        if not self._needs_redraw or not self.is_current:
            return
        self._needs_redraw = False
        activity = self._view.measure_activity(now, _PLOT_MINUTES)
        self.query_one("#blocks-plot", Sparkline).data = [float(minute.blocks) for minute in activity]
        self.query_one("#transactions-plot", Sparkline).data = [float(minute.transactions) for minute in activity]
        self.query_one("#ledger-nodes", Table).fill(self._list_nodes())
        self.query_one("#ledger-blocks", Table).fill(self._list_entries())

    def _list_causes(self) -> list[str]:
        """Return the full text of the first node problem, if any, because a table row only fits a few words."""
        return [f"{height.node}: {height.problem}" for height in self._view.heights.values() if height.problem][:1]

    def _list_nodes(self) -> list[Row]:
        """Return the node rows, with unresponsive nodes first, then nodes that are behind, then by cluster."""
        rows = []
        order = {cluster.name: number for number, cluster in enumerate(self._network.clusters)}
        heights = sorted(self._view.heights.items(), key=lambda item: order.get(item[1].cluster, len(order)))
        for key, height in sorted(heights, key=lambda item: (not item[1].problem, not self._view.is_behind(item[1]))):
            state, words = describe_height(height, self._view.count_missing(height))
            channel = f" ({height.channel})" if height.channel else ""
            cells = (f"{height.organization}/{height.node}{channel}", height.cluster)
            rows.append(("/".join(key), (*map(plain_cell, cells), state_cell(state), plain_cell(words))))
        return rows

    def _list_entries(self) -> list[Row]:
        """Return a row for each block, followed by rows for its transactions."""
        self._entries = {}
        rows: list[Row] = []
        newest_first = list(reversed(self._view.blocks))
        is_folded = self._collapses_empty_blocks and not self.query_one("#ledger-blocks", Table).pattern
        for blocks in explorer_rows.fold_blocks(newest_first) if is_folded else [[block] for block in newest_first]:
            if len(rows) >= _MAX_ROWS:
                break
            block = blocks[0]
            key = f"{block.channel}:{blocks[-1].number}"  # keeps the key of a collapsed row stable as it grows
            self._entries[key] = block
            kind = "" if block.transactions else "dim"
            rows.append((key, tuple(plain_cell(text, kind) for text in describe_row(blocks))))
            for transaction in block.transactions:
                self._entries[f"{key}/{transaction.id}"] = transaction
                words = ("", _shorten(transaction.id), _shorten(transaction.sender))
                content = plain_cell(summarize_transaction(transaction), "" if transaction.valid else "yellow")
                rows.append((f"{key}/{transaction.id}", (*map(plain_cell, words), content)))
        return rows

    def on_data_table_row_selected(self, event: DataTable.RowSelected) -> None:
        entry = self._entries.get(event.row_key.value or "")
        if event.data_table.id == "ledger-blocks" and entry is not None:
            self.app.push_screen(EntryScreen(entry, self._network.name, simulated=self._simulated))

    def action_fold(self) -> None:
        self._collapses_empty_blocks = not self._collapses_empty_blocks
        self._needs_redraw = True
        self._draw()

    def action_find(self) -> None:
        """Prompt for a block number or a hash, using the filter text as the default."""
        question = DialogQuestion("Block number, or hash of a block or transaction", self.query_one(RowTable).pattern)
        text = "Older entries that are not listed are fetched from the nodes."
        dialog = QuestionDialog(
            "Find", text, [question], verb="Find", find_input_error=require("Enter a number or a hash.")
        )
        show_dialog(self.app, dialog, lambda answers: self._open_entry(answers[0]))

    def on_filter_line_unmatched(self, event: FilterLine.Unmatched) -> None:
        """Query the nodes if the filter is a hash or block number that is not in the list."""
        if re.fullmatch(r"(0x)?[0-9a-fA-F]{64}|[0-9]+", event.pattern):
            self._open_entry(event.pattern)

    @activity("Searching the ledger", restarts=True)
    async def _open_entry(self, name: str) -> None:
        entry = self._view.find_entry(name)
        if entry is None and not self._pods:
            text = "With --readonly, you can only open listed entries, because a search may start a pod."
            self.notify(text, severity="warning")
            return
        with notify_errors(self.app):
            channel = self._query.channel
            kubeconfig = self._kubeconfig
            entry = entry or await open_ledger_entry(self._network, name, channel=channel, kubeconfig=kubeconfig)
            if entry is None:
                self.notify(clean(f"The ledger has no block or transaction {name}."), severity="warning")
            elif self.is_current:
                self.app.push_screen(EntryScreen(entry, self._network.name, simulated=self._simulated))

    def action_copy(self) -> None:
        entry = self._entries.get(self.query_one(RowTable).selected_key or "")
        texts = [] if entry is None else _list_copy_options(entry)
        texts += [("Command", self._sent.command)] if self._sent.command else []
        if texts:
            self.app.push_screen(CopyDialog(*texts))


class EntryScreen(TextScreen):
    """Shows all fields of a block or transaction."""

    heading = "Ledger"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("y", "copy", "Copy", id="ledger.copy", tooltip="Copy the hash or the content"),
    ]

    def __init__(self, entry: LedgerBlock | LedgerTransaction, network: str, *, simulated: bool) -> None:
        title = f"Block {entry.number}" if isinstance(entry, LedgerBlock) else "Transaction"
        super().__init__(Lines(id="ledger-entry", title=title), network, simulated=simulated)
        self._entry = entry

    def draw(self, canvas: Canvas) -> list[Line]:
        lines: list[Line] = []
        for label, value in list_details(self._entry):
            if len(label[0]) + len(value[0]) <= canvas.width:
                lines.append((label, value))
            else:  # put a hash on its own line so that it is not split
                lines += [(label,)] if label[0].strip() else []
                lines += wrap(canvas, "  ", value)
        return lines

    def action_copy(self) -> None:
        self.app.push_screen(CopyDialog(*_list_copy_options(self._entry)))


def _list_copy_options(entry: LedgerBlock | LedgerTransaction) -> list[tuple[str, str]]:
    name = entry.hash or str(entry.number) if isinstance(entry, LedgerBlock) else entry.id
    content = "\n".join(strip_styles(line) for line in list_details(entry))
    return [("Hash" if name.startswith("0x") else "Id", name), ("Content", content)]


def _shorten(name: str) -> str:
    """Abbreviate a long hash to its first and last characters."""
    return name if len(name) <= 24 else f"{name[:8]}…{name[-4:]}"
