"""`check` and `diagnose` trace faults on the network path of a running network."""

from __future__ import annotations

import asyncio
from base64 import b64encode
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.reachability.trace.failures import is_traceable
from bevel_tui.records.events import CheckDone
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.views.hosts.host_table import list_check_problems
from tests.deployed import with_deployed_copy

SMALL = str(Path(__file__).with_name("small.yaml"))


def get_site(deployed):
    return deployed.sandbox.runtime.world.sites[deployed.network.clusters[-1].context]


async def inject(deployed, fault):
    await activate_fault(deployed.sandbox.runtime.world, {}, f"{fault}:{get_site(deployed).name}")
    await asyncio.sleep(1)  # in virtual time, this lets the gateways see the change


async def list_results(deployed):
    await asyncio.sleep(1)
    events = api.check(deployed.network, replace(deployed.options, vantage="both"))
    return [event.result async for event in events if isinstance(event, CheckDone)]


async def check(deployed):
    """Return the trace of the first problem."""
    return list_check_problems(await list_results(deployed))[0].trace


def read_statuses(trace):
    return [trace.get_hop(kind).status for kind in ("node-port", "gateway", "pod")]


@pytest.mark.parametrize(
    ("fault", "statuses"),
    [
        ("forwarder-down", ["passed", "passed", "passed"]),
        ("node-port-blocked", ["failed", "passed", "passed"]),
        ("pod-network-split", ["untested", "failed", "passed"]),
    ],
)
@with_deployed_copy("fabric-one-cluster")
async def test_check_traces_tls_passthrough_on_haproxy(deployed, fault, statuses):
    await inject(deployed, fault)
    failures = filter(is_traceable, await list_results(deployed))
    assert {tuple(read_statuses(result.trace)) for result in failures if result.trace} == {tuple(statuses)}


@with_deployed_copy(SMALL)
async def test_diagnose_traces_without_a_pod_and_reports_one_cause(deployed):
    await inject(deployed, "forwarder-proxy-protocol")
    writes = []
    server = deployed.sandbox.clusters[get_site(deployed).name]
    server.faults.append(lambda request: writes.append(request.path) if request.method == "POST" else None)
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    (root,) = (root for root in diagnose(snapshot).roots if root.severity == "error")
    assert (root.trace.stops_at, root.trace.outcome) == ("address", "not-tls")
    assert root.trace.facts.is_http_rejected
    assert root.remedy.startswith("The load balancer probably sends a PROXY header.")
    assert read_statuses(root.trace) == ["untested", "passed", "passed"]
    assert [path for path in writes if path.endswith(("/jobs", "/pods"))] == []


@with_deployed_copy(SMALL)
async def test_a_wrong_port_is_not_taken_for_a_proxy_header(deployed):
    await inject(deployed, "forwarder-wrong-port")
    traces = [result.trace for result in await list_results(deployed) if result.code == "tls-tls"]
    assert {(trace.stops_at, trace.facts.is_http_rejected) for trace in traces} == {("address", False)}


@with_deployed_copy(SMALL)
async def test_the_probe_pod_replaces_forbidden_port_forwards(deployed):
    def forbid(request):
        if request.path.endswith("/portforward"):
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    deployed.sandbox.clusters[get_site(deployed).name].faults.append(forbid)
    await inject(deployed, "forwarder-down")
    trace = await check(deployed)
    assert read_statuses(trace) == ["passed", "passed", "passed"]
    assert {attempt.sender for attempt in trace.get_hop("gateway").attempts} == {"pod"}


@with_deployed_copy(SMALL)
async def test_a_probe_that_a_policy_excludes_proves_nothing(deployed):
    spec = {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"ports": [{"port": 53, "protocol": "UDP"}]}]}
    await get_site(deployed).client.create(build_object("NetworkPolicy", "beta-bes", "dns-only", spec=spec))
    await inject(deployed, "node-port-blocked")
    assert read_statuses(await check(deployed)) == ["untested", "passed", "passed"]


async def change_target_port(deployed):
    site = get_site(deployed)
    service = next(KubeObject(one) for one in site.view.all("Service") if one["metadata"]["name"] == "peer0")
    ports = [{**port, "targetPort": 7999} if port["port"] == 7051 else port for port in service.spec["ports"]]
    await site.client.patch(service.ref, {"spec": {"ports": ports}})


