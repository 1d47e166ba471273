"""The platform definition for Hyperledger Besu."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING

from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.definition.recovery import DerivedConfigMaps
from bevel_tui.platforms.common.definition.wizard import VoterCounts, share
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.ethereum.besu_settings import Besu, BesuRoles
from bevel_tui.platforms.ethereum.shared_definition import (
    EXPLORER_MODULES,
    INTEROP_MODULES,
    MODULES,
    NODE_VOLUMES,
    NODE_WAYS,
    ONLY_IN_NODE_VOLUMES,
    describe_platform,
)
from bevel_tui.records.network import Network
from bevel_tui.records.pods import PodDefaults, Resources, Size, make_resources

if TYPE_CHECKING:
    from bevel_tui.platforms.common.volumes import StorageFormat
    from bevel_tui.records.objects import PodSpec

#: The JVM uses a quarter of the container's memory limit for its heap.
_NODE: dict[Size, Resources] = {
    "production": make_resources("500m 2Gi", "2 4Gi"),
    "small": make_resources("50m 512Mi", "1 2Gi"),
}
_POD_DEFAULTS = PodDefaults(
    resources={
        "validator": _NODE,
        "member": _NODE,
        "transaction-manager": {
            "production": make_resources("250m 1Gi", "2 4Gi"),
            "small": make_resources("50m 512Mi", "2 2Gi"),
        },
    },
    database_resources={
        "production": make_resources("100m 512Mi", "1 2Gi"),
        "small": make_resources("25m 384Mi", "1 1Gi"),
    },
    voters=("validator", 4),
    # the subcharts for Tessera and its certificate
    root_workloads=("tessera-", "tls"),
)


def _list_notes(network: Network) -> tuple[str, ...]:
    from bevel_tui.platforms.besu.partners.rules import list_partner_notes
    from bevel_tui.platforms.ethereum.consensus_limits import describe_cluster_loss

    return (*describe_cluster_loss(network), *list_partner_notes(network))


def _choose_new_settings(network: Network) -> Mapping[str, object]:
    from bevel_tui.platforms.besu.versions import choose_new_settings

    return choose_new_settings(network)


def _read_storage_format(pod: PodSpec, patches: Collection[str]) -> StorageFormat | None:
    from bevel_tui.platforms.besu.storage_format import read_storage_format

    return read_storage_format(pod, patches)


def _find_keys(config_map: str) -> str | None:
    from bevel_tui.platforms.besu.node_addresses import find_keys

    return find_keys(config_map)


def _derive_address(keys: Mapping[str, bytes]) -> Mapping[str, str]:
    from bevel_tui.platforms.besu.node_addresses import derive_address

    return derive_address(keys)


PLATFORM = describe_platform(
    name="besu",
    title="Hyperledger Besu",
    purpose="Ethereum for known organizations",
    sentence="Ethereum for organizations that know each other. Blocks are final within seconds; applications use JSON-RPC.",
    needs="at least four validators (one can fail), and one member node per organization",
    maintenance="maintained",
    list_notes=_list_notes,
    settings=Besu,
    new_settings=_choose_new_settings,
    kept_settings=("block_period", "empty_block_period", "gas_limit"),
    # Checks and restarts wait for a new block, so an idle chain should still produce one every ten seconds.
    proposed_settings={"block_period": 2, "empty_block_period": 10},
    settings_not_asked=("accounts", "service_names"),
    labels={"genesis": "Join existing chain"},
    roles=BesuRoles,
    roles_field="besu",
    roles_description="The organization's nodes in a Besu network.",
    namespace_suffix="bes",
    ways_in=LedgerWays(
        NODE_WAYS,
        protections=r"BESU_(PERMISSIONS_\w+|RPC_(HTTP|WS)_AUTHENTICATION|XP2P_TLS|XPKI_BLOCK_CREATION)_ENABLED",
    ),
    pod_defaults=_POD_DEFAULTS,
    proposed_nodes=lambda index, count: {"validators": share(4, index, count), "members": 1},
    voter_counts=VoterCounts("validators"),
    requests={"besu-node": {"tessera": (50, 10**9), "": (50, 300 * 10**6)}},
    read_storage_format=_read_storage_format,
    only_in_volumes={"besu-node": ONLY_IN_NODE_VOLUMES},
    volumes={"besu-node": NODE_VOLUMES},
    existing_releases=ExistingReleases(preset_values={"besu-node": ("image.besu.tag",)}),
    modules={
        **MODULES,
        "checks": "bevel_tui.platforms.besu.checks",
        "rules": "bevel_tui.platforms.besu.rules",
        "change_rules": "bevel_tui.platforms.besu.change_rules",
        "planner": "bevel_tui.platforms.besu.planner",
        "history": "bevel_tui.platforms.besu.history",
        "partners": "bevel_tui.platforms.besu.partners.command_effects",
        "peer_lists": "bevel_tui.platforms.besu.peer_lists",
        "visible_steps": "bevel_tui.platforms.besu.visible_steps",
        "keys": "bevel_tui.platforms.besu.keys",
        "changes": "bevel_tui.platforms.besu.network_changes",
    },
    change_charts=("bevel_tui.platforms.ethereum.validator_votes", "bevel_tui.platforms.besu.membership_chart"),
    rewritten_config_maps=("besu-peers", "besu-bootnodes"),  # [besu-node/templates/node-hooks-pre-install.yaml]
    derived_config_maps=DerivedConfigMaps(_find_keys, _derive_address),
    ports_per_chart={"besu-node": 1},
    explorer_modules={**EXPLORER_MODULES, "tool_files": "bevel_tui.platforms.besu.explorer.partner_files"},
    interop_modules={**INTEROP_MODULES, "adoption": "bevel_tui.platforms.besu.interop.adoption"},
)
