"""What `cleanup` takes for the network's own data, and which of it may be the last copy.

Each test changes one thing after a move or a restore drill, because a wrong answer here deletes keys or blocks for good.
"""

from __future__ import annotations

import base64

import pytest

from bevel_tui.network.context_option import use_contexts
from bevel_tui.plan.decide.moves.cleanup_data import CleanupData, LastCopy, read_owner
from bevel_tui.plan.decide.moves.replaced_clusters import select_other_sites
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.records.labels import HOME, NETWORK, PREPARED, RESTORED, network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from tests.laws.cluster_model import plan_network
from tests.plan.decide.moves.editable_model import (
    CLAIM,
    TERMINATING,
    make_object,
    make_release_record,
    mark_for,
    shared_state,
)
from tests.plan.decide.moves.move_stages import (
    MEMBER,
    MEMBER_CLAIM,
    MEMBER_KEYS,
    VALIDATOR,
    VALIDATOR_CLAIM,
    after_drill,
    after_move,
    after_recovery,
    after_second_restore,
    before_move,
)

OURS = {"labels": network_labels("pay")}
THEIRS = {"labels": network_labels("staging")}
RESTORED_COPY = {"labels": {RESTORED_FOR: "pay"}}
UNLABELLED = {"labels": {}}
MEMBER_BLOCKS = LastCopy("bank", f"volume bank-bes/{MEMBER_CLAIM}, which may hold the newest blocks")
VALIDATOR_BLOCKS = LastCopy("mint", f"volume mint-bes/{VALIDATOR_CLAIM}, which may hold the newest blocks")
NODE_KEYS = LastCopy("bank", f"the keys in these Secrets of namespace bank-bes: {MEMBER_KEYS}")


def find_data(model, context="old", prepared=()):
    observed = model.observe("pay", "west", context)
    site = observed.placement.standings["west"].site
    results = [model.search("pay", each) for each in model.responding]
    others = [site, *(result.site for result in select_other_sites(results, site))]
    return CleanupData(observed, model.network, plan_network(model.network), site, others, prepared)


def list_namespaces(model):
    return [view.name for view in find_data(model).namespaces]


def list_last_copies(model, context="old"):
    """Return what is lost if all of the network's namespaces are deleted."""
    data = find_data(model, context)
    return data.list_last_copies([view.name for view in data.namespaces])


@pytest.mark.parametrize(
    ("metadata", "owner"),
    [
        pytest.param({**mark_for("marked"), "labels": {NETWORK: "labelled"}}, "marked", id="mark-before-label"),
        pytest.param({"labels": {NETWORK: "labelled", RESTORED_FOR: "copy"}}, "labelled", id="label-before-restore"),
        pytest.param({"labels": {RESTORED_FOR: "copy"}}, "copy", id="restored"),
        pytest.param({}, "", id="nobody"),
    ],
)
def test_the_strongest_evidence_names_an_objects_owner(metadata, owner):
    assert read_owner(KubeObject(make_object("Secret", "bank-bes", "keys", metadata))) == owner


def test_the_stored_presets_namespace_counts_without_labels_as_long_as_it_exists():
    model = before_move()
    model.change("old", "Namespace", "bank-bes", metadata=UNLABELLED)
    assert list_namespaces(model) == ["bank-bes"]
    model.delete_namespace("old", "bank-bes")
    assert list_namespaces(model) == []


