"""Work out which listeners a Gateway needs for a network's routes. This module does no I/O.

The Gateway is managed outside of bevel-tui, so this module only proposes new listeners, and never one that would take
over a hostname from the owner's routes. [Gateway API: Listener, AllowedRoutes, ParentReference]
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.records.gateways.route_needs import RouteNeed, choose_kind
from bevel_tui.records.gateways.routes import Route, covers_host
from bevel_tui.records.objects import (
    NAMESPACE_LABEL,
    JsonView,
    KubeObject,
    MutableObject,
    Object,
    ObjectCondition,
    matches_selector,
)

_PROTOCOLS = {"http": "HTTP", "ws": "HTTP", "https": "HTTPS", "wss": "HTTPS", "tls": "TLS", "tcp": "TCP"}
_KINDS = {"HTTP": "HTTPRoute", "HTTPS": "HTTPRoute", "TLS": "TLSRoute", "TCP": "TCPRoute"}
#: the protocols that can share a port with each protocol
_COMPATIBLE = {"HTTP": {"HTTP"}, "HTTPS": {"HTTPS", "TLS"}, "TLS": {"HTTPS", "TLS"}, "TCP": set()}

#: namespace name -> labels
NamespaceLabels = Mapping[str, Mapping[str, str]]


def _read_listeners(gateway: Object) -> list[Object]:
    return [listener.json for listener in KubeObject(gateway).spec.parts("listeners")]


def _get_hostname(listener: Object) -> str:
    return listener.get("hostname") or "*"


def list_listeners(gateway: Object, port: int | None) -> list[Object]:
    """Return the Gateway's listeners on a TCP port."""
    return [entry for entry in _read_listeners(gateway) if entry["port"] == port and entry["protocol"] != "UDP"]


def find_listener(gateway: Object, port: int | None, host: str) -> Object | None:
    """Return the listener that receives connections for a host and port, which is the most specific match."""
    matching = (listener for listener in list_listeners(gateway, port) if covers_host(_get_hostname(listener), host))
    return max(matching, key=lambda listener: _rank(_get_hostname(listener)), default=None)


def _rank(pattern: str) -> tuple[bool, int]:
    return "*" not in pattern, len(pattern)


def list_parents(gateway: Object, route: Route) -> list[Object]:
    """Return the listeners that a route attaches to, based on its kind and on the listener name or port that it
    specifies.
    """
    return [
        listener
        for listener in _read_listeners(gateway)
        if route.listener in (None, listener["name"]) and route.port in (None, listener["port"])
        if _KINDS.get(listener["protocol"]) == route.kind
    ]


def is_admitted(gateway: Object, listener: Object, kind: str, namespace: str, labels: NamespaceLabels) -> bool:
    """Return whether a listener accepts routes of the given kind from a namespace."""
    allowed = JsonView(listener).part("allowedRoutes")
    if allowed.flag("kinds") and all(entry["kind"] != kind for entry in allowed.parts("kinds")):
        return False
    scope = allowed.text("namespaces", "from")
    if scope == "Selector":
        return matches_selector(allowed.part("namespaces", "selector"), _list_labels(namespace, labels))
    return scope == "All" or namespace == KubeObject(gateway).namespace


def _list_labels(namespace: str, labels: NamespaceLabels) -> dict[str, str]:
    return {**labels.get(namespace, {}), NAMESPACE_LABEL: namespace}


def list_certificates(gateway: Object, listener: Object) -> list[tuple[str, str]]:
    """Return the (namespace, name) of each Secret that a listener uses to terminate TLS."""
    refs = JsonView(listener).parts("tls", "certificateRefs")
    own_namespace = str(KubeObject(gateway).namespace)
    return [(ref.text("namespace") or own_namespace, ref.text("name")) for ref in refs]


def find_matching_listener(gateway: Object, need: RouteNeed) -> Object | None:
    """Return the listener for a required route if its protocol and certificate match, or None.

    This does not check whether the listener accepts routes from the namespace.
    """
    listener = find_listener(gateway, need.port, need.host)
    if listener is None or listener["protocol"] != _PROTOCOLS[need.protocol]:
        return None
    if need.protocol == "tls" and JsonView(listener).text("tls", "mode") != "Passthrough":
        return None
    if need.certificate and (need.namespace, need.certificate) not in list_certificates(gateway, listener):
        return None
    return listener


def is_served(gateway: Object, need: RouteNeed, labels: NamespaceLabels) -> bool:
    """Return whether the Gateway has a matching listener that accepts the required route."""
    listener = find_matching_listener(gateway, need)
    return listener is not None and is_admitted(gateway, listener, choose_kind(need), need.namespace, labels)


def find_admitting_labels(gateway: Object, need: RouteNeed, labels: NamespaceLabels) -> dict[str, str]:
    """Return the labels to add to the route's namespace so that the listener accepts the route.

    The result is empty if adding labels would not help.
    """
    selector = JsonView(find_matching_listener(gateway, need)).part("allowedRoutes", "namespaces", "selector")
    wanted = dict(selector.mapping("matchLabels"))
    for rule in selector.parts("matchExpressions"):
        if rule.text("operator") in ("In", "Exists"):
            wanted.setdefault(rule["key"], (rule.texts("values") or ["true"])[0])
    present = _list_labels(need.namespace, labels)
    added = {key: value for key, value in wanted.items() if key not in present}
    return added if is_served(gateway, need, {need.namespace: {**present, **added}}) else {}


