"""The programs of Substrate's containers with the current defaults.

Bevel's scripts install them at every start, from a Debian that has ended. Only Vault's own program is still downloaded.
"""

from __future__ import annotations

from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    NO_DOWNLOADS,
    TOOLS_IMAGE,
    WITH_TOOLS,
    ContainerChange,
    upgrade_containers,
)
from bevel_tui.platforms.substrate.placeholder_charts import IMAGE, INIT, MOUNTED_KEYS
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep

BASE58_WITH_JQ = "substrate-base58-with-jq"


def supply_programs(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Return a finished step whose containers get their programs from `TOOLS_IMAGE`."""
    if step.chart == "dscp-ipfs-node":
        return upgrade_containers(step, {INIT: ContainerChange(image=TOOLS_IMAGE)}, (NO_DOWNLOADS,))
    programs = ["jq", "curl"]
    if MOUNTED_KEYS not in step.patches:
        programs.append("kubectl")
    patches = [NO_DOWNLOADS]
    if step.chart == "substrate-genesis":
        patches.append(BASE58_WITH_JQ)
        if network.vault is not None:
            programs.append("unzip")
    changes = {IMAGE: ContainerChange(programs=tuple(programs)), BEVEL_ALPINE: WITH_TOOLS}
    return upgrade_containers(step, changes, tuple(patches))
