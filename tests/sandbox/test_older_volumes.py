"""Nodes that start from older volumes fail as real ones do, and both the diagnosis and the explorer's judge notice."""

import contextlib

from bevel_tui import api
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.sandbox.older_volumes import find_nodes, restart_from, scale, write_blocks
from tests.sequences.audit import Consent
from tests.sequences.command_checker import NO_FORK, STOPPED, CommandChecker


def list_heights(world, nodes) -> list[int]:
    disks = world.ledger(Ledgers).disks
    return [disks[node.site.name, node.volume].copies["allchannel"].height for node in nodes]


async def list_causes(deployed) -> list[str]:
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    return list(dict.fromkeys(root.code for root in diagnose(snapshot).roots if root.severity == "error"))


@contextlib.asynccontextmanager
async def judged(deployed, *, is_fork: bool):
    """Let the explorer's witness judge the block as if it were a deployment, once without and once with consent."""
    sandbox = deployed.sandbox
    witnesses = []
    for options in ("", "--allow-destructive older-volume"):
        witnesses.append(CommandChecker(sandbox.runtime.world, sandbox.clusters, lambda: ""))
        witnesses[-1].begin(Consent.of(f"bevel-tui deploy trade {options}"))
    yield
    for checker in witnesses:
        await checker.end(STOPPED[0], "")
    assert [NO_FORK in dict(checker.findings) for checker in witnesses] == [is_fork, False]


@with_deployed_copy("fabric-two-clusters")
async def test_unequal_orderer_copies_crash_until_all_have_the_newest(deployed):
    world = deployed.sandbox.runtime.world
    orderers = find_nodes(world, "orderernode")
    archives = []
    for orderer in orderers:
        write_blocks(world, 2)
        archives.append(orderer.save())
    heights = list_heights(world, orderers)

    await restart_from(world, orderers, archives)
    assert [orderer.count_restarts() > 1 for orderer in orderers] == [True, True, False]
    assert await list_causes(deployed) == ["FAB-COPIES"]

    await restart_from(world, orderers, [archives[-1]] * 3)
    write_blocks(world, 1)
    assert list_heights(world, orderers) == [height + 1 for height in heights]
    assert not any(orderer.count_restarts() for orderer in orderers)


@with_deployed_copy("fabric-two-clusters")
async def test_restored_orderers_catch_up_if_every_quorum_needs_the_survivor(deployed):
    world = deployed.sandbox.runtime.world
    *restored, survivor = find_nodes(world, "orderernode")
    archive = survivor.save()
    write_blocks(world, 3)
    await scale(world, restored, 0)
    async with judged(deployed, is_fork=False):
        for orderer in restored:
            await restart_from(world, [orderer], [archive])
    assert list_heights(world, restored) == list_heights(world, [survivor]) * 2
    assert not any(orderer.count_restarts() for orderer in restored)


@with_deployed_copy("fabric-two-clusters")
async def test_orderers_behind_the_peers_fork_the_channel(deployed):
    world = deployed.sandbox.runtime.world
    orderers = find_nodes(world, "orderernode")
    peers = find_nodes(world, "peernode")
    restored = [*orderers, peers[-1]]
    archives = [node.save() for node in restored]
    channel = world.ledger(Ledgers).channels["allchannel"]
    saved_height = channel.height
    channel.batch["timeout"] = "9s"
    write_blocks(world, 2)

    async with judged(deployed, is_fork=True):
        await restart_from(world, restored, archives)
    assert list_heights(world, orderers) == [saved_height] * 3
    assert list_heights(world, peers) == [saved_height + 2] * 3, "the restored peer catches up through gossip"
    assert channel.batch["timeout"] == "500ms"
    assert await list_causes(deployed) == ["LEDGER-AHEAD"]

    write_blocks(world, 2)
    await world.clock.sleep(30)
    assert not any(peer.count_restarts() for peer in peers)
    assert await list_causes(deployed) == ["LEDGER-FORK"]

    write_blocks(world, 1)
    await world.clock.sleep(30)
    assert all(peer.count_restarts() > 1 for peer in peers)
    assert await list_causes(deployed) == ["FAB-FORK"]


async def restore_validators_behind_a_member(deployed):
    world = deployed.sandbox.runtime.world
    ledger = world.ledger(Ledger)
    validators = find_nodes(world, "validator")
    members = find_nodes(world, "member")
    saved_height = max(map(ledger.block_number, ledger.nodes()))
    archives = [node.save() for node in validators]
    await world.clock.sleep(6000)
    await scale(world, members, 0)
    async with judged(deployed, is_fork=True):
        await restart_from(world, validators, archives)
    await scale(world, members, 1)
    await world.clock.sleep(120)
    assert len({ledger.block_hash(node, saved_height) for node in ledger.nodes()}) == 1
    assert len({ledger.block_hash(node, saved_height + 2) for node in ledger.nodes()}) == 2
    assert await list_causes(deployed) == ["LEDGER-FORK"]


@with_deployed_copy("besu-two-clusters")
async def test_restored_besu_validators_fork_from_a_member_that_is_ahead(deployed):
    await restore_validators_behind_a_member(deployed)
