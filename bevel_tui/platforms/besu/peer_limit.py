"""Size each node's limit of peers (``max-peers``) for its network.

A node accepts connections from nodes outside its own static peers for only 60% of the limit, which is 15 with the
chart's 25 [besu: EthPeers.java, RlpxConfiguration.java]. The limit grows in large steps, and each step is a correction.
So a network that grows restarts no node, and is offered the next step well before it needs it.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.ethereum.names import besu_roles
from bevel_tui.records.network import Network
from bevel_tui.records.objects import JsonView
from bevel_tui.records.pods import Role
from bevel_tui.records.steps import ReleaseStep

#: The first one is the chart's default. Releases store the others as corrections, so only append to this list.
_LIMITS = (25, 100, 250, 1000, 2500)
#: a limit is raised once the other nodes need 40% of it, which leaves room for half as many again
_FULL_PERCENT = 40


def raise_peer_limit(network: Network, step: ReleaseStep, role: Role) -> ReleaseStep:
    """Return a node's release with a limit that suits the network, unless the preset sets its own."""
    settings = network.pod_settings(step.cluster, role)
    if "BESU_MAX_PEERS" in settings.env or JsonView(settings.values).value("node", "besu", "p2p", "maxPeers"):
        return step
    others = _count_nodes(network) - 1
    for limit, next_limit in pairwise(_LIMITS):
        is_full = 100 * others > _FULL_PERCENT * limit
        # New networks skip the chart's limit, so that most of them never need a restart for it. On a joined chain,
        # discovery would fill the spare places.
        has_room_to_grow = limit == _LIMITS[0] and network.has_current_defaults and not network.platform.joins_chain
        if not (is_full or has_room_to_grow):
            break
        reason = f"The network is outgrowing max-peers={limit}, so its nodes may reject connections from new nodes."
        correction = Correction(f"besu-max-peers-{next_limit}", reason, is_offered=is_full)
        step = mark_correction(correction, step, _set_limit(step, next_limit))
    return step


def _count_nodes(network: Network) -> int:
    roles = map(besu_roles, network.organizations)
    return sum(role.validators + role.members for role in roles) + len(network.platform.list_external_nodes())


def _set_limit(step: ReleaseStep, limit: int) -> ReleaseStep:
    node = step.values["node"]
    besu = {**node["besu"], "p2p": {**node["besu"]["p2p"], "maxPeers": limit}}
    return replace(step, values={**step.values, "node": {**node, "besu": besu}})
