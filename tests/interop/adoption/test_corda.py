"""Corda networks that were installed by the charts' READMEs, adopted."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from tests.interop.adoption import corda, corda_enterprise
from tests.interop.adoption.adopted_network import Operator
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(300)


@in_virtual_time
async def test_network_is_left_as_it_is(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await corda.install_in_one_cluster(user)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        founder, manufacturer = operator.document["organizations"]
        assert founder["release_names"] == {"notary-supplychain-1": "notary"}
        assert founder["corda"] == {"notaries": 1, "nodes": 0}
        assert manufacturer["release_names"] == {"node-manufacturer-1": "manufacturer"}
        assert found.unknown == ()
        assert await operator.diff() == []
        assert await operator.deploy() == {}
        await _grow(operator, "east", "init", "node-broker-1")


@pytest.mark.repeated
@in_virtual_time
async def test_two_clusters_with_vault_get_routes_and_grow(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "t")
    async with start_helm_user(tmp_path, "east", "west") as user:
        await corda.install_in_two_clusters(user)
        found = await api.adopt(["east", "west"], kubeconfig=user.kubeconfig)
        assert [path for path, _ in found.unknown] == ["vault.token"]
        operator = Operator(user, found.network)
        missing = await operator.diff()
        assert {change.step for change in missing} == {
            "east/supplychain-ns/notary-p2p",
            "west/manufacturer-ns/manufacturer-p2p",
        }
        assert "Bevel's chart does not route the p2p port" in missing[0].cause
        assert await operator.deploy() == {"notary-p2p": "install", "manufacturer-p2p": "install"}
        await _grow(operator, "west", "init", "node-broker-1", "node-broker-1-p2p")


@pytest.mark.repeated
@in_virtual_time
async def test_enterprise_nodes_in_two_clusters_keep_port_443(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VAULT_TOKEN", "t")
    async with start_helm_user(tmp_path, "east", "west") as user:
        await corda_enterprise.install_in_two_clusters(user)
        found = await api.adopt(["east", "west"], kubeconfig=user.kubeconfig)
        assert [path for path, _ in found.unknown] == ["vault.token"]
        operator = Operator(user, found.network)
        assert [one["cluster"] for one in operator.document["organizations"]] == ["east", "west"]
        assert [one["release_ports"] for one in operator.document["organizations"]] == [{"notary": 443}, {"node": 443}]
        assert await operator.diff() == []
        assert await operator.check() == []
        # No record says that the network runs without a NetworkPolicy, so the new organization gets one.
        await _grow(operator, "west", "init", "ledger-policies", "node-broker-1", "node-broker-1-p2p")


@pytest.mark.repeated
@in_virtual_time
async def test_enterprise_network_is_left_as_it_is(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await corda_enterprise.install_in_one_cluster(user)
        found = await api.adopt(["east"], kubeconfig=user.kubeconfig)
        operator = Operator(user, found.network)
        assert operator.document["platform"] == {"type": "corda-enterprise"}
        founder, manufacturer = operator.document["organizations"]
        assert founder["release_names"] == {"notary-supplychain-1": "notary", "node-supplychain-1": "node"}
        assert founder["corda"] == {"notaries": 1}
        assert manufacturer["release_names"] == {"node-manufacturer-1": "manufacturer"}
        assert found.unknown == ()
        assert await operator.diff() == []
        assert await operator.deploy() == {}


async def _grow(operator: Operator, cluster: str, *releases: str) -> None:
    """Add an organization, which installs these releases and leaves nothing to change or to complain about."""
    document = operator.document
    document["organizations"].append({"name": "broker", "cluster": cluster})
    operator.edit(document)
    assert await operator.deploy() == dict.fromkeys(releases, "install")
    assert await operator.diff() == []
