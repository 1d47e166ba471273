"""Reduced manifests of the channel charts: creating channels, and joining orderers and peers."""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.fabric.chart_facts import (
    CRYPTO,
    TOOLS_IMAGE,
    asking_peer,
    channel_participation,
    orderer_ca_map,
)
from bevel_tui.platforms.fabric.patch_names import EVERY_ORDERER, ONE_JOIN_JOB
from bevel_tui.platforms.fabric.patched_scripts import EVERY_ORDERER_LINE
from bevel_tui.records.objects import MutableObject
from bevel_tui.records.pod_behaviour import ChartFile

ORDERER_TLS_FOLDER = "/opt/gopath/src/github.com/hyperledger/fabric/orderer/tls"
JOIN = ("peer channel fetch 0", "peer channel join")
ARTIFACTS = "/opt/gopath/src/github.com/hyperledger/fabric/peer/channel-artifacts"


def osnadmin(chart: Chart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    orderers = chart.value("orderers", ())
    script = ["cat ./genesis/genesis.block.base64 | base64 -d > orderer.genesis.block"]
    for orderer in orderers:
        script += [f"ORDERER_NAME={orderer['name']}", f'ORDERER_URL="{orderer["adminAddress"]}"']
        script.append('osnadmin channel join --channelID "${CHANNEL_NAME}" -o "${ORDERER_URL}"')
    if EVERY_ORDERER in chart.step.patches:
        script.append(EVERY_ORDERER_LINE)
    init_script = ["getOrdererMspSecret users admin-msp"]
    for orderer in orderers:
        init_script += [
            f"ORDERER_NAME={orderer['name']}",
            "getOrdererMspSecret orderers ${ORDERER_NAME}-msp",
            "getOrdererTlsSecret ${ORDERER_NAME}-tls",
        ]
    block = {
        "name": "genesis",
        "configMap": {
            "name": f"{release}-genesis",
            "items": [{"key": f"{release}-genesis_base64", "path": "genesis.block.base64"}],
        },
    }
    folder = "/opt/gopath/src/github.com/hyperledger/fabric/orderer/genesis"
    template = manifest_builders.pod(
        manifest_builders.labels(
            release,
            namespace,
            name=f"osn-createchannel-{release}",
            component="fabric-osnadmin-channel-create-job",
            part_of=full_name("fabric-osnadmin-channel-create", release),
            app=release,
        ),
        chart.account,
        [
            manifest_builders.container(
                "createchannel",
                f"{TOOLS_IMAGE}:{chart.text('global.version', '2.5.4')}",
                script=script,
                env=manifest_builders.env({"ADD_ORDERER": chart.text("orderer.addOrderer", "false")}),
                env_from=f"{release}-osnadmin-config",
                mounts={"certificates": CRYPTO, "genesis": folder},
            )
        ],
        init=[
            manifest_builders.container(
                "certificates-init",
                shared_charts.ALPINE,
                script=init_script,
                env=manifest_builders.env({**chart.vault_env, "MOUNT_PATH": "/secret"}),
                mounts={"certificates": "/secret", "scripts-volume": "/scripts"},
            )
        ],
        volumes=[
            block,
            manifest_builders.empty("certificates"),
            *shared_charts.vault_ca(chart),
            shared_charts.scripts_volume(),
        ],
        pull_secret=chart.pull_secret,
    )
    return [
        manifest_builders.config_map(
            f"{release}-osnadmin-config",
            namespace,
            {"CHANNEL_NAME": release, "ADMIN_TLS_CERTS": CRYPTO, "GENESIS_FILE": folder},
        ),
        manifest_builders.job(f"channel-create-{release}", namespace, template, backoff=6),
    ]


def join(chart: Chart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
    peer = chart.text("peer.name", "peer0")
    settings = {
        "CHANNEL_NAME": chart.text("peer.channelName", "AllChannel").lower(),
        "CORE_PEER_ID": f"{peer}.{namespace}",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", "supplychainMSP"),
        "CORE_PEER_TLS_ENABLED": chart.text("peer.tlsStatus", "true"),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "NETWORK_VERSION": chart.text("global.version", "2.5.4"),
    }
    modern = channel_participation(settings["NETWORK_VERSION"])
    grows = chart.on("peer.addPeerValue") or chart.on("peer.addnewOrgValue")
    scripts = {"joinchannel": asking_peer(chart, JOIN)}
    if chart.text("peer.type", "anchor") == "anchor" and not grows:
        scripts["anchorpeer"] = ["peer channel fetch config", "peer channel update"]
    if ONE_JOIN_JOB in chart.step.patches:
        jobs = [_join_job(chart, peer, scripts)]
    else:
        jobs = [_join_job(chart, peer, {name: script}) for name, script in scripts.items()]
    objects = [manifest_builders.config_map(f"{release}-config", namespace, settings), *jobs]
    if not modern:
        anchor = ChartFile("files/anchortx.json") if "files/anchortx.json" in chart.step.files else ""
        objects.append(
            manifest_builders.config_map(f"{release}-anchor-artifacts", namespace, {"anchors.tx.json": anchor})
        )
    return objects


def _join_job(chart: Chart, peer: str, scripts: dict[str, list[str]]) -> MutableObject:
    """A hook with a container for each script. It has the name of the first one."""
    release, namespace, what = chart.release, chart.namespace, next(iter(scripts))
    backoff, weight = (6, 0) if what == "joinchannel" else (3, 1)
    mounts = {"certificates": CRYPTO, "orderer-tls-cacert": ORDERER_TLS_FOLDER}
    artifacts = []
    if what == "anchorpeer" and not channel_participation(chart.text("global.version", "2.5.4")):
        artifacts.append(manifest_builders.from_config_map("anchorpeer-artifacts", f"{release}-anchor-artifacts"))
        mounts["anchorpeer-artifacts"] = ARTIFACTS
    template = manifest_builders.pod(
        manifest_builders.labels(
            release,
            namespace,
            name=f"{'channel-join' if what == 'joinchannel' else what}-{release}",
            component=f"fabric-{'channel-join' if what == 'joinchannel' else what}-job",
            part_of=full_name("fabric-channel-join", release) if what == "joinchannel" else f"{what}-{release}",
            app=release,
        ),
        chart.account,
        [
            manifest_builders.container(
                name,
                f"{TOOLS_IMAGE}:{chart.text('global.version', '2.5.4')}",
                script=script,
                env_from=f"{release}-config",
                mounts=mounts,
            )
            for name, script in scripts.items()
        ],
        init=[_admin_certificates(chart)],
        volumes=[*_client_volumes(chart, peer), *artifacts],
        pull_secret=chart.pull_secret,
    )
    return manifest_builders.hook(
        manifest_builders.job(f"{what}-{release}", namespace, template, backoff=backoff), "post-install", weight=weight
    )


def _admin_certificates(chart: Chart) -> MutableObject:
    """The init container that fetches the administrator's MSP."""
    return manifest_builders.container(
        "certificates-init",
        shared_charts.ALPINE,
        script=["getAdminMspSecret admin-msp"],
        env=manifest_builders.env({**chart.vault_env, "MOUNT_PATH": "/secret"}),
        mounts={"certificates": "/secret", "scripts-volume": "/scripts"},
    )


def _client_volumes(chart: Chart, peer: str) -> list[MutableObject]:
    """The volumes of a Job that connects to peers and orderers."""
    return [
        manifest_builders.empty("certificates"),
        *shared_charts.vault_ca(chart),
        shared_charts.scripts_volume(),
        manifest_builders.from_config_map(
            "orderer-tls-cacert", orderer_ca_map(chart, peer, chart.text("peer.ordererAddress")), "cacert"
        ),
    ]


def create(chart: Chart) -> list[MutableObject]:
    """fabric-channel-create (2.2): a peer's administrator sends the transaction that creates a channel."""
    release, namespace = chart.release, chart.namespace
    peer, version = chart.text("peer.name", "peer0"), chart.text("global.version", "2.2.2")
    transaction = ChartFile("files/channeltx.json") if "files/channeltx.json" in chart.step.files else ""
    template = manifest_builders.pod(
        manifest_builders.labels(
            release,
            namespace,
            name=f"createchannel-{release}",
            component="fabric-channel-create-job",
            part_of=full_name("fabric-channel-create", release),
            app=release,
        ),
        chart.account,
        [
            manifest_builders.container(
                "createchannel",
                f"{TOOLS_IMAGE}:{version}",
                script=["peer channel fetch 0", "peer channel create"],
                env_from=f"{release}-config",
                mounts={
                    "certificates": CRYPTO,
                    f"{release}-channel-artifacts": ARTIFACTS,
                    "orderer-tls-cacert": ORDERER_TLS_FOLDER,
                },
            )
        ],
        init=[_admin_certificates(chart)],
        volumes=[
            manifest_builders.from_config_map(f"{release}-channel-artifacts", f"{release}-channel-artifacts"),
            *_client_volumes(chart, peer),
        ],
        pull_secret=chart.pull_secret,
    )
    settings = {
        "CHANNEL_NAME": release,
        "CORE_PEER_ID": f"{peer}.{namespace}",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", "carrierMSP"),
        "CORE_PEER_TLS_ENABLED": chart.text("peer.tlsStatus", "true"),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "NETWORK_VERSION": version,
    }
    return [
        manifest_builders.config_map(f"{release}-config", namespace, settings),
        manifest_builders.config_map(f"{release}-channel-artifacts", namespace, {"channeltx_base64": transaction}),
        manifest_builders.job(f"createchannel-{release}", namespace, template, backoff=6),
    ]
