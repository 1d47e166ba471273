"""The names in an Indy network: releases, and the trustee that is responsible for each organization."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.shared_names import STATEFUL_SET, with_preserved_names
from bevel_tui.platforms.indy.settings import IndyRoles
from bevel_tui.records.network import Network, Organization

#: `Endpoint.probe` for the client ports
CLIENTS = "indy-client"


def indy_roles(organization: Organization) -> IndyRoles:
    """The organization's Indy identities, with the model's defaults for missing values."""
    return organization.nodes("indy", IndyRoles)


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """The releases of an Indy organization, in the order of their installation.

    Keys, genesis, one node for each steward, and the registration of each endorser for which the organization's
    trustee is responsible. A steward's release has the name of its identity, because the node finds its keys by that
    name.
    """
    stewards = range(indy_roles(organization).stewards)
    endorsers = [
        o.name
        for o in network.organizations
        if indy_roles(o).endorser and trustee_of(network, o).name == organization.name
    ]
    named_releases = (
        NamedRelease(f"{organization.name}-keys", "keys", "indy-key-mgmt"),
        NamedRelease("genesis", "genesis", "indy-genesis"),
        *(NamedRelease(f"{organization.name}-steward-{i + 1}", "steward", "indy-node", i, True) for i in stewards),
        *(
            NamedRelease(f"{name}-endorser-id", "identity", "indy-register-identity", i)
            for i, name in enumerate(endorsers)
        ),
    )
    return with_preserved_names(organization, named_releases)


def trustee_of(network: Network, organization: Organization) -> Organization:
    """The organization whose trustee is responsible for this one's stewards and endorser: itself or the founder."""
    return organization if indy_roles(organization).trustee else founder(network)


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """Always empty, because nodes find each other by address."""
    return ()


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for the objects that the charts name after a release. A Job's name becomes a label
    of its pods."""
    if release.chart == "indy-node":
        yield "StatefulSet", release.name, STATEFUL_SET
