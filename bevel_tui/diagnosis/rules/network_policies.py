"""Rules for network policies that isolate a ledger component (NET-POLICY and NET-EGRESS).

Policies are additive: a connection is allowed if any policy that selects the pod allows it [Kubernetes: Network
Policies].
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from itertools import chain

from bevel_tui.diagnosis.finding import Pending, abbreviate, cluster_rule, locate
from bevel_tui.diagnosis.object_fields import find_selecting_service, find_service_pods
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import NAMESPACE_LABEL, JsonView, KubeObject, KubeService, Pod, matches_selector
from bevel_tui.records.snapshot import ClusterSnapshot

#: the default p2p ports of Besu, GoQuorum and Substrate, and their names in Bevel's charts
_PEER_PORTS = (30303, 30333)
_PEER_PORT_NAMES = ("rlpx", "pc-p2p", "p2p")


@cluster_rule
def report_isolated_pods(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NET-POLICY for policies that block all incoming connections to pods behind a Service."""
    isolated: dict[tuple[str | None, str], tuple[KubeObject, list[str]]] = {}
    has_closed_policy = not all(policy.spec.flag("ingress") for policy in snapshot.of("NetworkPolicy"))
    for pod in snapshot.of("Pod") if has_closed_policy else ():
        policy = _find_isolating_policy(snapshot, pod)
        if policy:
            isolated.setdefault((policy.namespace, policy.name), (policy, []))[1].append(pod.name)
    for policy, pods in isolated.values():
        cause = f"NetworkPolicy {policy.name} blocks all incoming connections to {abbreviate(pods, 4)}."
        if any("orderer" in name for name in pods):
            cause += " The ordering service can elect a leader only if more than half of the orderers can connect."
        yield locate(snapshot, "NetworkPolicy", policy).report(
            "NET-POLICY",
            cause,
            "Ask the policy's owner to allow the ledger's ports or delete the policy.",
            command=kubectl(policy.namespace, f"describe networkpolicy {policy.name}"),
            evidence=(f"created {policy.meta.text('creationTimestamp')}",),
        )


def _find_isolating_policy(snapshot: ClusterSnapshot, pod: Pod) -> KubeObject | None:
    policies = _list_policies(snapshot, pod, _restricts_ingress) if pod.phase == "Running" else []
    if not policies or any(policy.spec.flag("ingress") for policy in policies):
        return None
    return policies[0] if find_selecting_service(snapshot, pod.namespace, pod.labels) else None


