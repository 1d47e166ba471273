"""Check that clusters belong to the network, for read-only commands and repairs.

Other commands check this in `decide`.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.network.model import Network
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.placement_rules import list_outsider_uses
from bevel_tui.plan.running.running import Forbidden, NoAnswer, Running


async def require_members(network: Network, clusters: Mapping[str, ConnectedCluster]) -> None:
    """Raise BevelError if a cluster is a copy, a former member or part of another network.

    Unreadable records are ignored, because these commands do not require permission to read them.
    """
    with contextlib.suppress(Forbidden, NoAnswer):
        await evaluate(_refuse_outsiders, begin_observation(network, clusters), clusters)


async def require_member(network: str, access: ConnectedCluster) -> None:
    """Check a single cluster like `require_members`, using only that cluster's records."""
    with contextlib.suppress(Forbidden, NoAnswer):
        await evaluate_in(access, _refuse_outsiders, network)


def _refuse_outsiders(running: Running) -> None:
    loss_gate.enforce(loss_gate.judge(list_outsider_uses(running)))
