"""No quorum may form without the newest block, unless the user has been told who may hold it."""

import itertools
import random
from collections import Counter
from dataclasses import replace

import pytest

from bevel_tui.plan.decide.newest_block import check_start
from bevel_tui.plan.decide.start_verdict import LedgerCopy
from bevel_tui.platforms.common.quorums import LedgerNode, build_consensus, count_majority


def make_node(name):
    """Names that start with v are voters, and those that start with x belong to a partner."""
    return LedgerNode("mill", "east", "mill", name, "voter" if name[0] == "v" else "holder", name[0] != "x")


def kept(name, block, state="running", **fields):
    return LedgerCopy(make_node(name), "kept", state, block, **fields)


def restored(name, block, backup="monday"):
    return LedgerCopy(make_node(name), "restored", "starting", block, backup, position=block)


def empty(name):
    return LedgerCopy(make_node(name), "empty", "starting", 0)


def check(channel, copies, stage_size=99):
    count_needed = count_majority if channel else lambda total: -(-2 * total // 3)
    service = build_consensus([copy.node for copy in copies], "voter", count_needed, channel)
    return check_start(service, copies, stage_size)


def summarize(verdict):
    def join(copies):
        return " ".join(copy.node.release for copy in copies)

    stages = [f"{join(stage.voters)} after {join(stage.awaited)}" for stage in verdict.stages]
    return "; ".join([f"{verdict.danger}: {join(verdict.holders)}", *stages] if verdict.danger else stages)


EQUAL = [restored("v1", 5), restored("v2", 5), restored("v3", 5)]
EMPTY = [empty(f"v{number}") for number in range(1, 5)]
FIRST = replace(EQUAL[0], dependents=frozenset({make_node("v2").id}))
PARTNER = kept("x", None)


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([empty("v1"), kept("v2", 9), kept("v3", 9), PARTNER], ""),
        ([empty("v1"), kept("v2", None), kept("v3", None), kept("p", None)], ""),
        ([empty("v1"), kept("v2", 4), kept("v3", 9)], "v1 after v2 v3"),
        ([empty("v1"), kept("v2", 4, has_leader=False), kept("v3", None)], "unknown-height: v3; v1 after v2"),
        ([*EQUAL[:2], kept("v3", 9), kept("p", 9)], "v2 after v3 v1"),
        ([*EQUAL[:2], kept("v3", 5)], "v2 after v3 v1"),
        ([*EQUAL[:2], kept("v3", None, "starting")], "v2 after v3 v1"),
        ([*EQUAL[:2], kept("v3", 2)], ""),
        ([*EQUAL[:2], kept("v3", 8), kept("p", 9)], "peer-ahead: p; v2 after v3 v1"),
        ([*EQUAL[:2], kept("v3", None, "starting"), kept("p", 9)], "unknown-height: p v3; v2 after v3 v1"),
        ([EQUAL[0], *(kept(name, None, is_unreachable=True) for name in ("v2", "v3"))], "unknown-height: v2 v3"),
        ([EQUAL[0], LedgerCopy(make_node("v2"), "restored"), EQUAL[2], kept("p", 9)], "peer-ahead: p; v3 after v1"),
        ([*EQUAL, kept("x", 6)], "peer-ahead: x"),
        ([kept("v1", 3), restored("p", 5)], "other-branch: p"),
        ([restored("v1", 7), kept("v2", 3), kept("v3", 5)], "other-branch: v1"),
        ([kept("v1", 9, hashes=((5, "aa"),)), replace(restored("p", 5), hashes=((5, "bb"),))], "other-branch: p"),
        ([kept("v1", 9, hashes=((5, "aa"),)), replace(restored("p", 5), hashes=((5, "aa"),))], ""),
        ([kept("v1", 9), replace(restored("p", 5), hashes=((5, "aa"),))], ""),
        ([FIRST, kept("v2", None, "starting"), kept("v3", None, "starting")], "unknown-height: v2; v1 after v2 v3"),
        ([FIRST, kept("v2", 9, "starting"), kept("v3", 9, "starting")], ""),
        ([*EMPTY[:2], kept("v3", 9)], "v2 after v3 v1"),
        ([*EMPTY[:2], restored("v3", 9)], "v2 after v3 v1"),
        ([*EQUAL, restored("p", 4), restored("q", None), empty("r")], ""),
        ([*EQUAL, restored("p", None, "tuesday")], "unknown-height: p"),
        ([*EQUAL, restored("p", 6, "tuesday")], "peer-ahead: p"),
        ([*EQUAL, kept("p", 6, "stopped")], "holder-ahead: p"),
        ([*EQUAL, kept("p", None, "starting"), PARTNER], "unknown-height: p x"),
        ([restored("v1", None), *EQUAL[1:]], "unequal-copies: v1 v2 v3"),
        ([*EMPTY, kept("p", 1)], "empty-quorum: p"),
        ([*EMPTY, empty("p")], ""),
    ],
)
def test_orderers(copies, expected):
    assert summarize(check("trade", copies)) == expected


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([empty("v1"), kept("v2", 8), kept("v3", 9), kept("v4", 9), PARTNER], ""),
        ([*EMPTY, kept("m", 9)], "v3 v4 after v1 v2"),
        ([*EMPTY, kept("m", None, "starting")], "v3 v4 after v1 v2 m"),
        ([*EMPTY, PARTNER], "unknown-height: x; v3 v4 after v1 v2"),
        ([*EMPTY, empty("m")], ""),
        ([*EMPTY, kept("m", 9, "stopped")], "empty-quorum: m"),
        ([*EMPTY[:2], kept("v3", 8), kept("v4", 9)], "v2 after v3 v4 v1"),
        ([replace(EMPTY[0], is_sole_founder=True), *EMPTY[1:], kept("m", 9)], "empty-quorum: m"),
        ([LedgerCopy(make_node("v1"), "replaced", "running", 8), *EMPTY[1:], kept("m", 9)], "v3 v4 after v1 v2"),
        ([*EQUAL, restored("v4", 7), restored("m", 6)], "v2 v3 after v4 v1"),
        ([*EMPTY[:2], kept("v3", 4), kept("v4", None, "stopped")], "unknown-height: v4"),
        ([empty("v1"), kept("m", 9)], "empty-quorum: m"),
        ([empty("v1"), PARTNER], "empty-quorum: x"),
        ([restored("v1", 8), kept("m", 9)], "holder-ahead: m"),
        ([restored("v1", 9), kept("m", 9)], ""),
        ([restored("v1", None)], ""),
        ([restored("v1", None), kept("m", 9)], "unknown-height: m"),
    ],
)
def test_validators(copies, expected):
    assert summarize(check("", copies)) == expected


