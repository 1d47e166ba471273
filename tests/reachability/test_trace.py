"""The cause and remedy that follow from a trace's hops.

A trace tests each hop between a client and the node peer0: DNS, the public address, the node port, the gateway, the
Service and the pod.
"""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.reachability.trace.explain import attach_trace, explain_trace
from bevel_tui.reachability.trace.hops import evaluate_hop, find_stop
from bevel_tui.reachability.trace.policies import PolicySet
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.trace import HopAttempt, PathFacts, PathTrace
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.views.findings.problems import format_problem, from_check
from bevel_tui.views.trace import draw_hops

FACTS = PathFacts(
    "ingress/haproxy", "carrier/peer0", is_forwarded=True, node_ports={443: 30443}, is_traffic_local=True,
    gateway_machines=("west-1 (10.0.0.1)",), probe_machine="west-3",
)  # fmt: skip
FAILURE = CheckResult(
    id="tls-handshake",
    cluster="west",
    target="peer0.test:443",
    status="failed",
    summary="error",
    remedy="Check the certificate.",
)


def from_client(outcome):
    return HopAttempt("here", "10.0.0.1:30443", outcome, "west-1")


def from_probe_pod(outcome):
    return replace(from_client(outcome), sender="pod")


def to_gateway(outcome, machine="west-1", is_serving=True):
    return HopAttempt("forward", "haproxy-a:443", outcome, machine, is_serving)


def to_node(outcome):
    return HopAttempt("forward", "peer0-0:7051", outcome, "west-2")


def make_trace(outcome, node_ports=(), gateways=(), service=(), pod=None, retries=(), **facts):
    """`outcome` is what the client got at the public address. The lists are the attempts at each hop."""
    hops = (
        evaluate_hop("dns", "DNS", [from_client("ok")]),
        evaluate_hop("address", "203.0.113.7:443", [from_client(outcome), *retries]),
        evaluate_hop("node-port", "node port 30443", node_ports, "no pod"),
        evaluate_hop("gateway", "gateway", gateways, "forbidden"),
        evaluate_hop("service", "Service", service, "no pod"),
        evaluate_hop("pod", "peer0", [to_node("ok")] if pod is None else pod, "forbidden"),
    )
    return PathTrace("peer0.test", "west", outcome, hops, replace(FACTS, **facts))


WORKING = [to_gateway("ok")]
CLOSING = [to_gateway("closed")]
CASES = {
    "one bad target": (
        make_trace("closed", node_ports=[from_client("ok")], gateways=WORKING, retries=[from_client("ok")]), "address",
        "The gateway in west responds on its node port, but only some requests to 203.0.113.7:443 succeed."),
    "changed node port": (
        make_trace("closed", node_ports=[from_client("ok")], gateways=WORKING, planned_node_ports={443: 31443}), "address",
        "The gateway in west serves port 443 on node port 30443 instead of 31443."),
    "a hung node does not refuse connections at the address": (
        make_trace("refused", node_ports=[from_probe_pod("silent")], gateways=[to_gateway("silent")], pod=[to_node("silent")]), "address",
        "The gateway in west responds in its pod, but its public address 203.0.113.7:443 refuses connections."),
    "a node that does not listen on localhost still works": (
        make_trace("closed", gateways=WORKING, pod=[to_node("closed")]), "address",
        "The gateway in west responds in its pod, but its public address 203.0.113.7:443 closes the connection."),
    "firewall for outside traffic": (
        make_trace("silent", node_ports=[from_client("timeout"), from_probe_pod("ok")], gateways=WORKING), "node-port",
        "The gateway in west responds in its pod, but node port 30443 on west-1 times out."),
    "policy for the gateway": (
        make_trace("closed", gateways=WORKING, policies_before_gateway=("ingress/deny",)), "address",
        "The gateway in west responds in its pod, but NetworkPolicy ingress/deny restricts who can connect to it."),
    "hung gateway": (
        make_trace("silent", gateways=[to_gateway("silent", is_serving=False)]), "gateway",
        "The gateway's pod on west-1 accepts the connection and then hangs on port 443, even for a direct request."),
    "ignored route": (
        make_trace("route", gateways=[to_gateway("route")]), "gateway",
        "peer0 responds, but the gateway in west returns HTTP 404 for peer0.test."),
    "split pod network": (
        make_trace("closed", node_ports=[from_probe_pod("ok")], gateways=[*CLOSING, to_gateway("ok", "west-2")]), "gateway",
        "peer0 on west-2 responds, but the gateway on west-1 cannot connect to it."),
    "policy for the node": (
        make_trace("closed", gateways=CLOSING, policies_behind_gateway=("carrier/deny",)), "gateway",
        "peer0 responds, but NetworkPolicy carrier/deny blocks the gateway's connections to it."),
    "kube-proxy": (
        make_trace("closed", gateways=CLOSING, service=[from_probe_pod("timeout")], pod=[to_node("ok"), from_probe_pod("ok")]), "service",
        "peer0 responds on its pod's address, but Service carrier/peer0 times out."),
    "untested node": (
        make_trace("closed", gateways=CLOSING, pod=()), "gateway", "The gateway on west-1 gets no response from peer0."),
    "hung node": (
        make_trace("silent", gateways=[to_gateway("silent")], pod=[to_node("silent")]), "pod",
        "peer0 is not responding on port 7051, even to a direct request to its pod."),
}  # fmt: skip


