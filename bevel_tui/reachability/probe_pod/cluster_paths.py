"""Combine the results of all probe pods to find out which clusters cannot reach which gateways.

A path is the connection from a cluster's pods to a gateway, either another cluster's or its own. A gateway may be
unreachable from everywhere, from certain clusters, or only from its own cluster. The last case arises because many
clouds cannot route a packet from a Kubernetes node to the cluster's own load balancer and back (hairpinning).

This machine's results are the baseline: if it sees the same failure, the cause is not inside the cluster. This module
does no I/O.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.reachability.check_kind import CheckOutcome
from bevel_tui.reachability.dns_records import is_ip, normalize_addresses
from bevel_tui.reachability.probe_pod.host_facts import describe_hosts
from bevel_tui.reachability.probe_pod.script import TIMED_OUT, HostProbe, ProbeLog, Try
from bevel_tui.reachability.protocols.address_families import name_family
from bevel_tui.reachability.trace.resolvers import select_added_domains
from bevel_tui.records.checks import FORWARDED_FACT, HOST_FACT, SOURCE_RANGES_FACT, CheckResult, split_target
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.trace import (
    LOOKUP_FAILURES,
    OUTCOME_WORDS,
    UNCONNECTED,
    HopAttempt,
    HopOutcome,
    PathFacts,
    PathTrace,
)

PATH = "cluster-path"
POD = "cluster-pod"

Pattern = Literal["everywhere", "inside", "hairpin"]

#: A proxy can accept a connection and then drop it. On a TLS port, reading the certificate reveals that.
_ROUTE_TESTS: dict[str, Try] = {"tcp": "stream", "http": "page"}
_WORDS = {"refused": "the connection is refused", "timeout": "no response", "unreachable": "no route to the host"}


@dataclass(slots=True)
class LocalResults:
    """This machine's results for one cluster.

    `addresses` and `ports` are keyed by host, and `certificates` holds fingerprints by (host, port). `dead` holds the
    ``address:port`` targets that could not be connected to, and `problems` holds all failed checks.
    """

    addresses: dict[str, tuple[str, ...]] = field(default_factory=dict)
    certificates: dict[tuple[str, int], str] = field(default_factory=dict)
    ports: dict[str, set[int]] = field(default_factory=dict)
    #: all hosts, including those that do not resolve
    hosts: list[str] = field(default_factory=list)
    dead: set[str] = field(default_factory=set)
    problems: list[CheckResult] = field(default_factory=list)
    #: whether the user's router or load balancer is in front of the gateway
    is_forwarded: bool = False
    source_ranges: tuple[str, ...] = ()
    #: the (host, port) pairs at which a node has responded
    working: set[tuple[str, int]] = field(default_factory=set)

    def add(self, result: CheckResult) -> None:
        """Record one check result from this machine."""
        self.is_forwarded |= FORWARDED_FACT in result.facts
        self.source_ranges += tuple(result.facts.get(SOURCE_RANGES_FACT, "").split())
        if result.id == "dns-address":
            self.hosts.append(result.target)
        if result.id == "dns-address" and result.status in ("ok", "warning"):
            self.addresses[result.target] = tuple(result.facts.get("addresses", "").split())
        if result.id == "tls-handshake" and "certificate" in result.facts:
            host, _, port = result.target.rpartition(":")
            self.certificates[host, int(port)] = result.facts["certificate"]
        host, port_number = split_target(result.target)
        if result.id in ("tls-handshake", "protocol") and port_number is not None:
            self.ports.setdefault(host, set()).add(port_number)
            if result.status in ("ok", "warning"):
                self.working.add((host, port_number))
        if result.status == "failed":
            self.problems.append(result)
            if result.id == "tcp-connect":
                self.dead.add(result.target)


@dataclass(frozen=True, slots=True)
class PodFailure:
    """A failure seen by one cluster's pod. The same failure has the same `key` in every cluster."""

    key: str
    words: str
    host: str
    #: None if the pod reported no result
    outcome: HopOutcome | None
    #: the ``address:port`` that the pod connected to
    address: str = ""


