"""Load balancers that a cloud or a controller does not provide."""

from __future__ import annotations

from typing import Any

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    AWS_CONTROLLER,
    PENDING_GATEWAY,
    behind_annotated_gateway,
    behind_gateway,
    cluster_component,
    crash,
    event,
    make_metadata,
    merge,
    node,
    pod,
    refused_by_controller,
    running_pod,
    snapshot_of,
    time_ago,
)
from tests.diagnosis.reported.checks import failed_check
from tests.diagnosis.reported.fault import (
    GITHUB,
    OR_NO_REMEDY,
    REAL_CONTROL_PLANE,
    Objects,
    RecordedFault,
    ReportedFault,
)

_PENDING_BALANCER = {
    "metadata": make_metadata("gateway"),
    "spec": {"type": "LoadBalancer"},
    "status": {"loadBalancer": {}},
}
_NO_FREE_PORTS = (
    "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports. preemption: "
    "0/1 nodes are available: 1 No preemption victims found for incoming pod."
)
_HTTP_PORTS = [{"port": 80}, {"port": 443}]
_EXCLUDED_NODE = node(name="worker-1")
_EXCLUDED_NODE["metadata"]["labels"] = {"node.kubernetes.io/exclude-from-external-load-balancers": ""}


def _balancer(name: str, namespace: str, *addresses: str) -> dict[str, object]:
    ingress = {"loadBalancer": {"ingress": [{"ip": address} for address in addresses]}}
    return {
        "metadata": make_metadata(name, namespace),
        "spec": {"type": "LoadBalancer", "ports": _HTTP_PORTS},
        "status": ingress,
    }


def _gated() -> Snapshot:
    """A pod whose container is ready and that a load balancer should have called healthy."""
    gate = "target-health.elbv2.k8s.aws/k8s-org-node-a2b6b3aaf3"
    found = pod(phase="Running", state={"running": {"startedAt": time_ago(700)}})
    found["spec"]["readinessGates"] = [{"conditionType": gate}]
    found["status"]["containerStatuses"][0]["ready"] = True
    found["status"]["conditions"] = [
        {"type": "PodScheduled", "status": "True", "lastTransitionTime": time_ago(800)},
        {"type": "ContainersReady", "status": "True", "lastTransitionTime": time_ago(690)},
        {
            "type": "Ready",
            "status": "False",
            "reason": "ReadinessGatesNotReady",
            "lastTransitionTime": time_ago(800),
            "message": f'corresponding condition of pod readiness gate "{gate}" does not exist.',
        },
    ]
    return snapshot_of(Pod=[found], Event=[])


def _refused_by_cloud(message: str) -> Objects:
    """A Service without an address, and the error of the cloud."""
    text = f"Error syncing load balancer: failed to ensure load balancer: {message}"
    return merge({"Service": [PENDING_GATEWAY], "Event": [event("SyncLoadBalancerFailed", text, "Service/gateway")]})


def _gateway_with_two_protocols() -> Objects:
    given = behind_annotated_gateway()
    service = given["Service"][0]
    service["spec"]["ports"] = [{"name": "https", "port": 443, "protocol": "TCP"}, {"name": "quic", "port": 443, "protocol": "UDP"}]  # fmt: skip
    service["status"] = given["Ingress"][0]["status"] = {"loadBalancer": {}}
    said = (
        "Error syncing load balancer: failed to ensure load balancer: mixed protocol is not supported for LoadBalancer"
    )
    return merge(given, {"Event": [event("SyncLoadBalancerFailed", said, "Service/gateway")]})


def _controller_without_pods(message: str) -> Objects:
    (controller,) = cluster_component(AWS_CONTROLLER[0], "kube-system", AWS_CONTROLLER[1], fails=True)["Deployment"]
    controller["status"]["replicas"] = 0
    controller["status"]["conditions"].append({"type": "ReplicaFailure", "status": "True", "message": message})
    return merge(running_pod(), {"Deployment": [controller], "Service": [PENDING_GATEWAY]})


