"""The advice that the diagnosis gives for expiring gateway and Tessera certificates."""

from __future__ import annotations

from bevel_tui.platforms.common.definition.diagnosis import RenewalAdvice
from bevel_tui.platforms.ethereum.rpc_interfaces import TLS_SECRET

UNUSED = ()
NOT_RENEWED = {
    TLS_SECRET: "clients must trust its replacement, so replace it yourself; see docs/besu.md#restrict-json-rpc"
}
_GATEWAY = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. No nodes are restarted."
)
_RPC = RenewalAdvice(
    "If the certificate is your own, replace it in the Secret. Otherwise, delete the Secret and deploy again, then give "
    "the clients the new certificate from `bevel-tui connect`. No nodes are restarted.",
    is_manual=True,
)
_TESSERA = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. The certificate is also written to Vault. The Tessera "
    "pods restart one at a time. No ledger nodes are restarted."
)


def advise_renewal(secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
    """Return the instructions for renewing the certificate in `secret`."""
    if secret == TLS_SECRET:
        return _RPC
    return _TESSERA if vault else _GATEWAY
