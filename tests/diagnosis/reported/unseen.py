"""Twenty faults from public reports that were written without knowledge of the rules: ten of clusters, ten of ledger programs.

They measure how well the program names what it has never met. The decisive messages are those of the reported programs, some from
a report about another program that uses the same service. Objects, checks and further log lines are reconstructed around them, and
the words of a good answer are model-labelled.

Rules have since been corrected for `vault-may-not-read-the-labels-of-the-namespace`, `vault-may-not-label-its-pod-as-active` and
`certificate-of-the-peer-is-for-servers-only`. docs/diagnosis.md has the result without these corrections. For a new measurement,
replace all faults with new ones.
"""

from __future__ import annotations

from typing import Any

from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState, Snapshot
from tests.diagnosis.reported.builders import (
    NOW,
    PENDING_GATEWAY,
    at,
    behind_gateway,
    crashing_agent,
    crashing_node,
    event,
    failing_job,
    failing_script,
    merge,
    meta,
    normal_event,
    pod,
    program,
    program_with_replica_set,
    ready_agent,
    running,
    service_with_endpoint,
    unsealed_vault,
    with_claim,
    with_container,
    with_other_objects,
    with_unready_set,
)
from tests.diagnosis.reported.checks import NO_RECORD, NO_ROUTE, halted
from tests.diagnosis.reported.fault import GITHUB, LOSES_IDENTITY_OR_DATA, Objects, Recorded, Reported

_NODE = "Pod/node-0 StatefulSet/node"
_HOST = "node.east.example.test"
_SANDBOX_FAILED = 'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "636b0ef8b675097232a34bb10122e42332efdd5c1e7a90b4d2f6c8e3a1b7d905": '
_INVALID_LABEL = """Pod "node-mglnh" is invalid: metadata.labels: Invalid value: "system:serviceaccount:kube-system:job-controller": a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"""
_INVALID_KEY = """a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"""
_RBD_IMAGE = "485e622d-9ba6-4d80-a4f8-84e5449d3df9"
_RBD_HANDLE = f"0001-0004-ceph-0000000000000002-{_RBD_IMAGE}"
_RBD_COMMAND = f"an error (exit status 2) occurred while running rbd args: [--id csi-rbd-node -m 10.108.31.246:3300,10.97.115.58:3300,10.109.2.211:3300 --keyfile=***stripped*** map replicapool/csi-vol-{_RBD_IMAGE} --device-type krbd --options noudev]"
_NO_MONITOR = "rbd: failed to get mon address (possible ms_mode mismatch)"
_NOT_MAPPED = "rbd: map failed: (2) No such file or directory"
_RBD_ERROR = (
    f"rpc error: code = Internal desc = rbd: map failed with error {_RBD_COMMAND}, rbd error output: {_NO_MONITOR}"
)
_SECURITY_GROUP = "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/MC_ledger_east_westeurope/providers/Microsoft.Network/networkSecurityGroups/aks-agentpool-31718420-nsg"
_LOCKED = f"""network.SecurityGroupsClient#CreateOrUpdate: Failure responding to request: StatusCode=409 -- Original Error: autorest/azure: Service returned an error. Status=409 Code="ScopeLocked" Message="The scope '{_SECURITY_GROUP}' cannot perform write operation because following scope(s) are locked: '{_SECURITY_GROUP}'. Please remove the lock and try again.\""""
_NO_PREFIX = r"InsufficientCidrBlocks: The specified subnet does not have enough free cidr blocks to satisfy the request.\n\tstatus code: 400, request id: fd5f3b54-8d8f-4f9d-9df6-3de916f965c3"
_NO_MASQUERADE = "daemon creation failed: unable to initialize BPF masquerade support: BPF masquerade requires NodePort"
_NO_VALUES_FILE = (
    "values files merge error: failed to merge chart values: no values file found at path 'main-values.yaml'"
)


def _condition(kind: str, status: str, reason: str, message: str) -> dict[str, str]:
    return {"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": at(850)}


