"""Simplified manifests of the cenm and cenm-networkmap charts, which run Corda Enterprise's network services."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import build_host
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.corda import chart_parts
from bevel_tui.records.objects import MutableObject

CERTS = "cenm-certs"
NOTARY_INFO = "notary-info"
TAG = "1.5.9-zulu-openjdk8u382"
FOLLOW_LOGS = ("while true; do tail -f logs/*.log; sleep 5; done",)

#: ports of each service's Service, by their names in the chart
PORTS = {
    "auth": {"auth": 8081},
    "gateway": {"gateway": 8080},
    "zone": {"zone-enm": 25000, "zone-admin": 12345},
    "signer": {"adminlistener": 6000},
    "idman": {"issuance": 5052, "revocation": 5053, "main": 10000, "adminlistener": 6000},
    "networkmap": {"http": 5050, "http-external": 10000, "adminlistener": 6000},
}
#: volume claims of each StatefulSet
CLAIMS = {
    "auth": ("auth-h2", "auth-logs"),
    "gateway": ("gateway-logs",),
    "zone": ("zone-h2", "zone-logs"),
    "signer": ("signer-logs",),
    "idman": ("idman-h2", "idman-etc", "idman-logs"),
    "networkmap": ("networkmap-h2", "networkmap-logs", "networkmap-etc", "notary-nodeinfo"),
}


def cenm(chart: Chart) -> list[MutableObject]:
    """Build the objects of the cenm chart: the PKI Job and the auth, gateway, zone, signer and identity services."""
    return [
        shared_charts.storage_class(chart),
        chart_parts.cleanup_job(chart, CERTS, "settings.removeKeysOnDelete"),
        _make_pki_hook(chart),
        *_make_auth(chart),
        *_make_gateway(chart),
        *_make_zone(chart),
        *_make_signer(chart),
        *_make_identity_manager(chart),
        *chart_parts.tls(chart),
    ]


def _read_image(chart: Chart, path: str, name: str) -> str:
    """Return the image reference that the chart values specify under `path`."""
    return f"{chart.text(f'{path}.repository', f'corda/enterprise-{name}')}:{chart.text(f'{path}.tag', TAG)}"


def _make_pki_hook(chart: Chart) -> MutableObject:
    script = [
        'subject = "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB"',
        "java -jar bin/pkitool.jar --config-file pki.conf",
        "safeWriteSecret cenm /opt/cenm/DATA",
    ]
    image = _read_image(chart, "image.pki", "pkitool")
    return chart_parts.key_job(chart, CERTS, "cenm-pki", image, script, openssl=True, app=chart.release)


# ---------------------------------------------------------------- common parts of all services


def _pod_labels(chart: Chart, part: str, fullname: str) -> MutableObject:
    return manifest_builders.labels(
        chart.release, chart.namespace, name=f"{part}-statefulset", component=part, part_of=fullname
    )


def _make_service(
    chart: Chart,
    part: str,
    script: Sequence[str],
    mounts: Mapping[str, str],
    files: Mapping[str, str],
    *,
    init: Sequence[MutableObject] = (),
    sidecars: Sequence[MutableObject] = (),
    volumes: Sequence[MutableObject] = (),
) -> tuple[MutableObject, MutableObject, MutableObject]:
    """Build the ConfigMap, Service and StatefulSet of a CENM service."""
    own_chart = part == "networkmap"
    name, path = (f"cenm-{part}", "image") if own_chart else (part, f"{part}.image")
    fullname = untruncated_name(name, chart.release)
    image = _read_image(chart, f"{path}.{part}", "identitymanager" if part == "idman" else part)
    server = manifest_builders.container(part, image, script=script, mounts={"cenm-certs": "/certs", **mounts})
    log_reader = manifest_builders.container(
        "logs-zone" if part == "zone" else "logs", image, script=FOLLOW_LOGS, mounts={f"{part}-logs": "/opt/cenm/logs"}
    )
    volumes = [
        manifest_builders.from_secret("cenm-certs", CERTS),
        manifest_builders.from_config_map(f"{part}-conf", f"{fullname}-conf"),
        *volumes,
    ]
    stateful_set = chart_parts.stateful_set(
        chart,
        fullname,
        part,
        part,
        [*sidecars, server, log_reader],
        {claim: "5Gi" if claim.endswith("-h2") else "1Gi" for claim in CLAIMS[part]},
        init=init,
        volumes=volumes,
        pull_secret=chart.value(f"{path}.pullSecret"),
    )
    return (
        manifest_builders.config_map(f"{fullname}-conf", chart.namespace, files),
        manifest_builders.service(
            name, chart.namespace, selector=_pod_labels(chart, part, fullname), ports=list(PORTS[part].items())
        ),
        stateful_set,
    )


def _make_port_check(chart: Chart, service: str, image: str) -> MutableObject:
    """Build an init container that waits indefinitely for a service's port to open."""
    port = next(iter(PORTS[service].values()))
    script = [f"until nc -w 5 -vz {service}.{chart.namespace} {port} > /dev/null 2>&1", "do echo failed; done"]
    return manifest_builders.container(f"init-check-{service}", image, script=script)


