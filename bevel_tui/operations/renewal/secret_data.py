"""Write certificates into the Secrets of identities. The old certificate stays beside the new one until the new one
is verified."""

from __future__ import annotations

import base64
from collections import defaultdict
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal, RenewalSite
from bevel_tui.operations.renewal.vault import set_vault_entries
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, EnrolledIdentity, parse_certificate
from bevel_tui.records.steps import ObjectRef

#: new values of a Secret by key; None removes one
Values = Mapping[str, bytes | None]
Annotations = Mapping[str, str | None]


async def write_new_certificates(org: OrganizationRenewal, identity: EnrolledIdentity) -> None:
    """Write an identity's new certificates and its CA's current one into its Secrets, and keep the old ones beside
    them."""
    changes: dict[str, dict[str, bytes]] = defaultdict(dict)
    for entry in identity.held:
        new = org.new.get((entry.secret, entry.certificate))
        if new:
            changes[entry.secret] |= {entry.certificate: new, entry.certificate + BEFORE: entry.pem}
    for copy in identity.authorities:
        if copy.before is None:
            changes[copy.secret] |= {copy.key: org.known.ca, copy.key + BEFORE: copy.pem}
    await patch_secrets_and_vault(org, changes)


async def end_replacement(org: OrganizationRenewal, identity: EnrolledIdentity, *, is_verified: bool) -> None:
    """Remove the old certificates if the new ones are verified. Otherwise, restore the old ones."""
    old_certificates = {(entry.secret, entry.certificate): entry.before or entry.pem for entry in identity.held}
    old_certificates |= {(copy.secret, copy.key): copy.before or copy.pem for copy in identity.authorities}
    changes: dict[str, dict[str, bytes | None]] = defaultdict(dict)
    for (secret, key), old in old_certificates.items():
        if not is_verified:
            changes[secret][key] = old
        changes[secret][key + BEFORE] = None
    await patch_secrets_and_vault(org, changes)


async def distribute_administrator_certificate(org: OrganizationRenewal) -> None:
    """Update the nodes' copies of their administrator's certificate. Nodes read them when they start."""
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
    """Change Secrets by name, and their current certificates in Vault. Raises BevelError."""
    current = {
        secret: {key: value for key, value in values.items() if value and not key.endswith(BEFORE)}
        for secret, values in changes.items()
    }
    # first, because the next run renews a Secret that still has the old certificate
    await set_vault_entries(org, {secret: values for secret, values in current.items() if values})
    for secret, values in changes.items():
        await patch_secret(org, secret, values, annotations)


async def patch_secret(site: RenewalSite, secret: str, values: Values, annotations: Annotations | None = None) -> None:
    """Change some values and annotations of a Secret, and nothing in Vault. Raises BevelError."""
    data = {key: None if value is None else base64.b64encode(value).decode() for key, value in values.items()}
    patch = {"metadata": {"annotations": dict(annotations) if annotations else {}}, "data": data}
    try:
        answer = await site.access.client.patch(ObjectRef("v1", "Secret", secret, site.namespace), patch)
    except ApiError as error:
        raise renewal_error(f"Secret {site.namespace}/{secret} cannot be changed: {error.message}") from None
    answer.clear()  # the answer contains the whole Secret with its keys
