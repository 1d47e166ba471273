"""Check the path from a cluster's DNS name to its gateway, and from the gateway to the ledger.

The path is a chain of edges: address, port, DNS record, connection, certificate and protocol. Each edge is checked
once, even if several endpoints share it. Checks that depend on a failed edge are skipped and show the reason, so
`failed` marks the edge that needs fixing. This module never reads from a cluster; the caller passes in the objects.
`catalogue` lists the check kinds.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from bevel_tui.reachability import connection_probes
from bevel_tui.reachability.address_choice import choice
from bevel_tui.reachability.check_kind import EXPOSURE_ROUTE, FAMILY_UNTESTED, CheckOutcome, category_of
from bevel_tui.reachability.dns.checks import NameChecks
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns_records import normalize_address, normalize_addresses
from bevel_tui.reachability.gateway_addresses import find_address_problem
from bevel_tui.reachability.ledger_probes import NO_NODE_QUERIES, Ask, NodeQueries, ProtocolProbe
from bevel_tui.reachability.protocols import tls
from bevel_tui.reachability.protocols.address_families import is_dual_stack, is_missing_route, name_family
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.reachability.routes.broken_routes import ObjectChecks, ReadRoutes, report_as_consequence
from bevel_tui.records.checks import (
    DIRECT_ADDRESSES_FACT,
    FORWARDED_FACT,
    SERVICE_TYPE_FACT,
    SOURCE_RANGES_FACT,
    CheckResult,
    CheckStatus,
)
from bevel_tui.records.steps import AddressStep, Endpoint
from bevel_tui.system.tasks import SharedResults, gather_or_stop, run_tasks
from bevel_tui.text.name_syntax import is_ip

#: waits until an endpoint's component has started or, given None, until all components in the cluster have started
Ready = Callable[[Endpoint | None], Awaitable[None]]
#: receives the result of an attempt that is not final, and the number of seconds left for retries
ReportRetry = Callable[[CheckResult, float], None]

#: These checks use objects that the caller read only once, so a retry would give the same result.
_READ_ONCE = frozenset({"lb-address", "port-on-service"})
#: Failures that the component itself reports, and the number of seconds after which an unchanged one is no longer
#: retried.
_REPORTED_BY_COMPONENT = ("-answer", "-trust", "-wrong-name", "-expired")
_STABLE_FAILURE_SECONDS = 10.0
_OUTSIDE = "tcp-only-inside"
_NUMBERS = re.compile(r"\d+")

#: the default limit on concurrent connections across one caller's checks. A larger burst of handshakes can make a small
#: gateway time out.
SOCKETS = 32


async def check_cluster(
    cluster: str,
    endpoints: Sequence[Endpoint],
    domain: str | None,
    *,
    addresses: Sequence[str],
    service_ports: Sequence[int] | None,
    resolver: Resolver,
    dialer: Dialer,
    trust: Mapping[str, Trust],
    probes: Mapping[str, ProtocolProbe],
    timeout: float = 5.0,  # noqa: ASYNC109 - of one attempt, part of the evidence
    retry: float = 0.0,
    service: str = "gateway",
    source_ranges: Sequence[str] = (),
    direct_addresses: Sequence[str] = (),
    gateway: AddressStep | None = None,
    context: str | None = None,
    ttl: int = 300,
    sockets: asyncio.Semaphore | None = None,
    foreign: bool = False,
    nodes: NodeQueries = NO_NODE_QUERIES,
    exposure_probes: Mapping[str, Ask] | None = None,
    others: Mapping[str, str] | None = None,
    edge: ReadRoutes | None = None,
    ready: Ready | None = None,
    report_retry: ReportRetry | None = None,
    uninstalled_ids: frozenset[str] = frozenset(),
) -> AsyncIterator[CheckResult]:
    """Run all checks for one cluster concurrently, and yield the results as they arrive.

    - `addresses`, `service_ports`, `source_ranges` and `direct_addresses` come from the gateway's Service.
      `service_ports` is None if the Service does not exist.
    - `trust` holds the CA certificates and bearer tokens by endpoint ID. `ready` may add to it.
    - Failed checks are retried until `retry` seconds after the last component became `ready`. Retries stop earlier if
      the component itself keeps reporting the same failure.
    - `sockets` limits concurrent connections across several clusters.
    - `service` (``namespace/name``), `context` and `ttl` are only used in remedies.
    - `gateway` is the gateway's step, which has its public address and its node ports.
    - `foreign` means that another operator manages the cluster. Its gateway is unknown, so only names and endpoints are
      checked, and failures are reported as warnings.
    - `probes` holds the platform's probes by `Endpoint.probe`, and `nodes` holds the queries that ask its nodes about
      each other.
    - `exposure_probes` holds the admin requests that a route should reject, by `Endpoint.probe`.
    - `edge` reads the cluster's routes, and is None without cluster access. An object that differs from the plan is
      reported instead of the failures that it causes.
    - `others` maps the gateway addresses of other clusters to their cluster, to detect a name that points to the wrong
      one.
    - For the endpoints in `uninstalled_ids`, only the gateway's address and the name are checked.
    """
    remedies = Remedies(domain, tuple(addresses), ttl, service, context, gateway)
    run = _ClusterChecks(
        cluster=cluster,
        ports=None if service_ports is None else tuple(service_ports),
        source_ranges=source_ranges,
        direct_addresses=direct_addresses,
        dialer=dialer,
        trust=trust,
        probes={**connection_probes.CONNECTIONS, **probes},
        timeout=timeout,
        retry=retry,
        deadline=asyncio.get_running_loop().time() + retry,
        ready=ready,
        report_retry=report_retry,
        uninstalled_ids=uninstalled_ids,
        sockets=sockets or asyncio.Semaphore(SOCKETS),
        foreign=foreign,
        nodes=nodes,
        exposure_probes=exposure_probes or {},
        remedies=remedies,
        names=NameChecks(domain, tuple(addresses), resolver, remedies, {} if others is None else others),
    )
    run.objects = ObjectChecks(edge, run.edge, tuple(addresses))
    async with run_tasks(run.all(endpoints)) as (work,):
        while (result := await run.results.get()) is not None:
            yield result
        await work


@dataclass(slots=True)
class _ClusterChecks:
    cluster: str
    ports: tuple[int, ...] | None
    source_ranges: Sequence[str]
    direct_addresses: Sequence[str]
    dialer: Dialer
    trust: Mapping[str, Trust]
    probes: Mapping[str, ProtocolProbe]
    timeout: float
    deadline: float
    sockets: asyncio.Semaphore
    remedies: Remedies
    names: NameChecks
    foreign: bool
    nodes: NodeQueries
    exposure_probes: Mapping[str, Ask]
    retry: float
    ready: Ready | None
    report_retry: ReportRetry | None
    uninstalled_ids: frozenset[str]
    objects: ObjectChecks = field(init=False)
    results: asyncio.Queue[CheckResult | None] = field(default_factory=asyncio.Queue)
    _edges: SharedResults[CheckOutcome] = field(default_factory=SharedResults)

    async def all(self, endpoints: Sequence[Endpoint]) -> None:
        """Check every endpoint, then put None on the queue, even if an unexpected exception was raised."""
        try:
            await gather_or_stop(*map(self._check_endpoint, endpoints))
        finally:
            self.results.put_nowait(None)
            await self._edges.close()

    # ------------------------------------------------------------ the edges of one endpoint

    async def _wait_for_start(self, endpoint: Endpoint | None) -> None:
        """Wait for one component to start, or for all of them if `endpoint` is None, then reset the retry deadline."""
        if self.ready is not None:
            await self.ready(endpoint)
            self.deadline = asyncio.get_running_loop().time() + self.retry

    async def _check_endpoint(self, endpoint: Endpoint) -> None:
        await self._wait_for_start(endpoint)
        if not endpoint.exposed:
            await self._report_skipped("protocol", f"{endpoint.url} ({endpoint.service})", "inside the cluster only")
            return
        if endpoint.id in self.uninstalled_ids:
            if not endpoint.node_port:
                await self._check_name(
                    endpoint, await self.edge("lb-address", self.remedies.service, self._check_address)
                )
            await self._skip_after_connection(endpoint, "its node is not installed yet")
            return
        path, cause = await self._check_path(endpoint)
        if not path.passed:
            await self._report_skipped("tcp-connect", f"{endpoint.host}:{endpoint.port}", path.words)
            await self._skip_after_connection(endpoint, path.words)
            return
        target = await self._choose_open_target(endpoint, path.addresses)
        if target is not None:
            await self._check_component(endpoint, target, cause)

    async def _check_path(self, endpoint: Endpoint) -> tuple[CheckOutcome, CheckOutcome | None]:
        """Check the path up to the endpoint's addresses, and return two outcomes.

        The first holds the addresses, or describes the first edge that failed. The second describes a route object that
        differs from the plan, or is None.
        """
        host = endpoint.host
        port = endpoint.port
        if self.foreign:
            return await self._check_foreign_name(endpoint), None
        if endpoint.node_port:
            return await self.edge("dns-address", host, lambda: self._check_node_address(endpoint)), None
        gateway = await self.edge("lb-address", self.remedies.service, self._check_address)
        no_service = CheckOutcome("skipped", gateway.words) if self.ports is None else None
        cause, on_service, resolved = await gather_or_stop(
            self.objects.cause(endpoint),
            self.edge("port-on-service", f"{self.remedies.service}:{port}", lambda: self._check_port(port), no_service),
            self._check_name(endpoint, gateway),
        )
        return resolved if on_service.passed else on_service, cause

    async def _choose_open_target(self, endpoint: Endpoint, addresses: Sequence[str]) -> Target | None:
        """Return the address that a client would use.

        If no address accepts connections, report the remaining checks as skipped and return None.
        """
        targets = self._targets(endpoint, addresses)
        has_fallback = is_dual_stack(target.via for target in targets)

        async def check_all_targets() -> tuple[CheckOutcome, ...]:
            """Create the coroutines lazily, so that an early cancellation does not leave any of them unawaited."""
            return await gather_or_stop(*(self._check_connection(endpoint, target, has_fallback) for target in targets))

        async with run_tasks(check_all_targets()) as (connections,):
            chosen = targets[0].via
            if len(targets) > 1:
                raced = await self.edge("tcp-choice", f"{endpoint.host}:{endpoint.port}", lambda: choice(targets))
                chosen = raced.addresses[0] if raced.addresses else ""
            verdicts = await connections
        # the state of an address can change between the race and the probe
        open_targets = [target for target, verdict in zip(targets, verdicts, strict=True) if verdict.passed]
        if not open_targets:
            failure = next((verdict for verdict in verdicts if verdict.code != FAMILY_UNTESTED), None)
            if failure is None:  # no family is left to fall back to
                attempt = partial(self._connect, endpoint, targets[0], has_fallback=False)
                failure = await self.edge("tcp-connect", f"{endpoint.host}:{endpoint.port}", attempt)
            await self._skip_after_connection(endpoint, failure.words)
            return None
        return next((target for target in open_targets if target.via == chosen), open_targets[0])

    async def _check_component(self, endpoint: Endpoint, target: Target, cause: CheckOutcome | None) -> None:
        """Run the checks that need an open connection: handshake, protocol, exposure and ledger."""
        if endpoint.over_tls:
            address = f"{endpoint.host}:{endpoint.port}"
            served = await self.edge(
                "tls-handshake", address, lambda: report_as_consequence(self._tls(endpoint, target), cause)
            )
            await self.objects.served(endpoint, served)
            if not served.passed:
                await self._skip_after_handshake(endpoint, served.words)
                return
        if endpoint.probe == "tls":
            return
        protocol_outcome = await self.edge(
            "protocol", endpoint.url, lambda: report_as_consequence(self._check_protocol(endpoint, target), cause)
        )
        if endpoint.probe in self.exposure_probes and protocol_outcome.passed:
            await self.edge(EXPOSURE_ROUTE, endpoint.url, lambda: self._check_exposure(endpoint, target))
        if endpoint.probe == self.nodes.probe:
            await self._check_ledger(endpoint, target, protocol_outcome)

    async def _check_ledger(self, endpoint: Endpoint, target: Target, protocol_outcome: CheckOutcome) -> None:
        """Query a node about its peers, and check that its chain is growing."""
        await self._wait_for_start(None)  # the node's peers must be up too

        async def query_node(check: str, ask: Ask) -> CheckOutcome:
            verdict = await self._run_probe(check, endpoint, ask(endpoint, target, self.trust.get(endpoint.id)))
            if verdict.status != "warning":
                return verdict
            return replace(verdict, remedy=self.remedies.restart(endpoint))

        asks = self.nodes.asks.items()
        await gather_or_stop(
            *(self.edge(check, endpoint.url, partial(query_node, check, ask), protocol_outcome) for check, ask in asks)
        )

    async def _check_exposure(self, endpoint: Endpoint, target: Target) -> CheckOutcome:
        """Check whether a route accepts admin requests.

        A failed request proves nothing and is already reported by the protocol check, so this check is then skipped.
        """
        ask = self.exposure_probes[endpoint.probe]
        verdict = await self._run_probe(EXPOSURE_ROUTE, endpoint, ask(endpoint, target, self.trust.get(endpoint.id)))
        if verdict.status == "failed":
            return CheckOutcome("skipped", f"not checked: {verdict.words}", verdict.evidence)
        return replace(verdict, facts={**verdict.facts, "organization": endpoint.organization})

    async def _check_protocol(self, endpoint: Endpoint, target: Target) -> CheckOutcome:
        ask = self.probes[endpoint.probe].ask
        verdict = await self._run_probe("protocol", endpoint, ask(endpoint, target, self.trust.get(endpoint.id)))
        return _record_address(verdict, target)

    async def _check_connection(self, endpoint: Endpoint, target: Target, has_fallback: bool) -> CheckOutcome:
        attempt = partial(self._connect, endpoint, target, has_fallback=has_fallback)
        return await self.edge("tcp-connect", f"{target.via}:{target.port}", attempt)

    async def _connect(self, endpoint: Endpoint, target: Target, *, has_fallback: bool) -> CheckOutcome:
        """Try one connection. `has_fallback` means that the host also has an address of the other family."""
        try:
            result = await connection_probes.tcp(target)
        except ProbeError as error:
            if endpoint.host in self.names.only_inside:
                summary = "this machine is outside the clusters' network, so the connection is only tested from pods"
                return CheckOutcome("skipped", summary, (error.words,), code=_OUTSIDE)
            if has_fallback and is_missing_route(error.__cause__, target.via):
                summary = f"not checked: this machine has no {name_family(target.via)} route"
                return CheckOutcome("skipped", summary, (error.words,), code=FAMILY_UNTESTED)
            return self._describe_failure("tcp-connect", endpoint, error)
        return CheckOutcome("ok", result.words, result.evidence, phases=result.phases)

    async def _check_name(self, endpoint: Endpoint, gateway: CheckOutcome) -> CheckOutcome:
        """Check that the host points to the gateway. IP addresses are compared without a DNS lookup."""
        host = endpoint.host
        if is_ip(host) or endpoint.address is not None:
            return await self.edge(
                "dns-address", host, lambda: self._blame_gateway(self.names.literal(endpoint)), gateway
            )
        zone = await self._zone(host) if gateway.passed else gateway
        resolution = await self.edge("dns-resolves", host, lambda: self._blame_gateway(self.names.resolves(host)), zone)
        return await self.edge(
            "dns-address",
            host,
            lambda: self._blame_gateway(self.names.check_gateway_address(host, resolution)),
            resolution,
        )

    async def _blame_gateway(self, name_check: Awaitable[CheckOutcome]) -> CheckOutcome:
        """Run a check of a name. If it fails and no record could fix that, report the gateway's address instead."""
        outcome = await name_check
        has_other_clusters = any(cluster != self.cluster for cluster in self.names.others.values())
        problem = find_address_problem(
            self.remedies.gateway, self.names.addresses, has_other_clusters=has_other_clusters
        )
        if problem is None or outcome.passed:
            return outcome
        return replace(outcome, words=problem.cause, remedy=problem.remedy, code=problem.code)

    async def _zone(self, host: str) -> CheckOutcome:
        """Check the host's DNS zone. Hosts in the same zone share one check."""
        zone = await self.names.zone_of(host)
        if zone is None:
            return CheckOutcome("ok", "")
        return await self.edge("dns-zone", zone.name or self.names.domain or host, lambda: self.names.zone(host))

    async def _check_foreign_name(self, endpoint: Endpoint) -> CheckOutcome:
        """Resolve a host in another operator's cluster.

        That gateway's addresses are unknown, so nothing is compared.
        """
        host = endpoint.host
        if is_ip(host):
            return CheckOutcome("ok", host, addresses=(host,))
        zone = await self._zone(host)
        return await self.edge("dns-resolves", host, lambda: self.names.resolves(host), zone)

    async def _skip_after_connection(self, endpoint: Endpoint, reason: str) -> None:
        if endpoint.over_tls:
            await self._report_skipped("tls-handshake", f"{endpoint.host}:{endpoint.port}", reason)
        await self._skip_after_handshake(endpoint, reason)

    async def _skip_after_handshake(self, endpoint: Endpoint, reason: str) -> None:
        if endpoint.probe != "tls":
            await self._report_skipped("protocol", endpoint.url, reason)

    def _targets(self, endpoint: Endpoint, addresses: Sequence[str]) -> tuple[Target, ...]:
        """Return one target per address, or a single target for the hostname if the dialer has a route for it."""
        mapped = f"{endpoint.host}:{endpoint.port}" in self.dialer.routes
        vias = (endpoint.host,) if mapped else tuple(addresses)
        return tuple(Target(endpoint.host, endpoint.port, via, self.dialer, self.timeout, self.sockets) for via in vias)

    # ------------------------------------------------------------ shared edges and retries

    async def edge(
        self, check: str, target: str, attempt: Callable[[], Awaitable[CheckOutcome]], needs: CheckOutcome | None = None
    ) -> CheckOutcome:
        """Run the check for an edge once, and return its outcome.

        The first caller runs the check, all callers share the outcome, and a single result is reported. The check is
        skipped if the outcome in `needs` did not pass.
        """
        if needs is not None and not needs.passed:
            return await self._report_skipped(check, target, needs.words)
        return await self._edges.get((check, target), lambda: self._check_until_settled(check, target, attempt))

    async def _report_skipped(self, check: str, target: str, reason: str) -> CheckOutcome:
        async def skip() -> CheckOutcome:
            words = f"not checked: {reason}" if reason else "not checked"
            self._report_verdict(check, target, CheckOutcome("skipped", words))
            return CheckOutcome("skipped", reason)

        return await self._edges.get((check, target), skip)

    async def _check_until_settled(
        self, check: str, target: str, attempt: Callable[[], Awaitable[CheckOutcome]]
    ) -> CheckOutcome:
        loop = asyncio.get_running_loop()
        first_started = loop.time()
        tries = 0
        pause = 0.5
        last_verdict = ""
        since = first_started
        while True:
            tries += 1
            # Connections acquire `Target.sockets` themselves, so a check does not hold a slot while it waits for a
            # block.
            async with self.sockets if check.startswith("dns-") else contextlib.nullcontext():
                started = time.perf_counter()
                verdict = await attempt()
                verdict = replace(verdict, duration=time.perf_counter() - started)
            current_verdict = f"{verdict.code} {_NUMBERS.sub('', verdict.words)}"
            has_changed = current_verdict != last_verdict
            if has_changed:
                last_verdict = current_verdict
                since = loop.time()
            is_last = _is_settled(check, verdict, loop.time() - since) or loop.time() + pause > self.deadline
            if self.report_retry is not None and has_changed and not (is_last and tries == 1):
                self.report_retry(self._make_result(check, target, verdict), max(0.0, self.deadline - loop.time()))
            if is_last:
                break
            await asyncio.sleep(pause)
            pause = min(pause * 1.5, 2.0)
        if tries > 1 and not verdict.passed:
            retries = f"tried {tries} times in {loop.time() - first_started:.0f} s"
            verdict = replace(verdict, evidence=(*verdict.evidence, retries))
        self._report_verdict(check, target, verdict)
        return verdict

    def _report_verdict(self, check: str, target: str, verdict: CheckOutcome) -> None:
        if verdict.status != "ok" or verdict.words:  # otherwise there was nothing to compare
            self.results.put_nowait(self._make_result(check, target, verdict))

    def _make_result(self, check: str, target: str, verdict: CheckOutcome) -> CheckResult:
        return CheckResult(
            id=check,
            category=category_of(check),
            cluster=self.cluster,
            target=target,
            status="warning" if self.foreign and verdict.status == "failed" else verdict.status,
            summary=verdict.words,
            evidence=verdict.evidence,
            code=verdict.code,
            facts=_collect_facts(verdict),
            duration=round(verdict.duration, 6),
            phases={name: round(seconds, 6) for name, seconds in verdict.phases.items()},
            checked_at=time.time(),
            address=verdict.dialled,
        ).with_advice(verdict.bind_advice(self.remedies.context))

    # ------------------------------------------------------------ single attempts

    async def _check_address(self) -> CheckOutcome:
        evidence = (f"Service {self.remedies.service}",)
        if self.names.addresses:
            facts = {FORWARDED_FACT: "true"} if self.remedies.is_forwarded else {}
            if self.source_ranges:
                facts[SOURCE_RANGES_FACT] = " ".join(self.source_ranges)
                facts[DIRECT_ADDRESSES_FACT] = " ".join(self.direct_addresses)
            return CheckOutcome("ok", f"the gateway is at {' '.join(self.names.addresses)}", evidence, facts=facts)
        summary = "the gateway has no address" if self.ports is not None else "the gateway's Service does not exist"
        code = "lb-no-address" if self.ports is not None else "lb-no-service"
        facts = {SERVICE_TYPE_FACT: "NodePort"} if self.remedies.uses_node_ports else {}
        remedy = self.remedies.address() if self.ports is not None else self.remedies.missing_service()
        return CheckOutcome("failed", summary, evidence, remedy, code=code, facts=facts)

    async def _check_port(self, port: int) -> CheckOutcome:
        ports = self.ports or ()
        evidence = (f"Service {self.remedies.service} has ports {', '.join(map(str, sorted(ports))) or '(none)'}",)
        if port in ports:
            return CheckOutcome("ok", f"the Service exposes port {port}", evidence)
        summary = f"the Service does not expose port {port}"
        return CheckOutcome("failed", summary, evidence, self.remedies.port(port), code="port-missing")

    async def _check_node_address(self, endpoint: Endpoint) -> CheckOutcome:
        """Check that an address recorded in the ledger still belongs to one of the cluster's Kubernetes nodes."""
        host = endpoint.host
        evidence = (f"nodes: {' '.join(self.names.addresses) or 'no read permission'}",)
        if normalize_address(host) in normalize_addresses(self.names.addresses):
            return CheckOutcome("ok", f"{host} belongs to a Kubernetes node", evidence, addresses=(host,))
        summary = f"{host} matches no Kubernetes node ({' '.join(self.names.addresses)})"
        if is_ip(host) and (endpoint.address is None or not self.names.addresses):
            return CheckOutcome("warning", summary, evidence, self.remedies.stated(host), addresses=(host,))
        return CheckOutcome("failed", summary, evidence, self.remedies.recorded(host))

    async def _tls(self, endpoint: Endpoint, target: Target) -> CheckOutcome:
        if endpoint.trust is not None and endpoint.id not in self.trust:
            ref, key = endpoint.trust
            summary = f"the CA certificate used for verification could not be read ({ref.kind} {ref.name}, key {key})"
            remedy = self.remedies.probe("trust", endpoint)
            return CheckOutcome("skipped", summary, (), remedy, code="tls-trust")
        alpn = self.probes[endpoint.probe].alpn
        verdict = await self._run_probe(
            "tls-handshake", endpoint, tls.tls(target, self.trust.get(endpoint.id), alpn=alpn)
        )
        return _record_address(verdict, target)

    async def _run_probe(
        self, check: str, endpoint: Endpoint, probe: Coroutine[object, object, ProbeResult]
    ) -> CheckOutcome:
        try:
            result = await probe
        except ProbeError as error:
            return self._describe_failure(check, endpoint, error)
        status: CheckStatus = "skipped" if result.is_unproven else "warning" if result.warning else "ok"
        return CheckOutcome(
            status, result.words, result.evidence, result.remedy, result.phases, code=result.code, facts=result.facts
        )

    def _describe_failure(self, check: str, endpoint: Endpoint, error: ProbeError) -> CheckOutcome:
        # a timeout on an open connection proves as much as its closing does
        kind = "closed" if error.kind == "timeout" and check != "tcp-connect" else error.kind
        remedy = self.remedies.probe(kind, endpoint, is_host_rejected=error.is_host_rejected)
        code = f"{check.partition('-')[0]}-{error.kind}"
        return CheckOutcome("failed", error.words, error.evidence, remedy, error.phases, code=code)


def _is_settled(check: str, verdict: CheckOutcome, unchanged_seconds: float) -> bool:
    """Return whether an outcome is final, so that retrying would be pointless."""
    if check in _READ_ONCE or verdict.code in (_OUTSIDE, FAMILY_UNTESTED):
        return True
    # Too few peers is worth retrying, because nodes reconnect within a minute after a gateway restart.
    if verdict.passed and verdict.code != "ledger-few-peers":
        return True
    return (verdict.code or "").endswith(_REPORTED_BY_COMPONENT) and unchanged_seconds >= _STABLE_FAILURE_SECONDS


def _record_address(verdict: CheckOutcome, target: Target) -> CheckOutcome:
    return replace(verdict, dialled=target.via) if is_ip(target.via) else verdict


def _collect_facts(verdict: CheckOutcome) -> dict[str, str]:
    return {**verdict.facts, **({"addresses": " ".join(verdict.addresses)} if verdict.addresses else {})}
