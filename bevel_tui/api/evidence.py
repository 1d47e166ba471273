"""Single reads from clusters, for `assistant`, prompts and `plan --diff`. Not part of the public API."""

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
    """The values of the Secrets in the namespaces that a snapshot has logs or networks of, so that they can be masked.

    Clusters that do not answer are left out.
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
    """Whether the clusters would permit and admit a deployment. Nothing is changed."""
    from bevel_tui.operations.deploy import examine_clusters

    return await examine_clusters.examine_clusters(network, options)
