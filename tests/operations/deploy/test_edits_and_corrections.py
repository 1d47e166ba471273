"""A later bevel-tui plans other values for a running network. Only what the user has edited is applied."""

import pytest

from bevel_tui.clusters.operation import connect_cluster
from bevel_tui.network.changes.history import PRESET_DIGEST_KEY, RELEASES_KEY
from bevel_tui.operations.deploy.install import release_step
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref
from bevel_tui.platforms.besu import planner
from tests.deployed import with_deployed_copy
from tests.marks import repeated
from tests.operations.deploy.absence.outages import deploy, deploy_successfully, edit, preview

BESU = "besu-two-clusters"
VALIDATORS = {f"east/supplychain-bes/validator-{number}" for number in (1, 2, 3, 4)}
MEMBERS = {"east/supplychain-bes/member-supplychain-1", "west/carrier-bes/member-carrier-1"}


def change_planner(monkeypatch, pool_bytes=20_000_000):
    monkeypatch.setattr(planner, "TX_POOL_BYTES", pool_bytes)


def label_pods(network, role):
    return edit(network, ("pods", {"roles": {role: {"labels": {"team": "ledger"}}}}))


async def list_applied(deployed, network, **options):
    changed, _ = await deploy_successfully(deployed, network, check=False, **options)
    return changed


async def list_offered(deployed, network):
    changes = await preview(deployed, network)
    assert not changes.changes
    return {correction.name: set(correction.steps) for correction in changes.corrections}


async def change_records(deployed, change):
    for cluster in deployed.network.clusters:
        async with connect_cluster(cluster.name, cluster.context, deployed.options.kubeconfig) as access:
            await change(access.client, deployed.network.name)


async def forget_applied_releases(client, name):
    """Leave the founding record as version 0.12.0 wrote it."""
    await client.patch(founding_ref(name), {"data": {RELEASES_KEY: None, PRESET_DIGEST_KEY: None}})


async def fail_after(deployed, network, count):
    """Deploy, but let only `count` releases be applied. Return their IDs."""
    applied = set()
    apply_release = release_step.apply_release

    async def apply_or_fail(ctx, step, *arguments):
        if len(applied) == count:
            return Result.failed("the connection was lost")
        applied.add(step.id)
        return await apply_release(ctx, step, *arguments)

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(release_step, "apply_release", apply_or_fail)
        assert (await deploy(deployed, network, check=False))[-1].exit_code != 0
    assert len(applied) == count
    return applied


@pytest.mark.parametrize("is_from_0_12", [False, repeated(True)])
@with_deployed_copy(BESU)
async def test_a_changed_planner_restarts_only_the_edited_nodes(deployed, monkeypatch, is_from_0_12):
    if is_from_0_12:
        await change_records(deployed, forget_applied_releases)
    change_planner(monkeypatch)
    assert await list_applied(deployed, deployed.network) == set()
    change_planner(monkeypatch, 30_000_000)
    assert await list_offered(deployed, deployed.network) == {"revised-chart": VALIDATORS | MEMBERS}

    edited = label_pods(deployed.network, "member")
    assert await list_applied(deployed, edited) == MEMBERS
    assert await list_offered(deployed, edited) == {"revised-chart": VALIDATORS}
    assert await list_applied(deployed, edited, corrections=True) == VALIDATORS
    assert await list_offered(deployed, edited) == {}


@with_deployed_copy(BESU)
async def test_an_edit_that_0_12_rolled_back_is_reverted(deployed, monkeypatch):
    """A rollback restores the inventory, but leaves the upgraded releases as they are."""
    inventories = {}

    async def read_inventory(client, name):
        inventories[client.context] = (await client.get(inventory_ref(name)))["data"]

    async def restore_inventory(client, name):
        await client.patch(inventory_ref(name), {"data": inventories[client.context]})

    await change_records(deployed, read_inventory)
    applied = await fail_after(deployed, label_pods(deployed.network, "validator"), 1)
    await change_records(deployed, restore_inventory)
    await change_records(deployed, forget_applied_releases)
    change_planner(monkeypatch)
    assert await list_applied(deployed, deployed.network) == applied
