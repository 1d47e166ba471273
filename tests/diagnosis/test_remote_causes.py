"""A symptom is explained by the program on the other side: a server, a driver, an autoscaler, a load balancer or a name server."""

import re

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import NO_PEERS, NO_RECORD, NO_ROUTE, halted
from tests.diagnosis.reported.fault import RecordedFault
from tests.diagnosis.root_causes import describe_cluster, find_roots
from tests.diagnosis.traffic_symptoms import TIMED_OUT_PROBE

NO_ROOM = "0/1 nodes are available: 1 Insufficient cpu."


def build_client(client_log, server_log, *, place="org", **service):
    """The Job's pod has ended at 23:59:30."""
    client = build.failing_job(*client_log)
    server = build.component_with_replica_set("server", place, "server:1", fails=service.get("ready") is False)
    endpoints = build.service_with_endpoint("server", place, 80, {"app": "server"}, **{"ready": True, **service})
    logs = {**client["logs"], f"{place}/server-6d4b-1/server": server_log}
    return {"objects": build.merge(client["objects"], server, endpoints), "logs": logs}


def describe_client(*logs, **settings):
    return describe_cluster(**build_client(*logs, **settings))


@pytest.mark.parametrize(
    ("server_log", "is_quoted"),
    [
        (("2025-12-31 23:59:28 ERROR odd index",), True),
        (("2026-01-01 08:59:28 ERROR odd index",), True),
        (('DEBUG[12-31|23:59:28.001] Returned err="odd index"',), True),
        (("2025-12-31 23:50:01 ERROR odd index", "2025-12-31 23:55:01 ERROR odd index"), True),
        (("2025-12-31 23:55:01 ERROR odd index",), False),
        (("2025-12-31 23:59:50 ERROR odd index",), False),
        (("2025-12-31 23:59:28 INFO odd index",), False),
    ],
)
def test_server_error_counts_if_simultaneous_or_repeated(server_log, is_quoted):
    description = describe_client(["Error: Internal error", "    at run (node:internal/task_queues:96:5)"], server_log)
    assert "Internal error" in description and ("odd index" in description) == is_quoted


@pytest.mark.parametrize(("url", "is_quoted"), [("http://server.vault/v1", True), ("https://example.org/v1", False)])
def test_named_server_is_read_in_another_namespace(url, is_quoted):
    log = [f"URL: PUT {url}", "Error: Internal error"]
    assert ("odd index" in describe_client(log, ("23:59:28 ERROR odd index",), place="vault")) == is_quoted


def test_quoted_server_error_leads_to_the_servers_log():
    client_log = ["URL: PUT http://server.vault/v1", "Error: Internal error"]
    cluster = build_client(client_log, ("23:59:28 ERROR odd index",), place="vault")
    finding = find_roots(RecordedFault("", "", "", "", "", **cluster))[0]
    assert "server-6d4b-1" in finding.remedy
    assert "-n vault logs server-6d4b-1 -c server" in finding.command


def test_job_that_names_another_host_blames_no_neighbour():
    assert "odd index" not in describe_client(["Error: odd answer of db.test:5432"], ("23:59:28 ERROR odd index",))


def test_server_error_that_the_client_repeats_is_left_out():
    error = "the value of this transaction is above the limit of the pool"
    assert describe_client([f"Error: {error}"], (f"23:59:28 ERROR {error}",)).count(error) == 1


def test_crashing_server_explains_a_refused_client():
    log = ["Error: Put http://server.vault/v1: dial tcp 10.96.0.77:80: connect: connection refused"]
    assert "odd storage" in describe_client(log, ("Error: odd storage",), place="vault", ready=False)


