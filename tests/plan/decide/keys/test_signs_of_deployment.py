"""What shows that an organization has had keys, when the records are missing or do not say so yet.

Without such a sign, a deployment generates new keys without asking.
"""

from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.plan.decide.keys import lost_keys
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import DEFAULTS, NETWORK
from tests.plan.decide.recovery.damaged_networks import (
    LATER,
    DamageModel,
    change_organization,
    deploy_layout,
    make_network,
)

MEMBER_KEYS = "besu-node-member-beta-1-keys"


def keep_only(layout, *names):
    """Return a network in which beta has no Secrets or Helm records but the named ones."""
    model = deploy_layout(layout)
    model.delete_objects("south", lambda ref: ref.kind == "Secret" and ref.name not in names)
    return model


@pytest.mark.parametrize(
    ("layout", "name", "expected"),
    [
        pytest.param("sole", MEMBER_KEYS, True, id="private-key"),
        pytest.param("quorum", "quorum-node-member-beta-0-beta-quo-keys", True, id="generated-by-bevel-tui"),
        pytest.param("sole", "sh.helm.release.v1.member-beta-1.v1", True, id="ledger-release"),
        pytest.param("sole", "sh.helm.release.v1.ledger-policies.v1", False, id="other-release"),
        pytest.param("sole", "bevel-rpc-token", False, id="password"),
        pytest.param("indy", "beta-steward-1-identity-public", False, id="public-key"),
    ],
)
def test_an_organization_has_keys_while_a_private_key_or_a_ledger_release_remains(layout, name, expected):
    model = keep_only(layout, name)
    namespace = model.plan(name="read").running.namespace("south", model.find_namespace("beta"))
    assert lost_keys.has_keys(namespace, "beta", model.steps) is expected


def test_another_organizations_keys_in_the_namespace_do_not_count():
    model = keep_only("sole", MEMBER_KEYS)
    assert not lost_keys.has_keys(model.plan(name="read").running.namespace("south", "beta-bes"), "gamma", model.steps)


def lose_records(layout, *, is_marked=True):
    model = deploy_layout(layout)
    model.delete_all_records()
    if not is_marked:
        model.remove_marks()
    return model


def find_unrecorded(model, **options):
    return lost_keys.find_unrecorded(model.plan(name="read", **options))


@pytest.mark.parametrize(
    ("layout", "is_marked", "gone", "expected"),
    [
        pytest.param("public", True, [], set(), id="intact"),
        pytest.param("public", True, ["gamma"], {"gamma"}, id="marked-volumes-show-a-deployment"),
        pytest.param("public", False, ["gamma"], set(), id="nobody-needs-it"),
        pytest.param("public", False, ["alpha"], {"alpha"}, id="others-have-its-genesis"),
        pytest.param("solo", False, ["beta"], {"beta"}, id="the-genesis-has-its-certificates"),
        pytest.param("solo", False, ["alpha", "beta", "gamma"], set(), id="new-network"),
    ],
)
def test_without_records_the_other_organizations_show_who_is_missing(layout, is_marked, gone, expected):
    model = lose_records(layout, is_marked=is_marked)
    model.delete_namespace(*gone)
    assert find_unrecorded(model) == expected


def test_only_deployed_releases_that_need_an_organization_show_that_it_existed():
    model = lose_records("public", is_marked=False)
    model.delete_namespace("alpha", "gamma")
    model.uninstall("beta/member-beta-1")
    model.fail_release("beta/genesis")
    assert find_unrecorded(model) == set()


def test_another_operators_releases_are_not_read():
    model = lose_records("solo", is_marked=False)
    model.delete_namespace("beta")
    assert find_unrecorded(model, operator=["beta"]) == set()


@pytest.mark.parametrize(
    ("metadata", "expected"),
    [
        pytest.param({}, {"beta"}, id="own-mark"),
        pytest.param({"deletionTimestamp": LATER}, set(), id="claim-is-being-deleted"),
        pytest.param({"name": "data-another-application-0"}, set(), id="claim-of-no-node"),
    ],
)
def test_the_mark_on_a_volume_names_the_keys_that_existed(metadata, expected):
    model = lose_records("public")
    (claim,) = model.list_claims("beta/member-beta-1")
    model.delete("beta", MEMBER_KEYS, claim.name)
    model.put("beta", claim, metadata=metadata)
    assert find_unrecorded(model) == expected


def test_another_networks_mark_names_no_keys():
    model = lose_records("public")
    (claim,) = model.list_claims("beta/member-beta-1")
    mark = fingerprints.format_mark("staging", fingerprints.read_mark(claim)[1])
    model.put("beta", claim, metadata={"annotations": {fingerprints.ANNOTATION: mark}})
    model.delete("beta", MEMBER_KEYS)
    assert find_unrecorded(model) == set()


@pytest.mark.parametrize(
    ("is_marked", "expected"), [(True, {"alpha", "beta"}), (False, set())], ids=["marked", "unmarked"]
)
def test_beside_records_a_marked_volume_only_speaks_for_its_owner_and_the_founder(is_marked, expected):
    model = deploy_layout("public")
    model.delete_namespace("alpha", "gamma")
    model.delete_keys_and_releases("beta")
    if not is_marked:
        model.remove_marks()
    assert find_unrecorded(model) == expected


