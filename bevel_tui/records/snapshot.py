"""The observed state of one or more clusters at a point in time. This is the only input to the diagnosis.

A `ClusterSnapshot` holds one cluster's objects as JSON from the API server, without unused fields and without the
values of Secrets and ConfigMaps. A `Snapshot` holds all clusters, their networks and plans, the check results, and the
responses and metrics of the ledger nodes. A snapshot produces the same findings whether it comes from a watch, a file
or a test.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, overload

from pydantic import ConfigDict, with_config

from bevel_tui.records.chain_activity import ChainActivity
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.client_trials import ClientTrial
from bevel_tui.records.ledger_configuration import LedgerConfiguration
from bevel_tui.records.measurements import Measurements
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.node_traits import PodReading, RevisionImage
from bevel_tui.records.objects import (
    KubeEvent,
    KubeObject,
    KubeService,
    Object,
    Pod,
    Workload,
    WorkloadKind,
    view_object,
)
from bevel_tui.records.operator_waits import OpenWork

#: unknown fields in a saved snapshot are errors
_STRICT = ConfigDict(extra="forbid")

AccessState = Literal[
    "ok",
    "connecting",
    "unreachable",
    "denied",
    "expired",
    "certificate-expired",
    "plugin-missing",
    "plugin-failed",
    "login",
    "untrusted",
    "no-context",
    "broken",
    "internal-error",
]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class Access:
    """The state of the connection to a cluster's API server.

    - `latency`: the duration of one small request, in seconds.
    - `skew`: how many seconds the server's clock is ahead of this machine's.
    - `version`: the server's ``gitVersion``.
    - `uid`: the UID of the kube-system namespace, which identifies the cluster.
    - `message`: the error if `state` is not ``ok``.
    """

    state: AccessState = "ok"
    message: str = ""
    server: str = ""
    version: str = ""
    latency: float | None = None
    skew: float | None = None
    uid: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ReleaseState:
    """The latest revision of a Helm release.

    `modified` is in seconds since the epoch. `description` is Helm's message, which is only read for releases that are
    not ``deployed``. `revisions` maps the name of each correction to its revision. A run does not read
    the releases, and lists its own as ``planned``.
    """

    namespace: str
    name: str
    revision: int
    status: str
    modified: float | None = None
    network: str | None = None
    description: str = ""
    revisions: Mapping[str, int] = field(default_factory=dict, hash=False)
    #: whether a run has changed the release's working node, and has not ended with that node working again
    is_on_trial: bool = False


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class CertificateFacts:
    """The public details of a certificate in a Secret or ConfigMap.

    `not_after` is in seconds since the epoch. `fingerprint` is the SHA-256 hash in hex, or empty if unknown.
    `authority` is true for a CA certificate.
    """

    namespace: str
    kind: str
    name: str
    key: str
    not_after: float
    names: tuple[str, ...] = ()
    subject: str = ""
    issuer: str = ""
    fingerprint: str = ""
    authority: bool = False
    #: the serial number in hex; empty in older snapshots
    serial: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ChangedObject:
    """An object that differs from its release, with the changed fields and details of the latest change.

    `by` is the name of the field manager and `when` is an RFC 3339 time; both are empty if Kubernetes did not record
    them. `revision` is the release's revision. `values` holds the old and new value of each field, shortened and with
    secrets masked.
    """

    kind: str
    namespace: str
    name: str
    release: str
    revision: int
    fields: tuple[str, ...]
    by: str = ""
    when: str = ""
    values: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    #: a JSON patch that removes manually added fields, which Helm would ignore
    undo: str = ""
    #: those of `fields` that are not drift, such as an added annotation. A deployment leaves them alone
    kept: tuple[str, ...] = ()

    @property
    def is_drift(self) -> bool:
        """Whether a deployment would undo any of the changes."""
        return bool(self.release) and len(self.kept) < len(self.fields)


VaultState = Literal["ok", "standby", "sealed", "uninitialised", "unreachable", "untrusted", "strange"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class VaultHealth:
    """Vault's response to a ``/v1/sys/health`` request from this machine.

    `namespaces` lists the namespaces that use it.
    """

    address: str
    state: VaultState
    message: str = ""
    namespaces: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ClusterSnapshot:
    """The state of one cluster.

    - `objects`: the observed objects, by kind.
    - `logs`: the last lines for each ``namespace/pod/container``, taken from the last failed run if the container
      restarted. If a failed container has no entry, its log could not be read.
    - `now`: the cluster's time in seconds since the epoch, stored so that age-based rules can be tested.
    - `unreadable`: the kinds that could not be read in some or all namespaces, with the reason. A kind that is in
      neither `objects` nor `unreadable` was not requested.
    """

    cluster: str
    now: float
    objects: Mapping[str, tuple[Object, ...]] = field(default_factory=dict)
    logs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    context: str = ""
    access: Access = field(default_factory=Access)
    unreadable: Mapping[str, str] = field(default_factory=dict)
    releases: tuple[ReleaseState, ...] = ()
    certificates: tuple[CertificateFacts, ...] = ()
    vaults: tuple[VaultHealth, ...] = ()
    simulated: bool = False
    #: whether the sandbox handles external-dns annotations itself
    external_dns: bool = False
    #: The namespaces that were read in full; empty means all. From other namespaces, the snapshot only includes objects
    #: that affect the whole cluster.
    namespaces: tuple[str, ...] = ()
    #: objects that differ from their releases, and policies that were added manually
    changed: tuple[ChangedObject, ...] = ()
    #: the path of the kubeconfig that defines `context`, if only this cluster uses it; empty for the shared kubeconfig
    kubeconfig: str = ""
    #: empty unless this cluster is involved in a ledger outage
    measurements: Measurements = field(default_factory=Measurements)
    #: what was read from the ledger nodes' pods in order to compare them, by the pod's UID
    readings: Mapping[str, PodReading] = field(default_factory=dict)
    #: the images of each failed release's revision, by `revision_key`
    revision_images: Mapping[str, tuple[RevisionImage, ...]] = field(default_factory=dict)
    #: the namespaces whose drift is unknown, with the kinds that could not be read, or none if there was no answer
    uncompared: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    #: a cache for values derived from this snapshot, such as indexes and findings
    memo: dict[Any, Any] = field(default_factory=dict, init=False, compare=False, repr=False)

    @overload
    def of(self, kind: Literal["Pod"]) -> tuple[Pod, ...]: ...
    @overload
    def of(self, kind: Literal["Service"]) -> tuple[KubeService, ...]: ...
    @overload
    def of(self, kind: Literal["Event"]) -> tuple[KubeEvent, ...]: ...
    @overload
    def of(self, kind: WorkloadKind) -> tuple[Workload, ...]: ...
    @overload
    def of(self, kind: str) -> tuple[KubeObject, ...]: ...
    def of(self, kind: str) -> tuple[KubeObject, ...]:
        """Return all observed objects of a kind. Repeated calls return the same views."""
        key = ("views", kind)
        if key not in self.memo:
            self.memo[key] = tuple(view_object(kind, obj) for obj in self.objects.get(kind, ()))
        views: tuple[KubeObject, ...] = self.memo[key]
        return views

    @overload
    def find(self, kind: Literal["Pod"], namespace: str | None, name: str) -> Pod | None: ...
    @overload
    def find(self, kind: Literal["Service"], namespace: str | None, name: str) -> KubeService | None: ...
    @overload
    def find(self, kind: WorkloadKind, namespace: str | None, name: str) -> Workload | None: ...
    @overload
    def find(self, kind: str, namespace: str | None, name: str) -> KubeObject | None: ...
    def find(self, kind: str, namespace: str | None, name: str) -> KubeObject | None:
        """Return the object with the given kind, namespace and name, or None if it was not observed."""
        key = ("by-name", kind)
        if key not in self.memo:
            self.memo[key] = {(obj.namespace, obj.name): obj for obj in self.of(kind)}
        observed_object: KubeObject | None = self.memo[key].get((namespace or None, name))
        return observed_object

    def covers(self, namespace: str | None) -> bool:
        """Return whether the snapshot includes all objects in a namespace."""
        return not namespace or not self.namespaces or namespace in self.namespaces

    def knows(self, kind: str) -> bool:
        """Return whether the kind was read in full, so that an object that is not in the snapshot really does not
        exist.
        """
        return kind in self.objects and kind not in self.unreadable


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class SnapshotStep:
    """The parts of a planned step that the diagnosis needs to link findings.

    `renders` and `produces` list objects in `cluster` as ``Kind/namespace/name``, with an empty namespace for
    cluster-scoped objects. `needs` lists step IDs. `corrections` holds (name, revision, is_security) for each
    correction that a running release might not have yet.
    """

    id: str
    kind: str
    cluster: str
    namespace: str | None = None
    organization: str | None = None
    release: str | None = None
    needs: tuple[str, ...] = ()
    renders: tuple[str, ...] = ()
    produces: tuple[str, ...] = ()
    managed: bool = True
    corrections: tuple[tuple[str, int, bool], ...] = ()
    #: the step's Secrets that a deployment replaces without consent if they are lost
    reissues: tuple[str, ...] = ()
    #: the step's objects that only an unfinished deployment plans, so they may never have existed
    unproven: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class PlannedEndpoint:
    """A planned endpoint of the ledger.

    `service` is ``name.namespace:port`` in `cluster`. `gateway` is the gateway's Service as ``namespace/name``, or
    empty if there is no gateway.
    """

    id: str
    cluster: str
    organization: str
    release: str
    host: str
    port: int
    service: str
    gateway: str = ""

    @property
    def service_name(self) -> str:
        """The name of the backend Service."""
        return self.service.partition(":")[0].partition(".")[0]

    @property
    def service_namespace(self) -> str:
        """The namespace of the backend Service."""
        return self.service.partition(":")[0].partition(".")[2]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ListedVoters:
    """The voting nodes that the ledger lists for a channel. At least `needed` of them must be working.

    `channel` is empty on a ledger without channels. `nodes` holds (organization, release) pairs. `strangers` holds the
    voters that do not match any node in the network, under the names that the ledger uses for them.
    """

    channel: str
    needed: int
    nodes: tuple[tuple[str, str], ...]
    strangers: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class RemovedContract:
    """A contract that is committed on `channels`, but not in the preset. `release` starts its servers' release names."""

    name: str
    channels: tuple[str, ...]
    release: str


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class FailedChange:
    """What has changed in the preset since the last complete deployment, and the IDs of the steps that it failed on.

    With `is_interrupted`, the steps were only stopped before their nodes had returned. A killed run leaves no steps.
    """

    revision: int
    changes: tuple[str, ...]
    steps: tuple[str, ...]
    is_interrupted: bool = False
    can_roll_back: bool = True


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class NetworkFacts:
    """A network, as read from the ConfigMaps in its clusters or from a preset.

    `document` is the applied Network as YAML, with references in place of secrets. `clusters` maps each cluster's name
    in the snapshot to its context. `other_contexts` lists the contexts that differ from `document`, as
    ``cluster=context`` for the --context option. `voters` takes precedence over the voters in `document`.
    """

    name: str
    platform: str = ""
    document: str = ""
    clusters: Mapping[str, str] = field(default_factory=dict)
    organizations: Mapping[str, str] = field(default_factory=dict)
    namespaces: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    domains: Mapping[str, str] = field(default_factory=dict)
    steps: tuple[SnapshotStep, ...] = ()
    endpoints: tuple[PlannedEndpoint, ...] = ()
    other_contexts: tuple[str, ...] = ()
    voters: tuple[ListedVoters, ...] = ()
    #: the IDs of the steps that each organization has missed; `steps` has only what the organization has received
    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    #: a sentence for each organization that stays open, because it has missed a restriction
    open_access: Mapping[str, str] = field(default_factory=dict)
    #: a deployed preset, as YAML, whose own settings leave a way in that nobody chose. Empty if there is none
    open_preset: str = ""
    #: whether `open_preset` is an earlier one, which only some nodes still run
    is_closing_unfinished: bool = False
    removed_contracts: tuple[RemovedContract, ...] = ()
    failed_change: FailedChange | None = None
    #: what the last deployment has left to do, for each of this operator's organizations that has something left
    open_work: Mapping[str, OpenWork] = field(default_factory=dict)

    def list_endpoints(self, organization: str, release: str) -> list[PlannedEndpoint]:
        """Return the endpoints of one node."""
        return [one for one in self.endpoints if (one.organization, one.release) == (organization, release)]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class LedgerMetrics:
    """The metrics that a ledger node reports.

    - `asked`: the time of the request, in seconds since the epoch.
    - `since`: how many seconds `height` has been observed to stay the same.
    - `channels`, `expected_channels`: unused, but present in stored snapshots.
    - `channel`: the channel that the metrics apply to. A node with several channels has one record for each.
    - `has_leader`: whether a voter is the leader or follows one; None for other nodes. A voter's `peers` are the other
      active voters.
    - `is_leader`, `active_voters`, `voters`: whether the voter is the leader, and how many voters it considers active
      out of the total.
    - `block_age`: the age of the latest block in seconds at the time `asked`, on a chain that produces blocks
      continuously.
    - `waiting`: the transactions in the node's pool that are ready to be included in a block.
    - `committed`: the total number of transactions that the node has seen in blocks.
    - `gapped`: the transactions in the pool that are waiting for an earlier nonce from their sender.
    - `waited`: how many seconds transactions have been observed waiting without any being committed.
    - `hashes`: the hashes of recent blocks, by block number.
    - `longest_interval`: the longest gap between recent blocks, in seconds.
    - `is_unlisted`: whether the node's key is missing from the latest block's validators. This is only queried while
      blocks are overdue.
    """

    cluster: str
    organization: str
    node: str
    height: int | None = None
    peers: int | None = None
    genesis: str | None = None
    network: str = ""
    asked: float = 0.0
    since: float = 0.0
    expected_channels: tuple[str, ...] = ()
    channels: tuple[str, ...] | None = None
    channel: str = ""
    has_leader: bool | None = None
    block_age: float | None = None
    waiting: int | None = None
    committed: int | None = None
    waited: float = 0.0
    is_leader: bool = False
    active_voters: int | None = None
    voters: int | None = None
    hashes: Mapping[int, str] = field(default_factory=dict, hash=False)
    longest_interval: float = 0.0
    is_unlisted: bool = False
    gapped: int = 0
    #: the highest block of the node or any of its peers
    best_height: int | None = None
    #: whether `waiting` also counts the transactions behind a nonce gap
    includes_gapped: bool = False
    #: a Fabric peer's own results for the blocks in `hashes`. See `network.ledger.peer_states`
    commit_hashes: Mapping[int, str] = field(default_factory=dict, hash=False)
    validation_codes: Mapping[int, tuple[int, ...]] = field(default_factory=dict, hash=False)
    #: why the node's newest shared block could not be read, and whether the reason is that it took too long
    uncompared: str = ""
    has_timed_out: bool = False
    #: whether an earlier block, which would have shown where a difference begins, was lost or took too long
    is_search_incomplete: bool = False
    #: whether a Fabric peer's current process has built the channel's CouchDB state from the first block on
    has_new_state: bool = False
    #: whether a Fabric peer's current process has joined the channel, and therefore follows the changes of its orderers
    has_joined_since_start: bool = False
    #: whether the latest block is ahead of the node's own clock, which is only read if it is ahead of the clusters' clocks
    has_future_block: bool = False


