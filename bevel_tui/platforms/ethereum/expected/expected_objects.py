"""Building blocks for the simplified manifests of the Besu and GoQuorum charts.

They cover images, names, addresses, Jobs, Services and routes.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.charts.pod_behaviour import ChartFile
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import (
    HOOKS_IMAGE,
    HookPhase,
    build_job,
    build_selector,
    build_tcp_route,
    list_vault_variables,
    list_vault_volumes,
)
from bevel_tui.platforms.common.shared_chart_values import PROXY_PLACEHOLDER
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.ethereum.patch_names import SHORT_ENODE
from bevel_tui.platforms.ethereum.rpc_interfaces import (
    CLOSING_PORT,
    CLOSING_ROUTES,
    HTTP_PORT,
    NO_RPC_ROUTES,
    RPC_PROXY,
    TOKEN_PORT,
    TOKEN_PROXY,
)
from bevel_tui.records.objects import MutableObject, Object

#: a patch for the node charts, and the shell function that the patched hook calls to add the node to the peer list
CONCURRENT_PEER_UPDATES = "ethereum-peers-at-once"
ADD_PEER_FUNCTION = "enter_list_of_peers"
#: a patch for the node charts, and the Mapping timeout that it sets. Besu aborts a request after the same time, as does
#: Envoy if the connection is idle
ROUTE_TIMEOUT = "ethereum-route-timeout"
ROUTE_TIMEOUT_MS = 300_000

#: the entries of the Secret ``quorum-node-<release>-<namespace>-keys``, in the order in which the scripts pass them
QUORUM_KEYS = (
    "address",
    "nodekey",
    "nodekey.pub",
    "accountPrivateKey",
    "accountPassword",
    "accountKeystore",
    "accountAddress",
)


@dataclass(frozen=True, slots=True)
class ChartVariant:
    """The differences between Besu's and GoQuorum's copies of the same charts.

    `name` is the prefix of the chart names, and is also used as a pod label.
    """

    name: str
    #: images of the Tessera subchart
    tessera: str
    mysql: str
    #: the default name of the tls subchart's objects, which tls.nameOverride can override
    tls_name: str

    @property
    def node(self) -> str:
        """The name of the node chart."""
        return f"{self.name}-node"


BESU = ChartVariant("besu", "quorumengineering/tessera:23.4.0", "mysql/mysql-server:8.0.32", "tls")
QUORUM = ChartVariant("quorum", "quorumengineering/tessera:22.1.7", "mysql/mysql-server:5.7", "ambassador-tls-gen")


def tessera_name(release: str) -> str:
    """Return the name of the Tessera subchart's objects."""
    return untruncated_name("tessera", release)


def enode_address(chart: Chart) -> str:
    """Return the address at which other nodes reach this node.

    This mirrors ``enodeURL`` in the _helpers.tpl of besu-node and quorum-node.
    """
    if chart.proxy == "ambassador":
        return f"{chart.release}.{chart.suffix}:{chart.value('global.proxy.p2p', 15010)}"
    name = untruncated_name(chart.step.chart, chart.release)
    suffix = "svc" if SHORT_ENODE in chart.step.patches else "svc.cluster.local"
    return f"{name}-0.{name}.{chart.namespace}.{suffix}:30303"


def tessera_url(chart: Chart) -> str:
    """Return the URL at which other transaction managers reach this Tessera node.

    This mirrors ``tesseraURL`` in the _helpers.tpl of the Tessera charts.
    """
    scheme = "https" if chart.text("tessera.tessera.tlsMode", "STRICT") == "STRICT" else "http"
    if chart.proxy == "ambassador":
        return f"{scheme}://{chart.release}.{chart.suffix}:{chart.value('global.proxy.tmport', 443)}"
    return f"{scheme}://{tessera_name(chart.release)}.{chart.namespace}:{chart.value('tessera.tessera.port', 9000)}"


# ---------------------------------------------------------------- genesis


