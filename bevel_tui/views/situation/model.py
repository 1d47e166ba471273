"""A network's `Situation`: its state, since when and for whom, why, and what to do.

Views only format this value, so they cannot disagree. All times are seconds since the epoch on this machine's clock.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.first_cause import Part
from bevel_tui.diagnosis.health.model import Answer, Direction
from bevel_tui.records.findings import Finding
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import SnapshotStep
from bevel_tui.records.trace import PathTrace
from bevel_tui.views.network_state import NetworkState
from bevel_tui.views.objects import ScreenSubject


class Outage(NamedTuple):
    """A period in which the ledger accepted no transactions.

    `end` is None until the ledger is seen to work again, or is stopped on purpose. `last_seen` is when it was last
    confirmed to be down; after that, an open outage is only unknown. Without `is_start_known`, it may have begun earlier.
    """

    start: float
    last_seen: float
    end: float | None = None
    is_start_known: bool = True


class Onset(NamedTuple):
    """When an incident began. Unless `is_exact`, its start was not observed, and `time` is the latest possible one."""

    time: float
    is_exact: bool


class NodeCondition(NamedTuple):
    """A node's condition, as a `state_labels` state, a short label for the table, and an optional explanation."""

    state: str
    words: str
    reason: str = ""


@dataclass(frozen=True, slots=True)
class MarkedNode:
    """A ledger node, or another release with an endpoint, such as a CA.

    `cause` is the root cause of its problem, and `is_cause` means that this cause lies in the node itself.
    """

    step: SnapshotStep = field(repr=False)
    role: str
    workload: ScreenSubject | None
    condition: NodeCondition
    cause: Finding | None = None
    is_cause: bool = False

    @property
    def name(self) -> str:
        """The organization and the release, such as ``carrier/peer0``."""
        return f"{self.step.organization}/{self.step.release}"


class MapPlace(NamedTuple):
    """A cluster, or its gateway, its DNS name or one of its organizations."""

    part: Part
    cluster: str
    organization: str = ""


class QuorumMeter(NamedTuple):
    """A quorum, such as that for ``Ordering``. `scopes` are the channels or contracts that have this very count."""

    title: str
    scopes: tuple[str, ...]
    #: each voter or endorsing organization, and whether it counts
    members: tuple[tuple[str, Answer], ...]
    needed: int
    #: whether the service works, which takes more than enough members
    answer: Answer


@dataclass(frozen=True, slots=True)
class ChainLink:
    """One step from a cause to its effect on the ledger. `time` is None if nothing shows when it happened."""

    key: str
    role: Literal["cause", "node", "effect", "outcome"]
    state: str
    sentence: str
    subject: ScreenSubject | None = None
    evidence: tuple[str, ...] = ()
    finding: Finding | None = None
    trace: PathTrace | None = None
    time: float | None = None


@dataclass(frozen=True, slots=True)
class CausalChain:
    """A cause, followed by what it leads to. `roots` are its equal root findings, and `fix` has their remedy.

    A mere warning does not explain the network's state, and marks nothing. `roots` is empty if the cause is unknown.
    """

    roots: tuple[Finding, ...]
    links: tuple[ChainLink, ...]
    fix: Problem
    is_warning: bool = False


@dataclass(frozen=True, slots=True)
class Situation:
    """What is known about one network at the time `taken`. Raises ValueError if a healthy network has a cause."""

    network: str
    state: NetworkState
    taken: float
    #: the start of the open incident, which stays open until the network is healthy, stopped or removed
    onset: Onset | None = None
    #: the outages since the dashboard was opened, oldest first
    outages: tuple[Outage, ...] = ()
    #: whether each organization's clients can send transactions
    clients: Mapping[str, Answer] = field(default_factory=dict)
    quorums: tuple[QuorumMeter, ...] = ()
    chains: tuple[CausalChain, ...] = ()
    nodes: tuple[MarkedNode, ...] = ()
    #: drawing states. A place or link without an entry is drawn plain.
    places: Mapping[MapPlace, str] = field(default_factory=dict)
    links: Mapping[Direction, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        if self.state.name == "running" and (self.causes or self.onset or self.open_outage):
            raise ValueError(f"network {self.network} cannot be healthy and have an incident")

    @property
    def causes(self) -> list[CausalChain]:
        """The chains that explain the state, with the one that harms the ledger most first."""
        return [chain for chain in self.chains if not chain.is_warning]

    @property
    def open_outage(self) -> Outage | None:
        """The outage that has not been seen to end."""
        return self.outages[-1] if self.outages and self.outages[-1].end is None else None
