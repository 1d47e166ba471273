"""A chart of bevel-tui that updates a channel's configuration. Bevel does this with playbooks in a CLI pod.

Each signing organization has a Job. The first Job reads the configuration from an orderer and creates the update.
Each Job verifies the update before it signs. All but the last pass it on in a ConfigMap, and the last one submits it.
Only the envelope with signatures and certificates leaves a namespace; it contains nothing private. The commands are
those of Bevel's playbooks (new_organization/create_block, config_block/sign_and_update, delete_org_script). The image
is that of fabric-channel-join, which contains ``configtxlator`` and ``jq``.
"""

from __future__ import annotations

from typing import Any

from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.fabric.channel_update_scripts import make_script, read_keeping_script
from bevel_tui.platforms.fabric.chart_facts import ADMIN_MSP, TOOLS_IMAGE
from bevel_tui.records.objects import Object
from bevel_tui.records.pod_behaviour import describe_pods, init_container, job_container
from bevel_tui.records.steps import ReleaseStep

CHART, VERSION = "bevel-channel-update", "1.0.0"
#: data key of the ConfigMaps with an update, and its value if there is nothing left to do
UPDATE_KEY, NOTHING = "update_base64", "none"

behaviours = {
    CHART: describe_pods(
        VERSION,
        init_container(r"(?P<release>.+-update-[0-9]+)", r"channel-update", 1.0, "fabric-channel-update", kind="Job"),
        job_container(r"(?P<release>.+-update-[0-9]+)", r"keep", 0.2),
    )
}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """All objects of the chart."""
    chart = Chart(step)
    release, namespace = chart.release, chart.namespace
    makes, submits, joins = chart.on("update.makes"), chart.on("update.submits"), chart.on("update.joins")
    orderer, batch = chart.text("update.orderer"), chart.text("update.batch")
    leaver = chart.text("update.leaver")
    subject = "batch" if batch else "orderer" if orderer else "group" if leaver else "member"
    host, _, port = orderer.partition(":")
    environment = {
        "CHANNEL_NAME": chart.text("update.channel"),
        "MEMBER": chart.text("update.member"),
        "JOINS": "true" if joins else "false",
        **({"ORDERER_HOST": host, "ORDERER_PORT": port} if orderer else {}),
        **({"ORDERER_NAME": leaver} if leaver else {}),
        **({"BATCH": batch} if batch else {}),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "ORDERER_CA": "/orderer/tls/cacert",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId"),
        "CORE_PEER_MSPCONFIGPATH": "/crypto/msp",
        "CORE_PEER_TLS_ENABLED": "true",
        "CORE_PEER_TLS_ROOTCERT_FILE": "/crypto/msp/tlscacerts/tlsca.crt",
    }
    mounts = {"admin-msp": "/crypto/msp", "orderer-ca": "/orderer/tls", "package-manager": "/scripts", "work": "/work"}
    items = [{"key": key, "path": f"{key}/{file}"} for key, file in ADMIN_MSP]
    volumes: list[dict[str, Any]] = [
        {"name": "admin-msp", "secret": {"secretName": "admin-msp", "items": items}},
        manifest_builders.from_config_map("orderer-ca", chart.text("peer.ordererCa"), "cacert"),
        shared_charts.packages_volume(),
        manifest_builders.empty("work"),
    ]
    if not makes:
        volumes.append(manifest_builders.from_config_map("handed", chart.text("update.handed"), UPDATE_KEY))
        mounts["handed"] = "/handed"
    elif joins and orderer:
        source = {"secretName": chart.text("update.certificate"), "items": [{"key": "servercrt", "path": "servercrt"}]}
        volumes.append({"name": "certificate", "secret": source})
        mounts["certificate"] = "/certificate"
    elif joins:
        definition = chart.text("update.definition")
        anchor_host, _, anchor_port = chart.text("update.anchor").partition(":")
        environment |= {"DEFINITION": definition, "ANCHOR_HOST": anchor_host, "ANCHOR_PORT": anchor_port}
        volumes.append(manifest_builders.from_config_map("definition", definition, definition))
        mounts["definition"] = "/definition"
    labels = manifest_builders.labels(
        release, namespace, name=release, component="fabric-channel-update-job", part_of=CHART, app=release
    )
    template = manifest_builders.pod(
        labels,
        chart.account,
        [
            manifest_builders.container(
                "keep",
                shared_charts.ALPINE,
                script=read_keeping_script().splitlines(),
                env=manifest_builders.env({"NAME": release, "NAMESPACE": namespace}),
                mounts={"work": "/work"},
            )
        ],
        init=[
            manifest_builders.container(
                "channel-update",
                f"{TOOLS_IMAGE}:{chart.text('global.version', '2.5.4')}",
                script=make_script(makes=makes, submits=submits, joins=joins, subject=subject).splitlines(),
                env=manifest_builders.env(environment),
                mounts=mounts,
            )
        ],
        volumes=volumes,
        pull_secret=chart.pull_secret,
    )
    return shared_charts.with_placement([manifest_builders.job(release, namespace, template, backoff=6)], chart)