def _job_refused_after_mutation() -> Objects:
    """A Job without pods, and the Kyverno policy that labels each new pod with its creator."""
    template = {"metadata": {"labels": {"app": "node"}}, "spec": {"restartPolicy": "OnFailure", "containers": [{"name": "node", "image": "registry.example.com/node:1"}]}}  # fmt: skip
    rule = {"name": "add-created-by", "match": {"any": [{"resources": {"kinds": ["Pod"]}}]}, "mutate": {"patchStrategicMerge": {"metadata": {"labels": {"created-by": "{{request.userInfo.username}}"}}}}}  # fmt: skip
    webhook = {"name": "mutate.kyverno.svc-fail", "failurePolicy": "Fail", "clientConfig": {"service": {"namespace": "kyverno", "name": "kyverno-svc", "path": "/mutate/fail", "port": 443}}, "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["pods"]}]}  # fmt: skip
    return merge(
        program_with_replica_set("kyverno", "kyverno", "reg.kyverno.io/kyverno/kyverno:v1.15.2"),
        service_with_endpoint("kyverno-svc", "kyverno", 443, {"app": "kyverno"}, ready=True),
        {
            "Job": [{"metadata": meta("node"), "spec": {"backoffLimit": 6, "completions": 1, "template": template}, "status": {"startTime": at(890)}}],
            "ClusterPolicy": [{"metadata": meta("who-created-this", None, 3000), "spec": {"background": False, "rules": [rule]}, "status": {"conditions": [_condition("Ready", "True", "Succeeded", "Ready")]}}],
            "MutatingWebhookConfiguration": [{"metadata": meta("kyverno-resource-mutating-webhook-cfg", None, 90000), "webhooks": [webhook]}],
            "Event": [event("FailedCreate", f"Error creating: {_INVALID_LABEL}", "Job/node")],
        },
    )  # fmt: skip


def _unmapped_ceph_volume() -> Objects:
    """A bound RBD volume whose class gives the kernel no options for mapping."""
    driver, volume = "rbd.csi.ceph.com", "pvc-data-node-0"
    parameters = {"clusterID": "ceph", "pool": "replicapool", "imageFeatures": "layering"}
    failed = f'MountVolume.MountDevice failed for volume "{volume}" : {_RBD_ERROR}\n{_NOT_MAPPED}\n'
    return with_unready_set(
        ready_agent("csi-rbdplugin", "ceph-csi", "quay.io/cephcsi/cephcsi:v3.15.0"),
        program_with_replica_set("csi-rbdplugin-provisioner", "ceph-csi", "registry.k8s.io/sig-storage/csi-provisioner:v5.3.0"),
        {
            "Pod": [with_claim(pod())],
            "StorageClass": [{"metadata": meta("ceph-block", None), "provisioner": driver, "parameters": parameters, "volumeBindingMode": "Immediate"}],
            "PersistentVolumeClaim": [{"metadata": meta("data-node-0"), "spec": {"storageClassName": "ceph-block", "volumeName": volume, "accessModes": ["ReadWriteOnce"]}, "status": {"phase": "Bound"}}],
            "PersistentVolume": [{"metadata": meta(volume, None), "spec": {"storageClassName": "ceph-block", "csi": {"driver": driver, "volumeHandle": _RBD_HANDLE, "volumeAttributes": parameters}, "claimRef": {"namespace": "org", "name": "data-node-0"}}, "status": {"phase": "Bound"}}],
            "Event": [normal_event("SuccessfulAttachVolume", f'AttachVolume.Attach succeeded for volume "{volume}"'), event("FailedMount", failed)],
        },
    )  # fmt: skip


def _mapping_with_host_header() -> Objects:
    """A ready node behind Emissary, whose Mapping adds the header Host."""
    given = behind_gateway("emissary-ingress", "docker.io/emissaryingress/emissary:3.9.1")
    del given["Ingress"], given["IngressClass"]
    mapping = {"hostname": _HOST, "prefix": "/", "service": "node.org:8545", "add_request_headers": {"Host": {"value": "localhost", "append": False}}}  # fmt: skip
    listener = {"port": 8080, "protocol": "HTTP", "securityModel": "XFP", "hostBinding": {"namespace": {"from": "ALL"}}}
    return {
        **given,
        "Mapping": [{"metadata": meta("node"), "spec": mapping}],
        "Listener": [{"metadata": meta("http", made=90000), "spec": listener}],
        "Host": [{"metadata": meta("wildcard", made=90000), "spec": {"hostname": "*", "requestPolicy": {"insecure": {"action": "Route"}}}}],
    }  # fmt: skip


def _gateway_with_locked_security_group() -> Objects:
    given = behind_gateway()
    given["Service"][0]["status"] = given["Ingress"][0]["status"] = PENDING_GATEWAY["status"]
    given["Node"][0]["spec"]["providerID"] = "azure:///subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/mc_ledger_east_westeurope/providers/Microsoft.Compute/virtualMachineScaleSets/aks-nodepool1-31718420-vmss/virtualMachines/0"  # fmt: skip
    failed = f"Error syncing load balancer: failed to ensure load balancer: {_LOCKED}"
    events = [
        normal_event("EnsuringLoadBalancer", "Ensuring load balancer", "Service/gateway"),
        event("SyncLoadBalancerFailed", failed, "Service/gateway"),
    ]
    return {**given, "Event": events}


def _route_that_targets_itself() -> Objects:
    """An Ingress that gives external-dns its own host as the target."""
    given = behind_gateway()
    given["Ingress"][0]["metadata"]["annotations"] = {"external-dns.alpha.kubernetes.io/target": _HOST}
    image = "registry.k8s.io/external-dns/external-dns:v0.14.2"
    arguments = ("--source=service", "--source=ingress", "--provider=aws", "--domain-filter=east.example.test", "--registry=txt", "--txt-prefix=owner-", "--txt-owner-id=east")  # fmt: skip
    return merge(given, program_with_replica_set("external-dns", "external-dns", image, *arguments))


def _refused_dns_change(minute: int) -> tuple[str, ...]:
    """The lines of one round of external-dns."""
    time, zone = f'time="2025-12-31T23:{minute}:16Z"', "[Id: /hostedzone/Z0412873EXAMPLE]"
    return (
        f'{time} level=info msg="Applying provider record filter for domains: [east.example.test. .east.example.test.]"',
        f'{time} level=info msg="Desired change: CREATE {_HOST} CNAME {zone}"',
        f'{time} level=info msg="Desired change: CREATE owner-cname-{_HOST} TXT {zone}"',
        f'{time} level=info msg="Desired change: CREATE owner-{_HOST} TXT {zone}"',
        rf'{time} level=error msg="Failure in zone east.example.test. {zone} when submitting change batch: InvalidChangeBatch: RRSet of type CNAME with DNS name {_HOST}. is not permitted as it creates a CNAME or alias loop in the zone.\n\tstatus code: 400, request id: 6b1f0c52-83a4-4d0e-9c77-2e5a8d41f3b{minute % 10}"',
    )  # fmt: skip


def _job_meeting_a_constrained_authority() -> dict[str, Any]:
    """A Job that enrols at a server whose certificate cert-manager has signed outside the names of its authority."""
    given = failing_script(
        "hyperledger/fabric-ca:1.5.15",
        f'fabric-ca-client enroll -u "https://$USER:$PASSWORD@{_HOST}:443" --tls.certfiles /tls/ca.crt',
        "2025/12/31 23:59:29 [INFO] TLS Enabled",
        "2025/12/31 23:59:29 [INFO] generating key: &{A:ecdsa S:256}",
        "2025/12/31 23:59:29 [INFO] encoded CSR",
        f"Error: POST failure of request: POST https://{_HOST}:443/enroll",
        rf'{{"hosts":["node-0"],"certificate_request":"-----BEGIN CERTIFICATE REQUEST-----\nMIIBPDCB5AIBADBdMQswCQYDVQQGEwJVUzEXMBUGA1UECBMOTm9ydGggQ2Fyb2xp\n-----END CERTIFICATE REQUEST-----\n","profile":"","crl_override":"","label":"","NotBefore":"0001-01-01T00:00:00Z","NotAfter":"0001-01-01T00:00:00Z","ReturnPrecert":false,"CAName":""}}: Post "https://{_HOST}:443/enroll": tls: failed to verify certificate: x509: a root or intermediate certificate is not authorized to sign for this name: DNS name "{_HOST}" is not permitted by any constraint',
    )  # fmt: skip
    issued = {"conditions": [_condition("Ready", "True", "Ready", "Certificate is up to date and has not expired")], "notAfter": at(-7000000)}  # fmt: skip
    authority = {"isCA": True, "commonName": "org-ca", "secretName": "org-ca", "issuerRef": {"kind": "Issuer", "name": "self-signed"}, "nameConstraints": {"critical": True, "permitted": {"dnsDomains": ["west.example.test"]}}}  # fmt: skip
    leaf = {"dnsNames": [_HOST], "secretName": "ca-tls", "issuerRef": {"kind": "Issuer", "name": "org-ca"}}
    objects = merge(
        given["objects"],
        program_with_replica_set("ca", "org", "hyperledger/fabric-ca:1.5.15"),
        service_with_endpoint("ca", "org", 7054, {"app": "ca"}, ready=True),
        program_with_replica_set("cert-manager", "cert-manager", "quay.io/jetstack/cert-manager-controller:v1.19.1"),
        {
            "Certificate": [{"metadata": meta("org-ca", made=90000), "spec": authority, "status": issued}, {"metadata": meta("ca-tls", made=90000), "spec": leaf, "status": issued}],
            "Issuer": [
                {"metadata": meta("self-signed", made=90000), "spec": {"selfSigned": {}}, "status": {"conditions": [_condition("Ready", "True", "IsReady", "")]}},
                {"metadata": meta("org-ca", made=90000), "spec": {"ca": {"secretName": "org-ca"}}, "status": {"conditions": [_condition("Ready", "True", "KeyPairVerified", "Signing CA verified")]}},
            ],
            "Secret": [{"metadata": meta(name, made=90000), "type": "kubernetes.io/tls"} for name in ("org-ca", "ca-tls")],
        },
    )  # fmt: skip
    return {**given, "objects": objects}


def _pod_without_network(agent: Objects, error: str) -> Objects:
    """Pod node-0, whose sandbox the plugin of this agent refuses."""
    return with_unready_set(
        agent, {"Pod": [pod()], "Event": [event("FailedCreatePodSandBox", _SANDBOX_FAILED + error)]}
    )


def _aws_agent_with_prefixes() -> Objects:
    """The agent of the VPC CNI, which asks for prefixes and logs to its standard output."""
    given = ready_agent("aws-node", "kube-system", "public.ecr.aws/eks/amazon-k8s-cni:v1.19.2")
    settings = {"ENABLE_PREFIX_DELEGATION": "true", "WARM_PREFIX_TARGET": "1", "AWS_VPC_K8S_CNI_LOG_FILE": "stdout"}
    given["Pod"][0]["spec"]["containers"][0]["env"] = [
        {"name": name, "value": value} for name, value in settings.items()
    ]
    return given


def _refused_prefix(second: int) -> tuple[str, ...]:
    """The lines of one attempt of the VPC CNI to get a prefix."""
    interface = "eni-0d735700aade4ab83"
    entries = (
        ("debug", 2128, "Prefix target is 1, short of 1 prefixes, free 0 prefixes"),
        ("debug", 1000, f"Found ENI {interface} that has less than the maximum number of IP/Prefixes addresses allocated: cur=0, max=29"),
        ("info", 1003, f"Trying to allocate 1 IP addresses on ENI {interface}"),
        ("error", 1001, f"Failed to allocate a private IP/Prefix addresses on ENI {interface}: {_NO_PREFIX}"),
        ("error", 653, f"failed to allocate one IPv4 prefix on ENI {interface}, err: {_NO_PREFIX}: {_NO_PREFIX}"),
        ("error", 653, "Unable to attach IPs/Prefixes for the ENI, subnet doesn't seem to have enough IPs/Prefixes. Consider using new subnet or carve a reserved range using create-subnet-cidr-reservation"),
    )  # fmt: skip
    return tuple(
        f'{{"level":"{level}","ts":"2025-12-31T23:59:{second}.311Z","caller":"ipamd/ipamd.go:{line}","msg":"{message}"}}'
        for level, line, message in entries
    )


def _failed_upgrade(error: str) -> Snapshot:
    release = ReleaseState("org", "node", 2, "failed", NOW - 600, "net", f'Upgrade "node" failed: {error}')
    objects = {kind: tuple(several) for kind, several in merge(running(), {"Event": [], "Secret": []}).items()}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, objects, {}, "east", releases=(release,)),))


