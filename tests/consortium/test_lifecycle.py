"""Operators who only ever deploy, one at a time, found and change a network through an exchange."""

import asyncio

import pytest

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.consortium.operators import CLUSTERS, MEMBERS, add_member, describe_besu, describe_fabric, start_consortium
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(1200)


@pytest.mark.repeated
@in_virtual_time
async def test_fabric_is_founded_upgraded_grown_and_shrunk(tmp_path):
    async with start_consortium(tmp_path, describe_fabric(), "git") as consortium:
        assert max((await consortium.take_turns()).values()) == 3
        orders = consortium.channels["orders"]
        assert (len(orders.orderers), len(orders.peers), orders.committed["assets"].version) == (3, 3, "1")
        assert await consortium.take_turns() == dict.fromkeys(MEMBERS, 1)

        platform = consortium.edit()["platform"]
        platform["chaincodes"][0] |= {
            "version": "2",
            "channel": "orders",
            "external": {"image": "example.test/assets:2"},
        }
        assert max((await consortium.take_turns()).values()) == 2
        assert orders.committed["assets"].version == "2"

        consortium.edit()["platform"]["channels"].append({"name": "finance", "participants": ["maker", "bank"]})
        assert max((await consortium.take_turns()).values()) <= 3
        assert (len(consortium.channels["finance"].orderers), len(consortium.channels["finance"].peers)) == (3, 2)

        add_member(consortium.edit(), "insurer", "north", {"peers": 1, "orderers": 0})
        consortium.agreed["platform"]["channels"][0]["participants"].append("insurer")
        await consortium.create_key("insurer")
        assert max((await consortium.take_turns(["insurer", *MEMBERS])).values()) <= 4
        assert len(orders.peers) == 4

        with_carrier = consortium.agreed
        document = consortium.edit()
        del document["organizations"][1], document["clusters"][1]
        document["platform"]["channels"][0]["participants"].remove("carrier")
        await consortium.take_turns(allow_destructive=("carrier",))
        assert (len(orders.consenters), "carrierMSP" in orders.members) == (2, False)
        await consortium.deploy("carrier", with_carrier)
        assert consortium.list_notices("terms-outdated")[-1] == (
            "The newer preset of bank, insurer and maker removes carrier, whose nodes then lose access to the ledger."
        )


@pytest.mark.repeated
@pytest.mark.parametrize("order", [("insurer", *MEMBERS), (*MEMBERS[::-1], "insurer")], ids=["first", "last"])
@in_virtual_time
async def test_an_organization_joins_with_an_orderer(tmp_path, order):
    async with start_consortium(tmp_path, describe_fabric(), clusters=CLUSTERS) as consortium:
        await consortium.take_turns()
        add_member(consortium.edit(), "insurer", "south", {"peers": 1, "orderers": 1})
        consortium.agreed["platform"]["channels"][0]["participants"].append("insurer")
        await consortium.create_key("insurer")
        await consortium.take_turns(order, most=7)  # three updates, each of which needs the previous one
        assert (len(consortium.channels["orders"].consenters), len(consortium.channels["orders"].peers)) == (4, 4)


@in_virtual_time
async def test_besu_is_founded_with_an_allowlist_of_all_operators_nodes(tmp_path):
    document = describe_besu()
    document["platform"]["node_allowlist"] = True
    async with start_consortium(tmp_path, document, "git") as consortium:
        assert max((await consortium.take_turns()).values()) <= 3
        ledger = consortium.sandbox.runtime.world.ledger(Ledger)
        nodes = list(ledger.nodes())
        assert set(ledger.validators(nodes[0])) == {f"0x{node.key.address}" for node in nodes}
        assert len(nodes) == 3

        pods = consortium.list_pods()
        assert await consortium.take_turns() == dict.fromkeys(MEMBERS, 1)
        assert (consortium.list_pods(), consortium.list_notices("bundle-published")) == (pods, [])


@in_virtual_time
async def test_runs_that_wait_pick_up_each_others_bundles(tmp_path):
    async with start_consortium(tmp_path, describe_besu(MEMBERS[:2]), "git", clusters=CLUSTERS[:2]) as consortium:
        early = asyncio.create_task(consortium.deploy("carrier", waits_for_others=True))
        await asyncio.sleep(300)
        status = await consortium.run("carrier", "status --preset PRESET")
        assert "trade: a bevel-tui run waits for maker (node addresses and genesis)" in status.output, str(status)
        late = await consortium.deploy("maker", waits_for_others=True)
        assert (late.outcome, (await early).outcome) == ("ok", "ok")
