"""Release names for an Indy network, and which trustee is responsible for each organization."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.shared_names import STATEFUL_SET, with_preserved_names
from bevel_tui.platforms.indy.settings import IndyRoles
from bevel_tui.records.network import Network, Organization

#: `Endpoint.probe` for the client ports
CLIENTS = "indy-client"
#: a node's in-cluster ports, as in the charts' Ambassador samples
INNER_PORTS = {"node": 9711, "client": 9712}
#: the ledgers' names and their IDs in requests [plenum: common/constants.py]
LEDGERS = {"domain": 1, "pool": 0, "config": 2}


def indy_roles(organization: Organization) -> IndyRoles:
    """Return the organization's Indy identities, using the model's defaults for missing values."""
    return organization.nodes("indy", IndyRoles)


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """Return an Indy organization's releases in installation order.

    These are the keys, the genesis, one node per steward, and a registration for each endorser that the organization's
    trustee is responsible for. A steward's release is named after its identity, because the node looks up its keys by
    that name.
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
    """Return the organization whose trustee is responsible for the stewards and endorser of `organization`.

    This is the organization itself if it has a trustee, and the founder otherwise.
    """
    return organization if indy_roles(organization).trustee else founder(network)


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """Return no hosts, because Indy nodes find each other by IP address."""
    return ()


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Yield (kind, name, length limit) for the objects that the charts name after a release."""
    if release.chart == "indy-node":
        yield "StatefulSet", release.name, STATEFUL_SET
