"""What each piece of evidence about a node means. `test_node_histories` checks that the conclusions are safe."""

from dataclasses import dataclass

import pytest

from bevel_tui.plan.decide.start_rules.classify_nodes import (
    ClaimEvidence,
    can_skip_rules,
    classify_node,
    classify_on_channel,
    has_used_volumes,
)
from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.common.quorums import LedgerNode

NEW = ClaimEvidence()
MARKED = ClaimEvidence(is_marked=True)
BLANK = ClaimEvidence(is_blank=True)
OPENED = ClaimEvidence(is_opened=True)
MONDAY = ClaimEvidence(backup="monday")


@dataclass
class Evidence:
    """A `NodeEvidence`. By default, it is a stopped validator whose keys a complete deployment has marked."""

    claims: tuple = ()
    managed: bool = True
    can_affect_voters: bool = True
    is_orderer: bool = False
    is_current_copy: bool = False
    was_alone: bool = False
    new: bool = False
    left_out: bool = False
    marked_keys: bool = True
    stopped: bool = True
    lost_joins: tuple = ()

    @property
    def node(self):
        return LedgerNode("mill", "east", "mill", "node", "validator", self.managed)

    def was_only_voter(self):
        return self.was_alone

    def is_new(self):
        return self.new

    def is_left_out(self):
        return self.left_out

    def list_claims(self):
        assert self.managed, "another operator's claims cannot be read"
        return self.claims

    def has_marked_keys(self):
        return self.marked_keys

    def is_stopped(self):
        return self.stopped

    def has_joins(self):
        return self.is_orderer

    def is_join_lost(self, channel=None):
        return any(channel in (None, lost) for lost in self.lost_joins)


@pytest.mark.parametrize(
    ("evidence", "volume", "state"),
    [
        pytest.param(Evidence(managed=False), "kept", "running", id="another-operators"),
        pytest.param(Evidence((MONDAY,), is_current_copy=True), "kept", "starting", id="moving"),
        pytest.param(Evidence(stopped=False), "empty", "starting", id="no-claim"),
        pytest.param(Evidence((MARKED._replace(is_lost=True),)), "empty", "starting", id="lost-volume"),
        pytest.param(Evidence((MARKED, MONDAY)), "restored", "starting", id="one-restored"),
        pytest.param(Evidence((MARKED, NEW._replace(is_catching_up=True))), "replaced", "starting", id="catching-up"),
        pytest.param(Evidence((MARKED, NEW)), "kept", "starting", id="one-marked"),
        pytest.param(Evidence((BLANK,)), "empty", "starting", id="all-blank"),
        pytest.param(Evidence((BLANK, NEW)), "replaced", "starting", id="one-blank"),
        pytest.param(Evidence((NEW,), marked_keys=False), "kept", "starting", id="nothing-marked"),
        pytest.param(Evidence((NEW,), marked_keys=False, lost_joins=("main",)), "replaced", "starting", id="join-lost"),
        pytest.param(Evidence((NEW,), new=True), "kept", "starting", id="first-volume"),
        pytest.param(Evidence(new=True), "empty", "starting", id="no-first-volume"),
        pytest.param(Evidence((NEW,), stopped=False), "replaced", "running", id="runs-on-a-new-volume"),
        pytest.param(Evidence((NEW,), stopped=False, is_orderer=True), "replaced", "starting", id="may-need-a-join"),
        pytest.param(Evidence((MARKED,), stopped=False, is_orderer=True), "kept", "running", id="joined"),
        pytest.param(Evidence((MARKED,), left_out=True), "kept", "stopped", id="left-out"),
    ],
)
def test_the_claims_and_workloads_show_a_nodes_volume_and_state(evidence, volume, state):
    copy = classify_node(evidence)
    assert (copy.volume, copy.state) == (volume, state)


def test_a_node_is_as_new_as_its_latest_backup():
    assert classify_node(Evidence((MONDAY, ClaimEvidence(backup="tuesday")))).backup == "tuesday"


