"""Which Corda and Corda Enterprise certificates can be renewed, and the renewal instructions for users."""

from __future__ import annotations

from bevel_tui.platforms.common.definition.diagnosis import RenewalAdvice

#: a node's initial certificate, which is replaced when it registers [corda-node/templates/hooks-pre-install.yaml]
UNUSED = ("node.crt",)
_CAS = "the ledger stops working on that date; see docs/other-ledgers.md#corda-cas"
_NODE = "the node stops working on that date; see docs/other-ledgers.md#corda-cas"
NOT_RENEWED = {
    "rootcacert": _CAS,
    "rootcakeystore": _CAS,
    "doormankeystore": _CAS,
    "nmskeystore": "network map updates stop on that date; see docs/other-ledgers.md#corda-cas",
    "nodekeystore.jks": _NODE,
    "sslkeystore.jks": _NODE,
}
#: the end of the names of the Secrets with a TLS certificate
TLS_SUFFIX = "-tls-certs"
_RENEW = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. The pods that trust the certificate restart one at a time."
)
_DATABASE = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the database's key. The database, doorman and network map restart one "
    "after the other. Do not delete the Secret: it contains the network's root keys."
)
_KEYS = RenewalAdvice(
    "Renew the network's CA and node certificates with the same keys before they expire (see "
    "docs/other-ledgers.md#corda-cas). A node cannot start or connect with an expired certificate. Do not delete the Secret: it contains ledger keys.",
    is_manual=True,
)


def advise_renewal(secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
    """Return the instructions for renewing the certificate stored under `key` in `secret`."""
    if secret.endswith(TLS_SUFFIX):
        return _RENEW
    return _DATABASE if key.startswith("mongo") else _KEYS
