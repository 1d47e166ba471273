"""Simplified manifests of the open-source Corda charts."""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import ChartFile
from bevel_tui.platforms.common import manifest_builders, p2p_route_chart, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import build_host, build_tls_context
from bevel_tui.platforms.corda import chart_parts, notary_registration
from bevel_tui.platforms.corda.expected_node_objects import node
from bevel_tui.platforms.corda.names import P2P_ROUTE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

#: the chart files that handoffs provide, keyed by the Secret that holds each file
HANDED = {chart_parts.DOORMAN_TLS: "files/doorman.crt", chart_parts.NMS_TLS: "files/nms.crt"}
DB_PORT = 27017


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the simplified manifests of a release. Raise KeyError if its chart is not part of open-source Corda."""
    if step.chart == P2P_ROUTE:
        return p2p_route_chart.manifests(step)
    renderers = {
        "corda-init": init,
        "corda-network-service": network_service,
        "corda-node": node,
        notary_registration.CHART: notary_registration.make_job,
    }
    chart = Chart(step)
    return shared_charts.with_placement(renderers[step.chart](chart), chart)


def init(chart: Chart) -> list[MutableObject]:
    """Build the objects of corda-init, the first release in every namespace."""
    namespace = chart.namespace
    objects = [
        *shared_charts.build_namespace_objects(chart),
        manifest_builders.config_map(
            chart_parts.OPENSSL, namespace, {"openssl.conf": "[v3_ca]\nbasicConstraints = CA:TRUE\n"}
        ),
    ]
    if chart.on("settings.secondaryInit"):
        for name, file in HANDED.items():
            secret = {"apiVersion": "v1", "kind": "Secret", "metadata": manifest_builders.meta(name, namespace)}
            # the chart copies the file into the Secret, so the file must be base64
            objects.append({**secret, "data": {"tls.crt": ChartFile(file)}})
    return objects


# ---------------------------------------------------------------- corda-network-service


def network_service(chart: Chart) -> list[MutableObject]:
    """Build the objects of the doorman, the network map and their database."""
    return [
        shared_charts.storage_class(chart),
        chart_parts.cleanup_job(chart, f"{chart.release}-certs", "settings.removeKeysOnDelete"),
        _make_certificate_job(chart),
        _make_service(chart, "mongodb", "database", ("mongo-db", DB_PORT)),
        _make_service(chart, "doorman", "doorman", ("doorman", 8080)),
        _make_service(chart, "nms", "nms", ("nms", 8080)),
        _make_database(chart),
        _make_doorman(chart),
        _make_network_map(chart),
        *_make_routes(chart),
        *chart_parts.tls(chart),
    ]


def _make_service(chart: Chart, name: str, component: str, port: tuple[str, int]) -> MutableObject:
    fullname = chart_parts.fullname(chart)
    selector = manifest_builders.labels(
        chart.release, chart.namespace, name=f"{name}-statefulset", component=component, part_of=fullname
    )
    return manifest_builders.service(f"{chart.release}-{name}", chart.namespace, selector=selector, ports=[port])


def _make_certificate_job(chart: Chart) -> MutableObject:
    root_days, other_days = (7300, 7300) if chart_parts.AUTHORITY_DAYS in chart.step.patches else (1024, 1000)
    script = [
        f"openssl req -x509 -days {root_days} -subj '/{chart.text('settings.rootSubject', _ROOT).replace(',', '/')}' -out cordarootca.pem",
        f"openssl x509 -req -days {other_days} -out cordadoormanca.pem",
        f"openssl x509 -req -days {other_days} -out cordanetworkmap.pem",
        f"openssl req -x509 -subj '/{chart.text('settings.mongoSubject', _MONGO).replace(',', '/')}' -out mongoCA.crt",
        f"kubectl create secret generic {chart.release}-certs --namespace {chart.namespace}",
    ]
    image = chart_parts.HOOKS_IMAGE
    return chart_parts.key_job(chart, f"{chart.release}-certs", "corda-certgen", image, script, openssl=True)


_ROOT = "CN=DLT Root CA,OU=DLT,O=DLT,L=New York,C=US"
_MONGO = "C=US,ST=New York,L=New York,O=Lite,OU=DBA,CN=mongoDB"


def _make_stateful_set(
    chart: Chart, suffix: str, component: str, container: MutableObject, claims: dict[str, str], app: str
) -> MutableObject:
    """Build the StatefulSet of the database, doorman or network map, with volumes for the Secrets it mounts."""
    secrets = {
        "network-certs": f"{chart.release}-certs",
        "doorman-certs": chart_parts.DOORMAN_TLS,
        "nms-certs": chart_parts.NMS_TLS,
    }
    mounted = [mount["name"] for mount in container["volumeMounts"] if mount["name"] in secrets]
    volumes = [
        shared_charts.scripts_volume(),
        *(manifest_builders.from_secret(name, secrets[name]) for name in mounted),
    ]
    fullname = chart_parts.fullname(chart)
    label = container["name"]
    return chart_parts.stateful_set(
        chart, f"{fullname}-{suffix}", label, component, [container], claims, app=app, part_of=fullname, volumes=volumes
    )


def _make_database(chart: Chart) -> MutableObject:
    tls = chart_parts.has_tls(chart)
    login = {
        "MONGO_INITDB_ROOT_USERNAME": chart.text("doorman.username", "doorman"),
        "MONGO_INITDB_ROOT_PASSWORD": chart.text("doorman.dbPassword", "newdbnm"),
    }
    container = manifest_builders.container(
        "mongodb",
        "mongo:3.6.6",
        script=["mongod --sslMode requireSSL --auth"] if tls else (),
        env=login,
        mounts={"data-mongodb": "/data/db", **({"network-certs": "/certs"} if tls else {})},
        ports={"mongo": DB_PORT},
    )
    claims = {"data-mongodb": chart.text("storage.dbSize", "1Gi")}
    return _make_stateful_set(chart, "db", "database", container, claims, f"{chart_parts.fullname(chart)}-db")


def _make_doorman(chart: Chart) -> MutableObject:
    script = [f"export DB_PASSWORD={chart.text('doorman.dbPassword', 'newdbnm')}", "cp /certs/doormankeystore keys.jks"]
    return _make_java_service(chart, "doorman", "doorman", script)


def _make_network_map(chart: Chart) -> MutableObject:
    script = [
        f"export DB_PASSWORD={chart.text('nms.dbPassword', 'newdbnm')}",
        f"export NETWORKMAP_AUTH_PASSWORD={chart.text('nms.authPassword', 'admin')}",
        "cp /certs/nmskeystore keys.jks",
    ]
    return _make_java_service(chart, "nms", "networkmap", script)


def _make_java_service(chart: Chart, name: str, program: str, script: list[str]) -> MutableObject:
    environment = {
        f"{program.upper()}_TLS": chart.text("tls.enabled", "false"),
        "DB_USERNAME": chart.text(f"{name}.username", program),
        "DB_URL": f"{chart.release}-mongodb",
        "DB_PORT": str(DB_PORT),
    }
    mounts = {"data": f"/opt/{program}/db", "network-certs": "/certs"}
    if chart_parts.has_tls(chart):
        mounts[f"{name}-certs"] = "/secret"
    image = f"ghcr.io/hyperledger/bevel-{program}-linuxkit:latest"
    container = manifest_builders.container(
        name, image, script=script, env=environment, mounts=mounts, ports={name: 8080}
    )
    claims = {"data": chart.text("storage.size", "1Gi")}
    return _make_stateful_set(chart, name, name, container, claims, chart_parts.fullname(chart))


def _make_routes(chart: Chart) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    routes = []
    release = chart.release
    namespace = chart.namespace
    tls = chart_parts.has_tls(chart)
    for service_name, secret, mapping_name in (
        ("doorman", chart_parts.DOORMAN_TLS, f"{release}-mapping"),
        ("nms", chart_parts.NMS_TLS, f"{release}-nms-mapping"),
    ):
        hostname = f"{release}-{service_name}.{chart.suffix}"
        context = f"{release}-{service_name}-tlscontext"
        service = f"{release}-{service_name}.{namespace}:8080"
        if tls:
            routes += [
                build_host(chart, f"{release}-{service_name}", hostname, secret),
                build_tls_context(chart, context, hostname, secret),
            ]
        path = chart_parts.PUBLIC_PATHS[service_name] if chart_parts.NO_ADMIN_ROUTES in chart.step.patches else "/"
        routes.append(
            chart_parts.mapping(chart, mapping_name, hostname, service, context=context if tls else None, path=path)
        )
    return routes
