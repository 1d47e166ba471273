"""A cluster with voters is lost after clients have written more blocks, and is recovered as the manual describes."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import parse
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.faults.besu_scenarios import read_blocks
from tests.faults.disaster import DisasterTestbed
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

pytestmark = pytest.mark.timeout(400)

SMALL = str(Path(__file__).with_name("small.yaml"))
CENTRAL = str(Path(__file__).with_name("central_orderer.yaml"))
SPREAD = str(Path(__file__).with_name("spread_orderers.yaml"))


@pytest.mark.repeated
@with_deployed_copy("fabric-two-clusters")
async def test_a_peer_without_an_older_copy_joins_again(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    earlier = testbed.read_channels()
    nightly = await testbed.back_up("nightly", "east", busy=True)
    write_blocks(testbed.world, 20)
    await testbed.lose("east")
    await testbed.restore(*nightly["east"])
    (peer,) = find_nodes(testbed.world, "peernode")
    await scale(testbed.world, [peer], 0)
    await testbed.delete_claims(peer)
    await testbed.recover()
    testbed.check_continued(earlier)
    assert len(testbed.world.ledger(Ledgers).channels["allchannel"].peers) == 3


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_changes_after_the_backup_are_named_and_made_again(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    nightly = await testbed.back_up("nightly", "east", "west")
    document = yaml.safe_load(Path(CENTRAL).read_text())
    del document["organizations"][1]["fabric"]["users"]
    del document["organizations"][2]
    testbed.network = parse(yaml.safe_dump(document))
    await testbed.recover(allow_destructive=("user/bakery/clerk", "shop"))
    collection = {"name": "prices", "organizations": ["mill", "bakery"]}
    chaincode = {"name": "bread", "external": {"image": "registry.example.test/bread:1"}, "collections": [collection]}
    document["platform"]["chaincodes"] = [chaincode]
    testbed.network = parse(yaml.safe_dump(document))
    await testbed.recover()
    await testbed.lose("east")
    (peer,) = find_nodes(testbed.world, "peernode")
    await scale(testbed.world, [peer], 0)
    await testbed.delete_claims(peer)
    for name in ("mill", "bakery"):
        await testbed.restore(*nightly[name])

    cancel = Cancellation()

    def stop_after_the_orderer(event):
        if event.type == "step-finished" and event.step.endswith("/orderer1"):
            cancel.stopping.set()

    events = await testbed.deploy(when=stop_after_the_orderer, cancel=cancel)
    assert events[-1].exit_code != 0
    await testbed.recover()
    notices = " ".join(event.text for event in events if event.type == "notice")
    assert "private data in bread/prices, the removal of shop and the revocation of user bakery/clerk" in notices
    channel = testbed.world.ledger(Ledgers).channels["orders"]
    assert (set(channel.members), set(channel.committed)) == ({"millMSP", "bakeryMSP"}, {"bread"})
    assert channel.revocations["bakeryMSP"]


@pytest.mark.parametrize("volumes", [False, pytest.param(True, marks=pytest.mark.repeated)])
@with_deployed_copy(SPREAD)
async def test_orderers_catch_up_from_a_survivor(deployed, tmp_path, volumes):
    testbed = DisasterTestbed(deployed, tmp_path)
    nightly = await testbed.back_up("nightly", "east", busy=True)
    write_blocks(testbed.world, 20)
    earlier = testbed.read_channels()
    await testbed.lose("east")
    await testbed.restore(*nightly["east"], volumes=volumes)
    await testbed.recover()
    testbed.check_continued(earlier)
    assert testbed.read_channels() != earlier, "the final checks send a test transaction"
    assert not [event for event in await testbed.recover(check=False) if event.type == "release-applied"]


@pytest.mark.repeated
@pytest.mark.parametrize("replicas", [0, 1])
@with_deployed_copy(SPREAD)
async def test_installed_orderers_that_lost_their_volumes_join_in_stages(deployed, tmp_path, replicas):
    testbed = DisasterTestbed(deployed, tmp_path)
    write_blocks(testbed.world, 20)
    earlier = testbed.read_channels()
    orderers = [node for node in find_nodes(testbed.world, "orderernode") if node.namespace == "mill-net"]
    await scale(testbed.world, orderers, 0)
    for orderer in orderers:
        await testbed.delete_claims(orderer)
    await scale(testbed.world, orderers, replicas)
    await testbed.recover()
    testbed.check_continued(earlier)
    assert [len(channel.orderers) for channel in testbed.world.ledger(Ledgers).channels.values()] == [3, 3]


@pytest.mark.repeated
@pytest.mark.parametrize("lost", [["east"], ["east", "west"]])
@with_deployed_copy("besu-two-clusters")
async def test_validators_wait_for_members_that_start_in_the_same_run(deployed, tmp_path, lost):
    testbed = DisasterTestbed(deployed, tmp_path)
    nightly = await testbed.back_up("monday", "east")
    await testbed.world.clock.sleep(3000)
    ((height, first),) = read_blocks(testbed, "west").values()
    nightly |= await testbed.back_up("tuesday", "west")
    await testbed.lose(*lost)
    await scale(testbed.world, find_nodes(testbed.world, "member"), 0)
    for cluster in lost:
        await testbed.restore(*nightly[cluster])
    await testbed.recover()
    assert all(number >= height and block == first for number, block in read_blocks(testbed, "east", "west").values())


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_chain_that_grew_from_one_validator_returns_without_volumes(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    testbed.network = parse(Path(SMALL).read_text().replace("validators: 1", "validators: 4"))
    await testbed.recover()
    backup, _ = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
    await testbed.lose("east")
    ((height, first),) = read_blocks(testbed, "west").values()
    await testbed.restore(backup, tmp_path, volumes=False)
    refusal = (await testbed.deploy())[-1]
    assert "-n beta-bes scale --replicas=0 statefulset besu-node-member-beta-1" in refusal.remedy
    await scale(testbed.world, find_nodes(testbed.world, "member"), 0)
    await testbed.back_up("saved", "west")
    await testbed.recover()
    assert all(number >= height and block == first for number, block in read_blocks(testbed, "east", "west").values())


async def put_back(testbed, node, files):
    await scale(testbed.world, [node], 0)
    await testbed.delete_claims(node)
    await testbed.restore(*files)


async def check_abandoned_branch(testbed, word, write):
    """Recover everything from an early backup, and then restore one node from a later one."""
    early = await testbed.back_up("early", "east", "west")
    await write(1)
    late = await testbed.back_up("late", "west")
    await testbed.lose("east", "west")
    for cluster in ("east", "west"):
        await testbed.restore(*early[cluster])
    await testbed.recover()
    await write(5)
    (node,) = find_nodes(testbed.world, word)
    await put_back(testbed, node, late["west"])
    refusal = (await testbed.deploy(allow_destructive=("older-volume",)))[-1]
    assert refusal.code == "destructive-change" and f"-{node.name}-0\n" in refusal.remedy, refusal
    await put_back(testbed, node, early["west"])
    await testbed.recover()


@pytest.mark.repeated
@with_deployed_copy(SPREAD)
async def test_a_peer_does_not_start_on_an_abandoned_branch(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)

    async def write(amount):
        write_blocks(testbed.world, amount)

    await check_abandoned_branch(testbed, "peernode", write)


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_member_does_not_start_on_an_abandoned_branch(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    await check_abandoned_branch(testbed, "member", lambda amount: testbed.world.clock.sleep(600 * amount))
