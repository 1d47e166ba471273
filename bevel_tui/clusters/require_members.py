"""Check that clusters belong to the network, for read-only commands and repairs.

Other commands check this in `decide`.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.moves.placement_rules import list_outsider_uses
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer, ObservedState


async def require_members(network: Network, clusters: Mapping[str, ConnectedCluster]) -> None:
    """Raise BevelError if a cluster holds a copy of the network, has left it, or is part of another network.

    Unreadable records are ignored, because read-only commands and repairs do not require permission to read them.
    """
    with contextlib.suppress(Forbidden, NoAnswer):
        await evaluate(_refuse_outsiders, start_observation(network, clusters), clusters)


async def require_member(network: str, access: ConnectedCluster) -> None:
    """Check a single cluster like `require_members`, using only that cluster's records.

    A repair can start a node, so a request without a response is an error here.
    """
    with contextlib.suppress(Forbidden):
        await evaluate_in(access, _refuse_outsiders, network)


def _refuse_outsiders(running: ObservedState) -> None:
    loss_gate.enforce(loss_gate.evaluate(list_outsider_uses(running)))
