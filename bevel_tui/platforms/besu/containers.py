"""The containers of Besu's charts with the current defaults: maintained images, any user id, and a readiness probe.

The charts run all Jobs in an image of Bevel's former organization, which exists for amd64 only. The Jobs that make keys
run in the image of Node.js instead, with `create_keys.js` in the place of quorum-genesis-tool. Tessera keeps its images.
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

#: names of patches
OWN_KEY_TOOL = "besu-own-key-tool"
UNREADY_ADDRESSES = "besu-unready-addresses"

#: Besu's /readiness needs peers, which the first node lacks, and which a node needs ready Services to find
_READINESS = {
    "httpGet": {"path": "/liveness", "port": rpc_interfaces.HTTP_PORT},
    "periodSeconds": 2,
    "timeoutSeconds": 5,
    "failureThreshold": 15,
}
#: CRI-O refuses the chart's short names, and its busybox has no tag [besu-tessera-node/values.yaml]
_TESSERA = {
    "tessera": ContainerChange(image="docker.io/quorumengineering/tessera:23.4.0"),
    "mysql-db": ContainerChange(image="docker.io/mysql/mysql-server:8.0.32"),
    "mysql-init": ContainerChange(image=TOOLS_IMAGE),
}
#: `corrections.correct_node_js` replaces it
_FIRST_NODE_JS = list_images("node")[0]


def _with_key_tool(folders: tuple[str, ...] = ()) -> ContainerChange:
    return replace(WITH_TOOLS, image=_FIRST_NODE_JS, programs=("kubectl", "jq", "curl"), folders=folders)


def change_genesis_containers(step: ReleaseStep) -> ReleaseStep:
    """The first release of a namespace with the current containers."""
    is_founder = not step.values["settings"]["secondaryGenesis"]
    changes = {
        "generate-genesis": _with_key_tool() if is_founder else WITH_TOOLS,
        "delete-genesis": WITH_TOOLS,
        BEVEL_ALPINE: WITH_TOOLS,
    }
    return change_containers(step, changes)


def change_node_containers(step: ReleaseStep, *, has_tessera: bool) -> ReleaseStep:
    """A node's release with the current containers."""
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