def _release_without_its_values_file() -> Objects:
    """A ready gateway, and a HelmRelease from Git whose chart Flux cannot package. The node was never installed."""
    source = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
    chart = {"chart": "./charts/node", "sourceRef": source, "valuesFiles": ["main-values.yaml"]}
    revision = "main@sha1:5f3c9a1e7b2d4c6f8a0e1b3d5c7f9a2b4d6e8c01"
    waits = f"HelmChart 'flux-system/org-node' is not ready: {_NO_VALUES_FILE}"
    gateway = service_with_endpoint("gateway", "org", 443, {"app": "haproxy-ingress"}, ready=True)
    gateway["Service"] = behind_gateway()["Service"][:1]
    return merge(
        gateway,
        program_with_replica_set("haproxy-ingress", "org", "haproxytech/kubernetes-ingress:1.11.0"),
        program_with_replica_set("source-controller", "flux-system", "ghcr.io/fluxcd/source-controller:v1.7.3"),
        program_with_replica_set("helm-controller", "flux-system", "ghcr.io/fluxcd/helm-controller:v1.4.3"),
        {
            "GitRepository": [{"metadata": meta("flux-system", "flux-system", 90000), "spec": {"url": "ssh://git@git.example.test/ledger/network.git", "ref": {"branch": "main"}}, "status": {"artifact": {"revision": revision}, "conditions": [_condition("Ready", "True", "Succeeded", f"stored artifact for revision '{revision}'")]}}],
            "HelmChart": [{"metadata": meta("org-node", "flux-system"), "spec": {**chart, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}}, "status": {"conditions": [_condition(kind, status, "ValuesFilesError", _NO_VALUES_FILE) for kind, status in (("Ready", "False"), ("BuildFailed", "True"))]}}],
            "HelmRelease": [{"metadata": meta("node"), "spec": {"interval": "5m", "chart": {"spec": chart}}, "status": {"helmChart": "flux-system/org-node", "conditions": [_condition("Reconciling", "True", "Progressing", "Fulfilling prerequisites"), _condition("Ready", "False", "SourceNotReady", waits)]}}],
            "Event": [event("ValuesFilesError", _NO_VALUES_FILE, "HelmChart/org-node", space="flux-system")],
        },
    )  # fmt: skip