@cluster_rule
def report_blocked_dns(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report NET-EGRESS for policies that block DNS queries from the pods they select."""
    for policy in snapshot.of("NetworkPolicy"):
        if not _restricts_egress(policy) or _allows_dns(policy):
            continue
        rule = '{"ports":[{"port":53,"protocol":"UDP"},{"port":53,"protocol":"TCP"}]}'
        path = "/spec/egress/-" if policy.spec.flag("egress") else "/spec/egress"
        patch = f'[{{"op":"add","path":"{path}","value":{rule if path.endswith("-") else f"[{rule}]"}}}]'
        yield locate(snapshot, "NetworkPolicy", policy).report(
            "NET-EGRESS",
            f"NetworkPolicy {policy.name} blocks DNS for the pods that it selects.",
            "Allow port 53 and the ledger's ports in the policy.",
            command=kubectl(policy.namespace, f"patch networkpolicy {policy.name} --type=json -p '{patch}'"),
            evidence=(f"created {policy.meta.text('creationTimestamp')}",),
        )


def list_policies_blocking_dns(snapshot: ClusterSnapshot, pod: Pod) -> Iterator[str]:
    """Yield the names of the policies that block a pod's DNS queries, or nothing if any policy allows DNS."""
    policies = _list_policies(snapshot, pod, _restricts_egress)
    if not any(map(_allows_dns, policies)):
        yield from (policy.name for policy in policies)


def report_blocked_gateway(snapshot: ClusterSnapshot, gateway_namespace: str, service: KubeService) -> Finding | None:
    """Report NET-POLICY if policies block connections from the gateway's namespace to all of a Service's ready pods."""
    source = snapshot.find("Namespace", None, gateway_namespace) or KubeObject()
    source_labels = {NAMESPACE_LABEL: gateway_namespace, **source.labels}
    pods = [pod for pod in find_service_pods(snapshot, service) if pod.is_ready]
    policies_by_pod = [_list_policies(snapshot, pod, _restricts_ingress) for pod in pods]
    is_accepted = any(_accepts_namespace(one, gateway_namespace, source_labels) for one in chain(*policies_by_pod))
    if not pods or not all(policies_by_pod) or is_accepted:
        return None
    policy = locate(snapshot, "NetworkPolicy", policies_by_pod[0][0])
    return policy.report(
        "NET-POLICY",
        f"NetworkPolicy {policy.name} blocks connections from the gateway's pods in namespace {gateway_namespace} to the pods that it selects.",
        f"Allow connections from namespace {gateway_namespace} in this policy.",
        command=policy.kubectl("get", "-o yaml"),
    )


def report_closed_peer_port(snapshot: ClusterSnapshot, service: KubeService) -> Finding | None:
    """Report NET-POLICY if the policies for a node's pods allow some connections, but none to its p2p port."""
    peer_ports = [port.value("targetPort") or port.value("port") for port in service.ports if _is_peer_port(port)]
    for pod in find_service_pods(snapshot, service):
        policies = _list_policies(snapshot, pod, _restricts_ingress)
        if peer_ports and _allows_only_other_ports(policies, peer_ports):
            return locate(snapshot, "NetworkPolicy", policies[0]).report(
                "NET-POLICY",
                f"The network policies for pod {pod.name} ({', '.join(policy.name for policy in policies)}) "
                f"do not allow connections to its p2p port {peer_ports[0]}.",
                f"Allow port {peer_ports[0]} in one of these policies.",
                command=kubectl(pod.namespace, "describe networkpolicies"),
            )
    return None


def _is_peer_port(port: JsonView) -> bool:
    return port.value("port") in _PEER_PORTS or port.text("name") in _PEER_PORT_NAMES


def _allows_only_other_ports(policies: list[KubeObject], ports: list[int | str]) -> bool:
    rules = [rule for policy in policies for rule in policy.spec.parts("ingress")]
    return bool(rules) and not any(_may_allow_port(rule, port) for rule in rules for port in ports)


def _may_allow_port(rule: JsonView, target: int | str) -> bool:
    """Return whether an ingress rule might allow a port.

    A named port cannot be compared with a port number, so it counts as a possible match.
    """
    for entry in rule.parts("ports"):
        first = entry.get("port")
        if not isinstance(first, int) or not isinstance(target, int):
            return True
        if first <= target <= (entry.get("endPort") or first):
            return True
    return not rule.flag("ports")


def _list_policies(snapshot: ClusterSnapshot, pod: Pod, restricts: Callable[[KubeObject], bool]) -> list[KubeObject]:
    """Return the policies that select a pod and restrict its traffic in the direction that `restricts` checks."""
    policies = (one for one in snapshot.of("NetworkPolicy") if one.namespace == pod.namespace and restricts(one))
    return [policy for policy in policies if matches_selector(policy.spec.part("podSelector"), pod.labels)]


def _accepts_namespace(policy: KubeObject, source: str, source_labels: Mapping[str, str]) -> bool:
    """Return whether a policy might allow connections from pods in the `source` namespace.

    Any ``ipBlock`` rule counts as a match, because the gateway's IP address is unknown.
    """
    for rule in policy.spec.parts("ingress"):
        peers = rule.parts("from")
        if not peers or source == policy.namespace:
            return True
        for peer in peers:
            selector = peer.value("namespaceSelector")
            if "ipBlock" in peer or (selector is not None and matches_selector(selector, source_labels)):
                return True
    return False


def _restricts_egress(policy: KubeObject) -> bool:
    types = policy.spec.texts("policyTypes")
    return "Egress" in types if types else policy.spec.flag("egress")


def _allows_dns(policy: KubeObject) -> bool:
    """Return whether a policy's egress rules appear to allow DNS queries.

    Rules that only cover pods in the same namespace, or only other ports, do not count.
    """
    for rule in policy.spec.parts("egress"):
        ports = [port.value("port") for port in rule.parts("ports")]
        is_same_namespace_only = rule.value("to") and all(set(peer) == {"podSelector"} for peer in rule.value("to"))
        if not is_same_namespace_only and (not ports or {53, "53", "dns", "dns-tcp", 5353, 8053} & set(ports)):
            return True
    return False


def _restricts_ingress(policy: KubeObject) -> bool:
    return "Ingress" in (policy.spec.value("policyTypes") or ("Ingress",))
