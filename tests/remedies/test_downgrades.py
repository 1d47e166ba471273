"""No command, repair or printed fix starts an older Besu on data that an image set by hand has opened."""

import asyncio

from bevel_tui import api
from bevel_tui.records.actions import Action
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import deploy_successfully, edit, expect_refusal
from tests.remedies.user import User

NODE = "statefulset/besu-node-validator-1"


async def expect_no_downgrade(user):
    preview = await api.preview(user.network, user.options)
    assert "data-too-new" in [effect.code for effect in preview.effects]


async def expect_no_rollback(user):
    await user.look(10)
    assert [fix.command for fix in user.list_fixes() if "rollback" in fix.command or " deploy" in fix.command] == []
    assert [one.command for one in user.diagnosis.findings if "rollback" in (one.command or "")] == []
    place = {"cluster": "east", "context": "bevel-east", "namespace": "supplychain-bes", "name": "validator-1"}
    forced = Action(kind="put-back", title="", effect="", command="", revision=1, **place)
    done = await api.act(forced, kubeconfig=user.options.kubeconfig)
    assert done.message.startswith("The nodes of release validator-1 would not start with the older version.")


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
