"""Size each node's limit of peers (``--maxpeers``) for its network, in the same way as `besu.peer_limit`.

geth reserves a third of the limit for outgoing connections, and every node dials the founder's nodes. Each step of the
limit is a correction, so a network that grows restarts no node.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.ethereum.names import ethereum_roles
from bevel_tui.platforms.quorum.expected_objects import MAX_PEERS
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep

#: The first one is geth's default. Releases store the others as corrections, so only append to this list.
_LIMITS = (50, 250, 1000, 2500)
#: a limit is raised once the other nodes need 40% of it, which leaves room for half as many again
_FULL_PERCENT = 40


def raise_peer_limit(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Return a node's release with a limit that suits the network."""
    roles = [ethereum_roles(network, organization) for organization in network.organizations]
    others = sum(role.validators + role.members for role in roles) - 1
    for limit, next_limit in pairwise(_LIMITS):
        if 100 * others <= _FULL_PERCENT * limit:
            break
        reason = f"The network is outgrowing maxpeers={limit}, so its nodes may reject connections from new nodes."
        step = mark_correction(Correction(f"quorum-max-peers-{next_limit}", reason), step, _set_limit(step, next_limit))
    return step


def _set_limit(step: ReleaseStep, limit: int) -> ReleaseStep:
    node = step.values["node"]
    values = {**step.values, "node": {**node, "quorum": {**node["quorum"], "maxPeers": limit}}}
    return replace(step, values=values, patches=tuple(dict.fromkeys((*step.patches, MAX_PEERS))))
