"""Reduced manifests of Corda Enterprise's charts for first releases and nodes. `expected_cenm_objects` has those of CENM."""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.platforms.common import manifest_builders, p2p_route_chart, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.corda import chart_parts
from bevel_tui.platforms.corda.expected_objects import init
from bevel_tui.platforms.corda.names import P2P_ROUTE
from bevel_tui.platforms.corda_enterprise.expected_cenm_objects import CERTS, cenm, network_map
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """The objects of a chart, reduced. Raises KeyError for a chart that Corda Enterprise does not have."""
    if step.chart == P2P_ROUTE:
        return p2p_route_chart.manifests(step)
    renderers: dict[str, Callable[[Chart], list[MutableObject]]] = {
        "enterprise-init": init,
        "cenm": cenm,
        "cenm-networkmap": network_map,
        "enterprise-node": node,
    }
    chart = Chart(step)
    return shared_charts.with_placement(renderers[step.chart](chart), chart)


def node(chart: Chart) -> list[MutableObject]:
    """A notary or a node."""
    release, namespace = chart.release, chart.namespace
    name = chart_parts.fullname(chart)
    labels = manifest_builders.labels(release, namespace, name="node-statefulset", component="node", part_of=name)
    objects = [
        shared_charts.storage_class(chart),
        manifest_builders.config_map(
            f"{name}-conf",
            namespace,
            {
                "node.conf": _node_conf(chart),
                "node-initial-registration.sh": "# registers, again and again\n",
                "run.sh": "# runs the node\n",
            },
        ),
        manifest_builders.service(
            release, namespace, selector=labels, ports=[("p2p", 10002), ("rpc", 10003), ("ssh", 2222)]
        ),
        _make_stateful_set(chart, name),
    ]
    if chart.proxy == "ambassador":
        hostname = f"{release}.{chart.suffix}"
        objects += [
            chart_parts.host(f"{release}-node", namespace, hostname, f"{release}-tls-certs", insecure="Reject"),
            chart_parts.mapping(f"{release}-mapping", namespace, hostname, f"{release}.{namespace}:10002"),
        ]
    return [*objects, *chart_parts.tls(chart)]


def _node_conf(chart: Chart) -> str:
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
    scripts = {"scripts-volume": "/scripts/bevel-vault.sh#bevel-vault.sh"}
    keys = {"node-certificates": "/opt/corda/certificates"}
    work = {"node-logs": "/opt/corda/logs", "node-h2": "/opt/corda/h2", "node-cordapps": "/opt/corda/cordapps"}
    network = {"cenm-certs": "/certs", **trust_mounts}
    maven = chart_parts.maven(chart)
    init = [
        manifest_builders.container(
            "init-certs",
            shared_charts.ALPINE,
            script=["# takes the stores of an earlier registration"],
            env=chart_parts.vault_env(chart),
            mounts={**scripts, **keys},
        ),
        _with_conf(
            manifest_builders.container(
                "init-registration",
                image,
                script=["bin/node-initial-registration.sh"],
                mounts={"node-conf": "/opt/corda/etc/node.conf#node.conf", **keys, **network, **info, **work},
            ),
            "bin/node-initial-registration.sh",
        ),
        manifest_builders.container(
            "store-certs",
            shared_charts.ALPINE,
            script=_list_store_commands(chart, notary),
            env=chart_parts.vault_env(chart),
            mounts={**scripts, **info, **keys},
        ),
        manifest_builders.container(
            "init-cordapps",
            shared_charts.ALPINE,
            script=_list_download_commands(chart) or ["true"],
            mounts={"node-cordapps": "/opt/corda/cordapps", **({"maven-secrets": "/secret"} if maven else {})},
        ),
    ]
    containers = [
        _with_conf(
            manifest_builders.container(
                "node",
                image,
                script=["bin/run.sh"],
                mounts={"node-conf": "/opt/corda/etc/node.conf#node.conf", **keys, **network, **info, **work},
            ),
            "bin/run.sh",
        ),
        manifest_builders.container(
            "logs",
            image,
            script=["while true; do tail -f logs/*.log; sleep 5; done"],
            mounts={"node-logs": "/opt/corda/logs"},
        ),
    ]
    volumes = [
        manifest_builders.from_config_map("node-conf", f"{name}-conf"),
        manifest_builders.from_secret("cenm-certs", CERTS),
        shared_charts.scripts_volume(),
        manifest_builders.empty("node-certificates"),
        *maven,
        *trust,
    ]
    size, db_size = chart.text("storage.size", "1Gi"), chart.text("storage.dbSize", "5Gi")
    claims = {
        "node-h2": db_size,
        **({"notary-nodeinfo": size} if notary else {}),
        "node-cordapps": size,
        "node-logs": size,
    }
    return chart_parts.stateful_set(chart, name, "node", "node", containers, claims, init=init, volumes=volumes)


def _with_conf(container: MutableObject, file: str) -> MutableObject:
    """The container with a second file from the node's ConfigMap."""
    mount = {"name": "node-conf", "mountPath": f"/opt/corda/{file}", "subPath": file.rpartition("/")[2]}
    container["volumeMounts"].append(mount)
    return container


def _list_store_commands(chart: Chart, notary: bool) -> list[str]:
    lines = [f"safeWriteSecret {chart.release} /opt/corda/certificates"]
    if notary:
        lines += [
            f"validating={chart.text('nodeConf.notary.validating', 'true')}",
            "safeWriteNotaryNodeInfo notary /opt/corda/additional-node-infos",
        ]
    return lines


def _list_download_commands(chart: Chart) -> list[str]:
    if not chart.on("cordApps.getCordApps"):
        return []
    return [f"curl -u $REPO_USER:$REPO_USER_PASS -O -L {jar['url']}" for jar in chart.value("cordApps.jars", ())]
