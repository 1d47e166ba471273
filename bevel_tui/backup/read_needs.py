"""Ask the clusters and the nodes which volumes a backup needs. This is read-only, so it does not need a Lease."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.backup.decide.needed_volumes import NeededVolumes, choose_needed_volumes
from bevel_tui.backup.read_implicit_stores import read_used_stores
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.operation import NetworkOperation
from bevel_tui.network.model import Network
from bevel_tui.operations.connections import open_reachable_clusters
from bevel_tui.plan.decide.recovery.irreplaceable_data import list_irreplaceable_data
from bevel_tui.records.errors import BevelError


async def read_needed_volumes(
    network: Network, backups: Sequence[Backup], kubeconfig: str | None, *, reads_blocks: bool
) -> NeededVolumes:
    """Return the volumes that these backups need. Those of a retired cluster need none.

    Implicit collections count only with `reads_blocks`, which can take minutes. An error is part of the result, so that
    the keys are still written.
    """
    organizations = [backup.organization for backup in backups if read_saved_records(backup).successor is None]
    if not organizations:
        return NeededVolumes(network, (), {})
    try:
        return await _ask_nodes(network, organizations, kubeconfig, reads_blocks=reads_blocks)
    except BevelError as error:
        return NeededVolumes(network, (), {}, error)


async def _ask_nodes(
    network: Network, organizations: Sequence[str], kubeconfig: str | None, *, reads_blocks: bool
) -> NeededVolumes:
    async with open_reachable_clusters(network, kubeconfig) as (clusters, _):
        proposal = await NetworkOperation(network, clusters, "back-up").propose()
        implicit = await read_used_stores(proposal, clusters, organizations) if reads_blocks else []
        irreplaceable = list_irreplaceable_data(proposal.network, proposal.plan.steps, implicit)
        # a node that is the only holder has to be saved in any state
        replicas = dict.fromkeys(node for data in irreplaceable if len(data.holders) > 1 for node in data.holders)
        stops = NodeStops(proposal.network, proposal.plan.steps, clusters)
        states = await stops.read_states(list(replicas)) if replicas else {}
        rule = partial(choose_needed_volumes, organizations=organizations, states=states, implicit=implicit)
        return await apply_rule(rule, proposal, clusters)