@pytest.mark.parametrize(
    ("namespace", "labels", "secrets", "is_found"),
    [
        pytest.param("mint-bes", OURS, [], True, id="created-for-an-organization-of-another-cluster"),
        pytest.param("mint-bes", UNLABELLED, [], False, id="only-has-a-planned-name"),
        pytest.param("mint-bes", UNLABELLED, [mark_for("pay")], True, id="marked-keys"),
        pytest.param("mint-bes", UNLABELLED, [OURS], False, id="a-label-is-no-mark"),
        pytest.param("mint-bes", UNLABELLED, [mark_for("staging")], False, id="keys-of-another-network"),
        pytest.param("mint-bes", THEIRS, [mark_for("staging"), mark_for("pay")], True, id="keys-of-both-networks"),
        pytest.param("late", OURS, [], False, id="unplanned-and-empty"),
        pytest.param("late", OURS, [mark_for("pay")], True, id="unplanned-with-marked-keys"),
        pytest.param("late", UNLABELLED, [RESTORED_COPY], True, id="unplanned-with-restored-keys"),
        pytest.param("ingress-controller", OURS, [RESTORED_COPY], False, id="the-gateways"),
        pytest.param(HOME, OURS, [RESTORED_COPY], False, id="that-of-the-records"),
    ],
)
def test_other_namespaces_count_if_they_hold_the_networks_data(namespace, labels, secrets, is_found):
    model = before_move()
    model.add("old", make_object("Namespace", None, namespace, labels))
    for number, metadata in enumerate(secrets):
        model.add("old", make_object("Secret", namespace, f"keys-{number}", metadata))
    assert list_namespaces(model) == (["bank-bes", namespace] if is_found else ["bank-bes"])


@pytest.mark.parametrize("kind", ["Namespace", "Secret"])
def test_another_teams_namespace_is_left_out_if_it_cannot_be_read(kind):
    model = before_move()
    model.add("old", make_object("Namespace", None, "mint-bes"))
    model.forbid("old", kind, "mint-bes")
    assert list_namespaces(model) == ["bank-bes"]


def test_the_networks_own_namespace_must_be_readable():
    model = before_move()
    model.add("old", make_object("Namespace", None, "mint-bes", OURS))
    model.forbid("old", "Secret", "mint-bes")
    with pytest.raises(Forbidden):
        list_namespaces(model)


@pytest.mark.parametrize(
    ("kind", "metadata", "is_shared"),
    [("Secret", THEIRS, True), (CLAIM, mark_for("staging"), True), ("Secret", UNLABELLED, False), (CLAIM, OURS, False)],
    ids=["their-keys", "their-volume", "nobodys-keys", "our-volume"],
)
def test_a_namespace_is_shared_if_another_network_has_data_in_it(kind, metadata, is_shared):
    model = before_move()
    model.add("old", make_object(kind, "bank-bes", "extra", metadata))
    data = find_data(model)
    assert data.is_shared(data.namespaces[0]) is is_shared


@pytest.mark.parametrize(
    ("release", "owner", "deleted", "expected"),
    [
        pytest.param("db", "staging", [], ["db"], id="another-networks-release"),
        pytest.param("db", "staging", ["bank-bes"], [], id="in-a-deleted-namespace"),
        pytest.param("db", "pay", [], [], id="our-release"),
        pytest.param("db", None, [], [], id="release-without-a-network"),
        pytest.param("other", "staging", [], [], id="release-without-a-record"),
    ],
)
def test_a_node_is_foreign_only_if_another_network_has_installed_it(release, owner, deleted, expected):
    model = before_move()
    node = make_object("StatefulSet", "bank-bes", "db", {"annotations": {"meta.helm.sh/release-name": release}})
    model.add("old", node, make_release_record("bank-bes", "db", owner))
    assert [ref.name for ref in find_data(model).list_foreign_nodes(deleted)] == expected


