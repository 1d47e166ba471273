"""The listeners that a Gateway needs for a network's routes. Pure.

The Gateway has another owner, so a proposal only adds to it, and takes no host name from the owner's routes.
[Gateway API: Listener, AllowedRoutes, ParentReference]
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.records.gateways.route_needs import RouteNeed, choose_kind
from bevel_tui.records.gateways.routes import Route, covers_host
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
_KINDS = {"HTTP": "HTTPRoute", "HTTPS": "HTTPRoute", "TLS": "TLSRoute", "TCP": "TCPRoute"}
#: the protocols that can share a port with each protocol
_COMPATIBLE = {"HTTP": {"HTTP"}, "HTTPS": {"HTTPS", "TLS"}, "TLS": {"HTTPS", "TLS"}, "TCP": set()}

#: the labels of namespaces by their names
NamespaceLabels = Mapping[str, Mapping[str, str]]


def list_listeners(gateway: Object, port: int | None) -> list[Object]:
    """The listeners on a TCP port."""
    listeners = get_spec(gateway).get("listeners") or ()
    return [listener for listener in listeners if listener["port"] == port and listener["protocol"] != "UDP"]


def find_listener(gateway: Object, port: int | None, host: str) -> Object | None:
    """The listener that gets the connections for a host and port: the one with the most specific name."""
    matching = (each for each in list_listeners(gateway, port) if covers_host(each.get("hostname") or "*", host))
    return max(matching, key=lambda listener: _rank(listener.get("hostname") or "*"), default=None)


def _rank(pattern: str) -> tuple[bool, int]:
    return "*" not in pattern, len(pattern)


def list_parents(gateway: Object, route: Route) -> list[Object]:
    """The listeners that a route asks for, by their name, by their port, or all that carry its kind."""
    return [
        listener
        for listener in get_spec(gateway).get("listeners") or ()
        if route.listener in (None, listener["name"]) and route.port in (None, listener["port"])
        if _KINDS.get(listener["protocol"]) == route.kind
    ]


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


def find_carrier(gateway: Object, need: RouteNeed) -> Object | None:
    """The listener for a need, if it has the right protocol and certificate. It may not admit the namespace."""
    listener = find_listener(gateway, need.port, need.host)
    if listener is None or listener["protocol"] != _PROTOCOLS[need.protocol]:
        return None
    if need.protocol == "tls" and (listener.get("tls") or {}).get("mode") != "Passthrough":
        return None
    if need.certificate and (need.namespace, need.certificate) not in list_certificates(gateway, listener):
        return None
    return listener


def is_served(gateway: Object, need: RouteNeed, labels: NamespaceLabels) -> bool:
    """Whether a listener carries a need and admits its route."""
    listener = find_carrier(gateway, need)
    return listener is not None and is_admitted(gateway, listener, choose_kind(need), need.namespace, labels)


def find_admitting_labels(gateway: Object, need: RouteNeed, labels: NamespaceLabels) -> dict[str, str]:
    """The further labels with which the need's namespace would be admitted. Empty if no addition helps."""
    listener = find_carrier(gateway, need) or {}
    selector = ((listener.get("allowedRoutes") or {}).get("namespaces") or {}).get("selector") or {}
    wanted = dict(selector.get("matchLabels") or {})
    for rule in selector.get("matchExpressions") or ():
        if rule.get("operator") in ("In", "Exists"):
            wanted.setdefault(rule["key"], (rule.get("values") or ["true"])[0])
    present = {**labels.get(need.namespace, {}), NAMESPACE_LABEL: need.namespace}
    added = {key: value for key, value in wanted.items() if key not in present}
    return added if is_served(gateway, need, {need.namespace: {**present, **added}}) else {}


def list_missing_listeners(
    gateway: Object,
    needs: Sequence[RouteNeed],
    domain: str | None,
    labels: NamespaceLabels,
    others: Iterable[Route] = (),
) -> list[Object]:
    """The listeners that the Gateway's owner can add for needs that are not served. `others` are the routes that it has.

    A need gets none if existing listeners leave no room for it.
    """
    others = tuple(others)
    places: dict[tuple[int, str], list[RouteNeed]] = {}
    for need in sorted(needs, key=lambda need: need.port):
        if not is_served(gateway, need, labels) and (hostname := _choose_hostname(gateway, need, domain, others)):
            places.setdefault((need.port, hostname), [])
    for need in needs:  # also those that are served, because a more specific listener takes them over
        for (port, hostname), own_needs in places.items():
            if need.port == port and covers_host(hostname, need.host):
                own_needs.append(need)
    names = {listener["name"] for listener in get_spec(gateway).get("listeners") or ()}
    missing: list[Object] = []
    for (port, hostname), own_needs in places.items():
        base = f"{own_needs[0].namespace}-{port}"
        name = next(each for each in (base, *(f"{base}-{n}" for n in range(2, len(names) + 3))) if each not in names)
        names.add(name)
        missing.append(_build_listener(name, hostname, own_needs))
    return missing


def _choose_hostname(gateway: Object, need: RouteNeed, domain: str | None, others: Sequence[Route]) -> str | None:
    """The widest name of a new listener that gets the need's connections, and none of the other routes'."""
    neighbours = list_listeners(gateway, need.port)
    if any(listener["protocol"] not in _COMPATIBLE[_PROTOCOLS[need.protocol]] for listener in neighbours):
        return None
    if need.protocol == "tcp" or (domain is None and not neighbours):
        return "*"
    current = find_listener(gateway, need.port, need.host)
    taken_hosts = [
        route.host for route in others if any(each["port"] == need.port for each in list_parents(gateway, route))
    ]
    for hostname in (f"*.{domain}", f"*.{need.host.partition('.')[2]}", need.host):
        wins = current is None or _rank(hostname) > _rank(current.get("hostname") or "*")
        if wins and covers_host(hostname, need.host) and not any(covers_host(hostname, host) for host in taken_hosts):
            return hostname
    return None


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
    """What the controller reports about a listener. Empty if it has not."""
    return next((status for status in get_status(gateway).get("listeners") or () if status["name"] == name), {})


def list_refused_listeners(gateway: Object, needs: Sequence[RouteNeed]) -> list[str]:
    """One line for each needed listener that the controller does not serve.

    For a listener with a certificate, only a conflict counts: some controllers refuse it until its Secret exists.
    """
    lines = {}
    for need in needs:
        name = (find_carrier(gateway, need) or {}).get("name", "")
        status = find_listener_status(gateway, name)
        kinds = [entry["kind"] for entry in status.get("supportedKinds") or ()]
        if kinds and choose_kind(need) not in kinds:
            lines[name] = f"{name} (it serves only {', '.join(kinds)})"
        refusals = {("Conflicted", "True")} if need.certificate else {("Conflicted", "True"), ("Accepted", "False")}
        for condition in status.get("conditions") or ():
            is_unsupported = condition.get("reason") == "InvalidRouteKinds" and not kinds
            if is_unsupported or (condition["type"], condition["status"]) in refusals:
                lines[name] = f"{name} ({condition.get('reason')}: {condition.get('message')})"
    return list(lines.values())
