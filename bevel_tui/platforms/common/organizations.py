"""What follows from an organization's place in a network: whether it founds it, its namespace and its domain."""

from __future__ import annotations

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
