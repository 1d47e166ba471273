"""Plan changes to a running Indy network, in which the stewards of new organizations join the existing pool.

The genesis does not change. A trustee registers each new steward, whose node then adds itself to the pool.
"""

from __future__ import annotations

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.indy import history, planner
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Step


def steps(network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
    """Return all steps except those for the gateways. `ports` is ignored in favour of the pool's recorded ports."""
    return list(planner.steps(network, history.after(recorded_state, network), recorded_state))