@pytest.mark.parametrize(
    ("evidence", "has_one_validator", "can_skip"),
    [
        pytest.param(Evidence((MARKED,)), True, True, id="kept"),
        pytest.param(Evidence(), False, False, id="empty"),
        pytest.param(Evidence(left_out=True), False, True, id="stays-stopped"),
        pytest.param(Evidence(can_affect_voters=False), False, True, id="empty-peer"),
        pytest.param(Evidence((MONDAY,), can_affect_voters=False), False, False, id="restored-peer"),
        pytest.param(Evidence((OPENED,)), False, True, id="resumes"),
        pytest.param(Evidence((OPENED,)), True, False, id="resumes-beside-a-sole-validator"),
        pytest.param(Evidence((OPENED,), is_orderer=True), False, False, id="orderer"),
        pytest.param(Evidence((OPENED,), was_alone=True), False, False, id="once-alone"),
        pytest.param(Evidence((OPENED, NEW)), False, False, id="one-claim-unused"),
        pytest.param(Evidence((OPENED._replace(is_catching_up=True),)), False, False, id="catching-up"),
    ],
)
def test_the_rules_are_skipped_unless_one_node_starts_on_doubtful_data(evidence, has_one_validator, can_skip):
    others = [Evidence((MARKED,)), Evidence(managed=False)]
    assert can_skip_rules([*others, evidence], has_one_validator=has_one_validator) is can_skip


@pytest.mark.parametrize(("claim", "expected"), [(NEW, False), (MARKED, True), (MONDAY, True)])
def test_one_marked_or_restored_claim_shows_that_the_network_has_run(claim, expected):
    assert has_used_volumes([Evidence(managed=False), Evidence((NEW, claim))]) is expected


FILES = {"main": ChainPosition(6, "aa")}


@pytest.mark.parametrize(
    ("before", "reported", "positions", "options", "after"),
    [
        pytest.param("replaced starting", {"main": 7}, None, {}, "replaced running 7", id="reports-it"),
        pytest.param("replaced starting", {"side": 7}, None, {}, "empty starting 0 needs_join", id="reports-another"),
        pytest.param("kept running", {"side": 7}, FILES, {}, "kept running None", id="kept-but-not-reported"),
        pytest.param("kept starting", None, FILES, {}, "kept starting 5", id="files"),
        pytest.param("empty starting", None, FILES, {}, "restored starting 5", id="gets-a-copy"),
        pytest.param("restored starting", None, {"main": ChainPosition()}, {}, "empty starting 0", id="partial-files"),
        pytest.param("kept starting", None, {"main": ChainPosition()}, {}, "kept starting 0", id="no-block-yet"),
        pytest.param("restored starting", None, {}, {}, "restored starting 0 needs_join", id="not-in-its-files"),
        pytest.param("empty starting", None, None, {}, "empty starting 0 needs_join", id="no-files"),
        pytest.param(
            "replaced starting", None, None, {"lost_joins": ("main",)}, "empty starting 0 needs_join", id="join-lost"
        ),
        pytest.param("restored starting", None, None, {"lost_joins": ("main",)}, "restored starting None", id="unread"),
        pytest.param("replaced starting", None, None, {"lost_joins": ("side",)}, "replaced starting None", id="other"),
        pytest.param(
            "replaced starting", None, None, {"stopped": False}, "replaced starting None may_be_voting", id="silent"
        ),
        pytest.param("replaced stopped", None, None, {"stopped": False}, "replaced running None", id="silent-left-out"),
    ],
)
def test_a_report_or_the_files_give_a_nodes_block_on_a_channel(before, reported, positions, options, after):
    evidence = Evidence(is_orderer=True, **options)
    copy = classify_on_channel(
        evidence, LedgerCopy(evidence.node, *before.split()), "main", reported, lambda: positions
    )
    flags = [name for name in ("needs_join", "may_be_voting") if getattr(copy, name)]
    assert " ".join([copy.volume, copy.state, str(copy.block), *flags]) == after


@pytest.mark.parametrize(("last_hash", "hashes"), [("aa", ((5, "aa"),)), ("", ())])
def test_only_a_known_last_hash_is_compared(last_hash, hashes):
    evidence = Evidence((MONDAY,))
    positions = {"": ChainPosition(6, last_hash)}
    assert classify_on_channel(evidence, classify_node(evidence), "", None, lambda: positions).hashes == hashes
