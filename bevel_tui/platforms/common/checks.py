"""The interface for a platform's ledger checks, which query its components and evaluate their responses."""

from __future__ import annotations

from collections.abc import Callable, Collection, Coroutine, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal, NamedTuple, Protocol

from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.platforms.common.ledger_questions import JobWaitReader, QuestionFinder
from bevel_tui.platforms.common.node_inquiry import NodeInquiry
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.node_questions import NodeQuestion
from bevel_tui.platforms.common.pod_commands import FailedNodes, PodRunner
from bevel_tui.reachability.ledger_probes import Ask, NodeInterface, NodeQueries, ProtocolProbe
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe
from bevel_tui.reachability.probe_pod.service_checks import PodProbes
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import Endpoint

if TYPE_CHECKING:
    from bevel_tui.platforms.common.access.ledger_access import NodeAccess
    from bevel_tui.platforms.common.node_questions import QuestionSession
    from bevel_tui.platforms.common.quorums import LedgerNode
    from bevel_tui.records.network import Network, Organization


#: (network, sending node, nodes that must receive the transaction) -> result
BetweenNodes = Callable[["Network", NodeInterface, Sequence[NodeInterface]], Coroutine[object, object, CheckResult]]
#: (network, organization, all exposed endpoints) -> groups of endpoints. One endpoint of each group must be reachable.
LinkNeeds = Callable[["Network", "Organization", Sequence[Endpoint]], Iterable[Sequence[Endpoint]]]
#: (network, pod runner, nodes to avoid) -> result
FromPod = Callable[["Network", PodRunner, FailedNodes], Coroutine[object, object, CheckResult]]


class HeadRequest(Protocol):
    """Asks a node for its newest block, at a forwarded port or at a public endpoint."""

    async def __call__(
        self, target: Target, trust: Trust | None = None, *, over_tls: bool = False
    ) -> Sequence[LedgerMetrics]:
        """Return one unnamed entry for each channel that the node has joined. Raise ProbeError."""
        ...


#: (sessions with our own nodes, a node, its client endpoint) -> the heights of its channels, or None if any is unknown
SignedHeadRequest = Callable[
    [Sequence["QuestionSession"], "LedgerNode", "NodeAccess"], Coroutine[object, object, Sequence[LedgerMetrics] | None]
]


class HeadReader(NamedTuple):
    """The nodes with one of `roles` respond to `read` on this `port` of their pods."""

    roles: Collection[str]
    port: int
    read: HeadRequest
    #: like `read`, but also counts the node's peers
    read_with_peers: HeadRequest | None = None
    #: for nodes with an `Endpoint.metrics_pod`: the `Endpoint.probe` at which they answer a member, and the request
    signed: tuple[str, SignedHeadRequest] | None = None

    def choose_request(self, *, with_peers: bool) -> HeadRequest:
        return self.read_with_peers if with_peers and self.read_with_peers else self.read


@dataclass(frozen=True, slots=True)
class RoundTimers:
    """The parameters for `reset_round_timers.resume_ledger`.

    `needed_validators` is the number of validators required to produce blocks. `pause` is the longest time between
    blocks on a healthy ledger, in seconds. `release` names the release that is installed once all validators have
    synced the ledger.
    """

    needed_validators: int
    pause: float
    release: str


@dataclass(frozen=True, slots=True)
class ReachedNode:
    """An endpoint that is reachable from this machine, and its interface."""

    endpoint: Endpoint
    interface: NodeInterface


#: (network, nodes that accept transactions, pod reports, endpoints by cluster) -> result, or None if the network has no
#: private transactions
PrivateTransaction = Callable[
    ["Network", Sequence[ReachedNode], Sequence[PodReport], Mapping[str, Sequence[Endpoint]]],
    Coroutine[object, object, CheckResult | None],
]


def with_health(endpoints: Iterable[Endpoint]) -> list[Endpoint]:
    """Return the endpoints whose health can only be queried from a pod in their cluster."""
    return [endpoint for endpoint in endpoints if endpoint.health is not None]


