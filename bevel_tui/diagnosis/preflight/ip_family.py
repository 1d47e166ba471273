"""Detect IPv6-only clusters. This is only a warning, because some programs that listen on 0.0.0.0 also accept IPv6."""

from __future__ import annotations

from bevel_tui.diagnosis.preflight.facts import ClusterFacts, list_node_addresses
from bevel_tui.records.problem import Problem


def check_ip_family(facts: ClusterFacts) -> Problem | None:
    """Warn if pods get no IPv4 addresses.

    If the network plugin does not assign pod CIDRs to nodes, the nodes' own addresses are checked instead.
    """
    ranges = [cidr for node in facts.nodes for cidr in node.spec.texts("podCIDRs")]
    addresses = ranges or [address for node in facts.nodes for address in list_node_addresses(node)]
    if not addresses or not all(":" in address for address in addresses):
        return None
    cause = "the cluster is IPv6-only, but the ledger's nodes and the gateway are configured for IPv4"
    return Problem(cause, "Use an IPv4 or dual-stack cluster.", code="CLUSTER-IPV6", severity="warning")
