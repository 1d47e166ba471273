"""What a run for only some organizations does to the others: stopped services, lost quorums and frozen channels."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.removals.remaining_organizations import (
    list_departure_effects,
    list_partial_changes,
    list_unfinished_departures,
    warn_about_stopped_services,
)
from bevel_tui.plan.observed.ledger_members import LedgerMembers
from bevel_tui.records.effects import Effect
from tests.plan.decide.moves.editable_model import DENIED, EditableModel, deploy, make_pod, shared_state
from tests.plan.decide.removals.shrinking_networks import (
    FABRIC_ALONE,
    FABRIC_PAIR,
    IMPOSSIBLE,
    JOINED,
    MEMBER,
    NEW_LEDGER,
    PAIR,
    TRIO,
    UNRELATED,
    VOTERS,
    list_as_validators,
    list_sentences,
    plan_removal,
    report_heights,
    spread,
    validators,
    vote_in,
)
from tests.platforms.besu.partners import BANK

ALL = ("east", "west", "north")
SLOWER = spread({"type": "besu", "block_period": 30}, validators(1), MEMBER)
WITH_PARTNER = spread({"type": "besu", "external_nodes": [BANK]}, validators(1), MEMBER)
ALL_VALIDATORS = [f"validator-{owner}{number}" for owner in ("", "beta-", "gamma-") for number in (1, 2)]
GAMMA = "gamma/validator-gamma-1 and gamma/validator-gamma-2"
NO_SPARE = (
    "afterwards, 4 of 6 validators run and the quorum is 4, so the ledger stops if any validator or its cluster fails"
)
FRAGILE = [("warning", "voters-afterwards", NO_SPARE)]


def deploy_pair():
    """The ledger returns its validators, without which no rule change is possible."""
    model = deploy(PAIR)
    list_as_validators(model, "validator-1")
    return model


def test_a_rule_change_needs_all_organizations():
    model = deploy_pair()
    assert list_partial_changes(model.plan(SLOWER)) == []
    assert list_partial_changes(model.plan(PAIR, left_alone=("beta",))) == []
    assert list_partial_changes(model.plan(SLOWER, left_alone=("beta",))) == [
        Effect(action="change-part", subject="the chain rule change", words={"network": "pay", "others": "beta"})
    ]


def test_a_rule_change_names_each_organization_whose_cluster_is_away():
    model = deploy_pair()
    options = {"connected": ["east"], "away": {"west": DENIED}}
    assert list_partial_changes(model.plan(PAIR, **options)) == []
    assert [effect.reason for effect in list_partial_changes(model.plan(SLOWER, **options))] == [
        "beta is needed because all organizations must make the chain rule change together, and a node that misses it "
        "leaves the chain"
    ]


@pytest.mark.parametrize(("earlier", "count"), [(UNRELATED, 1), (NEW_LEDGER, 0), (IMPOSSIBLE, 0)])
def test_a_partial_change_is_not_reported_if_the_ledger_does_not_go_on(earlier, count):
    proposal = deploy_pair().plan(SLOWER, left_alone=("beta",)).add_effects([UNRELATED, earlier])
    assert len(list_partial_changes(proposal)) == count
    assert list_partial_changes(replace(proposal, new_record=None)) == []


@pytest.mark.parametrize(
    ("stopped", "left_alone", "names"),
    [
        pytest.param(ALL, (), "", id="the-run-starts-all"),
        pytest.param(ALL, ("gamma",), "", id="the-others-are-a-quorum"),
        pytest.param(ALL, ("beta", "gamma"), "beta and gamma", id="no-quorum-starts"),
        pytest.param(("west", "north"), ("beta", "gamma"), "beta and gamma", id="only-the-absent-ones-are-stopped"),
        pytest.param(("east",), ("beta", "gamma"), "", id="the-absent-ones-run"),
    ],
)
def test_a_deployment_warns_if_the_ledger_needs_nodes_that_it_does_not_start(stopped, left_alone, names):
    model = deploy(VOTERS)
    for context in stopped:
        model.uninstall(context)
    sentence = f"the ledger would remain stopped, because this run does not start the nodes of {names}"
    effects = warn_about_stopped_services(model.plan(left_alone=left_alone))
    assert list_sentences(effects) == ([("warning", "ledger-stops", sentence)] if names else [])


@pytest.mark.parametrize(("stopped", "count"), [(ALL, 1), (("west", "north"), 0)], ids=["resumption", "running"])
def test_other_operators_nodes_are_only_looked_at_when_ours_resume(stopped, count):
    model = deploy(VOTERS)
    for context in stopped:
        model.uninstall(context)
    proposal = model.plan(seen_by(VOTERS, ["alpha"]))
    proposal = replace(proposal, last=replace(proposal.last, is_installed="east" not in stopped))
    assert len(warn_about_stopped_services(proposal)) == count


def test_a_first_deployment_leaves_nothing_stopped():
    assert warn_about_stopped_services(EditableModel(VOTERS).plan(left_alone=("beta", "gamma"))) == []


@shared_state
def deploy_voters():
    """All clusters can be read, and the ledger lists the six validators."""
    model = deploy(VOTERS)
    model.responding = ALL
    list_as_validators(model, *ALL_VALIDATORS)
    return model


def list_effects(model, *selected, **options):
    return list_sentences(list_departure_effects(plan_removal(model, *selected, **options)))


def stop_ledger(without, remaining, end="until the next deployment"):
    return [("warning", "ledger-stops", f"without {without}, the ledger would stop for {remaining} {end}")]


def lose_quorum(leaving, needed, listed, remaining):
    sentence = (
        f"without {leaving}, the ledger would stop permanently: it needs {needed} of the {listed} validators listed on "
        f"the ledger, and {remaining} would remain"
    )
    return [("risk", "quorum-lost", sentence)]


@pytest.mark.parametrize("purge", [False, True], ids=["stop", "purge"])
def test_a_removal_that_leaves_a_quorum_only_says_what_the_ledger_survives(purge):
    assert list_effects(deploy_voters(), "gamma", purge=purge) == FRAGILE


@pytest.mark.parametrize("purge", [False, True], ids=["stop", "purge"])
def test_removing_the_whole_network_affects_nobody(purge):
    assert list_effects(deploy_voters(), purge=purge) == []


def test_a_stop_that_takes_the_quorum_is_only_a_warning():
    assert list_effects(deploy_voters(), "beta", "gamma", purge=False) == stop_ledger("beta and gamma", "alpha")


def test_a_purge_that_takes_the_quorum_needs_consent():
    (effect,) = list_departure_effects(plan_removal(deploy_voters(), "beta", "gamma"))
    leaving = "beta/validator-beta-1, beta/validator-beta-2, gamma/validator-gamma-1 and gamma/validator-gamma-2"
    assert list_sentences([effect]) == lose_quorum(leaving, 4, 6, 2)
    assert (effect.action, effect.name, effect.consents) == ("delete-keys", "quorum", {"quorum"})


@pytest.mark.parametrize("purge", [False, True], ids=["stop", "purge"])
def test_a_stopped_organization_can_bring_the_ledger_back(purge):
    model = deploy_voters()
    model.uninstall("west")
    assert list_effects(model, "gamma", purge=purge) == stop_ledger("gamma", "alpha and beta")


@pytest.mark.parametrize("forgotten", [(), ("west",)], ids=["purged", "forgotten"])
def test_an_organization_without_keys_cannot_bring_the_ledger_back(forgotten):
    model = deploy_voters()
    if not forgotten:
        model.delete_namespace("west", "beta-bes")
    assert list_effects(model, "gamma", forgotten=forgotten) == lose_quorum(GAMMA, 4, 6, 2)
    assert list_effects(model, "gamma", forgotten=forgotten, purge=False) == stop_ledger("gamma", "alpha")


def test_the_last_organization_with_keys_may_leave():
    model = deploy(PAIR)
    model.responding = ALL
    model.delete_namespace("west", "beta-bes")
    assert list_effects(model, "alpha") == []


def test_a_quorum_that_is_already_lost_is_not_lost_again():
    model = deploy_voters()
    model.ledger_lists = None
    model.delete_namespace("west", "beta-bes")
    model.delete_namespace("north", "gamma-bes")
    model.responding = ("west", "north")  # the ledger's list is unknown, and alpha may still run
    assert list_effects(model, "gamma") == []


@pytest.mark.parametrize("is_forbidden", [False, True], ids=["silent", "forbidden"])
def test_a_stop_assumes_that_unreadable_organizations_run(is_forbidden):
    model = deploy_voters()
    if is_forbidden:
        model.failures["west", "Secret"] = DENIED
    else:
        model.responding = ("east",)
    doubt = "This assumes that the nodes of beta are running, which cannot be checked from here"
    assert list_effects(model, "gamma", purge=False) == [("warning", "voters-afterwards", f"{NO_SPARE}. {doubt}")]


def test_a_purge_relies_on_an_unreadable_organization_only_if_one_of_its_nodes_responds():
    model = deploy_voters()
    model.responding = ("east",)
    report_heights(model, gamma=9)
    sentence = (
        f"without {GAMMA}, the ledger might stop permanently: it needs 4 of its 6 validators, and "
        "beta/validator-beta-1 and beta/validator-beta-2 cannot be seen from here"
    )
    assert list_effects(model, "gamma") == [("risk", "unseen-voters", sentence)]
    report_heights(model, beta=9)
    assert [code for _, code, _ in list_effects(model, "gamma")] == ["voters-afterwards"]


def test_unseen_voters_do_not_matter_to_the_purge_of_a_member():
    model = deploy(TRIO)
    report_heights(model)
    list_as_validators(model, "validator-1")
    assert list_effects(model, "gamma") == []


def test_the_ledgers_own_list_decides_and_its_unknown_members_do_not_count():
    model = deploy_voters()
    list_as_validators(model, *ALL_VALIDATORS, "stranger")
    assert list_effects(model, "gamma") == lose_quorum(GAMMA, 5, 7, 4)


def test_a_purge_needs_consent_if_the_ledgers_list_cannot_be_read():
    model = deploy_voters()
    model.ledger_lists = None
    sentence = (
        f"without {GAMMA}, the ledger might stop permanently: its list of validators cannot be checked, and may have "
        "been changed manually"
    )
    assert list_effects(model, "gamma") == [("risk", "unknown-voters", sentence)]
    assert [code for _, code, _ in list_effects(model, "beta", "gamma")] == ["quorum-lost"]


def test_without_records_the_preset_shows_what_a_purge_takes():
    proposal = plan_removal(deploy(VOTERS), "beta", "gamma")
    proposal = replace(proposal, last=replace(proposal.last, record=None, steps=()))
    assert [effect.code for effect in list_departure_effects(proposal)] == ["quorum-lost"]
    assert list_departure_effects(replace(proposal, new_record=None)) == []


def test_without_records_no_node_is_asked_for_the_ledgers_list():
    model = deploy_voters()
    list_as_validators(model, *ALL_VALIDATORS, "stranger")
    for lists in (model.ledger_lists, None):
        model.ledger_lists = lists
        proposal = plan_removal(model, "gamma")
        proposal = replace(proposal, last=replace(proposal.last, record=None, steps=()))
        assert list_sentences(list_departure_effects(proposal)) == FRAGILE


@pytest.mark.parametrize(
    ("selected", "purge", "codes"),
    [
        pytest.param([], False, ["external-nodes-stop"], id="stop"),
        pytest.param([], True, ["external-nodes-purge"], id="purge"),
        pytest.param(["beta"], False, [], id="the-validator-stays"),
        pytest.param(["alpha"], False, ["ledger-stops", "external-nodes-stop"], id="the-validator-stops"),
    ],
)
def test_partners_are_affected_if_the_consensus_stops(selected, purge, codes):
    assert [code for _, code, _ in list_effects(deploy(WITH_PARTNER), *selected, purge=purge)] == codes


def test_partners_are_not_affected_by_a_network_that_never_ran():
    model = EditableModel(JOINED)
    model.add("east", make_pod("alpha-bes", "unrelated"))
    assert list_effects(model) == []


def test_leaving_a_joined_chain_concerns_its_validators_and_its_operators():
    model = deploy(JOINED)
    vote_in(model, "west", "member-beta-1")
    assert [code for _, code, _ in list_effects(model)] == ["joined-as-validator", "external-nodes-purge"]


@shared_state
def deploy_channel():
    model = deploy(FABRIC_PAIR)
    model.responding = ALL
    return model


def test_a_stop_names_the_shared_services_but_not_the_organizations_own_access():
    sentence = "without beta, endorsement on channel goods would stop for alpha until the next deployment"
    assert list_effects(deploy_channel(), "beta", purge=False) == [("warning", "ledger-stops", sentence)]


def test_a_service_that_is_already_down_is_not_named():
    model = deploy_channel()
    model.delete("west", "Secret", "sh.helm.release")
    sentence = "without alpha, channel goods would stop for beta until the next deployment"
    assert list_effects(model, "alpha", purge=False) == [("warning", "ledger-stops", sentence)]


def test_a_purge_that_freezes_a_channel_has_that_channels_consent():
    effects = list_departure_effects(plan_removal(deploy_channel(), "beta"))
    assert [(effect.code, effect.name) for effect in effects] == [("channel-freezes", "majority/goods")]


def test_a_lost_quorum_of_orderers_comes_before_a_frozen_channel():
    effects = list_departure_effects(plan_removal(deploy_channel(), "alpha"))
    assert [(effect.code, effect.name) for effect in effects] == [("quorum-lost", "quorum")]


def test_a_purge_says_that_a_service_stops_permanently_if_the_others_cannot_provide_it():
    policy = {"name": "assets", "external": {"image": "example.test/assets:1"}, "endorsement": "AND('gammaMSP.peer')"}
    platform = {"type": "fabric", "channels": [{"name": "goods"}], "chaincodes": [policy]}
    peer = {"orderers": 0, "peers": 1}
    model = deploy(spread(platform, {"orderers": 1, "peers": 1}, peer, peer))
    model.responding = ALL
    sentence = "without gamma, chaincode assets on channel goods would stop for alpha and beta permanently"
    assert list_effects(model, "gamma") == [("warning", "ledger-stops", sentence)]


def list_risks(proposal):
    return [(effect.code, effect.name) for effect in list_unfinished_departures(proposal)]


FROZEN = [("channel-freezes", "majority/goods")]


def test_an_organization_that_can_sign_leaves_its_channels_without_a_risk():
    assert list_risks(deploy(FABRIC_PAIR).plan(FABRIC_ALONE)) == []


@pytest.mark.parametrize(
    ("earlier", "expected"),
    [
        pytest.param(UNRELATED, FROZEN, id="unrelated-effect"),
        pytest.param(Effect(kind="warning", name="majority/goods"), FROZEN, id="a-warning-asks-for-nothing"),
        pytest.param(Effect(kind="risk", name="majority/goods"), [], id="consent-already-asked-for"),
        pytest.param(NEW_LEDGER, [], id="new-ledger"),
        pytest.param(IMPOSSIBLE, [], id="impossible-edit"),
    ],
)
def test_dropping_a_stopped_organization_freezes_its_channel(earlier, expected):
    model = deploy(FABRIC_PAIR)
    model.uninstall("west")
    assert list_risks(model.plan(FABRIC_ALONE).add_effects([UNRELATED, earlier])) == expected


def test_dropping_an_organization_without_keys_loses_nothing_more():
    purged = deploy(FABRIC_PAIR)
    purged.delete_namespace("west", "beta-net")
    assert list_risks(purged.plan(FABRIC_ALONE)) == []
    assert list_risks(deploy(FABRIC_PAIR).plan(FABRIC_ALONE, forgotten=("west",))) == []


def test_only_an_edit_of_a_network_with_channels_has_departures():
    assert list_risks(EditableModel(FABRIC_PAIR).plan()) == []
    assert list_risks(deploy(FABRIC_PAIR).plan()) == []
    assert list_risks(deploy(TRIO).plan(PAIR)) == []


def test_the_ledger_may_show_that_an_interrupted_run_has_removed_the_organization():
    model = deploy(FABRIC_PAIR)
    model.uninstall("west")
    proposal = model.plan(FABRIC_ALONE)
    proposal.running.answers[LedgerMembers("pay", FABRIC_PAIR, proposal.plan)] = {"goods/Application": {"alphaMSP": ""}}
    assert list_risks(proposal) == []


def test_a_purge_relies_on_readable_organizations_even_if_their_nodes_are_silent():
    model = deploy_voters()
    report_heights(model)
    assert list_effects(model, "gamma") == FRAGILE


def test_recorded_validators_that_the_preset_lacks_stop_too():
    preset = seen_by(spread("besu", validators(2), validators(2)), ["beta"])
    proposal = deploy_voters().plan(preset, "destroy")
    assert list_sentences(list_departure_effects(proposal)) == stop_ledger("beta and gamma", "alpha")
