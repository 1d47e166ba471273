"""Simplified manifests of the Indy charts, used for expected objects, placeholder charts and the sandbox.

The names, hooks and inputs match hyperledger-indy/charts in Bevel v1.3.0.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.charts.pod_behaviour import ChartFile
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import (
    ALPINE_EXT,
    PACKAGES_MOUNT,
    build_job,
    build_selector,
    build_tcp_route,
    list_vault_variables,
    list_vault_volumes,
    mount_scripts,
)
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.records.objects import JsonView, MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

LEDGER_TXN = "ghcr.io/hyperledger/bevel-indy-ledger-txn:latest"

#: patch: the genesis Job accepts an existing genesis with the same content
GENESIS_ONCE = "genesis-once"
#: patch: an interrupted key Job resumes with the keys from its first run
RESUMABLE_KEYS = "indy-keys-of-one-run"
#: patch: registering an identity succeeds if it is already on the ledger
REGISTERED_ONCE = "indy-registered-once"

#: genesis ConfigMap -> its only data key, which is also the name of the chart file without its extension
GENESIS = {"dtg": "domain_transactions_genesis", "ptg": "pool_transactions_genesis"}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the simplified manifests of a release. Raise KeyError if its chart is not part of Indy."""
    chart = Chart(step)
    render = {
        "indy-key-mgmt": _make_keys,
        "indy-genesis": _make_genesis,
        "indy-node": _make_node,
        "indy-register-identity": _make_registration,
    }[step.chart]
    return shared_charts.with_placement(render(chart), chart)


def _build_pod_labels(chart: Chart, name: str, component: str) -> MutableObject:
    part_of = full_name(chart.step.chart, chart.release)
    return manifest_builders.labels(
        chart.release, chart.namespace, name=name, component=component, part_of=part_of, app=chart.release
    )


def _make_script_job(
    chart: Chart, name: str, labels: MutableObject, container: str, image: str, script: Sequence[str], backoff: int
) -> MutableObject:
    """Build the key Job or the genesis Job, both of which mount Bevel's scripts."""
    runner = manifest_builders.container(
        container, image, script=script, env=list_vault_variables(chart), mounts=mount_scripts(chart)
    )
    volumes = [*list_vault_volumes(chart), shared_charts.packages_volume()]
    return build_job(chart, name, labels, runner, backoff=backoff, volumes=volumes, pull_secret=chart.pull_secret)


def _make_cleanup_hook(
    chart: Chart, component: str, container: MutableObject, volumes: Sequence[MutableObject], backoff: int
) -> MutableObject:
    name = f"indy-{component}"
    return build_job(
        chart,
        name,
        _build_pod_labels(chart, name, component),
        container,
        backoff=backoff,
        hook="pre-delete",
        volumes=volumes,
        restart="Never",
        pull_secret=chart.pull_secret,
    )


# ---------------------------------------------------------------- indy-key-mgmt


def _list_identities(chart: Chart) -> list[tuple[str, str]]:
    """Return (identity, kind) pairs in the chart's order, with the kinds named as in the key generator."""
    identities = [(chart.text("settings.identities.trustee", "authority-trustee"), "trustees")]
    identities.append((chart.text("settings.identities.endorser"), "endorsers"))
    identities += [(str(name), "stewards") for name in chart.value("settings.identities.stewards", [])]
    return [(name, kind) for name, kind in identities if name]


def _make_keys(chart: Chart) -> list[MutableObject]:
    image = chart.text("image.keyUtils", "ghcr.io/hyperledger/bevel-indy-key-mgmt:1.12.6")
    write_command = "keysToWrite" if RESUMABLE_KEYS in chart.step.patches else "writeAllSecret"
    calls = [
        f"{kind}_json=$(generate_identity {name} {kind}) && {write_command} {name}"
        for name, kind in _list_identities(chart)
    ]
    labels = _build_pod_labels(chart, "indy-key-mgmt-job", "key-mgmt-job")
    removed = [f"deleteAllSecret $(generate_identity {name} {kind})" for name, kind in _list_identities(chart)]
    script = removed if chart.on("settings.removeKeysOnDelete", True) else ["true"]
    cleanup = manifest_builders.container("cleanup-keys", image, script=script, mounts=PACKAGES_MOUNT)
    return [
        *shared_charts.build_namespace_objects(chart),
        _make_cleanup_hook(chart, "key-mgmt-cleanup", cleanup, [shared_charts.packages_volume()], backoff=3),
        _make_script_job(chart, "indy-key-mgmt-job", labels, "generate-keys", image, calls, backoff=3),
    ]


# ---------------------------------------------------------------- indy-genesis


