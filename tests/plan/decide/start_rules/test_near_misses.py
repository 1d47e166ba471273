"""Pairs of situations that differ in one fact, and so get different verdicts.

The model in `test_small_worlds` shows that a start is safe. It does not notice a needless refusal or a wrong explanation.
Names that start with v are voters, and those with an x belong to another operator.
"""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.start_rules.bft_rule import check_bft_start
from bevel_tui.plan.decide.start_rules.former_voters import PassingVoters
from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger
from bevel_tui.plan.decide.start_rules.raft_rule import check_raft_start, follows_former_consenters
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy, StartStage, sort_by_height
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, build_consensus, count_majority


def make_node(name):
    return LedgerNode("mill", "east", "mill", name, "voter" if name[0] == "v" else "holder", "x" not in name)


def make_quorum(needed, names):
    return NodeQuorum(needed, tuple(map(make_node, names.split())))


def kept(name, block, state="running", **fields):
    return LedgerCopy(make_node(name), "kept", state, block, **fields)


def replaced(name, block, state="running", **fields):
    return LedgerCopy(make_node(name), "replaced", state, block, **fields)


def restored(name, block, backup="monday", state="starting", **fields):
    return LedgerCopy(make_node(name), "restored", state, block, backup, **{"position": block, **fields})


def empty(name, **fields):
    return LedgerCopy(make_node(name), "empty", "starting", 0, **fields)


def list_empty(count):
    return [empty(f"v{number}") for number in range(1, count + 1)]


def make_channel(copies, *former, **options):
    service = build_consensus([copy.node for copy in copies], "voter", count_majority, "main")
    return KnownLedger(service, copies, former, **options)


