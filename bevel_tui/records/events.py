"""The events that a run emits and that all views consume.

`AnyEvent` is a union discriminated by `type`. ``-o jsonl`` prints one event per line. `EVENT_VERSION` is the version of
the format: within a version, fields may be added but are never renamed. docs/reference/events.md is generated from this
module.
"""

from __future__ import annotations

from typing import Annotated, Literal, Self

from pydantic import BaseModel, ConfigDict, Field, TypeAdapter, model_validator

from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.open_items import OpenItem
from bevel_tui.records.operator_waits import OperatorWait

EVENT_VERSION = 1

StepOutcome = Literal["ok", "unchanged", "failed", "timed-out", "skipped", "cancelled"]
RunOutcome = Literal["ok", "failed", "unusable", "timed-out", "unreachable", "waiting", "interrupted"]


#: A command uses only a few of these classes, so validators are built on first use.
_CONFIG = ConfigDict(frozen=True, extra="forbid", defer_build=True)


class Event(BaseModel):
    """`time` is in seconds since the epoch (UTC). `seq` is the event's sequence number within the run, starting at 0."""

    model_config = _CONFIG

    run: str = ""
    seq: int = 0
    time: float = 0.0


class PlannedStep(BaseModel):
    """A step in the plan, with the fields needed to display it."""

    model_config = _CONFIG

    id: str
    kind: str
    cluster: str
    namespace: str | None = None
    organization: str | None = None
    release: str | None = None
    chart: str | None = None
    needs: tuple[str, ...] = ()
    estimate: float = 0.0
    #: whether the release runs a node or another service of the ledger that has an endpoint
    is_node: bool = False
    #: whether the step's result, such as an installed release, existed before this run
    existed: bool = False


class RunStarted(Event):
    """The first event of a run. `keeps_data` is true if `destroy` only stops the network.

    `has_exchange` is true if the run itself sends bundles to other operators, and fetches theirs.
    """

    type: Literal["run-started"] = "run-started"
    version: int = EVENT_VERSION
    command: Literal["deploy", "destroy", "check"] = "deploy"
    network: str
    plan: str
    platform: str
    clusters: tuple[str, ...]
    simulated: tuple[str, ...] = ()
    helm: str | None = None
    steps: tuple[PlannedStep, ...] = ()
    critical_path: tuple[str, ...] = ()
    keeps_data: bool = False
    has_exchange: bool = False


class ChangesPlanned(Event):
    """Lists what a deployment is about to change, as `plan --diff` does. It is not sent if there is nothing to change.

    A change has happened once all its `steps` have succeeded or, if it has none, once the run has.
    """

    type: Literal["changes-planned"] = "changes-planned"
    rows: tuple[ChangeRow, ...]


class StepStarted(Event):
    """The step has started. `attempt` is the attempt number, starting at 1."""

    type: Literal["step-started"] = "step-started"
    step: str
    kind: str
    cluster: str
    namespace: str | None = None
    release: str | None = None
    attempt: int = 1
    budget: float | None = None


class NodeProgress(BaseModel):
    """A node that is working through blocks. It is at `block`, and must reach `target`, which grows on a busy ledger.

    `seconds_left` is an estimate. It is null until the node has been seen to gain on its target.
    """

    model_config = _CONFIG

    node: str
    activity: Literal["catching-up", "rebuilding-index", "rebuilding-databases"]
    channel: str = ""
    block: int
    target: int | None = None
    seconds_left: float | None = None


class StepWaiting(Event):
    """Lists what a running step is waiting for. This event is sent whenever the list changes.

    If the step is waiting for nodes to catch up, `nodes` has the figures behind the first entries of `waiting_for`.
    If it is waiting for other operators, `operators` says for whom and for what.
    """

    type: Literal["step-waiting"] = "step-waiting"
    step: str
    cluster: str
    waiting_for: tuple[str, ...]
    nodes: tuple[NodeProgress, ...] = ()
    operators: OperatorWait | None = None


