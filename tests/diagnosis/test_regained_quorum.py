"""A chain that has lost its quorum works again when it makes a block, not when its pods become ready."""

from dataclasses import replace

import pytest

from tests.diagnosis.ledger_snapshots import (
    JUST_NOW,
    besu_pages,
    describe_network,
    evaluate_snapshot,
    per_cluster,
    take_snapshot,
)

NETWORK = ("besu", ("bank", "east", 2, 1), ("fund", "west", 2, 1), ("shop", "north", 2, 1))


@pytest.mark.parametrize(
    ("restarted", "block_age", "expected"),
    [
        ({"west", "north"}, 25, "unknown"),
        ({"east", "west", "north"}, 25, "unknown"),
        ({"west", "north"}, 2, "yes"),
        ({"west", "north"}, 11, "yes"),
        ({"north"}, 25, "yes"),
    ],
    ids=["old-block", "all-restarted", "new-block", "not-late-yet", "quorum-kept"],
)
def test_only_a_new_block_confirms_a_regained_quorum(restarted, block_age, expected):
    pages = besu_pages(per_cluster(8, 8, 8), per_cluster(block_age, block_age, block_age))
    before = take_snapshot(describe_network(*NETWORK), pages)
    after = take_snapshot(describe_network(*NETWORK), pages, since=JUST_NOW)
    clusters = tuple(after.cluster(one.cluster) if one.cluster in restarted else one for one in before.clusters)
    assert evaluate_snapshot(replace(before, clusters=clusters)) == (expected, [])


def test_a_reading_from_before_the_outage_confirms_nothing():
    snapshot = take_snapshot(
        describe_network(*NETWORK), besu_pages(per_cluster(8, 8, 8), per_cluster(1, 1, 1)), since=JUST_NOW
    )
    readings = tuple(replace(one, asked=one.asked - 30) for one in snapshot.ledgers)
    assert evaluate_snapshot(snapshot) == ("yes", [])
    assert evaluate_snapshot(replace(snapshot, ledgers=readings)) == ("unknown", [])
