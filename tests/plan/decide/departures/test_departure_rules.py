"""Consent and advice for organizations that leave the ledger, lose their cluster or change their operator."""

import functools
from dataclasses import replace

import pytest

from bevel_tui.network.changes.membership import LOST_QUORUM
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.departures.leaving_organizations import list_unconfirmed_departures
from bevel_tui.plan.decide.departures.listed_leavers import list_unconfirmed_leavers
from bevel_tui.plan.decide.departures.lost_clusters import advise_without_lost_nodes
from bevel_tui.plan.decide.departures.owner_changes import list_owner_changes, offer_owner_change
from bevel_tui.plan.observed.operators import OPERATORS_KEY
from bevel_tui.plan.observed.stored_records import inventory_ref
from bevel_tui.records.effects import Effect
from tests.plan.decide.small_networks import (
    WITHOUT_BETA,
    EditableModel,
    add_gamma,
    deploy,
    make_preset,
    publish_node_keys,
    with_options,
    with_record,
)

BESU = make_preset()
ONLY_ALPHA = make_preset(*WITHOUT_BETA)
AS_ALPHA = seen_by(BESU, ["alpha"])
THREE = make_preset(*add_gamma(members=1))
OURS = "beta leaves the ledger for good, even if a backup of it exists"
THEIRS = "beta leaves the ledger for good. It is recorded as another operator's, so its nodes stay in place"


def list_departures(proposal):
    return [(effect.name, effect.reason) for effect in list_unconfirmed_departures(proposal, proposal.removed)]


def test_our_organization_needs_its_own_consent_to_leave_only_if_no_deletion_asks_for_one():
    assert list_departures(deploy(BESU).propose(ONLY_ALPHA)) == []
    model = deploy(BESU)
    model.delete_objects("west", lambda ref: "beta-bes" in (ref.name, ref.namespace))
    proposal = model.propose(ONLY_ALPHA)
    assert list_departures(proposal) == [("beta", OURS)]
    assert list_departures(with_record(proposal, created=frozenset({"alpha"}))) == []


@pytest.mark.parametrize(
    ("preset", "options", "departures"),
    [
        (ONLY_ALPHA, {}, [("beta", THEIRS)]),
        (ONLY_ALPHA, {"forgotten": ("west",)}, []),
        (make_preset(("platform.chain_id", 7002), *WITHOUT_BETA), {}, []),
        (AS_ALPHA, {}, []),
    ],
    ids=["leaves", "lost-cluster", "new-ledger", "stays"],
)
def test_another_operators_organization_needs_consent_to_leave(preset, options, departures):
    assert list_departures(deploy(AS_ALPHA).propose(preset, **options)) == departures


@pytest.mark.parametrize(
    ("facts", "has_joined"),
    [
        ({}, True),
        ({"is_complete": False}, False),
        ({"is_complete": False, "completed": ONLY_ALPHA}, False),
        ({"is_complete": False, "completed": BESU}, True),
        ({"is_complete": False, "created": frozenset({"beta"})}, True),
    ],
    ids=["complete", "never-complete", "added-by-an-unfinished-run", "added-earlier", "has-had-keys"],
)
def test_another_operators_organization_leaves_freely_if_it_never_joined(facts, has_joined):
    proposal = deploy(AS_ALPHA).propose(ONLY_ALPHA)
    proposal = with_record(proposal, **{"founding": ONLY_ALPHA, "created": frozenset(), **facts})
    assert list_departures(proposal) == [("beta", THEIRS)] * has_joined


def advise(effect, *, forgotten=(), replaced=()):
    model = deploy(THREE)
    model.cluster_by_context = {context: f"new-{context}" for context in replaced}
    proposal = replace(model.propose(THREE, "read", forgotten=forgotten), effects=(effect,))
    (advised,) = advise_without_lost_nodes(proposal)
    return advised


def refuse(path, kind="never"):
    return Effect(path, kind=kind, reason="start the node first")


@pytest.mark.parametrize("path", ["clusters[1].domain", "organizations[1].namespace"])
@pytest.mark.parametrize("loss", ["forgotten", "replaced"])
def test_moving_out_of_a_lost_cluster_gets_advice_that_needs_no_running_node(path, loss):
    advised = advise(refuse(path), **{loss: ("west", "north")})
    assert advised.code == "cluster-lost"
    assert advised.reason.startswith(
        "the ledger knows beta by the location in the lost cluster. "
        "To keep the keys, keep cluster west and the domain west.example.test in the preset, "
    )


def test_a_lost_founder_must_be_restored():
    assert advise(refuse("organizations[0].name"), forgotten=("east",)).reason.startswith(
        "the first organization cannot leave the ledger. To keep the ledger, keep alpha and cluster east in the preset"
    )


NO_QUORUM = Effect(reason="start the node first", words={LOST_QUORUM: "too few voters remain; "})


def test_a_lost_quorum_must_be_restored():
    assert advise(NO_QUORUM, forgotten=("west",), replaced=("north",)).reason == (
        "too few voters remain; keep beta in the preset, and restore enough of them from backups into new clusters "
        "(docs/recovery.md#a-cluster-is-lost)"
    )


