"""What proves that a backup belongs to the ledger in a cluster, and when no proof is needed."""

import pytest

from bevel_tui.backup.decide.same_ledger import compare_identities, is_unverified
from bevel_tui.plan.observed import fingerprints, ledger_identity
from bevel_tui.plan.observed.stored_records import NETWORK_KEY
from tests.backup.backup_model import FOUNDING, INVENTORY, deploy, edit_saved

MINT_KEYS, BANK_KEYS = "besu-node-validator-1-keys", "besu-node-member-bank-1-keys"
CLAIM_NAME = "data-besu-node-validator-1-0"
NO_IDENTITY = {ledger_identity.KEY: None}


def remove_proofs(layout="together"):
    """Return a cluster that has only its records left, and those have neither fingerprints nor an identity."""
    model = deploy(layout)
    model.edit("west", FOUNDING.name, NO_IDENTITY | {fingerprints.KEY: None})
    model.delete_namespace("west", "mint-bes")
    model.delete_namespace("west", "bank-bes")
    return model


def copy_from_record(model, source, key):
    model.edit("west", FOUNDING.name, {key: source.find("west", FOUNDING.name)["data"][key]})


def add_identity(model, source):
    copy_from_record(model, source, ledger_identity.KEY)


def add_fingerprint_of_neighbour(model, source):
    copy_from_record(model, source, fingerprints.KEY)
    recorded = model.find("west", FOUNDING.name)["data"][fingerprints.KEY]
    model.edit("west", FOUNDING.name, {fingerprints.KEY: recorded.replace('"mint"', '"gone"')})


def add_own_key(model, source):
    model.put("west", source.find("west", MINT_KEYS))


def add_marked_namespace(model, source):
    source.mark("west", "mint-bes", "mint")
    model.put("west", source.find("west", "mint-bes"))


def add_marked_claim(model, source):
    source.mark("west", CLAIM_NAME, "mint")
    model.put("west", source.find("west", CLAIM_NAME))


def add_key_of_neighbour(model, source):
    model.put("west", source.find("west", BANK_KEYS))


def add_genesis_of_neighbour(model, source):
    model.put("west", source.find("west", "besu-genesis"), namespace="bank-bes")


@pytest.mark.parametrize(("ledger", "expected"), [("production", False), ("staging", True)])
@pytest.mark.parametrize(
    "add_proof",
    [
        add_identity,
        add_fingerprint_of_neighbour,
        add_own_key,
        add_marked_namespace,
        add_marked_claim,
        add_key_of_neighbour,
        add_genesis_of_neighbour,
    ],
)
def test_one_proof_is_enough_if_it_is_from_the_same_ledger(add_proof, ledger, expected):
    model = remove_proofs()
    add_proof(model, deploy("together", ledger))

    assert is_unverified(deploy("together").back_up("mint"), model.look(), ["mint-bes"]) is expected


@pytest.mark.parametrize(("ledger", "expected"), [("production", False), ("staging", True)])
def test_a_backup_without_proofs_in_its_record_is_verified_by_its_keys(ledger, expected):
    backup = deploy("together", ledger).back_up("mint")
    backup = edit_saved(backup, FOUNDING.name, NO_IDENTITY | {fingerprints.KEY: None})
    model = deploy("together")
    model.delete_namespace("west", "mint-bes")

    assert is_unverified(backup, model.look(), ["mint-bes"]) is expected


def test_only_the_genesis_of_a_neighbour_counts_among_its_config_maps():
    model = remove_proofs()
    model.put("west", deploy("together").find("west", "besu-peers"), namespace="bank-bes")

    assert is_unverified(deploy("together").back_up("mint"), model.look(), ["mint-bes"]) is True


def test_a_key_of_an_organization_in_another_cluster_proves_nothing():
    model = remove_proofs("apart")
    model.put("west", model.find("east", MINT_KEYS))

    assert is_unverified(deploy("apart").back_up(), model.look(), ["bank-bes"]) is True


def test_an_empty_cluster_needs_no_proof():
    model = deploy("together")
    assert is_unverified(model.back_up(), model.look("spare"), ["bank-bes"]) is False


@pytest.mark.parametrize(("remains", "expected"), [("nothing", False), ("volume", True), ("unreadable-preset", True)])
def test_a_single_organization_needs_proof_only_if_something_may_be_left_of_the_ledger(remains, expected):
    model = remove_proofs("alone")
    if remains == "volume":
        model.put("west", deploy("alone").find("west", CLAIM_NAME))
    if remains == "unreadable-preset":
        model.edit("west", INVENTORY.name, {NETWORK_KEY: "kind: Other"})

    assert is_unverified(deploy("alone").back_up(), model.look(), ["bank-bes", "empty"]) is expected


@pytest.mark.parametrize(("without_identity", "count"), [("neither", 1), ("backup", 0), ("cluster", 0)])
def test_ledgers_differ_only_if_both_have_an_identity(without_identity, count):
    model, backup = deploy("alone"), deploy("alone", "staging").back_up()
    if without_identity == "backup":
        backup = edit_saved(backup, FOUNDING.name, NO_IDENTITY)
    if without_identity == "cluster":
        model.edit("west", FOUNDING.name, NO_IDENTITY)

    assert len(compare_identities(backup, model.look().records_in("west"))) == count
