"""Which objects a restore creates, which records it replaces, and when it refuses a backup or a cluster."""

import functools
import json
from dataclasses import replace

import pytest

from bevel_tui.backup.decide.decide_restore import (
    RestoreProposal,
    decide_restore,
    list_namespaces,
    read_deployed_network,
)
from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.moves.old_nodes import describe_silent_cluster
from bevel_tui.plan.observed import cluster_identities, fingerprints, ledger_identity
from bevel_tui.plan.observed.cluster_identities import Home, format_homes
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import PEER_STATE, RESTORED
from bevel_tui.records.objects import KubeObject
from bevel_tui.stored.formats import FORMAT_KEY
from tests.backup.backup_model import (
    EARLIER,
    FOUNDING,
    INVENTORY,
    LATER,
    TAKEN,
    annotate_volume,
    catch_error,
    deploy,
    deploy_network,
    drop_objects,
    edit_saved,
    edit_saved_records,
    encode,
    list_names,
    make_network,
    make_object,
    mark_as_retired,
)
from tests.platforms.besu.partners import AUDITOR

KEYS, TOKEN = "besu-node-member-bank-1-keys", "bevel-rpc-token"
MINT_KEYS = "besu-node-validator-1-keys"
CLAIM_NAME = "data-besu-node-member-bank-1-0"
SEARCH = SiteSearch("pay")
#: what earlier versions did not record
NO_PROOFS = {fingerprints.KEY: None, ledger_identity.KEY: None}
NO_UIDS = {cluster_identities.KEY: None}
OTHER_KEYS = "the backup has different keys or a different genesis"
UNVERIFIED = "the backup and the cluster have neither a ledger ID nor a key in common"
STILL_RUNNING = "Nodes of network pay are still running in context west. Nothing was changed."
VALIDATOR = {"validators": 1, "members": 0}


def decide(model, backup, context="west", allowed=()):
    return decide_restore(backup, allowed, SEARCH, model.look(context))


def refuse(model, backup, context="west", allowed=()):
    return catch_error(decide, model, backup, context, allowed)


def lose_bank(layout="together"):
    model = deploy(layout)
    model.delete_namespace("west", "bank-bes")
    return model


def back_up_staging(layout="together"):
    return deploy(layout, "staging").back_up()


def test_nothing_is_created_in_an_intact_cluster():
    model = deploy("together")
    assert decide(model, model.back_up()) == RestoreProposal((), Permit(frozenset({("create", "bank")})))


def test_a_backup_has_only_the_namespace_of_its_organization():
    assert list_namespaces(deploy("together").back_up()) == ["bank-bes"]


def test_only_the_lost_objects_are_created():
    model = deploy("together")
    backup = model.back_up()
    model.delete("west", KEYS, TOKEN)

    proposal = decide(model, backup)

    assert (sorted(list_names(proposal.missing)), proposal.outdated, proposal.warnings) == ([KEYS, TOKEN], (), ())


def test_another_private_key_is_refused_even_with_consent():
    model = deploy("together")
    backup = model.back_up()
    model.edit("west", KEYS, {"nodekey": encode("another key")})

    error = refuse(model, backup, allowed=("bank",))

    assert (error.code, error.details) == (Code.DESTRUCTIVE, (f"Secret bank-bes/{KEYS}",))


def test_another_token_is_a_conflict_only_if_the_backup_has_no_preset_that_shows_it_to_be_one():
    model = deploy("together")
    backup = edit_saved(model.back_up(), TOKEN, {"key": encode("former")})
    assert decide(model, backup).missing == ()
    assert refuse(model, drop_objects(backup, INVENTORY.name)).details == (f"Secret bank-bes/{TOKEN}",)


def edit_fingerprints(record, organization, entries):
    recorded = fingerprints.read_recorded(record["data"])
    return {fingerprints.KEY: json.dumps(recorded | {organization: recorded.get(organization, {}) | entries})}


@pytest.mark.parametrize(
    ("record_from", "missing"),
    [("", []), (LATER, []), (TAKEN, []), (EARLIER, [TOKEN])],
    ids=["deployment", "later-backup", "simultaneous-backup", "earlier-backup"],
)
def test_a_replaced_password_is_not_restored_unless_the_record_is_older_than_the_backup(record_from, missing):
    model = deploy("together")
    backup = model.back_up()
    replaced = edit_fingerprints(model.find("west", FOUNDING.name), "bank", {f"Password/{TOKEN}/key": "none"})
    model.edit("west", FOUNDING.name, replaced)
    model.annotate("west", FOUNDING.name, {RESTORED: record_from})
    model.delete("west", TOKEN)

    assert list_names(decide(model, backup).missing) == missing


