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


async def test_late_answers_of_healthy_nodes_end_the_wait_for_blocks(monkeypatch: pytest.MonkeyPatch) -> None:
    rounds, is_waiting = [], asyncio.Event()

    async def query_nodes(*_: object) -> Any:
        await is_waiting.wait()
        return Health("yes")

    async def probe(*_: object, is_quick: bool) -> None:
        rounds.append(is_quick)
        is_waiting.set()
        await asyncio.sleep(0 if is_quick else 60)

    monkeypatch.setattr(checks, "query_nodes_once", query_nodes)
    monkeypatch.setattr(checks.NetworkChecks, "run", probe)
    assert await checks.examine_once(SimpleNamespace(now=lambda: SimpleNamespace(checks=())), NETWORK)
    assert rounds == [False, True]


def test_restarted_checks_get_enough_time_for_a_request_to_time_out(monkeypatch: pytest.MonkeyPatch) -> None:
    finished = []

    async def query_nodes(*_: object) -> Any:
        await asyncio.sleep(NETWORK.probe.timeout)
        return SimpleNamespace(answer="no", nodes=(), failed_nodes=(), stopped=(), is_split=True)

    async def probe(*_: object, is_quick: bool) -> None:
        await asyncio.sleep(NETWORK.probe.timeout)
        finished.append(is_quick)

    monkeypatch.setattr(checks, "query_nodes_once", query_nodes)
    monkeypatch.setattr(checks.NetworkChecks, "run", probe)
    play(checks.examine_once(SimpleNamespace(now=lambda: SimpleNamespace(checks=())), NETWORK))
    assert finished == [True]
