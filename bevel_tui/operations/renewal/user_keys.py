"""New passwords and keys for users. They go from this process's memory into their Secrets, and Jobs read them there."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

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
from bevel_tui.records.objects import get_name
from bevel_tui.records.steps import ObjectRef

#: suffix of the entries that wait in a Secret for the CA's certificate
_NEXT = ".next"


async def replace_passwords(org: OrganizationRenewal, users: Iterable[str]) -> None:
    """Store new passwords, unless the organization is open. Raises BevelError and ApiError."""
    present = await evaluate_in(org.access, lambda running: running.namespace(org.access.name, org.namespace).secrets)
    for user in users:
        secret, key = org.own.locate_password(org.own.name_user(user, org.namespace))
        if secret in map(get_name, present):
            await _store_values(org, secret, {key: f"p{secrets.token_hex(16)}".encode()})


async def replace_keys(org: OrganizationRenewal, users: Sequence[EnrolledIdentity]) -> None:
    """Give users new keys, and certificates with the attributes that the CA has for them. Raises BevelError."""
    entries = [entry for user in users for entry in user.held]
    keys, drafts = {}, {}
    for entry in entries:
        keys[entry], draft = _make_key(entry)
        drafts[entry] = draft
        await _store_values(org, entry.secret, {draft.key: keys[entry], draft.certificate: draft.pem})
    await enrol_identities(
        org, [replace(user, held=tuple(drafts[entry] for entry in user.held)) for user in users], may_sign=False
    )
    public = {
        entry.secret: {entry.certificate: org.new.pop((entry.secret, drafts[entry].certificate))} for entry in entries
    }
    for copy in (copy for user in users for copy in user.authorities):
        public[copy.secret][copy.key] = org.known.ca
    for entry in entries:  # Bevel makes each user the administrator of its own folder
        if entry.secret in org.known.administrators:
            public[entry.secret]["admincerts"] = public[entry.secret][entry.certificate]
    in_vault = {
        entry.secret: {**public[entry.secret], entry.key: refer_to_secret(entry.secret, drafts[entry].key)}
        for entry in entries
    }
    await set_vault_entries(org, in_vault, list(in_vault))
    for entry in entries:
        obsolete = dict.fromkeys((drafts[entry].key, drafts[entry].certificate, entry.certificate + BEFORE))
        await _store_values(org, entry.secret, {**public[entry.secret], entry.key: keys[entry], **obsolete})


def _make_key(entry: HeldCertificate) -> tuple[bytes, HeldCertificate]:
    """A key (PEM), and a self-signed certificate with the old subject, from which a renewal makes its request."""
    key, pem = ec.generate_private_key(ec.SECP256R1()), serialization.Encoding.PEM
    subject, moment = entry.parsed.subject, entry.parsed.not_valid_before_utc
    draft = x509.CertificateBuilder(subject, subject, key.public_key(), 1, moment, moment).sign(key, hashes.SHA256())
    return (
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()),
        HeldCertificate(
            entry.secret, entry.certificate + _NEXT, entry.key + _NEXT, entry.profile, draft.public_bytes(pem)
        ),
    )


async def _store_values(org: OrganizationRenewal, secret: str, values: Mapping[str, bytes | None]) -> None:
    data = {key: None if value is None else base64.b64encode(value).decode() for key, value in values.items()}
    await patch_secret(org.access, ObjectRef("v1", "Secret", secret, org.namespace), data)
