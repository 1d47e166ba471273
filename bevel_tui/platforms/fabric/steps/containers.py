"""Adapt the containers in the Fabric charts: their images, tools, writable folders, probes and state database.

`FabricView.release` applies these changes to every release. Networks with Bevel's images and defaults are left
unchanged.
"""

from __future__ import annotations

from bevel_tui.charts.patches import select_patches
from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    TEMPORARY_FOLDER,
    WITH_TOOLS,
    ContainerChange,
    upgrade_containers,
)
from bevel_tui.platforms.fabric import images
from bevel_tui.platforms.fabric.charts import patch_names
from bevel_tui.platforms.fabric.names import fabric_roles, read_state_database
from bevel_tui.platforms.fabric.patches import table
from bevel_tui.records.network import Network
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ReleaseStep

Changes = dict[str, ContainerChange]

_HOME = {"HOME": TEMPORARY_FOLDER}
_REMOVED = ContainerChange(is_removed=True)
_FABRIC_TOOLS = ContainerChange(
    image=images.FABRIC_TOOLS_IMAGE, needs_bash=True, env=_HOME, writes_to_working_folder=True
)
_CA = ContainerChange(image=images.CA_IMAGE, needs_bash=True, env={**_HOME, "FABRIC_CA_HOME": f"{TEMPORARY_FOLDER}/ca"})
#: The enrolment scripts are mounted under /root, which only root can enter. With Vault, they also write to the other
#: folders.
_ENROLMENT = ContainerChange(
    programs=("kubectl", "jq", "curl"), folders=("/root", "/formatcertificate", "/scripts/orderer", "/scripts/peer")
)
_FOR_ALL: Changes = {BEVEL_ALPINE: WITH_TOOLS, images.BEVEL_TOOLS: _FABRIC_TOOLS}
_FOR_NODES: Changes = {**_FOR_ALL, images.BEVEL_CA: _CA, "generate-certs": _ENROLMENT}
#: the changes that the upstream tools images need, by chart. Charts that are not listed get `_FOR_ALL`
_WITH_UPSTREAM_TOOLS: dict[str, Changes] = {
    "fabric-ca-server": {
        BEVEL_ALPINE: WITH_TOOLS,
        images.BEVEL_CA: _CA,
        # this container needs openssl
        "ca-certs-init": ContainerChange(image=images.FABRIC_TOOLS_IMAGE, needs_bash=True, programs=("kubectl",)),
    },
    "fabric-orderernode": {**_FOR_NODES, "kafka-healthcheck": _REMOVED},
    "fabric-peernode": _FOR_NODES,
    "fabric-genesis": {
        **_FOR_ALL,
        "generate-artifacts": ContainerChange(programs=("kubectl",), folders=("/templates",)),
    },
    "fabric-chaincode-install": {
        **_FOR_ALL,
        "installchaincode": ContainerChange(
            programs=("git", "git-remote-https"), folders=("/root",), env={"GOPATH": "/root/go"}
        ),
    },
    "fabric-chaincode-commit": {**_FOR_ALL, "commitchaincode": ContainerChange(folders=("/root",))},
    "fabric-operations-console": {
        **_FOR_ALL,
        "couchdb": ContainerChange(image=images.COUCHDB_IMAGE, env=_HOME),
        "fabric-console": ContainerChange(image=images.CONSOLE_IMAGE),
    },
    "fabric-external-chaincode": {},  # runs the user's own image
}


def has_grpc_web(network: Network) -> bool:
    """Return whether the orderers and peers run the gRPC-Web proxy, which only the console needs.

    The proxy's image is amd64-only and has no version tags, so networks with the upstream images and the current
    defaults only run it if they have a console. All other networks keep the proxy and its endpoints. Bevel's own images
    are amd64-only anyway.
    """
    if not (network.has_current_defaults and images.has_upstream_nodes(network)):
        return True
    return any(fabric_roles(member).console for member in network.organizations)


def adapt_containers(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Return the step adapted to the network's images and state database.

    A Job that has already completed with Bevel's images is not rerun.
    """
    traits = {
        table.UPSTREAM_TOOLS: images.has_upstream_tools(network),
        table.UPSTREAM_NODES: images.has_upstream_nodes(network),
        table.WITHOUT_GRPC_WEB: not has_grpc_web(network),
    }
    changes = _WITH_UPSTREAM_TOOLS.get(step.chart, _FOR_ALL) if traits[table.UPSTREAM_TOOLS] else {}
    if step.chart == "fabric-ca-server" and network.has_current_defaults:
        changes = {**changes, "ca": ContainerChange(readiness=_build_probe())}
    elif step.chart == "fabric-orderernode":
        changes = {**changes, **_change_orderer(network)}
    elif step.chart == "fabric-peernode":
        changes = {**changes, **_change_peer(network, step)}
    if step.chart in ("fabric-orderernode", "fabric-peernode") and traits[table.WITHOUT_GRPC_WEB]:
        changes = {**changes, "grpc-web": _REMOVED}
    return upgrade_containers(step, changes, select_patches(table.WITH_CONTAINERS.get(step.chart, ()), traits))


def _choose_node_image(network: Network, component: str) -> str | None:
    if not images.has_upstream_nodes(network):
        return None
    return f"{images.UPSTREAM_PREFIX}{component}:{images.read_version(network)}"


def _build_probe(path: str = "/healthz", period: int = 1) -> Object:
    """Build an HTTP probe for the operations service. Probing the gRPC port would log a TLS error every time."""
    return {
        "httpGet": {"path": path, "port": 9443},
        "periodSeconds": period,
        "timeoutSeconds": 5,
        "failureThreshold": 10,
    }


def _change_orderer(network: Network) -> Changes:
    if not images.has_upstream_tools(network):
        return {}
    orderer = ContainerChange(
        image=_choose_node_image(network, "orderer"),
        folders=(
            "/var/hyperledger/orderer",
        ),  # the start command writes the system channel's block, or an empty file, here
        readiness=_build_probe() if network.has_current_defaults else None,
    )
    return {images.BEVEL_ORDERER: orderer}


def _change_peer(network: Network, step: ReleaseStep) -> Changes:
    image = _choose_node_image(network, "peer")
    environment = {}
    changes: Changes = {}
    if image is not None:
        environment = {"PEER_IMAGE": image, "CORE_CHAINCODE_BUILDER": str(_choose_node_image(network, "ccenv"))}
        changes["couchdb"] = ContainerChange(image=images.COUCHDB_IMAGE, env=_HOME)
    elif network.has_current_defaults:
        environment = {"FABRIC_CFG_PATH": TEMPORARY_FOLDER}  # the start script copies the chart's core.yaml here
        changes["couchdb"] = ContainerChange(env=_HOME)
    if read_state_database(network) == "leveldb":
        environment["CORE_LEDGER_STATE_STATEDATABASE"] = "goleveldb"
        changes["couchdb"] = _REMOVED
    if environment:
        # /healthz also checks CouchDB, which logs every request, and Docker, which a peer doesn't need to commit blocks
        probe = _build_probe("/healthz" if patch_names.NO_DOCKER in step.patches else "/version", period=2)
        readiness = probe if network.has_current_defaults else None
        changes[images.BEVEL_PEER] = ContainerChange(image=image, env=environment, readiness=readiness)
    return changes
