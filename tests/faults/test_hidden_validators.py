"""An operator loses its volumes, and may not ask the other operator's validators for their heights."""

from pathlib import Path

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from tests.deployed import with_deployed_copy
from tests.faults.besu_scenarios import read_blocks
from tests.faults.disaster import DisasterTestbed
from tests.sandbox.older_volumes import find_nodes, scale

pytestmark = pytest.mark.timeout(400)

PRESET = str(Path(__file__).with_name("hidden_validators.yaml"))


async def lose_alphas_volumes(deployed, folder):
    """Return a scene in which only alpha is ours, and its nodes are stopped without volumes."""
    testbed = DisasterTestbed(deployed, folder)
    alpha, beta = testbed.network.organizations
    organizations = (alpha, beta.model_copy(update={"managed": False}))
    testbed.network = testbed.network.model_copy(update={"organizations": organizations})
    # As long as the records say that we run beta, its nodes are queried through its cluster.
    await testbed.deploy(set_owner=True, timeout=20.0)  # it stores the owner, and then waits for beta's bundle
    nodes = [node for node in find_nodes(testbed.world, "besu-node") if node.namespace == "alpha-bes"]
    await scale(testbed.world, nodes, 0)
    for node in nodes:
        await testbed.delete_claims(node)
    return testbed


@with_deployed_copy(PRESET)
async def test_a_validator_starts_without_consent_once_its_member_sees_a_new_block(deployed, tmp_path):
    testbed = await lose_alphas_volumes(deployed, tmp_path)
    cancel = Cancellation()

    def stop_after_the_validator(event):  # the rest of the run would wait for beta's bundle
        if event.type == "step-finished" and event.step == "east/alpha-bes/validator-1":
            cancel.stopping.set()

    events = await testbed.deploy(when=stop_after_the_validator, cancel=cancel)
    awaited = {reason for event in events if event.type == "step-waiting" for reason in event.waiting_for}
    assert "a new block, which shows that the other validators have the whole ledger" in awaited
    heads = read_blocks(testbed, "east", "west")
    assert len(heads) == 5
    assert len({first_hash for _, first_hash in heads.values()}) == 1
