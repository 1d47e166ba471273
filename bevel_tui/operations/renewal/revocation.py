"""Revoke certificates: at the CA first, so that they get no successors, and then in the ledger.

A removed user, a changed attribute and a leaked key take the same way. The user loses the password and all certificates,
and gets new keys if the preset still has the user. A mark on the Secrets lets the next run finish an interrupted one.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable, Sequence

from cryptography import x509

from bevel_tui.clusters.jobs import name_job
from bevel_tui.operations.renewal.job_results import RENEWAL, read_job_result
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal, reread_secrets
from bevel_tui.operations.renewal.revocation_record import publish_lists
from bevel_tui.operations.renewal.secret_data import patch_secret
from bevel_tui.operations.renewal.signatures import find_job_settings, sign_with_ca
from bevel_tui.operations.renewal.user_keys import replace_keys, replace_passwords
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.plan.running.user_states import (
    RevocationRecord,
    find_users,
    list_deviations,
    list_own_identities,
    list_unfinished,
    refuse_own,
)
from bevel_tui.platforms.common.renewal.renewal_records import (
    EARLIER_SERIALS,
    REPLACED,
    REVOKED,
    REVOKING,
    USER_STATE,
    EnrolledIdentity,
    RevocationRequest,
)
from bevel_tui.platforms.common.renewal.revocation_lists import RevocationList
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import network_labels
from bevel_tui.records.restricted_job import read_reports
from bevel_tui.records.steps import ObjectRef

__all__ = ["find_users", "list_deviations", "list_unfinished", "refuse_own", "remember_serials", "revoke"]


async def revoke(
    org: OrganizationRenewal,
    record: RevocationRecord,
    names: Collection[str],
    identities: Sequence[str] = (),
    serials: Sequence[int] = (),
) -> None:
    """Revoke the users with these `names`, and strangers' `identities` and `serials`. Raises BevelError and ApiError."""
    wanted = org.own.list_users(org.organization)
    users = [user for name, user in find_users(org).items() if name in names]
    attributes = {name: dict(wanted.get(name, {})) for name in sorted(names)}
    for user in users:  # an empty value removes an attribute
        attributes[user.name] = dict.fromkeys(org.own.read_attributes(user), "") | attributes[user.name]
    await _mark_users(org, users, REVOKING)
    await replace_passwords(org, names)
    revoked = await _revoke_at_ca(org, RevocationRequest(attributes, identities, serials))
    revoked.update(*(user.serials | user.earlier_serials for user in users))
    await _revoke_in_ledger(
        org, record, revoked, {*identities, *(org.own.name_user(name, org.namespace) for name in names)}
    )
    await _mark_users(org, (user for user in users if user.name not in wanted), REVOKED)
    staying = [user for user in users if user.name in wanted]
    await replace_keys(org, staying)
    await _mark_users(org, staying, REPLACED)
    await reread_secrets(org)
    if unknown := ", ".join(f"{serial:x}" for serial in serials if serial not in revoked):
        message = f"The CA of {org.organization.name} has no certificate with the serial number {unknown} among those that `close` lists."
        raise BevelError(Code.USAGE, message, remedy=f"List the certificates: bevel-tui close {org.network.name}")


async def _revoke_in_ledger(
    org: OrganizationRenewal, record: RevocationRecord, serials: set[int], identities: set[str]
) -> None:
    if unlisted := serials - record.serials:
        (signed_list,) = await sign_with_ca(org, [RevocationList(org.known.ca, unlisted)])
        record.lists.add(base64.b64encode(signed_list).decode())
    record.identities |= identities
    record.identities -= {org.own.name_user(name, org.namespace) for name in org.own.list_users(org.organization)}
    await publish_lists(org, record)


async def _revoke_at_ca(org: OrganizationRenewal, withdrawal: RevocationRequest) -> set[int]:
    """Return the serial numbers for the ledger, also those that the CA had revoked before."""
    _, pod = await find_job_settings(org)
    labels = network_labels(org.network.name)
    job = org.own.build_revocation_job(
        name_job(RENEWAL), labels, org.network, org.organization, withdrawal, org.known.ca, pod
    )
    reports = list(read_reports(await read_job_result(org.access, org.network, job)))
    if refusals := [details for kind, details in reports if kind == "refused"]:
        raise renewal_error(f"The CA of {org.organization.name} did not revoke the certificates.", *refusals)
    issued = [x509.load_der_x509_certificate(base64.b64decode(text)) for kind, text in reports if kind == "issued"]
    # the ledger's configuration names earlier certificates of these keys, and would refuse a list with them for ever
    needed = [entry.parsed.public_key() for one in list_own_identities(org) if one.role != "user" for entry in one.held]
    return {certificate.serial_number for certificate in issued if certificate.public_key() not in needed}


async def remember_serials(org: OrganizationRenewal, user: EnrolledIdentity) -> None:
    """Note a user's certificates before their renewal, because they stay valid. Raises BevelError."""
    serials = " ".join(f"{serial:x}" for serial in sorted(user.serials | user.earlier_serials))
    secret = ObjectRef("v1", "Secret", user.held[0].secret, org.namespace)
    await patch_secret(org.access, secret, {}, {EARLIER_SERIALS: serials})


async def _mark_users(org: OrganizationRenewal, users: Iterable[EnrolledIdentity], state: str) -> None:
    for user in users:
        for entry in reversed(user.held):  # the first Secret decides
            secret = ObjectRef("v1", "Secret", entry.secret, org.namespace)
            await patch_secret(org.access, secret, {}, {USER_STATE: state})