@pytest.mark.parametrize(
    ("kind", "name", "metadata", "is_own"),
    [
        pytest.param("Secret", "wallet", OURS, True, id="labelled-secret"),
        pytest.param("Secret", "wallet", UNLABELLED, False, id="unknown-secret"),
        pytest.param("Secret", MEMBER_KEYS, UNLABELLED, True, id="secret-that-a-release-produces"),
        pytest.param("Secret", "bevel-rpc-token", UNLABELLED, True, id="secret-that-a-step-creates"),
        pytest.param("Secret", MEMBER_KEYS, THEIRS, False, id="planned-secret-of-another-network"),
        pytest.param("Secret", MEMBER_KEYS, {**OURS, "annotations": {PREPARED: "true"}}, False, id="supplied-secret"),
        pytest.param("ConfigMap", f"{MEMBER}-address", UNLABELLED, True, id="config-map-that-a-release-produces"),
        pytest.param(CLAIM, MEMBER_CLAIM, UNLABELLED, True, id="claim-of-a-node"),
        pytest.param(CLAIM, "scratch", UNLABELLED, False, id="unknown-claim"),
    ],
)
def test_an_object_is_the_networks_by_its_label_or_else_by_its_planned_name(kind, name, metadata, is_own):
    model = before_move()
    model.delete_objects("old", lambda ref: ref.namespace == "bank-bes")
    model.add("old", make_object(kind, "bank-bes", name, metadata))
    data = find_data(model)
    assert [obj.name for obj in data.list_own_objects(data.namespaces[0])] == ([name] if is_own else [])


def test_a_prepared_object_is_not_the_networks():
    prepared = ObjectRef("v1", "Secret", MEMBER_KEYS, "bank-bes")

    def list_refs(data):
        return {obj.ref for obj in data.list_own_objects(data.namespaces[0])}

    assert list_refs(find_data(before_move())) - list_refs(find_data(before_move(), prepared=[prepared])) == {prepared}


@pytest.mark.parametrize("layout", ["member", "whole-besu", "peer"])
def test_nothing_is_lost_after_a_complete_move(layout):
    assert list_last_copies(after_move(layout)) == []


@pytest.mark.parametrize(
    ("metadata", "phase", "deleted", "is_lost"),
    [
        pytest.param({}, "Bound", ["bank-bes"], True, id="in-a-deleted-namespace"),
        pytest.param({}, "Bound", [], False, id="in-a-kept-namespace"),
        pytest.param(OURS, "Bound", [], True, id="ours-in-a-kept-namespace"),
        pytest.param({}, "Pending", ["bank-bes"], False, id="never-had-a-volume"),
        pytest.param(TERMINATING, "Bound", ["bank-bes"], False, id="already-being-deleted"),
    ],
)
def test_an_unplanned_volume_is_a_last_copy_if_the_cleanup_deletes_its_data(metadata, phase, deleted, is_lost):
    model = after_move()
    model.add("old", make_object(CLAIM, "bank-bes", "wallet", metadata, status={"phase": phase}))
    loss = LastCopy("bank", "volume bank-bes/wallet, which may hold data that bevel-tui does not manage")
    assert find_data(model).list_last_copies(deleted) == ([loss] if is_lost else [])


def test_data_without_an_organization_belongs_to_its_namespace():
    model = after_move()
    keys = make_object("Secret", "late", "keys", mark_for("pay"), data={"key": "a2V5"})
    model.add("old", make_object("Namespace", None, "late", OURS), keys)
    assert list_last_copies(model) == [LastCopy("late", "the keys in these Secrets of namespace late: keys")]


def test_data_that_is_not_replicated_is_lost_although_the_live_network_has_all_blocks():
    model = after_move("peer")
    model.delete("new", CLAIM, "peer0")
    description = (
        "volume bank-net/data-fabric-peernode-peer0-0, which may hold private data that no other organization has"
    )
    assert list_last_copies(model) == [LastCopy("bank", description)]


def change_claims(model, context, namespace, phases):
    """Make these the only claims in a namespace. `phases` maps their names to their phases."""
    model.delete(context, CLAIM, namespace=namespace)
    for name, phase in phases.items():
        model.add(context, make_object(CLAIM, namespace, name, status={"phase": phase}))


def list_claim_cases(node):
    return [
        pytest.param({f"data-{node}-0": "Bound"}, True, id="bound"),
        pytest.param({f"data-{node}-0": "Bound", "scratch": "Lost"}, True, id="another-claim-is-lost"),
        pytest.param({f"data-{node}-0": "Lost"}, False, id="lost"),
        pytest.param({f"data-{node}-0": "Bound", f"logs-{node}-0": "Lost"}, False, id="one-of-two-is-lost"),
        pytest.param({"scratch": "Bound"}, False, id="only-another-claim"),
    ]


