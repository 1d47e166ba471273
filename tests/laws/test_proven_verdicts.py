"""A "yes" needs proof, and a lack of permissions or of traffic is no fault. Each law holds for all combinations listed."""

from dataclasses import replace
from itertools import combinations, product

import pytest

from bevel_tui.diagnosis.health.evaluate import evaluate_health, judge_snapshot
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.chain_activity import BlockSummary, ChainActivity, WaitingSender
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network_record import CREATED, HOME, founding_name, inventory_name
from bevel_tui.records.snapshot import ListedVoters
from tests.diagnosis.ledger_snapshots import (
    JUST_NOW,
    NOW,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)

OWNERS = {"east": "bank", "west": "shop", "north": "audit"}
LOSSES = [("west",), ("north",), ("west", "north")]
EXECUTABLE = WaitingSender("0xa", 1, nonce=4, gas=21_000, price=5, next_nonce=4)
NOT_EXECUTABLE = [{"nonce": 6}, {"is_funded": False}, {"price": 4}, {"gas": 10**9}]


def observe(ledger, age=1, peers=2, **options):
    """Return a working ledger with one voter in each of three clusters, whose clocks are right."""
    members = [(name, cluster, 1, int(ledger == "fabric")) for cluster, name in OWNERS.items()]
    pages = besu_pages(per_cluster(peers, peers, peers), per_cluster(age, age, age))
    if ledger == "fabric":
        pages = fabric_pages(per_cluster(peers, peers, peers), per_cluster(3, 3, 3))
    snapshot = take_snapshot(describe_network(ledger, *members, chaincodes=False), pages, **options)
    return set_access(snapshot, OWNERS, skew=0.0)


def set_access(snapshot, names, **fields):
    clusters = []
    for cluster in snapshot.clusters:
        clusters.append(
            replace(cluster, access=replace(cluster.access, **fields)) if cluster.cluster in names else cluster
        )
    return replace(snapshot, clusters=tuple(clusters))


def set_figures(snapshot, **fields):
    return replace(snapshot, ledgers=tuple(replace(figures, **fields) for figures in snapshot.ledgers))


def judge(snapshot, previous=None):
    return evaluate_health(snapshot, snapshot.networks[0], previous)


def judge_slow_chain(age, pool, **options):
    """Judge a chain that makes an empty block every ten minutes."""
    snapshot = observe("besu", age, **options)
    activity = ChainActivity(NOW, gas_price=5, blocks=(BlockSummary(23, NOW - age, gas_limit=10**8),), pool=pool)
    snapshot = replace(snapshot, answers=tuple(replace(one, activity=activity) for one in snapshot.answers))
    shape = read_shape(snapshot.networks[0].document)
    shape = replace(shape, metrics=replace(shape.metrics, block_period=600, longest_pause=600, longest_wait=4.5))
    return judge_snapshot(snapshot, snapshot.networks[0], shape)


def test_only_executable_transactions_make_a_block_overdue():
    for age, waited in product((2, 40, 590), (3, 30)):
        sender = replace(EXECUTABLE, since=NOW - waited)
        is_overdue = min(age, waited) >= 30
        assert judge_slow_chain(age, (sender,)).answer == ("no" if is_overdue else "yes")
        assert judge_slow_chain(age, (sender,), since=JUST_NOW).answer == ("unknown" if is_overdue else "yes")
        for pool in [None, (), *((replace(sender, **change),) for change in NOT_EXECUTABLE)]:
            assert judge_slow_chain(age, pool).sentence == "accepts transactions"


def miss_block(snapshot):
    check = CheckResult(id="ledger-grows", cluster="east", target="", status="failed", code="ledger-halted", summary="")
    return replace(snapshot, checks=(check,))


def test_an_idle_chain_whose_clocks_stay_ahead_is_not_down():
    assert judge_slow_chain(-900, ()).answer == "unknown"
    assert judge_slow_chain(-900, (replace(EXECUTABLE, since=NOW + 901),)).answer == "unknown"
    assert judge_slow_chain(-900, (replace(EXECUTABLE, since=NOW - 30),)).answer == "no"