def results_by_cluster(results: Iterable[CheckResult]) -> dict[str, LocalResults]:
    """Group this machine's results by the cluster that was checked."""
    seen_by_cluster: dict[str, LocalResults] = {}
    for result in results:
        if result.vantage == "here":
            seen_by_cluster.setdefault(result.cluster, LocalResults()).add(result)
    return seen_by_cluster


def questions(endpoints: Iterable[Endpoint], here: LocalResults) -> tuple[HostProbe, ...]:
    """Return the tests that a probe pod should run against one cluster's endpoints.

    The pod resolves each host, connects to each gateway port once, and reads each certificate. Hosts that do not
    resolve on this machine are omitted, because the cluster's resolver would cache the negative answer.
    """
    tries: dict[str, list[tuple[Try, int]]] = {}
    opened: set[tuple[tuple[str, ...], int]] = set()
    for endpoint in endpoints:
        host = endpoint.host
        port = endpoint.port
        addresses = here.addresses.get(host)
        if not endpoint.exposed or not addresses:
            continue
        host_tries = tries.setdefault(host, [])
        is_shut_out = all(f"{address}:{port}" in here.dead for address in addresses)
        if (addresses, port) not in opened:
            opened.add((addresses, port))
            host_tries.append(("tcp", port))
            if (
                endpoint.protocol in _ROUTE_TESTS
                and not endpoint.node_port
                and (is_shut_out or (host, port) in here.working)
            ):
                host_tries.append((_ROUTE_TESTS[endpoint.protocol], port))
        if endpoint.over_tls and (is_shut_out or (host, port) in here.certificates) and ("tls", port) not in host_tries:
            host_tries.append(("tls", port))
    return tuple(HostProbe(host, tuple(tries_of_host)) for host, tries_of_host in tries.items())


def find_path_failures(
    asked: Sequence[HostProbe], probe_log: ProbeLog, here: LocalResults
) -> tuple[list[PodFailure], list[str]]:
    """Return the failures that a pod saw when it probed one cluster, and notes about harmless differences."""
    wrong: list[PodFailure] = []
    remarks: list[str] = []
    for question in asked:
        host = question.host
        inside = probe_log.names.get(host)
        outside = here.addresses.get(host, ())
        if inside is None:
            wrong.append(PodFailure(f"unanswered {host}", f"{host}: the pod did not report a result", host, None))
            continue
        if not inside:
            outcome = probe_log.resolver_failures.get(host, "no-record")
            words = f"{host}: no address found" if outcome == "no-record" else f"{host} {OUTCOME_WORDS[outcome]}"
            wrong.append(PodFailure(f"name {host}", words, host, outcome))
            continue
        failures = _list_closed_ports(host, probe_log) + _list_wrong_certificates(host, probe_log, here)
        failures += _list_dropped_requests(host, probe_log)
        wrong += failures
        if is_ip(host) or normalize_addresses(inside) <= normalize_addresses(outside):
            continue
        difference = f"{host} resolves to {' '.join(inside)} in the cluster, but to {' '.join(outside)} on this machine"
        if failures:
            wrong.append(PodFailure(f"address {host}", difference, host, "wrong-record", failures[0].address))
        else:
            remarks.append(difference)
    return wrong, remarks


def _list_closed_ports(host: str, probe_log: ProbeLog) -> list[PodFailure]:
    return [
        PodFailure(
            f"tcp {address}:{port}", f"{address}:{port} ({host}): {_WORDS[state]}", host, state, f"{address}:{port}"
        )
        for (name, port, address), state in probe_log.tcp.items()
        if name == host and state != "open"
    ]


def _list_dropped_requests(host: str, probe_log: ProbeLog) -> list[PodFailure]:
    failures = []
    for probe, outcome in probe_log.hops.items():
        if probe.host == host and outcome in ("closed", "silent"):
            address = f"{probe.address}:{probe.port}"
            words = f"{address} ({host}) {OUTCOME_WORDS[outcome]}"
            failures.append(PodFailure(f"{outcome} {address}", words, host, outcome, address))
    return failures


