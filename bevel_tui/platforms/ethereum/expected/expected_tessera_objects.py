"""Simplified manifests of the Tessera and certificate subcharts."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import (
    ALPINE_EXT,
    build_certificate_job,
    build_host,
    build_job,
    build_selector,
    build_tls_context,
)
from bevel_tui.platforms.common.shared_names import untruncated_name
from bevel_tui.platforms.ethereum.expected.expected_objects import (
    BESU,
    ChartVariant,
    cleanup_hook,
    key_container,
    label_hook,
    mapping,
    tessera_name,
    tessera_url,
)
from bevel_tui.platforms.ethereum.patch_names import CERTIFICATE_NAMES
from bevel_tui.platforms.ethereum.rpc_interfaces import PRIVATE_DATABASE
from bevel_tui.records.objects import MutableObject

#: the numbers that members with a transaction manager can have: from 0 (GoQuorum) or 1 (Besu) to 9
MEMBER_NUMBERS = range(10)

#: patches for GoQuorum's charts
TLS_HOST = "quorum-tls-host"
TESSERA_SCRIPT = "quorum-tessera-script"
TESSERA_TABLES = "quorum-tessera-tables"
TESSERA_MODE = "quorum-tessera-mode"

#: the default port of Tessera's third-party API, which no gateway exposes [(besu|quorum)-tessera-node/values.yaml]
THIRD_PARTY_PORT = 9080


def render_subcharts(chart: Chart, variant: ChartVariant) -> Iterator[MutableObject]:
    """Yield the objects of the subcharts that are enabled in a node's values."""
    if chart.on("tessera.enabled"):
        yield from _make_tessera(chart, variant)
    if chart.on("tls.enabled"):
        yield from _make_certificates(chart, variant)


# ---------------------------------------------------------------- (besu|quorum)-tessera-node, alias tessera


def _make_tessera(chart: Chart, variant: ChartVariant) -> list[MutableObject]:
    name = tessera_name(chart.release)
    namespace = chart.namespace
    port = int(chart.value("tessera.tessera.port", 9000))
    ports = [("tm-manager", port), ("clientport", 9101), ("tm-tessera-third-part", THIRD_PARTY_PORT)]
    if PRIVATE_DATABASE not in chart.step.patches:
        ports.append(("mysql-db", 3306))
    claims = [
        manifest_builders.claim(claim, storage_class=f"storage-{chart.release}", size=chart.text(path, "1Gi"))
        for claim, path in (("data", "tessera.storage.size"), ("data-mysql", "tessera.storage.dbSize"))
    ]
    config = {"tessera-config.json.tmpl": _make_tessera_config(chart, variant)}
    pod = _make_tessera_pod(chart, variant, name, port)
    return [
        *([shared_charts.storage_class(chart)] if chart.on("tessera.storage.enabled", True) else []),
        manifest_builders.config_map(f"{name}-tessera-config", namespace, config),
        *_make_tessera_hooks(chart, name),
        manifest_builders.service(name, namespace, selector=build_selector(chart, name), ports=ports),
        manifest_builders.stateful_set(name, namespace, pod, service=name, claims=claims),
        *_make_tessera_routes(chart, name, port),
    ]


def _make_tessera_pod(chart: Chart, variant: ChartVariant, name: str, port: int) -> MutableObject:
    pod_labels = manifest_builders.labels(
        chart.release, chart.namespace, name="tessera-statefulset", component=variant.name, part_of=name, app=name
    )
    # quorum-tessera-node mounts the script only with Vault, but always needs it
    script = variant is BESU or chart.hashicorp or TESSERA_SCRIPT in chart.step.patches
    mounts = {"tessera-keys": "/keys", "data-mysql": "/var/lib/mysql"}
    database = manifest_builders.container("mysql-db", variant.mysql, mounts=mounts, ports={"mysql": 3306})
    if PRIVATE_DATABASE in chart.step.patches:
        database["args"] = ["--bind-address=127.0.0.1"]
    return manifest_builders.pod(
        pod_labels,
        chart.account,
        [
            database,
            manifest_builders.container(
                "tessera",
                variant.tessera,
                script=["/tessera/bin/tessera --configfile /data/tessera/tm/tessera-config-with-hosts.json"],
                mounts={"tessera-keys": "/keys", "data": "/data/tessera", "tessera-config": "/config"},
                ports={"tessera": port, "tessera-tp": THIRD_PARTY_PORT, "tessera-q2t": 9101},
            ),
        ],
        init=[
            manifest_builders.container(
                "certificates-init",
                ALPINE_EXT,
                script=[f'tlsMode="{chart.text("tessera.tessera.tlsMode", "STRICT")}"'],
                env={**(chart.vault_env if script else {}), "MOUNT_PATH": "/secret"},
                mounts={"certificates": "/secret", **({"scripts-volume": "/scripts"} if script else {})},
            ),
            manifest_builders.container("mysql-init", "busybox", script=["true"], mounts={"tessera-keys": "/keys"}),
        ],
        volumes=[
            manifest_builders.empty("certificates"),
            manifest_builders.from_config_map("tessera-config", f"{name}-tessera-config", "tessera-config.json.tmpl"),
            *([shared_charts.scripts_volume()] if script else []),
            manifest_builders.from_secret("tessera-keys", f"{name}-keys"),
        ],
        pull_secret=chart.value("tessera.image.pullSecret"),
    )


