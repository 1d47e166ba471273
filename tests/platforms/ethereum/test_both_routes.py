"""Closing a running network while clients use it. A node's clients may only fail while that node restarts."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, field

import aiohttp
import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.platforms.ethereum.rpc_interfaces import HTTP_PORT, TOKEN_PORT, WS_PORT
from bevel_tui.records.events import AnyEvent, Notice, ReleaseApplied, StepFinished, StepStarted
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.simulation import CONFIGMAP_KEY, CONFIGMAP_NAME, CONFIGMAP_NAMESPACE, Simulation
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.tasks import run_tasks
from tests.deployed import HELM_PROCESSES
from tests.gateways.pairs import SITES, make_pair
from tests.gateways.simulated_clusters import start_clusters
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox
REQUEST = {"jsonrpc": "2.0", "id": 1, "method": "eth_blockNumber", "params": []}
ROUTE_KINDS = {
    "haproxy": ("networking.k8s.io/v1", "Ingress"),
    "gateway-api": ("gateway.networking.k8s.io/v1", "HTTPRoute"),
}


@dataclass
class Client:
    """An application that calls one node through its gateway."""

    cluster: KubeClient
    step: str
    host: str
    address: str
    gateway: str
    is_restarting: bool = False

    async def call(self, scheme: str, token: str = "") -> int:
        """The HTTP status, or 0 if the port is closed."""
        stored = await self.cluster.get(ObjectRef("v1", "ConfigMap", CONFIGMAP_NAME, CONFIGMAP_NAMESPACE))
        dial = Simulation.model_validate_json(stored["data"][CONFIGMAP_KEY]).dial
        door = dial.get(f"{self.address}:{443 if scheme == 'https' else 80}")
        if door is None:
            return 0
        headers = {"Host": self.host, **({"Authorization": f"Bearer {token}"} if token else {})}
        options = {"json": REQUEST, "headers": headers, "ssl": False, "allow_redirects": False}
        try:
            async with aiohttp.ClientSession() as session, session.post(f"{scheme}://{door}/", **options) as answer:
                return answer.status
        except aiohttp.ClientError:
            return 0

    async def read_token(self) -> str:
        secret = await self.cluster.get(ObjectRef("v1", "Secret", "bevel-rpc-token", self.step.split("/")[1]))
        return base64.b64decode(secret["data"]["token"]).decode() if secret else ""

    async def list_pods(self) -> set[str]:
        pods = await self.cluster.list("v1", "Pod", self.step.split("/")[1])
        return {pod["metadata"]["uid"] for pod in pods if pod["metadata"]["name"].endswith("-0")}

    async def can_bypass_proxy(self) -> bool:
        """Whether a route leads to the node's own ports although the node has been given its proxy."""
        if self.gateway not in ROUTE_KINDS:  # the node's own release holds the routes
            return False
        namespace = self.step.split("/")[1]
        guarded = {
            service["metadata"]["name"]
            for service in await self.cluster.list("v1", "Service", namespace)
            if any(port["port"] == TOKEN_PORT for port in service["spec"].get("ports", ()))
        }
        api_version, kind = ROUTE_KINDS[self.gateway]
        routes = read_routes(kind, await self.cluster.list(api_version, kind, namespace))
        backends = [route.backend for route in routes if route.backend is not None]
        return any(backend.service in guarded and backend.port in (HTTP_PORT, WS_PORT) for backend in backends)

    async def is_served(self, schemes: Sequence[str]) -> bool:
        for scheme in schemes:
            if await self.call(scheme, await self.read_token() if scheme == "https" else "") == 200:
                return True
        return False

    async def list_statuses(self) -> list[int]:
        """The answers to plain HTTP, to HTTPS without the token, and to HTTPS with it."""
        return [await self.call("http"), await self.call("https"), await self.call("https", await self.read_token())]


