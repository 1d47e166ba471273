"""The dashboard's Incident tab: the quorums, the chain from each cause to the outage, the fix and the evidence.

Several causes get one line each, above the selected one's chain and fix. On a wide terminal, the evidence and the log
of the selected link stand on the right. While the ledger is healthy, the tab lists its warnings.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import ClassVar, NamedTuple

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.geometry import Region
from textual.message import Message

from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, draw_sign, strip_styles
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.display.time_formats import format_moment
from bevel_tui.ui.dashboard.base_screen import OPEN
from bevel_tui.ui.dashboard.log_pane import FollowedLog, LogPane
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.dashboard.suggested_fix import get_key, suggest_key
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.dashboard.incident_lines import (
    draw_cause_rows,
    draw_evidence,
    draw_fix,
    draw_last_incident,
    draw_link,
    draw_meters,
    draw_newest_differences,
    draw_rule,
)
from bevel_tui.views.dashboard.node_rows import find_main_container
from bevel_tui.views.findings.problems import draw_problem, from_error
from bevel_tui.views.situation.model import CausalChain, ChainLink, Situation
from bevel_tui.views.snapshots.objects import ScreenSubject, find_pods

_MIN_WIDTH_FOR_SIDE = 120
#: From the most to the least spacious layout: a line for each meter, blank lines, and the lines for a cause
_LAYOUTS = ((True, True, 4), (False, True, 3), (False, False, 2), (False, False, 1))


class IncidentRow(NamedTuple):
    """A selectable link. `situation` is None if the clusters have no network."""

    situation: Situation | None
    chain: CausalChain
    link: ChainLink

    @property
    def key(self) -> tuple[str, str, str]:
        """Identifies the row across snapshots."""
        return self.situation.network if self.situation else "", self.chain.key, self.link.key

    @property
    def subject(self) -> ScreenSubject | None:
        """The object whose log and events explain the link. For a finding about the ledger, that is the node at fault."""
        subject = self.link.subject
        if self.situation is None or subject is None or subject.kind != "Ledger":
            return subject
        return next((node.workload for node in self.situation.nodes if node.cause in self.chain.roots), subject)


class IncidentStory(Lines):
    """The left part of the tab, which turns keys and clicks into messages."""

    help_text = (
        "Read from the cause down to its effect on the ledger. Select a line to see its evidence, or press Enter for "
        "details. With several causes, Up and Down select a cause, and Right and Left its effects."
        "\n\nbevel-tui only runs repairs of this network's own objects, and asks first. You can copy any other command."
    )
    BINDINGS: ClassVar[list[BindingType]] = [
        OPEN,
        Binding("up,k", "move(-1)", "Up", show=False, id="tree.up"),
        Binding("down,j", "move(1)", "Down", show=False, id="tree.down"),
        Binding("right", "follow(1)", "Effects", show=False, id="tree.open"),
        Binding("left,h", "follow(-1)", "Cause", show=False, id="tree.close"),
    ]

    @dataclass
    class CursorMoved(Message):
        """Posted when the user moves the cursor by a number of rows, or of links in the selected chain."""

        by: int
        is_within_chain: bool = False

    @dataclass
    class LineClicked(Message):
        """Posted when the user clicks a line."""

        number: int

    class LinkOpened(Message):
        """Posted when the user opens the selected link."""

    def action_move(self, by: int) -> None:
        self.post_message(self.CursorMoved(by))

    def action_follow(self, by: int) -> None:
        self.post_message(self.CursorMoved(by, is_within_chain=True))

    def action_select_cursor(self) -> None:
        self.post_message(self.LinkOpened())

    def on_click(self, event: events.Click) -> None:
        offset = event.get_content_offset(self)
        if offset is not None:
            self.post_message(self.LineClicked(offset.y + self.scroll_offset.y))


class IncidentTab(Horizontal):
    """Shows the chains of all networks. The cursor stays on the first cause until the user moves it."""

    DEFAULT_CSS = """
    IncidentTab Lines { background: $background; padding: 0 0 0 1; }
    IncidentTab #story { width: 4fr; height: 1fr; padding: 0; }
    IncidentTab #side { width: 3fr; display: none; border-left: solid $border-blurred; }
    IncidentTab #incident-log { height: 1fr; overflow-y: hidden; }
    """

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="findings")
        self._source = source
        self._rows: list[IncidentRow] = []
        self._chosen: tuple[str, str, str] | None = None
        self._rows_by_line: dict[int, IncidentRow] = {}

    def compose(self) -> ComposeResult:
        yield IncidentStory(id="story")
        with Vertical(id="side"):
            yield Lines(id="evidence", can_focus=False)
            yield LogPane(self._source, id="incident-log")

    @property
    def selected(self) -> IncidentRow | None:
        """The row under the cursor."""
        return next((row for row in self._rows if row.key == self._chosen), next(iter(self._rows), None))

    @on(Lines.Resized)
    @on(events.DescendantFocus)  # the keys of the fix are only active in this tab
    def draw(self) -> None:
        """Show the latest situations, or the error that prevented the dashboard from starting."""
        chains = self._source.list_chains()
        self._rows = [IncidentRow(situation, chain, link) for situation, chain in chains for link in chain.links]
        self._rows_by_line = {}
        row = self.selected
        story = self.query_one(IncidentStory)
        canvas = Canvas(max(20, story.room - 2))
        is_wide = self.query_one("#side").display = row is not None and self.app.size.width >= _MIN_WIDTH_FOR_SIDE
        self.follow_log()
        if row is None:
            lines = self._draw_without_findings(canvas)
            lines += self._draw_recent_changes(Canvas(canvas.width, story.size.height - len(lines)))
            story.show(_indent(lines))
            return
        lines = self._draw_story(row, canvas, story.size.height)
        sentence_lines = self._list_lines(row)[1 if row in self._list_causes() else 0 :]
        is_cut = any(strip_styles(lines[number]).endswith(canvas.ellipsis) for number in sentence_lines)
        if is_wide:
            self._draw_side(row, is_cut=is_cut)
            lines += _indent(self._draw_recent_changes(Canvas(canvas.width, story.size.height - len(lines))))
        elif row.link.role != "cause" or not row.chain.roots:  # Enter shows the evidence for a cause
            evidence = _indent([(), *draw_evidence(row.chain, row.link, canvas, is_cut=is_cut)])
            if row.link.role != "cause" or len(lines) + len(evidence) <= story.size.height:
                lines += evidence
        story.show(lines)

    def select_first_cause(self) -> None:
        """Forget where the user moved the cursor, so that a new incident is not folded behind an old selection."""
        self._chosen = None
        self.query_one(IncidentStory).scroll_home(animate=False)

    def _list_lines(self, row: IncidentRow) -> list[int]:
        return [number for number, other in self._rows_by_line.items() if other.key == row.key]

    def _draw_story(self, selected: IncidentRow, canvas: Canvas, height: int) -> list[Line]:
        """Draw the most spacious layout in which the selected chain and its fix are visible without scrolling."""
        # A link's evidence has priority once the user has moved on from the cause.
        is_fix_shown = selected.link.role == "cause" or self.query_one("#side").display
        # The differences come last, so that they never push the fix off a small screen.
        differences = draw_newest_differences(selected.chain.fix, 3 if self.app.size.height >= 30 else 1, canvas)
        fix = _indent([*self._draw_fix(selected.chain, canvas), *differences])
        listed = self._list_causes()
        lines: list[Line] = []
        for is_roomy, has_gaps, cause_lines in _LAYOUTS[0 if self.app.size.height >= 30 else 1 :]:
            gap: list[Line] = [()] if has_gaps else []
            lines = _indent(self._draw_meters(selected.situation, canvas, is_roomy=is_roomy))
            lines += gap if lines and not listed else []  # the list must not move with the cursor
            self._rows_by_line = {}
            if listed:
                self._add_cause_rows(lines, selected, canvas)
            for row in self._rows:
                is_unfolded = row.chain is selected.chain
                if is_unfolded or (row.link.role == "cause" and row not in listed):
                    most = cause_lines if is_unfolded and row.link.role == "cause" else max(1, cause_lines - 1)
                    is_folded_warning = row.chain.is_warning and not is_unfolded
                    self._add_row(lines, row, Canvas(canvas.width, 1 if is_folded_warning else most))
                if is_unfolded and is_fix_shown and row.link is row.chain.links[-1]:
                    lines += [*gap, *fix, *(gap if row is not self._rows[-1] else ())]
            if len(lines) + (0 if is_fix_shown else len(gap) + len(fix)) <= height:
                return lines
        # The fix needs the room more than the meters, which the headline summarizes.
        skipped = len(self._draw_meters(selected.situation, canvas, is_roomy=False))
        self._rows_by_line = {number - skipped: row for number, row in self._rows_by_line.items()}
        return lines[skipped:]

    def _add_cause_rows(self, lines: list[Line], selected: IncidentRow, canvas: Canvas) -> None:
        """Add whether one repair is enough, and a line for each cause."""
        causes = self._list_causes()
        if selected.situation and selected.situation.explanation.outlook:
            lines += _indent(wrap(canvas, selected.situation.explanation.outlook, hang=0))
        drawn = draw_cause_rows([(row.situation, row.chain) for row in causes], canvas)
        for row, line in zip(causes, drawn, strict=True):
            self._rows_by_line[len(lines)] = row
            cursor = "▌ " if row is selected else "> " if row.chain is selected.chain else "  "
            lines.append(((cursor, "cyan"), *line))
        lines += _indent([(("─" * canvas.width, "dim"),)])

    def _list_causes(self) -> list[IncidentRow]:
        """Return the rows that are listed above the selected chain. A single cause needs no list."""
        causes = [row for row in self._rows if row.link.role == "cause" and not row.chain.is_warning]
        return causes if len(causes) > 1 else []

    def _add_row(self, lines: list[Line], row: IncidentRow, canvas: Canvas) -> None:
        listed = self._list_causes()
        has_times = any(other.link.time for other in self._rows)
        now = row.situation.taken if row.situation and has_times and not listed else None
        link = row.link
        if link.role == "cause" and row.situation and len(self._source.situations) > 1:
            link = replace(link, sentence=f"{row.situation.network}: {link.sentence}")
        cursor = ("▌ " if row is self.selected and row not in listed else "  ", "cyan")
        is_unfolded = self.selected is not None and row.chain is self.selected.chain
        for line in draw_link(link, row.chain.links.index(row.link), now, canvas, shows_change=is_unfolded):
            self._rows_by_line[len(lines)] = row
            lines.append((cursor, *line))

    def _draw_meters(self, situation: Situation | None, canvas: Canvas, *, is_roomy: bool) -> list[Line]:
        if situation is None or not (situation.state.is_about_ledger or situation.onset):
            return []
        lines = draw_meters(situation, canvas, is_roomy=is_roomy)
        return [canvas.fit((situation.network, "bold")), *lines] if len(self._source.situations) > 1 else lines

    def _draw_fix(self, chain: CausalChain, canvas: Canvas) -> list[Line]:
        fix, keys = suggest_key(self, self._source, chain.roots, chain.fix)
        if self.app.size.height < 30 and fix.effect == "reads" and len(fix.remedy.splitlines()) > 1:
            fix = replace(fix, command="")  # the remedy's own steps need the room
        return draw_fix(fix, keys, get_key(self, "copy"), canvas)

    def _draw_side(self, row: IncidentRow, *, is_cut: bool) -> None:
        evidence = self.query_one("#evidence", Lines)
        lines = draw_evidence(row.chain, row.link, Canvas(evidence.room), is_cut=is_cut)
        has_log = self.query_one(LogPane).display
        evidence.styles.height = min(len(lines) + 1, max(4, self.size.height // 2)) if has_log else "1fr"
        evidence.show(lines, row.key)

    def _draw_recent_changes(self, canvas: Canvas) -> list[Line]:
        """Draw as many of the latest changes as fit on the canvas."""
        lines = []
        for entry in self._source.list_history()[: max(0, canvas.height - 2)]:
            time = (f"{format_moment(entry.time, self._source.now):<10}", "dim")
            lines.append(canvas.fit(time, draw_sign(entry.state), (entry.text, "dim")))
        return [(), draw_rule("Recent changes", canvas), *lines] if lines else []

    def follow_log(self) -> None:
        """Follow the selected link's log while it is visible."""
        row = self.selected
        snapshot = self._source.snapshot
        log = _find_log(snapshot, row) if snapshot and row and self.query_one("#side").display else None
        pane = self.query_one(LogPane)
        pane.display = log is not None
        pane.follow(log if self.display and self.screen.is_current else None)

    def _draw_without_findings(self, canvas: Canvas) -> list[Line]:
        source = self._source
        if source.snapshot is None and source.problem is not None:
            return [(), *draw_problem(from_error(source.problem), canvas)]
        lines: list[Line] = [()]
        for paragraph in _explain_no_findings(source, get_key(self, "menu")):
            lines += [*wrap(canvas, paragraph, hang=0), ()]
        for situation in source.situations.values():
            lines += [()] if lines[-1] else []
            lines += self._draw_meters(situation, canvas, is_roomy=True)
            lines += draw_last_incident(situation, canvas)
        return lines

    def on_incident_story_cursor_moved(self, event: IncidentStory.CursorMoved) -> None:
        row = self.selected
        rows = self._rows
        if row is not None and event.is_within_chain:
            rows = [other for other in rows if other.chain is row.chain]
        elif row in self._list_causes():
            rows = [other for other in rows if other.link.role == "cause"]
        index = rows.index(row) + event.by if row else -1
        if 0 <= index < len(rows):
            self._select(rows[index])
        elif not event.is_within_chain:
            self.query_one(IncidentStory).scroll_relative(y=event.by, animate=False)

    def on_incident_story_line_clicked(self, event: IncidentStory.LineClicked) -> None:
        row = self._rows_by_line.get(event.number)
        if row is not None and row is self.selected:
            self.query_one(IncidentStory).action_select_cursor()
        elif row is not None:
            self._select(row)

    def _select(self, row: IncidentRow) -> None:
        self._chosen = row.key
        self.draw()
        story = self.query_one(IncidentStory)
        top = min(self._list_lines(row), default=0)
        story.scroll_to_region(Region(0, max(0, top - 4), 1, story.size.height * 2 // 3), animate=False)
        self.screen.refresh_bindings()


def _indent(lines: Sequence[Line]) -> list[Line]:
    return [(("  ", ""), *line) for line in lines]


def _find_log(snapshot: Snapshot, row: IncidentRow) -> FollowedLog | None:
    """Return the log of the failing container behind a row, or else of its main one. A pending pod has none."""
    subject = row.subject
    pods = find_pods(snapshot, subject) if subject else []
    if subject is None or not pods:
        return None
    pod = pods[0]
    started = [status for status in pod.all_statuses if status.restarts or not status.waiting]
    if not started:
        return None
    node = next((one for one in (row.situation.nodes if row.situation else ()) if pod in one.pods), None)
    platform = next((one.platform for one in snapshot.networks if one.name == row.key[0]), "")
    main = find_main_container(pod, platform, node.role if node else "").name
    status = max(started, key=lambda one: (not one.flag("ready"), one.name == main))
    title = node.name if node else pod.name
    return FollowedLog(
        title, subject.cluster, pod.namespace or "", pod.name, status.name, (pod.created_at, status.restarts)
    )


def _explain_no_findings(source: SnapshotSource, menu_key: str) -> list[str]:
    states = source.states.values()
    if source.snapshot is None:
        return ["Reading the clusters..."]
    if not states:
        return [
            "bevel-tui has not deployed a network to these clusters. To deploy one, run: bevel-tui deploy --preset FILE",
            "To adopt a network deployed with Bevel's playbooks, Flux, Argo CD or Helm, choose Adopt in the command palette.",
        ]
    if any(state.name == "stopped" for state in states) and not source.has_nodes:
        return [
            f"Press {menu_key} to resume the network or delete its data." if menu_key else "The network is stopped."
        ]
    if not source.has_nodes:
        return ["There is nothing left to monitor. To deploy a network, run: bevel-tui deploy --preset FILE"]
    if any(situation.onset for situation in source.situations.values()):
        return ["The incident stays open until the network is seen to be healthy."]
    if all(state.name == "asking" for state in states):
        return ["Querying the nodes..."]
    is_known = all(state.name == "running" for state in states)
    text = "No problems found." if is_known else "No problems found in the parts that were checked."
    if source.snapshot.unseen:
        text += f" The kubeconfig has no context for these clusters: {', '.join(source.snapshot.unseen)}."
    return [text]
