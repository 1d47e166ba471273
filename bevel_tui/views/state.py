"""Build the state of a run from its events. All views of the run are drawn from this state.

The same events always produce the same `RunView`. An event for an unknown step creates that step, so that events from a
later version do not cause errors.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from bevel_tui.records import events
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import AnyEvent
from bevel_tui.records.findings import Finding
from bevel_tui.records.operator_waits import OperatorWait, merge_waits
from bevel_tui.views.run_parts import (
    BAD,
    DONE,
    KEPT,
    ClusterProgress,
    DnsView,
    OrganizationView,
    StepState,
    StepView,
    describe_purpose,
)

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

#: extra seconds by which any step may overrun its estimate before the remaining time is considered unknown
_GRACE_SECONDS = 30.0


@dataclass(slots=True)
class RunView:
    """The state of a run. `revision` is the number of events applied, and `now` is the time of the latest one."""

    run: str = ""
    command: str = "deploy"
    network: str = ""
    platform: str = ""
    plan: str = ""
    helm: str | None = None
    simulated: tuple[str, ...] = ()
    started: float | None = None
    #: when the first step started, which can be before the run starts because `--local` creates the clusters first
    first_step: float | None = None
    now: float = 0.0
    revision: int = 0
    clusters: dict[str, ClusterProgress] = field(default_factory=dict)
    steps: dict[str, StepView] = field(default_factory=dict)
    critical_path: tuple[str, ...] = ()
    findings: list[tuple[str | None, Finding]] = field(default_factory=list)
    notices: list[events.Notice] = field(default_factory=list)
    logs: list[events.LogLine] = field(default_factory=list)
    handoffs: list[events.HandoffMoved] = field(default_factory=list)
    interrupted: int = 0
    paused: bool = False
    #: failed steps that are waiting for the user to retry them, after all other steps have finished
    held: tuple[str, ...] = ()
    rolling_back: bool = False
    finished: events.RunFinished | None = None
    #: whether `destroy` only stops the network
    keeps_data: bool = False
    #: the cluster of each organization that another operator runs, which the events don't tell; see `add_operators`
    others: dict[str, str] = field(default_factory=dict, kw_only=True)
    #: whether the run itself sends and fetches bundles
    has_exchange: bool = field(default=False, kw_only=True)
    #: what a deployment set out to change
    changes: tuple[ChangeRow, ...] = field(default=(), kw_only=True)
    #: the number of steps for each (cluster, label), and the total number of steps when that was last counted
    _labels: Counter[tuple[str, str]] = field(default_factory=Counter, repr=False)
    _counted: int = 0
    _purposes: Counter[tuple[str, str | None, str]] = field(default_factory=Counter, repr=False)
    _links: dict[tuple[str, str], CheckResult] = field(default_factory=dict, repr=False)
    _retries: dict[tuple[str, ...], events.CheckRetried] = field(default_factory=dict, repr=False)

    @classmethod
    def of(cls, events: Iterable[AnyEvent]) -> RunView:
        """Build a view by applying the events in order."""
        view = cls()
        for event in events:
            view.apply(event)
        return view

    def apply(self, event: AnyEvent) -> None:
        """Apply an event to the view. This never raises an exception, whatever the event contains."""
        self.revision += 1
        self.run = self.run or event.run
        self.now = max(self.now, event.time)
        self._update_run(event)
        self._update_cluster(event)
        self._update_step(event)
        self._annotate_step(event)

    # ------------------------------------------------------------ queries

    def elapsed(self, now: float | None = None) -> float:
        """Return the seconds since the run started, including the time to create its clusters."""
        begin = min((time for time in (self.first_step, self.started) if time is not None), default=None)
        if self.finished is not None:
            return self.finished.duration + (self.started - begin if self.started and begin else 0.0)
        return max(0.0, (self.now if now is None else now) - begin) if begin is not None else 0.0

    def list_missing_domains(self) -> list[events.DnsWaiting]:
        """Return the domains whose DNS records were missing when last checked, even if the run has finished.

        After an interruption, those of simulated clusters are left out, because the sandbox was about to create them.
        """
        domains = (domain for cluster in self.clusters.values() for domain in cluster.domains.values())
        missing = [domain.waiting for domain in domains if domain.waiting is not None and domain.ready is None]
        if self.finished is not None and self.finished.outcome == "interrupted":
            return [event for event in missing if event.cluster not in self.simulated]
        return missing

    def list_awaited_domains(self) -> list[events.DnsWaiting]:
        """Return the domains whose DNS records a step is currently waiting for."""
        missing = self.list_missing_domains()
        return [event for event in missing if event.step not in self.steps or self.steps[event.step].state == "running"]

    def needs_manual_records(self, domain: events.DnsWaiting) -> bool:
        """Return whether the user has to create a domain's records manually."""
        return domain.mode == "manual" and domain.cluster not in self.simulated

    def list_absent_clusters(self) -> list[str]:
        """Return the operator's clusters that take no part in the run."""
        return [str(notice.cluster) for notice in self.notices if notice.code == events.CLUSTER_ABSENT]

    def is_change_held(self) -> bool:
        """Return whether the run has ended with a node that a change has broken."""
        return any(notice.code == events.CHANGE_HELD for notice in self.notices)

    def count_kept_releases(self) -> int:
        """Return the number of releases that a removal skipped because other tools manage them."""
        return sum(step.kind == "release" and step.kept_by is not None for step in self.steps.values())

    def list_retries(self) -> list[events.CheckRetried]:
        """Return the latest attempt of each check that has failed and is being retried."""
        if not any(step.kind == "check" and step.state == "running" for step in self.steps.values()):
            return []
        return [attempt for attempt in self._retries.values() if attempt.result.status == "failed"]

    def list_failing_links(self) -> list[events.CheckRetried]:
        """Like `list_retries`, but without the ledger checks, which fail in every deployment until the nodes have
        connected.
        """
        return [attempt for attempt in self.list_retries() if attempt.result.category != "ledger"]

    def estimate_time_left(self, now: float | None = None) -> float | None:
        """Estimate the remaining seconds.

        Return None if that depends on the user, or if a step is far behind its estimate.
        """
        if self.finished is not None or self.held or self.paused or self.interrupted or self.list_awaited_domains():
            return None
        now = self.now if now is None else now
        pace = self.pace()
        if any(_is_unpredictable(step, now, pace) for step in self.steps.values()):
            return None
        seconds, _ = self.remaining(now)
        return seconds if seconds >= 1 else None

    def list_steps(self, *states: StepState) -> list[StepView]:
        """Return the steps that are in any of the given states, in plan order."""
        return [step for step in self.steps.values() if step.state in states]

    def list_needs(self, step: StepView) -> list[StepView]:
        """Return the steps in this run that `step` depends on."""
        return [self.steps[name] for name in step.needs if name in self.steps]

    def counts(self) -> Counter[StepState]:
        """Return the number of steps in each state."""
        return Counter(step.state for step in self.steps.values())

    def name(self, step: StepView) -> str:
        """Return the step's label, prefixed with its organization if another step in the cluster has the same label."""
        if len(self.steps) != self._counted:
            self._counted = len(self.steps)
            self._labels = Counter((each.cluster, each.label) for each in self.steps.values())
        is_ambiguous = self._labels[step.cluster, step.label] > 1 and step.organization
        return f"{step.organization}/{step.label}" if is_ambiguous else step.label

    @property
    def checks(self) -> tuple[CheckResult, ...]:
        """All check results, grouped by cluster."""
        return tuple(result for cluster in self.clusters.values() for result in cluster.checks.values())

    @property
    def links(self) -> tuple[CheckResult, ...]:
        """The latest result of the early test of each link."""
        return tuple(self._links.values())

    def list_holding_steps(self) -> list[StepView]:
        """Return the link steps that keep the new nodes from being installed, or did so when the run ended."""
        steps = self.list_steps("running", "cancelled", *BAD)
        return [step for step in steps if step.stall is not None and step.stall.is_holding]

    def list_check_causes(self) -> list[Finding]:
        """Return the errors that the diagnosis has given as the causes of failed check steps."""
        steps = [step for step in self.list_steps(*BAD) if step.kind == "check"]
        return [finding for step in steps for finding in step.findings if finding.severity == "error"]

    def list_stalled_steps(self) -> list[StepView]:
        """Return the running steps that make no progress. Neither a link test nor a wait for an operator counts."""
        steps = [step for step in self.list_steps("running") if step.stall is not None and step.kind != "links"]
        return [step for step in steps if not self.is_external(step)]

    def add_operators(self, network: Network | None) -> None:
        """Record which organizations other operators run."""
        self.others = {one.name: one.cluster for one in network.organizations if not one.managed} if network else {}

    def is_external(self, step: StepView) -> bool:
        """Return whether a step belongs to another operator, or has waited for one."""
        if step.operators is not None or step.organization is not None:
            return step.operators is not None or step.organization in self.others
        residents = filter(None, self.clusters[step.cluster].organizations)
        return step.cluster in self.others.values() and all(name in self.others for name in residents)

    def list_operator_waits(self) -> tuple[OperatorWait, ...]:
        """Return what the run awaits from other operators, or did when it ended."""
        if self.finished is not None:
            return self.finished.waits
        return merge_waits(step.operators for step in self.list_steps("running") if step.operators)

    @property
    def endpoints(self) -> tuple[events.EndpointSummary, ...]:
        """The network's endpoints. Empty until the run has finished."""
        return self.finished.endpoints if self.finished else ()

    @property
    def open_findings(self) -> tuple[tuple[str | None, Finding], ...]:
        """The (step ID, finding) pairs that are still open because their step has not succeeded, errors first."""
        done = {step.id for step in self.list_steps(*DONE)}
        still_open = [(step, finding) for step, finding in self.findings if step not in done]
        order = {"error": 0, "warning": 1, "info": 2}
        return tuple(sorted(still_open, key=lambda item: order[item[1].severity]))

    def pace(self) -> float:
        """Return the ratio of actual to estimated duration for the finished steps, or 1.0 if none have finished."""
        # a DNS step only measures how fast the user was
        done = [s for s in self.list_steps("ok") if s.estimate > 0 and s.duration > 0 and s.kind != "dns"]
        if not done:
            return 1.0
        # early steps are short and are a poor guide to the long ones, so the estimates keep some weight
        known = max(step.estimate for step in self.steps.values())
        took = sum(step.duration for step in done)
        estimated = sum(step.estimate for step in done)
        return min(20.0, max(0.01, (took + known) / (estimated + known)))

    def remaining(self, now: float | None = None) -> tuple[float, tuple[str, ...]]:
        """Return the duration in seconds and the step IDs, in order, of the longest remaining path.

        Estimates are scaled by the pace of this run. Steps that will not run are ignored.
        """
        now = self.now if now is None else now
        pace = self.pace()
        seconds: dict[str, float] = {}
        paths: dict[str, tuple[str, ...]] = {}
        for step in self._sort_topologically():
            # an overdue step adds no time, but its dependants still wait for it
            needs = [
                (seconds[need.id], not need.ended, need.id) for need in self.list_needs(step) if need.id in seconds
            ]
            seconds[step.id], is_open, slowest = max(needs, default=(0.0, False, ""))
            paths[step.id] = paths[slowest] if seconds[step.id] > 0 or is_open else ()
            if not step.ended:
                seconds[step.id] += max(0.0, step.estimate * pace - step.elapsed(now))
                paths[step.id] += (step.id,)
        last = max(seconds, key=seconds.__getitem__, default=None)
        return (0.0, ()) if last is None else (seconds[last], paths[last])

    def _sort_topologically(self) -> list[StepView]:
        """Return the steps in dependency order, ignoring cycles."""
        ordered: dict[str, StepView] = {}
        visited: set[str] = set()
        for root in self.steps:
            stack: list[tuple[str, bool]] = [(root, False)]
            while stack:
                name, left = stack.pop()
                if left:
                    ordered.setdefault(name, self.steps[name])
                    continue
                if name in visited or name not in self.steps:
                    continue
                visited.add(name)
                stack.append((name, True))
                stack.extend((need, False) for need in self.steps[name].needs if need not in visited)
        return list(ordered.values())

    # ------------------------------------------------------------ event handling

    def _update_run(self, event: AnyEvent) -> None:
        match event:
            case events.RunStarted():
                self._start_run(event)
            case events.ChangesPlanned():
                self.changes = event.rows
            case events.RunPaused():
                self.paused = event.paused
            case events.RunHeld():
                self.held = event.steps
            case events.RollbackStarted():
                self.rolling_back = True
                self._add_planned_steps(event.steps)
            case events.Interrupted():
                self.interrupted = max(self.interrupted, event.stage)
            case events.RunFinished():
                self.finished = event
            case events.Notice():
                older_effects = [notice for notice in self.notices[: 1 - KEPT] if notice.is_effect]
                self.notices = [*older_effects, *self.notices[1 - KEPT :], event]
            case events.LogLine():
                self.logs = [*self.logs[1 - KEPT :], event]

    def _update_cluster(self, event: AnyEvent) -> None:
        match event:
            case events.AddressKnown():
                self._record_address(event)
            case events.DnsWaiting():
                domain = self._ensure_domain(event)
                domain.waiting = event
                domain.ready = None
            case events.DnsReady():
                self._ensure_domain(event).ready = event.addresses
            case events.CheckDone():
                self._ensure_cluster(event.result.cluster).take(event.result)
                self._retries.pop(_identify_check(event.result), None)
            case events.CheckRetried():
                self._retries[_identify_check(event.result)] = event
            case events.LinksTested():
                self._links.update({(result.vantage, result.cluster): result for result in event.results})
            case events.FindingRaised():
                self._record_finding(event)

    def _update_step(self, event: AnyEvent) -> None:
        match event:
            case events.StepStarted():
                self.first_step = event.time if self.first_step is None else self.first_step
                self._ensure_step(event.step, event.kind, event.cluster, event.namespace, event.release).start(event)
            case events.StepWaiting():
                self._ensure_step(event.step, cluster=event.cluster).wait(event)
            case events.StepStalled():
                step = self._ensure_step(event.step, cluster=event.cluster)
                step.record_stall(event)
                self.findings = [(name, one) for name, one in self.findings if name != step.id or one in step.findings]
            case events.StepFinished():
                self._ensure_step(event.step, event.kind, event.cluster).finish(event)
            case events.ReleaseApplied():
                self._ensure_step(event.step, "release", event.cluster, event.namespace, event.release).record_release(
                    event
                )
            case events.ResourceChanged():
                self._ensure_step(event.step, cluster=event.cluster).record_resource(event)
            case events.StepRequeued():
                self._ensure_step(event.step, cluster=event.cluster).requeue()
                self.findings = [(step, finding) for step, finding in self.findings if step != event.step]

    def _is_postponed(self, step: StepView) -> bool:
        """Return whether other operators are the only reason why a step was skipped."""
        if step.code is not None or self.interrupted:
            return step.code == events.OPERATOR_AWAITED
        # A question to the ledger also waits for steps that are not among its needs.
        obstacles = self.list_needs(step) if self.list_steps(*BAD) else list(self.steps.values())
        return any(one.is_postponed for one in obstacles) and all(one.state not in BAD for one in obstacles)

    def _annotate_step(self, event: AnyEvent) -> None:
        match event:
            case events.StepFinished(outcome="skipped"):
                self.steps[event.step].is_postponed = self._is_postponed(self.steps[event.step])
            case events.HandoffMoved():
                self._record_handoff(event)
            case events.Notice(step=str(step)):
                self._ensure_step(step, cluster=event.cluster or "").history.append((event.time, event.text))
            case events.LogLine(step=str(step)):
                self._ensure_step(step, cluster=event.cluster or "").logs.append(event)
            case events.BudgetExtended(step=str(step)):
                self._ensure_step(step).budget = event.budget

    def _start_run(self, event: events.RunStarted) -> None:
        self.command = event.command
        self.keeps_data = event.keeps_data
        self.has_exchange = event.has_exchange
        self.network = event.network
        self.platform = event.platform
        self.plan = event.plan
        self.helm = event.helm
        self.simulated = event.simulated
        self.started = event.time
        self.critical_path = event.critical_path
        for name in event.clusters:
            self._ensure_cluster(name)
        self._add_planned_steps(event.steps)
        for cluster in self.clusters.values():
            cluster.simulated = cluster.name in event.simulated

    def _add_planned_steps(self, steps: Iterable[events.PlannedStep]) -> None:
        for planned in steps:
            if planned.id not in self.steps:
                self._add_step(StepView(**dict(planned), is_rollback=self.rolling_back))

    def _ensure_cluster(self, name: str) -> ClusterProgress:
        if name not in self.clusters:
            self.clusters[name] = ClusterProgress(name, simulated=name in self.simulated)
        return self.clusters[name]

    def _ensure_step(
        self, id_: str, kind: str = "", cluster: str = "", namespace: str | None = None, release: str | None = None
    ) -> StepView:
        if id_ not in self.steps:
            self._add_step(StepView(id_, kind, cluster, namespace, release=release))
        step = self.steps[id_]
        step.kind = step.kind or kind
        return step

    def _add_step(self, step: StepView) -> None:
        owner = None if step.kind == "handoff" else step.organization  # handoffs are listed without their owner
        purpose = (step.cluster, owner, describe_purpose(step))
        self._purposes[purpose] += 1
        step.ordinal = self._purposes[purpose]
        self.steps[step.id] = step
        organizations = self._ensure_cluster(step.cluster).organizations
        organizations.setdefault(step.organization, OrganizationView(step.organization)).steps[step.id] = step

    def _record_handoff(self, event: events.HandoffMoved) -> None:
        held_back = f"; withheld: {', '.join(event.stripped)}" if event.stripped else ""
        summary = f"{event.bytes} bytes from {event.source} to {event.target}{held_back}"
        self._ensure_step(event.step, "handoff", event.cluster).history.append((event.time, summary))
        self.handoffs.append(event)

    def _record_address(self, event: events.AddressKnown) -> None:
        summary = f"{event.service} is at {', '.join(event.addresses)}"
        self._ensure_step(event.step, "address", event.cluster).history.append((event.time, summary))
        cluster = self._ensure_cluster(event.cluster)
        cluster.addresses = event.addresses
        cluster.service = event.service

    def _ensure_domain(self, event: events.DnsWaiting | events.DnsReady) -> DnsView:
        domains = self._ensure_cluster(event.cluster).domains
        return domains.setdefault(event.domain, DnsView(event.step, since=event.time))

    def _record_finding(self, event: events.FindingRaised) -> None:
        if event.finding.cluster:
            self._ensure_cluster(event.finding.cluster)
        if event.step is not None:
            self._ensure_step(event.step, cluster=event.finding.cluster).add_finding(event)
        findings = {(step, finding.id): (step, finding) for step, finding in self.findings}
        findings[event.step, event.finding.id] = (event.step, event.finding)
        self.findings = list(findings.values())


def _is_unpredictable(step: StepView, now: float, pace: float) -> bool:
    if step.state != "running":
        return step.state in BAD
    # checks start early and then wait for the nodes
    is_overdue = step.kind != "check" and step.elapsed(now) > 3 * step.estimate * pace + _GRACE_SECONDS
    is_held_up = step.has_findings or step.stall is not None or step.operators is not None
    return is_overdue or is_held_up or step.kind == "image"


def _identify_check(result: CheckResult) -> tuple[str, ...]:
    return result.cluster, result.id, result.target, result.vantage
