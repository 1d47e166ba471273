"""Describe the Corda and Corda Enterprise certificates that `bevel-tui renew` signs itself."""

from __future__ import annotations

from bevel_tui.platforms.common.renewal.self_signed import SelfSignedSecret
from bevel_tui.platforms.corda.certificates import TLS_SUFFIX
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.names import is_enterprise, service_name
from bevel_tui.records.network import Network, Organization


def self_signed(network: Network, organization: Organization, secret: str) -> SelfSignedSecret | None:
    """Describe how to renew the self-signed certificate in a Secret, or return None if it has none.

    The charts discard the key of the database's CA, so the renewed database certificate is self-signed and replaces the
    CA. See `SelfSigning.self_signed`. [corda-certs-gen/templates/job.yaml,
    corda-network-service/templates/hooks-pre-install.yaml]
    """
    service = service_name(network)
    if secret in {DOORMAN_TLS, NMS_TLS}:
        return SelfSignedSecret(vault=f"{service}-tlscerts")
    if secret.endswith(TLS_SUFFIX):
        return SelfSignedSecret(vault=f"{secret.removesuffix(TLS_SUFFIX)}-tlscerts")
    if secret == f"{service}-certs" and not is_enterprise(network):
        return SelfSignedSecret(
            certificate="mongodb.pem",
            key="mongodb.pem",
            trusted="mongoCA.crt",
            vault=secret,
            # without a gateway the database does not use TLS
            shown_at=None if network.gateway.type == "none" else f"{service}-mongodb:27017",
        )
    return None
