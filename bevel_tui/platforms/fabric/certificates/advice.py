"""Advice on how to renew Fabric's certificates without breaking the ledger."""

from __future__ import annotations

from bevel_tui.platforms.common.definition.diagnosis import RenewalAdvice

UNUSED = ()
NOT_RENEWED: dict[str, str] = {}
_CA = RenewalAdvice(
    "Run `bevel-tui renew`, which keeps the CA's key, replaces the certificate in the channels, and renews the node "
    "certificates. Do not delete the Secret, because the chart would then create a new CA."
)
_NODE = RenewalAdvice(
    "Run `bevel-tui renew`, which keeps the keys and restarts one node at a time. Do not delete the Secret, because an orderer with a "
    "new key can no longer participate in its channels."
)


def advise_renewal(secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
    """Return the advice for renewing a CA or node certificate. See `Certificates.advise_renewal`."""
    return _CA if authority else _NODE
