"""A value goes from A to B and back to A on the ledger, whoever is absent on the way there or back."""

from contextlib import nullcontext

import pytest

from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.fabric.queries import member_reader
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.outside_changes import update_channel
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, deploy, edit, preview, render, simulate_outage
from tests.sequences.ledger_values import list_unnamed_differences

pytestmark = [pytest.mark.timeout(600), pytest.mark.repeated]

BATCH = "platform.channels.0.batch"
CODE = "platform.chaincodes.0"
FAST = (BATCH, {"timeout": "500ms"})
SLOW = (BATCH, {"timeout": "1s"})
#: the edits that lead to A, and from there to B
TRIPS = {
    "batch": ([FAST], [SLOW]),
    "version": ([(f"{CODE}.init", ["Init"])], [(f"{CODE}.version", "2")]),
    "policy": ([], [(f"{CODE}.endorsement", "OR('makerMSP.peer','carrierMSP.peer','bankMSP.peer')")]),
    "member": ([], [("platform.channels.0.participants", ["maker", "carrier"])]),
}


async def deploy_without(deployed, cluster, wanted, **options):
    """Deploy while a cluster is away, if one is named. Check that the ledger has every value, and return the summary."""
    async with simulate_outage(deployed, cluster) if cluster else nullcontext():
        _, summary = render(await deploy(deployed, wanted, vantage="here", **options))
        preset = wanted.model_dump(mode="json", exclude_none=True)
        assert list_unnamed_differences(deployed.sandbox.runtime.world, preset) == []
    return " ".join(summary.split())


@pytest.mark.parametrize(
    ("trip", "away_there", "away_back"),
    [
        ("batch", "west", None),
        ("batch", "west", "east"),
        ("batch", "east", "west"),
        ("version", "east", "west"),
        ("policy", "east", None),
        ("member", "north", None),
        ("member", "east", None),
    ],
)
@with_deployed_copy(TRADE)
async def test_a_fabric_value_returns(deployed, trip, away_there, away_back):
    start, change = TRIPS[trip]
    first = edit(deployed.network, *start)
    # each new definition calls Init on the existing data
    init_consent = ("init/assets",) if trip == "version" else ()
    if start:
        await deploy_without(deployed, None, first, check=False, allow_destructive=init_consent)
    consents = ("bank",) if trip == "member" else init_consent
    await deploy_without(deployed, away_there, edit(first, *change), allow_destructive=consents)
    summary = await deploy_without(deployed, away_back, first, allow_destructive=init_consent)
    assert "manual change" not in summary and "not verified" not in summary
    if away_back:
        await deploy_without(deployed, None, first)
    assert not (await preview(deployed, first)).changes


@with_deployed_copy(TRADE)
async def test_a_batch_setting_returns_if_the_peers_cannot_be_read(deployed, monkeypatch):
    async def refuse(network, access):
        raise LedgerUnreadable("no peer returned a channel configuration")

    monkeypatch.setattr(member_reader, "read_members", refuse)
    await deploy_without(deployed, None, edit(deployed.network, FAST))
    await deploy_without(deployed, "east", edit(deployed.network, SLOW))
    summary = await deploy_without(deployed, None, edit(deployed.network, FAST))
    assert "not verified against the preset: channel orders and chaincode assets." in summary


@with_deployed_copy(TRADE)
async def test_an_absent_organization_restores_its_anchor_peer_when_it_returns(deployed):
    world = deployed.sandbox.runtime.world
    key = "Application/bankMSP/AnchorPeers"
    for batch in (FAST, SLOW):
        wanted = edit(deployed.network, batch)
        update_channel(world, world.ledger(Ledgers).channels["orders"], key, lambda one: one.addresses.pop(key))
        events = await deploy(deployed, wanted, "maker", "carrier")
        codes = {event.code for event in events if event.type == "notice"}
        assert codes & {"setting-differs", "setting-reverted"} == {"setting-differs"}
        await deploy_without(deployed, None, wanted)


@with_deployed_copy(TRADE)
async def test_a_stale_signature_is_rejected_and_the_next_run_signs_again(deployed):
    world = deployed.sandbox.runtime.world
    channel = world.ledger(Ledgers).channels["orders"]
    wanted = edit(deployed.network, FAST)

    def change_before_submission(resource, event):
        if event.change == "ADDED" and event.obj["metadata"]["name"].endswith("-handed"):
            update_channel(world, channel, "Orderer/BatchTimeout", lambda one: one.batch.update(timeout="3s"))

    deployed.sandbox.clusters["bevel-west"].store.listeners.append(change_before_submission)
    *_, finished = await deploy(deployed, wanted)
    assert (finished.outcome, channel.batch) == ("failed", {"timeout": "3s"})
    await deploy_without(deployed, None, wanted)


@pytest.mark.parametrize(("newcomer", "away"), [("organization", "north"), ("validator", "east")])
@with_deployed_copy("besu-three-clusters")
async def test_validators_that_joined_during_an_absence_are_voted_out(deployed, newcomer, away):
    insurer = {"name": "insurer", "cluster": "west", "besu": {"validators": 2, "members": 0}}
    change = ("organizations.3", insurer) if newcomer == "organization" else ("organizations.1.besu.validators", 3)
    await deploy_without(deployed, away, edit(deployed.network, change))
    await deploy_without(deployed, None, deployed.network, allow_destructive=("insurer", "validator-carrier-3"))
    assert not (await preview(deployed, deployed.network)).changes
