"""Which nodes count as catching up, and what counts as their progress."""

from __future__ import annotations

import pytest

from bevel_tui.network.ledger.catch_up import (
    REBUILD_STALL_SECONDS,
    CatchUpTracker,
    NodeReading,
    describe_stall,
    describe_wait,
)
from bevel_tui.platforms.common.checks import LedgerRebuild
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric.health.rebuilds import find_rebuild

PEER = LedgerNode("maker", "east", "maker-net", "peer0", "peer")
ORDERER = LedgerNode("bank", "north", "bank-net", "orderer1", "orderer")


def record(tracker, now, peer, orderer):
    heights = {PEER: peer, ORDERER: orderer}
    readings = {node: NodeReading({"trade": height}) for node, height in heights.items() if height is not None}
    return tracker.record(now, readings)


def test_time_left_allows_for_the_growth_of_the_ledger():
    tracker = CatchUpTracker()
    assert not record(tracker, 0, 66, 1017)
    assert record(tracker, 10, 116, 1027)
    (backlog,) = tracker.list_backlogs()
    expected = "maker/peer0 to catch up on trade: block 116 of 1,027, about 4 minutes left"
    assert describe_wait(backlog.progress) == expected


def test_node_that_trails_a_busy_ledger_by_seconds_has_caught_up():
    tracker = CatchUpTracker()
    record(tracker, 0, 900, 1000)
    assert tracker.list_backlogs()
    record(tracker, 5, 1000, 1100)
    assert not tracker.list_backlogs()


def test_node_that_keeps_pace_progresses_only_to_its_first_goal():
    tracker = CatchUpTracker()
    progress_times = [now for now in range(0, 1000, 5) if record(tracker, now, now, now + 100)]
    assert progress_times[-1] == 100
    (backlog,) = tracker.list_backlogs()
    assert describe_stall(backlog, 995) == (
        "maker/peer0 is at block 995 of 1,095 on trade and is not gaining on the ledger, so bevel-tui stopped waiting. "
        "Reduce the clients' load, or give the node more CPU or a faster disk."
    )


def test_node_that_gains_slowly_progresses_until_it_has_caught_up():
    tracker = CatchUpTracker()
    for now in range(0, 5000, 5):
        has_progressed = record(tracker, now, 11 * now, max(11 * now, 10 * now + 4000))
        assert has_progressed or not now or not tracker.list_backlogs()
    assert not tracker.list_backlogs()


def test_silent_node_keeps_its_backlog_without_progress():
    tracker = CatchUpTracker()
    record(tracker, 0, 10, 1000)
    assert not record(tracker, 200, None, 1000)
    (backlog,) = tracker.list_backlogs()
    assert describe_stall(backlog, 200) == (
        "maker/peer0 is stuck at block 10 of 1,000 on trade, so bevel-tui stopped waiting. "
        "To find the cause, run: bevel-tui diagnose"
    )


def test_node_that_restarts_and_reports_no_block_keeps_its_backlog():
    tracker = CatchUpTracker()
    record(tracker, 0, 10, 1000)
    tracker.record(5, {PEER: NodeReading(), ORDERER: NodeReading({"trade": 1000})})
    assert [backlog.node for backlog in tracker.list_backlogs()] == [PEER]


def test_usual_lag_does_not_use_up_the_catch_ups_that_count_as_progress():
    tracker = CatchUpTracker()
    for now in range(0, 150, 30):
        record(tracker, now, 10 * now, 10 * now + 20)
        record(tracker, now + 1, 10 * now + 10, 10 * now + 30)
        record(tracker, now + 3, 10 * now + 30, 10 * now + 50)
    record(tracker, 200, 1300, 9000)
    assert record(tracker, 205, 1400, 9000)


def test_node_that_responds_late_raises_the_target_at_once():
    tracker = CatchUpTracker()
    record(tracker, 0, 10, None)
    record(tracker, 1, 10, 1000)
    assert [backlog.node for backlog in tracker.list_backlogs()] == [PEER]


def test_target_is_remembered_while_the_front_node_is_silent():
    tracker = CatchUpTracker()
    record(tracker, 0, 10, 1000)
    assert record(tracker, 60, 20, None)


def test_leader_is_not_behind_a_peer_with_lost_blocks():
    tracker = CatchUpTracker()
    leader = NodeReading({"trade": 10}, led_channels=frozenset({"trade"}))
    tracker.record(0, {ORDERER: leader, PEER: NodeReading({"trade": 1000})})
    assert not tracker.list_backlogs()


def test_node_is_not_behind_another_branch():
    tracker = CatchUpTracker()
    record(tracker, 0, 10, 1000)
    tracker.ignore_branch(ORDERER, "trade")
    assert not record(tracker, 5, 11, 1000)
    assert not tracker.list_backlogs()


def test_node_that_keeps_falling_behind_stops_counting_as_progress():
    tracker = CatchUpTracker()
    progress = []
    for start in range(0, 1000, 100):
        record(tracker, start, start, start + 100)
        progress.append(record(tracker, start + 20, start + 50, start + 100))
        record(tracker, start + 40, start + 100, start + 100)
    assert progress == [True] * 3 + [False] * 7


def test_rebuild_may_be_silent_for_long_but_not_forever():
    tracker = CatchUpTracker()
    readings = {ORDERER: NodeReading(rebuild=LedgerRebuild("rebuilding-index", 0, 9000))}
    assert tracker.record(0, readings)
    assert tracker.record(REBUILD_STALL_SECONDS, readings)
    assert not tracker.record(REBUILD_STALL_SECONDS + 5, readings)


INDEX = "INFO [blkstorage] syncIndex -> Start building index from block [0] to last block [25000]"
INDEXED = "INFO [blkstorage] syncIndex -> Indexed block number [20000]"
FINISHED = "INFO [blkstorage] syncIndex -> Finished building index. Last block indexed [25000]"
RECOMMIT = "INFO [kvledger] recommitLostBlocks -> Recommitting lost blocks - firstBlockNum=7, lastBlockNum=25000, recov"
STATE = "INFO [lockbasedtxmgr] CommitLostBlock -> Recommitting block [3000] to state database"
RECOMMITTED = (
    "INFO [kvledger] recommitLostBlocks -> Recommitted lost blocks - firstBlockNum=7, lastBlockNum=25000, reco"
)


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([INDEX, INDEXED], LedgerRebuild("rebuilding-index", 20000, 25000)),
        ([INDEXED], LedgerRebuild("rebuilding-index", 20000)),
        ([INDEX, INDEXED, FINISHED], None),
        ([INDEX, FINISHED, RECOMMIT, STATE], LedgerRebuild("rebuilding-databases", 3000, 25000)),
        ([RECOMMIT, STATE, RECOMMITTED], None),
    ],
)
def test_unfinished_rebuild_is_read_from_a_fabric_log(lines, expected):
    assert find_rebuild(lines) == expected
