"""Report the links of an installed network as ``cluster-path`` results, which also have a row for each hostname."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.reachability.dns_records import normalize_addresses
from bevel_tui.reachability.links.evaluate_link import Link, evaluate_link
from bevel_tui.reachability.links.link_results import make_link_result
from bevel_tui.reachability.links.path_targets import PathTarget
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import LinkProbe, ProbeLog
from bevel_tui.reachability.trace.elimination import HERE
from bevel_tui.reachability.trace.explain import explain_trace
from bevel_tui.reachability.trace.hops import evaluate_hop
from bevel_tui.records.checks import FAULT_FACT, HOST_FACT, PATH_CHECK, UNANSWERED_FACT, CheckResult
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.remedy import make_remedy
from bevel_tui.records.trace import UNCONNECTED, HopAttempt, PathTrace
from bevel_tui.text.name_syntax import is_ip

POD = "cluster-pod"
#: the outcomes that have another word in a `HOST_FACT`
_HOST_WORDS = {"silent": "timeout", "certificate": "other"}
_OTHER_ADDRESS_REMEDY = (
    "No action is needed if you use split-horizon DNS or a private load balancer. "
    "Otherwise, correct the records for the cluster's resolver."
)
_OWN_GATEWAY_CODES: dict[str | None, str] = {"link-hairpin": "path-hairpin", "link-pod-range": "path-pod-range"}


def evaluate_paths(
    report: PodReport, gateways: Sequence[PathTarget], others: Sequence[PodReport] = ()
) -> Iterator[CheckResult]:
    """Yield the ``cluster-pod`` result of one pod, and a ``cluster-path`` result for each gateway.

    The reports of the `others` tell whether a failure affects just this cluster.
    """
    yield _describe_pod(report)
    reports = [*others, report]
    for gateway in gateways:
        if report.probe_log is None or not gateway.probes:
            result = _make_result(
                PATH_CHECK, report, gateway.target.cluster, f"not checked: {report.skipped or gateway.reason}"
            )
            # A summary counts the hostnames in these facts, so it must know about the untested ones.
            yield result.model_copy(update={"facts": _list_untested_hosts(gateway)}) if report.probe_log else result
        else:
            yield _describe_path(report, gateway, reports)


def should_retry(report: PodReport, gateways: Sequence[PathTarget]) -> bool:
    """Return whether a retry could help, which is the case if the pod saw a failure that this machine did not."""
    results = evaluate_paths(report, gateways)
    return any(result.status == "failed" and result.code != "path-everywhere" for result in results)


def _make_result(check: str, report: PodReport, cluster: str, summary: str) -> CheckResult:
    return CheckResult(
        id=check,
        category="clusters",
        cluster=cluster,
        target=f"{report.cluster} -> {cluster}",
        status="skipped",
        summary=summary,
        vantage=report.cluster,
    )


def _list_untested_hosts(gateway: PathTarget) -> dict[str, str]:
    return {HOST_FACT + host: "- - -" for host in gateway.hosts}


def _describe_pod(report: PodReport) -> CheckResult:
    result = _make_result(POD, report, report.cluster, report.skipped or f"a pod in {report.cluster} ran the tests")
    details = {
        "target": f"a pod in namespace {report.namespace}" if report.namespace else "a pod",
        "status": "skipped" if report.probe_log is None else "ok",
        "evidence": tuple(
            f"NetworkPolicy {name} restricts egress from pods in that namespace" for name in report.policies
        ),
        "duration": round(report.took, 6),
        "checked_at": report.finished_at,
    }
    remedy = make_remedy(report.problem.remedy if report.problem else "", None)
    return result.model_copy(update=details).with_advice(remedy.bind(CommandAccess(report.context or "")))


def _describe_path(report: PodReport, gateway: PathTarget, reports: Sequence[PodReport]) -> CheckResult:
    target = gateway.target
    logs = {one.cluster: target.compare_certificates(one.probe_log, gateway.local) for one in reports if one.probe_log}
    link = evaluate_link(report.cluster, target, {**logs, HERE: gateway.local})
    log = logs[report.cluster]
    working = [
        one
        for one in reports
        if one.probe_log and one.probe_log.names.get(link.host) == gateway.local.names.get(link.host)
    ]
    result = make_link_result(link, report, working)
    facts = {**result.facts, **_list_untested_hosts(gateway)}
    for probe in gateway.probes:
        facts[HOST_FACT + probe.host] = _describe_host(probe, log, link)
    if unanswered := [probe.host for probe in gateway.probes if _is_unanswered(probe, log)]:
        facts[UNANSWERED_FACT] = " ".join(unanswered)
    remarks = tuple(_list_other_addresses(log, gateway))
    result = result.model_copy(update={"id": PATH_CHECK, "facts": facts, "evidence": (*result.evidence, *remarks)})
    if link.state == "blocked":
        return _describe_blocked_path(result, link, gateway.local)
    may_use_private_address = target.facts.is_forwarded and report.cluster == target.cluster
    if link.state != "passed" or not remarks or may_use_private_address or target.is_foreign:
        return result
    summary = f"pods in {report.cluster} can reach {target.cluster}, but at different addresses than this machine uses"
    result = result.model_copy(update={"status": "warning", "code": "path-other-address", "summary": summary})
    return result.with_advice(_OTHER_ADDRESS_REMEDY)


def _describe_blocked_path(result: CheckResult, link: Link, local: ProbeLog) -> CheckResult:
    if result.trace is None or (link.fault == "link-balancer" and link.is_local_blocked):
        remedy = f"First fix the problems that prevent this machine from reaching {link.target.cluster}."
        return result.model_copy(update={"code": "path-everywhere", "trace": None}).with_advice(remedy)
    code = _OWN_GATEWAY_CODES.get(link.fault, "path-inside")
    facts = {**result.facts, FAULT_FACT: str(link.fault)}
    return result.model_copy(update={"code": code, "facts": facts, "trace": _complete_trace(result.trace, local)})


def _complete_trace(trace: PathTrace, local: ProbeLog) -> PathTrace:
    """Add this machine's results for the hops that the pod has not reached."""
    responses = []
    for (host, port), readings in sorted(local.links.items()):
        if host == trace.host and any(reading.outcome == "ok" for reading in readings.values()):
            responses.append(HopAttempt("here", f"{host}:{port}", "ok"))
    reason = "this machine got no response either"
    hops = (evaluate_hop("gateway", "gateway", responses, reason), evaluate_hop("pod", "node", responses, reason))
    trace = replace(trace, hops=trace.hops + hops)
    return replace(trace, cause=explain_trace(trace).cause)


