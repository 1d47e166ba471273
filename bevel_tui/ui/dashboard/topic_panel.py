"""The dashboard's lower half, which lists the causes and describes the selected topic. A wide terminal adds its log."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from textual.app import ComposeResult
from textual.containers import Horizontal

from bevel_tui.diagnosis.health.link_tests import add_stored_tests, find_test_age
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.display.time_formats import duration, format_moment
from bevel_tui.ui.dashboard.clickable_lines import ClickableLine, ClickableLines
from bevel_tui.ui.dashboard.log_pane import FollowedLog, LogPane
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.dashboard.suggested_fix import choose_fix, get_key, suggest_key
from bevel_tui.ui.help import with_help
from bevel_tui.views.board.fix_lines import Fix, draw_fix
from bevel_tui.views.board.model import CLIENTS, CLUSTER, DNS, GATEWAY, LINKS, ORGANIZATION
from bevel_tui.views.dashboard import place_lines
from bevel_tui.views.dashboard.cause_lines import (
    count_causes,
    draw_causes,
    draw_differences,
    draw_effects,
    draw_outlook,
)
from bevel_tui.views.dashboard.node_rows import find_main_container
from bevel_tui.views.dashboard.node_table import collect_vitals, list_node_facts
from bevel_tui.views.dashboard.pulse_chart import draw_pulse
from bevel_tui.views.dashboard.state_lines import draw_rule
from bevel_tui.views.dashboard.topics import BoardTopic
from bevel_tui.views.findings.problems import draw_problem, from_error
from bevel_tui.views.situation.model import CausalChain
from bevel_tui.views.snapshots.objects import find_pods
from bevel_tui.views.snapshots.one_network import select_network

_MIN_WIDTH_FOR_LOG = 120
#: The rule above the causes, and the blank line below them
_HEADING_LINES = 2
#: The lines that the causes keep before a procedure does
_MIN_CAUSE_LINES = 4
_NEXT_CAUSE = "go_to('causes')"
_OPEN_STEPS = "Open the cause to see all steps."
_HELP = (
    "Describes the selected cell. Scroll with the arrow keys, and press Tab to return to the board.\n\n"
    "bevel-tui only runs repairs of this network's own objects, and asks first. You can copy any other command."
)


class TopicPanel(Horizontal):
    """Shows what was last passed to `show_topic`. A click on another cause calls `select`."""

    DEFAULT_CSS = """
    TopicPanel { height: 1fr; }
    TopicPanel Lines { height: 1fr; padding: 0 0 0 1; background: $background; }
    TopicPanel #topic { width: 4fr; }
    TopicPanel #topic-log { display: none; width: 3fr; overflow-y: hidden; }
    """

    def __init__(self, source: SnapshotSource, select: Callable[[BoardTopic], None]) -> None:
        super().__init__()
        self._select = select
        self._source = source

    def compose(self) -> ComposeResult:
        yield with_help(ClickableLines(id="topic"), _HELP)
        yield LogPane(self._source, id="topic-log")

    def show_topic(
        self, topic: BoardTopic | None, siblings: Sequence[BoardTopic], causes: Sequence[BoardTopic]
    ) -> None:
        """List the `causes` and describe a topic, or explain why there is none. `siblings` are all topics of its cell."""
        snapshot = self._source.snapshot
        is_wide = self.app.size.width >= _MIN_WIDTH_FOR_LOG
        log = _find_log(snapshot, topic) if snapshot and topic and is_wide else None
        pane = self.query_one(LogPane)
        pane.display = log is not None
        pane.follow(log)
        box = self.query_one(ClickableLines)
        canvas = Canvas(box.room)
        if topic is None or snapshot is None:
            box.show_entries([ClickableLine(line) for line in self._explain_absence(canvas)])
            return
        entries = self._draw_causes(causes, topic, canvas) if causes else []
        place = self._draw_place(snapshot, topic, canvas)
        if place or topic.chain is None:
            entries += [ClickableLine(())] if entries else []
            notes = self._describe_position(topic, siblings)
            entries.append(self._draw_heading(topic.title, notes, "next_in_cell", canvas))
            entries += map(ClickableLine, place)
        box.show_entries(entries, topic.key)

    def _describe_position(self, topic: BoardTopic, siblings: Sequence[BoardTopic]) -> list[str]:
        notes = [describe_check_ages(self._source)] if topic.column in (GATEWAY, DNS, LINKS) else []
        if len(siblings) > 1:
            noun = "node" if all(sibling.node for sibling in siblings) else "item"
            notes.append(f"{noun} {siblings.index(topic) + 1} of {len(siblings)}  {get_key(self, 'next_in_cell')} Next")
        return notes

    def _draw_heading(self, title: str, notes: Sequence[str], action: str, canvas: Canvas) -> ClickableLine:
        rule = draw_rule(title, canvas, canvas.dot.join(filter(None, notes)))
        return ClickableLine(rule, partial(self._run_action, action))

    def _run_action(self, action: str) -> None:
        self.call_next(self.app.run_action, action, self.screen)

    def _draw_causes(self, causes: Sequence[BoardTopic], topic: BoardTopic, canvas: Canvas) -> list[ClickableLine]:
        """Draw the list, followed by the fix for the selected topic's cause if it has one."""
        source = self._source
        chain = next(
            (one.chain for one in causes if one.chain and topic.chain and one.chain.key == topic.chain.key), None
        )
        notes = [f"since {format_moment(chain.links[0].time, source.now)}"] if chain and chain.links[0].time else []
        if (len(causes) > 1 or chain is None) and (key := get_key(self, _NEXT_CAUSE)):
            notes.append(f"press {key} for the next" if chain else f"press {key} to select")
        entries = [self._draw_heading(count_causes(causes), notes, _NEXT_CAUSE, canvas)]
        if chain is None:
            listed = draw_causes(causes, None, Canvas(canvas.width, max(1, self.size.height // 4)))
            return entries + [ClickableLine(line, partial(self._select, cause)) for cause, line in listed]
        outlook = draw_outlook(chain, source.situations.get(topic.network), canvas)
        room = self.size.height - _HEADING_LINES - len(outlook)
        shortest = draw_causes(causes, chain, Canvas(canvas.width, _MIN_CAUSE_LINES))
        fix = self._draw_fix(topic, chain, Canvas(canvas.width, room - len(shortest)))
        open_cause = partial(self._run_action, "open")
        for cause, line in draw_causes(causes, chain, Canvas(canvas.width, max(_MIN_CAUSE_LINES, room - len(fix)))):
            entries.append(ClickableLine(line, open_cause if cause.chain is chain else partial(self._select, cause)))
        has_room_for_gap = len(entries) + len(outlook) + len(fix) < self.size.height
        entries += [ClickableLine(())] if has_room_for_gap else []
        entries += (ClickableLine(line, open_cause) for line in outlook)
        # These come last, so that they never push the fix off a small screen. Only a known cause has its own screen.
        rest = draw_differences(chain.fix, canvas) if chain.cause else draw_effects(chain, source.now, canvas)
        return [*entries, *fix, *map(ClickableLine, rest)]

    def _draw_fix(self, topic: BoardTopic, chain: CausalChain, canvas: Canvas) -> list[ClickableLine]:
        fix, action, label = suggest_key(self, self._source, topic, choose_fix(self._source, topic, chain))
        keys = [(get_key(self, action), label)] if action else []
        remedy = draw_fix(Fix((), fix.remedy, fix.command, fix.effect), canvas, keys=keys, must_fit=True)
        summary, *steps = fix.remedy.splitlines() or [""]
        # Half of a procedure could do harm, so one that does not fit is left to the finding's screen.
        if steps and topic.finding and len(remedy) > canvas.height:
            remedy = draw_fix(Fix((), f"{summary}\n{_OPEN_STEPS}"), canvas, keys=keys, must_fit=True)
            action = action or "open"
        return [ClickableLine(line, partial(self._run_action, action or "copy")) for line in remedy]

    def _draw_place(self, snapshot: Snapshot, topic: BoardTopic, canvas: Canvas) -> list[Line]:
        source = self._source
        if topic.node is not None:
            vitals = collect_vitals(topic.node, snapshot, source.pulse.usage)
            return place_lines.draw_facts(list_node_facts(vitals), canvas)
        cluster = next((row for row in source.overview.clusters if row.cluster == topic.cluster), None)
        if topic.column == CLUSTER and cluster is not None:
            return place_lines.draw_cluster(cluster, canvas)
        if topic.address is None:
            return []
        situation = source.situations[topic.network]
        if topic.column == CLIENTS:
            chains = source.list_pulses(topic.network)
            pulses = [draw_pulse(chain, source.pulse.clock(), canvas) for chain in chains if len(chains) > 1]
            return [*place_lines.draw_clients(situation, topic.address.organization, canvas), (), *pulses]
        if topic.column in (GATEWAY, DNS, LINKS):
            return self._draw_connections(snapshot, topic, cluster.addresses if cluster else (), canvas)
        row = source.find_organization(topic.network, topic.cluster, topic.address.organization)
        if row is None or row.state == "external" or topic.cluster in snapshot.external:
            return wrap(canvas, "Another operator runs it. The board shows what our own nodes and checks can see.")
        absence = [] if topic.column == ORGANIZATION else [canvas.fit(f"It has no {topic.column.lower()} to show."), ()]
        return absence + place_lines.draw_organization(row, canvas)

    def _draw_connections(
        self, snapshot: Snapshot, topic: BoardTopic, addresses: Sequence[str], canvas: Canvas
    ) -> list[Line]:
        explanation = self._source.situations[topic.network].explanation
        snapshot, _ = select_network(snapshot, explanation.diagnosis, topic.network)
        network = snapshot.networks[0]
        if topic.column == DNS:
            facts = {"Domain": network.domains.get(topic.cluster) or "", "Gateway": ", ".join(addresses)}
            return place_lines.draw_facts(facts, canvas) + place_lines.draw_records(snapshot, topic.cluster, canvas)
        grid = place_lines.build_grid(add_stored_tests(snapshot), [explanation])
        if topic.column == LINKS:
            return place_lines.draw_links(grid, canvas)
        routes = place_lines.draw_routes(network, topic.cluster, grid, canvas)
        return place_lines.draw_facts({"Address": ", ".join(addresses)}, canvas) + routes

    def _explain_absence(self, canvas: Canvas) -> list[Line]:
        source = self._source
        if source.snapshot is None and source.problem is not None:
            return draw_problem(from_error(source.problem), canvas)
        paragraphs = _explain_no_board(source, get_key(self, "menu"))
        return [line for paragraph in paragraphs for line in (*wrap(canvas, paragraph, hang=0), ())]


def describe_check_ages(source: SnapshotSource) -> str:
    """Say how long ago the checks ran, and the probe pods if their results are still shown."""
    ages = {"checked": source.age_of_checks, "links tested": _find_link_age(source)} if source.has_nodes else {}
    return ", ".join(f"{label} {_format_age(age)}" for label, age in ages.items() if age is not None)


def _find_link_age(source: SnapshotSource) -> float | None:
    snapshot = source.snapshot
    if source.link_tests.age is not None or snapshot is None:
        return source.link_tests.age
    ages = (find_test_age(snapshot, network) for network in snapshot.networks)
    return max((age for age in ages if age is not None), default=None)


def _format_age(seconds: float) -> str:
    """Round down to a multiple of 10 seconds, because each change to the text repaints the whole panel."""
    return "just now" if seconds < 10 else f"{duration(seconds // 10 * 10)} ago"


def _find_log(snapshot: Snapshot, topic: BoardTopic) -> FollowedLog | None:
    """Return the log of a topic's failing container, or else of its main one. A pending pod has none."""
    subject = topic.subject
    pods = find_pods(snapshot, subject) if subject else []
    if subject is None or not pods:
        return None
    pod = pods[0]
    started = [status for status in pod.all_statuses if status.restarts or not status.waiting]
    if not started:
        return None
    platform = next((one.platform for one in snapshot.networks if one.name == topic.network), "")
    main = topic.node.container if topic.node else find_main_container(pod, platform, "").name
    status = max(started, key=lambda one: (not one.flag("ready") and topic.chain is not None, one.name == main))
    title = topic.title if topic.node else pod.name
    run = (pod.created_at, status.restarts)
    return FollowedLog(title, subject.cluster, pod.namespace or "", pod.name, status.name, run, topic.holds_cause)


def _explain_no_board(source: SnapshotSource, menu_key: str) -> list[str]:
    if source.snapshot is None:
        return ["Reading the clusters..."]
    if not source.states:
        return [
            "bevel-tui has not deployed a network to these clusters. To deploy one, run: bevel-tui deploy FILE",
            "To adopt a network deployed with Bevel's playbooks, Flux, Argo CD or Helm, choose Adopt in the command palette.",
        ]
    if any(state.name == "stopped" for state in source.states.values()):
        return [
            f"Press {menu_key} to resume the network or delete its data." if menu_key else "The network is stopped."
        ]
    return ["There is nothing left to monitor. To deploy a network, run: bevel-tui deploy FILE"]
