"""The dashboard's main screen: the verdict, the board, the pulse, the causes, and the selected cell's details.

The screen lays out these widgets and routes each key to the topic that `BoardCursor` has selected.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from typing import ClassVar

from textual import events, on
from textual.app import ComposeResult
from textual.binding import ActiveBinding, Binding, BindingType
from textual.widgets import Input

from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.enumerations import join_names
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.dashboard import jump_targets
from bevel_tui.ui.dashboard.action_dialog import (
    confirm_fixes,
    find_managed_verb,
    list_common_fixes,
    offer_actions,
    offer_ending_run,
)
from bevel_tui.ui.dashboard.base_screen import COPY, INSPECT
from bevel_tui.ui.dashboard.board_cursor import BoardCursor
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.clickable_lines import ClickableLine, ClickableLines
from bevel_tui.ui.dashboard.finding_screen import FindingScreen
from bevel_tui.ui.dashboard.history_screen import HistoryScreen
from bevel_tui.ui.dashboard.log_pane import LogPane
from bevel_tui.ui.dashboard.network_screen import NETWORK_KEYS, PAGE_KEYS, NetworkScreen
from bevel_tui.ui.dashboard.nodes_screen import NodesScreen
from bevel_tui.ui.dashboard.object_and_logs_screen import OBJECTS
from bevel_tui.ui.dashboard.organization_screen import OrganizationScreen
from bevel_tui.ui.dashboard.pulse_panel import PulsePanel
from bevel_tui.ui.dashboard.snapshot_source import Retry, SnapshotSource
from bevel_tui.ui.dashboard.suggested_fix import choose_fix, name_fix
from bevel_tui.ui.dashboard.topic_panel import TopicPanel
from bevel_tui.ui.dashboard.watched_reachability import WatchedReachability
from bevel_tui.ui.deployment.session import Session, get_host
from bevel_tui.ui.network_keys import list_verb_keys
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.board.layout import draw_verdict
from bevel_tui.views.board.model import BLANK, CLIENTS, CLUSTER, DNS, GATEWAY, LINKS
from bevel_tui.views.board.unknown_cells import explain_unknown_cells
from bevel_tui.views.dashboard.repair_outcome import draw_outcome
from bevel_tui.views.dashboard.state_lines import date_verdict, draw_notes, draw_open_work
from bevel_tui.views.dashboard.topics import BoardTopic
from bevel_tui.views.deployment.open_items import draw_open_line
from bevel_tui.views.situation.link_marks import describe_link_age
from bevel_tui.views.snapshots.objects import ScreenSubject
from bevel_tui.views.snapshots.one_network import select_network
from bevel_tui.views.snapshots.overview import OverviewPlace

#: Seconds after a cause has gone by itself in which the repair key is taken to be meant for that cause
_LATE_REPAIR_SECONDS = 10.0
#: Seconds between redraws of what changes without a snapshot: durations, ages and the nodes' usage
_CLOCK_PERIOD = 1.0
_UNKNOWN = "? Unknown: "
_PAGES = {"checks": "Reachability", "nodes": "Nodes", "history": "History"}


class DashboardScreen(NetworkScreen):
    """The dashboard's main screen. Enter opens the selected cell."""

    heading = "Dashboard"
    AUTO_FOCUS = "#board"
    BINDINGS: ClassVar[list[BindingType]] = [
        *(replace(binding, show=binding.id in ("dashboard.act", "dashboard.logs")) for binding in INSPECT),
        *PAGE_KEYS,
        replace(COPY, show=False),
        *NETWORK_KEYS,
        Binding("u", "go_to('checks')", id="dashboard.filter", show=False),
        Binding("space", "next_in_cell", "Next in cell", id="dashboard.next-in-cell", show=False, tooltip="Select the cell's next node or cause"),
    ]  # fmt: skip

    def __init__(
        self, source: SnapshotSource, *, retry: Retry | None = None, tools: CliCallbacks | None = None
    ) -> None:
        super().__init__(source, tools)
        source.navigator = jump_targets
        source.retry = retry
        self._board = BoardView()
        self.cursor = BoardCursor(source, self._board)
        #: The state that determines the footer keys, stored to detect when they need a refresh
        self._footer_state: object = None
        self._moving_chains: set[tuple[str, int]] = set()
        self._late_repair_until = 0.0

    def body(self) -> ComposeResult:
        yield ClickableLines(id="verdicts", can_focus=False)
        yield self._board
        yield PulsePanel(self.source)
        yield TopicPanel(self.source, self._select)
        yield ClickableLines(id="notes", can_focus=False)

    def on_mount(self) -> None:
        self.set_interval(_CLOCK_PERIOD, self._follow_clock)
        self.run_worker(self.source.run(), name="source", group="source")

    def redraw(self) -> None:
        """Draw the latest snapshot, or show the error if the dashboard could not start."""
        if self.source.snapshot is None:
            self._draw_selection()
        super().redraw()
        if self.is_current and any(situation.onset for situation in self.source.situations.values()):
            self._confirm_recoveries()

    def _confirm_recoveries(self) -> None:
        """Query the nodes once when the pulse sees a stopped chain move, instead of waiting for the next round."""
        watch = self.source.watch
        resumed = self.source.list_resumed_chains()
        for network, _ in resumed - self._moving_chains:
            self._draw_selection()
            if watch is not None:
                start_activity(
                    self.app, "Confirming the recovery", partial(watch.probe, network), group=f"recovery {network}"
                )
        self._moving_chains = resumed

    # ------------------------------------------------------------ drawing

    def draw(self, snapshot: Snapshot) -> None:
        had_cause = self.selected_finding() is not None
        had_board = self._board.display
        self.cursor.update(snapshot)
        if had_cause and self.selected_finding() is None:
            self._late_repair_until = self.source.clock() + _LATE_REPAIR_SECONDS
        if self._board.display and not had_board:
            self._board.focus()
        self._follow_clock()

    def _follow_clock(self) -> None:
        if self.is_current and not isinstance(self.focused, Input):
            self.cursor.follow_faults()
        self._draw_selection()

    @on(events.Key)
    @on(events.MouseDown)
    def _note_activity(self) -> None:
        self.cursor.note_activity()

    def on_resize(self) -> None:
        self.cursor.show_network(self.cursor.network)

    @on(BoardView.Selected)
    @on(Lines.Resized)
    @on(events.ScreenSuspend)
    @on(events.ScreenResume)
    def _draw_selection(self) -> None:
        if not self.is_current:  # a log is only followed while it is visible
            for pane in self.query(LogPane):
                pane.follow(None)
        if not self.is_current or not self.query(TopicPanel) or self.cursor.is_outdated:
            return
        topic = self.cursor.selected
        self.name_act_key(name_fix(self.source, topic))
        footer_state = (topic and (topic.key, topic.target), bool(self.cursor.causes), self.source.states)
        if self._footer_state != footer_state:
            self._footer_state = footer_state
            self.refresh_bindings()
        siblings = self.cursor.siblings if topic and topic.address else ()
        self.query_one(TopicPanel).show_topic(topic, siblings, self.cursor.listed_causes)
        self.query_one(PulsePanel).network = self.cursor.network
        self.query_one(PulsePanel).draw()
        canvas = Canvas(self.app.size.width - 2)
        for name, entries in (("#verdicts", self._draw_verdicts(canvas)), ("#notes", self._draw_notes(canvas))):
            box = self.query_one(name, ClickableLines)
            box.styles.height = len(entries)
            box.show_entries(entries)

    def _draw_verdicts(self, canvas: Canvas) -> list[ClickableLine]:
        """Draw a line for each network. A single verdict wraps into the blank line below it, so the board stays put."""
        source = self.source
        verdicts = {}
        for name, board in self.cursor.boards.items():
            menu_key = self.get_key_label("menu") if name == self.cursor.network else ""
            verdicts[name] = date_verdict(board.verdict, source.situations[name], source.now, menu_key=menu_key)
        if len(verdicts) == 1:
            lines = [*draw_verdict(verdicts[self.cursor.network], canvas), *self._draw_repair_outcome(canvas)]
            return [ClickableLine(line) for line in (*lines, ())[: max(2, len(lines))]]
        entries = []
        for name, verdict in verdicts.items():
            cursor = ("> " if name == self.cursor.network else "  ", "cyan")
            first = draw_verdict(verdict, Canvas(canvas.width - 2))[0]
            entries.append(ClickableLine((cursor, *first), partial(self._show_network, name)))
        room = max(2, self.app.size.height // 6)
        top = max(0, list(verdicts).index(self.cursor.network) + 1 - room) if verdicts else 0
        more = f"  and {len(entries) - room} more, with the arrow keys" if len(entries) > room else ""
        outcome = map(ClickableLine, self._draw_repair_outcome(canvas))
        return [*entries[top : top + room], ClickableLine(((more, "dim"),)), *outcome]

    def _draw_repair_outcome(self, canvas: Canvas) -> list[Line]:
        source = self.source
        outcome = source.repair_outcome
        if outcome is None or source.is_repair_running or self._find_own_run() is not None:
            return []
        is_healthy = all(state.name == "running" for state in source.states.values())
        if outcome.state == "ok" and is_healthy and not source.list_chains():
            outcome = outcome._replace(sentence=f"{outcome.sentence} Nothing is left to repair.")
        return [draw_outcome(outcome, canvas)]

    def _find_own_run(self) -> Session | None:
        """Return this terminal's unfinished run while a network is being changed. After a failure, it waits for the user."""
        if not any(situation.is_changing for situation in self.source.situations.values()):
            return None
        return next((run for run in reversed(get_host(self.app).sessions) if run.running), None)

    def _draw_notes(self, canvas: Canvas) -> list[ClickableLine]:
        source = self.source
        lines = []
        if self._find_own_run() is not None:
            key = (f"{self.get_key_label('act')} Show the run", "cyan")
            lines.append(canvas.fit("Your run has not finished, and may be waiting for you.  ", key))
        # An incident has the manual changes in its causes, and the list lags behind a repair.
        elif source.snapshot is not None and source.has_nodes and not (source.has_incident or source.repair_outcome):
            lines += draw_notes(source.snapshot, source.diagnosis, canvas)
        if source.snapshot is not None and (situation := source.situations.get(self.cursor.network)):
            lines += draw_open_work(source.snapshot, situation, source.now, canvas)
        lines += self._draw_doubts(canvas)
        lines += draw_open_line(source.list_open_items(self.cursor.network), list_verb_keys(self), canvas)
        return [ClickableLine(line) for line in lines]

    def _draw_doubts(self, canvas: Canvas) -> list[Line]:
        """Say in one line why the board has question marks, or else how old its link test is."""
        board = self.cursor.boards.get(self.cursor.network)
        if board is None or self.source.snapshot is None or not board.rows:
            return []
        own, _ = select_network(self.source.snapshot, self.source.diagnosis, board.network)
        columns = tuple(column for column in board.columns if column.title != LINKS)
        if reasons := explain_unknown_cells(replace(board, columns=columns), own):
            named = "; ".join(f"{join_names(subjects)} ({reason})" for reason, subjects in reasons.items())
            has_room = len(_UNKNOWN + named) <= canvas.width
            return [canvas.fit((_UNKNOWN + (named if has_room else "; ".join(reasons)), "dim"))]
        age = describe_link_age(own, own.networks[0])
        if all(row.cells.get(LINKS, BLANK).state != "unknown" for row in board.rows):
            text = f"The links were tested {age}." if age and not self.source.has_incident else ""
        elif age:
            text = f"? The test {age} has left some links unproven."
        else:
            text = "? The links have not been tested from inside the clusters."
        test_key = self.get_key_label("test_paths")
        hint = ((f"  {test_key}", "cyan"), (" Test links", "dim")) if test_key else ()
        return [canvas.fit((text, "dim"), *hint)] if text else []

    # ------------------------------------------------------------ moving

    def _select(self, topic: BoardTopic) -> None:
        self.cursor.select(topic)
        if self._board.display:  # a click on a listed cause must not take the arrow keys from the board
            self._board.focus()
        self._draw_selection()

    def _show_network(self, name: str) -> None:
        self.cursor.show_network(name)
        self._draw_selection()

    def on_board_view_edge_reached(self, event: BoardView.EdgeReached) -> None:
        self.cursor.leave_board(event.by)
        self._draw_selection()

    def action_next_in_cell(self) -> None:
        self.cursor.select_next(self.cursor.siblings)
        self._draw_selection()

    def action_go_to(self, name: str) -> None:
        """Select the next of the ``causes`` or ``clusters``, or open a page of `_PAGES`."""
        if name == "checks":
            if not isinstance(self.app.screen, WatchedReachability):
                self.app.push_screen(WatchedReachability(self, self._tools))
        elif name in _PAGES:
            self.app.push_screen(NodesScreen(self.source) if name == "nodes" else HistoryScreen(self.source))
        elif name == "causes" and not self.cursor.causes:
            self.notify("There are no causes or warnings.")
        else:
            clusters = [topic for topic in self.cursor.topics if topic.column == CLUSTER]
            self.cursor.select_next(self.cursor.causes if name == "causes" else clusters)
            self._draw_selection()

    def follow_findings(self) -> None:
        """Let the next fault move the cursor at once, even if the user has just pressed a key."""
        self.cursor.forget_activity()

    # ------------------------------------------------------------ the selection

    def selected_finding(self) -> Finding | None:
        topic = self.cursor.selected
        return topic.finding if topic else None

    def selected_subject(self) -> ScreenSubject | None:
        topic = self.cursor.selected
        return topic.subject if topic else None

    def get_selected_network_name(self) -> str:
        return self.cursor.network

    def _find_place(self) -> OverviewPlace | None:
        """Return the selected organization, or the shared parts of the selected cluster or gateway."""
        topic = self.cursor.selected
        if topic is None:
            return None
        own = topic.address.organization if topic.address else None
        names = (None, own) if topic.column in (CLUSTER, GATEWAY) else (own,)
        rows = (self.source.find_organization(topic.network, topic.cluster, name) for name in names)
        return next((row.place for row in rows if row), None)

    def where(self) -> tuple[str, str | None] | None:
        place = self._find_place()
        topic = self.cursor.selected
        if place is not None:
            return place.cluster, next(iter(place.namespaces), None)
        return (topic.cluster, None) if topic and topic.cluster else super().where()

    @on(BoardView.Opened)
    def action_open(self) -> None:
        """Open what is behind the selected topic: a cause's evidence, a node's workload, the checks or the releases."""
        topic = self.cursor.selected
        place = self._find_place()
        if topic is None:
            return
        if topic.finding is not None and topic.holds_cause:
            self.app.push_screen(FindingScreen(self.source, topic.finding))
        elif topic.subject is not None:
            self.action_inspect("events")
        elif topic.column in (DNS, LINKS):
            self.action_go_to("checks")
        elif topic.column == CLIENTS and self.check_action("connect", ()):
            self.action_connect()
        elif place is not None:
            self.app.push_screen(OrganizationScreen(self.source, place))

    @property
    def active_bindings(self) -> dict[str, ActiveBinding]:
        """The keys for the footer and the help. Without any causes, only the help lists their key."""
        bindings = super().active_bindings
        for key, active in bindings.items():
            if active.binding.id == "dashboard.findings" and not self.cursor.causes:
                bindings[key] = active._replace(binding=replace(active.binding, show=False))
        return bindings

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable the keys that apply to the selected topic."""
        if action not in ("act", "inspect", "copy"):
            return super().check_action(action, parameters)
        if not self.is_mounted:
            return False
        if action == "inspect":
            subject = self.selected_subject()
            return subject is not None and subject.kind in OBJECTS
        topic = self.cursor.selected
        if action == "act" and (topic is None or topic.target is None or self._find_own_run() is not None):
            return self._find_own_run() is not None or self.check_action("menu", ())
        return topic is not None and topic.target is not None and super().check_action(action, parameters)

    def action_act(self) -> None:
        """Choose an action for the selected cause or node. For any other cell, show the network's actions."""
        topic = self.cursor.selected
        target = topic.target if topic else None
        group = topic.chain.roots if topic and topic.chain else ()
        fixes = list_common_fixes(self.source, group) if group and not find_managed_verb(group[0]) else []
        run = self._find_own_run()
        if run is not None and run.view.held:
            offer_ending_run(self, run)
        elif run is not None:
            get_host(self.app).show_run(run)
        elif not group and self.source.clock() < self._late_repair_until:
            self._late_repair_until = 0.0
            self.notify("That problem has just gone. Press the key again for other actions.")
        elif isinstance(target, Finding) and self.source.is_repair_running:
            self.notify("Wait until the repair or run that is under way has finished.")
        elif len(fixes) > 1:
            confirm_fixes(self, self.source, fixes, group)
        elif target is not None and (isinstance(target, Finding) or self.source.actions(target)):
            offer_actions(self, self.source, target)
        elif self.check_action("menu", ()):
            self.action_menu()
        else:
            self.notify("No actions are available for this cell.")

    def action_copy(self) -> None:
        """Copy the selected node's names and addresses, or the command that fixes the selected cause."""
        topic = self.cursor.selected
        texts = []
        if topic and topic.chain and topic.finding:
            command = choose_fix(self.source, topic, topic.chain).command
            texts = [command] if command not in ("", topic.finding.command) else []
        elif topic and topic.node:
            texts = [*topic.node.addresses, topic.node.pod or topic.node.name]
        if texts:
            self.app.push_screen(CopyDialog(*((text, text) for text in texts)))
        else:
            super().action_copy()

    def places(self) -> Iterable[PaletteCommand]:
        """Yield "Go to" entries for the pages, the networks, clusters and nodes, and then for findings and objects."""
        for page, title in _PAGES.items():
            yield PaletteCommand(
                title, "page changes" if page == "history" else "page", partial(self.action_go_to, page)
            )
        for action, title in {"ledger": "Ledger", "connect": "Connection data", "adopt": "Adopt a network"}.items():
            if self.check_action(action, ()):
                yield PaletteCommand(title, "page", getattr(self, f"action_{action}"))
        for name in self.cursor.boards:
            yield PaletteCommand(clean(f"Network {name}"), "board", partial(self._show_network, name))
        named = (topic for topic in self.cursor.topics if topic.node or topic.column == CLUSTER)
        for topic in {(topic.network, topic.title): topic for topic in named}.values():
            yield PaletteCommand(clean(topic.title), clean(f"board {topic.network}"), partial(self._select, topic))
        yield from super().places()