def _list_other_addresses(log: ProbeLog, gateway: PathTarget) -> Iterator[str]:
    for probe in gateway.probes:
        inside = log.names.get(probe.host, ())
        outside = gateway.local.names[probe.host]
        if not is_ip(probe.host) and not normalize_addresses(inside) <= normalize_addresses(outside):
            yield f"{probe.host} resolves to {' '.join(inside)} in the cluster, but to {' '.join(outside)} on this machine"


def _is_unanswered(probe: LinkProbe, log: ProbeLog) -> bool:
    return any("closed" in log.list_outcomes(probe.host, port) for _, port in probe.ports)


def _describe_host(probe: LinkProbe, log: ProbeLog, link: Link) -> str:
    """Return a host's DNS, TCP and TLS results, such as ``ok ok timeout``. A dash stands for no result."""
    host = probe.host
    if not log.names.get(host):
        return f"{'timeout' if host in log.resolver_failures else 'missing' if host in log.names else 'unanswered'} - -"
    failed = {(one.port, one.address) for one in link.failures if one.host == host}
    connections = set()
    handshakes = set()
    for protocol, port in probe.ports:
        for address, reading in log.links.get((host, port), {}).items():
            has_failed = (port, address) in failed
            word = _HOST_WORDS.get(reading.outcome, reading.outcome) if has_failed or reading.outcome == "ok" else "-"
            if protocol in ("tls", "https") and reading.outcome not in UNCONNECTED:
                connections.add("ok")
                handshakes.add(word)
            else:
                connections.add(word)
    connection = _summarize(connections)
    return f"ok {connection} {_summarize(handshakes) if connection == 'ok' else '-'}"


def _summarize(words: set[str]) -> str:
    """Return a failure, or else ``ok`` if there is any result."""
    return min(words - {"-"}, key=lambda word: (word == "ok", word), default="-")
