"""The observed state of one or several clusters at one moment. The diagnosis reads only this.

A `ClusterSnapshot` holds the objects of one cluster as JSON from the API server, without unused fields and without
the values of Secrets and ConfigMaps. A `Snapshot` holds all clusters, their networks and plans, the results of
checks, and the answers and figures of ledger nodes. Snapshots from watches, files and tests give the same findings.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, overload

from pydantic import ConfigDict, with_config

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.measurements import Measurements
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
]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class Access:
    """How the API server of a cluster answers.

    - `latency`: seconds for one small request.
    - `skew`: seconds by which the server's clock is ahead of this machine's.
    - `version`: its ``gitVersion``.
    - `uid`: uid of the namespace kube-system, which identifies the cluster.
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
    """The newest revision of a Helm release. `modified` is seconds since the epoch. `description` is Helm's message;
    it is read only for releases that are not ``deployed``. `revisions` are those of its corrections, by name."""

    namespace: str
    name: str
    revision: int
    status: str
    modified: float | None = None
    network: str | None = None
    description: str = ""
    revisions: Mapping[str, int] = field(default_factory=dict, hash=False)


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class CertificateFacts:
    """Public facts of a certificate in a Secret or ConfigMap.

    `not_after` is seconds since the epoch. `fingerprint` is its SHA-256 in hex, empty if not known. `authority`: it
    may sign other certificates.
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


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ChangedObject:
    """An object that differs from its release: the changed fields, and the last change.

    `by` is the name of the field manager and `when` an RFC 3339 time; both are empty if Kubernetes does not record
    them. `revision` is that of the release. `values` has the old and the new value of fields, shortened and with secrets masked.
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
    #: a JSON patch that removes what people added, which Helm would leave alone
    undo: str = ""


