"""Orderers that are behind a peer, and nodes with different blocks, while no client writes."""

import re
from dataclasses import replace

import pytest

from bevel_tui.clusters.nodes.block_hashes import list_shared_blocks
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.network.ledger_forks import find_divergences, list_next_queries
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.records.snapshot import LedgerMetrics
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    read_line,
    take_snapshot,
)


def change(snapshot, prefix, **fields):
    """Change the metrics of the nodes whose ``organization/release`` starts with `prefix`."""
    ledgers = [
        replace(one, **fields) if f"{one.organization}/{one.node}".startswith(prefix) else one
        for one in snapshot.ledgers
    ]
    return replace(snapshot, ledgers=tuple(ledgers))


def list_links(snapshot):
    return {str(one.state.node): one.link for one in evaluate_health(snapshot, snapshot.networks[0]).broken_links}


@pytest.mark.parametrize(
    ("gap", "seconds_later", "is_fault"),
    [(1, -4, True), (25, 0.01, True), (1, -0.5, False), (8, 0.01, False), (25, 0.5, False), (70, 10, False)],
)
def test_peer_is_only_ahead_if_the_timing_cannot_explain_it(gap, seconds_later, is_fault):
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    snapshot = change(snapshot, "carrier/peer0", height=8 + gap, asked=NOW + seconds_later)
    assert list_links(snapshot) == ({"carrier/peer0": "ahead"} if is_fault else {})


def test_lagging_followers_prove_nothing_without_the_leader():
    snapshot = change(
        take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "carrier/peer0", height=12, asked=NOW - 5
    )
    assert "ahead" not in list_links(change(snapshot, "maker/orderer1", height=None)).values()
    assert "ahead" not in list_links(change(snapshot, "maker/orderer2", height=12)).values()


def test_peers_at_the_orderers_height_are_not_blamed():
    snapshot = change(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "maker/peer", since=4.0)
    snapshot = change(snapshot, "carrier/peer0", height=12, asked=NOW - 5)
    assert list_links(snapshot) == {"carrier/peer0": "ahead"}
    assert read_line(snapshot)[:2] == ("failed", "no")
    (root,) = diagnose(snapshot).roots
    assert root.cause == "The orderers of channel allchannel are at block 8, behind carrier/peer0 at block 12."
    assert "rollback" not in root.remedy


def test_one_dissenting_orderer_is_a_fault_although_the_quorum_works():
    snapshot = change(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "", hashes={8: "aa"})
    snapshot = change(snapshot, "maker/orderer3", hashes={8: "bb"})
    assert list_links(snapshot) == {"maker/orderer3": "fork"}
    assert read_line(snapshot)[:2] == ("failed", "yes")


def find_fork(snapshot):
    (root,) = (root for root in diagnose(snapshot).roots if root.code == "LEDGER-FORK")
    return root


@pytest.mark.parametrize(
    ("earlier", "cause"),
    [
        ({7: "cc"}, "Channel allchannel has forked: block 8 is the first that differs between {} and {}."),
        ({5: "cc"}, "Channel allchannel has forked at or before block 8, which differs between {} and {}."),
        ({}, "Channel allchannel has forked at or before block 8, which differs between {} and {}."),
    ],
)
def test_block_is_only_called_the_first_if_the_one_before_it_is_the_same(earlier, cause):
    snapshot = change(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "", hashes={**earlier, 8: "aa"})
    snapshot = change(snapshot, "maker/orderer3", hashes={**earlier, 8: "bb"})
    assert find_fork(snapshot).cause == cause.format("maker/orderer1", "maker/orderer3")


@pytest.mark.parametrize(
    ("third", "stopped"),
    [("aa", {"orderer1", "peer0"}), ("", set()), ("cc", set())],
    ids=["majority", "third-orderer-is-silent", "three-branches"],
)
def test_nodes_are_only_named_for_deletion_if_most_orderers_are_known_to_agree(third, stopped):
    snapshot = change(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "", hashes={8: "aa"})
    snapshot = change(snapshot, ("maker/orderer1", "carrier/peer0"), hashes={8: "bb"})
    remedy = find_fork(change(snapshot, "maker/orderer3", hashes={8: third})).remedy
    assert set(re.findall(r"--release (\S+)", remedy)) == stopped
    assert remedy.startswith("No branch is known to have a majority") == (not stopped)


def search_fork(first, height, oldest=0):
    """Query two nodes as the reader does. The peer has no blocks before `oldest`."""
    orderer, peer = (LedgerNode("maker", "east", "net", role, role) for role in ("orderer", "peer"))
    hashes = {orderer: {}, peer: {}}
    queries = {orderer: {height}, peer: {height}}
    rounds = []
    while queries and queries not in rounds:
        rounds.append(queries)
        hashes[orderer] |= dict.fromkeys(queries[orderer], "aa")
        hashes[peer] |= {number: "aa" if number < first else "bb" for number in queries[peer] if number >= oldest}
        queries = list_next_queries(hashes)
    (divergence,) = find_divergences(hashes)
    return divergence.number, divergence.is_first, len(rounds)


@pytest.mark.parametrize("height", [1, 2, 8, 9, 65, 1_000_000])
def test_search_finds_the_first_block_of_a_fork_in_a_few_rounds(height):
    for first in {*range(min(height, 70)), height // 3, height}:
        number, is_first, rounds = search_fork(first, height)
        assert (number, is_first) == (first, True)
        assert rounds <= 8


def test_fork_before_the_oldest_block_of_a_peer_is_an_upper_bound():
    number, is_first, _ = search_fork(10, 1000, oldest=500)
    assert number >= 500 and not is_first


def test_members_on_the_old_branch_share_one_finding():
    snapshot = change(
        take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(1, 1))), "", hashes={23: "aa"}
    )
    snapshot = change(snapshot, ("bank/member", "fund/member"), height=90, hashes={23: "bb", 90: "cc"})
    assert list(list_links(snapshot).values()) == ["fork", "fork"]
    assert [root.code for root in diagnose(snapshot).roots] == ["LEDGER-FORK"]


@pytest.mark.parametrize(("unconfirmed", "numbers"), [(0, [10, 40]), (16, [24])])
def test_nodes_are_compared_at_their_last_common_final_block(unconfirmed, numbers):
    figures = [LedgerMetrics("east", "bank", f"node-{height}", height) for height in (40, 0, 10, 900)]
    assert list_shared_blocks(figures[0], figures, unconfirmed) == numbers


def test_blocks_that_are_not_final_are_not_compared():
    nodes = [LedgerMetrics("east", "bank", name, 30, hashes={30: text}) for name, text in (("a", ""), ("b", "aa"))]
    assert not any(map(evaluate_channels(nodes)[""].find_fork, nodes))
