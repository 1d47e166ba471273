"""A missing object, route, record or node is explained by the operator or controller that should have created it."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.operations.watch.related_objects import find_served_version
from bevel_tui.records.snapshot import ReleaseState
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import NO_RECORD, NO_ROUTE
from tests.diagnosis.reported.collection import collect
from tests.diagnosis.reported.fault import RecordedFault
from tests.diagnosis.root_causes import describe_cluster, find_first_code, find_roots

STORE = {"secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault"}}


def build_failed(kind, name, spec, message, place="org", reason="Failed"):
    ready = {"type": "Ready", "status": "False", "reason": reason, "message": message}
    return {kind: [{"metadata": build.make_metadata(name, place), "spec": spec, "status": {"conditions": [ready]}}]}


def build_missing(kind, *parts):
    """Pod node-0 needs the object `keys`, which does not exist."""
    pod = build.waiting_container("CreateContainerConfigError", f'{kind.lower()} "keys" not found')
    return build.merge(pod, {kind: []}, *parts)


def collect_cluster(objects):
    return collect([RecordedFault("", "", "", "", "", objects)])[0].snapshot.clusters[0]


@pytest.mark.parametrize(
    ("kind", "name", "spec", "is_cause"),
    [
        ("ExternalSecret", "keys", {}, True),
        ("ExternalSecret", "node", {"target": {"name": "keys"}}, True),
        ("ExternalSecret", "keys", {"target": {"name": "other"}}, False),
        ("SealedSecret", "keys", {}, True),
        ("SealedSecret", "other", {}, False),
        ("VaultStaticSecret", "node", {"destination": {"name": "keys"}}, True),
    ],
)
def test_definition_of_a_missing_secret_explains_it(kind, name, spec, is_cause):
    objects = build_missing("Secret", build_failed(kind, name, spec, "odd path"))
    assert ("odd path" in describe_cluster(objects)) == is_cause
    assert (find_first_code(objects) == "CONDITION") == is_cause


def test_event_of_a_store_explains_its_external_secret():
    definition = build_failed("ExternalSecret", "keys", STORE, "could not get secret data from provider")
    store = build_failed("ClusterSecretStore", "vault", {}, "unable to create client", place=None)
    warning = build.event("InvalidProviderConfig", "odd login", "ClusterSecretStore/vault", namespace=None)
    assert "odd login" in describe_cluster(build_missing("Secret", definition, store, {"Event": [warning]}))


@pytest.mark.parametrize(("served", "expected"), [(["v1beta1"], "v1beta1"), (["v1", "v1beta1"], "v1"), ([], "v1")])
def test_older_operator_is_read_in_its_own_version(served, expected):
    versions = [{"name": version, "served": True} for version in served]
    spec = {"group": "external-secrets.io", "names": {"kind": "ExternalSecret"}, "versions": versions}
    definition = {"metadata": build.make_metadata("externalsecrets.external-secrets.io", None), "spec": spec}
    cluster = collect_cluster(build.merge({"CustomResourceDefinition": [definition]}))
    assert find_served_version(cluster, "external-secrets.io/v1", "ExternalSecret").endswith(f"/{expected}")


@pytest.mark.parametrize(("target", "is_cause"), [("org", True), ("shop", False)])
def test_source_of_a_kustomization_explains_its_missing_configmap(target, is_cause):
    spec = {"targetNamespace": target, "sourceRef": {"kind": "GitRepository", "name": "config"}}
    kustomization = build_failed("Kustomization", "org", spec, "no artifact", "flux-system", "ArtifactFailed")
    source = build_failed("GitRepository", "config", {}, "odd branch", "flux-system")
    assert ("odd branch" in describe_cluster(build_missing("ConfigMap", kustomization, source))) == is_cause


@pytest.mark.parametrize(
    ("name", "spec", "is_cause"),
    [
        ("node", {}, True),
        ("other", {"releaseName": "node"}, True),
        ("other", {}, False),
        ("node", {"targetNamespace": "org"}, False),
    ],
)
def test_failed_helm_release_explains_its_missing_route(name, spec, is_cause):
    objects = build.merge(build_failed("HelmRelease", name, spec, "odd patch"))
    assert ("odd patch" in describe_cluster(objects, checks=(NO_ROUTE,))) == is_cause


@pytest.mark.parametrize(
    ("kind", "fields"),
    [
        ("HelmRelease", {"spec": {"values": {"password": "hunter2"}}}),
        ("Mapping", {"spec": {"add_request_headers": {"authorization": {"value": "hunter2"}}}}),
        ("Prometheus", {"spec": {"remoteWrite": [{"bearerToken": "hunter2"}]}}),
        ("ServiceMonitor", {"spec": {"endpoints": [{"params": {"token": ["hunter2"]}}]}}),
        ("StorageClass", {"parameters": {"restuserkey": "hunter2"}}),
        ("ExternalSecret", {"spec": {"target": {"name": "keys", "template": {"data": {"password": "hunter2"}}}}}),
    ],
)
def test_snapshot_keeps_no_passwords_from_specifications(kind, fields):
    obj = {"metadata": build.make_metadata("keys", None if kind == "StorageClass" else "org"), **fields}
    groups = {"HelmRelease": "helm.toolkit.fluxcd.io", "Mapping": "getambassador.io"}
    spec = {"group": groups.get(kind, "monitoring.coreos.com"), "names": {"kind": kind}}
    definition = {"metadata": build.make_metadata("definition", None), "spec": spec}
    cluster = collect_cluster(build_missing("Secret", {kind: [obj], "CustomResourceDefinition": [definition]}))
    assert cluster.of(kind) and "hunter2" not in repr(cluster.of(kind))


@pytest.mark.parametrize(("domain", "is_cause"), [("example.test", True), ("shop.test", False)])
def test_external_dns_explains_records_of_routes_in_its_domain(domain, is_cause):
    records = build.component_with_replica_set("external-dns", "dns", "external-dns:1", f"--domain-filter={domain}")
    logs = {"dns/external-dns-6d4b-1/external-dns": ('level=error msg="odd batch"',)}
    description = describe_cluster(build.merge(build.behind_gateway(), records), logs=logs, checks=(NO_RECORD,))
    assert ("odd batch" in description) == is_cause


def test_cloud_controller_explains_an_uninitialized_node():
    node = build.node({"key": "node.cloudprovider.kubernetes.io/uninitialized", "effect": "NoSchedule"})
    controller = build.component_with_replica_set("cloud-controller-manager", "kube-system", "ccm:1")
    error = "E1231 23:59:01.1 1 a.go:1] failed to get instance metadata for node worker-1: no instance metadata: odd"
    logs = {"kube-system/cloud-controller-manager-6d4b-1/cloud-controller-manager": (error,)}
    description = describe_cluster(build.merge({"Node": [node]}, controller), logs=logs)
    assert "odd" in description and "hop limit" not in description


@pytest.mark.parametrize(("label", "is_cause"), [("karpenter.sh/nodepool", True), ("disk", False)])
def test_karpenter_explains_a_pod_that_selects_its_pool(label, is_cause):
    objects = build.unscheduled("0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.")
    objects["Pod"][0]["spec"]["nodeSelector"] = {label: "ledger"}
    karpenter = build.component_with_replica_set("karpenter", "kube-system", "karpenter:1")
    logs = {"kube-system/karpenter-6d4b-1/karpenter": ("23:59:01 ERROR odd pool", "23:59:11 ERROR odd pool")}
    assert ("odd pool" in describe_cluster(build.merge(objects, karpenter), logs=logs)) == is_cause


def test_deployment_explains_a_webhook_without_pods():
    deployment = build.cluster_component("policy", "policy", "policy:1", app="policy")["Deployment"][0]
    failure = {"type": "ReplicaFailure", "status": "True", "message": "odd quota"}
    deployment["status"] = {"conditions": [failure]}
    service = build.service_with_endpoint("policy", "policy", 443, {"app": "policy"}, ready=False)
    hook = {"name": "policy.example.test", "clientConfig": {"service": {"namespace": "policy", "name": "policy"}}}
    configuration = {"metadata": build.make_metadata("policy", None), "webhooks": [hook]}
    objects = build.merge(service, {"Deployment": [deployment], "ValidatingWebhookConfiguration": [configuration]})
    assert "odd quota" in describe_cluster(objects)


@pytest.mark.parametrize(("state", "is_cause"), [("True", True), ("Unknown", False)])
def test_cert_manager_explains_a_signed_certificate_without_secret(state, is_cause):
    certificate = build_failed(
        "Certificate", "node", {"secretName": "keys"}, "Issuing certificate as Secret does not exist"
    )
    owner = {"kind": "Certificate", "name": "node", "controller": True}
    ready = {"type": "Ready", "status": state}
    request = {"metadata": build.make_metadata("node-1", ownerReferences=[owner]), "status": {"conditions": [ready]}}
    manager = build.component_with_replica_set("cert-manager", "cert-manager", "cert-manager:1")
    logs = {"cert-manager/cert-manager-6d4b-1/cert-manager": ("E1231 23:59:01.1 1 a.go:1] odd keystore for Secret",)}
    objects = build_missing("Secret", certificate, manager, {"CertificateRequest": [request]})
    assert ("odd keystore" in describe_cluster(objects, logs=logs)) == is_cause


def test_warning_explains_a_certificate_that_is_not_updated():
    certificate = build_failed(
        "Certificate", "node", {"secretName": "keys"}, "Existing issued Secret is not up to date"
    )
    warning = build.event("CannotRegenerateKey", "odd rotation", "Certificate/node")
    assert "odd rotation" in describe_cluster(build_missing("Secret", certificate, {"Event": [warning]}))


@pytest.mark.parametrize(("rejected_release", "is_cause"), [("node", True), ("other", False)])
def test_rejected_update_of_a_release_explains_its_route(rejected_release, is_cause):
    labels = {"kustomize.toolkit.fluxcd.io/name": "org", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"}
    release = {"metadata": build.make_metadata("node", labels=labels), "spec": {}}
    message = f"HelmRelease/org/{rejected_release} dry-run failed: odd field"
    objects = build.merge({"HelmRelease": [release]}, build_failed("Kustomization", "org", {}, message, "flux-system"))
    roots = find_roots(RecordedFault("", "", "", "", "", objects, checks=(NO_ROUTE,)))
    assert ([root.kind for root in roots] == ["Kustomization"]) == is_cause


@pytest.mark.parametrize("has_workload", [False, True])
def test_failed_release_explains_its_service_without_a_workload(has_workload):
    service = build.service_with_endpoint("node", "org", 80, {"app": "node"}, ready=False)
    workloads = build.running_pod()["StatefulSet"] if has_workload else []
    snapshot = build.snapshot_of(Pod=[], StatefulSet=workloads, **service)
    release = ReleaseState("org", "node", 1, "failed", build.NOW - 600, description="odd mode")
    snapshot = replace(snapshot, clusters=(replace(snapshot.clusters[0], releases=(release,)),))
    (service_finding,) = (each for each in diagnose(snapshot).findings if each.kind == "Service")
    assert ("HELM-FAILED" in str(service_finding.caused_by)) != has_workload


@pytest.mark.parametrize(
    ("name", "message", "is_reported"),
    [
        ("org-secrets", "odd key", True),
        ("apps", "HelmRelease/org/node dry-run failed: odd name", True),
        ("apps", "Namespace/org dry-run failed: odd label", True),
        ("organizer", "HelmRelease/other/org dry-run failed: odd name", False),
    ],
)
def test_kustomization_that_has_applied_nothing_is_reported(name, message, is_reported):
    objects = build.merge(build_failed("Kustomization", name, {}, message, "flux-system"))
    assert ("odd" in describe_cluster(objects)) == is_reported


@pytest.mark.parametrize(("message", "is_quoted"), [("failed to get last release", True), ("failed: bad chart", False)])
def test_release_without_a_reason_leads_to_its_controller(message, is_quoted):
    controller = build.cluster_component("helm-controller", "flux-system", "fluxcd/helm-controller")
    objects = build.merge(controller, build_failed("HelmRelease", "node", {}, message))
    entry = '{{"level":"error","name":"{0}","namespace":"org","error":"odd {0}"}}'
    logs = {"flux-system/helm-controller-6d4b-1/helm-controller": (entry.format("node"), entry.format("other"))}
    description = describe_cluster(objects, logs=logs)
    assert ("odd node" in description) == is_quoted and "odd other" not in description


def test_certificate_that_cannot_be_renewed_is_reported():
    certificate = build_failed("Certificate", "node-tls", {}, "Existing private key is not up to date for spec")
    warning = build.event("CannotRegenerateKey", "odd rotation", "Certificate/node-tls", count=1)
    assert "odd rotation" in describe_cluster(build.merge(certificate, {"Event": [warning]}))


def test_failed_issuance_is_quoted_after_its_event_is_old():
    certificate = build_failed("Certificate", "node-tls", {}, "Issuing certificate as Secret does not exist")
    issuing = {"type": "Issuing", "status": "False", "message": "odd alternate name"}
    certificate["Certificate"][0]["status"]["conditions"].append(issuing)
    warning = {**build.event("Failed", "failed", "Certificate/node-tls"), "lastTimestamp": build.time_ago(2000)}
    assert "odd alternate name" in describe_cluster(build.merge(certificate, {"Event": [warning]}))