def test_a_ledger_without_readable_heights_goes_by_the_backup():
    voters = [restored(f"v{number}", None) for number in range(3)]
    assert summarize(check("", [*voters, restored("v3", None)], 0)) == ""
    assert summarize(check("", [*voters, kept("v3", None)], 0)) == "unknown-height: v3"


def draw_disaster(rng, channel):
    """Return the copies as the rule sees them, and each node's true block. Blocks differ by more than a live lag."""
    total = rng.randint(1, 7)
    needed = count_majority(total) if channel else -(-2 * total // 3)
    committers = rng.sample(range(total), needed)
    blocks = {f"v{number}": 50 if number in committers else rng.choice([30, 40, 50]) for number in range(total)}
    blocks |= {name: rng.choice([30, 40, 50]) for name in rng.sample(["m", "n", "x"], rng.randint(0, 3))}
    loss_rate = rng.random()
    copies = []
    for name in blocks:
        if name == "x":
            copies.append(PARTNER)
        elif rng.random() > loss_rate:
            is_stopped = rng.random() < 0.2
            copies.append(kept(name, None, "starting") if is_stopped else kept(name, blocks[name]))
        else:
            blocks[name] = rng.choice([0, 10, 20])
            copies.append(restored(name, blocks[name]) if blocks[name] else empty(name))
    return copies, blocks


def find_forking_quorum(verdict, blocks):
    """Play the stages, in which nodes only catch up when they must. Return a quorum without the newest block."""
    newest = max(blocks.values())
    blocks = dict(blocks)
    delayed = {voter for stage in verdict.stages for voter in stage.voters}
    for stage in (None, *verdict.stages):
        if stage is not None:
            names = [copy.node.release for copy in stage.awaited]
            assert delayed.isdisjoint(stage.awaited), "a stage waits for a later one"
            target = max(verdict.block, *(blocks[name] for name in names))
            sources = [copy for copy in (verdict.voters if verdict.is_raft else verdict.copies) if copy not in delayed]
            assert target <= max(blocks[copy.node.release] for copy in sources), "no running node has the block"
            assert not verdict.is_raft or len(sources) >= verdict.service.quorum.needed, "Raft has no leader"
            blocks |= dict.fromkeys(names, target)
            delayed -= set(stage.voters)
        started = [voter.node.release for voter in verdict.voters if voter not in delayed]
        for quorum in itertools.combinations(started, verdict.service.quorum.needed):
            if all(blocks[name] < newest for name in quorum):
                return quorum
    return None


@pytest.mark.parametrize("channel", ["", "trade"])
def test_no_quorum_forms_without_the_newest_block(channel):
    outcomes = Counter()
    for seed in range(3000):
        copies, blocks = draw_disaster(random.Random(seed), channel)
        verdict = check(channel, copies)
        outcomes[verdict.danger or bool(verdict.stages)] += 1
        survivors = {copy.node for copy in copies if copy.volume == "kept"}
        if verdict.danger is None:
            assert find_forking_quorum(verdict, blocks) is None, (seed, blocks, summarize(verdict))
        else:
            assert not verdict.service.quorum.is_met(survivors), (seed, "a minority needs no consent")
        if verdict.danger != "unequal-copies":
            assert all(holder.block is None or holder.block > verdict.block for holder in verdict.holders), seed
    assert min(outcomes[outcome] for outcome in (True, False, "empty-quorum", "unknown-height")) > 20, outcomes
