"""Apply the current defaults to the containers in Besu's charts: maintained images, any user ID, and a readiness probe.

The upstream charts run all Jobs in an amd64-only image published by Bevel's former organization. The Jobs that generate
keys use the Node.js image instead, with `create_keys.js` replacing quorum-genesis-tool. Tessera keeps its own images.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    TOOLS_IMAGE,
    WITH_TOOLS,
    ContainerChange,
    change_containers,
)
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.common.versions.version_facts import list_images
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.records.steps import ReleaseStep

#: patch names
OWN_KEY_TOOL = "besu-own-key-tool"
UNREADY_ADDRESSES = "besu-unready-addresses"

#: Besu's /readiness endpoint requires peers. The first node has none, and the others only find theirs through ready
#: Services.
_READINESS = {
    "httpGet": {"path": "/liveness", "port": rpc_interfaces.HTTP_PORT},
    "periodSeconds": 2,
    "timeoutSeconds": 5,
    "failureThreshold": 15,
}
#: CRI-O rejects the chart's short image names, and the chart's busybox image has no tag [besu-tessera-node/values.yaml]
_TESSERA = {
    "tessera": ContainerChange(image="docker.io/quorumengineering/tessera:23.4.0"),
    "mysql-db": ContainerChange(image="docker.io/mysql/mysql-server:8.0.32"),
    "mysql-init": ContainerChange(image=TOOLS_IMAGE),
}
#: `corrections.correct_node_js` replaces this with the current image
_FIRST_NODE_JS = list_images("node")[0]


def _with_key_tool(folders: tuple[str, ...] = ()) -> ContainerChange:
    return replace(WITH_TOOLS, image=_FIRST_NODE_JS, programs=("kubectl", "jq", "curl"), folders=folders)


def change_genesis_containers(step: ReleaseStep) -> ReleaseStep:
    """Return the genesis release of a namespace with the current container defaults applied."""
    is_founder = not step.values["settings"]["secondaryGenesis"]
    changes = {
        "generate-genesis": _with_key_tool() if is_founder else WITH_TOOLS,
        "delete-genesis": WITH_TOOLS,
        BEVEL_ALPINE: WITH_TOOLS,
    }
    return change_containers(step, changes)


def change_node_containers(step: ReleaseStep, *, has_tessera: bool) -> ReleaseStep:
    """Return a node's release with the current container defaults applied."""
    name = full_name(step.chart, step.release)
    changes = {
        f"{name}-keygen": _with_key_tool(("/generated-config",)),
        f"{name}-cleanup": WITH_TOOLS,
        f"{step.release}-besu": ContainerChange(readiness=_READINESS),
        "volume-permission-besu": ContainerChange(is_removed=True),
        rpc_interfaces.CONTAINER: ContainerChange(image=_FIRST_NODE_JS),
        **(_TESSERA if has_tessera else {}),
    }
    return change_containers(step, changes)
