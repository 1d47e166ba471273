"""A Fabric organization with an orderer and a chaincode loses its cluster, and returns from a backup, with or without
volumes."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pyrage
import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.records.events import AnyEvent, Notice, ReleaseApplied, RunFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

KEY = pyrage.x25519.Identity.generate()
PRESET = Path(__file__).parents[2] / "presets" / "fabric-two-clusters.yaml"


def network(orderers: tuple[int, int]) -> Network:
    document: dict[str, Any] = yaml.safe_load(PRESET.read_text())
    document["platform"]["chaincodes"] = [{"name": "asset", "external": {"image": "registry.example.test/asset:1"}}]
    for organization, count in zip(document["organizations"], orderers, strict=True):
        organization["fabric"] = {"orderers": count, "peers": 1}
    return parse(yaml.safe_dump(document))


async def deploy(wanted: Network, kubeconfig: str) -> list[AnyEvent]:
    options = RunOptions(kubeconfig=kubeconfig, journal=False, vantage="here", helm_processes=HELM_PROCESSES)
    return [event async for event in api.deploy(wanted, options)]


async def lose(wanted: Network, index: int, kubeconfig: str) -> None:
    """Empty an organization's cluster, and restore its keys."""
    context = wanted.clusters[index].context
    backups = await api.take_backup(wanted, kubeconfig=kubeconfig)
    spaces = {f"{wanted.organizations[index].name}-net", "bevel-tui"}
    async with await KubeClient.connect(context, kubeconfig) as client:
        for space in spaces:
            await client.delete(ObjectRef("v1", "Namespace", space))
        async for _ in client.watch("v1", "Namespace"):
            if spaces.isdisjoint(one["metadata"]["name"] for one in await client.list("v1", "Namespace")):
                break
    for backup in backups:
        if backup.cluster == wanted.clusters[index].name:
            sealed = api.seal_backup(backup, [str(KEY.to_public())])
            await api.restore_backup(api.unseal_backup(sealed, [str(KEY).encode()]), context, kubeconfig=kubeconfig)


async def replace_volumes(context: str, namespace: str, kubeconfig: str) -> None:
    async with await KubeClient.connect(context, kubeconfig) as client:
        claims = await client.list("v1", "PersistentVolumeClaim", namespace)
        pods = [one for one in await client.list("v1", "Pod", namespace) if one["metadata"]["name"].endswith("-0")]
        for kind, objects in (("PersistentVolumeClaim", claims), ("Pod", pods)):
            for one in objects:
                await client.delete(ObjectRef("v1", kind, one["metadata"]["name"], namespace))
        former = {one["metadata"]["uid"] for one in (*claims, *pods)}
        async for _ in client.watch("v1", "Pod", namespace):
            found = [one for one in await client.list("v1", "Pod", namespace) if one["metadata"]["name"].endswith("-0")]
            new = [
                one
                for one in found
                if one["metadata"]["uid"] not in former and evaluate_readiness("Pod", one).state == "ready"
            ]
            if len(new) == len(pods):
                break


def texts(events: Iterable[AnyEvent]) -> str:
    return " ".join(event.text for event in events if isinstance(event, Notice))


@pytest.mark.repeated
@in_virtual_time
async def test_restored_organization_joins_its_channel_and_chaincode_again(tmp_path: Path) -> None:
    wanted = network((3, 1))
    specs = [ClusterSpec(cluster.context) for cluster in wanted.clusters]
    domains = [str(cluster.domain) for cluster in wanted.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path / "state", domains=domains) as running:
        kubeconfig = str(running.kubeconfig)
        first = (await deploy(wanted, kubeconfig))[-1]
        assert isinstance(first, RunFinished) and first.exit_code == 0, first

        await lose(wanted, 1, kubeconfig)
        events = await deploy(wanted, kubeconfig)
        last = events[-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        for name in ("orderer1", "orderer2", "orderer3"):
            reason = "so that the Raft leader no longer expects blocks that orderer-carrier-1 may have lost"
            assert f"Restarting {name} {reason}" in texts(events)
        again = await deploy(wanted, kubeconfig)
        assert not [event for event in again if isinstance(event, ReleaseApplied)]

        # the nodes get new volumes, although their releases and Jobs stay
        await replace_volumes("bevel-west", "carrier-net", kubeconfig)
        events = await deploy(wanted, kubeconfig)
        last = events[-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last
        for job in ("channel-create-allchannel", "joinchannel-peer0-allchannel"):
            assert f"Rerunning Job carrier-net/{job} because the volume" in texts(events)
        assert "Rerunning Job" not in texts(await deploy(wanted, kubeconfig))

        # most orderers return without the channel's blocks, and get them from carrier's orderer
        await lose(wanted, 0, kubeconfig)
        last = (await deploy(wanted, kubeconfig))[-1]
        assert isinstance(last, RunFinished) and last.exit_code == 0, last


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_orderer_returns_with_an_older_copy_of_its_volume(deployed, tmp_path):
    wanted, kubeconfig = deployed.network, deployed.options.kubeconfig
    _, backup, _ = await api.take_backup(wanted, kubeconfig=kubeconfig)
    backup = await api.save_volumes(wanted, backup, [str(KEY.to_public())], tmp_path, kubeconfig=kubeconfig)
    api.publish_volumes(backup, tmp_path)

    await lose(wanted, 1, kubeconfig)
    await api.restore_volumes(backup, "bevel-west", tmp_path, [str(KEY).encode()], kubeconfig=kubeconfig)
    events = await deploy(wanted, kubeconfig)
    assert events[-1].exit_code == 0, texts(events)
    assert "the Raft leader no longer expects blocks that orderer-carrier-1 may have lost" in texts(events)
