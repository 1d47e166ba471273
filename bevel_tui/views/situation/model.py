"""A network's `Situation`: its state, since when and for whom, why, and what to do.

Views only format this value, so they cannot disagree. All times are seconds since the epoch on this machine's clock.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.diagnosis.health.model import Answer, Direction
from bevel_tui.diagnosis.recovery import Recovery
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import SnapshotStep
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT
from bevel_tui.views.network_state import NetworkState
from bevel_tui.views.snapshots.objects import ScreenSubject

#: the state of a node or link that suffers from a fault elsewhere
AFFECTED = "affected"
#: the state of a link that the nodes use, but that has not passed a recent test
CONNECTED = "connected"


class Outage(NamedTuple):
    """A period in which the ledger accepted no transactions.

    `end` is None until the ledger is seen to work, is stopped on purpose, or is down again after a long unknown time.
    `last_seen` is when the state stopped saying Down; the rest of the outage is only unknown.
    Without `is_start_known`, it may have begun earlier.
    """

    start: float
    last_seen: float
    end: float | None = None
    is_start_known: bool = True
    #: the channels that worked throughout
    spared: frozenset[str] = frozenset()

    @property
    def is_exact(self) -> bool:
        """Whether it was observed from start to end. Otherwise, the time up to `last_seen` is its minimum length."""
        return self.is_start_known and self.last_seen == self.end


class Onset(NamedTuple):
    """When an incident began. Unless `is_exact`, its start was not observed, and `time` is the latest possible one."""

    time: float
    is_exact: bool


class PastIncident(NamedTuple):
    """An incident's start, its end or latest snapshot, and the first cause that was found for it.

    `chains` are its causes at the time when it had the most.
    """

    onset: Onset
    end: float
    cause: str
    chains: tuple[CausalChain, ...] = ()


class NodeCondition(NamedTuple):
    """A node's condition, as a `state_labels` state, a short label for the table, and an optional explanation."""

    state: str
    words: str
    reason: str = ""

    @property
    def is_working(self) -> bool:
        """Whether the node is known to work. A mere warning about it does not change that."""
        return self.state == "ok"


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
    #: whether the node is the cause, although it still responds normally
    is_latent: bool = False
    pods: tuple[Pod, ...] = field(default=(), repr=False)

    @property
    def mark(self) -> str:
        """The state to draw, which highlights the node if it is the cause. A working node shows its warning."""
        if not self.is_cause:
            return "warning" if self.cause and self.condition.is_working else self.condition.state
        return CAUSE if self.condition.state == "failed" else SUSPECT

    @property
    def has_ready_pod(self) -> bool:
        """Whether Kubernetes considers the node ready, which does not mean that it works."""
        return any(pod.is_ready for pod in self.pods)

    @property
    def restarts(self) -> int:
        """How often the containers of the current pods have restarted."""
        return sum(status.restarts for pod in self.pods for status in pod.statuses)

    @property
    def name(self) -> str:
        """The organization and the release, such as ``carrier/peer0``."""
        return f"{self.step.organization}/{self.step.release}"


class QuorumMeter(NamedTuple):
    """A quorum, such as that for ``Ordering``. `scopes` are the channels or contracts that have this very count."""

    title: str
    #: what a member is called, such as ``endorser``
    role: str
    scopes: tuple[str, ...]
    #: each voter or endorsing organization, and whether it counts
    members: tuple[tuple[str, Answer], ...]
    needed: int
    #: whether the service works, which takes more than enough members
    answer: Answer
    #: the members that still count, although they have a fault or accept no new connections
    at_risk: frozenset[str] = frozenset()

    def count_members(self, answer: Answer) -> int:
        """Return how many members count (``yes``), are missing (``no``) or could not be checked."""
        return sum(own == answer for _, own in self.members)

    @property
    def is_short(self) -> bool:
        """Whether too many members are known to be missing."""
        return len(self.members) - self.count_members("no") < self.needed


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
    time: float | None = None
    #: the manual change behind a cause, which is shown below the sentence while its chain is selected
    change: str = ""

    @property
    def text(self) -> str:
        """The sentence, followed by the manual change if there is one."""
        return f"{self.sentence} {self.change}".rstrip()


@dataclass(frozen=True, slots=True)
class CausalChain:
    """A cause, followed by what it leads to. `cause` is None if it is unknown, and `fix` has its repair."""

    cause: ExplainedCause | None
    links: tuple[ChainLink, ...]
    fix: Problem

    @property
    def roots(self) -> tuple[Finding, ...]:
        """The cause's equal root findings."""
        return self.cause.roots if self.cause else ()

    @property
    def is_warning(self) -> bool:
        """Whether it is a mere warning, which does not explain the network's state."""
        return self.cause is not None and not self.cause.is_fault

    @property
    def key(self) -> str:
        """Identifies the chain across snapshots."""
        return self.links[0].key


@dataclass(frozen=True, slots=True)
class Situation:
    """What is known about one network at the time `taken`. A healthy network has warnings at most."""

    network: str
    state: NetworkState
    taken: float
    #: the start of the open incident, which stays open until the network is healthy, stopped or removed
    onset: Onset | None = None
    last_incident: PastIncident | None = None
    #: whether a bevel-tui run holds the Lease
    is_changing: bool = False
    #: the diagnosis's own state, which it needs for the next snapshot
    recovery: Recovery | None = field(default=None, repr=False, compare=False)
    #: the latest outages since the dashboard was opened, oldest first
    outages: tuple[Outage, ...] = ()
    #: whether each organization's clients can send transactions
    clients: Mapping[str, Answer] = field(default_factory=dict)
    quorums: tuple[QuorumMeter, ...] = ()
    explanation: CauseList = field(default_factory=CauseList, repr=False)
    chains: tuple[CausalChain, ...] = ()
    nodes: tuple[MarkedNode, ...] = ()
    #: the clusters whose gateway or DNS name is a cause
    closed_clusters: frozenset[str] = frozenset()
    #: the state of each link about which something is known
    links: Mapping[Direction, str] = field(default_factory=dict)
    #: when the ledger was last seen to work, and the network to be healthy; 0 for never
    worked_at: float = 0.0
    healthy_at: float = 0.0

    @property
    def starting(self) -> tuple[str, ...]:
        """The names of the nodes that got a new pod, and are not yet known to take part."""
        return tuple(str(state.node) for state in self.recovery.starting) if self.recovery else ()

    @property
    def causes(self) -> list[CausalChain]:
        """The chains that explain the state, with the one that harms the ledger most first."""
        return [chain for chain in self.chains if not chain.is_warning]

    @property
    def has_incident(self) -> bool:
        """Whether an incident is open or a cause was found. A state that is merely unknown is no incident."""
        return self.onset is not None or any(chain.roots for chain in self.causes)

    @property
    def is_recovering(self) -> bool:
        """Whether the open incident has had a repair whose symptoms may not have passed yet, or has no cause left."""
        is_repaired = self.recovery is not None and self.recovery.repaired_at is not None and bool(self.starting)
        return self.onset is not None and (is_repaired or not any(chain.roots for chain in self.causes))

    @property
    def open_outage(self) -> Outage | None:
        """The outage that has not been seen to end."""
        return self.outages[-1] if self.outages and self.outages[-1].end is None else None
