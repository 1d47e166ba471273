"""The state that a deployment's steps share. Each piece of state documents which module updates it."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.catch_up_watch import CatchUpWatch
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_answers import Readers, start_observation
from bevel_tui.clusters.state.lease import Lease
from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl, WorkSignal
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.backend_interface import Diagnoser
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.check_round import CheckRound
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.handoffs import Handoffs
from bevel_tui.operations.deploy.run.stall_watch import StallWatch
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.identity.consortium import explain_wait
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed import stored_records
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.events import OPERATOR_AWAITED, Notice, StepWaiting
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.steps import CheckStep, ObjectRef, ReleaseStep, Step, StepNeed

T = TypeVar("T")


@dataclass(slots=True)
class Schedule:
    """Ordering constraints beyond the plan's dependencies. Set by `execute_plan` before the first step runs."""

    #: The milestones of each release that other steps wait for, instead of waiting for it to finish.
    parts: dict[str, set[StepNeed]] = field(default_factory=dict)
    #: The nodes that are changed one at a time. Each must rejoin the ledger before the next one is changed.
    in_turn: frozenset[str] = frozenset()
    #: For each step, the dependencies that only have to finish, whether or not they succeed.
    after: dict[str, tuple[str, ...]] = field(default_factory=dict)
    #: For each step, the steps that it waits for so that no route is cut off. See `plan.decide.gateways.route_switch`.
    route_order: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    #: For each node's step, the release of routes that it applies just before it stops the node.
    node_routes: Mapping[str, ReleaseStep] = field(default_factory=dict)
    #: Decides when a node can safely be stopped. None if no running node will change.
    stops: NodeStops | None = None
    #: Ensures that `reset_raft_leader` restarts the other nodes only once, however many steps are waiting for it.
    leader_reset: asyncio.Lock = field(default_factory=asyncio.Lock)
    is_leader_reset: bool = False


@dataclass(slots=True)
class Rollout:
    """How far a change has spread over the nodes, by step ID. Updated by `install.rollout`."""

    #: The pod templates that each changed node has worked with (see `rollout_marks`).
    marks: dict[str, str] = field(default_factory=dict)
    #: The nodes that a change had broken before this run, and those that were down or cut off for any reason.
    broken_ids: frozenset[str] = frozenset()
    idle_ids: frozenset[str] = frozenset()
    #: The working nodes that this run has changed, and those among them whose steps are still running.
    restarted_ids: set[str] = field(default_factory=set)
    restarting_ids: set[str] = field(default_factory=set)
    #: The changed nodes that were seen to take part in the ledger, and those that have made another node's step fail.
    confirmed_ids: set[str] = field(default_factory=set)
    blocking_ids: set[str] = field(default_factory=set)
    #: The node that is the first to get a kind of change, with that kind, and the kinds that have been tried.
    trial: tuple[str, frozenset[str]] | None = None
    trial_ended: asyncio.Event = field(default_factory=asyncio.Event)
    tried_kinds: set[frozenset[str]] = field(default_factory=set)


@dataclass(slots=True)
class ImageDigests:
    """The digests of the user's images. Updated by `install.pin_images`."""

    #: Those that the run has pushed, by tagged name.
    built: Mapping[str, str] = field(default_factory=dict)
    #: Those that the releases get, by `TaggedImage.key`. The lock makes all organizations get the same one.
    chosen: dict[str, str] = field(default_factory=dict)
    locks: dict[str, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))


@dataclass(slots=True)
class CheckProgress:
    """The state of a deployment's checks.

    The first five fields are set when the checks are planned, and the check steps update the others.
    """

    #: The check steps at the end of a deployment, which are not part of the plan.
    final_steps: tuple[CheckStep, ...] = ()
    #: The clusters whose in-cluster checks an earlier run left pending (see `interrupted_checks`).
    pending_clusters: frozenset[str] = frozenset()
    #: The marks that an earlier run's failed checks have left, by cluster.
    failed_marks: Mapping[str, str] = field(default_factory=dict)
    #: Whether this run starts or resumes the network's first deployment.
    is_first_deployment: bool = False
    #: Whether the test transaction of a first deployment or a recovery has yet to succeed.
    needs_transaction: bool = False
    results: CheckResults = field(default_factory=CheckResults)
    #: The round that the final steps share, once the first of them has started.
    final_round: CheckRound | None = None
    #: What the nodes have responded during the plan's check steps, in a run that changes nothing.
    early_snapshot: Snapshot | None = None

    @property
    def pending_mark(self) -> str | None:
        """The value that marks the final checks as pending in the inventory, or None if there are no final checks."""
        if not self.final_steps:
            return None
        if not self.needs_transaction:
            return stored_records.MATRIX
        return stored_records.TRANSACTION if self.is_first_deployment else stored_records.LATER_TRANSACTION