class StepStalled(Event):
    """A running step has made no progress for `seconds`, or is held by a blocked link. It keeps waiting.

    `causes` has the `id` of each finding that is known to be a cause now, and replaces the step's earlier list. Each
    finding was sent in a `finding-raised` event; its `id` joins its code, cluster, namespace, kind and name with `/`.
    `waiting_for` is what the step waits for. `is_holding` means that a blocked link keeps the new nodes from being
    installed, which ``--ignore-links`` overrides. If `is_over` is true, the step has made progress again.
    """

    type: Literal["step-stalled"] = "step-stalled"
    step: str
    cluster: str
    seconds: float = 0.0
    waiting_for: tuple[str, ...] = ()
    causes: tuple[str, ...] = ()
    is_holding: bool = False
    is_over: bool = False


class StepFinished(Event):
    """The step has finished. `unchanged` means that no changes were needed.

    `duration` is in seconds. `code` is an error code (docs/reference/changes.md). If a removal skipped the release
    because another tool such as Flux manages it, `kept_by` is the name of that tool. A step that was
    skipped because its cluster takes no part in the run has the code `cluster-absent`. One that gave up while it
    was only waiting for another step has the code `step-awaited`, and one that was left for a later run because it needs
    other operators has the code `operator-awaited`.
    """

    type: Literal["step-finished"] = "step-finished"
    step: str
    kind: str
    cluster: str
    outcome: StepOutcome
    duration: float = 0.0
    reason: str | None = None
    remedy: str | None = None
    code: str | None = None
    kept_by: str | None = None


class ReleaseApplied(Event):
    """Helm has finished an operation on a release, or bevel-tui has restored its objects from Helm's record."""

    type: Literal["release-applied"] = "release-applied"
    step: str
    cluster: str
    namespace: str
    release: str
    action: Literal["install", "upgrade", "adopt", "rollback", "uninstall", "repair"]
    chart: str
    chart_version: str
    chart_source: str
    chart_digest: str
    stand_in: bool = False
    driver: str
    revision: int | None = None


class ResourceChanged(Event):
    """A Kubernetes object that belongs to a step has changed state."""

    type: Literal["resource-changed"] = "resource-changed"
    step: str
    cluster: str
    namespace: str | None = None
    kind: str
    name: str
    state: Literal["pending", "progressing", "ready", "failed", "gone"]
    message: str = ""


class HandoffMoved(Event):
    """Public data was copied from one cluster to a release in another cluster. `stripped` lists the parts that were not
    copied.
    """

    type: Literal["handoff-moved"] = "handoff-moved"
    step: str
    cluster: str
    source: str
    target: str
    bytes: int
    stripped: tuple[str, ...] = ()


class AddressKnown(Event):
    """The addresses of a cluster's gateway: IP addresses, or the load balancer's hostname."""

    type: Literal["address-known"] = "address-known"
    step: str
    cluster: str
    service: str
    addresses: tuple[str, ...]


class DnsRecord(BaseModel):
    """A DNS record to create."""

    model_config = _CONFIG

    name: str
    type: Literal["A", "AAAA", "CNAME", "TXT"]
    value: str
    ttl: int = 300


class DnsChange(BaseModel):
    """The desired records for a name in `zone` (`wanted`), and its current records (`present`; null if unknown).

    `is_private` means that the zone is only visible through resolvers, as with a cloud provider's private zones.
    `is_zone_guessed` means that the zone could not be looked up, so `zone` is only the likeliest one.
    """

    model_config = _CONFIG

    zone: str
    name: str
    wanted: tuple[DnsRecord, ...]
    present: tuple[DnsRecord, ...] | None = None
    is_private: bool = False
    is_zone_guessed: bool = False


class DnsWaiting(Event):
    """The run is waiting for DNS records. The event lists the records to create and the current response from each
    server.

    `zone` is the DNS zone for the records, or null if the zone is not yet known. `mode` is the DNS mode. `service`
    (``namespace/name``) and `context` identify the gateway's Service and its kubeconfig context. `changes` compares the
    records with the contents of their zones.
    """

    type: Literal["dns-waiting"] = "dns-waiting"
    step: str
    cluster: str
    domain: str
    records: tuple[DnsRecord, ...]
    zone_lines: tuple[str, ...] = ()
    servers: dict[str, str] = {}
    mode: Literal["manual", "external-dns", "rfc2136", "skip"] = "manual"
    zone: str | None = None
    service: str | None = None
    context: str | None = None
    changes: tuple[DnsChange, ...] = ()


