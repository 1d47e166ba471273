"""The judge's answers for nodes, quorums and clients, from constructed snapshots and from partial evidence."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.health.evaluate import evaluate_health, judge_snapshot
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.ledger import judge_ledger
from bevel_tui.diagnosis.health.model import Participation
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.diagnosis.relations.merged_metrics import merge_metrics
from bevel_tui.network.ledger.ledger_quorum import make_outsider
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.client_trials import NO_PLAN, ClientTrial
from bevel_tui.records.ledger_configuration import BlockingSetting, LedgerConfiguration
from bevel_tui.records.network_record import FIRST_DEPLOYMENT, HOME, UNFINISHED, inventory_name
from bevel_tui.records.snapshot import Access, ClusterSnapshot, ListedVoters, ProcessQueryResult, RequestCounts
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    JUST_NOW,
    NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    read_line,
    take_snapshot,
)

FABRIC = ("fabric", ("maker", "east", 1, 1), ("carrier", "west", 1, 1), ("bank", "north", 1, 1))
SIX_VALIDATORS = ("besu", ("bank", "east", 2, 0), ("fund", "west", 2, 0), ("shop", "north", 2, 0))
ALL_CONNECTED = fabric_pages(per_cluster(2, 2, 2), per_cluster(3, 3, 3))


def read_health(snapshot, previous=None):
    return evaluate_health(snapshot, snapshot.networks[0], previous)


def read_node(health, name):
    (node,) = (state.node for state in health.nodes if str(state.node) == name)
    finding = health.verdict.find(node)
    return finding.answer, finding.code


def change_figures(snapshot, node, **changes):
    figures = (replace(one, **changes) if f"{one.organization}/{one.node}" == node else one for one in snapshot.ledgers)
    return replace(snapshot, ledgers=tuple(figures))


def change_answer(snapshot, node, **changes):
    answers = (replace(one, **changes) if f"{one.organization}/{one.node}" == node else one for one in snapshot.answers)
    return replace(snapshot, answers=tuple(answers))


def wait(snapshot, seconds):
    figures = tuple(replace(one, asked=one.asked + seconds) for one in snapshot.ledgers)
    return replace(snapshot, taken=snapshot.taken + seconds, ledgers=figures)


def lose_east(snapshot):
    """Make east's API server silent, and let the other peers' reads to its peer time out."""
    east = ClusterSnapshot("east", NOW, access=Access("unreachable"))
    name = snapshot.networks[0].name
    reads = []
    for sender, other in (("carrier", "bank"), ("bank", "carrier")):
        reads.append(ProcessQueryResult(name, sender, "peer0", "peer", "silent", "timeout", "None/0", "maker"))
        reads.append(ProcessQueryResult(name, sender, "peer0", "peer", "answers", "", "None/0", other))
    return replace(snapshot, clusters=(east, *snapshot.clusters), answers=(*snapshot.answers, *reads))


# ---------------------------------------------------------------- nodes


def test_an_orderer_that_the_leader_misses_is_cut_off():
    health = read_health(
        take_snapshot(describe_network(*FABRIC), fabric_pages(per_cluster(2, 2, 2), per_cluster(2, 2, 0)))
    )
    assert read_node(health, "bank/orderer-bank-1") == ("no", "cut-off")
    assert len(health.verdict.find_consensus("allchannel").possible) == 2


def test_an_orderer_that_the_leader_still_counts_may_be_in_an_election():
    health = read_health(
        take_snapshot(describe_network(*FABRIC), fabric_pages(per_cluster(2, 2, 2), per_cluster(3, 3, 0)))
    )
    assert read_node(health, "bank/orderer-bank-1") == ("unknown", "no-leader")


def test_an_orderer_with_a_leader_takes_part_as_soon_as_it_has_started():
    health = read_health(take_snapshot(describe_network(*FABRIC), ALL_CONNECTED, since=JUST_NOW))
    assert read_node(health, "bank/orderer-bank-1") == ("yes", "working")


def test_orderers_without_any_leader_are_not_cut_off():
    health = read_health(take_snapshot(describe_network(*FABRIC), fabric_pages(per_cluster(2, 2, 2), per_cluster(0))))
    assert (health.answer, read_node(health, "bank/orderer-bank-1")) == ("no", ("yes", "no-quorum"))


@pytest.mark.parametrize(("active", "expected"), [(3, ("yes", "working")), (2, ("no", "cut-off"))])
def test_the_leader_speaks_for_an_orderer_that_cannot_be_seen(active, expected):
    pages = fabric_pages(per_cluster(2, 2), per_cluster(active, active))
    assert (
        read_node(read_health(take_snapshot(describe_network(*FABRIC), pages, hidden=["north"])), "bank/orderer-bank-1")
        == expected
    )


def test_validators_on_the_small_side_of_a_partition_are_cut_off():
    health = read_health(
        take_snapshot(describe_network(*SIX_VALIDATORS), besu_pages(per_cluster(3, 3, 1), per_cluster(2, 2, 60)))
    )
    assert read_node(health, "shop/validator-shop-1") == ("no", "cut-off")
    assert (health.answer, health.blocked) == ("yes", ("shop",))


@pytest.mark.parametrize(
    ("states", "answer"),
    [("ready ready ready down", "unknown"), ("ready ready down", "unknown"), ("ready ready down down", "no")],
)
def test_pod_states_alone_can_only_show_an_outage(states, answer):
    shape = read_shape(describe_network("quorum", ("bank", "east", 4, 0)).document)
    pairs = zip(shape.nodes, states.split(), strict=False)
    nodes = [NodeState(node, node.cluster, state, unasked=(node.role,)) for node, state in pairs]
    assert judge_ledger(Evidence(shape.services, nodes)).find_consensus().answer == answer


# ---------------------------------------------------------------- Raft


def take_lone_orderer():
    """Only west can be seen. Its orderer has no leader, and its peer still knows the others."""
    return take_snapshot(
        describe_network(*FABRIC), fabric_pages(per_cluster(2, 2, 2), per_cluster(0)), hidden=["east", "north"]
    )


def test_a_missing_leader_is_no_outage_during_an_election():
    snapshot = take_lone_orderer()
    assert read_health(wait(snapshot, 5), read_health(snapshot)).answer == "unknown"


def test_a_missing_leader_is_an_outage_for_our_clients_after_an_election():
    snapshot = take_lone_orderer()
    assert read_health(wait(snapshot, 11), read_health(snapshot)).sentence == (
        "does not accept transactions from our clients: channel allchannel has no leader, "
        "and only 1 of 3 orderers responds, while 2 are needed"
    )


def test_a_peer_that_receives_blocks_shows_that_unseen_orderers_have_a_quorum():
    snapshot = take_lone_orderer()
    later = change_figures(wait(snapshot, 11), "carrier/peer0", height=12)
    assert read_health(later, read_health(snapshot)).verdict.find_consensus("allchannel").answer == "yes"


def test_followers_that_repeat_a_hung_leaders_count_prove_nothing():
    assert read_line(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["maker/orderer1"]))[:2] == (
        "failed",
        "unknown",
    )


def take_after_failover(known):
    """East is lost, and west has taken over as the leader. The other peers each know `known` peers."""
    snapshot = lose_east(
        take_snapshot(
            describe_network(*FABRIC), fabric_pages(per_cluster(0, known, known), per_cluster(0, 2, 2)), hidden=["east"]
        )
    )
    return change_figures(snapshot, "carrier/orderer-carrier-1", is_leader=True)


@pytest.mark.parametrize(("known", "answer"), [(2, "unknown"), (1, "yes")])
def test_peers_must_drop_a_lost_cluster_before_the_ledger_counts_as_working(known, answer):
    snapshot = take_after_failover(known)
    assert read_health(snapshot).answer == answer


def test_a_commit_ends_the_doubt_about_a_failover():
    snapshot = take_after_failover(2)
    commits = (RequestCounts("commit", passed=9, is_passing=True),)
    assert read_health(change_answer(snapshot, "bank/peer0", requests=commits)).answer == "yes"


def test_a_peer_that_waits_for_a_lost_orderer_has_not_failed():
    health = read_health(change_figures(take_after_failover(1), "bank/peer0", height=7, since=4.0, asked=NOW + 4))
    assert "bank" not in health.blocked
    assert [(link.link, link.is_unconfirmed) for link in health.broken_links] == [("blocks", True)]
    assert read_node(health, "bank/peer0") == ("yes", "behind")


# ---------------------------------------------------------------- QBFT


def judge_with_dead_validator(lost=()):
    network = describe_network(*SIX_VALIDATORS)
    shape = read_shape(network.document)
    listed = ListedVoters("", 5, tuple((node.organization, node.release) for node in shape.nodes), ("0xdead",))
    network = replace(network, voters=(listed,))
    peers = 5 - len(lost)
    snapshot = take_snapshot(network, besu_pages(per_cluster(peers, peers, peers), per_cluster(2, 2, 2)), lost=lost)
    testimony = {make_outsider("0xdead"): Participation("no", "missed-turns", "0xdead keeps missing its turn")}
    return judge_snapshot(snapshot, network, shape, testimony=testimony)


def test_a_validator_that_misses_its_turns_counts_in_what_the_ledger_survives():
    assert judge_with_dead_validator().sentence == (
        "accepts transactions, but 0xdead keeps missing its turn, "
        "and losing cluster east, north or west would stop the ledger"
    )


def test_a_validator_that_misses_its_turns_is_a_missing_vote():
    health = judge_with_dead_validator(lost=["fund/validator-fund-1", "fund/validator-fund-2"])
    assert (health.answer, health.is_consensus_down) == ("no", True)


@pytest.mark.parametrize(("height", "answer"), [(23, "unknown"), (24, "yes")])
def test_an_outage_only_ends_with_a_new_block(height, answer):
    network = describe_network(*BESU)
    outage = read_health(
        take_snapshot(
            network, besu_pages(per_cluster(3, 3), per_cluster(3, 3)), lost=["bank/validator-1", "bank/validator-2"]
        )
    )
    ready = take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3)))
    ready = replace(ready, ledgers=tuple(replace(one, height=height) for one in ready.ledgers))
    assert (outage.answer, read_health(ready, outage).answer) == ("no", answer)


@pytest.mark.parametrize(("height", "answer"), [(23, "no"), (0, "unknown")])
def test_a_first_deployment_only_explains_a_ledger_that_has_never_had_a_block(height, answer):
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    snapshot = replace(snapshot, ledgers=tuple(replace(one, height=height) for one in snapshot.ledgers))
    lease = {"metadata": {"name": "bevel-tui-net"}, "spec": {"holderIdentity": "a", "renewTime": JUST_NOW}}
    east, west = snapshot.clusters
    changing = replace(snapshot, clusters=(replace(east, objects={**east.objects, "Lease": (lease,)}), west))
    assert read_health(changing).answer == answer


# ---------------------------------------------------------------- endorsement


def add_plans(snapshot, **fields):
    trial = ClientTrial("plan", channel="allchannel", contract="assets", asked=NOW, **fields)
    answers = (replace(one, trials=(trial,)) if one.program == "peer" else one for one in snapshot.answers)
    return replace(snapshot, answers=tuple(answers))


def test_a_refused_plan_is_an_outage_without_any_traffic():
    snapshot = add_plans(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), outcome="refused", reason=NO_PLAN, refusals=2
    )
    assert read_line(snapshot)[:2] == ("failed", "no")


def test_the_plan_replaces_the_policy_in_the_preset():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["carrier/cc-assets"])
    assert read_health(snapshot).answer == "no"
    assert read_health(add_plans(snapshot, outcome="accepted", layouts=(("maker",),))).answer == "yes"


@pytest.mark.parametrize("node", ["carrier/cc-assets", "carrier/peer0"])
def test_a_plan_does_not_vouch_for_the_nodes_that_it_lists(node):
    snapshot = take_snapshot(describe_network(*FABRIC), ALL_CONNECTED, hung=[node])
    planned = add_plans(snapshot, outcome="accepted", layouts=(("maker", "carrier"),))
    assert (read_health(snapshot).answer, read_health(planned).answer) == ("yes", "no")


def test_a_plan_does_not_vouch_for_the_orderers():
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), fabric_pages(per_cluster(2, 2), per_cluster(0)))
    assert read_health(add_plans(snapshot, outcome="accepted", layouts=(("maker", "carrier"),))).is_consensus_down


def test_a_joined_peer_that_lacks_its_channel_is_down():
    snapshot = change_figures(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", peers=None
    )
    health = read_health(change_answer(snapshot, "carrier/peer0", has_metrics=True))
    assert (health.answer, read_node(health, "carrier/peer0")) == ("no", ("no", "no-channel"))


def test_the_only_peer_of_a_network_works_right_after_its_start():
    snapshot = take_snapshot(
        describe_network("fabric", ("maker", "east", 3, 1)),
        fabric_pages(per_cluster(0), per_cluster(3)),
        since=JUST_NOW,
    )
    merged = merge_metrics(replace(snapshot, ledgers=()), snapshot.ledgers)
    assert read_health(replace(snapshot, ledgers=merged)).sentence == "accepts transactions"


def test_a_snapshot_stores_the_age_of_a_block_as_it_was_read():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(300, 300)))
    clusters = tuple(replace(one, access=Access(skew=-297.0)) for one in snapshot.clusters)
    merged = merge_metrics(replace(snapshot, clusters=clusters, ledgers=()), snapshot.ledgers)
    assert {round(one.block_age) for one in merged} == {300}


def test_a_setting_that_stops_transactions_is_an_outage():
    blocking = BlockingSetting("state", "submit", "The channel is in maintenance mode")
    configurations = (LedgerConfiguration("allchannel", blocking=(blocking,)),)
    health = read_health(
        change_answer(
            take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "maker/peer0", configurations=configurations
        )
    )
    assert health.sentence == "does not accept transactions: the channel is in maintenance mode"
    assert read_node(health, "maker/peer0") == ("yes", "working")


def test_the_reason_names_the_place_and_leaves_the_error_to_the_evidence():
    network = describe_network(*BESU)
    host = next(one.host for one in network.endpoints if one.id.endswith("member-fund-1/rpc"))
    failed = CheckResult(
        id="protocol", cluster="west", target=host, status="failed", code="protocol-route", summary="rpc error"
    )
    health = read_health(
        replace(take_snapshot(network, besu_pages(per_cluster(5, 5), per_cluster(3, 3))), checks=(failed,))
    )
    assert health.reason == "not from fund: fund/member-fund-1 is unreachable through the gateway in west"
    assert [link.error for link in health.broken_links] == ["rpc error"]


# ---------------------------------------------------------------- unfinished additions


def add_empty_cluster(snapshot, mark):
    metadata = {"name": inventory_name("net"), "namespace": HOME, "annotations": {UNFINISHED: mark} if mark else {}}
    west = ClusterSnapshot("west", NOW, {"Pod": (), "ConfigMap": ({"kind": "ConfigMap", "metadata": metadata},)})
    return replace(snapshot, clusters=(*snapshot.clusters, west))


@pytest.mark.parametrize(("mark", "answer"), [("matrix", "yes"), (FIRST_DEPLOYMENT, "unknown"), ("", "unknown")])
def test_an_organization_only_drops_out_of_the_verdict_during_its_addition(mark, answer):
    snapshot = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC), fabric_pages(per_cluster(1), per_cluster(3)), hidden=["west"]
    )
    assert read_health(add_empty_cluster(snapshot, mark)).answer == answer


def test_validators_that_never_joined_do_not_raise_the_quorum():
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(2), per_cluster(3)), hidden=["west"])
    health = read_health(add_empty_cluster(snapshot, "matrix"))
    assert (health.sentence, health.verdict.find_consensus().service.quorum.needed) == ("accepts transactions", 2)
    assert read_node(health, "fund/validator-fund-1") == ("no", "never-joined")


def test_a_peer_far_behind_keeps_its_clients_waiting():
    snapshot = take_snapshot(describe_network(*FABRIC), ALL_CONNECTED)
    snapshot = replace(snapshot, ledgers=tuple(replace(one, height=900) for one in snapshot.ledgers))
    health = read_health(change_figures(snapshot, "bank/peer0", height=9))
    assert read_node(health, "bank/peer0") == ("yes", "syncing")
    assert health.blocked == ("bank",)