@pytest.mark.parametrize(("phases", "has_blocks"), list_claim_cases(VALIDATOR))
def test_a_validator_that_stayed_has_the_blocks_if_all_its_volumes_are_usable(phases, has_blocks):
    model = after_move(volumes=False)
    change_claims(model, "east", "mint-bes", phases)
    assert list_last_copies(model) == ([] if has_blocks else [MEMBER_BLOCKS])


@pytest.mark.parametrize(("phases", "has_blocks"), list_claim_cases("besu-node-member-mint-1"))
def test_any_live_node_has_the_blocks_of_a_joined_chain_if_all_its_volumes_are_usable(phases, has_blocks):
    model = after_move("joined", volumes=False)
    model.delete("new", CLAIM)
    change_claims(model, "east", "mint-bes", phases)
    assert list_last_copies(model) == ([] if has_blocks else [MEMBER_BLOCKS])


def test_a_validators_cluster_proves_nothing_if_it_is_silent_or_forbidden():
    silent, forbidden = after_move(volumes=False), after_move(volumes=False)
    silent.responding = ("old", "new")
    forbidden.forbid("east", CLAIM, "mint-bes")
    assert list_last_copies(silent) == list_last_copies(forbidden) == [MEMBER_BLOCKS]


@pytest.mark.parametrize(
    ("outdated", "expected"),
    [
        (["bank-bes"], []),
        (["mint-bes"], [VALIDATOR_BLOCKS]),
        (["mint-bes", "bank-bes"], [VALIDATOR_BLOCKS, MEMBER_BLOCKS]),
    ],
    ids=["member", "validator", "both"],
)
def test_a_validator_that_moved_has_the_blocks_only_in_a_current_copy(outdated, expected):
    model = after_move("whole-besu")
    for namespace in outdated:
        model.change("new", CLAIM, namespace=namespace, metadata={"annotations": {}})
    assert list_last_copies(model) == expected


def test_a_validator_that_moved_needs_a_copy_of_each_of_its_volumes():
    model = after_move("whole-besu")
    model.delete("new", CLAIM, namespace="bank-bes")
    model.add("old", make_object(CLAIM, "mint-bes", f"logs-{VALIDATOR}-0"))
    logs = LastCopy("mint", f"volume mint-bes/logs-{VALIDATOR}-0, which may hold the newest blocks")
    assert list_last_copies(model) == [logs, MEMBER_BLOCKS]


def test_a_validator_that_moved_without_any_volume_vouches_for_no_blocks():
    model = after_move("whole-besu")
    model.delete("new", CLAIM, namespace="bank-bes")
    model.delete("old", CLAIM, namespace="mint-bes")
    assert list_last_copies(model) == [MEMBER_BLOCKS]


@pytest.mark.parametrize(
    ("layout", "height", "has_blocks"),
    [("member", 9, True), ("member", 0, False), ("member", None, False), ("joined", 9, True), ("joined", None, False)],
)
def test_another_operators_node_is_asked_for_its_height(layout, height, has_blocks):
    model = after_move(layout, volumes=False)
    model.delete("new", CLAIM)
    model.record_homes("old", west=Home("old"))
    model.responding, model.height = ("old", "new"), height
    assert list_last_copies(model) == ([] if has_blocks else [MEMBER_BLOCKS])


def test_a_cluster_that_is_missing_from_the_records_is_recognized_by_its_context():
    model = after_move(volumes=False)
    model.record_homes("old", west=Home("old"))
    assert list_last_copies(model) == []


@shared_state
def after_both_clusters_moved():
    model = after_move(volumes=False)
    model.scale("east", 0)
    model.restore(model.network, "east", "third")
    preset = use_contexts(model.network, ["west=new", "east=third"])
    model.deploy_to(preset=preset, allowed=("older-volume", "lost-data/mint"))
    return model


