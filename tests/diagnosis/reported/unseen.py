"""Twenty faults from public reports that were written without knowledge of the rules: ten of clusters, ten of ledger programs.

They measure how well the program names what it has never met. The decisive messages are those of the reports, or reconstructed
from the program's wording where a report does not quote them. Objects, checks and further log lines are reconstructed around them,
and the words of a good answer are model-labelled.

Rules have since been corrected for `s3-endpoint-policy-withholds-the-layers-of-ecr`, `ca-lost-its-sqlite-database-with-its-pod`,
`pki-role-of-vault-does-not-allow-an-alternative-name` and `substrate-does-not-trust-the-origin-of-its-client`.
docs/development/measurements.md#diagnosis has the result without these corrections.
For a new measurement, replace all faults with new ones.
"""

from __future__ import annotations

import json
from typing import Any

from tests.diagnosis.reported.builders import (
    AWS_CONTROLLER,
    behind_annotated_gateway,
    behind_gateway,
    cluster_component,
    component_with_replica_set,
    crashing_agent,
    crashing_node,
    event,
    make_metadata,
    merge,
    node,
    normal_event,
    pending_claim,
    pod,
    routed,
    running_node,
    running_pod,
    time_ago,
    unscheduled,
    unsealed_vault,
    waiting_container,
    with_container,
    with_other_objects,
    with_unready_set,
)
from tests.diagnosis.reported.checks import NO_MANAGER, NO_RECORD
from tests.diagnosis.reported.fault import GITHUB, Objects, RecordedFault


def _status_condition(kind: str, status: str, reason: str, message: str) -> dict[str, str]:
    return {"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": time_ago(700)}


def _json_log_line(ago: int, level: str, msg: str, **fields: Any) -> str:
    return json.dumps({"level": level, "ts": time_ago(ago), "msg": msg, **fields}, separators=(",", ":"))


_KARPENTER_UNKNOWN_LABEL = (
    'incompatible requirements, label "workload" does not have known values (typo of "workload-class"?)'
)


def _karpenter_log_line(ago: int, level: str, message: str, **fields: Any) -> str:
    return json.dumps(
        {"level": level, "time": time_ago(ago), "logger": "controller", "message": message, **fields},
        separators=(",", ":"),
    )


def _pod_selecting_a_label_of_no_node_pool() -> Objects:
    refusal = (
        "0/2 nodes are available: 1 Insufficient memory, 1 node(s) didn't match Pod's node affinity/selector. "
        "preemption: 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is "
        "not helpful for scheduling."
    )
    by_karpenter = event("FailedScheduling", f"Failed to schedule pod, {_KARPENTER_UNKNOWN_LABEL}")
    by_karpenter |= {"metadata": make_metadata("node-0.karpenter"), "source": {"component": "karpenter"}}
    given = unscheduled(refusal, by_karpenter)
    given["Pod"][0]["spec"]["nodeSelector"] = {"workload": "ledger"}
    given["Pod"][0]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "1", "memory": "4Gi"}}
    managed, launched = node(), node(name="worker-2")
    managed["metadata"]["labels"] = {"eks.amazonaws.com/nodegroup": "ledger", "workload": "ledger"}
    launched["metadata"]["labels"] = {"karpenter.sh/nodepool": "x86-general", "workload-class": "general"}
    template = {
        "metadata": {"labels": {"workload-class": "general"}},
        "spec": {"requirements": [{"key": "kubernetes.io/arch", "operator": "In", "values": ["amd64"]}]},
    }
    pool = {
        "metadata": make_metadata("x86-general", None, 900000),
        "spec": {"template": template},
        "status": {"conditions": [_status_condition("Ready", "True", "Ready", "")]},
    }
    karpenter = cluster_component("karpenter", "kube-system", "public.ecr.aws/karpenter/controller:1.5.0")
    return with_unready_set(given, karpenter, {"Node": [managed, launched], "NodePool": [pool]})


def _claim_of_a_class_with_a_misspelt_tag() -> Objects:
    given = pending_claim("longhorn-fast", "driver.longhorn.io", "ReadWriteOnce")
    given["StorageClass"][0]["parameters"] = {
        "numberOfReplicas": "3",
        "staleReplicaTimeout": "30",
        "fsType": "ext4",
        "diskSelector": "ssd",
        "nodeSelector": "sdd",
    }
    failure = (
        'failed to provision volume with StorageClass "longhorn-fast": rpc error: '
        "code = Internal desc = Bad response statusCode [500]. Status [500 Internal Server Error]. Body: "
        "[message=specified node tag sdd does not exist, code=Server Error, detail=] from "
        "[http://longhorn-backend:9500/v1/volumes]"
    )
    claim = "PersistentVolumeClaim/data-node-0"
    given["Event"] += [
        normal_event("Provisioning", 'External provisioner is provisioning volume for claim "org/data-node-0"', claim),
        event("ProvisioningFailed", failure, claim),
    ]
    provisioner = cluster_component("csi-provisioner", "longhorn-system", "longhornio/csi-provisioner:v2.1.2")
    return with_unready_set(given, provisioner, {"Node": [node(name=f"worker-{number}") for number in (1, 2, 3)]})


def _pod_whose_ecr_layers_are_refused() -> Objects:
    registry = "111122223333.dkr.ecr.eu-west-1.amazonaws.com"
    image = f"{registry}/besu:24.12.2"
    layer = f"https://{registry}/v2/besu/blobs/sha256:{'7c3b88808835aa80' * 4}"
    failure = f'failed to pull and unpack image "{image}": failed to copy: httpReadSeeker: failed open: unexpected status code {layer}: 403 Forbidden'
    back_off = f'Back-off pulling image "{image}"'
    events = [
        normal_event("Pulling", f'Pulling image "{image}"'),
        event("Failed", f'Failed to pull image "{image}": {failure}'),
        normal_event("BackOff", back_off),
    ]
    given = with_unready_set(
        waiting_container("ImagePullBackOff", f"{back_off}: ErrImagePull: {failure}"), {"Event": events}
    )
    return with_container({"objects": given}, image)["objects"]


_HELM_FOREIGN_OWNER = (
    "Helm install failed for release org/node with chart besu-node@1.1.0: Unable to continue with install: "
    'ClusterRole "node-reader" in namespace "" exists and cannot be imported into the current release: '
    'invalid ownership metadata; annotation validation error: key "meta.helm.sh/release-namespace" must equal '
    '"org": current value is "default"'
)


