"""The pairs with routes of bevel-tui, and the moves between gateways, in simulated clusters."""

from __future__ import annotations

import pytest

from bevel_tui import api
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