@pytest.mark.parametrize("is_uid_hidden", [False, True], ids=["by-uid", "by-context"])
def test_a_validators_volume_proves_nothing_if_its_cluster_was_replaced_too(is_uid_hidden):
    stayed, replaced = after_move(volumes=False), after_both_clusters_moved()
    if is_uid_hidden:
        stayed.hide_uid("east")
        replaced.hide_uid("third")
    assert list_last_copies(stayed) == []
    assert list_last_copies(replaced) == [MEMBER_BLOCKS]


@pytest.mark.parametrize(
    ("entry", "expected"), [("nodekey", [NODE_KEYS]), ("enode", [])], ids=["private-key", "public-entry"]
)
def test_keys_are_lost_if_the_live_secret_has_another_private_key(entry, expected):
    model = after_move()
    (secret,) = model.select("new", "Secret", MEMBER_KEYS)
    model.change("new", "Secret", MEMBER_KEYS, data={**secret.data, entry: "b3RoZXIh" * 8})
    assert list_last_copies(model) == expected


def test_keys_are_lost_if_the_live_secrets_are_missing_or_forbidden_but_passwords_are_not():
    missing, forbidden = after_move(), after_move()
    missing.delete("new", "Secret")
    forbidden.forbid("new", "Secret", "bank-bes")
    assert list_last_copies(missing) == list_last_copies(forbidden) == [NODE_KEYS]


@pytest.mark.parametrize(
    ("live_data", "is_lost"),
    [({"key": "a2V5"}, False), ({"key": "a2V5", "more": "a2V5"}, False), ({"key": "b3RoZXI="}, True), ({}, True)],
    ids=["same", "more-entries", "different", "empty"],
)
def test_an_unplanned_secret_is_lost_unless_the_live_one_has_all_its_entries(live_data, is_lost):
    model = after_move()
    model.add("old", make_object("Secret", "bank-bes", "wallet", data={"key": "a2V5"}))
    model.add("new", make_object("Secret", "bank-bes", "wallet", data=live_data))
    loss = LastCopy("bank", "the keys in these Secrets of namespace bank-bes: wallet")
    assert list_last_copies(model) == ([loss] if is_lost else [])


@pytest.mark.parametrize(
    ("old_data", "live_data", "is_lost"),
    [
        pytest.param({"nodekey": "a2V5"}, {"nodekey": "a2V5"}, False, id="same"),
        pytest.param({"nodekey": "a2V5"}, {"nodekey": "b3RoZXI="}, True, id="different"),
        pytest.param({}, None, True, id="missing"),
    ],
)
def test_keys_that_are_too_short_for_a_fingerprint_are_compared_directly(old_data, live_data, is_lost):
    model = after_move()
    model.change("old", "Secret", MEMBER_KEYS, data=old_data)
    if live_data is None:
        model.delete("new", "Secret", MEMBER_KEYS)
    else:
        model.change("new", "Secret", MEMBER_KEYS, data=live_data)
    assert list_last_copies(model) == ([NODE_KEYS] if is_lost else [])


def isolate(model, context):
    model.responding = (context,)
    return model


@pytest.mark.parametrize(
    ("owners", "expected"),
    [([], []), (["staging"], []), (["staging", "pay"], [NODE_KEYS])],
    ids=["no-release", "another-networks-release", "our-release"],
)
def test_restored_data_is_only_a_copy_until_the_network_has_a_release_there(owners, expected):
    model = isolate(after_drill(), "new")
    model.add("new", *(make_release_record("bank-bes", f"node-of-{owner}", owner) for owner in owners))
    assert list_last_copies(model, "new") == expected


def test_restored_data_is_no_longer_a_copy_once_a_node_has_used_a_volume():
    model = isolate(after_drill(), "new")
    model.change("new", CLAIM, metadata={"annotations": {}})
    assert list_last_copies(model, "new") == [MEMBER_BLOCKS, NODE_KEYS]


