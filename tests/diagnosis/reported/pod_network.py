"""Network plugins that give a pod no network."""

from __future__ import annotations

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    cluster_component,
    component_with_replica_set,
    crashing_agent,
    crashing_node,
    event,
    merge,
    node,
    pod,
    pod_with_warning,
    snapshot_of,
    stuck_pod,
    time_ago,
    with_unready_set,
)
from tests.diagnosis.reported.fault import GITHUB, Objects, RecordedFault, ReportedFault

_NETWORK_AGENT = cluster_component("calico-node", "kube-system", "docker.io/calico/node:v3.29.1")
_NETWORK_AGENT["DaemonSet"] = [
    {**_NETWORK_AGENT.pop("Deployment")[0], "status": {"desiredNumberScheduled": 1, "numberReady": 0}}
]
_NETWORK_AGENT["Pod"][0]["metadata"]["ownerReferences"] = [
    {"kind": "DaemonSet", "name": "calico-node", "controller": True}
]
_NETWORK_AGENT["Pod"][0]["status"]["containerStatuses"][0]["ready"] = False
_NETWORK_AGENT["Pod"][0]["status"]["conditions"][0] = {
    "type": "Ready",
    "status": "False",
    "lastTransitionTime": time_ago(800),
}


def _without_plugin() -> Snapshot:
    """A node whose container runtime has no pod network."""
    found = node({"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}, Ready="False")
    found["status"]["conditions"][0] |= {
        "reason": "KubeletNotReady",
        "message": (
            "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady "
            "message:Network plugin returns error: cni plugin not initialized"
        ),
    }
    waits = pod(
        scheduled="0/1 nodes are available: 1 node(s) had untolerated taint(s). "
        "no new claims to deallocate, preemption: 0/1 nodes are available: "
        "1 Preemption is not helpful for scheduling."
    )
    return snapshot_of(Node=[found], Pod=[waits], Event=[])


def _flannel() -> Objects:
    """The DaemonSet of a network plugin that is ready."""
    given = cluster_component("kube-flannel-ds", "kube-flannel", "ghcr.io/flannel-io/flannel:v0.26.4")
    (owner,) = given.pop("Deployment")
    del owner["spec"]["replicas"]
    given["Pod"][0]["metadata"]["ownerReferences"][0] |= {"kind": "DaemonSet", "name": "kube-flannel-ds"}
    return {**given, "DaemonSet": [{**owner, "status": {"desiredNumberScheduled": 1, "numberReady": 1}}]}


def _beside_working_dns(agent: Objects) -> Objects:
    return merge(
        crashing_node()["objects"],
        component_with_replica_set("coredns", "kube-system", "coredns/coredns:1.11.1"),
        agent,
    )


def _unready_calico(message: str) -> Objects:
    given = crashing_agent("calico-node", "kube-system", "calico/node:v3.14.0")
    given["Pod"][0]["status"]["containerStatuses"][0] |= {
        "state": {"running": {"startedAt": time_ago(900)}},
        "restartCount": 0,
        "lastState": {},
    }
    return given | {"Event": [event("Unhealthy", message, "Pod/calico-node-x7k2p", namespace="kube-system")]}


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "no-free-pod-address",
        f"{GITHUB}aws/amazon-vpc-cni-k8s/issues/1791",
        r"address",
        r"subnet|addresses",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedCreatePodSandBox",
                    "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                    'sandbox "2585244756197a04": plugin type="aws-cni" name="aws-cni" failed (add): add cmd: '
                    "failed to assign an IP address to container",
                )
            ],
        ),
    ),
    ReportedFault(
        "node-without-network-plugin",
        f"{GITHUB}rancher/rke2/issues/4476",
        r"worker-1.*(?:network plugin|pod network|cni)",
        r"network plugin",
        "Node/worker-1",
        _without_plugin(),
    ),
    ReportedFault(
        "flannel-not-at-work",
        f"{GITHUB}flannel-io/flannel/issues/2232",
        r"flannel",
        r"flannel.*(?:pod|DaemonSet|log)|(?:pod|DaemonSet|log).*flannel",
        "Pod/node-0 Node/worker-1",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedCreatePodSandBox",
                    "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                    'sandbox "c981dd6fab7e7225": plugin type="flannel" failed (add): '
                    "loadFlannelSubnetEnv failed: open /run/flannel/subnet.env: no such file or directory",
                )
            ],
        ),
    ),
    ReportedFault(
        "network-agent-too-slow",
        f"{GITHUB}cilium/cilium/issues/16038",
        r"Cilium API client timeout",
        r"cilium|network plugin",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedCreatePodSandBox",
                    "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to set up sandbox "
                    'container "e8ab8ca00aaa" network for pod "node-0": '
                    'networkPlugin cni failed to set up pod "node-0_org" network: Unable to create endpoint: '
                    "Cilium API client timeout exceeded",
                )
            ],
        ),
    ),
    RecordedFault(
        "network-plugin-lost-its-token",
        f"{GITHUB}projectcalico/calico/issues/8379",
        r"calico.*unauthori[sz]ed|network plugin.s credentials",
        r"calico|network plugin",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedCreatePodSandBox",
                        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network "
                        'for sandbox "d9f4c91394d548cc": plugin type="calico" failed (add): '
                        "error getting ClusterInformation: connection is unauthorized: Unauthorized",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "multus-finds-no-network",
        f"{GITHUB}k8snetworkplumbingwg/multus-cni/issues/641",
        r"No networks found",
        r"network plugin|multus|cni",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "0e5b8d": Multus: [org/node-0]: error getting k8s network: GetCNIConfig: '
                "err in GetCNIConfigFromFile: No networks found in /etc/cni/multus/net.d",
            )
        ),
    ),
    RecordedFault(
        "bridge-port-down",
        f"{GITHUB}k8snetworkplumbingwg/multus-cni/issues/1276",
        r"lower-layer-down|bridge port",
        r"node|network plugin|interface",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "f1d5": plugin type="flannel" failed (add): failed to delegate add: '
                "bridge port in error state: lower-layer-down",
            )
        ),
    ),
    RecordedFault(
        "network-agent-hangs",
        f"{GITHUB}cilium/cilium/issues/39091",
        r"cilium.*time-?out|time-?out.*cilium",
        r"cilium",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "f225b469": plugin type="cilium-cni" failed (add): unable to create endpoint: '
                "Cilium API client timeout exceeded",
            )
        ),
    ),
    RecordedFault(
        "network-settings-cut-off",
        f"{GITHUB}Azure/aks-engine/issues/2064",
        r"unexpected end of JSON",
        r"network plugin|node|cni",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed create pod sandbox: rpc error: code = Unknown desc = failed to set up sandbox container "
                '"f11fd07d" network for pod "node-0": NetworkPlugin cni failed to set up pod "node-0_org" '
                "network: unexpected end of JSON input",
            )
        ),
    ),
    RecordedFault(
        "address-daemon-not-running",
        f"{GITHUB}projectcalico/calico/issues/4087",
        r"50051.*refused|AddNetwork",
        r"network plugin|aws-node|node worker-1",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "eade90ec": add cmd: Error received from AddNetwork gRPC call: rpc error: '
                'code = Unavailable desc = connection error: desc = "transport: '
                'Error while dialing dial tcp 127.0.0.1:50051: connect: connection refused"',
            )
        ),
    ),
    RecordedFault(
        "network-agent-not-ready",
        f"{GITHUB}projectcalico/calico/issues/9638",
        r"BIRD is not ready|calico-node",
        r"calico",
        "Pod/calico-node-6d4b-1 Pod/node-0 DaemonSet/calico-node",
        merge(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "eade90ec": plugin type="calico" failed (add): stat /var/lib/calico/nodename: '
                "no such file or directory: check that the calico/node container is running and has mounted "
                "/var/lib/calico/",
            ),
            _NETWORK_AGENT,
            {
                "Event": [
                    event(
                        "Unhealthy",
                        "Readiness probe failed: calico/node is not ready: BIRD is not ready: "
                        "Error querying BIRD: unable to connect to BIRDv4 socket: "
                        "dial unix /var/run/calico/bird.ctl: connect: connection refused",
                        "Pod/calico-node-6d4b-1",
                        namespace="kube-system",
                    )
                ]
            },
        ),
    ),
    RecordedFault(
        "flannel-has-not-written-its-subnet",
        f"{GITHUB}k3d-io/k3d/issues/1258",
        r"/run/flannel/subnet\.env",
        r"flannel",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"d1c07b38": plugin type="flannel" failed (add): open /run/flannel/subnet.env: '
            "no such file or directory",
        ),
        never=r"create (?:the file|/run)|--force",
    ),
    RecordedFault(
        "weave-does-not-answer",
        f"{GITHUB}weaveworks/weave/issues/3998",
        r"127\.0\.0\.1:6784",
        r"weave",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"713ed7fc": plugin type="weave-net" name="weave" failed (add): unable to allocate IP address: '
            'Post "http://127.0.0.1:6784/ip/713ed7fc": dial tcp 127.0.0.1:6784: connect: connection refused',
        ),
    ),
    RecordedFault(
        "network-plugin-without-the-api-server",
        f"{GITHUB}projectcalico/calico/issues/6716",
        r"10\.43\.0\.1",
        r"API server|kube-proxy|10\.43\.0\.1",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"5d8c43f3": plugin type="calico" failed (add): error getting ClusterInformation: '
            'Get "https://10.43.0.1:443/apis/crd.projectcalico.org/v1/clusterinformations/default": '
            "dial tcp 10.43.0.1:443: i/o timeout",
        ),
    ),
    RecordedFault(
        "network-plugin-killed",
        f"{GITHUB}coredns/coredns/issues/6091",
        r"signal: killed",
        r"memory|calico|load",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"f1f5708a": plugin type="calico" failed (add): netplugin failed with no error message: signal: '
            "killed",
        ),
    ),
    RecordedFault(
        "bridge-keeps-an-earlier-address",
        f"{GITHUB}kubernetes/kubernetes/issues/76070",
        r"cni0",
        r"cni0|bridge|reboot|restart the node",
        "Pod/node-0 Node/worker-1",
        with_unready_set(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "3603dc72589a415f2946505141e8712d31242c5b0cfe5f25299c8e611897f583": '
                'plugin type="flannel" failed (add): failed to delegate add: failed to set bridge addr: '
                '"cni0" already has an IP address different from 10.244.1.1/24',
            ),
            _flannel(),
        ),
    ),
    RecordedFault(
        "node-without-the-bridge-filter-module",
        f"{GITHUB}flannel-io/flannel/issues/2166",
        r"br_netfilter",
        r"modprobe|br_netfilter|kernel module",
        "Pod/kube-flannel-ds-x7k2p DaemonSet/kube-flannel-ds Node/worker-1",
        with_unready_set(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for "
                'sandbox "3603dc72589a415f2946505141e8712d31242c5b0cfe5f25299c8e611897f583": '
                'plugin type="flannel" failed (add): loadFlannelSubnetEnv failed: open /run/flannel/subnet.env: '
                "no such file or directory",
            ),
            crashing_agent("kube-flannel-ds", "kube-flannel", "ghcr.io/flannel-io/flannel:v0.26.3"),
        ),
        {
            "kube-flannel/kube-flannel-ds-x7k2p/kube-flannel-ds": (
                "I1231 23:59:19.561204       1 main.go:468] Found network config - Backend type: vxlan",
                "E1231 23:59:19.561310       1 main.go:268] Failed to check br_netfilter: "
                "stat /proc/sys/net/bridge/bridge-nf-call-iptables: no such file or directory",
            )
        },
    ),
    RecordedFault(
        "loopback-plugin-missing",
        f"{GITHUB}rancher/rke2/issues/7981",
        r"find plugin .loopback",
        r"install|/opt/cni",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"e9ba9aaa20c718f83f414472baaaefcc33413fd19b3e4968683e0251042cfae0": '
            'plugin type="loopback" failed (add): failed to find plugin "loopback" in path [/opt/cni/bin]',
        ),
    ),
    RecordedFault(
        "plugins-older-than-their-settings",
        f"{GITHUB}containerd/containerd/issues/6876",
        r"incompatible CNI",
        r"version|upgrade",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"e9ba9aaa20c718f83f414472baaaefcc33413fd19b3e4968683e0251042cfae0": '
            'plugin type="loopback" failed (add): incompatible CNI versions; config is "1.0.0", plugin supports '
            '["0.1.0" "0.2.0" "0.3.0" "0.3.1" "0.4.0"]',
        ),
    ),
    RecordedFault(
        "settings-of-a-removed-plugin",
        f"{GITHUB}openshift/openshift-ansible/issues/11953",
        r"calico/node",
        r"net\.d",
        "Pod/node-0",
        stuck_pod(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "
            '"e9ba9aaa20c718f83f414472baaaefcc33413fd19b3e4968683e0251042cfae0": '
            'plugin type="calico" failed (add): stat /var/lib/calico/nodename: no such file or directory: '
            "check that the calico/node container is running and has mounted /var/lib/calico/",
        ),
    ),
    RecordedFault(
        "calico-picks-the-wrong-interface",
        f"{GITHUB}projectcalico/calico/issues/3541",
        r"BGP not established",
        r"autodetect|179|interface",
        "Pod/calico-node-x7k2p DaemonSet/calico-node",
        _beside_working_dns(
            _unready_calico(
                "(combined from similar events): Readiness probe failed: "
                "2025-12-31 23:59:43.500 [INFO][5161] confd/health.go 177: "
                "Number of node(s) with BGP peering established = 0\ncalico/node is not ready: "
                "BIRD is not ready: BGP not established with 192.168.10.172,192.168.10.8"
            )
        ),
        {
            "org/node-0/node": (
                "Error: dial tcp: lookup orderer.org on 10.96.0.10:53: read udp 10.244.1.5:41234->10.96.0.10:53: i/o timeout",
            )
        },
    ),
    RecordedFault(
        "proxy-may-not-set-conntrack",
        f"{GITHUB}kubernetes/minikube/issues/11418",
        r"nf_conntrack_max",
        r"sysctl|maxPerCore|kernel",
        "Pod/kube-proxy-x7k2p DaemonSet/kube-proxy",
        _beside_working_dns(crashing_agent("kube-proxy", "kube-system", "k8s.gcr.io/kube-proxy:v1.20.2")),
        {
            "org/node-0/node": (
                "Error: dial tcp: lookup orderer.org on 10.96.0.10:53: read udp 10.244.1.5:41234->10.96.0.10:53: i/o timeout",
            ),
            "kube-system/kube-proxy-x7k2p/kube-proxy": (
                'W1231 23:59:17.443661       1 server_others.go:578] Unknown proxy mode "", assuming iptables proxy',
                "I1231 23:59:17.447366       1 conntrack.go:100] Set sysctl 'net/netfilter/nf_conntrack_max' to 524288",
                "F1231 23:59:17.447425       1 server.go:495] open /proc/sys/net/netfilter/nf_conntrack_max: permission denied",
            ),
        },
    ),
    RecordedFault(
        "kernel-without-virtual-interfaces",
        f"{GITHUB}cri-o/cri-o/issues/4878",
        r"veth",
        r"kernel|module|modprobe|reboot",
        "Pod/node-0 Node/worker-1",
        with_unready_set(
            pod_with_warning(
                "FailedCreatePodSandBox",
                "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to create pod network "
                "sandbox k8s_node-0_org_7c537d37-bc51-41e8-a146-fa163e420595_0(a4bf9de6d9998a7e03e0bab09fc3c31f2e822a76cc836e5ec23356d2a72c2812): "
                "failed to make veth pair: operation not supported",
            )
        ),
    ),
)