def list_missing_listeners(
    gateway: Object,
    needs: Sequence[RouteNeed],
    domain: str | None,
    labels: NamespaceLabels,
    others: Iterable[Route] = (),
) -> list[Object]:
    """Return the listeners that the Gateway's owner should add so that all required routes are served.

    `others` are the Gateway's existing routes. A listener is omitted if it would conflict with the existing listeners
    or routes.
    """
    others = tuple(others)
    places: dict[tuple[int, str], None] = {}
    for need in sorted(needs, key=lambda need: need.port):
        if is_served(gateway, need, labels):
            continue
        hostname = _choose_hostname(gateway, need, domain, others)
        if hostname:
            places[need.port, hostname] = None
    names = {listener["name"] for listener in _read_listeners(gateway)}
    missing: list[Object] = []
    for port, hostname in places:
        # include routes that are already served, because the more specific listener takes them over
        own_needs = [need for need in needs if need.port == port and covers_host(hostname, need.host)]
        name = _choose_name(f"{own_needs[0].namespace}-{port}", names)
        names.add(name)
        missing.append(_build_listener(name, hostname, own_needs))
    return missing


def _choose_name(base: str, taken_names: set[str]) -> str:
    name = base
    number = 1
    while name in taken_names:
        number += 1
        name = f"{base}-{number}"
    return name


def _choose_hostname(gateway: Object, need: RouteNeed, domain: str | None, others: Sequence[Route]) -> str | None:
    """Return the broadest hostname for a new listener that serves `need` without taking traffic from `others`."""
    neighbours = list_listeners(gateway, need.port)
    if any(listener["protocol"] not in _COMPATIBLE[_PROTOCOLS[need.protocol]] for listener in neighbours):
        return None
    if need.protocol == "tcp" or (domain is None and not neighbours):
        return "*"
    current = find_listener(gateway, need.port, need.host)
    for hostname in (f"*.{domain}", f"*.{need.host.partition('.')[2]}", need.host):
        wins = current is None or _rank(hostname) > _rank(_get_hostname(current))
        if (
            wins
            and covers_host(hostname, need.host)
            and not _would_take_over_routes(gateway, need.port, hostname, others)
        ):
            return hostname
    return None


def _would_take_over_routes(gateway: Object, port: int, hostname: str, routes: Sequence[Route]) -> bool:
    """Return whether a new listener would take over the traffic of any of these routes."""
    covered = [route for route in routes if covers_host(hostname, route.host)]
    return any(parent["port"] == port for route in covered for parent in list_parents(gateway, route))


def _build_listener(name: str, hostname: str, needs: Sequence[RouteNeed]) -> MutableObject:
    first = needs[0]
    listener: MutableObject = {"name": name, "port": first.port, "protocol": _PROTOCOLS[first.protocol]}
    if hostname != "*":
        listener["hostname"] = hostname
    if first.protocol == "tls":
        listener["tls"] = {"mode": "Passthrough"}
    if first.certificate:
        listener["tls"] = {"certificateRefs": [{"namespace": first.namespace, "name": first.certificate}]}
    expression = {"key": NAMESPACE_LABEL, "operator": "In", "values": sorted({need.namespace for need in needs})}
    listener["allowedRoutes"] = {"namespaces": {"from": "Selector", "selector": {"matchExpressions": [expression]}}}
    return listener


def find_listener_status(gateway: Object, name: str) -> Object:
    """Return the status that the controller reports for a listener, or an empty mapping if there is none."""
    statuses = KubeObject(gateway).status.parts("listeners")
    return next((status.json for status in statuses if status["name"] == name), {})


def list_rejected_listeners(gateway: Object, needs: Sequence[RouteNeed]) -> list[str]:
    """Return one line for each required listener that the controller has rejected.

    A listener with a certificate is only reported if it has a conflict, because some controllers reject such a listener
    until its Secret exists.
    """
    lines = {}
    for need in needs:
        name = JsonView(find_matching_listener(gateway, need)).text("name")
        reason = _describe_rejection(JsonView(find_listener_status(gateway, name)), need)
        if reason:
            lines[name] = f"{name} ({reason})"
    return list(lines.values())


def _describe_rejection(status: JsonView, need: RouteNeed) -> str:
    kinds = [entry["kind"] for entry in status.parts("supportedKinds")]
    rejections = {("Conflicted", "True")} if need.certificate else {("Conflicted", "True"), ("Accepted", "False")}
    for condition in reversed(status.parts_as(ObjectCondition, "conditions")):
        is_unsupported = condition.reason == "InvalidRouteKinds" and not kinds
        if is_unsupported or (condition.type, condition.status) in rejections:
            return f"{condition.reason}: {condition.message}"
    if kinds and choose_kind(need) not in kinds:
        return f"only supports {', '.join(kinds)}"
    return ""