@pytest.mark.parametrize(
    ("effect", "losses"),
    [
        (refuse("organizations[1].namespace"), {}),
        (refuse("organizations[1].namespace"), {"forgotten": ("north",)}),
        (refuse("organizations[1].namespace", "move"), {"forgotten": ("west",)}),
        (refuse("organizations[0].namespace"), {"forgotten": ("east",)}),
        (refuse("organizations[0].name"), {"forgotten": ("west",)}),
        (NO_QUORUM, {"replaced": ("west",)}),
        (replace(NO_QUORUM, kind="warning"), {"forgotten": ("west",)}),
    ],
    ids=["nothing-lost", "another-cluster", "possible-move", "founder-moves", "founder-runs", "replaced", "no-refusal"],
)
def test_other_advice_stays(effect, losses):
    assert advise(effect, **losses) == effect


SETS_OWNER = "from now on, you are recorded as the operator of "


@functools.cache
def deploy_separately():
    model = deploy(AS_ALPHA)
    model.execute(model.propose_alone(BESU, "beta")).enforce()
    return model


def test_setting_the_owner_is_announced_only_if_it_changes_the_records():
    def announce(model, preset, **options):
        return [effect.reason for effect in list_owner_changes(model.propose(preset, "read", **options))]

    assert announce(deploy_separately(), BESU, sets_owner=True) == [f"{SETS_OWNER}alpha and beta"]
    assert announce(deploy(BESU), AS_ALPHA, sets_owner=True) == [
        f"{SETS_OWNER}alpha, and no longer of beta. This and later deployments may wait for that operator's handoff bundles"
    ]
    assert announce(deploy(BESU), AS_ALPHA) == []
    assert announce(deploy(BESU), BESU, sets_owner=True) == announce(EditableModel(), BESU, sets_owner=True) == []


def test_setting_the_owner_is_offered_if_the_stored_operators_may_be_wrong():
    def offer(model, preset, **options):
        return [notice.text for notice in offer_owner_change(model.propose(preset, "read", **options))]

    text = (
        "The clusters record more than one operator for alpha and beta. "
        "If you run all of them, deploy once with: --set-owner --as alpha --as beta"
    )
    earlier_version = deploy(AS_ALPHA).edit_record({OPERATORS_KEY: None}, ["east"], inventory_ref("trade"))
    assert offer(deploy_separately(), BESU) == offer(earlier_version, AS_ALPHA) == [text]
    assert offer(deploy_separately(), BESU, sets_owner=True) == offer(deploy(BESU), BESU) == []

    with_empty_cluster = deploy(AS_ALPHA)
    with_empty_cluster.delete_records("west")
    assert offer(with_empty_cluster, AS_ALPHA) == offer(EditableModel(), BESU) == []


FOUR = ("organizations.0.besu.validators", 4)
SIX_VALIDATORS = make_preset(FOUR, ("organizations.1.besu.validators", 2))


@functools.cache
def remove_validator(listed_count):
    """Return the removal of the last validator, after which the ledger lists that many or does not respond."""
    model = deploy(SIX_VALIDATORS)
    keys = [key for name, key in publish_node_keys(model, SIX_VALIDATORS).items() if name.startswith("validator")]
    model.ledger_lists = {"validators": dict.fromkeys(keys, "")}
    proposal = model.propose(make_preset(FOUR, ("organizations.1.besu.validators", 1)), allowed=("beta",))
    model.ledger_lists = listed_count and {"validators": dict.fromkeys(keys[:listed_count], "")}
    return replace(proposal, running=model.evaluate(lambda running: running, SIX_VALIDATORS))


@pytest.mark.parametrize(
    ("listed_count", "unread"), [(5, []), (6, [False]), (None, [True])], ids=["voted-out", "still-listed", "no-answer"]
)
def test_a_deleted_validator_is_held_back_until_the_ledger_no_longer_lists_it(listed_count, unread):
    leavers = list_unconfirmed_leavers(remove_validator(listed_count))
    assert [(one.member.node, one.is_unread) for one in leavers] == [
        (("beta", "validator-beta-2"), one) for one in unread
    ]


def test_a_listed_validator_is_not_held_back_if_it_is_not_deleted_or_the_user_accepts_that():
    proposal = remove_validator(6)
    (leaver,) = list_unconfirmed_leavers(proposal)
    only_east = replace(proposal.running, clusters={"east": proposal.running.clusters["east"]})

    assert list_unconfirmed_leavers(replace(proposal, removed=())) == []
    assert list_unconfirmed_leavers(replace(proposal, running=only_east)) == []
    assert list_unconfirmed_leavers(with_options(proposal, allowed=(leaver.membership.consent,))) == []
    assert list_unconfirmed_leavers(EditableModel().propose(BESU)) == []


def test_the_advice_names_no_domain_if_the_lost_cluster_had_none():
    proposal = replace(deploy(BESU).propose(BESU, "read", forgotten=("west",)), effects=(refuse("clusters[1].domain"),))
    (advised,) = advise_without_lost_nodes(with_record(proposal, applied=make_preset(("clusters.1.domain", ...))))
    assert " To keep the keys, keep cluster west in the preset, " in advised.reason
