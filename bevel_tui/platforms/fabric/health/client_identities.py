"""Choose the identity that stands for an organization's clients, and recognize one that only has a problem of its own.

An expired or revoked user is refused by a ledger that works, so its refusal must not count as the ledger's fault.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from cryptography import x509

from bevel_tui.platforms.common.node_questions import NotAskedError, QuestionSession
from bevel_tui.platforms.fabric.messages.gateway_messages import Signer
from bevel_tui.platforms.fabric.names import fabric_roles
from bevel_tui.platforms.fabric.queries.node_client import ADMIN, read_signer

#: each user that cannot be used costs a request
_MAX_USERS = 3


def list_client_names(session: QuestionSession) -> list[str]:
    """Return the identities to try, in order: the organization's first users, and then its administrator."""
    organization = next(one for one in session.network.organizations if one.name == session.node.organization)
    return [*(user.name for user in fabric_roles(organization).users[:_MAX_USERS]), ADMIN]


async def read_valid_signer(session: QuestionSession, name: str) -> Signer:
    """Return an identity whose certificate is current and belongs to its key. Raise NotAskedError."""
    signer = await read_signer(session, name)
    place = f"Secret {name}-msp in namespace {session.node.namespace}"
    try:
        certificate = x509.load_pem_x509_certificate(signer.certificate)
    except ValueError:
        raise NotAskedError("unusable", f"{place} has no usable certificate") from None
    if certificate.public_key() != signer.public_key:
        raise NotAskedError("unusable", f"the certificate and the key in {place} do not match")
    if session.read_time() < certificate.not_valid_before_utc.timestamp():
        raise NotAskedError("unusable", f"the certificate in {place} is not valid yet")
    if certificate.not_valid_after_utc.timestamp() < session.read_time():
        raise NotAskedError("unusable", f"the certificate in {place} has expired")
    return signer


def is_in_good_standing(signer: Signer, witness: Signer, revocation_lists: Iterable[bytes]) -> bool:
    """Return whether a certificate is not revoked, and has the same issuer as that of an accepted `witness`."""
    certificate = x509.load_pem_x509_certificate(signer.certificate)
    for pem in revocation_lists:
        with suppress(ValueError):
            revoked = x509.load_pem_x509_crl(pem).get_revoked_certificate_by_serial_number(certificate.serial_number)
            if revoked is not None:
                return False
    return certificate.issuer == x509.load_pem_x509_certificate(witness.certificate).issuer
