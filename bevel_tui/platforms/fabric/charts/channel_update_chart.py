"""bevel-tui's own chart for updating a channel's configuration, which Bevel does with playbooks in a CLI pod.

Each signing organization runs a Job. The first Job fetches the configuration from an orderer and creates the update,
and the others recompute it before they sign. The last Job submits the update, while the others pass it on in a
ConfigMap. Only the envelope with its signatures and certificates leaves a namespace, and it contains nothing private.

The commands come from Bevel's playbooks (new_organization/create_block, config_block/sign_and_update,
delete_org_script). The image is the one that fabric-channel-join uses, which includes ``configtxlator`` and ``jq``.
"""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import describe_pods, init_container, job_container
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.fabric.charts.channel_update_scripts import make_script, read_store_script
from bevel_tui.platforms.fabric.charts.chart_facts import FabricChart, list_admin_msp_items
from bevel_tui.platforms.fabric.charts.orderer_roots import ROOT_KEY, ROOTS, build_root_volume
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

CHART = "bevel-channel-update"
VERSION = "1.0.0"
#: the ConfigMap key that holds an update, and the value it has when there is nothing left to do
UPDATE_KEY = "update_base64"
NOTHING = "none"
#: A deployment gives up after three attempts. A Job that kept trying could change the orderers during the rollback.
_ORDERING_BACKOFF = 3
_ORDERING_SUBJECTS = ("connection", "admission", "orderer", "endpoints", "group")

