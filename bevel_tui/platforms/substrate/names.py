"""Release names, hostnames and boot nodes for a Substrate network.

Every node has two releases: one for its keys, which are created before the genesis, and one for the node itself.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of
from bevel_tui.platforms.common.shared_names import LABEL, STATEFUL_SET, with_preserved_names
from bevel_tui.platforms.substrate.settings import Substrate, SubstrateRoles
from bevel_tui.records.network import Network, Organization

KEYS_CHART = "substrate-key-gen"
GENESIS_CHART = "substrate-genesis"
NODE_CHART = "substrate-node"
IPFS_CHART = "dscp-ipfs-node"
#: the alias of the subchart bevel-storageclass
STORAGE_ALIAS = "substrate-storage"
P2P_PORT = 30333
SWARM_PORT = 4001
RPC_PORT = 9933


def read_settings(network: Network) -> Substrate:
    """Return the network's Substrate settings. Raise TypeError if it is not a Substrate network."""
    if not isinstance(network.platform, Substrate):
        raise TypeError(network.platform.type)
    return network.platform


def roles(organization: Organization) -> SubstrateRoles:
    """Return the organization's node counts, using the model's defaults for missing values."""
    return organization.nodes("substrate", SubstrateRoles)


# ---------------------------------------------------------------- releases


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """Return an organization's releases in installation order.

    The key releases come first, named ``<org>-validator-<i>`` and ``<org>-member-<i>`` and numbered from 1. They are
    followed by the genesis (founder only), one ``<keys>-node`` per key release, and the IPFS nodes. All names must be
    unique across the network, because hostnames do not include the namespace and StorageClasses are named after
    releases.
    """
    keys = [
        NamedRelease(name, "keys", KEYS_CHART, i) for i, name in enumerate(_list_default_key_releases(organization))
    ]
    genesis = [NamedRelease(f"{organization.name}-genesis", "genesis", GENESIS_CHART)]
    first = organization.name == founder(network).name
    validators = roles(organization).validators
    named_releases = (
        *keys,
        *(genesis if first else ()),
        *(
            NamedRelease(
                f"{key.name}-node",
                "validator" if key.index < validators else "member",
                NODE_CHART,
                key.index if key.index < validators else key.index - validators,
                owns_storage_class=True,
            )
            for key in keys
        ),
        *(
            NamedRelease(f"{IPFS_CHART}-{organization.name}-{i + 1}", "ipfs", IPFS_CHART, i, owns_storage_class=True)
            for i in range(roles(organization).ipfs)
        ),
    )
    return with_preserved_names(organization, named_releases)


def _list_default_key_releases(organization: Organization) -> tuple[str, ...]:
    """Return the default names of the key releases, validators first. The preset can override them."""
    node_counts = roles(organization)
    return (
        *(f"{organization.name}-validator-{i + 1}" for i in range(node_counts.validators)),
        *(f"{organization.name}-member-{i + 1}" for i in range(node_counts.members)),
    )


def key_releases(organization: Organization) -> tuple[str, ...]:
    """Return the names of an organization's key releases. The first one also sets up the namespace."""
    return tuple(organization.release_names.get(name, name) for name in _list_default_key_releases(organization))


def validator_keys(organization: Organization) -> tuple[str, ...]:
    """Return the names of the key releases for an organization's validators."""
    return key_releases(organization)[: roles(organization).validators]


def member_keys(organization: Organization) -> tuple[str, ...]:
    """Return the names of the key releases for an organization's members."""
    return key_releases(organization)[roles(organization).validators :]


def keys_of(organization: Organization, node: NamedRelease) -> str:
    """Return the name of the release that creates a node's keys."""
    return (validator_keys if node.role == "validator" else member_keys)(organization)[node.index]


def boot_node(network: Network) -> NamedRelease:
    """Return the boot node that all other nodes connect to first, which is the founder's first validator."""
    return next(release for release in releases(network, founder(network)) if release.role == "validator")


def boot_ipfs(network: Network) -> tuple[Organization, NamedRelease] | None:
    """Return the network's first IPFS node, which all others bootstrap from, or None if there are no IPFS nodes."""
    for organization in network.organizations:
        for release in releases(network, organization):
            if release.role == "ipfs":
                return organization, release
    return None


# ---------------------------------------------------------------- names that the charts derive from a release's name


def node_name(release: str) -> str:
    """Return ``<release>-<chart name>``, or just the release name if it already contains the chart name.

    This mirrors ``node.fullname``. [substrate-node/_helpers.tpl]
    """
    return (release if NODE_CHART in release else f"{release}-{NODE_CHART}")[:63].removesuffix("-")


def storage_class(release: str) -> str:
    """Return the name of the StorageClass that a release creates for its volumes."""
    return f"{STORAGE_ALIAS}-{release}"


# ---------------------------------------------------------------- hosts


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """Return the host that a node advertises behind Ambassador. For an IPFS node, it is named after the Service.

    The gateway routes raw TCP connections by port, not by hostname.
    """
    domain = domain_of(network, organization)
    if release.chart not in (NODE_CHART, IPFS_CHART) or domain is None:
        return ()
    port = ports[organization.cluster, namespace_of(network, organization), release.name]
    return (NamedHost(f"{host_label(release)}.{domain}", port, "p2p"),)


def host_label(release: NamedRelease) -> str:
    """Return the first DNS label of a release's hostname.

    [substrate-node/templates/statefulset.yaml, EXTERNAL_ADDRESS]
    """
    return f"{node_name(release.name)}-0" if release.chart == NODE_CHART else f"{release.name}-swarm"


def p2p_service(release: NamedRelease) -> tuple[str, int]:
    """Return the Service and port on which a Substrate or IPFS node accepts peer connections."""
    label = host_label(release)
    return (f"{label}-rc-p2p", P2P_PORT) if release.chart == NODE_CHART else (label, SWARM_PORT)


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Yield (kind, name, length limit) for the objects that the charts name after a release.

    Job names have the limit of a label value, because they are used as labels on the Job's pods.
    """
    name = release.name
    match release.chart:
        case "substrate-node":
            yield "StatefulSet", f"{name}-substrate-node", STATEFUL_SET
            yield "Service", f"{name}-substrate-node-0-rc-p2p", LABEL
        case "dscp-ipfs-node":
            yield "StatefulSet", name, STATEFUL_SET
            yield "container", f"{name}-dscp-ipfs-node-ipfs-config", LABEL
        case "substrate-key-gen":
            yield "Job", f"{name}-generate-keys", LABEL
