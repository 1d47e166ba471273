"""Orderers that are behind a peer, and nodes with different blocks or states, while no client writes."""

import re
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.nodes.block_hashes import HashQuerier, NodePod, list_shared_blocks
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.ledger.ledger_forks import find_divergences, list_next_queries
from bevel_tui.network.ledger.peer_states import find_state_differences, list_state_queries, summarize_states
from bevel_tui.platforms.common.definition.recovery import BlockDigest
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.records.snapshot import LedgerMetrics, RequestCounts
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


def add_claims(snapshot):
    """Give each pod a volume claim, which a repair can delete."""
    for pod in (pod for cluster in snapshot.clusters for pod in cluster.objects["Pod"]):
        claim = {"claimName": f"data-{pod['metadata']['name']}"}
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": claim}]
    return snapshot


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
    remedy = find_fork(add_claims(change(snapshot, "maker/orderer3", hashes={8: third}))).remedy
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


@pytest.mark.parametrize(("rejected", "link"), [(0, None), (29, "channel")])
def test_peer_that_already_rejects_requests_is_not_still_opening_its_channels(rejected, link):
    started = f"{datetime.fromtimestamp(NOW - 5, UTC):%FT%TZ}"
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, since=started)
    requests = (RequestCounts("endorsement", refused=rejected, asked=NOW),)
    answers = [
        replace(one, has_metrics=True, requests=requests) if one.organization == "carrier" else one
        for one in snapshot.answers
    ]
    ledgers = [one for one in snapshot.ledgers if one.organization != "carrier"]
    assert list_links(replace(snapshot, answers=tuple(answers), ledgers=tuple(ledgers))).get("carrier/peer0") == link


def compare_peers(**carrier):
    """Return a snapshot in which three peers agree on blocks 7 and 8, except for the fields given for carrier's."""
    snapshot = change(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY), "", hashes={7: "77", 8: "88"})
    state = {"commit_hashes": {7: "aa", 8: "bb"}, "validation_codes": {7: (0,), 8: (0, 0)}}
    return add_claims(change(change(snapshot, "maker/peer", **state), "carrier/peer", **state | carrier))


OTHER_CODES = {"commit_hashes": {7: "aa", 8: "cc"}, "validation_codes": {7: (0,), 8: (0, 11)}}


def read_health(snapshot):
    return evaluate_health(snapshot, snapshot.networks[0])


@pytest.mark.parametrize(
    ("fields", "block"),
    [
        (OTHER_CODES, "block 8"),
        ({"commit_hashes": {}, "validation_codes": {8: (0, 11)}}, "block 8 or earlier"),
    ],
    ids=["other-codes", "joined-from-snapshot"],
)
def test_peer_that_a_majority_contradicts_is_no_endorser(fields, block):
    snapshot = compare_peers(**fields)
    (root,) = diagnose(snapshot).roots
    assert root.cause == (
        "Peer carrier/peer0 has the wrong state in channel allchannel: it diverged from maker/peer0 and maker/peer1 at "
        f"{block}."
    )
    assert root.remedy.index(" backup ") < root.remedy.index(" delete pvc")
    assert read_line(snapshot)[:2] == ("failed", "no")


def test_wrong_peer_keeps_its_volumes_until_an_orderer_has_its_blocks():
    snapshot = compare_peers(**OTHER_CODES)
    snapshot = replace(snapshot, ledgers=tuple(one for one in snapshot.ledgers if one.node.startswith("peer")))
    answers = (replace(one, state="silent") if one.program == "orderer" else one for one in snapshot.answers)
    findings = diagnose(replace(snapshot, answers=tuple(answers))).findings
    (finding,) = (one for one in findings if one.code == "LEDGER-STATE")
    assert "kubectl" not in finding.remedy


@pytest.mark.parametrize(("height", "count", "outcome"), [(400, 3, "same"), (10, 3, "unknown"), (400, 5, "unknown")])
def test_only_a_current_majority_confirms_a_state(height, count, outcome):
    peers = [LedgerNode("bank", "east", "net", f"peer{number}", "peer") for number in range(count)]
    reading = LedgerMetrics("east", "bank", "peer0", 400, hashes={height: "aa"}, commit_hashes={height: "bb"})
    readings = {peers[0]: reading, peers[1]: replace(reading, height=height)}
    assert summarize_states({"orders": readings}, {"orders": peers})[peers[0]] == {"orders": outcome}


