"""Determine how a change to a Service, route or NetworkPolicy affects who can connect.

Cloud providers and gateways interpret annotations and route fields in their own ways. Every difference therefore counts
as widening access, unless it is known to restrict access or to be unrelated. It needs consent if it is known to lift a
restriction, and is only a warning otherwise, because a repair of a broken route must not need consent.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from itertools import product

from bevel_tui.network.access.widening import RANGES_FIELD
from bevel_tui.plan.decide.effects.audiences import ANY_POD, name_audience, name_peers, split_by_namespace
from bevel_tui.records.effects import ACCESS_WIDENS, Announced, Kind
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.gateways.routes import SSL_REDIRECT, Backend, Route, read_routes
from bevel_tui.records.objects import JsonView, KubeObject, KubeService, Object
from bevel_tui.text.address_ranges import admits_more, is_within

#: routes, and the objects that publish their hostnames and ports
ROUTING_KINDS = frozenset({*ROUTE_KINDS, "Host", "Listener"})
ACCESS_KINDS = frozenset({"Service", "NetworkPolicy", *ROUTING_KINDS})
_PEER_FIELDS = {"ingress": "from", "egress": "to"}
_EXPOSED_TYPES = ("LoadBalancer", "NodePort")
_UNRELATED_ANNOTATION = re.compile(
    r"(meta\.helm\.sh|helm\.sh|kubectl\.kubernetes\.io|external-dns(\.alpha)?\.kubernetes\.io|prometheus\.io)/|.*timeout"
)
#: matches the ``name=value`` of annotations that restrict access when added
_RESTRICTING_ANNOTATION = re.compile(r".*(-internal=true|=internal|(source-ranges?|allowlist)=.+)", re.IGNORECASE)
#: matches the names of further annotations that say who may connect, and the ``name=value`` of those that publish
_GUARDING_ANNOTATION = re.compile(r".*(auth-|(white|deny)list|security-groups?|firewall|waf)", re.IGNORECASE)
_PUBLISHING_ANNOTATION = re.compile(r".*-scheme=internet-facing", re.IGNORECASE)
#: route fields that can only restrict access when added
_RESTRICTING_FIELDS = frozenset({"sectionName", "tls", "host", "hostname", "hostnames"})
#: the strictest `requestPolicy.insecure` of a Host
_REJECT_PLAIN_HTTP = {"action": "Reject"}
#: route lists of which a request needs only one entry, so that a shorter list matches fewer requests
_ALTERNATIVES = frozenset({"rules", "paths", "matches", "hostnames", "parentRefs"})
#: route lists of which a request must match every entry
_CONDITIONS = frozenset({"headers", "queryParams"})
#: the fields of a rule or path that determine what happens to a matching request
_HANDLING_FIELDS = ("filters", "backendRefs", "backend")


@dataclass(frozen=True, slots=True)
class AccessChange:
    """A change in who can connect. `sentence` and `result` contain the placeholders ``{objects}`` and ``{cluster}``."""

    code: str
    kind: Kind
    sentence: str
    result: str = ""
    #: the preset field that usually causes the change
    field: str = ""


def _warn(audience: str, reason: str, result: str = "") -> AccessChange:
    way = "through {objects} in {cluster}"
    return AccessChange(
        "access-widens",
        "warning",
        f"{audience} may gain access {way}, because {reason}",
        f"{audience} may have gained access {way}, because {result or reason}",
    )


def _describe_allowed_traffic(direction: str, audience: str, kind: Announced) -> AccessChange:
    """Describe the connections that a NetworkPolicy newly allows."""
    if direction == "ingress":
        sentence = f"{audience} can also connect to the network's pods in {{cluster}} ({{objects}})"
    else:
        sentence = f"the network's pods in {{cluster}} can also connect to {audience} ({{objects}})"
    return AccessChange("access-widens", kind, sentence)


def compare_access(
    kind: str, before: Object | None, after: Object | None, guarded: Collection[Backend] = ()
) -> Iterator[AccessChange]:
    """Yield the access changes caused by changing one object. None means that the object does not exist.

    The `guarded` backends reject clients without a token.
    """
    if kind == "NetworkPolicy":
        yield from _compare_policies(before, after)
    elif kind not in ACCESS_KINDS or after is None:
        return
    elif before is None:
        if kind != "Service" or _is_exposed(KubeService(after)):
            sentence = f"{name_audience(kind, after)} can also connect through {{objects}} in {{cluster}}"
            yield AccessChange("access-widens", "note", sentence)
    elif kind == "Service":
        yield from _compare_services(KubeService(before), KubeService(after), name_audience(kind, after))
    else:
        is_guarded = _is_newly_guarded(kind, before, after, guarded)
        ignored = (SSL_REDIRECT,) if is_guarded else ()  # the route served plain HTTP without a token before
        yield from _compare_annotations(KubeObject(before), KubeObject(after), name_audience(kind, after), ignored)
        if not _is_restriction(before.get("spec"), after.get("spec")) and not is_guarded:
            yield _warn(name_audience(kind, after), "the routing rules change", "the routing rules changed")


def _is_newly_guarded(kind: str, before: Object, after: Object, guarded: Collection[Backend]) -> bool:
    """Return whether a route keeps its gateway, hosts and paths, and starts sending all requests to `guarded` backends."""
    if kind not in ROUTE_KINDS:
        return False
    old_routes = [route for route in read_routes(kind, [before]) if route.backend not in guarded]
    new_routes = list(read_routes(kind, [after]))
    for new in new_routes:
        if new.backend not in guarded or not any(_has_same_entrance(old, new) for old in old_routes):
            return False
    return bool(new_routes)


def _has_same_entrance(old: Route, new: Route) -> bool:
    """Return whether two routes match the same requests. A token needs TLS, so it may add that on another listener."""
    has_same_path = (old.path, old.is_exact_path) == (new.path, new.is_exact_path)
    keeps_tls = old.certificate is None or new.certificate is not None
    return (old.gateway, old.host) == (new.gateway, new.host) and has_same_path and keeps_tls


def _is_exposed(service: KubeService) -> bool:
    return service.type in _EXPOSED_TYPES or service.spec.flag("externalIPs")


def _compare_services(before: KubeService, after: KubeService, audience: str) -> Iterator[AccessChange]:
    """Yield the changes in external access to a Service.

    In-cluster access is ignored: pods are reachable without a Service, so only network policies control it.
    """
    if not _is_exposed(after):
        if _is_exposed(before):
            yield AccessChange("gateways-narrow", "note", "only pods in {cluster} can connect to {objects}")
        return
    old_type = before.type or "ClusterIP"
    new_type = after.type or "ClusterIP"
    if old_type != new_type:
        yield _warn(audience, f"the type changes from {old_type} to {new_type}", f"the type is now {new_type}")
    opened = _list_ports(after, before)
    if opened:
        sentence = f"{audience} can also connect to {_format_ports(opened)} of {{objects}} in {{cluster}}"
        yield AccessChange("access-widens", "note", sentence)
    closed = _list_ports(before, after)
    if closed:
        sentence = f"clients can no longer connect to {_format_ports(closed)} of {{objects}} in {{cluster}}"
        yield AccessChange("gateways-narrow", "note", sentence)
    node_ports = _list_node_ports(after)
    if (old_type, new_type) == ("NodePort", "LoadBalancer") and node_ports:
        sentence = (
            f"the node ports of {{objects}} in {{cluster}} ({', '.join(node_ports)}) stay open, and source ranges "
            "do not apply to them; remove the port forwarding from your router"
        )
        yield AccessChange("node-ports-stay", "warning", sentence)
    for field in ("externalIPs", "loadBalancerClass", "loadBalancerIP"):
        if before.spec.get(field) != after.spec.get(field):
            yield _warn(audience, f"{field} changes")
    yield from _compare_annotations(before, after, audience)
    yield from _compare_source_ranges(before, after)


def _list_ports(service: KubeService, other: KubeService) -> list[str]:
    """Return the ports that `service` has and `other` does not.

    For a NodePort Service, a port with a different node port counts as well.
    """
    other_ports = {(port.number("port"), port.text("protocol") or "TCP"): port for port in other.ports}
    names = []
    for port in service.ports:
        same = other_ports.get((port.number("port"), port.text("protocol") or "TCP"))
        is_node_port = service.type == "NodePort" and port.flag("nodePort")
        if same is None or (is_node_port and same.get("nodePort") != port["nodePort"]):
            names.append(f"{port['port']} (node port {port['nodePort']})" if is_node_port else str(port.get("port")))
    return list(dict.fromkeys(names))


def _list_node_ports(service: KubeService) -> list[str]:
    numbers = {port.number("nodePort") for port in service.ports if port.flag("nodePort")}
    return [str(number) for number in sorted(numbers)]


def _format_ports(ports: list[str]) -> str:
    return f"port{'s' if len(ports) > 1 else ''} {', '.join(ports)}"


def _compare_source_ranges(before: KubeService, after: KubeService) -> Iterator[AccessChange]:
    old = _list_source_ranges(before)
    new = _list_source_ranges(after)
    if admits_more(new, old):
        sentence = (
            f"the gateway in cluster {{cluster}} accepts connections from more addresses: {', '.join(new) or 'all'}"
        )
        yield AccessChange(ACCESS_WIDENS, "risk", sentence, sentence, RANGES_FIELD)
    elif not is_within(old, new):
        sentence = f"the gateway in cluster {{cluster}} accepts only {', '.join(new)}"
        if _list_node_ports(after):
            sentence += (
                " through its load balancer; its node ports stay open to anyone who can reach the Kubernetes nodes"
            )
        yield AccessChange("gateways-narrow", "note", sentence)


def _list_source_ranges(service: KubeService) -> tuple[str, ...]:
    """Return a Service's source ranges if it is a LoadBalancer, since no other type enforces them."""
    return service.spec.texts("loadBalancerSourceRanges") if service.type == "LoadBalancer" else ()


