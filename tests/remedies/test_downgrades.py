"""No command, repair or printed fix starts an older Besu on data that a newer one has opened."""

import asyncio
import base64
import gzip
import json

from bevel_tui import api
from bevel_tui.api.repairs import list_repairs
from bevel_tui.plan.observed.release_records import unpacked
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import deploy_successfully, edit, expect_refusal
from tests.remedies.user import User, upgrade_by_hand

NODE = "statefulset/besu-node-validator-1"


async def expect_no_downgrade(user):
    preview = await api.preview(user.network, user.options)
    assert "data-too-new" in [effect.code for effect in preview.effects]


async def expect_no_rollback(user):
    await user.look(10)
    assert [fix.command for fix in user.list_fixes() if "rollback" in fix.command or " deploy" in fix.command] == []
    assert [one.command for one in user.diagnosis.findings if "rollback" in (one.command or "")] == []
    assert [command for command in list_offered_commands(user) if "--repair" in command] == []


@with_deployed_copy("besu-two-clusters")
async def test_a_newer_image_that_was_set_by_hand_stays(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    await user.run(f"k set image {NODE} validator-1-besu=docker.io/hyperledger/besu:26.11.9")
    await asyncio.sleep(60)
    await expect_no_downgrade(user)
    await expect_no_rollback(user)

    await user.run(f"k scale {NODE} --replicas=0")
    await asyncio.sleep(60)
    await expect_no_downgrade(user)
    await expect_no_rollback(user)

    assert [event async for event in api.destroy(user.network, user.options)][-1].exit_code == 0
    assert (await expect_refusal(deployed, user.network)).code == "destructive-change"
    await deploy_successfully(deployed, edit(user.network, ("platform.version", "26.11.9")), check=False)


@with_deployed_copy("besu-two-clusters")
async def test_other_drift_gets_no_repair_that_a_newer_image_blocks(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    await user.run(f"k set image {NODE} validator-1-besu=docker.io/hyperledger/besu:26.11.9")
    await user.run("k delete service besu-node-validator-2")
    await user.look(60)
    assert {root.code: root.command for root in user.diagnosis.roots} == {"HELM-GONE": None, "CHANGED": None}
    user.edit_preset({"platform.version": "26.11.9"})
    await user.deploy()
    await user.expect_healthy()


def list_offered_commands(user):
    findings = user.diagnosis.findings
    repairs = [repair for finding in findings for repair in list_repairs(user.snapshot, finding)]
    return [each.command or "" for each in (*findings, *repairs, *user.list_fixes())]


@with_deployed_copy("besu-two-clusters")
async def test_a_failed_revision_is_only_deployed_again_with_a_version_that_can_start(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    conflict = 'Apply failed with 1 conflict: conflict with "kubectl" using apps/v1: .spec.replicas'
    await user.run("h rollback validator-1 1")
    await fail_revision(user, 2, conflict)
    await user.look(10)
    assert {command.removesuffix(" --repair") for command in list_offered_commands(user)} == {
        "bevel-tui deploy besu-two-clusters"
    }

    await user.run(f"k set image {NODE} validator-1-besu=docker.io/hyperledger/besu:26.11.9")
    finding = await user.look(60)
    assert [one.command for one in user.diagnosis.findings if one.code == "HELM-FAILED"] == [None]
    assert finding.command is None
    user.edit_preset({"platform.version": "26.11.9"})
    await user.deploy()


async def fail_revision(user, revision, description):
    ref = ObjectRef("v1", "Secret", f"sh.helm.release.v1.validator-1.v{revision}", user.namespace)
    release = unpacked(await user.site.client.get(ref))
    release["info"] |= {"status": "failed", "description": description}
    packed = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(release).encode()))).decode()
    await user.site.client.patch(ref, {"metadata": {"labels": {"status": "failed"}}, "data": {"release": packed}})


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
