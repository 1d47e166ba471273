"""The listeners that a Gateway needs for a network's routes. Pure.

The Gateway has another owner, so the result is text that this owner can paste. [Gateway API: Listener, AllowedRoutes]
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.records.gateways.route_needs import RouteNeed, choose_kind
from bevel_tui.records.gateways.routes import covers_host
from bevel_tui.records.objects import (
    NAMESPACE_LABEL,
    MutableObject,
    Object,
    get_namespace,
    get_spec,
    get_status,
    matches_selector,
)

_PROTOCOLS = {"http": "HTTP", "ws": "HTTP", "https": "HTTPS", "wss": "HTTPS", "tls": "TLS", "tcp": "TCP"}

#: the labels of namespaces by their names
NamespaceLabels = Mapping[str, Mapping[str, str]]


def find_listener(gateway: Object, port: int | None, host: str) -> Object | None:
    """The listener that gets the connections for a host and port: the one with the most specific name."""

    def rank(listener: Object) -> tuple[bool, int]:
        pattern = listener.get("hostname") or "*"
        return "*" not in pattern, len(pattern)

    matching = [
        listener
        for listener in get_spec(gateway).get("listeners") or ()
        if listener["port"] == port and listener["protocol"] != "UDP"
        if covers_host(listener.get("hostname") or "*", host)
    ]
    return max(matching, key=rank, default=None)


def is_admitted(gateway: Object, listener: Object, kind: str, namespace: str, labels: NamespaceLabels) -> bool:
    """Whether a listener takes routes of a kind from a namespace."""
    allowed = listener.get("allowedRoutes") or {}
    if allowed.get("kinds") and all(entry["kind"] != kind for entry in allowed["kinds"]):
        return False
    namespaces = allowed.get("namespaces") or {}
    if namespaces.get("from") == "Selector":
        return matches_selector(
            namespaces.get("selector") or {}, {**labels.get(namespace, {}), NAMESPACE_LABEL: namespace}
        )
    return namespaces.get("from") == "All" or namespace == get_namespace(gateway)


def list_certificates(gateway: Object, listener: Object) -> list[tuple[str, str]]:
    """The (namespace, name) of the Secrets with which a listener ends TLS."""
    refs = (listener.get("tls") or {}).get("certificateRefs") or ()
    return [(str(ref.get("namespace") or get_namespace(gateway)), str(ref["name"])) for ref in refs]


def list_missing_listeners(
    gateway: Object, needs: Sequence[RouteNeed], domain: str | None, labels: NamespaceLabels
) -> list[Object]:
    """The listeners that the Gateway's owner must add. One with the name of an existing listener replaces it."""
    missing: list[Object] = []
    for port in sorted({need.port for need in needs if not _is_served(gateway, need, labels)}):
        listener = _build_listener([need for need in needs if need.port == port], domain)
        for existing in get_spec(gateway).get("listeners") or ():
            if (existing["port"], existing.get("hostname")) == (port, listener.get("hostname")):
                listener["name"] = existing["name"]
        missing.append(listener)
    return missing


def list_refused_listeners(gateway: Object, needs: Sequence[RouteNeed]) -> list[str]:
    """One line for each needed listener that the controller does not accept.

    A listener for a certificate is left out: some controllers refuse it until the deployment has created its Secret.
    """
    used = (find_listener(gateway, need.port, need.host) for need in needs if not need.certificate)
    names = {listener["name"] for listener in used if listener}
    return [
        f"{status['name']} ({condition.get('reason')}: {condition.get('message')})"
        for status in get_status(gateway).get("listeners") or ()
        for condition in status.get("conditions") or ()
        if status["name"] in names and (condition["type"], condition["status"]) == ("Accepted", "False")
    ]


def _is_served(gateway: Object, need: RouteNeed, labels: NamespaceLabels) -> bool:
    listener = find_listener(gateway, need.port, need.host)
    if listener is None or listener["protocol"] != _PROTOCOLS[need.protocol]:
        return False
    if need.protocol == "tls" and (listener.get("tls") or {}).get("mode") != "Passthrough":
        return False
    if need.certificate and (need.namespace, need.certificate) not in list_certificates(gateway, listener):
        return False
    return is_admitted(gateway, listener, choose_kind(need), need.namespace, labels)


def _build_listener(needs: Sequence[RouteNeed], domain: str | None) -> MutableObject:
    """The listener for all needs of one port."""
    first = needs[0]
    listener: MutableObject = {
        "name": f"{first.namespace}-{first.port}",
        "port": first.port,
        "protocol": _PROTOCOLS[first.protocol],
    }
    if first.protocol != "tcp" and domain:
        listener["hostname"] = f"*.{domain}"
    if first.protocol == "tls":
        listener["tls"] = {"mode": "Passthrough"}
    if first.certificate:
        listener["tls"] = {"certificateRefs": [{"namespace": first.namespace, "name": first.certificate}]}
    expression = {"key": NAMESPACE_LABEL, "operator": "In", "values": sorted({need.namespace for need in needs})}
    listener["allowedRoutes"] = {"namespaces": {"from": "Selector", "selector": {"matchExpressions": [expression]}}}
    return listener