def _list_wrong_certificates(host: str, probe_log: ProbeLog, here: LocalResults) -> list[PodFailure]:
    # A closed port is already reported as a connection failure.
    closed = {(port, address) for (_, port, address), state in probe_log.tcp.items() if state != "open"}
    failures = []
    for (name, port, address), served in probe_log.tls.items():
        expected = here.certificates.get((name, port))
        is_expected = served == expected if expected else served not in (None, TIMED_OUT)
        if name != host or (port, address) in closed or is_expected:
            continue
        if served == TIMED_OUT:
            outcome: HopOutcome = "silent"
            problem = "timed out during the TLS handshake"
        elif served is None:
            outcome = "closed"
            problem = "no certificate is served"
        else:
            outcome = "certificate"
            problem = f"a different certificate is served ({served[:16]}...)"
        words = f"{host}:{port} at {address}: {problem}"
        failures.append(PodFailure(f"{outcome} {host}:{port}", words, host, outcome, f"{address}:{port}"))
    return failures


@dataclass(frozen=True, slots=True)
class PodReport:
    """The log of one cluster's probe pod, or the `problem` that prevented it from running.

    `context` is the kubeconfig context to use in suggested commands.
    """

    cluster: str
    probe_log: ProbeLog | None = None
    problem: Problem | None = None
    took: float = 0.0
    policies: tuple[str, ...] = ()
    namespace: str = ""
    context: str | None = None
    resolver_machines: tuple[str, ...] = ()
    finished_at: float | None = None
    #: the addresses of the cluster's machines, if they were read
    source_addresses: tuple[str, ...] = ()

    @property
    def skipped(self) -> str:
        """The reason why the pod produced no result, or "" if it produced one."""
        return self.problem.cause if self.problem is not None else ""

    def list_own_search_domains(self, working: Iterable[PodReport] = ()) -> tuple[str, ...]:
        """Return the search domains that the pod got from its machine, except those that a `working` pod has too."""
        shared = {domain for other in working for domain in other.list_own_search_domains()}
        domains = select_added_domains(self.probe_log.search_list) if self.probe_log else ()
        return tuple(domain for domain in domains if domain not in shared)


def evaluate(
    reports: Sequence[PodReport],
    asked: Mapping[str, Sequence[HostProbe]],
    here: Mapping[str, LocalResults],
    *,
    only: str | None = None,
) -> list[CheckResult]:
    """Return a `cluster-pod` result for each probe pod, and a `cluster-path` result for each pair of clusters.

    `asked` holds the tests that the pods ran, keyed by the target cluster. Always pass all reports, because they are
    needed to tell whether a failure affects just one cluster. To limit the output to one cluster's pod, use `only`.
    """
    failures_by_path = {
        (report.cluster, to): path_failures
        for report in reports
        for to, path_failures in _find_failures_by_target(report, asked, here).items()
    }
    selected_reports = [report for report in reports if only is None or report.cluster == only]
    paths = []
    for report in selected_reports:
        for to, cluster_questions in asked.items():
            local = here.get(to, LocalResults())
            verdict = _evaluate_path(report, to, failures_by_path, reports, local)
            if report.probe_log is not None:
                facts = describe_hosts(cluster_questions, report.probe_log, local.ports, local.certificates)
                untested = {HOST_FACT + host: "- - -" for host in local.hosts}
                verdict = replace(verdict, facts=untested | facts)
            result = _make_result(PATH, to, f"{report.cluster} -> {to}", report, verdict)
            if result.code in ("path-inside", "path-hairpin"):
                failing = {origin for (origin, _), (failures, _) in failures_by_path.items() if failures}
                working = [other for other in reports if other.cluster not in failing]
                result = _add_trace(result, report, failures_by_path[report.cluster, to][0], local, working)
            paths.append(result)
    return [*(_evaluate_pod(report) for report in selected_reports), *paths]


def should_retry(report: PodReport, asked: Mapping[str, Sequence[HostProbe]], here: Mapping[str, LocalResults]) -> bool:
    """Return whether a retry could help, which is the case if the pod saw a failure that this machine did not."""
    return any(
        failure.address not in here.get(to, LocalResults()).dead
        for to, (wrong, _) in _find_failures_by_target(report, asked, here).items()
        for failure in wrong
    )


