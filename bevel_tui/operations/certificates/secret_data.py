"""Write renewed certificates to the identities' Secrets.

The old certificate is kept until the new one has been verified.
"""

from __future__ import annotations

import base64
from collections import defaultdict
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal, RenewalSite
from bevel_tui.operations.certificates.vault import set_vault_entries
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE, EnrolledIdentity, parse_certificate
from bevel_tui.records.steps import ObjectRef

#: new Secret values by data key; None removes the key
Values = Mapping[str, bytes | None]
Annotations = Mapping[str, str | None]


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


async def patch_secrets_and_vault(
    org: OrganizationRenewal, changes: Mapping[str, Values], annotations: Annotations | None = None
) -> None:
    """Apply `changes` to the named Secrets, and write the current certificates to Vault as well. Raises BevelError."""
    current = {
        secret: {key: value for key, value in values.items() if value and not key.endswith(BEFORE)}
        for secret, values in changes.items()
    }
    # update Vault first, because after an interruption the next run only renews Secrets that still have the old
    # certificate
    await set_vault_entries(org, {secret: values for secret, values in current.items() if values})
    for secret, values in changes.items():
        await patch_secret(org, secret, values, annotations)


async def patch_secret(site: RenewalSite, secret: str, values: Values, annotations: Annotations | None = None) -> None:
    """Patch a Secret's values and annotations without updating Vault. Raises BevelError."""
    data = {key: None if value is None else base64.b64encode(value).decode() for key, value in values.items()}
    patch = {"metadata": {"annotations": dict(annotations) if annotations else {}}, "data": data}
    try:
        response = await site.access.client.patch(ObjectRef("v1", "Secret", secret, site.namespace), patch)
    except ApiError as error:
        raise renewal_error(f"Secret {site.namespace}/{secret} cannot be changed: {error.message}") from None
    response.clear()  # the response contains the whole Secret, including private keys
