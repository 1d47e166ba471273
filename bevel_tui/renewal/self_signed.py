"""Renew the certificates that are not issued by a CA: those of gateways, services and Corda's database.

Each new certificate is signed with the existing key in its Secret. Vault and all copies are updated next. Finally, the
pods that read the certificates at startup are restarted one at a time.
"""

from __future__ import annotations

import base64
from collections.abc import AsyncGenerator, Collection, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_states import list_workloads
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import StopSignal, evaluate_in
from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.certificates.certificate_jobs import run_script, sign_certificates
from bevel_tui.operations.certificates.organization_state import RenewalSite
from bevel_tui.operations.certificates.secret_data import patch_secret
from bevel_tui.operations.certificates.vault import replace_in_vault
from bevel_tui.operations.connections import read_object
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.organization_certificates import read_expiry, renewal_error
from bevel_tui.platforms.common.certificates.enrolment_records import (
    BEFORE,
    compute_fingerprint,
    parse_certificate,
    subject_values,
)
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate, lifetime
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.renewal import wait_for_certificate_job
from bevel_tui.platforms.common.renewal.self_signed import with_certificate
from bevel_tui.records.objects import Workload
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.renewal.certificate_copies import replace_copies
from bevel_tui.renewal.decide.certificate_secrets import CertificateSecret
from bevel_tui.renewal.decide.decide_renewal import RenewalProposal
from bevel_tui.renewal.failed_restarts import RenewalRestarts
from bevel_tui.renewal.node_replacements import replace_pod

#: maximum length of a common name [RFC 5280, ub-common-name]
_MAX_COMMON_NAME_LENGTH = 64


async def renew(
    proposal: RenewalProposal,
    clusters: Mapping[str, ConnectedCluster],
    stop_signal: StopSignal,
    unguarded_ids: Collection[str] = (),
) -> AsyncGenerator[Renewal, None]:
    """Renew the certificates in the proposal's Secrets. The caller must hold the Leases. Raises BevelError."""

    def find_site(secret: CertificateSecret) -> RenewalSite:
        return RenewalSite(
            access=clusters[secret.cluster], network=proposal.network, namespace=str(secret.ref.namespace)
        )

    renewed_secrets = []
    for tls_secret in proposal.secrets:
        stop_signal.check()
        renewed_secrets.append(await _write_new_certificate(find_site(tls_secret), tls_secret))
        yield renewed_secrets[-1].report("enrolled")
    async with aclosing(
        restart_certificate_users(proposal, clusters, renewed_secrets, stop_signal, unguarded_ids)
    ) as reports:
        async for line in reports:
            yield line
    for tls_secret in renewed_secrets:
        site = find_site(tls_secret)
        await _check_served_certificate(site, tls_secret)
        await patch_secret(site, tls_secret.ref.name, {key + BEFORE: None for key in tls_secret.before})
        yield tls_secret.report("renewed")


async def _write_new_certificate(site: RenewalSite, tls_secret: CertificateSecret) -> CertificateSecret:
    """Write a new certificate to the Secret, unless an earlier run already did, and then to Vault.

    Raises BevelError.
    """
    if not tls_secret.before:
        new = (await _sign_longer_certificate(site, tls_secret)).strip()
        # an entry may hold the private key as well as the certificate
        data = (await read_object(site.access, tls_secret.ref)).data
        changes = {
            key: with_certificate(base64.b64decode(data[key]), new) for key in tls_secret.own.places if key in data
        }
        changes |= {key + BEFORE: pem for key, pem in tls_secret.now.items()}
        await patch_secret(site, tls_secret.ref.name, changes)
        tls_secret = replace(tls_secret, now=dict.fromkeys(tls_secret.now, new), before=tls_secret.now)
    # update Vault after the Secret, because a resumed run learns from the Secret what to replace in Vault
    if site.network.vault is not None:
        await replace_in_vault(site, tls_secret.own.vault, dict(tls_secret.replaced).items())
    return tls_secret


async def _sign_longer_certificate(site: RenewalSite, tls_secret: CertificateSecret) -> bytes:
    current_time = datetime.now(UTC).replace(microsecond=0)
    begins = current_time - timedelta(minutes=5)  # allow for clock skew
    longer_certificate = ExtendedCertificate(
        tls_secret.pem,
        begins + lifetime(tls_secret.pem),
        begins=begins,
        common_name=_make_common_name(tls_secret.pem, current_time) if tls_secret.own.remembered else None,
        names=tls_secret.missing_names,
    )
    name = tls_secret.ref.name
    whose = f"in Secret {site.namespace}/{name}"
    return (await sign_certificates(site, name, tls_secret.own.key, [longer_certificate], whose=whose))[0]


def _make_common_name(pem: bytes, current_time: datetime) -> str:
    """Return a common name with a timestamp suffix, so that it differs from the server's earlier certificates."""
    day = f".{current_time:%Y%m%d%H%M}"
    first = next(iter(subject_values(parse_certificate(pem), "CN")), "")
    prefix, _, last = first.rpartition(".")
    host = prefix if last.isdecimal() and len(last) == len(day) - 1 else first
    return host[: _MAX_COMMON_NAME_LENGTH - len(day)] + day


