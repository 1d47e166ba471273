"""Causes that no program reports. They follow from the settings of objects."""

import pytest

from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import CONNECTION_REFUSED, NO_RECORD, NO_ROUTE
from tests.diagnosis.root_causes import describe_cluster, find_first_code
from tests.diagnosis.traffic_symptoms import TIMED_OUT_PROBE

PROBE_PATH = "service.beta.kubernetes.io/azure-load-balancer-health-probe-request-path"


def build_metallb(*advertisement_kinds):
    objects = {
        kind: [{"metadata": build.make_metadata("pool", "metallb")}] for kind in ("IPAddressPool", *advertisement_kinds)
    }
    return build.merge(build.behind_gateway(), objects)


@pytest.mark.parametrize(
    ("kinds", "checks", "is_cause"),
    [
        ((), (TIMED_OUT_PROBE,), True),
        (("L2Advertisement",), (TIMED_OUT_PROBE,), False),
        (("BGPAdvertisement",), (TIMED_OUT_PROBE,), False),
        ((), (NO_ROUTE,), False),
        ((), (), False),
    ],
)
def test_metallb_without_an_advertisement_explains_a_timeout(kinds, checks, is_cause):
    assert (find_first_code(build_metallb(*kinds), checks=checks) == "SVC-NOTRAFFIC") == is_cause


@pytest.mark.parametrize(
    ("provider", "policy", "annotations", "check", "is_cause"),
    [
        ("azure", "Cluster", {}, TIMED_OUT_PROBE, True),
        ("azure", "Cluster", {}, NO_ROUTE, False),
        ("azure", "Local", {}, TIMED_OUT_PROBE, False),
        ("azure", "Cluster", {PROBE_PATH: "/healthz"}, TIMED_OUT_PROBE, False),
        ("aws", "Cluster", {}, TIMED_OUT_PROBE, False),
    ],
)
def test_default_http_probe_of_azure_explains_a_timeout(provider, policy, annotations, check, is_cause):
    objects = build.behind_gateway()
    objects["Node"][0]["spec"]["providerID"] = f"{provider}:///machine"
    gateway = objects["Service"][0]
    gateway["spec"] |= {"ports": [{"port": 443, "appProtocol": "https"}], "externalTrafficPolicy": policy}
    gateway["metadata"]["annotations"] = annotations
    assert ("health probe" in describe_cluster(objects, checks=(check,))) == is_cause


def test_condition_of_a_pending_load_balancer_is_quoted():
    status = {"conditions": [{"type": "cilium.io/IPAMRequestSatisfied", "status": "False", "message": "odd pools"}]}
    assert "odd pools" in describe_cluster(build.merge({"Service": [{**build.PENDING_GATEWAY, "status": status}]}))


@pytest.mark.parametrize(
    ("kind", "ids", "is_ignored"),
    [
        ("Mapping", [["two"]], True),
        ("Mapping", [["two", "default"]], False),
        ("Mapping", [["_automatic_"]], False),
        ("Listener", [["two"]], True),
        ("Listener", [["two"], []], False),
    ],
)
def test_object_with_a_foreign_ambassador_id_is_named(kind, ids, is_ignored):
    objects = build.behind_gateway("emissary-ingress", "emissary")
    spec = {"hostname": "node.east.example.test", "service": "node.org:8545"}
    objects[kind] = [
        {"metadata": build.make_metadata(f"route-{number}"), "spec": {**spec, "ambassador_id": each}}
        for number, each in enumerate(ids)
    ]
    assert (f"ignores {kind}" in describe_cluster(objects, checks=(CONNECTION_REFUSED,))) == is_ignored


@pytest.mark.parametrize("has_external_dns", [True, False])
def test_ingress_without_an_address_explains_a_missing_record(has_external_dns):
    external_dns = build.cluster_component("external-dns", "dns", "external-dns") if has_external_dns else {}
    objects = build.merge(build.behind_gateway(), external_dns)
    objects["Ingress"][0]["status"] = {}
    assert ("--publish-service" in describe_cluster(objects, checks=(NO_RECORD,))) == has_external_dns


