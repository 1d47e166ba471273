"""What a run needs from `operations.deploy.backends`. The real backends import steps, which the frame of a run must not know."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, Protocol

from bevel_tui.clusters.connect_clusters import Connect
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ChartProvider
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.running.ledger_members import LedgerMembers

if TYPE_CHECKING:
    from bevel_tui.clusters.helm.driver import HelmDriver

MemberSource = Callable[[Mapping[str, ConnectedCluster], LedgerMembers], Awaitable[Mapping[str, Mapping[str, str]]]]


class BackendFactories(Protocol):
    """Each factory is called once per run and may raise BevelError."""

    @property
    def connect(self) -> Connect:
        """Opens the client of a cluster."""

    @property
    def driver(self) -> Callable[[RunOptions, Mapping[str, str]], Awaitable[HelmDriver]]:
        """Chooses Helm, for the environment of its processes."""

    @property
    def charts(self) -> Callable[[Network, RunOptions, Mapping[str, ConnectedCluster]], ChartProvider]:
        """Makes the source of charts."""

    @property
    def reach(self) -> Callable[[Network, RunOptions], Reachability]:
        """Makes the checks."""

    @property
    def members(self) -> MemberSource:
        """Asks the ledger for its members."""