def _compare_annotations(
    before: KubeObject, after: KubeObject, audience: str, ignored: Collection[str] = ()
) -> Iterator[AccessChange]:
    """Yield each annotation change that may widen access.

    Values are never shown, because annotations can contain credentials.
    """
    for name in sorted({**before.annotations, **after.annotations}):
        old = before.annotations.get(name)
        new = after.annotations.get(name)
        if old == new or name in ignored or _UNRELATED_ANNOTATION.match(name):
            continue
        is_restricting = new is not None and bool(_RESTRICTING_ANNOTATION.fullmatch(f"{name}={new}"))
        if old is not None:
            verb = "is removed" if new is None else "changes"
            change = _warn(audience, f"annotation {name} {verb}", f"annotation {name} changed")
            was_guard = _RESTRICTING_ANNOTATION.fullmatch(f"{name}={old}") or _GUARDING_ANNOTATION.match(name)
            is_narrower = is_restricting and is_within(str(new).split(","), old.split(","))
            yield replace(change, kind="risk") if was_guard and not is_narrower else change
        elif not is_restricting:
            change = _warn(audience, f"annotation {name} is added", f"annotation {name} was added")
            yield replace(change, kind="risk") if _PUBLISHING_ANNOTATION.fullmatch(f"{name}={new}") else change


