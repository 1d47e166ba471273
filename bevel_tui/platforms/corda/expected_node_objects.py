"""Simplified manifests of the corda-node chart, which installs an open-source node or notary and its database."""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import (
    VAULT_MOUNT,
    build_host,
    build_selector,
    build_tls_context,
    list_vault_variables,
)
from bevel_tui.platforms.corda import chart_parts
from bevel_tui.records.objects import MutableObject

DB_IMAGE = "ghcr.io/hyperledger/h2:2018"

#: patch: the node waits for the network map, and its container fails if registration fails
REGISTRATION_CHECKED = "corda-registration-checked"
#: patch: an init container stores the keys, and a notary that does not register itself prints its node info
TOKENLESS_LOGS = "corda-tokenless-logs"
#: patch: a notary retries its registration until the network map accepts it
NOTARY_RETRY = "corda-notary-retry"
NODE_CONTAINER = "node"
STORE_KEYS_CONTAINER = "store-keys"
NODE_INFO_CONTAINER = "node-info"


def node(chart: Chart) -> list[MutableObject]:
    """Build a node's objects: the key Job, the database, the node itself and its HTTPS route.

    The chart does not include a p2p route.
    """
    release = chart.release
    namespace = chart.namespace
    name = chart_parts.fullname(chart)

    def selector(component: str) -> dict[str, str]:
        return {"app.kubernetes.io/component": component, **build_selector(chart, name)}

    database = manifest_builders.service(
        f"{release}-db", namespace, selector=selector("database"), ports=[("tcp", 9101), ("web", 8080)]
    )
    for port, target in zip(database["spec"]["ports"], (1521, 81), strict=True):
        port["targetPort"] = target
    return [
        shared_charts.storage_class(chart),
        chart_parts.cleanup_job(chart, f"{release}-certs", "nodeConf.removeKeysOnDelete"),
        _make_key_hook(chart),
        database,
        manifest_builders.service(
            release, namespace, selector=selector("corda"), ports=[("p2p", 10002), ("rpc", 10003), ("rpcadmin", 10005)]
        ),
        _make_database(chart, name),
        _make_node(chart, name),
        *_make_routes(chart),
        *chart_parts.tls(chart),
    ]


def _make_key_hook(chart: Chart) -> MutableObject:
    checked = REGISTRATION_CHECKED in chart.step.patches
    script = [
        f"openssl req -new -x509 -key node.key -out node.cer -subj '/{_legal_name(chart).replace(',', '/')}'",
        f"{'until ' if checked else ''}wget --no-check-certificate "
        f"{chart.text('nodeConf.networkMapURL')}/network-map/truststore -O network-map-truststore.jks"
        f"{'; do sleep 5; done' if checked else ''}",
        f"kubectl create secret generic {chart.release}-certs --namespace {chart.namespace}",
    ]
    return chart_parts.key_job(chart, f"{chart.release}-certs", "corda-certgen", chart_parts.HOOKS_IMAGE, script)


def _legal_name(chart: Chart) -> str:
    return chart.text("nodeConf.legalName", "O=Notary,OU=Notary,L=London,C=GB")


def _make_database(chart: Chart, name: str) -> MutableObject:
    mounts = {"data-h2": "/opt/h2-data"}
    ports = {"p2p": 1521, "web": 81}
    container = manifest_builders.container("database", DB_IMAGE, mounts=mounts, ports=ports)
    claims = {"data-h2": chart.text("storage.dbSize", "2Gi")}
    database = chart_parts.stateful_set(chart, f"{name}-db", "h2", "database", [container], claims, app=name)
    del database["spec"]["template"]["spec"]["serviceAccountName"]  # the chart's only pod without a ServiceAccount
    return database


