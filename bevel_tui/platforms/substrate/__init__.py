"""The platform definition for Substrate, using the Inteli project's node."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping

from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.definition.wizard import share
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.quorums import build_consensus, list_access_services
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.substrate.settings import Substrate, SubstrateRoles, count_needed_validators


def _find_genesis_problem(data: Mapping[str, str]) -> str | None:
    """Return why nodes cannot start with the genesis in this ConfigMap data, or None if there is no problem."""
    if "genesis" not in data:
        return None
    try:
        json.loads(base64.b64decode(data["genesis"]))
    except ValueError:
        return "it contains no chain specification"
    return None


PLATFORM = Platform(
    name="substrate",
    title="Substrate",
    purpose="The Inteli project's ledger for supply chains",
    sentence="The Inteli project's ledger for supply chains. It stores files in IPFS.",
    needs="four validators in the first organizations, one member node per organization",
    tried_on="simulated clusters",
    maintenance="node unmaintained since 2022",
    settings=Substrate,
    roles=SubstrateRoles,
    roles_field="substrate",
    roles_description="The organization's nodes in a Substrate network.",
    namespace_suffix="subs",
    ways_in=LedgerWays(
        {"pods": "Pods in any namespace can call the nodes' JSON-RPC methods, including the unsafe ones."}
    ),
    storage_alias="substrate-storage",
    list_services=lambda network, nodes: [
        build_consensus(nodes, "validator", count_needed_validators),
        *list_access_services(nodes, "member"),
    ],
    proposed_nodes=lambda index, count: {
        "validators": share(4, index, min(count, 2)) if index < 2 else 0,
        "members": 1,
    },
    main_settings=("chain",),
    proposed_organizations=("oem", "tierone", "tiertwo", "tierthree", "retailer"),
    steady_blocks=True,
    shell_method="system_health",
    genesis_refusal=_find_genesis_problem,
    only_in_volumes={"dscp-ipfs-node": {"ipfs": "files that no other IPFS node has"}},
    volumes={
        "substrate-node": (VolumeSize("storage.size", "ledger"),),
    },
    existing_releases=ExistingReleases(
        preset_values={"substrate-node": ("image.tag",)}, copied_values=("proxy.provider", "proxy.external_url")
    ),
    modules={
        "names": "bevel_tui.platforms.substrate.names",
        "rules": "bevel_tui.platforms.substrate.rules",
        "members": "bevel_tui.platforms.substrate.members",
        "member_reader": "bevel_tui.platforms.substrate.member_reader",
        "change_rules": "bevel_tui.platforms.substrate.change_rules",
        "planner": "bevel_tui.platforms.substrate.planner",
        "checks": "bevel_tui.platforms.substrate.checks",
    },
    ports_per_chart={"substrate-node": 1, "dscp-ipfs-node": 1},
    explorer_modules={"ledger_reader": "bevel_tui.platforms.substrate.explorer.ledger_reader"},
    interop_modules={
        "adoption": "bevel_tui.platforms.substrate.interop.adoption",
        "bevel_yaml": "bevel_tui.platforms.substrate.interop.network_yaml",
    },
)
