"""Organizations, voters and channels leave a network, and the ledger is compared with the keys that remain."""

from __future__ import annotations

import copy

import pytest

from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.sequences import ground_truth
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import (
    assert_succeeds,
    deploy_first_preset,
    list_names,
    operator_scenario,
    read_data,
    scenario_starting_from,
)
from tests.sequences.table import remove_last_organization

pytestmark = [pytest.mark.sandbox, pytest.mark.repeated, pytest.mark.timeout(900)]

STOP = f"bevel-tui destroy --preset {PRESET} --yes"


def count_voters(operator: Operator) -> int:
    (voters,) = ground_truth.read_voters(operator.world).values()
    return len(voters.keys)


@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_a_stopped_organization_keeps_its_keys_until_it_has_signed(operator: Operator) -> None:
    whole = operator.preset
    smaller = remove_last_organization(whole) or {}
    operator.write_preset(smaller, "without beta")

    def kill(resource: str, event: object) -> None:
        if resource == "jobs.batch":
            operator.shell.kill()

    listeners = operator.servers["east"].store.listeners
    listeners.append(kill)
    assert (await operator.deploy("--allow-destructive beta")).code
    listeners.remove(kill)
    await operator.wait(120)
    await assert_succeeds(operator, STOP)
    data = read_data(operator, "east", "beta-net")
    refused = await operator.deploy("--allow-destructive beta")
    assert (refused.code, "majority/goods" in refused.output) == (2, True), refused
    assert read_data(operator, "east", "beta-net") == data

    operator.write_preset(whole, "the previous preset")
    await assert_succeeds(operator)
    operator.write_preset(smaller, "without beta")
    assert (await operator.deploy("--allow-destructive beta")).code == 0
    assert list(operator.world.ledger(Ledgers).channels["goods"].members) == ["alphaMSP"]
    assert "beta-net" not in list_names(operator, "east", "Namespace")


@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_a_channel_is_retired_and_returns_without_consent(operator: Operator) -> None:
    first = operator.preset
    more = copy.deepcopy(first)
    more["platform"]["channels"].append({"name": "pilot", "participants": ["alpha"]})
    for document in (more, first, more):
        operator.write_preset(document, "other channels")
        await assert_succeeds(operator)
        assert "pilot-genesis" in list_names(operator, "east", "ConfigMap", "alpha-net")


@operator_scenario("besu", 1)
async def test_a_stopped_organizations_validator_is_voted_out_before_its_key_is_deleted(operator: Operator) -> None:
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["besu"] = {"validators": 3, "members": 0}
    document["organizations"][1]["besu"] = {"validators": 1, "members": 0}
    operator.write_preset(document, "four validators")
    await assert_succeeds(operator)
    await assert_succeeds(operator, STOP)
    operator.write_preset(remove_last_organization(document) or {}, "without beta")
    result = await operator.deploy("--allow-destructive beta")
    assert result.code == 0, result.output
    assert count_voters(operator) == 3


@operator_scenario("quorum", 1)
async def test_a_validator_that_is_not_resumed_is_voted_out_and_deleted(operator: Operator) -> None:
    first = operator.preset
    more = copy.deepcopy(first)
    more["organizations"][0]["quorum"]["validators"] = 5
    operator.write_preset(more, "five validators")
    await assert_succeeds(operator)
    await assert_succeeds(operator, STOP)
    await operator.wait(60)
    operator.write_preset(first, "four validators")
    assert (await operator.deploy()).code == 2
    result = await operator.deploy("--allow-destructive validator-4")
    assert result.code == 0, result.output
    assert count_voters(operator) == 4
    assert not [name for name in list_names(operator, "east", "PersistentVolumeClaim") if "validator-4" in name]
