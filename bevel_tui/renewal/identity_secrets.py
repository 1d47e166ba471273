"""Write renewed certificates to the identities' Secrets. The old certificate is kept until the new one is verified."""

from __future__ import annotations

from collections import defaultdict

from bevel_tui.operations.certificates.organization_state import OrganizationRenewal
from bevel_tui.operations.certificates.secret_data import patch_secret, patch_secrets_and_vault
from bevel_tui.platforms.common.certificates.enrolment_records import (
    BEFORE,
    EARLIER_SERIALS,
    EnrolledIdentity,
    parse_certificate,
)


async def write_new_certificates(org: OrganizationRenewal, identity: EnrolledIdentity) -> None:
    """Write an identity's new certificates and the current CA certificate to its Secrets, keeping the old ones for
    rollback.
    """
    changes: dict[str, dict[str, bytes]] = defaultdict(dict)
    for entry in identity.held:
        new = org.new.get((entry.secret, entry.certificate))
        if new:
            changes[entry.secret] |= {entry.certificate: new, entry.certificate + BEFORE: entry.pem}
    for copy in identity.authorities:
        if copy.before is None:
            changes[copy.secret] |= {copy.key: org.known.ca, copy.key + BEFORE: copy.pem}
    await patch_secrets_and_vault(org, changes)


async def finish_replacement(org: OrganizationRenewal, identity: EnrolledIdentity, *, is_verified: bool) -> None:
    """Finish a renewal by deleting the old certificates if the new ones were verified, or restoring them if not."""
    old_certificates = {(entry.secret, entry.certificate): entry.before or entry.pem for entry in identity.held}
    old_certificates |= {(copy.secret, copy.key): copy.before or copy.pem for copy in identity.authorities}
    changes: dict[str, dict[str, bytes | None]] = defaultdict(dict)
    for (secret, key), old in old_certificates.items():
        if not is_verified:
            changes[secret][key] = old
        changes[secret][key + BEFORE] = None
    await patch_secrets_and_vault(org, changes)


async def distribute_administrator_certificate(org: OrganizationRenewal) -> None:
    """Update the nodes' copies of the administrator certificate. Nodes read their copy at startup."""
    changes = {}
    administrators = [identity for identity in org.due if identity.role == "administrator"]
    for entry in (entry for identity in administrators for entry in identity.held if not entry.profile):
        new = org.new.get((entry.secret, entry.certificate), entry.pem)
        key = parse_certificate(new).public_key()
        for secret, pem in org.known.administrators.items():
            if pem != new and parse_certificate(pem).public_key() == key:
                changes[secret] = {"admincerts": new}
    await patch_secrets_and_vault(org, changes)


async def record_serials(org: OrganizationRenewal, user: EnrolledIdentity) -> None:
    """Record the serial numbers of a user's certificates before a renewal. Raises BevelError.

    The old certificates stay valid after the renewal, so a later revocation has to include them.
    """
    serials = " ".join(f"{serial:x}" for serial in sorted(user.serials | user.earlier_serials))
    await patch_secret(org, user.held[0].secret, {}, {EARLIER_SERIALS: serials})
