"""Make one node of a deployed network differ from its siblings, and follow the remedy."""

import json
import shlex

from bevel_tui.sandbox.faults.inject import activate_fault
from tests.deployed import with_deployed_copy
from tests.remedies.user import User, upgrade_by_hand


async def write_genesis(user, **rules):
    genesis = json.loads(user.site.view.read("ConfigMap", user.namespace, "besu-genesis").data["genesis.json"])
    genesis["config"]["qbft"] |= rules
    patch = json.dumps({"data": {"genesis.json": json.dumps(genesis, indent=7, sort_keys=True)}})
    await user.run(f"k patch configmap besu-genesis -p {shlex.quote(patch)}")


@with_deployed_copy("besu-two-clusters")
async def test_an_edited_genesis_is_reported_by_field_while_the_chain_works(deployed):
    user = User(deployed, "bevel-west", "carrier-bes")
    await write_genesis(user)
    assert await user.look(5) is None
    await write_genesis(user, blockperiodseconds=17)
    finding = await user.look(5)
    assert (finding.code, finding.namespace) == ("LEDGER-DISAGREES", "carrier-bes")
    assert [(row.name, row.value) for row in finding.differences] == [
        ("config.qbft.blockperiodseconds in genesis.json", "17")
    ]
    await user.follow(finding)
    await user.expect_healthy()


@with_deployed_copy("besu-two-clusters")
async def test_the_founder_is_blamed_for_its_own_edit(deployed):
    user = User(deployed, "bevel-east", "supplychain-bes")
    await write_genesis(user, blockperiodseconds=17)
    finding = await user.look(5)
    assert (finding.code, finding.namespace) == ("LEDGER-DISAGREES", "supplychain-bes")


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
