"""Whether a running network can move to another gateway, or its gateway to another address. Pure.

The ledger knows its nodes by name and port, and both stay. So a move only needs names that can get another address, and
routes that exist before the nodes' releases change.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, format_value
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import Cluster, Network
from bevel_tui.records.text import address_names


def is_gateway_move(former: Network, wanted: Network) -> bool:
    """Whether both networks have a gateway, but not the same one."""
    return len({former.gateway.type, wanted.gateway.type} - {"none"}) == 2


def list_gateway_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield the moves since the last complete deployment, or their refusals."""
    yield from _list_address_effects(past, wanted)
    former = past.deployed
    if not is_gateway_move(former, wanted):
        return
    change = ("gateway.type", former.gateway.type, wanted.gateway.type)
    reason = _find_obstacle(wanted)
    if reason:
        yield Effect(*change, "never", "", reason, "gateway-stays", wanted.name)
        return
    reason = (
        f"both gateways run until {GATEWAYS[wanted.gateway.type].title} answers and the DNS records point to it; "
        f"then the network stops using {GATEWAYS[former.gateway.type].title}, and the ledger may pause while the nodes reconnect"
    )
    yield Effect(*change, "warning", "", reason, "gateway-moves", wanted.name)


def _list_address_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    former_clusters = {cluster.name: cluster for cluster in past.deployed.clusters}
    for index, cluster in enumerate(wanted.clusters):
        former = former_clusters.get(cluster.name, cluster)
        changes = [
            (f"clusters[{index}].{name}", format_value(getattr(former, name)), format_value(getattr(cluster, name)))
            for name in ("gateway_address", "gateway_service")
            if getattr(former, name) != getattr(cluster, name)
        ]
        if not changes:
            continue
        reason = _find_address_in_ledger(past, former, cluster)
        if reason:
            yield Effect(*changes[0], "never", "", reason, "gateway-address-stays", cluster.name)
        elif former.gateway_address != cluster.gateway_address:
            reason = (
                f"clients and other clusters may not reach cluster {cluster.name} until its DNS records point to "
                f"{cluster.gateway_address or 'the address of the load balancer'}"
            )
            yield Effect(*changes[0], "warning", "", reason, "gateway-address-changes", cluster.name)


def _find_address_in_ledger(past: PermanentFacts, former: Cluster, wanted: Cluster) -> str | None:
    """Return why the gateway must keep its address. None if the ledger does not contain it, or if `wanted` keeps it."""
    network = past.deployed
    if platform(network.platform.type).nodes_by_address:
        has_genesis = past.is_complete or past.completed is not None or bool(past.created)
        address = former.public_ip or former.gateway_address
        is_kept = address is not None and wanted.gateway_address == address
        if has_genesis and not is_kept and names_and_ports.p2p_needed(network).get(former.name):
            return f"the ledger permanently contains the address of the gateway in cluster {former.name}"
        return None
    address = address_names.read_address(former.domain, network.dns.service)
    keeps_domain = wanted.domain == former.domain or address_names.is_placeholder(wanted.domain)
    if address not in (None, wanted.gateway_address) and keeps_domain:
        return f"the host names of cluster {former.name} contain the address {address}, and the ledger has stored them"
    return None


def _find_obstacle(wanted: Network) -> str | None:
    if not platform(wanted.platform.type).has_own_routes(wanted.gateway.type):
        return "the routes of this gateway are part of the nodes' releases, so they cannot be checked before DNS moves"
    for cluster in wanted.clusters:
        if wanted.has_address_names(cluster):
            return f"the host names of cluster {cluster.name} contain the address of its gateway, and the ledger has stored them"
        if wanted.dns_mode(cluster) == "skip":
            return f"with the DNS mode skip, bevel-tui cannot tell when the DNS records of cluster {cluster.name} have changed; use manual"
    return None