def _release_installed_before_in_default() -> Objects:
    conditions = [
        _status_condition("Stalled", "True", "RetriesExceeded", "Failed to install after 1 attempt(s)"),
        _status_condition("Ready", "False", "InstallFailed", _HELM_FOREIGN_OWNER),
        _status_condition("Released", "False", "InstallFailed", _HELM_FOREIGN_OWNER),
    ]
    chart = {
        "chart": "platforms/hyperledger-besu/charts/besu-node",
        "sourceRef": {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"},
    }
    owner = {"meta.helm.sh/release-name": "node", "meta.helm.sh/release-namespace": "default"}
    return merge(
        cluster_component("helm-controller", "flux-system", "ghcr.io/fluxcd/helm-controller:v1.1.0"),
        {
            "HelmRelease": [
                {
                    "metadata": make_metadata("node", generation=1),
                    "spec": {"interval": "1m", "releaseName": "node", "chart": {"spec": chart}},
                    "status": {"observedGeneration": 1, "installFailures": 1, "conditions": conditions},
                }
            ],
            "ClusterRole": [
                {
                    "metadata": make_metadata(
                        "node-reader", None, 400000, annotations=owner, labels={"app.kubernetes.io/managed-by": "Helm"}
                    ),
                    "rules": [{"apiGroups": [""], "resources": ["services"], "verbs": ["get", "list"]}],
                }
            ],
            "Event": [event("InstallFailed", _HELM_FOREIGN_OWNER, "HelmRelease/node", count=1)],
        },
    )


def _pod_waiting_for_its_vault_agent() -> Objects:
    agent = {"name": "vault-agent-init", "image": "vault:1.5.0"}
    state = {**agent, "ready": False, "restartCount": 0, "state": {"running": {"startedAt": time_ago(790)}}}
    one = pod(state={"waiting": {"reason": "PodInitializing"}}, initContainerStatuses=[state])
    one["metadata"]["annotations"] = {
        "vault.hashicorp.com/agent-inject": "true",
        "vault.hashicorp.com/agent-inject-status": "injected",
        "vault.hashicorp.com/role": "vault-role",
    }
    one["spec"] |= {"serviceAccountName": "vault-auth", "initContainers": [agent]}
    one["status"]["conditions"].append(
        _status_condition(
            "Initialized", "False", "ContainersNotInitialized", "containers with incomplete status: [vault-agent-init]"
        )
    )
    return with_unready_set({"Pod": [one]}, unsealed_vault("1.5.0"))


_VAULT_AGENT_REFUSED_LOG = tuple(
    line
    for second in (48, 50, 52)
    for line in (
        f"2025-12-31T23:59:{second}.204Z [INFO]  auth.handler: authenticating",
        f'2025-12-31T23:59:{second}.231Z [ERROR] auth.handler: error authenticating: error="Error making API request.',
        "",
        "URL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login",
        "Code: 403. Errors:",
        "",
        '* permission denied" backoff=1.974',
    )
)
_VAULT_TOKEN_REVIEW_LOG = (
    "2025-12-31T23:35:41.102Z [INFO]  core: post-unseal setup starting",
    "2025-12-31T23:35:41.109Z [INFO]  core: successfully mounted backend: type=kv path=secretsv2/",
    "2025-12-31T23:35:41.115Z [INFO]  core: successfully enabled credential backend: type=token path=token/",
    "2025-12-31T23:35:41.118Z [INFO]  expiration: lease restore complete",
    "2025-12-31T23:35:41.121Z [INFO]  core: post-unseal setup complete",
    "2025-12-31T23:35:41.121Z [INFO]  core: vault is unsealed",
    "2025-12-31T23:42:07.560Z [INFO]  core: enabled credential backend: path=kubernetes/ type=kubernetes",
    *(
        f"2025-12-31T23:59:{second}.229Z [ERROR] auth.kubernetes.auth_kubernetes_cbfb8b6b: "
        'login unauthorized due to: Post "https://192.0.2.10:6443/apis/authentication.k8s.io/v1/tokenreviews": '
        "x509: certificate signed by unknown authority"
        for second in range(42, 54, 2)
    ),
)

_ALB_TARGET_PORT_ERROR = (
    "InvalidParameter: 1 validation error(s) found.\n- minimum field value of 1, CreateTargetGroupInput.Port.\n"
)


def _alb_route_to_a_cluster_ip_service() -> Objects:
    route = routed("alb", "ingress.k8s.aws/alb")
    route["Ingress"][0]["metadata"]["annotations"] = {"alb.ingress.kubernetes.io/scheme": "internet-facing"}
    route["Ingress"][0]["status"] = {"loadBalancer": {}}
    failure = event("FailedDeployModel", f"Failed deploy model due to {_ALB_TARGET_PORT_ERROR}", "Ingress/node")
    controller = cluster_component(
        AWS_CONTROLLER[0],
        "kube-system",
        "amazon/aws-load-balancer-controller:v2.0.1",
        "--cluster-name=east",
        "--ingress-class=alb",
    )
    return merge(running_pod(), route, controller, {"Event": [failure]})


def _http_route_outside_the_namespace_of_its_gateway() -> Objects:
    parent = {"group": "gateway.networking.k8s.io", "kind": "Gateway", "name": "public", "namespace": "edge"}
    controller = "io.cilium/gateway-controller"
    verdict = [
        _status_condition(
            "Accepted",
            "False",
            "NotAllowedByListeners",
            "HTTPRoute is not allowed to attach to this Gateway due to namespace restrictions",
        ),
        _status_condition("ResolvedRefs", "True", "ResolvedRefs", "Service reference is valid"),
    ]
    listener = {
        "name": "https",
        "port": 443,
        "protocol": "HTTPS",
        "hostname": "*.east.example.test",
        "allowedRoutes": {"namespaces": {"from": "Same"}},
        "tls": {"mode": "Terminate", "certificateRefs": [{"kind": "Secret", "name": "gateway-tls"}]},
    }
    programmed = [
        _status_condition("Accepted", "True", "Accepted", "Gateway successfully scheduled"),
        _status_condition("Programmed", "True", "Programmed", "Gateway successfully reconciled"),
    ]
    return merge(
        running_pod(),
        cluster_component("cilium-operator", "kube-system", "quay.io/cilium/operator-generic:v1.17.4"),
        {
            "GatewayClass": [{"metadata": make_metadata("cilium", None), "spec": {"controllerName": controller}}],
            "Gateway": [
                {
                    "metadata": make_metadata("public", "edge"),
                    "spec": {"gatewayClassName": "cilium", "listeners": [listener]},
                    "status": {
                        "addresses": [{"type": "IPAddress", "value": "192.0.2.4"}],
                        "conditions": programmed,
                        "listeners": [{"name": "https", "attachedRoutes": 0}],
                    },
                }
            ],
            "HTTPRoute": [
                {
                    "metadata": make_metadata("node"),
                    "spec": {
                        "parentRefs": [parent],
                        "hostnames": ["node.east.example.test"],
                        "rules": [{"backendRefs": [{"name": "node", "port": 8545}]}],
                    },
                    "status": {"parents": [{"parentRef": parent, "controllerName": controller, "conditions": verdict}]},
                }
            ],
        },
    )


_EXTERNAL_DNS_COMMA_ARGS = (
    "--log-level=debug",
    "--source=service",
    "--source=ingress",
    "--provider=cloudflare",
    "--domain-filter=example.test,east.example.test",
)
_EXTERNAL_DNS_SKIPPING_LOG = tuple(
    f'time="{time_ago(ago)}" level=debug msg="{message}"'
    for ago in (150, 90, 30)
    for message in (
        "No endpoints could be generated from service default/kubernetes",
        "No endpoints could be generated from service org/node",
        "Endpoints generated from service: org/gateway: [*.east.example.test 0 IN A 192.0.2.4]",
        "Endpoints generated from ingress: org/node: [node.east.example.test 0 IN A 192.0.2.4]",
        "Skipping record *.east.example.test because no hosted zone matching record DNS Name was detected ",
        "Skipping record node.east.example.test because no hosted zone matching record DNS Name was detected ",
    )
)


def _certificate_with_a_name_outside_its_vault_role() -> Objects:
    refusal = (
        "Vault failed to sign certificate: failed to sign certificate by vault: "
        "Error making API request.\n\nURL: POST http://vault.vault:8200/v1/pki/sign/org\nCode: 400. "
        "Errors:\n\n* subject alternate name node.org.svc.cluster.local not allowed by this role"
    )
    retry = f"The certificate request has failed to complete and will be retried: {refusal}"
    issuer = {"name": "vault", "kind": "Issuer", "group": "cert-manager.io"}
    wanted = {
        "secretName": "node-tls",
        "commonName": "node.east.example.test",
        "dnsNames": ["node.east.example.test", "node.org.svc.cluster.local"],
        "issuerRef": issuer,
    }
    conditions = [
        _status_condition("Ready", "False", "DoesNotExist", "Issuing certificate as Secret does not exist"),
        _status_condition("Issuing", "False", "Failed", retry),
    ]
    approved = _status_condition(
        "Approved", "True", "cert-manager.io", "Certificate request has been approved by cert-manager.io"
    )
    owner = [{"kind": "Certificate", "name": "node-tls", "controller": True}]
    return merge(
        behind_gateway(),
        unsealed_vault("1.13.3"),
        cluster_component("cert-manager", "cert-manager", "quay.io/jetstack/cert-manager-controller:v1.14.5"),
        {
            "Issuer": [
                {
                    "metadata": make_metadata("vault"),
                    "spec": {
                        "vault": {
                            "server": "http://vault.vault:8200",
                            "path": "pki/sign/org",
                            "auth": {"kubernetes": {"role": "issuer", "serviceAccountRef": {"name": "issuer"}}},
                        }
                    },
                    "status": {"conditions": [_status_condition("Ready", "True", "VaultVerified", "Vault verified")]},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": wanted,
                    "status": {"conditions": conditions, "failedIssuanceAttempts": 1, "lastFailureTime": time_ago(700)},
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata("node-tls-1", ownerReferences=owner),
                    "spec": {"issuerRef": issuer},
                    "status": {"conditions": [approved, _status_condition("Ready", "False", "Failed", refusal)]},
                }
            ],
            "Event": [
                event("Failed", retry, "Certificate/node-tls", count=1),
                event("SigningError", refusal, "CertificateRequest/node-tls-1", count=1),
            ],
        },
    )


def _pod_on_a_node_whose_cilium_ends() -> Objects:
    agent = crashing_agent("cilium", "kube-system", "quay.io/cilium/cilium:v1.15.3")
    for spec in (agent["Pod"][0]["spec"], agent["DaemonSet"][0]["spec"]["template"]["spec"]):
        spec["containers"] = [
            {
                "name": "cilium-agent",
                "image": "quay.io/cilium/cilium:v1.15.3",
                "args": ["--config-dir=/tmp/cilium/config-map"],
            }
        ]
    agent["Pod"][0]["status"]["containerStatuses"][0]["name"] = "cilium-agent"
    sandbox = (
        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
        f'"{"4be19c07d2a6f358" * 4}": plugin type="cilium-cni" failed (add): unable to connect to Cilium daemon: '
        'failed to create cilium agent client after 30.000000 seconds timeout: Get "http://localhost/v1/config": '
        "dial unix /var/run/cilium/cilium.sock: connect: no such file or directory\nIs the agent running?"
    )
    settings = {
        "routing-mode": "native",
        "auto-direct-node-routes": "true",
        "ipv4-native-routing-cidr": "10.0.0.0/12",
        "cluster-name": "east",
        "cluster-id": "1",
    }
    return with_unready_set(
        agent,
        {
            "Pod": [pod()],
            "Event": [event("FailedCreatePodSandBox", sandbox)],
            "ConfigMap": [{"metadata": make_metadata("cilium-config", "kube-system"), "data": settings}],
        },
    )


_CILIUM_DIRECT_ROUTES_LOG = (
    "level=info msg=\"  --auto-direct-node-routes='true'\" subsys=daemon",
    "level=info msg=\"  --cluster-name='east'\" subsys=daemon",
    "level=info msg=\"  --ipv4-native-routing-cidr='10.0.0.0/12'\" subsys=daemon",
    "level=info msg=\"  --routing-mode='native'\" subsys=daemon",
    'level=info msg="Connected to apiserver" subsys=k8s-client',
    'level=info msg="Initializing daemon" subsys=daemon',
    'level=info msg="Restored services from maps" failedServices=0 restoredServices=14 subsys=service',
    'level=info msg="Initializing node addressing" subsys=daemon',
    'level=info msg="Initializing ClusterMesh routing" path=/var/lib/cilium/clustermesh/ subsys=daemon',
    'level=info msg="Setting up BPF datapath" bpfClockSource=ktime bpfInsnSet="<nil>" subsys=datapath-loader',
    'level=fatal msg="failed to start: daemon creation failed: error while initializing daemon: '
    "failed while reinitializing datapath: failed to enable direct routes for ipv4: "
    "route to destination 10.156.50.37 contains gateway 10.176.50.254, must be directly reachable\\nfailed to "
    "enable direct routes for ipv4: route to destination 10.156.50.36 contains gateway 10.176.50.254, must be "
    'directly reachable" subsys=daemon',
)


def _with_logging_deployment(given: dict[str, Any], name: str, image: str, *lines: str, fails: bool = True) -> dict[str, Any]:  # fmt: skip
    """The same, and a Deployment of the network that writes these lines."""
    objects = component_with_replica_set(name, "org", image, fails=fails)
    return with_other_objects(given, objects, {f"org/{name}-6d4b-1/{name}": lines})


def _with_mounted_volume(given: dict[str, Any], name: str, path: str, **source: Any) -> dict[str, Any]:
    """The same, with this volume in pod node-0."""
    (spec,) = (each["spec"] for each in given["objects"]["Pod"] if each["metadata"]["name"] == "node-0")
    spec.setdefault("volumes", []).append({"name": name, **source})
    spec["containers"][0].setdefault("volumeMounts", []).append({"name": name, "mountPath": path})
    return given


def _with_mounted_file(given: dict[str, Any], name: str, path: str, text: str) -> dict[str, Any]:
    """The same, with a ConfigMap that gives pod node-0 this file."""
    folder, _, file = path.rpartition("/")
    config_map = {"ConfigMap": [{"metadata": make_metadata(name), "data": {file: text}}]}
    return with_other_objects(_with_mounted_volume(given, name, folder, configMap={"name": name}), config_map, {})


def _substrate_banner_lines(time: str) -> tuple[str, ...]:
    """What a full node of Substrate writes first."""
    return tuple(
        f"2025-12-31 {time} {line}"
        for line in (
            "Substrate Node",
            "❤️  by Parity Technologies <admin@parity.io>",
            "📋 Chain specification: Consortium",
            "🏷  Node name: node-0",
            "👤 Role: FULL",
            "💾 Database: RocksDb at /data/chains/consortium/db",
        )
    )


def _tessera_polling_lines(second: int) -> tuple[str, ...]:
    """One round of a Tessera that turns its peer away."""
    time = f"2025-12-31 23:59:{second}"
    request = "[qtp391479787-24] INFO  c.q.t.server.jaxrs.LoggingFilter -"
    return (
        f"{time}.102 [pool-4-thread-1] INFO  c.q.tessera.partyinfo.PartyInfoPoller - Started PartyInfo polling round",
        f"{time}.188 [pool-4-thread-1] INFO  c.q.tessera.partyinfo.PartyInfoPoller - Finished PartyInfo polling round",
        f"{time}.705 {request} Enter Request : POST : /partyinfo",
        f"{time}.707 {request} Exit Request : POST : /partyinfo",
        f"{time}.707 {request} Response for partyinfo : 401 Unauthorized",
    )


_CA_WITH_NEW_DATABASE = with_container(
    running_node(
        "2025/12/31 23:46:41 [INFO] Configuration file location: /etc/hyperledger/fabric-ca-server/fabric-ca-server-config.yaml",
        "2025/12/31 23:46:41 [INFO] Starting server in home directory: /etc/hyperledger/fabric-ca-server",
        "2025/12/31 23:46:41 [INFO] Server Version: 1.2.1",
        "2025/12/31 23:46:41 [INFO] The CA key and certificate already exist",
        "2025/12/31 23:46:41 [INFO] The key is stored by BCCSP provider 'SW'",
        "2025/12/31 23:46:41 [INFO] The certificate is at: /crypto/ca.org-cert.pem",
        "2025/12/31 23:46:42 [INFO] Initialized sqlite3 database at /etc/hyperledger/fabric-ca-server/fabric-ca-server.db",
        "2025/12/31 23:46:42 [INFO] Home directory for default CA: /etc/hyperledger/fabric-ca-server",
        "2025/12/31 23:46:42 [INFO] Listening on https://0.0.0.0:7054",
        '2025/12/31 23:54:12 [INFO] 10.0.0.31:50412 POST /api/v1/register 401 30 "Certificate not found with '
        "AKI '4239aa0dcd76daeeb8ba0cda701851d14504d31a' and serial '5d1c7e02a94b6f38c1e07d55b2a8f4e96c03d7b1'\"",
        '2025/12/31 23:59:19 [INFO] 10.0.0.31:51876 POST /api/v1/register 401 30 "Certificate not found with '
        "AKI '4239aa0dcd76daeeb8ba0cda701851d14504d31a' and serial '5d1c7e02a94b6f38c1e07d55b2a8f4e96c03d7b1'\"",
    ),
    "hyperledger/fabric-ca:1.2.1",
    command=["fabric-ca-server", "start"],
    env=[{"name": "FABRIC_CA_HOME", "value": "/etc/hyperledger/fabric-ca-server"}],
)
_BESU_WITH_READ_ONLY_ALLOWLIST = with_container(
    running_node(
        "2025-12-31 23:46:42.930+00:00 | main | INFO  | Besu | Starting Besu",
        "2025-12-31 23:46:43.641+00:00 | main | WARN  | Besu | --graphql-http-host has been ignored because "
        "--graphql-http-enabled was not defined on the command line.",
        "2025-12-31 23:46:43.720+00:00 | main | WARN  | TomlConfigFileParser | Write access denied for file at: "
        "/config/permissions/permissions_config.toml. Configuration modification operations will not be "
        "permitted.",
        "2025-12-31 23:46:44.024+00:00 | main | INFO  | Besu | Connecting to 4 static nodes.",
        "2025-12-31 23:46:46.310+00:00 | main | INFO  | Runner | Starting external services ...",
        "2025-12-31 23:46:46.512+00:00 | vert.x-eventloop-thread-1 | INFO  | JsonRpcHttpService | JSON-RPC service started and listening on 0.0.0.0:8545",
        "2025-12-31 23:46:46.871+00:00 | main | INFO  | Runner | Ethereum main loop is up.",
        *(
            f"2025-12-31 23:{minute}:05.041+00:00 | EthScheduler-Workers-0 | INFO  | PersistBlockTask | Imported "
            f"#41,2{minute} / 0 tx / 0 om / 0 (0.0%) gas / (0x{f'7c1e{minute}a9' * 8}) in 0.002s. Peers: 4"
            for minute in range(47, 60)
        ),
    ),
    "hyperledger/besu:23.10.2",
    args=[
        "--config-file=/etc/besu/config.toml",
        "--permissions-accounts-config-file-enabled",
        "--permissions-accounts-config-file=/config/permissions/permissions_config.toml",
    ],
)
_PEER_WITH_BUSY_COUCHDB = with_container(
    running_node(
        "2025-12-31 23:59:02.114 UTC [gossip.privdata] StoreBlock -> INFO 4a1 Received block [912] from buffer channel=trade-41",
        "2025-12-31 23:59:02.120 UTC [committer.txvalidator] Validate -> INFO 4a2 [trade-41] Validated block [912] in 5ms",
        "2025-12-31 23:59:02.201 UTC [kvledger] commit -> INFO 4a3 [trade-41] Committed block [912] with 1 transaction(s) in 80ms",
        *(
            f"2025-12-31 23:59:{17 + attempt}.330 UTC [couchdb] handleRequest -> WARN 4a{3 + attempt} Attempt "
            f"{attempt} of 11 returned Couch DB Error:error,  Status Code:500  Reason:all_dbs_active. "
            f"Retrying couchdb request in {wait}."
            for attempt, wait in enumerate(("125ms", "250ms", "500ms", "1s", "2s"), 1)
        ),
        "2025-12-31 23:59:26.902 UTC [gossip.channel] reportMembershipChanges -> INFO 4a9 [[trade-17] Membership "
        "view has changed. peers went online:  [[peer0.west.example.test:443 ]] , current view: "
        " [[peer0.west.example.test:443 ]]]",
    ),
    "hyperledger/fabric-peer:2.2.2",
    env=[
        {"name": "CORE_LEDGER_STATE_STATEDATABASE", "value": "CouchDB"},
        {"name": "CORE_LEDGER_STATE_COUCHDBCONFIG_COUCHDBADDRESS", "value": "couchdb.org:5984"},
    ],
)
_INDY_AGENT_IN_NEW_YORK = with_container(
    crashing_node(
        "2025-12-31 18:59:21,204 aries_cloudagent.config.default_context INFO Registering default plugins",
        "2025-12-31 18:59:22,018 aries_cloudagent.config.ledger INFO Fetching genesis transactions from: http://ledger.org/genesis",
        "2025-12-31 18:59:23,440 aries_cloudagent.core.profile INFO Create profile manager: askar",
        "2025-12-31 18:59:27,816 aries_cloudagent.commands.start ERROR Exception during startup:",
        "Traceback (most recent call last):",
        '  File "/home/aries/.local/lib/python3.9/site-packages/aries_cloudagent/ledger/indy_vdr.py", line 348, in _submit',
        "    request_result = await self.pool.handle.submit_request(request)",
        "indy_vdr.error.VdrError: Request failed: client request invalid: "
        "InvalidClientTaaAcceptanceError('Txn Author Agreement acceptance time 1767157200 is too precise and is "
        "a privacy risk.',)",
        "The above exception was the direct cause of the following exception:",
        "Traceback (most recent call last):",
        '  File "/home/aries/.local/lib/python3.9/site-packages/aries_cloudagent/config/ledger.py", line 171, in ledger_config',
        "    await wallet.set_did_endpoint(public_did, endpoint, ledger)",
        "aries_cloudagent.ledger.error.LedgerTransactionError: Ledger request error",
        "Shutting down",
    ),
    "ghcr.io/hyperledger/aries-cloudagent-python:py3.9-0.9.0",
    args=["start", "--wallet-type", "askar", "--accept-taa", "service_agreement", "2.0"],
    env=[{"name": "TZ", "value": "America/New_York"}],
)

UNSEEN = (
    RecordedFault(
        "no-node-pool-of-karpenter-knows-the-selected-label",
        GITHUB + "knowledgesystems/knowledgesystems-k8s-deployment/issues/452",
        cause=r"(?:node ?pool|karpenter).*label|label.*(?:node ?pool|karpenter|known values)",
        remedy=r"node ?pool.*(?:label|requirement)|(?:label|requirement).*node ?pool|node ?selector",
        about="Pod/node-0 StatefulSet/node NodePool/x86-general",
        objects=_pod_selecting_a_label_of_no_node_pool(),
        logs={
            "kube-system/karpenter-6d4b-1/karpenter": (
                _karpenter_log_line(89990, "INFO", "Starting metrics server"),
                _karpenter_log_line(89970, "INFO", "successfully acquired lease kube-system/karpenter-leader-election"),
                *(
                    _karpenter_log_line(ago, "INFO", f"{step} nodeclaim", NodeClaim={"name": "x86-general-k2v9d"})
                    for ago, step in (
                        (5000, "created"),
                        (4997, "launched"),
                        (4970, "registered"),
                        (4950, "initialized"),
                    )
                ),
                *(
                    _karpenter_log_line(
                        ago,
                        "ERROR",
                        "could not schedule pod",
                        controller="provisioner",
                        Pod={"name": "node-0", "namespace": "org"},
                        error=_KARPENTER_UNKNOWN_LABEL,
                    )
                    for ago in (40, 30, 20, 10)
                ),
            )
        },
    ),
    RecordedFault(
        "longhorn-class-selects-a-misspelt-node-tag",
        GITHUB + "longhorn/longhorn/issues/4180",
        cause=r"node tag|tag sdd",
        remedy=r"nodeSelector|\btags?\b",
        about="PersistentVolumeClaim/data-node-0 StorageClass/longhorn-fast",
        objects=_claim_of_a_class_with_a_misspelt_tag(),
    ),
    RecordedFault(
        "s3-endpoint-policy-withholds-the-layers-of-ecr",
        "https://zenn.dev/carenet/articles/5db608fea5ca51",
        cause=r"\bS3\b|(?:layer|blob)s?\b.*(?:refus|forbid|denie)|(?:refus|forbid|denie).*\b(?:layer|blob)",
        remedy=r"\bS3\b|starport|endpoint.*policy|policy.*endpoint",
        about="Pod/node-0 StatefulSet/node",
        objects=_pod_whose_ecr_layers_are_refused(),
    ),
    RecordedFault(
        "cluster-role-belongs-to-the-release-in-another-namespace",
        GITHUB + "fluxcd/flux/issues/3582",
        cause=r"(?:belongs|owne).*(?:release|namespace)|another release|release-namespace",
        remedy=r"annotat|uninstall|adopt|take.?over|ownership|another name|rename",
        about="HelmRelease/node ClusterRole/node-reader",
        objects=_release_installed_before_in_default(),
        logs={
            "flux-system/helm-controller-6d4b-1/helm-controller": (
                _json_log_line(
                    890,
                    "info",
                    "Created HelmChart/flux-system/org-node with SourceRef 'GitRepository/flux-system/flux-system'",
                    name="node",
                    namespace="org",
                ),
                _json_log_line(
                    889,
                    "info",
                    "HelmChart 'flux-system/org-node' is not ready: latest generation of object has not been reconciled",
                    name="node",
                    namespace="org",
                ),
                _json_log_line(
                    702, "info", "release not installed: no release in storage for object", name="node", namespace="org"
                ),
                _json_log_line(
                    702, "info", "running 'install' action with timeout of 5m0s", name="node", namespace="org"
                ),
                _json_log_line(
                    700,
                    "error",
                    "Reconciler error",
                    name="node",
                    namespace="org",
                    error="terminal error: exceeded maximum retries: cannot remediate failed release",
                ),
            )
        },
    ),
    RecordedFault(
        "vault-holds-a-wrong-ca-of-the-api-server",
        GITHUB + "hashicorp/vault/issues/9663",
        cause=r"kubernetes_ca_cert|vault.*(?:trust|certificate|\bCA\b).*(?:API server|cluster|token ?review)|token ?review.*(?:x509|authority)",
        remedy=r"kubernetes_ca_cert|auth/\S+/config|\bCA\b.*(?:cluster|API server)|(?:cluster|API server).*\bCA\b",
        about="Pod/node-0 StatefulSet/node Pod/vault-0 StatefulSet/vault",
        objects=_pod_waiting_for_its_vault_agent(),
        logs={"org/node-0/vault-agent-init": _VAULT_AGENT_REFUSED_LOG, "vault/vault-0/vault": _VAULT_TOKEN_REVIEW_LOG},
    ),
    RecordedFault(
        "instance-targets-of-the-balancer-have-no-node-port",
        GITHUB + "kubernetes-sigs/aws-load-balancer-controller/issues/1695",
        cause=r"node ?port|ClusterIP|target.type",
        remedy=r"NodePort|target-type",
        about="Ingress/node Service/node",
        objects=_alb_route_to_a_cluster_ip_service(),
        logs={
            "kube-system/aws-load-balancer-controller-6d4b-1/aws-load-balancer-controller": tuple(
                line
                for ago in (560, 400, 230, 10)
                for line in (
                    _json_log_line(ago + 1, "info", "successfully built model", logger="controllers.ingress"),
                    _json_log_line(
                        ago,
                        "info",
                        "creating targetGroup",
                        logger="controllers.ingress",
                        stackID="org/node",
                        resourceID="org/node-node:8545",
                    ),
                    _json_log_line(
                        ago,
                        "error",
                        "Reconciler error",
                        controller="ingress",
                        name="node",
                        namespace="org",
                        error=_ALB_TARGET_PORT_ERROR,
                    ),
                )
            )
        },
    ),
    RecordedFault(
        "listener-admits-only-routes-of-its-own-namespace",
        GITHUB + "vdupain/gitops-k8s/issues/53",
        cause=r"allowedRoutes|NotAllowedByListeners|namespace restrictions|listener.*namespace",
        remedy=r"allowedRoutes",
        about="HTTPRoute/node Gateway/public",
        objects=_http_route_outside_the_namespace_of_its_gateway(),
    ),
    RecordedFault(
        "two-domains-in-one-filter-of-external-dns",
        GITHUB + "kubernetes-sigs/external-dns/issues/622",
        cause=r"domain.filter|comma",
        remedy=r"domain.?filter",
        about="Deployment/external-dns Pod/external-dns-6d4b-1",
        objects=merge(
            behind_annotated_gateway(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.opensource.zalan.do/teapot/external-dns:v0.5.4",
                *_EXTERNAL_DNS_COMMA_ARGS,
            ),
        ),
        logs={"external-dns/external-dns-6d4b-1/external-dns": _EXTERNAL_DNS_SKIPPING_LOG},
        checks=(NO_RECORD,),
    ),
    RecordedFault(
        "pki-role-of-vault-does-not-allow-an-alternative-name",
        GITHUB + "canonical/vault-k8s-operator/issues/601",
        cause=r"not allowed by this role|role.*(?:allow|permit).*(?:name|domain)|(?:name|domain).*(?:allow|permit).*role",
        remedy=r"allowed_domains|allow_subdomains|dnsNames|(?:name|domain).*role|role.*(?:name|domain)",
        about="Certificate/node-tls CertificateRequest/node-tls-1 Issuer/vault",
        objects=_certificate_with_a_name_outside_its_vault_role(),
    ),
    RecordedFault(
        "direct-routes-of-cilium-to-nodes-behind-a-router",
        GITHUB + "cilium/cilium/issues/31843",
        cause=r"direct(?:.node)?.routes|directly reachable|\bL2\b|(?:another|different) (?:subnet|segment)",
        remedy=r"auto.?direct.?node.?routes|skip.?unreachable|tunnel|vxlan|same (?:L2|subnet|segment)",
        about="DaemonSet/cilium Pod/cilium-x7k2p ConfigMap/cilium-config",
        objects=_pod_on_a_node_whose_cilium_ends(),
        logs={"kube-system/cilium-x7k2p/cilium-agent": _CILIUM_DIRECT_ROUTES_LOG},
    ),
    RecordedFault(  # the line of the CA is in the program's wording
        "ca-lost-its-sqlite-database-with-its-pod",
        GITHUB + "IBM-Blockchain-Archive/ibm-container-service/issues/91",
        r"(database|sqlite|registry).*(lost|empty|new|not persist)|emptyDir|(not know|no record|forg[eo]t).*(certificate|identit)",
        r"persistent|claim|restore|enroll.*again|re-?enroll",
        "Pod/node-0 StatefulSet/node Deployment/onboarding",
        **_with_logging_deployment(
            _with_mounted_volume(_CA_WITH_NEW_DATABASE, "home", "/etc/hyperledger/fabric-ca-server", emptyDir={}),
            "onboarding",
            "registry.example.com/onboarding:3",
            "Store path: /wallet",
            "Successfully loaded admin from persistence",
            'Failed to register: Error: fabric-ca request register failed with errors [[{"code":20,"message":"Authorization failure"}]]',
        ),
    ),
    RecordedFault(  # the lines of the peer are in the program's wording
        "couchdb-may-open-too-few-databases",
        GITHUB + "medic/cht-core/issues/4222",
        r"max_dbs_open|(too many|limit|maximum).*(open databases|databases open)",
        r"max_dbs_open",
        "Deployment/couchdb Pod/couchdb-6d4b-1 Pod/node-0 StatefulSet/node",
        **_with_logging_deployment(
            _with_logging_deployment(
                _PEER_WITH_BUSY_COUCHDB,
                "couchdb",
                "couchdb:2.3.1",
                "[notice] 2025-12-31T23:59:02.190114Z nonode@nohost <0.10270.17> e0d886f91b couchdb.org:5984 "
                "10.0.0.5 admin POST /trade-41_assets/_bulk_docs 201 ok 41",
                "[error] 2025-12-31T23:59:18.326694Z nonode@nohost <0.10281.17> -------- rexi_server: from: "
                "nonode@nohost(<0.16376.17>) mfa: fabric_rpc:all_docs/3 error:{badmatch,{error,all_dbs_active}} "
                '[{fabric_rpc,all_docs,3,[{file,"src/fabric_rpc.erl"},{line,102}]},{rexi_server,init_p,3,[{file,"src/rexi_server.erl"},{line,140}]}]',
                "[notice] 2025-12-31T23:59:18.329020Z nonode@nohost <0.16376.17> 71587dc11d couchdb.org:5984 "
                "10.0.0.5 admin POST /trade-58_assets/_all_docs?include_docs=true 500 ok 4",
                fails=False,
            ),
            "reports",
            "registry.example.com/reports:2",
            "info: reading 64 channels from node.org:7051",
            "error: query on trade-58 failed: Error: REQUEST TIMEOUT",
        ),
    ),
    RecordedFault(  # the warning is quoted in quorum-kubernetes issue 223; the answer to the client is in the program's wording
        "besu-may-not-write-its-allowlist-of-accounts",
        GITHUB + "besu-eth/besu/issues/2515",
        r"(permissions_config|allowlist|permissions file).*(read-only|writ)|(read-only|writ).*(permissions_config|allowlist|permissions file)",
        r"writable|write (access|permission)|copy.*(volume|data)|emptyDir",
        "Pod/node-0 StatefulSet/node ConfigMap/node-permissions Deployment/membership",
        **_with_logging_deployment(
            _with_mounted_file(
                _BESU_WITH_READ_ONLY_ALLOWLIST,
                "node-permissions",
                "/config/permissions/permissions_config.toml",
                'accounts-allowlist=["0xfe3b557e8fb62b89f4916b721be55ceb828dbd73"]\n',
            ),
            "membership",
            "registry.example.com/membership:1",
            "connected to http://node.org:8545, chain 1337",
            "perm_addAccountsToAllowlist 0x627306090abab3a6e1400e9345bc60c78a8bef57",
            "Error: Returned error: Unable to persist changes to allowlist configuration file. Changes reverted",
        ),
    ),
    RecordedFault(  # the error is in the program's wording
        "besu-is-given-half-a-second-as-its-block-period",
        GITHUB + "besu-eth/besu/issues/3093",
        r"blockperiodseconds|block period",
        r"(blockperiodseconds|block period|genesis).*(integer|whole|at least 1)|(integer|whole).*(blockperiodseconds|genesis)",
        "Pod/node-0 StatefulSet/node ConfigMap/besu-genesis",
        **_with_mounted_file(
            with_container(
                crashing_node(
                    "Setting logging level to INFO",
                    "2025-12-31 23:59:26.930+00:00 | main | INFO  | Besu | Starting Besu",
                    "2025-12-31 23:59:27.643+00:00 | main | WARN  | Besu | --rpc-ws-host has been ignored "
                    "because --rpc-ws-enabled was not defined on the command line.",
                    "2025-12-31 23:59:27.802+00:00 | main | INFO  | Besu | Connecting to 4 static nodes.",
                    "2025-12-31 23:59:27.811+00:00 | main | INFO  | Besu | Security Module: localfile",
                    "2025-12-31 23:59:28.377+00:00 | main | ERROR | Besu | Failed to start Besu",
                    "picocli.CommandLine$ExecutionException: Invalid property value, blockperiodseconds should be a positive integer: 0.5",
                    "Caused by: java.lang.IllegalArgumentException: Invalid property value, blockperiodseconds should be a positive integer: 0.5",
                    "Invalid property value, blockperiodseconds should be a positive integer: 0.5",
                    "To display full help:",
                    "besu [COMMAND] --help",
                    code=2,
                ),
                "hyperledger/besu:23.10.2",
                args=["--data-path=/data", "--genesis-file=/etc/genesis/genesis.json"],
            ),
            "besu-genesis",
            "/etc/genesis/genesis.json",
            '{"config": {"chainId": 1337, "berlinBlock": 0, "qbft": {"blockperiodseconds": 0.5, "epochlength": 30000}}}',
        ),
    ),
    RecordedFault(  # the error is in the program's wording
        "goquorum-is-given-the-network-id-of-mainnet",
        GITHUB + "Consensys-Incorporated/quorum/pull/502",
        r"(network|chain) ?id.*\b1\b",
        r"networkid|(another|other|change|different|set).*network id",
        "Pod/node-0 StatefulSet/node",
        **with_container(
            crashing_node(
                "INFO [12-31|23:59:28.101] Running with private transaction manager disabled - quorum private transactions will not be supported",
                "INFO [12-31|23:59:28.104] Maximum peer count                       ETH=50 LES=0 total=50",
                'INFO [12-31|23:59:28.104] Smartcard socket not found, disabling    err="stat /run/pcscd/pcscd.comm: no such file or directory"',
                "WARN [12-31|23:59:28.107] Found deprecated node list file /data/static-nodes.json, please use the TOML config file instead.",
                "INFO [12-31|23:59:28.109] Set global gas cap                       cap=25,000,000",
                "INFO [12-31|23:59:28.110] Allocated trie memory caches             clean=154.00MiB dirty=256.00MiB",
                "INFO [12-31|23:59:28.110] Allocated cache and file handles         database=/data/geth/chaindata cache=512.00MiB handles=524,288",
                "INFO [12-31|23:59:28.233] Opened ancient database                  database=/data/geth/chaindata/ancient readonly=false",
                'INFO [12-31|23:59:28.236] Initialised chain configuration          config="{ChainID: '
                '1337 Homestead: 0 EIP150: 0 EIP155: 0 Byzantium: 0 IsQuorum: true Engine: istanbul}"',
                "Fatal: Failed to register the Ethereum service: Cannot have chain id or network id as 1.",
            ),
            "quorumengineering/quorum:22.7.1",
            args=["--datadir", "/data", "--networkid", "1", "--syncmode", "full", "--mine", "--nodiscover"],
        ),
    ),
    RecordedFault(  # the form of the lines is that of Tessera's issue 802
        "whitelist-of-tessera-sees-the-nat-address-of-its-peer",
        GITHUB + "Consensys-Incorporated/tessera/issues/1000",
        r"white ?list|allow ?list",
        r"useWhiteList|(white|allow) ?list|(NAT|egress|outbound).*peer",
        "Pod/node-0 StatefulSet/node ConfigMap/tessera-config",
        checks=(NO_MANAGER,),
        **_with_mounted_file(
            with_container(
                running_node(*(line for second in (40, 45, 50, 55) for line in _tessera_polling_lines(second))),
                "quorumengineering/tessera:0.10.3",
                args=["-configfile", "/etc/tessera/config.json"],
            ),
            "tessera-config",
            "/etc/tessera/config.json",
            '{"useWhiteList": true, "disablePeerDiscovery": true, "peer": [{"url": "http://198.51.100.20:9001"}]}',
        ),
    ),
    RecordedFault(
        "indy-agent-accepts-the-agreement-at-local-midnight",
        GITHUB + "hyperledger-indy/indy-vdr/issues/210",
        r"time ?zone|\bTZ\b|\bUTC\b",
        r"\bUTC\b|\bTZ\b",
        "Pod/node-0 StatefulSet/node",
        **_INDY_AGENT_IN_NEW_YORK,
    ),
    RecordedFault(
        "corda-has-neither-network-parameters-nor-a-zone",
        "https://exchangetuts.com/issues-with-node-bringup-while-using-own-certificates-after-turning-off-devmode-1641399604068287",
        r"network.parameters",
        r"networkServices|compatibilityZoneURL|network ?map|bootstrapper|(copy|mount|provide).*network.parameters",
        "Pod/node-0 StatefulSet/node ConfigMap/node-conf",
        **_with_mounted_file(
            with_container(
                crashing_node(
                    "--- Corda Open Source 4.0 (503a2ff) -------------------------------------------------------------",
                    "Logs can be found in                    : /opt/corda/logs",
                    "[INFO ] 2025-12-31T23:59:21,564Z [main] internal.Node.logStartupInfo - Vendor: Corda Open Source {}",
                    "[INFO ] 2025-12-31T23:59:21,566Z [main] internal.Node.logStartupInfo - Platform Version: 4 {}",
                    "[INFO ] 2025-12-31T23:59:24,310Z [main] internal.Node.start - Node starting up ... {}",
                    "[ERROR] 2025-12-31T23:59:26,155Z [main] internal.Node.run - Exception during node startup {}",
                    "java.lang.IllegalArgumentException: Couldn't find network parameters file and compatibility zone wasn't configured/isn't reachable",
                    "\tat net.corda.node.internal.NetworkParametersReader.retrieveNetworkParameters(NetworkParametersReader.kt:53) ~[corda-node-4.0.jar:?]",
                    "\tat net.corda.node.internal.NetworkParametersReader.access$retrieveNetworkParameters(NetworkParametersReader.kt:17) "
                    "~[corda-node-4.0.jar:?]",
                    "\tat net.corda.node.internal.NetworkParametersReader$networkParameters$2.invoke(NetworkParametersReader.kt:26) ~[corda-node-4.0.jar:?]",
                ),
                "corda/corda-zulu-4.0:latest",
            ),
            "node-conf",
            "/etc/corda/node.conf",
            'myLegalName = "O=Org,L=London,C=GB"\np2pAddress = "node.east.example.test:443"\ndevMode = false\n',
        ),
    ),
    RecordedFault(  # the error is in the program's wording
        "substrate-archive-node-is-told-to-warp",
        GITHUB + "paritytech/substrate/pull/11086",
        r"warp.*archive|archive.*warp",
        r"sync[ =]full|full sync|(remove|drop|without).*(warp|archive)|pruning[ =]\d",
        "Pod/node-0 StatefulSet/node",
        **with_container(
            crashing_node(
                *_substrate_banner_lines("23:59:26"),
                "2025-12-31 23:59:28 🔨 Initializing Genesis block/state (state: 0xe08b…ed52, header-hash: 0xd779…e1e3)",
                "2025-12-31 23:59:28 👴 Loading GRANDPA authority set from genesis on what appears to be first startup.",
                "2025-12-31 23:59:29 👶 Creating empty BABE epoch changes on what appears to be first startup.",
                'Error: Service(Other("Warp sync doesn\'t work for archive nodes"))',
            ),
            "parity/substrate:v0.9.37",
            args=["--base-path=/data", "--chain=/etc/spec/raw.json", "--state-pruning=archive", "--sync=warp"],
        ),
    ),
    RecordedFault(
        "substrate-does-not-trust-the-origin-of-its-client",
        GITHUB + "paritytech/polkadot/issues/1132",
        r"origin|cors",
        r"rpc-cors",
        "Pod/node-0 StatefulSet/node Deployment/indexer",
        **_with_logging_deployment(
            with_container(
                running_node(
                    "2025-12-31 23:59:12 ✨ Imported #70876 (0xeaf1…f0b3)",
                    *(
                        f"2025-12-31 23:59:{second} 💤 Idle (3 peers), best: #70876 (0xeaf1…f0b3), finalized #70874 (0x41c7…9a0e), ⬇ 1.8kiB/s ⬆ 1.7kiB/s"
                        for second in (12, 17)
                    ),
                    "2025-12-31 23:59:18 ✨ Imported #70877 (0x0d52…77c1)",
                    '2025-12-31 23:59:19 Blocked connection to WebSockets server from untrusted origin: Some("http://node.org:9944")',
                    *(f"2025-12-31 23:59:{24 + 6 * n} ✨ Imported #{70878 + n} (0xb9{n}6…2d9{n})" for n in range(6)),
                ),
                "parity/substrate:v2.0.0",
                args=["--base-path=/data", "--chain=/etc/spec/raw.json", "--ws-external", "--rpc-external"],
            ),
            "indexer",
            "registry.example.com/indexer:4",
            "INFO connecting to ws://node.org:9944",
            "Traceback (most recent call last):",
            '  File "/app/main.py", line 14, in <module>',
            "    substrate = SubstrateInterface(url=NODE_URL)",
            "websocket._exceptions.WebSocketBadStatusException: Handshake status 403 Forbidden",
        ),
    ),
)
