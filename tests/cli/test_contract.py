"""What `contract deploy` asks of the API for a network that it has found by its name."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from bevel_tui import api
from bevel_tui.api import contracts
from bevel_tui.cli import cli
from bevel_tui.cli.common import deployed_network
from bevel_tui.clusters import local_networks
from bevel_tui.clusters.state.find_networks import FoundNetwork, NetworkSearch
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.network.save import dump
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import NETWORK_KEY, StoredHistory
from bevel_tui.records.contracts import ContractResult


def deploy_as_carrier(preset: str, source: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[Network, api.RunOptions]:
    """Return what the API gets. This operator has deployed all organizations of the preset."""
    stored = api.load(preset).model_copy(update={"name": "trade"})
    sites = [
        NetworkSite("trade", cluster.context, "", StoredHistory({NETWORK_KEY: dump(stored), "cluster": cluster.name}))
        for cluster in stored.clusters
    ]
    search = NetworkSearch((FoundNetwork(stored.name, sites),), {}, False, None)
    monkeypatch.setattr(deployed_network, "find_networks", AsyncMock(return_value=search))
    deploy = AsyncMock(return_value=ContractResult(contract="asset"))
    monkeypatch.setattr(contracts, "deploy_contract", deploy)
    arguments = ["contract", "deploy", str(source), "--preset", stored.name, "--as", "carrier", "--yes"]
    done = CliRunner().invoke(cli, arguments)
    assert done.exit_code == 0, done.exception
    network, _, run_options = deploy.call_args.args
    return network, run_options


def test_only_the_chosen_organization_sends_a_contract(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    network, _ = deploy_as_carrier("besu-two-clusters", tmp_path, monkeypatch)
    assert managed_organizations(network) == ("carrier",)


def test_run_for_a_chaincode_leaves_other_organizations_alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # only a local network gets a chaincode without a preset file
    monkeypatch.setattr(local_networks, "find_local_network", lambda _: SimpleNamespace(registry="localhost:5001"))
    monkeypatch.setattr(contracts, "add_contract", lambda network, _: network)
    network, run_options = deploy_as_carrier("fabric-one-cluster", tmp_path, monkeypatch)
    assert managed_organizations(network) == ("supplychain", "carrier")
    assert run_options.left_alone == ("supplychain",)
    assert not run_options.waits_for_others
