"""Find the NetworkPolicies that block a TCP connection.

Policies are additive: a connection is allowed if any policy that selects the pod allows it [Kubernetes: Network
Policies].
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network
from typing import Literal

from bevel_tui.records.objects import NAMESPACE_LABEL, JsonView, KubeObject, Pod, matches_selector

_Direction = Literal["Ingress", "Egress"]


def find_container_port(pod: Pod, reference: int | str) -> int:
    """Return the number of a port that is given by name or number, or 0 if the pod has no port with that name."""
    if str(reference).isdecimal():
        return int(reference)
    ports = (port for container in pod.pod_spec.containers for port in container.parts("ports"))
    return next((port.number("containerPort") for port in ports if port.text("name") == reference), 0)


@dataclass(frozen=True, slots=True)
class PolicySet:
    """A cluster's policies, and the labels of the namespaces that could be read."""

    policies: Sequence[KubeObject] = ()
    namespace_labels: Mapping[str, Mapping[str, str]] = field(default_factory=dict)

    def list_blocking(self, source: Pod | None, target: Pod, port: int) -> tuple[str, ...]:
        """Return the blocking policies as ``namespace/name``. A `source` of None is any client outside the cluster."""
        blocking = self._list_denying("Ingress", target, source, target, port)
        if source is not None:
            blocking += self._list_denying("Egress", source, target, target, port)
        return tuple(dict.fromkeys(f"{policy.namespace}/{policy.name}" for policy in blocking))

    def list_selecting(self, direction: _Direction, pod: Pod) -> list[KubeObject]:
        """Return the policies that restrict a pod's traffic in one direction."""
        selecting = []
        for policy in self.policies:
            applies = policy.namespace == pod.namespace and direction in (
                policy.spec.texts("policyTypes") or ["Ingress"]
            )
            if applies and matches_selector(policy.spec.part("podSelector"), pod.labels):
                selecting.append(policy)
        return selecting

    def _list_denying(
        self, direction: _Direction, pod: Pod, other: Pod | None, target: Pod, port: int
    ) -> list[KubeObject]:
        policies = self.list_selecting(direction, pod)
        for rule in (rule for policy in policies for rule in policy.spec.parts(direction.lower())):
            peers = rule.parts("from" if direction == "Ingress" else "to")
            has_peer = not peers or any(self._is_peer(peer, pod.namespace, other) for peer in peers)
            if has_peer and _has_port(rule, target, port):
                return []
        return policies

    def _is_peer(self, peer: JsonView, own_namespace: str | None, pod: Pod | None) -> bool:
        if "ipBlock" in peer:
            return _is_in_block(peer.part("ipBlock"), pod.status.text("podIP") if pod else "")
        if pod is None or not matches_selector(peer.part("podSelector"), pod.labels):
            return False
        if "namespaceSelector" not in peer:
            return pod.namespace == own_namespace
        namespace = pod.namespace or ""
        labels = {NAMESPACE_LABEL: namespace, **self.namespace_labels.get(namespace, {})}
        return matches_selector(peer.part("namespaceSelector"), labels)


def _is_in_block(block: JsonView, address: str) -> bool:
    """Return whether an ipBlock contains an address or, if the address is unknown, all addresses."""
    allowed = ip_network(block.text("cidr"), strict=False)
    excepted = [ip_network(cidr, strict=False) for cidr in block.texts("except")]
    if not address:
        return allowed.prefixlen == 0 and not excepted
    return ip_address(address) in allowed and not any(ip_address(address) in one for one in excepted)


def _has_port(rule: JsonView, target: Pod, port: int) -> bool:
    for entry in rule.parts("ports"):
        first = find_container_port(target, entry.get("port", port))
        if entry.get("protocol", "TCP") == "TCP" and first <= port <= entry.get("endPort", first):
            return True
    return not rule.flag("ports")
