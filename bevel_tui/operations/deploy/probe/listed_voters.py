"""Read the ledger's own voter lists before reporting that consensus has stopped.

Voters only need to be counted when consensus is not working, so these requests are never sent to a healthy network.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import Readers, start_observation
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.network_facts import list_voters
from bevel_tui.plan.observed.ledger_members import LedgerMembers, find_ledger_lists
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.errors import BevelError
from bevel_tui.records.snapshot import ListedVoters


def needs_listed_voters(health: Health) -> bool:
    """Return whether the ledger's voter lists should be read: consensus appears to be down, and a node is responding.

    The lists could change the health verdict in that case.
    """
    return health.is_consensus_down and any(state.figures or state.is_working for state in health.nodes)


async def read_listed_voters(
    network: Network, plan: Plan, recorded_state: PermanentFacts, clusters: Mapping[str, ConnectedCluster]
) -> tuple[ListedVoters, ...]:
    """Read the ledger's voter lists, for use as `NetworkFacts.voters`.

    If the ledger does not respond in time, the voters are taken from the network's records instead.
    """
    from bevel_tui.clusters.cluster_ledger import read_ledger_members

    def find_voters(running: ObservedState) -> tuple[ListedVoters, ...]:
        return list_voters(network, replace(recorded_state, listed=find_ledger_lists(running, recorded_state, plan)))

    readers: Readers = {LedgerMembers: partial(read_ledger_members, clusters)}
    try:
        async with asyncio.timeout(network.probe.timeout):
            return await evaluate(find_voters, start_observation(network, clusters), clusters, readers)
    except (BevelError, TimeoutError):
        return list_voters(network, recorded_state)
