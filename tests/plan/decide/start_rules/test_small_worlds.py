"""No start without consent may fork any small world, and the everyday worlds need no consent."""

from collections import Counter
from functools import partial

import pytest

from bevel_tui.plan.decide.start_rules.known_ledger import KnownLedger
from tests.plan.decide.start_rules import ledger_model
from tests.plan.decide.start_rules.ledger_model import Start
from tests.plan.decide.start_rules.small_worlds import (
    EMPTY,
    HIDDEN,
    Family,
    ask_rule,
    foreign,
    list_families,
    list_forks,
    list_worlds,
    restored,
    resuming,
    running,
    stopped,
)
from tests.sampling import repeat_unless

FAMILIES = [family for size in (1, 2, 3, 4) for family in list_families(size)]
#: BFT first tolerates a fault with four voters. Raft does with three, and each kind of history exists with three.
LARGE_FAMILIES = {"blind-4", "bft-4", "bft-4-from-4+1", "bft-4-from-4+0-via-1-recorded", "raft-4-from-4+1"}


@pytest.mark.parametrize(
    "family", repeat_unless(FAMILIES, lambda family: family.size < 4 or str(family) in LARGE_FAMILIES), ids=str
)
def test_no_start_without_consent_can_fork(family):
    counts = Counter()
    assert next(list_forks(family, counts=counts), None) is None
    assert counts["worlds"]


class StoppedSurvivors(KnownLedger):
    """Takes a stopped voter for one that passes on its blocks."""

    def _is_newest_known(self, synced):
        return self.has_witness(self.voters) or super()._is_newest_known(synced)


class HiddenSurvivors(KnownLedger):
    """Takes a voter that we may not ask for one that is running with the newest block."""

    def list_missed_holders(self, started, *arguments):
        hidden = [voter for voter in self.voters if voter.is_silent and not voter.node.managed]
        visible = [voter for voter in started if voter not in hidden]
        return [holder for holder in super().list_missed_holders(visible, *arguments) if holder not in hidden]


