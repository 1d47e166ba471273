"""Which keys and which data a backup lacks, judged by the records that it contains."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.completeness import (
    describe_gaps,
    describe_unsaved_data,
    list_missing_keys,
    missing_objects,
)
from bevel_tui.backup.record_backups import has_current_keys
from bevel_tui.plan.observed.cluster_identities import Home
from tests.backup.backup_model import (
    INVENTORY,
    deploy,
    deploy_network,
    drop_objects,
    edit_saved,
    make_network,
    make_preset,
    mark_as_retired,
)

KEYS = "besu-node-validator-1-keys"
PRIVATE = ("nodekey", "accountPrivate.key", "accountPassword", "accountKeystore")
VAULT_SECRETS = {"node": {"key": "secret"}}


def list_missing(network, backup):
    return [ref.name for ref in missing_objects(network, backup)]


@pytest.mark.parametrize("dropped", [[], [KEYS], ["besu-genesis"], ["bevel-rpc-token"]])
def test_each_lost_key_or_genesis_is_missing(dropped):
    model = deploy("alone")
    assert list_missing(model.network, drop_objects(model.back_up(), *dropped)) == dropped


@pytest.mark.parametrize(("emptied", "missing"), [(["accountPassword"], []), (PRIVATE, [KEYS])])
def test_a_secret_needs_at_least_one_private_value(emptied, missing):
    model = deploy("alone")
    assert list_missing(model.network, edit_saved(model.back_up(), KEYS, dict.fromkeys(emptied, ""))) == missing


def test_with_vault_only_config_maps_can_be_missing():
    model = deploy("vault")
    backup = drop_objects(model.back_up("mint"), KEYS, "bevel-rpc-token", "besu-genesis")

    assert list_missing(model.network, backup) == ["besu-genesis"]


def test_a_node_that_was_added_while_the_cluster_was_away_has_no_keys_to_lose():
    organizations = {"mint": ("east", {"validators": 1, "members": 0}), "bank": ("west", {"members": 2})}
    grown = make_network({"platform": {"type": "besu"}}, organizations)
    backup = drop_objects(deploy("apart").back_up(), "besu-node-member-bank-1-keys")

    assert list_missing(grown, backup) == ["besu-node-member-bank-1-keys"]


def test_an_organization_that_is_recorded_as_open_has_no_passwords_to_lose():
    organizations = {"bank": ("west", {"validators": 1, "members": 0})}
    model = deploy_network(make_network({"platform": {"type": "besu"}, "access": "public"}, organizations))
    backup = drop_objects(model.back_up(), INVENTORY.name)

    assert list_missing(make_preset({"platform": {"type": "besu"}}, organizations), backup) == []


def test_each_missing_object_is_an_effect_with_the_count_of_all():
    model = deploy("alone")
    effects = list_missing_keys(model.network, drop_objects(model.back_up(), KEYS, "besu-genesis"))

    assert {(effect.code, effect.subject, effect.words["count"]) for effect in effects} == {
        ("keys-missing", f"Secret bank-bes/{KEYS}", "2"),
        ("keys-missing", "ConfigMap bank-bes/besu-genesis", "2"),
    }


@pytest.mark.parametrize(
    ("layout", "organization", "saved", "holders"),
    [
        pytest.param("fabric", "mint", ["mint-ca"], ["mint/orderer1"], id="only-holder"),
        pytest.param("fabric", "mint", ["orderer1"], [], id="saved"),
        pytest.param("fabric", "bank", [], [], id="held-by-another-organization"),
        pytest.param("apart", "mint", [], [], id="copy-in-another-cluster"),
    ],
)
def test_blocks_are_unsaved_if_nobody_else_has_them(layout, organization, saved, holders):
    model = deploy(layout)
    backup = model.back_up(organization, volumes=True)
    backup = replace(backup, volumes=tuple(volume for volume in backup.volumes if volume.release in saved))

    assert describe_unsaved_data(model.network, backup) == [
        f"Unless the cluster or another backup has the volumes of {name}, the blocks of channel main cannot be recovered."
        for name in holders
    ]


def test_blocks_that_a_neighbour_has_too_may_be_in_its_backup():
    nodes = ("west", {"validators": 1, "members": 0})
    model = deploy_network(make_network({"platform": {"type": "besu"}}, {"mint": nodes, "bank": nodes}))
    assert describe_unsaved_data(model.network, model.back_up()) == []


def test_only_the_backup_of_a_retired_cluster_is_called_outdated():
    model = deploy("apart")
    assert describe_gaps(model.network, model.back_up("mint"), mark_as_retired(model.back_up(), Home("spare", 1))) == (
        "The backup of bank is from a retired cluster (context west), so it does not contain anything that was "
        "written after the move.",
    )


@pytest.mark.parametrize(
    ("with_secrets", "gaps"),
    [
        ([], ("The backups of mint and bank do not contain the secrets in HashiCorp Vault.",)),
        (["mint"], ("The backup of bank does not contain the secrets in HashiCorp Vault.",)),
        (["mint", "bank"], ()),
    ],
)
def test_backups_without_their_secrets_in_vault_are_named_together(with_secrets, gaps):
    model = deploy("vault")
    backups = [
        replace(model.back_up(name), vault=VAULT_SECRETS if name in with_secrets else {}) for name in ("mint", "bank")
    ]

    assert describe_gaps(model.network, *backups) == gaps


@pytest.mark.parametrize(
    ("layout", "change", "expected"),
    [
        pytest.param("alone", lambda backup: backup, True, id="complete"),
        pytest.param("alone", lambda backup: drop_objects(backup, KEYS), False, id="key-is-missing"),
        pytest.param("alone", lambda backup: drop_objects(backup, INVENTORY.name), False, id="network-is-stopped"),
        pytest.param("alone", lambda backup: mark_as_retired(backup, Home("spare", 1)), False, id="retired"),
        pytest.param("vault", lambda backup: backup, False, id="vault-was-skipped"),
        pytest.param("vault", lambda backup: replace(backup, vault=VAULT_SECRETS), True, id="with-vault"),
    ],
)
def test_only_a_complete_backup_of_the_running_network_has_its_current_keys(layout, change, expected):
    model = deploy(layout)
    assert has_current_keys(model.network, change(model.back_up())) is expected
