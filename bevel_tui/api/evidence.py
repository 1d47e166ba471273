"""Single reads from clusters, for `assistant`, prompts and `plan --diff`. Not part of the public API."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.operations.watch.read_evidence import ClusterReader
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
    from bevel_tui.records.survey import Answer


def open_reader(
    cluster: ClusterSnapshot, kubeconfig: str | None
) -> contextlib.AbstractAsyncContextManager[ClusterReader]:
    """Connect to a cluster of a snapshot. Raises BevelError, also for errors of the API server within the block."""
    from bevel_tui.operations.watch import read_evidence

    return read_evidence.open_reader(cluster, kubeconfig)


async def read_secret_values(snapshot: Snapshot, kubeconfig: str | None) -> tuple[str, ...]:
    """The values of the Secrets in the namespaces that a snapshot has logs or networks of, so that they can be masked.

    Clusters that do not answer are left out.
    """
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


async def read_exposure_warnings(network: Network, kubeconfig: str | None) -> list[CheckResult]:
    """What the objects of a running network offer to strangers. Clusters that do not answer are left out."""
    from bevel_tui.operations.deploy.probe.exposure import read_warnings

    return await read_warnings(network, kubeconfig)


async def examine_clusters(network: Network, options: RunOptions) -> list[Answer]:
    """Whether the clusters would permit and admit a deployment. Nothing is changed."""
    from bevel_tui.operations.deploy import examine_clusters

    return await examine_clusters.examine_clusters(network, options)
