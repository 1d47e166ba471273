"""Reduced manifests of the channel charts: creating channels, and joining orderers and peers."""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.fabric.chart_facts import (
    CRYPTO,
    FabricChart,
    asking_peer,
    build_block_volume,
    orderer_ca_map,
)
from bevel_tui.platforms.fabric.patch_names import EVERY_ORDERER, ONE_JOIN_JOB
from bevel_tui.platforms.fabric.patched_scripts import EVERY_ORDERER_LINE
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.pod_behaviour import ChartFile

ORDERER_TLS_FOLDER = "/opt/gopath/src/github.com/hyperledger/fabric/orderer/tls"
JOIN = ("peer channel fetch 0", "peer channel join")
ARTIFACTS = "/opt/gopath/src/github.com/hyperledger/fabric/peer/channel-artifacts"
_GET_ADMIN = "getAdminMspSecret admin-msp"


def osnadmin(chart: FabricChart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    orderers = chart.value("orderers", ())
    script = ["cat ./genesis/genesis.block.base64 | base64 -d > orderer.genesis.block"]
    for orderer in orderers:
        script += [f"ORDERER_NAME={orderer['name']}", f'ORDERER_URL="{orderer["adminAddress"]}"']
        script.append('osnadmin channel join --channelID "${CHANNEL_NAME}" -o "${ORDERER_URL}"')
    if EVERY_ORDERER in chart.patches:
        script.append(EVERY_ORDERER_LINE)
    init_script = ["getOrdererMspSecret users admin-msp"]
    for orderer in orderers:
        init_script += [
            f"ORDERER_NAME={orderer['name']}",
            "getOrdererMspSecret orderers ${ORDERER_NAME}-msp",
            "getOrdererTlsSecret ${ORDERER_NAME}-tls",
        ]
    folder = "/opt/gopath/src/github.com/hyperledger/fabric/orderer/genesis"
    creation = manifest_builders.container(
        "createchannel",
        chart.tools_image,
        script=script,
        env=manifest_builders.env({"ADD_ORDERER": chart.text("orderer.addOrderer", "false")}),
        env_from=f"{release}-osnadmin-config",
        mounts={"certificates": CRYPTO, "genesis": folder},
    )
    part_of = full_name("fabric-osnadmin-channel-create", release)
    labels = chart.build_labels(f"osn-createchannel-{release}", "fabric-osnadmin-channel-create-job", part_of)
    volumes = [build_block_volume("genesis", f"{release}-genesis"), *chart.list_certificate_volumes()]
    template = chart.build_pod(labels, creation, init=[chart.build_certificates_init(*init_script)], volumes=volumes)
    settings = {"CHANNEL_NAME": release, "ADMIN_TLS_CERTS": CRYPTO, "GENESIS_FILE": folder}
    return [
        manifest_builders.config_map(f"{release}-osnadmin-config", namespace, settings),
        manifest_builders.job(f"channel-create-{release}", namespace, template, backoff=6),
    ]


def join(chart: FabricChart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    channel = chart.text("peer.channelName", "AllChannel").lower()
    grows = chart.on("peer.addPeerValue") or chart.on("peer.addnewOrgValue")
    scripts = {"joinchannel": asking_peer(chart, JOIN)}
    if chart.text("peer.type", "anchor") == "anchor" and not grows:
        scripts["anchorpeer"] = ["peer channel fetch config", "peer channel update"]
    if ONE_JOIN_JOB in chart.patches:
        jobs = [_join_job(chart, scripts)]
    else:
        jobs = [_join_job(chart, {name: script}) for name, script in scripts.items()]
    objects = [_build_client_settings(chart, channel, "supplychainMSP"), *jobs]
    if chart.has_system_channel:
        anchor = ChartFile("files/anchortx.json") if "files/anchortx.json" in chart.step.files else ""
        objects.append(
            manifest_builders.config_map(f"{release}-anchor-artifacts", namespace, {"anchors.tx.json": anchor})
        )
    return objects


def _join_job(chart: FabricChart, scripts: dict[str, list[str]]) -> MutableObject:
    """A hook with a container for each script. It has the name of the first one."""
    release, first_name = chart.release, next(iter(scripts))
    mounts = {"certificates": CRYPTO, "orderer-tls-cacert": ORDERER_TLS_FOLDER}
    volumes = _client_volumes(chart)
    if first_name == "joinchannel":
        backoff, weight = 6, 0
        part_of = full_name("fabric-channel-join", release)
        labels = chart.build_labels(f"channel-join-{release}", "fabric-channel-join-job", part_of)
    else:
        backoff, weight = 3, 1
        labels = chart.build_labels(f"anchorpeer-{release}", "fabric-anchorpeer-job", f"anchorpeer-{release}")
        if chart.has_system_channel:
            volumes.append(manifest_builders.from_config_map("anchorpeer-artifacts", f"{release}-anchor-artifacts"))
            mounts["anchorpeer-artifacts"] = ARTIFACTS
    containers = [
        manifest_builders.container(name, chart.tools_image, script=script, env_from=f"{release}-config", mounts=mounts)
        for name, script in scripts.items()
    ]
    template = chart.build_pod(labels, *containers, init=[chart.build_certificates_init(_GET_ADMIN)], volumes=volumes)
    job = manifest_builders.job(f"{first_name}-{release}", chart.namespace, template, backoff=backoff)
    return manifest_builders.hook(job, "post-install", weight=weight)


def _build_client_settings(chart: FabricChart, channel: str, default_msp: str) -> MutableObject:
    """The ConfigMap with the environment of a Job that connects to peers and orderers."""
    settings = {
        "CHANNEL_NAME": channel,
        "CORE_PEER_ID": f"{chart.text('peer.name', 'peer0')}.{chart.namespace}",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", default_msp),
        "CORE_PEER_TLS_ENABLED": chart.text("peer.tlsStatus", "true"),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "NETWORK_VERSION": chart.version,
    }
    return manifest_builders.config_map(f"{chart.release}-config", chart.namespace, settings)


def _client_volumes(chart: FabricChart) -> list[MutableObject]:
    ca_map = orderer_ca_map(chart, chart.text("peer.name", "peer0"), chart.text("peer.ordererAddress"))
    orderer_ca = manifest_builders.from_config_map("orderer-tls-cacert", ca_map, "cacert")
    return [*chart.list_certificate_volumes(), orderer_ca]


def create(chart: FabricChart) -> list[MutableObject]:
    """fabric-channel-create (2.2): a peer's administrator sends the transaction that creates a channel."""
    release, namespace = chart.release, chart.namespace
    artifacts = f"{release}-channel-artifacts"
    transaction = ChartFile("files/channeltx.json") if "files/channeltx.json" in chart.step.files else ""
    creation = manifest_builders.container(
        "createchannel",
        chart.tools_image,
        script=["peer channel fetch 0", "peer channel create"],
        env_from=f"{release}-config",
        mounts={"certificates": CRYPTO, artifacts: ARTIFACTS, "orderer-tls-cacert": ORDERER_TLS_FOLDER},
    )
    part_of = full_name("fabric-channel-create", release)
    labels = chart.build_labels(f"createchannel-{release}", "fabric-channel-create-job", part_of)
    volumes = [manifest_builders.from_config_map(artifacts, artifacts), *_client_volumes(chart)]
    template = chart.build_pod(labels, creation, init=[chart.build_certificates_init(_GET_ADMIN)], volumes=volumes)
    return [
        _build_client_settings(chart, release, "carrierMSP"),
        manifest_builders.config_map(artifacts, namespace, {"channeltx_base64": transaction}),
        manifest_builders.job(f"createchannel-{release}", namespace, template, backoff=6),
    ]
