"""`plan` and `deploy` print a refusal alike, and the commands that they suggest work."""

from __future__ import annotations

import copy

import pytest

from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import DIFF, assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = pytest.mark.sandbox


@scenario_starting_from(deploy_first_preset, "besu", 2)
async def test_a_refusal_leads_to_the_deployment(operator: Operator) -> None:
    document = copy.deepcopy(operator.preset)
    del document["organizations"][1]
    del document["clusters"][1]
    operator.write_preset(document, "without beta")
    planned = await operator.run(DIFF)
    deployed = await operator.deploy()
    assert planned.code == deployed.code == 2
    refusal = planned.output.rpartition("\n✗ ")[2]
    assert "[destructive-change]\n  - " in refusal
    assert f"\n✗ {refusal}" in deployed.output

    command = f"bevel-tui deploy {PRESET} --allow-destructive beta"
    assert f"To apply: {command}\n" in await assert_succeeds(operator, f"{DIFF} --allow-destructive beta")
    await assert_succeeds(operator, f"{command} --yes")
