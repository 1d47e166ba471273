"""Problems in the clusters that block any preset: foreign or incomplete data, lost keys and a rejected genesis."""

import json

import pytest

from bevel_tui.plan.decide.network_state import describe_as_checks, find_other_owner, has_data, list_state_effects
from bevel_tui.plan.observed import fingerprints
from bevel_tui.records.effects import Effect
from bevel_tui.records.labels import NETWORK, STOPPED, UNFINISHED, network_labels
from tests.plan.decide.move_model import deploy_layout
from tests.plan.decide.small_networks import (
    CLAIM,
    PUBLIC,
    WITHOUT_BETA,
    EditableModel,
    deploy,
    list_refused,
    make_fabric,
    make_preset,
)

BESU = make_preset()
ONLY_ALPHA = make_preset(*WITHOUT_BETA)
SHOP = make_preset(("name", "shop"))
BETA_CLAIM = ("west", CLAIM, "data-besu-node-member-beta-1-0", "beta-bes")
BETA_KEYS = ("west", "Secret", "besu-node-member-beta-1-keys", "beta-bes")
BETA_NAMESPACE = ("west", "Namespace", "beta-bes")


def mark(model, place, network, keys=None):
    annotations = {fingerprints.ANNOTATION: fingerprints.format_mark(network, keys or {})}
    model.put(*place, metadata={"annotations": annotations})
    return model


def list_subjects(proposal):
    return [(refusal.effect.action, refusal.effect.subject) for refusal in proposal.refusals]


def test_an_intact_network_only_uses_its_own_data():
    proposal = deploy(BESU).propose(BESU, "check")
    assert [(effect.action, effect.subject, effect.consents) for effect in list_state_effects(proposal)] == [
        ("use-data", "east/alpha-bes", {"alpha", "genesis"}),
        ("use-data", "west/beta-bes", {"beta", "genesis"}),
    ]
    assert proposal.refusals == ()


def test_an_interrupted_restore_and_an_interrupted_backup_block_a_deployment():
    model = deploy(BESU)
    model.put(*BETA_CLAIM, metadata={"labels": {UNFINISHED: "true"}})
    model.put("west", CLAIM, "complete", "beta-bes")
    for name, replicas in (("stopped", 0), ("restarted", 1)):
        labels = {"labels": {STOPPED: "true"}}
        model.put("east", "StatefulSet", name, "alpha-bes", metadata=labels, spec={"replicas": replicas})

    assert list_subjects(model.propose(BESU, "check", allowed=("alpha", "beta"))) == [
        ("use-unfinished", "statefulset/stopped"),
        ("use-unfinished", "data-besu-node-member-beta-1-0"),
    ]


def test_keys_that_differ_from_the_records_need_consent():
    model = deploy(BESU)
    secret = model.put(*BETA_KEYS)
    model.put(*BETA_KEYS, data=dict.fromkeys(secret.data, "eHh4" * 20))
    assert list_refused(model.propose(BESU, "check")) == [("use-data", "beta")]
    assert list_refused(model.propose(BESU, "check", allowed=("beta",))) == []


def test_keys_that_differ_from_the_mark_on_a_volume_need_consent():
    model = deploy(BESU)
    recorded = json.loads(model.propose(BESU).running.records["west"].founding[fingerprints.KEY])["beta"]
    mark(model, BETA_CLAIM, "trade", dict.fromkeys(recorded, "another key"))
    assert list_refused(model.propose(BESU, "check")) == [("use-data", "beta")]


def test_lost_keys_are_reported_before_anything_about_the_volumes():
    model = deploy(BESU).lose("east", "alpha-bes")
    assert list_refused(model.propose(BESU, "check")) == [("create-keys", "genesis")]


def test_only_a_new_ledger_makes_up_for_a_members_lost_keys():
    model = deploy(make_preset(("platform.chain_id", 7001))).lose("west", "beta-bes")
    assert list_refused(model.propose(BESU, allowed=("genesis",))) == [("create-keys", "beta")]
    assert list_refused(model.propose(make_preset(("platform.chain_id", 7002)), allowed=("genesis",))) == []


def test_validators_without_their_volumes_would_begin_a_second_ledger():
    model = deploy(BESU)
    model.stop(BESU)
    model.lose("east", "alpha-bes", CLAIM)
    proposal = model.propose(BESU, "check")
    assert [refusal.effect.action for refusal in proposal.refusals] == ["begin-ledger"]
    assert {effect.action for effect in list_state_effects(proposal)} == {"use-data"}  # it is already refused