def test_a_password_that_was_changed_without_a_deployment_is_restored():
    model = deploy("together")
    model.edit("west", TOKEN, {"key": encode("changed by hand")}, "bank-bes")
    backup = model.back_up()
    model.delete("west", TOKEN)

    assert list_names(decide(model, backup).missing) == [TOKEN]


def read_ledger_id(model):
    return ledger_identity.read_identity(model.find("west", FOUNDING.name)["data"]).id


def test_a_backup_of_another_ledger_needs_the_consent_of_its_organization():
    model, backup = lose_bank(), back_up_staging()
    staging_id = read_ledger_id(deploy("together", "staging"))

    assert refuse(model, backup, allowed=("mint",)).details == (
        OTHER_KEYS,
        f"the backup is from ledger {staging_id}, but the cluster has ledger {read_ledger_id(model)}",
    )
    assert KEYS in list_names(decide(model, backup, allowed=("bank",)).missing)


@pytest.mark.parametrize(("kind", "name"), [("Namespace", "bank-bes"), ("PersistentVolumeClaim", CLAIM_NAME)])
def test_a_fingerprint_on_the_remaining_data_identifies_the_keys_when_the_records_are_lost(kind, name):
    model = deploy("apart")
    own_backup = model.back_up()
    model.mark("west", name)
    model.delete_records("west")
    model.delete("west", KEYS)

    assert refuse(model, back_up_staging("apart")).details == (f"{kind} {name} was used with different keys",)
    assert list_names(decide(model, own_backup).missing) == [KEYS, INVENTORY.name, FOUNDING.name]


def test_the_keys_of_a_neighbour_identify_a_ledger_without_fingerprints():
    model = lose_bank()
    model.edit("west", FOUNDING.name, NO_PROOFS)

    assert refuse(model, back_up_staging()).details == ("the backup has different keys for mint",)
    assert KEYS in list_names(decide(model, deploy("together").back_up()).missing)


def test_neither_the_organization_itself_nor_a_former_member_counts_as_a_neighbour():
    model = deploy("together")
    model.edit("west", FOUNDING.name, NO_PROOFS)
    model.delete("west", TOKEN)
    backup = drop_objects(back_up_staging(), KEYS)
    backup = edit_saved(backup, FOUNDING.name, edit_fingerprints(backup.objects[-1], "gone", {"Secret/keys/key": "0"}))

    assert refuse(model, backup).details == ("the backup has different keys for mint",)


def test_a_backup_that_nothing_confirms_needs_consent():
    model, backup = lose_bank(), back_up_staging()
    model.edit("west", FOUNDING.name, NO_PROOFS)
    model.forbid_namespace("west", "mint-bes")

    assert refuse(model, backup).details == (UNVERIFIED,)
    assert KEYS in list_names(decide(model, backup, allowed=("bank",)).missing)


def test_an_organization_of_another_cluster_is_no_neighbour():
    model = lose_bank("apart")
    model.edit("west", FOUNDING.name, NO_PROOFS)
    model.put("west", model.find("east", MINT_KEYS))

    assert refuse(model, back_up_staging("apart")).details == (UNVERIFIED,)


def test_a_backup_is_refused_in_another_cluster_of_its_own_network():
    model = deploy("apart")
    model.scale_down("west")

    assert refuse(model, model.back_up(), "east").details == (
        "it is cluster east of the network, but the backup is from cluster west",
    )


def lose_bank_and_proofs():
    """Return a cluster with records as early versions wrote them, and a backup that was taken somewhere else."""
    model = lose_bank("alone")
    model.edit("west", FOUNDING.name, NO_PROOFS)
    return model, edit_saved_records(back_up_staging("alone"), format_homes({"west": Home("elsewhere")}))


def test_without_fingerprints_a_backup_from_different_clusters_is_refused():
    assert refuse(*lose_bank_and_proofs()).details == ("the backup is from a network in different clusters",)


@pytest.mark.parametrize(
    "doubt", ["backup-without-uids", "cluster-without-uids", "moved-here", "restored-inventory", "same-cluster"]
)
def test_clusters_only_count_as_different_if_a_deployment_has_recorded_both(doubt):
    model, backup = lose_bank_and_proofs()
    match doubt:
        case "backup-without-uids":
            backup = edit_saved_records(backup, NO_UIDS)
        case "cluster-without-uids":
            model.edit_records("west", NO_UIDS)
        case "moved-here":
            backup = mark_as_retired(backup, Home("west", 1))
        case "restored-inventory":
            model.annotate("west", INVENTORY.name, {RESTORED: EARLIER})
        case "same-cluster":
            backup = back_up_staging("alone")

    assert "bank-bes" in list_names(decide(model, backup).missing)


