"""Rules NET-POLICY and NET-EGRESS: network policies that isolate a component of the ledger. All policies that select
a pod are combined, and a connection is allowed if one of them allows it [Kubernetes: Network Policies]."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from bevel_tui.diagnosis.finding import Pending, kubectl, make_finding
from bevel_tui.diagnosis.object_fields import find_selected, find_service_pods, selects
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import (
    NAMESPACE_LABEL,
    Object,
    get_labels,
    get_name,
    get_namespace,
    get_spec,
    get_status,
    has_ready_condition,
    matches_selector,
)
from bevel_tui.records.snapshot import ClusterSnapshot

#: the default p2p ports of Besu, GoQuorum and Substrate, and their names in Bevel's charts
_PEER_PORTS, _PEER_PORT_NAMES = (30303, 30333), ("rlpx", "pc-p2p", "p2p")


def report_isolated_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report pods behind Services that accept no connections."""
    cut: dict[str, tuple[Object, list[str]]] = {}
    services = [s for s in snapshot.of("Service") if get_spec(s).get("selector")]
    for pod in snapshot.of("Pod") if snapshot.of("NetworkPolicy") else ():
        if get_status(pod).get("phase") != "Running":
            continue
        served = any(
            get_namespace(s) == get_namespace(pod) and selects(s["spec"]["selector"], get_labels(pod)) for s in services
        )
        holding = _list_ingress_policies(snapshot, pod)
        if served and holding and not any(get_spec(p).get("ingress") for p in holding):
            cut.setdefault(f"{get_namespace(pod)}/{get_name(holding[0])}", (holding[0], []))[1].append(get_name(pod))
    for policy, pods in cut.values():
        orderers = [pod for pod in pods if "orderer" in pod]
        yield make_finding(
            "NET-POLICY",
            snapshot,
            "NetworkPolicy",
            policy,
            f"NetworkPolicy {get_name(policy)} isolates {', '.join(pods[:4])}{' ...' if len(pods) > 4 else ''}: it allows no connections to them."
            + (
                " The ordering service can elect a leader only if more than half of the orderers can connect."
                if orderers
                else ""
            ),
            "Ask the policy's owner to add the ledger's ports to it, or to delete it.",
            command=kubectl(get_namespace(policy), f"describe networkpolicy {get_name(policy)}"),
            evidence=(f"made {policy['metadata'].get('creationTimestamp')}",),
        )


def report_blocked_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NET-EGRESS for policies that block DNS queries of their pods."""
    for policy in snapshot.of("NetworkPolicy"):
        if not _restricts_egress(policy) or _allows_dns(policy):
            continue
        policy_namespace, policy_name = get_namespace(policy), get_name(policy)
        rule = '{"ports":[{"port":53,"protocol":"UDP"},{"port":53,"protocol":"TCP"}]}'
        path = "/spec/egress/-" if get_spec(policy).get("egress") else "/spec/egress"
        patch = f'[{{"op":"add","path":"{path}","value":{rule if path.endswith("-") else f"[{rule}]"}}}]'
        yield make_finding(
            "NET-EGRESS",
            snapshot,
            "NetworkPolicy",
            policy,
            f"NetworkPolicy {policy_name} blocks DNS for the pods that it selects.",
            "Allow port 53 and the ledger's ports in the policy.",
            command=kubectl(policy_namespace, f"patch networkpolicy {policy_name} --type=json -p '{patch}'"),
            evidence=(f"made {policy['metadata'].get('creationTimestamp')}",),
        )


def list_policies_blocking_dns(snapshot: ClusterSnapshot, pod: Object) -> Iterator[str]:
    """The policies that together block a pod's DNS queries. Empty if one of them allows them."""
    holding = [
        policy
        for policy in snapshot.of("NetworkPolicy")
        if get_namespace(policy) == get_namespace(pod)
        and _restricts_egress(policy)
        and matches_selector(get_spec(policy).get("podSelector") or {}, get_labels(pod))
    ]
    if not any(map(_allows_dns, holding)):
        yield from map(get_name, holding)


