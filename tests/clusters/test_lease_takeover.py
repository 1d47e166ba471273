"""A Lease that another run takes over keeps its uid, so only its holder and its version tell whose it is."""

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.state.lease import Lease, delete_dead_lease, lease_ref
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig

SUCCESSOR = {"spec": {"holderIdentity": "bob@elsewhere:1:next:x"}}


@pytest.fixture
async def client(tmp_path):
    async with SimulatedCluster("east") as server:
        kubeconfig = write_kubeconfig([server], tmp_path / "kubeconfig")
        async with await KubeClient.connect("east", str(kubeconfig)) as connected:
            yield connected


class LateReader:
    """A client whose reads of the Lease are followed at once by a takeover."""

    def __init__(self, client):
        self.delete = client.delete
        self._client = client

    async def get(self, ref):
        lease = await self._client.get(ref)
        await self._client.patch(ref, SUCCESSOR)
        return lease


@pytest.mark.parametrize("is_taken_over", [False, True])
async def test_a_run_deletes_only_its_own_lease(client, is_taken_over):
    lease = Lease(client, "east", "trade", "first", lost=pytest.fail)
    await lease.acquire()
    await client.patch(lease_ref("trade"), SUCCESSOR if is_taken_over else {"metadata": {"labels": {"a": "b"}}})
    await lease.release()
    assert (await client.get(lease_ref("trade")) is not None) == is_taken_over


async def test_dead_lease_that_is_taken_over_meanwhile_stays(client):
    lease = Lease(client, "east", "trade", "first", lost=pytest.fail)
    await lease.acquire()
    await client.patch(lease_ref("trade"), {"spec": {"holderIdentity": ""}})
    await delete_dead_lease(LateReader(client), "trade")
    await lease.release()
    assert (await client.get(lease_ref("trade")))["spec"]["holderIdentity"] == SUCCESSOR["spec"]["holderIdentity"]


@pytest.mark.parametrize(
    ("late_change", "stays"), [({"spec": {"renewTime": "2031-01-01T00:00:00.000000Z"}}, False), (SUCCESSOR, True)]
)
async def test_release_reads_again_after_a_late_change(client, monkeypatch, late_change, stays):
    lease = Lease(client, "east", "trade", "first", lost=pytest.fail)
    await lease.acquire()
    delete, late_changes = client.delete, [late_change]

    async def delete_after_change(ref, **options):
        if late_changes:
            await client.patch(ref, late_changes.pop())
        return await delete(ref, **options)

    monkeypatch.setattr(client, "delete", delete_after_change)
    await lease.release()
    assert not late_changes
    assert (await client.get(lease_ref("trade")) is not None) == stays
