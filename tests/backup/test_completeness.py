"""What a backup lacks: keys that the preset's nodes need, and data that only volumes hold."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.decide.completeness import describe_gaps, describe_unsaved_data, missing_objects
from bevel_tui.backup.decide.completeness import plan_steps as steps_of
from bevel_tui.plan.observed.irreplaceable_objects import list_produced_objects


def backup_of(network: Any, organization: str, *without: str, volumes: tuple[str, ...] = ()) -> Backup:
    """All objects that the organization's nodes need, except `without`."""
    objects = [
        {
            "kind": produced.ref.kind,
            "metadata": {"name": produced.ref.name, "namespace": produced.ref.namespace},
            "data": dict.fromkeys(produced.private, "a2V5"),
        }
        for produced in list_produced_objects(steps_of(network, organization))
        if produced.ref.name not in without
    ]
    claims = [SavedVolume(release=release, claim={}) for release in volumes]
    where = {"cluster": network.clusters[0].name, "context": "east", "taken": "2027-03-01T00:00:00Z"}
    return Backup(
        network=network.name, organization=organization, objects=tuple(objects), volumes=tuple(claims), **where
    )


@pytest.mark.parametrize(
    ("preset", "organization", "needed"),
    [
        ("besu-two-clusters", "supplychain", "besu-node-validator-2-keys"),
        ("quorum-two-clusters", "carrier", "quorum-node-member-carrier-0-carrier-quo-keys"),
        ("fabric-two-clusters", "carrier", "fabric-ca-server-certs"),
        ("fabric-two-clusters", "supplychain", "allchannel-genesis"),
        ("corda-two-clusters", "manufacturer", "node-manufacturer-1-certs"),
    ],
)
def test_a_missing_key_or_genesis_is_reported(preset: str, organization: str, needed: str) -> None:
    network = api.load(preset)
    assert missing_objects(network, backup_of(network, organization)) == ()
    assert [ref.name for ref in missing_objects(network, backup_of(network, organization, needed))] == [needed]


def test_vault_is_named_once_until_it_is_saved() -> None:
    network = api.load("tests/plan/cases/quorum-two-clusters-tessera-vault.yaml")
    saved = backup_of(network, "supplychain")
    assert describe_gaps(network, saved, backup_of(network, "carrier")) == (
        "The backups of supplychain and carrier do not contain the secrets in HashiCorp Vault.",
    )
    assert describe_gaps(network, replace(saved, vault={"ca": {"key": "PEM"}})) == ()


def test_a_restore_names_irreplaceable_data_unless_the_backup_has_it() -> None:
    network = api.load("fabric-two-clusters")
    assert describe_unsaved_data(network, backup_of(network, "supplychain", volumes=("peer0",))) == [
        "Unless the cluster or another backup has the volumes of supplychain/orderer1, supplychain/orderer2 or "
        "supplychain/orderer3, the blocks of channel allchannel cannot be recovered."
    ]
    assert describe_unsaved_data(network, backup_of(network, "supplychain", volumes=("orderer2",))) == []
    assert describe_unsaved_data(network, backup_of(network, "carrier")) == []
