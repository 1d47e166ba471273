"""One-off cluster reads for `assistant`, prompts and `plan --diff`. Not part of the public API."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.records.snapshot import Snapshot
    from bevel_tui.records.survey import Answer


async def read_secret_values(snapshot: Snapshot, kubeconfig: str | None) -> tuple[str, ...]:
    """Return the Secret values to mask, from every namespace that has logs or a network in the snapshot.

    Clusters that do not respond are skipped.
    """
    from bevel_tui.operations.watch.read_evidence import open_reader

    values: list[str] = []
    for cluster in snapshot.clusters:
        if cluster.access.state != "ok":
            continue
        namespaces = {key.partition("/")[0] for key in cluster.logs}
        for network in snapshot.networks:
            namespaces.update(network.namespaces.get(cluster.cluster, ()))
        with contextlib.suppress(BevelError):
            async with open_reader(cluster, kubeconfig) as reader:
                values += await reader.read_secret_values(namespaces)
    return tuple(values)


async def examine_clusters(network: Network, options: RunOptions) -> list[Answer]:
    """Check whether the clusters' permissions and admission control would allow a deployment, without changing them."""
    from bevel_tui.operations.deploy.inspection import examine_clusters

    return await examine_clusters.examine_clusters(network, options)