def _find_failures_by_target(
    report: PodReport, asked: Mapping[str, Sequence[HostProbe]], here: Mapping[str, LocalResults]
) -> dict[str, tuple[list[PodFailure], list[str]]]:
    if report.probe_log is None:
        return {}
    return {
        to: find_path_failures(cluster_questions, report.probe_log, here.get(to, LocalResults()))
        for to, cluster_questions in asked.items()
        if cluster_questions
    }


def _evaluate_pod(report: PodReport) -> CheckResult:
    target = f"a pod in namespace {report.namespace}" if report.namespace else "a pod"
    evidence = tuple(f"NetworkPolicy {name} restricts egress from pods in that namespace" for name in report.policies)
    if report.probe_log is None:
        remedy = (report.problem.remedy or None) if report.problem is not None else None
        verdict = CheckOutcome("skipped", report.skipped, evidence, remedy)
    else:
        verdict = CheckOutcome("ok", f"a pod in {report.cluster} ran the tests", evidence)
    return _make_result(POD, report.cluster, target, report, verdict)


def _evaluate_path(
    report: PodReport,
    to: str,
    failures_by_path: Mapping[tuple[str, str], tuple[list[PodFailure], list[str]]],
    reports: Sequence[PodReport],
    here: LocalResults,
) -> CheckOutcome:
    if report.probe_log is None:
        return CheckOutcome("skipped", f"not checked: {report.skipped}")
    if (report.cluster, to) not in failures_by_path:
        reason = here.problems[0].summary if here.problems else "the cluster exposes no endpoints"
        return CheckOutcome("skipped", f"not checked: {reason}")
    wrong, remarks = failures_by_path[report.cluster, to]
    may_use_private_address = here.is_forwarded and report.cluster == to
    if remarks and not wrong and not may_use_private_address:
        summary = f"pods in {report.cluster} can reach {to}, but at different addresses than this machine uses"
        remedy = (
            "No action is needed if you use split-horizon DNS or a private load balancer. "
            "Otherwise, correct the records for the cluster's resolver."
        )
        return CheckOutcome("warning", summary, tuple(remarks), remedy, code="path-other-address")
    if not wrong:
        return _describe_success(report.cluster, to, report.probe_log, here)
    sharing = [
        other_report.cluster
        for other_report in reports
        if _has_same_failures(wrong, failures_by_path.get((other_report.cluster, to)))
    ]
    pattern = _locate_failure(report.cluster, to, wrong, sharing, here)
    summary = _describe_failure(pattern, report.cluster, to, wrong, sharing)
    evidence = (*(failure.words for failure in wrong), *remarks)
    remedy = "Run the check again."  # a trace replaces this, unless the pod's log is incomplete
    if pattern == "everywhere":
        remedy = f"First fix the problems that prevent this machine from reaching {to}."
    return CheckOutcome("failed", summary, evidence, remedy, code=f"path-{pattern}")


def _describe_success(cluster: str, to: str, probe_log: ProbeLog, here: LocalResults) -> CheckOutcome:
    summary = f"pods in {cluster} can reach the gateway in {to}"
    addresses = (address for host in here.addresses for address in probe_log.names.get(host, ()))
    untested = sorted(probe_log.untested.intersection(addresses))
    if untested:
        summary += f"; they have no {name_family(untested[0])}, so {', '.join(untested)} could not be tested"
    return CheckOutcome("ok", summary)


def _has_same_failures(wrong: Sequence[PodFailure], other: tuple[list[PodFailure], list[str]] | None) -> bool:
    return other is not None and bool({t.key for t in wrong} & {t.key for t in other[0]})


def _locate_failure(
    cluster: str, to: str, wrong: Sequence[PodFailure], sharing: Sequence[str], here: LocalResults
) -> Pattern:
    """Classify where a failure occurs. `sharing` lists the clusters whose pods see the same failure."""
    dead_here = any(failure.address in here.dead for failure in wrong)
    if dead_here:
        return "everywhere"
    if cluster == to and set(sharing) == {to} and any(t.key.startswith("tcp ") for t in wrong):
        return "hairpin"
    return "inside"


