"""What a ledger offers, and which of its nodes must work for that. Pure.

Raft's majority, the two thirds of QBFT and an endorsement policy are all "so many of these parts", so one tree describes
them. The rule for stopping a node, the verdict about a ledger and the losses that it cannot survive count with that tree.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Literal

from bevel_tui.platforms.common.step_ids import release_id


@dataclass(frozen=True, slots=True)
class LedgerNode:
    """A release whose pods keep running. `managed` is False if another operator has it."""

    organization: str
    cluster: str
    namespace: str
    release: str
    role: str
    managed: bool = True

    @property
    def id(self) -> str:
        """The id of its release's step."""
        return release_id(self.cluster, self.namespace, self.release)

    def __str__(self) -> str:
        return f"{self.release} of {self.organization}"


@dataclass(frozen=True, slots=True)
class NodeQuorum:
    """Met if `needed` of its `parts` are. A node is met if it works."""

    needed: int
    parts: tuple[NodeQuorum | LedgerNode, ...]

    def list_nodes(self) -> Iterator[LedgerNode]:
        """The nodes at all levels. A node can occur more than once."""
        for part in self.parts:
            yield from (part,) if isinstance(part, LedgerNode) else part.list_nodes()

    def count_met(self, working: Container[LedgerNode]) -> int:
        """The number of parts that are met."""
        return sum(part in working if isinstance(part, LedgerNode) else part.is_met(working) for part in self.parts)

    def is_met(self, working: Container[LedgerNode]) -> bool:
        """Whether these nodes are enough."""
        return self.count_met(working) >= self.needed


@dataclass(frozen=True, slots=True)
class Service:
    """Something that works while its quorum is met. `name` fits into "the loss of ... stops NAME".

    - ``consensus``: the voters order transactions. Its quorum has only nodes.
    - ``endorsement``: organizations sign the calls of `contract`, or of any contract with the default policy.
    - ``access``: the applications of one organization have a node to connect to. Its quorum has only nodes.

    `strangers` are further voters that the ledger lists. Nobody knows whether they work, and `quorum` assumes that they do.
    """

    kind: Literal["consensus", "endorsement", "access"]
    name: str
    quorum: NodeQuorum
    channel: str = ""
    contract: str = ""
    strangers: tuple[str, ...] = ()


def count_majority(total: int) -> int:
    """More than half."""
    return total // 2 + 1


def build_consensus(
    nodes: Iterable[LedgerNode], role: str, count_needed: Callable[[int], int], channel: str = ""
) -> Service:
    """The consensus of the nodes with a role. `count_needed` gets their number."""
    voters = tuple(node for node in nodes if node.role == role)
    name = f"channel {channel}" if channel else "the ledger"
    return Service("consensus", name, NodeQuorum(count_needed(len(voters)), voters), channel)


def list_access_services(nodes: Sequence[LedgerNode], role: str) -> list[Service]:
    """For each organization that has nodes with the role: its applications need one of them."""
    by_organization: dict[str, list[LedgerNode]] = {}
    for node in nodes:
        if node.role == role:
            by_organization.setdefault(node.organization, []).append(node)
    return [
        Service("access", f"{organization}'s access to the ledger", NodeQuorum(1, tuple(own_nodes)))
        for organization, own_nodes in by_organization.items()
    ]