def _make_node(chart: Chart, name: str) -> MutableObject:
    release = chart.release
    image = f"{chart.text('image.corda.repository', 'ghcr.io/hyperledger/bevel-corda')}:{chart.text('image.corda.tag', '4.9')}"
    trust, trust_mounts = chart_parts.service_certificates(chart)
    work = {"node-volume": "/base/corda", "certificates": "/base/corda/certificates"}
    conf = {"nodeconf": "/base/corda/node.conf#node.conf"}
    base = manifest_builders.env({"BASE_DIR": "/base/corda"})
    vault = list_vault_variables(chart)
    corda = manifest_builders.container(
        NODE_CONTAINER,
        image,
        script=["java -jar ${CORDA_HOME}/corda.jar --base-directory=${BASE_DIR}"],
        env=base,
        mounts={**work, **conf, **trust_mounts},
        ports={"p2p": 10002, "rpc": 10003, "rpcadmin": 10005},
    )
    containers = [
        {**corda, "livenessProbe": {"tcpSocket": {"port": 10002}, "initialDelaySeconds": 65, "periodSeconds": 30}},
        chart_parts.make_helper("corda-logs", _make_post_start_script(chart), {**work, **VAULT_MOUNT}, [*base, *vault]),
    ]
    registration_mounts = {**work, "node-certs": "/opt/corda/certificates", **conf, **trust_mounts}
    conf_mounts = {"nodeconf": "/base/corda", "certificates": "/base/corda/certificates", **VAULT_MOUNT}
    init = [
        chart_parts.make_helper("db-healthcheck", [f"DB_NODE={release}-db:9101", "nc -vz $DB_NODE"], {}),
        chart_parts.make_helper("init-nodeconf", _make_node_conf(chart), conf_mounts, [*base, *vault]),
        manifest_builders.container(
            "init-registration", image, script=_make_registration_script(chart), env=base, mounts=registration_mounts
        ),
    ]
    if TOKENLESS_LOGS in chart.step.patches:
        script = [f"kubectl patch secret {release}-certs"]
        init.append(chart_parts.make_helper(STORE_KEYS_CONTAINER, script, {**work, **VAULT_MOUNT}, vault))
        if chart.on("nodeConf.notary.enabled", True) and not chart.value("nodeConf.notary.adminURL"):
            script = ['echo "nodeInfo: $(base64 -w0 nodeInfo-*)"']
            containers.append(chart_parts.make_helper(NODE_INFO_CONTAINER, script, {"node-volume": "/base/corda"}))
    script = ["mkdir -p /base/corda/cordapps", *chart_parts.list_downloads(chart, "jar.url")]
    init.append(
        chart_parts.make_helper("init-cordapps", script, {"node-volume": "/base/corda", "maven-secrets": "/secret"})
    )
    volumes = [
        shared_charts.scripts_volume(),
        manifest_builders.empty("nodeconf"),
        manifest_builders.empty("certificates"),
        manifest_builders.from_secret("node-certs", f"{release}-certs"),
        *trust,
        *chart_parts.maven(chart),
    ]
    claims = {"node-volume": chart.text("storage.size", "1Gi")}
    return chart_parts.stateful_set(chart, name, "node", "corda", containers, claims, init=init, volumes=volumes)


def _make_registration_script(chart: Chart) -> list[str]:
    script = [
        "java -jar ${CORDA_HOME}/corda.jar initial-registration"
        " --network-root-truststore ${BASE_DIR}/certificates/network-map-truststore.jks"
    ]
    if REGISTRATION_CHECKED in chart.step.patches:
        script.append("[ -s ${BASE_DIR}/certificates/sslkeystore.jks ] || exit 1")
    return [*script, 'echo "Initial Registration Complete"']


def _make_node_conf(chart: Chart) -> list[str]:
    lines = [
        f'p2pAddress : "{chart.release}.{chart.namespace}:10002"',
        f'myLegalName : "{_legal_name(chart)}"',
        f'additionalP2PAddresses = ["{chart.release}.{chart.suffix}:{chart.value("global.proxy.p2p", 15010)}"]',
        f'doormanURL = "{chart.text("nodeConf.doormanURL")}"',
        f'networkMapURL = "{chart.text("nodeConf.networkMapURL")}"',
    ]
    if chart.on("nodeConf.notary.enabled", True):
        name = chart.text("nodeConf.notary.serviceLegalName", "O=Notary Service,OU=Notary,L=London,C=GB")
        lines.append(f'serviceLegalName : "{name}"')
    return lines


def _make_post_start_script(chart: Chart) -> list[str]:
    """Return the script that runs after the node has started, in which a notary registers with the network map.

    Without the `TOKENLESS_LOGS` patch, the script then copies the node's keystores into its Secret.
    """
    if TOKENLESS_LOGS in chart.step.patches:
        url = chart.text("nodeConf.notary.adminURL")
        password = "${NMS_PASSWORD}"  # noqa: S105 - a name, not a secret
        last_line = "tail -f logs/node.log"
    else:
        url = chart.text("nodeConf.networkMapURL") if chart.on("nodeConf.notary.enabled", True) else ""
        password = chart.text("nodeConf.dataSourcePassword", "admin")
        last_line = f"kubectl patch secret {chart.release}-certs"
    if not url:
        return [last_line]
    kind = "validating" if chart.on("nodeConf.notary.validating", True) else "nonValidating"
    user = chart.text("nodeConf.dataSourceUser", "sa")
    script = [
        f"NMS_USER_ID={user}",
        f"NMS_USER_PASSWORD={password}",
        f"url={url}",
        f"section=/admin/api/notaries/{kind}",
    ]
    if NOTARY_RETRY in chart.step.patches:
        script.append("[ -e ${BASE_DIR}/notaryregistered ] || { sleep 10; continue; }")
    return [*script, last_line]


def _make_routes(chart: Chart) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    release = chart.release
    namespace = chart.namespace
    hostname = f"{release}.{chart.suffix}"
    secret = f"{release}-tls-certs"
    context = f"{release}-tlscontext"
    service = f"{release}.{namespace}:10002"
    if not chart_parts.has_tls(chart):
        return [chart_parts.mapping(chart, f"{release}-p2p-mapping", hostname, service)]
    return [
        build_host(chart, f"{release}-host", hostname, secret, insecure="Route"),
        chart_parts.mapping(chart, f"{release}-p2p-mapping", hostname, service, context=context),
        build_tls_context(chart, context, hostname, secret),
    ]
