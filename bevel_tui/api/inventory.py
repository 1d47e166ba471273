"""Read the presets of running networks. Each cluster stores the preset last deployed to it, so no file is needed."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable

    from bevel_tui.network.model import Network
    from bevel_tui.records.events import EndpointSummary
    from bevel_tui.records.snapshot import NetworkFacts, PlannedEndpoint
    from bevel_tui.records.steps import Endpoint


def parse_deployed(facts: NetworkFacts) -> Network:
    """Parse the preset stored for a network in a snapshot, and substitute this machine's contexts.

    Raises BevelError if the inventory is unreadable.
    """
    from bevel_tui.network.load import parse_stored

    network = parse_stored(facts.document, source=f"the inventory of {facts.name}")
    clusters = tuple(
        cluster.model_copy(update={"context": facts.clusters.get(cluster.name, cluster.context)})
        for cluster in network.clusters
    )
    return network.model_copy(update={"clusters": clusters})


async def read_deployed(network: Network, *, kubeconfig: str | None = None) -> Network | None:
    """Return the version of `network` that its clusters have stored, which excludes any undeployed edits.

    The result uses the same contexts as `network`. Returns None if no reachable cluster has a network of that name.
    """
    from bevel_tui.operations.deploy.inspection.stored_preset import read_deployed_network

    return await read_deployed_network(network, kubeconfig)


def list_deployed_endpoints(
    network: Network, deployed: Iterable[Endpoint | PlannedEndpoint]
) -> tuple[EndpointSummary, ...]:
    """Return a network's endpoints with the ports in `deployed`, which comes from its records or from a snapshot."""
    from bevel_tui.operations.deploy.run.outcome_exit_code import list_endpoints
    from bevel_tui.plan.build import build
    from bevel_tui.platforms.common.pod_roles import find_roles

    ports = {endpoint.id: endpoint.port for endpoint in deployed}
    return list_endpoints(build(network).steps, {}, find_roles(network), ports)