def _make_login(
    chart: Chart, part: str, folder: str, *, name: str = "init-token", script: Sequence[str] = ("bin/getZoneToken.sh",)
) -> MutableObject:
    """Build the container that registers a service with the zone service."""
    path = "image" if part == "networkmap" else f"{part}.image"
    mounts = {
        f"{part}-etc": "/opt/cenm/etc",
        "cenm-certs": "/certs",
        f"{part}-conf": f"/opt/cenm/{folder}/getZoneToken.sh#getZoneToken.sh",
    }
    image = _read_image(chart, f"{path}.enterpriseCli", "cli")
    return manifest_builders.container(name, image, script=script, mounts=mounts)


def _render_login(chart: Chart, user: str, command: str) -> str:
    """Return the script that logs in to the CENM gateway, retrying indefinitely, and registers with the zone service."""
    gateway = f"gateway.{chart.namespace}:{PORTS['gateway']['gateway']}"
    return (
        f'echo "Trying to login to {gateway} ..."\n'
        f"java -jar bin/cenm-tool.jar context login -s http://{gateway} -u {user} -p p4ssWord\n"
        f"{command}\n"
    )


def _make_route(chart: Chart, name: str, hostname: str, secret: str, service: str) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    return [
        build_host(chart, name, hostname, secret),
        chart_parts.mapping(chart, f"{chart.release}-mapping", hostname, f"{service}.{chart.namespace}:10000"),
    ]


# ---------------------------------------------------------------- the services


def _make_auth(chart: Chart) -> Sequence[MutableObject]:
    return _make_service(
        chart,
        "auth",
        ["./run.sh"],
        {"auth-conf": "/opt/cenm/run.sh#run.sh", "auth-etc": "/opt/cenm/etc"},
        {"authservice.conf": "server { port = 8081 }\n", "run.sh": "# runs the service\n"},
        volumes=[manifest_builders.empty("auth-etc")],
    )


def _make_gateway(chart: Chart) -> Sequence[MutableObject]:
    fullname = untruncated_name("gateway", chart.release)
    image = _read_image(chart, "gateway.image.gateway", "gateway")
    script = [f"./setupAuth.sh gateway.{chart.namespace} {PORTS['gateway']['gateway']}"]
    mounts = {"gateway-conf": "/opt/cenm/CM-FILES/setupAuth.sh#setupAuth.sh"}
    setup = manifest_builders.pod(
        {"job-of": fullname},
        "",
        [manifest_builders.container("main", image, script=script, mounts=mounts)],
        init=[_make_port_check(chart, "gateway", image), _make_port_check(chart, "auth", image)],
        volumes=[manifest_builders.from_config_map("gateway-conf", f"{fullname}-conf")],
        pull_secret=chart.value("gateway.image.pullSecret"),
    )
    del setup["spec"]["serviceAccountName"]  # the chart's only pod without a ServiceAccount
    labels = _pod_labels(chart, "gateway", fullname)
    config, service, stateful_set = _make_service(
        chart,
        "gateway",
        ["./run.sh"],
        {"gateway-conf": "/opt/cenm/run.sh#run.sh", "gateway-etc": "/opt/cenm/etc"},
        {
            "gateway.conf": "auth { port = 8081 }\n",
            "run.sh": "# runs the service\n",
            "setupAuth.sh": "# makes users\n",
        },
        init=[_make_port_check(chart, "auth", image)],
        volumes=[manifest_builders.empty("gateway-etc")],
    )
    job = manifest_builders.job(f"{fullname}-job", chart.namespace, setup, backoff=6, labels=labels)
    return config, job, service, stateful_set


