"""HAProxy Ingress gateway: it forwards TLS connections by server name and TCP by port, and routes HTTP by host.

Chart, release, namespace and values are
those of Bevel's role ``setup/haproxy-ingress``, so that bevel-tui and Bevel set up a cluster in the same way. With the
current defaults, the chart is a later one, whose controller does not run as root.
"""

from __future__ import annotations

import copy
from collections.abc import Container, Sequence
from dataclasses import replace

from bevel_tui.gateways.chart_versions import CURRENT_HAPROXY, HAPROXY, GatewayChart
from bevel_tui.gateways.common import (
    READINESS_PROBE,
    GatewayDescription,
    build_port,
    build_source_ranges,
    closing_steps,
    finish_step,
    namespace_step,
    plan_gateway,
    ports_of,
    release_step,
    service_annotations,
)
from bevel_tui.gateways.manifest_builders import add_placement, cluster_role, gateway_service, ingress_class
from bevel_tui.network.model import Cluster, Network
from bevel_tui.platforms.common.manifest_builders import (
    build_workload,
    cluster_role_binding,
    config_map,
    container,
    ingress,
    meta,
    pod,
    role,
    role_binding,
    rule,
    service_account,
)
from bevel_tui.platforms.common.shared_chart_values import placement_values
from bevel_tui.platforms.common.step_ids import gateway_ready_id
from bevel_tui.records.corrections import Correction, mark_correction
from bevel_tui.records.gateways.route_needs import REQUEST_TIMEOUT, RouteNeed
from bevel_tui.records.gateways.routes import HAPROXY_PREFIX
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.pod_behaviour import ChartBehaviour, ServedPort, describe_pods, server_container
from bevel_tui.records.steps import EarlierForm, Endpoint, ObjectRef, ReleaseStep, Step

NAMESPACE = "ingress-controller"
RELEASE = "haproxy"
#: fullnameOverride in Bevel's values; without it all objects would be named haproxy-haproxy-ingress
NAME = "haproxy-ingress"
SERVICE = ObjectRef("v1", "Service", NAME, NAMESPACE)

#: After a reload, HAProxy's former process serves its open connections for this long (hard-stop-after). Any Ingress in the
#: cluster causes a reload, and the streams of Raft, gossip and block listeners never end. Without a limit, the processes
#: of long-lived clients would fill the pod's memory.
_STREAM_LIFETIME = "24h"
_LONGER_STREAMS = Correction(
    "gateway-streams", "Any change of an Ingress closes all connections through the gateway ten minutes later."
)

behaviours: dict[str, ChartBehaviour] = {
    HAPROXY.name: describe_pods(
        HAPROXY.version,
        server_container(NAME, r"haproxy-ingress", 1.0, ServedPort(10253, "http"), kind="DaemonSet", program=NAME),
    )
}


def _choose_chart(network: Network) -> GatewayChart:
    return CURRENT_HAPROXY if network.has_current_defaults else HAPROXY


def about(network: Network) -> GatewayDescription:
    """Describe HAProxy Ingress."""
    return GatewayDescription(
        title=f"HAProxy Ingress {_choose_chart(network).version}",
        what="An ingress controller that routes HTTP by host, TLS by server name, and TCP by port.",
        ports="443 (TLS), 80 (plain HTTP), and one port for each node that needs TCP",
        licence=HAPROXY.licence,
    )


def steps(network: Network, cluster: Cluster, endpoints: Sequence[Endpoint]) -> tuple[Step, ...]:
    """Return namespace, release, address and DNS step of one cluster. Empty if the cluster exposes no endpoint."""
    return plan_gateway(network, cluster, endpoints, _plan_installation)


