"""Which Fabric release gets which patch. The Jobs of channels and chaincodes add those that depend on their settings.

The order of the rows is part of a release's digest, so the tables do not change. Later patches are corrections
(`steps.corrections`).
"""

from __future__ import annotations

from bevel_tui.platforms.common.container_changes import NO_DOWNLOADS
from bevel_tui.platforms.fabric import patch_names
from bevel_tui.records.patches import Row

# traits of the network and the organization
CLOSED, EXPOSED, OTHER_INGRESS, OWN_VAULT_CA = "closed", "exposed", "other ingress class", "own CA for Vault"
MAKERS_TOOLS, MAKERS_NODES, WITHOUT_GRPC_WEB = "makers' tools", "makers' nodes", "without gRPC-Web"
# traits of a release. The first node of a namespace has the scripts of all enrolments
FIRST, UTF8_SUBJECT, CLI, CHAINCODE_SERVERS, WITHOUT_DOCKER = "first", "UTF-8", "CLI", "servers", "without Docker"

_ENROLMENT: tuple[Row, ...] = (
    (patch_names.OWN_PROGRAMS,),
    (patch_names.PROXY_NAME, FIRST, EXPOSED),
    (patch_names.ENROLMENT_PASSWORDS, FIRST, CLOSED),
)
_ROUTES: tuple[Row, ...] = ((patch_names.INGRESS_CLASS, OTHER_INGRESS), (patch_names.OPERATIONS_ROUTE, EXPOSED, CLOSED))
_VAULT: Row = (patch_names.VAULT_CA, OWN_VAULT_CA)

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
    "fabric-genesis": (_VAULT,),
}

_NO_DOWNLOADS: Row = (NO_DOWNLOADS, MAKERS_TOOLS)
_NO_GRPC_WEB: Row = (patch_names.NO_GRPC_WEB, WITHOUT_GRPC_WEB)

#: those that go with other images (`steps.containers`)
WITH_CONTAINERS: dict[str, tuple[Row, ...]] = {
    "fabric-ca-server": (_NO_DOWNLOADS,),
    "fabric-orderernode": (_NO_DOWNLOADS, _NO_GRPC_WEB),
    "fabric-peernode": (
        _NO_DOWNLOADS,
        (patch_names.COUCHDB_ANY_USER, MAKERS_TOOLS),
        (patch_names.IMAGE_SETTINGS, MAKERS_NODES),
        _NO_GRPC_WEB,
    ),
    "fabric-genesis": (_NO_DOWNLOADS,),
    "fabric-chaincode-install": (_NO_DOWNLOADS, (patch_names.SOURCE_PACKAGE, MAKERS_TOOLS)),
    "fabric-chaincode-commit": (_NO_DOWNLOADS,),
}