def test_peers_without_a_majority_only_differ():
    snapshot = change(compare_peers(**OTHER_CODES), "maker/peer1", hashes={})
    (root,) = diagnose(snapshot).roots
    assert (root.code, root.severity) == ("LEDGER-STATE", "error")
    assert "kubectl" not in root.remedy
    assert read_health(snapshot).answer == "unknown" and not read_health(snapshot).blocked


def test_peer_that_has_lost_a_database_is_not_part_of_a_majority():
    snapshot = compare_peers(**OTHER_CODES)
    east = snapshot.clusters[0]
    pod = next(pod for pod in east.objects["Pod"] if pod["metadata"]["name"] == "fabric-peernode-peer0-0")
    pod["status"]["containerStatuses"] = [
        {"name": "peer0", "ready": True, "lastState": {"terminated": {"exitCode": 2}}}
    ]
    crash = "panic: Cannot commit block to the ledger due to error handling CouchDB request. Database does not exist."
    east = replace(east, logs={"maker-net/fabric-peernode-peer0-0/peer0": (crash,)})
    findings = diagnose(replace(snapshot, clusters=(east, *snapshot.clusters[1:]))).findings
    deletions = re.findall(r"-n (\S+) delete pvc (.*)", "\n".join(finding.remedy for finding in findings))
    assert deletions == [("maker-net", "data-fabric-peernode-peer0-0")]


def test_repair_deletes_an_orphaned_pod_to_stop_it():
    snapshot = compare_peers(**OTHER_CODES)
    east, west = snapshot.clusters
    sets = tuple(one for one in west.objects["StatefulSet"] if one["metadata"]["name"] != "fabric-peernode-peer0")
    west = replace(west, objects={**west.objects, "StatefulSet": sets})
    (finding,) = (
        one for one in diagnose(replace(snapshot, clusters=(east, west))).findings if one.code == "LEDGER-STATE"
    )
    assert "-n carrier-net delete pod fabric-peernode-peer0-0" in finding.remedy and " scale " not in finding.remedy


def test_fork_explains_a_different_state():
    snapshot = compare_peers(hashes={7: "77", 8: "99"}, **OTHER_CODES)
    assert list_links(change(snapshot, "maker/peer1", hashes={})) == {"carrier/peer0": "fork"}


@pytest.mark.parametrize("hashes", [{}, {7: "cc", 8: "dd"}, {7: "aa", 8: "cc"}])
def test_commit_hashes_prove_nothing_if_the_validation_codes_are_equal(hashes):
    health = read_health(compare_peers(commit_hashes=hashes))
    assert not health.broken_links
    assert health.untested[-1] == (
        "the state of carrier/peer0 (no matching commit hash, so only some blocks' validation codes were compared)"
    )


def test_two_reasons_for_rejecting_a_transaction_prove_nothing():
    snapshot = change(compare_peers(**OTHER_CODES), "maker/peer", validation_codes={7: (0,), 8: (0, 25)})
    assert not read_health(snapshot).broken_links


def test_evidence_names_the_transaction_that_only_one_peer_has_accepted():
    snapshot = compare_peers(**OTHER_CODES | {"validation_codes": {8: (10, 11)}})
    (link,) = read_health(change(snapshot, "maker/peer", validation_codes={8: (25, 0)})).broken_links
    assert link.error == "transaction 1 of block 8 is MVCC_READ_CONFLICT on carrier/peer0, but VALID on maker/peer0"


def test_uncompared_node_is_named_but_is_no_fault():
    besu = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(1, 1)))
    for snapshot in (compare_peers(), change(besu, "", hashes={23: "aa"})):
        name = f"{snapshot.ledgers[0].organization}/{snapshot.ledgers[0].node}"
        forbidden = change(snapshot, name, hashes={}, uncompared="forbidden")
        assert read_health(forbidden).untested == (*read_health(snapshot).untested, f"the blocks of {name} (forbidden)")
        assert read_line(forbidden)[:2] == ("ok", "yes")


