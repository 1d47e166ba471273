"""Work out which Kubernetes nodes share a host.

The nodes of kind, k3d and minikube are usually containers. Each reports all of the host's CPU and memory, so adding up
their capacities overstates what the cluster has.
"""

from __future__ import annotations

import math
from collections.abc import Hashable, Sequence

from bevel_tui.records.objects import KubeObject
from bevel_tui.text.quantities import number


def has_hidden_limit(node: KubeObject) -> bool:
    """Return whether the node may be a minikube container, whose memory limit Kubernetes does not report."""
    is_virtual_machine = node.status.text("nodeInfo", "osImage").startswith("Buildroot")
    return "minikube.k8s.io/name" in node.labels and not is_virtual_machine


def identify_host(node: KubeObject) -> Hashable:
    """Return a value that is equal for nodes that report the same host's resources, even across clusters."""
    provider_id = node.spec.text("providerID")
    host = node.status.text("nodeInfo", "bootID")
    if not host and provider_id.startswith("kind://"):
        host = provider_id.rpartition("/")[0]
    # A container that reports a different amount has a limit of its own.
    return (host, node.status.text("capacity", "memory")) if host else (node.uid, node.name)


def count_hosts(nodes: Sequence[KubeObject]) -> int:
    """Return the number of hosts that the nodes run on."""
    return len(set(map(identify_host, nodes)))


def measure_hosts(nodes: Sequence[KubeObject], resource: str) -> float:
    """Return the allocatable cores (``cpu``) or bytes (``memory``) of the nodes' hosts, or infinity if it is unknown."""
    amounts = {identify_host(node): number(node.status.mapping("allocatable").get(resource)) for node in nodes}
    return sum(amount or math.inf for amount in amounts.values())