@pytest.mark.parametrize(("volume", "is_quoted"), [("pvc-1a2b", True), ("pvc-9z9z", False)])
def test_driver_explains_a_timeout_of_its_volume(volume, is_quoted):
    objects = build.stuck_pod("FailedMount", "Unable to attach or mount volumes: timed out waiting for the condition")
    objects["Pod"] = [build.with_claim(objects["Pod"][0])]
    claim = {
        "metadata": build.make_metadata("data-node-0"),
        "spec": {"storageClassName": "fast", "volumeName": "pvc-1a2b"},
        "status": {"phase": "Bound"},
    }
    storage_class = {"metadata": build.make_metadata("fast", None), "provisioner": "disk.csi.example.com"}
    driver = build.ready_agent("disk-csi-node", "kube-system", "disk-csi:1")
    objects = build.merge(objects, {"PersistentVolumeClaim": [claim], "StorageClass": [storage_class]}, driver)
    logs = {"kube-system/disk-csi-node-x7k2p/disk-csi-node": (f"E1231 23:59:01.1 1 a.go:1] odd lun for {volume}",)}
    assert ("odd lun" in describe_cluster(objects, logs=logs)) == is_quoted


@pytest.mark.parametrize(
    ("refusal", "is_blamed"), [(NO_ROOM, True), ("0/1 nodes are available: 1 node(s) had untolerated taint(s).", False)]
)
def test_failing_autoscaler_only_explains_missing_room(refusal, is_blamed):
    objects = build.merge(build.unscheduled(refusal), build.cluster_component("karpenter", "karpenter", "karpenter:1"))
    logs = {"karpenter/karpenter-6d4b-1/karpenter": ("23:59:01 ERROR odd subnets", "23:59:11 ERROR odd subnets")}
    assert ("odd subnets" in describe_cluster(objects, logs=logs)) == is_blamed


def test_reason_of_a_refusing_autoscaler_is_quoted():
    answer = build.event("NotTriggerScaleUp", "pod didn't trigger scale-up: 2 node(s) had odd labels")
    description = describe_cluster(build.merge(build.unscheduled(NO_ROOM, {**answer, "type": "Normal"})))
    assert "2 node(s) had odd labels" in description and "trigger" not in description


@pytest.mark.parametrize(("check", "is_blamed"), [(TIMED_OUT_PROBE, True), (NO_ROUTE, False)])
def test_balancer_only_explains_an_address_without_answer(check, is_blamed):
    objects = build.merge(build.behind_gateway(), build.cluster_component("metallb", "metallb-system", "metallb:1"))
    logs = {"metallb-system/metallb-6d4b-1/metallb": ("23:59:01 ERROR odd session",)}
    assert ("odd session" in describe_cluster(objects, logs=logs, checks=(check,))) == is_blamed


def test_controller_errors_about_the_waiting_object_are_preferred():
    objects = build.merge(build.behind_gateway(), build.cluster_component("metallb", "metallb-system", "metallb:1"))
    log = ("23:59:01 WARN odd pool for org/gateway", "23:59:02 ERROR odd port for shop/web")
    description = describe_cluster(
        objects, logs={"metallb-system/metallb-6d4b-1/metallb": log}, checks=(TIMED_OUT_PROBE,)
    )
    assert "odd pool" in description and "odd port" not in description


@pytest.mark.parametrize(("is_repaired", "is_blamed"), [(False, True), (True, False)])
def test_balancer_error_counts_until_the_next_success(is_repaired, is_blamed):
    events = [
        {**build.event("SyncLoadBalancerFailed", "odd rule", "Service/gateway"), "lastTimestamp": build.time_ago(60)}
    ]
    if is_repaired:
        events.append(
            {**build.event("EnsuredLoadBalancer", "Ensured load balancer", "Service/gateway"), "type": "Normal"}
        )
    assert (
        "odd rule" in describe_cluster({**build.behind_gateway(), "Event": events}, checks=(TIMED_OUT_PROBE,))
    ) == is_blamed


@pytest.mark.parametrize(("host", "is_blamed"), [("node.west.example.test", True), ("shop.example.org", False)])
@pytest.mark.parametrize("has_crashed", [True, False])
def test_name_server_only_explains_lookups_that_it_mentions(host, is_blamed, has_crashed):
    name_server = build.cluster_component("coredns", "kube-system", "coredns:1")
    logs = {"kube-system/coredns-6d4b-1/coredns": (f"[ERROR] plugin/errors: 2 {host}. A: odd header",)}
    if has_crashed:
        client = build.crashing_pod("curl: (6) Could not resolve host: node.west.example.test")
        description = describe_cluster(build.merge(client["objects"], name_server), logs=logs | client["logs"])
    else:
        description = describe_cluster(build.merge(build.running_pod(), name_server), logs=logs, checks=(NO_PEERS,))
    assert ("odd header" in description) == is_blamed