def test_a_node_with_data_that_no_other_has_does_not_start_empty():
    model = deploy_layout("corda")
    model.delete_objects("old", lambda ref: ref.kind == CLAIM)
    refusals = model.propose(model.network, "check").refusals
    assert [(one.effect.action, one.effect.name) for one in refusals] == [("start-empty", "lost-data/bank")]


@pytest.mark.parametrize(
    ("size", "ready", "refused"),
    [(200, 0, [("use-genesis", "genesis")]), (200, 1, []), (64, 0, [])],
    ids=["rejected", "one-node-runs", "valid"],
)
def test_a_genesis_that_no_node_accepts_is_refused(size, ready, refused):
    preset = make_preset(PUBLIC, ledger="quorum")
    model = deploy(preset)
    genesis = json.dumps({"config": {"chainId": 1337, "maxCodeSizeConfig": [{"size": size}]}})
    model.put("east", "ConfigMap", "quorum-genesis", "alpha-quo", data={"genesis.json": genesis})
    model.put("east", "StatefulSet", "quorum-node-validator-1", "alpha-quo", status={"readyReplicas": ready})

    def list_genesis_refusals(proposal):
        return [refusal for refusal in list_refused(proposal) if refusal[0] == "use-genesis"]

    assert list_genesis_refusals(model.propose(preset, "check")) == refused
    assert list_genesis_refusals(model.propose_alone(preset, "beta", "check")) == []


@pytest.mark.parametrize(
    ("action", "name", "code"),
    [
        ("begin-ledger", "genesis", "ledger-lost-organization"),
        ("begin-ledger", "older-volume", "ledger-older-volumes"),
        ("use-unfinished", "", "ledger-interrupted-backup"),
    ],
)
def test_a_refusal_about_the_state_is_a_failed_check(action, name, code):
    words = {"network": "trade", "context": "east"}
    effects = [Effect(action=action, name=name, subject="it is lost", words=words), Effect(kind="never", reason="no")]
    (check,) = describe_as_checks(deploy(BESU).propose(BESU, "check").evaluate(effects))
    assert (check.status, check.code, check.target) == ("failed", code, "network trade")
    assert check.facts == {"network": "trade", "organization": "", "namespace": ""}


def test_a_check_names_the_organization_and_its_lost_secret():
    model = deploy(BESU)
    model.delete_objects("west", lambda ref: ref.name == BETA_KEYS[2])
    (check,) = describe_as_checks(model.propose(BESU, "check"))
    assert (check.cluster, check.target) == ("west", "organization beta")
    assert check.facts == {"network": "trade", "organization": "beta", "namespace": "beta-bes", "object": BETA_KEYS[2]}


def find_owner_of_beta(model, preset=BESU):
    proposal = model.propose(preset, "read")
    return find_other_owner(proposal, preset.organizations[1])


def leave_data(creator=None, *, has_claim=True):
    """Return clusters in which beta's namespace exists, and no network is deployed."""
    model = EditableModel()
    model.put(*BETA_NAMESPACE, metadata={"labels": network_labels(creator) if creator else {NETWORK: "stray"}})
    if has_claim:
        model.put(*BETA_CLAIM)
    return model


@pytest.mark.parametrize(
    ("creator", "has_claim", "owner"),
    [("shop", True, "shop"), ("shop", False, ""), ("trade", True, ""), (None, True, "")],
    ids=["another-networks", "empty", "ours", "the-users"],
)
def test_unmarked_data_belongs_to_the_network_that_created_its_namespace(creator, has_claim, owner):
    assert find_owner_of_beta(leave_data(creator, has_claim=has_claim)) == owner


@pytest.mark.parametrize(
    ("marks", "owner"),
    [
        ({BETA_CLAIM: "shop"}, "shop"),
        ({BETA_CLAIM: "shop", BETA_KEYS: "market"}, "market"),
        ({BETA_CLAIM: "shop", BETA_KEYS: "trade"}, ""),
        ({("west", "Secret", "bevel-rpc-token", "beta-bes"): "shop"}, "shop"),
        ({("west", "Secret", "unrelated", "beta-bes"): "shop"}, ""),
    ],
    ids=["claim", "two-others", "also-ours", "generated-secret", "unused-secret"],
)
def test_the_marks_on_the_data_outweigh_the_namespaces_label(marks, owner):
    model = leave_data("trade")
    for place, network in marks.items():
        mark(model, place, network)
    assert find_owner_of_beta(model) == owner