def _plan_installation(network: Network, cluster: Cluster, exposed: Sequence[Endpoint]) -> tuple[Step, ...]:
    namespace = namespace_step(network, cluster, NAMESPACE)
    values = _build_values(network, cluster, exposed)
    release = release_step(namespace, gateway_ready_id(cluster.name), RELEASE, _choose_chart(network), values)
    if not network.has_current_defaults:
        earlier = (
            _describe_earlier_form(release, {"image"}),
            _describe_earlier_form(release, {"image", "readinessProbe", "publishService", "extraArgs"}, _CORRECTION),
        )
        release = replace(release, earlier=earlier)
    controller = {**release.values["controller"], "config": {"timeout-stop": _STREAM_LIFETIME}}
    release = mark_correction(
        _LONGER_STREAMS, release, replace(release, values={**release.values, "controller": controller})
    )
    release = finish_step(release, manifests(release), behaviours[HAPROXY.name])
    return (namespace, release, *closing_steps(network, cluster, exposed, SERVICE, release.id, is_traffic_local=True))


def _describe_earlier_form(release: ReleaseStep, new_keys: Container[str], correction: str = "") -> EarlierForm:
    """Return the form of an earlier version, which did not set these values of the controller."""
    controller = {key: value for key, value in release.values["controller"].items() if key not in new_keys}
    return EarlierForm({**release.values, "controller": controller}, release.patches, correction)


#: the chart's own image has an older HAProxy with known vulnerabilities [haproxy-ingress: release notes of v0.14.7 to v0.14.12]
IMAGE_TAG = "v0.14.12"
#: reason for the upgrade of a gateway that version 0.1.0 installed
_CORRECTION = "users who may change an Ingress could gain the permissions of the gateway's controller"

#: Passes Pod Security "restricted". The file of HAProxy has the capability, so it cannot be started without it. Without
#: privilege escalation the process does not get it, so the pod opens the low ports for every user.
_WITHOUT_ROOT = {
    "legacySecurityContext": False,
    "podSecurityContext": {
        "runAsNonRoot": True,
        "seccompProfile": {"type": "RuntimeDefault"},
        "sysctls": [{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}],
    },
    "securityContext": {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]},
    },
}


def _build_values(network: Network, cluster: Cluster, endpoints: Sequence[Endpoint]) -> dict[str, object]:
    ports = ports_of(endpoints)
    # only the Service lists them, so a new node does not restart the gateway
    tcp_ports = [build_port(cluster, port, port) for port in ports if port not in (80, 443)]
    return {
        "fullnameOverride": NAME,
        "rbac": {"create": True, "security": {"enable": False}},
        "controller": {
            "kind": "DaemonSet",
            **(_WITHOUT_ROOT if network.has_current_defaults else {"image": {"tag": IMAGE_TAG}}),
            # without this the controller writes the nodes' addresses into every Ingress, and external-dns creates
            # records for them. With it, the controller refuses to start unless the Service has a load balancer's address
            "publishService": {"enabled": cluster.gateway_address is None},
            # configuration snippets in annotations would give every user who may change an Ingress the controller's
            # rights
            "extraArgs": {
                "disable-config-keywords": "*",
                # 0.16 would also serve the Gateway API's objects of the cluster
                **({"watch-gateway": "false"} if network.has_current_defaults else {}),
                **_publish_address(network, cluster),
            },
            "ingressClass": "haproxy",
            "ingressClassResource": {"enabled": True, "default": False},
            "readinessProbe": READINESS_PROBE,
            "service": {
                "type": cluster.gateway_service,
                # a DaemonSet has a pod on every node that receives traffic, so the clients' source addresses can be
                # kept
                "externalTrafficPolicy": "Local",
                "httpPorts": [build_port(cluster, 80, "http")] if 80 in ports else [],
                "httpsPorts": [build_port(cluster, 443, "https")] if 443 in ports else [],
                **({"extraPorts": tcp_ports} if tcp_ports else {}),
                "annotations": service_annotations(network, cluster, endpoints),
                **build_source_ranges(network),
            },
            **placement_values(network),
        },
    }


def _publish_address(network: Network, cluster: Cluster) -> dict[str, str]:
    """Return the arguments that put the public address into each Ingress, or no address: 0.14 has no option for it."""
    if cluster.gateway_address is None:
        return {}
    return {"publish-address": cluster.gateway_address} if network.has_current_defaults else {"update-status": "false"}


# ---------------------------------------------------------------- routes


def name_gateway(cluster: Cluster) -> str:
    """See `RouteWriter`."""
    return (cluster.existing_gateway.ingress_class if cluster.existing_gateway else None) or "haproxy"