def genesis(
    chart: Chart,
    variant: ChartVariant,
    *,
    script: Sequence[str],
    handed: Mapping[str, Mapping[str, str | ChartFile]],
    removed: Sequence[str],
    volumes: Sequence[MutableObject] = (),
) -> list[MutableObject]:
    """Build the objects of the genesis chart, the first release in a namespace.

    `handed` are the ConfigMaps that hold the copies of the founder's files, if ``settings.secondaryGenesis`` is set.
    `removed` are the ConfigMaps that the cleanup hook deletes if ``settings.removeGenesisOnDelete`` is set. `volumes`
    are the Job's volumes, apart from the one with the Vault script.
    """
    namespace = chart.namespace
    objects = shared_charts.build_namespace_objects(chart)
    if chart.on("settings.secondaryGenesis"):
        objects += [manifest_builders.config_map(name, namespace, content) for name, content in handed.items()]
    mounts = {volume["name"]: f"/{volume['name']}" for volume in volumes}
    container = manifest_builders.container(
        "generate-genesis",
        HOOKS_IMAGE,
        script=script,
        env=chart.vault_env if variant is BESU or chart.hashicorp else (),
        mounts=mounts | _mount_vault_script(chart),
    )
    labels = {
        "app": chart.release,
        "app.kubernetes.io/name": f"{variant.name}-genesis-job",
        "app.kubernetes.io/component": "genesis-job",
        "app.kubernetes.io/namespace": namespace,
    }
    volumes = [*volumes, *list_vault_volumes(chart)]
    init = build_job(chart, f"{variant.name}-genesis-init", labels, container, volumes=volumes)
    commands = ["true"]
    if chart.on("settings.removeGenesisOnDelete", True):
        commands = [f"kubectl delete configmap --namespace {namespace} {name}" for name in removed]
    cleanup = manifest_builders.container("delete-genesis", HOOKS_IMAGE, script=commands)
    labels = {"app.kubernetes.io/name": f"{variant.name}-genesis-job-cleanup", "app.kubernetes.io/namespace": namespace}
    return [*objects, init, shared_charts.cleanup_hook(chart, f"{variant.name}-genesis-cleanup", labels, cleanup)]


def _mount_vault_script(chart: Chart) -> dict[str, str]:
    return {"scripts-volume": "/scripts"} if chart.hashicorp else {}


def genesis_tool(chart: Chart, *options: str) -> str:
    """Return the command that creates the genesis and keys. `options` are the platform-specific arguments."""
    raw = "rawGenesisConfig.genesis"
    algorithm = f"{raw}.config.algorithm"
    count = chart.value("rawGenesisConfig.blockchain.nodes.count", 4)
    password = chart.text("rawGenesisConfig.blockchain.accountPassword", "password")
    return " ".join(
        (
            f"quorum-genesis-tool --consensus {chart.text(f'{algorithm}.consensus', 'qbft')}",
            f"--validators {count} --members 0 --bootnodes 0",
            f"--chainID {chart.text(f'{raw}.config.chainId', '1337')}",
            f"--blockperiod {chart.text(f'{algorithm}.blockperiodseconds', '10')}",
            f"--epochLength {chart.text(f'{algorithm}.epochlength', '30000')}",
            f"--requestTimeout {chart.text(f'{algorithm}.requesttimeoutseconds', '20')}",
            f"--difficulty {chart.text(f'{raw}.difficulty', '0x1')}",
            f"--gasLimit {chart.text(f'{raw}.gasLimit', '0x1fffffffffffff')}",
            f"--coinbase {chart.text(f'{raw}.coinbase', '0x' + '0' * 40)}",
            *options,
            f"--accountPassword {password}",
        )
    )


# ---------------------------------------------------------------- nodes


def label_hook(chart: Chart, phase: HookPhase) -> dict[str, str]:
    """Return the labels for a node or Tessera hook."""
    return {"app.kubernetes.io/name": f"{phase}-hook", "app.kubernetes.io/instance": chart.release}


def key_container(chart: Chart, name: str, script: Sequence[str]) -> MutableObject:
    """Build the container that generates the keys for a node or its Tessera."""
    return manifest_builders.container(
        f"{name}-keygen", HOOKS_IMAGE, script=script, env=list_vault_variables(chart), mounts=_mount_vault_script(chart)
    )


def key_hook(chart: Chart, name: str, script: Sequence[str]) -> MutableObject:
    """Build a node's pre-install hook, which generates its keys."""
    return build_job(
        chart,
        f"{name}-pre-install-hook",
        label_hook(chart, "pre-install"),
        key_container(chart, name, script),
        backoff=1,
        hook="pre-install",
        volumes=list_vault_volumes(chart),
        pull_secret=chart.pull_secret,
    )


def cleanup_hook(chart: Chart, name: str, script: Sequence[str], pull_secret: str | None) -> MutableObject:
    """Build the pre-delete hook for a node or its Tessera."""
    container = manifest_builders.container(f"{name}-cleanup", HOOKS_IMAGE, script=script)
    labels = label_hook(chart, "pre-delete")
    return build_job(chart, f"{name}-pre-delete-hook", labels, container, hook="pre-delete", pull_secret=pull_secret)


def has_proxy(chart: Chart) -> bool:
    """Return whether the node's pod has the RPC proxy container (see `rpc_interfaces`)."""
    return RPC_PROXY in chart.step.patches or TOKEN_PROXY in chart.step.patches


