"""Import and export the Besu and GoQuorum parts of Bevel's network.yaml.

These are network.config, and each organization's services.validators and services.peers.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.interop.ignore_reasons import CHART, DERIVED, HANDED_OVER, PORTS
from bevel_tui.platforms.common.interop.network_yaml import (
    BevelYaml,
    ImportedPlatform,
    YamlImport,
    YamlValue,
    YamlWriting,
    format_lookup,
)
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.versions.supported_node_versions import find_obstacle
from bevel_tui.platforms.common.versions.version_facts import read_limits
from bevel_tui.platforms.ethereum import node_versions
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.interop.import_joining import read_joined_chain
from bevel_tui.platforms.ethereum.names import besu_roles
from bevel_tui.platforms.ethereum.quorum_settings import Quorum
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Organization
from bevel_tui.text import spelling_suggestions
from bevel_tui.text.printable import printable

#: network.config.consensus -> platform.consensus
CONSENSUS = {"besu": {"ibft": "ibft2", "qbft": "qbft", "clique": "clique"}, "quorum": {"ibft": "ibft", "qbft": "qbft"}}
#: the chain ID that Bevel's playbooks use if the file has none
CHAIN_ID = 2018
#: the number of validators if the file has none: the minimum that tolerates one failure
VALIDATORS = 4


def read(reading: YamlImport) -> ImportedPlatform:
    """Read the settings of a Besu or GoQuorum network."""
    kind = reading.network.text("type")
    config = reading.network.get("config")
    part = ImportedPlatform({"type": kind}, kind, {}, founds=lambda node: bool(node.get("services", "validators").data))
    part.origins["platform", "consensus"] = config.get("consensus")
    raft = _read_consensus(part, kind, config)
    manager = config.text("transaction_manager", "none")
    if manager not in ("none", "tessera"):
        config.get("transaction_manager").note(
            "refused",
            f"{printable(manager)} is not supported as a transaction manager in Bevel v1.3.0; use tessera or none",
        )
    elif manager != "none":
        part.platform["transaction_manager"] = manager
        part.origins["platform", "transaction_manager"] = config.get("transaction_manager")
    _read_version(reading, part)
    part.platform["chain_id"] = _read_chain_id(config.get("chain_id"))
    part.origins["platform", "chain_id"] = config.get("chain_id")
    if config.get("accounts").data:
        config.get("accounts").whole()
        config.get("accounts").note("changed", "these accounts are not prefunded in the genesis")
    if reading.network.get("permissioning").on("enabled"):
        reading.network.get("permissioning").note("refused", "on-chain permissioning is not supported")
    for organization in reading.organizations:
        _read_organization(reading, part, organization)
    _read_running_nodes(reading, part, config)
    if raft:
        _add_validators_for_raft(reading, part, config)
    return part


_JOIN_NOT_SUPPORTED = (
    "this file joins a running network, but a preset describes a whole network; import the file for the whole "
    "network, then add the organization to the preset (docs/day-two.md#common-changes)"
)


def _read_running_nodes(reading: YamlImport, part: ImportedPlatform, config: YamlValue) -> None:
    can_join = part.platform["type"] == "besu" and not any(roles["validators"] for roles in part.roles.values())
    for running_nodes in filter(None, (config.get("bootnode"), config.get("besu_nodes"))):
        running_nodes.whole()
        if can_join:
            read_joined_chain(reading, part, running_nodes)
        else:
            running_nodes.note("refused", _JOIN_NOT_SUPPORTED)


def _read_version(reading: YamlImport, part: ImportedPlatform) -> None:
    """Read the platform version.

    Bevel's schema only allows old versions, which the current charts cannot start. In that case, the preset gets the
    version that the charts were written for.
    """
    platform = part.platform
    version = reading.network.text("version")
    node = reading.network.get("version")
    if not version:
        return
    part.origins["platform", "version"] = node
    limits = read_limits(platform["type"])
    obstacle = find_obstacle(limits, version, platform.get("consensus", ""), platform.get("transaction_manager", ""))
    if obstacle is None:
        platform["version"] = version
    elif obstacle.side == "first":
        settings = Besu if platform["type"] == "besu" else Quorum
        default = settings.model_fields["version"].default
        node.note("changed", f"nodes do not start with {version}: {obstacle.reason}; the preset uses {default}")
    else:
        node.note("refused", f"nodes do not start with {version}: {obstacle}")


def _read_chain_id(node: YamlValue) -> int:
    """Read the chain ID the way Bevel's playbooks do: ``chain_id | default(2018) | int``.

    [create/job_component, primary_genesis.tpl]
    """
    if not node or node.data == "":
        return CHAIN_ID
    chain_id = node.whole_number
    if not chain_id:
        node.note("refused", f"must be an integer of at least 1, not {spelling_suggestions.format_value(node.data)}")
    return chain_id or CHAIN_ID


def _read_consensus(part: ImportedPlatform, kind: str, config: YamlValue) -> bool:
    consensus = config.text("consensus")
    if consensus in CONSENSUS[kind]:
        part.platform["consensus"] = CONSENSUS[kind][consensus]
        return False
    node = config.get("consensus")
    if kind == "quorum" and consensus == "raft":
        part.platform["consensus"] = "qbft"
        node.note(
            "changed",
            "Bevel's chart starts GoQuorum without --raft and lists peers without a raft port, so a raft network "
            "would never create a block; the preset uses qbft instead",
        )
        return True
    node.note("refused", f"Bevel's charts only support {', '.join(CONSENSUS[kind])}")
    return False


def _read_organization(reading: YamlImport, part: ImportedPlatform, organization: YamlValue) -> None:
    name = organization.text("name")
    services = organization.get("services")
    validators = services.items("validators")
    members: list[YamlValue] = []
    for peer in services.items("peers"):
        (validators if peer.text("type") in ("validator", "non-validator") else members).append(peer)
    part.roles[name] = {"validators": len(validators), "members": len(members)}
    for role, nodes in (("validator", validators), ("member", members)):
        for i, node in enumerate(nodes):
            node.text("name")
            part.names[name, role, i] = node.get("name")
            part.ports[name, role, i] = node.get("p2p").get("ambassador")
    for peer in members:
        password = reading.secret(peer.get("geth_passphrase"), "GETH_PASSPHRASE")
        if password:
            part.platform["account_password"] = password
        subject = reading.subject(peer.get("subject"), name)
        if subject and part.subjects.setdefault(name, subject) != subject:
            peer.get("subject").note("changed", "nodes use the subject of the organization's first peer")


def _add_validators_for_raft(reading: YamlImport, part: ImportedPlatform, config: YamlValue) -> None:
    """Add validators to the first organization of an imported Raft network.

    The import switches the network to QBFT, which needs validators, whereas Raft has none.
    """
    if any(roles["validators"] for roles in part.roles.values()) or not reading.organizations:
        return
    first = reading.organizations[0]
    name = first.text("name")
    part.roles[name]["validators"] = VALIDATORS
    config.get("consensus").note(
        "changed",
        f"raft has no validators, but qbft needs them, so the first organization ({name}) gets {VALIDATORS} in addition to its member nodes",
    )


def _write_config(platform: Besu | Quorum) -> dict[str, object]:
    is_besu = isinstance(platform, Besu)
    bevel_names = {ours: theirs for theirs, ours in CONSENSUS["besu"].items()}
    config = {
        "consensus": bevel_names[platform.consensus] if is_besu else "ibft",
        "subject": "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB",
        "transaction_manager": platform.transaction_manager,
        "tm_version": "21.7.3" if is_besu else "23.4.0",
        "tm_trust": "tofu",
    }
    if is_besu:
        return {**config, "tm_tls": True, "chain_id": platform.chain_id}
    paths = {"tm_nodes": [], "staticnodes": "/tmp/quorum_staticnodes", "genesis": "/tmp/quorum_genesis"}  # noqa: S108
    return {**config, "tm_tls": "strict", **paths}


#: the versions that Bevel's schema allows
VERSIONS = {"besu": ("21.1.0", "21.1.1", "21.10.6", "22.10.2"), "quorum": ("21.4.2", "23.4.0", "24.4.1")}


#: the settings that network.yaml has no field for, each with the reason
_UNWRITTEN = {
    "network_id": "Bevel's playbooks use the chart default",
    "bootnodes": "Bevel's playbooks do not use bootnodes",
    "node_allowlist": "Bevel's playbooks allow any node to connect",
    **dict.fromkeys(
        ("empty_block_period", "evm_version", "gas_limit", "accounts"), "Bevel's playbooks use the chart's genesis"
    ),
    "block_period": "Bevel's playbooks use the chart default",
}


def write_network(writing: YamlWriting) -> dict[str, object]:
    """Return the `version` and `config` fields of network.yaml. Raise BevelError for a network with partners."""
    network = writing.network
    if network.platform.list_external_nodes():
        raise BevelError(
            Code.USAGE,
            "A network.yaml cannot describe a joined chain or external nodes.",
            remedy="Export to a GitOps format instead, such as --format flux.",
        )
    platform = read_settings(writing.network)
    version = _write_version(writing)
    for setting, reason in _list_lost_settings(platform):
        writing.lose(("platform", setting), reason)
    members = [(owner, release) for owner in network.organizations for release in writing.named(owner, "member")]
    if platform.account_password is not None and not members:
        writing.lose(("platform", "account_password"), "requires a member node, but the network has none")
    config = _write_config(platform)
    if platform.transaction_manager == "tessera" and members:
        port = ":443" if network.gateway.type == "none" else ""
        config["tm_nodes"] = [f"https://{release.name}.{writing.host(owner)}{port}" for owner, release in members]
    return {"version": version, "config": config}


def _write_version(writing: YamlWriting) -> str:
    platform = read_settings(writing.network)
    path = ("platform", "version")
    versions = VERSIONS[platform.type]
    if platform.version not in versions:
        writing.lose(path, f"Bevel's schema only supports {', '.join(versions)}; add the version manually")
        return versions[-1]
    obstacle = node_versions.find_version_obstacle(writing.network)
    if obstacle is not None:
        writing.lose(
            path, f"nodes do not start with this version, so an import uses a different version: {obstacle.reason}"
        )
    return platform.version


def _list_lost_settings(platform: Besu | Quorum) -> Iterator[tuple[str, str]]:
    if isinstance(platform, Quorum):
        if platform.consensus != "ibft":
            yield "consensus", "Bevel's schema only supports ibft and raft"
        if platform.chain_id != CHAIN_ID:
            reason = f"Bevel's schema has no field for the chain ID, and its playbooks use {CHAIN_ID}"
            yield "chain_id", f"{reason}; add chain_id manually under network.config, where the playbooks read it"
    fields = type(platform).model_fields
    for setting, reason in _UNWRITTEN.items():
        if setting in fields and getattr(platform, setting) != fields[setting].default:
            yield setting, reason


def write_organization(writing: YamlWriting, index: int) -> dict[str, object]:
    """Return an organization's `type` and `services` fields in network.yaml."""
    network = writing.network
    organization = network.organizations[index]
    kind = network.platform.type
    members = writing.named(organization, "member")
    validators = writing.named(organization, "validator")
    if organization.subject and not members:
        writing.lose(("organizations", index, "subject"), "requires a member node, but this organization has none")
    if validators and index:
        writing.lose(("organizations", index, kind, "validators"), "Bevel's playbooks do not vote these validators in")
    if kind == "besu" and besu_roles(organization).archive_members:
        writing.lose(("organizations", index, kind, "archive_members"), "Bevel's playbooks use Besu's default format")
    services = {}
    if validators:
        services["validators"] = [
            {"validator": None, "name": node.name, "bootnode": False, **_write_ports(writing, organization, node)}
            for node in validators
        ]
    if members:
        services["peers"] = [_write_member(writing, organization, node) for node in members]
    if kind == "quorum":
        return {"services": services}
    return {"type": "validator" if validators else "member", "services": services}