def make_chain(copies, *former, **options):
    service = build_consensus([copy.node for copy in copies], "voter", lambda total: -(-2 * total // 3), "")
    return KnownLedger(service, copies, former, **options)


def join(copies):
    return " ".join(copy.node.release for copy in copies)


def summarize(verdict):
    parts = [f"{verdict.danger}: {join(verdict.holders)}"] if verdict.danger else []
    for stage in verdict.stages:
        parts.append(f"{join(stage.voters)} after {'a new block on ' * stage.needs_new_block}{join(stage.awaited)}")
    return "; ".join(parts)


TWO = [restored("v1", 5), restored("v2", 5)]
THREE = [*TWO, restored("v3", 5)]


@pytest.mark.parametrize(
    ("copies", "backup"),
    [
        pytest.param([*TWO, restored("v3", 5, "tuesday")], "tuesday", id="latest-backup"),
        pytest.param([TWO[0], kept("v2", 9), replaced("v3", 9)], "", id="one-kept-a-longer-log"),
        pytest.param([*TWO, replaced("v3", 9)], "monday", id="longer-log-on-a-new-volume"),
        pytest.param([*TWO, kept("v3", 4)], "monday", id="shorter-log"),
    ],
)
def test_a_channel_goes_back_to_a_backup_unless_an_orderer_has_kept_a_longer_log(copies, backup):
    assert check_raft_start(make_channel(copies)).rewinds_to == backup


@pytest.mark.parametrize(("count", "expected"), [(1, True), (3, False)])
def test_the_number_of_consenters_shows_whether_an_orderer_is_outdated(count, expected):
    current, first = make_quorum(2, "v1 v2 v3"), make_quorum(1, "v1")
    assert follows_former_consenters(count, current, [first]) is expected


def test_the_number_of_consenters_does_not_tell_if_a_former_set_was_as_large():
    former = [make_quorum(1, "v1"), make_quorum(2, "v1 v2 v4")]
    assert follows_former_consenters(3, make_quorum(2, "v1 v2 v3"), former) is None


@pytest.mark.parametrize(
    ("block", "other", "is_refused"),
    [
        pytest.param(5, kept("v3", 6), True, id="ahead"),
        pytest.param(5, kept("v3", 5), False, id="level"),
        pytest.param(5, replaced("v3", 6), False, id="ahead-on-a-new-volume"),
        pytest.param(5, kept("v3", None), True, id="silent"),
        pytest.param(5, kept("vx", None), False, id="another-operators"),
        pytest.param(None, kept("v3", 1), True, id="unread-backup"),
    ],
)
def test_an_outdated_volume_is_only_given_up_for_a_survivor_that_may_be_ahead(block, other, is_refused):
    verdict = check_raft_start(make_channel([restored("v1", block, is_outdated=True), empty("v2"), other]))
    assert (verdict.danger == "outdated-volume") == is_refused


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        pytest.param([*TWO, restored("v3", 3)], "v3 after v1 v2", id="older-copy-waits"),
        pytest.param([*TWO, restored("v3", 5, position="other")], "unequal-copies: v1 v2 v3", id="other-log"),
        pytest.param([restored(f"v{n}", None) for n in "123"], "unequal-copies: v1 v2 v3", id="all-unread"),
        pytest.param([restored("v1", None)], "", id="single-unread-copy"),
        pytest.param(
            [restored("v1", 5), restored("v2", 4), empty("v3"), empty("v4"), kept("v5", 9)],
            "v3 v4 after v5 v1 v2",
            id="unequal-copies-follow-a-survivor",
        ),
        pytest.param(
            [TWO[0], replaced("v2", None, "starting", may_be_voting=True), kept("v3", 9)],
            "v1 after v3 v2",
            id="a-possible-voter-cannot-wait",
        ),
        pytest.param([*TWO, restored("v3", 5, "tuesday"), restored("p", None, "tuesday")], "", id="peer-of-the-backup"),
        pytest.param([*THREE, restored("p", 6)], "peer-ahead: p", id="read-peer-of-the-backup"),
        pytest.param([*THREE, restored("p", None, state="running")], "unknown-height: p", id="peer-has-run-since"),
        pytest.param([*TWO, restored("v3", None, state="stopped")], "unknown-height: v3", id="unread-orderer"),
        pytest.param([*THREE, restored("p", None), kept("q", None)], "unknown-height: q", id="only-missed-holders"),
        pytest.param([empty("v1"), kept("p", None)], "empty-quorum: p", id="silent-peer"),
        pytest.param(
            [*list_empty(2), replaced("v3", 0), kept("p", 9)], "empty-quorum: p; v2 after v3 v1", id="block-0"
        ),
        pytest.param(
            [TWO[0], kept("v2", 5, has_leader=False), kept("v3", None), kept("p", 9)],
            "peer-ahead: p; v1 after v2",
            id="no-leader",
        ),
        pytest.param(
            [TWO[0], kept("v2", 5, has_leader=True), kept("v3", None), kept("p", 9)],
            "unknown-height: p v3; v1 after v2",
            id="the-silent-one-may-lead",
        ),
    ],
)
def test_orderers_start_in_stages_or_are_refused(copies, expected):
    assert summarize(check_raft_start(make_channel(copies))) == expected


@pytest.mark.parametrize(("is_outdated", "expected"), [(None, "v1 after v2 v3"), (False, "")])
def test_an_empty_orderer_waits_if_it_could_join_from_an_outdated_one(is_outdated, expected):
    copies = [empty("v1", needs_join=True), kept("v2", 9, is_outdated=False), kept("v3", 9, is_outdated=is_outdated)]
    assert summarize(check_raft_start(make_channel(copies, make_quorum(1, "v1")))) == expected


HIDDEN = [kept(f"vx{number}", None) for number in (1, 2, 3)]


