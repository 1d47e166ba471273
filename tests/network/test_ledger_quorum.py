"""A stop is checked against the voters that the ledger lists, identified by key."""

import math

import pytest

from bevel_tui.network.ledger import ledger_quorum
from bevel_tui.network.ledger.stop_rule import find_quorum_shortfall, list_paused_services
from bevel_tui.platforms.common.quorums import LedgerNode, build_consensus, count_majority
from bevel_tui.records.snapshot import LedgerMetrics

OWN = [LedgerNode("mint", "east", "mint", name, "validator") for name in "abc"]
MEMBER = LedgerNode("mint", "east", "mint", "m", "member")
FOREIGN = LedgerNode("buyer", "west", "buyer", "f", "validator", managed=False)
KEYS = {("mint", name): name for name in "abcm"}
WORKING = dict.fromkeys([*OWN, MEMBER], "working")


def count_two_thirds(total):
    return math.ceil(2 * total / 3)


def decide_stop(service, states):
    if find_quorum_shortfall([service], OWN[0], states):
        return "waits"
    return "pauses" if list_paused_services([service], OWN[0]) else "stops"


@pytest.mark.parametrize(
    ("listed", "connected", "foreign_state", "expected"),
    [
        pytest.param("abcf", "f", "unknown", "stops", id="connected partner"),
        pytest.param("abcf", "x", "unknown", "waits", id="another peer takes the partner's place"),
        pytest.param("abcf", "f", "down", "waits", id="connection outlives the partner"),
        pytest.param("abcf", None, "working", "stops", id="responding partner"),
        pytest.param("abcfx", "fx", "working", "stops", id="connected outsider"),
        pytest.param("abcfx", "f", "working", "waits", id="disconnected outsider"),
        pytest.param("abcfx", None, "working", "waits", id="unreadable connections"),
        pytest.param("abcfxy", "xy", "down", "stops", id="outsiders make up for the partner"),
        pytest.param("abcm", None, "down", "stops", id="member voted in and partner voted out"),
        pytest.param("ab", None, "working", "pauses", id="two voted out"),
    ],
)
def test_a_stop_counts_the_listed_keys(listed, connected, foreign_state, expected):
    states = {**WORKING, FOREIGN: foreign_state}
    voters = ledger_quorum.VoterList(dict.fromkeys(listed, ""), count_two_thirds, KEYS, connected=connected)
    planned = build_consensus(states, "validator", count_two_thirds)
    service, learned = ledger_quorum.apply_voter_list(planned, voters, states, states)
    assert decide_stop(service, states | learned) == expected


@pytest.mark.parametrize("facts", [{"departed": ["gone"]}, {"reports_outsiders": False}])
def test_no_stop_waits_for_a_voter_that_can_never_be_seen(facts):
    voters = ledger_quorum.VoterList({name: name for name in (*"abc", "gone")}, count_majority, KEYS, **facts)
    planned = build_consensus(OWN, "validator", count_majority)
    service, learned = ledger_quorum.apply_voter_list(planned, voters, OWN, WORKING)
    assert decide_stop(service, WORKING | learned) == "pauses"


@pytest.mark.parametrize(
    ("active", "size", "expected"), [(3, 4, "waits"), (4, 4, "stops"), (4, 5, "stops"), (0, 5, "waits")]
)
def test_raft_counts_reveal_consenters_outside_the_preset(active, size, expected):
    service, states = ledger_quorum.add_unnamed_consenters(build_consensus(OWN, "validator", count_majority), size, 3)
    figures = LedgerMetrics("east", "mint", "a", active_voters=active, voters=size)
    states |= dict.fromkeys(ledger_quorum.list_active_outsiders(service, figures), "working")
    assert decide_stop(service, WORKING | states) == expected
