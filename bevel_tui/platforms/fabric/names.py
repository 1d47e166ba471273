"""The names in a Fabric network: releases, hosts, channels and chaincodes, with all defaults."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from itertools import product

from bevel_tui.platforms.common.computed_once import compute_once
from bevel_tui.platforms.common.naming import NamedHost, NamedRelease, PortMap
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of
from bevel_tui.platforms.common.shared_names import (
    HELM_RELEASE,
    LABEL,
    STATEFUL_SET,
    full_name,
    shorten_name,
    with_preserved_names,
)
from bevel_tui.platforms.fabric.settings import Chaincode, Channel, ExternalChaincode, Fabric, FabricRoles
from bevel_tui.records.network import Network, Organization

#: the channel of a network whose preset names none
DEFAULT_CHANNEL = "allchannel"
#: the name of the consortium [fabric-genesis/values.yaml]
CONSORTIUM = "SupplyChainConsortium"


def fabric_roles(organization: Organization) -> FabricRoles:
    """The organization's Fabric nodes, with the model's defaults for missing values."""
    return organization.nodes("fabric", FabricRoles)


def list_stated_ids(network: Network) -> dict[str, str]:
    """The MSP ids that differ from those of Bevel's charts, by organization."""
    ids = {organization.name: fabric_roles(organization).msp_id for organization in network.organizations}
    return {name: stated for name, stated in ids.items() if stated and stated != find_msp_id({}, name)}


def find_msp_id(stated_ids: Mapping[str, str], organization: str) -> str:
    """The MSP id of an organization, also of one that has left. `stated_ids` are from `list_stated_ids`."""
    return stated_ids.get(organization, f"{organization}MSP")


def find_msp_owner(stated_ids: Mapping[str, str], msp: str) -> str:
    """The reverse of `find_msp_id`."""
    return next((name for name, stated in stated_ids.items() if stated == msp), msp.removesuffix("MSP"))


def orderer_name(network: Network, organization: Organization, index: int) -> str:
    """The founder's orderers are called ``orderer1``..., those of others ``orderer-<org>-1``.

    The names are unique over the network, because the genesis chart stores the certificates of other organizations'
    orderers in files with these names, and StorageClasses are cluster-scoped.
    """
    if organization.name == founder(network).name:
        return f"orderer{index + 1}"
    return f"orderer-{organization.name}-{index + 1}"


def join_name(peer: str, channel: str) -> str:
    """The release in which a peer joins a channel. [fabric-channel-join/templates/configmap.yaml]"""
    return shorten_name(f"{peer}-{channel}", LABEL - len("-anchor-artifacts"))


def abbreviate_channel(channel: str, chaincode: str) -> str:
    """The channel in the names of a chaincode's Jobs. It leaves room for every version and sequence."""
    return shorten_name(channel, LABEL - len(f"approvecc---{chaincode}-0123456789-9999"))


@compute_once
def releases(network: Network, organization: Organization) -> tuple[NamedRelease, ...]:
    """The releases of a Fabric organization, in the order of their installation.

    CA, orderers, peers, console, and `genesis` in the founding organization. Then one release for each channel, named
    after it, in which orderers join it (2.5) or which creates it (2.2); one join for each peer and channel,
    ``<peer>-<channel>``; and the chaincodes' Jobs and servers.
    """
    roles = fabric_roles(organization)
    all_releases = [NamedRelease(f"{organization.name}-ca", "ca", "fabric-ca-server", 0, True)]
    all_releases += [
        NamedRelease(orderer_name(network, organization, i), "orderer", "fabric-orderernode", i, True)
        for i in range(roles.orderers)
    ]
    # a second peer0 in a cluster gets storage.enabled=false, so no peer needs its own StorageClass
    all_releases += [
        NamedRelease(f"peer{i}", "peer", "fabric-peernode", i, peer=f"peer{i}") for i in range(roles.peers)
    ]
    if roles.console:
        all_releases.append(NamedRelease(f"{organization.name}console", "console", "fabric-operations-console"))
    if organization.name == founder(network).name:
        all_releases.append(NamedRelease("genesis", "genesis", "fabric-genesis"))
    all_releases += _list_creations(network, organization)
    all_releases += _list_joins(network, organization)
    for i, chaincode in enumerate(chaincodes(network)):
        all_releases += chaincode_releases(network, organization, chaincode, i)
    return with_preserved_names(organization, all_releases)


