"""Get new certificates for existing keys from an organization's CA."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta

from bevel_tui.operations.certificates.certificate_jobs import run_script, sign_with_ca
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.platforms.common.certificates.enrolment_records import (
    EnrolledIdentity,
    Enrolment,
    HeldCertificate,
    RenewalResults,
    RenewedNode,
    find_refusal,
    parse_certificate,
    read_dns_names,
)
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.records.errors import BevelError, Code

#: the lifetime of the certificates that the CA issues to nodes and users
_YEAR = timedelta(days=365)


async def enrol_identities(
    org: OrganizationRenewal, identities: Sequence[EnrolledIdentity], *, may_sign: bool = True
) -> None:
    """Request new certificates from the CA and store them in `org.new`, without changing any Secret.

    If `may_sign` is true, certificates for identities that the CA does not know are signed directly with the CA's key.
    Raises BevelError.
    """
    due_entries = [(identity, entry) for identity in identities for entry in identity.held if entry.before is None]
    if not due_entries:
        return
    if not org.known.ca:
        raise renewal_error(f"Namespace {org.namespace} has no CA certificate (Secret {org.own.CA_SECRET}).")
    results = await run_renewal_job(org, [_describe_enrolment(number, *due) for number, due in enumerate(due_entries)])
    certificates = dict(results.certificates)
    if may_sign:
        certificates |= await _sign_unknown(org, [entry for _, entry in due_entries], results.refusals)
    problems = []
    for number, (identity, entry) in enumerate(due_entries):
        pem = certificates.get(number)
        ca_response = results.refusals.get(number, "no response")
        reason = ca_response if pem is None else find_refusal(entry, pem, identity.enrolment, org.known.ca)
        if pem is None or reason is not None:
            problems.append(f"{entry.secret}, {entry.certificate}: {reason}")
        else:
            org.new[entry.secret, entry.certificate] = pem
    if problems:
        message = f"The CA for {org.organization.name} did not issue new certificates."
        message += " Nothing was changed." if may_sign else " The old ones have been revoked."
        raise BevelError(Code.STEP_FAILED, message, details=tuple(problems))


def _describe_enrolment(number: int, identity: EnrolledIdentity, entry: HeldCertificate) -> Enrolment:
    names = read_dns_names(entry.pem)
    return Enrolment(number, identity.enrolment, entry.profile, entry.secret, entry.certificate, entry.key, names)


async def _sign_unknown(
    org: OrganizationRenewal, entries: Sequence[HeldCertificate], refusals: Mapping[int, str]
) -> dict[int, bytes]:
    """Sign certificates directly with the CA's key, for identities that the CA no longer knows because its database was
    lost.
    """
    numbers = [number for number, message in refusals.items() if org.own.UNKNOWN in message]
    if not numbers:
        return {}
    now = datetime.now(UTC).replace(microsecond=0)
    ends = min(now + _YEAR, parse_certificate(org.known.ca).not_valid_after_utc)
    begins = now - timedelta(minutes=5)
    wanted = [ExtendedCertificate(entries[number].pem, ends, begins=begins, issuer=org.known.ca) for number in numbers]
    return dict(zip(numbers, await sign_with_ca(org, wanted), strict=True))


async def run_renewal_job(org: OrganizationRenewal, tasks: Sequence[Enrolment | RenewedNode]) -> RenewalResults:
    """Run the Job that enrols identities and queries nodes. Raises BevelError."""
    host = _ca_host(org.known.ca) if any(isinstance(task, Enrolment) for task in tasks) else ""
    return org.own.read_results(await run_script(org, org.own.build_renewal_job(org.namespace, tasks, host)))


def _ca_host(pem: bytes) -> str:
    """Return a hostname that the CA's certificate is valid for."""
    return next((name.replace("*", "ca") for name in read_dns_names(pem)), "ca")
