"""Read the values of a release like its chart: the plan's values, or else the chart's defaults.

Manifests and planners read values by dotted path and give the chart's default for a missing one.
"""

from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.common.numbers import format_value
from bevel_tui.records.steps import ClusterFact, ReleaseStep

#: placeholder in a manifest for the provisioner of the cluster's default StorageClass; the engine replaces it before
#: the installation
CLUSTERS_PROVISIONER = "bevel-tui.dev/default-provisioner"


@functools.cache
def _split_path(path: str) -> tuple[str, ...]:
    return tuple(path.split("."))


def value(values: Mapping[str, object], path: str, default: object = None) -> Any:
    """The value at a dotted path. `default` if it is missing or null."""
    node: Any = values
    for part in _split_path(path):
        # a check for Mapping takes longer, and charts read hundreds of thousands of values in a large plan
        if not (type(node) is dict or isinstance(node, Mapping)) or part not in node:
            return default
        node = node[part]
    return default if node is None else node


def text(values: Mapping[str, object], path: str, default: str = "") -> str:
    """The value at a dotted path as the chart prints it: large numbers with an exponent, a reference as its
    description."""
    return format_value(value(values, path, default))


class ValueReader:
    """Reads the `values` of a planned or an installed release."""

    __slots__ = ()
    values: Mapping[str, Any]

    def value(self, path: str, default: object = None) -> Any:
        """The value at a dotted path. `default` if it is missing or null."""
        return value(self.values, path, default)

    def text(self, path: str, default: str = "") -> str:
        """The value at a dotted path as the chart prints it."""
        return text(self.values, path, default)

    def on(self, path: str, default: bool = False) -> bool:
        """Whether a switch is on."""
        return bool(self.value(path, default))


class Chart(ValueReader):
    """A release step with the names and values that all charts of Bevel use."""

    def __init__(self, step: ReleaseStep) -> None:
        if step.namespace is None:
            raise ValueError(f"release step {step.id} has no namespace")
        self.step = step
        self.release = step.release
        self.namespace = step.namespace
        self.values = step.values
        self.account = text(step.values, "global.serviceAccountName", "vault-auth")
        self.vault = text(step.values, "global.vault.type", "hashicorp")
        self.proxy = text(step.values, "global.proxy.provider", "none")
        self.suffix = text(step.values, "global.proxy.externalUrlSuffix")

    @property
    def hashicorp(self) -> bool:
        """Whether keys are stored in HashiCorp Vault, with copies in Secrets."""
        return self.vault == "hashicorp"

    @property
    def pull_secret(self) -> str | None:
        """The name of the Secret for the registry."""
        secret_name: str | None = self.value("image.pullSecret")
        return secret_name

    @property
    def vault_env(self) -> dict[str, str]:
        """Environment variables with which scripts connect to Vault."""
        return {
            "VAULT_ADDR": self.text("global.vault.address"),
            "VAULT_SECRET_ENGINE": self.text("global.vault.secretEngine", "secretsv2"),
            "VAULT_SECRET_PREFIX": self.text("global.vault.secretPrefix", "data/supplychain"),
            "KUBERNETES_AUTH_PATH": self.text("global.vault.authPath", "supplychain"),
            "VAULT_APP_ROLE": self.text("global.vault.role", "vault-role"),
            "VAULT_TYPE": self.vault,
        }

    @property
    def placement(self) -> dict[str, object]:
        """``nodeSelector`` and ``tolerations``, which a patch of the private copy adds to every pod."""
        return dict(self.value("global.placement", {}))

    def storage_provisioner(self, alias: str = "storage") -> str:
        """The provisioner that bevel-storageclass renders under the name `alias`."""
        provisioner = self.value(f"{alias}.provisioner")
        if isinstance(provisioner, ClusterFact):
            return CLUSTERS_PROVISIONER
        return str(provisioner or PROVISIONERS.get(self.text("global.cluster.provider", "aws"), CLUSTERS_PROVISIONER))

    def storage_parameters(self, alias: str = "storage") -> dict[str, str]:
        """The parameters that bevel-storageclass renders under the name `alias`."""
        provider = self.text("global.cluster.provider", "aws")
        parameters = self.value(f"{alias}.parameters.{provider}", {})
        return {} if isinstance(parameters, ClusterFact) else {**PARAMETERS.get(provider, {}), **parameters}


#: provisioners that bevel-storageclass supports
PROVISIONERS = {
    "aws": "kubernetes.io/aws-ebs",
    "gcp": "pd.csi.storage.gke.io",
    "azure": "disk.csi.azure.com",
    "minikube": "k8s.io/minikube-hostpath",
}
PARAMETERS: dict[str, dict[str, str]] = {
    "aws": {"encrypted": "true"},
    "gcp": {"type": "pd-standard", "fstype": "ext4", "replicationtype": "none"},
    "minikube": {"encrypted": "true"},
    "azure": {"skuName": "StandardSSD_LRS", "kind": "Managed"},
}
