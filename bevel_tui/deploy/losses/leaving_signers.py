"""The organizations that leave the network and can still sign their own removal from the ledger. Only reads.

Their releases are removed after all other steps, so their keys and nodes serve one last Job.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.state.other_networks import Planner
from bevel_tui.deploy.decide.obsolete_releases import find_removal_steps
from bevel_tui.deploy.losses.forget_clusters import open_former_clusters
from bevel_tui.deploy.losses.network_state import list_renamed_clusters
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.network.history import Past
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import Cluster, Network, Organization
from bevel_tui.records.steps import ReleaseStep, Step


async def find_leaving_signers(
    run: Run, planner: Planner, past: Past, former_steps: Sequence[Step]
) -> tuple[tuple[Organization, Cluster], ...]:
    """Return the value of `Past.leaving`. `former_steps` are those of the past's plan. Raises BevelError."""
    staying = {organization.name for organization in run.network.organizations}
    leaving = [
        organization
        for organization in past.applied.organizations
        if organization.name not in staying
        and organization.managed
        and organization.cluster not in run.options.forget_clusters
    ]
    if not leaving or run.command != "deploy" or not platform(past.founding.platform.type).members_in_genesis:
        return ()
    is_same_ledger = run.network.platform.type == past.founding.platform.type and founder(past.founding).name in staying
    if not is_same_ledger or await list_renamed_clusters(run, past):
        return ()
    removals = find_removal_steps(former_steps, planner(run.network, past.after(run.network)).steps)
    await open_former_clusters(run, past, removals)
    displaced = {step.organization for step in removals.early}
    return tuple(
        [
            (organization, past.applied.cluster(organization.cluster))
            for organization in leaving
            if organization.name not in displaced and await _has_nodes(run, past.applied, organization, former_steps)
        ]
    )


async def _has_nodes(run: Run, network: Network, organization: Organization, steps: Sequence[Step]) -> bool:
    """Whether its first node is installed with its keys, which include those of the administrator."""
    if organization.cluster not in run.clusters:
        return False
    client = run.clusters[organization.cluster].client
    cluster = CachedCluster(client)
    roles = find_roles(network)
    own_steps = (step for step in steps if isinstance(step, ReleaseStep) and step.organization == organization.name)
    node = next((step for step in own_steps if roles.get(step.id) in {"orderer", "peer"}), None)
    if node is None:
        return False
    objects = [item.ref for item in node.expects if item.ref.kind == "StatefulSet"]
    objects += [product.ref for product in node.produces if product.private]
    try:
        return all([await cluster.find(ref) is not None for ref in objects])
    except ApiError as error:
        raise cluster_error(client, error) from None