def _is_restriction(before: object, after: object, field: str = "") -> bool:
    """Return whether a change to part of a route can only restrict it. `field` is the name of that part.

    Emptying a list of alternatives does not count, because an empty list matches everything.
    """
    if before == after or (field == "insecure" and after == _REJECT_PLAIN_HTTP):
        return True
    if isinstance(before, dict) and isinstance(after, dict):
        keys = before.keys() | (after.keys() - _RESTRICTING_FIELDS)
        return all(_is_restriction(before.get(key), after.get(key), key) for key in keys if "timeout" not in key)
    if not isinstance(before, list) or not isinstance(after, list) or not after:
        return False
    if field in _CONDITIONS:
        return all(condition in after for condition in before)
    if field not in _ALTERNATIVES or _has_fall_through(before, after):
        return False
    return all(any(_is_restriction(old, new) for old in before) for new in after)


def _has_fall_through(before: list[object], after: list[object]) -> bool:
    """Return whether requests for a removed or narrowed rule may reach a rule with other filters or backends."""
    changed = [JsonView(rule) for rule in before if isinstance(rule, dict) and rule not in after]
    remaining = [JsonView(rule) for rule in after if isinstance(rule, dict)]
    for old, new in product(changed, remaining):
        if all(old.get(field) == new.get(field) for field in _HANDLING_FIELDS):
            continue
        for old_path, new_path in product(_list_path_prefixes(old), _list_path_prefixes(new)):
            if old_path.startswith(new_path) or new_path.startswith(old_path):
                return True
    return False


def _list_path_prefixes(rule: JsonView) -> list[str]:
    """Return the paths of an HTTPRoute rule or an Ingress path. "" stands for any path."""
    paths = [match.part("path") for match in rule.parts("matches")]
    prefixes = ["" if path.text("type") == "RegularExpression" else path.text("value") for path in paths]
    return prefixes or [rule.text("path")]


