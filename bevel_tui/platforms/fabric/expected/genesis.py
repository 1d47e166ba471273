"""Reduced manifests of fabric-genesis: the Job that creates the first blocks, and its inputs."""

from __future__ import annotations

import json
from collections.abc import Iterator

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.shared_names import whole_name
from bevel_tui.platforms.fabric.chart_facts import FabricChart
from bevel_tui.platforms.fabric.names import find_msp_id
from bevel_tui.platforms.fabric.patch_names import FOREIGN_ORDERERS
from bevel_tui.records.objects import JsonView, MutableObject
from bevel_tui.records.pod_behaviour import ChartFile


def genesis(chart: FabricChart) -> list[MutableObject]:
    release, namespace = chart.release, chart.namespace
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
    script, env = _genesis_script(chart), manifest_builders.env(variables)
    generator = manifest_builders.container(
        "generate-artifacts", chart.tools_image, script=script, env=env, mounts=mounts
    )
    labels = chart.build_labels(f"{release}-job", "fabric-genesis-job", whole_name("fabric-genesis", release))
    remove = ["true"]
    if chart.on("settings.removeConfigMapOnDelete", True):
        suffix = "channeltx" if chart.has_system_channel else "genesis"
        remove = [f"kubectl delete configmap --namespace {namespace} {channel}-{suffix}" for channel in channels]
    cleanup_labels = {"app.kubernetes.io/name": f"{release}-cleanup", "app.kubernetes.io/namespace": namespace}
    return [
        manifest_builders.config_map(f"{release}-configtx-yaml", namespace, {"configtx.yaml": _make_configtx(chart)}),
        manifest_builders.config_map(
            f"{release}-admin-msp-certs", namespace, {file: ChartFile(f"files/{file}") for file in files}
        ),
        manifest_builders.job(
            f"{release}-job", namespace, chart.build_pod(labels, generator, volumes=volumes), backoff=6
        ),
        chart.build_cleanup(f"{release}-cleanup", cleanup_labels, remove),
    ]


def _find_msp(chart: FabricChart, organization: str) -> str:
    return find_msp_id(chart.value("mspIds", {}), organization)


def _genesis_script(chart: FabricChart) -> list[str]:
    lines = ['OUTPUT_PATH_PEER="/templates/crypto-config/organizations"']
    for organization in chart.value("organizations", ()):
        lines += _certificates_script(chart, JsonView(organization))
    lines += _transaction_script(chart) if chart.has_system_channel else _block_script(chart)
    if chart.on("add_new_org"):
        for newcomer in chart.value("newOrgs", ()):
            name = newcomer["name"]
            lines.append(f"configtxgen -printOrg {_find_msp(chart, name)} > {name}_new.json")
            lines.append(f"writeNewOrg {name}-new-data {name}_new.json")
    return lines


def _certificates_script(chart: FabricChart, organization: JsonView) -> Iterator[str]:
    """Take an organization's certificates from the files that were handed over, or else from the namespace."""
    name = organization["name"]
    folder = f"${{OUTPUT_PATH_PEER}}/{name}"
    yield f"[ -e /templates/{name}.json ] || getMSPCerts admin-msp {folder}"
    if peers := organization.parts("peers"):
        yield (
            f"[ -e /templates/{name}-config-file.json ] || kubectl get configmap {peers[0]['name']}-msp-config"
            " --namespace ${COMPONENT_NAME} -o json"
        )
    for orderer in organization.parts("orderers"):
        file, tls = f"/templates/{orderer['name']}-orderer-tls.json", f"{folder}/orderers/{orderer['name']}/tls"
        yield f"if [ -e {file} ]; then"
        if FOREIGN_ORDERERS in chart.patches:
            yield f"mkdir -p {tls}"
        yield f"jq -r .data.servercrt {file} | base64 -d > {tls}/server.crt"
        yield f"else getOrdererTLSCerts {orderer['name']} {folder}"
        yield "fi"


def _block_script(chart: FabricChart) -> Iterator[str]:
    for channel in chart.value("channels", ()):
        name = channel["name"]
        yield f'configtxgen -configPath "/templates" -profile {name} -channelID {name} -outputBlock {name}.genesis.block'
        yield f"writeSafeSecret {name}-genesis {name}.genesis.block"


def _transaction_script(chart: FabricChart) -> Iterator[str]:
    """2.2: the system channel's block, and for each channel the transactions that create it and set its anchors."""
    if chart.on("settings.generateGenesis", True):
        yield "configtxgen -profile OrdererGenesis -channelID syschannel -outputBlock genesis.block"
        yield "writeSafeSecret syschannel-genesis genesis.block"
    for channel in chart.value("channels", ()):
        name = channel["name"]
        yield f"configtxgen -profile {name} -channelID {name} -outputCreateChannelTx {name}.tx"
        yield f"writeSafeSecret {name}-channeltx {name}.tx"
        for participant in channel["participants"]:
            file, msp = f"{name}{participant}MSPAnchor.tx", _find_msp(chart, participant)
            yield f"configtxgen -profile {name} -channelID {name} -asOrg {msp} -outputAnchorPeersUpdate {file}"
            yield f"writeSafeSecret {name}-{participant}-anchortx {file}"


def _make_configtx(chart: FabricChart) -> str:
    """The parts of configtxgen's input that differ between networks, in JSON (which is YAML)."""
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
    if orderers := organization.parts("orderers"):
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
