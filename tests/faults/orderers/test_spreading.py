"""Organizations of a running Fabric network get orderers, while its ledger keeps accepting transactions."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.network.save import dump
from bevel_tui.records.errors import BevelError
from bevel_tui.sandbox.faults.outage import cut_off_cluster
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.review.change_list import draw_preview
from tests.deployed import with_deployed_copy
from tests.faults.orderers.orderer_scene import (
    CENTRAL,
    CENTRAL_CONSENTERS,
    NEW_ORDERERS,
    OLD_ORDERERS,
    SPREAD_CONSENTERS,
    OrdererScene,
    read_preset,
)
from tests.faults.scene import ended
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

pytestmark = pytest.mark.timeout(900)

#: the states of channel orders in which a run is aborted
MOMENTS = {
    "admitted": lambda channel: len(channel.ordering) > 1,
    "added": lambda channel: len(channel.consenters) > 3,
    "removed": lambda channel: bool(channel.evicted),
}


@with_deployed_copy("fabric-two-clusters")
async def test_a_member_gets_an_orderer_that_its_restarted_peer_then_uses(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.restart_peers()
    document = yaml.safe_load(dump(scene.network))
    document["organizations"][0]["fabric"]["orderers"] = 2
    document["organizations"][1]["fabric"]["orderers"] = 1
    await scene.change(document, "orderer3", check=False)
    assert scene.list_consenters("allchannel") == ["orderer-carrier-1", "orderer1", "orderer2"]
    assert scene.count_consenters_over_time("allchannel") == [3, 4, 3]


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_the_plan_says_what_spreading_the_orderers_means(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    scene.use(read_preset(1, 1, 1))
    preview = await api.preview(scene.network, RunOptions(kubeconfig=scene.kubeconfig, allow_destructive=OLD_ORDERERS))
    lines = ["".join(span[0] for span in line) for line in draw_preview("trade", preview, Canvas(200))]
    assert lines == Path(CENTRAL).with_name("spreading_plan.txt").read_text().splitlines(), "\n".join(lines)


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_spread_orderers_survive_the_loss_of_the_founders_cluster(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.restart_peers()
    await scene.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    for channel in ("orders", "audit"):
        assert scene.list_consenters(channel) == SPREAD_CONSENTERS
        assert scene.count_consenters_over_time(channel) == [3, 4, 5, 4, 3]
    await scene.check_unchanged()
    await cut_off_cluster(scene.world, deployed.sandbox.clusters, "bevel-east")
    await asyncio.sleep(10)
    await scene.send_transaction("bank")
    document = read_preset(1, 1, 1)
    document["platform"]["channels"][0]["batch"] = {"timeout": "3s"}
    scene.use(document)
    assert ended(await scene.deploy(timeout=3600))[0] == 0
    assert scene.channels["orders"].batch["timeout"] == "3s"
    document["organizations"][1]["fabric"]["orderers"] = 2
    scene.use(document)
    assert ended(await scene.deploy(timeout=3600))[0] == 3


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_organization_with_a_revoked_user_and_a_renewed_ca_gets_an_orderer(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    document = read_preset(3, 0, 0)
    del document["organizations"][1]["fabric"]["users"]
    await scene.change(document, "user/carrier/clerk")
    async for _ in api.renew(scene.network, 0, authorities=True, kubeconfig=scene.kubeconfig):
        pass
    for organization in document["organizations"]:
        organization["fabric"]["orderers"] = 1
    await scene.change(document, *OLD_ORDERERS)
    assert scene.list_consenters("audit") == SPREAD_CONSENTERS
    del document["platform"]["channels"][1]["participants"]
    await scene.change(document)
    assert "bankMSP" in scene.channels["audit"].members


@pytest.mark.repeated
@pytest.mark.parametrize("peers", [0, 1])
@with_deployed_copy(CENTRAL)
async def test_a_new_organization_brings_an_orderer_and_takes_it_away(deployed, tmp_path, peers):
    scene = OrdererScene(deployed, tmp_path)
    document = read_preset(3, 0, 0)
    document["organizations"].append({"name": "notary", "cluster": "north", "fabric": {"orderers": 1, "peers": peers}})
    await scene.change(document)
    assert "orderer-notary-1" in scene.list_consenters("audit")
    assert ("notaryMSP" in scene.channels["orders"].members) == bool(peers)
    await scene.check_unchanged()
    await scene.change(read_preset(3, 0, 0), "notary")
    assert (scene.list_consenters(), list(scene.channels["orders"].ordering)) == (CENTRAL_CONSENTERS, ["makerMSP"])


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_orderer_that_the_others_cannot_reach_never_votes(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.change(read_preset(1, 0, 0), *OLD_ORDERERS)
    await scene.drop_traffic_to("west")
    scene.use(read_preset(1, 1, 0))
    assert ended(await scene.deploy(timeout=3600))[0] != 0
    assert scene.list_consenters() == scene.list_consenters("audit") == ["orderer1"]
    scene.check_submission()
    await scene.allow_traffic()
    await scene.change(read_preset(1, 1, 0))
    assert scene.list_consenters() == ["orderer-carrier-1", "orderer1"]


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_organization_that_cannot_reach_the_orderers_is_not_needed_for_the_rollback(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.drop_traffic_from("west", "east")
    scene.use(read_preset(3, 1, 0))
    code, message = ended(await scene.deploy(timeout=3600))
    assert (code, "carrierMSP cannot use the existing orderers" in message) == (1, True), message
    assert [list(channel.ordering) for channel in scene.channels.values()] == [["makerMSP"]] * 2
    scene.use(read_preset(3, 0, 0))
    await scene.recover(allow_destructive=("orderer-carrier-1",), check=False)
    assert not await scene.list_claims("west", "orderer")


@pytest.mark.repeated
@pytest.mark.parametrize("moment", MOMENTS)
@with_deployed_copy(CENTRAL)
async def test_an_aborted_change_continues(deployed, tmp_path, moment):
    scene = OrdererScene(deployed, tmp_path)
    await scene.restart_peers()
    await scene.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: MOMENTS[moment](scene.channels["orders"]))
    await scene.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    assert scene.list_consenters() == scene.list_consenters("audit") == SPREAD_CONSENTERS
    await scene.check_unchanged()


@pytest.mark.repeated
@pytest.mark.parametrize("moment", MOMENTS)
@with_deployed_copy(CENTRAL)
async def test_an_aborted_change_rolls_back(deployed, tmp_path, moment):
    scene = OrdererScene(deployed, tmp_path)
    await scene.restart_peers()
    await scene.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: MOMENTS[moment](scene.channels["orders"]))
    await scene.change(read_preset(3, 0, 0), *NEW_ORDERERS)
    for name, channel in scene.channels.items():
        assert (scene.list_consenters(name), list(channel.ordering)) == (CENTRAL_CONSENTERS, ["makerMSP"])
    await scene.check_unchanged()


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_unfinished_change_is_no_outage_but_defers_renewals(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: len(scene.channels["orders"].orderers) > 3)
    snapshot = await api.snapshot([scene.network], kubeconfig=scene.kubeconfig, probe=True)
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert (health.answer, health.needs_repair) == ("yes", False), health.sentence
    assert "joining" in {health.verdict.find(state.node).code for state in health.nodes}
    with pytest.raises(BevelError, match="while a change of the orderers of trade is unfinished"):
        await anext(api.renew(scene.network, 0, authorities=True, kubeconfig=scene.kubeconfig))


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_spread_orderers_stop_and_resume(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    await scene.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    earlier = scene.read_channels()
    events = [event async for event in api.destroy(scene.network, RunOptions(kubeconfig=scene.kubeconfig))]
    assert events[-1].outcome == "ok"
    await scene.recover(timeout=3600)
    scene.check_continued(earlier)
    assert scene.count_consenters_over_time() == [3, 4, 5, 4, 3]
    await scene.send_transaction("carrier")


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_the_founders_earlier_volume_is_refused_beside_the_new_orderers(deployed, tmp_path):
    scene = OrdererScene(deployed, tmp_path)
    nightly = await scene.back_up("nightly", "east")
    await scene.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    write_blocks(scene.world, 3)
    earlier = scene.read_channels()
    await scene.lose("east")
    await scene.restore(*nightly["east"])
    refused = await scene.deploy()
    assert (refused[-1].exit_code, "Delete the restored claims" in refused[-1].remedy) == (2, True), ended(refused)
    for claim in await scene.list_claims("east", "orderer"):
        await scene.world.sites["bevel-east"].client.delete(claim.ref)
    await scene.recover(timeout=3600)
    scene.check_continued(earlier)


@pytest.mark.repeated
@pytest.mark.parametrize("name", ["orderer1", "orderer-bank-1"])
@with_deployed_copy(CENTRAL)
async def test_an_orderer_with_an_empty_volume_rejoins_after_the_change(deployed, tmp_path, name):
    scene = OrdererScene(deployed, tmp_path)
    await scene.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    earlier = scene.read_channels()
    (orderer,) = find_nodes(scene.world, f"orderernode-{name}")
    await scale(scene.world, [orderer], 0)
    await scene.delete_claims(orderer)
    await scene.recover(timeout=3600)
    for channel, chain in scene.read_channels().items():
        assert chain[: len(earlier[channel])] == earlier[channel]
    assert [len(channel.orderers) for channel in scene.channels.values()] == [3, 3]