def health_address(endpoint: Endpoint) -> tuple[str, int]:
    """Return the host and port at which a pod can query an endpoint's health."""
    service, _, port = str(endpoint.health).rpartition(":")
    return f"{service}.svc", int(port)


class HealthChecks(Protocol):
    """Checks that must run from a pod, because no gateway exposes the component (`Endpoint.health`).

    All methods are pure.
    """

    def questions(self, endpoints: Sequence[Endpoint]) -> list[HostProbe]:
        """Return the queries to run from a pod in the endpoints' cluster."""
        ...

    def evaluate(self, report: PodReport, endpoints: Sequence[Endpoint], others: int) -> list[CheckResult]:
        """Return one result per node. `others` is the number of other nodes in the network."""
        ...

    def should_retry(self, report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
        """Return whether a retry might succeed."""
        ...

    def compare(
        self,
        reports: Iterable[PodReport],
        endpoints: Mapping[str, Sequence[Endpoint]],
        only: str,
        here: Iterable[CheckResult],
    ) -> list[CheckResult]:
        """Compare the nodes in cluster `only` with those in all clusters.

        `endpoints` is keyed by cluster, and `here` contains the results of the checks that ran on this machine.
        """
        ...


@dataclass(frozen=True, slots=True)
class LedgerRebuild:
    """A node's pass through the blocks that it already has. It has reached `block`, and serves nothing until the end."""

    activity: Literal["rebuilding-index", "rebuilding-databases"]
    block: int
    last_block: int | None = None


@dataclass(frozen=True, slots=True)
class JobNeeds:
    """The roles of the nodes that must have the newest blocks before a Job starts, and of those that must only serve."""

    caught_up: tuple[str, ...] = ()
    serving: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LedgerRecovery:
    """What a deployment needs to know to bring back voters that have lost data.

    A node whose pod is out of reach is asked for its newest blocks at its endpoint with this `probe`.
    """

    probe: str
    list_partners: Callable[[Network, str], Iterable[str]]
    """Returns the names of the partners that hold a channel's blocks, but cannot be queried."""
    list_undone: Callable[[Network, Network, str], Sequence[str]] = lambda saved, current, channel: ()
    """Names what a channel loses if it goes back to a backup. It takes the backup's preset and the current one."""
    transaction_charts: frozenset[str] = frozenset()
    """The charts whose Jobs must run again if the ledger goes back to a time before they ran."""
    job_needs: Mapping[str, JobNeeds] = field(default_factory=dict)
    """By chart, for the Jobs that give up after a few attempts instead of waiting for their nodes."""
    find_rebuild: Callable[[Sequence[str]], LedgerRebuild | None] | None = None
    """Takes the end of the log of the container that listens on `rebuild_port`."""
    rebuild_port: int = 0


@dataclass(frozen=True, slots=True)
class ValidatorRules:
    """What the diagnosis needs to know about a chain whose blocks list its validators."""

    count_needed_votes: Callable[[Network, int], int]
    """Takes the number of validators."""
    find_pause: Callable[[Network, int], float]
    """Returns the longest gap between blocks, given the number of proposers in a row that may be down."""
    find_vote_method: Callable[[Network], str]
    """Returns the JSON-RPC method with which a validator votes on an address."""
    can_vote_back: Callable[[Network], bool]
    """Whether a deployment votes a validator in again."""
    proxy_container: str
    """The container that serves the voting API of a closed organization on `proxy_port`. It has Node.js."""
    proxy_port: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Checks:
    """The checks for one platform. Components without a check of their own get a connection test."""

    probes: Mapping[str, ProtocolProbe] = field(default_factory=dict)
    """Probes by `Endpoint.probe`."""
    pod_probes: Callable[[Network], PodProbes] = lambda network: {}
    """Probes for components that no gateway exposes."""
    nodes: Callable[[Network, bool, bool], NodeQueries] = lambda network, together, ours: NodeQueries()
    """(network, together, ours) -> the queries that ask nodes about each other.

    If `together` is true, the nodes in all clusters should be running by now; otherwise, only those in one cluster. If
    `ours` is true, other operators' nodes may be missing.
    """
    asked_again: Callable[[Network], frozenset[str]] = lambda network: frozenset()
    """The `Endpoint.probe` values whose results depend on other clusters.

    These checks run again once all nodes have started.
    """
    preliminary_probes: Mapping[str, ProtocolProbe] = field(default_factory=dict)
    """Faster probes for the first run of the `asked_again` checks, which do not wait for lagging nodes."""
    is_synchronized: Callable[[Sequence[CheckResult]], bool] = lambda results: False
    """Whether the first results already show the same ledger on all nodes.

    If so, a run without changes skips the second check.
    """
    start: float = 0.0
    """The number of seconds that a node may take to respond when many start on the same machine.

    After a deployment, failed checks are retried for at least this long, unless the preset sets `probe.retry`.
    """
    recovery: LedgerRecovery | None = None
    """Set if voters that have lost data can start in stages. This needs a `head_reader`."""
    round_timers: Callable[[Network], RoundTimers] | None = None
    """Set if validators spread over several clusters keep increasing their round timeouts while they have no quorum."""
    validator_rules: ValidatorRules | None = None
    """Set if the nodes report the chain's validators."""
    node_metrics: Callable[[Network], NodeMetrics | None] = lambda network: None
    """The nodes' metrics. Without them, ledger health is based on the `inquiry`."""
    inquiry: NodeInquiry | None = None
    questions: tuple[NodeQuestion, ...] = ()
    """What else to ask the nodes if they have no `node_metrics`."""
    head_reader: HeadReader | None = None
    """Set if the ledger has blocks."""
    health: HealthChecks | None = None
    compare: Sequence[Callable[[Iterable[CheckResult], str], list[CheckResult]]] = ()
    """(results from all clusters, a cluster) -> the differences between that cluster's nodes and the others."""
    common: Callable[[Iterable[CheckResult]], Iterable[str]] = lambda results: ()
    """The properties that all nodes share, as phrases for the ledger's summary line."""
    transaction: BetweenNodes | None = None
    """Sends a zero-value transaction to the first node and reads it back from the others."""
    transaction_probe: str = ""
    """The `Endpoint.probe` value of the interfaces that accept transactions."""
    private_transaction: PrivateTransaction | None = None
    """Sends a transaction that only some organizations can read."""
    pod_transaction: FromPod | None = None
    """Sends a transaction from a pod in a cluster that has the keys, and looks for it in the other clusters.

    See `platforms.common.pod_commands`. If a platform also has `transaction`, both are sent.
    """
    transaction_inside: FromPod | None = None
    """Replaces `transaction` if the gateways do not expose an interface for it (``exposure.rpc: none``)."""
    no_transaction: str = ""
    """The reason why no transaction can be sent, for platforms with neither `transaction` nor `pod_transaction`."""
    read_job_wait: JobWaitReader = lambda network, step, line: None
    """Tells whether a Job with `ReleaseStep.waits_up_to` is waiting for other operators."""
    find_question: QuestionFinder = lambda network, steps, step: None
    """How to ask the ledger about another operator's step. It has a question for each one in `VisibleSteps`."""
    link_needs: LinkNeeds = lambda network, organization, endpoints: ()
    """What an organization's nodes must reach in order to join the ledger. Other blocked links never hold a run."""
    peer_protocol: str = "stream"
    """How a link test recognizes a node on a raw TCP port; one of `PEER_PROTOCOLS`."""
    exposure_probes: Mapping[str, Ask] = field(default_factory=dict)
    """Read-only admin requests, keyed by `Endpoint.probe`.

    If one gets a response, an ``exposure-admin-route`` warning is reported.
    """
    after_closing: Callable[[Network, PodRunner], Coroutine[object, object, list[CheckResult]]] | None = None
    """Lists what outsiders may have obtained while the organizations in these clusters were open.

    Only `bevel-tui close` runs this check, because it logs in.
    """
    find_exposures: Callable[[Network, Organization, NamespaceObjects], Iterable[Problem]] | None = None
    """Finds security weaknesses in the objects in an organization's namespace. See `exposure` for the shared checks."""