@with_deployed_copy("fabric-one-cluster")
async def test_a_changed_target_port_stops_at_the_service(deployed):
    await change_target_port(deployed)
    trace = await check(deployed)
    assert (trace.stops_at, trace.get_hop("pod").status) == ("service", "passed")


@with_deployed_copy("fabric-one-cluster")
async def test_a_changed_target_port_is_not_proven_by_a_broken_port_forward(deployed, monkeypatch):
    forward_port = KubeClient.forward_port

    def break_tunnel(client, namespace, pod, port, errors=None):
        if port == 7999 and errors is not None:
            errors.append(ApiError(403, "Forbidden", "forbidden"))
        return forward_port(client, namespace, pod, port, errors)

    await change_target_port(deployed)
    monkeypatch.setattr(KubeClient, "forward_port", break_tunnel)
    trace = await check(deployed)
    assert not trace.get_hop("pod").has_passed_from("forward")
    assert not trace.get_hop("service").list_failures("forward")


@pytest.mark.parametrize(
    ("data", "stop", "outcome"),
    [
        ({"resolver": "no-resolver"}, "dns", "no-resolver"),
        ({"names": "*.east.example.test"}, "dns", "no-record"),
        ({"paths": "127.101.1.*:* closed"}, "address", "closed"),
    ],
)
@with_deployed_copy(SMALL)
async def test_a_failure_that_only_pods_see_is_traced_from_their_cluster(deployed, data, stop, outcome):
    await get_site(deployed).client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data=data))
    results = {result.target: result for result in await list_results(deployed)}
    trace = results["west -> east"].trace
    assert (trace.origin, trace.stops_at, trace.outcome) == ("west", stop, outcome)
    assert trace.get_hop("gateway").status == "passed"


@with_deployed_copy(SMALL)
async def test_a_failure_that_ends_before_the_trace_blames_no_hop(deployed):
    site = get_site(deployed)
    heal = await activate_fault(deployed.sandbox.runtime.world, {}, f"forwarder-proxy-protocol:{site.name}")

    async def heal_when_traced(request):
        if request.path.endswith("/ambassador/networkpolicies"):
            await heal()
            await asyncio.sleep(0.5)

    deployed.sandbox.clusters[site.name].faults.append(heal_when_traced)
    trace = await check(deployed)
    assert (trace.stops_at, trace.get_hop("address").status) == (None, "passed")


@with_deployed_copy(SMALL)
async def test_a_port_forward_that_breaks_is_not_a_failing_gateway(deployed):
    opened = set()

    def reject_second_connection(request):
        if request.path.endswith("/portforward") and request.path_qs in opened:
            raise ApiRefusal(403, "forbidden", reason="Forbidden")
        opened.add(request.path_qs)

    deployed.sandbox.clusters[get_site(deployed).name].faults.append(reject_second_connection)
    await inject(deployed, "forwarder-proxy-protocol")
    traces = [result.trace for result in await list_results(deployed) if is_traceable(result)]
    assert {trace.get_hop("gateway").status for trace in traces} == {"untested"}
    handshakes = [trace for trace in traces if trace.outcome == "not-tls"]
    assert {trace.suspects for trace in handshakes} == {("address", "gateway")}


@with_deployed_copy("fabric-two-clusters")
async def test_a_peer_is_not_verified_against_the_ca_in_its_own_secret(deployed):
    client = get_site(deployed).client
    host = f"peer0.carrier-net.{deployed.network.clusters[-1].domain}"
    certificate, key = (b64encode(pem).decode() for pem in self_signed("peer0", [host, "peer0.carrier-net"]))
    data = {"cacrt": certificate, "servercrt": certificate, "serverkey": key}
    await client.patch(ObjectRef("v1", "Secret", "peer0-tls", "carrier-net"), {"data": data})
    await client.delete(ObjectRef("v1", "Pod", "fabric-peernode-peer0-0", "carrier-net"))
    await asyncio.sleep(20)
    failures = {result.id: result for result in await list_results(deployed) if result.status == "failed"}
    assert (failures["tls-handshake"].code, failures["tls-handshake"].trace.stops_at) == ("tls-other-ca", "pod")
    assert failures["ledger-works"].facts["answer"] == "no", failures["ledger-works"].summary
