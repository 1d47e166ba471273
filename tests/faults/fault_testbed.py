"""Deploys a network to simulated clusters in this process, and injects faults into their API responses."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.model import Network
from bevel_tui.sandbox.apiserver import SimulatedCluster
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger


class FaultTestbed:
    """Simulated clusters and a network for them."""

    def __init__(self, network: Network, running: Any) -> None:
        self.network = network
        self.kubeconfig = str(running.kubeconfig)
        self.servers: dict[str, SimulatedCluster] = {
            cluster.name: running.clusters[cluster.context] for cluster in network.clusters
        }
        self.world = running.runtime.world
        self.names = self.world.names
        self.ledger = self.world.ledger(Ledger)

    async def deploy(
        self,
        *,
        when: Callable[[Any], Awaitable[None] | None] | None = None,
        network: Network | None = None,
        cancel: Cancellation | None = None,
        **options: Any,
    ) -> list[Any]:
        """Deploy once, and return the events. `when` is called with each event as it happens."""
        options.setdefault("timeout", 240.0)  # generous: what a test waits for is an event, not this
        chosen = RunOptions(kubeconfig=self.kubeconfig, **options)
        events = []
        async with contextlib.aclosing(api.deploy(network or self.network, chosen, cancel=cancel)) as stream:
            async for event in stream:
                events.append(event)
                if when is not None and (waiting := when(event)) is not None:
                    await waiting
        return events

    def intercept(self, cluster: str, fault: Callable[[Any], Any]) -> None:
        """Let `fault` intercept bevel-tui's requests to a cluster."""
        server = self.servers[cluster]
        token = f"Bearer {server.admin.token}"
        server.faults.append(lambda request: fault(request) if request.headers.get("Authorization") == token else None)

    def writes(self, cluster: str) -> int:
        return self.servers[cluster].counts.writes("kubernetes-admin")

    async def client(self, cluster: str) -> KubeClient:
        return await KubeClient.connect(self.network.cluster(cluster).context, self.kubeconfig)


def make_error_response(status: int, reason: str, message: str, **headers: str) -> Any:
    from aiohttp import web

    body = {
        "kind": "Status",
        "apiVersion": "v1",
        "status": "Failure",
        "code": status,
        "reason": reason,
        "message": message,
    }
    return web.json_response(body, status=status, headers={k.replace("_", "-"): v for k, v in headers.items()})


def read_outcome(events: list[Any]) -> tuple[int, str]:
    last = events[-1]
    assert last.type == "run-finished"
    reasons = [e.reason or "" for e in events if e.type == "step-finished" and e.outcome in {"failed", "timed-out"}]
    causes = [f"{e.finding.code}: {e.finding.cause}" for e in events if e.type == "finding-raised"]
    return last.exit_code, "\n".join([last.error or "", *reasons, *causes])


def true_every(number: int) -> Iterator[bool]:
    count = 0
    while True:
        count += 1
        yield count % number == 0
