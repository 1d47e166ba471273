"""Hyperledger Besu."""

from __future__ import annotations

from bevel_tui.platforms.besu.node_addresses import derive_address, find_keys
from bevel_tui.platforms.besu.pod_defaults import POD_DEFAULTS
from bevel_tui.platforms.besu.versions import choose_new_settings
from bevel_tui.platforms.common.platform import DerivedConfigMaps, Platform, share
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.ethereum.besu_settings import Besu, BesuRoles
from bevel_tui.platforms.ethereum.services import list_services
from bevel_tui.records.network import Network


def _list_notes(network: Network) -> tuple[str, ...]:
    from bevel_tui.platforms.ethereum.consensus_limits import describe_cluster_loss

    return tuple(describe_cluster_loss(network))


PLATFORM = Platform(
    name="besu",
    title="Hyperledger Besu",
    purpose="Ethereum for organizations that know each other",
    sentence="Ethereum for organizations that know each other. Blocks are final within seconds; applications use JSON-RPC.",
    needs="four validators (one can fail), one member node per organization",
    tried_on="real nodes and gateways",
    maintenance="maintained",
    list_notes=_list_notes,
    settings=Besu,
    new_settings=choose_new_settings,
    kept_settings=("block_period", "empty_block_period", "gas_limit"),
    # checks and restarts wait for a block, so an idle chain still makes one every ten seconds
    proposed_settings={"block_period": 2, "empty_block_period": 10},
    settings_not_asked=("accounts",),
    roles=BesuRoles,
    roles_field="besu",
    roles_description="The organization's nodes in a Besu network.",
    namespace_suffix="bes",
    pod_defaults=POD_DEFAULTS,
    list_services=list_services,
    proposed_nodes=lambda index, count: {"validators": share(4, index, count), "members": 1},
    requests={"besu-node": {"tessera": (50, 10**9), "": (50, 300 * 10**6)}},
    only_in_volumes={"besu-node": {"tessera": "private payloads that no other participant has"}},
    volumes={
        "besu-node": (
            VolumeSize("storage.size", "ledger"),
            VolumeSize("tessera.storage.size", "fixed", "transaction-manager"),
            VolumeSize("tessera.storage.dbSize", "database", "transaction-manager"),
        ),
    },
    modules={
        "names": "bevel_tui.platforms.besu.names",
        "adoption": "bevel_tui.platforms.besu.adoption",
        "rules": "bevel_tui.platforms.besu.rules",
        "change_rules": "bevel_tui.platforms.besu.change_rules",
        "connection": "bevel_tui.platforms.ethereum.connection",
        "planner": "bevel_tui.platforms.besu.planner",
        "history": "bevel_tui.platforms.besu.history",
        "keys": "bevel_tui.platforms.besu.keys",
        "members": "bevel_tui.platforms.ethereum.members",
        "member_reader": "bevel_tui.platforms.ethereum.member_reader",
        "changes": "bevel_tui.platforms.besu.network_changes",
        "early_starts": "bevel_tui.platforms.ethereum.early_starts",
        "certificates": "bevel_tui.platforms.ethereum.certificates",
        "checks": "bevel_tui.platforms.ethereum.checks",
        "contracts": "bevel_tui.platforms.ethereum.contracts.commands",
        "ledger_reader": "bevel_tui.platforms.ethereum.ledger.ledger_reader",
        "bevel_yaml": "bevel_tui.platforms.ethereum.bevel_yaml",
    },
    change_charts=("bevel_tui.platforms.ethereum.validator_votes", "bevel_tui.platforms.besu.membership_chart"),
    rewritten_config_maps=("besu-peers", "besu-bootnodes"),  # [besu-node/templates/node-hooks-pre-install.yaml]
    steady_blocks=True,
    shell_question=("eth_blockNumber", "[]"),
    narrows_rpc=True,
    protocols=frozenset({"tcp", "http", "https", "ws", "wss"}),
    keeps_ports=True,
    derived_config_maps=DerivedConfigMaps(find_keys, derive_address),
    ports_per_chart={"besu-node": 1},
)