@pytest.mark.parametrize(
    ("fields", "proposals", "is_suspected"),
    [
        ({}, 100, True),
        ({}, 0, False),
        ({"height": 7}, 100, False),
        ({"uncompared": "forbidden"}, 100, False),
        ({"validation_codes": {8: (0, 0)}}, 100, False),
    ],
    ids=["in-use", "just-restarted", "behind", "forbidden", "compared"],
)
def test_counters_only_raise_a_suspicion(fields, proposals, is_suspected):
    snapshot = change(compare_peers(**{"commit_hashes": {}, "validation_codes": {}} | fields), "", committed=0)
    answers = []
    for answer in snapshot.answers:
        validated = RequestCounts("validation", passed=3 * (answer.organization == "maker"), asked=NOW + 2)
        requests = (validated, RequestCounts("chaincode", "allchannel", "assets", passed=proposals))
        answers.append(replace(answer, requests=requests) if answer.program == "peer" else answer)
    links = read_health(replace(snapshot, answers=tuple(answers))).broken_links
    assert [link.is_unconfirmed for link in links if link.link == "state"] == [True] * is_suspected


def search_states(*, other_hash, other_codes, oldest=0):
    """Compare three peers at block 10,000, and return their differences and the number of blocks that this took.

    `other_hash` has the block at which a peer's commit hash departs harmlessly, and `other_codes` the blocks that a peer
    validates wrongly, both by organization. Bank's peer has no blocks before `oldest`.
    """
    nodes = [LedgerNode(name, "east", name, "peer0", "peer") for name in ("maker", "carrier", "bank")]
    readings = {node: LedgerMetrics("east", node.organization, "peer0") for node in nodes}
    asked = {node: set() for node in nodes}
    queries = {node: {10_000} for node in nodes}
    while any(queries.values()):
        for node, numbers in queries.items():
            name = node.organization
            wrong_blocks = other_codes.get(name, ())
            first = min([*wrong_blocks, other_hash.get(name, 10_001)])
            asked[node] |= numbers
            for number in (number for number in numbers if name != "bank" or number >= oldest):
                readings[node].hashes[number] = "aa"
                readings[node].commit_hashes[number] = name if number >= first else "bb"
                reason = 25 if number == other_hash.get(name) else 10
                readings[node].validation_codes[number] = (11 if number in wrong_blocks else 0, reason)
        queries = {node: numbers - asked[node] for node, numbers in list_state_queries(readings, asked).items()}
    differences = find_state_differences(readings, 3)
    found = [(one.node.organization, one.number, one.is_first, one.is_wrong) for one in differences]
    return found, max(map(len, asked.values()))


@pytest.mark.parametrize(("first", "oldest"), [(1, 0), (2707, 0), (10_000, 0), (9990, 9950)])
def test_search_finds_the_first_block_with_another_state(first, oldest):
    found, block_count = search_states(other_hash={}, other_codes={"bank": [first]}, oldest=oldest)
    assert found == [("bank", first, True, True)]
    assert block_count <= 36


def test_equal_commit_hashes_need_no_search():
    assert search_states(other_hash={}, other_codes={}) == ([], 1)


@pytest.mark.parametrize(
    ("other_codes", "expected"),
    [
        ({}, []),
        ({"bank": [9980]}, [("bank", 9980, False, True)]),
        ({"maker": [5003]}, [("maker", 5003, True, True)]),
    ],
    ids=["healthy", "same-peer", "another-peer"],
)
def test_harmless_commit_hash_does_not_hide_a_later_difference(other_codes, expected):
    found, block_count = search_states(other_hash={"bank": 2707}, other_codes=other_codes)
    assert found == expected
    assert block_count <= 100


@pytest.mark.parametrize("earlier_blocks", ["late", "lost", "absent"])
async def test_peer_is_untested_if_the_search_is_cut_short(earlier_blocks):
    async def read_hashes(session, blocks):
        if blocks == [("allchannel", 8)]:
            return {blocks[0]: BlockDigest("88", commit_hash=session.node.organization, validation_codes=(0,))}
        if earlier_blocks == "lost":
            raise ConnectionResetError
        return dict.fromkeys(blocks) if earlier_blocks == "late" else {}

    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    shape = read_shape(snapshot.networks[0].document)
    reader = SimpleNamespace(read_hashes=read_hashes, count_unconfirmed=lambda network: 0)
    pods = [NodePod(node, node.cluster, "pod") for node in shape.nodes if node.role != "chaincode"]
    querier = HashQuerier(shape.network, reader, {"east": None, "west": None})
    readings = await querier.compare_blocks(pods, snapshot.ledgers)
    snapshot = replace(snapshot, ledgers=tuple(readings["allchannel"].values()))
    assert not diagnose(snapshot).roots
    note = read_health(snapshot).untested[-1]
    assert note.startswith("the state of carrier/peer0 (no matching commit hash")
    assert ("probe.timeout" in note) == (earlier_blocks != "absent")
