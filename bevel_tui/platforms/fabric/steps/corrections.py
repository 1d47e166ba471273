"""Corrections for Fabric's pods. New releases get them immediately, and running releases on their next upgrade.

Corrections never touch a release's Jobs, because an upgrade reruns any Job that has changed. Add new corrections at the
end.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.common.container_changes import (
    COPY_CONTAINER,
    ContainerChange,
    correct_containers,
    correct_root,
)
from bevel_tui.platforms.common.pod_roles import read_preset_env
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS
from bevel_tui.platforms.fabric import images
from bevel_tui.platforms.fabric.charts import failover
from bevel_tui.platforms.fabric.charts.patch_names import (
    CURRENT_ORDERER_CA,
    LARGE_DOCUMENTS,
    NO_DOCKER,
    NO_GRPC_LOG,
    OPAQUE_PORTS,
    SERVER_READINESS,
)
from bevel_tui.platforms.fabric.exposure.password_names import SET_PASSWORDS_CONTAINER
from bevel_tui.platforms.fabric.names import fabric_roles, read_state_database
from bevel_tui.platforms.fabric.steps.containers import has_grpc_web
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep

NEEDED_KEYS = Correction(
    "fabric-needed-keys", "CouchDB or the gRPC-Web proxy can read the node's signing key.", is_security=True
)
QUIET_LOGS = Correction("fabric-quiet-logs", "Peers and the CLI log every gRPC event at debug level.")
COUCHDB_MEMORY = Correction(
    "couchdb-open-files",
    "CouchDB reserves up to 1.5 GiB of memory on Kubernetes nodes with no open files limit, as in kind.",
)
COUCHDB_PROBE = Correction("couchdb-probe", "A pod can be reported as ready while its CouchDB is not listening.")
SERVER_PROBE = Correction(
    "chaincode-server-probe", "A working chaincode server is replaced even if the new one never listens."
)
QUICK_FAILOVER = Correction(
    "fabric-quick-failover", "Transactions can fail for more than ten seconds when an orderer or a peer restarts."
)
RESTART_AFTER_HANG = Correction("fabric-liveness", "A peer or an orderer that hangs is never restarted.")
ISTIO_PORTS = Correction("fabric-istio-ports", "Istio's sidecars reset TLS connections to peers and orderers.")
RENEWED_CA = Correction(
    "fabric-renewed-ca", "A resynced peer gets no blocks after the orderers' first CA certificate has expired."
)
PUBLIC_BOOTSTRAP = Correction(
    "fabric-public-bootstrap",
    "If an organization's peers start together, the first one's name may not resolve for 30 seconds.",
    is_offered=False,
)
CLUSTER_FAILOVER = Correction(
    "fabric-cluster-failover",
    "Peers wait 30 seconds for each node of a lost cluster. With this correction, every orderer must respond within 3 "
    "seconds, and every endorser within 10.",
)
LARGE_VALUES = Correction(
    "couchdb-large-values", "Any client can take all peers off their channel by writing one JSON value over 8 MB."
)
SERVER_START = Correction(
    "chaincode-start-timeout", "Upgrading a chaincode while clients call it stops the peers for five minutes."
)
KEPT_CONSOLE = Correction(
    "fabric-kept-console", "Stopping the network deletes the console's users and the components that they imported."
)

_CA = "fabric-ca-server"
_ORDERER = "fabric-orderernode"
_PEER = "fabric-peernode"
_CONSOLE = "fabric-operations-console"
_SERVER = "fabric-external-chaincode"

#: Between the replacement of a chaincode's server and the commit of its definition, the server registers with an ID
#: that the peer does not expect. A call then waits this long, 300s by default, and holds a lock that keeps the peer from
#: committing any block, including the one with the definition. [fabric: core/chaincode/runtime_launcher.go]
_START_TIMEOUT = "CORE_CHAINCODE_STARTUPTIMEOUT"

_WITHOUT_KEYS = ContainerChange(removed_mounts=("certificates",))
_WITH_TLS_KEY = replace(
    _WITHOUT_KEYS,
    added_mounts=({"name": "certificates", "mountPath": "/certs/tls", "subPath": "tls", "readOnly": True},),
)
#: without this option, Erlang sizes its table of files and sockets to match the open files limit [erts: erl_cmd, +Q]
_WITH_ERLANG_LIMIT = ContainerChange(env={"ERL_FLAGS": "+Q 65536"})
#: CouchDB may only listen on loopback, which the kubelet cannot reach, and it would log every HTTP probe
_WITH_COUCHDB_PROBE = ContainerChange(
    readiness={
        "exec": {"command": ["bash", "-c", ": </dev/tcp/127.0.0.1/5984"]},
        "periodSeconds": 3,
        "timeoutSeconds": 5,
        "failureThreshold": 10,
    }
)
#: The operations service starts before the node opens its ledger, and /version doesn't depend on a database, Docker or
#: another node. A node that is catching up or waiting for CouchDB therefore stays alive [hyperledger/fabric:
#: core/operations/system.go]
_VERSION_PROBE = {"httpGet": {"path": "/version", "port": 9443}, "timeoutSeconds": 10}
_WITH_LIVENESS = ContainerChange(
    # a peer's start script may have to convert its databases first
    startup={**_VERSION_PROBE, "periodSeconds": 1, "failureThreshold": 3600},
    liveness={**_VERSION_PROBE, "periodSeconds": 15, "failureThreshold": 8},
)
#: The containers that get a read-only root filesystem. The console writes to its home directory, and we know nothing
#: about the gRPC-Web and chaincode images.
_READ_ONLY = {
    _CA: (COPY_CONTAINER, "ca-certs-init", SET_PASSWORDS_CONTAINER, "ca"),
    _ORDERER: ("certificates-init", "fabric-orderer"),
    _PEER: ("certificates-init", "couchdb", "cli"),
    _CONSOLE: ("couchdb", "configtxlator"),
}
#: the only folder that CouchDB writes to outside its volume [couchdb-docker: 3.4.3/Dockerfile]
_COUCHDB_SETTINGS = ContainerChange(folders=("/opt/couchdb/etc/local.d",))


def correct_release(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Apply the chart's corrections to a release. Only use this for organizations that bevel-tui deployed."""
    step = _correct_containers(network, step)
    if step.chart == _CONSOLE:
        step = mark_correction(KEPT_CONSOLE, step, _keep_claim(step))
    if step.chart not in (_ORDERER, _PEER):
        # no liveness probe: the kubelet cannot reach CouchDB, and a chaincode server's port stays open even if it hangs
        return step
    container = "fabric-orderer" if step.chart == _ORDERER else step.release
    step = mark_correction(RESTART_AFTER_HANG, step, correct_containers(step, {container: _WITH_LIVENESS}))
    step = mark_correction(ISTIO_PORTS, step, _add_patch(step, OPAQUE_PORTS))
    if step.chart == _PEER:
        step = mark_correction(RENEWED_CA, step, _add_patch(step, CURRENT_ORDERER_CA))
        step = mark_correction(PUBLIC_BOOTSTRAP, step, _bootstrap_through_gateway(network, step))
    if step.chart == _PEER and _can_fail_over_between_clusters(network):
        step = mark_correction(CLUSTER_FAILOVER, step, _shorten_cluster_failover(network, step))
    if step.chart == _PEER and read_state_database(network) != "leveldb":
        step = mark_correction(LARGE_VALUES, step, _add_patch(step, LARGE_DOCUMENTS))
    if step.chart == _PEER:
        step = mark_correction(SERVER_START, step, _shorten_chaincode_start(network, step))
    return step


