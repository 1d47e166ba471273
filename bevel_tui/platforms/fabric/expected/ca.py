"""Reduced manifests of fabric-ca-server, and of fabric-catools (alias certs), the enrolment Job of an orderer or
peer."""

from __future__ import annotations

import base64
import json
import re

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.fabric.chart_facts import (
    CA_CERTS,
    CA_IMAGE,
    ORDERER_TLS,
    ca_host,
    fullname,
    ingress_class,
    operations_ingress,
)
from bevel_tui.platforms.fabric.exposure import password_names
from bevel_tui.platforms.fabric.patch_names import CA_PASSWORDS, ENROLMENT_PASSWORDS
from bevel_tui.records.objects import MutableObject


def ca(chart: Chart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    name = fullname("fabric-ca-server", release)
    host = ca_host(chart)
    remove = [f"deleteSecret {CA_CERTS}"] if chart.on("server.removeCertsOnDelete", True) else ["true"]
    cleanup = manifest_builders.job(
        "fabric-ca-server-cleanup",
        namespace,
        manifest_builders.pod(
            {"app.kubernetes.io/name": "fabric-ca-server-job-cleanup", "app.kubernetes.io/namespace": namespace},
            chart.account,
            [manifest_builders.container("delete-secrets", shared_charts.ALPINE, script=remove)],
            restart="Never",
        ),
        backoff=3,
    )
    login = f"{chart.text('server.adminUsername', 'admin')}:{chart.text('server.adminPassword', 'adminpw')}"
    is_closed = CA_PASSWORDS in chart.step.patches
    closed_start = f'FABRIC_CA_SERVER_BOOT="{login}" fabric-ca-server init; fabric-ca-server start'
    server = manifest_builders.container(
        "ca",
        CA_IMAGE,
        script=[closed_start if is_closed else f"fabric-ca-server start -b {login} -d"],
        env=manifest_builders.env(
            {
                "FABRIC_CA_SERVER_CA_NAME": f"{release}.{namespace}",
                "FABRIC_CA_SERVER_TLS_ENABLED": chart.text("server.tlsStatus", "true"),
                "FABRIC_CA_SERVER_OPERATIONS_LISTENADDRESS": "0.0.0.0:9443",
            }
        ),
        mounts={
            "certificates": "/etc/hyperledger/fabric-ca-server-config",
            **({"ca-scripts": password_names.CA_SCRIPTS_PATH} if is_closed else {}),
            "ca-server-db-pvc": "/var/hyperledger/fabric-ca-server/db/",
        },
        ports={"tcp": 7054, "operations": 9443},
    )
    subject = re.sub(r'\\(["\\])', r"\1", chart.text("server.subject", "/C=GB/ST=London/L=London/O=Orderer"))  # YAML
    init = manifest_builders.container(
        "ca-certs-init",
        shared_charts.ALPINE,
        script=[f"safeWriteSecret /secret {CA_CERTS}"],
        env=manifest_builders.env(
            {
                "CA_URL": host,
                "CA_SUBJECT": f"{subject}/CN={host}",
                "COMPONENT_NAME": namespace,
                **(chart.vault_env if chart.hashicorp else {}),
            }
        ),
        mounts={
            "certificates": "/secret",
            "package-manager": "/scripts",
            "openssl-config": "/openssl",
            **({"scripts-volume": "/scripts/vault"} if chart.hashicorp else {}),
        },
    )
    pod_labels = manifest_builders.labels(
        release, namespace, name=release, component="fabric-ca-statefulset", part_of=name, app=release
    )
    objects = [
        *shared_charts.first_of_namespace(chart),
        shared_charts.storage_class(chart),
        manifest_builders.hook(cleanup, "pre-delete", delete="hook-succeeded"),
        manifest_builders.config_map("openssl-config-file", namespace, {"openssl.conf": "[req]\n"}),
        manifest_builders.service(
            "ca",
            namespace,
            selector={
                "app.kubernetes.io/part-of": name,
                "app.kubernetes.io/namespace": namespace,
                "app.kubernetes.io/release": release,
            },
            ports=[("tcp", 7054), ("operations", 9443)],
        ),
        manifest_builders.stateful_set(
            name,
            namespace,
            manifest_builders.pod(
                pod_labels,
                chart.account,
                [server],
                init=[init, _set_passwords(chart)] if is_closed else [init],
                volumes=[
                    *(_password_volumes() if is_closed else ()),
                    manifest_builders.empty("certificates"),
                    *shared_charts.vault_ca(chart, "ca-crt.pem"),
                    *([shared_charts.scripts_volume()] if chart.hashicorp else []),
                    shared_charts.packages_volume(),
                    manifest_builders.from_config_map("openssl-config", "openssl-config-file", "openssl.conf"),
                ],
                pull_secret=chart.pull_secret,
            ),
            service=release,
            claims=[
                manifest_builders.claim(
                    "ca-server-db-pvc", storage_class=f"storage-{release}", size=chart.text("storage.size", "512Mi")
                )
            ],
        ),
    ]
    if is_closed:
        scripts = {"revoke.sh": "", "set_passwords.sh": ""}
        objects.append(manifest_builders.config_map(password_names.CA_SCRIPTS, namespace, scripts))
    if chart.proxy == "haproxy":
        objects += [
            manifest_builders.ingress(
                release, namespace, [(host, "ca", 7054)], passthrough=True, ingress_class=ingress_class(chart)
            ),
            operations_ingress(chart, "ca"),
        ]
    return objects


def _set_passwords(chart: Chart) -> MutableObject:
    return manifest_builders.container(
        password_names.SETTING_CONTAINER,
        CA_IMAGE,
        script=[f"sh {password_names.CA_SCRIPTS_PATH}/set_passwords.sh"],
        env=manifest_builders.env({"CA_ADMIN": chart.text("server.adminUsername", "admin")}),
        mounts={
            "ca-server-db-pvc": "/database",
            "certificates": "/keys",
            "passwords": password_names.MOUNT_PATH,
            "ca-scripts": password_names.CA_SCRIPTS_PATH,
        },
    )


def _password_volumes() -> list[MutableObject]:
    return [
        manifest_builders.from_secret("passwords", password_names.GENERATED),
        manifest_builders.from_config_map("ca-scripts", password_names.CA_SCRIPTS),
    ]


def certs(chart: Chart) -> list[MutableObject]:
    """The enrolment Job, its clean-up, and the scripts of all such Jobs, which the first release of a namespace
    creates."""
    release, namespace = chart.release, chart.namespace
    kind = chart.text("certs.orgData.type", "orderer")
    pod_labels = manifest_builders.labels(
        release,
        namespace,
        name="certs",
        component="ca-tools",
        part_of=release if "certs" in release else f"certs-{release}",
    )
    users = chart.value("certs.users.usersList", ())
    script = [
        "# enrols the organization's administrator and the node at the CA, stores what it gets as Secrets",
        f"./{'orderer-script.sh' if kind == 'orderer' else 'generate-crypto-peer.sh'} {release}",
        *(f"checkSecrets users {user['identity']}-msp" for user in users),
        f"./store-vault-{kind}.sh {release}",
    ]
    volumes = {
        "generate-crypto": ("crypto-scripts-cm", "generate-crypto-orderer.sh"),
        "generate-orderer-crypto": ("crypto-scripts-cm", "orderer-script.sh"),
        "generate-crypto-peer": ("crypto-scripts-cm", "generate-crypto-peer.sh"),
        "generate-crypto-add-peer": ("crypto-scripts-cm", "generate-crypto-add-peer.sh"),
        "generate-user-crypto": ("crypto-scripts-cm", "generate-user-crypto.sh"),
        "store-vault-orderer": ("orderer-script-store-vault", "store-vault-orderer.sh"),
        "store-vault-peer": ("peer-script-store-vault", "store-vault-peer.sh"),
        "store-vault-users": ("users-script-store-vault", "store-vault-users.sh"),
    }
    generate = manifest_builders.job(
        f"{release}-certs-job",
        namespace,
        manifest_builders.pod(
            pod_labels,
            chart.account,
            [
                manifest_builders.container(
                    "generate-certs",
                    CA_IMAGE,
                    script=script,
                    env=manifest_builders.env(
                        {
                            "COMPONENT_TYPE": kind,
                            "COMPONENT_NAME": namespace,
                            "ADD_PEER": chart.text("certs.settings.addPeerValue", "false"),
                            "REFRESH_CERT_VALUE": chart.text("certs.settings.refreshCertValue", "false"),
                            "USERS": base64.b64encode(json.dumps(users).encode()).decode(),
                            **(chart.vault_env if chart.hashicorp else {}),
                        }
                    ),
                    mounts={"certificates": "/crypto-config", **{volume: f"/mnt/{volume}" for volume in volumes}},
                )
            ],
            volumes=[
                manifest_builders.empty("certificates"),
                *(manifest_builders.from_config_map(volume, *source) for volume, source in volumes.items()),
                shared_charts.scripts_volume(),
                shared_charts.packages_volume(),
                *shared_charts.own_vault_ca(chart),
            ],
            pull_secret=chart.value("certs.image.pullSecret"),
        ),
        backoff=6,
    )
    remove = ["true"]
    if chart.on("certs.settings.removeCertsOnDelete"):
        names = ["admin-tls", "admin-msp", f"{release}-msp", f"{release}-tls"]
        names += [f"{user['identity']}-{part}" for user in users for part in ("msp", "tls")]
        remove += [f"deleteSecret {name}" for name in names]
    if chart.on("certs.settings.removeOrdererTlsOnDelete"):
        remove.append(f"kubectl delete configmap --namespace {namespace} {ORDERER_TLS}")
    cleanup = manifest_builders.job(
        f"{release}-certs-cleanup",
        namespace,
        manifest_builders.pod(
            dict(pod_labels),
            chart.account,
            [manifest_builders.container("delete-secrets", shared_charts.ALPINE, script=remove)],
            restart="Never",
        ),
        backoff=3,
    )
    objects = _crypto_scripts(chart) if chart.on("certs.settings.createConfigMaps", kind == "orderer") else []
    return [*objects, generate, manifest_builders.hook(cleanup, "pre-delete", delete="hook-succeeded")]


def _crypto_scripts(chart: Chart) -> list[MutableObject]:
    data = "certs.orgData"
    names = [
        f"{chart.namespace}.svc.cluster.local",
        f"{chart.text(f'{data}.orgName')}.net",
        f"{chart.namespace}.{chart.suffix}",
    ]
    alternatives = " ".join(f'"{name}"' for name in names)
    lines = [
        "#!/bin/bash",
        f'FULLY_QUALIFIED_ORG_NAME="{chart.namespace}"',
        f"ALTERNATIVE_ORG_NAMES=({alternatives})",
        f'EXTERNAL_URL_SUFFIX="{chart.suffix}"',
        f'SUBJECT="{chart.text(f"{data}.componentSubject")}"',
        f'AFFILIATION="{chart.text(f"{data}.orgName")}"',
        f'CA="{chart.text(f"{data}.caAddress")}"',
        f'CA_ADMIN_USER="{chart.text(f"{data}.caAdminUser")}"',
        f'CA_ADMIN_PASS="{chart.text(f"{data}.caAdminPassword")}"',
    ]
    if ENROLMENT_PASSWORDS in chart.step.patches:
        lines.append(f'ORG_ADMIN_PASS="${{{password_names.ADMIN_VARIABLE}}}"')
    inputs = "\n".join(lines) + "\n"
    keys = ("generate-crypto-orderer", "orderer-script", "generate-crypto-peer", "generate-crypto-add-peer")
    return [
        manifest_builders.config_map(
            "crypto-scripts-cm", chart.namespace, {f"{key}.sh": inputs for key in (*keys, "generate-user-crypto")}
        ),
        *(
            manifest_builders.config_map(
                f"{kind}-script-store-vault", chart.namespace, {f"store-vault-{kind}.sh": "#!/bin/bash\n"}
            )
            for kind in ("orderer", "peer", "users")
        ),
    ]
