"""Simplified manifests of the charts that generate genesis blocks, create channels, and join nodes to them."""

from __future__ import annotations

import json
from collections.abc import Iterator

from bevel_tui.charts.pod_behaviour import ChartFile
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.shared_names import full_name, untruncated_name
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.charts.chart_facts import (
    CRYPTO,
    PEER_WAIT_LINE,
    FabricChart,
    build_block_volume,
    orderer_ca_map,
    prepend_peer_wait,
)
from bevel_tui.platforms.fabric.charts.failover import ANCHOR_FROM_PEER_LINE, BLOCK_FROM_PEER_LINE
from bevel_tui.platforms.fabric.charts.orderer_roots import ALL_ROOTS, GENESIS_ROOTS, ROOTS, build_root_volume
from bevel_tui.platforms.fabric.charts.patch_names import (
    ANCHOR_FROM_PEER,
    BLOCK_FROM_PEER,
    EVERY_ORDERER,
    FOREIGN_ORDERERS,
    LATEST_JOIN_BLOCK,
    ONE_JOIN_JOB,
)
from bevel_tui.platforms.fabric.charts.patched_scripts import EVERY_ORDERER_LINE, read_join_script
from bevel_tui.platforms.fabric.names import find_msp_id
from bevel_tui.records.objects import JsonView, MutableObject

ORDERER_TLS_FOLDER = "/opt/gopath/src/github.com/hyperledger/fabric/orderer/tls"
JOIN = ("peer channel fetch 0", "peer channel join")
ARTIFACTS = "/opt/gopath/src/github.com/hyperledger/fabric/peer/channel-artifacts"
_GET_ADMIN = "getAdminMspSecret admin-msp"


def osnadmin(chart: FabricChart) -> list[MutableObject]:
    release = chart.release
    orderers = chart.value("orderers", ())
    roots = chart.value("addedRoots", ())
    variables = {"ADD_ORDERER": chart.text("orderer.addOrderer", "false")}
    if LATEST_JOIN_BLOCK in chart.patches:
        script = read_join_script().replace(GENESIS_ROOTS, ALL_ROOTS if roots else GENESIS_ROOTS).splitlines()
        variables["ORDERERS"] = "".join(f"{orderer['name']}={orderer['adminAddress']} " for orderer in orderers)
        variables["CONSENTERS"] = " ".join(chart.value("consenters", ()))
        variables["CORE_PEER_LOCALMSPID"] = chart.text("orderer.localMspId")
    else:
        script = _build_creation_script(chart)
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
        env=variables,
        env_from=f"{release}-osnadmin-config",
        mounts={"certificates": CRYPTO, "genesis": folder, **{f"root-{name}": f"{ROOTS}/{name}" for name in roots}},
    )
    part_of = full_name(chart_names.OSNADMIN, release)
    labels = chart.build_labels(f"osn-createchannel-{release}", "fabric-osnadmin-channel-create-job", part_of)
    volumes = [build_block_volume("genesis", f"{release}-genesis"), *chart.list_certificate_volumes()]
    volumes += map(build_root_volume, roots)
    template = chart.build_pod(labels, creation, init=[chart.build_certificates_init(*init_script)], volumes=volumes)
    settings = {"CHANNEL_NAME": release, "ADMIN_TLS_CERTS": CRYPTO, "GENESIS_FILE": folder}
    return [
        chart.build_config_map(f"{release}-osnadmin-config", settings),
        chart.build_job(f"channel-create-{release}", template),
    ]


def _build_creation_script(chart: FabricChart) -> list[str]:
    """Return Bevel's script, which joins every orderer from block 0."""
    script = ["cat ./genesis/genesis.block.base64 | base64 -d > orderer.genesis.block"]
    for orderer in chart.value("orderers", ()):
        script += [f"ORDERER_NAME={orderer['name']}", f'ORDERER_URL="{orderer["adminAddress"]}"']
        script.append('osnadmin channel join --channelID "${CHANNEL_NAME}" -o "${ORDERER_URL}"')
    if EVERY_ORDERER in chart.patches:
        script.append(EVERY_ORDERER_LINE)
    return script


