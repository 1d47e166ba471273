"""What a backup lacks: keys that the preset's nodes need, and data that only volumes hold."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.backup.backup_file import Backup, SavedVolume
from bevel_tui.backup.decide.completeness import describe_gaps, missing_objects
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


def test_what_only_vault_or_a_volume_holds_is_named_until_it_is_saved() -> None:
    network = api.load("tests/plan/cases/quorum-two-clusters-tessera-vault.yaml")
    vault, volumes = describe_gaps(network, backup_of(network, "supplychain"))
    assert "Vault" in vault and "private payloads" in volumes and "(member-supplychain-0)" in volumes
    saved = backup_of(network, "supplychain", volumes=("member-supplychain-0",))
    assert describe_gaps(network, replace(saved, vault={"ca": {"key": "PEM"}})) == ()


def test_a_gap_that_several_backups_have_is_named_once() -> None:
    network = api.load("tests/plan/cases/quorum-two-clusters-tessera-vault.yaml")
    vault, volumes = describe_gaps(network, backup_of(network, "supplychain"), backup_of(network, "carrier"))
    assert vault == "The backups of supplychain and carrier do not contain the secrets in HashiCorp Vault."
    assert volumes.count("private payloads") == 1 and "member-" not in volumes


def test_private_data_of_peers_is_named() -> None:
    network = api.load("fabric-two-clusters")
    assert (
        "private data that no other organization has (peer0)"
        in describe_gaps(network, backup_of(network, "carrier"))[0]
    )


@pytest.mark.parametrize("preset", ["besu-one-cluster", "indy-one-cluster", "substrate-one-cluster"])
def test_a_ledger_in_one_cluster_is_named_until_saved(preset: str) -> None:
    network = api.load(preset)
    owner = network.organizations[-1].name
    (gap,) = describe_gaps(network, backup_of(network, owner))
    assert f"the ledger, which exists only on nodes in cluster {network.clusters[0].name}" in gap
    node = gap.partition("(")[2].partition(",")[0].partition(")")[0]
    assert describe_gaps(network, backup_of(network, owner, volumes=(node,))) == ()
