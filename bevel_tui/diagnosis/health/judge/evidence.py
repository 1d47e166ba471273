"""The input of the judge. Only the services and the nodes are required, and missing evidence never causes a "no"."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from bevel_tui.diagnosis.health.model import BrokenLink, Direction, Participation, Partners
from bevel_tui.diagnosis.relations.clocks import LedgerClock
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.node_inquiry import BlockPace
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.reachability.channel_health import LATENESS, ChannelHealth, evaluate_channels
from bevel_tui.records.snapshot import ListedVoters


@dataclass(frozen=True, slots=True)
class Obstacle:
    """Something other than a missing node that stops transactions, such as a refused request or a channel's setting.

    `reason` is a clause without a raw error. An empty `organization` or `channel` means all of them.
    """

    reason: str
    organization: str = ""
    channel: str = ""
    is_unconfirmed: bool = False


@dataclass(frozen=True, slots=True)
class BlockWait:
    """How long an executable transaction has been in a node's pool.

    `is_confirmed` means that a validator has it and no block has passed it over, so it should have caused a block.
    """

    seconds: float
    is_confirmed: bool = False


@dataclass(frozen=True)
class Evidence:
    """What is known about a ledger at the time `now`.

    - `services`: the services according to the preset. A node of theirs that is missing from `nodes` counts as unseen.
    - `metrics`: None if the nodes have none. `pace` then says how often they make blocks, if they make any.
    - `voters`: the ledger's own lists, which replace the voters in `services`.
    - `longest_pause`: the seconds within which the listed voters must make a block, if more than `metrics` says.
    - `block_age`: the age of the newest block, for a chain whose nodes have no metrics.
    - `clock`: the clock by which the ages of blocks were measured, or None if there is only this machine's.
    - `first_height`: the highest block when the nodes were first asked. Their metrics may have been read again since.
    - `waits`: the executable transactions in the pools.
    - `has_halted_check`: a check has waited for a new block, and no node has received one.
    - `silent`: the nodes of clusters that have stopped responding, unless they have responded by another path.
    - `failed_checks`: the nodes without metrics that serve clients at an endpoint, and have failed a check.
    - `testimony`: what the ledger shows about single nodes, for example that a validator misses its turns.
    - `never_joined`: the nodes of an addition that has not finished.
    - `joining`: the channels in which an unfinished change has yet to make each orderer a consenter.
    - `channel_members`: the organizations that each channel's own configuration lists, where it was read.
    - `links`: the broken links on the paths to the nodes.
    - `cuts`: the directions in which the nodes of one cluster have no connection to those of another, and
      `cut_reasons` describes them for each cluster, and under "" for all.
    - `unreached`: the organizations that got no response from a partner, and `unreached_reasons` says why, by sender.
    - `failed_links`, `untested_links`: the directions in which nodes that report no peers could not open a connection,
      or could not be made to try, each with a clause.
    - `lost_clusters`: the clusters that have stopped responding to this machine and to the other nodes.
    - `probes`: whether a pod in one cluster could connect to another cluster.
    - `joins_chain`: the voters belong to partners, and our nodes only follow them.
    """

    services: Sequence[Service]
    nodes: Sequence[NodeState]
    metrics: NodeMetrics | None = None
    now: float = 0.0
    voters: Sequence[ListedVoters] = ()
    longest_pause: float = 0.0
    block_age: float | None = None
    clock: LedgerClock | None = None
    first_height: int | None = None
    waits: Sequence[BlockWait] = ()
    has_halted_check: bool = False
    silent: frozenset[LedgerNode] = frozenset()
    failed_checks: frozenset[LedgerNode] = frozenset()
    testimony: Mapping[LedgerNode, Participation] = field(default_factory=dict)
    never_joined: frozenset[LedgerNode] = frozenset()
    joining: Mapping[LedgerNode, tuple[str, ...]] = field(default_factory=dict)
    channel_members: Mapping[str, set[str]] = field(default_factory=dict)
    obstacles: Sequence[Obstacle] = ()
    links: Sequence[BrokenLink] = ()
    cuts: frozenset[Direction] = frozenset()
    cut_reasons: Mapping[str, str] = field(default_factory=dict)
    unreached: frozenset[Partners] = frozenset()
    unreached_reasons: Mapping[str, str] = field(default_factory=dict)
    lost_clusters: frozenset[str] = frozenset()
    probes: Mapping[Direction, bool] = field(default_factory=dict)
    joins_chain: bool = False
    pace: BlockPace | None = None
    failed_links: Mapping[Direction, str] = field(default_factory=dict)
    untested_links: Mapping[Direction, str] = field(default_factory=dict)

    @property
    def _pace(self) -> BlockPace:
        if self.metrics is not None:
            return BlockPace(self.metrics.block_period, self.metrics.longest_pause)
        return self.pace or BlockPace(0.0, 0.0)

    @property
    def block_noun(self) -> str:
        """What stands for a block on this ledger."""
        return self._pace.noun

    @cached_property
    def channels(self) -> dict[str, ChannelHealth]:
        """The nodes' metrics for each channel. A ledger without channels has one, whose name is empty."""
        readings = (figures for state in self.nodes for figures in state.figures)
        return evaluate_channels(readings, self._pace.longest_pause)

    @property
    def block_period(self) -> float:
        """The seconds between the blocks of an idle chain, or 0 if it only makes blocks for transactions."""
        return self._pace.period

    def is_overdue(self, block_age: float) -> bool:
        """Return whether the chain has missed its empty-block period plus its round timeouts."""
        pause = max(self.longest_pause, self._pace.longest_pause)
        return pause > 0 and block_age > pause + LATENESS

    def is_wait_overdue(self, seconds: float) -> bool:
        """Return whether a transaction should have caused a block by now. The empty-block period does not apply to it."""
        if self.metrics is None or self.metrics.longest_wait is None:
            return False
        return self.is_overdue(seconds + self.block_period - self.metrics.longest_wait)

    def is_in_future(self, block_age: float) -> bool:
        """Return whether a block is ahead of every clock that may be right."""
        return -block_age > LATENESS + (self.clock.uncertainty if self.clock else 0.0)

    def describe_cuts(self, cluster: str = "") -> str:
        """Return a clause about the `cuts` of one cluster, or about all of them."""
        return self.cut_reasons.get(cluster, "the nodes in different clusters are not connected to each other")
