"""Orderers that start from older volumes catch up if every quorum needs the surviving one."""

import contextlib

from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.sandbox.older_volumes import find_nodes, restart_from, scale, write_blocks
from tests.sequences.audit import Consent
from tests.sequences.command_checker import NO_FORK, STOPPED, CommandChecker


def list_heights(world, nodes) -> list[int]:
    disks = world.ledger(Ledgers).disks
    return [disks[node.site.name, node.volume].copies["allchannel"].height for node in nodes]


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
