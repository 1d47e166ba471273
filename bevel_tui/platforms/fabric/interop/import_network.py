"""Read Fabric's orderers, peers, channels and users from network.yaml. See `import_chaincodes` for chaincodes."""

from __future__ import annotations

from bevel_tui.platforms.common.interop.network_yaml import (
    ImportedPlatform,
    YamlImport,
    YamlValue,
)
from bevel_tui.platforms.fabric.images import BEVEL_VERSIONS, SUPPORTED_VERSIONS, is_supported
from bevel_tui.platforms.fabric.interop import import_chaincodes
from bevel_tui.platforms.fabric.names import CONSORTIUM
from bevel_tui.platforms.fabric.settings import DEFAULT_CHANNEL, Fabric


def read_platform(reading: YamlImport) -> ImportedPlatform:
    """Read the settings of a Fabric network."""
    network = reading.network
    part = ImportedPlatform(
        {"type": "fabric"}, "fabric", {}, founds=lambda node: bool(node.get("services", "orderers").data)
    )
    _refuse_settings(reading)
    _read_version(network, part)
    for organization in reading.organizations:
        _read_organization(reading, part, organization)
    part.platform["channels"] = [_read_channel(reading, part, node) for node in network.items("channels")]
    for i, node in enumerate(network.items("channels")):
        part.origins["platform", "channels", i] = node
    if not part.platform["channels"]:
        network.note(
            "changed",
            "has no channel; the preset defines one channel, allchannel, which includes all organizations that have peers",
        )
    elif _has_default_channels(part):
        part.platform["channels"] = []
    import_chaincodes.read(reading, part)
    return part


def _read_version(network: YamlValue, part: ImportedPlatform) -> None:
    version = network.text("version")
    node = network.get("version")
    # operator mode, which is not supported, has its own version numbers
    nearest = next((known for known in BEVEL_VERSIONS if known.rpartition(".")[0] == version.rpartition(".")[0]), None)
    if is_supported(version):
        part.platform["version"] = version
    elif not version:
        network.note("changed", f"has no Fabric version; the preset uses {Fabric.model_fields['version'].default}")
    elif nearest is not None and network.get("env").text("type") != "operator":
        part.platform["version"] = nearest
        node.note("changed", f"Bevel has no images for Fabric {version}; the preset uses {nearest}")
    else:
        node.note("refused", f"Fabric {version} is not supported; use {SUPPORTED_VERSIONS}")


def _refuse_settings(reading: YamlImport) -> None:
    network = reading.network
    env = network.get("env")
    if env.text("type") == "operator":
        env.get("type").note("refused", "Bevel's operator mode installs a separate operator instead of Bevel's charts")
    if network.get("configtx").on("custom"):
        network.get("configtx").note("refused", "a custom configtx.yaml is not supported")
    if network.on("upgrade"):
        network.get("upgrade").note("refused", "to upgrade, change platform.version in a preset")
    places = [network.get("consensus")] + [o.get("services", "consensus") for o in reading.organizations]
    places += [node for o in reading.organizations for node in o.get("services").items("orderers")]
    for node in places:
        consensus_node = node.get("name") if node.path[-1] == "consensus" else node.get("consensus")
        if consensus_node.data not in (None, "raft"):
            consensus_node.note("refused", "Fabric 2.x no longer supports Kafka; orderers use Raft (name: raft)")
            node.whole()


def _read_organization(reading: YamlImport, part: ImportedPlatform, organization: YamlValue) -> None:
    name = organization.text("name")
    services = organization.get("services")
    orderers = services.items("orderers")
    peers = services.items("peers")
    roles: dict[str, object] = {"orderers": len(orderers), "peers": len(peers)}
    for role, nodes in (("orderer", orderers), ("peer", peers)):
        for i, node in enumerate(nodes):
            part.names[name, role, i] = node.get("name")
    if _read_cli(organization, peers):
        roles["cli"] = True
    if organization.on("fabric_console"):
        roles["console"] = True
    users = [_read_user(node) for node in organization.items("users")]
    if users:
        roles["users"] = users
        part.origins["organizations", name, "fabric", "users"] = organization.get("users")
    subject = reading.subject(organization.get("subject"), name)
    if subject:
        part.subjects[name] = subject
    part.roles[name] = roles


def _read_cli(organization: YamlValue, peers: list[YamlValue]) -> bool:
    """Return whether the organization gets a CLI, which can be enabled on the organization or on any of its peers."""
    enabling_nodes = [node for node in (*peers, organization) if node.on("cli")]
    if not enabling_nodes:
        return False
    if not peers:
        organization.get("cli").note("changed", "a CLI needs a peer, and this organization has none")
        return False
    if enabling_nodes[0] is not peers[-1]:
        enabling_nodes[0].get("cli").note("changed", "the CLI connects to the last peer")
    return True


def _read_user(node: YamlValue) -> dict[str, object]:
    identity = node.text("identity")
    if identity != identity.lower():
        node.get("identity").note(
            "changed", f"Secrets are named after users, so usernames are converted to lower case: {identity.lower()}"
        )
    attributes = {item.text("key"): item.text("value") for item in node.items("attributes")}
    return {"name": identity.lower(), **({"attributes": attributes} if attributes else {})}


def _read_channel(reading: YamlImport, part: ImportedPlatform, node: YamlValue) -> dict[str, object]:
    name = node.text("channel_name")
    for item in node.get("orderer").items_or_one():  # only older files have this key
        item.text("name")
    consortium = node.text("consortium")
    if consortium not in ("", CONSORTIUM):
        node.get("consortium").note("changed", f"the consortium is always called {CONSORTIUM}, as in Bevel's charts")
    if name != name.lower():
        node.get("channel_name").note(
            "changed", f"Bevel's playbooks convert channel names to lower case: {name.lower()}"
        )
    participants = []
    creators = []
    for item in node.items("participants"):
        participant = item.text("name")
        participants.append(participant)
        if item.text("type") == "creator":
            creators.append(participant)
        _note_partial_join(part, item, participant)
    if len(creators) != 1:
        node.get("participants").note(
            "doubt", f"a channel must have exactly one creator, but this one has {len(creators)}"
        )
    channel: dict[str, object] = {"name": name.lower(), "participants": participants}
    if creators and creators[0] != participants[0]:
        channel["creator"] = creators[0]
    return channel


def _note_partial_join(part: ImportedPlatform, item: YamlValue, participant: str) -> None:
    """Add a note if only some of an organization's peers join a channel, because in a preset they all do."""
    peers = item.items("peers")
    for peer in peers:
        peer.text("name")
    peer_count = part.roles.get(participant, {}).get("peers")
    if peers and peer_count is not None and len(peers) != peer_count:
        item.get("peers").note(
            "changed",
            f"all {peer_count} peers of {participant} join its channels, not only the {len(peers)} that "
            f"are listed here",
        )


def _has_default_channels(part: ImportedPlatform) -> bool:
    """Return whether the imported channels are the same as the default for a preset that lists none."""
    everyone = [name for name, roles in part.roles.items() if roles["peers"]]
    return list(part.platform["channels"]) == [{"name": DEFAULT_CHANNEL, "participants": everyone}]