behaviours = {
    CHART: describe_pods(
        VERSION,
        init_container(r"(?P<release>.+-update-[0-9]+)", r"channel-update", 1.0, "fabric-channel-update", kind="Job"),
        job_container(r"(?P<release>.+-update-[0-9]+)", r"keep", 0.2),
    )
}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return all Kubernetes objects of a channel update release."""
    chart = FabricChart(step)
    release = chart.release
    namespace = chart.namespace
    inputs = _list_inputs(chart)
    roots = chart.value("update.roots", ())
    subject = _find_subject(chart)
    mounts = {"admin-msp": "/crypto/msp", "orderer-ca": "/orderer/tls", "package-manager": "/scripts", "work": "/work"}
    mounts |= {volume["name"]: f"/{volume['name']}" for volume in inputs}
    mounts |= {f"root-{name}": f"{ROOTS}/{name}" for name in roots}
    orderer_ca = manifest_builders.from_config_map("orderer-ca", chart.text("peer.ordererCa"), "cacert")
    if roots:  # the organization's own orderers may not be enrolled yet
        orderer_ca["configMap"]["optional"] = True
    volumes = [
        {"name": "admin-msp", "secret": {"secretName": "admin-msp", "items": list_admin_msp_items()}},
        orderer_ca,
        *map(build_root_volume, roots),
        shared_charts.packages_volume(),
        manifest_builders.empty("work"),
        *inputs,
    ]
    makes = chart.on("update.makes")
    submits = chart.on("update.submits")
    joins = chart.on("update.joins")
    script = make_script(makes=makes, submits=submits, joins=joins, subject=subject).splitlines()
    env = {**_list_variables(chart), **_list_ordering_variables(chart), "CHANGE": subject}
    update = manifest_builders.container("channel-update", chart.tools_image, script=script, env=env, mounts=mounts)
    keep = manifest_builders.container(
        "keep",
        shared_charts.ALPINE,
        script=read_store_script().splitlines(),
        env={"NAME": release, "NAMESPACE": namespace},
        mounts={"work": "/work"},
    )
    labels = chart.build_labels(release, "fabric-channel-update-job", CHART)
    template = chart.build_pod(labels, keep, init=[update], volumes=volumes)
    backoff = _ORDERING_BACKOFF if subject in _ORDERING_SUBJECTS else 6
    objects = [manifest_builders.job(release, namespace, template, backoff=backoff)]
    if chart.text("update.partner"):
        name = chart.text("update.definition")
        objects.insert(0, manifest_builders.config_map(name, namespace, {name: chart.text("update.partner")}))
    return shared_charts.with_placement(objects, chart)


def _find_subject(chart: FabricChart) -> str:
    if chart.on("update.spent"):
        return "spent"
    if chart.on("update.connection"):
        return "connection"
    if chart.text("update.partner"):
        return "partner"
    if chart.text("update.batch"):
        return "batch"
    if chart.text("update.addresses"):
        return "addresses"
    if chart.on("update.admission"):
        return "admission"
    if chart.on("update.endpoints"):
        return "endpoints"
    if chart.text("update.orderer"):
        return "orderer"
    return "group" if chart.text("update.leaver") else "member"


def _list_inputs(chart: FabricChart) -> list[MutableObject]:
    """Return the Job's input volumes: the partly signed update, and the new member's definition or certificate.

    Each volume is mounted at a path that matches its name.
    """
    volumes = []
    if not chart.on("update.makes"):
        volumes.append(manifest_builders.from_config_map("handed", chart.text("update.handed"), UPDATE_KEY))
    elif chart.text("update.certificate"):
        # the orderer's admin port, which reports its height, asks for a client certificate
        items = [{"key": key, "path": key} for key in ("servercrt", "serverkey", "cacrt")]
        source = {"secretName": chart.text("update.certificate"), "items": items}
        volumes.append({"name": "certificate", "secret": source})
    definition = chart.text("update.definition")
    if definition:
        volumes.append(manifest_builders.from_config_map("definition", definition, definition))
    return volumes


def _list_variables(chart: FabricChart) -> dict[str, str]:
    orderer = chart.text("update.orderer")
    leaver = chart.text("update.leaver")
    batch = chart.text("update.batch")
    host, _, port = orderer.partition(":")
    variables = {
        "CHANNEL_NAME": chart.text("update.channel"),
        "MEMBER": chart.text("update.member"),
        "JOINS": "true" if chart.on("update.joins") else "false",
        **({"ORDERER_HOST": host, "ORDERER_PORT": port} if orderer else {}),
        **({"ORDERER_NAME": leaver} if leaver else {}),
        **({"BATCH": batch} if batch else {}),
        "ORDERER_URL": chart.text("peer.ordererAddress"),
        "ORDERERS": " ".join(chart.value("peer.otherOrderers", ())),
        "ORDERER_CA": "/orderer/tls/cacert",
        "CORE_PEER_ADDRESS": chart.text("peer.address"),
        "CORE_PEER_LOCALMSPID": chart.text("peer.localMspId"),
        "CORE_PEER_MSPCONFIGPATH": "/crypto/msp",
        "CORE_PEER_TLS_ENABLED": "true",
        "CORE_PEER_TLS_ROOTCERT_FILE": "/crypto/msp/tlscacerts/tlsca.crt",
    }
    if chart.text("update.addresses"):
        variables |= {"ADDRESS_PATH": chart.text("update.path"), "ADDRESSES": chart.text("update.addresses")}
    if chart.on("update.joins") and not orderer:
        host, _, port = chart.text("update.anchor").partition(":")
        variables |= {"DEFINITION": chart.text("update.definition"), "ANCHOR_HOST": host, "ANCHOR_PORT": port}
    return variables


def _list_ordering_variables(chart: FabricChart) -> dict[str, str]:
    """Return the variables that only changes to the Orderer group need."""
    newcomer = chart.text("update.newcomer")
    variables = {
        "ORDERER_ADDRESSES": " ".join(chart.value("update.orderers", ())),
        "ORDERER_ADMIN": chart.text("update.admin"),
        "LEAVING": " ".join(chart.value("update.leaving", ())),
        "DEFINITION_ROOT": newcomer and f"{ROOTS}/{newcomer}/{ROOT_KEY}",
        "IS_LAST": "true" if chart.on("update.last") else "",
        "IS_OPTIONAL": "true" if chart.on("update.optional") else "",
        "OWNER_SIGNS": "true" if chart.on("update.ownerSigns") else "",
        "NAMESPACE": chart.namespace,
    }
    return {name: value for name, value in variables.items() if value}
