"""Components that no gateway exposes are asked by a pod beside them."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.platforms.ethereum.checks import pod_probes
from bevel_tui.platforms.fabric.health.checks import POD_PROBES
from bevel_tui.platforms.registry import platform
from bevel_tui.reachability.probe_pod import service_checks
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import PortReading, ProbeLog
from bevel_tui.records.steps import CheckStep, Endpoint

ADDRESS = "10.96.0.9"
NODE = Endpoint(
    id="rpc", cluster="east", organization="carrier", release="node", host="node.org.svc.cluster.local", port=8545,
    protocol="http", probe="json-rpc", service="node.org:8545", exposed=False,
)  # fmt: skip
OPS = replace(NODE, id="ops", port=9443, probe="fabric-operations", service="node.org:9443")
CA = replace(NODE, id="ca", port=7054, protocol="tls", probe="fabric-ca", service="node.org:7054")
ETH = '[{{"jsonrpc":"2.0","id":1,"result":"{height}"}},{{"jsonrpc":"2.0","id":2,"result":"{peers}"}}]'


def make_report(endpoint: Endpoint, *, word: str = "connected", answer: str = "-", **more: object) -> PodReport:
    links = {(endpoint.host, endpoint.port): {ADDRESS: PortReading(word)}}  # type: ignore[arg-type]
    health = {(endpoint.host, endpoint.port, ADDRESS): answer}
    probe_log = ProbeLog({endpoint.host: (ADDRESS,)}, complete=True, health=health, links=links)
    return PodReport("east", probe_log=probe_log, namespace="org", context="kind-east", **more)  # type: ignore[arg-type]


CASES = {
    "a node with peers": (NODE, {"answer": ETH.format(height="0x10", peers="0x3")}, "ok", "at block 16 with 3 peers"),
    "a node alone": (NODE, {"answer": ETH.format(height="0x0", peers="0x0")}, "failed", "has no peer"),
    "a web page": (NODE, {"answer": "<html>"}, "failed", "did not return a valid Ethereum JSON-RPC response"),
    "silence": (NODE, {}, "failed", "does not respond"),
    "nobody": (NODE, {"word": "refused"}, "failed", "the connection is refused"),
    "a policy": (NODE, {"word": "timeout", "policies": ("deny",)}, "warning", "the connection timed out"),
    "a peer without Docker": (OPS, {"answer": '{"status":"Service Unavailable","failed_checks":[{"component":"docker"}]}'}, "ok", "responds"),
    "a peer without CouchDB": (OPS, {"answer": '{"status":"Service Unavailable","failed_checks":[{"component":"couchdb"}]}'}, "failed", "couchdb"),
    "a CA": (CA, {"word": "ok"}, "ok", "over TLS"),
    "a CA without TLS": (CA, {"word": "closed"}, "failed", "does not use TLS"),
    "a CA that is down": (CA, {"word": "refused"}, "failed", "the connection is refused"),
    "a CA that hangs": (CA, {"word": "silent"}, "failed", "timed out during the TLS handshake"),
}  # fmt: skip


@pytest.mark.parametrize("case", CASES)
def test_what_a_component_answers_is_judged(case: str) -> None:
    endpoint, seen, status, words = CASES[case]
    (result,) = service_checks.evaluate(
        make_report(endpoint, **seen), [endpoint], {**pod_probes(others=3), **POD_PROBES}
    )  # type: ignore[arg-type]
    assert (result.status, result.vantage) == (status, "east")
    assert words in result.summary
    assert bool(result.remedy and result.command) == (status != "ok")


@pytest.mark.parametrize("preset", ["besu-one-cluster", "fabric-two-two", "corda-one-cluster", "substrate-one-cluster"])
def test_every_endpoint_without_a_gateway_is_asked(preset: str) -> None:
    network = load(preset)
    endpoints = [e for s in build(network).steps if isinstance(s, CheckStep) for e in s.endpoints]
    probes = platform(network.platform.type).checks().pod_probes(network)
    hosts = {question.host for question in service_checks.questions(endpoints, probes)}
    assert hosts == {endpoint.host for endpoint in endpoints} != set()
