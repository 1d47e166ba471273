"""The checks of a platform's ledger: questions for its components, and the evaluation of their answers."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Protocol

from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.platforms.common.node_metrics import NodeMetrics
from bevel_tui.platforms.common.pod_commands import PodRunner
from bevel_tui.reachability.ledger_questions import Ask, NodeInterface, NodeQuestions, ProtocolProbe
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.reachability.probe_pod.script import HostQuestion
from bevel_tui.reachability.probe_pod.services import PodProbes
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint

if TYPE_CHECKING:
    from bevel_tui.records.network import Network, Organization


#: (network, sending node, nodes that must receive the transaction) -> result
BetweenNodes = Callable[["Network", NodeInterface, Sequence[NodeInterface]], Coroutine[object, object, CheckResult]]


@dataclass(frozen=True, slots=True)
class RoundTimers:
    """Facts for `reset_round_timers.resume_ledger`: the validators that blocks need, the longest seconds between two
    blocks of a working ledger, and the release that begins when all validators have the ledger."""

    needed_validators: int
    pause: float
    release: str


@dataclass(frozen=True, slots=True)
class ReachedNode:
    """An endpoint that answers from here, and its interface."""

    endpoint: Endpoint
    interface: NodeInterface


#: (network, nodes that accept transactions, answers to pods, endpoints by cluster) -> result. None: the network has
#: no private transactions
PrivateTransaction = Callable[
    ["Network", Sequence[ReachedNode], Sequence[PodReport], Mapping[str, Sequence[Endpoint]]],
    Coroutine[object, object, CheckResult | None],
]


def with_health(endpoints: Iterable[Endpoint]) -> list[Endpoint]:
    """The endpoints whose health only a pod in the cluster can request."""
    return [endpoint for endpoint in endpoints if endpoint.health is not None]


def health_address(endpoint: Endpoint) -> tuple[str, int]:
    """The host and port at which a pod requests the health of such an endpoint."""
    service, _, port = str(endpoint.health).rpartition(":")
    return f"{service}.svc", int(port)


class HealthChecks(Protocol):
    """Checks that only a pod in the cluster can run, because no gateway exposes the component (`Endpoint.health`).
    Pure."""

    def questions(self, endpoints: Sequence[Endpoint]) -> list[HostQuestion]:
        """The questions for a pod in the endpoints' own cluster."""
        ...

    def judge(self, report: PodReport, endpoints: Sequence[Endpoint], others: int) -> list[CheckResult]:
        """One result for each node. `others` is the number of other nodes in the network."""
        ...

    def may_heal(self, report: PodReport, endpoints: Sequence[Endpoint], others: int) -> bool:
        """Whether another attempt can help."""
        ...

    def compare(
        self,
        reports: Iterable[PodReport],
        endpoints: Mapping[str, Sequence[Endpoint]],
        only: str,
        here: Iterable[CheckResult],
    ) -> list[CheckResult]:
        """Compare the nodes of cluster `only` with those of all clusters. `endpoints` are by cluster, and `here` are the
        results from this machine."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class Checks:
    """The checks of one platform. Components without any get a connection test."""

    probes: Mapping[str, ProtocolProbe] = field(default_factory=dict)
    """Probes by `Endpoint.probe`."""
    pod_probes: Callable[[Network], PodProbes] = lambda network: {}
    """Probes for components that no gateway exposes."""
    nodes: Callable[[Network, bool, bool], NodeQuestions] = lambda network, together, ours: NodeQuestions()
    """(network, together, ours) -> questions for nodes about each other. `together`: the nodes of all clusters should
    run by now; otherwise only those of one cluster. `ours`: nodes of other operators may be missing."""
    asked_again: Callable[[Network], frozenset[str]] = lambda network: frozenset()
    """Values of `Endpoint.probe` whose answers depend on other clusters. These checks run again after all nodes have
    started."""
    preliminary_probes: Mapping[str, ProtocolProbe] = field(default_factory=dict)
    """Quicker probes for the first of these two checks. They do not wait for nodes that are behind."""
    is_synchronized: Callable[[Sequence[CheckResult]], bool] = lambda results: False
    """Whether the first answers already show the same ledger at all nodes. A run without changes then asks only once."""
    start: float = 0.0
    """Seconds that a node may need until it answers, if many start on the same machine. After a deployment, failed checks
    are repeated for at least this time, unless the preset sets `probe.retry`."""
    majority: Callable[[Network], int] | None = None
    """The smallest number of validators that make blocks without the others, if validators with empty volumes begin a new
    ledger from the same genesis. `transaction_probe` then reports the newest block (fact ``block``)."""
    round_timers: Callable[[Network], RoundTimers] | None = None
    """If validators in several clusters let their timeouts grow while they lack a quorum."""
    node_metrics: Callable[[Network], NodeMetrics | None] = lambda network: None
    """Without them, the verdict on the ledger only counts ready pods."""
    health: HealthChecks | None = None
    compare: Sequence[Callable[[Iterable[CheckResult], str], list[CheckResult]]] = ()
    """(answers from all clusters, a cluster) -> differences between its nodes and the others."""
    common: Callable[[Iterable[CheckResult]], Iterable[str]] = lambda results: ()
    """Common properties of all nodes, as parts of the line about the ledger."""
    transaction: BetweenNodes | None = None
    """Sends a transaction without value to the first node and reads it at the others."""
    transaction_probe: str = ""
    """`Endpoint.probe` of the interfaces that accept transactions."""
    private_transaction: PrivateTransaction | None = None
    """Sends a transaction that only some organizations can read."""
    pod_transaction: Callable[[Network, PodRunner], Coroutine[object, object, CheckResult]] | None = None
    """Sends a transaction by a command in a pod of a cluster that has the keys, and looks for it in the other clusters:
    see `platforms.common.pod_commands`. Both kinds are sent where a platform has both."""
    transaction_inside: Callable[[Network, PodRunner], Coroutine[object, object, CheckResult]] | None = None
    """Replaces `transaction` if the gateways publish no interface for it (``exposure.rpc: none``)."""
    no_transaction: str = ""
    """Why no transaction can be sent, where there is neither kind."""
    exposure_probes: Mapping[str, Ask] = field(default_factory=dict)
    """Requests for administration that only read, by `Endpoint.probe`. An answer gives a warning with the code
    ``exposure-admin-route``."""
    after_closing: Callable[[Network, PodRunner], Coroutine[object, object, list[CheckResult]]] | None = None
    """Lists what strangers may have got while the organizations in these clusters were open. Only `bevel-tui close` runs it,
    because it logs in."""
    find_exposures: Callable[[Network, Organization, NamespaceObjects], Iterable[Problem]] | None = None
    """The weaknesses that the objects in an organization's namespace show. `exposure` has the parts that platforms share."""