class RecordedVotersOnly(KnownLedger):
    """Ignores the validators that a chain had between the genesis and today."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **{**options, "passing": ()})


def list_views(forks):
    return [fork.split("[")[1].removesuffix("] at ") for fork in forks]


def describe(*view):
    return ", ".join(map(str, view))


def test_the_check_finds_a_stopped_validator_that_counts_as_a_survivor():
    family = Family("bft", 4, (EMPTY, running(10), stopped(None)), [()])
    forks = list_forks(family, partial(ask_rule, ledger_type=StoppedSurvivors))
    assert describe(EMPTY, EMPTY, running(10), stopped(None)) in list_views(forks)


def test_the_check_finds_hidden_validators_that_count_as_survivors():
    family = Family("bft", 6, (EMPTY, running(10), HIDDEN), [()])
    forks = list_forks(family, partial(ask_rule, ledger_type=HiddenSurvivors))
    assert describe(EMPTY, EMPTY, running(10), running(10), HIDDEN, HIDDEN) in list_views(forks)


def test_the_check_finds_a_quorum_of_validators_that_were_never_recorded():
    family = Family("bft", 4, (running(20), restored(10)), [()], founders=1, middle=3)
    forks = list_forks(family, partial(ask_rule, ledger_type=RecordedVotersOnly))
    assert describe(running(20), restored(10), restored(10), running(20)) in list_views(forks)


@pytest.mark.parametrize("returning", [restored(10), EMPTY], ids=str)
def test_the_check_finds_a_validator_that_was_alone_between_two_equal_sets(returning):
    family = Family("bft", 4, (running(20), returning), [()], founders=4, middle=1, is_recorded=False)
    assert describe(returning, *[running(20)] * 3) in list_views(list_forks(family))
    assert not list(list_forks(family._replace(is_recorded=True)))


def test_the_check_finds_an_orderer_that_rejoins_from_block_0():
    family = Family("raft", 3, (EMPTY, running(20)), [()], founders=1)
    assert describe(EMPTY, running(20), running(20)) in list_views(list_forks(family, joins_from_genesis=True))


UP, OLD, UNREAD, OTHERS = running(20), restored(10), resuming(None), foreign(20)
EVERYDAY = {
    "one of three orderers loses its volume": (Family("raft", 3), (EMPTY, UP, UP, UP, HIDDEN)),
    "one of three orderers is restored": (Family("raft", 3), (OLD, UP, UP, UP)),
    "one operator replaces its only orderer": (Family("raft", 3), (EMPTY, OTHERS, OTHERS, HIDDEN)),
    "one of five orderers is lost while another is down": (Family("raft", 5), (EMPTY, UP, UP, UP, running(None))),
    "two of three orderers are restored": (Family("raft", 3), (OLD, OLD, UP, UP, OLD, restored(None))),
    "two of three orderers lose their volumes": (Family("raft", 3), (EMPTY, EMPTY, UP, UP, EMPTY)),
    "all orderers and peers are restored": (Family("raft", 3), (OLD, OLD, OLD, OLD, restored(None))),
    "a stopped channel resumes without one volume": (Family("raft", 3), (EMPTY, UNREAD, UNREAD, UNREAD)),
    "the first orderer loses its volume after growth": (Family("raft", 3, founders=1), (EMPTY, UP, UP, UP)),
    "two orderers lose their volumes after growth": (Family("raft", 3, founders=1), (EMPTY, EMPTY, UP, UP)),
    "two orderers are restored after growth": (
        Family("raft", 3, founders=1),
        (restored(20), restored(20), running(30)),
    ),
    "one of four validators loses its volume": (Family("bft", 4), (EMPTY, UP, UP, UP, HIDDEN)),
    "the same without permission for port forwards": (Family("bft", 4), (EMPTY, *[running(None)] * 3)),
    "a cluster with two of six validators is lost": (Family("bft", 6), (EMPTY, EMPTY, UP, UP, UP, UP, HIDDEN)),
    "two clusters with four of six validators are lost": (Family("bft", 6), (OLD, OLD, EMPTY, EMPTY, UP, UP)),
    "only a member survives": (Family("bft", 4), (EMPTY, EMPTY, EMPTY, EMPTY, UP)),
    "all validators are restored from a busy chain": (Family("bft", 4), (OLD, OLD, OLD, restored(20), OLD)),
    "a stopped chain resumes without one volume": (Family("bft", 4), (EMPTY, UNREAD, UNREAD, UNREAD, UNREAD)),
    "one operator replaces its only validator": (Family("bft", 4), (EMPTY, OTHERS, OTHERS, OTHERS, HIDDEN)),
    "one operator with a token and a second validator": (Family("bft", 6), (EMPTY, UP, *[HIDDEN] * 4)),
    "one operator with a token and a member": (Family("bft", 4), (EMPTY, HIDDEN, HIDDEN, HIDDEN, UP)),
    "one operator with a token loses its cluster": (Family("bft", 6), (EMPTY, EMPTY, *[HIDDEN] * 4, EMPTY)),
    "two founders of four lose their volumes after growth": (Family("bft", 6, founders=4), (EMPTY, EMPTY, *[UP] * 4)),
    "a later validator loses its volume after growth": (Family("bft", 4, founders=1), (UP, EMPTY, UP, UP, HIDDEN)),
    "two later validators are restored after growth": (Family("bft", 4, founders=1, middle=3), (UP, OLD, OLD, UP)),
    "a validator that was never alone is restored after a shrinking": (
        Family("bft", 4, founders=4, middle=1, is_recorded=True),
        (UP, OLD, UP, UP),
    ),
    "one operator with a token after growth": (Family("bft", 6, founders=4), (EMPTY, UP, *[HIDDEN] * 4)),
    "an orderer loses its volume after a replacement": (
        Family("raft", 3, founders=2, departed=1),
        (EMPTY, UP, UP, HIDDEN),
    ),
    "one of four stewards loses its volume": (Family("blind", 4), (EMPTY, *[running(None)] * 3)),
    "all stewards are restored from one backup": (Family("blind", 4), (restored(None),) * 4),
}


@pytest.mark.parametrize(("family", "view"), EVERYDAY.values(), ids=EVERYDAY)
def test_an_everyday_recovery_finishes_without_consent(family, view):
    start = ask_rule(family, view)
    assert start is not None
    ledger = family.build_ledger()
    worlds = list(list_worlds(family, view, start))
    assert not any(ledger_model.find_fork(ledger, world, start) for world in worlds)
    # On an ordinary day, the hidden nodes are working, and no hidden member is the only one with the newest block.
    healthy = []
    for world in worlds:
        newest = max(node.height for node in world)
        sources = [node for index, node in enumerate(world) if index < family.size or view[index].block is not None]
        if all(node.is_up for node in world) and any(node.height == newest for node in sources):
            healthy.append(world)
    assert all(ledger_model.can_finish(ledger, world, start) for world in healthy)
    assert healthy


def test_a_validator_that_can_see_no_other_node_cannot_start_safely():
    family = Family("bft", 4, (EMPTY, HIDDEN), [()])
    forks = list_forks(family, lambda family, view: Start())
    assert describe(EMPTY, HIDDEN, HIDDEN, HIDDEN) in list_views(forks)
