"""The interface of `operations.deploy.backends`.

It is defined separately because the real backends import step modules, which the `run` package must not depend on.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, Protocol

from bevel_tui.clusters.connect_clusters import Connect
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ChartProvider
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.ledger_members import LedgerMembers

if TYPE_CHECKING:
    from bevel_tui.clusters.helm.driver import HelmDriver
    from bevel_tui.diagnosis.explanation.model import CauseList
    from bevel_tui.operations.deploy.run.reachability_interface import Reachability
    from bevel_tui.records.snapshot import Snapshot

MemberSource = Callable[[Mapping[str, ConnectedCluster], LedgerMembers], Awaitable[Mapping[str, Mapping[str, str]]]]
#: takes a network and a kubeconfig, and returns the causes that `bevel-tui diagnose --no-checks` would report.
#: The third argument can add the run's own checks and the nodes' responses.
Diagnoser = Callable[[Network, str | None, "Snapshot | None"], Awaitable["CauseList"]]


class BackendFactories(Protocol):
    """Factories for a run's backends. Each is called once per run and may raise BevelError."""

    @property
    def connect(self) -> Connect:
        """The function that opens a client for a cluster."""

    @property
    def driver(self) -> Callable[[RunOptions, Mapping[str, str]], Awaitable[HelmDriver]]:
        """The function that chooses a Helm driver, given the environment for Helm processes."""

    @property
    def charts(self) -> Callable[[Network, RunOptions, Mapping[str, ConnectedCluster]], ChartProvider]:
        """The function that creates the chart provider."""

    @property
    def reach(self) -> Callable[[Network, RunOptions], Reachability]:
        """The function that creates the reachability checks."""

    @property
    def members(self) -> MemberSource:
        """The function that reads the member list from the ledger."""

    @property
    def diagnose(self) -> Diagnoser | None:
        """The function that diagnoses the network when a step stalls."""
