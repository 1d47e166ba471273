"""A cluster of a running network is emptied, restored and deployed again: the same organization, the same ledger."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.backup.backup_file import Backup
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, with_deployed_copy
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600), pytest.mark.repeated]

KEY = pyrage.x25519.Identity.generate()


async def deploy(network: Network, kubeconfig: str, *consents: str, exit_code: int = 0) -> RunFinished:
    options = RunOptions(
        kubeconfig=kubeconfig, journal=False, check=False, allow_destructive=consents, helm_processes=HELM_PROCESSES
    )
    last: Any = [event async for event in api.deploy(network, options)][-1]
    assert isinstance(last, RunFinished) and last.exit_code == exit_code, last
    return last


def kept(backup: Backup) -> dict[tuple[str, str], Any]:
    """The content of every Secret and ConfigMap of the organization: keys, certificates, genesis."""
    return {
        (obj["kind"], obj["metadata"]["name"]): obj.get("data")
        for obj in backup.objects
        if obj["metadata"].get("namespace") not in {None, "bevel-tui"}
    }


async def empty_and_restore(network: Network, kubeconfig: str) -> None:
    lost = network.clusters[1]
    before = [one for one in await api.take_backup(network, kubeconfig=kubeconfig) if one.cluster == lost.name]
    spaces = {namespace_of(network, org) for org in network.organizations if org.cluster == lost.name}
    async with await KubeClient.connect(lost.context, kubeconfig) as client:
        for space in (*spaces, "bevel-tui"):
            await client.delete(ObjectRef("v1", "Namespace", space))
        async for change, _ in client.watch("v1", "Namespace"):
            if change in {"SYNCED", "DELETED"} and not {
                one["metadata"]["name"] for one in await client.list("v1", "Namespace")
            } & {*spaces, "bevel-tui"}:
                break
    for backup in before:
        sealed = api.seal_backup(backup, [str(KEY.to_public())])
        await api.restore_backup(api.unseal_backup(sealed, [str(KEY).encode()]), lost.context, kubeconfig=kubeconfig)
    consents = []
    if network.platform.type in {"indy", "substrate"}:  # half of the voters return empty, and no heights can be read
        consents.append("older-volume")
    if network.platform.type in {"corda", "corda-enterprise"}:  # the databases were not saved
        consents.append(f"lost-data/{before[0].organization}")
    if consents:
        refusal = await deploy(network, kubeconfig, exit_code=2)
        assert refusal.code == "destructive-change"
    await deploy(network, kubeconfig, *consents)
    after = [one for one in await api.take_backup(network, kubeconfig=kubeconfig) if one.cluster == lost.name]
    assert before and [kept(one) for one in after] == [kept(one) for one in before]


@with_deployed_copy("besu-two-clusters")
async def test_an_emptied_besu_cluster_comes_back_with_its_keys(deployed) -> None:
    await empty_and_restore(deployed.network, deployed.options.kubeconfig)


@with_deployed_copy("fabric-two-clusters")
async def test_an_emptied_fabric_cluster_comes_back_with_its_keys(deployed) -> None:
    await empty_and_restore(deployed.network, deployed.options.kubeconfig)


@pytest.mark.parametrize("platform", [platform for platform in PLATFORMS if platform not in {"besu", "fabric"}])
@in_virtual_time
async def test_an_emptied_cluster_comes_back_with_its_keys(platform: str, tmp_path: Path) -> None:
    network = api.load(f"{platform}-two-clusters")
    domains = [cluster.domain for cluster in network.clusters if cluster.domain]
    specs = [ClusterSpec(cluster.context) for cluster in network.clusters]
    async with serve(specs, speed=50, state_dir=tmp_path / "state", domains=domains) as running:
        await deploy(network, str(running.kubeconfig))
        await empty_and_restore(network, str(running.kubeconfig))
