"""What a removal says that it deletes. Keys and volumes must be named as losses, and nothing that stays may be named."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.effects.removed_objects import add_removal_effects, list_removed_changes
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.records.effects import Effect
from bevel_tui.records.labels import FOR_CONTRACTS, PREPARED, network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import SecretStep
from tests.plan.decide.effects.plain_objects import NAMESPACE, make_object, make_policy, make_stateful_set
from tests.plan.decide.effects.release_model import ReleaseModel, find_step, make_preset

NODE = "besu-node-validator-1"
CLAIM = make_object("PersistentVolumeClaim", f"data-{NODE}-0")
KEYS = make_object("Secret", f"{NODE}-keys")
WORKLOAD_GOES = ("StatefulSet", NODE, "recreatable")
CLAIM_IS_LOST = ("PersistentVolumeClaim", f"data-{NODE}-0", "lost")
KEYS_ARE_LOST = ("Secret", f"{NODE}-keys", "lost")


@pytest.fixture
def node():
    """A validator that produces both ConfigMaps and a Secret."""
    genesis = find_step(make_preset(), "east/alpha-bes/genesis")
    return replace(find_step(make_preset(), "east/alpha-bes/validator-1"), produces=genesis.produces)


@pytest.fixture
def namespace():
    return find_step(make_preset(), "east/alpha-bes")


@pytest.fixture
def model(node):
    model = ReleaseModel()
    model.install(node, make_stateful_set(NODE))
    model.add(CLAIM, KEYS, make_object("PersistentVolumeClaim", "data-other-0"), make_object("Secret", "other"))
    return model


def list_deletions(model, *removed, **fields):
    def classify(change):
        if not change.is_data:
            return "recreatable"
        return "lost" if change.is_certain else "possibly lost"

    changes = list_removed_changes(model.make_proposal(make_preset(), removed=removed, **fields))
    assert all(change.after is None and not change.is_stopped for change in changes)
    return [(change.ref.kind, change.ref.name, classify(change)) for change in changes]


def destroy(model, steps, removed, *, purge=False, kept=()):
    proposal = model.make_proposal(make_preset(), steps, Command("destroy", purge=purge), removed=tuple(removed))
    proposal = proposal.evaluate([Effect(action="remove-shared", owner="stage", steps=tuple(kept))])
    return [effect.reason for effect in add_removal_effects(proposal).effects]


def test_a_removed_node_loses_its_own_claims_and_keys(model, node):
    # the node also produces a ConfigMap of this name, which is no Secret
    model.add(make_object("Secret", "besu-genesis"))
    assert list_deletions(model, node) == [WORKLOAD_GOES, CLAIM_IS_LOST, KEYS_ARE_LOST]


def test_an_object_that_helm_keeps_is_not_deleted(model, node):
    model.install(node, make_object("ConfigMap", "kept", annotations={"helm.sh/resource-policy": "keep"}))
    assert list_deletions(model, node) == [CLAIM_IS_LOST, KEYS_ARE_LOST]


def test_a_claim_in_the_manifest_is_named_once(model, node):
    model.install(node, CLAIM)
    assert list_deletions(model, node) == [CLAIM_IS_LOST, KEYS_ARE_LOST]


@pytest.mark.parametrize("reason", ["planned", "prepared", "supplied", "missing"])
def test_keys_that_stay_or_do_not_exist_are_not_named(model, node, reason):
    place = frozenset({("east", KubeObject(KEYS).ref)})
    fields = {"planned": {"removals": RemovalSteps(kept=place)}, "prepared": {"prepared": place}}.get(reason, {})
    if reason == "supplied":
        model.add(make_object("Secret", f"{NODE}-keys", annotations={PREPARED: "true"}))
    if reason == "missing":
        model.delete_objects("east", lambda ref: ref == KubeObject(KEYS).ref)
    assert list_deletions(model, node, **fields) == [WORKLOAD_GOES, CLAIM_IS_LOST]


def test_a_stopped_node_still_loses_its_data(node):
    model = ReleaseModel()
    model.add(CLAIM, KEYS)
    assert list_deletions(model, node) == [CLAIM_IS_LOST, KEYS_ARE_LOST]


def test_a_damaged_record_does_not_hide_the_data(model, node):
    model.damage_record(node)
    assert list_deletions(model, node) == [CLAIM_IS_LOST, KEYS_ARE_LOST]


@pytest.mark.parametrize(("event", "is_deleted"), [("pre-delete", True), ("post-delete", True), ("pre-install", False)])
def test_a_delete_hook_may_take_further_secrets(model, node, event, is_deleted):
    script = f"echo other\nkubectl delete secret {NODE}-keys node-tls missing\n"
    model.install(node, hooks=[{"events": [event], "manifest": script}])
    model.add(make_object("Secret", "node-tls"))
    by_hook = [("Secret", "node-tls", "possibly lost")] * is_deleted
    assert list_deletions(model, node) == [CLAIM_IS_LOST, KEYS_ARE_LOST, *by_hook]


def test_a_release_that_another_tool_applied_stays_with_its_namespace(node, namespace):
    model = ReleaseModel()
    model.add(make_stateful_set(NODE), CLAIM)
    assert list_deletions(model, node, namespace) == []


@pytest.mark.parametrize(("organization", "fate"), [("alpha", "lost"), (None, "recreatable")])
def test_only_the_namespace_of_an_organization_holds_data(namespace, organization, fate):
    removed = replace(namespace, organization=organization)
    assert list_deletions(ReleaseModel(), removed) == [("Namespace", NAMESPACE, fate)]


def test_generated_passwords_are_lost_but_a_secret_from_the_preset_is_not():
    passwords = find_step(make_preset(), "east/alpha-bes/secret/bevel-rpc-token")
    login = SecretStep(id="login", cluster="east", namespace=NAMESPACE, name="login")
    without_object = find_step(make_preset(), "east/dns")
    assert list_deletions(ReleaseModel(), passwords, login, without_object) == [
        ("Secret", "bevel-rpc-token", "lost"),
        ("Secret", "login", "recreatable"),
    ]


def test_a_stop_loses_no_data_and_does_not_widen_access(model, node, namespace):
    model.install(node, make_stateful_set(NODE), make_policy(8545), make_object("ConfigMap", "settings"))
    model.remove("ConfigMap")
    passwords = find_step(make_preset(), "east/alpha-bes/secret/bevel-rpc-token")
    assert destroy(model, [namespace, passwords, node], [node, namespace]) == [
        "resuming the network will undo the manual deletion of ConfigMap alpha-bes/settings in east"
    ]


def test_a_purge_deletes_the_namespace_with_everything_in_it(model, node, namespace):
    assert destroy(model, [namespace, node], [node, namespace], purge=True) == [
        "the run permanently deletes Namespace alpha-bes in east"
    ]


def test_a_purge_spares_a_foreign_release_and_its_namespace(model, node, namespace):
    assert destroy(model, [namespace, node], [namespace], purge=True) == []


def test_a_purge_finds_the_data_of_a_release_that_is_already_uninstalled(node):
    model = ReleaseModel()
    model.add(KEYS)
    assert destroy(model, [node], [], purge=True) == [
        f"the run permanently deletes Secret alpha-bes/{NODE}-keys in east"
    ]


def test_a_purge_spares_what_is_shared_or_in_an_unconnected_cluster(model, node, namespace):
    distant = replace(namespace, id="west/alpha-bes", cluster="west")
    assert destroy(model, [distant, node], [distant, node], purge=True, kept=[node.id]) == []


@pytest.mark.parametrize("is_readable", [True, False])
def test_a_namespace_that_stays_loses_only_this_networks_signing_account(namespace, is_readable):
    model = ReleaseModel()
    model.add(
        make_object("Secret", "account", labels={**network_labels("trade"), FOR_CONTRACTS: "true"}),
        make_object("Secret", "foreign-account", labels={**network_labels("stage"), FOR_CONTRACTS: "true"}),
        make_object("Secret", "no-account", labels=network_labels("trade")),
    )
    if not is_readable:
        model.forbid("Secret")
    expected = ["the run permanently deletes Secret alpha-bes/account in east"] * is_readable
    assert destroy(model, [namespace], [], purge=True) == expected
