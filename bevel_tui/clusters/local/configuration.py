"""Generate the kubeconfig and the configuration for kind, CoreDNS and containerd. All functions are pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.clusters.local_networks import API_PORT, LOOPBACK, LocalCluster
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.names_and_ports import p2p_range

#: containerd reads each registry's address from a subfolder of this folder
REGISTRY_FOLDER = "/etc/containerd/certs.d"
#: how many p2p ports to publish in advance for nodes added later; docker runs one process per port
_SPARE_PORTS = 41

#: Leader election is unnecessary with a single node. With it, the controller manager and the scheduler exit when the
#: machine is busy, and then wait for their own lease after restarting.
_NO_ELECTION = """\
kind: ClusterConfiguration
controllerManager: {extraArgs: {leader-elect: "false"}}
scheduler: {extraArgs: {leader-elect: "false"}}
"""
_CLUSTER_ZONE = """\
.:53 {
    errors
    health
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
    }
    forward . /etc/resolv.conf
    loop
}
"""
_DOMAIN_ZONE = """\
%s:53 {
    template IN A {
        answer "{{ .Name }} 30 IN A %s"
    }
    template ANY ANY {
        rcode NOERROR
    }
}
"""


def list_node_ports(network: Network, plan: Plan, cluster: str) -> list[int]:
    """Return the kind node's ports to publish on this machine.

    The list includes spare peer-to-peer ports, because ports cannot be added to an existing container.
    """
    ports = {endpoint.port for endpoint in plan.endpoints if endpoint.cluster == cluster and endpoint.exposed}
    p2p_ports = p2p_range(network)
    if not ports.isdisjoint(p2p_ports):
        ports.update(p2p_ports[:_SPARE_PORTS])
    return sorted(ports | {80, 443, API_PORT})


def build_kind_config(cluster: LocalCluster) -> dict[str, object]:
    """Return the configuration for `kind create cluster`."""
    mappings = [
        {"containerPort": port, "hostPort": published_port, "listenAddress": LOOPBACK}
        for port, published_port in cluster.ports.items()
        if port != API_PORT
    ]
    return {
        "kind": "Cluster",
        "apiVersion": "kind.x-k8s.io/v1alpha4",
        # With the host's search domains, pods would query the host's resolver before resolving a ledger hostname.
        "networking": {"apiServerAddress": LOOPBACK, "apiServerPort": cluster.ports[API_PORT], "dnsSearch": []},
        "nodes": [{"role": "control-plane", "extraPortMappings": mappings}],
        "kubeadmConfigPatches": [_NO_ELECTION],
        "containerdConfigPatches": [
            f'[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "{REGISTRY_FOLDER}"'
        ],
    }


def render_corefile(domains: Mapping[str, str]) -> str:
    """Return a CoreDNS configuration that resolves every name in each domain to that domain's address."""
    return _CLUSTER_ZONE + "".join(_DOMAIN_ZONE % entry for entry in sorted(domains.items()))


def merge_kubeconfigs(documents: Mapping[str, Mapping[str, Any]]) -> dict[str, object]:
    """Merge kind's kubeconfigs into one. `documents` is keyed by the name to give each context."""
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{**document["clusters"][0], "name": name} for name, document in documents.items()],
        "users": [{**document["users"][0], "name": name} for name, document in documents.items()],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in documents],
    }
