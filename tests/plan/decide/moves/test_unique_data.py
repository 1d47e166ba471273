"""What a volume holds that no other node can supply, and when the voters together still have every block."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.moves import unique_data
from bevel_tui.plan.decide.moves.unique_data import BLOCKS
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Expected, ObjectRef
from tests.laws.cluster_model import plan_network
from tests.plan.decide.moves.editable_model import CLAIM, find_release, find_step, make_object
from tests.plan.decide.removals.shrinking_networks import FABRIC_PAIR, JOINED, PAIR, VOTERS, make_fabric

VALIDATOR_CLAIM = "data-besu-node-validator-1-0"
FOUR_ORDERERS = make_fabric({"orderers": 2, "peers": 1}, {"orderers": 2, "peers": 0})


def find_node(network, step_id):
    return find_step(plan_network(network).steps, step_id)


def add_rendered(step, api_version, kind, name):
    return replace(step, expects=(*step.expects, Expected(ObjectRef(api_version, kind, name, step.namespace))))


@pytest.mark.parametrize(
    ("cluster", "namespace", "name", "release"),
    [
        pytest.param("east", "alpha-bes", VALIDATOR_CLAIM, "validator-1", id="its-node"),
        pytest.param("west", "alpha-bes", VALIDATOR_CLAIM, None, id="another-cluster"),
        pytest.param("east", "beta-bes", VALIDATOR_CLAIM, None, id="another-namespace"),
        pytest.param("east", "alpha-bes", "scratch", None, id="another-name"),
    ],
)
def test_a_claim_belongs_to_the_release_in_its_place_that_creates_it(cluster, namespace, name, release):
    step = unique_data.find_release(plan_network(PAIR).steps, cluster, KubeObject(make_object(CLAIM, namespace, name)))
    assert (step and step.release) == release


def test_a_claim_that_a_chart_renders_holds_the_files_of_a_node_or_the_scratch_files_of_a_tool():
    steps = plan_network(PAIR).steps
    node = add_rendered(add_rendered(find_release(steps, "validator-1"), "v1", CLAIM, "files"), "v1", CLAIM, "logs")
    tool = add_rendered(find_step(steps, "east/alpha-bes/genesis"), "v1", CLAIM, "files")
    assert [unique_data.is_release_claim(node, name) for name in ("files", "other")] == [True, False]
    assert unique_data.describe_contents(PAIR, node, "files") == "the files of validator-1"
    assert unique_data.describe_contents(PAIR, tool, "files") == ""


@pytest.mark.parametrize(
    ("step_id", "claim", "contents"),
    [
        ("east/alpha-net/orderer1", "data-fabric-orderernode-orderer1-0", BLOCKS),
        ("east/alpha-net/peer0", "data-fabric-peernode-peer0-0", "private data that no other organization has"),
    ],
    ids=["orderer", "peer"],
)
def test_an_orderers_blocks_are_replicated_but_a_peers_private_data_is_not(step_id, claim, contents):
    assert unique_data.describe_contents(FABRIC_PAIR, find_node(FABRIC_PAIR, step_id), claim) == contents


def test_only_the_transaction_managers_volume_of_a_besu_node_is_unique():
    node = add_rendered(find_node(PAIR, "east/alpha-bes/validator-1"), "apps/v1", "StatefulSet", "tessera-1")
    assert unique_data.describe_contents(PAIR, node, VALIDATOR_CLAIM) == BLOCKS
    assert unique_data.describe_contents(PAIR, node, "data-tessera-1-0") == (
        "private payloads that no other participant has"
    )


@pytest.mark.parametrize(
    ("network", "role", "count", "has_all"),
    [
        pytest.param(VOTERS, "validator", 3, True, id="the-others-are-no-quorum"),
        pytest.param(VOTERS, "validator", 2, False, id="the-others-could-have-committed"),
        pytest.param(FOUR_ORDERERS, "orderer", 3, True, id="raft-can-elect-a-leader"),
        pytest.param(FOUR_ORDERERS, "orderer", 2, False, id="raft-cannot-replicate-without-a-leader"),
        pytest.param(JOINED, "member", 0, True, id="the-partners-have-them"),
    ],
)
def test_all_blocks_are_known_to_survive_if_enough_voters_have_their_ledger(network, role, count, has_all):
    steps = plan_network(network).steps
    nodes = [step for step in select_releases(steps) if step.release.startswith(role) and step.origin == "ledger"]
    holders = {step.id for step in nodes[:count]}
    assert unique_data.has_all_blocks(network, steps, lambda step: step.id in holders) is has_all


def test_a_voter_without_a_step_does_not_count():
    steps = [step for step in plan_network(VOTERS).steps if step.organization == "alpha"]
    assert not unique_data.has_all_blocks(VOTERS, steps, lambda step: True)
