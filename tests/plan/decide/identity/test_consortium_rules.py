"""What an operator in a consortium may deploy, given its signing key and the presets that the others have published."""

import functools

import pytest

from bevel_tui.network.consortium.agreement import Agreement, TermsRevision
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import read_terms
from bevel_tui.operations.deploy.handoff.bundle_export import share_record
from bevel_tui.plan.decide.identity.consortium import (
    describe_disagreement,
    explain_wait,
    find_preset_wait,
)
from bevel_tui.plan.observed.questions import BundleReports, ImportedBundles, SenderReport
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import SIGNING_KEY_SECRET
from bevel_tui.records.operator_waits import OperatorWait
from tests.plan.decide.small_networks import TWO_MEMBERS, EditableModel, add_gamma, catch_error, make_preset

ID = "0b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"
KEYS = {name: SigningKey.generate() for name in ("alpha", "beta", "gamma")}
UNAVAILABLE = BevelError(Code.EXCHANGE_UNAVAILABLE, "The exchange does not respond.")


def make_consortium(*changes):
    keys = [(f"organizations.{index}.signing_key", key.public_keys[0]) for index, key in enumerate(KEYS.values())]
    return make_preset(*add_gamma(members=1), ("consortium.id", ID), *keys, *changes)


PRESET = make_consortium()
EDITED = make_consortium(TWO_MEMBERS)


def prepare(key=KEYS["alpha"]):
    """Return the cluster of alpha's operator before its first deployment."""
    model = EditableModel()
    model.put("east", "Secret", "unrelated", "alpha-bes", data={})
    if key:
        model.put("east", "Secret", SIGNING_KEY_SECRET, "alpha-bes", data=key.to_data())
    return model


@functools.cache
def _deploy_alpha():
    model = prepare()
    model.execute(model.propose_alone(PRESET, "alpha")).enforce()
    return model


def start():
    return _deploy_alpha().copy()


def publish(model, revisions=(), *, memory=None, **reports):
    senders = {
        name: SenderReport(one, memory or {}, KEYS[name].public_keys[0]) for name, one in dict(revisions).items()
    }
    model.answers = {ImportedBundles("trade"): BundleReports(frozenset(), {}, senders=senders, **reports)}
    return model


def read_revision(model):
    return TermsRevision(terms=read_terms(model.propose_alone(PRESET, "alpha", "read").network))


def follow(revision, **terms):
    terms = {path: value for path, value in (revision.terms | terms).items() if value is not None}
    return TermsRevision(number=revision.number + 1, terms=terms, ancestors=(*revision.ancestors, revision.digest))


def list_notices(proposal):
    return [notice.text for notice in proposal.notices if (notice.code or "").startswith("terms-")]


def test_only_a_deployment_in_a_consortium_has_an_agreement():
    model = start()
    assert model.propose_alone(PRESET, "alpha", "check").agreement is None
    assert EditableModel().propose(make_preset()).agreement is None
    proposal = model.propose_alone(PRESET, "alpha")
    assert (proposal.agreement, proposal.may_sign, list_notices(proposal)) == (
        Agreement(read_revision(model)),
        True,
        [],
    )


@pytest.mark.parametrize(
    ("key", "preset", "message"),
    [
        (None, PRESET, "alpha has no signing key in cluster east."),
        (KEYS["beta"], PRESET, "The preset's signing_key for alpha is not the one in cluster east."),
        (
            KEYS["alpha"],
            make_consortium(("organizations.2.signing_key", ...)),
            "The preset has no signing_key for gamma.",
        ),
    ],
    ids=["missing", "different", "another-operators"],
)
def test_a_deployment_needs_the_agreed_keys(key, preset, message):
    error = catch_error(prepare(key).propose_alone, preset, "alpha")
    assert (error.code, error.message) == (Code.SIGNING_KEY, message)


def test_a_repair_needs_no_key():
    model = start()
    model.delete_objects("east", lambda ref: ref.name == SIGNING_KEY_SECRET)
    assert model.propose_alone(PRESET, "alpha", only_repairs=True).error is None


def test_a_key_that_has_been_replaced_since_is_refused():
    model = start()
    newer = SenderReport(read_revision(model), {}, KEYS["alpha"].rotate(ID, "alpha").public_keys[-1])
    model.answers = {ImportedBundles("trade"): BundleReports(frozenset(), {}, senders={"alpha": newer})}
    assert (
        catch_error(model.propose_alone, PRESET, "alpha").message == "The signing key of alpha has been replaced since."
    )


@pytest.mark.parametrize("evidence", ["bundle", "bundle-with-another-key"])
def test_an_operator_that_has_deployed_before_must_have_its_records(evidence):
    running = start()
    reports = {"revisions": {"alpha": read_revision(running)}} if evidence == "bundle" else {"rekeyed": {"alpha"}}
    assert publish(running, **reports).propose_alone(PRESET, "alpha").error is None
    error = catch_error(publish(prepare(), **reports).propose_alone, PRESET, "alpha")
    assert error.message == "alpha has deployed with this consortium ID before, but its cluster has no record of that."


