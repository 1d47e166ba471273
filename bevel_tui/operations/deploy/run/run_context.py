"""Shared state of a deployment's steps, in a few records. Each record says who writes it."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.observe import apply_rule, begin_observation
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import inventory
from bevel_tui.clusters.state.lease import Lease
from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.handoff_notices import Rounds
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.plan.producers import find_producer, list_private_keys
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import CheckStep, HandoffStep, ObjectRef, ReleaseStep, Step, StepNeed

T = TypeVar("T")


@dataclass(slots=True)
class Schedule:
    """Order of the steps, beyond the needs of the plan. Written by `execute_plan` before the first step runs."""

    #: parts of a release that other steps wait for instead of its end
    parts: dict[str, set[StepNeed]] = field(default_factory=dict)
    #: nodes that are changed one after the other, and must take part in the ledger before the next one
    in_turn: frozenset[str] = frozenset()
    #: by step, those of its needs that only have to end, with any result
    after: dict[str, tuple[str, ...]] = field(default_factory=dict)
    #: permits the stops of nodes; None if no running node changes
    stops: NodeStops | None = None
    #: `reset_raft_leader` restarts the other nodes once, for all steps that wait for it
    leader_reset: asyncio.Lock = field(default_factory=asyncio.Lock)
    is_leader_reset: bool = False


@dataclass(slots=True)
class CheckProgress:
    """State of the checks of a deployment. Written by `cross_cluster_checks`, except for the first three fields."""

    #: check steps at the end of a deployment, which are not part of the plan
    final_steps: tuple[CheckStep, ...] = ()
    #: clusters for which an earlier run has not made its checks from inside (`interrupted_checks`)
    pending_clusters: frozenset[str] = frozenset()
    #: whether no run of this network has sent the transaction that proves its ledger
    needs_transaction: bool = False
    results: CheckRounds = field(default_factory=lambda: CheckRounds(()))
    #: clusters whose components have answered this machine without a failure
    answered_clusters: set[str] = field(default_factory=set)
    #: checks from inside that began before the last releases ended, by cluster
    early: dict[str, asyncio.Future[list[CheckResult]]] = field(default_factory=dict)

    @property
    def pending_mark(self) -> str | None:
        """The mark in the inventory while the final checks are pending. None if there are none."""
        if not self.final_steps:
            return None
        return inventory.TRANSACTION if self.needs_transaction else inventory.MATRIX


@dataclass(slots=True)
class Handoffs:
    """Material that releases and operators give to each other. Written by `install.handoff_step`."""

    #: chart files that this run has handed over: (release step, chart path) -> content
    files: dict[tuple[str, str], bytes] = field(default_factory=dict)
    #: handoffs that other operators wait for
    notices: Rounds = field(default_factory=lambda: Rounds({}))
    #: steps of other operators that own steps need directly, each with those own steps
    awaited_steps: Mapping[str, tuple[Step, ...]] = field(default_factory=dict)
    _by_release: Mapping[str, tuple[HandoffStep, ...]] = field(default_factory=dict)

    @classmethod
    def of(cls, network: Network, plan: Plan) -> Handoffs:
        """Return the handoffs of a plan, of which none has happened."""
        by_release: dict[str, tuple[HandoffStep, ...]] = {}
        for step in plan.steps:
            if isinstance(step, HandoffStep) and step.target_step is not None:
                by_release[step.target_step] = (*by_release.get(step.target_step, ()), step)
        return cls(
            notices=Rounds.of(network, plan.steps),
            awaited_steps=awaited_steps(plan.steps),
            _by_release=by_release,
        )

    def into(self, release: str) -> tuple[HandoffStep, ...]:
        """Return the handoffs that provide chart files of a release."""
        return self._by_release.get(release, ())

    def files_of(self, release: str) -> dict[str, bytes]:
        """Return the chart files of a release that this run has handed over, by path in the chart."""
        return {path: content for (target, path), content in self.files.items() if target == release}

    def followed_files(self, release: str) -> dict[str, bytes]:
        """Return those of `files_of` whose changes cause an upgrade of the release."""
        followed_paths = {handoff.target_file for handoff in self.into(release) if handoff.policy == "follow"}
        return {path: content for path, content in self.files_of(release).items() if path in followed_paths}


@dataclass(slots=True)
class FailureLogs:
    """Log lines of failed containers. Written by `install.release_logs`, which reads each container's log once."""

    #: by cluster and ``namespace/pod/container``
    lines: dict[str, dict[str, tuple[str, ...]]] = field(default_factory=dict)
    #: (uid of the pod, container, number of restarts)
    fetched: set[tuple[str, str, int]] = field(default_factory=set)


@dataclass(slots=True)
class DnsKnowledge:
    """Host names that the pods of each cluster resolve. Written by `dns.wait_cluster_dns`."""

    resolved_names: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    #: clusters in which no pod can run the query
    silent_clusters: set[str] = field(default_factory=set)
    locks: dict[str, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))


@dataclass(slots=True, kw_only=True)
class RunContext:
    """What the steps share while a proposal is executed. Only the thread of the event loop uses it.

    `progress`, `clusters` and `leases` are those of the `Run`. `control` is None if the run is not attended.
    """

    proposal: Proposal
    network: Network
    plan: Plan
    options: RunOptions
    clusters: Mapping[str, ConnectedCluster]
    leases: Mapping[str, Lease]
    emit: Emitter
    cancel: Cancellation
    control: RunControl | None
    tools: StepTools
    progress: Progress
    #: those of the proposal, until a step is decided again after a failure or a removal
    decisions: dict[str, Decision]
    schedule: Schedule = field(default_factory=Schedule)
    checks: CheckProgress = field(default_factory=CheckProgress)
    handoffs: Handoffs = field(default_factory=Handoffs)
    logs: FailureLogs = field(default_factory=FailureLogs)
    dns: DnsKnowledge = field(default_factory=DnsKnowledge)

    async def evaluate(self, rule: Callable[[Proposal], T]) -> T:
        """Return the result of a pure rule, for the proposal with what the clusters show now. Raises BevelError."""
        fresh = begin_observation(self.network, self.clusters)
        return await apply_rule(rule, replace(self.proposal, running=fresh), self.clusters)

    def access(self, step: Step) -> ConnectedCluster:
        """Return the cluster in which a step acts."""
        return self.clusters[step.cluster]

    def producer(self, source: ObjectRef, cluster: str) -> ReleaseStep | None:
        """Return the release that creates an object according to the plan."""
        return find_producer(self.plan.steps, source, cluster)

    def private_keys(self, source: ObjectRef, cluster: str) -> tuple[str, ...]:
        """Return the data keys of an object that the plan declares private."""
        return list_private_keys(self.plan.steps, source, cluster)

    def pending(self, cluster: str) -> frozenset[ObjectRef]:
        """Return the objects that unfinished steps will still create in a cluster."""
        return self.progress.find_pending_objects(self.plan.steps, cluster)
