"""Reduced manifests of the open-source Corda charts."""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.platforms.common import manifest_builders, p2p_route_chart, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.corda import chart_parts, notary_registration
from bevel_tui.platforms.corda.expected_node_objects import node
from bevel_tui.platforms.corda.names import P2P_ROUTE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.pod_behaviour import ChartFile
from bevel_tui.records.steps import ReleaseStep

#: chart files that handoffs fill, by the Secret that contains each file
HANDED = {chart_parts.DOORMAN_TLS: "files/doorman.crt", chart_parts.NMS_TLS: "files/nms.crt"}
DB_PORT = 27017


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """The objects of a chart, reduced. Raises KeyError for a chart that open-source Corda does not have."""
    if step.chart == P2P_ROUTE:
        return p2p_route_chart.manifests(step)
    renderers: dict[str, Callable[[Chart], list[MutableObject]]] = {
        "corda-init": init,
        "corda-network-service": network_service,
        "corda-node": node,
        notary_registration.CHART: notary_registration.make_job,
    }
    chart = Chart(step)
    return shared_charts.with_placement(renderers[step.chart](chart), chart)


def init(chart: Chart) -> list[MutableObject]:
    """The first release of every namespace."""
    namespace = chart.namespace
    objects = [
        *shared_charts.first_of_namespace(chart),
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
    """The doorman and the network map with their database."""
    release, namespace = chart.release, chart.namespace
    name = chart_parts.fullname(chart)
    return [
        shared_charts.storage_class(chart),
        chart_parts.cleanup_job(chart, f"{release}-certs", "settings.removeKeysOnDelete"),
        _make_certificate_job(chart),
        *(_make_service(chart, *entry) for entry in _SERVICES),
        _make_stateful_set(
            chart, f"{name}-db", "mongodb", "database", _make_database(chart), "data-mongodb", ["network-certs"]
        ),
        _make_stateful_set(
            chart,
            f"{name}-doorman",
            "doorman",
            "doorman",
            _make_doorman(chart),
            "data",
            ["network-certs", "doorman-certs"],
        ),
        _make_stateful_set(
            chart, f"{name}-nms", "nms", "nms", _network_map(chart), "data", ["network-certs", "nms-certs"]
        ),
        *_make_routes(chart, release, namespace),
        *chart_parts.tls(chart),
    ]


#: Service suffix, label of its pods, component, name of its port, port
_SERVICES = (
    ("mongodb", "mongodb", "database", "mongo-db", DB_PORT),
    ("doorman", "doorman", "doorman", "doorman", 8080),
    ("nms", "nms", "nms", "nms", 8080),
)


def _make_service(chart: Chart, suffix: str, name: str, component: str, port_name: str, port: int) -> MutableObject:
    fullname = chart_parts.fullname(chart)
    selector = manifest_builders.labels(
        chart.release, chart.namespace, name=f"{name}-statefulset", component=component, part_of=fullname
    )
    return manifest_builders.service(
        f"{chart.release}-{suffix}", chart.namespace, selector=selector, ports=[(port_name, port)]
    )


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
    chart: Chart, name: str, label: str, component: str, container: MutableObject, claim: str, secrets: list[str]
) -> MutableObject:
    """One of the three StatefulSets. Without TLS, only the database mounts no keys."""
    secret_volumes = {
        "network-certs": manifest_builders.from_secret("network-certs", f"{chart.release}-certs"),
        "doorman-certs": manifest_builders.from_secret("doorman-certs", chart_parts.DOORMAN_TLS),
        "nms-certs": manifest_builders.from_secret("nms-certs", chart_parts.NMS_TLS),
    }
    database = label == "mongodb"
    used = [s for s in secrets if chart_parts.has_tls(chart) or (s == "network-certs" and not database)]
    fullname = chart_parts.fullname(chart)
    size = chart.text("storage.dbSize" if database else "storage.size", "1Gi")
    volumes = [shared_charts.scripts_volume(), *(secret_volumes[secret] for secret in used)]
    return chart_parts.stateful_set(
        chart,
        name,
        label,
        component,
        [container],
        {claim: size},
        app=name if database else fullname,
        part_of=fullname,
        volumes=volumes,
    )


def _make_database(chart: Chart) -> MutableObject:
    tls = chart_parts.has_tls(chart)
    return manifest_builders.container(
        "mongodb",
        "mongo:3.6.6",
        script=["mongod --sslMode requireSSL --auth"] if tls else (),
        env=manifest_builders.env(
            {
                "MONGO_INITDB_ROOT_USERNAME": chart.text("doorman.username", "doorman"),
                "MONGO_INITDB_ROOT_PASSWORD": chart.text("doorman.dbPassword", "newdbnm"),
            }
        ),
        mounts={"data-mongodb": "/data/db", **({"network-certs": "/certs"} if tls else {})},
        ports={"mongo": DB_PORT},
    )


def _make_doorman(chart: Chart) -> MutableObject:
    return _make_java_container(
        chart,
        "doorman",
        "ghcr.io/hyperledger/bevel-doorman-linuxkit:latest",
        "/opt/doorman/db",
        "doorman-certs",
        {"DOORMAN_TLS": chart.text("tls.enabled", "false"), "DB_USERNAME": chart.text("doorman.username", "doorman")},
        [f"export DB_PASSWORD={chart.text('doorman.dbPassword', 'newdbnm')}", "cp /certs/doormankeystore keys.jks"],
    )


def _network_map(chart: Chart) -> MutableObject:
    return _make_java_container(
        chart,
        "nms",
        "ghcr.io/hyperledger/bevel-networkmap-linuxkit:latest",
        "/opt/networkmap/db",
        "nms-certs",
        {"NETWORKMAP_TLS": chart.text("tls.enabled", "false"), "DB_USERNAME": chart.text("nms.username", "networkmap")},
        [
            f"export DB_PASSWORD={chart.text('nms.dbPassword', 'newdbnm')}",
            f"export NETWORKMAP_AUTH_PASSWORD={chart.text('nms.authPassword', 'admin')}",
            "cp /certs/nmskeystore keys.jks",
        ],
    )


def _make_java_container(
    chart: Chart, name: str, image: str, data: str, certificate: str, env: dict[str, str], script: list[str]
) -> MutableObject:
    return manifest_builders.container(
        name,
        image,
        script=script,
        env=manifest_builders.env({**env, "DB_URL": f"{chart.release}-mongodb", "DB_PORT": str(DB_PORT)}),
        mounts={
            "data": data,
            "network-certs": "/certs",
            **({certificate: "/secret"} if chart_parts.has_tls(chart) else {}),
        },
        ports={name: 8080},
    )


def _make_routes(chart: Chart, release: str, namespace: str) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    routes = []
    tls = chart_parts.has_tls(chart)
    for service_name, secret, mapping_name in (
        ("doorman", chart_parts.DOORMAN_TLS, f"{release}-mapping"),
        ("nms", chart_parts.NMS_TLS, f"{release}-nms-mapping"),
    ):
        hostname, context = f"{release}-{service_name}.{chart.suffix}", f"{release}-{service_name}-tlscontext"
        service = f"{release}-{service_name}.{namespace}:8080"
        if tls:
            routes += [
                chart_parts.host(f"{release}-{service_name}", namespace, hostname, secret, insecure="Reject"),
                chart_parts.tls_context(context, namespace, hostname, secret),
            ]
        path = chart_parts.PUBLIC_PATHS[service_name] if chart_parts.NO_ADMIN_ROUTES in chart.step.patches else "/"
        routes.append(
            chart_parts.mapping(mapping_name, namespace, hostname, service, context=context if tls else None, path=path)
        )
    return routes
