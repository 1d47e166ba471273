"""Which data nothing can recreate, when no volume has it any more, and which Tesseras start without their payloads."""

from dataclasses import replace

import pytest

from bevel_tui.network.ledger.damage_marks import format_losses
from bevel_tui.network.ledger.services import list_private_stores, list_releases
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.recovery import empty_starts
from bevel_tui.plan.decide.recovery.emptied_stores import list_emptied_stores, list_payload_holders
from bevel_tui.plan.decide.recovery.irreplaceable_data import list_irreplaceable_data, list_only_copies
from bevel_tui.records.effects import GENESIS, Effect, make_effect
from bevel_tui.records.labels import RESTORED
from tests.laws.cluster_model import plan_network
from tests.plan.decide.recovery.damaged_networks import (
    BACKUP,
    CLAIM,
    DamageModel,
    besu,
    change_former_steps,
    change_record,
    deploy_layout,
    fabric,
    make_network,
)

NODE = "beta/node-beta-1"
STATES = f"{NODE} would run without states and transactions"
CHAIN = ["alpha/validator-1", "beta/member-beta-1", "gamma/member-gamma-1"]
PAYLOADS = "private payloads that no other participant has"
PRICES = "collection prices of chaincode assets on channel main"
ORDERS = "collection orders of chaincode assets on channel main"


def list_data(layout):
    network = make_network(layout)
    data = list_irreplaceable_data(network, plan_network(network).steps)
    return [(each.kind, each.title, list(map(str, each.holders)), each.partners) for each in data]


@pytest.mark.parametrize(
    ("layout", "expected"),
    [
        ("sole", [("blocks", "the blocks of the ledger", CHAIN, ())]),
        ("joined", []),
        (
            "partner",
            [("blocks", "the blocks of the ledger", [*(f"alpha/validator-{n}" for n in "1234"), CHAIN[1]], ("bank",))],
        ),
        (
            "tessera",
            [
                *(("database", PAYLOADS, [node], ()) for node in CHAIN[1:]),
                ("blocks", "the blocks of the ledger", CHAIN, ()),
            ],
        ),
        (
            "collections",
            [
                ("collection", PRICES, ["beta/peer0"], ()),
                ("collection", ORDERS, ["beta/peer0", "gamma/peer0"], ()),
                ("blocks", "the blocks of channel main", ["alpha/orderer1"], ()),
            ],
        ),
        (
            "corda",
            [
                ("database", "the doorman and network map databases", ["alpha/alpha"], ()),
                ("database", "states and transactions", ["alpha/notary-alpha-1"], ()),
                ("database", "states and transactions", [NODE], ()),
            ],
        ),
    ],
)
def test_each_ledger_has_its_own_irreplaceable_data(layout, expected):
    assert list_data(layout) == expected


def test_an_implicit_collection_only_counts_if_it_is_known_to_be_used():
    network = make_network("collections")
    used = [store for store in list_private_stores(network) if store.is_implicit][:1]
    titles = [each.title for each in list_irreplaceable_data(network, (), used) if each.kind == "collection"]
    assert titles == [PRICES, ORDERS, used[0].title]


def list_saved(network, *unseen):
    seen = [node for node in list_releases(network) if node.organization not in unseen]
    return [list(map(str, copy.nodes)) for copy in list_only_copies(network, plan_network(network).steps, seen)]


@pytest.mark.parametrize(
    ("network", "unseen", "expected"),
    [
        pytest.param(make_network("sole"), [], [], id="others-have-the-chain"),
        pytest.param(make_network("sole"), ["alpha", "gamma"], [["beta/member-beta-1"]], id="no-other-was-seen"),
        pytest.param(
            make_network("sole", alpha=besu(1, 1)), ["beta", "gamma"], [["alpha/validator-1"]], id="voters-first"
        ),
        pytest.param(seen_by(make_network("sole"), ["alpha"]), ["alpha", "beta", "gamma"], [CHAIN[:1]], id="only-own"),
        pytest.param(
            make_network("indy"), [], [[f"alpha/alpha-steward-{n}" for n in "123"]], id="empty-stewards-are-a-quorum"
        ),
        pytest.param(
            make_network("collections"),
            [],
            [["beta/peer0"], ["beta/peer0"], ["gamma/peer0"], ["alpha/orderer1"]],
            id="a-rewind-takes-shared-collections",
        ),
        pytest.param(
            make_network("collections", beta=fabric(1, 1), gamma=fabric(1, 1)), [], [["beta/peer0"]], id="no-rewind"
        ),
    ],
)
def test_a_cluster_has_the_only_copy_unless_seen_nodes_elsewhere_can_supply_it(network, unseen, expected):
    assert list_saved(network, *unseen) == expected


