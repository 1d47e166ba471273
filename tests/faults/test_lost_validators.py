"""The cluster with all validators is emptied and restored without its volumes, while another one keeps the ledger."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.records.steps import ObjectRef
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.faults.besu_scenarios import delete_namespaces, read_blocks
from tests.faults.fault_testbed import FaultTestbed, read_outcome
from tests.sandbox.older_volumes import find_nodes, scale

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]

SMALL = str(Path(__file__).parent / "small.yaml")


async def restore_east_without_volumes(testbed: FaultTestbed) -> None:
    """Empty cluster east when the ledger has some blocks, and restore only the keys."""
    while min(height for height, _ in read_blocks(testbed, "west").values()) < 5:
        await asyncio.sleep(0.2)
    backups = await api.take_backup(testbed.network, kubeconfig=testbed.kubeconfig)
    async with await testbed.client("east") as client:
        spaces = [one["metadata"]["name"] for one in await client.list("v1", "Namespace")]
        own = [name for name in spaces if name == "bevel-tui" or name.endswith("-bes")]
        await delete_namespaces(client, *own)
    (backup,) = [one for one in backups if one.cluster == "east"]
    await api.restore_backup(backup, testbed.network.cluster("east").context, kubeconfig=testbed.kubeconfig)


@with_deployed_copy(SMALL)
async def test_a_single_validator_without_its_volume_is_refused(deployed: DeployedNetwork) -> None:
    testbed = FaultTestbed(deployed.network, deployed.sandbox)
    await restore_east_without_volumes(testbed)
    before = testbed.writes("east")
    events = await testbed.deploy()
    code, reasons = read_outcome(events)
    assert (code, events[-1].code) == (2, "destructive-change")
    assert "alpha/validator-1 would start the ledger from block 0" in reasons
    assert testbed.writes("east") == before
    snapshot = await api.snapshot([testbed.network], kubeconfig=testbed.kubeconfig)
    (refusal,) = (result for result in snapshot.checks if result.id == "ledger-organizations")
    assert refusal.evidence[0] in reasons, "`status` and `diagnose` say the same"
    code, reasons = read_outcome(await testbed.deploy(allow_destructive=("genesis",)))
    assert code == 2 and "beta/member-beta-1 may keep the former chain." in reasons

    (member,) = find_nodes(testbed.world, "member")
    await scale(testbed.world, [member], 0)
    await member.site.client.delete(ObjectRef("v1", "PersistentVolumeClaim", f"data-{member.name}-0", member.namespace))
    await testbed.world.clock.sleep(30)
    assert read_outcome(await testbed.deploy(allow_destructive=("genesis",)))[0] == 0
