"""The building blocks of a `RunView`, which track objects, steps, organizations, domains and clusters."""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.platforms.common.step_ids import RELEASE_PURPOSES, describe_material
from bevel_tui.records import events
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.findings import Finding
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.text.display.state_labels import OBJECT_DISPLAY_STATES, word

StepState = Literal["planned", "running", "ok", "unchanged", "failed", "timed-out", "skipped", "cancelled"]

#: final states of a step within a run
ENDED: frozenset[StepState] = frozenset({"ok", "unchanged", "failed", "timed-out", "skipped", "cancelled"})
DONE: frozenset[StepState] = frozenset({"ok", "unchanged"})
BAD: frozenset[StepState] = frozenset({"failed", "timed-out"})

#: maximum number of notices and log lines to keep in memory; the journal has all of them
KEPT = 200
#: seconds for which a step is making progress after the list of what it awaits has become shorter
_ADVANCING_SECONDS = 30.0
_OUTCOMES: dict[ExitCode, events.RunOutcome] = {
    ExitCode.OK: "ok",
    ExitCode.USAGE: "unusable",
    ExitCode.CLUSTER: "unusable",
    ExitCode.TIMEOUT: "timed-out",
    ExitCode.UNREACHABLE: "unreachable",
    ExitCode.CHANGES: "ok",
    ExitCode.WAITING: "waiting",
    ExitCode.INTERRUPTED: "interrupted",
}


def make_last_event(
    code: ExitCode, error: str | None, remedy: str | None, *, time: float, duration: float = 0.0
) -> events.RunFinished:
    """Create the final event for a run that ended without emitting one."""
    outcome = _OUTCOMES.get(code, "failed")
    return events.RunFinished(
        time=time, outcome=outcome, exit_code=int(code), duration=duration, error=error, remedy=remedy
    )


def refused(finished: events.RunFinished) -> bool:
    """Return whether the run ended before its first step, which means that nothing was changed."""
    return finished.code is not None and not finished.steps


@dataclass(slots=True)
class ResourceView:
    """The state of a Kubernetes object during a run. `since` is the time of its last state change."""

    kind: str
    namespace: str | None
    name: str
    state: str
    message: str = ""
    since: float = 0.0

    def evaluate(self, *, has_failed: bool) -> tuple[str, str]:
        """Return the object's display state (which selects its symbol) and its label.

        `has_failed` means that the object's step has failed and is no longer waiting for the object.
        """
        if has_failed and self.state in ("pending", "progressing"):
            return "failed", "not ready"
        return OBJECT_DISPLAY_STATES.get(self.state, "planned"), self.state.replace("progressing", "starting")


