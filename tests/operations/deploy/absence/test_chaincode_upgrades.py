"""Chaincodes are upgraded by the organizations that are present, and the others follow when they return."""

import pytest

from bevel_tui.sandbox.ledgers.fabric.chaincode_calls import find_launch_problem
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    deploy,
    deploy_successfully,
    edit,
    expect_refusal,
    preview,
    render,
    simulate_outage,
)

pytestmark = pytest.mark.repeated

CODE = "platform.chaincodes.0"
PRICES = [{"name": "prices", "organizations": ["maker", "carrier"]}]


def read_definition(deployed, name="assets"):
    """Return a chaincode's version and sequence, and how many organizations have approved it and can run it."""
    world = deployed.sandbox.runtime.world
    channel = world.ledger(Ledgers).channels["orders"]
    definition = channel.committed[name]
    approvals = list(channel.approvals[name, definition.sequence].values()).count(definition)
    running = [peer for peer in channel.peers if not find_launch_problem(world, channel, name, peer)]
    return definition.version, definition.sequence, approvals, len(running)


@with_deployed_copy(TRADE)
async def test_an_organization_catches_up_with_several_upgrades(deployed):
    second = edit(deployed.network, (f"{CODE}.version", "2"))
    third = edit(second, (f"{CODE}.collections", PRICES))
    async with simulate_outage(deployed, "north"):
        log, summary = render(await deploy(deployed, second))
        assert log.count("cluster north") == 2  # the notice and the pending changes
        assert "is deployed, but cluster north was skipped and changes are pending" in summary
        assert "pending for bank: version 2 of chaincode assets and network policies." in summary
        assert "1 of 3 orderers are not participating in channel orders; cluster north is not responding" in summary
        assert summary.count("not participating") == 1 and "bank-net" not in summary
        await deploy_successfully(deployed, third, check=False)
        assert read_definition(deployed) == ("2", 3, 2, 2)
    assert "bank: version 2 of chaincode assets" in " ".join(
        row.subject for row in (await preview(deployed, third)).rows
    )
    changed, pending = await deploy_successfully(deployed, third)
    assert changed == {f"north/bank-net/{name}-assets" for name in ("install-peer0", "approve")} | {
        "north/bank-net/cc-assets--2",
        "north/bank-net/ledger-policies",
        "remove/north/bank-net/cc-assets",
    }
    assert (pending, read_definition(deployed)) == ([], ("2", 3, 3, 3))


@with_deployed_copy(TRADE)
async def test_a_stand_in_commits_and_initializes_a_new_chaincode(deployed):
    tokens = {"name": "tokens", "init": ["Init"], "external": {"image": "registry.example.test/tokens:1"}}
    wanted = edit(deployed.network, ("platform.chaincodes.1", tokens))
    async with simulate_outage(deployed, "east"):
        changed, _ = await deploy_successfully(deployed, wanted)
        assert {"west/carrier-net/commit-tokens", "west/carrier-net/invoke-tokens"} <= changed
        assert read_definition(deployed, "tokens") == ("1", 1, 2, 2)
    changed, _ = await deploy_successfully(deployed, wanted)
    assert {name.partition("/")[0] for name in changed} == {"east"}
    assert read_definition(deployed, "tokens") == ("1", 1, 3, 3)


@with_deployed_copy(TRADE)
async def test_a_minority_cannot_start_an_upgrade(deployed):
    finished = await expect_refusal(deployed, edit(deployed.network, (f"{CODE}.version", "2")), "maker")
    assert "LifecycleEndorsement" in finished.error
    assert read_definition(deployed) == ("1", 1, 3, 3)
