"""Write changed certificates to Vault, because pods and Jobs read them from there at startup."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.operations.certificates.certificate_jobs import run_script
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal, RenewalSite
from bevel_tui.operations.object_parts import SCHEDULING, select_fields
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.organization_certificates import find_preparing_container, renewal_error
from bevel_tui.platforms.common.certificates import vault_job
from bevel_tui.records.objects import ContainerSpec, MutableObject, PodSpec, Workload


async def set_vault_entries(
    org: OrganizationRenewal, values: Mapping[str, Mapping[str, bytes]], secrets: Sequence[str] = ()
) -> None:
    """Write `values`, keyed by Secret and data key, to Vault if the network uses it.

    Values may refer to the Secrets listed in `secrets`. Raises BevelError.
    """
    if org.network.vault is None or not values:
        return
    container, spec = await evaluate_in(org.access, partial(find_preparing_container, org))
    entries = org.own.vault_entries(org.known, values)
    tasks = [vault_job.setting_task(path, data) for path, data in entries.items()]
    await _run_vault_job(org, tasks, ContainerSpec(container), PodSpec(spec), secrets)


async def replace_in_vault(site: RenewalSite, path: str, pairs: Iterable[tuple[bytes, bytes]]) -> None:
    """Replace certificates in a Vault entry, given as (old, new) PEM pairs. The call is idempotent.

    `path` is relative to the organization's prefix. Raises BevelError.
    """
    container, spec = await evaluate_in(site.access, partial(_find_vault_reader, site.access.name, site.namespace))
    await _run_vault_job(site, [vault_job.replacing_task(path, pairs)], container, spec)


async def _run_vault_job(
    site: RenewalSite, tasks: Sequence[str], container: ContainerSpec, spec: PodSpec, secrets: Sequence[str] = ()
) -> None:
    """Run a Vault Job with the image, environment and service account of an existing container that reads from Vault."""
    job = vault_job.build_job(tasks, _read_environment(container), _find_ca_volume(container, spec), secrets)
    pod = {**select_fields(spec, *SCHEDULING, "affinity", "serviceAccountName"), "automountServiceAccountToken": True}
    refused = vault_job.read_refusals(await run_script(site, job, (container.image, pod)))
    if refused:
        raise renewal_error(f"Vault did not accept the new certificates for namespace {site.namespace}.", *refused)


def _find_vault_reader(cluster: str, namespace: str, running: ObservedState) -> tuple[ContainerSpec, PodSpec]:
    """Return a container in the namespace that reads from Vault, and its pod spec.

    Raises BevelError if there is none.
    """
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
    """Return the source of the volume that holds Vault's CA certificate, or None if the pod has no such volume."""
    name = next(
        (mount["name"] for mount in container.mounts if mount.text("mountPath").rstrip("/") == "/etc/ssl/certs"), None
    )
    volume = next((candidate for candidate in spec.volumes if candidate["name"] == name), None)
    return None if volume is None else {key: value for key, value in volume.items() if key != "name"}
