"""The dangers, holders and stages that the rules name. `test_small_worlds` checks that they are safe."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.start_rules.bft_rule import check_bft_start
from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger
from bevel_tui.plan.decide.start_rules.raft_rule import check_raft_start
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, build_consensus, count_majority


def make_node(name):
    """Names that start with v are voters, and those with an x belong to another operator."""
    return LedgerNode("mill", "east", "mill", name, "voter" if name[0] == "v" else "holder", "x" not in name)


def kept(name, block, state="running", **fields):
    return LedgerCopy(make_node(name), "kept", state, block, **fields)


def restored(name, block, backup="monday", **fields):
    return LedgerCopy(make_node(name), "restored", "starting", block, backup, position=block, **fields)


def empty(name, **fields):
    return LedgerCopy(make_node(name), "empty", "starting", 0, **fields)


def check(channel, copies, *, has_heights=True, has_grown=False, **options):
    """If the ledger `has_grown`, the first node was once its only voter."""
    count_needed = count_majority if channel else lambda total: -(-2 * total // 3)
    service = build_consensus([copy.node for copy in copies], "voter", count_needed, channel)
    former = [NodeQuorum(1, (copies[0].node,))] if has_grown else []
    ledger = KnownLedger(service, copies, former, has_heights=has_heights)
    return check_raft_start(ledger) if channel else check_bft_start(ledger, **options)


def summarize(verdict):
    def join(copies):
        return " ".join(copy.node.release for copy in copies)

    stages = []
    for stage in verdict.stages:
        stages.append(f"{join(stage.voters)} after {'a new block on ' * stage.needs_new_block}{join(stage.awaited)}")
    return "; ".join([f"{verdict.danger}: {join(verdict.holders)}", *stages] if verdict.danger else stages)


EQUAL = [restored("v1", 5), restored("v2", 5), restored("v3", 5)]
EMPTY = [empty(f"v{number}") for number in range(1, 5)]
FIRST = replace(EQUAL[0], dependents=frozenset({make_node("v2").id}))
PARTNER = kept("x", None)


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([empty("v1"), kept("v2", 9), kept("v3", 9), PARTNER], ""),
        ([empty("v1"), kept("v2", None), kept("v3", None), kept("p", None)], "unknown-height: v2 v3 p"),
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
        ([restored("v1", 5, is_torn=True), kept("v2", 9), kept("v3", 9)], "torn-log: v1"),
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
        ([*EMPTY, kept("m", 9, "stopped")], "empty-quorum: m; v3 v4 after v1 v2"),
        ([*EMPTY[:2], kept("v3", 8), kept("v4", 9)], "v2 after v3 v4 v1"),
        ([LedgerCopy(make_node("v1"), "replaced", "running", 8), *EMPTY[1:], kept("m", 9)], "v3 v4 after v1 v2"),
        ([*EQUAL, restored("v4", 7), restored("m", 6)], "v3 after v4 v1 v2"),
        ([*EMPTY[:2], kept("v3", 4), kept("v4", None, "stopped")], "unknown-height: v4; v2 after v3 v1"),
        ([empty("v1"), kept("m", 9)], "empty-quorum: m"),
        ([empty("v1"), PARTNER], "empty-quorum: x"),
        ([restored("v1", 8), kept("m", 9)], "holder-ahead: m"),
        ([restored("v1", 9), kept("m", 9)], ""),
        ([restored("v1", None)], ""),
        ([restored("v1", None), kept("m", 9)], "holder-ahead: m"),
    ],
)
def test_validators(copies, expected):
    assert summarize(check("", copies)) == expected


def test_a_ledger_without_readable_heights_goes_by_the_backup():
    voters = [restored(f"v{number}", None) for number in range(3)]
    assert summarize(check("", [*voters, restored("v3", None)], has_heights=False)) == ""
    later = restored("v3", None, "tuesday")
    assert summarize(check("", [*voters, later], has_heights=False)) == "unknown-height: v3"
    assert summarize(check("", [*voters, kept("v3", None)], has_heights=False)) == "unknown-height: v3"


SURVIVORS = [kept("v2", 9, is_outdated=False), kept("v3", 9, is_outdated=False)]
JOINING = [empty(f"v{number}", needs_join=True) for number in range(1, 4)]


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([JOINING[0], *SURVIVORS], ""),
        ([replace(JOINING[0], is_outdated=True), *SURVIVORS], "former-quorum: v2 v3; v1 after v2 v3"),
        ([JOINING[0], kept("v2", None, "starting"), kept("v3", None, "starting")], "v1 after v2 v3"),
        ([restored("v1", 5, is_outdated=False), *SURVIVORS], ""),
        ([restored("v1", 5, is_outdated=True), *SURVIVORS], "outdated-volume: v1"),
        ([restored("v1", 5, is_outdated=True), JOINING[1], kept("v3", None, "stopped")], "outdated-volume: v1"),
        ([restored("v1", 5), *SURVIVORS], "former-quorum: v2 v3; v1 after v2 v3"),
        ([restored("v1", 5, is_outdated=True), *JOINING[1:]], "v3 after v1 v2"),
        ([restored("v1", 5, is_outdated=True), *JOINING[1:], kept("p", 9)], "peer-ahead: p; v3 after v1 v2"),
    ],
)
def test_orderers_of_a_channel_that_has_grown(copies, expected):
    assert summarize(check("trade", copies, has_grown=True)) == expected


FOUNDER = empty("v1", was_only_voter=True)
OTHERS = [kept(f"v{number}", 9) for number in (2, 3, 4)]


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([FOUNDER, *EMPTY[1:], kept("m", 9)], "empty-quorum"),
        ([FOUNDER, *OTHERS], "former-quorum"),
        ([restored("v1", 5), *OTHERS], "former-quorum"),
        ([restored("v1", 5, is_outdated=False), *OTHERS], None),
        ([kept("v1", 9), empty("v2"), *OTHERS[1:]], None),
    ],
)
def test_a_sole_founder_is_a_quorum_until_it_has_seen_the_others_join(copies, expected):
    assert check("", copies, has_grown=True).danger == expected


HIDDEN = [kept(f"vx{number}", None) for number in (1, 2, 3)]


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        ([empty("v1"), *HIDDEN, kept("m", 9)], "v1 after a new block on m"),
        ([empty("v1"), *HIDDEN, empty("m")], "v1 after a new block on m"),
        ([empty("v1"), *HIDDEN], "unknown-height: vx1 vx2 vx3"),
        ([empty("v1"), *HIDDEN, kept("m", 9, is_stalled=True)], "unknown-height: vx1 vx2 vx3"),
        ([*EMPTY[:2], kept("v3", 9, is_stalled=True), HIDDEN[0]], "v2 after a new block on v3 v1"),
        ([*EMPTY[:2], kept("v3", 9), kept("vx", None, is_unreachable=True)], "unknown-height: vx; v2 after v3 v1"),
    ],
)
def test_hidden_validators_only_count_after_a_new_block(copies, expected):
    assert summarize(check("", copies)) == expected


def test_a_consent_replaces_the_wait_for_a_new_block():
    verdict = check("", [empty("v1"), *HIDDEN, kept("m", 9)], may_await_block=False)
    assert summarize(verdict) == "unknown-height: vx1 vx2 vx3"
