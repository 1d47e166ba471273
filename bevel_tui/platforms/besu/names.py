"""The names in a Besu network."""

from __future__ import annotations

from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import is_joining
from bevel_tui.platforms.ethereum.names import besu_roles, hosts, object_names, releases_of
from bevel_tui.records.network import Network, Organization

__all__ = ["hosts", "object_names", "releases"]


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """The releases of an organization, in the order of their installation.

    A node finds its key from the genesis only with the name ``validator-<i>``, from 1. Other nodes are called
    ``validator-<org>-<i>`` and ``member-<org>-<i>``. These names are unique over the network, because hosts do not contain the namespace.
    They are also no substring of ``<org>-bes``, with which the charts would confuse them.
    """
    validator = f"validator-{organization.name}" if is_joining(network, organization) else "validator"
    return releases_of("besu", organization, besu_roles(organization), first=1, validator=validator)
