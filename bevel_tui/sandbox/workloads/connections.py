"""Connections of pods: to other components, and to the name service, which network policies may forbid."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit

from bevel_tui.reachability.dns_records import is_ip
from bevel_tui.records.objects import JsonView, Object, Pod, matches_selector
from bevel_tui.sandbox.workloads.fake_probe_pod import InsideFaults
from bevel_tui.sandbox.workloads.service_backends import Unreachable, in_cluster
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World
from bevel_tui.sandbox.workloads.watch_cache import WatchCache

#: whether a client accepts a server's certificate (PEM)
Accepts = Callable[[bytes], bool]


def reached(world: World, site: Site, namespace: str, host: str, port: int) -> Component | None:
    """The component that a connection from a pod in `namespace` of `site` reaches. None if it is refused or times
    out.

    Names outside the cluster are resolved in the sandbox's zones. These connections pass a gateway, which reads the
    TLS server name if its routes require it.
    """
    with suppress(Unreachable):
        local = in_cluster(world, site, host, port, namespace)
        component = local or _through_gateway(world, site, host, port, world.tcp_route)
        return None if component is None or is_hung(world, component) else component
    return None


def reached_by_http(world: World, site: Site, namespace: str, url: str, accepts: Accepts) -> Component | None:
    """The component that receives an HTTP request to `url` from a pod in `namespace` of `site`. None if there is
    none, if only one side uses TLS, or if the client does not accept the certificate (PEM)."""
    parts = urlsplit(url)
    secure = parts.scheme == "https"
    host = parts.hostname or ""
    port = parts.port or (443 if secure else 80)
    with suppress(Unreachable):
        local = in_cluster(world, site, host, port, namespace)
        if local is not None:
            certificate = local.certificate if local.tls else None
            return local if local.tls == secure and (certificate is None or accepts(certificate)) else None
        route = world.http_route and partial(world.http_route, accepts=accepts if secure else None)
        return _through_gateway(world, site, host, port, route)
    return None


def is_hung(world: World, component: Component) -> bool:
    """Whether a component accepts connections without answering."""
    return world.active_faults.is_hung(component.site.name, component.pod, component.serves.port)


def can_connect(source: Site, target: Site) -> bool:
    """Whether the pods of one cluster can open connections to the gateway of another."""
    return source is target or not InsideFaults(source).path(f"127.101.{target.number}.1:443")


def are_separated(first: Site, second: Site) -> bool:
    """Whether neither cluster reaches the other's gateway. Nodes use a connection in both directions, whoever opened it."""
    return not can_connect(first, second) and not can_connect(second, first)


def _through_gateway(
    world: World, site: Site, host: str, port: int, route: Callable[..., Component | None] | None
) -> Component | None:
    if route is None:
        return None
    faults = InsideFaults(site)
    addresses = faults.names(host)
    if addresses is None:
        addresses = [host] if is_ip(host) else sorted(world.names.addresses(host))
    open_ways = (address for address in addresses if faults.path(f"{address}:{port}") is None)
    return next((component for address in open_ways if (component := route(address, port, host))), None)


#: the address of the name service, and the labels of its pods and their namespace
ADDRESS = "10.96.0.10"
_PODS = {"k8s-app": "kube-dns"}
_SPACE = {"kubernetes.io/metadata.name": "kube-system"}
_PORTS = {None, 53, "53", "dns"}


def resolves(view: WatchCache, pod: Object) -> bool:
    """Whether the network policies allow a pod to use the name service: no policy restricts its egress, or one allows
    it."""
    labels = Pod(pod).labels
    holding = [
        policy["spec"]
        for policy in view.all("NetworkPolicy", pod["metadata"]["namespace"])
        if "Egress" in (policy["spec"].get("policyTypes") or (("Egress",) if policy["spec"].get("egress") else ()))
        and matches_selector(JsonView(policy).part("spec", "podSelector"), labels)
    ]
    return not holding or any(_rule_allows_dns(rule) for spec in holding for rule in spec.get("egress") or ())


def _rule_allows_dns(rule: Object) -> bool:
    ports = rule.get("ports") or ()
    peers = rule.get("to") or ()
    allows_port = any(port.get("port") in _PORTS and port.get("protocol", "TCP") == "UDP" for port in ports)
    return (not ports or allows_port) and (not peers or any(map(_peer_reaches_dns, peers)))


def _peer_reaches_dns(peer: Object) -> bool:
    """Whether a peer of a rule includes the name service. Without a namespaceSelector, it selects only pods in the
    policy's namespace."""
    block = peer.get("ipBlock")
    if block:
        inside = ip_address(ADDRESS) in ip_network(block["cidr"], strict=False)
        return inside and not any(ip_address(ADDRESS) in ip_network(each, strict=False) for each in block.get("except") or ())  # fmt: skip
    space = peer.get("namespaceSelector")
    pods = JsonView(peer).part("podSelector")
    return space is not None and matches_selector(space, _SPACE) and matches_selector(pods, _PODS)