def test_another_operators_node_in_the_same_cluster_is_not_saved():
    network = make_network("sole", gamma=None)
    alpha, beta = network.organizations
    shared = network.model_copy(update={"organizations": (alpha, beta.model_copy(update={"cluster": "east"}))})
    copies = list_only_copies(seen_by(shared, ["beta"]), (), ())
    assert [list(map(str, copy.nodes)) for copy in copies] == [["beta/member-beta-1"]]


def list_losses(proposal):
    return [effect.subject for effect in empty_starts.list_empty_starts(proposal)]


def lose(layout, *nodes, containing=""):
    model = deploy_layout(layout)
    model.lose_volumes(*nodes, containing=containing)
    return model


@pytest.mark.parametrize(("kubeconfig", "option"), [(None, ""), ("mine", " --kubeconfig mine")])
def test_a_lost_database_needs_the_consent_of_its_organization(kubeconfig, option):
    model = lose("corda", NODE)
    model.kubeconfig = kubeconfig
    (effect,) = empty_starts.list_empty_starts(model.plan())
    assert (effect.action, effect.code, effect.subject) == ("start-empty", "database", STATES)
    assert (effect.cluster, effect.namespace, effect.organization) == ("south", "beta-ns", "beta")
    assert (effect.name, effect.consents) == ("lost-data/beta", {"lost-data/beta", "beta", GENESIS})
    assert effect.words == {"nodes": NODE, "context": "south", "kubeconfig": option}


@pytest.mark.parametrize(
    ("changes", "is_lost"),
    [
        pytest.param({}, True, id="new"),
        pytest.param({"annotations": {RESTORED: BACKUP}}, False, id="restored"),
        pytest.param({"spec": {"dataSource": {"name": "snapshot"}}}, False, id="from-a-snapshot"),
        pytest.param({"spec": {"volumeName": "disk"}}, True, id="bound"),
        pytest.param({"annotations": format_losses([])}, False, id="acknowledged"),
        pytest.param({"annotations": format_losses(["It has started empty."])}, True, id="not-acknowledged"),
    ],
)
def test_a_claim_without_a_mark_has_lost_the_database_unless_something_has_filled_it(changes, is_lost):
    model = deploy_layout("corda")
    model.replace_volume(NODE, **changes)
    assert list_losses(model.plan()) == [STATES] * is_lost


def test_a_marked_claim_without_its_volume_has_lost_the_database():
    model = deploy_layout("corda")
    assert list_losses(model.plan()) == []
    model.change_claims(NODE, status={"phase": "Lost"})
    assert list_losses(model.plan()) == [STATES]


def test_a_missing_mark_means_nothing_if_no_deployment_would_have_left_one():
    model = deploy_layout("corda")
    model.replace_volume(NODE)
    assert list_losses(change_former_steps(model.plan(), {model.find_step(NODE).id}, decided=())) == []
    model.remove_marks("beta")
    assert list_losses(model.plan()) == []


@pytest.mark.parametrize(("containing", "is_lost"), [("-logs-", False), ("-db-", True)])
def test_only_the_loss_of_a_claim_with_data_counts(containing, is_lost):
    assert list_losses(lose("corda", NODE, containing=containing).plan()) == [STATES] * is_lost


