"""The presets of running networks. Each cluster stores the preset that was last deployed to it, so no file is needed."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.snapshot import NetworkFacts


def parse_deployed(facts: NetworkFacts) -> Network:
    """The Network of a snapshot's network, with the contexts of this machine. Raises BevelError for an unreadable inventory."""
    from bevel_tui.network.load import parse_stored

    network = parse_stored(facts.document, source=f"the inventory of {facts.name}")
    clusters = tuple(
        cluster.model_copy(update={"context": facts.clusters.get(cluster.name, cluster.context)})
        for cluster in network.clusters
    )
    return network.model_copy(update={"clusters": clusters})


async def read_deployed(network: Network, *, kubeconfig: str | None = None) -> Network | None:
    """The network of the same name as its clusters have stored it, without edits that are not deployed. It has the
    contexts of `network`. None if no cluster that responds has it."""
    from bevel_tui.operations.deploy.read_running_network import read_deployed_network

    return await read_deployed_network(network, kubeconfig)
