"""The common workflow for commands that change a running network without deploying it.

A command reads the clusters and decides whether it may proceed, acquires the Lease, and then reads and decides again.
Renewal, backup, contracts and repairs each provide a pure function that decides what to do (a rule), and an `execute`
function that does it. They all pass the same safety checks as a deployment first, so they never modify a cluster other
than those in the network's records, not even to create a Lease.
"""

from __future__ import annotations

import time
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import TypeVar

from bevel_tui.clusters.connect_clusters import cluster_error, connect_client
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.observe import apply_rule, evaluate, observe
from bevel_tui.clusters.read_answers import Readers
from bevel_tui.clusters.state.lease import hold_network_leases
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.command import Command, CommandName
from bevel_tui.plan.decide.decide import decide_operation
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.observed_state import ObservedCluster, ObservedState
from bevel_tui.records.errors import BevelError, Code

T = TypeVar("T")

_RERUN_REMEDY = "Run the same command again to continue."


class StopSignal:
    """Signals an operation to stop. The operation checks for it between changes, never in the middle of one."""

    def __init__(self, cancel: Cancellation | None = None) -> None:
        self._cancel = cancel or Cancellation()
        self._lost = ""

    def record_lost_lease(self, reason: str) -> None:
        """Record that the Lease has been lost."""
        self._lost = reason

    def check(self) -> None:
        """Raise BevelError if the operation has to stop."""
        if self._lost:
            raise BevelError(Code.LEASE_HELD, self._lost, remedy=_RERUN_REMEDY)
        if self._cancel.stopping.is_set():
            raise BevelError(Code.INTERRUPTED, "Stopped before the next change.")


class NetworkOperation:
    """Runs a command against connected clusters, reading their state again for each decision."""

    def __init__(
        self, network: Network, clusters: Mapping[str, ConnectedCluster], command: CommandName = "operate"
    ) -> None:
        self._network = network
        self._clusters = clusters
        self._command = Command(command)

    async def propose(self) -> Proposal:
        """Return a `Proposal` with the observed state and the results of the safety checks that all commands share.

        May raise BevelError.
        """
        running = await observe(self._network, self._clusters, self._command)
        return await evaluate(partial(decide_operation, self._network, command=self._command), running, self._clusters)

    async def decide(self, rule: Callable[[Proposal], T]) -> T:
        """Evaluate the command's own rule and return the result.

        Raise BevelError if the command is refused or fails.
        """
        proposal = await self.propose()
        proposal.enforce()
        return await apply_rule(rule, proposal, self._clusters)

    @asynccontextmanager
    async def hold(self, rule: Callable[[Proposal], T], stop_signal: StopSignal | None = None) -> AsyncIterator[T]:
        """Acquire the network's Leases and yield the rule's decision while holding them.

        May raise BevelError or ApiError.
        """
        (await self.propose()).enforce()
        clients = {name: access.client for name, access in self._clusters.items()}
        async with hold_network_leases(
            clients, self._network.name, lost=(stop_signal or StopSignal()).record_lost_lease
        ):
            yield await self.decide(rule)


async def evaluate_in(
    access: ConnectedCluster, rule: Callable[[ObservedState], T], network: str = "", readers: Readers | None = None
) -> T:
    """Evaluate a pure rule against a fresh observation of one cluster, and return its result. May raise BevelError.

    The `network` name is only needed for rules that read the network's records.
    """
    cluster = ObservedCluster(access.context, str(access.kubeconfig) if access.kubeconfig else None)
    return await evaluate(
        rule, ObservedState(network, {access.name: cluster}, time=time.time()), {access.name: access}, readers
    )


@asynccontextmanager
async def connect_cluster(name: str, context: str, kubeconfig: str | None) -> AsyncIterator[ConnectedCluster]:
    """Connect to a single cluster, which the network calls `name`.

    Raise BevelError on failure. An ApiError raised inside the block is converted to a BevelError too.
    """
    client = await connect_client(context, kubeconfig)
    try:
        yield ConnectedCluster(name, context, Path(kubeconfig) if kubeconfig else None, client)
    except ApiError as error:
        raise cluster_error(client, error) from None
    finally:
        await client.close()


async def evaluate_in_context(client: ClusterClient, rule: Callable[[ObservedState], T]) -> T:
    """Evaluate a rule like `evaluate_in` for a cluster that is not part of a network, using its context as its name."""
    return await evaluate_in(ConnectedCluster(client.context, client.context, None, client), rule)
