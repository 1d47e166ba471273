"""Helpers that derive an organization's properties in a network: whether it is the founder, its namespace and its
domain.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypedDict

from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.folders import naming_of
from bevel_tui.records.network import Network, Organization


def founder(network: Network) -> Organization:
    """Return the network's founder, which is the first organization."""
    return network.organizations[0]


def is_joining(network: Network, organization: Organization) -> bool:
    """Return whether an organization joins the network rather than founding it."""
    return organization.name != founder(network).name


def find_organization(network: Network, name: str) -> Organization:
    """Return the organization with the given name, which must exist."""
    return next(organization for organization in network.organizations if organization.name == name)


def namespace_of(network: Network, organization: Organization) -> str:
    """Return the organization's namespace, which follows Bevel's convention unless the preset sets it."""
    return organization.namespace or f"{organization.name}-{naming_of(network).namespace_suffix}"


def domain_of(network: Network, organization: Organization) -> str | None:
    """Return the organization's domain, falling back to its cluster's domain and then to None."""
    return organization.domain or next((c.domain for c in network.clusters if c.name == organization.cluster), None)


def default_subject(name: str) -> str:
    """Return the X.509 subject for an organization that does not set one in the preset."""
    return f"O={name.capitalize()},L=51.50/-0.13/London,C=GB"


def read_subject(organization: Organization) -> str:
    """Return the organization's X.509 subject in the preset's format, such as ``O=Acme,L=51.50/-0.13/London,C=GB``."""
    return organization.subject or default_subject(organization.name)


#: the first p2p port of each node, by (cluster, namespace, release)
Ports = Mapping[tuple[str, str, str], int]


class _Owner(TypedDict):
    cluster: str
    namespace: str
    organization: str
    managed: bool


class _ReleaseFields(_Owner):
    id: str
    release: str


class _HandoffFields(_Owner):
    target_cluster: str


def identify_release(network: Network, organization: Organization, release: str) -> str:
    """Return the ID of the step that installs an organization's release."""
    return release_id(organization.cluster, namespace_of(network, organization), release)


def place_release(network: Network, organization: Organization, release: str) -> _ReleaseFields:
    """Return the ID, release name and location fields for a `ReleaseStep`."""
    place = place_step(network, organization)
    return {**place, "id": release_id(organization.cluster, place["namespace"], release), "release": release}


def place_handoff(network: Network, source: Organization, target: Organization) -> _HandoffFields:
    """Return the location fields for a `HandoffStep`. The step is managed only if both organizations are."""
    return {
        **place_step(network, source),
        "managed": source.managed and target.managed,
        "target_cluster": target.cluster,
    }


def place_step(network: Network, organization: Organization) -> _Owner:
    """Return the location and ownership fields for a step in an organization's namespace."""
    return _Owner(
        cluster=organization.cluster,
        namespace=namespace_of(network, organization),
        organization=organization.name,
        managed=organization.managed,
    )


def name_account(network: Network) -> str:
    """Return the ServiceAccount name for all releases in a namespace, as in Bevel's samples for Besu, Corda and Indy."""
    return "bevel-auth" if network.vault is None else "vault-auth"