def set_clocks_back(snapshot, clusters):
    ledgers = (replace(one, has_future_block=one.cluster in clusters) for one in snapshot.ledgers)
    return replace(snapshot, ledgers=tuple(ledgers))


@pytest.mark.parametrize("clusters", [(), *LOSSES])
def test_a_future_block_is_an_outage_at_once_if_no_quorum_has_reached_its_time(clusters):
    snapshot = observe("besu", -900)
    first = judge(set_clocks_back(snapshot, clusters))
    assert first.answer == ("no" if len(clusters) == 2 else "unknown")
    assert judge(snapshot, first).answer == first.answer, "a watch only reads the clocks in its first round"
    assert judge(set_figures(snapshot, height=24), first).answer == "unknown"


def test_a_future_block_is_an_outage_whatever_this_machines_clock_says():
    for age, skew in product((-(10**12), -3600, -41, -5, 1), (-7200, -41, 0, 41, 7200)):
        health = judge(set_access(miss_block(observe("besu", age - skew)), OWNERS, skew=skew))
        assert health.answer == ("no" if age < -10 else "yes"), (age, skew)
        assert health.verdict.find_consensus().has_future_block == (age < -10)


def test_a_future_block_is_dated_by_the_ledgers_clock():
    assert judge(set_access(miss_block(observe("besu", -3641)), OWNERS, skew=3600)).reason == (
        "the latest block is dated 2027-01-15 09:00:41 UTC, which is in the future, so writes can only resume in 41 s"
    )


def test_one_wrong_api_server_clock_is_no_outage():
    for hidden, skew in product([(), *LOSSES], (-600, -25, 600)):
        assert judge(set_access(observe("besu", hidden=hidden), ["east"], skew=skew)).answer == "yes", (hidden, skew)


@pytest.mark.parametrize(
    ("skew", "answers"), [(0.0, ["unknown", "unknown", "no"]), (None, ["unknown", "yes", "unknown"])]
)
def test_a_chain_is_not_down_while_future_blocks_keep_arriving(skew, answers):
    snapshot = set_access(observe("besu", -900), OWNERS, skew=skew)
    first = judge(snapshot)
    advanced = judge(set_figures(snapshot, height=24), first)
    halted = judge(replace(set_figures(snapshot, height=24), taken=NOW + 100), advanced)
    assert [first.answer, advanced.answer, halted.answer] == answers


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
def test_a_count_that_cannot_be_true_is_never_a_yes(ledger):
    assert judge(observe(ledger)).answer == "yes"
    negative = [{name: -1} for name in ("height", "peers", "waiting", "committed", "voters", "active_voters")]
    for change in (*negative, {"voters": 3, "active_voters": 4}):
        assert judge(set_figures(observe(ledger), **change)).answer != "yes", change


@pytest.mark.parametrize(("ledger", "lost"), list(product(["besu", "fabric"], LOSSES)))
def test_a_quorum_of_silent_voters_needs_a_new_block(ledger, lost):
    snapshot = set_access(observe(ledger), lost, state="unreachable")
    health = judge(snapshot)
    assert health.quorums[0].answer == ("yes" if len(lost) == 1 else "unknown")
    assert len(lost) == 1 or all(f"{OWNERS[name]}/" in health.reason for name in lost)
    for _ in range(2):
        health = judge(set_figures(snapshot, height=24), health)
        assert health.quorums[0].answer == "yes"


def test_voters_that_we_may_not_see_raise_no_alarm():
    for ledger, hidden in product(("besu", "fabric"), LOSSES):
        health = judge(observe(ledger, hidden=hidden))
        assert (health.quorums[0].answer, health.needs_repair) == ("yes", False)
    assert judge_slow_chain(590, (), hidden=LOSSES[-1]).answer == "yes"
    assert judge_slow_chain(590, (), hidden=LOSSES[-1], peers=0).answer != "yes"


