"""The manifests and pod behaviour of Bevel's shared subcharts: bevel-vault-mgmt, bevel-scripts and bevel-storageclass.

The first release in every namespace includes these subcharts.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from functools import partial

from bevel_tui.charts.pod_behaviour import job_container
from bevel_tui.platforms.common import container_changes, manifest_builders
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.records.objects import KubeObject, MutableObject

#: several hooks and Jobs ignore image.pullSecret, so a patch adds it to the namespace's ServiceAccount
ACCOUNT_PULL_SECRET = "account-pull-secret"  # noqa: S105 - the name of a patch
#: patch for a release that uses a StorageClass that already exists in the cluster
EXISTING_STORAGE_CLASS = "existing-storage-class"


#: bevel-vault-mgmt configures the namespace's access to HashiCorp Vault
VAULT_MGMT = (
    job_container(r"bevel-vault-mgmt", r"vault-kubernetes", 0.8, "vault-mgmt"),
    job_container(r"bevel-vault-mgmt-cleanup", r"vault-cleanup", 0.3),
)


ALPINE = f"{container_changes.BEVEL_ALPINE}:latest"
VAULT_SCRIPT = "bevel-vault-script"
PACKAGES = "package-manager"
_POLICIES = "policies-config-bevel-vault-mgmt"


def scripts_volume() -> MutableObject:
    """Return the volume with the Vault script, which most pods mount even if Vault is not used."""
    return manifest_builders.from_config_map("scripts-volume", VAULT_SCRIPT)


def packages_volume() -> MutableObject:
    """Return the volume with the package installation script."""
    return manifest_builders.from_config_map("package-manager", PACKAGES)


def with_placement(objects: Sequence[MutableObject], chart: Chart) -> tuple[MutableObject, ...]:
    """Add the preset's placement to every pod in `objects`, as the pod-placement patch does."""
    for manifest in objects:
        if "template" in KubeObject(manifest).spec:
            manifest["spec"]["template"]["spec"].update(chart.placement)
    return tuple(objects)


def cleanup_hook(
    chart: Chart, name: str, labels: Mapping[str, str], container: MutableObject, volumes: Sequence[MutableObject] = ()
) -> MutableObject:
    """Build the Job that Helm runs before it uninstalls a release."""
    template = manifest_builders.pod(labels, chart.account, [container], volumes=volumes, restart="Never")
    job = manifest_builders.job(name, chart.namespace, template, backoff=3)
    return manifest_builders.hook(job, "pre-delete", delete="hook-succeeded")


def vault_ca(chart: Chart, key: str = "ca.crt.pem") -> list[MutableObject]:
    """Return the volume with Vault's CA certificate, if the preset has one."""
    name = chart.value("global.vault.tls")
    if not name:
        return []
    return [{"name": "vaultca", "secret": {"secretName": name, "items": [{"key": key, "path": "ca-certificates.crt"}]}}]


def own_vault_ca(chart: Chart) -> list[MutableObject]:
    """Return the volume with Vault's CA certificate if the release has the fabric-vault-ca patch.

    That patch makes the pods trust this certificate in addition to the public CAs.
    """
    name = chart.value("global.vault.tls")
    if not name or "fabric-vault-ca" not in chart.step.patches:
        return []
    return [manifest_builders.from_secret("own-vault-ca", name)]


def build_namespace_objects(chart: Chart) -> list[MutableObject]:
    """Build the objects that the first release creates for the whole namespace: the ServiceAccount, roles and scripts."""
    namespace = chart.namespace
    account = chart.account
    policy = json.dumps({"policy": chart.text("global.vault.network", "besu")})
    rules = [
        manifest_builders.rule([""], ["secrets", "configmaps"], "create", "get", "list", "update", "delete", "patch"),
        manifest_builders.rule([""], ["pods"], "get", "list", "watch"),
        manifest_builders.rule([""], ["services"], "get", "list"),
    ]
    objects = [
        manifest_builders.config_map(VAULT_SCRIPT, namespace, {"bevel-vault.sh": "# reads and writes the key store\n"}),
        manifest_builders.config_map(PACKAGES, namespace, {"package-manager.sh": "# installs what scripts need\n"}),
        manifest_builders.config_map(_POLICIES, namespace, {"policies-config.json": policy}),
        manifest_builders.service_account(account, namespace, pull_secret=chart.value("global.pullSecret")),
        manifest_builders.role("bevel-vault-mgmt-role", namespace, rules),
        manifest_builders.role_binding("bevel-vault-mgmt-rb", namespace, role="bevel-vault-mgmt-role", account=account),
    ]
    if chart.hashicorp:
        objects += _vault_objects(chart)
    return objects


def _vault_objects(chart: Chart) -> list[MutableObject]:
    namespace = chart.namespace
    account = chart.account
    variables = {
        "VAULT_ADDR": chart.text("global.vault.address"),
        "VAULT_SECRET_PATH": chart.text("global.vault.secretEngine", "secretsv2"),
        "KUBERNETES_AUTH_PATH": chart.text("global.vault.authPath", "supplychain"),
        "VAULT_ROLE": chart.text("global.vault.role", "vault-role"),
        "VAULT_SA": account,
        "KUBERNETES_URL": chart.text("global.cluster.kubernetesUrl"),
        "NAMESPACE": namespace,
    }
    environment = [*manifest_builders.env(variables), manifest_builders.secret_env("ROOT_TOKEN", "roottoken", "token")]
    build_container = partial(manifest_builders.container, image=ALPINE, env=environment)
    script = ["# enables the key engine and this namespace's login"]
    setup = build_container("vault-kubernetes", script=script, mounts={"policies-config": "/policies"})
    volumes = [
        *vault_ca(chart),
        manifest_builders.from_config_map("policies-config", _POLICIES, "policies-config.json"),
    ]
    pod_labels = {"app": "bevel-vault-mgmt", "app.kubernetes.io/name": "bevel-vault-mgmt"}
    pull_secret = chart.value("bevel-vault-mgmt.image.pullSecret")
    template = manifest_builders.pod(pod_labels, account, [setup], volumes=volumes, pull_secret=pull_secret)
    cleanup = build_container("vault-cleanup", script=["# removes policy and login"])
    cleanup_labels = {"app.kubernetes.io/name": "bevel-vault-mgmt-job-cleanup"}
    return [
        manifest_builders.cluster_role_binding(
            f"{namespace}-tokenreview-crb", role="system:auth-delegator", account=account, namespace=namespace
        ),
        manifest_builders.job("bevel-vault-mgmt", namespace, template, backoff=6),
        cleanup_hook(chart, "bevel-vault-mgmt-cleanup", cleanup_labels, cleanup, vault_ca(chart)),
    ]


def storage_class(chart: Chart, alias: str = "storage") -> MutableObject:
    """Build the release's cluster-scoped StorageClass, ``<alias>-<release>``, where `alias` is the subchart's alias."""
    return manifest_builders.storage_class(
        f"{alias}-{chart.release}",
        provisioner=chart.storage_provisioner(alias),
        parameters=chart.storage_parameters(alias),
        binding=chart.text(f"{alias}.volumeBindingMode", "Immediate"),
    )
