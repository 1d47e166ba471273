"""The fewest volumes that a recovery needs, and whether a request or a finished backup covers them."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.needed_volumes import NeededCopy, choose_needed_volumes
from bevel_tui.backup.decide.volume_requests import describe_missing_volumes, is_meant_for_recovery, list_stops
from bevel_tui.network.ledger.services import list_ledger_nodes, list_private_stores
from bevel_tui.records.remedy import advise
from tests.backup.backup_model import CLAIM, EARLIER, FORBIDDEN, deploy, deploy_network, make_network

PRICES = "collection prices of chaincode assets on channel main"
BLOCKS, STATE = "datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"
PEER_ID, ORDERER_ID = "west/bank-net/peer0", "east/mint-net/orderer1"


@pytest.fixture
def model():
    return deploy("chaincode")


def choose(model, states=None, organizations=("bank",), implicit=()):
    """`states` has the state of each node that was seen, by its name in messages."""
    states = states or {}
    seen = {node: states[str(node)] for node in list_ledger_nodes(model.network) if str(node) in states}
    return choose_needed_volumes(model.propose_backup(), organizations, seen, implicit)


def summarize(needed):
    return [([one.release for one in copy.chosen], [one.release for one in copy.substitutes]) for copy in needed.copies]


BOTH_WORK = {"bank/peer0": "working", "bank/peer1": "working"}


@pytest.mark.parametrize(
    ("states", "chosen", "substitutes"),
    [
        pytest.param(BOTH_WORK, ["peer0"], ["peer0", "peer1"], id="both-work"),
        pytest.param({"bank/peer0": "stalled", "bank/peer1": "working"}, ["peer1"], ["peer1"], id="one-works"),
        pytest.param({"bank/peer0": "down"}, ["peer0", "peer1"], [], id="none-works"),
    ],
)
def test_one_working_holder_is_enough(model, states, chosen, substitutes):
    assert summarize(choose(model, states)) == [(chosen, substitutes)]


def test_a_node_that_is_losing_a_volume_is_not_chosen(model):
    model.put("west", model.find("west", STATE), deletionTimestamp=EARLIER)
    assert summarize(choose(model, BOTH_WORK)) == [(["peer1"], ["peer1"])]


def test_a_node_that_is_saved_anyway_is_preferred(model):
    (store,) = (one for one in list_private_stores(model.network) if one.is_implicit and "of bank" in one.title)
    implicit = [replace(store, holders=store.holders[::-1])]

    needed = choose(model, BOTH_WORK, implicit=implicit)

    assert summarize(needed) == [(["peer0"], ["peer0", "peer1"]), (["peer0"], ["peer1", "peer0"])]
    assert [node.id for node in needed.list_chosen()] == [PEER_ID]


@pytest.mark.parametrize(("member", "count"), [("working", 0), ("stalled", 0), ("down", 1)])
def test_a_current_copy_in_another_cluster_makes_the_volumes_unnecessary(member, count):
    states = {"bank/validator-1": "working", "mint/member-mint-1": member}
    assert summarize(choose(deploy("validators"), states)) == [(["validator-1"], ["validator-1"])] * count


def test_all_voters_are_needed_if_empty_ones_could_not_catch_up():
    settings = {"platform": {"type": "substrate"}, "gateway": {"type": "ambassador"}}
    model = deploy_network(make_network(settings, {"bank": ("west", {"validators": 2})}))
    voters = [node for node in list_ledger_nodes(model.network) if node.role == "validator"]

    (copy,) = choose(model, dict.fromkeys(map(str, voters), "working")).copies

    assert (copy.chosen, copy.substitutes) == (tuple(voters), ())


@pytest.mark.parametrize(("organization", "count"), [("mint", 1), ("bank", 0)])
def test_data_that_is_lost_already_is_reported_for_its_own_organization(organization, count):
    model = deploy("fabric")
    model.delete_objects("east", lambda ref: ref.kind == CLAIM)

    losses = choose(model, organizations=[organization]).losses

    expected = ("back-up", "data-lost", "mint/orderer1 would run without the blocks of channel main")
    assert [(loss.action, loss.code, loss.subject) for loss in losses] == [expected] * count


def test_the_need_is_known_without_permission_to_read_the_workloads(model):
    model.failures = {("west", "StatefulSet"): FORBIDDEN, ("west", CLAIM): FORBIDDEN}

    needed = choose(model)

    assert (summarize(needed), needed.losses) == ([(["peer0", "peer1"], [])], ())
    assert not needed.is_stopped(PEER_ID)


@pytest.mark.parametrize(
    ("states", "saved", "is_covered"),
    [
        pytest.param(BOTH_WORK, ["peer0"], True, id="chosen"),
        pytest.param(BOTH_WORK, ["peer1"], True, id="substitute"),
        pytest.param(BOTH_WORK, [BLOCKS], False, id="one-of-two-claims"),
        pytest.param(BOTH_WORK, ["bank-ca"], False, id="other-node"),
        pytest.param({}, ["peer0"], False, id="one-of-two-chosen"),
        pytest.param({}, ["peer0", "peer1"], True, id="both-chosen"),
    ],
)
def test_a_backup_covers_data_with_all_chosen_nodes_or_one_substitute(model, states, saved, is_covered):
    needed, backup = choose(model, states), model.back_up(volumes=True)
    volumes = tuple(volume for volume in backup.volumes if volume.release in saved or volume.name in saved)

    assert needed.list_missing([replace(backup, volumes=volumes)]) == ([] if is_covered else list(needed.copies))


@pytest.mark.parametrize(
    ("releases", "stopped", "expected"),
    [
        ([], False, [PEER_ID]),
        (["orderer1"], False, [PEER_ID, ORDERER_ID]),
        (["orderer1"], True, [ORDERER_ID]),
        (["peer0"], False, [PEER_ID, "east/mint-net/peer0"]),
    ],
)
def test_the_needed_and_the_named_nodes_are_stopped_if_they_run(model, releases, stopped, expected):
    if stopped:
        model.scale_down("west")
    assert list_stops(choose(model, BOTH_WORK), releases) == expected


@pytest.mark.parametrize(
    ("volumes", "releases", "expected"),
    [
        (None, [], True),
        ("none", [], False),
        ("copy", [], True),
        ("needed", ["peer1"], True),
        ("copy", ["peer1"], False),
        ("snapshot", ["peer1"], False),
        ("copy", ["peer1", "bank-ca"], True),
    ],
)
def test_only_no_volumes_or_those_of_stopped_nodes_are_not_meant_for_recovery(model, volumes, releases, expected):
    model.scale_down("west", "fabric-peernode-peer1")
    assert is_meant_for_recovery(choose(model), volumes, releases) is expected


def test_missing_data_is_named_with_its_nodes(model):
    peers = [node for node in list_ledger_nodes(model.network) if str(node) in BOTH_WORK]

    (effect,) = describe_missing_volumes([NeededCopy(PRICES, tuple(peers))], advise("Save them."))

    assert effect.subject == f"A recovery needs the volumes of bank/peer0 and bank/peer1, which hold {PRICES}."
