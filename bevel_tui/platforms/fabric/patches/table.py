"""The table that selects the patches for each Fabric release, after those from `release_steps.common_patches`.

A row names a patch, followed by the traits that a release must have to get it. `FabricView.release` determines the traits
of the network and the organization, and its callers pass those of the release. Patches that depend on a running network's
history are added by `steps.network_changes`.
"""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.common.container_changes import NO_DOWNLOADS
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.charts import failover, patch_names

# traits of the network and the organization
CLOSED = "closed"
EXPOSED = "exposed"
HIDDEN_METRICS = "no route to the metrics"
NOT_ADOPTED = "deployed by bevel-tui"
COUCHDB = "CouchDB"
QUICK_FAILOVER = "quick failover"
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
SETS_BATCH = "a genesis block has batch settings"
SETS_ANCHOR = "sets the anchor peer"
CAN_LOSE_ORDERER = "the channel can spare the Job's orderer"
CUSTOM_MSP_IDS = "the preset sets MSP IDs"
# traits of a chaincode release
FROM_FOLDER = "from a folder"
PROBED_SERVER = "its server has a readiness probe"
LATER_CHANNEL = "not its first channel"
LONG_CHANNEL = "its channel's name is too long for a Job name"

_ENROLMENT: tuple[Row, ...] = (
    (patch_names.PREINSTALLED_TOOLS,),
    (patch_names.PROXY_NAME, FIRST, EXPOSED),
    (patch_names.ENROLMENT_PASSWORDS, FIRST, CLOSED),
)
_ROUTES: tuple[Row, ...] = (
    (patch_names.INGRESS_CLASS, OTHER_INGRESS),
    (patch_names.OPERATIONS_ROUTE, EXPOSED, CLOSED),
    (patch_names.NO_METRICS_ROUTE, HIDDEN_METRICS),
)
_VAULT: Row = (patch_names.VAULT_CA, OWN_VAULT_CA)
_LIFECYCLE_JOB: tuple[Row, ...] = ((patch_names.CHAINCODE_MATERIAL,), (patch_names.LIFECYCLE,))
_CHANNEL_JOB: tuple[Row, ...] = (
    (patch_names.CHANNEL_JOB, LATER_CHANNEL),
    (patch_names.SHORT_CHANNEL_JOB, LONG_CHANNEL),
)
_NO_TOKEN: Row = (patch_names.NO_JOB_TOKEN, CLOSED)
_NO_DOWNLOADS: Row = (NO_DOWNLOADS, UPSTREAM_TOOLS)

BY_CHART: dict[str, tuple[Row, ...]] = {
    chart_names.CA: (
        (patch_names.STOP_SIGNAL,),
        (patch_names.UTF8_SUBJECT, UTF8_SUBJECT),
        (patch_names.CA_PASSWORDS, CLOSED),
        *_ROUTES,
        _NO_DOWNLOADS,
    ),
    chart_names.ORDERER: (
        (patch_names.STOP_SIGNAL,),
        (patch_names.METRICS,),
        *_ENROLMENT,
        *_ROUTES,
        _VAULT,
        _NO_DOWNLOADS,
        (patch_names.NO_GRPC_WEB, WITHOUT_GRPC_WEB),
        (failover.ORDERER_TIMERS, QUICK_FAILOVER, NOT_ADOPTED),
        (patch_names.OPAQUE_PORTS, NOT_ADOPTED),
    ),
    chart_names.PEER: (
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
        _NO_DOWNLOADS,
        (patch_names.COUCHDB_ANY_USER, UPSTREAM_TOOLS),
        (patch_names.IMAGE_SETTINGS, UPSTREAM_NODES),
        (patch_names.NO_GRPC_WEB, WITHOUT_GRPC_WEB),
        (patch_names.NO_GRPC_LOG, NOT_ADOPTED),
        (failover.PEER_TIMERS, QUICK_FAILOVER, NOT_ADOPTED),
        (patch_names.OPAQUE_PORTS, NOT_ADOPTED),
        (patch_names.CURRENT_ORDERER_CA, NOT_ADOPTED),
        (patch_names.LARGE_DOCUMENTS, COUCHDB, NOT_ADOPTED),
    ),
    chart_names.CONSOLE: ((patch_names.CLOSED_CONSOLE, CLOSED), (patch_names.INGRESS_CLASS, OTHER_INGRESS)),
    chart_names.GENESIS: (
        (patch_names.PREINSTALLED_TOOLS, MAKES_BLOCKS),
        (patch_names.FOREIGN_ORDERERS, FOREIGN_ORDERERS),
        _VAULT,
        (patch_names.MSP_IDS, CUSTOM_MSP_IDS),
        (patch_names.GENESIS_BATCH, SETS_BATCH),
        _NO_DOWNLOADS,
    ),
    chart_names.OSNADMIN: ((patch_names.EVERY_ORDERER,), (patch_names.LATEST_JOIN_BLOCK, NOT_ADOPTED)),
    chart_names.CHANNEL_JOIN: (
        (patch_names.PEER_WAIT,),
        (patch_names.ONE_JOIN_JOB, SETS_ANCHOR),
        (patch_names.ANCHOR_FROM_PEER, SETS_ANCHOR, CAN_LOSE_ORDERER, NOT_ADOPTED),
    ),
    chart_names.SERVER: (
        (patch_names.SERVER_ID, FROM_FOLDER),
        (patch_names.SERVER_READINESS, PROBED_SERVER),
        (patch_names.SERVER_MSP, NOT_ADOPTED),
    ),
    chart_names.EXTERNAL_INSTALL: (*_LIFECYCLE_JOB, (patch_names.CHAINCODE_PACKAGE,), _NO_TOKEN),
    chart_names.INSTALL: (
        (patch_names.CHAINCODE_MATERIAL,),
        (patch_names.PEER_WAIT,),
        _NO_TOKEN,
        _NO_DOWNLOADS,
        (patch_names.SOURCE_PACKAGE, UPSTREAM_TOOLS),
    ),
    chart_names.APPROVE: (*_LIFECYCLE_JOB, *_CHANNEL_JOB, _NO_TOKEN),
    chart_names.COMMIT: (*_LIFECYCLE_JOB, *_CHANNEL_JOB, _NO_TOKEN),
    chart_names.INVOKE: (*_LIFECYCLE_JOB, *_CHANNEL_JOB, _NO_TOKEN),
}
