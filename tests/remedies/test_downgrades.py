"""No repair or printed fix starts an older Besu on data that a newer one has opened."""

import asyncio

from bevel_tui.api.repairs import list_repairs
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.remedies.user import User, upgrade_by_hand


def list_offered_commands(user):
    findings = user.diagnosis.findings
    repairs = [repair for finding in findings for repair in list_repairs(user.snapshot, finding)]
    return [each.command or "" for each in (*findings, *repairs, *user.list_fixes())]


@with_deployed_copy("besu-two-clusters")
async def test_a_helm_upgrade_is_not_undone_after_its_newer_version_has_run(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    await upgrade_by_hand(user, "validator-1", "hyperledger/besu:[0-9.]*", "hyperledger/besu:26.11.9")
    await asyncio.sleep(60)
    await activate_fault(user.world, deployed.sandbox.clusters, "name-unresolved:besu-node-validator-1-0")
    await user.run("k delete pod besu-node-validator-1-0")
    finding = await user.look(90)
    assert [row.source for row in finding.differences] == ["revision"]
    assert "Set Besu 26.11.9 in the preset" in finding.remedy
    assert [command for command in list_offered_commands(user) if "rollback" in command or "--repair" in command] == []