@dataclass(slots=True)
class StepView:
    """The state of a step during a run. Times are in seconds since the epoch, and durations are in seconds."""

    id: str
    kind: str
    cluster: str
    namespace: str | None = None
    organization: str | None = None
    release: str | None = None
    chart: str | None = None
    needs: tuple[str, ...] = ()
    estimate: float = 0.0
    is_node: bool = False
    existed: bool = False
    state: StepState = "planned"
    started: float | None = None
    finished: float | None = None
    duration: float = 0.0
    attempt: int = 0
    budget: float | None = None
    waiting_for: tuple[str, ...] = ()
    waiting_since: float | None = None
    #: The nodes behind the first entries of `waiting_for`, if the step is waiting for them to catch up.
    awaited_nodes: tuple[events.NodeProgress, ...] = ()
    #: what the step awaits from other operators, or did until it ended
    operators: OperatorWait | None = None
    #: whether the step was left for a later run, because it or one that it needs waits for other operators
    is_postponed: bool = False
    applied: events.ReleaseApplied | None = None
    resources: dict[tuple[str, str | None, str], ResourceView] = field(default_factory=dict)
    findings: list[Finding] = field(default_factory=list)
    reason: str | None = None
    kept_by: str | None = None
    remedy: str | None = None
    #: the most recent log lines and events; the journal has all of them
    logs: deque[events.LogLine] = field(default_factory=lambda: deque(maxlen=KEPT))
    history: deque[tuple[float, str]] = field(default_factory=lambda: deque(maxlen=KEPT))
    #: the position among the steps that have the same place and purpose
    ordinal: int = 1
    is_rollback: bool = False
    #: the latest report of a stall, unless the step has made progress since
    stall: events.StepStalled | None = None
    #: `StepFinished.code`
    code: str | None = None
    #: when the list of what the step awaits last became shorter, and its length in the latest report of a stall
    _advanced_at: float = field(default=float("-inf"), repr=False)
    _stalled_count: int = field(default=0, repr=False)

    @property
    def label(self) -> str:
        """The release name, or the step ID without its cluster."""
        if self.release:
            return self.release
        short = self.id.removeprefix(f"{self.cluster}/")
        return f"namespace {short}" if self.kind == "namespace" else short

    @property
    def ended(self) -> bool:
        """Whether the step has reached a final state."""
        return self.state in ENDED

    @property
    def has_findings(self) -> bool:
        """Whether the step is running and has a finding."""
        return self.state == "running" and bool(self.findings)

    @property
    def is_current(self) -> bool:
        """Whether the step is running or has failed."""
        return self.state == "running" or self.state in BAD

    def elapsed(self, now: float) -> float:
        """Return the step's duration in seconds, or the time until `now` if it has not finished."""
        if self.finished is not None and self.ended:
            return self.duration
        return max(0.0, now - self.started) if self.started is not None else 0.0

    def start(self, event: events.StepStarted) -> None:
        """Mark the step as running, whether this is its first attempt or a retry."""
        self.state = "running"
        self.started = event.time
        self.finished = None
        self.attempt = event.attempt
        self.budget = event.budget
        self.awaited_nodes = ()
        self.operators = None
        self.waiting_for = ()
        self.reason = None
        self.remedy = None
        attempt_text = f", attempt {event.attempt}" if event.attempt > 1 else ""
        self.history.append((event.time, f"started{attempt_text}"))

    def wait(self, event: events.StepWaiting) -> None:
        """Record what the step is waiting for. `waiting_since` is only reset if that has changed."""
        self.awaited_nodes = event.nodes
        self.operators = event.operators
        if len(event.waiting_for) < len(self.waiting_for):
            self._advanced_at = event.time
            self.stall = self.stall if self.stall and (self.stall.causes or self.stall.is_holding) else None
        if self.waiting_for != event.waiting_for:
            self.waiting_for = event.waiting_for
            self.waiting_since = event.time

    def finish(self, event: events.StepFinished) -> None:
        """Record the step's outcome."""
        self.kept_by = event.kept_by
        self.code = event.code
        self.state = event.outcome
        self.finished = event.time
        self.duration = event.duration
        self.reason = event.reason
        self.remedy = event.remedy
        self.waiting_for = ()
        self.history.append((event.time, word(event.outcome) + (f": {event.reason}" if event.reason else "")))

    def requeue(self) -> None:
        """Reset the step for a retry, clearing its earlier problems."""
        self.state = "planned"
        self.is_postponed = False
        self.finished = None
        self.duration = 0.0
        self.reason = None
        self.remedy = None
        self.waiting_for = ()
        self.findings.clear()
        self.stall = None

    def record_stall(self, event: events.StepStalled) -> None:
        """Record that the step is stalled or has gone on, and drop the findings that are no longer its causes."""
        outdated = set(self.stall.causes if self.stall is not None else ()).difference(event.causes)
        self.findings = [finding for finding in self.findings if finding.id not in outdated]
        if len(event.waiting_for) < self._stalled_count and not event.is_over:
            self._advanced_at = event.time
        self._stalled_count = len(event.waiting_for)
        is_advancing = event.time - self._advanced_at < _ADVANCING_SECONDS and not (event.causes or event.is_holding)
        self.stall = None if event.is_over or is_advancing else event

    def record_release(self, event: events.ReleaseApplied) -> None:
        """Record that Helm has applied the step's release."""
        self.applied = event
        self.chart = event.chart
        revision = f", revision {event.revision}" if event.revision is not None else ""
        self.history.append((event.time, f"Helm {event.action} {event.chart} {event.chart_version}{revision}"))

    def record_resource(self, event: events.ResourceChanged) -> None:
        """Record a state change in one of the step's objects."""
        key = (event.kind, event.namespace, event.name)
        self.resources[key] = ResourceView(*key, state=event.state, message=event.message, since=event.time)
        suffix = f": {event.message}" if event.message else ""
        self.history.append((event.time, f"{event.kind} {event.name} {event.state}{suffix}"))

    def add_finding(self, event: events.FindingRaised) -> None:
        """Add a finding, replacing any earlier finding with the same code and object."""
        finding = event.finding
        findings = {known.id: known for known in self.findings}
        if finding.id not in findings or findings[finding.id].cause != finding.cause:
            self.history.append((event.time, f"{finding.code}: {finding.cause}"))
        self.findings = list((findings | {finding.id: finding}).values())


def describe_purpose(step: StepView) -> str:
    """Return the release name or a short description of what the step does."""
    return f"undo {_describe_work(step)}" if step.is_rollback else _describe_work(step)


def _describe_work(step: StepView) -> str:
    if step.kind == "handoff":
        material, _, route = step.id.removeprefix("handoff/").partition("/")
        target = route.rpartition("->")[2].partition("/")[0]
        words = describe_material(material)
        return f"send {words} to {target}" if "->" in route else f"share {words}"
    if step.kind == "check":
        return "checks from a pod" if step.id == f"{step.cluster}/matrix" else "checks from this machine"
    if step.kind == "links":
        return "link test"
    if step.kind == "keys":
        return f"keys for {step.id.rpartition('/')[2]}"
    label = re.sub(r"-[0-9a-f]{8}$", "", step.label)  # the digest that distinguishes releases means nothing to users
    label = RELEASE_PURPOSES.get(label, label)
    return {"address": "gateway address", "dns": "DNS records", "cluster": "cluster"}.get(step.kind, label)


@dataclass(slots=True)
class OrganizationView:
    """An organization's steps in one cluster. If `name` is None, these are the cluster's own steps."""

    name: str | None
    steps: dict[str, StepView] = field(default_factory=dict)


@dataclass(slots=True)
class DnsView:
    """The DNS state of a domain. `ready` holds the addresses once its hostnames resolve to the gateway."""

    step: str
    waiting: events.DnsWaiting | None = None
    since: float = 0.0
    ready: tuple[str, ...] | None = None


@dataclass(slots=True)
class ClusterProgress:
    """A cluster's progress during a run, including its organizations, gateway, domains and checks."""

    name: str
    simulated: bool = False
    organizations: dict[str | None, OrganizationView] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()
    service: str | None = None
    domains: dict[str, DnsView] = field(default_factory=dict)
    checks: dict[tuple[str, str, str], CheckResult] = field(default_factory=dict)

    def take(self, result: CheckResult) -> None:
        """Store a check result, replacing any earlier result for the same check."""
        self.checks[(result.id, result.target, result.vantage)] = result

    @property
    def steps(self) -> Iterator[StepView]:
        """All steps in the cluster."""
        for organization in self.organizations.values():
            yield from organization.steps.values()

    def counts(self) -> Counter[StepState]:
        """Return the number of steps in each state."""
        return Counter(step.state for step in self.steps)
