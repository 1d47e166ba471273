"""The dashboard's cursor: which network's board is shown, which topic is selected, and when a fault moves it."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.snapshot import Snapshot
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.board_view import BoardView
from bevel_tui.views.board.model import Board, CellAddress
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.dashboard.node_rows import list_node_rows
from bevel_tui.views.dashboard.node_table import sort_nodes
from bevel_tui.views.dashboard.topics import BoardTopic, list_cause_topics, list_topics

#: Seconds after a key or a click in which the cursor does not move by itself
_BUSY_SECONDS = 10.0
#: The lines that a long board leaves for the verdict, the pulse and the keys, before it takes half of the rest
_OTHER_LINES = 6


class BoardCursor:
    """Keeps `view` on the board of the selected network. Call `update` for each snapshot."""

    def __init__(self, source: SnapshotSource, view: BoardView) -> None:
        self._source = source
        self._view = view
        self.boards: dict[str, Board] = {}
        self.topics: list[BoardTopic] = []
        #: The first topic of each cause, with the most harmful one first
        self.causes: list[BoardTopic] = []
        self.network = ""
        #: The topic that was chosen, which holds for as long as the board's cursor stays where it was then
        self._chosen: tuple[tuple[str, ...], CellAddress | None] | None = None
        self._situations = source.situations
        self._has_started = False
        #: The network and code of each fault that has moved the cursor, and whether its repair was enough then
        self._known_faults: set[tuple[str, str, bool]] = set()
        self._busy_until = 0.0

    def update(self, snapshot: Snapshot) -> None:
        """Build the boards and their topics."""
        source = self._source
        situations = self._situations = source.situations
        self.boards = {name: build_board(snapshot, one, keeps_untested=True) for name, one in situations.items()}
        nodes = list_node_rows(snapshot, source.overview, situations)
        chains = source.list_chains()
        self.topics = list_topics(self.boards, nodes, chains, [row.cluster for row in source.overview.clusters])
        self.causes = list_cause_topics(self.topics, chains)
        self.show_network(self.network if self.network in self.boards else next(iter(self.boards), ""))
        if not self._has_started:
            ranked = (topic for node in sort_nodes(nodes) for topic in self.topics if topic.node is node)
            first = next(ranked, None)
            self._has_started = first is not None
            if first is not None:
                self.select(first)

    @property
    def is_outdated(self) -> bool:
        """Whether the topics belong to an earlier snapshot, so that `update` is due."""
        return self._situations is not self._source.situations

    def show_network(self, name: str) -> None:
        """Show a network's board. Without a network, the view is hidden."""
        self.network = name
        board = self.boards.get(name)
        self._view.display = bool(board and board.rows)
        if board is not None:
            self._view.show_board(board, (self._view.app.size.height - _OTHER_LINES) // 2)

    def select(self, topic: BoardTopic) -> None:
        """Move to a topic. One without a cell leaves the board's cursor where it is."""
        self.show_network(topic.network or self.network)
        if topic.address is not None:
            self._view.select(topic.address)
        self._chosen = (topic.key, self._view.selected)

    def select_next(self, topics: Sequence[BoardTopic]) -> None:
        """Move to the topic after the selected one in `topics`, or else to their first."""
        keys = [topic.key for topic in topics]
        selected = self.selected
        index = keys.index(selected.key) + 1 if selected and selected.key in keys else 0
        if topics:
            self.select(topics[index % len(topics)])

    def leave_board(self, by: int) -> None:
        """Continue on the next (1) or previous (-1) network's board, if there is one."""
        names = list(self.boards)
        index = names.index(self.network) + by if names else -1
        if 0 <= index < len(names):
            self.show_network(names[index])
            self._chosen = None
            rows = self.boards[self.network].rows
            if rows and self._view.selected is not None:
                self._view.select(self._view.selected._replace(organization=rows[0 if by > 0 else -1].organization))

    @property
    def siblings(self) -> list[BoardTopic]:
        """The topics of the selected cell."""
        address = self._view.selected
        return [topic for topic in self.topics if address and (topic.network, topic.address) == (self.network, address)]

    @property
    def selected(self) -> BoardTopic | None:
        """The chosen topic, or else the cell's most urgent one. Without a board, it is the first cause."""
        if self._chosen is not None and self._chosen[1] != self._view.selected:
            self._chosen = None
        chosen = (topic for topic in self.topics if self._chosen and topic.key == self._chosen[0])
        candidates = self.siblings or self.listed_causes
        return next(chosen, min(candidates, key=lambda topic: (not topic.holds_cause, not topic.chain), default=None))

    @property
    def listed_causes(self) -> list[BoardTopic]:
        """The causes and warnings of the network whose board is shown."""
        return [topic for topic in self.causes if topic.network == self.network]

    def note_activity(self) -> None:
        """Keep the cursor where it is for a while, because the user is working with it."""
        self._busy_until = self._source.clock() + _BUSY_SECONDS

    def forget_activity(self) -> None:
        """Let the next fault move the cursor at once."""
        self._busy_until = 0.0

    def follow_faults(self) -> None:
        """Move to a new kind of fault, once the user is not busy. One that comes and goes in an incident counts once.

        If one cause's repair is enough to restore the ledger, that cause is selected instead.
        """
        situations = self._source.situations
        ongoing = {name for name, one in situations.items() if one.has_incident}
        self._known_faults = {fault for fault in self._known_faults if fault[0] in ongoing}
        faults: dict[tuple[str, str, bool], BoardTopic] = {}
        for topic in self.causes:
            if topic.network in ongoing and topic.chain and topic.finding and not topic.chain.is_warning:
                faults.setdefault((topic.network, topic.finding.code, topic.restores_ledger), topic)
        new = [topic for fault, topic in faults.items() if fault not in self._known_faults]
        if new and self._source.clock() >= self._busy_until:
            self._known_faults.update(faults)
            self.select(next((topic for topic in faults.values() if topic.restores_ledger), new[0]))
