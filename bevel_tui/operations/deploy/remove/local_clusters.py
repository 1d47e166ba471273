"""The purge of a network in its local clusters. Deleting the clusters is faster than emptying them, and works while they are stopped."""

from __future__ import annotations

from bevel_tui.clusters.local.containers import delete_clusters
from bevel_tui.clusters.local_networks import LocalNetwork, find_local_network, locate_kubeconfig
from bevel_tui.clusters.state.find_networks import find_networks
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.records.events import Notice


async def purge_local_clusters(run: Run) -> bool:
    """Delete the clusters if the run purges all that they hold, and return whether it did. Raises BevelError."""
    local = find_local_network(run.network) if run.options.purge_data else None
    if local is None or not all(organization.managed for organization in run.network.organizations):
        return False
    others = await _list_other_networks(local)
    if others:
        text = f"The local clusters stay, because they also have network {', '.join(others)}."
        run.emit(Notice(level="warning", text=text))
        return False
    run.started(())
    await delete_clusters(local)
    run.emit(
        Notice(text=f"Deleted the local clusters ({', '.join(local.clusters)}) with their data, and their registry.")
    )
    return True


async def _list_other_networks(local: LocalNetwork) -> list[str]:
    kubeconfig = locate_kubeconfig(local.name)
    networks = (await find_networks(None, (), str(kubeconfig))).networks if kubeconfig.exists() else ()
    return sorted({network.name for network in networks} - {local.name})
