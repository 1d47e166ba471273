"""A resumption does not repeat the Jobs that need an absent organization."""

import pytest

from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    add_insurer,
    deploy,
    deploy_successfully,
    edit,
    preview,
    simulate_outage,
    stop,
)

pytestmark = pytest.mark.timeout(600)


@with_deployed_copy(TRADE)
async def test_completed_jobs_wait_for_the_organizations_that_they_need(deployed):
    joined = edit(
        add_insurer(deployed.network, fabric={"orderers": 0, "peers": 1}),
        ("platform.channels.0.batch", {"timeout": "1s"}),
        ("platform.channels.1", {"name": "claims", "participants": ["maker", "insurer"]}),
        ("platform.chaincodes.0.channel", "orders"),
        ("platform.chaincodes.0.version", "2"),
        ("platform.chaincodes.0.init", ["Init"]),
        ("platform.chaincodes.0.organizations", ["insurer", "maker", "carrier", "bank"]),
    )
    await deploy_successfully(deployed, joined)
    wanted = edit(joined, ("platform.channels.1.participants", ["maker"]))
    await deploy_successfully(deployed, wanted, allow_destructive=("insurer", "claims/insurer"))
    await stop(deployed, wanted, "carrier", "bank", "insurer")  # maker keeps the updates that it first signed
    async with simulate_outage(deployed, "east"):
        events = await deploy(deployed, wanted)
    assert events[-1].exit_code == 0, events[-1].error
    assert "jobs-postponed" in {event.code for event in events if event.type == "notice"}
    changed, _ = await deploy_successfully(deployed, wanted)
    assert changed >= {"east/maker-net/claims-update-1", "west/insurer-net/claims-update-1"}
    assert not (await preview(deployed, wanted)).changes
