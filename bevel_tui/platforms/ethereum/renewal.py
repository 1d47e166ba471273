"""Describe the gateway and Tessera certificates that `bevel-tui renew` signs itself."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.organizations import domain_of
from bevel_tui.platforms.common.renewal.self_signed import SelfSignedSecret
from bevel_tui.platforms.ethereum.names import list_managers
from bevel_tui.records.network import Network, Organization

#: Tessera pins other organizations' certificates by common name, and rejects a different certificate with the same name
#: (Consensys/tessera: TrustOnFirstUseManager)
_TLS = SelfSignedSecret(vault="tlscerts", vault_readers="tessera-statefulset", remembered=True)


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
