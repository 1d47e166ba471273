"""Import and export the Substrate parts of Bevel's network.yaml: the image, the chain and the five peer types."""

from __future__ import annotations

from bevel_tui.platforms.common.interop.ignore_reasons import HANDED_OVER, PORTS
from bevel_tui.platforms.common.interop.network_yaml import (
    IMAGES,
    BevelYaml,
    ImportedPlatform,
    YamlImport,
    YamlValue,
    YamlWriting,
)
from bevel_tui.platforms.substrate import names

#: the node that Bevel's charts support
IMAGE = "dscp-node"
#: Bevel's schema requires the image name to include its repository
NODE_IMAGE = "inteli-poc/dscp-node"
#: the versions that Bevel's schema allows
VERSIONS = ("latest", "v4.2.2", "v4.3.1")
#: Bevel's playbooks run bootnodes as validators that other nodes connect to [create/bootnode/tasks/main.yaml]
VALIDATORS = ("validator", "bootnode")
_APPLICATION = "belongs to the Inteli application, which is not in Bevel's charts"


def read(reading: YamlImport) -> ImportedPlatform:
    """Read the settings of a Substrate network."""
    config = reading.network.get("config")
    part = ImportedPlatform({"type": "substrate"}, "substrate", {}, founds=_has_validators)
    version = reading.network.text("version")
    image = config.text("node_image", IMAGE)
    if image.rsplit("/", maxsplit=1)[-1] != IMAGE:
        config.get("node_image").note(
            "changed",
            f"Bevel's charts need {IMAGE} to generate the keys and the genesis; the preset uses that image, at the version set in the charts",
        )
    elif version:
        part.platform["version"] = version
        part.origins["platform", "version"] = reading.network.get("version")
    config.text("command")
    chain = config.text("chain")
    if chain:
        part.platform["chain"] = chain
        part.origins["platform", "chain"] = config.get("chain")
    for organization in reading.organizations:
        _read_organization(reading, part, organization)
    return part


def _has_validators(organization: YamlValue) -> bool:
    return any(peer.text("type") in VALIDATORS for peer in organization.get("services").items("peers"))


def _read_organization(reading: YamlImport, part: ImportedPlatform, organization: YamlValue) -> None:
    name = organization.text("name")
    if organization.get("auth").text("type", "NONE") != "NONE":
        organization.get("auth").whole()
        organization.get("auth").note("left-out", _APPLICATION)
    counts = {"validators": 0, "members": 0, "ipfs": 0}
    for peer in organization.get("services").items("peers"):
        kind = peer.text("type", "member")
        if kind in VALIDATORS:
            role = "validator"
            count = "validators"
        elif kind in ("ipfs", "ipfs-bootnode"):
            role = "ipfs"
            count = "ipfs"
        else:
            role = "member"
            count = "members"
        part.names[name, role, counts[count]] = peer.get("name")
        ports = peer.get("ipfs") if role == "ipfs" else peer.get("p2p")
        part.ports[name, role, counts[count]] = ports.get("ambassador")
        counts[count] += 1
        if role == "member" and peer.get("ipfs").on("enabled"):
            part.ports[name, "ipfs", counts["ipfs"]] = peer.get("ipfs").get("ambassador")
            counts["ipfs"] += 1
        subject = reading.subject(peer.get("subject"), name) if role == "member" else None
        if subject:
            part.subjects.setdefault(name, subject)
    part.roles[name] = counts


def write_network(writing: YamlWriting) -> dict[str, object]:
    """Return the `version` and `config` fields of network.yaml."""
    platform = names.read_settings(writing.network)
    version = platform.version
    if version not in VERSIONS:
        writing.lose(("platform", "version"), f"Bevel's schema only supports {', '.join(VERSIONS)}")
        version = VERSIONS[-1]
    config = {
        "subject": "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB",
        "node_image": NODE_IMAGE,
        "command": "./dscp-node",
        "chain": platform.chain,
        "bootnodes": "/tmp/substrate_bootnodes",  # noqa: S108
        "genesis": "/tmp/substrate_genesis",  # noqa: S108
    }
    return {"version": version, "config": config}


def write_organization(writing: YamlWriting, index: int) -> dict[str, object]:
    """Return an organization's peers for network.yaml. The founder's first validator is the bootnode."""
    organization = writing.network.organizations[index]
    if organization.subject and not names.roles(organization).members:
        writing.lose(("organizations", index, "subject"), "requires a member node, but this organization has none")
    peers: list[dict[str, object]] = []
    for role in ("validator", "member", "ipfs"):
        for release in writing.named(organization, role):
            first = role == "validator" and not index and not release.index
            port = writing.port(organization, release)
            peers.append(
                {
                    "peer": None,
                    "name": release.name[:30].rstrip("-"),
                    "subject": writing.subject(organization),
                    "type": "bootnode" if first else role,
                    "p2p": {"port": 30333, "ambassador": port},
                    **({"ipfs": {"swarmPort": 4001, "ambassador": port, "apiPort": 5001}} if role == "ipfs" else {}),
                    "rpc": {"port": 9933},
                    "ws": {"port": 9944},
                }
            )
    return {"services": {"peers": peers}}


BEVEL_YAML = BevelYaml(
    read=read,
    network=write_network,
    organization=write_organization,
    images="ghcr.io",
    own_images=IMAGES,
    ignored={
        **{(key,): _APPLICATION for key in ("persona", "nodeHost", "postgresql", "id_service", "inteli_api")},
        ("ipfsbootnodes",): HANDED_OVER,
        ("swarmPort",): PORTS,
        ("apiPort",): PORTS,
        ("ipfs",): PORTS,
        ("ipfs", "ambassador"): "an IPFS node is deployed only if `enabled: true` is set",
    },
    keys=frozenset({"node_image", "command"}),
)
