"""Reduced manifests of the node charts: orderers and peers with their enrolment, and the CLI."""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.fabric.chart_facts import (
    CRYPTO,
    ORDERER_TLS,
    TOOLS_IMAGE,
    channel_participation,
    fullname,
    ingresses,
    orderer_ca_map,
)
from bevel_tui.platforms.fabric.expected.ca import certs
from bevel_tui.platforms.fabric.patch_names import (
    CCAAS_BUILDER,
    CLI_REPLACEMENT,
    METRICS,
    NO_DOCKER,
    NO_GRPC_WEB,
    PEER_PORTS,
)
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.pod_behaviour import ChartFile


def _waits_for_certificates(chart: Chart, name: str) -> MutableObject:
    return manifest_builders.container(
        "certificates-init",
        shared_charts.ALPINE,
        script=["# waits for the Secrets that the certificate Job writes"],
        env=manifest_builders.env({**chart.vault_env, "MOUNT_PATH": "/secret", name: chart.release}),
        mounts={"certificates": "/secret", "scripts-volume": "/scripts"},
    )


def _list_grpc_web_ports(chart: Chart) -> list[tuple[str, int]]:
    return [] if NO_GRPC_WEB in chart.step.patches else [("grpc-web", 7443)]


def _grpc_web(chart: Chart, grpc: int) -> MutableObject:
    return manifest_builders.container(
        "grpc-web",
        "ghcr.io/hyperledger-labs/grpc-web:latest",
        env=manifest_builders.env(
            {
                "BACKEND_ADDRESS": f"{chart.release}.{chart.namespace}:{grpc}",
                "SERVER_TLS_CERT_FILE": "/certs/tls/server.crt",
                "SERVER_TLS_KEY_FILE": "/certs/tls/server.key",
                "SERVER_HTTP_TLS_PORT": "7443",
            }
        ),
        mounts={"certificates": "/certs"},
        ports={"grpc-web": 7443},
    )


# ---------------------------------------------------------------- fabric-orderernode