def test_error_of_a_server_selects_no_remedy():
    assert NO_REMEDY.text in describe_client(["Error: Internal error"], ("23:59:28 ERROR invalid password",))


def test_simultaneous_server_error_adds_to_a_known_one():
    description = describe_client(["Error: access denied: creator org [B]"], ("23:59:28 WARN odd organization",))
    assert "odd organization" in description and "MSP ID" in description


@pytest.mark.parametrize(("complaint", "is_quoted"), [("WARN [store] status 500", True), ("WARN status 500", False)])
def test_running_node_leads_to_the_server_it_mentions(complaint, is_quoted):
    store = build.component_with_replica_set("store", "org", "store:1")
    service = build.service_with_endpoint("store", "org", 80, {"app": "store"}, ready=True)
    logs = {"org/node-0/node": (complaint,), "org/store-6d4b-1/store": ("ERROR odd shard",)}
    objects = build.merge(build.running_pod(), store, service)
    root = find_roots(RecordedFault("", "", "", "", "", objects, logs=logs, checks=(halted(3),)))[0]
    assert "status 500" in root.cause and "odd shard" in root.cause
    assert ("logs store-6d4b-1" in root.command) == is_quoted


def test_errors_of_two_containers_are_both_quoted():
    objects = build.running_pod()
    statuses = objects["Pod"][0]["status"]["containerStatuses"]
    statuses.append({**statuses[0], "name": "store"})
    logs = {"org/node-0/node": ("ERROR odd commit",), "org/node-0/store": ("WARN odd shard",)}
    description = describe_cluster(objects, logs=logs, checks=(halted(3),))
    assert re.search("odd commit.*store.*odd shard", description)


@pytest.mark.parametrize(("seconds", "is_reported"), [(700, True), (100, False)])
def test_init_container_that_keeps_retrying_is_reported(seconds, is_reported):
    agent = {
        "name": "agent",
        "ready": False,
        "restartCount": 0,
        "state": {"running": {"startedAt": build.time_ago(seconds)}},
    }
    client = build.pod(state={"waiting": {"reason": "PodInitializing"}}, initContainerStatuses=[agent])
    logs = {"org/node-0/agent": ("ERROR dial tcp 192.0.2.9:8200: connect: connection refused",)}
    assert ("192.0.2.9:8200" in describe_cluster(build.merge({"Pod": [client]}), logs=logs)) == is_reported


def test_stack_frames_in_a_field_are_left_out():
    """The fields are those of a Fabric 2.5.4 peer."""
    line = r'23:59:28 WARN access denied error="odd MSP" errorVerbose="odd MSP\nmsp.Read\n\t/src/msp.go:1" identity="B"'
    assert 'error="odd MSP" identity="B"' in describe_client(["Error: Internal error"], (line,))


def test_webhook_log_explains_a_broken_call():
    call = 'failed calling webhook "inject.test": Post "https://server.vault.svc:443/mutate?timeout=5s": EOF'
    objects = build.merge(
        build.refused_pods(f"Internal error occurred: {call}"),
        build.component_with_replica_set("server", "vault", "server:1", fails=False),
        build.service_with_endpoint("server", "vault", 443, {"app": "server"}, ready=True),
    )
    description = describe_cluster(objects, logs={"vault/server-6d4b-1/server": ("http: panic serving: odd user",)})
    assert "odd user" in description and NO_REMEDY.text in description


def describe_missing_secret(certified_secret, *events, conditions=()):
    """The pod mounts the Secret node-tls, and cert-manager logs an error about Certificate node."""
    objects = build.stuck_pod("FailedMount", 'MountVolume.SetUp failed for volume "tls" : secret "node-tls" not found')
    certificate = {"metadata": build.make_metadata("node"), "spec": {"secretName": certified_secret}, "status": {"conditions": conditions}}  # fmt: skip
    cert_manager = build.component_with_replica_set("cert-manager", "cert-manager", "cert-manager:1", fails=False)
    objects = build.merge(objects, {"Certificate": [certificate], "Event": events}, cert_manager)
    line = 'E1231 23:59:43.6 1 controller.go:145] re-queuing "org/node" due to error: odd signature'
    return describe_cluster(objects, logs={"cert-manager/cert-manager-6d4b-1/cert-manager": (line,)})


