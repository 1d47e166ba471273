"""Fabric networks that were installed by the charts' README, adopted."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.platforms.fabric.interop.adoption import describe, shared
from tests.interop.adoption.adopted_network import Operator, list_changed_objects, read_resource_versions
from tests.interop.adoption.fabric import ReadmeInstaller, vault
from tests.interop.adoption.fabric_playbooks import node, playbooks
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time

USERS = [{"name": "user1", "attributes": {"hf.Revoker": "true"}}]


@pytest.mark.timeout(300)
@in_virtual_time
async def test_fabric_25_with_vault_in_two_clusters_grows(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async with start_helm_user(tmp_path, "east", "west") as user:
        await ReadmeInstaller(user, carrier="west").deploy()
        found = await api.adopt(["west", "east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        founder, carrier = operator.document["organizations"]
        assert founder["fabric"] == {"orderers": 3, "peers": 2, "cli": True, "users": USERS}
        assert (carrier["name"], carrier["cluster"]) == ("carrier", "west")
        assert await operator.diff() == []
        assert await operator.deploy() == {}

        document = operator.document
        document["organizations"][1]["fabric"]["peers"] = 2
        document["organizations"].append({"name": "broker", "cluster": "west"})
        operator.edit(document)
        monkeypatch.setenv("VAULT_TOKEN", "t")
        before = await read_resource_versions(user)
        applied = await operator.deploy()
        assert set(applied.values()) == {"install"}
        assert {"broker-ca", "peer1", "allchannel-update-1"} <= applied.keys()
        assert (await operator.values("west", "carrier-net", "peer1"))["global"]["vault"] == vault("carrier")
        touched = list_changed_objects(before, await read_resource_versions(user))
        assert not [
            name for name in touched if name.startswith(("StatefulSet supplychain-net", "Job supplychain-net/peer"))
        ]
        assert await operator.diff() == []


def test_the_orderers_certificate_joins_organizations() -> None:
    store, manufacturer = playbooks()
    assert shared(store) == shared(manufacturer) == {"AB"}


def test_identities_that_no_preset_can_say_are_told() -> None:
    manufacturer = playbooks()[1]
    users = {"usersList": [{"identity": "user1"}, {"identity": "Purchasing Dept"}]}
    peer = node("peer0", "peer", "manufacturer")
    peer = replace(peer, values={**peer.values, "certs": {**peer.values["certs"], "users": users}})
    found = describe([replace(manufacturer, releases=[*manufacturer.releases, peer])])
    assert found.members[0].nodes["users"] == [{"name": "user1"}]
    assert "Purchasing Dept" in dict(found.unknown)["organizations[0].fabric.users"]


def test_names_of_a_network_yaml_are_kept() -> None:
    found = describe(playbooks())
    manufacturer, store = found.members
    assert manufacturer.names == {"orderer1": "first"}
    assert store.name == "store"
    assert store.names == {"store-ca": "ca-store", "peer0": "store-peer", "peer0-trade": "trade-store-peer"}
    assert found.platform["channels"] == [{"name": "trade", "participants": ["manufacturer", "store"]}]
    unknown = dict(found.unknown)
    assert unknown.keys() == {"platform.version", "platform.chaincodes"}
    assert re.findall(r"2\.5\.\d", unknown["platform.version"]) == ["2.5.3", "2.5.4"]
    assert "install-coffee" in unknown["platform.chaincodes"]
