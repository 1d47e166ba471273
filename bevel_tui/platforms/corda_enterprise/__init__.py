"""The platform definition for R3 Corda Enterprise, which overrides only what differs from open-source Corda."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms import corda
from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.corda.settings import CordaEnterprise

PLATFORM = replace(
    corda.PLATFORM,
    name="corda-enterprise",
    title="R3 Corda Enterprise",
    purpose="Corda with R3's network manager (CENM)",
    sentence="Corda with R3's network manager (CENM).",
    needs="R3's licensed images in your own registry; network manager and notary in the founding organization",
    tried_on="simulated clusters",
    maintenance="commercial; needs a licence",
    settings=CordaEnterprise,
    namespace_suffix="ent",
    ways_in=LedgerWays(
        {
            "service": "Anyone who reaches the identity manager can register a node, and read the network map.",
            "pods": "Pods in any namespace can register a node, and log in to CENM with the passwords of Bevel's charts.",
        },
        is_founder_only=True,
    ),
    main_settings=("images",),
    labels={"cenm_version": "CENM version"},
    only_in_volumes={
        "cenm": {"": "the identity manager and network map databases"},
        "cenm-networkmap": {"": "the identity manager and network map databases"},
        "enterprise-node": {"": "states and transactions"},
    },
    requests={},
    first_chart_versions={},
    volumes={"enterprise-node": corda.PLATFORM.volumes["corda-node"]},
    existing_releases=ExistingReleases(
        preset_values={"enterprise-node": ("image.node.tag",)},
        copied_values=("nodeConf.networkMapURL", "nodeConf.doormanURL", "network.creds"),
    ),
    modules={
        **corda.PLATFORM.modules,
        "planner": "bevel_tui.platforms.corda_enterprise.planner",
    },
    ports_per_chart={"enterprise-node": 1},
    interop_modules={
        "adoption": "bevel_tui.platforms.corda_enterprise.interop.adoption",
        "bevel_yaml": "bevel_tui.platforms.corda_enterprise.interop.network_yaml",
    },
)
