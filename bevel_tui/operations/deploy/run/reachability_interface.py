"""The interface for reachability checks and DNS records.

It is implemented by `operations.deploy.probe.reachability.LiveReachability`.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from typing import TYPE_CHECKING, Protocol

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.platforms.common.pod_commands import FailedNodes
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import AddressStep, CheckStep, DnsStep, Endpoint

if TYPE_CHECKING:
    from bevel_tui.reachability.checks import Ready, ReportRetry
    from bevel_tui.reachability.dns.updates import UpdateResult
    from bevel_tui.reachability.dns.wait import GateState
    from bevel_tui.reachability.links.link_target import LinkTarget
    from bevel_tui.reachability.probe_pod.pod_report import PodReport
    from bevel_tui.reachability.probe_pod.script import Probe, ProbeLog

#: Evaluates the report of one probe pod, together with the reports that the other clusters have sent by then.
PodVerdict = Callable[[], list[CheckResult]]


class Reachability(Protocol):
    """Manages a network's DNS records and checks its endpoints."""

    #: A callback that the run sets in order to show a failure while its check is being retried.
    report_retry: ReportRetry | None
    #: The IDs of the endpoints whose nodes an unfinished deployment has not installed. Only their names are checked.
    uninstalled_ids: frozenset[str]

    def gate(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], *, wait_timeout: float | None = None
    ) -> AsyncGenerator[GateState]:
        """Yield the domain's DNS state until it resolves to the gateway. The last state yielded is ready.

        `wait_timeout` is how long to wait, in seconds, for resolvers to drop cached responses. Pass 0 to query only once.
        """
        ...

    async def publish(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], secret: str, friends: frozenset[str]
    ) -> UpdateResult:
        """Write the domain's records with a dynamic DNS update. Raises UpdateError.

        `secret` is the TSIG key's secret. `friends` are the other networks that share the gateway.
        """
        ...

    async def preview_publish(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], friends: frozenset[str]
    ) -> UpdateResult:
        """Return the change that `publish` would make now, without making it. Raises UpdateError."""
        ...

    async def withdraw(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], secret: str
    ) -> UpdateResult:
        """Remove the records that `publish` wrote for the gateway at `addresses`. Raises UpdateError."""
        ...

    async def published(self, access: ConnectedCluster, step: DnsStep) -> bool:
        """Return whether the zone contains records that `publish` wrote. Raises UpdateError."""
        ...

    async def points_to_gateway(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...]
    ) -> bool | None:
        """Return whether the domain still resolves to one of `addresses`, or None if no authoritative server responds."""
        ...

    async def try_gateway(
        self, access: ConnectedCluster, endpoints: Sequence[Endpoint], addresses: Sequence[str]
    ) -> dict[str, str]:
        """Probe the endpoints directly at `addresses`, bypassing DNS, and return the failures by endpoint ID."""
        ...

    async def check_record_controller(self, access: ConnectedCluster, domain: str, gateway: AddressStep) -> CheckResult:
        """Check the external-dns controller that should create a domain's records. Raises ApiError."""
        ...

    def check(
        self,
        access: ConnectedCluster,
        step: CheckStep,
        gateway: AddressStep | None,
        retry: float,
        *,
        settled: bool = False,
        ready: Ready | None = None,
    ) -> AsyncIterator[CheckResult]:
        """Yield the results of all checks on a cluster's endpoints, retrying failures for `retry` seconds.

        Set `settled` if the whole network should be up, not just this cluster. If `ready` is given, it is awaited with
        each endpoint before that endpoint is checked, and with None before checks that need all of them.
        """
        ...

    def agreement(self, cluster: str, results: CheckResults) -> list[CheckResult]:
        """Check that a cluster's nodes have the same ledger as the nodes in all other clusters."""
        ...

    async def transactions(self, results: CheckResults, failed: FailedNodes = ()) -> list[CheckResult]:
        """Send a transaction in one cluster and check that all others receive it, except for the `failed` nodes.

        No other check writes to the ledger.
        """
        ...

    def settled(
        self, access: ConnectedCluster, step: CheckStep, gateway: AddressStep | None, retry: float
    ) -> AsyncIterator[CheckResult]:
        """Yield the ledger-wide results that a cluster's nodes can only report once all clusters are deployed."""
        ...

    async def inside(self, access: ConnectedCluster, results: CheckResults, retry: float) -> PodVerdict:
        """Check the gateways of all clusters from a pod in one cluster, and add its report to `results`.

        Failures that only occur in this cluster are retried for `retry` seconds.
        """
        ...

    async def probe_inside(self, access: ConnectedCluster, namespace: str, questions: Sequence[Probe]) -> PodReport:
        """Run connection tests from a pod in `namespace`."""
        ...

    async def has_record(self, access: ConnectedCluster, host: str, addresses: Sequence[str]) -> bool:
        """Return whether a hostname is known to exist. `addresses` are those of the gateway in `access`."""
        ...

    async def probe_from_here(self, near: ConnectedCluster, target: LinkTarget) -> ProbeLog:
        """Test a gateway from this machine. `near` is its cluster, or any of this operator's own. Raises ApiError."""
        ...

    def elsewhere(self, near: ConnectedCluster, step: CheckStep) -> AsyncIterator[CheckResult]:
        """Check another operator's cluster from the outside, and yield the results.

        `near` is any of this operator's own clusters.
        """
        ...
