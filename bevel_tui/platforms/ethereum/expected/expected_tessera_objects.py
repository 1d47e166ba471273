"""Reduced manifests of the subcharts for Tessera and certificates."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.ethereum.expected.expected_objects import (
    ALPINE_EXT,
    BESU,
    HOOKS_IMAGE,
    ChartVariant,
    mapping,
    tessera_name,
    tessera_url,
)
from bevel_tui.platforms.ethereum.patch_names import CERTIFICATE_NAMES
from bevel_tui.platforms.ethereum.rpc_interfaces import PRIVATE_DATABASE
from bevel_tui.records.objects import MutableObject

#: the numbers of members with transaction managers: from 0 (GoQuorum) or 1 (Besu) to 9
MEMBER_NUMBERS = range(10)

#: patches for GoQuorum's charts
TLS_HOST = "quorum-tls-host"
TESSERA_SCRIPT = "quorum-tessera-script"
TESSERA_TABLES = "quorum-tessera-tables"
TESSERA_MODE = "quorum-tessera-mode"

#: the default port of Tessera's third-party API, which no gateway exposes [(besu|quorum)-tessera-node/values.yaml]
THIRD_PARTY_PORT = 9080

# ---------------------------------------------------------------- (besu|quorum)-tessera-node, alias tessera


def tessera(chart: Chart, variant: ChartVariant) -> list[MutableObject]:
    """The objects of the Tessera subchart."""
    release, namespace = chart.release, chart.namespace
    name = tessera_name(release)
    port = int(chart.value("tessera.tessera.port", 9000))
    pod_labels = manifest_builders.labels(
        release, namespace, name="tessera-statefulset", component=variant.name, part_of=name, app=name
    )
    objects = [
        *([shared_charts.storage_class(chart)] if chart.on("tessera.storage.enabled", True) else []),
        manifest_builders.config_map(
            f"{name}-tessera-config", namespace, {"tessera-config.json.tmpl": _tessera_config(chart, variant)}
        ),
        manifest_builders.hook(_tessera_job(chart, name, "pre-delete"), "pre-delete", delete="hook-succeeded"),
        manifest_builders.hook(_tessera_job(chart, name, "pre-install"), "pre-install"),
        manifest_builders.service(
            name,
            namespace,
            selector={
                "app.kubernetes.io/part-of": name,
                "app.kubernetes.io/namespace": namespace,
                "app.kubernetes.io/release": release,
            },
            ports=[
                ("tm-manager", port),
                ("clientport", 9101),
                ("tm-tessera-third-part", THIRD_PARTY_PORT),
                *([] if PRIVATE_DATABASE in chart.step.patches else [("mysql-db", 3306)]),
            ],
        ),
        manifest_builders.stateful_set(
            name,
            namespace,
            _tessera_pod(chart, variant, pod_labels, name, port),
            service=name,
            claims=[
                manifest_builders.claim(
                    claim, storage_class=f"storage-{release}", size=chart.text(f"tessera.storage.{key}", size)
                )
                for claim, key, size in (("data", "size", "1Gi"), ("data-mysql", "dbSize", "1Gi"))
            ],
        ),
    ]
    return [*objects, *_tessera_routes(chart, name, port)]


def _tessera_pod(chart: Chart, variant: ChartVariant, pod_labels: MutableObject, name: str, port: int) -> MutableObject:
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
                env=manifest_builders.env({**(chart.vault_env if script else {}), "MOUNT_PATH": "/secret"}),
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


def _tessera_config(chart: Chart, variant: ChartVariant) -> str:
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


def _tessera_job(chart: Chart, name: str, phase: str) -> MutableObject:
    if phase == "pre-install":
        container = f"{name}-keygen"
        script = [
            "quorum-genesis-tool --validators 0 --members 1 --bootnodes 0 --tesseraEnabled true"
            f" --tesseraPassword {chart.text('tessera.tessera.password', 'password')}",
            f"safeWriteSecret {name} $FOLDER_PATH/member0",
            f'NEEDLE=""{tessera_url(chart)}""',
        ]
    else:
        container = f"{name}-cleanup"
        script = [f'jq --arg NEEDLE "{chart.release}"']
        if chart.on("tessera.tessera.removeKeysOnDelete", True):
            script.append(f"deleteSecret {name}-keys")
    install = phase == "pre-install"
    return manifest_builders.job(
        f"{name}-{phase}-hook",
        chart.namespace,
        manifest_builders.pod(
            {"app.kubernetes.io/name": f"{phase}-hook", "app.kubernetes.io/instance": chart.release},
            chart.account,
            [
                manifest_builders.container(
                    container,
                    HOOKS_IMAGE,
                    script=script,
                    env=manifest_builders.env(chart.vault_env) if install and chart.hashicorp else (),
                    mounts={"scripts-volume": "/scripts"} if install and chart.hashicorp else None,
                )
            ],
            volumes=[shared_charts.scripts_volume()] if install else (),
        ),
        backoff=3,
    )


def _tessera_routes(chart: Chart, name: str, port: int) -> list[MutableObject]:
    if chart.proxy != "ambassador":
        return []
    release, namespace = chart.release, chart.namespace
    host = f"{release}.{chart.suffix}"
    return [
        manifest_builders.ambassador(
            "Host",
            f"{release}-host",
            namespace,
            {
                "hostname": host,
                "acmeProvider": {"authority": "none"},
                "requestPolicy": {"insecure": {"action": "Reject"}},
                "tlsSecret": {"name": "tls-tls-certs", "namespace": namespace},
            },
        ),
        mapping(
            chart,
            f"{release}-mapping",
            {"host": host, "prefix": "/", "service": f"{name}.{namespace}:{port}", "tls": f"{release}-tlscontext"},
        ),
        manifest_builders.ambassador(
            "TLSContext",
            f"{release}-tlscontext",
            namespace,
            {
                "hosts": [host],
                "secret": f"tls-tls-certs.{namespace}",
                "secret_namespacing": True,
                "min_tls_version": "v1.2",
            },
        ),
    ]


# ---------------------------------------------------------------- (besu|quorum)-tlscert-gen, alias tls


def _member_names(chart: Chart) -> Iterator[str]:
    """The lines that patch `certificate_names` adds."""
    prefix = chart.release.rstrip("0123456789")
    for number in MEMBER_NUMBERS:
        yield f"DNS.{4 + 2 * number} = {prefix}{number}.{chart.suffix}"
        yield f"DNS.{5 + 2 * number} = tessera-{prefix}{number}.{chart.namespace}"


def tls(chart: Chart, variant: ChartVariant) -> list[MutableObject]:
    """The objects of the subchart for certificates. GoQuorum's charts use it only with Vault."""
    release, namespace = chart.release, chart.namespace
    name = chart.text("tls.nameOverride", variant.tls_name)
    ours = variant is BESU or TLS_HOST in chart.step.patches
    host = f"{release if ours else name}.{chart.suffix}"
    pod_labels = {"app": name, "app.kubernetes.io/name": name, "app.kubernetes.io/instance": release}
    mounts = {"certificates": "/certificates", "scripts-volume": "/scripts"}
    generate = manifest_builders.job(
        name,
        namespace,
        manifest_builders.pod(
            pod_labels,
            chart.account,
            [
                manifest_builders.container(
                    "generate-certs",
                    shared_charts.ALPINE,
                    script=[
                        "DNS.1 = ${EXTERNAL_URL}",
                        f"DNS.2 = {release if 'tls' in release else 'tls-' + release}.{namespace}",
                        f"DNS.3 = tessera-{release}.{namespace}",
                        *(_member_names(chart) if CERTIFICATE_NAMES in chart.step.patches else ()),
                        f"kubectl create secret tls --namespace {namespace} {name}-tls-certs",
                    ],
                    env=manifest_builders.env(
                        {
                            **chart.vault_env,
                            "TM_TLS_ENABLED": chart.text("tls.settings.tmTls", "true"),
                            "CERT_SUBJECT": chart.text(
                                "tls.settings.certSubject", "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB"
                            ),
                            "EXTERNAL_URL": host,
                            "COMPONENT_NS": namespace,
                        }
                    ),
                    mounts=mounts,
                )
            ],
            init=[
                manifest_builders.container(
                    "init-check-certificates",
                    shared_charts.ALPINE,
                    script=["# is there a certificate in Vault already?"],
                    env=manifest_builders.env(chart.vault_env),
                    mounts=mounts,
                )
            ],
            volumes=[manifest_builders.empty("certificates"), shared_charts.scripts_volume()],
            pull_secret=chart.value("tls.image.pullSecret"),
        ),
        backoff=6,
    )
    cleanup = manifest_builders.job(
        f"{name}-cleanup",
        namespace,
        manifest_builders.pod(
            {
                "app.kubernetes.io/name": f"{variant.name}-tlscert-gen-job-cleanup",
                "app.kubernetes.io/namespace": namespace,
            },
            chart.account,
            [
                manifest_builders.container(
                    "delete-certs",
                    shared_charts.ALPINE,
                    script=[f"kubectl delete secret --namespace {namespace} {name}-tls-certs"],
                )
            ],
            restart="Never",
        ),
        backoff=3,
    )
    return [generate, manifest_builders.hook(cleanup, "pre-delete", delete="hook-succeeded")]
