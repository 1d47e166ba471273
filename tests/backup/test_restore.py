"""A cluster is lost: its organization comes back from a backup, with the same keys, in the same ledger."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pyrage
import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.simulated_runs import make_options
from tests.sequences.changes import edit_network
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

NETWORK = edit_network(api.load("besu-one-cluster"), {"organization.besu": {"validators": 1, "members": 0}})
CONTEXT = NETWORK.clusters[0].context
SPACE = "supplychain-bes"


async def deploy(running: RunningSandbox, *allowed: str) -> None:
    last = [event async for event in api.deploy(NETWORK, make_options(running, allow_destructive=allowed))][-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last


async def data(running: RunningSandbox, kind: str, name: str) -> object:
    async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
        found = await client.get(ObjectRef("v1", kind, name, SPACE))
    assert found is not None, name
    return found["data"]


@in_virtual_time
async def test_a_restored_organization_has_its_keys_and_its_genesis(tmp_path: Path) -> None:
    domains = [cluster.domain for cluster in NETWORK.clusters if cluster.domain]
    key = pyrage.x25519.Identity.generate()
    wanted = [("ConfigMap", "besu-genesis"), ("Secret", "besu-node-validator-1-keys")]
    async with serve([ClusterSpec(CONTEXT)], speed=50, state_dir=tmp_path / "first", domains=domains) as lost:
        await deploy(lost)
        before = [await data(lost, *one) for one in wanted]
        backups = await api.take_backup(NETWORK, kubeconfig=str(lost.kubeconfig))
    sealed = [api.seal_backup(backup, [str(key.to_public())]) for backup in backups]
    async with serve([ClusterSpec(CONTEXT)], speed=50, state_dir=tmp_path / "second", domains=domains) as empty:
        kubeconfig = str(empty.kubeconfig)
        for one in sealed:
            backup = api.unseal_backup(one, [str(key).encode()])
            assert await api.restore_backup(backup, CONTEXT, kubeconfig=kubeconfig) > 0
            assert await api.restore_backup(backup, CONTEXT, kubeconfig=kubeconfig) == 0
        await deploy(empty, "old-nodes", "lost-data/supplychain")
        assert [await data(empty, *one) for one in wanted] == before


async def test_other_keys_are_never_overwritten(tmp_path: Path) -> None:
    async with serve([ClusterSpec(CONTEXT)], speed=50, state_dir=tmp_path / "state") as running:
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE}}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys", "namespace": SPACE}}
        backup = api.unseal_backup(*_sealed(namespace, {**secret, "data": {"nodekey": "b2xk"}}))
        async with await KubeClient.connect(CONTEXT, str(running.kubeconfig)) as client:
            await client.create(namespace)
            await client.create({**secret, "data": {"nodekey": "bmV3"}})
        with pytest.raises(BevelError) as refused:
            await api.restore_backup(backup, CONTEXT, kubeconfig=str(running.kubeconfig))
        assert refused.value.code is Code.DESTRUCTIVE and refused.value.details == (f"Secret {SPACE}/keys",)
        assert await data(running, "Secret", "keys") == {"nodekey": "bmV3"}


async def test_keys_of_running_nodes_are_not_restored_elsewhere(tmp_path: Path) -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE}}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys", "namespace": SPACE}}
    backup = replace(api.unseal_backup(*_sealed(namespace, secret)), context="east")
    async with serve([ClusterSpec("east"), ClusterSpec("west")], speed=50, state_dir=tmp_path / "state") as running:
        kubeconfig = str(running.kubeconfig)
        async with await KubeClient.connect("east", kubeconfig) as client:
            await client.create(namespace)
            await client.create(NODE)
            async for _, found in client.watch("apps/v1", "StatefulSet", SPACE):
                if (found.get("status") or {}).get("readyReplicas"):
                    break
            with pytest.raises(BevelError, match="are still running in context east") as refused:
                await api.restore_backup(backup, "west", kubeconfig=kubeconfig)
            assert refused.value.code is Code.DESTRUCTIVE
            await client.delete(ObjectRef("apps/v1", "StatefulSet", "validator", SPACE))
            await wait_for_pods(client, SPACE, bool, lambda pods: not pods)
            assert await api.restore_backup(backup, "west", kubeconfig=kubeconfig) == 2


NODE = {
    "apiVersion": "apps/v1",
    "kind": "StatefulSet",
    "metadata": {"name": "validator", "namespace": SPACE},
    "spec": {
        "serviceName": "validator",
        "selector": {"matchLabels": {"app": "validator"}},
        "template": {
            "metadata": {"labels": {"app": "validator"}},
            "spec": {"containers": [{"name": "node", "image": "busybox", "command": ["sleep", "1000"]}]},
        },
    },
}


def _sealed(*objects: dict[str, object]) -> tuple[bytes, list[bytes]]:
    from bevel_tui.backup.backup_file import Backup

    key = pyrage.x25519.Identity.generate()
    backup = Backup(network="n", organization="o", cluster="c", context="x", taken="2027-01-01", objects=objects)
    return api.seal_backup(backup, [str(key.to_public())]), [str(key).encode()]
