"""Renew certificates that no CA issues: those of gateways, services and Corda's database.

The keys in their Secrets stay the same and sign the new certificates. Vault and all copies follow. Then the pods that
read them at their start are replaced, one at a time.
"""

from __future__ import annotations

import base64
from collections.abc import AsyncGenerator, Iterator, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from bevel_tui.clusters.connect_clusters import close_connections
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.jobs import name_job
from bevel_tui.clusters.labels import network_labels
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.kube.client import ApiError
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.renewal import wait_for_certificate_job
from bevel_tui.platforms.common.renewal.certificates import with_certificate
from bevel_tui.platforms.common.renewal.extend_certificate import LongerCertificate, lifetime
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, parse_certificate, subject_values
from bevel_tui.records.renewal import Renewal
from bevel_tui.renewal.certificate_readers import replace_readers
from bevel_tui.renewal.certificate_secrets import CertificateSecret, find_due_secrets
from bevel_tui.renewal.due_certificates import RenewalScope
from bevel_tui.renewal.job_results import RENEWAL, read_job_result
from bevel_tui.renewal.organization_state import renewal_error
from bevel_tui.renewal.renewal_lock import hold_renewal_leases
from bevel_tui.renewal.secret_data import encode_certificate, patch_secret
from bevel_tui.renewal.signatures import sign_certificates
from bevel_tui.renewal.vault import replace_in_vault

#: the longest common name [RFC 5280, ub-common-name]
_NAME = 64


async def find_due_renewals(
    network: Network, wanted: RenewalScope, clusters: Mapping[str, Access]
) -> tuple[Renewal, ...]:
    """The renewals that `renew` would make. Changes nothing. Raises BevelError."""
    try:
        return tuple(_report_planned(*await find_due_secrets(network, wanted, clusters)))
    finally:
        await close_connections(clusters.values())


async def renew(
    network: Network, wanted: RenewalScope, clusters: Mapping[str, Access], cancel: Cancellation | None
) -> AsyncGenerator[Renewal, None]:
    """Renew the certificates that `find_due_renewals` lists. Renewals that an earlier run began are finished first. Raises
    BevelError."""
    async with hold_renewal_leases(network.name, clusters, cancel) as stop_signal:
        due_secrets, unrenewable_reports = await find_due_secrets(network, wanted, clusters)
        for line in _report_planned(due_secrets, unrenewable_reports):
            yield line
        renewed_secrets = []
        for tls_secret in due_secrets:
            stop_signal.check()
            renewed_secrets.append(await _write_new_certificate(network, tls_secret))
            yield renewed_secrets[-1].say("enrolled")
        async with aclosing(replace_readers(network, clusters, renewed_secrets, stop_signal)) as reports:
            async for line in reports:
                yield line
        for tls_secret in renewed_secrets:
            await _check_shown_certificate(network, tls_secret)
            await patch_secret(tls_secret.access, tls_secret.ref, {key + BEFORE: None for key in tls_secret.before})
            yield tls_secret.say("renewed")


def _report_planned(
    due_secrets: Sequence[CertificateSecret], unrenewable_reports: Sequence[Renewal]
) -> Iterator[Renewal]:
    for tls_secret in due_secrets:
        lacks = (
            f"it does not contain {', '.join(tls_secret.lacks)}, so clients reject the server"
            if tls_secret.lacks
            else ""
        )
        yield tls_secret.say("due", "resuming an interrupted renewal" if tls_secret.before else lacks)
    yield from unrenewable_reports


async def _write_new_certificate(network: Network, tls_secret: CertificateSecret) -> CertificateSecret:
    """Write a new certificate into the Secret, unless an earlier run has done it, and then into Vault. Raises
    BevelError."""
    if not tls_secret.before:
        new = (await _sign_longer_certificate(network, tls_secret)).strip()
        values = await _read_certificate_entries(tls_secret)
        changes = {key: encode_certificate(with_certificate(value, new)) for key, value in values.items()}
        old_entries = {key + BEFORE: encode_certificate(pem) for key, pem in tls_secret.now.items()}
        await patch_secret(tls_secret.access, tls_secret.ref, changes | old_entries)
        tls_secret = replace(tls_secret, now=dict.fromkeys(tls_secret.now, new), before=tls_secret.now)
    if network.vault is not None:  # after the Secret, because the next run finds there what it has to replace in Vault
        await replace_in_vault(
            tls_secret.access,
            network,
            str(tls_secret.ref.namespace),
            tls_secret.own.vault,
            dict(tls_secret.replaced).items(),
        )
    return tls_secret


async def _read_certificate_entries(tls_secret: CertificateSecret) -> dict[str, bytes]:
    """The entries with certificates. One of them can contain the private key, too."""
    try:
        secret = await tls_secret.access.client.get(tls_secret.ref)
    except ApiError as error:
        raise renewal_error(
            f"Secret {tls_secret.ref.namespace}/{tls_secret.ref.name} cannot be read: {error.message}"
        ) from None
    data = (secret or {}).pop("data", None) or {}
    entries = {key: base64.b64decode(data[key]) for key in tls_secret.own.places if key in data}
    data.clear()
    return entries


async def _sign_longer_certificate(network: Network, tls_secret: CertificateSecret) -> bytes:
    current_time = datetime.now(UTC).replace(microsecond=0)
    begins = current_time - timedelta(minutes=5)  # clocks differ
    longer_certificate = LongerCertificate(
        tls_secret.pem,
        begins + lifetime(tls_secret.pem),
        begins=begins,
        common_name=_make_common_name(tls_secret.pem, current_time) if tls_secret.own.remembered else None,
        names=tls_secret.lacks,
    )
    whose = f"in Secret {tls_secret.ref.namespace}/{tls_secret.ref.name}"
    return (
        await sign_certificates(
            tls_secret.access,
            network,
            tls_secret.ref,
            [longer_certificate],
            key=tls_secret.own.key,
            image=network.probe_image,
            pod={},
            whose=whose,
        )
    )[0]


def _make_common_name(pem: bytes, current_time: datetime) -> str:
    """A common name that no earlier certificate of this server had."""
    day = f".{current_time:%Y%m%d%H%M}"
    first = next(iter(subject_values(parse_certificate(pem), "CN")), "")
    prefix, _, last = first.rpartition(".")
    host = prefix if last.isdecimal() and len(last) == len(day) - 1 else first
    return host[: _NAME - len(day)] + day


async def _check_shown_certificate(network: Network, tls_secret: CertificateSecret) -> None:
    """Check that the server shows its new certificate, if it can be asked. Raises BevelError."""
    from cryptography.hazmat.primitives import hashes

    if tls_secret.own.shown_at is None:
        return
    job = wait_for_certificate_job.job(
        name_job(RENEWAL),
        str(tls_secret.ref.namespace),
        network_labels(network.name),
        network.probe_image,
        server=tls_secret.own.shown_at,
        fingerprint=parse_certificate(tls_secret.pem).fingerprint(hashes.SHA256()).hex(),
        pod={},
    )
    reason = wait_for_certificate_job.read_refusal(await read_job_result(tls_secret.access, network, job))
    if reason is not None:
        raise renewal_error(
            f"{tls_secret.own.shown_at} in namespace {tls_secret.ref.namespace} does not work with its new certificate: {reason}"
        )
