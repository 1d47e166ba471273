"""Simplified manifests of the Besu charts, and the behaviour of their pods.

They are used for expected objects, placeholder charts and the sandbox. Names, hooks and inputs match
hyperledger-besu/charts in Bevel v1.3.0.
"""

from __future__ import annotations

import base64
import hashlib
import json

from bevel_tui.charts.pod_behaviour import ChartBehaviour, ChartFile, init_container, server_container
from bevel_tui.platforms.besu import allowlist, chain_rules, containers, versions
from bevel_tui.platforms.besu.containers import UNREADY_ADDRESSES
from bevel_tui.platforms.besu.founding import ADDRESS_FOLDER, ADDRESS_VARIABLE
from bevel_tui.platforms.besu.genesis import ADDITIONS_VALUE, GENESIS_ADDITIONS
from bevel_tui.platforms.besu.partners import joined_chain
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.container_changes import COPY_CONTAINER
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.ethereum.expected import expected_objects as ethereum
from bevel_tui.platforms.ethereum.expected.expected_objects import (
    ADD_PEER_FUNCTION,
    BESU,
    CONCURRENT_PEER_UPDATES,
    enode_address,
    tessera_name,
)
from bevel_tui.platforms.ethereum.expected.expected_pods import charts
from bevel_tui.platforms.ethereum.expected.expected_tessera_objects import render_subcharts
from bevel_tui.platforms.ethereum.patch_names import (
    BALANCE_CHECK_VARIABLE,
    CHAIN_RULES,
    DIRECT_PEERS,
    DROP_WS_MAPPING,
    GAS_TARGET,
    KEYS_ONCE,
    NO_BALANCE_CHECK,
    PEERS_VARIABLE,
    READ_KEY_FUNCTION,
    RELAXED_LIVENESS,
    SEQUENCED_POOL,
    SETTINGS_CHECKSUM,
    STARTUP_PROBE,
)
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

