"""Build the `Board` of a running network from a snapshot and its `Situation`, for `status` and the dashboard.

A cause gets the number that it has in the situation's list of causes. Another operator's row only has what our own nodes
and checks can see.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.explanation.model import CauseLocation, ExplainedCause
from bevel_tui.diagnosis.health.evaluate import EARLIER_STATUS_FACT, evaluate_health
from bevel_tui.diagnosis.health.model import VOTER_ROLES, Answer, Health
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.diagnosis.relations.open_work import find_open_work
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.link_faults import locate_fault
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.model import (
    CLIENTS,
    CLUSTER,
    DNS,
    GATEWAY,
    LINKS,
    ORGANIZATION,
    Board,
    BoardColumn,
    BoardVerdict,
    Cell,
    Mark,
    MarkState,
    Row,
    find_worst_state,
    name_row,
)
from bevel_tui.views.board.role_columns import title_roles
from bevel_tui.views.network_state import describe_answer
from bevel_tui.views.node_roles import name_role
from bevel_tui.views.other_operators import label_external_row
from bevel_tui.views.situation.model import MarkedNode, Situation
from bevel_tui.views.snapshots.one_network import select_network
from bevel_tui.views.snapshots.overview import summarize_metrics

#: the marks for the states of `MarkedNode.condition` and `Situation.links`
_STATES: Mapping[str, MarkState] = {
    "ok": "ok",
    "failed": "cause",
    "warning": "warning",
    "affected": "affected",
    "waiting": "running",
    "absent": "planned",
    "stopped": "stopped",
}
_CLIENT_CELLS: Mapping[Answer, Cell] = {
    "yes": Cell(words="can write", short_words="write", tone="ok"),
    "no": Cell(words="cannot write", short_words="cannot", tone="cause"),
    "unknown": Cell(words="unknown", short_words="?", tone="unknown"),
}
_UNTESTED_CLIENTS = Cell(words="not tested", short_words="?", tone="unknown")
#: the columns of a cluster, by the part of a cause's location
_PLACES = {"cluster": CLUSTER, "organization": ORGANIZATION, "gateway": GATEWAY, "name": DNS, "link": LINKS}


def build_board(snapshot: Snapshot, situation: Situation, *, keeps_untested: bool = False) -> Board:
    """Return a network's board. Unless `keeps_untested`, a column of places that no check has tested is left out."""
    snapshot, _ = select_network(snapshot, situation.explanation.diagnosis, situation.network)
    network = snapshot.networks[0]
    health = evaluate_health(snapshot, network)
    verdict = _state_verdict(snapshot, health, situation)
    if not situation.state.has_nodes:
        return Board(network.name, verdict)
    marker = _Marker(snapshot, health, situation)
    nodes = marker.mark_nodes()
    titles = title_roles([role for _, role, _ in nodes], {state.node.role for state in health.nodes})
    rows = []
    waits = find_open_work(snapshot, network).waits
    shape = read_shape(network.document)  # a saved snapshot has its mappings in alphabetical order
    order = {one.name: index for index, one in enumerate(shape.network.organizations if shape else ())}
    for organization in sorted(network.organizations, key=lambda name: order.get(name, 0)):
        cluster = network.organizations[organization]
        cells = marker.mark_places(cluster, organization)
        for title in dict.fromkeys(titles.values()):
            marks = [mark for owner, role, mark in nodes if (owner, titles[role]) == (organization, title) and mark]
            cells[title] = Cell(tuple(marks))
        is_external = marker.is_external(organization)
        if is_external:
            cells[CLIENTS] = Cell(words=label_external_row(organization, waits))
        elif organization in health.untested_clients:
            cells[CLIENTS] = _UNTESTED_CLIENTS
        elif organization in situation.clients:
            cells[CLIENTS] = _CLIENT_CELLS[situation.clients[organization]]
        rows.append(Row(cluster, organization, cells, is_external))
    columns = _list_columns(rows, titles, situation, keeps_untested=keeps_untested)
    return Board(network.name, verdict, columns, tuple(_keep_columns(row, columns) for row in rows))


def _keep_columns(row: Row, columns: Iterable[BoardColumn]) -> Row:
    """Drop the cells of omitted columns, which would otherwise make a healthy row's state unknown."""
    return replace(
        row, cells={column.title: row.cells[column.title] for column in columns if column.title in row.cells}
    )


