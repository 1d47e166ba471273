"""Common parts of all platforms' steps: namespaces, Secrets and release steps."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Literal

from bevel_tui.platforms.common.numbers import as_digits
from bevel_tui.platforms.common.organizations import namespace_of, place_step
from bevel_tui.platforms.common.shared_chart_values import VAULT_CA, placement_values
from bevel_tui.platforms.common.shared_charts import ACCOUNT_PULL_SECRET
from bevel_tui.platforms.common.step_ids import address_step_id, gateway_crds_id, namespace_id, secret_id
from bevel_tui.records.fields import SecretRef
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import ContainerSpec, Object, Workload
from bevel_tui.records.pod_behaviour import ChartBehaviour
from bevel_tui.records.steps import (
    Expected,
    NamespaceStep,
    ObjectRef,
    ReleaseStep,
    SecretStep,
    SecretValue,
)

#: cluster-scoped kinds in charts
CLUSTER_SCOPED = frozenset(
    {"Namespace", "StorageClass", "ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition", "IngressClass"}
)

#: Bevel's charts have no values for node selectors and tolerations, so patches add them to the private copies
POD_PLACEMENT = "pod-placement"

#: contents of a Secret: key -> reference, or a text that is not secret
Data = tuple[tuple[str, SecretValue | str], ...]

ROOT_TOKEN = "roottoken"  # noqa: S105 - the name that the charts ask for


def secret_reference(ref: SecretRef, *, url: bool = False) -> SecretValue:
    """A preset's reference for a step. Only the engine reads its value. `url`: a script puts the value into a URL."""
    return SecretValue(env=ref.env, file=ref.file, url=url)


def unquoted_reference(ref: SecretRef | None) -> SecretValue | None:
    """A reference to a value that scripts use without quotes."""
    return None if ref is None else replace(secret_reference(ref), word=True)


# ---------------------------------------------------------------- before the first chart


def namespace_step(network: Network, organization: Organization) -> NamespaceStep:
    """The organization's namespace."""
    place = place_step(network, organization)
    return NamespaceStep(**place, id=namespace_id(organization.cluster, place["namespace"]), estimate=0.1)


def secret_steps(network: Network, organization: Organization) -> tuple[SecretStep, ...]:
    """The Secrets that the charts need: Vault's root token and CA certificate, and the registry's login.

    None for adopted organizations, which have their own under other names.
    """
    if organization.state == "existing":
        return ()
    steps = []
    if network.vault is not None:
        steps.append(
            secret_step(network, organization, ROOT_TOKEN, (("token", secret_reference(network.vault.token)),))
        )
        if network.vault.ca is not None:
            # with two keys, because the Fabric CA chart reads another one than the other charts
            ca = secret_reference(network.vault.ca)
            steps.append(secret_step(network, organization, VAULT_CA, (("ca.crt.pem", ca), ("ca-crt.pem", ca))))
    if network.registry is not None and (login := build_registry_login(network)):
        name = network.registry.pull_secret
        steps.append(secret_step(network, organization, name, login, "kubernetes.io/dockerconfigjson"))
    return tuple(steps)


def build_registry_login(network: Network) -> Data:
    """The data of the pull secret. Empty if the preset has no login, so that bevel-tui creates no pull secret."""
    registry = network.registry
    if registry is None or registry.server is None or registry.username is None or registry.password is None:
        return ()
    return (
        ("server", registry.server),
        ("username", secret_reference(registry.username)),
        ("password", secret_reference(registry.password)),
    )


def secret_step(
    network: Network,
    organization: Organization,
    name: str,
    data: Data,
    kind: Literal["Opaque", "kubernetes.io/dockerconfigjson"] = "Opaque",
) -> SecretStep:
    """A Secret in the organization's namespace that its charts need."""
    namespace = namespace_of(network, organization)
    return SecretStep(
        **place_step(network, organization),
        id=secret_id(organization.cluster, namespace, name),
        needs=(namespace_id(organization.cluster, namespace),),
        estimate=0.1,
        name=name,
        secret_type=kind,
        data=data,
    )


def first_needs(network: Network, organization: Organization) -> tuple[str, ...]:
    """The requirements of the first release in a namespace: the namespace and its Secrets."""
    return tuple(step.id for step in (namespace_step(network, organization), *secret_steps(network, organization)))


def gateway_needs(network: Network, cluster: str) -> tuple[str, ...]:
    """The step that installs the gateway's custom resource definitions. Empty without a gateway.

    The gateway's pods may still be starting, because routes can be created before they run. An existing gateway has
    no release, so the step that finds its address is used.
    """
    if network.gateway.type == "none":
        return ()
    if network.cluster(cluster).existing_gateway is not None:
        return (address_step_id(cluster),)
    return (gateway_crds_id(cluster),)


# ---------------------------------------------------------------- values


def common_patches(network: Network) -> tuple[str, ...]:
    """The patches for all private charts of a network."""
    return (POD_PLACEMENT,) if placement_values(network) else ()


# ---------------------------------------------------------------- releases


def expected_objects(manifests: Sequence[Object]) -> tuple[Expected, ...]:
    """The objects of a chart from its manifests, for plans and placeholders."""
    expected = []
    for manifest in manifests:
        metadata = manifest["metadata"]
        namespace = None if manifest["kind"] in CLUSTER_SCOPED else metadata["namespace"]
        ref = ObjectRef(manifest["apiVersion"], manifest["kind"], metadata["name"], namespace)
        expected.append(Expected(ref, metadata.get("annotations", {}).get("helm.sh/hook")))
    return tuple(expected)


def estimate_seconds(manifests: Sequence[Object], behaviour: ChartBehaviour) -> float:
    """Nominal seconds of an installation at speed 1: hooks and Jobs in sequence, then the slowest workload."""
    serial = 0.0
    slowest = 0.0
    for workload in map(Workload, manifests):
        if workload.kind not in ("Job", "StatefulSet", "Deployment"):
            continue
        if workload.annotations.get("helm.sh/hook") == "pre-delete":
            continue
        pod = workload.pod_spec
        total = sum(_find_seconds(behaviour, workload, container) for container in pod.init_containers)
        total += max(_find_seconds(behaviour, workload, container) for container in pod.containers)
        if workload.kind == "Job":
            serial += total
        else:
            slowest = max(slowest, total)
    return round(serial + slowest, 2)


def _find_seconds(behaviour: ChartBehaviour, workload: Workload, container: ContainerSpec) -> float:
    kind = workload.kind
    name = workload.name
    container_name = container.name
    for entry in behaviour.pods:
        if entry.kind == kind and re.fullmatch(entry.workload, name) and re.fullmatch(entry.container, container_name):
            return entry.seconds
    return 0.0


def finish_step(step: ReleaseStep, manifests: Sequence[Object], behaviour: ChartBehaviour, **more: Any) -> ReleaseStep:
    """Complete a release step with `expected_objects`, `estimate_seconds`, the common patches, and the fields in `more`.

    Large numbers in its values become text, so that all charts get their digits.
    """
    account = (ACCOUNT_PULL_SECRET,) if step.values.get("global", {}).get("pullSecret") else ()
    return replace(
        step,
        values=as_digits(step.values),
        expects=expected_objects(manifests),
        estimate=estimate_seconds(manifests, behaviour),
        patches=(*step.patches, *(patch for patch in account if patch not in step.patches)),
        **more,
    )
