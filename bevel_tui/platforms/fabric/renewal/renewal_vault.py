"""The entries in Vault from which Fabric's nodes read their certificates when they start."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.platforms.common.renewal.renewal_records import Identities
from bevel_tui.platforms.fabric.renewal.identities import CA_SECRET

#: key in a Secret -> key in Vault, if they differ (fabric-catools/templates/configmap.yaml)
_KEYS = {
    "cacrt": "ca_crt",
    "servercrt": "server_crt",
    "clientcrt": "client_crt",
    "clientkey": "client_key",
    "tls.crt": "rootca_pem",
}
_FOLDERS = {"administrator": "users", "user": "users", "orderer": "orderers", "peer": "peers"}


def entries(known: Identities, changes: Mapping[str, Mapping[str, bytes]]) -> dict[str, dict[str, bytes]]:
    """The entries in Vault that change with the certificates (PEM) in Secrets, by path below the organization's
    prefix."""
    roles = {certificate.secret: identity.role for identity in known.all for certificate in identity.held}
    vault_entries: dict[str, dict[str, bytes]] = {}
    for secret, data in changes.items():
        path = "ca" if secret == CA_SECRET else f"{_FOLDERS[roles[secret]]}/{secret}"
        vault_entries[path] = {_KEYS.get(key, key): pem for key, pem in data.items()}
    return vault_entries
