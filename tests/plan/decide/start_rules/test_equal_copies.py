"""Which restored volumes receive a newer copy, and for how long a recorded position is believed."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.start_rules.equal_copies import StoredCopy, choose_transfers
from bevel_tui.plan.observed import stored_positions
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.records.labels import RESTORED
from bevel_tui.records.objects import KubeObject, Workload


def make_copy(name, *, is_restored=True, storage_format="", **ends):
    positions = {channel: ChainPosition(index, "", term, index) for channel, (term, index) in ends.items()}
    return StoredCopy(None, name, positions, is_restored, storage_format)


def choose(*targets, sources=()):
    return {(each.channel, each.source.claim, each.target.claim) for each in choose_transfers(targets, sources)}


def test_each_served_channel_comes_from_its_newest_copy():
    copies = (
        make_copy("a", main=(2, 5), audit=(2, 9)),
        make_copy("b", main=(2, 7), audit=(2, 8)),
        make_copy("c", main=(2, 7)),
    )
    assert choose(*copies) == {("main", "b", "a"), ("audit", "a", "b")}


def test_later_term_beats_longer_log():
    assert choose(make_copy("deposed", main=(2, 9)), make_copy("b", main=(3, 8))) == {("main", "b", "deposed")}


def test_surviving_volume_gives_but_never_receives():
    survivor = make_copy("survivor", is_restored=False, main=(2, 5), audit=(2, 9))
    assert choose(survivor, make_copy("b", main=(2, 7), audit=(2, 8))) == {("audit", "survivor", "b")}


def test_database_in_another_format_is_not_copied():
    members = make_copy("archive", storage_format="FOREST", main=(0, 9)), make_copy("member", main=(0, 8))
    assert choose(make_copy("validator", main=(0, 5)), sources=members) == {("main", "member", "validator")}


def tear(copy):
    return replace(copy, positions={name: replace(end, tear=("0.wal", 64)) for name, end in copy.positions.items()})


def test_torn_copy_is_replaced_by_a_whole_one_with_the_same_blocks():
    assert choose(tear(make_copy("torn", main=(3, 7))), make_copy("b", main=(2, 7))) == {("main", "b", "torn")}


def test_torn_copy_with_the_most_blocks_neither_gives_nor_receives():
    copies = tear(make_copy("torn", main=(2, 9))), make_copy("b", main=(2, 7)), make_copy("c", main=(2, 5))
    assert choose(*copies) == {("main", "b", "c")}


def test_only_copy_stays_although_it_is_torn():
    assert choose(tear(make_copy("torn", main=(2, 9)))) == set()


def make_node(generation, replicas):
    return [
        Workload({"metadata": {"name": "peer0", "uid": "u", "generation": generation}, "spec": {"replicas": replicas}})
    ]


@pytest.mark.parametrize(
    ("before", "after", "is_known"),
    [
        pytest.param([], [], True, id="not-installed"),
        pytest.param([], make_node(1, 1), False, id="installed"),
        pytest.param([], make_node(2, 0), False, id="installed-and-stopped"),
        pytest.param(make_node(2, 0), make_node(2, 0), True, id="still-stopped"),
        pytest.param(make_node(2, 0), make_node(4, 0), False, id="started-and-stopped"),
    ],
)
def test_position_expires_when_the_node_may_have_started(before, after, is_known):
    positions = {"main": ChainPosition(8, "ab", 2, 11)}
    annotations = {RESTORED: "2027-03-01T18:00:00Z"}
    claim = KubeObject({"metadata": {"name": "data-peer0-0", "annotations": annotations}})
    token = stored_positions.read_idle_token(claim, before)
    annotations[stored_positions.ANNOTATION] = stored_positions.format_positions(positions, token)
    assert stored_positions.read_claim_positions(claim, after) == (positions if is_known else None)
    assert stored_positions.can_record_positions(claim, after) == is_known
