"""Simplified manifests of the Substrate charts, used for expected objects, placeholder charts and the sandbox.

The names, hooks and inputs match substrate/charts in Bevel v1.3.0.
"""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import (
    HOOKS_IMAGE,
    PACKAGES_MOUNT,
    build_job,
    build_tcp_route,
    list_vault_variables,
    list_vault_volumes,
    mount_scripts,
)
from bevel_tui.platforms.substrate.names import STORAGE_ALIAS, SWARM_PORT, node_name, storage_class
from bevel_tui.records.objects import JsonView, MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

IMAGE = "ghcr.io/inteli-poc/dscp-node"
IPFS_IMAGE = "ghcr.io/inteli-poc/dscp-ipfs:v2.6.2"
IPFS_INIT_IMAGE = "ghcr.io/hyperledger/alpine-utils:1.0"

#: the only data key in a node's key Secret; its value is JSON with both private and public fields
KEYS_KEY = "substrate-node-keys"
#: the ConfigMap that the genesis Job writes and every node reads
GENESIS = "substrate-genesis"
#: the container that prints an IPFS node's peer ID
INIT = "ipfs-init"

#: patch: a node reads its keys and the genesis from these folders instead of the Kubernetes API
MOUNTED_KEYS = "substrate-mounted-keys"
KEYS_FOLDER = "/node-keys"
GENESIS_FOLDER = "/genesis"
#: patch: the seed phrase of the chain's sudo key is stored in this Secret instead of the genesis ConfigMap
SUDO_IN_SECRET = "substrate-sudo-in-secret"  # noqa: S105 - a patch's name
BASE58_WITH_JQ = "substrate-base58-with-jq"
SUDO_KEY = "sudoKeygenOutput"
SUDO_SECRET = "substrate-sudo"  # noqa: S105 - a name, not a secret


