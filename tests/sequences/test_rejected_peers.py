"""Before the node allowlist starts on a running network, the plan says whom it would disconnect."""

from __future__ import annotations

import copy

import pytest

from bevel_tui.platforms.ethereum.members import derive_address
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.platforms.besu.partners import BANK, KEYS
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import DIFF, assert_refused, assert_succeeds, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]
STRANGER = derive_address(bytes.fromhex(KEYS[0].public))


def edit_preset(operator: Operator, access: str, **settings: object) -> None:
    preset = copy.deepcopy(operator.preset) | {"access": access}
    preset["platform"].pop("node_allowlist", None)
    preset["platform"] |= settings
    operator.write_preset(preset, access)


async def read_plan(operator: Operator) -> str:
    return " ".join((await operator.run(DIFF)).output.split())


async def deploy_public_network(operator: Operator) -> None:
    edit_preset(operator, "public")
    await assert_succeeds(operator)
    operator.world.ledger(Ledger).partners.followers = (KEYS[0].public,)


@scenario_starting_from(deploy_public_network, "besu", 1)
async def test_the_plan_names_a_connected_stranger_and_no_own_node(operator: Operator) -> None:
    edit_preset(operator, "members")
    plan = await read_plan(operator)
    assert plan.count("rejects the connected peer") == 1, plan
    assert f"the connected peer {STRANGER}" in plan and KEYS[0].public in plan.replace(" ", "")
    assert "is not known" not in plan


@scenario_starting_from(deploy_public_network, "besu", 1)
async def test_an_outside_validator_that_the_quorum_needs_must_be_listed(operator: Operator) -> None:
    ledger = operator.world.ledger(Ledger)
    for node in ledger.nodes():
        ledger.vote(node, STRANGER, True)
    await operator.wait(60)
    edit_preset(operator, "closing")
    await assert_refused(operator, f"rejects these validators: {STRANGER}. That leaves 1 of 2, and the ledger needs 2")
    edit_preset(operator, "closing", external_nodes=[BANK])
    assert "rejects these validators" not in await read_plan(operator)
