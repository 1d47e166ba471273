"""Organizations of a running Fabric network get orderers, while its ledger keeps accepting transactions."""

from __future__ import annotations

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network.save import dump
from bevel_tui.records.errors import BevelError
from tests.deployed import with_deployed_copy
from tests.faults.orderers.orderer_testbed import (
    OrdererTestbed,
)

pytestmark = pytest.mark.timeout(900)


@with_deployed_copy("fabric-two-clusters")
async def test_a_member_gets_an_orderer_despite_an_interruption_that_defers_renewals(deployed, tmp_path):
    testbed = OrdererTestbed(deployed, tmp_path)
    await testbed.restart_peers()
    document = yaml.safe_load(dump(testbed.network))
    document["organizations"][0]["fabric"]["orderers"] = 2
    document["organizations"][1]["fabric"]["orderers"] = 1

    await testbed.interrupt(document, ("orderer3",), lambda: len(testbed.channels["allchannel"].orderers) > 3)
    with pytest.raises(BevelError) as refusal:  # a renewal would go through an orderer that does not vote yet
        await anext(api.renew(testbed.network, 0, authorities=True, kubeconfig=testbed.kubeconfig))
    assert refusal.value.message == (
        "Certificates cannot be renewed while a change of the orderers of fabric-two-clusters is unfinished. "
        "Nothing was changed."
    )

    await testbed.change(document, "orderer3", check=False)
    assert testbed.list_consenters("allchannel") == ["orderer-carrier-1", "orderer1", "orderer2"]
    assert testbed.count_consenters_over_time("allchannel") == [3, 4, 3]