def empty_clusters(snapshot, names, *, was_deployed):
    network = snapshot.networks[0].name
    labels = {CREATED + owner: "true" for cluster, owner in OWNERS.items() if was_deployed or cluster not in names}
    records = tuple(
        {"kind": "ConfigMap", "metadata": {"name": name, "namespace": HOME, "labels": labels}}
        for name in (founding_name(network), inventory_name(network))
    )
    objects = {"Pod": (), "Secret": (), "ConfigMap": records}
    clusters = tuple(replace(one, objects=objects) if one.cluster in names else one for one in snapshot.clusters)
    return replace(
        snapshot, clusters=clusters, ledgers=tuple(one for one in snapshot.ledgers if one.cluster not in names)
    )


@pytest.mark.parametrize(("ledger", "lost"), list(product(["besu", "fabric"], LOSSES)))
def test_nodes_that_are_gone_are_down_and_new_ones_are_not(ledger, lost):
    snapshot = observe(ledger, peers=2 - len(lost))
    health = judge(empty_clusters(snapshot, lost, was_deployed=True))
    assert health.answer == ("yes" if len(lost) == 1 else "no")
    assert {health.verdict.find(one.node).code for one in health.nodes if one.cluster in lost} == {"down"}
    assert all(one.state != "down" for one in judge(empty_clusters(snapshot, lost, was_deployed=False)).nodes)


def test_validators_that_are_not_installed_are_not_called_outsiders():
    snapshot = empty_clusters(observe("besu", 300, peers=0), LOSSES[-1], was_deployed=False)
    voters = ListedVoters("", 2, (("bank", "validator-1"),), ("0xa", "0xb"))
    health = judge(replace(snapshot, networks=(replace(snapshot.networks[0], voters=(voters,)),)))
    assert (health.answer, health.unknown_voters) == ("no", ())


def test_the_reason_names_every_broken_or_unseen_node():
    for first, second in combinations([state.node for state in judge(observe("besu")).nodes], 2):
        for options in (
            {"hung": [str(first)], "lost": [str(second)], "peers": 0},
            {"hidden": [first.cluster, second.cluster]},
        ):
            reason = judge(observe("besu", **options)).reason
            assert str(first) in reason and str(second) in reason


def observe_unresponsive_voters(ledger, **options):
    voters = judge(observe(ledger)).quorums[0].service.quorum.list_nodes()
    return observe(ledger, hung=[str(node) for node in voters if node.cluster != "east"], **options)


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
def test_voters_that_are_too_busy_to_respond_are_no_outage(ledger):
    snapshot = observe_unresponsive_voters(ledger)
    first = judge(snapshot)
    advanced = judge(set_figures(snapshot, height=24), first)
    assert (first.answer, advanced.answer) == ("unknown", "yes")
    assert first.needs_repair and advanced.needs_repair


def test_unresponsive_voters_are_an_outage_once_the_others_miss_them():
    assert judge(observe_unresponsive_voters("besu", age=300)).answer == "no"
    assert judge(observe_unresponsive_voters("besu", peers=0)).answer == "no"
    assert judge(set_figures(observe_unresponsive_voters("fabric"), is_leader=False)).answer == "no"


def test_a_watch_that_opens_after_a_future_block_sees_the_next_one_missing():
    snapshot = observe("besu", -900)
    first = judge(snapshot)
    assert [judge(replace(snapshot, taken=NOW + later), first).answer for later in (5, 100)] == ["unknown", "no"]


def test_only_a_new_block_ends_the_outage_of_a_future_block():
    stopped = judge(set_access(miss_block(observe("besu", -60)), OWNERS, skew=0))
    caught_up = set_access(observe("besu", -3), OWNERS, skew=0)
    waiting = judge(caught_up, judge(caught_up, stopped))
    assert (waiting.answer, waiting.verdict.find_consensus().has_future_block) == ("no", True)
    assert waiting.reason == "the latest block was dated in the future, and no block has followed it yet"
    assert judge(set_figures(caught_up, height=24), waiting).answer == "yes"


def test_enough_unresponsive_voters_must_still_be_connected():
    network = describe_network("besu", ("bank", "east", 4, 0))
    hung = [f"bank/validator-{number}" for number in (2, 3, 4)]
    for peers, answer in ((1, "no"), (2, "unknown")):
        assert judge(take_snapshot(network, besu_pages(per_cluster(peers), per_cluster(1)), hung=hung)).answer == answer