def _describe_first_failure(wrong: Sequence[PodFailure]) -> str:
    """Describe the first failure.

    If it is a closed port, list all closed ports at that address, so that the user can open them in one firewall rule.
    """
    kind, _, target = wrong[0].key.partition(" ")
    words = wrong[0].words
    described = 1
    if kind == "tcp":
        address = target.rpartition(":")[0]
        ports = [int(t.key.rpartition(":")[2]) for t in wrong if t.key.startswith(f"tcp {address}:")]
        label = "port" if len(ports) == 1 else "ports"
        words = f"{words.rpartition(': ')[2]} at {address}, {label} {', '.join(map(str, sorted(ports)))}"
        described = len(ports)
    return words + (f", and {len(wrong) - described} more" if len(wrong) > described else "")


def _describe_failure(
    pattern: Pattern, cluster: str, to: str, wrong: Sequence[PodFailure], sharing: Sequence[str]
) -> str:
    first = _describe_first_failure(wrong)
    if pattern == "everywhere":
        return f"neither pods in {cluster} nor this machine can reach {to}: {first}"
    if pattern == "hairpin":
        return f"hairpin: pods in {to} cannot reach their own gateway at its external address: {first}"
    others = [name for name in sharing if name != cluster]
    also = f"; also fails from {', '.join(others)}" if others else ""
    return f"pods in {cluster} cannot reach {to}, but this machine can ({first}{also})"


def _add_trace(
    result: CheckResult,
    report: PodReport,
    wrong: Sequence[PodFailure],
    here: LocalResults,
    working: Sequence[PodReport],
) -> CheckResult:
    """Combine the pod's first two hops with this machine's results for the rest of the path."""
    from bevel_tui.reachability.trace.explain import attach_trace  # a healthy `status` does not need these
    from bevel_tui.reachability.trace.hops import evaluate_hop

    failure = min(wrong, key=_rank_failure)
    if failure.outcome is None or report.probe_log is None:
        return result
    lookup = failure.outcome if _is_lookup(failure) else "ok"
    at_address = (one for one in wrong if one.address == failure.address and not _is_lookup(one))
    attempts = [HopAttempt("pod", one.address, one.outcome) for one in at_address if one.outcome]
    responses = [
        HopAttempt("here", f"{host}:{port}", "ok") for host, port in sorted(here.working) if host == failure.host
    ]
    hops = (
        evaluate_hop("dns", f"DNS in {report.cluster}", [HopAttempt("pod", failure.host, lookup)]),
        evaluate_hop("address", failure.address or "address", attempts[:1], "the pod found no address"),
        evaluate_hop("gateway", "gateway", responses, "this machine got no response either"),
        evaluate_hop("pod", "node", responses, "this machine got no response either"),
    )
    closed = [one.address.rsplit(":", 1) for one in wrong if one.outcome in UNCONNECTED]
    facts = PathFacts(
        is_forwarded=here.is_forwarded,
        source_ranges=here.source_ranges,
        policies_before_gateway=tuple(f"{report.namespace}/{name}" for name in report.policies),
        probe_namespace=report.namespace,
        probe_machine=report.probe_log.machine,
        resolver_machines=report.resolver_machines,
        search_domains=report.list_own_search_domains(working),
        is_hairpin=result.code == "path-hairpin",
        blocked_addresses=tuple(dict.fromkeys(address for address, _ in closed)),
        blocked_ports=tuple(sorted({int(port) for _, port in closed})),
    )
    trace = PathTrace(failure.host, result.cluster, failure.outcome, hops, facts, report.cluster)
    return attach_trace(result, trace, report.context)


def _is_lookup(failure: PodFailure) -> bool:
    return failure.outcome in LOOKUP_FAILURES


def _rank_failure(failure: PodFailure) -> tuple[bool, bool, bool]:
    """Sort failures in the order in which a connection is made."""
    return failure.outcome is None, not _is_lookup(failure), failure.outcome not in UNCONNECTED


def _make_result(id: str, cluster: str, target: str, report: PodReport, verdict: CheckOutcome) -> CheckResult:
    return CheckResult(
        id=id,
        category="clusters",
        cluster=cluster,
        target=target,
        status=verdict.status,
        summary=verdict.words,
        code=verdict.code,
        evidence=verdict.evidence,
        facts=verdict.facts,
        duration=round(report.took, 6) if id == POD else 0.0,
        vantage=report.cluster,
        checked_at=report.finished_at,
    ).with_advice(verdict.bind_advice(report.context))
