"""Test one cluster's links with a single probe pod, and judge them together with what the others have found.

Deployments, stalled steps and `bevel-tui check` all use this class, so they name the same link.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.links.gateway_reading import GatewayReading, read_gateway
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.operations.deploy.run.shared_results import SharedResults
from bevel_tui.plan.graph import Plan
from bevel_tui.reachability.links.evaluate_link import Link, evaluate_link
from bevel_tui.reachability.links.link_results import make_link_result
from bevel_tui.reachability.links.link_target import LinkTarget
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe, PortReading, ProbeLog
from bevel_tui.reachability.trace.elimination import HERE
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import LinksTested
from bevel_tui.records.steps import Endpoint
from bevel_tui.tasks import gather_all

#: For how many seconds the steps of all clusters share a reading of a gateway, and a test from this machine.
_SHARED_SECONDS = 2.0


class LinkRow(NamedTuple):
    """The links from one origin, and the report that they are based on."""

    links: tuple[Link, ...]
    report: PodReport

    def list_results(self) -> tuple[CheckResult, ...]:
        """Return a ``cluster-link`` result for each link."""
        return tuple(make_link_result(link, self.report) for link in self.links)

    def list_cutting_links(self, groups: Iterable[Sequence[Endpoint]]) -> list[Link]:
        """Return the links that cut off all endpoints of one of the groups."""
        return [link for link in self.links if any(all(map(link.is_cutting_off, group)) for group in groups)]


class LinkTester:
    """Runs the link tests of one run, and reports each row in a `links-tested` event. Call `close` at the end."""

    def __init__(
        self,
        network: Network,
        plan: Plan,
        clusters: Mapping[str, ConnectedCluster],
        reach: Reachability,
        emit: Callable[[LinksTested], None],
    ) -> None:
        self._network = network
        self._plan = plan
        self._clusters = clusters
        self._reach = reach
        self._emit = emit
        self._gateways = SharedResults[GatewayReading](_SHARED_SECONDS)
        self._pods = SharedResults[PodReport](0.0)
        self._local_rows = SharedResults[LinkRow](_SHARED_SECONDS)
        self._records = SharedResults[bool](_SHARED_SECONDS)
        #: The latest readings of each origin. That a load balancer forwards a port stays true, so none expires.
        self._logs: dict[str, ProbeLog] = {}
        #: the certificates that each cluster's gateway pods are known to serve
        self._certificates: dict[str, set[str]] = {}
        self._foreign_certificates: set[tuple[str, str]] = set()
        self._certificate_reads = SharedResults[set[str] | None](0.0)

    async def close(self) -> None:
        """Stop all tests, and delete their pods."""
        for work in (self._pods, self._local_rows, self._records, self._gateways, self._certificate_reads):
            await work.close()

    async def read_gateways(self, endpoints: Sequence[Endpoint]) -> list[GatewayReading]:
        """Read the gateways of the endpoints, and the nodes behind them."""
        by_cluster: dict[str, list[Endpoint]] = {cluster.name: [] for cluster in self._network.clusters}
        for endpoint in endpoints:
            by_cluster.setdefault(endpoint.cluster, []).append(endpoint)
        reads = []
        for cluster, own in by_cluster.items():
            if own:
                read = partial(read_gateway, self._network, self._plan, self._clusters.get(cluster), own)
                reads.append(self._gateways.get(tuple(one.id for one in own), read))
        return await gather_all(reads)

    async def test_from_pod(
        self, cluster: str, namespace: str, endpoints: Sequence[Endpoint], names: Collection[str] = ()
    ) -> LinkRow:
        """Test the gateways of `endpoints` from a pod, which also looks up the `names` among their hosts."""
        gateways = await self.read_gateways(endpoints)
        key = (cluster, namespace, *(endpoint.id for endpoint in endpoints))
        report = await self._pods.get(key, partial(self._run_pod, cluster, namespace, gateways, names))
        if any(_has_failed(report, gateway.target) for gateway in gateways):  # only witnesses can locate a failure
            await gather_all([self.test_from_here(endpoints), self._pods.wait_for_all()])
        own = next((gateway for gateway in gateways if gateway.target.cluster == cluster), None)
        return self._report_row(gateways, replace(report, source_addresses=own.list_machine_addresses() if own else ()))

    async def test_from_here(self, endpoints: Sequence[Endpoint]) -> LinkRow:
        """Test the gateways of `endpoints` from this machine."""
        return await self._local_rows.get(tuple(one.id for one in endpoints), partial(self._run_here, endpoints))

    async def is_named(self, link: Link) -> bool:
        """Return whether the name of a link from this machine exists, possibly in a zone that only pods can see."""
        target = link.target
        access = self._clusters.get(target.cluster)
        if link.addresses or access is None or not target.addresses:
            return bool(link.addresses)
        # The lookup may start a pod, and the checks of all clusters ask for the same name.
        return await self._records.get(
            target.host, partial(self._reach.has_record, access, target.host, target.addresses)
        )

    async def _run_pod(
        self, cluster: str, namespace: str, gateways: Sequence[GatewayReading], names: Collection[str]
    ) -> PodReport:
        probes = [gateway.target.build_probe() for gateway in gateways]
        hosts = {endpoint.host for gateway in gateways for endpoint in gateway.target.endpoints}
        lookups = map(HostProbe, sorted(hosts.intersection(names).difference(probe.host for probe in probes)))
        report = await self._reach.probe_inside(self._clusters[cluster], namespace, [*probes, *lookups])
        if report.probe_log is not None:
            self._logs[cluster] = await self._compare_certificates(report.probe_log, gateways)
            report = replace(report, probe_log=self._logs[cluster])
        return report

    async def _run_here(self, endpoints: Sequence[Endpoint]) -> LinkRow:
        gateways = await self.read_gateways(endpoints)
        logs = await gather_all(self._probe_from_here(gateway.target) for gateway in gateways)
        names = {host: addresses for log in logs for host, addresses in log.names.items()}
        links = {key: readings for log in logs for key, readings in log.links.items()}
        self._logs[HERE] = await self._compare_certificates(ProbeLog(names, links=links), gateways)
        return self._report_row(gateways, PodReport(HERE, self._logs[HERE], finished_at=time.time()))

    async def _probe_from_here(self, target: LinkTarget) -> ProbeLog:
        near = self._clusters.get(target.cluster) or next(iter(self._clusters.values()))
        with contextlib.suppress(ApiError, BevelError):
            return await self._reach.probe_from_here(near, target.build_probe())
        return ProbeLog()

    def _report_row(self, gateways: Sequence[GatewayReading], report: PodReport) -> LinkRow:
        logs = {**self._logs, report.cluster: report.probe_log or ProbeLog()}
        row = LinkRow(tuple(evaluate_link(report.cluster, gateway.target, logs) for gateway in gateways), report)
        self._emit(LinksTested(results=row.list_results()))
        return row

    async def _compare_certificates(self, log: ProbeLog, gateways: Sequence[GatewayReading]) -> ProbeLog:
        """Mark the readings whose certificate no pod of the gateway serves, if its TLS must be passed through."""
        links = {key: dict(readings) for key, readings in log.links.items()}

        async def compare(gateway: GatewayReading, port: int) -> None:
            readings = links.get((gateway.target.host, port), {})
            for address, reading in readings.items():
                if reading.certificate and await self._is_foreign(gateway, port, reading):
                    readings[address] = PortReading("certificate")

        await gather_all(compare(gateway, port) for gateway in gateways for port in gateway.list_passthrough_ports())
        return replace(log, links=links)

    async def _is_foreign(self, gateway: GatewayReading, port: int, reading: PortReading) -> bool:
        """Return whether a certificate is proven not to be the gateway's. If its pods can't be read, the last verdict stands."""
        cluster = gateway.target.cluster
        verdict = await self._is_served(gateway, port, reading)
        if verdict is False:  # another pod may have become ready since the gateway was read
            current = await read_gateway(self._network, self._plan, gateway.access, gateway.target.endpoints)
            verdict = await self._is_served(current, port, reading)
        if verdict is False:
            self._foreign_certificates.add((cluster, reading.certificate))
        return not verdict and (cluster, reading.certificate) in self._foreign_certificates

    async def _is_served(self, gateway: GatewayReading, port: int, reading: PortReading) -> bool | None:
        """Return whether a pod of the gateway serves the reading's certificate, or None if that is unknown."""
        known = self._certificates.setdefault(gateway.target.cluster, set())
        if reading.certificate in known:
            return True
        key = (gateway.target.cluster, port, reading.name)
        served = await self._certificate_reads.get(key, partial(gateway.read_certificates, port, reading.name))
        known.update(served or ())
        return None if served is None else reading.certificate in known


def _has_failed(report: PodReport, target: LinkTarget) -> bool:
    """Return whether a ready gateway has failed a request. An idle port is expected to refuse."""
    links = report.probe_log.links if report.probe_log is not None and target.is_ready else {}
    for port in target.ports:
        expected = {"ok", "connected", "refused"} if target.is_idle(port) else {"ok", "connected"}
        if any(reading.outcome not in expected for reading in links.get((target.host, port), {}).values()):
            return True
    return False