def orderer(chart: Chart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    name = fullname("fabric-orderernode", release)
    version = chart.text("global.version", "2.5.4")
    modern = channel_participation(version)
    mounts = {"datadir": "/var/hyperledger/production/orderer", "certificates": "/var/hyperledger/orderer/crypto"}
    volumes = [manifest_builders.empty("certificates"), *shared_charts.vault_ca(chart), shared_charts.scripts_volume()]
    bootstrap = {"ORDERER_GENERAL_BOOTSTRAPMETHOD": "none", "ORDERER_ADMIN_LISTENADDRESS": "0.0.0.0:7055"}
    if not modern:
        volumes.append(
            {
                "name": f"{release}-genesis-volume",
                "configMap": {
                    "name": "syschannel-genesis",
                    "items": [{"key": "syschannel-genesis_base64", "path": "genesis.block.base64"}],
                },
            }
        )
        mounts[f"{release}-genesis-volume"] = "/var/hyperledger/orderer/genesis"
        bootstrap = {
            "ORDERER_GENERAL_GENESISMETHOD": "file",
            "ORDERER_GENERAL_GENESISFILE": "/var/hyperledger/orderer/orderer.genesis.block",
        }
    server = manifest_builders.container(
        "fabric-orderer",
        f"ghcr.io/hyperledger/bevel-fabric-orderer:{version}",
        script=["orderer"],
        env_from=f"{release}-config",
        mounts=mounts,
        ports={"grpc": 7050, "operations": 9443, "onsadmin": 7055},
    )
    return [
        *certs(chart),
        shared_charts.storage_class(chart),
        manifest_builders.config_map(
            f"{release}-config",
            namespace,
            {
                **bootstrap,
                "ORDERER_GENERAL_LOCALMSPID": chart.text("orderer.localMspId", "supplychainMSP"),
                "ORDERER_GENERAL_TLS_ENABLED": chart.text("orderer.tlsStatus", "true"),
                "ORDERER_CHANNELPARTICIPATION_ENABLED": "true",
                "ORDERER_OPERATIONS_LISTENADDRESS": "0.0.0.0:9443",
                **({"ORDERER_METRICS_PROVIDER": "prometheus"} if METRICS in chart.step.patches else {}),
            },
        ),
        manifest_builders.service(
            release,
            namespace,
            selector={"app": release},
            ports=[
                ("grpc", 7050),
                *_list_grpc_web_ports(chart),
                ("operations", 9443),
                *([("onsadmin", 7055)] if modern else []),
            ],
            headless=True,
        ),
        manifest_builders.stateful_set(
            name,
            namespace,
            manifest_builders.pod(
                manifest_builders.labels(
                    release, namespace, name=release, component="fabric", part_of=name, app=release
                ),
                chart.account,
                [server, _grpc_web(chart, 7050)],
                init=[
                    manifest_builders.container("kafka-healthcheck", "busybox", script=["true"]),
                    _waits_for_certificates(chart, "ORDERER_NAME"),
                ],
                volumes=volumes,
                pull_secret=chart.pull_secret,
            ),
            service=release,
            claims=[
                manifest_builders.claim(
                    "datadir", storage_class=f"storage-{release}", size=chart.text("storage.size", "512Mi")
                )
            ],
        ),
        *ingresses(chart, 7050),
    ]


# ---------------------------------------------------------------- fabric-peernode


def _core_settings(chart: Chart) -> str:
    """The part of the peer's core.yaml that defines which chaincodes it can build."""
    builders = ["sampleBuilder", *(["ccaas_builder"] if CCAAS_BUILDER in chart.step.patches else [])]
    return "chaincode:\n  externalBuilders:\n" + "".join(f"  - name: {name}\n" for name in builders)


def peer(chart: Chart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    name = fullname("fabric-peernode", release)
    version = chart.text("global.version", "2.5.4")
    external = f"{release}.{namespace}:7051"
    if chart.proxy != "none":
        external = f"{release}.{namespace}.{chart.suffix}:{chart.value('global.proxy.port', 443)}"
    is_closed, has_docker = PEER_PORTS in chart.step.patches, NO_DOCKER not in chart.step.patches
    server = manifest_builders.container(
        release,
        f"ghcr.io/hyperledger/bevel-fabric-peer:{version}",
        script=["peer node start"],
        env_from=f"{release}-config",
        mounts={
            "datadir": "/var/hyperledger/production",
            **({"dockersocket": "/host/var/run/docker.sock"} if has_docker else {}),
            "certificates": "/etc/hyperledger/fabric/crypto",
            f"{release}-msp-config-volume": "/etc/hyperledger/fabric/NodeOUconfig",
            "builders-config": "/builders/external",
        },
        ports={"grpc": 7051, "events": 7053, "operations": 9443},
    )
    couchdb = manifest_builders.container(
        "couchdb",
        f"ghcr.io/hyperledger/bevel-fabric-couchdb:{version}",
        mounts={"datadir-couchdb": "/opt/couchdb/data", "certificates": "/etc/hyperledger/fabric/crypto"},
        ports={"couchdb": 5984},
    )
    stateful_set = manifest_builders.stateful_set(
        name,
        namespace,
        manifest_builders.pod(
            manifest_builders.labels(release, namespace, name=release, component="fabric", part_of=name, app=release),
            chart.account,
            [couchdb, server, _grpc_web(chart, 7051)],
            init=[_waits_for_certificates(chart, "PEER_NAME")],
            volumes=[
                manifest_builders.from_config_map("builders-config", f"{release}-builders-config"),
                manifest_builders.empty("certificates"),
                *shared_charts.vault_ca(chart),
                *([{"name": "dockersocket", "hostPath": {"path": "/var/run/docker.sock"}}] if has_docker else []),
                manifest_builders.from_config_map(f"{release}-msp-config-volume", f"{release}-msp-config", "mspConfig"),
                shared_charts.scripts_volume(),
            ],
            pull_secret=chart.pull_secret,
        ),
        service=release,
        claims=[
            manifest_builders.claim(
                claim, storage_class=f"storage-{release}", size=chart.text(f"storage.{key}", "512Mi")
            )
            for claim, key in (("datadir", "peer"), ("datadir-couchdb", "couchdb"))
        ],
    )
    configs: list[tuple[str, dict[str, str | ChartFile]]] = [
        (
            f"{release}-config",
            {
                "CORE_PEER_ID": f"{release}.{namespace}",
                "CORE_PEER_ADDRESS": f"{release}.{namespace}:7051",
                "CORE_PEER_GOSSIP_BOOTSTRAP": chart.text("peer.gossipPeerAddress") or f"{release}.{namespace}:7051",
                "CORE_PEER_GOSSIP_EXTERNALENDPOINT": external,
                "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", "supplychainMSP"),
                "CORE_OPERATIONS_LISTENADDRESS": "0.0.0.0:9443",
                **({"CORE_METRICS_PROVIDER": "prometheus"} if METRICS in chart.step.patches else {}),
                # A placeholder chart's digest covers its objects, so an open peer stays as earlier versions installed it.
                **({"CORE_PEER_GOSSIP_ENDPOINT": f"{release}.{namespace}:7051"} if is_closed else {}),
            },
        ),
        (f"{release}-msp-config", {"mspConfig": "NodeOUs:\n  Enable: true\n"}),
        (f"{release}-builders-config", {"core.yaml": _core_settings(chart)}),
    ]
    if "files/orderer.crt" in chart.step.files:
        configs.append((f"{release}-{ORDERER_TLS}", {"cacert": ChartFile("files/orderer.crt")}))
    return [
        *certs(chart),
        *([shared_charts.storage_class(chart)] if chart.on("storage.enabled", True) else []),
        *(manifest_builders.config_map(config, namespace, data) for config, data in configs),
        manifest_builders.service(
            release,
            namespace,
            selector={"app": release},
            ports=[
                ("grpc", 7051),
                ("events", 7053),
                *([] if is_closed else [("couchdb", 5984)]),
                *_list_grpc_web_ports(chart),
                ("operations", 9443),
            ],
            headless=True,
        ),
        stateful_set,
        *ingresses(chart, 7051),
        *(_cli_objects(chart, version) if chart.on("peer.cliEnabled") else []),
    ]


def _cli_objects(chart: Chart, version: str) -> list[MutableObject]:
    """fabric-cli, alias peer. It is named after the peer if that name contains "peer"."""
    release, namespace = chart.release, chart.namespace
    name = f"{release}-cli" if "peer" in release else f"peer-{release}"
    address = chart.text("peer.ordererAddress")
    init = manifest_builders.container(
        "certificates-init",
        shared_charts.ALPINE,
        script=["# waits for admin-msp and admin-tls"],
        env=manifest_builders.env({**chart.vault_env, "MOUNT_PATH": "/secret"}),
        mounts={"certificates": "/secret", "scripts-volume": "/scripts"},
    )
    cli = manifest_builders.container(
        "cli",
        f"{TOOLS_IMAGE}:{version}",
        script=["/bin/bash"],
        env=manifest_builders.env(
            {
                "CORE_PEER_ADDRESS": f"{release}.{namespace}:7051",
                "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", "supplychainMSP"),
                "ORDERER_URL": address,
            }
        ),
        mounts={
            "certificates": CRYPTO,
            f"{release}-cli-pv": "/opt/gopath/src/github.com/chaincode",
            "orderer-tls-cacert": "/opt/gopath/src/github.com/hyperledger/fabric/orderer/tls",
        },
    )
    objects = [
        manifest_builders.deployment(
            name,
            namespace,
            manifest_builders.pod(
                {"app": "cli", "app.kubernetes.io/name": release, "app.kubernetes.io/component": "fabric"},
                chart.account,
                [cli],
                init=[init],
                volumes=[
                    {
                        "name": f"{release}-cli-pv",
                        "persistentVolumeClaim": {"claimName": f"{release}-cli-pvc"},
                    },
                    manifest_builders.empty("certificates"),
                    *shared_charts.vault_ca(chart),
                    shared_charts.scripts_volume(),
                    shared_charts.packages_volume(),
                    manifest_builders.from_config_map(
                        "orderer-tls-cacert", orderer_ca_map(chart, release, address), "cacert"
                    ),
                ],
                pull_secret=chart.value("peer.image.pullSecret"),
            ),
        ),
        manifest_builders.claim(
            f"{release}-cli-pvc",
            storage_class=chart.text("peer.storageClass") or f"storage-{release}",
            size="256Mi",
            namespace=namespace,
        ),
    ]
    if CLI_REPLACEMENT in chart.step.patches:
        objects[0]["spec"]["strategy"] = {
            "type": "RollingUpdate",
            "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1},
        }
    return objects
