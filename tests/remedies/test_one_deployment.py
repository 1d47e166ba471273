"""`status` gives one deployment as the fix for all causes that it undoes, and otherwise the narrow fix."""

import asyncio
import json
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.snapshot_file import from_tree, to_tree
from bevel_tui.operations.deploy import forecast
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.views.board.fix_lines import Fix
from tests.deployed import with_deployed_copy
from tests.remedies.user import User

FABRIC = "fabric-two-clusters"
DYNAMIC_DNS = str(Path(__file__).with_name("dynamic-dns.yaml"))
DEPLOY = f"bevel-tui deploy {FABRIC}"
STOP_PEER = "k scale statefulset fabric-peernode-peer0 --replicas=0"
START_PEER = "kubectl --context bevel-west -n carrier-net scale statefulset fabric-peernode-peer0 --replicas=1"
ORDERER = "kubectl --context bevel-east -n supplychain-net {} statefulset/fabric-orderernode-orderer1 {}"
CHANGE_IMAGE = ORDERER.format("set image", "'*=registry.example.com/other:1'")


async def stop_peer(deployed, *other_commands):
    user = User(deployed, "bevel-west", "carrier-net")
    await user.run("\n".join((STOP_PEER, *other_commands)))
    await user.look(30)
    return user


@with_deployed_copy(FABRIC)
async def test_one_deployment_undoes_two_causes(deployed):
    user = await stop_peer(deployed, CHANGE_IMAGE, ORDERER.format("scale", "--replicas=0"))
    changed = next(root for root in user.diagnosis.roots if root.code == "CHANGED")
    assert changed.facts.symptom_code == "WL-ZERO"
    assert user.list_fixes() == [Fix((1, 2), "", DEPLOY, "changes")]
    assert from_tree(to_tree(user.snapshot)).forecasts == user.snapshot.forecasts
    await user.paste(DEPLOY)
    await user.expect_healthy()


@with_deployed_copy(FABRIC)
async def test_the_narrow_fix_stands_if_a_working_node_would_restart(deployed):
    user = await stop_peer(deployed, CHANGE_IMAGE)
    assert user.snapshot.forecasts[0].restarted == ("east/supplychain-net/StatefulSet/fabric-orderernode-orderer1",)
    peer_fix, orderer_fix = user.list_fixes()
    assert (peer_fix.command, orderer_fix.command.split()[0]) == (START_PEER, "helm")


@with_deployed_copy(FABRIC)
async def test_the_fix_deploys_the_stored_preset_with_the_same_clusters(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    user.edit_preset({"pods.roles.orderer.resources.limits.cpu": "3"})
    await user.run(STOP_PEER)
    await user.look(30)
    invocation = Invocation("status", options=(("--kubeconfig", "other"),), preset="edited.yaml", network=FABRIC)
    set_invocation(invocation)
    assert [fix.command for fix in user.list_fixes()] == [f"{DEPLOY} --kubeconfig other"]
    set_invocation(invocation._replace(options=(), cluster_kubeconfigs=(("bevel-east", "east.conf"),)))
    assert [fix.command for fix in user.list_fixes()] == [START_PEER]


@with_deployed_copy(FABRIC)
async def test_a_healthy_network_is_not_forecast(deployed, monkeypatch):
    monkeypatch.setattr(forecast, "forecast_deployment", lambda *_, **__: pytest.fail("decide was asked"))
    user = User(deployed, "bevel-west", "carrier-net")
    await user.expect_healthy()
    await user.run(CHANGE_IMAGE)
    assert (await user.look(60)).severity == "warning"


@with_deployed_copy(FABRIC)
async def test_a_deployment_that_resumes_a_failed_change_says_so(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    user.world.unpullable.add("*:2.5.99")
    user.edit_preset({"platform.version": "2.5.99", "probe.pods": False})  # or else the run does not begin
    options = replace(user.options, timeout=90)
    assert [event async for event in api.deploy(user.network, options)][-1].exit_code
    await user.run("k delete statefulset fabric-peernode-peer0")
    await user.look(30)
    (fix,) = (fix for fix in user.list_fixes() if fix.advice.startswith("Deploy again to recreate"))
    assert fix.advice.endswith(
        "That also resumes the unfinished run with all of its changes, so fix the other causes first."
    )


@with_deployed_copy(FABRIC)
async def test_the_forecast_looks_for_the_charts_where_the_settings_say(deployed, tmp_path):
    set_invocation(Invocation("status", gateway_charts=str(tmp_path)))
    user = await stop_peer(deployed)
    assert [fix.command for fix in user.list_fixes()] == [START_PEER]
    set_invocation(Invocation("status"))
    await user.look()
    assert [fix.command for fix in user.list_fixes()] == [DEPLOY]


async def lack_charts(*_):
    raise BevelError(Code.CHART_MISSING, "Chart fabric-peernode 1.1.0 was not found.")


async def take_too_long(*_):
    await asyncio.sleep(3600)


@pytest.mark.parametrize("observe", [lack_charts, take_too_long])
@with_deployed_copy(FABRIC)
async def test_the_narrow_fix_stands_without_an_answer(deployed, monkeypatch, observe):
    monkeypatch.setattr(forecast, "observe", observe)
    user = await stop_peer(deployed)
    assert [fix.command for fix in user.list_fixes()] == [START_PEER]
    started = asyncio.get_running_loop().time()
    await user.look()
    assert asyncio.get_running_loop().time() - started < 10


@pytest.mark.repeated
@with_deployed_copy(FABRIC)
async def test_the_narrow_fix_stands_while_a_cluster_is_silent(deployed):
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "api-down:bevel-east")
    user = await stop_peer(deployed)
    assert user.snapshot.forecasts == ()
    assert START_PEER in [fix.command for fix in user.list_fixes()]


@with_deployed_copy(FABRIC)
async def test_a_watch_has_a_forecast_only_during_the_fault(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    async with api.watch([user.network], kubeconfig=user.options.kubeconfig) as watching:
        await user.run(STOP_PEER)
        await asyncio.sleep(15)
        started = [one.started for one in watching.now().forecasts]
        assert started == [("west/carrier-net/StatefulSet/fabric-peernode-peer0",)]
        await user.paste(START_PEER)
        await asyncio.sleep(15)
        assert watching.now().forecasts == ()


@with_deployed_copy(DYNAMIC_DNS)
async def test_a_deployment_recreates_its_deleted_record(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    user.world.names.remove("*.east.example.test", "A")
    assert (await user.look(10)).code == "DNS-RECORD"
    assert user.list_fixes() == [Fix((1,), "", "bevel-tui deploy dynamic-dns", "changes")]
    await user.deploy()
    await user.expect_healthy()


@with_deployed_copy(DYNAMIC_DNS)
async def test_a_deployment_follows_a_moved_gateway(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    status = json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": "127.101.1.77"}]}}})
    await user.run(f"k -n ingress-controller patch service haproxy-ingress --subresource=status -p '{status}'")
    assert (await user.look(10)).code == "DNS-WRONG"
    assert user.list_fixes() == [Fix((1,), "", "bevel-tui deploy dynamic-dns", "changes")]
    await user.deploy()
    await user.expect_healthy()


@with_deployed_copy(DYNAMIC_DNS)
async def test_a_record_that_somebody_has_replaced_is_left_to_a_person(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    user.world.names.set("*.east.example.test", "A", ("127.0.0.9",))
    assert (await user.look(10)).code == "DNS-WRONG"
    assert [fix.command for fix in user.list_fixes()] == [""]
