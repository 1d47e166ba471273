"""Test one cluster's links with a single probe pod, and judge them together with what the others have found.

Deployments, stalled steps and `bevel-tui check` all use this class, so they name the same link. Each test from a pod is
stored in its cluster, so that `status` knows it while a deployment is still waiting.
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
from bevel_tui.clusters.state.link_test_store import store_link_tests
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.links.gateway_reading import HTTPS_PORT, GatewayReading, read_gateway
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.graph import Plan
from bevel_tui.reachability.links.evaluate_link import Link, evaluate_link
from bevel_tui.reachability.links.link_results import make_link_result
from bevel_tui.reachability.links.link_target import LinkTarget
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe, PortReading, ProbeLog, merge_logs
from bevel_tui.reachability.trace.elimination import HERE
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import LinksTested
from bevel_tui.records.steps import Endpoint
from bevel_tui.system.tasks import SharedResults, gather_all

#: For how many seconds the steps of all clusters share a reading of a gateway, and a test from this machine.
_SHARED_SECONDS = 2.0


class LinkRow(NamedTuple):
    """The links from one origin, and the report that they are based on."""

    links: tuple[Link, ...]
    report: PodReport

    @property
    def has_faults(self) -> bool:
        """Whether any link is failing or starting."""
        return any(link.fault or link.state == "starting" for link in self.links)

    @property
    def awaited_targets(self) -> list[LinkTarget]:
        """The other operators' gateways to which no link has passed yet."""
        return [link.target for link in self.links if link.target.is_foreign and link.state != "passed"]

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
        self._wrong_certificates: set[tuple[str, str]] = set()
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
        for own in by_cluster.values():
            if own:
                reads.append(self._gateways.get(tuple(one.id for one in own), partial(self._read_gateway, own)))
        gateways = await gather_all(reads)
        addresses = frozenset(address for one in gateways if one.local is None for address in one.target.addresses)
        return [replace(one, target=replace(one.target, gateway_addresses=addresses)) for one in gateways]

    async def test_from_pod(
        self, cluster: str, namespace: str, endpoints: Sequence[Endpoint], names: Collection[str] = ()
    ) -> LinkRow:
        """Test the gateways of `endpoints` from a pod, which also looks up the `names` among their hosts."""
        gateways = await self.read_gateways(endpoints)
        key = (cluster, namespace, *(endpoint.id for endpoint in endpoints))
        report = await self._pods.get(key, partial(self._run_pod, cluster, namespace, gateways, names))
        if any(_has_failed(report, gateway.target) for gateway in gateways):  # only witnesses can locate a failure
            await gather_all([self.test_from_here(endpoints), self._pods.wait_for_all()])
        row = self._report_row(gateways, report)
        addresses = {gateway.target.cluster: gateway.target.addresses for gateway in gateways}
        await store_link_tests(self._plan, self._clusters, row.list_results(), gateways=addresses)
        return row

    async def test_from_here(self, endpoints: Sequence[Endpoint]) -> LinkRow:
        """Test the gateways of `endpoints` from this machine."""
        return await self._local_rows.get(tuple(one.id for one in endpoints), partial(self._run_here, endpoints))

    async def has_changed(self, targets: Sequence[LinkTarget]) -> bool:
        """Return whether one of the other operators' gateways has a new address, or answers on a new port, since it was read."""
        gateways = await self.read_gateways([endpoint for target in targets for endpoint in target.endpoints])
        for earlier, gateway in zip(targets, gateways, strict=True):
            if gateway.target.answered_ports - earlier.answered_ports or set(gateway.target.addresses).difference(
                earlier.addresses
            ):
                return True
        return False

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

    async def _read_gateway(self, endpoints: Sequence[Endpoint]) -> GatewayReading:
        gateway = await read_gateway(self._network, self._plan, self._clusters.get(endpoints[0].cluster), endpoints)
        if not gateway.target.is_foreign:
            return gateway
        local = await self._probe_from_here(gateway.target)
        return replace(gateway, target=gateway.target.add_local_answers(local), local=local)

    async def _run_pod(
        self, cluster: str, namespace: str, gateways: Sequence[GatewayReading], names: Collection[str]
    ) -> PodReport:
        # The cluster's resolver would remember that another operator's name does not exist yet.
        targets = [gateway.target for gateway in gateways]
        targets = [one for one in targets if one.addresses or not one.is_foreign or set(names).intersection(one.hosts)]
        probes = [target.build_probe() for target in targets]
        lookups = [HostProbe(host) for target in targets for host in target.hosts[1:] if host in names]
        if not probes:
            return PodReport(cluster, ProbeLog())
        report = await self._reach.probe_inside(self._clusters[cluster], namespace, [*probes, *lookups])
        if report.probe_log is not None:
            self._logs[cluster] = await self._compare_certificates(report.probe_log, gateways)
            report = replace(report, probe_log=self._logs[cluster])
        return report

    async def _run_here(self, endpoints: Sequence[Endpoint]) -> LinkRow:
        gateways = await self.read_gateways(endpoints)
        logs = await gather_all(self._probe_from_here(gateway.target) for gateway in gateways if gateway.local is None)
        log = merge_logs([*logs, *(gateway.local for gateway in gateways if gateway.local is not None)])
        self._logs[HERE] = await self._compare_certificates(log, gateways)
        return self._report_row(gateways, PodReport(HERE, self._logs[HERE], finished_at=time.time()))

    async def _probe_from_here(self, target: LinkTarget) -> ProbeLog:
        near = self._clusters.get(target.cluster) or next(iter(self._clusters.values()))
        with contextlib.suppress(ApiError, BevelError):
            return await self._reach.probe_from_here(near, target)
        return ProbeLog()

    def _report_row(self, gateways: Sequence[GatewayReading], report: PodReport) -> LinkRow:
        logs = {**self._logs, report.cluster: report.probe_log or ProbeLog()}
        links = []
        for gateway in gateways:
            local = {} if gateway.local is None or report.cluster == HERE else {HERE: gateway.local}
            links.append(evaluate_link(report.cluster, gateway.target, logs | local))
        row = LinkRow(tuple(links), report)
        self._emit(LinksTested(results=row.list_results()))
        return row

    async def _compare_certificates(self, log: ProbeLog, gateways: Sequence[GatewayReading]) -> ProbeLog:
        """Compare the certificates with those that the gateways' pods serve, or else with what this machine got."""
        links = {key: dict(readings) for key, readings in log.links.items()}

        async def compare(gateway: GatewayReading) -> None:
            host = gateway.target.host
            readings = links.get((host, HTTPS_PORT), {})
            for address, reading in readings.items():
                is_own = await self._is_own_certificate(gateway, reading)
                if gateway.is_passthrough:
                    readings[address] = reading.compare_certificate(is_own)
                elif is_own is False and any([await self._is_served(other, reading) for other in gateways]):
                    # A load balancer may terminate this TLS, but not with the certificate of another cluster's gateway.
                    for port in gateway.target.ports:
                        links.setdefault((host, port), {})[address] = PortReading("certificate")

        await gather_all(compare(gateway) for gateway in gateways if gateway.local is None)
        log = replace(log, links=links)
        for gateway in gateways:
            log = gateway.target.compare_certificates(log, gateway.local) if gateway.local else log
        return log

    async def _is_own_certificate(self, gateway: GatewayReading, reading: PortReading) -> bool | None:
        """Return whether a certificate is the gateway's. If its pods can't be read, the last verdict stands."""
        if not reading.certificate:
            return None
        key = (gateway.target.cluster, reading.certificate)
        verdict = await self._is_served(gateway, reading)
        if not verdict:  # a pod may have become ready since the gateway was read
            verdict = await self._is_served(await self._read_gateway(gateway.target.endpoints), reading)
        if verdict is False:
            self._wrong_certificates.add(key)
        return False if not verdict and key in self._wrong_certificates else verdict

    async def _is_served(self, gateway: GatewayReading, reading: PortReading) -> bool | None:
        """Return whether a pod of the gateway serves the reading's certificate, or None if that is unknown."""
        known = self._certificates.setdefault(gateway.target.cluster, set())
        if reading.certificate in known:
            return True
        key = (gateway.target.cluster, reading.name)
        served = await self._certificate_reads.get(key, partial(gateway.read_certificates, reading.name))
        known.update(served or ())
        return None if served is None else reading.certificate in known


def _has_failed(report: PodReport, target: LinkTarget) -> bool:
    """Return whether a ready gateway has failed a request. An idle port is expected to refuse or close."""
    links = report.probe_log.links if report.probe_log is not None and target.is_ready and not target.is_foreign else {}
    for port in target.ports:
        expected = {"ok", "uncompared", "connected"} | ({"refused", "closed"} if target.is_idle(port) else set())
        if any(reading.outcome not in expected for reading in links.get((target.host, port), {}).values()):
            return True
    return False