def _compare_policies(before: Object | None, after: Object | None) -> Iterator[AccessChange]:
    if before is None:
        yield from _describe_new_policy(KubeObject(after).spec)
        return
    if after is None:
        yield _warn(ANY_POD, "the policy is deleted", "the policy was deleted")
        return
    old = KubeObject(before).spec
    new = KubeObject(after).spec
    dropped_types = set(old.texts("policyTypes")) - set(new.texts("policyTypes"))
    if old.part("podSelector") != new.part("podSelector") or dropped_types:
        yield _warn(ANY_POD, "the policy applies to different pods or directions")
    for direction, peers in _PEER_FIELDS.items():
        old_rules = old.parts(direction)
        gains = [peer for rule in new.parts(direction) for peer in _list_gaining_peers(rule, old_rules, peers)]
        if gains:
            yield _describe_allowed_traffic(direction, name_peers(gains), "warning")


def opens_only_ports(before: Object, after: Object) -> bool:
    """Return whether a NetworkPolicy allows more traffic, but only with peers that it already allowed on some port."""
    old = KubeObject(before).spec
    new = KubeObject(after).spec
    if (old.part("podSelector"), old.texts("policyTypes")) != (new.part("podSelector"), new.texts("policyTypes")):
        return False
    has_gains = False
    for direction, peers in _PEER_FIELDS.items():
        old_rules = old.parts(direction)
        for peer in (peer for rule in new.parts(direction) for peer in _list_gaining_peers(rule, old_rules, peers)):
            if not any(_has_peer(rule.parts(peers), peer) for rule in old_rules):
                return False
            has_gains = True
    return has_gains


def opens_only_listed_ports(before: Object, after: Object, numbers: Collection[int | str]) -> bool:
    """Return whether a NetworkPolicy only lets its current clients reach more TCP ports, all of them in `numbers`."""
    ports = [{"port": number} for number in numbers]
    if not ports or not opens_only_ports(before, after):
        return False
    old = KubeObject(before).spec
    tolerated = {"spec": {**old, "ingress": [*old.get("ingress", ()), {"ports": ports}]}}
    return not any(_compare_policies(tolerated, after))


def _describe_new_policy(spec: JsonView) -> Iterator[AccessChange]:
    """Policies are additive, so each rule of a new one allows traffic that the existing policies may deny."""
    for direction, peers in _PEER_FIELDS.items():
        rules = spec.parts(direction)
        audience = name_peers(peer for rule in rules for peer in rule.parts(peers) or [None])
        is_open = any(_is_open_to_all(rule.parts(peers)) for rule in rules)
        if rules:
            yield _describe_allowed_traffic(direction, audience, "warning" if is_open else "note")


def _is_open_to_all(peers: tuple[JsonView, ...]) -> bool:
    for peer in peers:
        is_any_pod = "namespaceSelector" in peer and not any(peer.values())
        if is_any_pod or peer.part("ipBlock").text("cidr").endswith("/0"):
            return True
    return not peers


def _list_gaining_peers(rule: JsonView, old_rules: tuple[JsonView, ...], peers: str) -> Iterator[JsonView | None]:
    """Yield the peers for which `rule` allows a port that the old rules do not. None stands for all peers."""
    single_peers: list[JsonView | None] = [part for peer in rule.parts(peers) for part in split_by_namespace(peer)]
    for peer in single_peers or [None]:
        own_rules = [old for old in old_rules if _has_peer(old.parts(peers), peer)]
        for port in rule.parts("ports") or [None]:
            if not any(_has_port(old.parts("ports"), port) for old in own_rules):
                yield peer


def _has_port(ports: tuple[JsonView, ...], port: JsonView | None) -> bool:
    return not ports or (
        port is not None and any({"protocol": "TCP", **port} == {"protocol": "TCP", **old} for old in ports)
    )


def _has_peer(peers: tuple[JsonView, ...], peer: JsonView | None) -> bool:
    return not peers or (peer is not None and any(_is_part_of(peer, old) for old in peers))


def _is_part_of(peer: JsonView, old: JsonView) -> bool:
    if peer == old:
        return True
    if peer.keys() != old.keys() or "ipBlock" in peer:
        return False
    return all(_is_as_strict(peer.part(selector), old.part(selector)) for selector in peer)


def _is_as_strict(selector: JsonView, old: JsonView) -> bool:
    """Return whether a label selector is at least as strict as the old one."""

    def is_implied(condition: JsonView) -> bool:
        return any(
            new == condition
            or (
                (new.text("key"), new.text("operator"), condition.text("operator"))
                == (condition.text("key"), "In", "In")
                and set(new.texts("values")) <= set(condition.texts("values"))
            )
            for new in selector.parts("matchExpressions")
        )

    has_labels = old.mapping("matchLabels").items() <= selector.mapping("matchLabels").items()
    return has_labels and all(map(is_implied, old.parts("matchExpressions")))
