"""Change certificates in the ledger's own configuration, signed by the organization's administrator."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.clusters.jobs import name_job
from bevel_tui.operations.renewal.job_results import RENEWAL, read_job_result
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.signatures import find_job_settings
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.platforms.common.renewal.renewal_records import CertificateChange
from bevel_tui.records.labels import network_labels


async def change_ledger_configuration(org: OrganizationRenewal, change: CertificateChange) -> tuple[str, ...]:
    """Make a change in every part of the ledger's configuration that contains the certificate, and return the names
    of these parts. Parts that already have the change stay as they are. Raises BevelError."""
    return tuple(org.own.read_ledger(await run_ledger_job(org, change)))


async def run_ledger_job(org: OrganizationRenewal, change: CertificateChange) -> Sequence[str]:
    """Make the change, and return the Job's log. Raises BevelError."""
    _, pod = await find_job_settings(org)
    job = org.own.ledger_job(
        name_job(RENEWAL), org.namespace, network_labels(org.network.name), org.network, org.organization, change, pod
    )
    if job is None:
        return ()
    lines = await read_job_result(org.access, org.network, job)
    answers = org.own.read_ledger(lines)
    problems = [f"{name}: {message}" for name, (is_changed, message) in answers.items() if not is_changed]
    if problems:
        subject = "the revocations" if change.kind == "revoke" else "a new certificate"
        raise renewal_error(f"The ledger did not accept {subject} for {org.organization.name}.", *problems)
    return lines