@pytest.mark.parametrize(
    ("layout", "changes", "expected"),
    [
        pytest.param("solo", {}, {"beta", "gamma"}, id="fabric-members"),
        pytest.param("solo", {"created": frozenset({"beta"})}, {"gamma"}, id="already-recorded"),
        pytest.param("solo", {"is_complete": True}, set(), id="complete"),
        pytest.param("solo", {"completed": make_network("solo")}, set(), id="not-the-first-deployment"),
        pytest.param("indy", {}, {"beta"}, id="stewards"),
        pytest.param("halves", {}, {"beta"}, id="validators-but-not-members"),
    ],
)
def test_a_killed_first_deployment_may_have_put_unrecorded_keys_in_the_genesis(layout, changes, expected):
    model = DamageModel(make_network(layout))
    model.begin(model.network)
    state = replace(RecordedState.of(model.network).as_begun(None), **changes)
    assert lost_keys.find_bound_by_genesis(model.plan(name="read"), state) == expected


def test_only_a_stored_record_of_own_organizations_binds_keys_to_the_genesis():
    model = DamageModel(make_network("solo"))
    without_records = model.copy().plan(name="read")
    model.begin(model.network)
    proposal = model.plan(name="read", operator=["alpha", "beta"])
    state = RecordedState.of(proposal.network).as_begun(None)
    assert lost_keys.find_bound_by_genesis(proposal, state) == {"beta"}
    assert lost_keys.find_bound_by_genesis(without_records, state) == set()


@pytest.mark.parametrize(
    ("uninstalled", "operator", "expected"),
    [
        pytest.param([], [], True, id="all"),
        pytest.param(["beta/member-beta-1"], [], False, id="node-missing"),
        pytest.param(["beta/ledger-policies"], [], True, id="not-a-ledger-release"),
        pytest.param(["beta/member-beta-1"], ["alpha"], True, id="another-operators-node"),
    ],
)
def test_a_network_is_deployed_if_all_own_ledger_releases_are(uninstalled, operator, expected):
    model = deploy_layout("sole")
    model.uninstall(*uninstalled)
    proposal = model.plan(name="read", operator=operator)
    assert lost_keys.is_deployed(proposal.running, proposal.plan.steps) is expected


def test_a_plan_without_releases_is_not_deployed():
    assert not lost_keys.is_deployed(deploy_layout("sole").plan(name="read").running, ())


def test_a_genesis_release_of_a_new_network_has_failed_if_it_left_no_genesis():
    model = DamageModel(make_network("sole"))
    proposal = model.plan()
    nodes = ["alpha/genesis", "alpha/validator-1", "beta/genesis"]
    assert [node for node in nodes if lost_keys.is_failed_genesis(proposal, model.find_step(node))] == ["alpha/genesis"]


def test_no_genesis_has_failed_if_it_exists_or_this_run_does_not_found_the_ledger():
    model = DamageModel(make_network("sole"))
    step = model.find_step("alpha/genesis")
    proposal = model.plan()
    deployed = deploy_layout("sole").plan()
    others = {
        "exists": replace(proposal, running=deployed.running),
        "recorded": replace(proposal, last=deployed.last),
        "given plan": replace(proposal, new_record=None),
        "adopted": replace(proposal, network=change_organization(proposal.network, "alpha", state="existing")),
    }
    assert [name for name, other in others.items() if lost_keys.is_failed_genesis(other, step)] == []


def relabel_releases(model, organization, network):
    """Leave Helm records without the label that says which defaults they were installed with."""
    for record in model.list_objects(organization, "Secret"):
        if DEFAULTS in record.labels:
            labels = {name: text for name, text in record.labels.items() if name != DEFAULTS}
            model.put(organization, record, metadata={"labels": labels | {NETWORK: network}})


@pytest.mark.parametrize(
    ("owners", "has_records", "expected"),
    [
        pytest.param(["trade", "trade", "trade"], False, True, id="all-old"),
        pytest.param(["trade", "trade", "trade"], True, False, id="recorded"),
        pytest.param(["trade", "trade"], False, False, id="one-has-current-defaults"),
        pytest.param(["staging", "staging", "staging"], False, False, id="another-network"),
    ],
)
def test_helm_shows_that_an_unrecorded_network_has_bevels_defaults(owners, has_records, expected):
    model = deploy_layout("sole") if has_records else lose_records("sole")
    for organization, owner in zip(("alpha", "beta", "gamma"), owners, strict=False):
        relabel_releases(model, organization, owner)
    running = model.evaluate(lambda fresh: fresh, model.network)
    assert lost_keys.has_unrecorded_bevel_defaults(model.network, running) is expected


def test_releases_that_may_not_be_read_show_no_defaults():
    model = lose_records("sole")
    model.failures["east", "Secret"] = Forbidden(Code.STEP_FAILED, "Secrets are forbidden.")
    running = model.evaluate(lambda fresh: fresh, model.network)
    assert lost_keys.has_unrecorded_bevel_defaults(model.network, running) is False
