"""Changes to a Fabric network's channels, peers and users while its founder's cluster is away."""

import pytest

from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, deploy_successfully, edit, expect_refusal, simulate_outage

pytestmark = [pytest.mark.timeout(300), pytest.mark.repeated]


@with_deployed_copy(TRADE)
async def test_those_present_sign_and_nothing_reruns_at_the_return(deployed):
    batch = ("platform.channels.0.batch", {"timeout": "1s"})
    wanted = edit(deployed.network, batch, ("organizations.1.fabric.peers", 2))
    async with simulate_outage(deployed, "east"):
        changed, _ = await deploy_successfully(deployed, wanted)
    assert "west/carrier-net/peer1-orders" in changed
    assert sorted(step.partition("/")[0] for step in changed if "-update-" in step) == ["north", "west"]
    changed, _ = await deploy_successfully(deployed, wanted)
    assert not changed


@with_deployed_copy(TRADE)
async def test_a_new_orderer_needs_all_ordering_organizations(deployed):
    async with simulate_outage(deployed, "east"):
        refusal = await expect_refusal(deployed, edit(deployed.network, ("organizations.1.fabric.orderers", 2)))
    assert refusal.exit_code == 3
    assert "maker is needed because" in refusal.error
