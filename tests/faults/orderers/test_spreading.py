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
from tests.faults.fault_testbed import read_outcome
from tests.faults.orderers.orderer_testbed import (
    CENTRAL,
    CENTRAL_CONSENTERS,
    NEW_ORDERERS,
    OLD_ORDERERS,
    SPREAD_CONSENTERS,
    OrdererTestbed,
    read_preset,
)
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
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.restart_peers()
    document = yaml.safe_load(dump(testbed.network))
    document["organizations"][0]["fabric"]["orderers"] = 2
    document["organizations"][1]["fabric"]["orderers"] = 1
    await testbed.change(document, "orderer3", check=False)
    assert testbed.list_consenters("allchannel") == ["orderer-carrier-1", "orderer1", "orderer2"]
    assert testbed.count_consenters_over_time("allchannel") == [3, 4, 3]


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_the_plan_says_what_spreading_the_orderers_means(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    testbed.use(read_preset(1, 1, 1))
    preview = await api.preview(
        testbed.network, RunOptions(kubeconfig=testbed.kubeconfig, allow_destructive=OLD_ORDERERS)
    )
    lines = ["".join(span[0] for span in line) for line in draw_preview("trade", preview, Canvas(200))]
    assert lines == Path(CENTRAL).with_name("spreading_plan.txt").read_text().splitlines(), "\n".join(lines)


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_spread_orderers_survive_the_loss_of_the_founders_cluster(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.restart_peers()
    await testbed.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    for channel in ("orders", "audit"):
        assert testbed.list_consenters(channel) == SPREAD_CONSENTERS
        assert testbed.count_consenters_over_time(channel) == [3, 4, 5, 4, 3]
    await testbed.check_unchanged()
    await cut_off_cluster(testbed.world, deployed.sandbox.clusters, "bevel-east")
    await asyncio.sleep(10)
    await testbed.send_transaction("bank")
    document = read_preset(1, 1, 1)
    document["platform"]["channels"][0]["batch"] = {"timeout": "3s"}
    testbed.use(document)
    assert read_outcome(await testbed.deploy(timeout=3600))[0] == 0
    assert testbed.channels["orders"].batch["timeout"] == "3s"
    document["organizations"][1]["fabric"]["orderers"] = 2
    testbed.use(document)
    assert read_outcome(await testbed.deploy(timeout=3600))[0] == 3


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_organization_with_a_revoked_user_and_a_renewed_ca_gets_an_orderer(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    document = read_preset(3, 0, 0)
    del document["organizations"][1]["fabric"]["users"]
    await testbed.change(document, "user/carrier/clerk")
    async for _ in api.renew(testbed.network, 0, authorities=True, kubeconfig=testbed.kubeconfig):
        pass
    for organization in document["organizations"]:
        organization["fabric"]["orderers"] = 1
    await testbed.change(document, *OLD_ORDERERS)
    assert testbed.list_consenters("audit") == SPREAD_CONSENTERS
    del document["platform"]["channels"][1]["participants"]
    await testbed.change(document)
    assert "bankMSP" in testbed.channels["audit"].members


@pytest.mark.repeated
@pytest.mark.parametrize("peers", [0, 1])
@with_deployed_copy(CENTRAL)
async def test_a_new_organization_brings_an_orderer_and_takes_it_away(deployed, tmp_path, peers):
    testbed = OrdererTestbed(deployed, tmp_path)
    document = read_preset(3, 0, 0)
    document["organizations"].append({"name": "notary", "cluster": "north", "fabric": {"orderers": 1, "peers": peers}})
    await testbed.change(document)
    assert "orderer-notary-1" in testbed.list_consenters("audit")
    assert ("notaryMSP" in testbed.channels["orders"].members) == bool(peers)
    await testbed.check_unchanged()
    await testbed.change(read_preset(3, 0, 0), "notary")
    assert (testbed.list_consenters(), list(testbed.channels["orders"].ordering)) == (CENTRAL_CONSENTERS, ["makerMSP"])


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_orderer_that_the_others_cannot_reach_never_votes(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.change(read_preset(1, 0, 0), *OLD_ORDERERS)
    await testbed.drop_traffic_to("west")
    testbed.use(read_preset(1, 1, 0))
    assert read_outcome(await testbed.deploy(timeout=3600))[0] != 0
    assert testbed.list_consenters() == testbed.list_consenters("audit") == ["orderer1"]
    testbed.check_submission()
    await testbed.allow_traffic()
    await testbed.change(read_preset(1, 1, 0))
    assert testbed.list_consenters() == ["orderer-carrier-1", "orderer1"]


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_organization_that_cannot_reach_the_orderers_is_not_needed_for_the_rollback(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.drop_traffic_from("west", "east")
    testbed.use(read_preset(3, 1, 0))
    code, message = read_outcome(await testbed.deploy(timeout=3600))
    assert (code, "carrierMSP cannot use the existing orderers" in message) == (1, True), message
    assert [list(channel.ordering) for channel in testbed.channels.values()] == [["makerMSP"]] * 2
    testbed.use(read_preset(3, 0, 0))
    await testbed.recover(allow_destructive=("orderer-carrier-1",), check=False)
    assert not await testbed.list_claims("west", "orderer")


@pytest.mark.repeated
@pytest.mark.parametrize("moment", ["added", "removed"])
@with_deployed_copy(CENTRAL)
async def test_an_aborted_change_continues(deployed, tmp_path, moment):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.restart_peers()
    await testbed.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: MOMENTS[moment](testbed.channels["orders"]))
    await testbed.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    assert testbed.list_consenters() == testbed.list_consenters("audit") == SPREAD_CONSENTERS
    await testbed.check_unchanged()


@pytest.mark.repeated
@pytest.mark.parametrize("moment", ["admitted", "removed"])
@with_deployed_copy(CENTRAL)
async def test_an_aborted_change_rolls_back(deployed, tmp_path, moment):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.restart_peers()
    await testbed.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: MOMENTS[moment](testbed.channels["orders"]))
    await testbed.change(read_preset(3, 0, 0), *NEW_ORDERERS)
    for name, channel in testbed.channels.items():
        assert (testbed.list_consenters(name), list(channel.ordering)) == (CENTRAL_CONSENTERS, ["makerMSP"])
    await testbed.check_unchanged()


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_an_unfinished_change_is_no_outage_but_defers_renewals(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.interrupt(read_preset(1, 1, 1), OLD_ORDERERS, lambda: len(testbed.channels["orders"].orderers) > 3)
    snapshot = await api.snapshot([testbed.network], kubeconfig=testbed.kubeconfig, probe=True)
    health = evaluate_health(snapshot, snapshot.networks[0])
    assert (health.answer, health.needs_repair) == ("yes", False), health.sentence
    assert "joining" in {health.verdict.find(state.node).code for state in health.nodes}
    with pytest.raises(BevelError, match="while a change of the orderers of trade is unfinished"):
        await anext(api.renew(testbed.network, 0, authorities=True, kubeconfig=testbed.kubeconfig))


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_spread_orderers_resume_after_a_stop_and_rejoin_with_an_empty_volume(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    earlier = testbed.read_channels()
    events = [event async for event in api.destroy(testbed.network, RunOptions(kubeconfig=testbed.kubeconfig))]
    assert events[-1].outcome == "ok"
    await testbed.recover(timeout=3600)
    testbed.check_continued(earlier)
    assert testbed.count_consenters_over_time() == [3, 4, 5, 4, 3]
    await testbed.send_transaction("carrier")

    for name in ("orderer1", "orderer-bank-1"):  # one that the genesis block lists, and one that joined later
        earlier = testbed.read_channels()
        (orderer,) = find_nodes(testbed.world, f"orderernode-{name}")
        await scale(testbed.world, [orderer], 0)
        await testbed.delete_claims(orderer)
        await testbed.recover(timeout=3600)
        for channel, chain in testbed.read_channels().items():
            assert chain[: len(earlier[channel])] == earlier[channel]
        assert [len(channel.orderers) for channel in testbed.channels.values()] == [3, 3]


@pytest.mark.repeated
@with_deployed_copy(CENTRAL)
async def test_the_founders_earlier_volume_is_refused_beside_the_new_orderers(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    nightly = await testbed.back_up("nightly", "east")
    await testbed.change(read_preset(1, 1, 1), *OLD_ORDERERS)
    write_blocks(testbed.world, 3)
    earlier = testbed.read_channels()
    await testbed.lose("east")
    await testbed.restore(*nightly["east"])
    refused = await testbed.deploy()
    assert (refused[-1].exit_code, "Delete the restored claims" in refused[-1].remedy) == (2, True), read_outcome(
        refused
    )
    for claim in await testbed.list_claims("east", "orderer"):
        await testbed.world.sites["bevel-east"].client.delete(claim.ref)
    await testbed.recover(timeout=3600)
    testbed.check_continued(earlier)
