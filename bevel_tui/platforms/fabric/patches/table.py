"""Tables that select the patches for each Fabric release, applied after those from `release_steps.common_patches`.

The order of the rows is part of a release's digest, so the tables must not change. Add new patches as corrections
instead (see `steps.corrections`).
"""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.common.container_changes import NO_DOWNLOADS
from bevel_tui.platforms.fabric.charts import patch_names

# traits of the network and the organization
CLOSED = "closed"
EXPOSED = "exposed"
OTHER_INGRESS = "other ingress class"
OWN_VAULT_CA = "own CA for Vault"
UPSTREAM_TOOLS = "upstream tools"
UPSTREAM_NODES = "upstream nodes"
WITHOUT_GRPC_WEB = "without gRPC-Web"
# traits of a release; the first node in a namespace creates the scripts for all enrolments
FIRST = "first"
UTF8_SUBJECT = "UTF-8"
CLI = "CLI"
CHAINCODE_SERVERS = "servers"
WITHOUT_DOCKER = "without Docker"
# traits of a channel Job; the founder's genesis Job generates blocks, while a new member's only describes the member
MAKES_BLOCKS = "makes blocks"
FOREIGN_ORDERERS = "other organizations have orderers"
SETS_ANCHOR = "sets the anchor peer"
CUSTOM_MSP_IDS = "the preset sets MSP IDs"
# traits of a chaincode release
FROM_FOLDER = "from a folder"
COLLECTIONS = "collections"
LATER_CHANNEL = "not its first channel"
LONG_CHANNEL = "its channel's name is too long for a Job name"

_ENROLMENT: tuple[Row, ...] = (
    (patch_names.PREINSTALLED_TOOLS,),
    (patch_names.PROXY_NAME, FIRST, EXPOSED),
    (patch_names.ENROLMENT_PASSWORDS, FIRST, CLOSED),
)
_ROUTES: tuple[Row, ...] = ((patch_names.INGRESS_CLASS, OTHER_INGRESS), (patch_names.OPERATIONS_ROUTE, EXPOSED, CLOSED))
_VAULT: Row = (patch_names.VAULT_CA, OWN_VAULT_CA)
_CHAINCODE_JOB: tuple[Row, ...] = ((patch_names.CHAINCODE_MATERIAL,), (patch_names.PEER_WAIT,))
_SEQUENCE: Row = (patch_names.LEDGER_SEQUENCE, FROM_FOLDER)
_CHANNEL_JOB: tuple[Row, ...] = (
    (patch_names.CHANNEL_JOB, LATER_CHANNEL),
    (patch_names.SHORT_CHANNEL_JOB, LONG_CHANNEL),
)
_NO_TOKEN: Row = (patch_names.NO_JOB_TOKEN, CLOSED)

BY_CHART: dict[str, tuple[Row, ...]] = {
    "fabric-ca-server": (
        (patch_names.STOP_SIGNAL,),
        (patch_names.UTF8_SUBJECT, UTF8_SUBJECT),
        (patch_names.CA_PASSWORDS, CLOSED),
        *_ROUTES,
    ),
    "fabric-orderernode": ((patch_names.STOP_SIGNAL,), (patch_names.METRICS,), *_ENROLMENT, *_ROUTES, _VAULT),
    "fabric-peernode": (
        (patch_names.GOSSIP_STATE,),
        (patch_names.DIRECT_BLOCKS,),
        (patch_names.CLI_STOP,),
        (patch_names.STOP_SIGNAL,),
        (patch_names.METRICS,),
        *_ENROLMENT,
        (patch_names.CCAAS_BUILDER, CHAINCODE_SERVERS),
        (patch_names.GOSSIP_ENDPOINT,),
        (patch_names.CLI_REPLACEMENT, CLOSED, CLI),
        (patch_names.PEER_PORTS, CLOSED),
        (patch_names.NO_DOCKER, WITHOUT_DOCKER),
        *_ROUTES,
        _VAULT,
    ),
    "fabric-operations-console": ((patch_names.CLOSED_CONSOLE, CLOSED), (patch_names.INGRESS_CLASS, OTHER_INGRESS)),
    "fabric-genesis": (
        (patch_names.PREINSTALLED_TOOLS, MAKES_BLOCKS),
        (patch_names.FOREIGN_ORDERERS, FOREIGN_ORDERERS),
        _VAULT,
        (patch_names.MSP_IDS, CUSTOM_MSP_IDS),
    ),
    "fabric-osnadmin-channel-create": ((patch_names.EVERY_ORDERER,),),
    "fabric-channel-join": ((patch_names.PEER_WAIT,), (patch_names.ONE_JOIN_JOB, SETS_ANCHOR)),
    "fabric-external-chaincode": ((patch_names.SERVER_ID, FROM_FOLDER), (patch_names.SERVER_READINESS, FROM_FOLDER)),
    "fabric-external-chaincode-install": (*_CHAINCODE_JOB, (patch_names.CHAINCODE_PACKAGE,), _NO_TOKEN),
    "fabric-chaincode-install": (*_CHAINCODE_JOB, _NO_TOKEN),
    "fabric-chaincode-approve": (
        *_CHAINCODE_JOB,
        (patch_names.SKIP_EXISTING_APPROVAL,),
        _SEQUENCE,
        (patch_names.APPROVED_COLLECTIONS, COLLECTIONS),
        *_CHANNEL_JOB,
        _NO_TOKEN,
    ),
    "fabric-chaincode-commit": (*_CHAINCODE_JOB, _SEQUENCE, *_CHANNEL_JOB, _NO_TOKEN),
    "fabric-chaincode-invoke": (*_CHAINCODE_JOB, *_CHANNEL_JOB, (patch_names.INIT_ONCE,), _NO_TOKEN),
}

_NO_DOWNLOADS: Row = (NO_DOWNLOADS, UPSTREAM_TOOLS)
_NO_GRPC_WEB: Row = (patch_names.NO_GRPC_WEB, WITHOUT_GRPC_WEB)

#: the patches that are needed when the images are replaced (see `steps.containers`)
WITH_CONTAINERS: dict[str, tuple[Row, ...]] = {
    "fabric-ca-server": (_NO_DOWNLOADS,),
    "fabric-orderernode": (_NO_DOWNLOADS, _NO_GRPC_WEB),
    "fabric-peernode": (
        _NO_DOWNLOADS,
        (patch_names.COUCHDB_ANY_USER, UPSTREAM_TOOLS),
        (patch_names.IMAGE_SETTINGS, UPSTREAM_NODES),
        _NO_GRPC_WEB,
    ),
    "fabric-genesis": (_NO_DOWNLOADS,),
    "fabric-chaincode-install": (_NO_DOWNLOADS, (patch_names.SOURCE_PACKAGE, UPSTREAM_TOOLS)),
    "fabric-chaincode-commit": (_NO_DOWNLOADS,),
}
