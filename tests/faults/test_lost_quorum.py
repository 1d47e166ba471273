"""A cluster with voters is lost after clients have written more blocks, and is recovered as the manual describes."""

from __future__ import annotations

import pytest

from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.deployed import with_deployed_copy
from tests.faults.disaster import DisasterTestbed
from tests.sandbox.older_volumes import find_nodes, scale, write_blocks

pytestmark = pytest.mark.timeout(400)


@with_deployed_copy("fabric-two-clusters")
async def test_all_orderers_continue_from_unequal_copies_and_an_emptied_peer_joins_again(deployed, tmp_path):
    testbed = DisasterTestbed(deployed, tmp_path)
    earlier = testbed.read_channels()
    nightly = await testbed.back_up("nightly", "east", busy=True)
    write_blocks(testbed.world, 20)
    await testbed.lose("east")
    await testbed.restore(*nightly["east"])
    (peer,) = find_nodes(testbed.world, "peernode")
    await scale(testbed.world, [peer], 0)
    await testbed.delete_claims(peer)
    await testbed.recover(check=False)
    testbed.check_continued(earlier)
    assert len(testbed.world.ledger(Ledgers).channels["allchannel"].peers) == 3
