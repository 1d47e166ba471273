"""The requests of a single snapshot, as `status` and `diagnose` take it."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.operations.watch import checks
from bevel_tui.operations.watch.watch import WatchScope, take_snapshot
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig
from tests.virtual import play

NETWORK = api.load("besu-one-cluster")
SPACE = "supplychain-bes"


class RecordingClient(KubeClient):
    requests: list[tuple[str, dict[str, str]]]

    async def open(self, method: str, path: str, **options: Any) -> Any:
        self.requests.append((path, dict(options.get("query") or {})))
        return await super().open(method, path, **options)


class Cluster:
    def __init__(self, kubeconfig: Path) -> None:
        self.requests: list[tuple[str, dict[str, str]]] = []
        self.scope = WatchScope(networks=(NETWORK,), kubeconfig=str(kubeconfig), connect=self.connect)

    async def connect(self, context: str, kubeconfig: str | None) -> KubeClient:
        client = await RecordingClient.connect(context, kubeconfig, verify=False)
        client.requests = self.requests
        return client

    async def create(self, kind: str, name: str, namespace: str | None = SPACE) -> None:
        async with await KubeClient.connect(NETWORK.clusters[0].context, self.scope.kubeconfig) as client:
            await client.create({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}})


@pytest.fixture
async def cluster(tmp_path: Path) -> AsyncIterator[Cluster]:
    async with SimulatedCluster(NETWORK.clusters[0].context) as server:
        write_kubeconfig([server], tmp_path / "kubeconfig")
        cluster = Cluster(tmp_path / "kubeconfig")
        await cluster.create("Namespace", SPACE, None)
        yield cluster


async def test_objects_are_listed_and_not_watched(cluster: Cluster) -> None:
    for number in range(10):
        await cluster.create("Secret", f"keys-{number}")
    snapshot = await take_snapshot(cluster.scope)
    assert len(snapshot.clusters[0].of("Secret")) == 10
    assert [path for path, query in cluster.requests if "watch" in query or "/secrets/keys-" in path] == []
    assert [path for path, _ in cluster.requests].count("/api/v1/pods") == 1


@pytest.mark.parametrize("is_well", [True, False])
async def test_objects_are_listed_again_after_a_failed_check(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, is_well: bool
) -> None:
    async def examine_during_a_change(*_: object) -> bool:
        await cluster.create("ConfigMap", "late")
        return is_well

    monkeypatch.setattr(checks, "examine_once", examine_during_a_change)
    snapshot = await take_snapshot(cluster.scope, probe=True)
    assert (snapshot.clusters[0].find("ConfigMap", SPACE, "late") is None) == is_well


def examine(monkeypatch: pytest.MonkeyPatch, health: Any, query_seconds: float) -> tuple[list[bool], float]:
    """Run `examine_once` with checks that take one timeout. Return whether each run waited for blocks, and the time."""
    block_waits = []

    async def query_nodes(*_: object) -> Any:
        await asyncio.sleep(query_seconds)
        return health

    async def run_checks(_: object, needs_block_wait: asyncio.Future[bool]) -> None:
        await asyncio.sleep(NETWORK.probe.timeout)
        block_waits.append(await needs_block_wait)

    async def measure() -> float:
        began = asyncio.get_running_loop().time()
        await checks.examine_once(SimpleNamespace(now=lambda: SimpleNamespace(checks=())), NETWORK)
        return asyncio.get_running_loop().time() - began

    monkeypatch.setattr(checks, "query_nodes_once", query_nodes)
    monkeypatch.setattr(checks.NetworkChecks, "run", run_checks)
    return block_waits, play(measure())


def test_checks_run_once_while_healthy_nodes_respond_slowly(monkeypatch: pytest.MonkeyPatch) -> None:
    assert examine(monkeypatch, Health("yes"), 3.0) == ([False], pytest.approx(NETWORK.probe.timeout, abs=0.1))


def test_checks_wait_for_blocks_if_the_nodes_cannot_be_queried(monkeypatch: pytest.MonkeyPatch) -> None:
    assert examine(monkeypatch, Health("unknown"), 0.0)[0] == [True]


def test_timeouts_of_queries_and_checks_do_not_add_up(monkeypatch: pytest.MonkeyPatch) -> None:
    health = SimpleNamespace(answer="no", nodes=(), failed_nodes=(), stopped=(), is_split=True)
    assert examine(monkeypatch, health, NETWORK.probe.timeout) == (
        [False],
        pytest.approx(NETWORK.probe.timeout, abs=0.1),
    )