@pytest.mark.parametrize(
    ("ledger", "expected"),
    [
        pytest.param(make_chain([kept("v1", 3), restored("m", 5)]), "other-branch: m", id="other-branch"),
        pytest.param(
            make_chain([*list_empty(4), kept("m", 9)], make_quorum(2, "v1 v2")),
            "v2 after v1; v3 after v1 v2; v4 after v1 v2 v3",
            id="groups-stay-below-the-smallest-quorum",
        ),
        pytest.param(
            make_chain([*list_empty(4), kept("m", 9), kept("n", 9, "stopped"), empty("o")]),
            "v3 v4 after v1 v2",
            id="no-wait-for-stopped-or-empty-members",
        ),
        pytest.param(make_chain([replaced("v1", 0, "starting"), kept("m", 9)]), "empty-quorum: m", id="new-volume"),
        pytest.param(
            make_chain([*list_empty(4), kept("m", 5), kept("n", 9, "stopped")]),
            "holder-ahead: n; v3 v4 after v1 v2",
            id="an-older-source",
        ),
        pytest.param(
            make_chain([empty("v1"), kept("m", None)], has_heights=False), "unknown-height: m", id="no-heights"
        ),
        pytest.param(
            make_chain([empty("v1"), kept("v2", 9, is_stalled=True), kept("v3", 9), *HIDDEN]),
            "v1 after a new block on v2 v3",
            id="one-observer-advances",
        ),
        pytest.param(
            make_chain([empty("v1"), *HIDDEN, kept("m", 9)], make_quorum(1, "v1")),
            "unknown-height: vx1 vx2 vx3",
            id="a-new-block-does-not-stop-a-former-sole-validator",
        ),
        pytest.param(
            make_chain([restored("v1", 5, is_outdated=False), *HIDDEN, kept("m", 9)], make_quorum(1, "v1")),
            "v1 after a new block on m",
            id="unless-it-has-seen-the-change",
        ),
        pytest.param(
            make_chain([empty("v1"), *HIDDEN, kept("m", 9)], make_quorum(2, "v1 vx1")),
            "v1 after a new block on m",
            id="the-new-block-needs-every-hidden-validator",
        ),
    ],
)
def test_validators_start_in_stages_or_are_refused(ledger, expected):
    assert summarize(check_bft_start(ledger)) == expected


@pytest.mark.parametrize(("voters", "expected"), [("v1 v2 v3", "v3 v4 v5 v6 m"), ("v1 v3 v4", "")])
def test_outdated_voters_may_be_a_quorum_of_a_set_that_nobody_has_recorded(voters, expected):
    survivors = [kept(f"v{number}", 9) for number in (3, 4, 5, 6)]
    passing = [PassingVoters(frozenset(map(make_node, voters.split())), 2, 0)]
    ledger = make_chain([*list_empty(2), *survivors, kept("m", 9)], passing=passing)
    assert join(ledger.list_missed_holders(ledger.voters, set(ledger.voters))) == expected


def test_only_intact_voters_witness_every_block():
    copies = [kept("v1", 9), kept("v2", 9), empty("v3"), kept("p", 9)]
    ledger = make_channel(copies)
    assert (ledger.has_witness(copies[:2]), ledger.has_witness(copies[1:])) == (True, False)


@pytest.mark.parametrize(("second", "target"), [(kept("v2", 5), 9), (kept("v2", None), 5)], ids=["witness", "silent"])
def test_voters_that_witness_every_block_can_get_the_highest_that_any_node_has(second, target):
    ledger = make_channel([kept("v1", 5), second, empty("v3"), kept("p", 9, "stopped")])
    assert ledger.choose_target(ledger.voters) == target


@pytest.mark.parametrize(("is_outdated", "expected"), [(False, "v3"), (None, "v1 v2 v3")])
def test_nodes_that_have_caught_up_with_a_current_one_are_current(is_outdated, expected):
    copies = [restored("v1", 5, is_outdated=is_outdated), empty("v2"), empty("v3")]
    outdated = make_channel(copies).select_outdated(copies, copies[:2])
    assert join(copy for copy in copies if copy in outdated) == expected


