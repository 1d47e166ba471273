"""A connected cluster."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.records.simulation import Simulation


@dataclass(frozen=True, slots=True)
class ConnectedCluster:
    """A connected cluster of the Network.

    `kubeconfig` and `context` are passed to Helm (None: the files of $KUBECONFIG). `unverified` means that the
    kubeconfig disables the verification of the API server's certificate.
    """

    name: str
    context: str
    kubeconfig: Path | None
    client: ClusterClient
    simulation: Simulation | None = None
    unverified: bool = False
