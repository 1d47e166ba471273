"""Commands on the README's Fabric network while one of its three clusters is away or cut off."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    deploy_successfully,
    edit,
    expect_refusal,
    preview,
    simulate_outage,
)

pytestmark = pytest.mark.timeout(300)

LABELS = ("pods", {"labels": {"team": "ledger"}})
UPGRADE = (
    ("platform.chaincodes.0.sequence", 2),
    ("platform.chaincodes.0.version", "2"),
    ("platform.chaincodes.0.external.image", "registry.example.test/assets:2"),
)


async def renew(deployed, **options):
    """Return the renewed identities, and the error with which the renewal ends."""
    renewed = set()
    with pytest.raises(BevelError) as raised:
        async for one in api.renew(deployed.network, 400 * 86400, kubeconfig=deployed.options.kubeconfig, **options):
            if one.state == "renewed":
                renewed.add(f"{one.organization}/{one.name}")
    return renewed, raised.value


@with_deployed_copy(TRADE)
async def test_an_absent_organization_gets_its_users_and_peers_when_it_returns(deployed):
    users = [(f"organizations.{number}.fabric.users", [{"name": "clerk"}]) for number in (1, 2)]
    wanted = edit(deployed.network, *users, ("organizations.2.fabric.peers", 2))
    async with simulate_outage(deployed, "north"):
        changed, pending = await deploy_successfully(deployed, wanted)
        with pytest.raises(BevelError) as raised:  # bank has a clerk too, so carrier's keys must stay
            await api.due_renewals(wanted, 0, new_keys=["clerk"], kubeconfig=deployed.options.kubeconfig)
        assert raised.value.exit_code == 3
        snapshot = await api.snapshot([wanted], kubeconfig=deployed.options.kubeconfig)
        assert "CHANGES-PENDING" in [finding.code for finding in diagnose(snapshot).roots]
    assert (changed, len(pending)) == ({"west/carrier-net/peer0"}, 1)
    snapshot = await api.snapshot([wanted], kubeconfig=deployed.options.kubeconfig, probe=True)
    assert [finding.code for finding in diagnose(snapshot).findings] == ["CHANGES-PENDING"]
    changed, pending = await deploy_successfully(deployed, wanted, vantage="here")
    assert {"north/bank-net/peer0", "north/bank-net/peer1"} <= changed and not pending
    assert not (await preview(deployed, wanted)).changes


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_two_edits_complete_with_a_majority_and_the_return_catches_up(deployed):
    selected = ("maker", "carrier")
    first = edit(
        deployed.network, ("organizations.1.fabric.peers", 2), ("platform.channels.0.batch", {"timeout": "1s"})
    )
    second = edit(first, *UPGRADE)
    async with simulate_outage(deployed, "north"):
        await deploy_successfully(deployed, first, *selected, check=False)
        changed, _ = await deploy_successfully(deployed, second, *selected)
        assert {"east/maker-net/cc-assets--2", "west/carrier-net/cc-assets--2"} <= changed
        assert "north/bank-net/cc-assets--2" in (await preview(deployed, second)).pending["bank"]
    changed, _ = await deploy_successfully(deployed, second)
    assert {"north/bank-net/cc-assets--2", "remove/north/bank-net/cc-assets"} <= changed
    assert all(step.removeprefix("remove/").startswith("north/") for step in changed)


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_a_renewal_needs_consent_for_its_restarts_and_reports_the_skipped_cluster(deployed):
    async with simulate_outage(deployed, "north"):
        renewed, error = await renew(deployed)
        assert (renewed, error.exit_code) == (set(), 2)
        renewed, error = await renew(deployed, allow_destructive=["ledger-pause"])
    assert {"maker/orderer1", "carrier/peer0"} <= renewed and error.exit_code == 3


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_one_organization_renews_without_consent_while_the_others_work(deployed):
    run = api.renew(seen_by(deployed.network, ["carrier"]), 400 * 86400, kubeconfig=deployed.options.kubeconfig)
    assert "peer0" in [one.name async for one in run if one.state == "renewed"]


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_a_run_does_not_wait_for_a_cluster_that_is_cut_off(deployed):
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "partition:bevel-north")
    await asyncio.sleep(60)
    assert "--allow-destructive ledger-pause" in (await expect_refusal(deployed, edit(deployed.network, LABELS))).remedy
    upgraded = edit(deployed.network, *UPGRADE)
    assert (await expect_refusal(deployed, upgraded)).remedy.endswith("--as maker --as carrier")
    changed, pending = await deploy_successfully(deployed, upgraded, "maker", "carrier")
    assert "east/maker-net/cc-assets--2" in changed and pending