def join(chart: FabricChart) -> list[MutableObject]:
    release = chart.release
    channel = chart.text("peer.channelName", "AllChannel").lower()
    grows = chart.on("peer.addPeerValue") or chart.on("peer.addnewOrgValue")
    scripts = {"joinchannel": prepend_peer_wait(chart, JOIN)}
    if BLOCK_FROM_PEER in chart.patches:
        scripts["joinchannel"].insert(-1, BLOCK_FROM_PEER_LINE)
    if chart.text("peer.type", "anchor") == "anchor" and not grows:
        scripts["anchorpeer"] = ["peer channel fetch config", "peer channel update"]
        if ANCHOR_FROM_PEER in chart.patches:
            scripts["anchorpeer"][:0] = [PEER_WAIT_LINE, ANCHOR_FROM_PEER_LINE]
    if ONE_JOIN_JOB in chart.patches:
        jobs = [_build_join_job(chart, scripts)]
    else:
        jobs = [_build_join_job(chart, {name: script}) for name, script in scripts.items()]
    objects = [_build_client_settings(chart, channel, "supplychainMSP"), *jobs]
    if chart.has_system_channel:
        anchor = ChartFile("files/anchortx.json") if "files/anchortx.json" in chart.step.files else ""
        objects.append(chart.build_config_map(f"{release}-anchor-artifacts", {"anchors.tx.json": anchor}))
    return objects


def _build_join_job(chart: FabricChart, scripts: dict[str, list[str]]) -> MutableObject:
    """Return a hook Job that has one container per script and is named after the first script."""
    release = chart.release
    first_name = next(iter(scripts))
    mounts = {"certificates": CRYPTO, "orderer-tls-cacert": ORDERER_TLS_FOLDER}
    volumes = _list_client_volumes(chart)
    if first_name == "joinchannel":
        backoff = 6
        weight = 0
        part_of = full_name(chart_names.CHANNEL_JOIN, release)
        labels = chart.build_labels(f"channel-join-{release}", "fabric-channel-join-job", part_of)
    else:
        backoff = 3
        weight = 1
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
    """Return the ConfigMap with the environment variables for a Job that connects to peers and orderers."""
    settings = {
        "CHANNEL_NAME": channel,
        "CORE_PEER_ID": f"{chart.text('peer.name', 'peer0')}.{chart.namespace}",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId", default_msp),
        "CORE_PEER_TLS_ENABLED": chart.text("peer.tlsStatus", "true"),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "NETWORK_VERSION": chart.version,
    }
    return chart.build_config_map(f"{chart.release}-config", settings)


def _list_client_volumes(chart: FabricChart) -> list[MutableObject]:
    ca_map = orderer_ca_map(chart, chart.text("peer.name", "peer0"), chart.text("peer.ordererAddress"))
    orderer_ca = manifest_builders.from_config_map("orderer-tls-cacert", ca_map, "cacert")
    return [*chart.list_certificate_volumes(), orderer_ca]


def create(chart: FabricChart) -> list[MutableObject]:
    """Return the objects of fabric-channel-create, in which a peer's administrator creates a Fabric 2.2 channel."""
    release = chart.release
    artifacts = f"{release}-channel-artifacts"
    transaction = ChartFile("files/channeltx.json") if "files/channeltx.json" in chart.step.files else ""
    creation = manifest_builders.container(
        "createchannel",
        chart.tools_image,
        script=["peer channel fetch 0", "peer channel create"],
        env_from=f"{release}-config",
        mounts={"certificates": CRYPTO, artifacts: ARTIFACTS, "orderer-tls-cacert": ORDERER_TLS_FOLDER},
    )
    part_of = full_name(chart_names.CHANNEL_CREATE, release)
    labels = chart.build_labels(f"createchannel-{release}", "fabric-channel-create-job", part_of)
    volumes = [manifest_builders.from_config_map(artifacts, artifacts), *_list_client_volumes(chart)]
    template = chart.build_pod(labels, creation, init=[chart.build_certificates_init(_GET_ADMIN)], volumes=volumes)
    return [
        _build_client_settings(chart, release, "carrierMSP"),
        chart.build_config_map(artifacts, {"channeltx_base64": transaction}),
        chart.build_job(f"createchannel-{release}", template),
    ]


