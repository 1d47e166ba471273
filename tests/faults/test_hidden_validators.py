"""An operator loses its volumes, and may not ask the other operator's validators for their heights."""

from pathlib import Path

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from tests.deployed import with_deployed_copy
from tests.faults.besu_scenarios import blocks
from tests.faults.disaster import Disaster
from tests.faults.scene import ended
from tests.sandbox.older_volumes import find_nodes, scale

pytestmark = pytest.mark.timeout(400)

PRESET = str(Path(__file__).with_name("hidden_validators.yaml"))


async def lose_alphas_volumes(deployed, folder):
    """Return a scene in which only alpha is ours, and its nodes are stopped without volumes."""
    scene = Disaster(deployed, folder)
    alpha, beta = scene.network.organizations
    organizations = (alpha, beta.model_copy(update={"managed": False}))
    scene.network = scene.network.model_copy(update={"organizations": organizations})
    nodes = [node for node in find_nodes(scene.world, "besu-node") if node.namespace == "alpha-bes"]
    await scale(scene.world, nodes, 0)
    for node in nodes:
        await scene.delete_claims(node)
    return scene


@with_deployed_copy(PRESET)
async def test_a_validator_starts_without_consent_once_its_member_sees_a_new_block(deployed, tmp_path):
    scene = await lose_alphas_volumes(deployed, tmp_path)
    cancel = Cancellation()

    def stop_after_the_validator(event):  # the rest of the run would wait for beta's bundle
        if event.type == "step-finished" and event.step == "east/alpha-bes/validator-1":
            cancel.stopping.set()

    await scene.deploy(when=stop_after_the_validator, cancel=cancel)
    heads = blocks(scene, "east", "west")
    assert len(heads) == 5
    assert len({first_hash for _, first_hash in heads.values()}) == 1


@pytest.mark.repeated
@with_deployed_copy(PRESET)
async def test_a_validator_stays_stopped_if_no_new_block_arrives(deployed, tmp_path):
    scene = await lose_alphas_volumes(deployed, tmp_path)
    await scale(scene.world, find_nodes(scene.world, "validator-beta-1"), 0)
    events = await scene.deploy()
    failed = [event.step for event in events if event.type == "step-finished" and event.outcome == "failed"]
    assert failed == ["east/alpha-bes/validator-1"], ended(events)
    assert list(blocks(scene, "east")) == ["besu-node-member-alpha-1-0"]