def _state_verdict(snapshot: Snapshot, health: Health, situation: Situation) -> BoardVerdict:
    network = snapshot.networks[0]
    state = situation.state
    height, _ = summarize_metrics(snapshot.ledgers)
    facts = [
        state.word,
        PLATFORMS[network.platform].title.removeprefix("Hyperledger ") if network.platform in PLATFORMS else "",
    ]
    facts.append(f"block {height:,}" if height is not None and state.has_nodes else "")
    sentence = f"{network.name}: {state.text[:1].lower()}{state.text[1:]}"
    if state.is_about_ledger:
        sentence = f"{network.name} {_describe_ledger(health)}"
    return BoardVerdict(state.sign, sentence, tuple(filter(None, facts)))


def _describe_ledger(health: Health) -> str:
    """Return what a ledger does, and for whom or where if that is not the same everywhere."""
    answer = describe_answer(health)
    if health.answer == "yes":
        return f"{answer}, but not from {join_names(health.blocked, most=3)}" if health.blocked else answer
    if health.answer == "unknown" and health.blocked and not health.is_joined:
        return f"is not accepting transactions from {join_names(health.blocked, most=3)}"
    if health.is_joined and health.is_only_syncing:
        return "is catching up with the chain"
    if health.answer == "no" and health.may_work_elsewhere:
        return f"{answer} from our clients"
    doubtful = {count.service.channel for count in health.quorums if count.answer != "yes"}
    if health.stopped and "" not in doubtful and any(one.service.channel not in doubtful for one in health.quorums):
        return f"{answer} on {join_names(sorted(doubtful), most=3)}"
    return answer


def _list_columns(
    rows: Sequence[Row], titles: Mapping[str, str], situation: Situation, *, keeps_untested: bool
) -> tuple[BoardColumn, ...]:
    columns = [BoardColumn(CLUSTER), BoardColumn(ORGANIZATION)]
    for title in (GATEWAY, DNS, LINKS):
        states = {row.cells[title].state for row in rows if title in row.cells}
        untested = {None, "unknown", "affected"} if title == LINKS else {None, "unknown"}
        if states - untested or (keeps_untested and states - {None}):
            columns.append(BoardColumn(title))
    footers = {}
    for meter in sorted(situation.quorums, key=lambda meter: meter.needed - meter.count_members("yes")):
        roles = VOTER_ROLES if meter.role != "endorser" else {"peer"}
        title = next((title for role, title in titles.items() if role in roles), "")
        count = f"{meter.count_members('yes')}{'+' if meter.count_members('unknown') else ''}"
        if meter.count_members("no"):
            count += f" of {len(meter.members)}"
        footers[title] = f"{count}, needs {meter.needed}"  # the quorum with the least to spare comes last
    columns += (BoardColumn(title, footers.get(title, "")) for title in dict.fromkeys(titles.values()))
    if any(CLIENTS in row.cells for row in rows):
        columns.append(BoardColumn(CLIENTS))
    return tuple(columns)


