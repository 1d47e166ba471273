"""A Fabric orderer that returns from a backup has fewer blocks than the Raft leader expects, so the others restart."""

from __future__ import annotations

from collections.abc import Iterable

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.events import AnyEvent, Notice
from bevel_tui.records.steps import ObjectRef
from tests.deployed import HELM_PROCESSES, with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

KEY = pyrage.x25519.Identity.generate()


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


def texts(events: Iterable[AnyEvent]) -> str:
    return " ".join(event.text for event in events if isinstance(event, Notice))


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
