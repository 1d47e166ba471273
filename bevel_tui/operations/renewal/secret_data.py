"""Write certificates into the Secrets of identities. The old certificate stays beside the new one until the new one
is verified."""

from __future__ import annotations

import base64
from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.vault import write_to_vault
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, EnrolledIdentity, parse_certificate
from bevel_tui.records.steps import ObjectRef


async def write_new_certificates(org: OrganizationRenewal, one: EnrolledIdentity) -> None:
    """Write an identity's new certificates and its CA's current one into its Secrets, and keep the old ones beside
    them."""
    changes: dict[str, dict[str, str | None]] = {}
    for entry in one.held:
        new = org.new.get((entry.secret, entry.certificate))
        if new is not None:
            changes.setdefault(entry.secret, {}).update(_pair_with_old(entry.certificate, new, entry.pem))
    for copy in one.authorities:
        if copy.before is None:
            changes.setdefault(copy.secret, {}).update(_pair_with_old(copy.key, org.known.ca, copy.pem))
    await _patch_all(org, changes)


async def remove_old_certificates(org: OrganizationRenewal, one: EnrolledIdentity) -> None:
    """Remove the old certificates after the new ones are verified."""
    changes: dict[str, dict[str, str | None]] = {}
    for secret, key in _collect_old_certificates(one):
        changes.setdefault(secret, {})[key + BEFORE] = None
    await _patch_all(org, changes)


async def restore_old_certificates(org: OrganizationRenewal, one: EnrolledIdentity) -> None:
    """Restore the old certificates."""
    changes: dict[str, dict[str, str | None]] = {}
    for (secret, key), old in _collect_old_certificates(one).items():
        changes.setdefault(secret, {}).update({key: encode_certificate(old), key + BEFORE: None})
    await _patch_all(org, changes)


async def distribute_administrator_certificate(org: OrganizationRenewal) -> None:
    """Update the nodes' copies of their administrator's certificate. Nodes read them when they start."""
    changes: dict[str, dict[str, str | None]] = {}
    held = [
        entry
        for administrator in org.due
        if administrator.role == "administrator"
        for entry in administrator.held
        if not entry.profile
    ]
    for administrator_entry in held:
        new = org.new.get((administrator_entry.secret, administrator_entry.certificate), administrator_entry.pem)
        key = parse_certificate(new).public_key()
        for secret, pem in org.known.administrators.items():
            if pem != new and parse_certificate(pem).public_key() == key:
                changes[secret] = {"admincerts": encode_certificate(new)}
    await _patch_all(org, changes)


async def patch_secret_and_vault(
    org: OrganizationRenewal,
    secret: str,
    data: Mapping[str, str | None],
    annotations: Mapping[str, str | None] | None = None,
) -> None:
    """Change some values and annotations of a Secret, and its entry in Vault. Raises BevelError."""
    await write_to_vault(org, {secret: data})
    await patch_secret(org.access, ObjectRef("v1", "Secret", secret, org.namespace), data, annotations)


async def patch_secret(
    access: ConnectedCluster,
    secret: ObjectRef,
    data: Mapping[str, str | None],
    annotations: Mapping[str, str | None] | None = None,
) -> None:
    """Change some values and annotations of a Secret, and nothing in Vault. Raises BevelError."""
    try:
        answer = await access.client.patch(
            secret, {"metadata": {"annotations": dict(annotations or {})}, "data": dict(data)}
        )
    except ApiError as error:
        raise renewal_error(f"Secret {secret.namespace}/{secret.name} cannot be changed: {error.message}") from None
    answer.clear()  # the answer contains the whole Secret with its keys


def encode_certificate(pem: bytes) -> str:
    """A certificate in base64, as in a Secret's data."""
    return base64.b64encode(pem).decode()


def _pair_with_old(key: str, new: bytes, old: bytes) -> dict[str, str | None]:
    return {key: encode_certificate(new), key + BEFORE: encode_certificate(old)}


def _collect_old_certificates(identity: EnrolledIdentity) -> dict[tuple[str, str], bytes]:
    """The entries of the identity's Secrets that a renewal may change, with their old values."""
    old_certificates = {(entry.secret, entry.certificate): entry.before or entry.pem for entry in identity.held}
    return old_certificates | {(copy.secret, copy.key): copy.before or copy.pem for copy in identity.authorities}


async def _patch_all(org: OrganizationRenewal, changes: Mapping[str, Mapping[str, str | None]]) -> None:
    await write_to_vault(org, changes)  # first, because the next run renews a Secret that still has the old certificate
    for secret, data in changes.items():
        await patch_secret(org.access, ObjectRef("v1", "Secret", secret, org.namespace), data)