def keys_secret(release: str) -> str:
    """Return the name of the Secret that a key release creates."""
    return f"{release}-keys"


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the simplified manifests of a release. Raise KeyError if its chart is not part of Substrate."""
    chart = Chart(step)
    render = {
        "substrate-key-gen": _make_keys,
        "substrate-genesis": _make_genesis,
        "substrate-node": _make_node,
        "dscp-ipfs-node": _make_ipfs_node,
    }[step.chart]
    return shared_charts.with_placement(render(chart), chart)


# ---------------------------------------------------------------- substrate-key-gen, substrate-genesis


def _make_keys(chart: Chart) -> list[MutableObject]:
    release = chart.release
    image = chart.text("node.image", IMAGE)
    member = chart.text("node.isMember", "false")
    validator = chart.text("node.isValidator", "false")
    script = [
        "command=./dscp-node",
        f'if [[ {member} == true ]]; then generate_nodekey "member"; fi',
        f'if [[ {validator} == true ]]; then generate_nodekey "validator"; fi',
        f'kubectl create secret generic "{keys_secret(release)}" --from-file="substrate-node-keys"="finalJSON.json"',
    ]
    container = manifest_builders.container(
        "generate-keys", image, script=script, env=list_vault_variables(chart), mounts=mount_scripts(chart)
    )
    labels = {"app.kubernetes.io/name": "pre-install-hook", "app.kubernetes.io/instance": release}
    volumes = [shared_charts.packages_volume(), *list_vault_volumes(chart)]
    job = build_job(chart, f"{release}-generate-keys", labels, container, backoff=1, volumes=volumes)
    tags = chart.on("tags.bevel-vault-mgmt") and chart.on("tags.bevel-scripts")
    objects = shared_charts.build_namespace_objects(chart) if tags else []
    return [*objects, job, _make_cleanup_hook(chart, f'secret "{keys_secret(release)}"')]


def _make_cleanup_hook(chart: Chart, resource: str) -> MutableObject:
    """Build the pre-delete hook of the key chart or the genesis chart."""
    enabled = chart.on("removeGenesisOnDelete.enabled", True)
    script = [f"kubectl delete {resource} --namespace {chart.namespace}"] if enabled else ["true"]
    container = manifest_builders.container("generate-genesis", HOOKS_IMAGE, script=script)
    return build_job(chart, f"{chart.release}-cleanup", _label_job(chart), container, backoff=6, hook="pre-delete")


def _label_job(chart: Chart) -> dict[str, str]:
    return dict.fromkeys(("app", "app.kubernetes.io/name", "app.kubernetes.io/instance"), chart.release)


def _make_genesis(chart: Chart) -> list[MutableObject]:
    container = manifest_builders.container(
        "generate-genesis",
        f"{chart.text('node.image', IMAGE)}:{chart.text('node.imageTag', 'v4.3.1')}",
        script=_make_genesis_script(chart),
        env={**(chart.vault_env if chart.hashicorp else {}), "MOUNT_PATH": "certcheck"},
        mounts={"certcheck": "certcheck", **mount_scripts(chart)},
    )
    volumes = [manifest_builders.empty("certcheck"), shared_charts.packages_volume(), *list_vault_volumes(chart)]
    job = build_job(chart, chart.release, _label_job(chart), container, backoff=6, volumes=volumes)
    return [_make_cleanup_hook(chart, f'configmap "{GENESIS}"'), manifest_builders.hook(job, "post-install", weight=2)]


def _make_genesis_script(chart: Chart) -> list[str]:
    """Return the lines of the genesis Job's script that read its inputs, in the same order as the chart.

    The authorities come first, followed by each member and the nodes that the genesis permits for it.
    """
    entries = [
        (namespace, JsonView(roles))
        for entry in chart.value("org_namespaces", ())
        for namespace, roles in entry.items()
    ]

    def read(variable: str, key: str, namespace: str) -> str:
        return f'{variable}=$(kubectl get secret "{key}-keys" --namespace {namespace} -o json)'

    # the chart's default is a number, which becomes a string in our copy of the chart (helm.default_values)
    balance = chart.text("node.member.balance", "1152921504606846976")
    lines = [f"jq '.name |= \"{chart.text('chain', 'inteli')}\"'"]
    for namespace, roles in entries:
        lines += [read("secret_data", key, namespace) for key in roles.texts("validator")]
    for namespace, roles in entries:
        nodes = [*roles.texts("validator"), *roles.texts("member")]
        for key in roles.texts("member"):
            lines.append(read("account_addr", key, namespace))
            lines.append(f'jq --arg account_id "$account_addr" --arg balance {balance} "$ADD_BALANCE"')
            lines += [read("node_id", node, namespace) for node in nodes]
    sudo = f'--from-file={SUDO_KEY}="${{MOUNT_PATH}}/{SUDO_KEY}.json"'
    for namespace, _ in entries:
        create = f'kubectl create configmap "{GENESIS}" --namespace {namespace} --from-file=genesis="${{MOUNT_PATH}}/genesis_base64"'
        if SUDO_IN_SECRET in chart.step.patches:
            lines += [f'kubectl create secret generic "{SUDO_SECRET}" --namespace {namespace} {sudo}', create]
        else:
            lines.append(f"{create} {sudo}")
    return lines


# ---------------------------------------------------------------- substrate-node


def _make_node(chart: Chart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    name = node_name(release)
    selector = {
        "name": "substrate-node",
        "app.kubernetes.io/name": "substrate-node",
        "app.kubernetes.io/instance": release,
    }
    first = {**selector, "statefulset.kubernetes.io/pod-name": f"{name}-0"}
    rpc: list[tuple[str, int]] = [("http-rpc", 9933), ("websocket-rpc", 9944)]
    # prometheus and p2p have no protocol, because the chart leaves the default to Kubernetes
    api = manifest_builders.service(f"{name}-0", namespace, selector=first, ports=rpc)
    api["spec"]["ports"].append({"name": "prometheus", "port": 9615})
    p2p = manifest_builders.service(f"{name}-0-rc-p2p", namespace, selector=first, ports=())
    p2p["spec"]["ports"] = [{"name": "p2p", "port": 30333, "targetPort": 30333}]
    objects = [
        shared_charts.storage_class(chart, STORAGE_ALIAS),
        manifest_builders.service(name, namespace, selector=selector, ports=rpc, headless=True),
        api,
        p2p,
        _make_node_stateful_set(chart, name, selector),
    ]
    return objects + _make_routes(chart, name, "p2p", f"{name}-0-rc-p2p.{namespace}:30333")


def _make_node_stateful_set(chart: Chart, name: str, selector: dict[str, str]) -> MutableObject:
    release = chart.release
    namespace = chart.namespace
    labels = {**selector, "chain": chart.text("node.chain", "inteli"), "release": release}
    mounts = {"keystore": "/secrets", "chain-data": "/data", **PACKAGES_MOUNT}
    volumes = [manifest_builders.empty("keystore"), shared_charts.packages_volume()]
    if MOUNTED_KEYS in chart.step.patches:
        mounts |= {"genesis": GENESIS_FOLDER, "node-keys": KEYS_FOLDER}
        volumes += [
            manifest_builders.from_config_map("genesis", GENESIS, "genesis"),
            manifest_builders.from_secret("node-keys", chart.text("node_keys_k8s")),
        ]
    container = manifest_builders.container(
        chart.text("node.chain", "inteli"),
        f"{chart.text('image.repository', IMAGE)}:{chart.text('image.tag', 'v4.3.1')}",
        script=_make_node_script(chart, name),
        mounts=mounts,
        ports={"http-rpc": 9933, "websocket-rpc": 9944, "prometheus": 9615, "p2p": 30333},
    )
    secrets = chart.value("imagePullSecrets", ())
    template = manifest_builders.pod(
        {**labels, "role": chart.text("node.role", "validator")},
        chart.account,
        [container],
        volumes=volumes,
        pull_secret=secrets[0]["name"] if secrets else None,
    )
    for key in ("nodeSelector", "tolerations"):
        if chart.value(key):
            template["spec"][key] = chart.value(key)
    claim = manifest_builders.claim(
        "chain-data", storage_class=storage_class(release), size=chart.text("storage.size", "10Gi")
    )
    stateful_set = manifest_builders.stateful_set(name, namespace, template, service=name, claims=[claim])
    stateful_set["spec"]["selector"]["matchLabels"] = dict(selector)  # fewer labels than the pods have
    return stateful_set


def _make_node_script(chart: Chart, name: str) -> list[str]:
    namespace = chart.namespace
    boot = chart.on("node.isBootnode.enabled")
    read_genesis = f'kubectl get configmap "{GENESIS}" --namespace {namespace} -o json'
    if MOUNTED_KEYS in chart.step.patches:
        read_genesis = f"cat {GENESIS_FOLDER}/genesis"
    lines = [f"chain_spec=$({read_genesis})", f'secretName="{chart.text("node_keys_k8s")}"']
    if boot:
        lines.append(f'BOOTNODE_ID="{chart.text("node.isBootnode.boot_node_id")}"')
    if chart.text("proxy.provider", "none") == "ambassador":
        lines += [
            f'EXTERNAL_ADDRESS="{name}-${{POD_INDEX}}.{chart.text("proxy.external_url")}"',
            f'EXTERNAL_P2P_PORT="{chart.text("proxy.p2p")}"',
        ]
    else:
        lines += [
            f"EXTERNAL_ADDRESS={name}-${{POD_INDEX}}-rc-p2p.{namespace}.svc.cluster.local",
            'EXTERNAL_P2P_PORT="30333"',
        ]
    lines.append("exec ./dscp-node --base-path=/data/ --node-key=${NODE_KEY} --chain=/data/chainspec.json")
    if chart.text("node.role", "validator") == "validator":
        lines.append("--validator")
    if boot:
        address = chart.text("node.isBootnode.bootnodeAddr")
        port = chart.text("node.isBootnode.bootnodePort", "30333")
        lines.append(f'--bootnodes "/dns4/{address}/tcp/{port}/p2p/${{BOOTNODE_ID}}"')
    return lines


def _make_routes(chart: Chart, name: str, port: str, service: str) -> list[MutableObject]:
    """Build a raw TCP route through Ambassador on a dedicated port."""
    if chart.text("proxy.provider", "none") != "ambassador":
        return []
    number = chart.value(f"proxy.{port}", 15010)
    return build_tcp_route(chart, f"{name}-listener", f"{name}-tcpmapping", number, service)


# ---------------------------------------------------------------- dscp-ipfs-node


def _make_ipfs_node(chart: Chart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    config = {
        "healthCheckPollPeriod": "30000",
        "healthCheckTimeout": "2000",
        "healthCheckPort": "80",
        "logLevel": "info",
        "ipfsCommand": "/usr/local/bin/ipfs",
        "ipfsLogLevel": "info",
        "ipfsArgs": '["daemon","--migrate"]',
        "ipfsSwarmAddrFilters": "null",
        "ipfsApiPort": "5001",
        "ipfsSwarmPort": str(SWARM_PORT),
        "dataVolumeSize": chart.text("storage.dataVolumeSize", "1"),
    }
    for key in ("nodeHost", "ipfsBootNodeAddress"):
        if chart.text(f"config.{key}"):
            config[key] = chart.text(f"config.{key}")
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": manifest_builders.meta(f"substrate-node-{release}-keys", namespace),
        "data": {},
    }
    objects = [
        shared_charts.storage_class(chart, STORAGE_ALIAS),
        manifest_builders.config_map(f"{release}-config", namespace, config),
        secret,
        _make_ipfs_service(f"{release}-swarm", chart, SWARM_PORT),
        _make_ipfs_service(f"{release}-api", chart, 5001),
        _make_ipfs_stateful_set(chart),
    ]
    return objects + _make_routes(chart, release, "port", f"{release}-swarm.{namespace}:{SWARM_PORT}")


def _make_ipfs_service(name: str, chart: Chart, port: int) -> MutableObject:
    service = manifest_builders.service(name, chart.namespace, selector={"name": chart.release}, ports=[("", port)])
    del service["spec"]["ports"][0]["name"]
    return service


def _make_ipfs_stateful_set(chart: Chart) -> MutableObject:
    release = chart.release
    namespace = chart.namespace
    data = {"ipfs-data": "/ipfs"}
    settings = ("nodeHost", "healthCheckPort", "ipfsCommand", "ipfsArgs")
    variables = ("NODE_HOST", "PORT", "IPFS_EXECUTABLE", "IPFS_ARGS")
    environment: list[MutableObject] = [
        {"name": variable, "valueFrom": {"configMapKeyRef": {"name": f"{release}-config", "key": key}}}
        for variable, key in zip(variables, settings, strict=True)
    ]
    secrets = chart.value("image.pullSecrets", ())
    node = manifest_builders.container(
        release,
        IPFS_IMAGE,
        env=[*environment, {"name": "NODE_PORT", "value": chart.text("config.nodePort", "9944")}],
        mounts=data,
        ports={"http-health": 80, "ipfs-swarm": SWARM_PORT, "ipfs-http-api": 5001},
    )
    configure = manifest_builders.container(
        f"{release}-dscp-ipfs-node-ipfs-config",
        IPFS_IMAGE,
        script=["$ipfsCommand init --profile server", "$ipfsCommand bootstrap add $ipfsBootNodeAddress"],
        env={"IPFS_PATH": "/ipfs"},
        env_from=f"{release}-config",
        mounts=data,
    )
    vault = [variable for variable in list_vault_variables(chart) if variable["name"] != "VAULT_TYPE"]
    print_id = manifest_builders.container(
        INIT,
        IPFS_INIT_IMAGE,
        script=['echo "peer_id: ${peer_id}"'],
        env=[{"name": "MOUNT_PATH", "value": "/ipfs"}, *vault],
        mounts={**data, **PACKAGES_MOUNT},
    )
    volumes = [shared_charts.packages_volume()]
    pull_secret = secrets[0] if secrets else None
    template = manifest_builders.pod(
        {"name": release}, chart.account, [node], init=[configure, print_id], volumes=volumes, pull_secret=pull_secret
    )
    claim = manifest_builders.claim(
        "ipfs-data",
        storage_class=storage_class(release),
        size=f"{chart.text('storage.dataVolumeSize', '1')}Gi",
    )
    stateful_set = manifest_builders.stateful_set(release, namespace, template, service=release, claims=[claim])
    # the chart leaves the number of pods to Kubernetes, whose default is one
    del stateful_set["spec"]["replicas"]
    return stateful_set
