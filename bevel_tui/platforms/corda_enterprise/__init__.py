"""R3 Corda Enterprise."""

from __future__ import annotations

from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.corda.enterprise_settings import CordaEnterprise
from bevel_tui.platforms.corda.notaries import list_services
from bevel_tui.platforms.corda.settings import CordaRoles

PLATFORM = Platform(
    name="corda-enterprise",
    title="R3 Corda Enterprise",
    purpose="Corda with R3's network manager (CENM)",
    sentence="Corda with R3's network manager (CENM).",
    needs="R3's licensed images in your own registry; network manager and notary in the founding organization",
    tried_on="simulated clusters",
    maintenance="commercial; needs a licence",
    settings=CordaEnterprise,
    roles=CordaRoles,
    roles_field="corda",
    roles_description="The organization's nodes in a Corda network (open source or Enterprise).",
    namespace_suffix="ent",
    list_services=list_services,
    proposed_nodes=lambda index, count: {"notaries": 0 if index else 1, "nodes": 1 if index or count == 1 else 0},
    main_settings=("version", "cenm_version", "images"),
    settings_not_asked=("cordapps",),
    labels={"cenm_version": "CENM version"},
    subjects=True,
    keeps_names=True,
    only_in_volumes={
        "cenm": {"": "the identity manager and network map databases"},
        "enterprise-node": {"": "states and transactions"},
    },
    volumes={
        "enterprise-node": (VolumeSize("storage.size", "fixed"), VolumeSize("storage.dbSize", "database")),
    },
    modules={
        "names": "bevel_tui.platforms.corda.names",
        "adoption": "bevel_tui.platforms.corda_enterprise.adoption",
        "rules": "bevel_tui.platforms.corda.rules",
        "members": "bevel_tui.platforms.corda.members",
        "change_rules": "bevel_tui.platforms.corda.change_rules",
        "planner": "bevel_tui.platforms.corda_enterprise.planner",
        "certificates": "bevel_tui.platforms.corda.certificates",
        "checks": "bevel_tui.platforms.corda.checks",
        "ledger_reader": "bevel_tui.platforms.corda.ledger_reader",
        "bevel_yaml": "bevel_tui.platforms.corda_enterprise.bevel_yaml",
    },
    ports_per_chart={"enterprise-node": 1},
)
