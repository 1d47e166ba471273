"""The keys of a node that may vote are only deleted if the ledger's own list of members shows what that does.

This covers a network's own chain, whose list may have been changed by hand, and a joined one, whose list the partners keep.
"""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.changes.membership import list_memberships
from bevel_tui.plan.decide.removals.dropped_nodes import select_removed
from bevel_tui.plan.decide.removals.joined_validators import list_lost_validators, list_replaced_validators
from bevel_tui.plan.decide.removals.unknown_voters import (
    list_possible_voters,
    list_unread_lists,
    list_unverified_removals,
)
from bevel_tui.plan.observed.ledger_members import LedgerMembers
from bevel_tui.platforms.common.membership import OTHER_CHAIN, Member
from bevel_tui.records.effects import Effect
from tests.plan.decide.moves.editable_model import DENIED, EditableModel, deploy, make_pod
from tests.plan.decide.removals.shrinking_networks import (
    FABRIC_PAIR,
    IMPOSSIBLE,
    JOINED,
    NEW_LEDGER,
    PAIR,
    TRIO,
    UNRELATED,
    list_as_validators,
    list_sentences,
    plan_removal,
    vote_in,
)

GAMMA = Member("gamma", "member-gamma-1")
UNKNOWN = (
    "without gamma/member-gamma-1, the ledger might stop permanently: its list of validators cannot be checked, and may "
    "have been changed manually"
)
OTHER_GENESIS = Effect(code=OTHER_CHAIN)


def deploy_with_pod(network):
    model = deploy(network)
    model.add("east", make_pod("alpha-bes", "node"))
    return model


def list_removal_risks(proposal):
    return list_unverified_removals(proposal, select_removed(proposal))


@pytest.mark.parametrize(
    ("earlier", "is_risk"),
    [
        pytest.param(UNRELATED, True, id="unrelated-effect"),
        pytest.param(Effect(kind="warning", name="quorum"), True, id="a-warning-asks-for-nothing"),
        pytest.param(Effect(kind="risk", name="quorum"), False, id="already-at-risk"),
        pytest.param(NEW_LEDGER, False, id="new-ledger"),
        pytest.param(IMPOSSIBLE, False, id="impossible-edit"),
    ],
)
def test_dropping_a_member_is_a_risk_while_running_nodes_do_not_show_their_list(earlier, is_risk):
    effects = list_removal_risks(deploy_with_pod(TRIO).plan(PAIR).add_effects([UNRELATED, earlier]))
    assert [(effect.kind, effect.name, effect.reason) for effect in effects] == (
        [("risk", "quorum", UNKNOWN)] if is_risk else []
    )


def test_a_deployment_that_drops_no_node_needs_no_list():
    assert list_removal_risks(deploy_with_pod(TRIO).plan()) == []
    assert list_removal_risks(EditableModel(TRIO).plan()) == []


def test_possible_voters_are_this_operators_nodes_with_a_role_that_the_list_can_hold():
    besu, fabric = plan_removal(deploy(TRIO), "gamma"), plan_removal(deploy(FABRIC_PAIR))
    assert list_possible_voters(besu.former_state, besu.plan.steps) == [GAMMA]
    assert list_possible_voters(fabric.former_state, fabric.plan.steps) == [Member("alpha", "orderer1")]


def count_unread_lists(proposal, voters=(GAMMA,), **changes):
    facts = proposal.former_state
    memberships = [replace(membership, **changes) for membership in list_memberships(facts)]
    return len(list_unread_lists(proposal, facts, voters, memberships))


@pytest.mark.parametrize(
    ("lists", "forbidden", "count"),
    [
        pytest.param({"validators": {"0x1": ""}}, None, 0, id="read"),
        pytest.param({"others": {"0x1": ""}}, None, 1, id="only-another-list-was-read"),
        pytest.param({"validators": {"0x1": ""}}, "north", 1, id="a-voters-key-is-hidden"),
        pytest.param({"validators": {"0x1": ""}}, "east", 0, id="another-nodes-key-is-hidden"),
    ],
)
def test_a_list_is_only_useful_together_with_the_keys_of_the_voters(lists, forbidden, count):
    model = deploy_with_pod(TRIO)
    model.ledger_lists = lists
    proposal = model.plan(name="read")
    model.failures[forbidden, "Secret"] = DENIED
    proposal = replace(proposal, running=model.evaluate(lambda running: running, TRIO))
    assert count_unread_lists(proposal, [GAMMA, Member("beta", "member-beta-1")]) == count


def test_no_list_is_needed_without_voters_or_for_members_that_the_ledger_does_not_list():
    proposal = deploy_with_pod(TRIO).plan(name="read")
    assert count_unread_lists(proposal, voters=[]) == 0
    assert count_unread_lists(proposal, list_name="") == 0


