"""A request that the cluster does not deliver says nothing about the node."""

import pytest

from bevel_tui import api
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.views.state import RunView
from tests.deployed import with_deployed_copy


@pytest.mark.parametrize("status", [403, 404, 502])
@with_deployed_copy("fabric-one-cluster")
async def test_a_rejected_port_forward_is_not_blamed_on_the_peer(deployed, status):
    def reject(request):
        if request.path.endswith("/portforward") and request.query["ports"] == "7051":
            raise ApiRefusal(status, "rejected", reason="Rejected")

    for cluster in deployed.sandbox.clusters.values():
        cluster.faults.append(reject)
    view = RunView.of([event async for event in api.check(deployed.network, deployed.options)])
    (verdict,) = [check for check in view.checks if check.id == "ledger-works"]
    assert (verdict.status, verdict.facts["answer"]) == ("ok", "yes"), (
        "the applications' own route needs no forwarded port"
    )
    assert verdict.facts["untested"].startswith("the configuration of channel allchannel (")