VaultState = Literal["ok", "standby", "sealed", "uninitialised", "unreachable", "untrusted", "strange"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class VaultHealth:
    """The answer of a Vault to ``/v1/sys/health``, requested from this machine. `namespaces` are those that use the
    Vault."""

    address: str
    state: VaultState
    message: str = ""
    namespaces: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ClusterSnapshot:
    """The state of one cluster.

    - `objects`: by kind.
    - `logs`: from ``namespace/pod/container`` to the last lines; after a restart, those of the last failed run.
      A failed container without an entry has a log that could not be read.
    - `now`: seconds since the epoch on the cluster's clock, so that rules about age can be tested.
    - `unreadable`: kinds that could not be read, or not in every namespace, with the reason. A kind that is in
      neither mapping was not requested.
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
    #: the sandbox itself reads external-dns' annotations
    external_dns: bool = False
    #: namespaces that were read completely; empty: all. Other namespaces contribute only objects that affect the
    #: whole cluster
    namespaces: tuple[str, ...] = ()
    #: objects that differ from their releases, and policies that somebody added
    changed: tuple[ChangedObject, ...] = ()
    #: path of the kubeconfig with `context`, if only this cluster uses it; empty: the one of all clusters
    kubeconfig: str = ""
    #: empty unless a ledger has a broken path in this cluster
    measurements: Measurements = field(default_factory=Measurements)
    #: a cache for values computed from this snapshot: indexes, findings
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
        """All observed objects of a kind. Each call returns the same views."""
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
        """One object, or None."""
        key = ("by-name", kind)
        if key not in self.memo:
            self.memo[key] = {(obj.namespace, obj.name): obj for obj in self.of(kind)}
        observed_object: KubeObject | None = self.memo[key].get((namespace or None, name))
        return observed_object

    def covers(self, namespace: str | None) -> bool:
        """Whether all objects of a namespace were read."""
        return not namespace or not self.namespaces or namespace in self.namespaces

    def knows(self, kind: str) -> bool:
        """Whether a missing object of this kind is really missing. False if the kind could be read only in part."""
        return kind in self.objects and kind not in self.unreadable


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class SnapshotStep:
    """The parts of a planned step that links between findings need.

    `renders` and `produces` are objects in `cluster` as ``Kind/namespace/name``; the namespace is empty for
    cluster-scoped ones. `needs` are step ids. `corrections` are (name, revision, whether it is for security) of
    those that a running release can lack.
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


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class PlannedEndpoint:
    """An address of the ledger. `service` is ``name.namespace:port`` in `cluster`. `gateway` is the gateway's Service
    as ``namespace/name``, empty without a gateway."""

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
        """The name in `service`."""
        return self.service.partition(":")[0].partition(".")[0]

    @property
    def service_namespace(self) -> str:
        """The namespace in `service`."""
        return self.service.partition(":")[0].partition(".")[2]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ListedVoters:
    """The voters that a ledger counts in a channel ("" on a ledger without channels), of which `needed` must work.

    `nodes` are (organization, release). `strangers` are the ledger's names for voters that are no nodes of the network.
    """

    channel: str
    needed: int
    nodes: tuple[tuple[str, str], ...]
    strangers: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class NetworkFacts:
    """A network from the ConfigMaps of its clusters or from a preset. `document` is the applied Network as YAML;
    references replace its secrets. `clusters` maps the names of its clusters in the snapshot to contexts.
    `other_contexts` are those that differ from `document`, as ``cluster=context`` for the option --context.
    `voters` outweigh those of `document`."""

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

    def list_endpoints(self, organization: str, release: str) -> list[PlannedEndpoint]:
        """The endpoints of one node."""
        return [one for one in self.endpoints if (one.organization, one.release) == (organization, release)]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class LedgerFigures:
    """Figures that a ledger node reports.

    - `asked`: time of the request, in seconds since the epoch.
    - `since`: seconds for which `height` has not changed, as observed.
    - `channels`, `expected_channels`: unused. Stored snapshots have these fields.
    - `channel`: the channel to which the figures apply. A node with channels has one record for each.
    - `has_leader`: whether a voter leads or follows a leader; None for other nodes. Its `peers` are the other active voters.
    - `is_leader`, `active_voters`, `voters`: whether such a voter leads, and how many of all voters it counts as active.
    - `block_age`: seconds from the newest block until `asked`, on a chain that makes blocks all the time.
    - `waiting`: transactions in the node's pool that are ready for a block. `committed`: all that it has seen in blocks.
    - `gapped`: transactions in its pool that wait for an earlier nonce of their sender.
    - `waited`: seconds for which transactions have waited while none was committed, as observed.
    - `hashes`: of recent blocks, by their number. `longest_interval`: the most seconds between two of the newest ones.
    - `is_unlisted`: the newest block does not list the node's key among its validators. Only asked while blocks are late.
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


#: what a node does for the transaction of a client
RequestStep = Literal["endorsement", "chaincode", "ordering", "commit", "pool", "block"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class RequestCounts:
    """The requests of clients at one step of a node. Only the step ``chaincode`` has a channel and a contract.

    - `passed`, `failed`, `refused`: since the node's start. A failure is the fault of the way, and a refusal may be the client's.
    - `waiting`: the requests that have not ended. `errors`: the node's names for the failures, or else for the refusals.
    - `expired`, `expired_seconds`: the failures at a deadline, and the sum of their durations.

    The other fields come from earlier readings:

    - `recent_failed`, `recent_refused`: since the last request that passed. `failed_at`: when one was last added.
    - `recent_hasty`: those of `recent_failed` whose deadline was too short for any ledger.
    - `waited`: seconds for which requests have waited while none passed or was refused.
    - `is_passing`: a request has passed since the reading before.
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


#: ``silent``: its port took a request and gave no answer. ``unasked``: the request did not reach it
ProgramState = Literal["answers", "silent", "unasked"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ProgramAnswer:
    """Whether a program in the pod of a ledger node has answered. `detail` says why not, for example which right is missing.

    `start` identifies the start of the pod's containers, so that an answer does not outlive a restart.
    `partner` is set if the node has passed the request on: it is the organization whose answer this is. With a `contract`, it is
    the answer of that organization's chaincode in `channel`.
    `has_metrics`: whether the answer was a page of metrics, with `requests`. None for other programs and in earlier snapshots.
    `is_unreachable`: the API server could not connect to the pod's machine.
    """

    network: str
    organization: str
    node: str
    program: str
    state: ProgramState
    detail: str = ""
    start: str = ""
    partner: str = ""
    channel: str = ""
    contract: str = ""
    has_metrics: bool | None = None
    requests: tuple[RequestCounts, ...] = ()
    is_unreachable: bool = False


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class Snapshot:
    """All clusters at one moment. `taken` is seconds since the epoch on this machine's clock."""

    taken: float
    clusters: tuple[ClusterSnapshot, ...] = ()
    networks: tuple[NetworkFacts, ...] = ()
    checks: tuple[CheckResult, ...] = ()
    ledgers: tuple[LedgerFigures, ...] = ()
    answers: tuple[ProgramAnswer, ...] = ()
    memo: dict[Any, Any] = field(default_factory=dict, init=False, compare=False, repr=False)

    def cluster(self, name: str) -> ClusterSnapshot | None:
        """The cluster of that name, or None."""
        return next((c for c in self.clusters if c.cluster == name), None)

    def list_endpoints(self, cluster: str) -> list[PlannedEndpoint]:
        """The endpoints of all networks in a cluster."""
        return [endpoint for network in self.networks for endpoint in network.endpoints if endpoint.cluster == cluster]

    @property
    def unseen(self) -> dict[str, str]:
        """Clusters of the networks that were not looked at, because the kubeconfig has no context for them: name ->
        context."""
        names = {cluster.cluster for cluster in self.clusters}
        return {
            name: context
            for network in self.networks
            for name, context in network.clusters.items()
            if name not in names
            # snapshots of earlier versions may name a cluster by its context
            and not any(c.context == context and c.cluster not in network.clusters for c in self.clusters)
        }


def object_key(kind: str, namespace: str | None, name: str) -> str:
    """The object as `SnapshotStep` writes it."""
    return f"{kind}/{namespace or ''}/{name}"
