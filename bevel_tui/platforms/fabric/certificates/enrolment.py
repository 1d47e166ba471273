"""Fabric's `enrolment` module, which issues new certificates for existing keys, and revokes certificates.

A consenter is identified by its public key, so an orderer that keeps its key remains a consenter in every channel
(hyperledger/fabric: orderer/common/cluster/connections.go).
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.platforms.common.certificates.enrolment_records import (
    EnrolledIdentity,
    Identities,
    RenewedNode,
)
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.certificates.identities import CA_SECRET, read_identities
from bevel_tui.platforms.fabric.certificates.renewal_channels import (
    build_ledger_job,
    changeable_channels,
    list_pending_channels,
    read_ledger,
)
from bevel_tui.platforms.fabric.certificates.renewal_job import build_renewal_job, build_revocation_job, read_results
from bevel_tui.platforms.fabric.certificates.users import locate_password, name_user, read_attributes
from bevel_tui.platforms.fabric.exposure.password_names import ca_admin_name
from bevel_tui.platforms.fabric.names import fabric_roles, has_system_channel, list_users, releases
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.records.network import Network, Organization

#: the members of `EnrolmentModule`, many of which come from other modules
__all__ = [
    "CA_SECRET",
    "PREPARES",
    "STATES",
    "UNKNOWN",
    "authority",
    "authority_workload",
    "build_ledger_job",
    "build_renewal_job",
    "build_revocation_job",
    "ca_admin_name",
    "changeable_channels",
    "is_administrator_in_ledger",
    "list_pending_channels",
    "list_users",
    "locate_password",
    "name_ca_host",
    "name_user",
    "node",
    "read_attributes",
    "read_identities",
    "read_ledger",
    "read_results",
    "vault_entries",
    "workload",
]

PREPARES = "certificates-init"
#: the CA's error code for both an unknown name and a wrong password (hyperledger/fabric-ca: lib/caerrors)
UNKNOWN = '"code":20,'
_PORTS = {"orderer": 7050, "peer": 7051}
STATES = {
    "silent": "it is not responding",
    "other-certificate": "it presents a different certificate from the one in its Secret",
    "no-channels": "it has not joined a channel, or does not list its channels",
    "no-consenter": "it is not an active consenter in all its channels",
}
#: maps Secret keys to Vault keys where the two differ (fabric-catools/templates/configmap.yaml)
_VAULT_KEYS = {
    "cacrt": "ca_crt",
    "servercrt": "server_crt",
    "clientcrt": "client_crt",
    "clientkey": "client_key",
    "tls.crt": "rootca_pem",
}
_VAULT_FOLDERS = {"administrator": "users", "user": "users", "orderer": "orderers", "peer": "peers"}


def is_administrator_in_ledger(organization: Organization) -> bool:
    """Return whether the ledger contains the organization's administrator certificate.

    This is the case for organizations without peers, because the genesis Job only enables NodeOUs for those with peers.
    """
    return not fabric_roles(organization).peers


def authority(network: Network, organization: Organization) -> str:
    """Return the release name of an organization's CA."""
    return next(release.name for release in releases(network, organization) if release.role == "ca")


def name_ca_host(network: Network, organization: Organization) -> str:
    """Return the hostname at which an organization's new nodes enrol."""
    return FabricView(network).ca_address(organization).partition(":")[0]


def authority_workload(network: Network, organization: Organization) -> str:
    """Return the StatefulSet name of an organization's CA."""
    return full_name(chart_names.CA, authority(network, organization))


def workload(one: EnrolledIdentity) -> str:
    """Return the StatefulSet name of an orderer or peer."""
    return f"fabric-{'orderernode' if one.role == 'orderer' else 'peernode'}-{one.name}"


def node(network: Network, one: EnrolledIdentity, namespace: str, fingerprint: str) -> RenewedNode:
    """Return the state that a node should be in after its renewal.

    An orderer's channels are not checked if the network has a system channel, because orderers don't report their
    channels in that case.
    """
    checks_channels = one.role == "orderer" and not has_system_channel(network)
    return RenewedNode(one.name, f"{one.name}.{namespace}", _PORTS[one.role], fingerprint, checks_channels)


def vault_entries(known: Identities, changes: Mapping[str, Mapping[str, bytes]]) -> dict[str, dict[str, bytes]]:
    """Return the Vault entries that mirror the changed PEM certificates, keyed by path under the organization's prefix."""
    roles = {certificate.secret: identity.role for identity in known.all for certificate in identity.held}
    entries: dict[str, dict[str, bytes]] = {}
    for secret, data in changes.items():
        path = "ca" if secret == CA_SECRET else f"{_VAULT_FOLDERS[roles[secret]]}/{secret}"
        entries[path] = {_VAULT_KEYS.get(key, key): pem for key, pem in data.items()}
    return entries
