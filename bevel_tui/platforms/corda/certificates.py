"""Which Corda and Corda Enterprise certificates can be renewed, and the renewal instructions for users."""

from __future__ import annotations

from bevel_tui.platforms.common.certificates.advice import RenewalAdvice
from bevel_tui.platforms.common.renewal.self_signed import SelfSignedSecret
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.names import is_enterprise, service_name
from bevel_tui.records.network import Network, Organization

#: a node's initial certificate, which is replaced when it registers [corda-node/templates/hooks-pre-install.yaml]
UNUSED = ("node.crt",)
_CAS = "the ledger stops working on that date; see Corda CAs in docs/reference/certificates.md"
_NODE = "the node stops working on that date; see Corda CAs in docs/reference/certificates.md"
NOT_RENEWED = {
    "rootcacert": _CAS,
    "rootcakeystore": _CAS,
    "doormankeystore": _CAS,
    "nmskeystore": "network map updates stop on that date; see Corda CAs in docs/reference/certificates.md",
    "nodekeystore.jks": _NODE,
    "sslkeystore.jks": _NODE,
}
_TLS = "-tls-certs"
_RENEW = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. The pods that trust the certificate restart one at a time."
)
_DATABASE = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the database's key. The database, doorman and network map restart one "
    "after the other. Do not delete the Secret: it contains the network's root keys."
)
_KEYS = RenewalAdvice(
    "Renew the network's CA and node certificates with the same keys before they expire (see Corda CAs in "
    "docs/reference/certificates.md). A node cannot start or connect with an expired certificate. Do not delete the Secret: it contains ledger keys.",
    is_manual=True,
)


def self_signed(network: Network, organization: Organization, secret: str) -> SelfSignedSecret | None:
    """Describe how to renew the self-signed certificate in a Secret, or return None if it has none.

    The charts discard the key of the database's CA, so the renewed database certificate is self-signed and replaces the
    CA. See `platforms.common.module_protocols.Certificates`. [corda-certs-gen/templates/job.yaml,
    corda-network-service/templates/hooks-pre-install.yaml]
    """
    service = service_name(network)
    if secret in {DOORMAN_TLS, NMS_TLS}:
        return SelfSignedSecret(vault=f"{service}-tlscerts")
    if secret.endswith(_TLS):
        return SelfSignedSecret(vault=f"{secret.removesuffix(_TLS)}-tlscerts")
    if secret == f"{service}-certs" and not is_enterprise(network):
        return SelfSignedSecret(
            certificate="mongodb.pem",
            key="mongodb.pem",
            trusted="mongoCA.crt",
            vault=secret,
            has_chart_ca=True,
            # without a gateway the database does not use TLS
            shown_at=None if network.gateway.type == "none" else f"{service}-mongodb:27017",
        )
    return None


def advise_renewal(secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
    """Return the instructions for renewing the certificate stored under `key` in `secret`."""
    if secret.endswith(_TLS):
        return _RENEW
    return _DATABASE if key.startswith("mongo") else _KEYS
