"""An orderer with an empty volume rejoins a channel whose consenters have changed, without starting a second ledger."""

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.platforms.fabric.charts.patch_names import EVERY_ORDERER
from bevel_tui.platforms.fabric.patches import table
from bevel_tui.records.events import ReleaseApplied
from bevel_tui.records.labels import REVISION_PREFIX
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.marks import repeated
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

CHANNEL = "mychannel"


def with_orderers(network, count: int):
    founder, *others = network.organizations
    founder = founder.model_copy(update={"fabric": founder.fabric.model_copy(update={"orderers": count})})
    return network.model_copy(update={"organizations": (founder, *others)})


async def deploy(deployed, network, *, check: bool = True) -> list:
    return [event async for event in api.deploy(network, replace(deployed.options, check=check))]


def list_applied(events) -> list[str]:
    assert events[-1].outcome == "ok", events[-1]
    return [event.release for event in events if isinstance(event, ReleaseApplied)]


async def lose_volumes(world, orderers) -> None:
    await scale(world, orderers, 0)
    for node in orderers:
        await node.site.client.delete(
            ObjectRef("v1", "PersistentVolumeClaim", f"datadir-{node.name}-0", node.namespace)
        )
    await world.clock.sleep(45)


def list_chains(world) -> list[tuple[int, str]]:
    """Return each orderer's and peer's height, and the hash of its block 1."""
    nodes = [*find_nodes(world, "orderernode"), *find_nodes(world, "peernode")]
    copies = [world.ledger(Ledgers).disks[node.site.name, node.volume].copies[CHANNEL] for node in nodes]
    return [(copy.height, copy.hash_block(1)) for copy in copies]


def plan_like_earlier_release(patch: pytest.MonkeyPatch) -> None:
    patch.setitem(table.BY_CHART, "fabric-osnadmin-channel-create", ((EVERY_ORDERER,),))


async def remove_revision_labels(orderer) -> None:
    """Remove the labels of the first installation's corrections, which Helm copies to later revisions."""
    ref = ObjectRef("v1", "Secret", f"sh.helm.release.v1.{CHANNEL}.v2", orderer.namespace)
    labels = (await orderer.site.client.get(ref))["metadata"]["labels"]
    removed = {label: None for label in labels if label.startswith(REVISION_PREFIX)}
    await orderer.site.client.patch(ref, {"metadata": {"labels": removed}})


async def grow(deployed):
    network = with_orderers(deployed.network, 3)
    assert CHANNEL in list_applied(await deploy(deployed, network, check=False))
    write_blocks(deployed.sandbox.runtime.world, 3)
    return network


@pytest.mark.parametrize(
    ("is_earlier_release", "lost_count"),
    [pytest.param(True, 1, id="first-of-an-earlier-release"), repeated(False, 2, id="two-without-a-leader")],
)
@with_deployed_copy("fabric-laptop")
async def test_empty_orderers_rejoin_after_growth(deployed, is_earlier_release, lost_count):
    world = deployed.sandbox.runtime.world
    with pytest.MonkeyPatch.context() as patch:
        if is_earlier_release:
            plan_like_earlier_release(patch)
        network = await grow(deployed)
    if is_earlier_release:
        await remove_revision_labels(find_nodes(world, "orderernode")[0])
    assert list_applied(await deploy(deployed, network, check=False)) == []

    height = world.ledger(Ledgers).channels[CHANNEL].height
    await lose_volumes(world, find_nodes(world, "orderernode")[:lost_count])
    assert CHANNEL in list_applied(await deploy(deployed, network))
    chains = list_chains(world)
    assert chains == chains[:1] * 5
    assert chains[0][0] >= height
