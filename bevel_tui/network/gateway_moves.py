"""Whether a running network can move to another gateway. Pure.

The ledger knows its nodes by name and port, and both stay. So a move only needs names that can get another address, and
routes that exist before the nodes' releases change.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import Network


def is_gateway_move(former: Network, wanted: Network) -> bool:
    """Whether both networks have a gateway, but not the same one."""
    return len({former.gateway.type, wanted.gateway.type} - {"none"}) == 2


def list_gateway_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield the move since the last complete deployment, or its refusal."""
    former = past.deployed
    if not is_gateway_move(former, wanted):
        return
    change = ("gateway.type", former.gateway.type, wanted.gateway.type)
    if reason := _find_obstacle(wanted):
        yield Effect(*change, "never", "", reason, "gateway-stays", wanted.name)
        return
    reason = (
        f"both gateways run until {GATEWAYS[wanted.gateway.type].title} answers and the DNS records point to it; "
        f"then the network stops using {GATEWAYS[former.gateway.type].title}, and the ledger may pause while the nodes reconnect"
    )
    yield Effect(*change, "warning", "", reason, "gateway-moves", wanted.name)


def _find_obstacle(wanted: Network) -> str | None:
    if not platform(wanted.platform.type).has_own_routes(wanted.gateway.type):
        return "the routes of this gateway are part of the nodes' releases, so they cannot be checked before DNS moves"
    for cluster in wanted.clusters:
        if wanted.has_address_names(cluster):
            return f"the host names of cluster {cluster.name} contain the address of its gateway, and the ledger has stored them"
        if wanted.dns_mode(cluster) == "skip":
            return f"with the DNS mode skip, bevel-tui cannot tell when the DNS records of cluster {cluster.name} have changed; use manual"
    return None
