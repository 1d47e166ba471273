"""A connected cluster."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.records.simulation import Simulation


@dataclass(frozen=True, slots=True)
class ConnectedCluster:
    """One of the network's clusters, with an open connection.

    `kubeconfig` and `context` are passed to Helm. If `kubeconfig` is None, the files in $KUBECONFIG are used.
    `unverified` means that the kubeconfig disables verification of the API server's certificate.
    """

    name: str
    context: str
    kubeconfig: Path | None
    client: ClusterClient
    simulation: Simulation | None = None
    unverified: bool = False
