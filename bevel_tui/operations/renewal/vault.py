"""Write changed certificates into Vault, because pods and Jobs read them from there when they start."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import name_job
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.renewal_jobs import (
    RENEWAL,
    read_job_result,
    read_preparing_container,
    select_scheduling,
)
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.renewal import vault_job
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import ContainerSpec, MutableObject, PodSpec, Workload


async def write_to_vault(org: OrganizationRenewal, changes: Mapping[str, Mapping[str, str | None]]) -> None:
    """Write the certificates of `changes` (values of Secrets, by Secret and key) into Vault, if the network has one.
    Raises BevelError."""
    certificates = {
        secret: {key: base64.b64decode(value) for key, value in data.items() if value and not key.endswith(BEFORE)}
        for secret, data in changes.items()
    }
    await set_vault_entries(org, {secret: data for secret, data in certificates.items() if data})


async def set_vault_entries(
    org: OrganizationRenewal, values: Mapping[str, Mapping[str, bytes]], secrets: Sequence[str] = ()
) -> None:
    """Write `values`, by Secret and key, into Vault if there is one. They may refer to `secrets`. Raises BevelError."""
    if org.network.vault is None or not values:
        return
    container, spec = await read_preparing_container(org)
    entries = org.own.vault_entries(org.known, values)
    tasks = [vault_job.setting_task(path, data) for path, data in entries.items()]
    await _run_vault_job(
        org.access, org.network, org.namespace, tasks, ContainerSpec(container), PodSpec(spec), secrets
    )


async def replace_in_vault(
    access: ConnectedCluster, network: Network, namespace: str, path: str, pairs: Iterable[tuple[bytes, bytes]]
) -> None:
    """Replace certificates (old and new PEM) in an entry of Vault. `path` is below the organization's prefix. Can be
    repeated. Raises BevelError."""
    container, spec = await evaluate_in(access, partial(_find_vault_reader, access.name, namespace))
    await _run_vault_job(access, network, namespace, [vault_job.replacing_task(path, pairs)], container, spec)


async def _run_vault_job(
    access: ConnectedCluster,
    network: Network,
    namespace: str,
    tasks: Sequence[str],
    container: ContainerSpec,
    spec: PodSpec,
    secrets: Sequence[str] = (),
) -> None:
    """Run the Job with image, environment and account of a container that reads from Vault, and its pod's spec."""
    environment = _read_environment(container)
    job = vault_job.job(
        name_job(RENEWAL),
        namespace,
        network_labels(network.name),
        container.image,
        tasks,
        environment={name: environment.get(name, "") for name in vault_job.ENVIRONMENT},
        trust=_find_ca_volume(container, spec),
        pod=select_scheduling(spec, "serviceAccountName"),
        secrets=secrets,
    )
    refused = vault_job.read_refusals(await read_job_result(access, network, job))
    if refused:
        raise renewal_error(f"Vault did not accept the new certificates for namespace {namespace}.", *refused)


def _find_vault_reader(cluster: str, namespace: str, running: Running) -> tuple[ContainerSpec, PodSpec]:
    """A container of the namespace that reads from Vault, and its pod's spec. Raises BevelError."""
    for api, kind in (("batch/v1", "Job"), ("apps/v1", "StatefulSet")):
        for workload in map(Workload, running.list(cluster, api, kind, namespace)):
            for container in workload.pod_spec.all_containers:
                if set(vault_job.ENVIRONMENT) <= _read_environment(container).keys():
                    return container, workload.pod_spec
    raise renewal_error(
        f"Namespace {namespace} has no Job or node that reads from Vault, so its Vault settings are unknown."
    )


def _read_environment(container: ContainerSpec) -> dict[str, str]:
    return {variable.text("name"): variable.text("value") for variable in container.env}


def _find_ca_volume(container: ContainerSpec, spec: PodSpec) -> MutableObject | None:
    """The source of the volume with Vault's CA certificate. None if the pod has no such volume."""
    name = next(
        (mount["name"] for mount in container.mounts if mount.text("mountPath").rstrip("/") == "/etc/ssl/certs"), None
    )
    volume = next((candidate for candidate in spec.volumes if candidate["name"] == name), None)
    return None if volume is None else {key: value for key, value in volume.items() if key != "name"}