def test_keys_that_an_older_version_restored_without_a_label_are_copies():
    model = isolate(after_drill(), "new")
    model.change("new", "Secret", metadata=OURS)
    assert list_last_copies(model, "new") == []


def test_the_keys_of_a_deployed_cluster_count_without_releases_and_volumes():
    model = isolate(before_move(), "old")
    model.uninstall("old")
    model.delete("old", CLAIM)
    assert list_last_copies(model) == [NODE_KEYS]


@pytest.mark.parametrize(("metadata", "expected"), [(OURS, [NODE_KEYS]), (RESTORED_COPY, [])], ids=["own", "restored"])
def test_a_retired_cluster_keeps_its_own_keys_when_records_are_restored_into_it(metadata, expected):
    model = isolate(after_move(), "old")
    model.uninstall("old")
    model.delete("old", CLAIM)
    model.annotate_records("old", {RESTORED: "2027-01-01T00:00:00Z"})
    model.change("old", "Secret", metadata=metadata)
    assert list_last_copies(model) == expected


def map_live_contexts(model, context="old"):
    return {name: site.context for name, site in find_data(model, context).live_sites.items()}


@pytest.mark.parametrize(
    ("stage", "context", "expected"),
    [
        pytest.param(before_move, "old", {"east": "east"}, id="never-the-cluster-itself"),
        pytest.param(after_drill, "new", {"east": "east", "west": "old"}, id="from-a-copy"),
        pytest.param(after_drill, "old", {"east": "east"}, id="not-a-copy"),
        pytest.param(after_move, "old", {"east": "east", "west": "new"}, id="from-a-retired-cluster"),
        pytest.param(after_move, "new", {"east": "east"}, id="not-a-retired-cluster"),
        pytest.param(after_recovery, "old", {"east": "east", "west": "new"}, id="from-a-lost-cluster"),
        pytest.param(after_second_restore, "old", {"east": "east", "west": "new"}, id="not-the-next-copy"),
    ],
)
def test_the_live_network_consists_of_the_other_deployed_members(stage, context, expected):
    assert map_live_contexts(stage(), context) == expected


def test_records_that_were_restored_in_place_do_not_show_a_live_cluster():
    model = after_move()
    model.annotate_records("east", {RESTORED: "2027-01-01T00:00:00Z"})
    assert "east" not in map_live_contexts(model)


def test_without_fingerprints_only_the_listed_clusters_and_the_successor_are_live():
    model = after_move()
    model.install_namesake("third", "east")
    model.rewrite_records("old", {fingerprints.KEY: None})
    assert map_live_contexts(model) == {"east": "east", "west": "new"}


def test_a_listed_cluster_is_not_live_if_it_now_runs_another_ledger():
    model = after_move()
    model.install_namesake("east", "east")
    model.record_homes("east", east=Home("east"), west=Home("new", 1))
    assert map_live_contexts(model) == {"west": "new"}


def test_a_replaced_validators_cluster_is_recognized_under_its_old_context():
    model = after_move(volumes=False)
    model.objects["spare"] = model.objects.pop("east")
    model.cluster_by_context["east"] = "spare"
    for context in ("east", "new"):
        model.record_homes(context, east=Home("spare", 1), west=Home("new", 1))
    assert list_last_copies(model) == [MEMBER_BLOCKS]


@pytest.mark.parametrize(("name", "is_lost"), [("wallet", True), (MEMBER_KEYS, False)], ids=["unplanned", "planned"])
def test_only_a_planned_secrets_certificate_may_have_been_renewed(name, is_lost):
    model = after_move()
    for context in ("old", "new"):
        certificate = base64.b64encode(f"-----BEGIN CERTIFICATE-----{context}".encode()).decode()
        model.add(context, make_object("Secret", "bank-bes", name, data={"certificate": certificate}))
    loss = LastCopy("bank", "the keys in these Secrets of namespace bank-bes: wallet")
    assert list_last_copies(model) == ([loss] if is_lost else [])
