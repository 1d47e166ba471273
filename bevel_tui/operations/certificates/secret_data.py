"""Write certificates and keys to the identities' Secrets, and keep Vault in step with them."""

from __future__ import annotations

import base64
from collections.abc import Mapping

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.certificates.organization_state import OrganizationRenewal, RenewalSite
from bevel_tui.operations.certificates.vault import set_vault_entries
from bevel_tui.plan.observed.organization_certificates import renewal_error
from bevel_tui.platforms.common.certificates.enrolment_records import BEFORE
from bevel_tui.records.steps import ObjectRef

#: new Secret values by data key; None removes the key
Values = Mapping[str, bytes | None]
Annotations = Mapping[str, str | None]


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
