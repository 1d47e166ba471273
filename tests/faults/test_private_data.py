"""A peer that holds private data comes back without its newest blocks."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.platforms.fabric.queries.private_blocks import WAIT_VARIABLE
from bevel_tui.sandbox.ledgers.common.log_formats import format_fabric_line
from bevel_tui.sandbox.ledgers.fabric.blocks import PEER_PORT, running_nodes
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.replication import read_copy
from tests.deployed import with_deployed_copy
from tests.faults.disaster import DisasterTestbed
from tests.sandbox.older_volumes import find_nodes, restart_from, scale, write_blocks

pytestmark = pytest.mark.timeout(400)

PRESET = Path(__file__).with_name("private_data.yaml")
GIVE_UP = {"allow_destructive": ("lost-data/mill",)}
REWRITE = "The transactions remain valid, but their private values must be written again."


class PrivateScene(DisasterTestbed):
    @property
    def channel(self):
        return self.world.ledger(Ledgers).channels["orders"]

    def write(self, collection, count):
        """Write to a collection as its running members would, and describe the blocks."""
        first = self.channel.height
        recipients = [peer.pod["metadata"]["uid"] for peer in running_nodes(self.world, PEER_PORT).values()]
        write_blocks(self.world, count, private=[f"bread/{collection}"], recipients=recipients)
        return f"{count} transactions (blocks {first} to {first + count - 1})"

    def find_peer(self, organization):
        """Return the key and the pod UID of an organization's first peer."""
        for key, peer in running_nodes(self.world, PEER_PORT).items():
            if peer.pod["metadata"]["namespace"] == f"{organization}-net":
                return key, peer.pod["metadata"]["uid"]
        raise AssertionError(f"no peer of {organization} is running")

    def read_wait(self):
        """Return the setting with which mill's peer started."""
        return self.world.ledger(Ledgers).settings[self.find_peer("mill")[1]].get(WAIT_VARIABLE)

    def read_height(self):
        return read_copy(self.world, self.channel, self.find_peer("mill")[0]).height

    def find_volume(self):
        return next(node for node in find_nodes(self.world, "peernode") if node.namespace == "mill-net")

    async def lose_volume(self):
        peer = self.find_volume()
        await scale(self.world, [peer], 0)
        await self.delete_claims(peer)
        await scale(self.world, [peer], 1)

    async def recover(self, **options):
        return await super().recover(timeout=1000.0, **options)

    async def recover_with_loss(self, **options):
        events = await self.deploy(timeout=1000.0, **options)
        assert (events[-1].exit_code, events[-1].code) == (1, "data-damaged"), events[-1]
        return events

    async def list_reported_losses(self):
        snapshot = await api.snapshot([self.network], kubeconfig=self.kubeconfig)
        return [finding.cause for finding in diagnose(snapshot).findings if finding.code == "LEDGER-DATA"]


def list_notices(events, *codes):
    return [event.text for event in events if event.type == "notice" and event.code in codes]


@with_deployed_copy(str(PRESET))
async def test_diagnose_names_a_peer_that_waits_for_private_data(deployed, tmp_path):
    testbed = PrivateScene(deployed, tmp_path)
    peer = testbed.find_volume()
    archive = peer.save()
    testbed.write("costs", 30)
    await restart_from(testbed.world, [peer], [archive])
    # The sandbox's clock runs so fast that the peer would get past a block during the snapshot.
    settings = testbed.world.ledger(Ledgers).settings
    uid = testbed.find_peer("mill")[1]
    settings[uid] = {**settings[uid], WAIT_VARIABLE: "1h"}
    message = "Failed fetching private data from remote peers for dig2src:[map[]], err: Empty membership channel=orders"
    line = format_fabric_line(1, "gossip.privdata", "populateFromRemotePeers", message).replace("INFO", "WARN")
    testbed.servers["east"].logs.append(peer.namespace, f"{peer.name}-0", "peer0", line)

    snapshot = await api.snapshot([testbed.network], kubeconfig=testbed.kubeconfig, probe=True)

    assert (
        diagnose(snapshot)
        .roots[0]
        .cause.startswith(
            f"Node mill/peer0 is at block {testbed.read_height() - 1} of {testbed.channel.height - 1} on channel orders, because "
            "it waits at each block for private data that it cannot get from any other peer."
        )
    )


@with_deployed_copy(str(PRESET))
async def test_a_restored_peer_fetches_shared_data_from_behind_lost_data_and_names_the_loss(deployed, tmp_path):
    testbed = PrivateScene(deployed, tmp_path)
    testbed.write("costs", 3)
    last_saved = testbed.channel.height - 1
    nightly = await testbed.back_up("nightly", "east")
    testbed.write("prices", 5)
    lost = testbed.write("costs", 60)
    survivor = testbed.find_peer("bakery")
    await testbed.lose("east")
    await testbed.restore(*nightly["east"])

    events = await testbed.recover_with_loss()

    costs = "collection costs of chaincode bread on channel orders"
    assert list_notices(events, "private-data-at-stake")[0] == (
        f"any data written to {costs} after block {last_saved} is lost, because no peer other than mill/peer0 stored it"
    )
    assert list_notices(events, "private-data-lost", "private-data-pending", "catch-up-unfinished") == [
        f"No peer has the private data of {lost} in {costs}. {REWRITE}"
    ]
    assert (testbed.read_wait(), testbed.read_height()) == (None, testbed.channel.height)
    peers = [testbed.find_peer("mill"), survivor]
    assert not [event for event in await testbed.recover() if event.type == "notice" and event.level == "warning"]
    assert [testbed.find_peer("mill"), testbed.find_peer("bakery")] == peers
    assert await testbed.list_reported_losses() == list_notices(events, "private-data-lost")


@with_deployed_copy(str(PRESET))
async def test_the_next_deployment_finishes_an_interrupted_catch_up(deployed, tmp_path):
    testbed = PrivateScene(deployed, tmp_path)
    testbed.write("prices", 3)
    lost = testbed.write("_implicit_org_millMSP", 20)
    await testbed.lose_volume()
    cancel = Cancellation()

    def stop_after_the_join(event):
        if event.type == "step-finished" and event.step.endswith("mill-net/peer0-orders"):
            cancel.stopping.set()

    assert "--allow-destructive lost-data/mill" in (await testbed.deploy())[-1].remedy
    assert (await testbed.deploy(when=stop_after_the_join, cancel=cancel, **GIVE_UP))[-1].exit_code != 0
    assert testbed.read_wait() == "0s"
    events = await testbed.recover_with_loss(**GIVE_UP)

    assert list_notices(events, "private-data-lost", "manual-change-stays") == [
        f"No peer has the private data of {lost} in the implicit collection of mill on channel orders. {REWRITE}"
    ]
    assert testbed.read_wait() is None