def _list_creations(network: Network, organization: Organization) -> Iterator[NamedRelease]:
    by_peer = has_system_channel(network)
    chart = "fabric-channel-create" if by_peer else "fabric-osnadmin-channel-create"
    orders = fabric_roles(organization).orderers > 0 or organization.name == founder(network).name
    for index, channel in enumerate(channels(network)):
        creates = channel.creator == organization.name if by_peer else orders
        if creates:
            path = _channel_path(network, index)
            yield NamedRelease(channel.name, "channel", chart, index, channel=channel.name, declared_at=path)


def _list_joins(network: Network, organization: Organization) -> Iterator[NamedRelease]:
    peers = [f"peer{i}" for i in range(fabric_roles(organization).peers)]
    joined = [(i, one.name) for i, one in enumerate(channels(network)) if organization.name in one.participants]
    for index, ((position, channel), peer) in enumerate(product(joined, peers)):
        name = join_name(peer, channel)
        path = _channel_path(network, position)
        yield NamedRelease(name, "join", "fabric-channel-join", index, peer=peer, channel=channel, declared_at=path)


@compute_once
def releases_by_role(network: Network, organization: Organization) -> Mapping[str, tuple[NamedRelease, ...]]:
    """The releases of a Fabric organization by their role, in the order of their installation."""
    groups: dict[str, list[NamedRelease]] = {}
    for release in releases(network, organization):
        groups.setdefault(release.role, []).append(release)
    return {role: tuple(group) for role, group in groups.items()}


def _channel_path(network: Network, channel: int) -> tuple[str | int, ...] | None:
    """The place in the preset that names a channel. None for the default channel."""
    has_channels = isinstance(network.platform, Fabric) and network.platform.channels
    return ("platform", "channels", channel, "name") if has_channels else None


def chaincode_releases(
    network: Network, organization: Organization, chaincode: Chaincode, index: int
) -> Iterator[NamedRelease]:
    """The releases of a chaincode in an organization: its server, an installation for each peer, and an approval for each
    channel. The first organization on a channel also has the commit and the first call."""
    if organization.name not in chaincode.organizations:
        return

    release = functools.partial(_name_chaincode_release, index, chaincode.name)
    if chaincode.external and chaincode.external.image:
        yield release(chaincode.channel, f"cc-{chaincode.name}", "fabric-external-chaincode", None)
    install = "fabric-external-chaincode-install" if chaincode.external else "fabric-chaincode-install"
    for i in range(fabric_roles(organization).peers):
        yield release(chaincode.channel, f"install-peer{i}-{chaincode.name}", install, f"peer{i}")
    for definition in split_by_channel(network, chaincode):
        if organization.name not in definition.organizations:
            continue
        channel = definition.channel
        # no chaincode has two dashes in its name
        name = chaincode.name if channel == chaincode.channel else f"{chaincode.name}--{channel}"
        yield release(channel, f"approve-{name}", "fabric-chaincode-approve")
        if organization.name == definition.organizations[0]:
            yield release(channel, f"commit-{name}", "fabric-chaincode-commit")
            if chaincode.init is not None:
                yield release(channel, f"invoke-{name}", "fabric-chaincode-invoke")


@functools.lru_cache(maxsize=1024)  # all organizations of a chaincode have equal releases
def _name_chaincode_release(
    index: int, chaincode: str, channel: str | None, name: str, chart: str, peer: str | None = "peer0"
) -> NamedRelease:
    declared_at = ("platform", "chaincodes", index, "name")
    name = shorten_name(name, HELM_RELEASE)
    return NamedRelease(
        name, "chaincode", chart, index, peer=peer, channel=channel, chaincode=chaincode, declared_at=declared_at
    )


def has_system_channel(network: Network) -> bool:
    """Whether a Fabric network has a system channel: 2.2 has one, later versions have none."""
    return isinstance(network.platform, Fabric) and network.platform.version.startswith("2.2.")


@compute_once
def channels(network: Network) -> tuple[Channel, ...]:
    """The channels of a Fabric network with all participants and the creator. Empty for other platforms."""
    if not isinstance(network.platform, Fabric):
        return ()
    everyone = tuple(o.name for o in network.organizations if fabric_roles(o).peers)
    complete_channels = []
    for channel in network.platform.channels or (Channel(name=DEFAULT_CHANNEL),):
        participants = channel.participants or everyone
        creator = channel.creator or (participants[0] if participants else None)
        complete_channels.append(channel.model_copy(update={"participants": participants, "creator": creator}))
    return tuple(complete_channels)


