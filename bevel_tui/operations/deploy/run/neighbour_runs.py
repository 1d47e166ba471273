"""Keep the deployments of two networks from changing a shared gateway or external-dns at the same time.

Each run plans these releases, and its nodes' ports, from the other networks' records. It takes its own Lease before it
looks for theirs, so of two runs that overlap, at least one sees the other before it has stored anything.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.api_errors import suppress_status
from bevel_tui.clusters.state.lease import list_holding_networks
from bevel_tui.operations.connections import explain_api_errors
from bevel_tui.plan.decide.neighbour_networks import EDGE
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import Step

#: If two runs see each other, the one whose network sorts first waits this many seconds for the other to give up.
_PATIENCE_SECONDS = 5


async def refuse_neighbour_runs(proposal: Proposal, access: ConnectedCluster, changing: Iterable[Step]) -> None:
    """Raise BevelError(LEASE_HELD) if the `changing` steps could undo another network's change to a shared release.

    The caller holds its network's Lease in the cluster.
    """
    releases = [step for step in select_releases(changing) if step.cluster == access.name]
    is_shared = any(step.origin in EDGE and step.organization is None for step in releases)
    if not is_shared or proposal.command.plan is not None:
        return
    network = proposal.network.name
    with explain_api_errors(access.client):
        busy = await _list_busy_networks(access, network)
        current = _read_presets(await access.client.list("v1", "ConfigMap", HOME))
    if busy:
        raise BevelError(
            Code.LEASE_HELD,
            f"Another run is changing network {min(busy)} in cluster {access.name}, whose gateway this run must change too.",
            remedy="Run the same command again when that run has finished.",
        )
    planned = _read_presets(proposal.running.list(access.name, "v1", "ConfigMap", HOME))
    changed = {name for name, _ in current ^ planned} - {network}
    if changed:
        raise BevelError(
            Code.LEASE_HELD,
            f"Another run has changed network {min(changed)} since this run read cluster {access.name}.",
            remedy="Run the same command again.",
        )


async def _list_busy_networks(access: ConnectedCluster, network: str) -> set[str]:
    busy: set[str] = set()
    with suppress_status(403):  # a deployment has never needed the permission to list Leases
        for _ in range(_PATIENCE_SECONDS):
            busy = await list_holding_networks(access.client) - {network}
            if not busy or min(busy) < network:
                break
            await asyncio.sleep(1)
    return busy


def _read_presets(config_maps: Iterable[Object]) -> set[tuple[str, str]]:
    """Return the name and the stored preset of each running network."""
    records = stored_records.group_records(config_maps)
    return {(name, one.inventory.get(stored_records.NETWORK_KEY, "")) for name, one in records.items() if one.inventory}
