"""Simulates connections from pods to other components and to cluster DNS, which network policies can block."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from ipaddress import ip_address, ip_network
from urllib.parse import urlsplit

from bevel_tui.records.objects import JsonView, Object, Pod, matches_selector
from bevel_tui.sandbox.workloads.fake_probe_pod import InClusterFaults, find_path_failure
from bevel_tui.sandbox.workloads.ingress_policies import describe_any_pod, is_blocked
from bevel_tui.sandbox.workloads.load_balancer_ranges import is_dropped
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World
from bevel_tui.sandbox.workloads.watch_cache import WatchCache
from bevel_tui.text.name_syntax import is_ip

#: Decides whether a client accepts a server's PEM certificate.
Accepts = Callable[[bytes], bool]


def reached(world: World, site: Site, namespace: str, host: str, port: int) -> Component | None:
    """Return the component that a pod in `namespace` reaches at `host` and `port`, or None if the connection fails.

    External hostnames are resolved in the sandbox's DNS zones. Those connections go through a gateway, which inspects
    the TLS server name if its routes require it.
    """
    with suppress(Unreachable):
        local = _connect_in_cluster(world, site, host, port, namespace)
        component = local or _connect_through_gateway(world, site, host, port, world.tcp_route)
        return None if component is None or is_hung(world, component) else component
    return None


def dial_gateway(world: World, site: Site, target: str) -> str:
    """Return the `HopOutcome` of an idle connection from a pod to a public ``host:port``."""
    host, _, port = target.rpartition(":")
    faults = InClusterFaults(site)
    if faults.resolver and not is_ip(host):
        return "no-resolver"
    addresses = _resolve_public_name(world, site, host)
    if not addresses:
        return "no-record"
    if _connect_through_gateway(world, site, host, int(port), world.tcp_route):
        return "ok"
    failure = find_path_failure(world, site, addresses[0], port)
    if failure == "silent" or (failure is None and port == "443"):  # the gateway waits for a TLS handshake
        return "ok"
    return failure or ("closed" if f"{addresses[0]}:{port}" in world.dial else "refused")


def find_http_component(world: World, site: Site, namespace: str, url: str, accepts: Accepts) -> Component | None:
    """Return the component that receives an HTTP request to `url` from a pod in `namespace`.

    Return None if nothing is listening, if only one side uses TLS, or if `accepts` rejects the server's certificate.
    """
    parts = urlsplit(url)
    secure = parts.scheme == "https"
    host = parts.hostname or ""
    port = parts.port or (443 if secure else 80)
    with suppress(Unreachable):
        local = _connect_in_cluster(world, site, host, port, namespace)
        if local is not None:
            certificate = local.certificate if local.tls else None
            return local if local.tls == secure and (certificate is None or accepts(certificate)) else None
        route = world.http_route and partial(world.http_route, accepts=accepts if secure else None)
        return _connect_through_gateway(world, site, host, port, route)
    return None


def is_hung(world: World, component: Component) -> bool:
    """Return whether a component accepts connections but never responds."""
    return world.active_faults.is_hung(component.site.name, component.pod, component.serves.port)


def can_connect(source: Site, target: Site) -> bool:
    """Return whether pods in the `source` cluster can connect to the `target` cluster's gateway."""
    address = f"127.101.{target.number}.1"
    if is_dropped(source, target, address):
        return False
    return source is target or not InClusterFaults(source).path(f"{address}:443")


def are_separated(first: Site, second: Site) -> bool:
    """Return whether neither cluster can reach the other's gateway.

    One direction is enough for ledger nodes, because they use a connection both ways regardless of who opened it.
    """
    return first is not second and not can_connect(first, second) and not can_connect(second, first)


def _connect_in_cluster(world: World, site: Site, host: str, port: int, namespace: str) -> Component | None:
    """Like `resolve_in_cluster`, but also raise Unreachable if a NetworkPolicy drops the connection."""
    component = resolve_in_cluster(world, site, host, port, namespace)
    if component is not None and is_blocked(describe_any_pod(namespace), component):
        raise Unreachable("i/o timeout")
    return component


def _resolve_public_name(world: World, site: Site, host: str) -> list[str]:
    addresses = InClusterFaults(site).names(host)
    if addresses is not None:
        return addresses
    return [host] if is_ip(host) else sorted(world.names.addresses(host))


def _connect_through_gateway(
    world: World, site: Site, host: str, port: int, route: Callable[..., Component | None] | None
) -> Component | None:
    if route is None:
        return None
    addresses = _resolve_public_name(world, site, host)
    reachable_addresses = (address for address in addresses if find_path_failure(world, site, address, port) is None)
    for address in reachable_addresses:
        if component := route(address, port, host):
            return component
    return None


#: The address of cluster DNS, and the labels of its pods and namespace.
ADDRESS = "10.96.0.10"
_DNS_POD_LABELS = {"k8s-app": "kube-dns"}
_DNS_NAMESPACE_LABELS = {"kubernetes.io/metadata.name": "kube-system"}
_DNS_PORTS = {None, 53, "53", "dns"}


def resolves(view: WatchCache, pod: Object) -> bool:
    """Return whether network policies allow a pod to query cluster DNS.

    This is the case if no policy restricts the pod's egress, or if at least one policy allows DNS.
    """
    labels = Pod(pod).labels
    egress_policies = [
        policy["spec"]
        for policy in view.all("NetworkPolicy", pod["metadata"]["namespace"])
        if "Egress" in (policy["spec"].get("policyTypes") or (("Egress",) if policy["spec"].get("egress") else ()))
        and matches_selector(JsonView(policy).part("spec", "podSelector"), labels)
    ]
    return not egress_policies or any(
        _rule_allows_dns(rule) for spec in egress_policies for rule in spec.get("egress") or ()
    )


def _rule_allows_dns(rule: Object) -> bool:
    ports = rule.get("ports") or ()
    peers = rule.get("to") or ()
    allows_port = any(port.get("port") in _DNS_PORTS and port.get("protocol", "TCP") == "UDP" for port in ports)
    return (not ports or allows_port) and (not peers or any(map(_peer_reaches_dns, peers)))


def _peer_reaches_dns(peer: Object) -> bool:
    """Return whether a peer in an egress rule includes cluster DNS.

    A peer without a namespaceSelector only selects pods in the policy's own namespace.
    """
    block = peer.get("ipBlock")
    if block:
        inside = ip_address(ADDRESS) in ip_network(block["cidr"], strict=False)
        return inside and not any(ip_address(ADDRESS) in ip_network(each, strict=False) for each in block.get("except") or ())  # fmt: skip
    namespace_selector = peer.get("namespaceSelector")
    pod_selector = JsonView(peer).part("podSelector")
    return (
        namespace_selector is not None
        and matches_selector(namespace_selector, _DNS_NAMESPACE_LABELS)
        and matches_selector(pod_selector, _DNS_POD_LABELS)
    )
