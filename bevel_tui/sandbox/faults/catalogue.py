"""All faults by name, each with the expected diagnosis."""

from __future__ import annotations

from bevel_tui.sandbox.simulated_platforms import load_faults
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.fault import Fault, says

_PULL = 'failed to pull and unpack image "{image}": failed to resolve reference "{image}": '
_NODES = (
    "0/3 nodes are available: 3 {why}. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
)


def _pull_fault(name: str, code: str, description: str, message: str, reason: str = "ErrImagePull") -> Fault:
    return Fault(name, code, description, FaultEffect("pull", reason, message))


def _scheduling_fault(name: str, code: str, description: str, reason: str) -> Fault:
    return Fault(name, code, description, FaultEffect("schedule", "Unschedulable", _NODES.replace("{why}", reason)))


FAULTS: tuple[Fault, ...] = (
    _pull_fault(
        "image-missing", "POD-IMG-NOTFOUND", "the registry does not have the image", f"{_PULL}{{image}}: not found"
    ),
    _pull_fault(
        "image-denied",
        "POD-IMG-AUTH",
        "the registry denies access",
        f"{_PULL}failed to authorize: failed to fetch anonymous token: "
        "unexpected status from GET request to https://registry.example.com/token: 401 Unauthorized",
    ),
    _pull_fault(
        "image-rate",
        "POD-IMG-RATE",
        "the registry's rate limit is reached",
        "failed to copy: httpReadSeeker: failed open: unexpected status code 429 Too Many Requests - Server "
        "message: toomanyrequests: You have reached your unauthenticated pull rate limit.",
    ),
    _pull_fault(
        "image-timeout",
        "POD-IMG-TIMEOUT",
        "the registry does not answer",
        f'{_PULL}failed to do request: Head "https://registry.example.com/v2/": dial tcp 203.0.113.7:443: i/o timeout',
    ),
    _pull_fault(
        "image-name",
        "POD-IMG-NAME",
        "the image's name is refused",
        'Failed to apply default image tag "{image}": couldn\'t parse image name "{image}": invalid reference format',
        "InvalidImageName",
    ),
    says("crash", "POD-CRASH", "a container ends with an error", "error: unknown option --frobnicate", part="main"),
    says("init-crash", "POD-INIT", "an init container ends with an error", "error: unknown option --frobnicate"),
    Fault(
        "out-of-memory",
        "POD-OOM",
        "a container needs more memory than its limit",
        FaultEffect("run", "OOMKilled", "", (), 137),
    ),
    Fault(
        "start-error",
        "POD-START",
        "a container's command does not exist",
        FaultEffect(
            "run",
            "StartError",
            "failed to create containerd task: failed to create shim task: OCI runtime create failed: "
            'runc create failed: unable to start container process: error during container init: exec: "besuu": '
            "executable file not found in $PATH",
            (),
            128,
        ),
    ),
    says(
        "vault-sealed",
        "VLT-SEALED",
        "Vault is sealed",
        'Vault token API call response: {"errors":["Vault is sealed"]}',
        "Error: Failed to obtain Vault token.",
    ),
    says(
        "vault-denied",
        "VLT-DENY",
        "Vault denies access",
        'Vault token API call response: {"errors":["permission denied"]}',
        "Error: Failed to obtain Vault token.",
        "Error Details: permission denied",
    ),
    says(
        "vault-unreachable",
        "VLT-NET",
        "pods cannot reach Vault",
        "curl: (7) Failed to connect to vault.example.com port 8200 after 3 ms: Couldn't connect to server",
    ),
    says(
        "vault-untrusted",
        "VLT-TLS",
        "pods do not trust Vault's certificate",
        "requesting https://vault.example.com:8200/v1/auth/login",
        "curl: (60) SSL certificate problem: unable to get local issuer certificate",
    ),
    says("no-egress", "POD-EGRESS", "pods cannot reach the Internet", "curl: (6) Could not resolve host: dl.k8s.io"),
    says(
        "unknown-os",
        "POD-OS",
        "the scripts do not support the image's distribution",
        "Unsupported Linux distribution: arch",
    ),
    says(
        "wrong-architecture",
        "POD-IMG-ARCH",
        "the image is for another processor",
        "exec /usr/local/bin/node: exec format error",
        part="main",
    ),
    says(
        "disk-full",
        "PVC-FULL",
        "a volume is full",
        "write /data/chain/000012.log: No space left on device",
        part="main",
    ),
    says(
        "old-data",
        "DATA-OLD",
        "a volume has the data of another ledger",
        "Fatal: Failed to write genesis block: database contains incompatible genesis (have 9a1b, new 77cd)",
        part="main",
    ),
    says(
        "certificate-address",
        "CERT-ADDRESS",
        "a certificate is for another address",
        "Error: tls: failed to verify certificate: x509: certificate is valid for ca.org, not ca.org.east.example.com",
    ),
    says(
        "certificate-unknown",
        "CERT-UNKNOWN",
        "an unknown CA signed a certificate",
        "Error: tls: failed to verify certificate: x509: certificate signed by unknown authority",
    ),
    says(
        "name-unresolved",
        "POD-RESOLVE",
        "a pod cannot resolve a name",
        "dial tcp: lookup ca.elsewhere.example.com on 10.96.0.10:53: no such host",
    ),
    says(
        "connection-refused",
        "POD-CONNECT",
        "a component does not answer",
        "Error: enroll failed: dial tcp ca.elsewhere.example.com:7054: connect: connection refused",
    ),
    says(
        "role-missing",
        "POD-RBAC",
        "a ServiceAccount lacks a permission",
        'Error from server (Forbidden): secrets is forbidden: User "system:serviceaccount:org:vault-auth" cannot '
        'create resource "secrets" in API group "" in the namespace "org"',
    ),
    *load_faults(),
    says(
        "licence",
        "GW-LIC",
        "the Edge Stack has no licence",
        'time="2024-09-02 15:10:01" level=error msg="error reading license key: '
        'open /.config/ambassador/license-key: no such file or directory"',
        part="main",
    ),
    Fault(
        "token-missing",
        "VLT-TOKEN",
        "Secret roottoken is missing",
        FaultEffect("configure", "CreateContainerConfigError", 'secret "roottoken" not found'),
    ),
    Fault(
        "secret-missing",
        "POD-CFG",
        "a Secret of the environment is missing",
        FaultEffect("configure", "CreateContainerConfigError", 'secret "node-keys" not found'),
    ),
    Fault(
        "mount-key",
        "MOUNT-FAIL",
        "a mounted Secret lacks a key",
        FaultEffect(
            "mount",
            "FailedMount",
            'MountVolume.SetUp failed for volume "certs" : references non-existent secret key: tls.crt',
        ),
    ),
    Fault(
        "volume-attached",
        "POD-ATTACH",
        "a volume is attached to another node",
        FaultEffect(
            "mount",
            "FailedAttachVolume",
            'Multi-Attach error for volume "pvc-1" Volume is already exclusively attached to one node and can\'t be '
            "attached to another",
        ),
    ),
    Fault(
        "pod-network",
        "POD-SANDBOX",
        "the network plugin fails",
        FaultEffect(
            "mount",
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"3f2a": plugin type="calico" failed (add): stat /var/lib/calico/nodename: no such file or directory',
        ),
    ),
    _scheduling_fault("no-cpu", "POD-SCHED-CPU", "no node has enough CPU", "Insufficient cpu"),
    _scheduling_fault("no-memory", "POD-SCHED-MEM", "no node has enough memory", "Insufficient memory"),
    _scheduling_fault("nodes-full", "POD-SCHED-TOOMANY", "every node runs as many pods as it may", "Too many pods"),
    _scheduling_fault(
        "taint", "POD-SCHED-TAINT", "every node has a taint", "node(s) had untolerated taint {dedicated: db}"
    ),
    _scheduling_fault(
        "selector", "POD-SCHED-AFFINITY", "no node has the labels", "node(s) didn't match Pod's node affinity/selector"
    ),
    _scheduling_fault(
        "host-port",
        "POD-SCHED-PORT",
        "the host port is in use",
        "node(s) didn't have free ports for the requested pod ports",
    ),
    _scheduling_fault(
        "zone", "POD-SCHED-VOLUME", "the volume is in another zone", "node(s) had volume node affinity conflict"
    ),
    Fault(
        "provisioner",
        "PVC-PROV",
        "volumes cannot be created",
        FaultEffect(
            "provision",
            "ProvisioningFailed",
            'failed to provision volume with StorageClass "standard": rpc error: '
            "code = ResourceExhausted desc = volume limit of this account is reached",
        ),
    ),
    Fault(
        "topology",
        "PVC-TOPOLOGY",
        "the class allows zones without nodes",
        FaultEffect(
            "provision",
            "ProvisioningFailed",
            'failed to provision volume with StorageClass "standard": error generating accessibility requirements: '
            "no available topology found",
        ),
    ),
    Fault(
        "load-balancer",
        "SVC-LBPEND",
        "load balancers get no address",
        FaultEffect(
            "balance",
            "SyncLoadBalancerFailed",
            "Error syncing load balancer: failed to ensure load balancer: "
            "could not find any suitable subnets for creating the ELB",
        ),
    ),
    Fault("record-missing", "DNS-RECORD", "the DNS records are not created", FaultEffect("type")),
    Fault("external-dns-missing", "DNS-NOEXT", "external-dns does not create records", FaultEffect("announce")),
    Fault(
        "record-wrong", "DNS-WRONG", "the DNS records lead elsewhere", FaultEffect("type", address="127.101.250.250")
    ),
    Fault("quota", "QUOTA", "new namespaces get a quota that allows no pods", script="quota"),
    Fault("limit-range", "LIMIT", "new namespaces get a LimitRange that no pod meets", script="limit_range"),
    Fault(
        "pod-security", "POD-SECURITY", "new namespaces have the Pod Security level restricted", script="pod_security"
    ),
    Fault(
        "security-constraint",
        "POD-SCC",
        "OpenShift's constraints refuse pods that run as root",
        script="security_constraint",
    ),
    Fault("webhook-denies", "WH-DENIED", "a policy of the cluster refuses pods", script="webhook_denies"),
    Fault("create-refused", "WL-CREATE", "the API server cannot create pods", script="create_refused"),
    Fault(
        "namespace-stuck", "NS-TERMINATING", "a finalizer blocks the deletion of a namespace", script="namespace_stuck"
    ),
    Fault("volume-lost", "PVC-LOST", "the volume behind a claim was deleted", script="claim_lost"),
    Fault("service-selector", "SVC-SELECTOR", "a Service selects labels that no pod has", script="service_selector"),
    Fault("job-suspended", "JOB-SUSPENDED", "a Job is suspended", script="job_suspended"),
    Fault("scaled-down", "WL-ZERO", "a Deployment is scaled to 0", script="scaled_down"),
    Fault("ingress-class", "ING-CLASS", "an Ingress has a class that no controller serves", script="ingress_class"),
    Fault("ingress-backend", "ING-BACKEND", "the Service of an Ingress does not exist", script="ingress_backend"),
    Fault("certificate-expired", "TLS-EXPIRED", "a route's certificate has expired", script="certificate_expired"),
    Fault("helm-killed", "HELM-PENDING", "a Helm process was killed while it was running", script="helm_pending"),
    Fault("helm-failed", "HELM-FAILED", "a Helm release has failed", script="helm_failed"),
    Fault("node-down", "NODE-NOTREADY", "a node does not report its status", script="node_down"),
    Fault("node-pressure", "NODE-PRESSURE", "a node is short of memory", script="node_pressure"),
    Fault("node-network", "NODE-NETWORK", "a node has no pod network", script="node_network"),
    Fault("cordoned", "NODE-CORDONED", "all nodes are cordoned", script="cordoned"),
    Fault("webhook-down", "WH-DOWN", "an admission webhook does not run", script="webhook_down"),
    Fault("no-storage-class", "PVC-NOSC", "no StorageClass is the default", script="no_storage_class"),
    Fault("cluster-dns", "CLUSTER-DNS", "the cluster's DNS server does not run", script="cluster_dns"),
    Fault("definition-clash", "CRD-NOTREADY", "a custom resource definition is not accepted", script="crd_clash"),
    Fault("conversion-down", "CRD-CONVERSION", "a conversion webhook does not run", script="conversion_down"),
    Fault("partition", "NET-PARTITION", "a firewall drops all packets between the clusters", script="partition"),
    Fault("one-way", "NET-PARTITION", "the pods of a cluster cannot connect to other clusters", script="one_way"),
    Fault("hung", "POD-HUNG", "a program accepts connections and never answers", FaultEffect("answer")),
    Fault("late-rounds", "LEDGER-ROUNDS", "the round timeouts of validators have grown", FaultEffect("vote")),
    Fault("api-slow", "API-SLOW", "the API server takes seconds to answer", script="api_slow"),
    Fault("clock", "API-SKEW", "the cluster's clock is ten minutes ahead", script="clock"),
    Fault("denied", "AUTH-DENIED", "the user has no permissions in the cluster", script="denied"),
    Fault("rights", "RBAC-READ", "the user has no permission to list Services", script="rights"),
    Fault("api-down", "API-DOWN", "the API server only answers the simulator", script="api_down"),
    Fault("expired", "AUTH-EXPIRED", "the API server does not accept the credentials", script="expired"),
)

BY_NAME: dict[str, Fault] = {fault.name: fault for fault in FAULTS}