@pytest.mark.parametrize(
    ("voter", "holder", "has_heights", "is_missed"),
    [
        pytest.param(restored("v1", None), restored("m", None), False, False, id="same-backup"),
        pytest.param(restored("v1", None), restored("m", None), True, True, id="heights-could-be-read"),
        pytest.param(restored("v1", None), restored("m", None, state="running"), False, True, id="holder-runs"),
        pytest.param(restored("v1", None, state="running"), restored("m", None), False, True, id="voter-runs"),
        pytest.param(restored("v1", None), kept("m", None, "stopped"), False, True, id="holder-is-no-backup"),
    ],
)
def test_without_heights_only_unused_copies_are_ordered_by_their_backups(voter, holder, has_heights, is_missed):
    ledger = make_chain([voter, holder], has_heights=has_heights)
    assert ledger.list_missed_holders([voter], set()) == [holder] * is_missed


def list_working(*outdated):
    return [replaced(f"v{number}", 9, is_outdated=value) for number, value in enumerate(outdated, 1)]


@pytest.mark.parametrize(
    ("working", "former", "passing", "is_missed"),
    [
        pytest.param(list_working(None, None), [], False, False, id="a-quorum-works"),
        pytest.param(list_working(None, None), [make_quorum(1, "v3")], False, True, id="not-under-former-voters"),
        pytest.param(list_working(None, None), [make_quorum(1, "v1")], False, False, id="also-under-former-voters"),
        pytest.param(list_working(None, False), [make_quorum(1, "v3")], False, False, id="one-is-current"),
        pytest.param(list_working(None, None), [], True, True, id="unrecorded-voters"),
    ],
)
def test_a_silent_holder_is_ignored_if_the_ledger_continues_without_it_anyway(working, former, passing, is_missed):
    changes = [PassingVoters(frozenset(copy.node for copy in working), 2, 0)] * passing
    ledger = make_channel([*working, empty("v3"), kept("x", None)], *former, passing=changes)
    assert ("x" in join(ledger.list_missed_holders(ledger.voters, set()))) == is_missed


@pytest.mark.parametrize(
    ("copy", "is_diverging"),
    [
        pytest.param(restored("p", 10), True, id="ahead"),
        pytest.param(restored("p", 9), False, id="level"),
        pytest.param(restored("p", None), False, id="unread"),
        pytest.param(restored("p", 10, state="stopped"), False, id="stays-stopped"),
        pytest.param(replaced("p", 10, "starting"), False, id="not-restored"),
        pytest.param(restored("p", 5), False, id="no-hash"),
        pytest.param(restored("p", 6, hashes=((6, "bb"),)), False, id="block-not-reported"),
        pytest.param(restored("p", 5, hashes=((5, "bb"),)), True, id="other-hash"),
    ],
)
def test_a_restored_volume_is_on_another_branch_if_the_running_voters_contradict_it(copy, is_diverging):
    verdict = make_channel([kept("v1", 9, hashes=((5, "aa"),)), copy]).check_branches()
    assert (verdict and verdict.holders) == ((copy,) if is_diverging else None)


def test_an_orderer_cannot_wait_for_a_starting_one_that_needs_its_release_unless_it_has_yet_to_join():
    awaited = (kept("v2", 9, "starting"), kept("v3", 9))
    first = restored("v1", 5, dependents=frozenset(copy.node.id for copy in awaited))
    stage = StartStage((first,), awaited)
    assert (join(stage.list_blocked(first)), stage.list_blocked(replace(first, needs_join=True))) == ("v2", [])


@pytest.mark.parametrize(("founder", "is_empty"), [(empty("v1"), True), (restored("v1", 5), False)])
def test_a_verdict_names_its_returning_voters_and_an_empty_one_that_was_once_alone(founder, is_empty):
    founder = replace(founder, was_only_voter=True)
    verdict = check_bft_start(make_chain([empty("m"), empty("v2"), founder, kept("v3", 9)]))
    assert (join(verdict.voters), join(verdict.returning)) == ("v2 v1 v3", "v2 v1")
    assert verdict.empty_sole_voter == (founder if is_empty else None)


def test_an_empty_copy_comes_after_one_of_unknown_height():
    assert join(sort_by_height([empty("a"), restored("b", None), kept("c", 1)])) == "c b a"
