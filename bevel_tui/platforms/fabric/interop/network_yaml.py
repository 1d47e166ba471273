"""Register Fabric's network.yaml support: reading, writing, normalizing channels, and finding contradictory fields."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.interop.ignore_reasons import CHART, DERIVED, PORTS
from bevel_tui.platforms.common.interop.import_notes import Note
from bevel_tui.platforms.common.interop.network_yaml import (
    ADDRESSES,
    IMAGES,
    BevelYaml,
    YamlImport,
    inconsistency_note,
    walk_values,
)
from bevel_tui.platforms.fabric.interop import export_network
from bevel_tui.platforms.fabric.interop.import_network import read_platform
from bevel_tui.platforms.fabric.names import chaincodes, channels, fabric_roles
from bevel_tui.platforms.fabric.settings import DEFAULT_CHANNEL, Channel, Fabric
from bevel_tui.records.network import Network, PlatformSettings
from bevel_tui.text.printable import printable

#: keys that only appear in Fabric files
_KEYS = frozenset({
    "channels", "chaincodes", "participants", "users", "fabric_console", "cli", "repository", "arguments",
    "external_chaincode", "image",
})  # fmt: skip


def _normalize_settings(network: Network) -> PlatformSettings:
    """Normalize the platform settings by listing each channel's members explicitly and omitting the default channel."""
    platform = network.platform
    if not isinstance(platform, Fabric):
        raise TypeError(platform.type)
    explicit_channels = tuple(
        channel.model_copy(update={"creator": None}) if channel.creator in channel.participants[:1] else channel
        for channel in channels(network)
    )
    everyone = tuple(o.name for o in network.organizations if fabric_roles(o).peers)
    normalized_chaincodes = tuple(code.model_copy(update={"channel": None}) for code in chaincodes(network))
    is_default = explicit_channels == (Channel(name=DEFAULT_CHANNEL, participants=everyone),)
    return platform.model_copy(
        update={"channels": () if is_default else explicit_channels, "chaincodes": normalized_chaincodes}
    )


def _check_address_ports(reading: YamlImport) -> Iterator[Note]:
    """Check that each address has a port, which must be 443 behind haproxy."""
    for node in walk_values(reading.network):
        if node.path[-1] not in ADDRESSES or not isinstance(node.data, str):
            continue
        host, colon, port = node.data.partition(":")
        is_internal = host.endswith(("-net", ".local")) and host.count(".") <= 4
        if not colon:
            yield inconsistency_note(node, "has no port")
        elif reading.gateway == "haproxy" and port != "443" and not is_internal:
            yield inconsistency_note(node, f"has port {port}, but haproxy listens on port 443")
        elif reading.gateway == "none" and port not in ("7050", "7051"):
            yield inconsistency_note(
                node, f"has port {port}; without a gateway, orderers use port 7050 and peers use port 7051"
            )


def _find_unknown_names(reading: YamlImport) -> Iterator[Note]:
    """Check that references to organizations name one that is defined in the file.

    Unknown channel participants are not reported here, because they abort the import.
    """
    organization_names = {organization.text("name") for organization in reading.organizations}
    network = reading.network
    nodes = [item.get("org_name") for item in network.items("orderers")]
    for channel in network.items("channels"):
        nodes += channel.items("orderers")
        nodes += [item.get("name") for item in channel.items("endorsers")]
        nodes.append(channel.get("osn_creator_org").get("name"))
    nodes += [organization.get("orderer_org") for organization in reading.organizations]
    for node in nodes:
        if node.data is not None and str(node.data) not in organization_names:
            yield inconsistency_note(
                node, f"refers to organization {printable(str(node.data))}, which is not in this file"
            )


def _check_peer_names(reading: YamlImport) -> Iterator[Note]:
    """Check that the peers are named peer0, peer1 and so on, in that order."""
    for organization in reading.organizations:
        for i, peer in enumerate(organization.get("services").items("peers")):
            if peer.text("name") != f"peer{i}":
                yield inconsistency_note(peer.get("name"), f"Bevel's playbooks expect peer{i} here")


BEVEL_YAML = BevelYaml(
    read=read_platform,
    network=export_network.write_network,
    organization=export_network.write_organization,
    own_images=IMAGES,
    canonical=_normalize_settings,
    contradictions=(_check_address_ports, _find_unknown_names, _check_peer_names),
    ignored={
        ("chaincodes", "sequence"): "a new network starts at 1, and later numbers come from its ledger",
        ("chaincode", "sequence"): "a new network starts at 1, and later numbers come from its ledger",
        ("peerstatus",): "a preset describes new networks",
        ("channel_status",): "a preset describes new networks",
        ("events",): PORTS,
        ("couchdb",): PORTS,
        ("orderers", "name"): DERIVED,
        ("endorsers", "peers"): "every organization that has the chaincode endorses transactions",
        ("acls",): CHART,
        ("osn_creator_org",): "the first organization creates channels",
        ("orderers",): DERIVED,
        ("orderer_org",): DERIVED,
        ("endorsers",): "every organization that has the chaincode endorses transactions",
        ("ordererAddress",): DERIVED,
        ("peerAddress",): DERIVED,
        ("gossipAddress",): DERIVED,
        ("gossippeeraddress",): DERIVED,
        ("configpath",): CHART,
        ("chaincodes", "tls"): "peers connect to chaincode servers without TLS, inside their namespace",
        ("consensus",): "orderers always use Raft",
        ("services", "ca"): "every organization has a CA",
        ("configtx",): "always disabled in presets",
        ("folder_path",): "always disabled in presets",
        ("ca_data",): "certificates are read from the clusters",
    },
    keys=_KEYS,
)