@pytest.mark.parametrize(("secret", "is_quoted"), [("node-tls", True), ("other-tls", False)])
def test_cert_manager_explains_only_secrets_that_it_creates(secret, is_quoted):
    assert ("odd signature" in describe_missing_secret(secret)) == is_quoted


def test_warning_of_a_certificate_outranks_its_reason_for_issuing():
    issuing = {"type": "Ready", "status": "False", "message": "Issuing certificate as Secret does not exist"}
    warning = build.event("RequestFailed", "Failed to create CertificateRequest: odd usage", "Certificate/node")
    assert "odd usage" in describe_missing_secret("node-tls", warning, conditions=[issuing])


@pytest.mark.parametrize(("channel", "is_quoted"), [("trade", True), ("other", False)])
def test_old_server_error_counts_if_it_has_the_quoted_name(channel, is_quoted):
    server_log = (f"2025-12-31 23:46:01 ERROR cannot load {channel}: odd index",)
    assert ("odd index" in describe_client(["Error: channel 'trade' not found"], server_log)) == is_quoted


def test_server_behind_the_gateway_is_found_by_its_route():
    client = build.failing_job("Error: odd answer of ledger.east.example.test:443")
    backend = {"service": {"name": "server"}}
    route = {
        "metadata": build.make_metadata("server"),
        "spec": {"rules": [{"host": "ledger.east.example.test", "http": {"paths": [{"backend": backend}]}}]},
    }
    server = build.component_with_replica_set("server", "org", "server:1", fails=False)
    service = build.service_with_endpoint("server", "org", 80, {"app": "server"}, ready=True)
    logs = {**client["logs"], "org/server-6d4b-1/server": ("23:59:28 ERROR odd index",)}
    assert "odd index" in describe_cluster(
        build.merge(client["objects"], server, service, {"Ingress": [route]}), logs=logs
    )


@pytest.mark.parametrize(
    ("error", "expected"),
    [("failed to unseal core: odd key", "odd key"), ("odd audit device", "vault operator unseal")],
)
def test_sealed_vault_shows_why_its_automatic_unsealing_fails(error, expected):
    log = ["URL: PUT http://server.vault/v1/auth/org/login", "* Vault is sealed"]
    assert expected in describe_client(log, (f"23:59:01 WARN {error}",), place="vault")


def test_failed_unsealing_is_not_assumed_to_be_automatic():
    log = ["URL: PUT http://server.vault/v1/auth/org/login", "* Vault is sealed"]
    description = describe_client(log, ("23:59:01 ERROR post-unseal setup failed: odd table",), place="vault")
    assert "odd table" in description and "vault operator unseal" in description


@pytest.mark.parametrize(("addresses", "is_cause"), [([], True), ([{"ip": "192.0.2.4"}], False)])
def test_ingress_without_an_address_explains_a_missing_record(addresses, is_cause):
    route = build.routed("alb", "ingress.k8s.aws/alb")
    route["Ingress"][0]["status"] = {"loadBalancer": {"ingress": addresses}}
    warning = build.event("FailedBuildModel", "odd subnet", "Ingress/node")
    objects = build.merge(build.running_pod(), route, {"Event": [warning]})
    assert ("odd subnet" in describe_cluster(objects, checks=(NO_RECORD,))) == is_cause


def build_pod_with_sidecar(main_log, sidecar_log):
    """Both containers of node-0 fail repeatedly."""
    cluster = build.crashing_node(*main_log)
    (pod,) = cluster["objects"]["Pod"]
    pod["spec"]["containers"].append({"name": "db", "image": "db:1"})
    pod["status"]["containerStatuses"].append({**pod["status"]["containerStatuses"][0], "name": "db"})
    return {"objects": cluster["objects"], "logs": {**cluster["logs"], "org/node-0/db": sidecar_log}}


@pytest.mark.parametrize(
    ("error", "is_sidecar"),
    [
        ("panic: dial tcp 127.0.0.1:5984: connect: connection refused", True),
        ("curl: (7) Failed to connect to localhost port 5984", True),
        ("panic: dial tcp 10.0.0.9:5984: connect: connection refused", False),
        ("panic: odd ledger", False),
    ],
)
def test_failing_sidecar_explains_a_refused_local_connection(error, is_sidecar):
    assert ("odd admin" in describe_cluster(**build_pod_with_sidecar([error], ("ERROR: odd admin",)))) == is_sidecar


