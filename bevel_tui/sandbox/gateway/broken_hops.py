"""Decides how NetworkPolicies and the faults of `faults/path_faults` affect a connection through a gateway."""

from __future__ import annotations

from typing import Literal

from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.gateway.routes import OpenPort, controller_kind
from bevel_tui.sandbox.workloads.fake_probe_pod import InClusterFaults
from bevel_tui.sandbox.workloads.ingress_policies import describe_any_pod, is_blocked
from bevel_tui.sandbox.workloads.shared_state import Component, Site

#: what HAProxy sends when the first bytes on an HTTP port are a TLS handshake or a PROXY header
BAD_REQUEST = b"HTTP/1.1 400 Bad request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
#: what it sends there for a valid request without a route
NOT_FOUND = b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
#: the fault of a cluster that is cut off (`faults/outage`)
OUTAGE = "outage"


def is_port_closed(site: Site, port: OpenPort) -> bool:
    """Return whether a fault keeps a port from accepting connections."""
    return InClusterFaults(site).has("forwarder-down" if port.entry == "address" else "node-port-blocked")


def find_disruption(site: Site, port: OpenPort) -> Literal["close", "bad-request", "plain-http", "silence"] | None:
    """Return what happens to an accepted connection instead of being routed, if anything."""
    faults = InClusterFaults(site)
    if faults.has(OUTAGE):
        return "silence"
    if port.entry != "address":
        return None
    if faults.has("forwarder-wrong-port"):  # HTTP and TLS are swapped, and nothing listens on the other ports
        return "plain-http" if port.port == 443 else "close"
    if faults.has("forwarder-proxy-protocol"):
        # Emissary's TLS port also serves plain HTTP [emissary-ingress/emissary#3979].
        is_http_port = port.port == 80 or (port.port, port.kind) == (443, "ambassador")
        return "bad-request" if is_http_port else "close"
    return "close" if faults.has("node-port-blocked") else None


def is_cut_off(port: OpenPort, component: Component) -> bool:
    """Return whether a gateway cannot reach a component. A load balancer always picks another machine than the node's."""
    is_split = InClusterFaults(component.site).has("pod-network-split")
    if is_split and port.machine != Pod(component.pod).pod_spec.node_name:
        return True
    return is_blocked(_find_gateway_pod(component.site, port), component)


def _find_gateway_pod(site: Site, port: OpenPort) -> Pod | None:
    """Return the pod from which a port's connections reach a component. A node port has none."""
    if port.kind == "gateway-api":  # the simulated controller runs its proxies beside the Gateway
        return describe_any_pod(port.namespace)
    # Other namespaces can have pods with the gateway's image, such as Emissary's conversion webhook.
    pods = site.view.all("Pod", port.namespace)
    return next((Pod(pod) for pod in pods if controller_kind(pod) == port.kind), None)