def _refused_balancer(message: str, **spec: Any) -> Objects:
    given = behind_gateway()
    service = given["Service"][0]
    service["spec"] |= spec
    service["status"] = given["Ingress"][0]["status"] = {"loadBalancer": {}}
    said = f"Error syncing load balancer: failed to ensure load balancer: {message}"
    return merge(given, {"Event": [event("SyncLoadBalancerFailed", said, "Service/gateway")]})


def _gateway_without_subnet(message: str) -> Objects:
    """The gateway asks Azure for an internal load balancer, names no subnet, and has no address."""
    given = behind_gateway()
    internal = "service.beta.kubernetes.io/azure-load-balancer-internal"
    given["Service"][0]["metadata"]["annotations"] = {internal: "true", f"{internal}-subnet": ""}
    given["Service"][0]["status"] = given["Ingress"][0]["status"] = PENDING_GATEWAY["status"]
    return merge(given, {"Event": [event("SyncLoadBalancerFailed", message, "Service/gateway")]})


def _gateway_without_address(error: str) -> Objects:
    """A gateway that asks for a static address and gets none."""
    given = behind_gateway()
    given["Service"][0]["spec"]["loadBalancerIP"] = "192.0.2.4"
    given["Service"][0]["status"] = given["Ingress"][0]["status"] = {"loadBalancer": {}}
    message = f"Error syncing load balancer: failed to ensure load balancer: {error}"
    return merge(given, {"Event": [event("SyncLoadBalancerFailed", message, "Service/gateway")]})


_OUTSIDE = 'Code="PrivateIPAddressNotInSubnet" Message="Private static IP address 10.0.4.45 does not belong to the range of subnet prefix 10.240.0.0/16."'


