"""Adapt a preset for deployment to local clusters.

The preset may be a production one, so everything that refers to other machines is replaced: contexts, domains, DNS
servers and provider-specific settings.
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
    """Return a local cluster's domain. It is under ``.test``, so it cannot exist in public DNS."""
    return f"{cluster}.example.test"


def use_local_clusters(network: Network) -> Network:
    """Return the network adapted to run on local clusters, which do not have to exist yet.

    Raise BevelError(USAGE) if the network uses Vault.
    """
    if network.vault is not None:
        raise BevelError(
            Code.USAGE,
            "Local clusters cannot use Vault: they would overwrite the keys of any network with the same name.",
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
        # Up to kind 0.32, the network plugin has too little CPU to enforce policies, so connections time out.
        network = network.model_copy(update={"pods": network.pods.model_copy(update={"network_policy": False})})
    return network if network.pods.size else with_small_size(network, [cluster.name for cluster in clusters])


def _has_default_policies(name: str) -> bool:
    """Return whether a local network with this name already exists and uses the default NetworkPolicies.

    Such a network must keep its policies, although they are disabled by default for new local networks.
    """
    try:
        return load(str(locate_preset(name))).pods.network_policy is None
    except BevelError:
        return False


def has_other_clusters(network: Network, kubeconfig: str | None) -> bool:
    """Return whether any of the preset's contexts exists and is not local. Assume so if a kubeconfig cannot be read."""
    try:
        return not is_local(network) and any(
            context.name == cluster.context
            for cluster in network.clusters
            for context in contexts.read(cluster.kubeconfig or kubeconfig).contexts
        )
    except BevelError:
        return True
