"""An operator who runs no orderer learns from the others' orderers whether the channel works."""

import asyncio
import json
from dataclasses import replace

import pytest

from bevel_tui.clusters.nodes.node_polls import poll_stalled_nodes
from bevel_tui.clusters.nodes.node_querier import NodeQuerier
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.lagging_voters import list_inactive_followers
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.cluster_faults import intercept_requests
from bevel_tui.sandbox.faults.partition import set_firewall
from tests.consortium.operators import describe_fabric, start_consortium
from tests.diagnosis.ledger_snapshots import HEALTHY, NOW, TWO_CLUSTER_FABRIC, describe_network, take_snapshot
from tests.marks import repeated
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(600)


def describe_peer_only(orderers):
    document = describe_fabric(("maker", "carrier"))
    document["platform"]["chaincodes"] = []
    for organization, count in zip(document["organizations"], (orderers, 0), strict=True):
        organization["fabric"]["orderers"] = count
    return document


async def read_status(consortium):
    result = await consortium.run("carrier", "status PRESET -o json")
    return result.code, json.loads(result.output[result.output.index("{\n") :])["network_states"]["trade"]


async def run_orderers(consortium, count):
    """Run only the founder's first `count` orderers."""
    client = consortium.sandbox.runtime.world.sites["own-east"].client
    nodes = [node for node in map(KubeObject, await client.list("apps/v1", "StatefulSet")) if "orderer" in node.name]
    for index, node in enumerate(nodes):
        await client.patch(node.ref, {"spec": {"replicas": int(index < count)}})
    await asyncio.sleep(90)


def forbid_exec(request):
    if request.path.endswith("/exec"):
        raise ApiRefusal(403, "pods/exec is forbidden", reason="Forbidden")


def test_one_reading_without_a_leader_does_not_cut_an_orderer_off():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    snapshot = take_snapshot(network, HEALTHY, hidden=("east",))
    blank = LedgerMetrics("east", "maker", "", height=9, channel="allchannel", asked=NOW)
    signed = (replace(blank, node=f"orderer{number}", has_leader=number < 3) for number in (1, 2, 3))
    verdict = evaluate_health(replace(snapshot, ledgers=(*snapshot.ledgers, *signed)), network).verdict
    answers = {node.release: verdict.find(node).answer for node in verdict.nodes if node.role == "orderer"}
    assert answers == {"orderer1": "yes", "orderer2": "yes", "orderer3": "unknown"}


@in_virtual_time
async def test_a_foreign_orderer_that_lags_is_not_polled_for_metrics():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    querier = NodeQuerier.create(network, {}, ())
    states = list_node_states(take_snapshot(network, HEALTHY, hidden=("east",)), network)
    leader, follower, lagging = orderers = [state for state in states if state.node.role == "orderer"]
    for state, figures in (
        (leader, {"height": 9, "is_leader": True, "voters": 3, "active_voters": 2}),
        (follower, {"height": 9}),
        (lagging, {"height": 4}),
    ):
        blank = querier.make_blank(state, NOW)
        querier.store_figures(state, [replace(blank, channel="allchannel", has_leader=True, **figures)])
    (channel,) = querier.list_channels()
    assert [one.node for one in list_inactive_followers(channel)] == ["orderer3"]

    before = dict(querier.figures)
    await poll_stalled_nodes(querier, orderers)
    assert querier.figures == before


@pytest.mark.parametrize(
    ("consenters", "in_preset", "readings"),
    [
        pytest.param(
            3,
            3,
            [(3, 0, "running"), (2, 0, "running"), (1, 7, "down"), (0, 9, "unknown"), (3, 0, "running")],
            id="three",
        ),
        repeated(2, 2, [(2, 9, "unknown")], id="two-prove-no-leader"),
        repeated(2, 3, [(2, 9, "awaiting")], id="two-while-the-preset-has-three"),
    ],
)
@in_virtual_time
async def test_status_follows_the_quorum_of_another_operators_orderers(tmp_path, consenters, in_preset, readings):
    """Each reading has the number of running orderers, and the exit code and state that `status` then reports."""
    async with start_consortium(tmp_path, describe_peer_only(consenters)) as consortium:
        await consortium.take_turns()
        if in_preset != consenters:
            consortium.edit()["organizations"][0]["fabric"]["orderers"] = in_preset
            await consortium.deploy("carrier")
        for running, code, state in readings:
            await run_orderers(consortium, running)
            assert await read_status(consortium) == (code, state), running


@in_virtual_time
async def test_status_tests_the_link_to_a_cluster_that_only_has_orderers(tmp_path):
    document = describe_peer_only(1)
    document["organizations"][0]["fabric"]["peers"] = 0
    document["platform"]["channels"][0]["participants"] = ["carrier"]
    async with start_consortium(tmp_path, document) as consortium:
        await consortium.take_turns()
        await run_orderers(consortium, 1)
        assert await read_status(consortium) == (0, "running")

        allow_exec = intercept_requests(consortium.sandbox.clusters["own-west"], forbid_exec)
        assert await read_status(consortium) == (9, "unknown")
        checked = await consortium.run("carrier", "check PRESET -o json")
        results = json.loads(checked.output[checked.output.index("{\n") :])["results"]
        assert [one["facts"]["answer"] for one in results if one["id"] == "ledger-works"] == ["yes"]
        await allow_exec()

        clients = {name: site.client for name, site in consortium.sandbox.runtime.world.sites.items()}
        await set_firewall(clients, "own-west", is_cut=True)
        result = await consortium.run("carrier", "status PRESET")
        assert result.code == 9
        assert "? carrier's clients: a pod in west could not reach east" in result.output.splitlines()
