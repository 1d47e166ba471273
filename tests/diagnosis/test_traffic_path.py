"""The diagnosis explains a failed check with faults between the client and the pod: in network plugins, gateways and routes.

`describe_cluster` returns the first root cause and its remedy as text. Log lines with the word "odd" are made up, so that
no rule knows their wording.
"""

import pytest

from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.rules.dependencies import list_backend_services
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import (
    CONNECTION_REFUSED,
    NO_PEERS,
    NO_RECORD,
    NO_ROUTE,
    failed_check,
    failed_probe,
)
from tests.diagnosis.root_causes import describe_cluster, find_first_code
from tests.diagnosis.traffic_symptoms import GATEWAY_LOG, TIMED_OUT_PROBE

NO_BACKEND = failed_probe("protocol", "backend", "the component is not responding (HTTP 503)")
#: reasons of events on an Ingress. Only the first shows that a controller serves it
INGRESS_CONTROLLER_EVENT, CERT_MANAGER_EVENT = "Sync", "CreateCertificate"


@pytest.mark.parametrize(
    ("check", "is_lost_traffic"),
    [
        pytest.param(NO_PEERS, True, id="no-peers"),
        pytest.param(CONNECTION_REFUSED, True, id="connection-refused"),
        pytest.param(NO_BACKEND, True, id="no-backend"),
        pytest.param(NO_ROUTE, False, id="gateway-responds-without-a-route"),
    ],
)
def test_failing_network_plugin_explains_only_lost_traffic(check, is_lost_traffic):
    objects = build.merge(build.behind_gateway(), build.crashing_agent("calico-node", "calico-system", "calico/node"))
    logs = {"calico-system/calico-node-x7k2p/calico-node": ("Error: odd dataplane",)}
    assert ("odd dataplane" in describe_cluster(objects, logs=logs, checks=(check,))) == is_lost_traffic


@pytest.mark.parametrize(
    ("error", "is_cause"),
    [
        pytest.param("Failed to execute iptables-restore", True, id="iptables-error"),
        pytest.param("odd metric", False, id="unrelated-error"),
    ],
)
def test_kube_proxy_error_is_a_cause_only_if_its_rules_are_stale(error, is_cause):
    objects = build.merge(build.behind_gateway(), build.ready_agent("kube-proxy", "kube-system", "kube-proxy"))
    logs = {"kube-system/kube-proxy-x7k2p/kube-proxy": (f"E1231 23:59:21.671204 1 proxier.go:1] {error}",)}
    assert (error in describe_cluster(objects, logs=logs, checks=(CONNECTION_REFUSED,))) == is_cause


def describe_503_with_access_log(status_and_flags):
    logs = {GATEWAY_LOG: (f'ACCESS [2025-12-31T23:59:21.214Z] "POST / HTTP/1.1" {status_and_flags} 0 0 0 -',)}
    return describe_cluster(build.behind_gateway(), logs=logs, checks=(NO_BACKEND,))


@pytest.mark.parametrize(
    ("status_and_flags", "meaning"),
    [("503 UAEX", "authorization service"), ("503 UF,URX", "all retries")],
)
def test_flags_in_envoys_access_log_are_explained(status_and_flags, meaning):
    description = describe_503_with_access_log(status_and_flags)
    assert meaning in description and "ACCESS" in description


@pytest.mark.parametrize("status_and_flags", ["404 NR", "200 -"])
def test_access_log_line_that_cannot_explain_a_503_is_not_quoted(status_and_flags):
    assert "ACCESS" not in describe_503_with_access_log(status_and_flags)


def test_unavailable_haproxy_backend_quotes_its_failed_health_check():
    lines = (
        "[WARNING]  (819) : Server org_node_8545/SRV_1 is DOWN, reason: Layer7 wrong status, code: 405",
        "[ALERT]    (819) : backend 'org_node_8545' has no server available!",
    )
    assert "code: 405" in describe_cluster(build.behind_gateway(), logs={GATEWAY_LOG: lines}, checks=(NO_BACKEND,))


@pytest.mark.parametrize(
    ("check", "event_reason", "is_blamed"),
    [
        pytest.param(NO_ROUTE, CERT_MANAGER_EVENT, True, id="no-route-and-no-controller"),
        pytest.param(NO_ROUTE, INGRESS_CONTROLLER_EVENT, False, id="synced-by-a-controller"),
        pytest.param(NO_BACKEND, "", False, id="route-exists-without-a-backend"),
        pytest.param(TIMED_OUT_PROBE, "", False, id="timeout-says-nothing-about-routes"),
    ],
)
def test_ingress_without_an_address_is_blamed_only_if_no_controller_serves_it(check, event_reason, is_blamed):
    objects = build.behind_gateway()
    objects["Ingress"][0]["status"] = {}
    objects["Event"] = [build.normal_event(event_reason, "done", "Ingress/node")] if event_reason else []
    blames_the_ingress = find_first_code(objects, checks=(check,)) == "ING-IGNORED"
    assert blames_the_ingress == is_blamed


def test_mapping_to_a_missing_service_explains_a_503():
    mapping = {
        "metadata": build.make_metadata("node"),
        "spec": {"hostname": "node.east.example.test", "service": "typo:80"},
    }
    objects = build.merge(build.behind_gateway(), {"Mapping": [mapping]})
    logs = {GATEWAY_LOG: ("ERROR odd upstream",)}  # a symptom, which must not be taken for the cause
    assert find_first_code(objects, logs=logs, checks=(NO_BACKEND,)) == "GW-BACKEND"