def service(chart: Chart, name: str) -> MutableObject:
    """Build a node's Service."""
    proxy_ports = rpc_interfaces.list_proxy_ports(with_token=TOKEN_PROXY in chart.step.patches)
    return manifest_builders.service(
        name,
        chart.namespace,
        selector=build_selector(chart, name),
        ports=[
            ("json-rpc", 8545),
            ("ws", 8546),
            ("graphql", 8547),
            ("rlpx", 30303),
            ("discovery", 30303, "UDP"),
            *(proxy_ports.items() if has_proxy(chart) else ()),
            ("metrics", 9545),
        ],
    )


def node_set(
    chart: Chart, variant: ChartVariant, name: str, container: MutableObject, volumes: Sequence[MutableObject]
) -> MutableObject:
    """Build a node's StatefulSet. On some providers, an init container fixes the volume's permissions."""
    release = chart.release
    namespace = chart.namespace
    fix = chart.text("global.cluster.provider", "aws") in chart.value("volumePermissionsFix", ["minikube", "aws"])
    permission = manifest_builders.container(
        f"volume-permission-{variant.name}", "busybox", script=["true"], mounts={"data": "/data"}
    )
    containers = [container]
    if has_proxy(chart):
        with_token = TOKEN_PROXY in chart.step.patches
        container["volumeMounts"].append({"name": "ipc", "mountPath": rpc_interfaces.IPC_FOLDER})
        containers.append(rpc_interfaces.build_proxy(HOOKS_IMAGE, PROXY_PLACEHOLDER, with_token=with_token))
        volumes = [*volumes, *rpc_interfaces.build_proxy_volumes(name, with_token=with_token)]
    labels = manifest_builders.labels(
        release, namespace, name=f"{variant.name}-statefulset", component=variant.name, part_of=name, app=release
    )
    init = [permission] if fix else []
    pod = manifest_builders.pod(
        labels, chart.account, containers, init=init, volumes=volumes, pull_secret=chart.pull_secret
    )
    claim = manifest_builders.claim("data", storage_class=f"storage-{release}", size=chart.text("storage.size", "2Gi"))
    return manifest_builders.stateful_set(name, namespace, pod, service=name, claims=[claim])


def mapping(chart: Chart, name: str, spec: Object) -> MutableObject:
    """Build a Mapping that routes HTTP requests for all paths of a host."""
    timeout = {"timeout_ms": ROUTE_TIMEOUT_MS} if ROUTE_TIMEOUT in chart.step.patches else {}
    return manifest_builders.ambassador("Mapping", name, chart.namespace, {**spec, **timeout})


def rpc_mappings(chart: Chart, name: str, spec: Object) -> list[MutableObject]:
    """Build the JSON-RPC or WebSocket Mapping, taking into account the patches that remove or redirect it."""
    if NO_RPC_ROUTES in chart.step.patches:
        return []
    if TOKEN_PROXY in chart.step.patches:
        port = CLOSING_PORT if CLOSING_ROUTES in chart.step.patches else TOKEN_PORT
        spec = {**spec, "service": f"{spec['service'].rpartition(':')[0]}:{port}"}
    return [mapping(chart, name, spec)]


def build_closing_markers(chart: Chart, name: str) -> list[MutableObject]:
    """Build the ConfigMap that waives a node's token, if the network is closing."""
    is_closing = CLOSING_ROUTES in chart.step.patches
    return [rpc_interfaces.build_closing_marker(name, chart.namespace)] if is_closing else []


def routes(chart: Chart, name: str) -> list[MutableObject]:
    """Build a node's Ambassador routes: raw TCP for devp2p, and a host for JSON-RPC."""
    if chart.proxy != "ambassador":
        return []
    release = chart.release
    namespace = chart.namespace
    suffix = chart.suffix
    port = chart.value("global.proxy.p2p", 15010)
    listener, p2p = build_tcp_route(chart, f"{name}-rlpx", f"{name}-rlpx", port, f"{name}.{namespace}:30303")
    rpc = {"hostname": f"{release}rpc.{suffix}", "prefix": "/", "service": f"http://{name}.{namespace}:{HTTP_PORT}"}
    hosts = []
    if TOKEN_PROXY in chart.step.patches:
        is_closing = CLOSING_ROUTES in chart.step.patches
        hosts = rpc_interfaces.build_tls_hosts(name, namespace, release, suffix, is_closing=is_closing)
    return [listener, *rpc_mappings(chart, f"{name}-json-rpc", rpc), *hosts, p2p]
