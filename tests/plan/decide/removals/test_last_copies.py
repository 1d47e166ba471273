"""A purge or an edit deletes a copy of a ledger that goes on only if a current copy has just been seen elsewhere."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.removals.dropped_nodes import select_removed
from bevel_tui.plan.decide.removals.last_copies import list_last_copies_in_deployment, list_last_copies_in_purge
from tests.plan.decide.moves.editable_model import CLAIM, EditableModel, deploy
from tests.plan.decide.removals.shrinking_networks import (
    FABRIC_PAIR,
    FOUNDER,
    JOINED,
    MEMBER,
    NEW_LEDGER,
    PAIR,
    PEER,
    TRIO,
    VOTERS,
    make_fabric,
    plan_removal,
    report_heights,
    spread,
    validators,
)
from tests.platforms.besu.partners import make_settings

ALL = ("east", "west", "north")
TWO_MEMBERS = spread("besu", validators(1), {"members": 2})
PRICES = {"name": "prices", "organizations": ["beta", "gamma"]}
SECRETS = {"name": "secrets", "organizations": ["gamma"]}
ASSETS = {"name": "assets", "external": {"image": "example.test/assets:1"}, "collections": [PRICES, SECRETS]}
PRIVATE = make_fabric(FOUNDER, PEER, {"orderers": 0, "peers": 2}, chaincodes=[ASSETS])
RECEIVING = {"peers": 1, "block_age": 1.0}


def deploy_with(network, readable=(), **heights):
    """Only the `readable` clusters of the other organizations can be read, and only nodes with a height respond."""
    model = deploy(network)
    model.responding = readable
    report_heights(model, **heights)
    return model


def list_purge_losses(model, *selected, **options):
    return [effect.subject for effect in list_last_copies_in_purge(plan_removal(model, *selected, **options))]


def loses_ledger(model, *selected, **options):
    losses = list_purge_losses(model, *selected, **options)
    assert losses in ([], ["the ledger"])
    return bool(losses)


def mark_ready(model, context, name=""):
    model.change(context, "StatefulSet", name, status={"readyReplicas": 1})


def test_the_loss_names_the_deleted_nodes_and_those_that_were_looked_at():
    (effect,) = list_last_copies_in_purge(plan_removal(deploy_with(TRIO), "gamma"))
    assert (effect.action, effect.consents) == ("delete-copy", {"last-copy"})
    assert effect.reason == (
        "deleting gamma/member-gamma-1 may delete the last copy of the ledger, because no current copy was seen on "
        "alpha/validator-1 and beta/member-beta-1"
    )


def test_a_stop_and_a_purge_of_the_whole_network_are_no_loss():
    assert not loses_ledger(deploy_with(TRIO), "gamma", purge=False)
    assert not loses_ledger(deploy_with(TRIO))


def test_a_forgotten_cluster_only_ends_with_the_network_if_nobody_is_left_out():
    model = deploy_with(TRIO)
    assert not loses_ledger(model, connected=["east", "west"], forgotten=("north",))
    assert loses_ledger(model, connected=["east", "west"])
    assert loses_ledger(model, "alpha", "beta", forgotten=("north",))


def test_without_records_the_preset_shows_which_nodes_store_the_ledger():
    proposal = plan_removal(deploy_with(TRIO), "gamma")
    proposal = replace(proposal, last=replace(proposal.last, record=None, steps=()))
    assert [effect.subject for effect in list_last_copies_in_purge(proposal)] == ["the ledger"]
    assert list_last_copies_in_purge(replace(proposal, new_record=None)) == []


@pytest.mark.parametrize(
    ("heights", "is_lost"),
    [
        pytest.param({"gamma": 9, "beta": 9}, False, id="a-member-is-level"),
        pytest.param({"gamma": 9, "beta": 8}, True, id="a-member-is-behind"),
        pytest.param({"gamma": 9, "alpha": 8}, False, id="a-voter-may-lag-by-one"),
        pytest.param({"gamma": 9, "alpha": 7}, True, id="a-voter-is-further-behind"),
        pytest.param({"gamma": 1, "alpha": 0}, True, id="an-empty-voter-does-not-lag"),
        pytest.param({"gamma": 0, "beta": 0}, False, id="no-blocks-yet"),
        pytest.param({"beta": 1}, False, id="only-the-other-responds"),
        pytest.param({"beta": 0}, True, id="the-other-is-empty"),
    ],
)
def test_a_node_that_responds_is_judged_by_its_height(heights, is_lost):
    assert loses_ledger(deploy_with(TRIO, **heights), "gamma") is is_lost


@pytest.mark.parametrize(("height", "is_lost"), [(9, False), (5, True)])
def test_the_other_copy_must_be_level_with_the_newest_deleted_node(height, is_lost):
    model = deploy_with(TRIO, alpha=9, beta=5, gamma=height)
    assert loses_ledger(model, "alpha", "beta") is is_lost


@pytest.mark.parametrize(
    ("height", "is_lost"), [(None, False), (0, False), (9, True)], ids=["silent", "empty", "has-blocks"]
)
def test_a_node_without_a_volume_only_counts_if_it_reports_blocks(height, is_lost):
    model = deploy_with(TRIO, gamma=height)
    model.delete("north", CLAIM)
    assert loses_ledger(model, "gamma") is is_lost


def test_a_volume_that_cannot_be_read_may_have_blocks_and_be_ahead_of_a_stopped_copy():
    model = deploy_with(TRIO, readable=["west"])
    assert not loses_ledger(model, "gamma")
    model.forbid("north", "StatefulSet", "gamma-bes")
    assert loses_ledger(model, "gamma")


@pytest.mark.parametrize(
    ("facts", "has_records", "is_lost"),
    [
        pytest.param({"is_complete": False, "completed": None}, True, False, id="first-deployment"),
        pytest.param({"is_complete": True, "completed": None}, True, True, id="complete"),
        pytest.param({"is_complete": False, "completed": TRIO}, True, True, id="unfinished-edit"),
        pytest.param({"is_complete": False, "completed": None}, False, True, id="lost-records"),
    ],
)
def test_a_height_of_zero_only_shows_an_empty_volume_if_no_deployment_has_finished(facts, has_records, is_lost):
    model = deploy_with(TRIO, gamma=0)
    proposal = plan_removal(model, "gamma")
    if not has_records:
        model.delete_records("north")
        proposal = replace(proposal, running=plan_removal(model, "gamma").running)
    proposal = replace(proposal, last=replace(proposal.last, record=replace(proposal.last.record, **facts)))
    assert bool(list_last_copies_in_purge(proposal)) is is_lost


def test_during_the_first_deployment_a_silent_node_is_still_judged_by_its_volume():
    proposal = plan_removal(deploy_with(TRIO), "gamma")
    record = replace(proposal.last.record, is_complete=False, completed=None)
    assert len(list_last_copies_in_purge(replace(proposal, last=replace(proposal.last, record=record)))) == 1


@pytest.mark.parametrize(
    ("running", "heights", "is_lost"),
    [
        pytest.param([], {}, False, id="both-stopped"),
        pytest.param(["north"], {}, True, id="only-the-deleted-node-runs"),
        pytest.param([], {"gamma": 9}, True, id="only-the-deleted-node-responds"),
        pytest.param(["north", "west"], {}, False, id="both-run"),
    ],
)
def test_a_silent_members_volume_is_current_unless_only_the_deleted_node_runs(running, heights, is_lost):
    model = deploy_with(TRIO, readable=["west"], **heights)
    for context in running:
        mark_ready(model, context)
    assert loses_ledger(model, "gamma") is is_lost


def test_one_running_node_among_the_deleted_ones_may_be_ahead():
    model = deploy_with(TRIO, readable=["north"])
    assert not loses_ledger(model, "alpha", "beta")
    mark_ready(model, "west")
    assert loses_ledger(model, "alpha", "beta")


def test_a_readable_node_without_a_volume_is_no_copy():
    model = deploy_with(TRIO, readable=ALL)
    for context in ("east", "west"):
        model.delete(context, CLAIM)
    assert loses_ledger(model, "gamma")


@pytest.mark.parametrize(
    ("readable", "is_lost"), [(["east", "west"], False), (["east"], True)], ids=["four-stopped", "two-stopped"]
)
def test_stopped_voters_are_current_if_no_quorum_can_have_committed_without_them(readable, is_lost):
    assert loses_ledger(deploy_with(VOTERS, readable, gamma=9), "gamma") is is_lost


@pytest.mark.parametrize(
    ("figures", "is_lost"),
    [
        pytest.param(RECEIVING, False, id="recent-block-from-a-peer"),
        pytest.param({"peers": 0, "block_age": 1.0}, True, id="no-peer"),
        pytest.param({"block_age": 1.0}, True, id="peers-unknown"),
        pytest.param({"peers": 1, "block_age": 3600.0}, True, id="old-block"),
    ],
)
def test_unseen_nodes_count_while_they_send_blocks(figures, is_lost):
    model = deploy_with(TRIO, gamma=9)
    model.figures = figures
    assert loses_ledger(model, "gamma") is is_lost


@pytest.mark.parametrize(
    ("selected", "heights", "peers", "is_lost"),
    [
        pytest.param(["beta", "gamma"], {"gamma": 9}, 2, False, id="one-of-them-has-a-third-peer"),
        pytest.param(["beta", "gamma"], {"gamma": 9}, 1, True, id="its-peer-may-be-the-other-one"),
        pytest.param(["alpha", "gamma"], {"alpha": 9}, 2, True, id="they-make-the-blocks-themselves"),
    ],
)
def test_the_deleted_nodes_do_not_vouch_for_each_other(selected, heights, peers, is_lost):
    model = deploy_with(TRIO, **heights)
    model.figures = {**RECEIVING, "peers": peers}
    assert loses_ledger(model, *selected) is is_lost


def test_a_joined_chain_has_no_stopped_voters_to_rely_on():
    model = deploy_with(JOINED, readable=ALL, beta=9)
    assert loses_ledger(model, "beta")
    model.figures = RECEIVING
    assert not loses_ledger(model, "beta")


def list_edit_losses(proposal, removed=None):
    return list_last_copies_in_deployment(proposal, select_removed(proposal) if removed is None else removed)


@pytest.mark.parametrize("kind", ["release", "namespace"])
def test_an_edit_deletes_a_node_with_its_release_or_with_its_namespace(kind):
    model = deploy_with(TRIO, gamma=9, alpha=2, beta=2)
    proposal = model.plan(PAIR)
    removed = [step for step in select_removed(proposal) if step.kind == kind]
    assert [effect.result for effect in list_edit_losses(proposal, removed)] == [
        "gamma/member-gamma-1 may have had the last copy of the ledger"
    ]
    assert list_edit_losses(proposal, []) == []
    assert list_edit_losses(proposal.add_effects([NEW_LEDGER])) == []


def test_an_edit_that_deletes_one_node_relies_on_the_others_in_its_namespace():
    model = deploy_with(TWO_MEMBERS, alpha=2, beta=9)
    assert list_edit_losses(model.plan(PAIR)) == []
    model.heights["west/beta-bes/member-beta-1"] = 2
    assert [effect.result for effect in list_edit_losses(model.plan(PAIR))] == [
        "beta/member-beta-2 may have had the last copy of the ledger"
    ]


def test_a_first_deployment_deletes_no_copy():
    assert list_edit_losses(EditableModel(PAIR).plan()) == []


@pytest.mark.parametrize(
    ("network", "ending"),
    [
        (PAIR, "would delete the last copy of the ledger, because no other node stores it"),
        (JOINED, "may delete the last copy of the ledger, because no current copy was seen on the partners' nodes"),
    ],
    ids=["own-chain", "joined-chain"],
)
def test_a_node_that_the_preset_drops_is_no_copy_even_if_this_run_keeps_it(network, ending):
    proposal = deploy_with(network, alpha=9, beta=9).plan()
    replacement = spread(make_settings(), MEMBER).organizations[0].model_copy(update={"name": "delta"})
    proposal = replace(proposal, network=network.model_copy(update={"organizations": (replacement,)}))
    removed = [step for step in proposal.former_steps if step.organization == "beta"]
    assert [effect.reason for effect in list_edit_losses(proposal, removed)] == [
        f"deleting beta/member-beta-1 {ending}"
    ]


def test_each_channel_and_each_shared_collection_needs_its_own_copy():
    collection = "collection prices of chaincode assets on channel goods"
    assert list_purge_losses(deploy_with(PRIVATE, gamma=9), "gamma") == ["channel goods", collection]
    assert list_purge_losses(deploy_with(PRIVATE, gamma=9, alpha=9), "gamma") == [collection]
    assert list_purge_losses(deploy_with(PRIVATE, gamma=9, beta=9), "gamma") == []


def test_an_organizations_implicit_collection_is_no_shared_data():
    model = deploy_with(PRIVATE, alpha=9, beta=9, gamma=9)
    model.heights["north/gamma-net/peer0"] = 2
    proposal = model.plan()
    removed = [step for step in proposal.former_steps if step.id == "north/gamma-net/peer1"]
    assert [effect.subject for effect in list_edit_losses(proposal, removed)] == [
        "collection secrets of chaincode assets on channel goods"
    ]


def test_a_node_that_responds_without_the_channel_has_none_of_its_blocks():
    model = deploy_with(FABRIC_PAIR, readable=ALL, alpha=9, beta=9)
    proposal = plan_removal(model, "beta")
    assert list_last_copies_in_purge(proposal) == []
    for question, readings in proposal.running.answers.items():
        if "east/alpha-net/orderer1" in getattr(question, "nodes", ()):
            proposal.running.answers[question] = {node: {} for node in readings}
    assert [effect.subject for effect in list_last_copies_in_purge(proposal)] == ["channel goods"]


def test_a_recorded_node_that_the_preset_lacks_is_purged_too():
    model = deploy_with(TRIO, beta=9, gamma=9)
    model.delete("east", CLAIM)
    effects = list_last_copies_in_purge(model.plan(seen_by(PAIR, ["beta"]), "destroy", purge=True))
    assert [effect.result for effect in effects] == [
        "gamma/member-gamma-1 and beta/member-beta-1 may have had the last copy of the ledger"
    ]