def _make_genesis(chart: Chart) -> list[MutableObject]:
    namespace = chart.namespace
    secondary = chart.on("settings.secondaryGenesis")
    trustees = () if secondary else JsonView(chart.values).parts("settings", "trustees")
    objects = []
    if secondary:
        objects += [
            manifest_builders.config_map(name, namespace, {key: ChartFile(f"files/{key}.json")})
            for name, key in GENESIS.items()
        ]
    for trustee in trustees:
        objects.append(_make_public_key_map(namespace, trustee["name"], "did", "verkey"))
        for steward in trustee.get("stewards", ()):
            objects.append(_make_public_key_map(namespace, steward["name"], "did", "verkey", "blspop", "blspub"))
    image = chart.text("image.alpineutils", ALPINE_EXT)
    commands = ["true"]
    if chart.on("settings.removeGenesisOnDelete", True):
        commands = [f"kubectl delete configmap --namespace {namespace} {name}" for name in GENESIS]
    cleanup = manifest_builders.container("genesis-cleanup", image, script=commands)
    labels = _build_pod_labels(chart, "indy-genesis-job", "genesis-job")
    script = _make_genesis_script(chart, trustees, secondary)
    return [
        *objects,
        _make_cleanup_hook(chart, "genesis-cleanup", cleanup, [], backoff=5),
        _make_script_job(chart, "indy-genesis", labels, "genesis", image, script, backoff=5),
    ]


def _make_public_key_map(namespace: str, identity: str, *what: str) -> MutableObject:
    """Build the ConfigMap with an identity's public keys, from the chart files that handoffs provide."""
    return manifest_builders.config_map(
        f"{identity}-keys", namespace, {key: ChartFile(f"files/{identity}-{key}.json") for key in what}
    )


def _make_genesis_script(chart: Chart, trustees: Sequence[JsonView], secondary: bool) -> list[str]:
    if secondary:
        return ['echo "Secondary Genesis, config maps are created from local files."']
    lines = []
    for trustee in trustees:
        lines.append(f'echo "Trustee: {trustee["name"]}"')
        for steward in trustee.get("stewards", ()):
            lines += [
                f'echo "Steward: {steward["name"]}"',
                f'--arg client_ip "{steward["publicIp"]}"',
                f"--arg client_port {steward['clientPort']}",
                f'--arg node_ip "{steward["publicIp"]}"',
                f"--arg node_port {steward['nodePort']}",
            ]
    for name, key in GENESIS.items():
        get_command = f"kubectl get configmap --namespace {chart.namespace} {name}"
        once = f'[ "$({get_command})" = "$genesis" ] || ' if GENESIS_ONCE in chart.step.patches else ""
        lines.append(f"{once}kubectl create configmap --namespace {chart.namespace} {name} --from-literal={key}")
    return lines


# ---------------------------------------------------------------- indy-node