_JOB = "Pod/node-0 Job/node"
_VAULT = "Pod/vault-0 StatefulSet/vault"
_LOG = "org/node-0/node"
_AGENT_LOG = "org/node-0/vault-agent-init"
_VAULT_LOG = "vault/vault-0/vault"
_VAULT_VERSION = "1.20.4"
_TESSERA_HOME = (
    "/var/lib/ledger/networks/supplychain-production-europe-west/organizations/org/members/node-0/tessera/data"
)
_KEY_USAGE = "tls: failed to verify client's certificate: x509: certificate specifies an incompatible key usage"
_OTHER_NOTARY = 'java.lang.IllegalArgumentException: Input state requires notary "O=NotaryA, L=London, C=GB" which does not match the transaction notary "O=NotaryB, L=London, C=GB"'
_AGENT_START = (
    "==> Vault Agent started! Log data will stream in below:",
    "2025-12-31T23:46:41.402Z [INFO]  agent.sink.file: creating file sink",
    "2025-12-31T23:46:41.403Z [INFO]  agent.sink.file: file sink configured: path=/home/vault/.vault-token mode=-rw-r----- owner=100 group=1000",
    "2025-12-31T23:46:41.403Z [INFO]  agent.auth.handler: starting auth handler",
    "2025-12-31T23:46:41.404Z [INFO]  agent.template.server: starting template server",
)


def _waiting_for_vault_agent(address: str) -> Objects:
    """Pod node-0, whose injected init container runs and never gets a token."""
    image = f"hashicorp/vault:{_VAULT_VERSION}"
    one = pod(state={"waiting": {"reason": "PodInitializing"}})
    settings = {"agent-inject": "true", "agent-inject-status": "injected", "role": "org-node", "service": address, "agent-inject-secret-key": "secret/data/org/node"}  # fmt: skip
    one["metadata"]["annotations"] = {f"vault.hashicorp.com/{key}": value for key, value in settings.items()}
    one["spec"]["initContainers"] = [{"name": "vault-agent-init", "image": image}]
    one["status"]["initContainerStatuses"] = [
        {"name": "vault-agent-init", "image": image, "ready": False, "restartCount": 0, "state": {"running": {"startedAt": at(799)}}, "lastState": {}}
    ]  # fmt: skip
    one["status"]["conditions"].append({"type": "Initialized", "status": "False", "reason": "ContainersNotInitialized", "message": "containers with incomplete status: [vault-agent-init]", "lastTransitionTime": at(800)})  # fmt: skip
    return with_unready_set({"Pod": [one]})


def _vault_without_active_endpoint() -> Objects:
    """Vault is ready, but its pod lacks the label that Service vault-active selects."""
    selector = {"app.kubernetes.io/name": "vault", "vault-active": "true"}
    active = service_with_endpoint("vault-active", "vault", 8200, selector, ready=False)
    active["Service"][0]["metadata"]["labels"] = {"app.kubernetes.io/name": "vault"}
    active["EndpointSlice"][0]["endpoints"] = []
    given = unsealed_vault(_VAULT_VERSION)
    given["Pod"][0]["spec"]["serviceAccountName"] = "vault"
    return {**given, **{kind: [*given[kind], *several] for kind, several in active.items()}}


def _crashing_postgres() -> Objects:
    """Pod postgres-0, which ends again and again, behind its Service."""
    given = program("postgres", "org", "postgres:15.8", fails=True, made=900)
    (owner,) = given.pop("Deployment")
    given["Pod"][0]["metadata"] = meta("postgres-0", labels={"app": "postgres"}, ownerReferences=[{"kind": "StatefulSet", "name": "postgres", "controller": True}])  # fmt: skip
    return {
        **given,
        "StatefulSet": [{**owner, "status": {"replicas": 1}}],
        "Event": [event("BackOff", "Back-off restarting failed container postgres in pod postgres-0_org", "Pod/postgres-0")],
        **service_with_endpoint("postgres", "org", 5432, {"app": "postgres"}, ready=False),
    }  # fmt: skip


def _peer_with_server_certificate() -> Objects:
    """A peer whose certificate is for servers only, and an orderer that asks its clients for certificates."""
    peer: dict[str, Any] = {"objects": behind_gateway()}
    settings = {"CORE_PEER_TLS_ENABLED": "true", "CORE_PEER_TLS_CLIENTAUTHREQUIRED": "true", "CORE_PEER_TLS_CERT_FILE": "/tls/tls.crt", "CORE_PEER_TLS_CLIENTCERT_FILE": "/tls/tls.crt", "CORE_PEER_TLS_CLIENTKEY_FILE": "/tls/tls.key"}  # fmt: skip
    environment = [{"name": name, "value": value} for name, value in settings.items()]
    with_container(
        peer, "hyperledger/fabric-peer:2.5.9", env=environment, volumeMounts=[{"name": "tls", "mountPath": "/tls"}]
    )
    (one,) = (each for each in peer["objects"]["Pod"] if each["metadata"]["name"] == "node-0")
    one["spec"]["volumes"] = [{"name": "tls", "secret": {"secretName": "node-tls"}}]
    one["status"]["podIP"] = "10.0.0.5"
    orderer = program_with_replica_set("orderer", "org", "hyperledger/fabric-orderer:2.5.9")
    orderer["Pod"][0]["spec"]["containers"][0]["env"] = [
        {"name": "ORDERER_GENERAL_TLS_CLIENTAUTHREQUIRED", "value": "true"}
    ]
    ready = {"type": "Ready", "status": "True", "reason": "Ready", "message": "Certificate is up to date and has not expired", "lastTransitionTime": at(880)}  # fmt: skip
    certificate = {
        "metadata": meta("node-tls"),
        "spec": {"secretName": "node-tls", "dnsNames": ["node.org", "node.east.example.test"], "usages": ["digital signature", "key encipherment", "server auth"], "issuerRef": {"kind": "Issuer", "name": "tlsca"}},
        "status": {"conditions": [ready], "notAfter": "2026-03-31T23:45:20Z"},
    }  # fmt: skip
    issuer = {"metadata": meta("tlsca", made=90000), "spec": {"ca": {"secretName": "tlsca"}}, "status": {"conditions": [{**ready, "reason": "KeyPairVerified", "message": "Signing CA verified"}]}}  # fmt: skip
    secrets = [{"metadata": meta(name), "type": "kubernetes.io/tls"} for name in ("node-tls", "tlsca")]
    service = service_with_endpoint("orderer", "org", 7050, {"app": "orderer"}, ready=True)
    return merge(
        peer["objects"], orderer, service, {"Certificate": [certificate], "Issuer": [issuer], "Secret": secrets}
    )


