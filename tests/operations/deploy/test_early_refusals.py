"""A mistake that needs no cluster to be found has its own exit code, also if no cluster can be reached."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network.load import parse
from bevel_tui.operations.deploy.propose import list_used_clusters
from bevel_tui.plan.decide.command import Command
from bevel_tui.records.errors import BevelError, Code
from tests.plan.planned_pods import make_chaincodes, make_network


def make_besu_network() -> Any:
    text = (Path(__file__).parents[3] / "presets/besu-one-cluster.yaml").read_text()
    return parse(text.replace("platform:\n", "platform:\n  account_password: {env: ACCOUNT}\n"))


@pytest.fixture
def options(tmp_path: Path) -> api.RunOptions:
    return api.RunOptions(kubeconfig=str(tmp_path / "missing"), journal=False)


@pytest.mark.parametrize(
    "network",
    [
        make_network(pods={"roles": {"peer": {"env": {"CORE_PEER_ID": "a"}}}}),
        make_network(cluster={"pods": {"roles": {"peer": {"values": {"peer": {"localMspId": "a"}}}}}}),
        make_chaincodes({"CHAINCODE_ID": "a"}),
    ],
    ids=["env", "values", "chaincode"],
)
async def test_overridden_settings_are_refused_before_connecting(network: Any, options: api.RunOptions) -> None:
    with pytest.raises(BevelError) as refusal:
        await api.changes(network, options)
    assert refusal.value.code == Code.PRESET_INVALID


@pytest.mark.parametrize(
    ("password", "code"),
    [("", Code.SECRET_UNSET), ("two words", Code.SECRET_UNFIT), ("a=b", Code.KUBECONFIG)],
)
async def test_secrets_are_judged_before_connecting(
    password: str, code: Code, options: api.RunOptions, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ACCOUNT", password)
    network = make_besu_network()
    events = [event async for event in api.deploy(network, options)]
    assert events[-1].code == code


def test_preset_without_overrides_connects_without_a_plan() -> None:
    network = make_besu_network()
    assert list_used_clusters(network, Command("deploy", planner=lambda *_: pytest.fail("a plan was built")))