def genesis(chart: FabricChart) -> list[MutableObject]:
    release = chart.release
    namespace = chart.namespace
    files = [file.removeprefix("files/") for file in chart.step.files]
    channels = [channel["name"] for channel in chart.value("channels", ())]
    volumes = [shared_charts.scripts_volume(), shared_charts.packages_volume(), *shared_charts.own_vault_ca(chart)]
    volumes.append(manifest_builders.from_config_map("configtx-file", f"{release}-configtx-yaml"))
    mounts = {
        "scripts-volume": "/scripts",
        "package-manager": "/packages",
        "configtx-file": "/templates/configtx.yaml#configtx.yaml",
        "certificates": "/templates/crypto-config",
    }
    for index, file in enumerate(files):
        volumes.append(manifest_builders.from_config_map(f"handed-{index}", f"{release}-admin-msp-certs", file))
        mounts[f"handed-{index}"] = f"/templates/{file}#{file}"
    volumes.append(manifest_builders.empty("certificates"))
    variables = {
        **chart.vault_env,
        "NETWORK_VERSION": chart.version,
        "PROXY": chart.proxy,
        "EXTERNAL_URL_SUFFIX": chart.suffix,
        "COMPONENT_NAME": namespace,
    }
    generator = manifest_builders.container(
        "generate-artifacts", chart.tools_image, script=_build_genesis_script(chart), env=variables, mounts=mounts
    )
    labels = chart.build_labels(f"{release}-job", "fabric-genesis-job", untruncated_name(chart_names.GENESIS, release))
    remove = ["true"]
    if chart.on("settings.removeConfigMapOnDelete", True):
        suffix = "channeltx" if chart.has_system_channel else "genesis"
        remove = [f"kubectl delete configmap --namespace {namespace} {channel}-{suffix}" for channel in channels]
    cleanup_labels = {"app.kubernetes.io/name": f"{release}-cleanup", "app.kubernetes.io/namespace": namespace}
    return [
        chart.build_config_map(f"{release}-configtx-yaml", {"configtx.yaml": _make_configtx(chart)}),
        chart.build_config_map(f"{release}-admin-msp-certs", {file: ChartFile(f"files/{file}") for file in files}),
        chart.build_job(f"{release}-job", chart.build_pod(labels, generator, volumes=volumes)),
        chart.build_cleanup(f"{release}-cleanup", cleanup_labels, remove),
    ]


def _find_msp(chart: FabricChart, organization: str) -> str:
    return find_msp_id(chart.value("mspIds", {}), organization)


def _build_genesis_script(chart: FabricChart) -> list[str]:
    lines = ['OUTPUT_PATH_PEER="/templates/crypto-config/organizations"']
    for organization in chart.value("organizations", ()):
        lines += _build_certificates_script(chart, JsonView(organization))
    lines += _build_transaction_script(chart) if chart.has_system_channel else _build_block_script(chart)
    if chart.on("add_new_org"):
        for newcomer in chart.value("newOrgs", ()):
            name = newcomer["name"]
            lines.append(f"configtxgen -printOrg {_find_msp(chart, name)} > {name}_new.json")
            lines.append(f"writeNewOrg {name}-new-data {name}_new.json")
    return lines


def _build_certificates_script(chart: FabricChart, organization: JsonView) -> Iterator[str]:
    """Yield script lines that get an organization's certificates from handoff files, falling back to the namespace."""
    name = organization["name"]
    folder = f"${{OUTPUT_PATH_PEER}}/{name}"
    yield f"[ -e /templates/{name}.json ] || getMSPCerts admin-msp {folder}"
    peers = organization.parts("peers")
    if peers:
        yield (
            f"[ -e /templates/{name}-config-file.json ] || kubectl get configmap {peers[0]['name']}-msp-config"
            " --namespace ${COMPONENT_NAME} -o json"
        )
    for orderer in organization.parts("orderers"):
        file = f"/templates/{orderer['name']}-orderer-tls.json"
        tls = f"{folder}/orderers/{orderer['name']}/tls"
        yield f"if [ -e {file} ]; then"
        if FOREIGN_ORDERERS in chart.patches:
            yield f"mkdir -p {tls}"
        yield f"jq -r .data.servercrt {file} | base64 -d > {tls}/server.crt"
        yield f"else getOrdererTLSCerts {orderer['name']} {folder}"
        yield "fi"


