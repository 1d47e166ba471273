"""Steps for Indy networks that have changed since their genesis: stewards of later organizations join a running pool.

The genesis does not change. A trustee registers each new steward, whose node then adds itself to the pool.
"""

from __future__ import annotations

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.indy import history, planner
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Step


def steps(network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
    """All steps except the gateways'. `ports` is not used, because the pool's history has the ports of stewards."""
    return list(planner.steps(network, history.after(past, network), past))
