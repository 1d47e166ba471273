"""The platform definition for GoQuorum."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.ethereum.quorum_settings import Quorum, QuorumRoles
from bevel_tui.platforms.ethereum.shared_definition import (
    EXPLORER_MODULES,
    INTEROP_MODULES,
    MODULES,
    NODE_VOLUMES,
    NODE_WAYS,
    ONLY_IN_NODE_VOLUMES,
    describe_platform,
)

if TYPE_CHECKING:
    from bevel_tui.records.steps import Endpoint, ReleaseStep

#: in KiB [quorum: params/config.go, IsValid]
_CODE_SIZE = range(24, 129)


def _find_genesis_problem(data: Mapping[str, str]) -> str | None:
    """Return the reason why nodes cannot start with the genesis in this ConfigMap data, or None if they can."""
    try:
        config = json.loads(data["genesis.json"])["config"]
        sizes = [entry["size"] for entry in config.get("maxCodeSizeConfig") or ()]
    except (ValueError, KeyError, TypeError, AttributeError):
        return None
    wrong = [size for size in sizes if size not in _CODE_SIZE]
    return f"its maximum code size is {wrong[0]}, but GoQuorum accepts only values from 24 to 128" if wrong else None


def _list_upstream_endpoints(step: ReleaseStep) -> tuple[Endpoint, ...]:
    """Return the endpoints of a release that uses Bevel's original chart.

    The upstream chart has no working WebSocket route, and issues every Tessera certificate for the same name.
    [quorum-node/templates/node-service.yaml, quorum-tlscert-gen/templates/job.yaml]
    """
    return tuple(
        replace(endpoint, certificate_names=(*endpoint.certificate_names, f"tls.{endpoint.host.partition('.')[2]}"))
        if endpoint.probe == "tessera"
        else endpoint
        for endpoint in step.endpoints
        if endpoint.probe != "ws"
    )


PLATFORM = describe_platform(
    name="quorum",
    title="GoQuorum",
    purpose="Ethereum with private transactions",
    sentence="Ethereum with private transactions, which only chosen nodes can read.",
    needs="at least four validators in the founding organization, one member node per organization",
    maintenance="archived in June 2026, like Tessera",
    settings=Quorum,
    roles=QuorumRoles,
    roles_field="quorum",
    roles_description="The organization's nodes in a GoQuorum network.",
    namespace_suffix="quo",
    ways_in=LedgerWays(NODE_WAYS),
    proposed_nodes=lambda index, count: {"validators": 0 if index else 4, "members": 1},
    requests={"quorum-node": {"tessera": (50, 10**9), "": (100, 10**9)}},
    only_in_volumes={"quorum-node": ONLY_IN_NODE_VOLUMES},
    genesis_refusal=_find_genesis_problem,
    volumes={"quorum-node": NODE_VOLUMES},
    existing_releases=ExistingReleases(
        preset_values={"quorum-node": ("image.quorum.tag",)}, list_endpoints=_list_upstream_endpoints
    ),
    modules={
        **MODULES,
        "rules": "bevel_tui.platforms.quorum.rules",
        "change_rules": "bevel_tui.platforms.ethereum.change_rules",
        "checks": "bevel_tui.platforms.quorum.checks",
        "keys": "bevel_tui.platforms.quorum.keys",
        "planner": "bevel_tui.platforms.quorum.planner",
        "history": "bevel_tui.platforms.ethereum.history",
        "changes": "bevel_tui.platforms.quorum.network_changes",
    },
    rewritten_config_maps=("quorum-peers",),  # [quorum-node/templates/node-hooks-pre-install.yaml]
    ports_per_chart={"quorum-node": 1},
    explorer_modules=EXPLORER_MODULES,
    interop_modules={**INTEROP_MODULES, "adoption": "bevel_tui.platforms.quorum.interop.adoption"},
)
