"""Instructions for renewing the certificates of each platform without damage to the ledger."""

from __future__ import annotations

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.certificate import Certificate

_OTHER = "Request a new certificate, and store it in the Secret."


def can_renew(one: Certificate, *, vault: bool) -> bool:
    """Whether `bevel-tui renew` can renew the certificate."""
    return bool(one.network) and "`bevel-tui renew`" in renewal_remedy(one, vault=vault)


def renewal_remedy(one: Certificate, *, vault: bool) -> str:
    """The remedy for an expiring certificate. `vault`: the network's keys are in Vault, too."""
    return describe_renewal(one.platform, one.place.rpartition("/")[2], one.key, authority=one.authority, vault=vault)


def describe_renewal(platform: str, secret: str, key: str, *, authority: bool, vault: bool) -> str:
    """How to replace the certificate in this entry of a Secret."""
    record = PLATFORMS.get(platform)
    certificate_rules = record.certificates() if record is not None else None
    if certificate_rules is None:
        return _OTHER
    return certificate_rules.renewal(secret, key, authority=authority, vault=vault)


def is_unused(platform: str, key: str) -> bool:
    """Whether nothing reads the certificate in this entry of a Secret, so that its end does not matter."""
    record = PLATFORMS.get(platform)
    certificate_rules = record.certificates() if record is not None else None
    return certificate_rules is not None and key in certificate_rules.UNUSED