@functools.cache
def deploy_other_network(ledger="besu", cluster="west"):
    """Network trade has a bank too, whose namespace is lost."""
    nodes = VALIDATOR if ledger == "besu" else {"orderers": 1, "peers": 1}
    organizations = {"shop": ("west", nodes), "bank": (cluster, nodes)}
    model = deploy_network(make_network({"name": "trade", "platform": {"type": ledger}}, organizations))
    model.delete_namespace("west", "bank-bes")
    return model


def test_the_namespace_of_another_network_is_refused_even_with_consent():
    error = refuse(deploy_other_network(), deploy("alone").back_up(), allowed=("bank",))
    assert error.details == ("namespace bank-bes belongs to network trade",)


@pytest.mark.parametrize(
    ("other", "organization"),
    [({"ledger": "fabric"}, "bank"), ({"cluster": "east"}, "bank"), ({}, "renamed")],
    ids=["other-namespace", "other-cluster", "other-organization"],
)
def test_another_network_that_does_not_own_the_organization_is_ignored(other, organization):
    backup = replace(deploy("alone").back_up(), organization=organization)
    assert decide(deploy_other_network(**other), backup).missing == backup.objects


@pytest.mark.parametrize("record", [INVENTORY.name, FOUNDING.name])
def test_a_record_of_its_own_network_shows_that_the_backup_belongs_in_a_shared_cluster(record):
    model = deploy_other_network().copy()
    model.put("west", deploy("alone").find("west", record))
    backup = deploy("alone").back_up()

    assert decide(model, backup).missing == drop_objects(backup, record).objects


def test_another_cluster_gets_the_keys_only_once_the_original_nodes_are_stopped():
    model = deploy("together")
    backup = model.back_up()
    assert refuse(model, backup, "spare").message == STILL_RUNNING

    model.scale_down("west", "besu-node-member-bank-1")
    proposal = decide(model, backup, "spare")
    assert (proposal.missing, proposal.warnings) == (backup.objects, ())


def test_a_silent_original_is_a_warning_and_other_clusters_are_not_taken_for_it():
    model = deploy("apart")
    model.put("east", model.find("west", "besu-node-member-bank-1"))
    model.responding = ("east", "spare")

    assert decide(model, model.back_up(), "spare").warnings == (describe_silent_cluster("west"),)


def leave_only_the_mark(model):
    model.delete("west", INVENTORY.name)
    model.put("west", {**model.find("west", FOUNDING.name), "data": {}})
    model.retire("west", Home("spare", 1))


def test_nodes_in_a_cleaned_up_original_are_not_those_of_the_backup():
    model = deploy("together")
    backup = model.back_up()
    leave_only_the_mark(model)

    assert decide(model, backup, "spare").warnings == ()


def test_nodes_of_another_ledger_in_the_original_do_not_block_the_restore():
    assert decide(deploy("together"), back_up_staging(), "spare").warnings == ()


@pytest.mark.parametrize(
    ("unknown", "has_records", "is_searched"),
    [("", False, False), ("target", True, False), ("target", False, True), ("source", False, True)],
)
def test_other_contexts_are_searched_unless_the_target_is_known_to_be_the_original(unknown, has_records, is_searched):
    model = lose_bank("alone")
    backup = deploy("alone").back_up()
    if not has_records:
        model.delete_records("west")
    if unknown == "target":
        model.hide_uid("west")
    if unknown == "source":
        backup = edit_saved_records(backup, NO_UIDS)
    observed = model.look()

    assert decide_restore(backup, (), SEARCH, observed).warnings == ()
    assert (SEARCH in list(observed.answers)) == is_searched


def test_the_original_is_not_checked_if_there_is_nothing_to_restore():
    model = deploy("together")
    backup = model.back_up()
    model.restore_objects(backup, "spare")

    assert decide(model, backup, "spare").missing == ()


def test_the_original_is_checked_before_only_the_records_are_replaced():
    model = deploy("together")
    model.restore_objects(model.back_up(time=EARLIER), "spare")

    assert refuse(model, model.back_up(), "spare").message == STILL_RUNNING


def list_replaced_records(model, backup, context):
    """Return where the data of each replaced record comes from."""
    model.responding = ()
    marked = edit_saved_records(backup, {"source": "backup"})
    outdated = map(KubeObject, decide(model, marked, context, allowed=("bank",)).outdated)
    return {record.ref: record.data.get("source", "cluster") for record in outdated}


FROM_BACKUP = {INVENTORY: "backup", FOUNDING: "backup"}
FROM_CLUSTER = {INVENTORY: "cluster", FOUNDING: "cluster"}