@dataclass(slots=True, kw_only=True)
class RunContext:
    """The state that steps share while a proposal is executed. Use it only from the event loop's thread.

    `progress`, `stalls`, `clusters` and `leases` are shared with the `Run`. `control` is None for an unattended run.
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
    stalls: StallWatch
    #: Initially the proposal's decisions. A step's entry is replaced if it is re-evaluated after a failure or removal.
    decisions: dict[str, Decision]
    diagnose: Diagnoser | None = None
    work: WorkSignal = field(default_factory=WorkSignal)
    schedule: Schedule = field(default_factory=Schedule)
    rollout: Rollout = field(default_factory=Rollout)
    images: ImageDigests = field(default_factory=ImageDigests)
    checks: CheckProgress = field(default_factory=CheckProgress)
    handoffs: Handoffs = field(default_factory=Handoffs)
    #: The logs of failed containers, keyed by cluster and then ``namespace/pod/container``. `fetched_logs` records
    #: which logs `install.release_logs` has already read, as (pod UID, container, restart count).
    failure_logs: dict[str, dict[str, tuple[str, ...]]] = field(default_factory=dict)
    fetched_logs: set[tuple[str, str, int]] = field(default_factory=set)
    #: The releases in which `install.wait_until_ready` has seen a container run. Only these can have failed to connect.
    started_releases: set[str] = field(default_factory=set)
    #: The hostnames that each cluster's pods can resolve, and a lock per cluster for querying them. Both are managed by
    #: `dns.wait_cluster_dns`.
    resolved_names: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    query_locks: dict[str, asyncio.Lock] = field(default_factory=lambda: defaultdict(asyncio.Lock))
    #: The clusters in which no pod could be started to run that query.
    unqueried_clusters: set[str] = field(default_factory=set)
    #: When `wait_for_nodes` last gave up on each node, by step ID.
    stalled_nodes: dict[str, float] = field(default_factory=dict)
    _catch_up: CatchUpWatch | None = None

    @property
    def catch_up(self) -> CatchUpWatch:
        """Follows the nodes that are catching up, and restarts the time limits whenever one makes progress."""
        if self._catch_up is None:
            steps = self.proposal.all_steps
            on_progress = self.work.report_progress
            self._catch_up = CatchUpWatch(self.network, steps, self.clusters, on_progress, self._is_installed)
        return self._catch_up

    def _is_installed(self, node: LedgerNode) -> bool:
        decision = self.decisions.get(node.id)
        return not node.managed or decision is None or bool(decision.records) or node.id in self.progress.changed

    async def evaluate(self, rule: Callable[[Proposal], T], readers: Readers | None = None) -> T:
        """Apply a pure rule to the proposal, using the current state of the clusters. Raises BevelError."""
        now = replace(self.proposal, running=start_observation(self.network, self.clusters), decisions=self.decisions)
        return await apply_rule(rule, now, self.clusters, readers)

    def access(self, step: Step) -> ConnectedCluster:
        """Return the connection to the step's cluster."""
        return self.clusters[step.cluster]

    def notify(self, step: Step, text: str, *, code: str | None = None) -> None:
        """Emit a notice about a step."""
        self.emit(Notice(cluster=step.cluster, step=step.id, text=text, code=code))

    def warn(self, step: Step, text: str, *, code: str | None = None) -> None:
        """Emit a warning about a step."""
        self.emit(Notice(level="warning", cluster=step.cluster, step=step.id, text=text, code=code))

    def report_wait(self, step: Step, *reasons: str) -> None:
        """Report what a step is waiting for."""
        self.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=reasons))

    def await_operators(self, step: Step, wait: OperatorWait) -> Result | None:
        """Report that a step needs other operators. Return its result if the run leaves it for later."""
        if self.proposal.agreement is not None:
            wait = explain_wait(self.proposal.agreement, wait)
        self.progress.waits[step.id] = wait
        if not self.options.waits_for_others or wait.source == "preset":
            return Result("skipped", f"waits for {wait}", code=OPERATOR_AWAITED)
        self.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=(str(wait),), operators=wait))
        return None

    def record_change(self, step: Step) -> None:
        """Record that a step has written its object, so that a rollback can remove the object if it is new."""
        self.progress.changed.add(step.id)
        if step.id in self.decisions and self.decisions[step.id].action == "create":
            self.progress.created.add(step.id)

    def pending(self, cluster: str) -> frozenset[ObjectRef]:
        """Return the objects that unfinished steps have yet to create in a cluster."""
        return self.progress.find_pending_objects(self.plan.steps, cluster)
