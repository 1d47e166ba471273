"""List everything that the dashboard's lower half can describe.

A cell has a topic for each of its marks. A cause or a cluster that the boards don't show is a topic without a cell, so
that it can still be selected.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.records.findings import Finding
from bevel_tui.views.board.model import (
    CLIENTS,
    CLUSTER,
    DNS,
    GATEWAY,
    LINKS,
    ORGANIZATION,
    Board,
    CellAddress,
    Mark,
    Row,
)
from bevel_tui.views.dashboard.node_rows import NodeRow
from bevel_tui.views.situation.model import CausalChain, Situation
from bevel_tui.views.snapshots.objects import ScreenSubject

_TITLES = {
    CLUSTER: "Cluster {cluster}",
    ORGANIZATION: "Organization {organization}",
    GATEWAY: "Gateway in {cluster}",
    DNS: "DNS records for {cluster}",
    LINKS: "Links between the clusters",
    CLIENTS: "Clients of {organization}",
}


class BoardTopic(NamedTuple):
    """A node, a place or a cause. `number` is that of the cause on the board, or 0 if it has none."""

    key: tuple[str, ...]
    title: str
    network: str = ""
    address: CellAddress | None = None
    #: the title of the column that it belongs in, even if it has no cell
    column: str = ""
    cluster: str = ""
    node: NodeRow | None = None
    chain: CausalChain | None = None
    number: int = 0
    #: whether the cause lies here, as opposed to merely having an effect here
    holds_cause: bool = False

    @property
    def finding(self) -> Finding | None:
        """The root finding of the cause."""
        return self.chain.roots[0] if self.chain and self.chain.roots else None

    @property
    def restores_ledger(self) -> bool:
        """Whether the ledger is down, and repairing this cause alone restores its quorums."""
        return self.chain is not None and self.chain.cause is not None and self.chain.cause.is_enough == "yes"

    @property
    def subject(self) -> ScreenSubject | None:
        """The object whose log, events and YAML belong to the topic."""
        subject = self.chain.links[0].subject if self.chain else None
        if self.node is None:
            return subject
        is_own_object = self.holds_cause and subject is not None and subject.kind == "Pod"
        return subject if is_own_object else self.node.workload

    @property
    def target(self) -> Finding | ScreenSubject | None:
        """What an action applies to: the cause, or else the node's pod or workload."""
        workload = self.node.workload if self.node else None
        if self.finding is not None or self.node is None or workload is None:
            return self.finding
        return workload._replace(kind="Pod", name=self.node.pod) if self.node.pod else workload


def list_topics(
    boards: Mapping[str, Board],
    nodes: Sequence[NodeRow],
    chains: Sequence[tuple[Situation | None, CausalChain]],
    clusters: Sequence[str],
) -> list[BoardTopic]:
    """Return the topics of all cells, followed by the `chains` and `clusters` that have no cell."""
    numbered = {(one.network, _number_cause(one, chain)): chain for one, chain in chains if one and chain.cause}
    topics = [topic for board in boards.values() for topic in _list_cell_topics(board, nodes, numbered)]
    placed = {(topic.network, topic.chain.key) for topic in topics if topic.chain and topic.holds_cause}
    for situation, chain in chains:
        network = situation.network if situation else ""
        if (network, chain.key) not in placed:
            title = chain.cause.place if chain.cause else "State of the network"
            number = _number_cause(situation, chain)
            topics.append(
                BoardTopic((network, chain.key), title, network, chain=chain, number=number, holds_cause=True)
            )
    shown = {topic.cluster for topic in topics}
    others = (name for name in clusters if name not in shown)
    return topics + [BoardTopic((name,), f"Cluster {name}", column=CLUSTER, cluster=name) for name in others]


def list_cause_topics(
    topics: Sequence[BoardTopic], chains: Sequence[tuple[Situation | None, CausalChain]]
) -> list[BoardTopic]:
    """Return the first topic of each cause, in the order of `chains`."""
    first = {(one.network, one.chain.key): one for one in reversed(topics) if one.chain and one.holds_cause}
    return [first[situation.network if situation else "", chain.key] for situation, chain in chains]


def _number_cause(situation: Situation | None, chain: CausalChain) -> int:
    return situation.explanation.causes.index(chain.cause) + 1 if situation and chain.cause else 0


def _list_cell_topics(
    board: Board, nodes: Sequence[NodeRow], chains: Mapping[tuple[str, int], CausalChain]
) -> Iterator[BoardTopic]:
    own_nodes = (node for node in nodes if node.organization.place.network == board.network)
    by_name = {(node.organization.place.organization, node.name): node for node in own_nodes}
    own_chains = {number: chain for (network, number), chain in chains.items() if network == board.network}
    for row in board.rows:
        for column in board.columns:
            address = CellAddress(row.organization, column.title)
            for mark in board.find_cell(address).marks or (Mark("ok"),):
                node = by_name.get((row.organization, mark.release))
                number = mark.cause or _find_effect_number(node, own_chains)
                key = (board.network, *address, mark.release or str(mark.cause))
                title = _name_topic(row, column.title, mark)
                place = (board.network, address, column.title, row.cluster)
                yield BoardTopic(key, title, *place, node, own_chains.get(number), number, bool(mark.cause))


def _find_effect_number(node: NodeRow | None, chains: Mapping[int, CausalChain]) -> int:
    """Return the number of the cause that a node suffers from, or 0."""
    return next((number for number, chain in chains.items() if node and node.cause in chain.roots), 0)


def _name_topic(row: Row, column: str, mark: Mark) -> str:
    if mark.release:
        return f"{row.organization}/{mark.release}"
    return _TITLES.get(column, "{organization}").format(cluster=row.cluster, organization=row.organization)