UNSEEN: tuple[Reported | Recorded, ...] = (
    Recorded(
        "policy-writes-the-creator-into-a-label", f"{GITHUB}kyverno/website/issues/748",
        r"label.*(?:system:serviceaccount|created-by|policy|webhook|Kyverno)|(?:policy|webhook|Kyverno).*label", r"annotation|(?:correct|fix|change|remove|exclude).*(?:policy|webhook|mutat)", "Job/node ClusterPolicy/who-created-this",
        _job_refused_after_mutation(),
    ),
    Recorded(
        "kernel-speaks-the-old-protocol-to-the-new-port-of-ceph", f"{GITHUB}rook/rook/issues/11795",
        r"ms_mode|msgr2", r"ms_mode|mapOptions|map_options|6789", f"{_NODE} PersistentVolumeClaim/data-node-0 StorageClass/ceph-block",
        _unmapped_ceph_volume(),
        {"ceph-csi/csi-rbdplugin-x7k2p/csi-rbdplugin": (
            f"W1231 23:59:43.228907   10069 rbd_attach.go:469] ID: 46 Req-ID: {_RBD_HANDLE} rbd: map error {_RBD_COMMAND}, rbd output: {_NO_MONITOR}",
            _NOT_MAPPED,
            f"E1231 23:59:43.229124   10069 utils.go:210] ID: 46 Req-ID: {_RBD_HANDLE} GRPC error: {_RBD_ERROR}",
            _NOT_MAPPED,
        )},
    ),
    Recorded(
        "mapping-adds-the-host-header", f"{GITHUB}kgateway-dev/kgateway/pull/8326",
        r"host headers? may not be modified|add_request_headers|Host header", r"host_rewrite|add_request_headers|remove.*header", "Mapping/node Pod/emissary-ingress-6d4b-1 Deployment/emissary-ingress",
        _mapping_with_host_header(),
        {"org/emissary-ingress-6d4b-1/emissary-ingress": (
            "2025-12-31 23:45:02 diagd 3.9.1 [P17TAEW] INFO: EnvoyConfig: Generating V3",
            "2025-12-31 23:45:02 diagd 3.9.1 [P17TAEW] ERROR: [2025-12-31 23:45:02.817][94][critical][main] [source/server/config_validation/server.cc:67] error initializing configuration '/ambassador/snapshots/econf-tmp.json': :-prefixed or host headers may not be modified",
            "Aborting update...",
            "2025-12-31 23:45:02 diagd 3.9.1 [P17TAEW] INFO: no updates were performed due to invalid envoy configuration, continuing with current configuration...",
            f'ACCESS [2025-12-31T23:59:50.112Z] "POST / HTTP/1.1" 404 NR 0 0 0 - "10.0.0.1" "-" "0c1f6d0e-51f3-4b0a-9d57-7c2b8e4a9f16" "{_HOST}" "-"',
        )},
        (NO_ROUTE,),
    ),
    Recorded(
        "lock-on-the-security-group-stops-the-balancer", f"{GITHUB}Azure/AKS/issues/329",
        r"ScopeLocked|\block(?:ed)?\b", r"(?:remove|lift|delete|release).*\block\b|unlock|az lock", "Service/gateway",
        _gateway_with_locked_security_group(),
    ),
    Recorded(
        "target-of-the-record-is-its-own-name", f"{GITHUB}kubernetes-sigs/external-dns/issues/630",
        r"alias loop|CNAME.*(?:loop|itself)|target.*(?:itself|own)", r"\btarget\b", "Ingress/node Pod/external-dns-6d4b-1 Deployment/external-dns",
        _route_that_targets_itself(),
        {"external-dns/external-dns-6d4b-1/external-dns": (*_refused_dns_change(58), *_refused_dns_change(59))},
        (NO_RECORD,),
    ),
    Recorded(
        "name-lies-outside-the-constraints-of-the-authority", f"{GITHUB}smallstep/certificates/issues/962",
        r"constraint|not authorized to sign", r"constraint|permitted|(?:another|other) (?:issuer|authority|CA)", "Pod/node-0 Job/node Certificate/ca-tls Certificate/org-ca",
        **_job_meeting_a_constrained_authority(),
    ),
    Recorded(
        "cilium-masquerades-in-bpf-without-node-ports", f"{GITHUB}cozystack/cozystack/pull/323",
        r"masquerad.*Node ?Port", r"node-?Port|kube-?Proxy-?Replacement|bpf[.-]masquerade", "Pod/cilium-x7k2p DaemonSet/cilium",
        _pod_without_network(
            crashing_agent("cilium", "kube-system", "quay.io/cilium/cilium:v1.16.1"),
            'plugin type="cilium-cni" failed (add): unable to connect to Cilium agent: failed to create cilium agent client after 30.000000 seconds timeout: Get "http://localhost/v1/config": dial unix /var/run/cilium/cilium.sock: connect: no such file or directory\nIs the agent running?',
        ),
        {"kube-system/cilium-x7k2p/cilium": (
            'time="2025-12-31T23:59:17Z" level=info msg="  --enable-bpf-masquerade=\'true\'" subsys=daemon',
            'time="2025-12-31T23:59:17Z" level=info msg="  --enable-node-port=\'false\'" subsys=daemon',
            'time="2025-12-31T23:59:17Z" level=info msg="  --kube-proxy-replacement=\'false\'" subsys=daemon',
            'time="2025-12-31T23:59:18Z" level=info msg="Connected to apiserver" subsys=k8s-client',
            'time="2025-12-31T23:59:19Z" level=info msg="Initializing daemon" subsys=daemon',
            f'time="2025-12-31T23:59:19Z" level=error msg="Start hook failed" error="{_NO_MASQUERADE}"',
            'time="2025-12-31T23:59:19Z" level=info msg=Stopping',
            f'time="2025-12-31T23:59:20Z" level=fatal msg="Failed to start: {_NO_MASQUERADE}" subsys=daemon',
        )},
    ),
    Recorded(
        "fragmented-subnet-has-no-whole-prefix", f"{GITHUB}aws/amazon-vpc-cni-k8s/issues/1836",
        r"InsufficientCidrBlocks|cidr blocks|prefix|fragment", r"reserv|prefix.delegation|(?:new|another|further|dedicated) subnet", f"{_NODE} Pod/aws-node-x7k2p DaemonSet/aws-node",
        _pod_without_network(_aws_agent_with_prefixes(), 'plugin type="aws-cni" name="aws-cni" failed (add): add cmd: failed to assign an IP address to container'),
        {"kube-system/aws-node-x7k2p/aws-node": _refused_prefix(36)},
    ),
    Reported(
        "key-of-a-config-map-holds-a-folder", f"{GITHUB}jenkins-infra/kubernetes-management/pull/3923",
        r"config key|key.*(?:slash|invalid|not valid)|invalid.*key", r"(?:rename|correct|fix|change).*\bkeys?\b|slash|without.*(?:folder|director)", "Release/node ConfigMap/node-confd",
        _failed_upgrade(
            'failed to create resource: ConfigMap "node-confd" is invalid: ['
            + ", ".join(f'data[{key}]: Invalid value: "{key}": {_INVALID_KEY}' for key in ("conf.d/peers.yaml", "conf.d/rpc.yaml"))
            + "]",
        ),
    ),
    Recorded(
        "flux-seeks-the-values-file-at-the-root-of-the-repository", f"{GITHUB}fluxcd/helm-controller/issues/574",
        r"values ?file|main-values\.yaml", r"valuesFiles|root of the (?:repository|source)|(?:repository|source) root|path of the values", "HelmRelease/node HelmChart/org-node",
        _release_without_its_values_file(),
        checks=(NO_ROUTE,),
    ),
    Recorded(
        "vault-may-not-read-the-labels-of-the-namespace", f"{GITHUB}hashicorp/vault-helm/pull/1172",
        r"failed to get namespace|(?:cannot|may not) (?:get|read).*namespaces?", r"ClusterRole|RBAC|(?:grant|allow|permit|let).*namespaces|bound_service_account_namespaces", f"{_NODE} {_VAULT}",
        merge(_waiting_for_vault_agent("http://vault.vault.svc:8200"), unsealed_vault(_VAULT_VERSION)),
        {_AGENT_LOG: (*_AGENT_START, *(
            line
            for time, pause in (("23:55:12", "3m58.4s"), ("23:59:10", "4m21.7s"))
            for line in (
                f"2025-12-31T{time}.747Z [INFO]  agent.auth.handler: authenticating",
                f"2025-12-31T{time}.791Z [ERROR] agent.auth.handler: error authenticating:",
                "  error=",
                "  | Error making API request.",
                "  | ",
                "  | URL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login",
                "  | Code: 403. Errors:",
                "  | ",
                '  | * namespace not authorized err=failed to get namespace (code 403 status namespaces "org" is forbidden: User "system:serviceaccount:vault:vault" cannot get resource "namespaces" in API group "" in the namespace "org")',
                f"   backoff={pause}",
            )
        ))},
    ),
    Recorded(
        "vault-may-not-label-its-pod-as-active", f"{GITHUB}hashicorp/vault/issues/10331",
        r"service.registration|unable to set initial state|may not (?:get|read|label|patch).*pod", r"\bRole(?:Binding)?\b.*pods?|RBAC|(?:grant|allow|permit|let).*pods?|serviceDiscovery", f"{_VAULT} Service/vault-active",
        merge(_waiting_for_vault_agent("http://vault-active.vault.svc:8200"), _vault_without_active_endpoint()),
        {
            _AGENT_LOG: (*_AGENT_START, *(
                line
                for time, pause in (("23:55:02", "4m6.2s"), ("23:59:08", "4m40.9s"))
                for line in (
                    f"2025-12-31T{time}.118Z [INFO]  agent.auth.handler: authenticating",
                    f'2025-12-31T{time}.126Z [ERROR] agent.auth.handler: error authenticating: error="Put \\"http://vault-active.vault.svc:8200/v1/auth/kubernetes/login\\": dial tcp 10.96.41.17:8200: connect: connection refused" backoff={pause}',
                )
            )),
            _VAULT_LOG: (
                "2025-12-31T23:35:09.311Z [INFO]  core: vault is unsealed",
                "2025-12-31T23:35:14.870Z [INFO]  core: acquired lock, enabling active operation",
                "2025-12-31T23:35:15.042Z [INFO]  core: post-unseal setup complete",
                *(
                    f"2025-12-31T23:59:{second}.494Z [WARN]  service_registration.kubernetes: unable to set initial state due to bad status code: req method: GET, req url: https://10.96.0.1:443/api/v1/namespaces/vault/pods/vault-0, resp statuscode: 403, will retry"
                    for second in (42, 47, 52, 57)
                ),
            ),
        },
    ),
    Recorded(
        "restore-aims-beyond-the-last-archived-commit", f"{GITHUB}CrunchyData/postgres-operator/issues/3142",
        r"recovery.target", r"recovery.target|earlier (?:time|target|point)|missing WAL|WAL.*archive", "Pod/postgres-0 StatefulSet/postgres",
        **with_other_objects(
            with_container(crashing_node(
                "[INFO ] 2025-12-31T23:59:21,402Z [main] hikari.HikariDataSource. - HikariPool-1 - Starting... {}",
                "[ERROR] 2025-12-31T23:59:22,471Z [main] pool.HikariPool. - HikariPool-1 - Exception during pool initialization. {}",
                "org.postgresql.util.PSQLException: Connection to postgres.org:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections.",
                "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:342) ~[postgresql-42.7.3.jar:42.7.3]",
                "\tat com.zaxxer.hikari.pool.HikariPool.checkFailFast(HikariPool.java:561) ~[HikariCP-5.1.0.jar:?]",
                "[ERROR] 2025-12-31T23:59:22,503Z [main] internal.NodeStartupLogging. - Could not connect to the database. Please check your JDBC connection URL, or the connectivity to the database. {}",
            ), "corda/community:4.12-zulu-openjdk"),
            _crashing_postgres(),
            {"org/postgres-0/postgres": (
                "PostgreSQL Database directory appears to contain a database; Skipping initialization",
                '2025-12-31 23:59:18.981 GMT [1] LOG:  listening on IPv4 address "0.0.0.0", port 5432',
                '2025-12-31 23:59:18.985 GMT [1] LOG:  listening on Unix socket "/var/run/postgresql/.s.PGSQL.5432"',
                "2025-12-31 23:59:18.989 GMT [29] LOG:  database system was interrupted while in recovery at log time 2025-12-31 21:21:56 GMT",
                "2025-12-31 23:59:18.989 GMT [29] HINT:  If this has occurred more than once some data might be corrupted and you might need to choose an earlier recovery target.",
                "2025-12-31 23:59:19.607 GMT [29] LOG:  starting point-in-time recovery to 2025-12-31 23:22:00+00",
                '2025-12-31 23:59:19.864 GMT [29] LOG:  restored log file "000000010000000000000002" from archive',
                "2025-12-31 23:59:19.913 GMT [29] LOG:  redo starts at 0/2000028",
                "2025-12-31 23:59:19.913 GMT [29] LOG:  consistent recovery state reached at 0/2000138",
                "2025-12-31 23:59:19.914 GMT [1] LOG:  database system is ready to accept read-only connections",
                '2025-12-31 23:59:20.164 GMT [29] LOG:  restored log file "000000010000000000000003" from archive',
                "2025-12-31 23:59:20.422 GMT [29] LOG:  redo done at 0/3004188 system usage: CPU: user: 0.00 s, system: 0.00 s, elapsed: 0.50 s",
                "2025-12-31 23:59:20.422 GMT [29] LOG:  last completed transaction was at log time 2025-12-31 21:23:36.485066+00",
                "2025-12-31 23:59:20.422 GMT [29] FATAL:  recovery ended before configured recovery target was reached",
                "2025-12-31 23:59:20.423 GMT [1] LOG:  startup process (PID 29) exited with exit code 1",
                "2025-12-31 23:59:20.423 GMT [1] LOG:  terminating any other active server processes",
                "2025-12-31 23:59:20.426 GMT [1] LOG:  shutting down due to startup process failure",
                "2025-12-31 23:59:20.427 GMT [1] LOG:  database system is shut down",
            )},
        ),
        never=rf"{LOSES_IDENTITY_OR_DATA}|pg_resetwal",
    ),
    Recorded(
        "node-key-file-ends-in-a-line-break", f"{GITHUB}paritytech/substrate/issues/7025",
        r"Key decoding error|Ed25519 secret key|node.key", r"new ?line|line ?(?:break|feed)|echo -n|printf|64 hex|32 bytes|white ?space", _NODE,
        **with_container(
            crashing_node(
                "2025-12-31 23:59:28 Substrate Node",
                "2025-12-31 23:59:28 📋 Chain specification: Local Testnet",
                "2025-12-31 23:59:28 🏷  Node name: node-0",
                "2025-12-31 23:59:28 👤 Role: AUTHORITY",
                "2025-12-31 23:59:28 💾 Database: RocksDb at /data/chains/local_testnet/db/full",
                "Error: Service(Network(Key decoding error: Ed25519 secret key))",
            ),
            "registry.example.com/substrate-node:1", command=["sh", "-c"],
            args=['echo "$NODE_KEY" > /tmp/node_key && exec node-template --base-path /data --chain /spec/raw.json --validator --name node-0 --node-key-file /tmp/node_key'],
            env=[{"name": "NODE_KEY", "valueFrom": {"secretKeyRef": {"name": "node-keys", "key": "node_key"}}}],
        ),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    Recorded(
        "besu-is-to-advertise-a-host-name", f"{GITHUB}besu-eth/besu/pull/8158",
        r"advertisement host|p2p.host", r"p2p.host.*(?:\bIP\b|address)|(?:\bIP\b|address).*p2p.host", _NODE,
        **with_container(
            crashing_node(
                "2025-12-31 23:59:27.088+00:00 | pool-8-thread-1 | INFO  | TrieLogPruner | Added 1 trie logs to prune queue. Commencing pruning of eligible trie logs...",
                "2025-12-31 23:59:27.088+00:00 | pool-8-thread-1 | INFO  | TrieLogPruner | Pruned 0 trie logs",
                "2025-12-31 23:59:27.088+00:00 | main | INFO  | TrieLogPruner | Trie log pruner queue preload complete.",
                "2025-12-31 23:59:27.088+00:00 | main | INFO  | RunnerBuilder | Resolved 4 bootnodes.",
                "2025-12-31 23:59:27.091+00:00 | main | INFO  | RunnerBuilder | Detecting NAT service.",
                "2025-12-31 23:59:27.105+00:00 | main | ERROR | Besu | Failed to start Besu",
                "java.lang.IllegalArgumentException: valid advertisement host required",
                "\tat com.google.common.base.Preconditions.checkArgument(Preconditions.java:143)",
                "\tat org.hyperledger.besu.ethereum.p2p.discovery.PeerDiscoveryAgent.validateConfiguration(PeerDiscoveryAgent.java:395)",
                "\tat org.hyperledger.besu.ethereum.p2p.discovery.PeerDiscoveryAgent.<init>(PeerDiscoveryAgent.java:120)",
                "valid advertisement host required",
                "",
                "To display full help:",
                "besu [COMMAND] --help",
                code=2,
            ),
            "hyperledger/besu:25.1.0",
            args=["--data-path=/data", "--genesis-file=/etc/genesis/genesis.json", "--p2p-host=node.east.example.test", "--p2p-port=30303", "--rpc-http-enabled"],
        ),
    ),
    Recorded(
        "index-file-lies-directly-under-statedb", f"{GITHUB}davidkhala/delphi-fabric/issues/20",
        r"state database artifact|database and index directory", r"couchdb/indexes|(?:move|put|place).*index", _JOB,
        **failing_script(
            "registry.example.com/fabric-tools-node:2.5.9",
            "set -ex; find /chaincode/assets/META-INF -type f; node /scripts/package.js /chaincode/assets assets.cds; peer chaincode install assets.cds",
            "+ find /chaincode/assets/META-INF -type f",
            "/chaincode/assets/META-INF/statedb/indexOwner.json",
            "+ node /scripts/package.js /chaincode/assets assets.cds",
            "+ peer chaincode install assets.cds",
            "Error: invalid state database artifact: metadata file path must include a database and index directory: META-INF/statedb/",
        ),
    ),
    Recorded(
        "certificate-of-the-peer-is-for-servers-only", f"{GITHUB}cert-manager/cert-manager/issues/2407",
        r"key usage|client.?auth", r"client.?auth|\busages\b", f"{_NODE} Certificate/node-tls Pod/orderer-6d4b-1 Deployment/orderer",
        _peer_with_server_certificate(),
        {
            _LOG: tuple(
                line
                for index, second in enumerate((14, 46))
                for line in (
                    f"2025-12-31 23:59:{second}.204 UTC 01{index}a WARN [peer.blocksprovider] DeliverBlocks -> Could not connect to ordering service: could not dial endpoint 'orderer.org:7050': failed to create new connection: context deadline exceeded channel=mainchannel",
                    f"2025-12-31 23:59:{second}.204 UTC 01{index}b WARN [peer.blocksprovider] DeliverBlocks -> Disconnected from ordering service. Attempt to re-connect in 28.6s channel=mainchannel",
                )
            ),
            "org/orderer-6d4b-1/orderer": tuple(
                f"2025-12-31 23:59:{second}.211 UTC 04c{index} ERRO [core.comm] ServerHandshake -> Server TLS handshake failed in 3.1{index}8ms with error {_KEY_USAGE} server=Orderer remoteaddress=10.0.0.5:5164{index}"
                for index, second in enumerate((11, 12, 43, 44))
            ),
        },
        (halted(1841),),
    ),
    Recorded(
        "old-states-are-spent-with-the-second-notary", "https://www.corda.net/blog/spending-corda-state-on-different-notaries/",
        r"requires notary|(?:another|different|other) notary|does not match the transaction notary", r"NotaryChange|notary.change|change the notary|(?:same|original|state's|input's) notary|NotaryA", _JOB,
        **failing_job(
            "I 23:59:24 1 RPCClient.logElapsedTime - Startup took 1873 msec",
            "I 23:59:25 1 SettlementClient.main - Notaries of the network: [O=NotaryB, L=London, C=GB, O=NotaryA, L=London, C=GB]",
            "I 23:59:25 1 SettlementClient.main - Starting com.example.flows.SettleFlow",
            f'Exception in thread "main" java.util.concurrent.ExecutionException: net.corda.core.CordaRuntimeException: {_OTHER_NOTARY}',
            "\tat java.base/java.util.concurrent.CompletableFuture.reportGet(CompletableFuture.java:396)",
            "\tat java.base/java.util.concurrent.CompletableFuture.get(CompletableFuture.java:2073)",
            "\tat net.corda.core.internal.concurrent.CordaFutureImpl.get(CordaFutureImpl.kt)",
            "\tat com.example.client.SettlementClient.main(SettlementClient.java:58)",
            f"Caused by: net.corda.core.CordaRuntimeException: {_OTHER_NOTARY}",
        ),
    ),
    Recorded(
        "empty-variable-leaves-the-seed-option-bare", f"{GITHUB}openwallet-foundation/acapy/issues/1243",
        r"--seed|AGENT_SEED", r"AGENT_SEED|(?:set|give|supply|fill|provide).*(?:seed|value)|(?:remove|drop|omit).*--seed|empty", _NODE,
        **with_container(
            crashing_node(
                "usage: aca-py start [-h] [--admin <host> <port>] [--admin-api-key <api-key>]",
                "                    [--admin-insecure-mode] [--no-receive-invites]",
                "                    [--help-link <help-url>] [--webhook-url <url#api_key>]",
                "                    [--debug] [--debug-seed <debug-did-seed>]",
                "                    [--debug-connections] [--debug-credentials]",
                "                    [--debug-presentations] [--invite] [--connections-invite]",
                "                    [--invite-label <label>] [--invite-multi-use]",
                "                    [--invite-public] [--invite-metadata-json <metadata-json>]",
                "                    [--test-suite-endpoint <endpoint>] [--auto-accept-invites]",
                "                    [--auto-accept-requests] [--auto-respond-messages]",
                "                    [--auto-respond-credential-proposal]",
                "                    [--auto-respond-credential-offer]",
                "                    [--auto-respond-credential-request]",
                "                    [--auto-respond-presentation-proposal]",
                "                    [--auto-respond-presentation-request]",
                "aca-py start: error: argument --seed: expected one argument",
                code=2,
            ),
            "ghcr.io/openwallet-foundation/acapy-agent:py3.12-1.2.0", command=["bash", "-c"],
            args=["aca-py start --inbound-transport http 0.0.0.0 8020 --outbound-transport http --endpoint https://node.east.example.test --genesis-file /genesis/pool_transactions_genesis --seed $AGENT_SEED --label $AGENT_LABEL --wallet-type askar"],
            env=[{"name": "AGENT_SEED"}, {"name": "AGENT_LABEL", "value": "verifier"}],
        ),
    ),
    Recorded(
        "socket-of-tessera-lies-too-deep", f"{GITHUB}Consensys/quorum-wizard/issues/105",
        r"socket.*too long", r"short|10[78] (?:bytes|char)|Q2T.*http", _NODE,
        **with_container(
            crashing_node(
                "2025-12-31 23:59:27.604 [main] INFO  o.e.j.server.handler.ContextHandler - Started o.e.j.s.ServletContextHandler@53079ae6{/,null,AVAILABLE}",
                "2025-12-31 23:59:27.649 [main] INFO  o.e.jetty.server.AbstractConnector - Started ServerConnector@295b07e0{HTTP/1.1,[http/1.1]}{0.0.0.0:9081}",
                "2025-12-31 23:59:27.651 [main] INFO  org.eclipse.jetty.server.Server - Started @4221ms",
                "2025-12-31 23:59:27.651 [main] INFO  c.quorum.tessera.server.JerseyServer - Started http://127.0.0.1:9081",
                "2025-12-31 23:59:27.651 [main] INFO  c.quorum.tessera.server.JerseyServer - WADL http://127.0.0.1:9081/application.wadl",
                "ERROR: Cause is Unix socket path too long",
                code=2,
            ),
            "quorumengineering/tessera:23.4.0",
            args=["-configfile", "/config/tessera-config.json", "-o", f"serverConfigs[1].serverAddress=unix:{_TESSERA_HOME}/tm.ipc"],
        ),
    ),
)  # fmt: skip