def _write_member(writing: YamlWriting, organization: Organization, release: NamedRelease) -> dict[str, object]:
    platform = read_settings(writing.network)
    return {
        "peer": None,
        "name": release.name,
        "subject": writing.subject(organization),
        **({"type": "member"} if platform.type == "quorum" else {}),
        "geth_passphrase": format_lookup(writing.ref(platform.account_password)) if platform.account_password else "",
        **_write_ports(writing, organization, release),
        "db": {"port": 3306},
        "tm_nodeport": {"port": 443, "ambassador": 443},
        "tm_clientport": {"port": 8888},
    }


def _write_ports(writing: YamlWriting, organization: Organization, release: NamedRelease) -> dict[str, object]:
    p2p = 30303 if writing.network.platform.type == "besu" else 21000
    return {
        "p2p": {"port": p2p, "ambassador": writing.port(organization, release)},
        "rpc": {"port": 8545, "ambassador": 80},
        "ws": {"port": 8546},
    }


def _list_url_nodes(reading: YamlImport) -> list[YamlValue]:
    return [node for key in ("tm_nodes", "besu_nodes") for node in reading.network.get("config").items(key)]


BEVEL_YAML = BevelYaml(
    read=read,
    network=write_network,
    organization=write_organization,
    urls=_list_url_nodes,
    ignored={
        (
            "bootnode",
        ): "Bevel's playbooks mark bootnodes but do not use them; nodes find each other through static lists",
        ("tm_version",): "the chart sets the transaction manager version",
        ("tm_tls",): "depends on the gateway: TLS behind a gateway, none within a cluster",
        ("tm_trust",): "the charts set the trust mode",
        ("tm_nodes",): DERIVED,
        ("besu_nodes",): DERIVED,
        ("staticnodes",): HANDED_OVER,
        ("tm_nodeport",): PORTS,
        ("tm_clientport",): PORTS,
        ("transaction_manager", "port"): PORTS,
        ("transaction_manager",): PORTS,
        ("lock",): CHART,
    },
    keys=frozenset({"validators", "accounts", "chain_id", "geth_passphrase"}),
)