@pytest.mark.parametrize(
    ("inventory_from", "founding_from", "changes", "expected"),
    [
        pytest.param(EARLIER, EARLIER, {}, FROM_BACKUP, id="earlier-backup"),
        pytest.param(TAKEN, TAKEN, {}, {}, id="same-backup"),
        pytest.param(EARLIER, LATER, {}, {}, id="one-record-is-later"),
        pytest.param(EARLIER, EARLIER, format_homes({"west": Home("third", 1)}), {}, id="records-know-of-a-move"),
        pytest.param(EARLIER, EARLIER, NO_UIDS, FROM_BACKUP, id="records-without-uids"),
        pytest.param(EARLIER, EARLIER, {"cluster": "east"}, {}, id="records-of-another-cluster"),
    ],
)
def test_the_records_of_a_drill_are_replaced_only_by_later_ones(inventory_from, founding_from, changes, expected):
    model = deploy("together")
    model.restore_objects(model.back_up(time=inventory_from), "spare")
    model.annotate("spare", FOUNDING.name, {RESTORED: founding_from})
    model.edit_records("spare", changes)

    assert list_replaced_records(model, model.back_up(), "spare") == expected


@pytest.mark.parametrize(
    ("cluster_changes", "backup_changes", "expected"),
    [
        pytest.param({}, {}, FROM_CLUSTER, id="backup-from-before-the-move"),
        pytest.param({}, format_homes({"west": Home("spare", 1)}), FROM_BACKUP, id="backup-from-after-the-move"),
        pytest.param({}, format_homes({"west": Home("spare")}), FROM_CLUSTER, id="move-was-not-counted"),
        pytest.param({}, NO_UIDS, FROM_CLUSTER, id="backup-without-uids"),
        pytest.param(NO_UIDS, {}, FROM_CLUSTER, id="own-backup-of-cluster-without-uids"),
        pytest.param(NO_UIDS, format_homes({"west": Home("spare")}), FROM_BACKUP, id="other-backup-without-uids"),
    ],
)
def test_a_retired_cluster_gets_the_newer_of_both_records(cluster_changes, backup_changes, expected):
    model = deploy("together")
    backup = edit_saved_records(model.back_up(), backup_changes)
    model.retire("west", Home("spare", 1))
    model.edit_records("west", cluster_changes)

    assert list_replaced_records(model, backup, "west") == expected


def test_the_mark_of_a_cleanup_is_replaced_with_the_saved_record():
    model = deploy("together")
    backup = model.back_up()
    leave_only_the_mark(model)

    assert list_replaced_records(model, backup, "west") == {FOUNDING: "backup"}


def test_a_newer_secret_needs_consent_to_leave_that_of_a_drill_in_place():
    model = deploy("together")
    model.scale_down("west")
    model.restore_objects(model.back_up(time=EARLIER), "spare")
    backup = edit_saved(model.back_up(), TOKEN, {"key": encode("renewed")})

    assert refuse(model, backup, "spare").details == (
        f"Secret bank-bes/{TOKEN} was restored from the backup of {EARLIER}",
    )
    assert decide(model, backup, "spare", allowed=("older-volume",)).missing == ()


def test_a_wrong_state_is_reported_even_if_no_object_is_missing():
    model = deploy("fabric")
    backup = model.back_up(volumes=True)
    backup = replace(backup, volumes=(annotate_volume(backup.volumes[0], {PEER_STATE: "wrong"}),))

    (warning,) = decide(model, backup).warnings

    assert warning.startswith("In this backup, bank/peer1 has the wrong state")


def test_partners_are_mentioned():
    settings = {"platform": {"type": "besu", "external_nodes": [AUDITOR]}}
    model = deploy_network(make_network(settings, {"bank": ("west", VALIDATOR)}))
    backup = model.back_up()
    model.delete("west", TOKEN)

    (warning,) = decide(model, backup).warnings

    assert "auditor" in warning


def test_a_cluster_in_which_the_stored_names_would_not_resolve_is_refused():
    settings = {"platform": {"type": "besu", "service_names": "full"}, "gateway": {"type": "none"}}
    model = deploy_network(make_network(settings, {"bank": ("west", VALIDATOR)}))
    model.scale_down("west")
    corefile = ".:53 {\n    kubernetes corp.test in-addr.arpa {\n    }\n}"
    model.put("spare", make_object("ConfigMap", "coredns", "kube-system", data={"Corefile": corefile}))

    assert refuse(model, model.back_up(), "spare").code == Code.NOT_ADMITTED


def test_a_backup_without_records_can_be_restored_but_has_no_preset():
    model = deploy("alone")
    model.scale_down("west")
    backup = drop_objects(model.back_up(), INVENTORY.name, FOUNDING.name)

    assert decide(model, backup, "spare").missing == backup.objects
    assert catch_error(read_deployed_network, backup).code == Code.USAGE


def test_records_of_a_newer_version_are_refused():
    backup = edit_saved_records(deploy("alone").back_up(), {FORMAT_KEY: "999"})
    assert catch_error(read_deployed_network, backup).code == Code.NEWER_FORMAT
