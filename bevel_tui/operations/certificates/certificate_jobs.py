"""Run the Jobs that sign certificates and ledger configuration updates, so that private keys stay in the cluster.

Each script prints an end marker, so that a truncated log is never trusted.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.clusters.jobs import JobFailed, name_job, run_job
from bevel_tui.kubernetes_objects.restricted_job import MARK
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal, RenewalSite
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.platforms.common.certificates import signing_job
from bevel_tui.platforms.common.certificates.enrolment_records import CertificateChange
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.common.certificates.revocation_lists import RevocationList
from bevel_tui.platforms.common.certificates.script_job import ScriptJob
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import Object

#: maximum number of log lines to read
_MAX_LOG_LINES = 10_000


async def run_script(site: RenewalSite, job: ScriptJob, settings: tuple[str, Object] | None = None) -> Sequence[str]:
    """Run a Job and return its log. `settings` overrides the result of `RenewalSite.find_job_settings`.

    Raises BevelError if the Job cannot run, exceeds its deadline, or exits early.
    """
    image, pod = settings or await site.find_job_settings()
    name = name_job("renewal")
    access = site.access
    manifest = job.build(name, site.namespace, network_labels(site.network.name), image, pod)
    try:
        lines = await run_job(
            access, apply_to_job(site.network, access.name, manifest), job.seconds, tail=_MAX_LOG_LINES
        )
    except JobFailed as failure:
        raise renewal_error(f"Job {site.namespace}/{name} cannot run: {failure.problem.cause}") from None
    if not any(line.strip() == f"{MARK} end" for line in lines):
        last_line = lines[-1] if lines else "(none)"
        raise renewal_error(f"Job {site.namespace}/{name} exited early. Its last log line was: {last_line}")
    return lines


async def sign_certificates(
    site: RenewalSite, secret: str, key: str, wanted: Sequence[ExtendedCertificate | RevocationList], *, whose: str
) -> list[bytes]:
    """Sign certificates with the private key stored under `key` in `secret`, and return them as PEM in the order of
    `wanted`.

    `whose` describes the key in error messages. Raises BevelError.
    """
    signatures, refusals = signing_job.read_signatures(
        await run_script(site, signing_job.build_job(secret, key, wanted))
    )
    try:
        return [certificate.signed(signatures[number]) for number, certificate in enumerate(wanted)]
    except (KeyError, ValueError) as error:
        reason = next(iter(refusals.values()), str(error))
        raise renewal_error(f"Could not sign with the key {whose}: {reason}") from None


async def sign_with_ca(org: OrganizationRenewal, wanted: Sequence[ExtendedCertificate | RevocationList]) -> list[bytes]:
    """Sign certificates or revocation lists with the key of the organization's CA. See `sign_certificates`."""
    return await sign_certificates(
        org, org.own.CA_SECRET, "tls.key", wanted, whose=f"of the {org.organization.name} CA"
    )


async def change_ledger(org: OrganizationRenewal, change: CertificateChange) -> Sequence[str]:
    """Apply a certificate change to every affected part of the ledger configuration, and return the Job's log.

    Parts that are already up to date are skipped. Raises BevelError.
    """
    job = org.own.build_ledger_job(org.network, org.organization, change)
    lines = () if job is None else await run_script(org, job)
    results = org.own.read_ledger(lines)
    problems = [f"{name}: {message}" for name, (is_changed, message) in results.items() if not is_changed]
    if problems:
        subject = "the revocations" if change.kind == "revoke" else "a new certificate"
        raise renewal_error(f"The ledger did not accept {subject} for {org.organization.name}.", *problems)
    return lines
