"""Say who can connect through a Service, a route or a NetworkPolicy."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.records.objects import JsonView, KubeObject, KubeService, Object
from bevel_tui.text.enumerations import join_names

ANY_POD = "any pod in the cluster"
GATEWAY_CLIENTS = "anyone who can reach the gateway"
_NAMESPACE_NAME = "kubernetes.io/metadata.name"


def name_audience(kind: str, manifest: Object | None) -> str:
    """Return a phrase for everyone whom an object admits."""
    spec = KubeObject(manifest).spec
    if kind == "NetworkPolicy":
        sources = [peer for rule in spec.parts("ingress") for peer in rule.parts("from") or [None]]
        targets = [peer for rule in spec.parts("egress") for peer in rule.parts("to") or [None]]
        return name_peers([*sources, *targets])
    if kind != "Service":
        return GATEWAY_CLIENTS
    if KubeService(manifest).type != "LoadBalancer" or spec.flag("externalIPs"):
        return "anyone who can reach the Kubernetes nodes"
    ranges = spec.texts("loadBalancerSourceRanges")
    return f"clients in {join_names(ranges)}" if ranges else "anyone who can reach the load balancer"


def name_peers(peers: Iterable[JsonView | None]) -> str:
    """Return a phrase for the peers in a NetworkPolicy's rules. None stands for a rule that lists no peers."""
    return join_names(sorted(set(map(_name_peer, peers))))


def split_by_namespace(peer: JsonView) -> list[JsonView]:
    """Split a peer that lists several namespaces into one peer for each of them."""
    names = _list_namespaces(peer.part("namespaceSelector"))
    if len(names) < 2:
        return [peer]
    conditions = [{"key": _NAMESPACE_NAME, "operator": "In", "values": [name]} for name in names]
    return [JsonView({**peer, "namespaceSelector": {"matchExpressions": [each]}}) for each in conditions]


def _list_namespaces(selector: JsonView) -> tuple[str, ...]:
    """Return the namespaces that a selector names, or nothing if it has any other condition."""
    labels = selector.mapping("matchLabels")
    conditions = selector.parts("matchExpressions")
    if not conditions and labels.keys() == {_NAMESPACE_NAME}:
        return (labels[_NAMESPACE_NAME],)
    if not labels and [(each.text("key"), each.text("operator")) for each in conditions] == [(_NAMESPACE_NAME, "In")]:
        return conditions[0].texts("values")
    return ()


def _name_peer(peer: JsonView | None) -> str:
    if peer is None:
        return "any pod or address"
    if "ipBlock" in peer:
        return peer.part("ipBlock").text("cidr")
    pods = f"pods with {_describe_labels(peer.part('podSelector'))}" if peer.part("podSelector") else "pods"
    if "namespaceSelector" not in peer:
        return f"{pods} in the same namespace"
    selector = peer.part("namespaceSelector")
    if names := _list_namespaces(selector):
        return f"{pods} in namespace {join_names(names, 'or')}"
    return f"{pods} in namespaces with {_describe_labels(selector)}" if selector else f"{pods} in any namespace"


def _describe_labels(selector: JsonView) -> str:
    terms = [f"{key}={value}" for key, value in sorted(selector.mapping("matchLabels").items())]
    for condition in selector.parts("matchExpressions"):
        values = f" ({', '.join(condition.texts('values'))})" if condition.flag("values") else ""
        terms.append(f"{condition.text('key')} {condition.text('operator').lower()}{values}")
    return ", ".join(terms) or "any labels"
