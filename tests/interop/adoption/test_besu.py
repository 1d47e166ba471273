"""Besu networks that were installed by the charts' README, adopted."""

from __future__ import annotations

import os
import re
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network.save import dump
from tests.interop.adoption import besu
from tests.interop.adoption.adopted_network import Operator, list_changed_objects, read_resource_versions
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(300)


@in_virtual_time
async def test_one_cluster_is_described_and_left_as_it_is(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await besu.install_in_one_cluster(user)
        before = await read_resource_versions(user)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert yaml.safe_load(dump(found.network)) == {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "supplychain-besu",
            "platform": {
                "type": "besu",
                "transaction_manager": "tessera",
                "version": "23.10.2",
                "block_period": 10,
                "chain_id": 1337,
            },
            "gateway": {"type": "none"},
            "clusters": [{"name": "east", "context": "east", "provider": "aws"}],
            "organizations": [
                {
                    "name": "supplychain",
                    "cluster": "east",
                    "state": "existing",
                    "release_names": {"member-supplychain-1": "member-1"},
                    "besu": {"validators": 4},
                },
                {
                    "name": "carrier",
                    "cluster": "east",
                    "state": "existing",
                    "release_names": {"member-carrier-1": "member-2"},
                },
            ],
        }
        assert found.unknown == ()
        operator = Operator(user, found.network)
        assert await operator.diff() == []
        assert list_changed_objects(before, await read_resource_versions(user)) == set()

        assert await operator.deploy() == {}
        ours = list_changed_objects(before, await read_resource_versions(user))
        assert ours == {
            "Namespace /bevel-tui",
            "ConfigMap bevel-tui/bevel-tui-supplychain-besu",
            "ConfigMap bevel-tui/bevel-tui-supplychain-besu.founding",
            "ConfigMap bevel-tui/kube-root-ca.crt",
        }


@pytest.mark.repeated
@in_virtual_time
async def test_a_new_organization_introduces_transaction_managers_without_peers(tmp_path: Path) -> None:
    """The README's values name no peers for Tessera."""
    async with start_helm_user(tmp_path, "east") as user:
        await besu.install_in_one_cluster(user)
        operator = Operator(user, (await api.adopt(["east"], kubeconfig=user.kubeconfig)).network)
        operator.options = replace(operator.options, vantage="both")
        assert {line.partition(" ")[0] for line in await operator.check()} == {"ledger-managers", "ledger-works"}
        document = operator.document
        document["organizations"].append({"name": "broker", "cluster": "east"})
        operator.edit(document)
        assert await operator.deploy() == dict.fromkeys(("genesis", "ledger-policies", "member-broker-1"), "install")
        assert await operator.diff() == []
        assert await operator.check() == []


@pytest.mark.repeated
@in_virtual_time
async def test_two_clusters_are_one_network_that_grows(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east", "west") as user:
        await besu.install_in_two_clusters(user)
        found = await api.adopt(["west", "east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        # A placeholder chart cannot upgrade a release of Bevel's chart, because their selectors differ.
        operator.options = replace(operator.options, charts=os.environ.get("BEVEL_CHARTS") or None)
        founder, carrier = operator.document["organizations"]
        assert founder["release_ports"] == {**{f"validator-{n}": 15010 + n for n in range(1, 5)}, "supplychain": 15015}
        assert (carrier["cluster"], carrier["release_names"]) == ("west", {"member-carrier-1": "carrier"})
        assert await operator.diff() == []
        assert await operator.check() == []
        assert await operator.deploy() == {}

        document = operator.document
        document["platform"]["version"] = "24.1.0"
        document["organizations"][1]["besu"] = {"members": 2}
        document["organizations"].append({"name": "broker", "cluster": "west"})
        operator.edit(document)
        upgraded = {change.step: change.differences for change in await operator.diff() if change.group == "change"}
        assert len(upgraded) == 6
        for differences in upgraded.values():
            assert [str(one) for one in differences] == ['image.besu.tag: "23.10.2" -> "24.1.0"']
        applied = await operator.deploy()
        assert {name for name, action in applied.items() if action == "install"} == {
            "genesis",
            "member-broker-1",
            "member-carrier-2",
        }
        assert await operator.diff() == []

        values = await operator.values("west", "carrier-bes", "carrier", revision=2)
        assert values["image"]["besu"]["tag"] == "24.1.0"
        assert values["node"] == besu.NODE["node"]
        assert values["global"]["proxy"]["p2p"] == 15016


@in_virtual_time
async def test_releases_of_flux_stay_with_flux(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        user.flux = True
        await besu.install_genesis(user)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE)
        await user.ready("east", "supplychain-bes")
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert found.managers == {"Flux": ("east/supplychain-bes",)}
        operator = Operator(user, found.network)
        assert await operator.diff() == []
        document = operator.document
        document["platform"]["version"] = "24.1.0"
        operator.edit(document)
        (change,) = await operator.diff()
        assert (change.step, change.group) == ("east/supplychain-bes/validator-1", "refuse")
        assert re.search(r"image\.besu\.tag.*23\.10\.2.*24\.1\.0.*Git", change.cause)


@pytest.mark.repeated
@in_virtual_time
async def test_new_nodes_use_the_vault_paths_of_their_organization(tmp_path: Path) -> None:
    """README, "With Ambassador proxy and Vault"; no token is needed for what runs."""
    vault = {
        "type": "hashicorp",
        "address": "http://vault.url:8200",
        "authPath": "supplychain",
        "secretEngine": "secretsv2",
        "secretPrefix": "data/supplychain",
        "role": "vault-role",
    }
    kept = {"global": {"serviceAccountName": "vault-auth", "vault": vault}}
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        await user.root_token("east", "supplychain-bes")
        alone = {"rawGenesisConfig": {"blockchain": {"nodes": {"count": 1}}}}
        await besu.install_genesis(user, kept, alone)
        port = besu.make_gateway_values("east.example.test", 15011)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE, port, kept)
        await user.ready("east", "supplychain-bes")
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        assert [path for path, _ in found.unknown] == ["vault.token"]
        operator = Operator(user, found.network)
        assert await operator.diff() == []

        document = operator.document
        document["organizations"][0]["besu"] = {"validators": 1, "members": 1}
        operator.edit(document)
        (added,) = await operator.diff()
        assert added.step == "east/supplychain-bes/member-supplychain-1"
        await operator.deploy()
        values = await operator.values("east", "supplychain-bes", "member-supplychain-1")
        assert values["global"]["vault"] == {**vault, "network": "besu"}


@pytest.mark.repeated
@in_virtual_time
async def test_organizations_of_a_cluster_keep_their_domains(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        await user.name("east", "carrier.example.test")
        await besu.install_genesis(user, {"rawGenesisConfig": {"blockchain": {"nodes": {"count": 1}}}})
        port = besu.make_gateway_values("east.example.test", 15011)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE, port)
        await user.ready("east", "supplychain-bes")
        other = besu.make_gateway_values("carrier.example.test", 15012)
        await besu.install_second_organization(user, "east", "east", "carrier", besu.NODE, other)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        assert operator.document["clusters"][0]["domain"] == "east.example.test"
        assert [one.get("domain") for one in operator.document["organizations"]] == [None, "carrier.example.test"]
        assert await operator.diff() == []
        assert await operator.check() == []
