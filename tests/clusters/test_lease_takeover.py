"""A run never deletes a Lease that another run has taken over.

The UID stays the same in a takeover, so only the holder and the resource version show who owns the Lease.
"""

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.state.lease import Lease, delete_dead_lease, lease_ref
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig

TAKEOVER = {"spec": {"holderIdentity": "bob@elsewhere:1:next:x"}}


@pytest.fixture
async def client(tmp_path):
    async with SimulatedCluster("east") as server:
        kubeconfig = write_kubeconfig([server], tmp_path / "kubeconfig")
        async with await KubeClient.connect("east", str(kubeconfig)) as connected:
            yield connected


class RacingClient:
    """A client that loses a race: another run takes over the Lease right after each read."""

    def __init__(self, client):
        self.delete = client.delete
        self._client = client

    async def get(self, ref):
        lease = await self._client.get(ref)
        await self._client.patch(ref, TAKEOVER)
        return lease


@pytest.mark.parametrize("is_taken_over", [False, True], ids=["still-held", "taken-over"])
async def test_a_run_deletes_only_its_own_lease(client, is_taken_over):
    lease = Lease(client, "east", network="trade", run="first", lost=pytest.fail)
    await lease.acquire()
    unrelated_edit = {"metadata": {"labels": {"a": "b"}}}
    await client.patch(lease_ref("trade"), TAKEOVER if is_taken_over else unrelated_edit)
    await lease.release()
    is_kept = await client.get(lease_ref("trade")) is not None
    assert is_kept == is_taken_over


async def test_dead_lease_is_not_deleted_if_it_is_taken_over_after_the_read(client):
    lease = Lease(client, "east", network="trade", run="first", lost=pytest.fail)
    await lease.acquire()
    await client.patch(lease_ref("trade"), {"spec": {"holderIdentity": ""}})  # without a holder, it is dead
    await delete_dead_lease(RacingClient(client), "trade")
    await lease.release()
    assert (await client.get(lease_ref("trade")))["spec"]["holderIdentity"] == TAKEOVER["spec"]["holderIdentity"]


@pytest.mark.parametrize(
    ("late_change", "is_kept"),
    [
        pytest.param({"spec": {"renewTime": "2031-01-01T00:00:00.000000Z"}}, False, id="renewed"),
        pytest.param(TAKEOVER, True, id="taken-over"),
    ],
)
async def test_release_checks_the_holder_again_if_the_lease_changes_before_the_delete(
    client, monkeypatch, late_change, is_kept
):
    lease = Lease(client, "east", network="trade", run="first", lost=pytest.fail)
    await lease.acquire()
    delete, late_changes = client.delete, [late_change]

    async def delete_after_change(ref, **options):
        if late_changes:
            await client.patch(ref, late_changes.pop())
        return await delete(ref, **options)

    monkeypatch.setattr(client, "delete", delete_after_change)
    await lease.release()
    assert not late_changes
    assert (await client.get(lease_ref("trade")) is not None) == is_kept
