"""Tell the keys and certificates that the user has supplied from those that bevel-tui or Bevel's charts have generated.

No command deletes or overwrites a supplied one. The charts label nothing, and a Secret keeps its labels when the user
replaces its content, so a TLS Secret is judged by its certificate. That also works for networks of any age. A
certificate that none of the generators below can have made is the user's. This module does no I/O.

Users can supply these Secrets:

- at any time, `bevel-rpc-tls` and `tls-tls-certs` on Besu and GoQuorum, and ``NAME-tls-certs`` on both Cordas
- before an organization's first deployment, a Fabric CA's root, the keys of Besu and GoQuorum members, and passwords.
  These can look like generated ones, so `plan.decide.keys.prepared_objects` annotates them while it can tell the difference
"""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from datetime import timedelta
from typing import TYPE_CHECKING

from bevel_tui.platforms.common.certificates.enrolment_records import is_authority, is_self_signed, subject_values
from bevel_tui.records.labels import CA_PERIOD, GENERATED_NAME_PREFIX, PREPARED
from bevel_tui.records.objects import KubeObject

if TYPE_CHECKING:
    from cryptography.x509 import Certificate

#: the default name of the throwaway CA, and the days for which the certificate and that CA are valid
#: [besu-tlscert-gen/templates/job.yaml]
_TESSERA_CA = "DLT Root CA"
_TESSERA_DAYS = [1000, 1024]
#: the common name that `renew` gives to Tessera's certificate ends with the time
_RENEWED_NAME = re.compile(r".*\.20[0-9]{10}")
_FABRIC_CA_SECRET = "fabric-ca-server-certs"  # noqa: S105 - a name
#: the days for which a generated root is valid [fabric-ca-server/templates/statefulset.yaml]
_FABRIC_DAYS = 1024


def is_supplied(secret: KubeObject) -> bool:
    """Return whether an object that a deployment would generate has content from the user instead."""
    if PREPARED in secret.annotations:
        return True
    if not has_tls_key(secret):
        return False
    from cryptography import x509

    try:
        chain = x509.load_pem_x509_certificates(base64.b64decode(secret.data.get("tls.crt") or ""))
        if secret.name == _FABRIC_CA_SECRET:
            return not _is_from_fabric_chart(chain[0], secret)
        return not (_is_route_certificate(chain[0]) or _is_from_tessera_chart(chain) or _is_from_corda_chart(chain[0]))
    except ValueError:
        return True


def has_tls_key(secret: KubeObject) -> bool:
    """Return whether `is_supplied` can judge a Secret by its content."""
    return secret.kind != "ConfigMap" and bool(secret.data.get("tls.key"))


def _read_common_name(certificate: Certificate) -> str:
    return next(iter(subject_values(certificate, "CN")), "")


def _is_route_certificate(certificate: Certificate) -> bool:
    return _read_common_name(certificate).startswith(GENERATED_NAME_PREFIX) and is_self_signed(certificate)


def _count_days(certificate: Certificate) -> int:
    return round((certificate.not_valid_after_utc - certificate.not_valid_before_utc) / timedelta(days=1))


def _is_from_fabric_chart(certificate: Certificate, secret: KubeObject) -> bool:
    """Compare the root's first lifetime, which a renewal stores before it extends the certificate."""
    period = secret.annotations.get(CA_PERIOD)
    days = round(timedelta(seconds=float(period)) / timedelta(days=1)) if period else _count_days(certificate)
    return days == _FABRIC_DAYS and is_authority(certificate) and is_self_signed(certificate)


def _is_from_tessera_chart(chain: Sequence[Certificate]) -> bool:
    if is_self_signed(chain[0]):
        return _RENEWED_NAME.fullmatch(_read_common_name(chain[0])) is not None
    days = [_count_days(each) for each in chain]
    return days == _TESSERA_DAYS or f"CN={_TESSERA_CA}" in chain[0].issuer.rfc4514_string()


def _is_from_corda_chart(certificate: Certificate) -> bool:
    """Compare the extensions, which a renewal keeps. Other tools add basic constraints, or omit the usages.

    [corda-certs-gen/templates/job.yaml]
    """
    from cryptography import x509
    from cryptography.x509.oid import ExtendedKeyUsageOID

    try:
        extensions = {type(extension.value): extension.value for extension in certificate.extensions}
    except x509.DuplicateExtension:  # the chart states the names twice, and OpenSSL 1.1 keeps both
        return is_self_signed(certificate)
    only_signing = x509.KeyUsage(True, *[False] * 8)
    return (
        is_self_signed(certificate)
        and x509.BasicConstraints not in extensions
        and extensions.get(x509.KeyUsage) == only_signing
        and list(extensions.get(x509.ExtendedKeyUsage, ())) == [ExtendedKeyUsageOID.SERVER_AUTH]
    )
