"""Whatever has happened to the nodes, a run that skips the rules or needs no consent may not fork any small world."""

import inspect
from collections import Counter
from itertools import chain, product

import pytest

from bevel_tui.plan.decide.start_rules import classify_nodes
from tests.marks import repeated
from tests.plan.decide.start_rules import ledger_model
from tests.plan.decide.start_rules.ledger_model import Start
from tests.plan.decide.start_rules.node_histories import (
    DELETED,
    EXCLUDED,
    KEPT,
    NEWEST,
    OLD,
    REFILLED,
    VOLUMES,
    Evidence,
    History,
    can_skip,
    classify,
    find_seat,
    list_families,
    list_forks,
    tell_truth,
)
from tests.plan.decide.start_rules.small_worlds import Family, ask_rule

FEW = (KEPT, DELETED, REFILLED._replace(heights=(0,)))


def choose_volumes(family):
    if family.size < 3:  # with a block after the one that changed the voters
        return (*VOLUMES, KEPT._replace(heights=(NEWEST + 10,)))
    return VOLUMES if family.size == 3 and not family.founders else FEW


def find_first_fork(family, counts=None):
    forks = list_forks(family, int(family.size == 1), choose_volumes(family), counts)
    if family.size == 2 and not family.founders:  # only a node that does not vote can be ahead of both
        forks = chain(list_forks(family, 1, FEW, counts), forks)
    return next(forks, None)


@pytest.mark.parametrize(
    "family",
    [*list_families(1), *list_families(2), *list_families(3), repeated(Family("raft", 4)), Family("bft", 4)],
    ids=str,
)
def test_no_history_forks_without_consent(family):
    counts = Counter()
    assert find_first_fork(family, counts) is None
    assert counts["worlds"]


RAFT, BFT = Family("raft", 3), Family("bft", 3)
ONE_ORDERER, ONE_VALIDATOR = Family("raft", 1), Family("bft", 1)
#: where the fault shows, a piece of `classify_nodes`, and its replacement
FAULTS = {
    "a restored volume skips the rules": (ONE_ORDERER, '<= {"kept"}', '<= {"kept", "restored"}'),
    "a lost volume counts": (ONE_VALIDATOR, " if not claim.is_lost", ""),
    "a mark outweighs a restore": (ONE_ORDERER, "any(claim.backup for", "any(claim.backup and not claim.is_marked for"),
    "a mark outweighs a staged start": (ONE_VALIDATOR, "any(claim.is_catching_up for", "any(False for"),
    "the marks on the keys are ignored": (ONE_VALIDATOR, "evidence.has_marked_keys()", "False"),
    "a lost join is ignored": (ONE_ORDERER, "evidence.is_join_lost()", "False"),
    "a new node cannot lose data": (ONE_VALIDATOR, 'volume == "replaced" and evidence.is_new()', "evidence.is_new()"),
    "an orderer resumes on a new volume": (ONE_ORDERER, " or evidence.is_orderer", ""),
    "the last validator resumes": (Family("bft", 1, founders=1, departed=1), "has_one_validator or ", ""),
    "the sole founder resumes": (Family("bft", 2, founders=1), "if copy.was_only_voter:", "if False:"),
    "an unused volume resumes": (BFT, "claim.is_opened and ", ""),
    "an interrupted stage resumes": (BFT, " and not claim.is_catching_up", ""),
    "a running orderer needs no join": (ONE_ORDERER, " and not may_need_join", ""),
    "volumes that are away are trusted": (
        Family("raft", 2),
        "LedgerCopy(evidence.node)",
        "LedgerCopy(replace(evidence.node, managed=True))",
    ),
    "stopped nodes stay stopped": (ONE_ORDERER, "evidence.is_left_out()", "evidence.is_stopped()"),
    "a silent orderer that is left out is stopped": (RAFT, 'replace(copy, state="running") if', "copy if"),
    "a silent orderer can be delayed": (Family("raft", 4), "may_be_voting=True", "may_be_voting=False"),
}


@pytest.mark.parametrize(("family", "correct", "faulty"), FAULTS.values(), ids=FAULTS)
def test_the_check_finds_a_planted_fault(monkeypatch, family, correct, faulty):
    source = inspect.getsource(classify_nodes)
    assert source.count(correct) == 1
    mutant = {"__name__": classify_nodes.__name__}
    exec(source.replace(correct, faulty), mutant)
    for name in ("can_skip_rules", "classify_node", "classify_on_channel"):
        monkeypatch.setattr(classify_nodes, name, mutant[name])
    assert find_first_fork(family)


@pytest.mark.parametrize("assumption", EXCLUDED)
def test_each_assumption_is_needed(assumption):
    forks = list_forks(BFT, volumes=(KEPT, DELETED, EXCLUDED[assumption]))
    assert EXCLUDED[assumption].name in next(forks)


def observe(family, histories):
    return [Evidence(find_seat(family, index), history) for index, history in enumerate(histories)]


def find_fork_of_resumption(family, nodes):
    """Blame the run for every node that it starts, although the model's assumption 7 excuses the intact ones."""
    world = []
    for node in nodes:
        truth = tell_truth(node.seat, node.history, is_skipped=False)
        world.append(truth._replace(is_returning=node.history.attendance == "present"))
    ledger = family.build_ledger()
    return ledger_model.find_fork(ledger, world, Start()) if ledger_model.is_possible(ledger, tuple(world)) else ""


@pytest.mark.parametrize("attendance", ["away", "left out"])
@pytest.mark.parametrize(
    "family", [RAFT, Family("raft", 3, founders=1), Family("bft", 6), Family("bft", 6, founders=1)], ids=str
)
def test_a_stopped_network_resumes_safely_without_the_founders_cluster(family, attendance):
    present = [History(KEPT, height, "stopped") for height in (OLD, NEWEST)]
    absent = [History(KEPT, height, process, attendance) for height in (OLD, NEWEST) for process in ("up", "stopped")]
    absent.append(History(DELETED, 0, "stopped", attendance))
    per_cluster = family.size // 3
    for histories in product(*[absent] * per_cluster, *[present] * (2 * per_cluster)):
        nodes = observe(family, histories)
        assert can_skip(nodes)
        assert not find_fork_of_resumption(family, nodes), histories


@pytest.mark.parametrize("family", [RAFT, Family("bft", 6)], ids=str)
def test_a_resumption_without_a_cluster_is_held_if_another_has_lost_its_volumes(family):
    clusters = [History(KEPT, NEWEST, "stopped", "away"), History(DELETED, 0, "stopped"), History(KEPT, OLD, "stopped")]
    nodes = observe(family, clusters * (family.size // 3))
    assert find_fork_of_resumption(family, nodes)
    assert not can_skip(nodes)
    start = ask_rule(family, [classify(node) for node in nodes])
    if family.kind == "raft":
        assert start is None
    else:
        assert [(stage.voters, stage.needs_new_block) for stage in start.stages] == [([1, 4], True)]


def test_a_resumption_assumes_that_no_absent_voter_runs_on_lost_data():
    histories = [History(REFILLED, 0, "up", "away"), History(KEPT, OLD, "stopped"), History(KEPT, NEWEST, "stopped")]
    nodes = observe(RAFT, histories)
    assert can_skip(nodes)
    assert find_fork_of_resumption(RAFT, nodes)