def test_own_service_does_not_explain_a_crash():
    cluster = build.crashing_node(
        "INFO address=node.org:7051", "panic: dial tcp 10.0.0.9:5984: connect: connection refused"
    )
    (pod,) = cluster["objects"]["Pod"]
    pod["metadata"]["labels"] = {"app": "node"}
    service = build.service_with_endpoint("node", "org", 7051, {"app": "node"}, ready=False)
    assert "10.0.0.9" in describe_cluster(build.merge(cluster["objects"], service), logs=cluster["logs"])


def test_server_that_a_client_only_names_is_quoted():
    client = build.crashing_node("panic: error handling CouchDB request")
    server = build.component_with_replica_set("couchdb", "org", "couchdb:3")
    service = build.service_with_endpoint("couchdb", "org", 5984, {"app": "couchdb"}, ready=True)
    logs = {**client["logs"], "org/couchdb-6d4b-1/couchdb": ("23:59:28 ERROR odd shard",)}
    assert "odd shard" in describe_cluster(build.merge(client["objects"], server, service), logs=logs)


def test_probes_of_a_server_are_not_quoted():
    assert "handshake" not in describe_client(
        ["Error: odd"], ("23:59:28 http: TLS handshake error from 10.0.1.1:5: EOF",)
    )


def test_denied_client_shows_its_request_and_vaults_error():
    log = ["URL: PUT http://server.vault/v1/auth/org/login", "Code: 403. Errors:", "* permission denied"]
    description = describe_client(log, ("23:59:28 ERROR odd reviewer",), place="vault")
    assert "PUT http://server.vault/v1/auth/org/login" in description and "odd reviewer" in description


def test_request_with_a_password_is_not_quoted():
    log = ["URL: PUT http://user:hunter2@server.vault/v1/login", "Code: 403. Errors:", "* permission denied"]
    assert "hunter2" not in describe_client(log, (), place="vault")


@pytest.mark.parametrize(("error", "is_cause"), [("failed to list *v1.Service: odd", True), ("odd rule", False)])
def test_kube_proxy_without_updates_explains_a_timeout(error, is_cause):
    client = build.crashing_node("java.net.SocketTimeoutException: connect timed out")
    proxy = build.ready_agent("kube-proxy", "kube-system", "kube-proxy:1")
    logs = {**client["logs"], "kube-system/kube-proxy-x7k2p/kube-proxy": (f"E1231 23:59:01.1 1 a.go:1] {error}",)}
    assert ("odd" in describe_cluster(build.merge(client["objects"], proxy), logs=logs)) == is_cause


@pytest.mark.parametrize(("host", "is_cause"), [("db.corp.test", True), ("www.shop.test", False)])
def test_name_server_explains_a_failed_lookup_of_java(host, is_cause):
    client = build.crashing_node("java.net.UnknownHostException: db.corp.test: Temporary failure in name resolution")
    server = build.component_with_replica_set("coredns", "kube-system", "coredns:1")
    logs = {**client["logs"], "kube-system/coredns-6d4b-1/coredns": (f"[ERROR] plugin/errors: 2 {host}. A: odd",)}
    assert ("odd" in describe_cluster(build.merge(client["objects"], server), logs=logs)) == is_cause


@pytest.mark.parametrize(("message", "is_quoted"), [("no result after 120 s", True), ("odd input", False)])
def test_any_server_warning_explains_a_client_that_gives_up(message, is_quoted):
    description = describe_client((f"ERROR: {message}",), ("2025-12-31 23:50:01 WARN odd queue",))
    assert ("odd queue" in description) == is_quoted


def test_repeated_error_of_vault_explains_its_denial():
    client_log = ("URL: PUT http://server:80/v1/auth/vault/login", "* permission denied")
    server_log = ("2025-12-31 23:50:01 ERROR odd reviewer", "2025-12-31 23:55:01 ERROR odd reviewer")
    assert "odd reviewer" in describe_client(client_log, server_log)


