"""Interface of the reachability checks and the DNS records. `operations.deploy.probe.reachability.LiveReachability` implements it."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from typing import TYPE_CHECKING, Protocol

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import DnsRecord
from bevel_tui.records.steps import AddressStep, CheckStep, DnsStep, Endpoint

if TYPE_CHECKING:
    from bevel_tui.reachability.checks import Ready, ReportRetry
    from bevel_tui.reachability.dns.updates import UpdateResult
    from bevel_tui.reachability.dns.wait import GateState
    from bevel_tui.reachability.probe_pod.cluster_paths import PodReport


class Reachability(Protocol):
    """DNS records and checks of the endpoints."""

    #: a run sets it, to show a failure while its check is repeated
    report_retry: ReportRetry | None

    def gate(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], *, patience: float | None = None
    ) -> AsyncGenerator[GateState]:
        """Yield states until the domain resolves to the gateway; the last one is ready.

        `patience` is the number of seconds that resolvers get to discard old answers; 0 for a single query.
        """
        ...

    async def publish(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], secret: str, friends: frozenset[str]
    ) -> UpdateResult:
        """Write the domain's records with a dynamic update. Raises UpdateError.

        `secret` is the secret of the TSIG key. `friends` are the networks that share the gateway.
        """
        ...

    async def foresee(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], friends: frozenset[str]
    ) -> UpdateResult:
        """Return the change that `publish` would make now, without making it. Raises UpdateError."""
        ...

    async def withdraw(
        self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...], secret: str
    ) -> UpdateResult:
        """Remove the records that `publish` wrote. `addresses` are those of the removed gateway. Raises UpdateError."""
        ...

    async def published(self, access: ConnectedCluster, step: DnsStep) -> bool:
        """Whether there are records to remove. Raises UpdateError."""
        ...

    async def leads(self, access: ConnectedCluster, step: DnsStep, addresses: tuple[str, ...]) -> bool | None:
        """Whether authoritative servers still resolve the domain to one of `addresses`; None if none can be queried."""
        ...

    async def try_gateway(
        self, access: ConnectedCluster, endpoints: Sequence[Endpoint], addresses: Sequence[str]
    ) -> dict[str, str]:
        """Ask endpoints at these addresses, wherever their names lead. Return the failures by endpoint id."""
        ...

    async def makes_records(self, access: ConnectedCluster, step: DnsStep, gateway: AddressStep) -> CheckResult:
        """Check the external-dns that should create a domain's records. Raises ApiError."""
        ...

    def records(self, step: DnsStep, addresses: tuple[str, ...]) -> tuple[DnsRecord, ...]:
        """Return the records that the domain's zone must contain for a gateway with these addresses."""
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
        """Yield the results of all checks of a cluster's endpoints. Failed checks are repeated for `retry` seconds.

        `settled` means that the whole network should be available, not only this cluster. `ready` returns when an
        endpoint can be checked (None: when all can); without it, all can be checked at once.
        """
        ...

    def agreement(self, cluster: str, rounds: CheckRounds) -> list[CheckResult]:
        """Check whether a cluster's nodes and those of all other clusters have the same ledger."""
        ...

    async def transactions(self, rounds: CheckRounds) -> list[CheckResult]:
        """Send a transaction in one cluster and check that all others receive it. Only this check writes to the ledger."""
        ...

    def settled(
        self, access: ConnectedCluster, step: CheckStep, gateway: AddressStep | None, retry: float
    ) -> AsyncIterator[CheckResult]:
        """Yield results about the whole ledger that a cluster's nodes can only report when all clusters are deployed."""
        ...

    def inside(
        self, access: ConnectedCluster, step: str, rounds: CheckRounds, retry: float
    ) -> AsyncIterator[CheckResult]:
        """Yield the results of checks from a pod in a cluster to the gateways of all clusters.

        Each result is judged together with those from other vantage points. Failures that only occur in this cluster
        are checked again for `retry` seconds.
        """
        ...

    async def resolve_inside(self, access: ConnectedCluster, namespace: str, names: Sequence[str]) -> PodReport:
        """Resolve these names in a pod in `namespace`."""
        ...

    def elsewhere(self, near: ConnectedCluster, step: CheckStep) -> AsyncIterator[CheckResult]:
        """Yield the results of checks of another operator's cluster, from outside.

        `near` is a cluster of this operator.
        """
        ...
