"""The names in a Substrate network: releases, hosts, and the two nodes to which all others connect first.

Every node has two releases: its keys, which are created before the genesis, and the node itself.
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
    """The platform's settings. Raises TypeError for a network of another platform."""
    if not isinstance(network.platform, Substrate):
        raise TypeError(network.platform.type)
    return network.platform


def roles(organization: Organization) -> SubstrateRoles:
    """The organization's nodes, with the model's defaults for missing values."""
    return organization.nodes("substrate", SubstrateRoles)


# ---------------------------------------------------------------- releases


def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """The releases of an organization, in the order of their installation.

    Keys of validators and members, called ``<org>-validator-<i>`` and ``<org>-member-<i>`` from 1; in the founding
    organization the genesis; a node for each of the keys, ``<keys>-node``; IPFS nodes. All names are unique over the
    network, because hosts do not contain the namespace and StorageClasses are named after releases.
    """
    keys = [NamedRelease(name, "keys", KEYS_CHART, i) for i, name in enumerate(_planned_keys(organization))]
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


def _planned_keys(organization: Organization) -> tuple[str, ...]:
    """The planned names of the key releases, validators first. The preset can replace them."""
    node_counts = roles(organization)
    return (
        *(f"{organization.name}-validator-{i + 1}" for i in range(node_counts.validators)),
        *(f"{organization.name}-member-{i + 1}" for i in range(node_counts.members)),
    )


def key_releases(organization: Organization) -> tuple[str, ...]:
    """The key releases of an organization. The first one prepares the namespace for all others."""
    return tuple(organization.release_names.get(name, name) for name in _planned_keys(organization))


def validator_keys(organization: Organization) -> tuple[str, ...]:
    """The key releases of an organization's validators."""
    return key_releases(organization)[: roles(organization).validators]


def member_keys(organization: Organization) -> tuple[str, ...]:
    """The key releases of an organization's members."""
    return key_releases(organization)[roles(organization).validators :]


def keys_of(organization: Organization, node: NamedRelease) -> str:
    """The key release for a node's release."""
    return (validator_keys if node.role == "validator" else member_keys)(organization)[node.index]


def boot_node(network: Network) -> NamedRelease:
    """The node to which all others connect first: the founder's first validator."""
    return next(release for release in releases(network, founder(network)) if release.role == "validator")


def boot_ipfs(network: Network) -> tuple[Organization, NamedRelease] | None:
    """The network's first IPFS node, to which all others connect first. None if there are no IPFS nodes."""
    for organization in network.organizations:
        for release in releases(network, organization):
            if release.role == "ipfs":
                return organization, release
    return None


# ---------------------------------------------------------------- names that the charts derive from a release's name


def node_name(release: str) -> str:
    """``node.fullname``: the release's name, followed by the chart's name unless it already contains that.
    [substrate-node/_helpers.tpl]"""
    return (release if NODE_CHART in release else f"{release}-{NODE_CHART}")[:63].removesuffix("-")


def storage_class(release: str) -> str:
    """The StorageClass that a release creates for its volumes."""
    return f"{STORAGE_ALIAS}-{release}"


# ---------------------------------------------------------------- hosts


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """The host that a node behind Ambassador advertises. For an IPFS node, it contains the name of its Service.

    The gateway distinguishes raw TCP connections by port and not by host.
    """
    domain = domain_of(network, organization)
    if release.chart not in (NODE_CHART, IPFS_CHART) or domain is None:
        return ()
    port = ports[organization.cluster, namespace_of(network, organization), release.name]
    return (NamedHost(f"{host_label(release)}.{domain}", port, "p2p"),)


def host_label(release: NamedRelease) -> str:
    """The first label of a release's host. [substrate-node/templates/statefulset.yaml, EXTERNAL_ADDRESS]"""
    return f"{node_name(release.name)}-0" if release.chart == NODE_CHART else f"{release.name}-swarm"


def p2p_service(release: NamedRelease) -> tuple[str, int]:
    """The Service and the port at which a node or an IPFS node takes its peers."""
    label = host_label(release)
    return (f"{label}-rc-p2p", P2P_PORT) if release.chart == NODE_CHART else (label, SWARM_PORT)


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for the objects that the charts name after a release. A Job's name becomes a label
    of its pods."""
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
