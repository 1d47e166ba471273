"""Every node that stops doing its share gets a finding, and no longer counts towards what the network survives."""

from dataclasses import replace
from itertools import product

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.shares import list_lapses
from bevel_tui.diagnosis.health.summary import describe_next_failure
from bevel_tui.diagnosis.siblings.replicas import list_replicas
from bevel_tui.records.client_trials import ClientTrial
from tests.diagnosis.ledger_snapshots import (
    BESU,
    JUST_NOW,
    NOW,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    read_line,
    take_snapshot,
)
from tests.sampling import sample_every

FABRIC = ("fabric", ("maker", "east", 3, 1), ("carrier", "east", 0, 1), ("bank", "east", 0, 1))
ORDERER, PEER, SERVER = "maker/orderer3", "carrier/peer0", "carrier/cc-assets"
VALIDATOR, MEMBER = "bank/validator-2", "fund/member-fund-1"
FROZEN, LEFT = "frozen", "left"
STALE = {"height": 18, "block_age": 900.0}
FAULTS = {
    ORDERER: [FROZEN, LEFT, {"height": 495}, {"has_leader": None}, {"has_leader": False, "active_voters": 0}],
    PEER: [FROZEN, LEFT, {"height": 495, "since": 30.0}],
    SERVER: [FROZEN],
    VALIDATOR: [FROZEN, STALE, {"peers": 0}],
    MEMBER: [FROZEN, STALE, {"peers": 0}],
}
SINGLES = [{node: fault} for node, faults in FAULTS.items() for fault in faults]
PAIRS = [
    dict(zip(nodes, faults, strict=True))
    for nodes in ((ORDERER, PEER), (VALIDATOR, MEMBER))
    for faults in product(*map(FAULTS.get, nodes))
]


def break_nodes(faults, *, active=None, **options):
    hung = [node for node, fault in faults.items() if fault == FROZEN]
    if faults.keys() & {VALIDATOR, MEMBER}:
        snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(1, 1)), hung=hung)
    else:
        pages = fabric_pages(per_cluster(2), per_cluster(active or 3 - (ORDERER in faults)))
        snapshot = take_snapshot(describe_network(*FABRIC), pages, hung=hung, **options)
        snapshot = replace(snapshot, ledgers=tuple(replace(one, height=500) for one in snapshot.ledgers))
    ledgers = []
    for figures in snapshot.ledgers:
        fault = faults.get(f"{figures.organization}/{figures.node}", {})
        if isinstance(fault, dict):
            ledgers.append(replace(figures, **fault))
    return replace(snapshot, ledgers=tuple(ledgers))


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


@pytest.mark.parametrize("faults", [*SINGLES, *sample_every(3, PAIRS)], ids=str)
def test_exactly_the_broken_nodes_get_findings_while_the_ledger_works(faults):
    snapshot = break_nodes(faults)
    health = read_health(snapshot)
    findings = diagnose(snapshot).findings
    replicas = list_replicas(snapshot, snapshot.networks[0])
    assert {str(lapse.state.node) for lapse in list_lapses(health)} == faults.keys()
    assert {str(one.node) for one in replicas if any(map(one.is_subject_of, findings))} == faults.keys()
    assert health.answer == "yes"
    assert read_line(snapshot)[0] != "ok"


@pytest.mark.parametrize("faults", SINGLES, ids=str)
def test_the_risk_counts_only_the_other_nodes(faults):
    (node,) = faults
    risks = {
        ORDERER: "losing one more orderer would stop the ledger",
        VALIDATOR: "losing one more validator would stop the ledger",
        MEMBER: "",
    }
    expected = risks.get(node, "losing bank/peer0 or maker/peer0 would stop chaincode assets on channel allchannel")
    assert describe_next_failure(read_health(break_nodes(faults))) == expected


@pytest.mark.parametrize(
    ("figures", "options", "codes"),
    [
        ({"height": 490}, {"active": 3}, []),
        ({"height": 400, "asked": NOW - 3}, {"active": 3}, []),
        ({"height": 400}, {"active": 3}, ["LEDGER-BEHIND"]),
        ({"height": 400}, {"since": JUST_NOW}, []),
        ({"height": 499}, {}, []),
        ({"height": 499, "since": 4.0}, {}, ["LEDGER-VOTE"]),
    ],
)
def test_a_follower_gets_time_to_start_and_to_receive_blocks(figures, options, codes):
    assert [one.code for one in diagnose(break_nodes({ORDERER: figures}, **options)).findings] == codes


def test_an_inactive_voter_is_a_risk_even_if_it_cannot_be_named():
    assert not describe_next_failure(read_health(break_nodes({})))
    health = read_health(break_nodes({}, active=2))
    assert not list(list_lapses(health))
    assert describe_next_failure(health) == "losing one more orderer would stop the ledger"


def test_the_last_endorsers_are_named_beside_the_last_orderers():
    assert describe_next_failure(read_health(break_nodes({ORDERER: FROZEN, PEER: FROZEN}))) == (
        "losing one more orderer would stop the ledger, "
        "and losing bank/peer0 or maker/peer0 would stop chaincode assets on channel allchannel"
    )


def test_two_of_two_validators_are_a_risk():
    network = describe_network("besu", ("bank", "east", 1, 0), ("fund", "west", 1, 0))
    snapshot = take_snapshot(network, besu_pages(per_cluster(1, 1), per_cluster(1, 1)))
    assert describe_next_failure(read_health(snapshot)) == "losing any validator would stop the ledger"


@pytest.mark.parametrize("reason", ["unreachable", "forbidden"])
def test_requests_that_could_not_be_made_do_not_count_as_healthy(reason):
    snapshot = break_nodes({})
    trials = (ClientTrial("channel", "unasked", "allchannel", reason=reason, detail="it failed"),)
    answers = tuple(replace(one, trials=trials) if one.program == "peer" else one for one in snapshot.answers)
    assert read_health(replace(snapshot, answers=answers)).answer == "unknown"
