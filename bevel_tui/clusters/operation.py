"""The way of the commands that change a running network without a deployment: observe, decide, take the Lease, do both again.

Renewal, backup, contracts and repairs each bring one pure rule, and a function `execute` for its proposal. They all pass the
guards of a deployment first, so that none of them changes a cluster that is not the recorded one, not even by a Lease.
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
from bevel_tui.plan.decide.decide import decide_operation
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.running.running import ObservedCluster, Running
from bevel_tui.records.errors import BevelError, Code

T = TypeVar("T")

_AGAIN = "Run the same command again to continue."


class StopSignal:
    """Tells an operation to stop. The operation checks it between two changes, never during one."""

    def __init__(self, cancel: Cancellation | None = None) -> None:
        self._cancel = cancel or Cancellation()
        self._lost = ""

    def note_lost_lease(self, reason: str) -> None:
        """Record that another run holds the Lease now."""
        self._lost = reason

    def check(self) -> None:
        """Raise BevelError if the operation has to stop."""
        if self._lost:
            raise BevelError(Code.LEASE_HELD, self._lost, remedy=_AGAIN)
        if self._cancel.stopping.is_set():
            raise BevelError(Code.INTERRUPTED, "Stopped before the next change.", remedy=_AGAIN)


class NetworkOperation:
    """One command in connected clusters. Each decision starts from a new observation."""

    def __init__(self, network: Network, clusters: Mapping[str, ConnectedCluster], *, changes: bool = True) -> None:
        self._network = network
        self._clusters = clusters
        self._command = Command("operate" if changes else "read")

    async def propose(self) -> Proposal:
        """Return what runs, with the refusals that every command shares. Raises BevelError."""
        running = await observe(self._network, self._clusters, self._command)
        return await evaluate(partial(decide_operation, self._network, command=self._command), running, self._clusters)

    async def decide(self, rule: Callable[[Proposal], T]) -> T:
        """Return the result of the command's own rule. Raises BevelError, also for a refusal."""
        proposal = await self.propose()
        proposal.enforce()
        return await apply_rule(rule, proposal, self._clusters)

    @asynccontextmanager
    async def hold(self, rule: Callable[[Proposal], T], stop_signal: StopSignal | None = None) -> AsyncIterator[T]:
        """Hold the network's Leases, and yield what the rule decides under them. Raises BevelError and ApiError."""
        (await self.propose()).enforce()
        clients = {name: access.client for name, access in self._clusters.items()}
        async with hold_network_leases(clients, self._network.name, lost=(stop_signal or StopSignal()).note_lost_lease):
            yield await self.decide(rule)


async def evaluate_in(
    access: ConnectedCluster, rule: Callable[[Running], T], network: str = "", readers: Readers | None = None
) -> T:
    """Observe what a pure rule needs of one cluster now, and return its result. Raises BevelError.

    Only a rule that reads the records needs the name of the `network`.
    """
    cluster = ObservedCluster(access.context, str(access.kubeconfig) if access.kubeconfig else None)
    return await evaluate(
        rule, Running(network, {access.name: cluster}, time=time.time()), {access.name: access}, readers
    )


@asynccontextmanager
async def connect_cluster(name: str, context: str, kubeconfig: str | None) -> AsyncIterator[ConnectedCluster]:
    """Connect to one cluster, under the network's `name` for it. Raises BevelError, also for an ApiError in the context."""
    client = await connect_client(context, kubeconfig)
    try:
        yield ConnectedCluster(name, context, Path(kubeconfig) if kubeconfig else None, client)
    except ApiError as error:
        raise cluster_error(client, error) from None
    finally:
        await client.close()


async def evaluate_in_context(client: ClusterClient, rule: Callable[[Running], T]) -> T:
    """Like `evaluate_in`, for a cluster that no network has given a name. Its name is its context."""
    return await evaluate_in(ConnectedCluster(client.context, client.context, None, client), rule)
