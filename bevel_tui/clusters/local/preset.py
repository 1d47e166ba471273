"""A preset as it is deployed to local clusters.

A preset may be that of production. So everything that leads to other machines is replaced: contexts, domains, DNS servers, and what
only the provider of a cluster has.
"""

from __future__ import annotations

from bevel_tui.clusters.kube import contexts
from bevel_tui.clusters.local_networks import is_local, locate_kubeconfig, locate_preset, name_context
from bevel_tui.network.defaults import resolve_defaults, with_small_size
from bevel_tui.network.load import load
from bevel_tui.network.model import Cluster, Network
from bevel_tui.plan.pod_settings import has_restricted_pods
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Dns


def name_domain(cluster: str) -> str:
    """Return the domain of a local cluster. Public DNS cannot have it."""
    return f"{cluster}.example.test"


def use_local_clusters(network: Network) -> Network:
    """Return the network in its local clusters, which need not exist. Raises BevelError(USAGE)."""
    if network.vault is not None:
        raise BevelError(
            Code.USAGE,
            "Local clusters cannot use Vault: their keys would replace those of another network of this name.",
            remedy="Remove `vault` from a copy of the preset, and deploy that.",
        )
    clusters = tuple(
        Cluster(
            name=cluster.name,
            context=name_context(network.name, cluster.name),
            kubeconfig=str(locate_kubeconfig(network.name)),
            domain=cluster.domain and name_domain(cluster.name),
            provider="kind",
            pods=cluster.pods,
        )
        for cluster in network.clusters
    )
    exposure = network.exposure.model_copy(update={"source_ranges": ()})
    network = network.model_copy(update={"clusters": clusters, "dns": Dns(), "exposure": exposure})
    if network.gateway.type == "gateway-api":  # a new cluster has no Gateway
        network = network.model_copy(update={"gateway": network.gateway.model_copy(update={"type": "haproxy"})})
    if not has_restricted_pods(resolve_defaults(network)):
        return network
    if network.pods.network_policy is None and not _has_default_policies(network.name):
        # Up to kind 0.32, its network plugin has too little processor time for policies, and connections time out.
        network = network.model_copy(update={"pods": network.pods.model_copy(update={"network_policy": False})})
    return network if network.pods.size else with_small_size(network, [cluster.name for cluster in clusters])


def _has_default_policies(name: str) -> bool:
    """Whether a local network of this name exists, and got its NetworkPolicies by default. It keeps them."""
    try:
        return load(str(locate_preset(name))).pods.network_policy is None
    except BevelError:
        return False


def has_other_clusters(network: Network, kubeconfig: str | None) -> bool:
    """Whether a context of the preset exists and is not local. A kubeconfig that cannot be read may have one."""
    try:
        return not is_local(network) and any(
            context.name == cluster.context
            for cluster in network.clusters
            for context in contexts.read(cluster.kubeconfig or kubeconfig).contexts
        )
    except BevelError:
        return True