def _keep_claim(step: ReleaseStep) -> ReleaseStep:
    """Make Helm leave the console's claim behind. The chart expects groups of annotations, and ignores their names."""
    return replace(step, values={**step.values, "annotations": {"pvc": {"kept": {"helm.sh/resource-policy": "keep"}}}})


def _shorten_chaincode_start(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Limit the wait for a chaincode server, unless the peer builds and starts chaincodes itself with Docker."""
    if NO_DOCKER not in step.patches or _START_TIMEOUT in read_preset_env(network, step.cluster, "peer"):
        return step
    return correct_containers(step, {step.release: ContainerChange(env={_START_TIMEOUT: "10s"})})


def _can_fail_over_between_clusters(network: Network) -> bool:
    clusters = {organization.cluster for organization in network.organizations if fabric_roles(organization).orderers}
    return len(clusters) >= MIN_CLUSTERS and network.has_current_defaults and images.has_upstream_nodes(network)


def _shorten_cluster_failover(network: Network, step: ReleaseStep) -> ReleaseStep:
    overridden = read_preset_env(network, step.cluster, "peer")
    variables = {name: value for name, value in failover.CLUSTER_LOSS_VARIABLES.items() if name not in overridden}
    return correct_containers(step, {step.release: ContainerChange(env=variables)})


def _bootstrap_through_gateway(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Make a peer find its organization's first peer by the public hostname, which resolves before that peer starts.

    The headless Service has no DNS record until its peer is ready. Cluster DNS would cache the negative response for
    30 s, and return it to the chaincode Jobs too. Once the peers have met, they know each other's direct addresses.
    """
    host = step.values["peer"]["gossipPeerAddress"].partition(":")[0]
    if network.gateway.type == "none" or host == f"{step.release}.{step.namespace}":  # a peer never dials itself
        return step
    proxy = step.values["global"]["proxy"]
    peer = {**step.values["peer"], "gossipPeerAddress": f"{host}.{proxy['externalUrlSuffix']}:{proxy['port']}"}
    return replace(step, values={**step.values, "peer": peer})


def _correct_containers(network: Network, step: ReleaseStep) -> ReleaseStep:
    if step.chart == _SERVER:
        return mark_correction(SERVER_PROBE, step, _add_patch(step, SERVER_READINESS))
    if step.chart not in _READ_ONLY:
        return step
    has_couchdb = step.chart == _CONSOLE or (step.chart == _PEER and read_state_database(network) != "leveldb")
    if step.chart in (_ORDERER, _PEER):
        step = mark_correction(NEEDED_KEYS, step, _withhold_keys(network, step, has_couchdb=has_couchdb))
    if step.chart == _PEER:
        step = mark_correction(QUIET_LOGS, step, _reduce_logging(step))
    if has_couchdb:
        step = mark_correction(COUCHDB_MEMORY, step, correct_containers(step, {"couchdb": _WITH_ERLANG_LIMIT}))
    if not network.has_current_defaults:  # such a network's pods have no probes, and may write wherever root can
        return step
    if has_couchdb:
        step = mark_correction(COUCHDB_PROBE, step, correct_containers(step, {"couchdb": _WITH_COUCHDB_PROBE}))
    step = _correct_root(network, step, has_couchdb=has_couchdb)
    if step.chart in (_ORDERER, _PEER) and images.has_upstream_nodes(network):
        step = mark_correction(QUICK_FAILOVER, step, _shorten_failover(network, step))
    return step


def _withhold_keys(network: Network, step: ReleaseStep, *, has_couchdb: bool) -> ReleaseStep:
    changes = {"couchdb": _WITHOUT_KEYS} if has_couchdb else {}
    if has_grpc_web(network):
        changes["grpc-web"] = _WITH_TLS_KEY
    return correct_containers(step, changes)


def _reduce_logging(step: ReleaseStep) -> ReleaseStep:
    cli = {"cli": ContainerChange(env={"FABRIC_LOGGING_SPEC": "info"})} if step.values["peer"]["cliEnabled"] else {}
    return correct_containers(_add_patch(step, NO_GRPC_LOG), cli)


def _shorten_failover(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Shorten a node's failover timers and delay its shutdown.

    Pods of size ``small`` get no delay, because that size is meant for trials, where fast removal matters more than
    draining connections.
    """
    if step.chart == _ORDERER:
        step = _add_patch(step, failover.ORDERER_TIMERS)
        size = network.pod_settings(step.cluster, "orderer").size
        delays = {"fabric-orderer": ContainerChange(stop_delay=failover.ORDERER_STOP_DELAY)}
    else:
        step = _add_patch(step, failover.PEER_TIMERS)
        size = network.pod_settings(step.cluster, "peer").size
        delays = dict.fromkeys((step.release, "couchdb"), ContainerChange(stop_delay=failover.PEER_STOP_DELAY))
    return step if size == "small" else correct_containers(step, delays)


def _correct_root(network: Network, step: ReleaseStep, *, has_couchdb: bool) -> ReleaseStep:
    names = (*_READ_ONLY[step.chart], *([step.release] if step.chart == _PEER else []))
    # Bevel's CouchDB image modifies its own files, and so does the upstream image when it runs as root in a pod with
    # the Docker socket
    if step.chart == _PEER and not (images.has_upstream_nodes(network) and NO_DOCKER in step.patches):
        return correct_root(step, [name for name in names if name != "couchdb"])
    return correct_root(step, names, {"couchdb": _COUCHDB_SETTINGS} if has_couchdb else {})


def _add_patch(step: ReleaseStep, name: str) -> ReleaseStep:
    return step if name in step.patches else replace(step, patches=(*step.patches, name))