class _Marker:
    """Marks the nodes and places of one network."""

    def __init__(self, snapshot: Snapshot, health: Health, situation: Situation) -> None:
        self._snapshot = snapshot
        self._network: NetworkFacts = snapshot.networks[0]
        self._health = health
        self._situation = situation
        causes = enumerate(situation.explanation.causes, start=1)
        self._causes = [(number, cause) for number, cause in causes if cause.is_fault or cause.role == "warning"]
        readable = {cluster.cluster for cluster in snapshot.clusters if cluster.access.state == "ok"}
        # The checks of a cluster that has stopped responding are from before that.
        self._checks = [check for check in snapshot.checks if check.cluster in {*readable, *snapshot.external}]

    def is_external(self, organization: str) -> bool:
        steps = [step for step in self._network.steps if step.organization == organization and step.release]
        return bool(steps) and not any(step.managed for step in steps)

    def mark_nodes(self) -> list[tuple[str, str, Mark | None]]:
        """Return each node's organization, role and mark. Another operator's node has none if nothing is known."""
        seen = {(node.step.organization, node.step.release): node for node in self._situation.nodes}
        states = {(state.node.organization, state.node.release): state for state in self._health.nodes}
        nodes = []
        for step in self._network.steps:
            key = (str(step.organization), str(step.release))
            state = states.get(key)
            if state is not None and (key not in seen or state.is_external):
                nodes.append((key[0], state.node.role, self._mark_unseen_node(state)))
            elif key in seen:
                nodes.append((key[0], state.node.role if state else seen[key].role, self._mark_node(seen[key], state)))
            elif step.managed and step.cluster in self._snapshot.unseen and self._network.list_endpoints(*key):
                nodes.append((key[0], name_role(key[1], key[0]), Mark("unknown", 0, key[1])))
        return nodes

    def _mark_node(self, node: MarkedNode, state: NodeState | None) -> Mark:
        release = str(node.step.release)
        number = next((number for number, cause in self._causes if node.cause in cause.roots), 0)
        if node.is_cause:
            return Mark("cause" if node.condition.state == "failed" else "warning", number, release)
        if node.condition.is_working and number:
            return Mark("warning", number, release)
        mark = _STATES.get(node.condition.state, "unknown")
        if mark == "cause" and number and self._is_placed_elsewhere(number, node):
            return Mark("affected", 0, release)
        if mark == "ok" and not self._has_passed(node, state):
            return Mark("unknown", 0, release)
        return Mark(mark, number if mark in ("cause", "warning") else 0, release)

    def _is_placed_elsewhere(self, number: int, node: MarkedNode) -> bool:
        locations = self._situation.explanation.causes[number - 1].locations
        places = (one for one in locations if one.cluster)
        return any(one.part == "organization" or one.organization != node.step.organization for one in places)

    def _has_passed(self, node: MarkedNode, state: NodeState | None) -> bool:
        if state is not None and self._health.verdict.find(state.node).answer == "yes":
            return True
        endpoints = self._network.list_endpoints(str(node.step.organization), str(node.step.release))
        hosts = {endpoint.host for endpoint in endpoints}
        passed = (check for check in self._checks if (check.id, check.status) == ("protocol", "ok"))
        return any(split_target(check.target)[0] in hosts for check in passed)

    def _mark_unseen_node(self, state: NodeState) -> Mark | None:
        release = state.node.release
        for number, cause in self._causes:
            if any(state.node in location.nodes for location in cause.locations):
                return _mark_cause(number, cause)._replace(release=release)
        if state in self._health.missed_nodes:
            number = next((number for number, cause in self._causes if cause.finding.kind == "Ledger"), 0)
            if not number and self._situation.state.name == "awaiting":  # its operator has yet to deploy
                return None
            return Mark("cause" if state in self._health.failed_nodes else "warning", number, release)
        answer = self._health.verdict.find(state.node).answer
        if answer == "unknown":
            return None if state.is_external else Mark("unknown", 0, release)
        return Mark("ok" if answer == "yes" else "affected", 0, release)

    def mark_places(self, cluster: str, organization: str) -> dict[str, Cell]:
        """Return the cells of a row that are no nodes. A cause that lies in a place replaces the result of its checks."""
        cells = name_row(cluster, organization)
        for title, state in self._test_places(cluster).items():
            if state != "unknown" or not self.is_external(organization):
                cells[title] = Cell((Mark(state),))
        carried = [node.cause for node in self._situation.nodes if node.is_cause or node.condition.is_working]
        marks: dict[str, list[Mark]] = {}
        for number, cause in self._causes:
            for location in cause.locations:
                if location.finding not in carried and _lies_in_row(location, cluster, organization):
                    marks.setdefault(_PLACES[location.part], []).append(_mark_cause(number, cause))
        for title, own_marks in marks.items():
            cells[title] = cells.get(title, Cell())._replace(marks=tuple(dict.fromkeys(own_marks)))
        return cells

    def _test_places(self, cluster: str) -> dict[str, MarkState]:
        checks = [check for check in self._checks if check.cluster == cluster]
        states: dict[str, MarkState] = {}
        if any(one.gateway for one in self._network.endpoints if one.cluster == cluster):
            states[GATEWAY] = _summarize_checks(check for check in checks if check.id == "tcp-connect")
        if self._network.domains.get(cluster):
            states[DNS] = _summarize_checks(check for check in checks if check.category == "dns")
        others = set(self._network.organizations.values()) - {cluster}
        if others:
            links = (self._situation.links.get((cluster, other), "") for other in others)
            marks = [_STATES.get(link, "unknown") if link not in ("failed", "cause") else "affected" for link in links]
            states[LINKS] = "affected" if "affected" in marks else find_worst_state(marks) or "unknown"
        return states


def _mark_cause(number: int, cause: ExplainedCause) -> Mark:
    return Mark("cause" if cause.role == "cause" else "warning", number)


def _lies_in_row(location: CauseLocation, cluster: str, organization: str) -> bool:
    """Return whether a place belongs to a row. A link belongs to the cluster that all of the broken links share."""
    if location.part == "link":
        return cluster in locate_fault(location.links)
    is_own = location.part != "organization" or location.organization == organization
    return location.part in _PLACES and location.cluster == cluster and is_own


def _summarize_checks(checks: Iterable[CheckResult]) -> MarkState:
    """Return the state of a place. A failure that was set aside, as during a run, leaves it unknown."""
    statuses = {"set aside" if check.facts.get(EARLIER_STATUS_FACT) == "failed" else check.status for check in checks}
    if "failed" in statuses:
        return "affected"
    return "ok" if "ok" in statuses and "set aside" not in statuses else "unknown"