def report_blocked_gateway(snapshot: ClusterSnapshot, gateway_namespace: str, service: Object) -> Finding | None:
    """Report NET-POLICY if the ready pods of a Service accept no connections from the gateway's namespace."""
    source_labels = {
        NAMESPACE_LABEL: gateway_namespace,
        **get_labels(snapshot.find("Namespace", None, gateway_namespace) or {}),
    }
    selector = get_spec(service).get("selector") or {}
    pods = filter(has_ready_condition, find_selected(snapshot, "Pod", get_namespace(service), selector))
    policies_by_pod = [_list_ingress_policies(snapshot, pod) for pod in pods]
    for policies in policies_by_pod:
        if not policies or any(_accepts_namespace(policy, gateway_namespace, source_labels) for policy in policies):
            return None
    if not policies_by_pod:
        return None
    policy = policies_by_pod[0][0]
    return make_finding(
        "NET-POLICY",
        snapshot,
        "NetworkPolicy",
        policy,
        f"NetworkPolicy {get_name(policy)} blocks connections from the gateway's pods in namespace {gateway_namespace} to the pods that it selects.",
        f"Allow connections from namespace {gateway_namespace} in this policy.",
        command=kubectl(get_namespace(policy), f"get networkpolicy {get_name(policy)} -o yaml"),
    )


def report_closed_peer_port(snapshot: ClusterSnapshot, service: Object) -> Finding | None:
    """Report NET-POLICY if the policies for the pods of a node's Service allow connections, but none to its p2p port."""
    spec = get_spec(service)
    peer_ports = [port.get("targetPort") or port.get("port") for port in spec.get("ports") or () if _is_peer_port(port)]
    for pod in find_service_pods(snapshot, service):
        policies = _list_ingress_policies(snapshot, pod)
        rules = [rule for policy in policies for rule in get_spec(policy).get("ingress") or ()]
        if rules and peer_ports and not any(_may_allow_port(rule, port) for rule in rules for port in peer_ports):
            return make_finding(
                "NET-POLICY",
                snapshot,
                "NetworkPolicy",
                policies[0],
                f"The network policies for pod {get_name(pod)} ({', '.join(map(get_name, policies))}) allow no connections to its p2p port {peer_ports[0]}.",
                f"Allow port {peer_ports[0]} in one of these policies.",
                command=kubectl(get_namespace(pod), "describe networkpolicies"),
            )
    return None


def _is_peer_port(port: Mapping[str, Any]) -> bool:
    return port.get("port") in _PEER_PORTS or port.get("name") in _PEER_PORT_NAMES


def _may_allow_port(rule: Mapping[str, Any], target: int | str) -> bool:
    """Whether an ingress rule may include a port. A name and a number cannot be compared, so they may be the same port."""
    for entry in rule.get("ports") or ():
        first = entry.get("port")
        if not isinstance(first, int) or not isinstance(target, int):
            return True
        if first <= target <= (entry.get("endPort") or first):
            return True
    return not rule.get("ports")


def _list_ingress_policies(snapshot: ClusterSnapshot, pod: Object) -> list[Object]:
    """The policies that restrict the connections to a pod."""
    return [
        policy
        for policy in snapshot.of("NetworkPolicy")
        if get_namespace(policy) == get_namespace(pod)
        and _restricts_ingress(policy)
        and matches_selector(get_spec(policy).get("podSelector") or {}, get_labels(pod))
    ]


def _accepts_namespace(policy: Object, source: str, source_labels: Mapping[str, str]) -> bool:
    """Whether a policy may accept connections from pods of a namespace. Rules for addresses count, because the gateway's
    address is not known."""
    for rule in get_spec(policy).get("ingress") or ():
        peers = rule.get("from") or ()
        if not peers or source == get_namespace(policy):
            return True
        for peer in peers:
            selector = peer.get("namespaceSelector")
            if "ipBlock" in peer or (selector is not None and matches_selector(selector, source_labels)):
                return True
    return False


def _restricts_egress(policy: Object) -> bool:
    spec = get_spec(policy)
    return "Egress" in (spec.get("policyTypes") or (("Egress",) if spec.get("egress") else ()))


def _allows_dns(policy: Object) -> bool:
    """Whether a policy allows DNS queries, as far as its rules show. Rules for pods of the same namespace or for
    other ports do not."""
    for rule in get_spec(policy).get("egress") or ():
        ports = [port.get("port") for port in rule.get("ports") or ()]
        inside = rule.get("to") and all(set(peer) == {"podSelector"} for peer in rule["to"])
        if not inside and (not ports or {53, "53", "dns", "dns-tcp", 5353, 8053} & set(ports)):
            return True
    return False


def _restricts_ingress(policy: Object) -> bool:
    return "Ingress" in (get_spec(policy).get("policyTypes") or ("Ingress",))