BEHAVIOURS: dict[str, ChartBehaviour] = charts(
    "besu",
    container=r".+-besu",
    further=(
        init_container(r"besu-genesis-init|besu-node-.+-pre-install-hook", COPY_CONTAINER, 0.1, kind="Job"),
        server_container(r"besu-node-{release}", allowlist.CONTAINER, 0.1),
    ),
)


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the objects of a Besu release. Raise KeyError if the chart belongs to another platform."""
    chart = Chart(step)
    render = {"besu-genesis": _make_genesis, "besu-node": _make_node}[step.chart]
    return shared_charts.with_placement(render(chart), chart)


# ---------------------------------------------------------------- besu-genesis


def _make_genesis(chart: Chart) -> list[MutableObject]:
    peers = chart.text("initialPeers")
    objects = ethereum.genesis(
        chart,
        BESU,
        script=_genesis_script(chart),
        handed={
            "besu-peers": {"static-nodes.json": peers or ChartFile("files/static-nodes.json")},
            "besu-genesis": {"genesis.json": joined_chain.GENESIS_NOTE if peers else ChartFile("files/genesis.json")},
            "besu-bootnodes": {"bootnodes-json": ChartFile("files/bootnodes.json"), "bootnodes-string": ""},
        },
        removed=("besu-genesis", "besu-peers"),
        volumes=[manifest_builders.empty("generated-config")],
    )
    job = next(manifest for manifest in objects if manifest["metadata"]["name"] == "besu-genesis-init")
    job["spec"]["template"]["spec"]["containers"][0]["env"][:0] = [
        {"name": ADDRESS_VARIABLE + file.rpartition("/")[2].replace("-", "_"), "value": ChartFile(file)}
        for file in sorted(chart.step.files)
        if file.startswith(ADDRESS_FOLDER)
    ]
    return objects


def _genesis_script(chart: Chart) -> list[str]:
    if chart.on("settings.secondaryGenesis"):
        return ["# Secondary Genesis, config maps are created from local files."]
    additions = json.dumps(chart.value(ADDITIONS_VALUE))
    return [
        "# Primary Genesis",
        ethereum.genesis_tool(chart),
        *([f"jq --argjson additions '{additions}'"] if GENESIS_ADDITIONS in chart.step.patches else []),
        "safeWriteSecret besu-node-validator-${i}",
        f"enode://$pubkey@besu-node-validator-$i.{chart.namespace}:30303?discport=0",
    ]


# ---------------------------------------------------------------- besu-node


def _make_node(chart: Chart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    name = untruncated_name("besu-node", release)
    privacy = chart.on("tessera.enabled")
    service = ethereum.service(chart, name)
    node_set = _node_set(chart, name, privacy)
    if UNREADY_ADDRESSES in chart.step.patches:
        service["spec"]["publishNotReadyAddresses"] = True
    if allowlist.PEER_FILTER in chart.step.patches:
        node_set["spec"]["template"]["spec"]["containers"].append(allowlist.build_filter("// peer_filter.js"))
    if SETTINGS_CHECKSUM in chart.step.patches:
        node_set["spec"]["template"]["metadata"]["annotations"] = {"checksum/config": _hash_settings(chart, privacy)}
    objects = [
        shared_charts.storage_class(chart),
        manifest_builders.config_map(f"{name}-besu-config", namespace, {"config.toml": _config_toml(chart, privacy)}),
        ethereum.cleanup_hook(chart, name, _cleanup_script(chart, name), chart.pull_secret),
        ethereum.key_hook(chart, name, _key_script(chart, name)),
        service,
        node_set,
        *ethereum.routes(chart, name),
        *ethereum.build_closing_markers(chart, name),
    ]
    if joined_chain.JOINED_GENESIS in chart.step.patches:
        genesis = base64.b64decode(chart.text("joinedChain.genesis")).decode()
        objects.append(manifest_builders.config_map(f"{name}-chain", namespace, {"genesis.json": genesis}))
    if DROP_WS_MAPPING not in chart.step.patches:  # the chart renders it for every provider
        ws = {
            "hostname": f"{release}ws.{chart.suffix}",
            "prefix": "/",
            "service": f"{name}.{namespace}:8546",
            "allow_upgrade": ["websocket"],
        }
        objects += ethereum.rpc_mappings(chart, f"{name}-ws", ws)
    return [*objects, *render_subcharts(chart, BESU)]


#: the chart's default, which does not include the Clique API
_APIS = '["DEBUG","ETH", "ADMIN", "WEB3", "IBFT", "NET", "TRACE", "EEA", "PRIV", "QBFT", "PERM", "TXPOOL"]'


def _list_apis(chart: Chart, interface: str) -> str:
    apis = chart.text(f"node.besu.{interface}.api", _APIS)
    if versions.NO_PRIVACY_APIS not in chart.step.patches:
        return apis
    return json.dumps([api for api in json.loads(apis) if api not in versions.PRIVACY_APIS])


def _config_toml(chart: Chart, privacy: bool) -> str:
    capacity = f"tx-pool-layer-max-capacity={chart.text('node.besu.txPool.maxCapacity', '12')}"
    lines = [
        'data-path="/data/besu"',
        *(['data-storage-format="FOREST"'] if versions.FOREST in chart.step.patches else []),
        'genesis-file="/etc/genesis/genesis.json"',
        'node-private-key-file="/keys/nodekey"',
        *([] if SEQUENCED_POOL in chart.step.patches else [capacity]),
        f"discovery-enabled={chart.text('node.besu.p2p.discovery', 'false')}",
        'static-nodes-file="/config/static/static-nodes.json"',
        *(allowlist.LOOPBACK_ONLY if allowlist.PEER_FILTER in chart.step.patches else ["p2p-port=30303"]),
        "rpc-http-port=8545",
        f"rpc-http-api={_list_apis(chart, 'rpc')}",
        "rpc-ws-port=8546",
        f"rpc-ws-api={_list_apis(chart, 'ws')}",
    ]
    if privacy:
        lines.append(f'privacy-url="http://{tessera_name(chart.release)}.{chart.namespace}:9101"')
        if versions.CURRENT_OPTIONS not in chart.step.patches:
            lines.append("privacy-onchain-groups-enabled=false")
    return "\n".join(lines) + "\n"


def _hash_settings(chart: Chart, privacy: bool) -> str:
    """Return a checksum of config.toml that also covers the settings that `_config_toml` leaves out."""
    sections = ("logging", "p2p", "rpc", "ws", "graphql", "http", "metrics", "metricsPush", "permissions")
    settings = [chart.value(f"node.besu.{section}") for section in sections]
    text = _config_toml(chart, privacy) + json.dumps(settings, sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()


def _key_script(chart: Chart, name: str) -> list[str]:
    script = [
        f"quorum-genesis-tool --members 1 --accountPassword {chart.text('node.besu.account.password', 'password')}",
        f"safeWriteSecret {name} $FOLDER_PATH/member0",
        f"jq --arg NEEDLE \"{chart.release}\" 'map(select(test($NEEDLE) | not))'",
        f'NEEDLE="enode://$pubkey@"{enode_address(chart)}"?discport=0"',
        *([READ_KEY_FUNCTION] if KEYS_ONCE in chart.step.patches else []),
        "update_peers_configmap /tmp/enode",
        *([ADD_PEER_FUNCTION] if CONCURRENT_PEER_UPDATES in chart.step.patches else []),
    ]
    if chart.on("node.isBootnode"):
        script.append("update_bootnodes_configmap /tmp/enode")
    return script


def _cleanup_script(chart: Chart, name: str) -> list[str]:
    script = [
        f"jq --arg NEEDLE \"{chart.release}\" 'map(select(test($NEEDLE) | not))'",
        f"kubectl delete configmap {name}-address --namespace {chart.namespace}",
    ]
    if chart.on("node.removeKeysOnDelete"):
        script.append(f"deleteSecret {name}-keys")
    return script


def _start_script(chart: Chart, name: str) -> list[str]:
    command = "exec /opt/besu/bin/besu --config-file=/etc/besu/config.toml"
    lines = [f"export {PEERS_VARIABLE}=/tmp/static-nodes.json"] if DIRECT_PEERS in chart.step.patches else []
    if CHAIN_RULES in chart.step.patches:
        former, latest, withdraw_at = (chart.text(f"chainRules.{name}") for name in ("former", "latest", "withdrawAt"))
        lines.append(chain_rules.format_call(former, latest, withdraw_at, "/data/besu"))
    if joined_chain.JOINED_GENESIS in chart.step.patches:
        identity = chart.text("joinedChain.identity")
        lines.append(joined_chain.format_call("/data/besu", identity, chart.text("joinedChain.digest")))
    if GAS_TARGET in chart.step.patches:
        lines.append(f"export BESU_TARGET_GAS_LIMIT={chart.text('gasTarget')}")
    if NO_BALANCE_CHECK in chart.step.patches:
        lines.append(f'export {BALANCE_CHECK_VARIABLE}="${{{BALANCE_CHECK_VARIABLE}:-false}}"')
    if versions.CURRENT_OPTIONS in chart.step.patches:
        return ["# if the volume has the Forest format: export BESU_DATA_STORAGE_FORMAT=FOREST", *lines, command]
    return [*lines, f"{command} --miner-enabled=false --Xnat-kube-service-name={name}"]


def _node_set(chart: Chart, name: str, privacy: bool) -> MutableObject:
    release = chart.release
    image = f"{chart.text('image.besu.repository', 'hyperledger/besu')}:{chart.text('image.besu.tag', '23.10.2')}"
    environment: list[MutableObject] = []
    if chart.on("node.usesBootnodes"):
        reference = {"name": "besu-bootnodes", "key": "bootnodes-string"}
        environment.append({"name": "BESU_BOOTNODES", "valueFrom": {"configMapKeyRef": reference}})
    has_changes = CHAIN_RULES in chart.step.patches
    confirmation = {"name": "chain-rules", "secret": {"secretName": chart.text("chainRules.secret"), "optional": True}}
    besu = manifest_builders.container(
        f"{release}-besu",
        image,
        script=_start_script(chart, name),
        env=environment,
        mounts={
            "besu-keys": "/keys",
            **({"tessera-keys": "/tessera"} if privacy else {}),
            **({"chain-rules": chain_rules.CONFIRMATION_FOLDER} if has_changes else {}),
            "genesis": "/etc/genesis",
            "static-nodes": "/config/static",
            "besu-config": "/etc/besu",
            "data": "/data/besu",
        },
        ports={"json-rpc": 8545, "ws": 8546, "graphql": 8547, "rlpx": 30303, "metrics": 9545},
    )
    if RELAXED_LIVENESS in chart.step.patches:
        besu["livenessProbe"] = dict(containers.LIVENESS)
    if STARTUP_PROBE in chart.step.patches:
        besu["startupProbe"] = dict(containers.STARTUP)
    genesis = f"{name}-chain" if joined_chain.JOINED_GENESIS in chart.step.patches else "besu-genesis"
    volumes = [
        *([confirmation] if has_changes else []),
        manifest_builders.from_config_map("genesis", genesis, "genesis.json"),
        manifest_builders.from_config_map("static-nodes", "besu-peers", "static-nodes.json"),
        manifest_builders.from_config_map("besu-config", f"{name}-besu-config"),
        manifest_builders.from_secret("besu-keys", f"{name}-keys"),
        *([manifest_builders.from_secret("tessera-keys", f"{tessera_name(release)}-keys")] if privacy else []),
    ]
    return ethereum.node_set(chart, BESU, name, besu, volumes)
