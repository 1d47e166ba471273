"""An upgrade of a running network, on simulated clusters: of the nodes that make consensus, one at a time is away."""

from __future__ import annotations

import asyncio
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.nodes.node_pods import has_started
from bevel_tui.clusters.nodes.node_stops import PEER_SETTLE_SECONDS
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.observed.node_roles import find_consensus_container
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.marks import repeat_except
from tests.operations.deploy.raft_logs import log_leadership

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

#: how the section `platform` begins before and after. Fabric has one version without a system channel, so its nodes are
#: replaced for another reason
UPGRADES = {
    "besu-one-cluster": ("platform:\n  version: 23.10.2\n", "platform:\n  version: 26.8.0\n"),
    "quorum-one-cluster": ("platform:\n  version: 23.4.0\n", "platform:\n  version: 24.4.1\n"),
    "indy-one-cluster": ("platform:\n  version: 1.11.0\n", "platform:\n  version: 1.12.6\n"),
    "substrate-one-cluster": ("platform:\n  version: v4.2.2\n", "platform:\n  version: v4.3.1\n"),
    "fabric-two-two": ("platform:\n", "placement:\n  tolerations: [{key: ledger, operator: Exists}]\nplatform:\n"),
    "fabric-one-cluster": (
        "platform:\n",
        "placement:\n  tolerations: [{key: ledger, operator: Exists}]\nplatform:\n",
    ),
}


@dataclass
class Nodes:
    """Which StatefulSets have a pod that is away, as a watch tells it."""

    names: set[str]
    away: set[tuple[str, str]] = field(default_factory=set)
    changed: set[tuple[str, str]] = field(default_factory=set)
    most: int = 0
    #: names in the order in which they were away first
    order: list[str] = field(default_factory=list)
    #: when the last of them went away, by `time.monotonic`
    last_left_at: float = 0.0

    async def follow(self, client: KubeClient) -> None:
        async for change, found in client.watch("apps/v1", "StatefulSet"):
            if change != "MODIFIED" or found["metadata"]["name"] not in self.names:
                continue
            name, status = (found["metadata"]["namespace"], found["metadata"]["name"]), found.get("status") or {}
            (self.away.discard if status.get("readyReplicas") == 1 else self.away.add)(name)
            if self.away - self.changed:
                self.last_left_at = time.monotonic()
            self.order += [name for _, name in self.away - self.changed]
            self.changed |= self.away
            self.most = max(self.most, len(self.away))


async def deploy(network: Network, kubeconfig: Path) -> None:
    options = RunOptions(kubeconfig=str(kubeconfig), journal=False, check=False)
    last: Any = [event async for event in api.deploy(network, options)][-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last


@pytest.mark.parametrize("preset", repeat_except(UPGRADES, "besu-one-cluster"))
async def test_one_consensus_node_is_replaced_at_a_time(preset: str, tmp_path: Path) -> None:
    text = Path(f"presets/{preset}.yaml").read_text()
    before, after = (parse(text.replace("platform:\n", begins, 1), source=preset) for begins in UPGRADES[preset])
    releases = [
        step for step in build(before).steps if isinstance(step, ReleaseStep) and find_consensus_container(step.chart)
    ]
    names = {item.ref.name for step in releases for item in step.expects if item.ref.kind == "StatefulSet"}
    nodes, context = Nodes(names), before.clusters[0].context
    domains = [cluster.domain for cluster in before.clusters if cluster.domain]
    async with serve([ClusterSpec(context)], speed=50, state_dir=tmp_path / "state", domains=domains) as running:
        await deploy(before, running.kubeconfig)
        if preset == "fabric-one-cluster":
            log_leadership(running, context, "orderer1")
        async with await KubeClient.connect(context, str(running.kubeconfig)) as client:
            following = asyncio.create_task(nodes.follow(client))
            await deploy(after, running.kubeconfig)
            following.cancel()
    assert len(names) >= 3 and {name for _, name in nodes.changed} == names
    assert nodes.most == 1
    if preset == "fabric-one-cluster":
        assert [name.removeprefix("fabric-orderernode-") for name in nodes.order] == [
            "orderer2",
            "orderer3",
            "orderer1",
        ]


@pytest.mark.repeated
async def test_only_peers_of_organizations_restart_in_turn(tmp_path, monkeypatch):
    asked_namespaces, asked_times = [], []

    async def starts_late(node, pod, waited):  # a simulated peer needs no database, so it starts at once
        if node.role != "peer":
            return await has_started(node, pod, waited)
        asked_namespaces.append(pod["metadata"]["namespace"])
        asked_times.append(time.monotonic())
        return asked_namespaces.count(asked_namespaces[-1]) > 1

    monkeypatch.setattr("bevel_tui.operations.deploy.install.release_step.has_started", starts_late)
    text = Path("presets/fabric-two-clusters.yaml").read_text()
    text = text.replace("orderers: 3", "orderers: 1").replace("peers: 2", "peers: 1")
    before, after = (parse(text.replace("platform:\n", start, 1)) for start in UPGRADES["fabric-one-cluster"])
    peers = Nodes({"fabric-peernode-peer0"})
    specs, domains = [ClusterSpec(c.context) for c in before.clusters], [c.domain for c in before.clusters]
    async with serve(specs, speed=5, state_dir=tmp_path / "state", domains=domains) as running:
        await deploy(before, running.kubeconfig)
        async with (
            await KubeClient.connect("bevel-east", str(running.kubeconfig)) as east,
            await KubeClient.connect("bevel-west", str(running.kubeconfig)) as west,
        ):
            watches = [asyncio.create_task(peers.follow(client)) for client in (east, west)]
            await deploy(after, running.kubeconfig)
            for watch in watches:
                watch.cancel()
    assert (len(peers.changed), peers.most) == (2, 1)
    assert asked_namespaces == ["supplychain-net"] * 2 + ["carrier-net"] * 2
    assert peers.last_left_at - asked_times[1] >= PEER_SETTLE_SECONDS