def test_claims_with_the_names_of_another_chart_are_judged_as_they_are():
    model = deploy_layout("solo")
    (claim,) = model.list_claims("alpha/orderer1")
    model.lose_volumes("alpha/orderer1")
    assert list_losses(model.plan()) == ["alpha/orderer1 would run without the blocks of channel main"]
    model.put("alpha", claim, metadata={"name": "blocks-fabric-orderernode-orderer1-0"})
    assert list_losses(model.plan()) == []


@pytest.mark.parametrize(
    ("volumes", "is_lost"),
    [
        pytest.param(("none", "none", "none"), True, id="all-missing"),
        pytest.param(("none", "none", "kept"), False, id="one-kept"),
        pytest.param(("none", "none", "bound"), False, id="one-may-have-fetched-them"),
        pytest.param(("none", "none", "pending"), True, id="one-has-no-volume-yet"),
        pytest.param(("none", "none", "reserved"), False, id="one-waits-for-an-existing-volume"),
    ],
)
def test_shared_blocks_are_only_lost_if_every_holder_is_empty(volumes, is_lost):
    model = deploy_layout("sole")
    pending = {"status": {"phase": "Pending"}}
    new_claims = {"bound": {}, "pending": pending, "reserved": pending | {"spec": {"volumeName": "disk"}}}
    for node, volume in zip(CHAIN, volumes, strict=True):
        if volume == "none":
            model.lose_volumes(node)
        elif volume in new_claims:
            model.replace_volume(node, **new_claims[volume])
    sentence = f"{CHAIN[0]}, {CHAIN[1]} and {CHAIN[2]} would run without the blocks of the ledger"
    assert list_losses(model.plan()) == [sentence] * is_lost


def test_a_holder_that_cannot_be_seen_may_still_supply_the_blocks():
    model = lose("sole", *CHAIN)
    assert list_losses(model.plan(operator=["alpha", "beta"])) == []
    proposal = model.plan()
    known_steps = tuple(step for step in proposal.former_steps if step.organization != "gamma")
    assert list_losses(replace(proposal, last=replace(proposal.last, steps=known_steps))) == []
    validators = [f"alpha/validator-{number}" for number in (1, 2, 3, 4)]
    assert list_losses(lose("partner", *validators, CHAIN[1]).plan()) == []


def test_one_holder_that_starts_and_has_run_is_enough_for_a_loss():
    model = lose("sole", *CHAIN)
    model.delete_namespace("gamma")
    assert len(list_losses(model.plan(left_alone=("beta",)))) == 1


def test_a_tessera_and_its_node_lose_their_data_separately():
    assert list_losses(lose("tessera", CHAIN[1], containing="tessera").plan()) == [
        f"{CHAIN[1]} would run without {PAYLOADS}"
    ]
    assert list_losses(lose("tessera", CHAIN[1], containing="data-besu-node").plan()) == []
    assert len(list_losses(lose("tessera", *CHAIN, containing="data-besu-node").plan())) == 1


def test_nothing_is_lost_by_a_node_that_the_run_does_not_start():
    model = lose("corda", NODE)
    assert list_losses(model.plan(left_alone=("beta",))) == []
    proposal = model.plan()
    remaining = tuple(step for step in proposal.plan.steps if step.id != model.find_step(NODE).id)
    assert list_losses(replace(proposal, plan=replace(proposal.plan, steps=remaining))) == []


def test_data_is_only_lost_from_a_ledger_that_was_once_complete_and_stays():
    model = lose("corda", NODE)
    proposal = model.plan()
    assert list_losses(change_record(proposal, is_complete=False, completed=model.network)) == [STATES]
    assert list_losses(change_record(proposal, is_complete=False)) == []
    assert list_losses(replace(proposal, effects=(Effect(kind="found"),))) == []
    assert list_losses(DamageModel(model.network).plan()) == []


@pytest.mark.parametrize(
    ("is_pending", "is_installed", "is_lost"), [(True, False, False), (True, True, True), (False, False, True)]
)
def test_a_node_whose_installation_is_pending_has_never_had_data(is_pending, is_installed, is_lost):
    model = lose("corda", NODE)
    if not is_installed:
        model.uninstall(NODE)
    pending = {"beta": (model.find_step(NODE).id,)} if is_pending else {}
    assert list_losses(change_record(model.plan(), pending=pending)) == [STATES] * is_lost