@pytest.mark.parametrize(("trace", "stop", "cause"), CASES.values(), ids=CASES)
def test_the_cause_is_at_the_failing_hop_nearest_to_the_node(trace, stop, cause):
    assert (find_stop(trace), explain_trace(trace).cause) == (stop, cause)


@pytest.mark.parametrize(
    ("outcome", "path"),
    [
        pytest.param(
            "certificate", "DNS ✓ → 203.0.113.7:443 ✓ → node port 30443 ✓ → gateway ✓ → peer0 ✗", id="wrong-certificate"
        ),
        pytest.param("silent", "DNS ✓ → peer0 ✗", id="hung-node"),
    ],
)
def test_the_path_marks_only_the_faulty_hop_as_failed_and_omits_hops_without_a_result(outcome, path):
    trace = make_trace(
        outcome, node_ports=[from_client(outcome)], gateways=[to_gateway(outcome)], pod=[to_node(outcome)]
    )
    assert strip_styles(draw_hops(attach_trace(FAILURE, trace, "west").trace)) == path


def test_untested_hops_keep_the_checks_own_remedy():
    result = attach_trace(FAILURE, make_trace("closed", pod=[from_probe_pod("timeout")]), "west")
    assert result.trace.get_hop("pod").status == "untested"  # the probe pod's request may have been lost on the way
    assert (result.remedy, result.trace.cause) == (FAILURE.remedy, "")


@pytest.fixture
def tls_failure():
    """A check that failed at the public address, although the node port and the gateway work."""
    return attach_trace(FAILURE, make_trace("not-tls", node_ports=[from_client("ok")], gateways=WORKING), "west")


@pytest.fixture
def stored_failure(tls_failure):
    return CheckResult.model_validate_json(tls_failure.model_dump_json())


def test_a_trace_survives_a_json_round_trip(tls_failure, stored_failure):
    assert stored_failure == tls_failure


def test_a_stored_trace_shows_its_cause_path_and_evidence(stored_failure):
    assert format_problem(from_check(stored_failure)).splitlines()[:2] == [
        "The gateway in west responds on its node port, but its public address 203.0.113.7:443 fails the TLS handshake.",
        "  Path     DNS ✓ → 203.0.113.7:443 ✗ → peer0 (not reached)",
    ]
    evidence = format_problem(from_check(stored_failure), evidence=True).splitlines()[-1]
    assert evidence == "  | node port 30443, gateway and peer0 respond when tested directly"


def test_remedy_for_a_failing_public_address_gives_the_forwarding_rule(stored_failure):
    assert stored_failure.remedy == (
        "Your router or load balancer must forward 203.0.113.7:443 to port 30443 on west-1 (10.0.0.1), where the gateway "
        "runs. Connections must be passed through as plain TCP, without TLS termination or a PROXY header."
    )


@pytest.mark.parametrize(
    ("rule", "is_blocked"),
    [
        pytest.param({}, False, id="allow-all"),
        pytest.param({"ports": [{"port": 7000, "endPort": 7100}]}, False, id="port-range"),
        pytest.param({"ports": [{"port": 7051, "protocol": "UDP"}]}, True, id="udp-only"),
        pytest.param({"from": [{"podSelector": {}}]}, True, id="same-namespace-only"),
        pytest.param(
            {"from": [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "ingress"}}}]},
            False,
            id="source-namespace",
        ),
        pytest.param(
            {"from": [{"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": "other"}}}]},
            True,
            id="other-pods-only",
        ),
        pytest.param({"from": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]}, False, id="source-in-cidr"),
        pytest.param(
            {"from": [{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}}]}, True, id="source-excepted"
        ),
    ],
)
def test_a_policy_blocks_connections_that_none_of_its_rules_allow(rule, is_blocked):
    policy = KubeObject({"metadata": {"namespace": "carrier", "name": "only"}, "spec": {"ingress": [rule]}})
    source = Pod({"metadata": {"namespace": "ingress"}, "status": {"podIP": "10.1.0.5"}})
    target = Pod({"metadata": {"namespace": "carrier"}})
    blocking = PolicySet([policy]).list_blocking(source, target, 7051)
    assert blocking == (("carrier/only",) if is_blocked else ())