def _make_zone(chart: Chart) -> Sequence[MutableObject]:
    mounts, files = {"zone-conf": "/opt/cenm/run.sh#run.sh"}, {"run.sh": "# runs the service\n"}
    return _make_service(chart, "zone", ["bash /opt/cenm/run.sh"], mounts, files)


def _make_signer(chart: Chart) -> Sequence[MutableObject]:
    login = _render_login(chart, "config-maintainer", "cenm-tool signer config set-admin-address")
    return _make_service(
        chart,
        "signer",
        ["bin/run.sh"],
        {"signer-conf": "/opt/cenm/bin/run.sh#run.sh"},
        {"run.sh": "# runs the service\n", "signer.conf": "signers = {}\n", "getZoneToken.sh": login},
        init=[_make_login(chart, "signer", "CM")],
        volumes=[manifest_builders.empty("signer-etc")],
    )


def _make_identity_manager(chart: Chart) -> Sequence[MutableObject]:
    login = _render_login(chart, "config-maintainer", "cenm-tool identity-manager config set --zone-token")
    objects = _make_service(
        chart,
        "idman",
        ["java -jar bin/angel.jar --jar-name=bin/identitymanager.jar"],
        {"idman-etc": "/opt/cenm/etc", "idman-conf": "/opt/cenm/etc/idman.conf#idman.conf"},
        {"idman.conf": 'address = "0.0.0.0:10000"\n', "getZoneToken.sh": login},
        init=[_make_login(chart, "idman", "bin")],
    )
    name = f"{chart.release}-doorman"
    return *objects, *_make_route(chart, name, f"{name}.{chart.suffix}", chart_parts.DOORMAN_TLS, "idman")


def network_map(chart: Chart) -> list[MutableObject]:
    """Build the objects of the network map, which is initialized from the notaries' registrations."""
    details = {"notary-details": "/opt/cenm/notary-details", "notary-nodeinfo": "/opt/cenm/notary-nodeinfo"}
    script = ["for notary in nodeInfo*; do ls $notary; done", "bin/getZoneToken.sh", "tail -f /dev/null"]
    subzone = _make_login(chart, "networkmap", "bin", name="init-networkmap", script=script)
    subzone["volumeMounts"] += [{"name": name, "mountPath": path} for name, path in details.items()]
    objects = _make_service(
        chart,
        "networkmap",
        ["java -jar bin/networkmap.jar --network-truststore /certs/network-root-truststore.jks", "bin/run.sh"],
        {**details, "networkmap-conf": "/opt/cenm/bin/run.sh#run.sh"},
        {
            "networkmap.conf": f"identityManager = {{\n    host = idman.{chart.namespace}\n    port = 5052\n}}\n",
            "getZoneToken.sh": _render_login(chart, "network-maintainer", "cenm-tool zone create-subzone"),
            "run.sh": "# runs the service\n",
        },
        sidecars=[subzone],
        volumes=[manifest_builders.from_secret("notary-details", NOTARY_INFO)],
    )
    hostname = f"{chart.text('prefix')}-nms.{chart.suffix}"
    routes = _make_route(chart, f"{chart.release}-nms", hostname, chart_parts.NMS_TLS, "cenm-networkmap")
    return [shared_charts.storage_class(chart), *objects, *routes]
