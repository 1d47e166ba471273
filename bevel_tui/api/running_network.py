"""What a preset leaves to the deployment, read from the running network: domains (`domain: auto`), defaults, version."""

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


async def resolve_running(network: Network, kubeconfig: str | None = None) -> Network:
    """The Network with the `defaults` and the version that it runs with, if its preset omits them. The clusters are only read."""
    from bevel_tui.operations.deploy.read_running_network import read_running_defaults

    return await read_running_defaults(network, kubeconfig)