def _build_block_script(chart: FabricChart) -> Iterator[str]:
    for channel in chart.value("channels", ()):
        name = channel["name"]
        yield f'configtxgen -configPath "/templates" -profile {name} -channelID {name} -outputBlock {name}.genesis.block'
        yield f"writeSafeSecret {name}-genesis {name}.genesis.block"


def _build_transaction_script(chart: FabricChart) -> Iterator[str]:
    """Yield the script lines that generate the artifacts for Fabric 2.2.

    These are the system channel's genesis block and, for each channel, the transactions that create it and set its
    anchor peers.
    """
    if chart.on("settings.generateGenesis", True):
        yield "configtxgen -profile OrdererGenesis -channelID syschannel -outputBlock genesis.block"
        yield "writeSafeSecret syschannel-genesis genesis.block"
    for channel in chart.value("channels", ()):
        name = channel["name"]
        yield f"configtxgen -profile {name} -channelID {name} -outputCreateChannelTx {name}.tx"
        yield f"writeSafeSecret {name}-channeltx {name}.tx"
        for participant in channel["participants"]:
            file = f"{name}{participant}MSPAnchor.tx"
            msp = _find_msp(chart, participant)
            yield f"configtxgen -profile {name} -channelID {name} -asOrg {msp} -outputAnchorPeersUpdate {file}"
            yield f"writeSafeSecret {name}-{participant}-anchortx {file}"


def _make_configtx(chart: FabricChart) -> str:
    """Return the network-specific parts of configtx.yaml, formatted as JSON (which is valid YAML)."""
    organizations = {}
    consenters: list[dict[str, object]] = []
    for organization in map(JsonView, chart.value("organizations", ())):
        organizations[organization["name"]] = _describe_organization(chart, organization)
        consenters += _list_consenters(organization)
    profiles: dict[str, object] = {}
    for channel in chart.value("channels", ()):
        members = {"Organizations": [organizations[name] for name in channel["participants"]]}
        owners = [organizations[name] for name in channel["orderers"]]
        ordering = {"OrdererType": "etcdraft", "EtcdRaft": {"Consenters": consenters}, "Organizations": owners}
        if batch := channel.get("batch"):
            sizes = {"MaxMessageCount": batch["max_messages"], "PreferredMaxBytes": f"{batch['preferred_kib']} KB"}
            ordering |= {"BatchTimeout": batch["timeout"], "BatchSize": sizes}
        if chart.has_system_channel:
            # the consortium consists of the first channel's participants
            profiles.setdefault(
                "OrdererGenesis", {"Orderer": ordering, "Consortiums": {channel["consortium"]: members}}
            )
            profiles[channel["name"]] = {"Consortium": channel["consortium"], "Application": members}
        else:
            profiles[channel["name"]] = {"Orderer": ordering, "Application": members}
    return json.dumps({"Organizations": list(organizations.values()), "Profiles": profiles}, indent=1) + "\n"


def _describe_organization(chart: FabricChart, organization: JsonView) -> dict[str, object]:
    name = organization["name"]
    msp = _find_msp(chart, name)
    entry: dict[str, object] = {"Name": msp, "ID": msp, "MSPDir": f"./crypto-config/organizations/{name}/msp"}
    orderers = organization.parts("orderers")
    if orderers:
        entry["OrdererEndpoints"] = [orderer["ordererAddress"] for orderer in orderers]
    if chart.has_system_channel:
        anchors = [peer["peerAddress"].split(":") for peer in organization.parts("peers")]
        entry["AnchorPeers"] = [{"Host": host, "Port": int(port)} for host, port in anchors]
    return entry


def _list_consenters(organization: JsonView) -> Iterator[dict[str, object]]:
    for orderer in organization.parts("orderers"):
        host, _, port = orderer["ordererAddress"].partition(":")
        certificate = f"./crypto-config/organizations/{organization['name']}/orderers/{orderer['name']}/tls/server.crt"
        yield {"Host": host, "Port": int(port), "ClientTLSCert": certificate, "ServerTLSCert": certificate}