#: the stages at which a node processes a client's transaction
RequestStep = Literal["endorsement", "chaincode", "ordering", "commit", "validation", "pool", "block"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class RequestCounts:
    """Counters for client requests at one processing step on a node. Only the ``chaincode`` step has a channel and
    contract.

    - `passed`, `failed`, `refused`: totals since the node started. A failure points to a problem in the network, while
      a rejection may be the client's fault.
    - `waiting`: the requests that are still in progress.
    - `errors`: the error types that the node reports for failed requests or, if none failed, for rejected ones.
    - `expired`, `expired_seconds`: the number of requests that timed out, and their total duration.
    - `unplanned`: how many of `refused` were rejected because the node could not plan their endorsement.

    The other fields are derived from earlier samples:

    - `recent_failed`, `recent_refused`: counts since the last successful request.
    - `failed_at`: when one of those counts last increased.
    - `recent_hasty`: how many of `recent_failed` had a deadline that is too short for any ledger.
    - `waited`: how many seconds requests have been waiting without any succeeding or being rejected.
    - `is_passing`: whether a request has succeeded since the previous sample.
    - `passed_at`: when a request was last seen to succeed, or 0 if none was in the last minute.
    - `recent_unplanned`: how many of `recent_refused` were `unplanned`.
    """

    step: RequestStep
    channel: str = ""
    contract: str = ""
    passed: int = 0
    failed: int = 0
    refused: int = 0
    waiting: int = 0
    errors: tuple[str, ...] = ()
    asked: float = 0.0
    recent_failed: int = 0
    recent_refused: int = 0
    failed_at: float = 0.0
    waited: float = 0.0
    is_passing: bool = False
    expired: int = 0
    expired_seconds: int = 0
    recent_hasty: int = 0
    unplanned: int = 0
    recent_unplanned: int = 0
    passed_at: float = 0.0


#: ``silent``: the port accepted the request but did not respond; ``unasked``: the request did not reach the process
ProcessState = Literal["answers", "silent", "unasked"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ProcessQueryResult:
    """The result of querying a process in a ledger node's pod.

    - `detail`: why there was no response, for example which permission is missing.
    - `start`: identifies the current run of the pod's containers, so that the result is discarded after a restart.
    - `partner`: if the node forwarded the request, the organization that the result is for. If `contract` is also set,
      the result is for that organization's chaincode in `channel`.
    - `has_metrics`: whether the response was a metrics page that provides `requests`. None for other processes and in
      older snapshots.
    - `is_unreachable`: whether the API server could not connect to the pod's machine.
    - `asked`: when a forwarded request was sent, in seconds since the epoch. None in older snapshots.
    - `has_timed_out`: whether a forwarded request is ``silent`` because its deadline has passed.
    - `trials`, `activity`, `configurations`: the node's answers to its platform's questions. Only the result for the
      process that serves the metrics has them.
    - `dials`: the connections that were opened from the node's pod, on a ledger whose nodes report no peers.
    """

    network: str
    organization: str
    node: str
    program: str
    state: ProcessState
    detail: str = ""
    start: str = ""
    partner: str = ""
    channel: str = ""
    contract: str = ""
    has_metrics: bool | None = None
    requests: tuple[RequestCounts, ...] = ()
    is_unreachable: bool = False
    asked: float | None = None
    trials: tuple[ClientTrial, ...] = ()
    activity: ChainActivity | None = None
    configurations: tuple[LedgerConfiguration, ...] = ()
    has_timed_out: bool = False
    dials: tuple[NodeDial, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class Snapshot:
    """The state of all clusters at a point in time. `taken` is in seconds since the epoch, by this machine's clock."""

    taken: float
    clusters: tuple[ClusterSnapshot, ...] = ()
    networks: tuple[NetworkFacts, ...] = ()
    checks: tuple[CheckResult, ...] = ()
    ledgers: tuple[LedgerMetrics, ...] = ()
    answers: tuple[ProcessQueryResult, ...] = ()
    memo: dict[Any, Any] = field(default_factory=dict, init=False, compare=False, repr=False)

    def cluster(self, name: str) -> ClusterSnapshot | None:
        """Return the cluster with the given name, or None."""
        return next((c for c in self.clusters if c.cluster == name), None)

    def list_endpoints(self, cluster: str) -> list[PlannedEndpoint]:
        """Return the endpoints of all networks in a cluster."""
        return [endpoint for network in self.networks for endpoint in network.endpoints if endpoint.cluster == cluster]

    @property
    def unseen(self) -> dict[str, str]:
        """Our clusters that were skipped because their context is not in the kubeconfig, as name -> context."""
        external = self.external
        return {name: context for name, context in self._list_unread().items() if name not in external}

    @property
    def external(self) -> dict[str, str]:
        """The clusters that were not read because other operators run them, as name -> context."""
        steps = [step for network in self.networks for step in network.steps if step.organization and step.release]
        names = {step.cluster for step in steps} - {step.cluster for step in steps if step.managed}
        return {name: context for name, context in self._list_unread().items() if name in names}

    def _list_unread(self) -> dict[str, str]:
        names = {cluster.cluster for cluster in self.clusters}
        return {
            name: context
            for network in self.networks
            for name, context in network.clusters.items()
            if name not in names
            # snapshots from earlier versions may use the context as the cluster's name
            and not any(c.context == context and c.cluster not in network.clusters for c in self.clusters)
        }


def revision_key(namespace: str, release: str, revision: int) -> str:
    """Return the key of a release's revision in `ClusterSnapshot.revision_images`."""
    return f"{namespace}/{release}/{revision}"


def object_key(kind: str, namespace: str | None, name: str) -> str:
    """Return the ``Kind/namespace/name`` key that `SnapshotStep` uses for an object."""
    return f"{kind}/{namespace or ''}/{name}"
