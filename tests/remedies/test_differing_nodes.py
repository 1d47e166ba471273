"""Make one node of a deployed network differ from its siblings, and follow the remedy."""

from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.remedies.user import User, upgrade_by_hand


@with_deployed_copy("fabric-two-clusters")
async def test_a_helm_upgrade_is_the_first_suspect_for_its_failing_node(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    await activate_fault(user.world, deployed.sandbox.clusters, "image-missing:*:9.9.9")
    image = (
        user.site.view.read("Pod", "carrier-net", "fabric-peernode-peer0-0").spec.parts("containers")[0].text("image")
    )
    await upgrade_by_hand(user, "peer0", image, "example.test/other:9.9.9")
    finding = await user.look(60)
    assert finding.code == "LEDGER-DIFFERS", finding
    assert {(row.source, row.value, row.usual) for row in finding.differences} == {
        ("revision", "example.test/other:9.9.9", image)
    }
    await user.follow(finding)
    await user.expect_healthy()