def _make_node(chart: Chart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    ports = {
        f"indy-node-{side}": (
            chart.value(f"settings.{side}.port", inner),
            chart.value(f"settings.{side}.externalPort", outer),
        )
        for side, inner, outer in (("node", 9711, 15011), ("client", 9712, 15012))
    }
    labels = _build_pod_labels(chart, "indy-node-statefulset", "indy")
    selector = {"app": release, **build_selector(chart, full_name("indy-node", release))}
    network = chart.text("settings.network", "bevel")
    home = f"/var/lib/indy/genesis/{network}"
    genesis_mounts = {key.replace("_", "-"): f"{home}/{key}#{key}" for key in GENESIS.values()}
    image = chart.text("image.indyNode.repository", "ghcr.io/hyperledger/bevel-indy-node")
    node = manifest_builders.container(
        "indy-node",
        f"{image}:{chart.text('image.indyNode.tag', '1.12.6')}",
        env={"INDY_NODE_NAME": release, "INDY_NETWORK_NAME": network},
        mounts={
            "ebs-indy-node-data": "/var/lib/indy/data",
            "ebs-indy-node-keys": "/var/lib/indy/keys",
            f"{release}-config": "/etc/indy/indy_config.py#indy_config.py",
            **genesis_mounts,
        },
        ports={name.removeprefix("indy-node-"): inner for name, (inner, _) in ports.items()},
    )
    keys = manifest_builders.container(
        "format-certs",
        chart.text("image.initContainer", ALPINE_EXT),
        script=[f"kubectl get secret -n {namespace} ${{NODE_ID}}-node-public-bls-keys"],
        env={"KEY_PATH": f"/keys/{network}/keys/{release}", "NODE_ID": release},
        mounts={"ebs-indy-node-keys": "/keys"},
    )
    init = [keys, *([_make_add_org_container(chart, home, genesis_mounts)] if chart.on("settings.addOrg") else [])]
    volumes = [
        manifest_builders.from_config_map(f"{release}-config", f"{release}-config"),
        manifest_builders.from_config_map("domain-transactions-genesis", "dtg"),
        manifest_builders.from_config_map("pool-transactions-genesis", "ptg"),
    ]
    claims = [
        manifest_builders.claim(
            f"ebs-indy-node-{volume}", storage_class=f"storage-{release}", size=chart.text(f"storage.{volume}")
        )
        for volume in ("data", "keys")
    ]
    pod = manifest_builders.pod(
        labels, chart.account, [node], init=init, volumes=volumes, pull_secret=chart.pull_secret
    )
    return [
        shared_charts.storage_class(chart),
        manifest_builders.config_map(
            f"{release}-config", namespace, {"indy_config.py": f"NETWORK_NAME = '{network}'\n"}
        ),
        _make_service(chart, selector, ports),
        *_make_routes(chart, ports),
        manifest_builders.stateful_set(release, namespace, pod, service=release, claims=claims),
    ]


def _make_add_org_container(chart: Chart, home: str, genesis_mounts: Mapping[str, str]) -> MutableObject:
    """Build the init container that adds a steward's node to a running pool."""
    settings = {
        f"INDY_{side.upper()}_{name}": chart.text(f"settings.{side}.{key}")
        for side in ("node", "client")
        for name, key in (("IP", "publicIp"), ("PORT", "externalPort"))
    }
    environment = {
        "POOL_GENESIS_PATH": f"{home}/{GENESIS['ptg']}",
        "INDY_NETWORK_NAME": chart.text("settings.network", "bevel"),
        "INDY_NODE_NAME": chart.release,
        **settings,
    }
    return manifest_builders.container(
        "add-org",
        chart.text("image.cli", LEDGER_TXN),
        script=["ledger node target=${STEWARD_VERKEY} services=VALIDATOR"],
        env=environment,
        mounts={"ebs-indy-node-keys": "/var/lib/indy/keys", **genesis_mounts},
    )


def _make_service(chart: Chart, selector: Mapping[str, str], ports: Mapping[str, tuple[int, int]]) -> MutableObject:
    """Build a steward's Service, which is of type NodePort if there is no gateway."""
    service = manifest_builders.service(
        chart.release, chart.namespace, selector=selector, ports=[(name, inner) for name, (inner, _) in ports.items()]
    )
    service["spec"]["type"] = kind = chart.text("settings.serviceType", "ClusterIP")
    for port in service["spec"]["ports"]:
        del port["protocol"]
        if kind == "NodePort":
            port["nodePort"] = ports[port["name"]][1]
    return service


def _make_routes(chart: Chart, ports: Mapping[str, tuple[int, int]]) -> list[MutableObject]:
    """Build a Listener and a TCPMapping for each of the node's two raw TCP ports."""
    if chart.proxy != "ambassador":
        return []
    routes = []
    for name, (inner, outer) in ports.items():
        route_name = f"{chart.release}-{name.removeprefix('indy-node-')}"
        service = f"{chart.release}.{chart.namespace}:{inner}"
        routes += build_tcp_route(chart, f"{route_name}-listener", f"{route_name}-mapping", outer, service)
    return routes


# ---------------------------------------------------------------- indy-register-identity


def _make_registration(chart: Chart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    identity = chart.text("newIdentity.name", "university-endorser")
    admin = chart.text("admin", "authority-trustee")
    genesis = f"/var/lib/indy/genesis/{chart.text('network', 'bevel')}/{GENESIS['ptg']}"
    keys = {key: ChartFile(f"files/{identity}-{key}.json") for key in ("did", "verkey")}
    environment = {"IDENTITY_ROLE": chart.text("newIdentity.role", "ENDORSER"), "POOL_GENESIS_PATH": genesis}
    script = ["./home/indy-ledger.sh", *(["ledger get-nym"] if REGISTERED_ONCE in chart.step.patches else [])]
    mounts = {
        f"{release}-ptg": f"{genesis}#{GENESIS['ptg']}",
        "identity-keys": "/data/identity",
        "admin-public": "/data/admin/public",
        "admin-private": "/data/admin/private",
    }
    image = chart.text("image.cli", LEDGER_TXN)
    template = manifest_builders.pod(
        _build_pod_labels(chart, "indy-register-identity-job", "register-identity-job"),
        "",
        [manifest_builders.container("register-endorser", image, script=script, env=environment, mounts=mounts)],
        volumes=[
            manifest_builders.from_config_map(f"{release}-ptg", "ptg"),
            manifest_builders.from_config_map("identity-keys", f"{release}-keys"),
            manifest_builders.from_secret("admin-public", f"{admin}-identity-public"),
            manifest_builders.from_secret("admin-private", f"{admin}-identity-private"),
        ],
        pull_secret=chart.pull_secret,
    )
    del template["spec"]["serviceAccountName"]  # uses the namespace's default ServiceAccount
    return [
        manifest_builders.config_map(f"{release}-keys", namespace, keys),
        manifest_builders.job(release, namespace, template, backoff=7),
    ]
