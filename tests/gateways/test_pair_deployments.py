"""The pairs with routes of bevel-tui, and the moves between gateways, in simulated clusters."""

from __future__ import annotations

import json
import shlex

import pytest

from bevel_tui import api
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.clusters.read_answers import start_observation
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gateways.other_networks import find_other_networks
from bevel_tui.records.events import Notice, StepFinished
from bevel_tui.records.gateways.facts import GATEWAY_API
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.gateway_owner import create_gateways
from tests.gateways.pairs import make_pair
from tests.gateways.simulated_clusters import start_clusters
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox
GATEWAY = ObjectRef(GATEWAY_API, "Gateway", "public", "edge")


@in_virtual_time
async def test_besu_moves_through_all_gateways_without_a_restart(tmp_path):
    async with start_clusters(tmp_path) as clusters:
        settings = (("exposure", {"rpc": "token"}), ("dns", {"mode": "external-dns"}))
        await clusters.run(api.deploy, make_pair("besu", "ambassador", *settings), check=False)
        pods = await clusters.list_node_pods()
        for gateway, service in (("haproxy", "haproxy-ingress"), ("gateway-api", "public")):
            network = make_pair("besu", gateway, *settings)
            if gateway == "gateway-api":
                assert (await clusters.run(api.deploy, network, exit_code=1))[-1].code == "not-admitted"
                await create_gateways(network, clusters.kubeconfig)
            events = await clusters.run(api.deploy, network)
            codes = {each.code for each in events if isinstance(each, Notice) and each.is_effect}
            one_way = {"permanent-change"} if gateway == "haproxy" else set()  # there is no way back to Ambassador
            # the former gateway's objects are deleted
            assert codes - {"data-deleted"} == {"gateway-moves", "access-widens", *one_way}
            order = [
                each.code if isinstance(each, Notice) else each.step
                for each in events
                if isinstance(each, Notice | StepFinished)
            ]
            assert order.index("gateway-answers") < order.index("west/dns") < order.index("east/north-bes/validator-1")
            assert await clusters.list_gateways() == {service}
            assert await clusters.list_node_pods() == pods != set()
        await clusters.run(api.check, network)
        events = await clusters.run(api.deploy, network, check=False)
        assert {each.outcome for each in events if isinstance(each, StepFinished)} == {"unchanged"}
        await clusters.run(api.destroy, network)
        assert await clusters.east.list(GATEWAY_API, "TCPRoute") == []
        metadata = (await clusters.east.get(GATEWAY))["metadata"]
        assert (metadata["generation"], metadata.get("annotations")) == (1, None)


@pytest.mark.repeated
@in_virtual_time
async def test_former_preset_reverts_a_move_that_failed(tmp_path):
    async with start_clusters(tmp_path) as clusters:
        former = make_pair("besu", "ambassador", ("dns", {"mode": "external-dns"}))
        await clusters.run(api.deploy, former, check=False)
        moved = make_pair("besu", "haproxy", ("dns", {"mode": "external-dns"}))
        await clusters.run(api.deploy, moved, exit_code=4, budgets={"dns": 0.000001})
        assert await clusters.list_gateways() == {"emissary-ingress", "haproxy-ingress"}
        east = {"east": ConnectedCluster("east", "east", None, clusters.east)}
        empty = start_observation(former.model_copy(update={"name": "neighbour"}), east)
        others = await evaluate(lambda running: find_other_networks(running, build), empty, east)
        assert [others.used_by(build(each).step("east/gateway")) for each in (former, moved)] == ["besu", "besu"]
        await clusters.run(api.deploy, former)
        assert await clusters.list_gateways() == {"emissary-ingress"}
        assert await clusters.east.list("networking.k8s.io/v1", "Ingress") == []


@pytest.mark.repeated
@in_virtual_time
async def test_fabric_deploys_after_the_printed_listeners_are_added(tmp_path):
    async with start_clusters(tmp_path) as clusters:
        network = make_pair("fabric", "gateway-api")
        await clusters.run(api.deploy, network, exit_code=1)
        await create_gateways(network, clusters.kubeconfig)
        listeners = [{"name": "web", "port": 80, "protocol": "HTTP"}]
        await clusters.east.patch(GATEWAY, {"spec": {"listeners": listeners}})
        refusal = (await clusters.run(api.deploy, network, exit_code=1))[-1]
        assert await clusters.east.get(ObjectRef("v1", "Namespace", "north-net")) is None
        command = next(line for line in refusal.remedy.splitlines() if line.startswith("kubectl"))
        listeners += [change["value"] for change in json.loads(shlex.split(command)[-1])]
        await clusters.east.patch(GATEWAY, {"spec": {"listeners": listeners}})
        await clusters.run(api.deploy, network)
        assert await clusters.east.list("networking.k8s.io/v1", "Ingress") == []