def _make_tessera_config(chart: Chart, variant: ChartVariant) -> str:
    has_password = variant is BESU and PRIVATE_DATABASE not in chart.step.patches
    password = chart.text("tessera.tessera.password", "password") if has_password else ""
    mode = "" if TESSERA_MODE in chart.step.patches else '"mode": "orion", '
    peers = [tessera_url(chart), *(peer["url"] for peer in chart.value("tessera.tessera.peerNodes", ()))]
    peer_list = ", ".join(f'{{"url": "{url}"}}' for url in peers)
    return (
        f'{{{mode}"jdbc": {{"password": "{password}"}}, '
        f'"serverConfigs": [{{"app": "P2P", "serverAddress": "{tessera_url(chart)}", '
        f'"sslConfig": {{"tls": "{chart.text("tessera.tessera.tlsMode", "STRICT")}"}}}}], "peer": [{peer_list}]}}\n'
    )


def _make_tessera_hooks(chart: Chart, name: str) -> list[MutableObject]:
    cleanup = [f'jq --arg NEEDLE "{chart.release}"']
    if chart.on("tessera.tessera.removeKeysOnDelete", True):
        cleanup.append(f"deleteSecret {name}-keys")
    script = [
        "quorum-genesis-tool --validators 0 --members 1 --bootnodes 0 --tesseraEnabled true"
        f" --tesseraPassword {chart.text('tessera.tessera.password', 'password')}",
        f"safeWriteSecret {name} $FOLDER_PATH/member0",
        f'NEEDLE=""{tessera_url(chart)}""',
    ]
    labels = label_hook(chart, "pre-install")
    container = key_container(chart, name, script)
    volumes = [shared_charts.scripts_volume()]
    return [
        cleanup_hook(chart, name, cleanup, pull_secret=None),
        build_job(chart, f"{name}-pre-install-hook", labels, container, hook="pre-install", volumes=volumes),
    ]


def _make_tessera_routes(chart: Chart, name: str, port: int) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    host = f"{chart.release}.{chart.suffix}"
    context = f"{chart.release}-tlscontext"
    route = {"host": host, "prefix": "/", "service": f"{name}.{chart.namespace}:{port}", "tls": context}
    return [
        build_host(chart, f"{chart.release}-host", host, "tls-tls-certs"),
        mapping(chart, f"{chart.release}-mapping", route),
        build_tls_context(chart, context, host, "tls-tls-certs"),
    ]


# ---------------------------------------------------------------- (besu|quorum)-tlscert-gen, alias tls


def _list_member_dns_names(chart: Chart) -> Iterator[str]:
    """Yield the DNS name lines that the `certificate_names` patch adds."""
    prefix = chart.release.rstrip("0123456789")
    for number in MEMBER_NUMBERS:
        yield f"DNS.{4 + 2 * number} = {prefix}{number}.{chart.suffix}"
        yield f"DNS.{5 + 2 * number} = tessera-{prefix}{number}.{chart.namespace}"


def _make_certificates(chart: Chart, variant: ChartVariant) -> list[MutableObject]:
    """Build the objects of the certificate subchart, which GoQuorum's charts only use with Vault."""
    release = chart.release
    namespace = chart.namespace
    name = chart.text("tls.nameOverride", variant.tls_name)
    uses_release_host = variant is BESU or TLS_HOST in chart.step.patches
    script = [
        "DNS.1 = ${EXTERNAL_URL}",
        f"DNS.2 = {untruncated_name('tls', release)}.{namespace}",
        f"DNS.3 = tessera-{release}.{namespace}",
        *(_list_member_dns_names(chart) if CERTIFICATE_NAMES in chart.step.patches else ()),
        f"kubectl create secret tls --namespace {namespace} {name}-tls-certs",
    ]
    environment = {
        **chart.vault_env,
        "TM_TLS_ENABLED": chart.text("tls.settings.tmTls", "true"),
        "CERT_SUBJECT": chart.text("tls.settings.certSubject", "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB"),
        "EXTERNAL_URL": f"{release if uses_release_host else name}.{chart.suffix}",
        "COMPONENT_NS": namespace,
    }
    image = shared_charts.ALPINE
    mounts = {"certificates": "/certificates", "scripts-volume": "/scripts"}
    check = manifest_builders.container(
        "init-check-certificates",
        image,
        script=["# is there a certificate in Vault already?"],
        env=chart.vault_env,
        mounts=mounts,
    )
    generate = manifest_builders.container("generate-certs", image, script=script, env=environment, mounts=mounts)
    delete = [f"kubectl delete secret --namespace {namespace} {name}-tls-certs"]
    cleanup = manifest_builders.container("delete-certs", image, script=delete)
    labels = {
        "app.kubernetes.io/name": f"{variant.name}-tlscert-gen-job-cleanup",
        "app.kubernetes.io/namespace": namespace,
    }
    return [
        build_certificate_job(chart, name, generate, [check]),
        shared_charts.cleanup_hook(chart, f"{name}-cleanup", labels, cleanup),
    ]
