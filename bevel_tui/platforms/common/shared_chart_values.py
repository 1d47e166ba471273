"""Build the values that all platforms' charts share: Vault, storage, images and pod placement.

All of Bevel's charts have the same `global` tree and the same subcharts.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.common.chart_values import PROVISIONERS
from bevel_tui.records.network import Cluster, Network, Organization
from bevel_tui.records.steps import (
    ClusterFact,
)

VAULT_CA = "vault-ca"
#: what the placeholder charts run instead of the token proxy's script
PROXY_PLACEHOLDER = "// rpc_proxy.js"


def chart_provider(cluster: Cluster) -> str:
    """Return the value for global.cluster.provider.

    Bevel derives a provisioner and default parameters from a provider that it knows. If the preset sets its own
    provisioner or class, the two would get mixed, so the value is ``other`` in that case.
    """
    chosen = cluster.storage.provisioner is not None or cluster.storage.class_name is not None
    return "other" if chosen and cluster.provider in PROVISIONERS else cluster.provider


def storage_values(cluster: Cluster) -> dict[str, object]:
    """Return the `storage` values that select a cluster's provisioner.

    Volumes are bound when their first pod is scheduled. Node-local provisioners (k3s, kind) require this, and in
    multi-zone clusters it keeps the volume in the pod's zone.
    """
    values: dict[str, object] = {
        "volumeBindingMode": "WaitForFirstConsumer",
        "allowedTopologies": {"enabled": False},
    }
    storage = cluster.storage
    provider = chart_provider(cluster)
    if storage.provisioner is not None:
        values["provisioner"] = storage.provisioner
        if storage.parameters:
            values["parameters"] = {provider: dict(storage.parameters)}
    elif storage.class_name is not None or provider not in PROVISIONERS:
        values["provisioner"] = ClusterFact("provisioner", storage.class_name)
        values["parameters"] = {provider: ClusterFact("parameters", storage.class_name)}
    return values


def vault_values(network: Network, organization: Organization, platform: str, *, first: bool) -> dict[str, object]:
    """Return the `global.vault` values, with a separate auth path and secret prefix for each organization.

    `platform` selects the policy that the first release in the namespace writes. An unknown platform would get an empty
    policy.
    """
    policy = {"network": platform} if first else {}
    if network.vault is None:
        return {"type": "kubernetes", **policy}
    name = f"{network.name}-{organization.name}"
    return {
        "type": "hashicorp",
        **policy,
        "address": network.vault.address,
        "authPath": name,
        "secretEngine": network.vault.secret_engine,
        "secretPrefix": f"data/{name}",
        "role": "vault-role",
        **({"tls": VAULT_CA} if network.vault.ca is not None else {}),
    }


def global_values(
    network: Network,
    organization: Organization,
    *,
    platform: str,
    account: str,
    proxy: Mapping[str, object] | None = None,
    first: bool = False,
) -> dict[str, object]:
    """Return the `global` values.

    Set `first` for the first release in a namespace, which configures access to Vault.
    """
    cluster = network.cluster(organization.cluster)
    cluster_values: dict[str, object] = {"provider": chart_provider(cluster), "cloudNativeServices": False}
    if first and network.vault is not None:
        url = network.vault.kubernetes_urls.get(cluster.name)
        cluster_values["kubernetesUrl"] = url if url is not None else ClusterFact("server")
    placed = placement_values(network)
    return {
        **({"placement": placed} if placed else {}),
        **({"pullSecret": network.registry.pull_secret} if first and network.registry is not None else {}),
        "serviceAccountName": account,
        "cluster": cluster_values,
        "vault": vault_values(network, organization, platform, first=first),
        **({"proxy": dict(proxy)} if proxy is not None else {}),
    }


def placement_values(network: Network) -> dict[str, object]:
    """Return the preset's ``nodeSelector`` and ``tolerations``, if any, for gateways and for the `POD_PLACEMENT` patch."""
    values: dict[str, object] = {}
    if network.placement.node_selector:
        values["nodeSelector"] = dict(network.placement.node_selector)
    if network.placement.tolerations:
        values["tolerations"] = [
            toleration.model_dump(exclude_none=True) for toleration in network.placement.tolerations
        ]
    return values


def image_values(network: Network) -> dict[str, object]:
    """Return ``{"pullSecret": ...}`` if the preset has a registry, or an empty dict otherwise."""
    return {} if network.registry is None else {"pullSecret": network.registry.pull_secret}


def with_images(network: Network, values: dict[str, Any], *sub_charts: str) -> dict[str, Any]:
    """Add the pull secret to a chart's values and to those of its subcharts, which do not inherit it."""
    images = image_values(network)
    if images:
        for tree in (values, *(values.setdefault(name, {}) for name in sub_charts)):
            tree["image"] = {**tree.get("image", {}), **images}
    return values
