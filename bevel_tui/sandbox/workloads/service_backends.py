"""Resolves Services and in-cluster hostnames to the simulated components behind them, including their certificates."""

from __future__ import annotations

import base64
from dataclasses import replace

from bevel_tui.charts.pod_behaviour import ServedPort
from bevel_tui.kubernetes_objects.cluster_dns import COREDNS, DEFAULT_DOMAIN, list_cluster_domains, strip_service_suffix
from bevel_tui.records.objects import Object, Pod
from bevel_tui.sandbox.workloads.behaviour_lookup import ContainerBehaviourMatch
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.services import target_port
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World


class Unreachable(Exception):  # noqa: N818 - named after the condition
    """Raised when no component responds at an address. The message imitates a real client's dial error."""


def endpoint_pods(site: Site, service: Object) -> list[Object]:
    """Return the ready pods in a Service's EndpointSlices."""
    namespace = service["metadata"]["namespace"]
    name = service["metadata"]["name"]
    ready_pods: list[Object] = []
    for endpoint_slice in site.view.read_all("EndpointSlice", namespace):
        if endpoint_slice.labels.get("kubernetes.io/service-name") != name:
            continue
        for endpoint in endpoint_slice.parts("endpoints"):
            target = endpoint.part("targetRef")
            if endpoint.part("conditions").get("ready", True) and target.get("kind") == "Pod":
                pod = site.view.get("Pod", namespace, target["name"])
                if pod is not None:
                    ready_pods.append(pod)
    return ready_pods


def find_service_component(world: World, site: Site, namespace: str, name: str, port: int | str) -> Component:
    """Return the component behind a Service port, or raise Unreachable."""
    service = site.view.get("Service", namespace, name)
    if service is None:
        raise Unreachable("no such host")
    entry = next((p for p in service["spec"].get("ports") or () if port in {p["port"], p.get("name")}), None)
    if entry is None:
        raise Unreachable(
            "i/o timeout" if service["spec"].get("clusterIP") != "None" else "connect: connection refused"
        )
    for pod in endpoint_pods(site, service):
        number = target_port(entry, pod)
        component = None if number is None else find_pod_component(world, site, pod, number)
        if component is not None:
            return component
    raise Unreachable("connect: connection refused")


def find_pod_component(world: World, site: Site, pod: Object, port: int) -> Component | None:
    """Return the component that listens on a pod's port, or None if there is none."""
    if world.only_ports and world.only_ports.get(pod["metadata"]["uid"], port) != port:
        return None
    workload = Pod(pod).workload
    is_known_chart = False
    for container in pod["spec"].get("containers") or ():
        part = world.catalogue.find(workload.kind, workload.name, container["name"])
        is_known_chart = is_known_chart or part is not None
        container_ports = {p.get("containerPort") for p in container.get("ports") or ()}
        for serves in part.behaviour.serves if part else ():
            if part and (serves.port == port or (serves.port == 0 and port in container_ports)):
                if serves.after and world.clock.now() < world.ready_since[pod["metadata"]["uid"]] + serves.after:
                    return None
                return _build_component(world, site, pod, part, replace(serves, port=port))
    if is_known_chart:
        return None
    # Containers from unknown charts serve plain HTTP on their declared ports.
    declared = {p.get("containerPort") for c in pod["spec"].get("containers") or () for p in c.get("ports") or ()}
    return Component(site, pod, ServedPort(port, "http")) if port in declared or not declared else None


def _build_component(
    world: World, site: Site, pod: Object, part: ContainerBehaviourMatch, serves: ServedPort
) -> Component:
    if serves.tls is None:
        return Component(site, pod, serves)
    name, certificate, key = serves.tls
    # A server reads its certificate only at startup.
    data = world.startup_tls_secrets.get(str(pod["metadata"].get("uid")), {}).get(part.fill(name))
    if data is None:
        data = dict(site.view.read("Secret", pod["metadata"]["namespace"], part.fill(name)).data)
    if serves.is_tls_optional and not data:
        return Component(site, pod, replace(serves, tls=None))
    pair = (base64.b64decode(data[field]) if field in data else None for field in (certificate, key))
    return Component(site, pod, serves, *pair)


def split_service(host: str, namespace: str) -> tuple[str, str, str | None]:
    """Split an in-cluster hostname (``pod.service.namespace.svc.cluster.local``) into service, namespace and pod."""
    labels = strip_service_suffix(host).split(".")
    if len(labels) == 1:
        return labels[0], namespace, None
    if len(labels) == 2:
        return labels[0], labels[1], None
    return labels[-2], labels[-1], labels[0]


def is_service_name(site: Site, host: str) -> bool:
    """Return whether cluster DNS treats `host` as a Service or one of its pods, taking search domains into account."""
    corefile = site.view.read("ConfigMap", COREDNS.namespace, COREDNS.name).data.get("Corefile", "")
    domains = list_cluster_domains(corefile) or [DEFAULT_DOMAIN]
    if host.removesuffix(".").endswith((".svc", *(f".svc.{domain}" for domain in domains))):
        return True
    return host.count(".") == 1 and site.view.get("Namespace", None, host.partition(".")[2]) is not None


def resolve_in_cluster(world: World, site: Site, host: str, port: int, namespace: str = "default") -> Component | None:
    """Return the component behind an in-cluster hostname, or None if the hostname is external.

    Raise Unreachable if the hostname does not resolve or the connection fails.
    """
    if not is_service_name(site, host if "." in host else f"{host}.{namespace}"):
        if host.removesuffix(".").endswith(f".{DEFAULT_DOMAIN}"):
            raise Unreachable("no such host")
        return None
    service, service_namespace, pod = split_service(host, namespace)
    if pod is None:
        return find_service_component(world, site, service_namespace, service, port)
    pod_object = site.view.get("Pod", service_namespace, pod)
    component = find_pod_component(world, site, pod_object, port) if pod_object and is_ready(pod_object) else None
    if component is None:
        raise Unreachable("no such host" if pod_object is None else "connect: connection refused")
    return component