@pytest.mark.parametrize(
    ("target", "services"),
    [
        pytest.param("db.other.svc.cluster.local:80", ("other/db",), id="service"),
        pytest.param("https://rpc.edge.example.test", (), id="external-name"),
        pytest.param("192.0.2.9:80", (), id="ip-address"),
    ],
)
def test_mapping_depends_on_a_service_only_if_its_target_is_in_the_cluster(target, services):
    assert (
        list_backend_services({"metadata": build.make_metadata("node"), "spec": {"service": target}}, "Mapping")
        == services
    )


def test_repeated_deletion_by_external_dns_explains_a_missing_record():
    line = 'time="2025-12-31T23:59:20Z" level=info msg="Desired change: DELETE node.east.example.test A"'
    objects, logs = build.external_dns_logging("aws", line, line)
    assert "DELETE" in describe_cluster(objects, logs=logs, checks=(NO_RECORD,))


def test_kube_proxy_log_is_read_among_other_agents_in_its_namespace():
    agents = [build.ready_agent(name, "kube-system", name) for name in ("aws-node", "calico", "cilium", "kube-proxy")]
    logs = {"kube-system/kube-proxy-x7k2p/kube-proxy": ("ERROR Failed to execute iptables-restore",)}
    objects = build.merge(build.behind_gateway(), *agents)
    assert "iptables-restore" in describe_cluster(objects, logs=logs, checks=(CONNECTION_REFUSED,))


def test_route_error_of_a_ready_network_plugin_explains_a_503():
    objects = build.merge(build.behind_gateway(), build.ready_agent("kube-flannel", "kube-flannel", "flannel"))
    logs = {"kube-flannel/kube-flannel-x7k2p/kube-flannel": ("ERROR failed to add vxlanRoute: odd range",)}
    assert "odd range" in describe_cluster(objects, logs=logs, checks=(NO_BACKEND,))


def test_missing_secret_of_a_network_plugin_refers_to_its_installation_guide():
    objects = build.merge(build.behind_gateway(), build.ready_agent("cilium", "kube-system", "cilium"))
    waiting = {"reason": "CreateContainerConfigError", "message": 'secret "keys" not found'}
    objects["Pod"][-1]["status"]["containerStatuses"][0] |= {"ready": False, "state": {"waiting": waiting}}
    assert "installation guide" in describe_cluster(objects, checks=(NO_BACKEND,))


@pytest.mark.parametrize(("host", "is_quoted"), [("node.east.example.test", True), ("other.example.test", False)])
def test_finding_for_a_refused_client_quotes_only_gateway_logs_about_its_host(host, is_quoted):
    client = build.cluster_component("client", "org", "curl", fails=True)
    logs = {
        "org/client-6d4b-1/client": ("Deploying to https://node.east.example.test", "Error: status 403"),
        GATEWAY_LOG: (f"[error] access forbidden by odd rule, server: {host}",) * 2,
    }
    assert ("odd rule" in describe_cluster(build.merge(build.behind_gateway(), client), logs=logs)) == is_quoted


@pytest.mark.parametrize(
    ("message", "advice"),
    [
        pytest.param('"POST / HTTP/1.1" 504 UT 212 24 3000', "timeout_ms", id="envoy-timeout"),
        pytest.param(
            "Waiting for DNS-01 challenge propagation: NS ns-0.example.test.:53 returned REFUSED for a",
            "private zone",
            id="dns-challenge-refused",
        ),
        pytest.param(
            "Waiting for DNS-01 challenge propagation: dial tcp 198.51.100.227:53: i/o timeout",
            "port 53",
            id="dns-challenge-timeout",
        ),
    ],
)
def test_remedy_for_a_timeout_or_refusal_depends_on_the_component_that_logged_it(message, advice):
    assert advice in find_remedy(message).text


@pytest.mark.parametrize(
    ("port", "is_behind_gateway"), [pytest.param(443, True, id="same-port"), pytest.param(8443, False, id="other-port")]
)
def test_timeout_is_located_behind_the_gateway_if_another_host_works_on_that_port(port, is_behind_gateway):
    timeout = failed_check("tls-handshake", "tls-timeout", "no response within 5 s", "node.east.example.test:443")
    passed = timeout.model_copy(update={"status": "ok", "target": f"other.east.example.test:{port}"})
    description = describe_cluster(build.behind_gateway(), checks=(timeout, passed))
    suggests_testing_the_pod = "directly to the pod" in description
    assert suggests_testing_the_pod == is_behind_gateway


@pytest.mark.parametrize(("reason", "is_cause"), [("ConntrackFull", True), ("ImageGCFailed", False)])
def test_full_conntrack_table_explains_a_timeout(reason, is_cause):
    warning = build.event(reason, "nf_conntrack: table full", "Node/worker-1", namespace=None)
    description = describe_cluster(build.merge(build.behind_gateway(), {"Event": [warning]}), checks=(TIMED_OUT_PROBE,))
    suggests_a_larger_table = "conntrack.maxPerCore" in description
    assert suggests_a_larger_table == is_cause
