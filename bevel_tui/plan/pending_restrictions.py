"""Say who stays open because an organization has missed a restriction.

Its cluster may be unreadable, so this compares the preset that it last received with the current one.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network.model import Network
from bevel_tui.network.rpc_effects import describe_remaining_clients
from bevel_tui.plan.pod_settings import is_enabled
from bevel_tui.plan.policy_chart import find_client_namespaces
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import gateway_ready_id
from bevel_tui.text.address_ranges import is_within
from bevel_tui.text.enumerations import join_names


def describe_open_access(facts: PermanentFacts) -> dict[str, str]:
    """Return a sentence for each organization in `facts.pending` that still admits someone whom the preset excludes."""
    sentences = {}
    for name, received in facts.last_states.items():
        is_known = name in received.joined and name in facts.joined
        openings = list(_list_openings(received, facts, name)) if is_known else []
        if openings:
            sentences[name] = f"{name} stays open until a deployment includes it: {'; '.join(openings)}"
    return sentences


def _list_openings(received: PermanentFacts, wanted: PermanentFacts, name: str) -> Iterator[str]:
    before = received.applied
    after = wanted.applied
    cluster = wanted.joined[name].cluster
    if wanted.joined[name].exposure == "closed" and received.joined[name].exposure != "closed":
        yield "it has not been closed"
    if clients := describe_remaining_clients(before, after):
        yield f"{clients} can still use its JSON-RPC"
    if gateway_ready_id(cluster) in wanted.pending[name] and (ranges := _list_dropped_ranges(before, after)):
        yield f"the gateway in {cluster} still admits {join_names(ranges, most=3)}"
    if namespaces := _describe_dropped_namespaces(before, after, cluster):
        yield f"pods in {namespaces} can still reach its nodes"
    if peers := before.platform.list_dropped_peers(before, after):
        yield f"its nodes still accept {join_names(peers, most=3)}"


def _list_dropped_ranges(before: Network, after: Network) -> list[str]:
    kept = after.exposure.source_ranges
    if not before.exposure.source_ranges:
        return [] if is_within(["0.0.0.0/0"], kept) else ["all addresses"]
    return [former for former in before.exposure.source_ranges if not is_within([former], kept)]


def _describe_dropped_namespaces(before: Network, after: Network, cluster: str) -> str:
    former = _find_admitted_namespaces(before, cluster)
    kept = _find_admitted_namespaces(after, cluster)
    if kept is None:
        return ""
    if former is None:
        return "any namespace"
    return join_names(sorted(former - kept), most=3) if former - kept else ""


def _find_admitted_namespaces(network: Network, cluster: str) -> set[str] | None:
    """Return the namespaces of the clients that the NetworkPolicies admit, or None if they admit all."""
    if all(one.name != cluster for one in network.clusters) or not is_enabled(network, cluster, "network_policy"):
        return None
    clients = find_client_namespaces(network, cluster)
    if clients is None and network.gateway.type == "none":
        return None
    return set(clients or ())