def build_route(need: RouteNeed, gateway: str) -> list[Object]:
    """See `RouteWriter`."""
    rules = [(need.host, need.service, need.service_port)]
    route = ingress(need.name, need.namespace, rules, passthrough=need.protocol == "tls", ingress_class=gateway)
    spec = route["spec"]
    annotations = route["metadata"].setdefault("annotations", {})
    annotations[f"{HAPROXY_PREFIX}timeout-server"] = REQUEST_TIMEOUT
    paths = spec["rules"][0]["http"]["paths"]
    if need.paths:
        paths[:] = [{**paths[0], "path": path, "pathType": "Exact"} for path in need.paths]
    if need.protocol == "tcp":  # a host would need a server name, which raw TCP lacks
        annotations[f"{HAPROXY_PREFIX}tcp-service-port"] = str(need.port)
        spec["defaultBackend"] = paths[0]["backend"]
        del spec["rules"]
    if need.certificate:
        spec["tls"] = [{"hosts": [need.host], "secretName": need.certificate}]
    return [route]


# ---------------------------------------------------------------- manifests


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the chart's objects in reduced form [haproxy-ingress-0.14.6/templates]. Raises KeyError for another chart."""
    if step.chart != HAPROXY.name:
        raise KeyError(step.chart)
    controller = step.values["controller"]
    namespace = str(step.namespace)
    service = controller["service"]
    labels = {"app.kubernetes.io/name": NAME, "app.kubernetes.io/instance": step.release}
    prefixes = {"httpPorts": "http", "httpsPorts": "https", "extraPorts": "extra-port"}
    ports = [
        {"name": f"{prefix}-{port['port']}", **port}
        for key, prefix in prefixes.items()
        for port in service.get(key, ())
    ]
    return (
        service_account(NAME, namespace),
        config_map(NAME, namespace, {"healthz-port": "10253", "stats-port": "1936", **controller.get("config", {})}),
        cluster_role(
            NAME,
            [
                rule([""], ["configmaps", "endpoints", "nodes", "pods", "secrets", "services"], "list", "watch"),
                rule(["networking.k8s.io"], ["ingresses", "ingressclasses"], "get", "list", "watch"),
                rule(["networking.k8s.io"], ["ingresses/status"], "update"),
                rule([""], ["events"], "create", "patch"),
            ],
        ),
        cluster_role_binding(NAME, role=NAME, account=NAME, namespace=namespace),
        role(NAME, namespace, [rule([""], ["configmaps", "endpoints"], "get", "create", "update")]),
        role_binding(NAME, namespace, role=NAME, account=NAME),
        ingress_class(controller["ingressClass"], "haproxy-ingress.github.io/controller"),
        gateway_service(meta(NAME, namespace, labels), labels, ports, service),
        build_workload("DaemonSet", NAME, namespace, add_placement(_build_pod(labels, step), controller)),
    )


def _build_pod(labels: dict[str, str], step: ReleaseStep) -> MutableObject:
    controller = step.values["controller"]
    namespace = step.namespace
    tag = controller.get("image", {}).get("tag", f"v{step.chart_version}")
    ports = {"http": 80, "https": 443, "stats": 1936, "healthz": 10253}
    server = {
        **container("haproxy-ingress", f"quay.io/jcmoraisjr/haproxy-ingress:{tag}", ports=ports),
        "args": [
            f"--configmap={namespace}/{NAME}",
            f"--ingress-class={controller['ingressClass']}",
            "--sort-backends",
            *([f"--publish-service={namespace}/{NAME}"] if controller["publishService"]["enabled"] else []),
            *(f"--{name}={value}" for name, value in controller["extraArgs"].items() if name == "publish-address"),
        ],
        "readinessProbe": {"httpGet": {"path": "/healthz", "port": 10253}, **controller["readinessProbe"]},
    }
    template = pod(labels, NAME, [server])
    if "podSecurityContext" in controller:
        template["spec"]["securityContext"] = copy.deepcopy(controller["podSecurityContext"])
        template["spec"]["containers"][0]["securityContext"] = copy.deepcopy(controller["securityContext"])
    return template