class DnsReady(Event):
    """The domain resolves to the gateway. `behind` lists resolvers that still return a different answer, along with that answer."""

    type: Literal["dns-ready"] = "dns-ready"
    step: str
    cluster: str
    domain: str
    addresses: tuple[str, ...]
    behind: dict[str, str] = {}


class CheckDone(Event):
    """The result of a reachability check."""

    type: Literal["check-done"] = "check-done"
    step: str | None = None
    result: CheckResult


class CheckRetried(Event):
    """The interim result of a check that will be retried for another `seconds_left` seconds.

    The final result follows in a `check-done` event.
    """

    type: Literal["check-retried"] = "check-retried"
    result: CheckResult
    seconds_left: float = 0.0


class LinksTested(Event):
    """The latest `cluster-link` results from one cluster, or from this machine. They replace earlier ones for the same
    pair.
    """

    type: Literal["links-tested"] = "links-tested"
    results: tuple[CheckResult, ...]


class ShownFacts(BaseModel):
    """What a view needs to show a finding, apart from the finding itself. Empty fields do not apply.

    `problem` and `details` are the cause in short: its main sentence, and those that follow. `change` is the manual
    change behind it, and `symptom` is what that change has broken. `job` is the Job that owns the finding's pod.
    """

    model_config = _CONFIG

    problem: str = ""
    details: tuple[str, ...] = ()
    change: str = ""
    symptom: str = ""
    job: str = ""


class FindingRaised(Event):
    """A problem with a step that is waiting or has failed."""

    type: Literal["finding-raised"] = "finding-raised"
    step: str | None = None
    finding: Finding
    facts: ShownFacts = Field(default_factory=ShownFacts)

    @model_validator(mode="after")
    def _share_facts(self) -> Self:
        """Copy a live finding's facts to the event, and a stored event's back, so that both runs look the same."""
        if "facts" in self.model_fields_set:
            self.__dict__["finding"] = self.finding.with_facts(Facts(**dict(self.facts)))
        else:
            shown = {name: getattr(self.finding.facts, name) for name in ShownFacts.model_fields}
            self.__dict__["facts"] = ShownFacts(**shown)
        return self


class LogLine(Event):
    """An important log line. `source` is ``helm``, ``kubelet`` or ``namespace/pod/container``. `about` is ``problem`` for Helm's
    warnings and for lines that explain a failure, and ``output`` for all other lines.
    """

    type: Literal["log-line"] = "log-line"
    step: str | None = None
    cluster: str | None = None
    source: str
    text: str
    about: Literal["problem", "output"] = "problem"


class Notice(Event):
    """An informational message, for example that a placeholder chart is in use. `code` is set for messages that scripts
    can act on.

    If `is_effect` is true, the message announces what the run will do to the ledger, as `plan --diff` does, and
    `objects` lists the affected Kubernetes objects as `CLUSTER/NAMESPACE/KIND/NAME`. If `result` is set, it replaces
    `text` in the summary of a run that has completed its changes.
    """

    type: Literal["notice"] = "notice"
    level: Literal["info", "warning"] = "info"
    cluster: str | None = None
    step: str | None = None
    text: str
    code: str | None = None
    is_effect: bool = False
    objects: tuple[str, ...] = ()
    result: str | None = None


#: `Notice.code`, and `StepFinished.code` of a skipped step: a cluster takes no part in the deployment
CLUSTER_ABSENT = "cluster-absent"
#: `StepFinished.code`: the step timed out while it was waiting for another step, or gave up because that one failed
STEP_AWAITED = "step-awaited"
#: `Notice.code`: a file in the exchange does not count; the run has published a bundle; a bundle can be exported
BUNDLE_REJECTED = "bundle-rejected"
BUNDLE_PUBLISHED = "bundle-published"
BUNDLE_READY = "bundle-ready"
#: `StepFinished.code` of a skipped step: it needs other operators, and the run does not wait for them
OPERATOR_AWAITED = "operator-awaited"
#: `Notice.code`: the run has ended with a node that a change has broken
CHANGE_HELD = "change-held"
#: `Notice.code`: a removal retained the volumes, keys and genesis
DATA_KEPT = "data-kept"
#: `Notice.code`: the notice lists what a removal is about to delete in one cluster
REMOVAL_LISTED = "removal-listed"
#: `Notice.code`: a removal found nothing to uninstall
NOTHING_INSTALLED = "nothing-installed"
#: `Notice.code`: a cleanup deletes keys or data that no other cluster has
LAST_COPY_DELETED = "last-copy-deleted"
#: `Notice.code`: the latest line in the log of a Job that may take long
JOB_PROGRESS = "job-progress"
#: `Notice.code`: simulated clusters get placeholders instead of Bevel's charts
PLACEHOLDER_CHARTS = "placeholder-charts"