@dataclass
class Load:
    """Deploys while the clients call their nodes."""

    kubeconfig: str
    clients: list[Client]
    calls: int = 0
    failures: list[tuple[str, str]] = field(default_factory=list)
    last_step: str = ""

    async def deploy(self, network: Network, *schemes: str, stop_after: str = "") -> list[AnyEvent]:
        options = RunOptions(kubeconfig=self.kubeconfig, journal=False, helm_processes=HELM_PROCESSES)
        cancel = api.Cancellation()
        events = []
        self.calls = 0
        async with run_tasks(*(self._call(client, schemes) for client in self.clients)):
            async for event in api.deploy(network, options, cancel=cancel):
                events.append(event)
                if isinstance(event, StepStarted | StepFinished):
                    self._follow(event)
                if isinstance(event, ReleaseApplied):
                    await self._check_routes(event)
                if isinstance(event, StepFinished) and event.step == stop_after:
                    cancel.request()
        failed = [each for each in events if isinstance(each, StepFinished) and each.outcome in ("failed", "timed-out")]
        assert (failed, events[-1].exit_code) == ([], 130 if stop_after else 0), events[-1]
        assert self.failures == []
        return events

    def _follow(self, event: StepStarted | StepFinished) -> None:
        self.last_step = f"{event.type} {event.step}"
        for client in self.clients:
            if client.step == event.step:
                client.is_restarting = isinstance(event, StepStarted) or event.outcome == "cancelled"

    async def _check_routes(self, event: ReleaseApplied) -> None:
        for client in self.clients:
            if await client.can_bypass_proxy():
                self.failures.append((f"{client.host} bypasses the proxy", event.step))

    async def _call(self, client: Client, schemes: Sequence[str]) -> None:
        while True:
            was_restarting = client.is_restarting
            if not (await client.is_served(schemes) or was_restarting or client.is_restarting):
                self.failures.append((client.host, self.last_step))
            self.calls += 1
            await asyncio.sleep(0.2)


async def connect_clients(stack: AsyncExitStack, network: Network, kubeconfig: str) -> list[Client]:
    clients = []
    for name in SITES:
        cluster = await stack.enter_async_context(await KubeClient.connect(name, kubeconfig))
        endpoint = next(each for each in api.endpoints(network) if each.cluster == name)
        kind = (
            ("gateway.networking.k8s.io/v1", "Gateway") if network.gateway.type == "gateway-api" else ("v1", "Service")
        )
        statuses = [each.get("status", {}) for each in await cluster.list(*kind)]
        addresses = [
            one for each in statuses for one in each.get("addresses") or each.get("loadBalancer", {}).get("ingress", ())
        ]
        address = addresses[0].get("ip") or addresses[0]["value"]
        host = endpoint.url.partition("://")[2]
        clients.append(Client(cluster, endpoint.id.rpartition("/")[0], host, address, network.gateway.type))
    return clients


def make_network(ledger: str, gateway: str, access: str) -> Network:
    ranges = (("exposure", {"source_ranges": ["10.0.0.0/8", "127.0.0.0/8"]}),) if ledger == "quorum" else ()
    return make_pair(ledger, gateway, ("access", access), ("dns", {"mode": "external-dns"}), *ranges)


def list_warnings(events: Sequence[AnyEvent]) -> set[str | None]:
    return {each.code for each in events if isinstance(each, Notice) and each.is_effect and each.level == "warning"}


def list_applied(events: Sequence[AnyEvent]) -> list[str]:
    return [each.step for each in events if isinstance(each, ReleaseApplied)]


@in_virtual_time
async def test_a_direct_edit_leaves_each_node_with_a_route(tmp_path):
    public, members = (make_network("besu", "haproxy", access) for access in ("public", "members"))
    async with start_clusters(tmp_path) as clusters, AsyncExitStack() as stack:
        await Load(clusters.kubeconfig, []).deploy(public)
        load = Load(clusters.kubeconfig, await connect_clients(stack, public, clusters.kubeconfig))

        events = await load.deploy(members, "http", "https", stop_after=load.clients[0].step)
        assert "access-widens" not in list_warnings(events)
        await load.deploy(members, "http", "https")
        assert [await client.list_statuses() for client in load.clients] == [[0, 401, 200]] * 2
        assert list_applied(await load.deploy(members, "https")) == []


@in_virtual_time
async def test_a_run_that_stops_between_a_move_and_its_restart_continues(tmp_path):
    public, closing = (make_network("besu", "haproxy", access) for access in ("public", "closing"))
    async with start_clusters(tmp_path) as clusters, AsyncExitStack() as stack:
        await Load(clusters.kubeconfig, []).deploy(public)
        load = Load(clusters.kubeconfig, await connect_clients(stack, public, clusters.kubeconfig))

        await load.deploy(closing, "http", stop_after=f"{load.clients[0].step}-haproxy-to-proxy")
        await load.deploy(closing, "http")
        assert [await client.list_statuses() for client in load.clients] == [[200, 401, 200]] * 2
