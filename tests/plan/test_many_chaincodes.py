"""The shortcuts for networks with many chaincodes do not change the results."""

from __future__ import annotations

from bevel_tui import api
from bevel_tui.network.model import Network


def plan_chaincodes(count):
    document = api.load("fabric-two-clusters").model_dump(mode="json", by_alias=True, exclude_none=True)
    document["platform"]["chaincodes"] = [
        {"name": f"code{i}", "external": {"image": "registry.example.com/code:1"}} for i in range(count)
    ]
    return api.plan(Network.model_validate(document))


def test_every_chaincode_server_counts_as_two_pods():
    without, with_three = api.footprint(plan_chaincodes(0)), api.footprint(plan_chaincodes(3))
    assert [with_three[cluster].pods - without[cluster].pods for cluster in ("east", "west")] == [6, 6]
