"""What follows from an organization's place in a network: whether it founds it, its namespace and its domain."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypedDict

from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.folders import naming_of
from bevel_tui.records.network import Network, Organization


def founder(network: Network) -> Organization:
    """The organization that founds the network: the first one."""
    return network.organizations[0]


def is_joining(network: Network, organization: Organization) -> bool:
    """Whether an organization joins a network that another one founded."""
    return organization.name != founder(network).name


def find_organization(network: Network, name: str) -> Organization:
    """The organization with this name, which the network must have."""
    return next(organization for organization in network.organizations if organization.name == name)


def namespace_of(network: Network, organization: Organization) -> str:
    """The organization's namespace from the preset, or else by Bevel's convention."""
    return organization.namespace or f"{organization.name}-{naming_of(network).namespace_suffix}"


def domain_of(network: Network, organization: Organization) -> str | None:
    """The domain of an organization's hosts: its own, or else its cluster's. None without a domain."""
    return organization.domain or next((c.domain for c in network.clusters if c.name == organization.cluster), None)


def default_subject(name: str) -> str:
    """The subject of an organization without one in the preset."""
    return f"O={name.capitalize()},L=51.50/-0.13/London,C=GB"


def read_subject(organization: Organization) -> str:
    """The X.509 subject in a preset's format: ``O=Acme,L=51.50/-0.13/London,C=GB``."""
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
    """The id of the step that installs an organization's release."""
    return release_id(organization.cluster, namespace_of(network, organization), release)


def place_release(network: Network, organization: Organization, release: str) -> _ReleaseFields:
    """The id, the name and the place of a `ReleaseStep`."""
    place = place_step(network, organization)
    return {**place, "id": release_id(organization.cluster, place["namespace"], release), "release": release}


def place_handoff(network: Network, source: Organization, target: Organization) -> _HandoffFields:
    """The places of a `HandoffStep`. It is managed only if both organizations are."""
    return {
        **place_step(network, source),
        "managed": source.managed and target.managed,
        "target_cluster": target.cluster,
    }


def place_step(network: Network, organization: Organization) -> _Owner:
    """The fields of a step in an organization's namespace."""
    return _Owner(
        cluster=organization.cluster,
        namespace=namespace_of(network, organization),
        organization=organization.name,
        managed=organization.managed,
    )


def name_account(network: Network) -> str:
    """The ServiceAccount for all releases of a namespace, as in Bevel's sample files for Besu, Corda and Indy."""
    return "bevel-auth" if network.vault is None else "vault-auth"