def test_an_unmarked_object_does_not_hide_the_owner():
    model = mark(leave_data("trade"), BETA_KEYS, "shop")
    assert find_owner_of_beta(model) == "shop"


def test_adopted_data_and_data_without_a_namespace_have_no_other_owner():
    proposal = leave_data("shop").propose(BESU, "read")
    adopted = BESU.organizations[1].model_copy(update={"state": "existing"})
    assert find_other_owner(proposal, adopted) == ""
    assert find_owner_of_beta(mark(EditableModel(), BETA_CLAIM, "shop")) == ""


@pytest.mark.parametrize(
    ("other", "owner"),
    [
        (SHOP, "shop"),
        (make_preset(("name", "shop"), ("organizations.1.namespace", "elsewhere")), ""),
        (make_fabric(("name", "shop"), ("organizations.1.namespace", "beta-bes")), ""),
    ],
    ids=["same-namespace", "other-namespace", "other-ledger"],
)
def test_in_the_users_namespace_the_data_belongs_to_the_network_whose_records_claim_it(other, owner):
    model = leave_data()
    model.objects_in("west").update(
        {ref: record for ref, record in deploy(other).objects_in("west").items() if ref.name.startswith("bevel-tui-")}
    )
    assert find_owner_of_beta(model) == owner


def test_a_namespace_with_one_of_our_releases_is_shared_and_not_taken_over():
    model = leave_data("shop")
    releases = {ref: obj for ref, obj in deploy(BESU).objects_in("west").items() if ref.name.endswith(".genesis.v1")}
    others = {ref: obj for ref, obj in deploy(SHOP).objects_in("west").items() if "ledger-policies" in ref.name}
    model.objects_in("west").update(others)
    assert find_owner_of_beta(model) == "shop"
    model.objects_in("west").update(releases)
    assert find_owner_of_beta(model) == ""


def test_a_recorded_organization_only_yields_to_a_creator_whose_records_claim_it_too():
    model = deploy(BESU)
    model.put(*BETA_NAMESPACE, metadata={"labels": network_labels("shop")})
    assert find_owner_of_beta(model) == ""
    records = deploy(SHOP).objects_in("west")
    model.objects_in("west").update({ref: obj for ref, obj in records.items() if ref.name.startswith("bevel-tui-")})
    assert find_owner_of_beta(model) == "shop"


@pytest.mark.parametrize(
    ("former", "owners"),
    [
        (ONLY_ALPHA, ["", "shop"]),
        (make_preset(("organizations.1.namespace", "elsewhere")), ["", "shop"]),
        (make_preset(("organizations.1.cluster", "east"), ("clusters.1", ...)), ["", "shop"]),
        (BESU, ["", ""]),
    ],
    ids=["new", "from-another-namespace", "from-another-cluster", "recorded"],
)
def test_an_organization_that_arrives_in_a_namespace_must_not_take_over_its_data(former, owners):
    model = mark(deploy(former), BETA_CLAIM, "shop")
    model.put(*BETA_NAMESPACE)
    effects = list_state_effects(model.propose(BESU, "read"))
    assert [effect.owner for effect in effects if effect.action == "use-data"] == owners


def test_an_organization_has_data_if_any_of_its_own_releases_has():
    proposal = leave_data().propose(BESU, "read")
    assert [has_data(proposal.running, proposal.plan.steps, one) for one in BESU.organizations] == [False, True]


def test_the_loss_of_all_our_blocks_is_asked_about_once():
    """Another operator's node may still have them, in which case our validators would begin a second ledger."""
    model = deploy(BESU)
    model.stop(BESU)
    model.lose("east", "alpha-bes", CLAIM).lose("west", "beta-bes", CLAIM)
    model.height = None  # no node responds
    proposals = model.propose(BESU, "check"), model.propose_alone(BESU, "alpha", "check")
    actions = [[refusal.effect.action for refusal in proposal.refusals] for proposal in proposals]
    assert actions == [["start-empty"], ["begin-ledger"]]