def test_without_the_exchange_the_deployed_preset_runs_but_signs_nothing_and_an_edit_is_refused():
    model = publish(start(), exchange_failure=UNAVAILABLE)
    proposal = model.propose_alone(PRESET, "alpha")
    assert (proposal.may_sign, proposal.notices) == (False, ())
    assert catch_error(model.propose_alone, EDITED, "alpha") is UNAVAILABLE


def test_an_edit_names_those_who_have_yet_to_deploy_it():
    model = start()
    proposal = publish(model, {"beta": read_revision(model)}).propose_alone(EDITED, "alpha")
    assert (proposal.may_sign, list_notices(proposal)) == (True, ["Not yet on this preset: beta."])


def test_an_outdated_preset_only_looks_after_its_own_nodes_and_hears_of_its_removal():
    model = start()
    own = read_revision(model)
    publish(model, {"beta": follow(own, **{"organizations.alpha.name": None}), "gamma": follow(own, other="value")})
    assert list_notices(model.propose_alone(PRESET, "alpha")) == [
        "Your preset is older than the one that beta and gamma deployed. "
        "This run only looks after your own nodes, and signs nothing.",
        "The newer preset of beta removes alpha, whose nodes then lose access to the ledger.",
    ]


def test_a_conflicting_edit_needs_a_consent_for_exactly_the_terms_that_it_overrules():
    model = start()
    rival = follow(read_revision(model), other="value")
    publish(model, {"beta": rival})
    consent = f"terms/beta/{rival.digest[:8]}"

    error = catch_error(model.propose_alone, EDITED, "alpha", allowed=("terms/beta/00000000",))
    assert (error.code, error.remedy.rpartition(" ")[2]) == (Code.TERMS_DIFFER, consent)
    assert model.propose_alone(EDITED, "alpha", allowed=(consent,)).may_sign


def test_a_deployed_preset_that_another_contradicts_gets_a_warning():
    model = publish(start(), {"beta": TermsRevision(terms={"other": "value"})})
    assert list_notices(model.propose_alone(PRESET, "alpha")) == [
        "Your preset disagrees with the one that beta deployed. This run only looks after your own nodes, and signs nothing."
    ]


def test_histories_are_only_taken_from_operators_on_the_same_terms_and_the_founders_comes_first():
    model = start()
    own = read_revision(model)
    memory = share_record(model.propose_alone(PRESET, "alpha").new_record)

    def list_sharing(revisions, memory):
        return list(publish(model, revisions, memory=memory).propose_alone(PRESET, "alpha").former_state.shared)

    assert list_sharing({"gamma": own, "beta": follow(own, other="value"), "alpha": own}, memory) == ["alpha", "gamma"]
    assert list_sharing({"gamma": own}, {}) == []


def test_a_consortiums_ledger_is_never_replaced():
    edited = make_consortium(("platform.chain_id", 7002))
    error = catch_error(start().propose_alone, edited, "alpha", allowed=("genesis",))
    assert error.message == "A deployment cannot replace the ledger of a consortium."


OWN = TermsRevision(terms={"period": "5"})
LATER = follow(OWN, period="9")
DIFFERING = TermsRevision(terms={"period": "5", "limit": "7"})


@pytest.mark.parametrize(
    ("agreement", "code", "details", "subject"),
    [
        (
            Agreement(OWN, later={"gamma": LATER, "beta": LATER}),
            Code.TERMS_OUTDATED,
            ("period: 5 in yours, but 9 for gamma and beta",),
            "newer preset, which changes period",
        ),
        (
            Agreement(OWN, later={"gamma": LATER}, differing={"beta": DIFFERING}),
            Code.TERMS_DIFFER,
            ("limit: the default in yours, but 7 for beta",),
            "agreement on limit and period",
        ),
    ],
    ids=["left-behind", "contradicted"],
)
def test_a_disagreement_names_the_differences_and_what_to_wait_for(agreement, code, details, subject):
    error = describe_disagreement(agreement)
    assert (error.code, error.details) == (code, details)
    assert find_preset_wait(agreement) == OperatorWait(
        organizations=("beta", "gamma"), subject=subject, source="preset"
    )


@pytest.mark.parametrize(
    ("rivals", "source", "subject"),
    [
        ({}, "bundle", "the genesis"),
        ({"later": {"beta": LATER}}, "bundle", "newer preset, which changes period"),
        ({"later": {"gamma": LATER}}, "bundle", "the genesis"),
        ({"earlier": {"beta": OWN}}, "bundle", "deployment of the new preset"),
        ({"earlier": {"beta": OWN}}, "ledger", "the genesis"),
    ],
    ids=["agreed", "awaited-is-later", "another-is-later", "awaited-is-earlier", "not-for-a-bundle"],
)
def test_a_wait_is_explained_by_the_presets_if_they_hold_the_awaited_operator_back(rivals, source, subject):
    wait = OperatorWait(organizations=("beta",), subject="the genesis", source=source)
    assert explain_wait(Agreement(OWN, **rivals), wait).subject == subject
