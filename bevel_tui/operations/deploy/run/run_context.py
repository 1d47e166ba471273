"""Shared state of a deployment's steps. Each part says who writes it."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import Readers, begin_observation
from bevel_tui.clusters.state.lease import Lease
from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.check_barriers import CheckProgress
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.handoffs import Handoffs
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.graph import Plan
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ObjectRef, Step, StepNeed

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
    #: the logs of failed containers by cluster and ``namespace/pod/container``, and those that `install.release_logs` has
    #: fetched, as (uid of the pod, container, number of restarts)
    failure_logs: dict[str, dict[str, tuple[str, ...]]] = field(default_factory=dict)
    fetched_logs: set[tuple[str, str, int]] = field(default_factory=set)
    #: by cluster, the host names that its pods resolve, and the lock for a query. `dns.wait_cluster_dns` writes them
    resolved_names: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    query_locks: dict[str, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))
    #: the clusters in which no pod can run that query
    unqueried_clusters: set[str] = field(default_factory=set)

    async def evaluate(self, rule: Callable[[Proposal], T], readers: Readers | None = None) -> T:
        """Return the result of a pure rule, for the proposal with what the clusters show now. Raises BevelError."""
        now = replace(self.proposal, running=begin_observation(self.network, self.clusters), decisions=self.decisions)
        return await apply_rule(rule, now, self.clusters, readers)

    def access(self, step: Step) -> ConnectedCluster:
        """Return the cluster in which a step acts."""
        return self.clusters[step.cluster]

    def notify(self, step: Step, text: str, *, code: str | None = None) -> None:
        """Send a notice about a step."""
        self.emit(Notice(cluster=step.cluster, step=step.id, text=text, code=code))

    def warn(self, step: Step, text: str, *, code: str | None = None) -> None:
        """Send a warning about a step."""
        self.emit(Notice(level="warning", cluster=step.cluster, step=step.id, text=text, code=code))

    def report_wait(self, step: Step, *reasons: str) -> None:
        """Say what a step waits for."""
        self.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=reasons))

    def record_change(self, step: Step) -> None:
        """Note that a step has written its object. A rollback removes it if it is new."""
        self.progress.changed.add(step.id)
        if step.id in self.decisions and self.decisions[step.id].action == "create":
            self.progress.created.add(step.id)

    def pending(self, cluster: str) -> frozenset[ObjectRef]:
        """Return the objects that unfinished steps will still create in a cluster."""
        return self.progress.find_pending_objects(self.plan.steps, cluster)