class Interrupted(Event):
    """The user pressed Ctrl+C. In `stage` 1, running operations are allowed to finish; in stage 2, the run stops immediately."""

    type: Literal["interrupted"] = "interrupted"
    stage: Literal[1, 2] = 1


class RunPaused(Event):
    """The user paused the run: running steps continue, and no new ones start. If `paused` is false, the run has resumed."""

    type: Literal["run-paused"] = "run-paused"
    paused: bool = True


class RunHeld(Event):
    """The steps listed in `steps` have failed, all other steps have finished, and the run is waiting for the user to retry. If `steps` is empty, the run
    is no longer waiting, and either continues or ends.
    """

    type: Literal["run-held"] = "run-held"
    steps: tuple[str, ...] = ()


class StepRequeued(Event):
    """A finished step will run again, because the user retried it or a step that it depends on."""

    type: Literal["step-requeued"] = "step-requeued"
    step: str
    cluster: str


class BudgetExtended(Event):
    """The user extended a running step's time limit by `seconds`; the limit is now `budget`. If `step` is null, the extension applies to the
    whole run.
    """

    type: Literal["budget-extended"] = "budget-extended"
    step: str | None = None
    seconds: float
    budget: float | None = None


class RollbackStarted(Event):
    """The run was stopped and is now rolling back the listed steps."""

    type: Literal["rollback-started"] = "rollback-started"
    steps: tuple[PlannedStep, ...] = ()


#: the entry in `EndpointSummary.admitted_namespaces` that stands for every namespace
ALL_NAMESPACES = "*"


class EndpointSummary(BaseModel):
    """An endpoint of the network."""

    model_config = _CONFIG

    id: str
    cluster: str
    organization: str
    url: str
    exposed: bool = True
    #: whether clients need the token and the CA certificate that `bevel-tui connect` writes
    needs_token: bool = False
    #: whether applications should try this endpoint first; true for one endpoint per organization
    is_main: bool = False
    #: for an address inside a cluster, the namespaces whose pods may connect (`*` for all); empty if unknown
    admitted_namespaces: tuple[str, ...] = ()


class RunFinished(Event):
    """The last event of every run."""

    type: Literal["run-finished"] = "run-finished"
    outcome: RunOutcome
    exit_code: int
    duration: float
    critical_path: float = 0.0
    steps: dict[str, int] = {}
    endpoints: tuple[EndpointSummary, ...] = ()
    #: one sentence, followed by details on separate lines
    error: str | None = None
    remedy: str | None = None
    #: the error code (docs/reference/changes.md) if the failure was not caused by a step
    code: str | None = None
    #: whether an earlier deployment had finished, and its nodes were still installed when this run began
    was_deployed: bool = False
    #: whether the run has left a change of the preset unfinished, which `bevel-tui rollback` can undo
    can_roll_back: bool = False
    #: after a first deployment: what to settle before relying on the network
    open_items: tuple[OpenItem, ...] = ()
    #: what other operators must do before another run can finish the deployment
    waits: tuple[OperatorWait, ...] = ()
    #: the organizations that need a bundle from this operator, unless an exchange delivers it
    unsent: tuple[str, ...] = ()


AnyEvent = Annotated[
    RunStarted
    | ChangesPlanned
    | StepStarted
    | StepWaiting
    | StepStalled
    | StepFinished
    | ReleaseApplied
    | ResourceChanged
    | HandoffMoved
    | AddressKnown
    | DnsWaiting
    | DnsReady
    | CheckDone
    | CheckRetried
    | LinksTested
    | FindingRaised
    | LogLine
    | Notice
    | Interrupted
    | RunPaused
    | RunHeld
    | StepRequeued
    | BudgetExtended
    | RollbackStarted
    | RunFinished,
    Field(discriminator="type"),
]

#: validates and serializes any event; pydantic builds it on first use
EVENTS: TypeAdapter[AnyEvent] = TypeAdapter(AnyEvent, config=ConfigDict(defer_build=True))