def test_a_ledger_that_reports_no_lists_has_none_to_check():
    proposal = deploy_with_pod(TRIO).plan(name="read")
    assert count_unread_lists(proposal) == 1
    (question,) = (each for each in proposal.running.answers if isinstance(each, LedgerMembers))
    proposal.running.answers[question] = {}
    assert count_unread_lists(proposal) == 0


@pytest.mark.parametrize(
    ("phases", "count"),
    [([], 0), (["Succeeded", "Failed"], 0), (["Succeeded", "Pending"], 1)],
    ids=["no-pods", "finished-pods", "a-pod-may-start"],
)
def test_the_records_replace_the_list_if_no_node_can_respond(phases, count):
    model = deploy(TRIO)
    model.add("west", *(make_pod("beta-bes", phase.lower(), phase) for phase in phases))
    assert count_unread_lists(model.plan(name="read")) == count


@pytest.mark.parametrize(
    ("state", "count"), [("running", 1), ("stopped", 0), ("silent", 1), ("replaced", 1), ("forgotten", 0)]
)
def test_an_unconnected_cluster_may_have_nodes_unless_it_is_known_to_have_none(state, count):
    model = deploy(TRIO)
    model.responding = () if state == "silent" else ("east",)
    if state == "stopped":
        model.uninstall("east")
    elif state == "replaced":
        model.cluster_by_context["east"] = "spare"
    forgotten = ("east",) if state == "forgotten" else ()
    assert count_unread_lists(plan_removal(model, "beta", "gamma", forgotten=forgotten)) == count


@pytest.mark.parametrize(
    ("readers", "count"),
    [(("alpha",), 1), (("gamma",), 0), (("beta",), 0)],
    ids=["reader-with-a-pod", "reader-without-a-pod", "reader-that-is-not-connected"],
)
def test_only_the_nodes_that_could_return_a_list_count(readers, count):
    proposal = plan_removal(deploy_with_pod(TRIO), "alpha", "gamma")
    assert count_unread_lists(proposal, readers=readers) == count


def deploy_as_validator():
    model = deploy_with_pod(JOINED)
    vote_in(model, "west", "member-beta-1")
    return model


def outline(effects):
    return [(effect.kind, effect.code, effect.subject, effect.consents) for effect in effects]


VALIDATOR_LOST = [("risk", "joined-as-validator", "beta/member-beta-1", {"quorum"})]
LIST_UNKNOWN = [("risk", "unknown-voters", "the ledger", {"quorum"})]


def list_removal_effects(model, *selected, **options):
    proposal = plan_removal(model, *selected, **options)
    return list_lost_validators(proposal, proposal.former_state)


def test_a_validator_of_a_joined_chain_is_stopped_with_a_warning_and_purged_with_consent():
    sentence = "the validators of the joined chain include beta/member-beta-1, so it may lose its quorum"
    stop = list_removal_effects(deploy_as_validator(), purge=False)
    assert list_sentences(stop) == [("warning", "joined-as-validator", sentence)]
    assert outline(list_removal_effects(deploy_as_validator())) == VALIDATOR_LOST
    assert list_removal_effects(deploy_as_validator(), "alpha", connected=["east", "west"]) == []


def test_members_of_a_joined_chain_are_purged_if_its_list_shows_that_they_do_not_vote():
    model = deploy_with_pod(JOINED)
    assert outline(list_removal_effects(model)) == LIST_UNKNOWN
    assert list_removal_effects(model, purge=False) == []
    list_as_validators(model, "partner")
    assert list_removal_effects(model) == []


@pytest.mark.parametrize(
    ("earlier", "if_listed", "if_unknown"),
    [(UNRELATED, [], []), (NEW_LEDGER, VALIDATOR_LOST, LIST_UNKNOWN), (OTHER_GENESIS, VALIDATOR_LOST, [])],
    ids=["ordinary-edit", "new-keys", "other-chain"],
)
def test_a_deployment_that_leaves_a_joined_chain_needs_consent_for_its_validators(earlier, if_listed, if_unknown):
    for model, expected in ((deploy_as_validator(), if_listed), (deploy_with_pod(JOINED), if_unknown)):
        assert outline(list_replaced_validators(model.plan().add_effects([UNRELATED, earlier]))) == expected


def test_a_new_ledger_takes_no_validator_from_anyone_unless_a_chain_was_joined():
    for model in (deploy_with_pod(PAIR), EditableModel(JOINED)):
        assert list_replaced_validators(model.plan().add_effects([NEW_LEDGER])) == []