@compute_once
def chaincodes(network: Network) -> tuple[Chaincode, ...]:
    """The chaincodes of a Fabric network with their channels and organizations. Empty for other platforms.

    `channel` is the first of `channels`. Unknown channels add no organizations (a rule reports them). A chaincode with `source`
    also has `external`, with the image that a deployment builds.
    """
    if not isinstance(network.platform, Fabric):
        return ()
    return tuple(_complete_chaincode(network, chaincode) for chaincode in network.platform.chaincodes)


def is_served_in_cluster(chaincode: Chaincode) -> bool:
    """Whether the package of one of `chaincodes` contains the name of the Service that bevel-tui creates for it."""
    return chaincode.external is not None and not chaincode.external.address


def _complete_chaincode(network: Network, chaincode: Chaincode) -> Chaincode:
    participants = {channel.name: channel.participants for channel in channels(network)}
    names = chaincode.channels or (chaincode.channel or next(iter(participants)),)
    members = tuple(dict.fromkeys(member for name in names for member in participants.get(name, ())))
    fields: dict[str, object] = {
        "channel": names[0],
        "channels": names,
        "organizations": chaincode.organizations or members,
    }
    if chaincode.source is not None:
        registry = chaincode.registry or (network.registry.server if network.registry else None)
        image = f"{registry}/{chaincode.name}:{chaincode.version}"
        fields |= {"registry": registry, "external": ExternalChaincode.model_construct(image=image)}
    return chaincode.model_copy(update=fields)


def split_by_channel(network: Network, chaincode: Chaincode) -> tuple[Chaincode, ...]:
    """One of `chaincodes` on each of its channels: with that `channel`, and those of its organizations that participate in it."""
    if len(chaincode.channels) == 1:
        return (chaincode,)
    participants = {channel.name: channel.participants for channel in channels(network)}
    definitions = []
    for name in dict.fromkeys(chaincode.channels):
        members = tuple(member for member in chaincode.organizations if member in participants.get(name, ()))
        definitions.append(chaincode.model_copy(update={"channel": name, "organizations": members}))
    return tuple(definitions)


def hosts(network: Network, organization: Organization, release: NamedRelease, ports: PortMap) -> tuple[NamedHost, ...]:
    """The hosts of a Fabric node behind haproxy. None without a domain."""
    if release.role == "chaincode":  # most releases of a large network
        return ()
    domain = domain_of(network, organization)
    if domain is None:
        return ()
    suffix = f"{namespace_of(network, organization)}.{domain}"
    if release.role == "ca":
        return (NamedHost(f"ca.{suffix}", 443, "ca"), NamedHost(f"ca-ops.{suffix}", 80, "operations"))
    if release.role in ("orderer", "peer"):
        return (
            NamedHost(f"{release.name}.{suffix}", 443, "grpc"),
            NamedHost(f"{release.name}-proxy.{suffix}", 443, "grpc-web"),
            NamedHost(f"{release.name}-ops.{suffix}", 80, "operations"),
        )
    if release.role == "console":
        return (NamedHost(f"{release.name}.{suffix}", 443, "console"),)
    return ()


def object_names(network: Network, release: NamedRelease) -> Iterator[tuple[str, str, int]]:
    """Triples (kind, name, limit) for the objects that the charts name after a release. A Job's name becomes a label
    of its pods."""
    name = release.name
    full = full_name(release.chart, name)
    match release.chart:
        case "fabric-ca-server":
            yield "StatefulSet", full, STATEFUL_SET
        case "fabric-orderernode" | "fabric-peernode":
            yield "StatefulSet", full, STATEFUL_SET
            yield "Job", f"{name}-certs-cleanup", LABEL
        case "fabric-osnadmin-channel-create":
            yield "Job", f"channel-create-{name}", LABEL
        case "fabric-channel-join":
            yield "Job", f"joinchannel-{name}", LABEL


def read_state_database(network: Network) -> str:
    """``couchdb`` or ``leveldb``."""
    return network.platform.state_database if isinstance(network.platform, Fabric) else ""
