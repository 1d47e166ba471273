"""Check components from inside their cluster, for networks without a gateway (``gateway: none``).

A pod in the cluster connects to each endpoint's Service. If no client certificate is required, the pod sends a
ledger-specific request (`PodProbe`). Otherwise it only tests the TLS handshake or the TCP connection. This module does
no I/O.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from bevel_tui.kubernetes_objects.cluster_dns import DEFAULT_DOMAIN
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import NO_ANSWER, NO_TOOL, HostProbe, Try
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.commands import kubectl
from bevel_tui.records.steps import Endpoint
from bevel_tui.records.trace import UNCONNECTED

_WORDS = {
    "refused": "the connection is refused",
    "timeout": "the connection timed out",
    "unreachable": "there is no route to the host",
}


class ResponseResult(NamedTuple):
    """The evaluation of a component's response."""

    status: CheckStatus
    summary: str
    code: str | None = None
    evidence: tuple[str, ...] = ()


class PodProbe(NamedTuple):
    """A request that a pod sends to a component, and the function that evaluates the response.

    The function receives the component's ``name:port`` and the response with whitespace removed. It returns None if the
    response only shows that the component is alive.
    """

    tries: Try
    evaluate: Callable[[str, str], ResponseResult | None]


#: by `Endpoint.probe`; all other endpoints get a connection test
PodProbes = Mapping[str, PodProbe]


def unhealthy_component(where: str, answer: str, complaints: Sequence[str]) -> ResponseResult | None:
    """Return a failure that lists the problems a component reports, or None if it reports none."""
    if not complaints:
        return None
    summary = f"{where} reports a problem: {', '.join(complaints)}"
    return ResponseResult("failed", summary, "protocol-answer", (answer[:300],))


def questions(endpoints: Sequence[Endpoint], probes: PodProbes) -> list[HostProbe]:
    """Return the tests that a pod in the endpoints' own cluster should run."""
    return [HostProbe(e.host, _list_tests(e, probes)) for e in endpoints if not e.exposed]


def evaluate(report: PodReport, endpoints: Sequence[Endpoint], probes: PodProbes) -> list[CheckResult]:
    """Return one result for each endpoint that is not exposed through a gateway."""
    return [_evaluate_endpoint(report, endpoint, probes) for endpoint in endpoints if not endpoint.exposed]


def should_retry(report: PodReport, endpoints: Sequence[Endpoint], probes: PodProbes) -> bool:
    """Return whether a retry could help, because some component is failing and may still be starting."""
    return any(result.status == "failed" for result in evaluate(report, endpoints, probes))


def _list_tests(endpoint: Endpoint, probes: PodProbes) -> tuple[tuple[Try, int], ...]:
    if endpoint.over_tls:
        return (("tls", endpoint.port),)
    probe = probes.get(endpoint.probe)
    return ("tcp", endpoint.port), *([(probe.tries, endpoint.port)] if probe is not None else [])


def _evaluate_endpoint(report: PodReport, endpoint: Endpoint, probes: PodProbes) -> CheckResult:
    verdict = _read_answers(report, endpoint, probes)
    remedy = None
    if verdict.status == "warning":
        remedy = (
            f"Allow connections from pods in namespace {report.namespace} to the Service, or test from another pod."
        )
    elif report.probe_log is not None and report.probe_log.resolver_failures.get(endpoint.host) == "no-resolver":
        remedy = "The cluster's DNS is not responding. Check the CoreDNS pods, and that other pods can reach them."
    elif _is_full_name_unresolved(report, endpoint):
        remedy = f"Check that the Service exists, and that CoreDNS serves the cluster domain {DEFAULT_DOMAIN}, which this network needs."
    elif verdict.status == "failed":
        remedy = "Check whether the pods behind the Service are ready, and read their logs."
    return CheckResult(
        id="protocol", category="ledger", cluster=endpoint.cluster, target=f"{endpoint.url} ({endpoint.service})",
        status=verdict.status, summary=verdict.summary, code=verdict.code, evidence=verdict.evidence, vantage=report.cluster,
    ).with_advice(remedy, kubectl(endpoint.namespace, "get pods,endpointslices").for_context(report.context) if remedy else None)  # fmt: skip


def _is_full_name_unresolved(report: PodReport, endpoint: Endpoint) -> bool:
    is_unresolved = report.probe_log is not None and not report.probe_log.names.get(endpoint.host)
    return is_unresolved and endpoint.host.endswith(f".{DEFAULT_DOMAIN}")


def _read_answers(report: PodReport, endpoint: Endpoint, probes: PodProbes) -> ResponseResult:
    host = endpoint.host
    port = endpoint.port
    probe_log = report.probe_log
    place = f"{endpoint.service_name}:{port}"
    if probe_log is None:
        return ResponseResult("skipped", f"not checked: {report.skipped}")
    if not probe_log.names.get(host):
        return ResponseResult("failed", f"pods in {report.cluster} cannot resolve {host}", "protocol-backend")
    outcomes = probe_log.list_outcomes(host, port)
    if UNCONNECTED.issuperset(outcomes):
        problem = _WORDS[outcomes[0]] if outcomes else "the pod did not report a result"
        return _evaluate_closed_port(report, place, problem)
    if endpoint.over_tls:
        return _evaluate_handshakes(report, place, outcomes)
    return _evaluate_responses(report, place, probe_log.answers(host, port), probes.get(endpoint.probe))


def _evaluate_closed_port(report: PodReport, place: str, problem: str) -> ResponseResult:
    if report.policies:
        evidence = (f"NetworkPolicies in that namespace restrict pod traffic: {', '.join(report.policies)}",)
        return ResponseResult("warning", f"a pod cannot reach {place}: {problem}", "protocol-backend", evidence)
    return ResponseResult("failed", f"no response from {place}: {problem}", "protocol-backend")


def _evaluate_handshakes(report: PodReport, place: str, outcomes: Sequence[str]) -> ResponseResult:
    if "ok" in outcomes or "connected" in outcomes:  # an image without the right tools can only connect
        return ResponseResult(
            "ok", f"{place} responds to pods in {report.cluster}{' over TLS' if 'ok' in outcomes else ''}"
        )
    problem = "timed out during the TLS handshake" if "silent" in outcomes else "does not use TLS"
    return ResponseResult("failed", f"{place} accepts connections, but {problem}", "protocol-tls")


def _evaluate_responses(
    report: PodReport, place: str, answers: Sequence[str], probe: PodProbe | None
) -> ResponseResult:
    if probe is None or set(answers) == {NO_TOOL}:
        return ResponseResult("ok", f"{place} accepts connections from pods in {report.cluster}")
    answer = next((candidate for candidate in answers if candidate not in (NO_ANSWER, NO_TOOL)), "")
    if not answer:
        return ResponseResult("failed", f"{place} accepts connections, but does not respond", "protocol-answer")
    verdict = probe.evaluate(place, answer)
    return verdict or ResponseResult("ok", f"{place} responds to pods in {report.cluster}", None, (answer[:100],))
