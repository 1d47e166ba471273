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
from tests.faults.besu_scenarios import blocks
from tests.faults.disaster import Disaster
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

pytestmark = pytest.mark.timeout(400)

SMALL = str(Path(__file__).with_name("small.yaml"))
CENTRAL = str(Path(__file__).with_name("central_orderer.yaml"))
SPREAD = str(Path(__file__).with_name("spread_orderers.yaml"))


@pytest.mark.repeated
@with_deployed_copy("fabric-two-clusters")
async def test_a_peer_without_an_older_copy_joins_again(deployed, tmp_path):
    scene = Disaster(deployed, tmp_path)
    earlier = scene.read_channels()
    nightly = await scene.back_up("nightly", "east", busy=True)
    write_blocks(scene.world, 20)
    await scene.lose("east")
    await scene.restore(*nightly["east"])
    (peer,) = find_nodes(scene.world, "peernode")
    await scale(scene.world, [peer], 0)
    await scene.delete_claims(peer)
    await scene.recover()
    scene.check_continued(earlier)
    assert len(scene.world.ledger(Ledgers).channels["allchannel"].peers) == 3


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_changes_after_the_backup_are_named_and_made_again(deployed, tmp_path):
    scene = Disaster(deployed, tmp_path)
    nightly = await scene.back_up("nightly", "east", "west")
    document = yaml.safe_load(Path(CENTRAL).read_text())
    del document["organizations"][1]["fabric"]["users"]
    del document["organizations"][2]
    scene.network = parse(yaml.safe_dump(document))
    await scene.recover(allow_destructive=("user/bakery/clerk", "shop"))
    collection = {"name": "prices", "organizations": ["mill", "bakery"]}
    chaincode = {"name": "bread", "external": {"image": "registry.example.test/bread:1"}, "collections": [collection]}
    document["platform"]["chaincodes"] = [chaincode]
    scene.network = parse(yaml.safe_dump(document))
    await scene.recover()
    await scene.lose("east")
    (peer,) = find_nodes(scene.world, "peernode")
    await scale(scene.world, [peer], 0)
    await scene.delete_claims(peer)
    for name in ("mill", "bakery"):
        await scene.restore(*nightly[name])

    cancel = Cancellation()

    def stop_after_the_orderer(event):
        if event.type == "step-finished" and event.step.endswith("/orderer1"):
            cancel.stopping.set()

    events = await scene.deploy(when=stop_after_the_orderer, cancel=cancel)
    assert events[-1].exit_code != 0
    await scene.recover()
    notices = " ".join(event.text for event in events if event.type == "notice")
    assert "private data in bread/prices, the removal of shop and the revocation of user bakery/clerk" in notices
    channel = scene.world.ledger(Ledgers).channels["orders"]
    assert (set(channel.members), set(channel.committed)) == ({"millMSP", "bakeryMSP"}, {"bread"})
    assert channel.revocations["bakeryMSP"]


@pytest.mark.parametrize("volumes", [False, pytest.param(True, marks=pytest.mark.repeated)])
@with_deployed_copy(SPREAD)
async def test_orderers_catch_up_from_a_survivor(deployed, tmp_path, volumes):
    scene = Disaster(deployed, tmp_path)
    nightly = await scene.back_up("nightly", "east", busy=True)
    write_blocks(scene.world, 20)
    earlier = scene.read_channels()
    await scene.lose("east")
    await scene.restore(*nightly["east"], volumes=volumes)
    await scene.recover()
    scene.check_continued(earlier)
    assert scene.read_channels() != earlier, "the final checks send a test transaction"
    assert not [event for event in await scene.recover() if event.type == "release-applied"]


@pytest.mark.repeated
@pytest.mark.parametrize("replicas", [0, 1])
@with_deployed_copy(SPREAD)
async def test_installed_orderers_that_lost_their_volumes_join_in_stages(deployed, tmp_path, replicas):
    scene = Disaster(deployed, tmp_path)
    write_blocks(scene.world, 20)
    earlier = scene.read_channels()
    orderers = [node for node in find_nodes(scene.world, "orderernode") if node.namespace == "mill-net"]
    await scale(scene.world, orderers, 0)
    for orderer in orderers:
        await scene.delete_claims(orderer)
    await scale(scene.world, orderers, replicas)
    await scene.recover()
    scene.check_continued(earlier)
    assert [len(channel.orderers) for channel in scene.world.ledger(Ledgers).channels.values()] == [3, 3]


@pytest.mark.repeated
@pytest.mark.parametrize("lost", [["east"], ["east", "west"]])
@with_deployed_copy("besu-two-clusters")
async def test_validators_wait_for_members_that_start_in_the_same_run(deployed, tmp_path, lost):
    scene = Disaster(deployed, tmp_path)
    nightly = await scene.back_up("monday", "east")
    await scene.world.clock.sleep(3000)
    ((height, first),) = blocks(scene, "west").values()
    nightly |= await scene.back_up("tuesday", "west")
    await scene.lose(*lost)
    await scale(scene.world, find_nodes(scene.world, "member"), 0)
    for cluster in lost:
        await scene.restore(*nightly[cluster])
    await scene.recover()
    assert all(number >= height and block == first for number, block in blocks(scene, "east", "west").values())


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_chain_that_grew_from_one_validator_returns_without_volumes(deployed, tmp_path):
    scene = Disaster(deployed, tmp_path)
    scene.network = parse(Path(SMALL).read_text().replace("validators: 1", "validators: 4"))
    await scene.recover()
    backup, _ = await api.take_backup(scene.network, kubeconfig=scene.kubeconfig)
    await scene.lose("east")
    ((height, first),) = blocks(scene, "west").values()
    await scene.restore(backup, tmp_path, volumes=False)
    refusal = (await scene.deploy())[-1]
    assert "-n beta-bes scale statefulset besu-node-member-beta-1 --replicas=0" in refusal.remedy
    await scale(scene.world, find_nodes(scene.world, "member"), 0)
    await scene.back_up("saved", "west")
    await scene.recover()
    assert all(number >= height and block == first for number, block in blocks(scene, "east", "west").values())


async def put_back(scene, node, files):
    await scale(scene.world, [node], 0)
    await scene.delete_claims(node)
    await scene.restore(*files)


async def check_abandoned_branch(scene, word, write):
    """Recover everything from an early backup, and then restore one node from a later one."""
    early = await scene.back_up("early", "east", "west")
    await write(1)
    late = await scene.back_up("late", "west")
    await scene.lose("east", "west")
    for cluster in ("east", "west"):
        await scene.restore(*early[cluster])
    await scene.recover()
    await write(5)
    (node,) = find_nodes(scene.world, word)
    await put_back(scene, node, late["west"])
    refusal = (await scene.deploy(allow_destructive=("older-volume",)))[-1]
    assert refusal.code == "destructive-change" and f"-{node.name}-0\n" in refusal.remedy, refusal
    await put_back(scene, node, early["west"])
    await scene.recover()


@pytest.mark.repeated
@with_deployed_copy(SPREAD)
async def test_a_peer_does_not_start_on_an_abandoned_branch(deployed, tmp_path):
    scene = Disaster(deployed, tmp_path)

    async def write(amount):
        write_blocks(scene.world, amount)

    await check_abandoned_branch(scene, "peernode", write)


@pytest.mark.repeated
@with_deployed_copy(SMALL)
async def test_a_member_does_not_start_on_an_abandoned_branch(deployed, tmp_path):
    scene = Disaster(deployed, tmp_path)
    await check_abandoned_branch(scene, "member", lambda amount: scene.world.clock.sleep(600 * amount))