@pytest.mark.parametrize(("secret_namespace", "is_missing"), [("org", True), ("certificates", False)])
def test_host_may_use_a_secret_of_another_namespace(secret_namespace, is_missing):
    host = {
        "metadata": build.make_metadata("node"),
        "spec": {"tlsSecret": {"name": "wildcard", "namespace": secret_namespace}},
    }
    assert (find_first_code(build.merge({"Host": [host]})) == "TLS-MISSING") == is_missing


@pytest.mark.parametrize(
    ("spec", "age", "is_domain"),
    [
        ({"clusterIP": "10.96.0.9"}, 900, True),
        ({"clusterIP": "10.96.0.9"}, 30, False),
        ({"clusterIP": "None"}, 900, False),
        ({"type": "ExternalName"}, 900, False),
    ],
)
def test_unresolved_service_points_to_the_cluster_domain(spec, age, is_domain):
    given = build.crashing_pod("panic: dial tcp: lookup db.org.svc.cluster.local on 10.96.0.10:53: no such host")
    given["objects"]["Service"] = [{"metadata": build.make_metadata("db", made=age), "spec": spec}]
    assert ("/etc/resolv.conf" in describe_cluster(**given)) == is_domain


@pytest.mark.parametrize(("address", "is_other_port"), [("0.0.0.0:9443", True), ("0.0.0.0:7049", False)])
def test_refused_probe_lists_the_ports_in_the_log(address, is_other_port):
    pod = build.pod(state={"running": {"startedAt": build.time_ago(800)}}, phase="Running")
    refusal = build.event("Unhealthy", "Readiness probe failed: dial tcp 10.0.0.5:7049: connect: connection refused")
    logs = {"org/node-0/node": (f"[INFO] Listening on https://{address}",)}
    description = describe_cluster(build.merge({"Pod": [pod], "Event": [refusal]}), logs=logs)
    assert (address in description and "0.0.0.0:7049" in description) == is_other_port


@pytest.mark.parametrize(
    ("settings", "is_cause"),
    [
        ({"hostNetwork": True, "dnsPolicy": "ClusterFirst"}, True),
        ({"dnsPolicy": "Default"}, True),
        ({"hostNetwork": True, "dnsPolicy": "ClusterFirstWithHostNet"}, False),
        ({"dnsPolicy": "ClusterFirst"}, False),
    ],
)
def test_resolver_of_the_node_explains_an_unknown_service(settings, is_cause):
    given = build.crashing_pod("java.net.UnknownHostException: db.org.svc.cluster.local: Name or service not known")
    given["objects"]["Pod"][0]["spec"] |= settings
    assert ("Set dnsPolicy: ClusterFirstWithHostNet" in describe_cluster(**given)) == is_cause


@pytest.mark.parametrize(
    ("argument", "is_named"), [("--dry-run", True), ("--label-filter=a=b", True), ("--pdns-api-key=secret", False)]
)
def test_filters_of_external_dns_are_named(argument, is_named):
    objects = build.merge(
        build.behind_annotated_gateway(), build.cluster_component("external-dns", "dns", "dns", argument)
    )
    assert (argument in describe_cluster(objects, checks=(NO_RECORD,))) == is_named


def test_namespaces_of_an_idle_ingress_controller_are_named():
    objects = build.behind_gateway()
    objects["Ingress"][0]["status"] = {}
    objects["Deployment"][0]["spec"]["template"]["spec"]["containers"][0]["args"] = ["--watch-namespace=shop"]
    assert "--watch-namespace=shop" in describe_cluster(objects, checks=(NO_ROUTE,))


def test_failed_announcement_counts_although_a_node_is_assigned():
    failure = {**build.event("announceFailed", "odd interface", "Service/gateway"), "lastTimestamp": build.time_ago(11)}
    events = [failure, build.normal_event("nodeAssigned", "announcing from node", "Service/gateway")]
    assert "odd interface" in describe_cluster(
        build.merge(build.behind_gateway(), {"Event": events}), checks=(TIMED_OUT_PROBE,)
    )


def test_change_of_ownership_explains_a_slow_mount():
    objects = build.stuck_pod("FailedMount", "Unable to attach or mount volumes: timed out waiting for the condition")
    objects["Event"].append(build.event("VolumePermissionChangeInProgress", "processed 3184407 files."))
    assert "OnRootMismatch" in describe_cluster(objects)