async def _check_served_certificate(site: RenewalSite, tls_secret: CertificateSecret) -> None:
    """Check that the server presents its new certificate, if the server can be queried. Raises BevelError."""
    server = tls_secret.own.shown_at
    if server is None:
        return
    job = wait_for_certificate_job.build_job(server, compute_fingerprint(tls_secret.pem))
    reason = wait_for_certificate_job.read_refusal(await run_script(site, job))
    if reason is not None:
        raise renewal_error(f"{server} in namespace {site.namespace} does not work with its new certificate: {reason}")


async def restart_certificate_users(
    proposal: RenewalProposal,
    clusters: Mapping[str, ConnectedCluster],
    changed: Sequence[CertificateSecret],
    stop_signal: StopSignal,
    unguarded_ids: Collection[str] = (),
) -> AsyncGenerator[Renewal, None]:
    """Replace the copies of the changed certificates in all managed namespaces, then restart the pods that use them.

    The pods of the organizations that own the certificates are restarted first, because other nodes trust the
    certificates that those services present. Raises BevelError.
    """
    if not changed:
        return
    network = proposal.network
    owners = {secret.organization for secret in changed}
    owners_first = sorted((org for org in network.organizations if org.managed), key=lambda org: org.name not in owners)
    for org in owners_first:
        await _replace_all_copies(clusters[org.cluster], namespace_of(network, org), changed)
    steps = [step for step in proposal.steps if isinstance(step, ReleaseStep)]
    stops = NodeStops(network, proposal.steps, clusters)
    ends = min(read_expiry(secret.pem) for secret in changed)
    for org in owners_first:
        access = clusters[org.cluster]
        namespace = namespace_of(network, org)
        for name in await evaluate_in(access, partial(_list_readers, network, org, changed)):
            stop_signal.check()
            report = Renewal(
                state="restarted", cluster=access.name, organization=org.name, name=name, role="node", ends=ends
            )
            remarks = []
            workload = ObjectRef("apps/v1", "StatefulSet", name, namespace)
            step_id = _find_step_id(steps, access.name, workload)
            node = stops.find_node(step_id)
            if node and node.id not in unguarded_ids:
                async for stop_report in stops.wait_for_turn(node, stop_signal.check):
                    if stop_report.kind == "waits":
                        yield report.model_copy(update={"state": "due", "text": stop_report.text})
                    else:
                        remarks.append(stop_report.text)
            async with RenewalRestarts(steps, clusters).guard(step_id):
                await replace_pod(access, namespace, name)
            if node:
                stops.end_stop(node.id)
            yield report.model_copy(update={"text": " ".join(remarks)})


async def list_restarting_ids(proposal: RenewalProposal, clusters: Mapping[str, ConnectedCluster]) -> set[str]:
    """Return the step IDs of the releases whose pods the renewal will restart. Raises BevelError."""
    network = proposal.network
    steps = [step for step in proposal.steps if isinstance(step, ReleaseStep)]
    step_ids = set()
    for org in (org for org in network.organizations if org.managed):
        for name in await evaluate_in(clusters[org.cluster], partial(_list_readers, network, org, proposal.secrets)):
            workload = ObjectRef("apps/v1", "StatefulSet", name, namespace_of(network, org))
            step_ids.add(_find_step_id(steps, org.cluster, workload))
    return step_ids


async def _replace_all_copies(access: ConnectedCluster, namespace: str, changed: Sequence[CertificateSecret]) -> None:
    for secret in changed:
        is_here = (secret.cluster, secret.ref.namespace) == (access.name, namespace)
        original = secret.ref.name if is_here else ""
        for old, new in secret.replaced:
            await replace_copies(access, namespace, ("Secret", "ConfigMap"), old, new, exclude_name=original)


def _find_step_id(steps: Sequence[ReleaseStep], cluster: str, workload: ObjectRef) -> str:
    return next(
        (step.id for step in reversed(steps) if step.cluster == cluster and workload in list_workloads(step)), ""
    )


def _list_readers(
    network: Network, org: Organization, changed: Sequence[CertificateSecret], running: ObservedState
) -> list[str]:
    """Return the names of the organization's StatefulSets that use a changed certificate.

    StatefulSets that have no ready pod come first.
    """
    names = {secret.ref.name for secret in changed}
    vault_readers = {
        secret.own.vault_readers for secret in changed if secret.organization == org.name and network.vault
    }
    sets = map(Workload, running.list(org.cluster, "apps/v1", "StatefulSet", namespace_of(network, org)))
    readers = [stateful_set for stateful_set in sets if _reads_secrets(stateful_set, names, vault_readers)]
    return [reader.name for reader in sorted(readers, key=lambda reader: reader.ready_replicas > 0)]


def _reads_secrets(workload: Workload, secrets: Collection[str], vault_readers: Collection[str | None]) -> bool:
    is_mounted = any(volume.text("secret", "secretName") in secrets for volume in workload.pod_spec.volumes)
    return is_mounted or workload.template.labels.get("app.kubernetes.io/name", "") in vault_readers
