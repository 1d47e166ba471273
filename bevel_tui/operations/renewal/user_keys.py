"""New passwords and keys for users. They go from this process's memory into their Secrets, and Jobs read them there."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.operations.renewal.enrolment import enrol_identities
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.operations.renewal.secret_data import patch_secret
from bevel_tui.operations.renewal.vault import set_vault_entries
from bevel_tui.platforms.common.renewal.renewal_records import BEFORE, EnrolledIdentity, HeldCertificate
from bevel_tui.platforms.common.renewal.vault_job import refer_to_secret
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef

#: suffix of the entries that wait in a Secret for the CA's certificate
_NEXT = ".next"


@dataclass(frozen=True, slots=True)
class _KeyChange:
    """A Secret's `old` certificate, its new `key` (PEM), and the `draft` from which a renewal makes its request."""

    old: HeldCertificate
    key: bytes = field(repr=False)
    draft: HeldCertificate


async def replace_passwords(org: OrganizationRenewal, users: Iterable[str]) -> None:
    """Store new passwords, unless the organization is open. Raises BevelError and ApiError."""
    present = await evaluate_in(org.access, lambda running: running.namespace(org.access.name, org.namespace).secrets)
    for user in users:
        secret, key = org.own.locate_password(org.own.name_user(user, org.namespace))
        if secret in (obj.name for obj in map(KubeObject, present)):
            await _store_values(org, secret, {key: f"p{secrets.token_hex(16)}".encode()})


async def replace_keys(org: OrganizationRenewal, users: Sequence[EnrolledIdentity]) -> None:
    """Give users new keys, and certificates with the attributes that the CA has for them. Raises BevelError."""
    changes = {entry: _make_key(entry) for user in users for entry in user.held}
    for change in changes.values():
        draft = change.draft
        await _store_values(org, draft.secret, {draft.key: change.key, draft.certificate: draft.pem})
    drafted_users = [replace(user, held=tuple(changes[entry].draft for entry in user.held)) for user in users]
    await enrol_identities(org, drafted_users, may_sign=False)
    public = _take_public_values(org, users, changes.values())
    in_vault = {
        old.secret: {**public[old.secret], old.key: refer_to_secret(old.secret, change.draft.key)}
        for old, change in changes.items()
    }
    await set_vault_entries(org, in_vault, list(in_vault))
    for old, change in changes.items():
        obsolete = dict.fromkeys((change.draft.key, change.draft.certificate, old.certificate + BEFORE))
        await _store_values(org, old.secret, {**public[old.secret], old.key: change.key, **obsolete})


def _take_public_values(
    org: OrganizationRenewal, users: Sequence[EnrolledIdentity], changes: Iterable[_KeyChange]
) -> dict[str, dict[str, bytes]]:
    """Remove the new certificates from `org.new`. Return them and the CA's, by Secret and key."""
    public = {}
    for change in changes:
        secret = change.old.secret
        certificate = org.new.pop((secret, change.draft.certificate))
        public[secret] = {change.old.certificate: certificate}
        if secret in org.known.administrators:  # Bevel makes each user the administrator of its own folder
            public[secret]["admincerts"] = certificate
    for user in users:
        for copy in user.authorities:
            public[copy.secret][copy.key] = org.known.ca
    return public


def _make_key(entry: HeldCertificate) -> _KeyChange:
    """The draft is self-signed, and has the old subject."""
    key, pem = ec.generate_private_key(ec.SECP256R1()), serialization.Encoding.PEM
    subject, moment = entry.parsed.subject, entry.parsed.not_valid_before_utc
    signed = x509.CertificateBuilder(subject, subject, key.public_key(), 1, moment, moment).sign(key, hashes.SHA256())
    draft = HeldCertificate(
        entry.secret, entry.certificate + _NEXT, entry.key + _NEXT, entry.profile, signed.public_bytes(pem)
    )
    return _KeyChange(
        entry, key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()), draft
    )


async def _store_values(org: OrganizationRenewal, secret: str, values: Mapping[str, bytes | None]) -> None:
    data = {key: None if value is None else base64.b64encode(value).decode() for key, value in values.items()}
    await patch_secret(org.access, ObjectRef("v1", "Secret", secret, org.namespace), data)
