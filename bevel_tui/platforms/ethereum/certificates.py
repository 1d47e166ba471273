"""Which gateway and Tessera certificates can be renewed, and the renewal instructions for users."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.platforms.common.certificates.advice import RenewalAdvice
from bevel_tui.platforms.common.organizations import domain_of
from bevel_tui.platforms.common.renewal.self_signed import SelfSignedSecret
from bevel_tui.platforms.ethereum.names import list_managers
from bevel_tui.platforms.ethereum.rpc_interfaces import TLS_SECRET
from bevel_tui.records.network import Network, Organization

UNUSED = ()
NOT_RENEWED: Mapping[str, str] = {}
#: Tessera pins other organizations' certificates by common name, and rejects a different certificate with the same name
#: (Consensys/tessera: TrustOnFirstUseManager)
_TLS = SelfSignedSecret(vault="tlscerts", vault_readers="tessera-statefulset", remembered=True, has_chart_ca=True)
_GATEWAY = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. No nodes are restarted."
)
_RPC = RenewalAdvice(
    "Delete the Secret and deploy again, then give the clients the new certificate from `bevel-tui connect`. If the "
    "certificate is your own, replace it in the Secret. No nodes are restarted.",
    is_manual=True,
)
_TESSERA = RenewalAdvice(
    "Run `bevel-tui renew` to sign a new certificate with the key in the Secret. The certificate is also written to Vault. The Tessera "
    "pods restart one at a time. No ledger nodes are restarted."
)


def self_signed(network: Network, organization: Organization, secret: str) -> SelfSignedSecret | None:
    """Describe how to renew the self-signed certificate in a Secret, or return None if it has none.

    All transaction managers of an organization share one certificate. Bevel's charts put at most one of their hostnames
    in it, so other organizations reject the remaining managers. The renewed certificate lists them all.
    [(besu|quorum)-tlscert-gen/templates/job.yaml]
    """
    if secret != "tls-tls-certs":  # noqa: S105 - a Secret's name
        return None
    domain = domain_of(network, organization)
    if network.gateway.type == "none" or domain is None:
        return _TLS
    managers = list_managers(network, organization)
    return replace(_TLS, names=tuple(f"{release.name}.{domain}" for release in managers))


def advise_renewal(secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
    """Return the instructions for renewing the certificate in `secret`."""
    if secret == TLS_SECRET:
        return _RPC
    return _TESSERA if vault else _GATEWAY