def test_orderer_explains_why_its_policy_rejects_an_update():
    client_log = (
        "Error: got unexpected status: BAD_REQUEST -- error authorizing update: error validating DeltaSet: policy for [Group] /Channel not satisfied",
    )
    description = describe_client(client_log, ("2025-12-31 23:59:29 ERROR odd MSP",))
    assert "policies reject" in description and "odd MSP" in description


@pytest.mark.parametrize(("image", "is_quoted"), [("postgres:16", True), ("mysql:8", False)])
def test_database_is_found_by_its_clients_driver(image, is_quoted):
    client = build.crashing_pod("org.postgresql.util.PSQLException: An I/O error occurred")
    logs = {"org/db-1-6d4b-1/db-1": ("2025-12-31 23:59:28 FATAL: odd limit",)}
    cluster = build.with_other_objects(client, build.cluster_component("db-1", "org", image), logs)
    assert ("odd limit" in describe_cluster(**cluster)) == is_quoted


@pytest.mark.parametrize(
    "message",
    [
        "Transaction was not mined within 50 blocks, please make sure your transaction was properly sent.",
        "the map is full, please consider resizing it.",
        'no handler for route "signer/a". route entry found, but backend is nil.',
    ],
)
def test_message_without_a_definite_fix_has_no_remedy(message):
    assert NO_REMEDY.text in describe_client((f"Error: {message}",), ())


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("DEBUG Received Wire DISCONNECT (0x04 TOO_MANY_PEERS) from peer", "TOO_MANY_PEERS"),
        ("WARN Usage rate is 99.8% which is beyond the configured <max-disk-usage>", "its volume is full"),
    ],
)
def test_running_node_gives_the_reason_for_missing_peers(line, cause):
    node = build.running_node(*[f"2025-12-31 23:59:2{second} {line}" for second in (1, 2)], "ERROR odd index")
    assert cause in describe_cluster(**node, checks=(NO_PEERS,))


@pytest.mark.parametrize(("agent", "is_cause"), [("rbd-agent", True), ("other-agent", False)])
def test_failing_agent_of_a_storage_system_explains_its_claim(agent, is_cause):
    objects = build.unprovisioned_by_ceph("Not enough available nodes")
    message = "Waiting for the external provisioner 'rook-ceph.rbd.csi.ceph.com'"
    objects["Event"].insert(0, build.normal_event("ExternalProvisioning", message, "PersistentVolumeClaim/data-node-0"))
    logs = {f"agents/{agent}-x7k2p/{agent}": ("ERROR odd module",)}
    description = describe_cluster(build.merge(objects, build.crashing_agent(agent, "agents", "agent:1")), logs=logs)
    assert ("odd module" in description) == is_cause and "free capacity" not in description


@pytest.mark.parametrize(("server_error", "is_reached"), [("x509: odd key usage", True), ("odd index", False)])
def test_tls_error_of_a_server_rules_out_the_network(server_error, is_reached):
    client_log = ("Error: could not connect to server.org:80: context deadline exceeded",)
    description = describe_client(client_log, (f"2025-12-31 23:59:29 ERROR {server_error}",))
    assert server_error in description and ("network policies" in description) != is_reached


def test_service_without_endpoints_may_select_no_ready_pod():
    cluster = build_client(("Error: dial tcp server.other:80: connect: connection refused",), (), place="other")
    cluster["objects"]["EndpointSlice"][0]["endpoints"] = []
    assert "selector" in describe_cluster(**cluster)


def test_vault_that_cannot_read_namespaces_needs_the_permission():
    client_log = (
        "URL: PUT http://vault:8200/v1/auth",
        "* namespace not authorized err=failed to get namespace (code 403)",
    )
    assert "Vault's own ServiceAccount" in describe_client(client_log, ())


def test_refusal_without_a_level_explains_the_client():
    refusal = "Blocked connection from an odd origin"
    assert refusal in describe_client(["Error: Handshake status 403"], (f"23:59:28 {refusal}",))


def test_older_ca_gives_the_reason_for_an_authorization_failure():
    client_log = ['Error: register failed with errors [[{"code":20,"message":"Authorization failure"}]]']
    assert "odd serial" in describe_client(client_log, ('[INFO] POST /api/v1/register 401 30 "odd serial"',))
