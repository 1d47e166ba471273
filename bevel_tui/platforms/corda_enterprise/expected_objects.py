"""Simplified manifests of Corda Enterprise's init and node charts. See `expected_cenm_objects` for CENM."""

from __future__ import annotations

from bevel_tui.platforms.common import manifest_builders, p2p_route_chart, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.ledger_manifests import VAULT_MOUNT, build_host, list_vault_variables
from bevel_tui.platforms.corda import chart_parts
from bevel_tui.platforms.corda.expected_objects import init
from bevel_tui.platforms.corda.names import P2P_ROUTE
from bevel_tui.platforms.corda_enterprise.expected_cenm_objects import CERTS, FOLLOW_LOGS, cenm, network_map
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the simplified manifests of a release. Raise KeyError if its chart is not part of Corda Enterprise."""
    if step.chart == P2P_ROUTE:
        return p2p_route_chart.manifests(step)
    renderers = {
        "enterprise-init": init,
        "cenm": cenm,
        "cenm-networkmap": network_map,
        "enterprise-node": node,
    }
    chart = Chart(step)
    return shared_charts.with_placement(renderers[step.chart](chart), chart)


def node(chart: Chart) -> list[MutableObject]:
    """Build the objects of a node or notary."""
    release = chart.release
    namespace = chart.namespace
    name = chart_parts.fullname(chart)
    labels = manifest_builders.labels(release, namespace, name="node-statefulset", component="node", part_of=name)
    files = {
        "node.conf": _make_node_conf(chart),
        "node-initial-registration.sh": "# registers, again and again\n",
        "run.sh": "# runs the node\n",
    }
    objects = [
        shared_charts.storage_class(chart),
        manifest_builders.config_map(f"{name}-conf", namespace, files),
        manifest_builders.service(
            release, namespace, selector=labels, ports=[("p2p", 10002), ("rpc", 10003), ("ssh", 2222)]
        ),
        _make_stateful_set(chart, name),
    ]
    if chart.proxy == "ambassador":
        hostname = f"{release}.{chart.suffix}"
        objects += [
            build_host(chart, f"{release}-node", hostname, f"{release}-tls-certs"),
            chart_parts.mapping(chart, f"{release}-mapping", hostname, f"{release}.{namespace}:10002"),
        ]
    return [*objects, *chart_parts.tls(chart)]


def _make_node_conf(chart: Chart) -> str:
    port = chart.value("global.proxy.p2p", 443) if chart_parts.ADVERTISED_PORT in chart.step.patches else 443
    lines = [
        f'myLegalName : "{chart.text("nodeConf.legalName", "O=Node,OU=Node,L=London,C=GB")}"',
        f'p2pAddress: "{chart.release}.{chart.namespace}:10002"',
        f'    doormanURL="{chart.text("nodeConf.doormanURL")}"',
        f'    networkMapURL="{chart.text("nodeConf.networkMapURL")}"',
        f'additionalP2PAddresses: ["{chart.release}.{chart.suffix}:{port}"]',
    ]
    if chart.value("nodeConf.notary"):
        lines.append(f'notary {{ serviceLegalName = "{chart.text("nodeConf.notary.serviceLegalName")}" }}')
    return "\n".join(lines) + "\n"


def _make_stateful_set(chart: Chart, name: str) -> MutableObject:
    image = f"{chart.text('image.node.repository', 'corda/corda-enterprise')}:{chart.text('image.node.tag', '4.10.3-zulu-openjdk8-alpine')}"
    notary = bool(chart.value("nodeConf.notary"))
    trust, trust_mounts = chart_parts.service_certificates(chart)
    info = {"notary-nodeinfo": "/opt/corda/additional-node-infos"} if notary else {}
    keys = {"node-certificates": "/opt/corda/certificates"}
    work = {"node-logs": "/opt/corda/logs", "node-h2": "/opt/corda/h2", "node-cordapps": "/opt/corda/cordapps"}
    mounts = {
        "node-conf": "/opt/corda/etc/node.conf#node.conf",
        **keys,
        "cenm-certs": "/certs",
        **trust_mounts,
        **info,
        **work,
    }
    maven = chart_parts.maven(chart)
    vault = list_vault_variables(chart)
    apps = {"node-cordapps": "/opt/corda/cordapps", **({"maven-secrets": "/secret"} if maven else {})}
    restore = ["# takes the stores of an earlier registration"]
    store = _list_store_commands(chart, notary)
    init = [
        chart_parts.make_helper("init-certs", restore, {**VAULT_MOUNT, **keys}, vault),
        _make_runner("init-registration", image, "node-initial-registration.sh", mounts),
        chart_parts.make_helper("store-certs", store, {**VAULT_MOUNT, **info, **keys}, vault),
        chart_parts.make_helper("init-cordapps", chart_parts.list_downloads(chart, "url") or ["true"], apps),
    ]
    containers = [
        _make_runner("node", image, "run.sh", mounts),
        manifest_builders.container("logs", image, script=FOLLOW_LOGS, mounts={"node-logs": "/opt/corda/logs"}),
    ]
    volumes = [
        manifest_builders.from_config_map("node-conf", f"{name}-conf"),
        manifest_builders.from_secret("cenm-certs", CERTS),
        shared_charts.scripts_volume(),
        manifest_builders.empty("node-certificates"),
        *maven,
        *trust,
    ]
    size = chart.text("storage.size", "1Gi")
    db_size = chart.text("storage.dbSize", "5Gi")
    claims = {
        "node-h2": db_size,
        **({"notary-nodeinfo": size} if notary else {}),
        "node-cordapps": size,
        "node-logs": size,
    }
    return chart_parts.stateful_set(chart, name, "node", "node", containers, claims, init=init, volumes=volumes)


def _make_runner(name: str, image: str, script: str, mounts: dict[str, str]) -> MutableObject:
    """Build a container that mounts node.conf and a script from the node's ConfigMap, and runs the script."""
    container = manifest_builders.container(name, image, script=[f"bin/{script}"], mounts=mounts)
    container["volumeMounts"].append({"name": "node-conf", "mountPath": f"/opt/corda/bin/{script}", "subPath": script})
    return container


def _list_store_commands(chart: Chart, notary: bool) -> list[str]:
    lines = [f"safeWriteSecret {chart.release} /opt/corda/certificates"]
    if notary:
        lines += [
            f"validating={chart.text('nodeConf.notary.validating', 'true')}",
            "safeWriteNotaryNodeInfo notary /opt/corda/additional-node-infos",
        ]
    return lines