def _gateway_with_foreign_address() -> Objects:
    given = behind_gateway()
    service = given["Service"][0]
    service["metadata"]["annotations"] = {"service.beta.kubernetes.io/azure-load-balancer-internal": "true"}
    service["spec"]["loadBalancerIP"] = "10.0.4.45"
    service["status"] = given["Ingress"][0]["status"] = PENDING_GATEWAY["status"]
    return {**given, "Event": [event("CreateOrUpdateLoadBalancer", _OUTSIDE, "Service/gateway")]}


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "load-balancer-finds-no-subnet",
        f"{GITHUB}pahud/amazon-eks-workshop/issues/9",
        r"subnet",
        r"subnet.*tag|tag.*subnet",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    "Error syncing load balancer: failed to ensure load balancer: could not find any suitable subnets for creating the ELB",
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "address-of-another-service",
        f"{GITHUB}clastix/kamaji/issues/98",
        r"default/test|address.*in use",
        r"another address|sharing|allow-shared-ip",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "AllocationFailed",
                    'Failed to allocate IP for "org/gateway": can\'t change sharing key for "org/gateway", address also in use by default/test',
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "address-of-no-pool",
        f"{GITHUB}metallb/metallb/issues/173",
        r"no pool|192\.168\.0\.40",
        r"pool|address",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "AllocationFailed",
                    'Failed to allocate IP for "org/gateway": cannot assign "192.168.0.40" to "org/gateway", no pool owns that IP',
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "readiness-gate-never-set",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/1205",
        r"readiness gate|target-health\.elbv2",
        r"load balancer controller|readinessGate",
        "Pod/node-0",
        _gated(),
    ),
    ReportedFault(
        "two-security-groups-tagged",
        f"{GITHUB}hashicorp-education/learn-terraform-provision-eks-cluster/issues/85",
        r"security group",
        r"tag",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    "Error syncing load balancer: failed to ensure load balancer: "
                    "Multiple tagged security groups found for instance i-05f3a11329a20bb93; ensure only the k8s "
                    "security group is tagged; the tagged groups were sg-08ca90265d3402e6c(education-eks-node) "
                    "sg-04ad04b5d3bb35e66(eks-cluster-sg-education-eks)",
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "cluster-may-not-use-the-address",
        f"{GITHUB}Azure/AKS/issues/1945",
        r"publicIPAddresses/join/action",
        r"role|permission|rights",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    """Error syncing load balancer: failed to ensure load balancer: Code="LinkedAuthorizationFailed" Message="The client 'xxxxxx' with object id 'xxxxxx' has permission to perform action 'Microsoft.Network/loadBalancers/write' on scope '/subscriptions/xxxxxx/resourceGroups/xxxxxx/providers/Microsoft.Network/loadBalancers/kubernetes'; however, it does not have permission to perform action 'Microsoft.Network/publicIPAddresses/join/action' on the linked scope(s) '/subscriptions/xxxxxx/resourceGroups/xxxxxx/providers/Microsoft.Network/publicIPAddresses/xxxxxx' or the linked scope(s) are invalid.\"""",
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "no-second-address-family",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/157",
        r":::80",
        r"IPv6",
        "Pod/node-0",
        crash(
            "[WARNING] 055/065703 (45) : Can't open server state file '/var/state/haproxy/global': No such file or directory",
            "[ALERT] 055/065703 (45) : Starting frontend http: cannot create listening socket [:::80]",
        ),
    ),
    ReportedFault(
        "cloud-works-at-another-change",
        f"{GITHUB}gardener/gardener/issues/1533",
        r"another operation|PutLoadBalancerOperation",
        r"wait|tried again|retried",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    "Error syncing load balancer: failed to ensure load balancer: "
                    'Code="RetryableError" Message="A retryable error occurred." '
                    'Details=[{"code":"RetryableErrorDueToAnotherOperation","message":"Operation '
                    "PutLoadBalancerOperation (f0c4a1d9) is updating resource "
                    "/subscriptions/b15328d0/resourceGroups/shoot-name/providers/Microsoft.Network/loadBalancers/shoot-name. "
                    'The call can be retried in 11 seconds."}]',
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "address-of-another-subnet",
        f"{GITHUB}kubernetes/ingress-gce/issues/1057",
        r"192\.168\.130\.42",
        r"address|loadBalancerIP",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    "Error syncing load balancer: failed to ensure load balancer: "
                    "failed to create forwarding rule for load balancer (af0c4abc(monitoring/loki-lb)): "
                    "googleapi: Error 400: Invalid value for field 'resource.IPAddress': '192.168.130.42'. "
                    "Invalid IP address specified., invalid",
                    "Service/gateway",
                )
            ],
        ),
    ),
    ReportedFault(
        "address-of-another-project",
        f"{GITHUB}kubernetes/kubernetes/issues/22721",
        r"107\.178\.253\.100",
        r"address|loadBalancerIP",
        "Service/gateway",
        snapshot_of(
            Service=[_PENDING_BALANCER],
            Event=[
                event(
                    "SyncLoadBalancerFailed",
                    "Error syncing load balancer: failed to ensure load balancer: this gce project doesn't own the IP address: 107.178.253.100",
                    "Service/gateway",
                )
            ],
        ),
    ),
    RecordedFault(
        "gateway-finds-its-ports-taken",
        REAL_CONTROL_PLANE,
        r"traefik uses ports 80, 443",
        r"--disable traefik",
        "Service/gateway",
        merge(
            {
                "Service": [_balancer("gateway", "org"), _balancer("traefik", "kube-system", "192.0.2.7")],
                "Pod": [
                    {
                        "metadata": make_metadata(
                            "svclb-gateway-9ab3c1d7-4hr8w",
                            "kube-system",
                            labels={
                                "svccontroller.k3s.cattle.io/svcname": "gateway",
                                "svccontroller.k3s.cattle.io/svcnamespace": "org",
                            },
                        ),
                        "spec": {"containers": []},
                        "status": {
                            "phase": "Pending",
                            "conditions": [
                                {
                                    "type": "PodScheduled",
                                    "status": "False",
                                    "reason": "Unschedulable",
                                    "message": _NO_FREE_PORTS,
                                    "lastTransitionTime": time_ago(600),
                                }
                            ],
                        },
                    }
                ],
            }
        ),
        never=r"metallb|install a load balancer",
    ),
    RecordedFault(
        "load-balancer-controller-crashes",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/3937",
        r"aws-load-balancer-controller",
        r"VPC|metadata|hop|aws-load-balancer-controller",
        "Deployment/aws-load-balancer-controller Pod/aws-load-balancer-controller-6d4b-1 Service/gateway",
        merge(
            cluster_component(
                "aws-load-balancer-controller",
                "kube-system",
                "public.ecr.aws/eks/aws-load-balancer-controller:v2.9.1",
                "--cluster-name=prod",
                fails=True,
            ),
            {
                "Service": [
                    {**PENDING_GATEWAY, "spec": {**PENDING_GATEWAY["spec"], "loadBalancerClass": "service.k8s.aws/nlb"}}
                ]
            },
        ),
        {
            "kube-system/aws-load-balancer-controller-6d4b-1/aws-load-balancer-controller": (
                '{"level":"info","ts":"2024-11-07T09:15:44Z","msg":"version","GitVersion":"v2.9.1"}',
                '{"level":"error","ts":"2024-11-07T09:15:49Z","logger":"setup","msg":"unable to initialize AWS '
                'cloud","error":"failed to get VPC ID: failed to fetch VPC ID from instance metadata: '
                "error in fetching vpc id through ec2 metadata: get mac metadata: operation error ec2imds: "
                'GetMetadata, canceled, context deadline exceeded"}',
            )
        },
    ),
    RecordedFault(
        "no-cloud-controller",
        f"{GITHUB}poseidon/typhoon/issues/231",
        r"no load balancer address",
        r"controller",
        "Service/gateway",
        merge(running_pod(), {"Service": [PENDING_GATEWAY]}),
    ),
    RecordedFault(
        "node-unknown-to-the-cloud",
        f"{GITHUB}hetznercloud/hcloud-cloud-controller-manager/issues/139",
        r"missing prefix hcloud",
        r"provider ?id|cloud.provider|kubelet|has no known fix",
        "Service/gateway",
        merge(
            running_pod(),
            cluster_component(
                "hcloud-cloud-controller-manager",
                "kube-system",
                "docker.io/hetznercloud/hcloud-cloud-controller-manager:v1.8.1",
            ),
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "hcloud/loadBalancers.EnsureLoadBalancer: hcops/LoadBalancerOps.ReconcileHCLBTargets: "
                        "hcops/providerIDToServerID: missing prefix hcloud://:",
                        "Service/gateway",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "no-location-for-the-load-balancer",
        f"{GITHUB}cicdteam/terraform-hcloud-k3s/issues/8",
        r"location",
        r"annotation|location",
        "Service/gateway",
        merge(
            running_pod(),
            cluster_component(
                "hcloud-cloud-controller-manager",
                "kube-system",
                "docker.io/hetznercloud/hcloud-cloud-controller-manager:v1.8.1",
            ),
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "hcloud/loadBalancers.EnsureLoadBalancer: hcops/LoadBalancerOps.Create: "
                        "neither load-balancer.hetzner.cloud/location nor "
                        "load-balancer.hetzner.cloud/network-zone set",
                        "Service/gateway",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "address-pool-exhausted",
        f"{GITHUB}hetznercloud/hcloud-cloud-controller-manager/issues/69",
        r"no available IPs|address pool .*exhausted",
        r"pool|address",
        "Service/gateway",
        merge(
            running_pod(),
            cluster_component("controller", "metallb-system", "quay.io/metallb/controller:v0.14.5"),
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "AllocationFailed",
                        'Failed to allocate IP for "org/gateway": no available IPs',
                        "Service/gateway",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "region-misspelt",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/2772",
        r"elasticloadbalancing\.sa-east1|no such host|resolve",
        r"region|name|DNS",
        "Service/gateway Pod/aws-load-balancer-controller-6d4b-1",
        refused_by_controller(
            *AWS_CONTROLLER,
            "FailedBuildModel",
            "Failed build model due to RequestError: send request failed caused by: "
            'Post "https://elasticloadbalancing.sa-east1.amazonaws.com/": dial tcp: '
            "lookup elasticloadbalancing.sa-east1.amazonaws.com on 10.100.0.10:53: no such host",
        ),
    ),
    RecordedFault(
        "cloud-refuses-the-targets",
        f"{GITHUB}hetznercloud/hcloud-cloud-controller-manager/issues/1074",
        r"cloud target was not found",
        r"version|controller|target|node" + OR_NO_REMEDY,
        "Service/gateway",
        refused_by_controller(
            "hcloud-cloud-controller-manager",
            "docker.io/hetznercloud/hcloud-cloud-controller-manager:v1.8.1",
            "SyncLoadBalancerFailed",
            "Error syncing load balancer: failed to ensure load balancer: "
            "hcloud/loadBalancers.EnsureLoadBalancer: hcops/LoadBalancerOps.ReconcileHCLBTargets: "
            "target worker-1: cloud target was not found (invalid_input, f143de36ce01464cd1a13300956c7094)",
        ),
    ),
    RecordedFault(
        "cloud-makes-no-load-balancer-in-time",
        f"{GITHUB}Azure/AKS/issues/1692",
        r"timed out|in time",
        r"cloud|again|provider|answers" + OR_NO_REMEDY,
        "Service/gateway",
        refused_by_controller(
            "cloud-controller-manager",
            "mcr.microsoft.com/oss/kubernetes/azure-cloud-controller-manager:v1.30",
            "SyncLoadBalancerFailed",
            "Error syncing load balancer: failed to ensure load balancer: timed out waiting for the condition",
        ),
    ),
    RecordedFault(
        "cloud-lost-the-load-balancer",
        f"{GITHUB}ovh/terraform-ovh-publiccloud-k8s/issues/70",
        r"Resource not found",
        r"cloud|provider|load balancer|controller" + OR_NO_REMEDY,
        "Service/gateway",
        refused_by_controller(
            "openstack-cloud-controller-manager",
            "registry.k8s.io/provider-os/openstack-cloud-controller-manager:v1.30",
            "CreatingLoadBalancerFailed",
            "Error creating load balancer (will retry): error getting LB for service org/gateway: Resource not found",
        ),
    ),
    RecordedFault(
        "load-balancer-without-nodes",
        f"{GITHUB}hetznercloud/hcloud-cloud-controller-manager/issues/769",
        r"no available nodes|exclude-from-external-load-balancers",
        r"exclude-from-external-load-balancers",
        "Service/gateway Node/worker-1",
        merge(
            running_pod(),
            {
                "Service": [{**PENDING_GATEWAY, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}}}],
                "Node": [_EXCLUDED_NODE],
                "Event": [
                    event("UnAvailableLoadBalancer", "There are no available nodes for LoadBalancer", "Service/gateway")
                ],
            },
        ),
        {},
        (failed_check("tcp-connect", "tcp-refused", "port 443 refuses the connection"),),
    ),
    RecordedFault(
        "cloud-still-builds-the-load-balancer",
        f"{GITHUB}skupperproject/skupper/issues/1023",
        r"PENDING_CREATE",
        r"wait|cloud|provider",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "load balancer 5d1f7c0e is not ACTIVE, current provisioning status: PENDING_CREATE",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "load-balancer-of-another-version",
        f"{GITHUB}harvester/harvester/issues/4401",
        r"loadbalancers\.meta\.k8s\.io",
        r"definition|version",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "create or update lb default/kubernetes-gateway-f4ea8a38 failed, error: "
                        "the server could not find the requested resource (post loadbalancers.meta.k8s.io)",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "network-card-of-a-node-failed",
        f"{GITHUB}kubernetes/kubernetes/issues/65025",
        r"is not in Succeeded state",
        r"kubenode3|interface|Azure|provider|cloud",
        "Service/gateway",
        _refused_by_cloud(
            "Cannot proceed with operation because resource "
            "/subscriptions/x/networkInterfaces/kubenode3_ni_default/ipConfigurations/ipconf1 used by resource "
            "/subscriptions/x/loadBalancers/test is not in Succeeded state. "
            "Resource is in Failed state and the last operation that updated/is updating the resource is "
            "PutNicOperation."
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "security-group-with-another-name",
        f"{GITHUB}kubernetes/kubernetes/issues/49389",
        r"networkSecurityGroups/k8scluster",
        r"k8scluster",
        "Service/gateway",
        _refused_by_cloud(
            "network.SecurityGroupsClient#Get: Failure responding to request: StatusCode=404 -- Original Error: "
            'autorest/azure: Service returned an error. Status=404 Code="ResourceNotFound" Message="The '
            "Resource 'Microsoft.Network/networkSecurityGroups/k8scluster' under resource group 'example' was "
            'not found."'
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "no-further-public-addresses",
        f"{GITHUB}Azure/ACS/issues/30",
        r"more than 20 public IP addresses",
        r"limit|quota|unused|release",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "Cannot create more than 20 public IP addresses with static allocation method for this "
                        "subscription in this region.",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "cloud-refuses-the-token",
        f"{GITHUB}digitalocean/digitalocean-cloud-controller-manager/issues/62",
        r"401|authenticate",
        r"token|credential|has no known fix",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "GET https://api.digitalocean.com/v2/load_balancers: 401 Unable to authenticate you.",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "cloud-finds-no-network",
        f"{GITHUB}apache/cloudstack/issues/7472",
        r"could not find network",
        r"name|network|has no known fix",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: could not find network",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "machine-of-the-balancer-not-running",
        f"{GITHUB}kubernetes/kubernetes/issues/74694",
        r"i-017bcxxx|not in running state",
        r"wait|running|start|terminat|instance|remove",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "CreatingLoadBalancerFailed",
                        "Error creating load balancer (will retry): failed to ensure load balancer for service "
                        "org/gateway: InvalidInstance: EC2 instance i-017bcxxx is not in running "
                        "state.\n\tstatus code: 400, request id: 89143a07-...",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "address-of-the-balancer-taken",
        f"{GITHUB}kubernetes/kubernetes/issues/18502",
        r"already reserved",
        r"loadBalancerIP|address|release|reserv",
        "Service/gateway",
        merge(
            {
                "Service": [{**PENDING_GATEWAY, "spec": {**PENDING_GATEWAY["spec"], "loadBalancerIP": "192.0.2.9"}}],
                "Event": [
                    event(
                        "CreatingLoadBalancerFailed",
                        "Error creating load balancer (will retry): Failed to create load balancer for service "
                        "org/gateway: error creating gce static IP address: googleapi: Error 400: "
                        "Invalid value for field 'resource.address': '192.0.2.9'. "
                        " Specified IP address is already reserved., invalid",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "account-with-its-maximum-of-load-balancers",
        f"{GITHUB}eficode-academy/kubernetes-katas/issues/115",
        r"TooManyLoadBalancers|maximum number of load balancers|quota",
        r"quota|limit|unused",
        "Service/gateway",
        refused_by_controller(
            *AWS_CONTROLLER,
            "FailedDeployModel",
            "Failed deploy model due to TooManyLoadBalancers: The maximum number of load balancers has been "
            "reached\n\tstatus code: 400, request id: ec8d6948-c0f8-412f-982c-639058c7d642",
        ),
    ),
    RecordedFault(
        "load-balancer-with-tcp-and-udp",
        f"{GITHUB}haproxytech/helm-charts/issues/280",
        r"mixed protocol|TCP and UDP",
        r"UDP|\bquic\b|protocol",
        "Service/gateway",
        _gateway_with_two_protocols(),
    ),
    RecordedFault(
        "balancer-policy-outdated",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/3944",
        r"DescribeListenerAttributes",
        r"DescribeListenerAttributes",
        "Service/gateway",
        refused_by_controller(
            *AWS_CONTROLLER,
            "FailedDeployModel",
            "Failed deploy model due to operation error Elastic Load Balancing v2: "
            "DescribeListenerAttributes, https response error StatusCode: 403, RequestID: "
            "e476513e-2c4e-41ce-b1d4-7b967aaac6d0, api error AccessDenied: User: "
            "arn:aws:sts::111122223333:assumed-role/eksctl-east-addon-iamserviceaccount-Role1/1731946561026787408 "
            "is not authorized to perform: elasticloadbalancing:DescribeListenerAttributes because no "
            "identity-based policy allows the elasticloadbalancing:DescribeListenerAttributes action",
        ),
    ),
    RecordedFault(
        "balancer-controller-without-account",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/2956",
        r"service ?account",
        r"create ServiceAccount",
        "Service/gateway Deployment/aws-load-balancer-controller ReplicaSet/aws-load-balancer-controller-6d4b",
        _controller_without_pods(
            'Error creating: pods "aws-load-balancer-controller-6d4b-" is forbidden: '
            "error looking up service account kube-system/aws-load-balancer-controller: "
            'serviceaccount "aws-load-balancer-controller" not found'
        ),
    ),
    RecordedFault(
        "balancer-without-session-affinity",
        f"{GITHUB}coder/enterprise-helm/pull/272",
        r"affinity",
        r"affinity.*\bspec\b",
        "Service/gateway",
        _refused_balancer("unsupported load balancer affinity: ClientIP", sessionAffinity="ClientIP"),
    ),
    RecordedFault(
        "security-group-with-its-maximum-of-rules",
        f"{GITHUB}kubernetes/kubernetes/issues/74828",
        r"rules ?per ?security",
        r"quota|limit|rules",
        "Service/gateway",
        _refused_balancer(
            'error authorizing security group ingress: "RulesPerSecurityGroupLimitExceeded: '
            "The maximum number of rules per security group has been reached.\\n\\tstatus code: 400, request id: "
            'a6f444a1-6b73-46e2-8821-cbc6b09038a3"'
        ),
    ),
    RecordedFault(
        "load-balancer-with-an-empty-subnet",
        f"{GITHUB}kubernetes/kubernetes/issues/74497",
        r"MissingJsonReferenceId|reference id is missing|subnet",
        r"subnet",
        "Service/gateway",
        _gateway_without_subnet(
            "Error syncing load balancer: failed to ensure load balancer: "
            "network.LoadBalancersClient#CreateOrUpdate: Failure sending request: "
            'StatusCode=0 -- Original Error: Code="InvalidRequestFormat" Message="Cannot parse the request." '
            'Details=[{"code":"MissingJsonReferenceId","message":"Value for reference id is missing. '
            'Path properties.frontendIPConfigurations[0].properties.subnet."}]'
        ),
    ),
    RecordedFault(
        "basic-address-on-a-standard-balancer",
        f"{GITHUB}MicrosoftDocs/azure-docs/issues/13935",
        r"\bsku\b",
        r"\bsku\b|Standard",
        "Service/gateway",
        _gateway_without_address(
            "Standard sku load balancer "
            "/subscriptions/55aa/resourceGroups/MC_east/providers/Microsoft.Network/loadBalancers/kubernetes "
            "cannot reference Basic sku publicIP "
            "/subscriptions/55aa/resourceGroups/MC_east/providers/Microsoft.Network/publicIPAddresses/gateway."
        ),
    ),
    RecordedFault(
        "fixed-address-outside-the-subnet",
        f"{GITHUB}MicrosoftDocs/azure-docs/issues/66270",
        r"NotInSubnet|range of subnet|outside.*subnet",
        r"loadBalancerIP|address.*subnet|internal-subnet",
        "Service/gateway",
        _gateway_with_foreign_address(),
    ),
)
