"""The placement check of commands that only read. The others pass it in `decide`."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import begin_observation
from bevel_tui.network.model import Network
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.placement_rules import list_outsider_uses
from bevel_tui.plan.running.running import Forbidden, NoAnswer


async def require_members(network: Network, clusters: Mapping[str, ConnectedCluster]) -> None:
    """Raise BevelError if a cluster is a copy, a former member or part of another network.

    Records that cannot be read prove nothing, because these commands need no right to them.
    """
    with contextlib.suppress(Forbidden, NoAnswer):
        uses = await evaluate(list_outsider_uses, begin_observation(network, clusters), clusters)
        loss_gate.enforce(loss_gate.judge(uses))
