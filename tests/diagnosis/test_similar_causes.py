"""Failures that look alike get the cause and the remedy that their details point to."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, explain, extract_core_message
from bevel_tui.diagnosis.rules.stalled_containers import select_failing_loop
from bevel_tui.records.objects import Pod
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import NO_PEERS, NO_ROUTE
from tests.diagnosis.reported.fault import RecordedFault
from tests.diagnosis.root_causes import (
    copy_fault,
    describe_cluster,
    describe_snapshot,
    find_first_code,
    find_roots,
)


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        (
            ["panic: odd state", "goroutine 1 [running]:", *["main.run({0x1?, 0x2})", "\t/src/main.go:1 +0x1"] * 40],
            "odd state",
        ),
        (["WARN no description", "TypeError: odd is not a constructor"], "not a constructor"),
        (["Error in process 7 with value:", "{noconnect,old}"], "value: {noconnect,old}"),
        (["The folder has two owners", "Stop one of them", "*****"], "two owners"),
        (["Please change the cookie in the settings to the same", "value on all nodes."], "same value"),
        (["ERROR cannot unpack the library", "Caused by: java.io.IOException: odd"], "unpack the library"),
        (["ERROR table 'a' has 3 columns", "FATAL unable to run '/bin/node'"], "3 columns"),
        (["ERROR table 'a' has 3 columns", "ERROR db:5432 timed out"], "3 columns"),
        (["WARN too few members", "ERROR startup aborted"], "too few members"),
        (["Unrecognized VM option 'A'", "Error: Could not create the Java Virtual Machine."], "option 'A'"),
        (["10:00:00 [1] FATAL: no start", "10:00:00 [1] DETAIL: written by 13"], "written by 13"),
        (['{"msg":"terminating","attr":{"error":"odd folder"}}'], "terminating: odd folder"),
        (["Error: download of the migrations: dial tcp 192.0.2.1:443: i/o timeout"], "migrations"),
        (["WARN too many open files", "Error: unknown flag: --old"], "Remove option --old"),
        (
            [
                "WARN kv/org/node: Invalid path for a versioned K/V engine. If using the CLI, use 'vault kv get'",
                "FATAL key 'A' not found under kv/org/node",
            ],
            "Insert /data/",
        ),
    ],
)
def test_the_decisive_line_reaches_the_finding(log: list[str], expected: str) -> None:
    assert expected in describe_cluster(**build.crashing_pod(*log))


def test_request_ids_do_not_displace_the_cause() -> None:
    assert extract_core_message("Wrong secret" + ", Trace ID: 4fce761e-2351-453e" * 20) == "Wrong secret"


def test_a_missing_leader_quotes_the_other_errors() -> None:
    snapshot = build.running_snapshot("WARN x509: certificate is valid for a, not b", "no Raft leader")
    assert "valid for a" in describe_snapshot(snapshot)


def test_only_warnings_about_attempts_make_a_failing_loop() -> None:
    assert select_failing_loop(["WARN no secret (retry 3)"] * 4)
    assert not select_failing_loop(["WARN slow disk"] * 4)


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        ("not authorized to perform: sts:AssumeRoleWithWebIdentity", "trust policy"),
        ("too many requests, exceeding concurrency limit (500)", "Raise the server's limit"),
        ("missing field `id` at line 114 column 1", "another version"),
        ("mkdir /run/haproxy: read-only file system", "emptyDir"),
        ("mkdir /.config: permission denied", "HOME"),
        ("Failed to open apk database: Permission denied", "Only root"),
        ("chown: /data: Operation not permitted", "runAsUser"),
        ("exec /start.sh: no such file or directory", "first line"),
        (r"line 3: $'\r': command not found", "CRLF"),
        ("address :tcp://10.0.0.1:80: too many colons", "enableServiceLinks"),
        ("bind: cannot assign requested address", "0.0.0.0"),
        ("version `GLIBC_2.34' not found", "library"),
        ("the method admin_peers does not exist/is not available", "rpc-http-api"),
        ("an operation with the given Volume ID 1 already exists", "earlier attempt"),
        ("mvcc: database space exceeded", "defragment"),
        ('executing "a.yaml" at <.Values.a.b>: nil pointer', ".Values.a.b"),
        ('invalid role name "a"', "auth path"),
        ("Detected prevote equivocation", "only one node"),
    ],
)
def test_the_details_of_a_message_select_its_remedy(message: str, expected: str) -> None:
    assert expected in find_remedy(message).text


@pytest.mark.parametrize(
    "message",
    ["must specify a channel", "account is not on the allowlist", "sync in progress", "I/O error: bad frame", "WARN a is deprecated, please use b instead"],
)  # fmt: skip
def test_familiar_words_alone_earn_no_remedy(message: str) -> None:
    assert find_remedy(message).text == ""


@pytest.mark.parametrize(
    ("subject", "message", "expected"),
    [
        ("release", 'current release manifest: no matches for kind "Ingress"', "mapkubeapis"),
        ("network", 'plugin type="bridge" failed (add): veth pair: operation not supported', "veth module"),
        ("network", 'plugin type="a" failed (add): exec: "iptables": executable file not found', "provides iptables"),
        ("provision", "not authorized to perform: sts:AssumeRoleWithWebIdentity", "trust policy"),
    ],
)
def test_the_reason_in_an_event_selects_its_remedy(subject: Subject, message: str, expected: str) -> None:
    assert expected in explain(subject, message, Pod(build.pod())).remedy.text


@pytest.mark.parametrize(
    ("failure", "expected"),
    [
        ("HTTP probe failed with statuscode: 401", "credentials"),
        ("HTTP probe failed with statuscode: 400", "scheme"),
        ("/bin/sh: 1: curl: not found", "probe's command"),
        ("dial tcp 10.0.0.5:8545: connect: connection refused", "loopback"),
        ("dial tcp 10.0.0.5:9545: connect: connection refused", "initialDelaySeconds"),
    ],
)
def test_the_result_of_a_probe_selects_its_remedy(failure: str, expected: str) -> None:
    given = build.crashing_pod("INFO listening on 127.0.0.1:8545")
    kill = build.event("Killing", "Container node failed liveness probe, will be restarted")
    given["objects"]["Event"] = [build.event("Unhealthy", f"Liveness probe failed: {failure}"), kill]
    assert expected in describe_cluster(**given)


def test_a_warning_explains_an_exit_without_an_error() -> None:
    given = build.crashing_with_code(0)
    given["objects"]["Event"] = [build.event("FailedPostStartHook", "PostStartHook failed")]
    assert "Correct the hook" in describe_cluster(**given)


@pytest.mark.parametrize(
    ("image", "seconds", "is_sized"), [("haproxy", 2, True), ("haproxy", 500, False), ("besu", 2, False)]
)
def test_only_an_early_memory_kill_suggests_open_files(image: str, seconds: int, is_sized: bool) -> None:
    ended = {
        "reason": "OOMKilled",
        "exitCode": 137,
        "startedAt": build.time_ago(30 + seconds),
        "finishedAt": build.time_ago(30),
    }
    pod = build.pod(state={"terminated": ended}, phase="Running")
    pod["status"]["containerStatuses"][0]["image"] = image
    assert ("open files" in describe_snapshot(build.snapshot_of(Pod=[pod]))) == is_sized


@pytest.mark.parametrize(
    ("taint", "other_reason", "expected"),
    [
        ("NodeWithImpairedVolumes", "", "Repair the Kubernetes nodes"),
        ("dedicated", "", "placement.tolerations"),
        ("dedicated", ", 2 node(s) didn't match node selector", "some Kubernetes nodes have a taint"),
        ("node-role.kubernetes.io/control-plane", ", 2 node(s) didn't match node selector", "placement.node_selector"),
    ],
)
def test_not_every_taint_should_be_tolerated(taint: str, other_reason: str, expected: str) -> None:
    pod = build.pod(scheduled=f"0/3 nodes are available: 1 node(s) had untolerated taint {{{taint}: }}{other_reason}.")
    node = build.node({"key": taint, "effect": "NoSchedule"})
    assert expected in describe_snapshot(build.snapshot_of(Pod=[pod], Node=[node]))


@pytest.mark.parametrize(
    ("source", "expected"),
    [({"hostPath": {"path": "/opt/a"}}, "/opt/a on the Kubernetes node"), ({"configMap": {"name": "a"}}, "defaultMode"), ({"emptyDir": {}}, "runAsUser")],
)  # fmt: skip
def test_the_volume_decides_how_access_is_granted(source: dict[str, Any], expected: str) -> None:
    given = build.crashing_pod("failed to open /files/a: permission denied")
    spec = given["objects"]["Pod"][0]["spec"]
    spec["volumes"] = [{"name": "files", **source}]
    spec["containers"][0]["volumeMounts"] = [{"name": "files", "mountPath": "/files"}]
    assert expected in describe_cluster(**given)


@pytest.mark.parametrize("phase", ["Pending", "Running"])
def test_a_mesh_only_cuts_off_init_containers(phase: str) -> None:
    given = build.crashing_pod("dial tcp 192.0.2.1:8200: connect: connection refused")
    (pod,) = given["objects"]["Pod"]
    pod["spec"]["containers"].append({"name": "istio-proxy"})
    pod["status"]["phase"] = phase
    assert ("service mesh" in describe_cluster(**given)) == (phase == "Pending")


def test_eks_auto_mode_needs_its_own_provisioner() -> None:
    objects = build.merge(build.pending_claim("gp3", "ebs.csi.aws.com", "ReadWriteOnce"))
    objects["Node"][0]["metadata"]["labels"] = {"eks.amazonaws.com/compute-type": "auto"}
    assert "ebs.csi.eks.amazonaws.com" in describe_cluster(objects)


def test_an_existing_pull_secret_is_to_be_renewed() -> None:
    objects = build.waiting_container("ErrImagePull", "denied: token has expired")
    objects["Pod"][0]["spec"]["imagePullSecrets"] = [{"name": "regcred"}]
    assert "expired). Renew" in describe_cluster({**objects, "Secret": [{"metadata": build.make_metadata("regcred")}]})


def test_a_missing_class_only_explains_a_failed_check() -> None:
    objects = build.behind_gateway()
    del objects["Ingress"][0]["spec"]["ingressClassName"], objects["Ingress"][0]["status"]
    assert find_first_code(objects, checks=(NO_ROUTE,)) == "ING-IGNORED"
    assert describe_cluster(objects) == ""


@pytest.mark.parametrize("fails", [True, False])
def test_a_stopped_controller_manager_explains_missing_pods(fails: bool) -> None:
    manager = build.cluster_component(
        "manager", "kube-system", "manager:1", fails=fails, component="kube-controller-manager"
    )
    objects = build.merge({"Pod": manager["Pod"], "StatefulSet": [build.SET_WITHOUT_PODS]})
    assert find_first_code(objects) == ("POD-CRASH" if fails else None)


@pytest.mark.parametrize("reason", ["BuildFailed", "Progressing", "DependencyNotReady"])
def test_only_a_failed_kustomization_is_reported(reason: str) -> None:
    labels = {"kustomize.toolkit.fluxcd.io/name": "net", "kustomize.toolkit.fluxcd.io/namespace": "flux"}
    ready = {"type": "Ready", "status": "False", "reason": reason}
    objects = build.merge({
        "HelmRelease": [{"metadata": build.make_metadata("peer", labels=labels)}],
        "Kustomization": [{"metadata": build.make_metadata("net", "flux"), "status": {"conditions": [ready]}}],
    })  # fmt: skip
    assert bool(describe_cluster(objects)) == (reason == "BuildFailed")


def test_an_untrusted_webhook_leads_to_the_cainjector() -> None:
    (release,) = copy_fault("flux-branch-missing").objects["HelmRelease"]
    message = 'failed calling webhook "webhook.cert-manager.io": x509: certificate signed by unknown authority'
    release["status"]["conditions"][0] |= {"reason": "InstallFailed", "message": message}
    objects = build.merge(
        {"HelmRelease": [release]}, build.cluster_component("cainjector", "cert-manager", "cainjector:1")
    )
    logs = {"cert-manager/cainjector-6d4b-1/cainjector": ("ERROR no lease",)}
    assert "no lease" in describe_cluster(objects, logs=logs)


@pytest.mark.parametrize(
    ("message", "cause"),
    [
        (f"The device is too small. Usage: mkfs {'[-b size=num] ' * 40}", "The device is too small"),
        ("wrong key usage: digital signature", "wrong key usage: digital signature"),
    ],
)
def test_usage_text_does_not_displace_the_error(message, cause):
    assert extract_core_message(message) == cause


@pytest.mark.parametrize(
    ("log", "expected", "unexpected"),
    [
        (["/scripts/spec.sh: line 5: jq: odd list", "Setting the name", "Error: empty spec"], "odd list", "Setting"),
        (["+ echo 'ERROR: no token'", "ERROR: no token"], "no token", "echo"),
        (
            ["/app/errors.js:28", "    var err = new Error('odd: ' + text);", "Error: odd: state"],
            "odd: state",
            "var err",
        ),
        (["PANI no profile Odd", "INFO Loading", "FATA the organization org is not in the file"], "Odd", "Loading"),
        (
            [
                "INFO start",
                "ERRO Rejecting the odd certificate of node 1",
                "PANI invalid PEM block: invalid",
                "panic: invalid PEM block: invalid",
            ],
            "node 1",
            "start",
        ),
        (["rejected: OddAgreementError('required')", "sending", "Error: no key"], "OddAgreement", "sending"),
        (
            [
                "java.lang.IllegalStateException: Port is zero.",
                "\tat com.google.common.base.Check.run(Check.java:1)",
                "\tat org.besu.Upnp.map(Upnp.java:2)",
            ],
            "zero in org.besu.Upnp.map",
            "google",
        ),
        (
            ["[2025-12-31 23:59:08.547][34][critical][main] [source/server.cc:138] odd listener"],
            "odd listener",
            "server.cc",
        ),
        (
            [r'E1231 23:59:01.1 1 a.go:1] "re-queuing" err="no key \"odd\"" logger="main"'],
            're-queuing: no key "odd"',
            "logger",
        ),
        (
            ["Unhandled exception. Vault.ApiException: odd role", "   at Vault.Core.Request[T](String path)"],
            "odd role",
            "Request",
        ),
        (["WARN [12-31|23:58:53.779] ----------", "Fatal: odd account"], "odd account", "---"),
        (
            ["Thread 'main' panicked at 'odd set'", "This is a bug. Please report it at:", "\tsupport.anonymous.an"],
            "odd set",
            "anonymous",
        ),
        (["2025-12-31 23:59:08.547 UTC [1] FATAL: odd files"], "odd files", "UTC"),
    ],
)
def test_crash_quotes_earlier_errors_without_their_noise(log, expected, unexpected):
    cause = diagnose(build.crash(*log)).roots[0].cause
    assert expected in cause and unexpected not in cause


@pytest.mark.parametrize(
    "noise",
    [
        "23:59:58 Error: dial tcp 10.0.0.9:443: connect: connection refused",
        'WARN [12-31|23:59:58.004] Served eth_getWork err="the method eth_getWork does not exist/is not available"',
    ],
)
def test_single_known_failure_does_not_displace_a_lasting_error(noise):
    node = build.running_node(*["23:59:01 ERROR odd enode"] * 3, noise)
    description = describe_cluster(**node, checks=(NO_PEERS,))
    assert "odd enode" in description and NO_REMEDY.text in description


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        ('services "solver" is forbidden: exceeded quota: org, requested: services.nodeports=1', "ResourceQuota org"),
        ("creating instance, VcpuLimitExceeded: You have requested more vCPU capacity", "Service Quotas"),
        ("Failed to load private key, Cause: OPENSSL_internal:KEY_VALUES_MISMATCH", "does not match the private key"),
        ("liquibase.exception.LockException: Could not acquire change log lock", "DATABASECHANGELOGLOCK"),
        ("querying the Cloudflare API: Error: 9109: Invalid access token", "password or token"),
        ("Access denied for user 'tessera'@'10.0.1.22' (using password: YES)", "password or token"),
        ("FATAL: database files are incompatible with server", "version that last wrote them"),
    ],
)
def test_limits_and_mismatches_get_their_remedy(message, expected):
    assert expected in find_remedy(message).text


def test_cname_at_the_apex_needs_no_prefix():
    assert not find_remedy(
        "the name is the apex of the zone and may not have a CNAME record., cnameResourceRecordSetConflict"
    ).text


def test_denied_layer_needs_no_pull_credentials():
    message = "error parsing HTTP 403 response body: <Error><Code>AccessDenied</Code></Error>"
    assert "credentials do not help" in explain("pull", message, Pod(build.pod())).remedy.text


def test_limit_of_the_whole_cluster_must_be_raised():
    refusal = build.event("NotTriggerScaleUp", "pod didn't trigger scale-up: 3 max cluster cpu, memory limit reached")
    objects = build.merge(build.unscheduled("0/1 nodes are available: 1 Insufficient cpu.", refusal))
    assert "limits for the whole cluster" in describe_cluster(objects)


def test_node_under_pressure_explains_a_pod_bound_to_it():
    refusal = (
        "0/2 nodes are available: 1 node(s) had untolerated taint(s), 1 node(s) had volume node affinity conflict."
    )
    node = build.node({"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"}, DiskPressure="True")
    assert find_first_code(build.merge(build.unscheduled(refusal), {"Node": [node]})) == "NODE-PRESSURE"


@pytest.mark.parametrize(
    ("allowed", "checks", "is_cause"),
    [
        ([{"port": 8545}], (NO_PEERS,), True),
        ([{"port": 8545}], (), False),
        ([{"port": 30303}], (NO_PEERS,), False),
        ([{"port": 30000, "endPort": 31000}], (NO_PEERS,), False),
        ([{"port": "rlpx"}], (NO_PEERS,), False),
        ([], (NO_PEERS,), False),
    ],
)
def test_policy_without_the_p2p_port_explains_missing_peers(allowed, checks, is_cause):
    objects = build.running_pod()
    objects["Service"][0]["spec"]["ports"] = [{"port": 8545}, {"port": 30303}]
    policy = {"metadata": build.make_metadata("rpc"), "spec": {"podSelector": {}, "ingress": [{"ports": allowed}]}}
    description = describe_cluster(build.merge(objects, {"NetworkPolicy": [policy]}), checks=checks)
    assert ("Allow port 30303" in description) == is_cause


def test_expired_certificate_gives_the_remedy_for_a_lost_leader():
    node = build.running_node("ERRO x509: certificate has expired", "WARN rejected: no Raft leader")
    description = describe_cluster(**node)
    assert "no leader" in description and "Renew that certificate" in description


def test_missing_external_dns_does_not_explain_an_answered_check():
    objects = build.merge(
        build.behind_annotated_gateway(), {"Namespace": [{"metadata": build.make_metadata("org", None)}]}
    )
    causes = [root.cause for root in find_roots(RecordedFault("", "", "", "", "", objects, checks=(NO_ROUTE,)))]
    assert any("external-dns" in cause for cause in causes) and any("no route" in cause for cause in causes)


def test_controllers_log_keeps_the_remedy_of_its_event():
    error = "unable to resolve at least one subnet (0 match VPC and tags: [kubernetes.io/role/elb])"
    objects = build.refused_by_controller("load-balancer-controller", "lb:1", "FailedBuildModel", error)
    logs = {"kube-system/load-balancer-controller-6d4b-1/load-balancer-controller": (f"ERROR Reconciler: {error}",) * 2}
    description = describe_cluster(objects, logs=logs)
    assert "Reconciler" in description and "Tag the subnets" in description


def test_warning_of_every_healthy_start_is_no_cause():
    node = build.running_node("WARN [12-31|23:50:01.004] Sanitizing cache to Go's GC limits", "INFO Looking for peers")
    assert "no peers" in describe_cluster(**node, checks=(NO_PEERS,))


@pytest.mark.parametrize(("error", "is_cause"), [("Could not resolve host: db.org", True), ("odd state", False)])
def test_stopped_cluster_dns_explains_failed_lookups(error, is_cause):
    server = {
        "metadata": build.make_metadata("coredns", "kube-system", labels={"k8s-app": "kube-dns"}),
        "spec": {"replicas": 0},
    }
    client = build.crashing_pod(f"Error: {error}")
    objects = build.merge(client["objects"], {"Deployment": [server]})
    roots = find_roots(RecordedFault("", "", "", "", "", objects, client["logs"]))
    assert ([root.code for root in roots] == ["CLUSTER-DNS"]) == is_cause


def test_unknown_vault_token_must_be_replaced():
    log = ["URL: GET http://vault:8200/v1/keys", "* permission denied", "* invalid token"]
    assert "Put a valid token" in describe_snapshot(build.crash(*log))


def test_autoscaler_that_finds_its_group_needs_no_other_selector():
    refusal = build.event("NotTriggerScaleUp", "pod didn't trigger scale-up: 1 Insufficient ephemeral-storage")
    message = "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector."
    description = describe_cluster(build.merge(build.unscheduled(message, refusal)))
    assert "node-template/resources" in description and "node_selector" not in description


@pytest.mark.parametrize("is_cordoned", [True, False])
def test_cordoned_node_of_a_volume_is_named(is_cordoned):
    objects = build.unscheduled("0/2 nodes are available: 1 node(s) had volume node affinity conflict.")
    objects["Pod"] = [build.with_claim(objects["Pod"][0])]
    claim = {
        "metadata": build.make_metadata("data-node-0"),
        "spec": {"volumeName": "local"},
        "status": {"phase": "Bound"},
    }
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["worker-2"]}]}
    volume = {
        "metadata": build.make_metadata("local", None),
        "spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}},
    }
    node = build.node(name="worker-2")
    node["metadata"]["labels"] = {"kubernetes.io/hostname": "worker-2"}
    node["spec"]["unschedulable"] = is_cordoned
    others = {"PersistentVolumeClaim": [claim], "PersistentVolume": [volume], "Node": [build.node(), node]}
    assert ("cordoned Kubernetes nodes: worker-2" in describe_cluster(build.merge(objects, others))) == is_cordoned


def test_denied_seal_needs_a_token_not_a_role():
    log = [
        "Error parsing Seal configuration",
        "URL: PUT http://vault:8200/v1/transit/encrypt/key",
        "* permission denied",
    ]
    description = describe_snapshot(build.crash(*log))
    assert "seal's token" in description and "vault-kubernetes-job" not in description


def test_gateway_that_lacks_the_proxy_header_is_quoted():
    logs = {
        "org/haproxy-ingress-6d4b-1/haproxy-ingress": (
            "Received something which does not look like a PROXY protocol header",
        )
    }
    assert "Enable the PROXY protocol" in describe_cluster(build.behind_gateway(), logs=logs, checks=(NO_ROUTE,))


def test_image_that_may_not_be_pulled_is_called_missing():
    assert "is not on its Kubernetes node" in describe_cluster(build.waiting_container("ErrImageNeverPull", ""))


def test_nodes_without_free_storage_need_more_of_it():
    objects = build.unscheduled("0/1 nodes are available: 1 node(s) did not have enough free storage.")
    assert "Add storage to a node" in describe_cluster(build.merge(objects))


def test_weak_signature_of_a_webhook_needs_no_other_ca():
    error = 'x509: certificate signed by unknown authority (possibly because of "x509: insecure algorithm SHA1-RSA")'
    description = describe_cluster(build.merge(build.refused_pods(f'failed calling webhook "hook": {error}')))
    assert "SHA-256" in description and "caBundle" not in description


@pytest.mark.parametrize(
    "message",
    [
        "failed to set interface flannel.1 to UP state: address already in use",
        'dnsNames or ipAddresses: "a.example.test" does not exist in [b.example.test]',
        "java.sql.SQLException: Plugin 'mysql_native_password' is not loaded",
        "preallocating ./ibdata1 failed with error 95; Unknown/unsupported storage engine: InnoDB",
    ],
)
def test_familiar_phrase_about_another_thing_has_no_remedy(message):
    assert NO_REMEDY.text in describe_cluster(**build.crashing_pod(f"Error: {message}"))
