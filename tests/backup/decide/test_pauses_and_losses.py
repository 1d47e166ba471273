"""What a backup with volumes says about pauses of writes, and about losses that only a backup limits."""

import pytest

from bevel_tui.backup.decide.backup_notes import (
    describe_losses,
    describe_pauses,
    list_simultaneous_stops,
    pauses_writes,
)
from bevel_tui.network.ledger.services import list_ledger_nodes
from tests.backup.backup_model import deploy, make_network
from tests.laws.sample_networks import make_network as make_sample_network
from tests.platforms.besu.partners import AUDITOR, make_settings

SINCE = "would cost everything written since the last backup of its volumes"
PAUSE = "Writes will pause during this backup:"
SOME_CLIENTS = "The ledger keeps running during this backup, but some clients will be unable to write:"
RETRY = (
    "Writes can continue during this backup, but clients must retry requests that reach a stopped node or arrive "
    "during a leader change."
)


def make_besu(validators, platform=None, member_cluster="west"):
    organizations = {
        "mint": ("east", {"validators": validators, "members": 0}),
        "bank": (member_cluster, {"members": 1}),
    }
    return make_network({"platform": platform or {"type": "besu"}}, organizations)


def select_ids(network, *roles):
    return [node.id for node in list_ledger_nodes(network) if node.role in roles]


@pytest.mark.parametrize(
    ("validators", "roles", "heading", "reasons"),
    [
        (4, [], [], 0),
        (4, ["validator"], [RETRY], 0),
        (4, ["member"], [SOME_CLIENTS], 1),
        (1, ["validator", "member"], [PAUSE], 2),
    ],
)
def test_the_heading_says_who_cannot_write(validators, roles, heading, reasons):
    network = make_besu(validators)
    stopping = select_ids(network, *roles)

    sentences = describe_pauses(network, stopping)

    assert (sentences[:1], len(sentences[1:])) == (heading, reasons)
    assert pauses_writes(network, stopping) is bool(reasons)


def test_a_node_that_no_client_needs_is_stopped_without_a_note():
    assert describe_pauses(deploy("fabric").network, ["west/bank-net/bank-ca"]) == []


def test_a_quorum_that_could_fork_the_ledger_stops_together():
    network = make_sample_network("indy", members=("alpha",))
    stewards = select_ids(network, "steward")
    names = "alpha/alpha-steward-1, alpha/alpha-steward-2 and alpha/alpha-steward-3"

    assert list_simultaneous_stops(network, stewards[:2]) == []
    assert pauses_writes(network, stewards[:3])
    assert describe_pauses(network, stewards[:3]) == [
        PAUSE,
        f"  {names} stop together, so that their volumes end at the same block",
    ]


@pytest.mark.parametrize(("validators", "count"), [(1, 0), (2, 2)])
def test_a_single_voter_has_nobody_to_stop_with(validators, count):
    settings = {"platform": {"type": "substrate"}, "gateway": {"type": "ambassador"}}
    network = make_network(settings, {"bank": ("west", {"validators": validators})})

    assert len(list_simultaneous_stops(network, select_ids(network, "validator"))) == count


@pytest.mark.parametrize(
    ("build", "sentences"),
    [
        pytest.param(lambda: make_besu(1), [], id="two-clusters"),
        pytest.param(
            lambda: make_besu(1, member_cluster="east"),
            [f"Losing cluster east {SINCE}, because it has all nodes."],
            id="one-cluster",
        ),
        pytest.param(
            lambda: make_besu(1, {"type": "besu", "external_nodes": [AUDITOR]}, "east"),
            [f"Losing cluster east {SINCE}, unless a partner's node can supply the blocks."],
            id="one-cluster-and-a-partner",
        ),
        pytest.param(lambda: make_besu(1, {"type": "besu", "external_nodes": [AUDITOR]}), [], id="two-and-a-partner"),
        pytest.param(
            lambda: make_network({"platform": make_settings()}, {"bank": ("west", {"members": 1})}),
            [],
            id="joined-chain",
        ),
        pytest.param(
            lambda: make_sample_network("corda"),
            [f"Losing a node {SINCE}, because each node stores only its own transactions."],
            id="corda",
        ),
        pytest.param(lambda: make_sample_network("fabric"), [], id="orderers-in-three-clusters"),
    ],
)
def test_a_loss_is_named_if_no_other_cluster_has_the_blocks(build, sentences):
    assert list(describe_losses(build())) == sentences


@pytest.mark.parametrize(("peer_cluster", "count"), [("west", 1), ("east", 0)])
def test_private_data_is_named_separately_only_if_there_are_several_clusters(peer_cluster, count):
    platform = deploy("chaincode").network.platform.model_dump(mode="json", by_alias=True, exclude_unset=True)
    organizations = {"mint": ("east", {"orderers": 1, "peers": 1}), "bank": (peer_cluster, {"peers": 2})}

    blocks, *private = describe_losses(make_network({"platform": platform}, organizations))

    assert blocks == (
        f"Losing cluster east {SINCE}, because it has all orderers, and orderers cannot fetch blocks from peers."
    )
    assert [sentence.partition(" of chaincode")[0] for sentence in private] == [
        "Only cluster west stores collection prices"
    ] * count
