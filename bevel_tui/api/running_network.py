"""The domains that a preset leaves to the deployment (`domain: auto`), read from the running network."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


async def decided_network(network: Network, kubeconfig: str | None = None) -> Network:
    """The Network with the domains that a deployment has decided for its clusters. The clusters are only read.

    Domains stay undecided in clusters that are not deployed, or cannot be read.
    """
    from bevel_tui.operations.deploy.read_running_network import read_decided_network

    return await read_decided_network(network, kubeconfig)