def test_a_node_that_has_lost_its_keys_too_is_left_to_the_rules_for_keys():
    model = lose("corda", NODE)
    model.delete("beta", "node-beta-1-certs", "node-beta-1-tls-certs")
    assert list_losses(model.plan()) == []


def test_with_vault_any_secret_shows_that_the_nodes_have_run():
    validators = ["alpha/validator-1", "alpha/validator-2", "beta/validator-beta-1", "beta/validator-beta-2"]
    model = lose("vault", *validators)
    for context in ("east", "south"):
        model.delete_objects(context, lambda ref: ref.name.startswith("besu-node-"))
    assert len(list_losses(model.plan())) == 1
    model.delete_keys_and_releases("alpha", "beta")
    assert list_losses(model.plan()) == []


@pytest.mark.parametrize(
    ("allowed", "announced"),
    [(("lost-data/beta", "access"), [STATES]), (("lost-data/gamma",), []), ((), [])],
    ids=["accepted", "another-organization", "none"],
)
def test_an_accepted_loss_is_announced_and_its_cluster_is_marked(allowed, announced):
    proposal = lose("corda", NODE).plan(allowed=allowed)
    effects = empty_starts.announce_empty_starts(proposal)
    assert effects == [make_effect("starts-empty", "beta", sentence, "warning") for sentence in announced]
    proposal = proposal.add_effects([*effects, make_effect("nodes-restart", "alpha", "its nodes restart")])
    assert empty_starts.list_emptied_clusters(proposal) == ({"south"} if announced else set())


def test_the_payload_holders_are_the_own_tesseras_of_a_complete_deployment():
    model = deploy_layout("tessera")
    proposal = model.plan()
    cases = {
        "complete": proposal,
        "one operator": model.plan(operator=["beta"]),
        "one more": model.plan(make_network("tessera", beta=besu(0, 2))),
        "one dropped": model.plan(make_network("tessera", beta=None)),
        "once complete": change_record(proposal, is_complete=False, completed=model.network),
        "never complete": change_record(proposal, is_complete=False),
        "new": DamageModel(model.network).plan(),
        "collections": deploy_layout("collections").plan(),
    }
    assert {name: [node.organization for node in list_payload_holders(each)] for name, each in cases.items()} == {
        "complete": ["beta", "gamma"],
        "one operator": ["beta"],
        "one more": ["beta", "gamma"],
        "one dropped": ["gamma"],
        "once complete": ["beta", "gamma"],
        "never complete": [],
        "new": [],
        "collections": [],
    }


def list_emptied(model):
    proposal = model.plan()
    return [str(node) for node in list_emptied_stores(proposal, proposal.running)]


@pytest.mark.parametrize(
    ("containing", "annotations", "is_emptied"),
    [("mysql", {}, True), ("mysql", format_losses([]), False), ("data-besu-node", {}, False), ("", {}, True)],
    ids=["payloads", "already-stored", "only-the-chain", "all-claims"],
)
def test_a_tessera_on_a_new_claim_is_emptied_until_that_is_stored(containing, annotations, is_emptied):
    model = deploy_layout("tessera")
    model.replace_volume(CHAIN[1], containing, annotations)
    assert list_emptied(model) == [CHAIN[1]] * is_emptied


def test_a_tessera_without_its_claim_is_emptied():
    assert list_emptied(lose("tessera", CHAIN[2], containing="mysql")) == [CHAIN[2]]


def test_only_a_nodes_own_keys_show_that_its_claims_are_newer():
    model = deploy_layout("tessera")
    mark = model.list_objects("beta", CLAIM)[0].annotations
    model.remove_marks("beta")
    model.replace_volume(CHAIN[1])
    model.create("beta", "Secret", "besu-node-member-beta-2-keys", metadata={"annotations": dict(mark)})
    assert list_emptied(model) == []
