"""The rule for stopping a node, on all platforms."""

from __future__ import annotations

import pytest

from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.network.stop_rule import find_quorum_shortfall, list_pauses, list_stoppable_nodes, plan_lanes, sort_lane
from tests.network.consensus_documents import besu, fabric
from tests.network.documents import BESU, CORDA, ENTERPRISE, FABRIC, INDY, QUORUM, SUBSTRATE, change, network


def find_node(nodes, name):
    return next(node for node in nodes if name in (node.release, str(node)))


def evaluate(document, name, **names_by_state):
    """The kind of the service that objects to the stop, or None."""
    whole = network(document)
    nodes = list_ledger_nodes(whole)
    states = dict.fromkeys(nodes, "working")
    for state, names in names_by_state.items():
        states |= {find_node(nodes, other): state.replace("_", "-") for other in names}
    objection = find_quorum_shortfall(list_services(whole), find_node(nodes, name), states)
    return objection and objection.service.kind


@pytest.mark.parametrize(
    ("document", "spare"),
    [
        *((besu(total), spare) for total, spare in {3: 1, 4: 1, 5: 1, 6: 2, 7: 2, 9: 3}.items()),
        (besu(5, "clique"), 2),
        (QUORUM, 1),
        (fabric(1, orderers=3), 1),
        (fabric(1, orderers=4), 1),
        (fabric(1, orderers=5), 2),
        (INDY, 1),
        (change(INDY, ("organizations.1.indy.stewards", 6)), 1),
        (change(INDY, ("organizations.1.indy.stewards", 7)), 2),
        (SUBSTRATE, 1),
        (change(SUBSTRATE, ("organizations.0.substrate.validators", 4)), 1),
    ],
)
@pytest.mark.parametrize("state", ["down", "unknown", "cut_off", "missing_turns"])
def test_a_voter_stops_only_while_a_quorum_remains(document, spare, state):
    first, *others = map(str, list_services(network(document))[0].quorum.parts)
    assert evaluate(document, first, **{state: others[: spare - 1]}) is None
    assert evaluate(document, first, **{state: others[:spare]}) == "consensus"


def test_down_nodes_stop_although_the_quorum_is_lost():
    down = ["validator-3", "validator-4"]
    assert evaluate(BESU, "validator-4", down=down) is None
    assert evaluate(BESU, "validator-1", down=down) == "consensus"


@pytest.mark.parametrize("state", ["cut_off", "missing_turns", "behind", "inactive"])
def test_a_voter_that_takes_no_part_may_always_stop(state):
    assert evaluate(BESU, "validator-4", down=["validator-3"], **{state: ["validator-4"]}) is None


def test_stalled_voters_may_stop_if_enough_of_them_run():
    stalled = ["validator-1", "validator-2", "validator-3"]
    assert evaluate(BESU, "validator-1", stalled=stalled, down=["validator-4"]) is None


@pytest.mark.parametrize("state", ["down", "unknown", "behind"])
def test_stalled_survivors_keep_running_until_the_others_are_back(state):
    others = {state: ["validator-3", "validator-4"]}
    assert evaluate(BESU, "validator-1", stalled=["validator-1", "validator-2"], **others) == "consensus"


def test_the_objection_names_the_quorum_and_missing_nodes():
    nodes = list_ledger_nodes(network(BESU))
    states = {**dict.fromkeys(nodes, "working"), nodes[3]: "down"}
    assert str(find_quorum_shortfall(list_services(network(BESU)), nodes[0], states)) == (
        "the ledger needs a quorum of 3 of 4 validators, and supplychain/validator-4 is down"
    )


def test_one_of_two_orderers_stops_unless_the_other_is_down():
    assert evaluate(fabric(1, orderers=2), "orderer1") is None
    assert evaluate(fabric(1, orderers=2), "orderer1", unknown=["orderer2"]) is None
    assert evaluate(fabric(1, orderers=2), "orderer1", down=["orderer2"]) == "consensus"


def test_peers_stop_as_the_endorsement_policy_permits():
    assert evaluate(fabric(2, 2), "a/peer0", down=["b/peer0"]) is None
    assert evaluate(fabric(2, 2), "a/peer0", down=["a/peer1"]) == "endorsement"
    assert evaluate(fabric(2, 1), "a/peer0", unknown=["b/peer0"]) is None
    assert evaluate(fabric(1, 1, 1), "a/peer0") is None
    assert evaluate(fabric(1, 1, 1), "a/peer0", down=["c/cc-assets"]) == "endorsement"
    anyone = "OR('aMSP.peer','bMSP.peer','cMSP.peer')"
    assert evaluate(fabric(1, 1, 1, policy=anyone), "a/peer0", down=["c/peer0"]) is None
    assert evaluate(fabric(2, 1, 1, policy=anyone), "a/peer0", down=["a/peer1"]) == "access"


@pytest.mark.parametrize(
    ("document", "name", "paused"),
    [
        (BESU, "validator-1", []),
        (besu(1), "validator-1", ["the ledger"]),
        (fabric(2, orderers=2), "orderer2", ["channel allchannel"]),
        (fabric(2, 1), "a/peer0", []),
        (fabric(2, 1), "b/peer0", ["chaincode assets on channel allchannel"]),
        (fabric(1, 1, 1), "b/peer0", []),
        (fabric(1, 1), "b/cc-assets", []),
        (CORDA, "notary-supplychain-1", ["notarization by notary-supplychain-1"]),
        (ENTERPRISE, "notary-supplychain-1", ["notarization by notary-supplychain-1"]),
    ],
)
def test_services_without_a_spare_node_pause(document, name, paused):
    whole = network(document)
    effects = list_pauses(whole, {find_node(list_ledger_nodes(whole), name).id})
    assert [effect.subject for effect in effects if effect.kind == "warning"] == paused


def list_lanes(document):
    whole = network(document)
    return [list(map(str, lane)) for lane in plan_lanes(list_services(whole), list_stoppable_nodes(whole))]


def test_nodes_that_weaken_one_quorum_share_a_lane():
    orderers = ["a/orderer1", "a/orderer2", "a/orderer3"]
    assert list_lanes(fabric(2, 2)) == [orderers, ["a/peer0", "a/peer1"], ["b/peer0", "b/peer1"]]
    assert list_lanes(fabric(2, 1, 1)) == [orderers, ["a/peer0", "a/peer1"], ["b/peer0", "c/peer0"]]


def test_down_nodes_are_first_and_leaders_last():
    leader, follower, down = list_ledger_nodes(network(FABRIC))[:3]
    assert sort_lane([leader, follower, down], {down}, {leader: 1, down: 2}) == [down, follower, leader]
