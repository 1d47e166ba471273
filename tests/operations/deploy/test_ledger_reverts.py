"""A deployment announces and reverts changes to the preset's values that were made on the ledger."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from bevel_tui import api
from bevel_tui.network import load
from bevel_tui.network.save import dump
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.errors import Code
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedDefinition
from bevel_tui.sandbox.ledgers.fabric.outside_changes import commit_definition, update_channel
from tests.deployed import with_deployed_copy

PRESET = str(Path(__file__).parents[2] / "sandbox" / "fabric_with_chaincode.yaml")


def find_channel(deployed):
    world = deployed.sandbox.runtime.world
    (channel,) = world.ledger(Ledgers).channels.values()
    return world, channel


async def deploy_as_previewed(deployed) -> list[str]:
    """Deploy the unchanged preset, check that nothing is left to do, and return the announced reverts."""
    preview = await api.preview(deployed.network, deployed.options)
    options = replace(deployed.options, shown=preview.shown, vantage="here")
    events = [event async for event in api.deploy(deployed.network, options)]
    assert events[-1].outcome == "ok", events[-1]
    after = await api.preview(deployed.network, deployed.options)
    assert (after.rows, after.effects) == ((), ())
    return [effect.reason for effect in preview.effects if effect.code == "setting-reverted"]


@with_deployed_copy(PRESET)
async def test_deploy_reverts_batch_anchor_and_policy(deployed):
    world, channel = find_channel(deployed)
    (name, definition), *_ = channel.committed.items()
    key = "Application/carrierMSP/AnchorPeers"
    (anchor,) = channel.addresses[key]
    update_channel(world, channel, "Orderer/BatchTimeout", lambda one: one.batch.update(timeout="500m"))
    update_channel(world, channel, key, lambda one: one.addresses.pop(key))
    commit_definition(world, channel, name, policy="OR('CarrierMSP.peer')")

    assert await deploy_as_previewed(deployed) == [
        "a manual change to channel allchannel is reverted: batch timeout 500m -> 500ms",
        f"a manual change to channel allchannel is reverted: carrier's anchor peers none -> {anchor}",
        "a manual change to assets on channel allchannel is reverted: "
        "endorsement policy OR('CarrierMSP.peer') -> /Channel/Application/Endorsement",
    ]
    assert (channel.batch["timeout"], channel.addresses[key]) == ("500ms", [anchor])
    assert channel.committed[name] == replace(definition, sequence=3)


@with_deployed_copy("fabric-one-cluster")
async def test_a_first_entry_does_not_initialize_a_chaincode_that_the_channel_has(deployed):
    _, channel = find_channel(deployed)
    channel.committed["assets"] = SimulatedDefinition("7", 3, init_required=True, policy="")
    network = deployed.network
    chaincode = Chaincode.model_validate(
        {"name": "assets", "init": ("Seed",), "external": {"image": "example.test/a:1"}}
    )
    platform = network.platform.model_copy(update={"chaincodes": (chaincode,)})
    wanted = load.parse(dump(network.model_copy(update={"platform": platform})))

    preview = await api.preview(wanted, deployed.options)
    assert preview.error.code == Code.DESTRUCTIVE
    assert (await api.preview(wanted, replace(deployed.options, allow_destructive=("init/assets",)))).error is None
