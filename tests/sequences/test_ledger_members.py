"""`plan --diff` and `deploy` ask Besu for its validators, and recognize the network's nodes by their keys."""

from __future__ import annotations

import pytest

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import (
    DIFF,
    deploy_first_preset,
    scenario_starting_from,
)

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def vote_member_in(operator: Operator) -> None:
    ledger = operator.world.ledger(Ledger)
    member = next(node for node in ledger.nodes() if "member" in node.pod["metadata"]["name"])
    for node in ledger.nodes():
        ledger.vote(node, f"0x{member.key.address}", True)
    await operator.wait(120)
    assert f"0x{member.key.address}" in ledger.validators(member)


async def remove_voted_member(operator: Operator) -> str:
    operator.write_preset({**operator.preset, "organizations": operator.preset["organizations"][:1]}, "beta leaves")
    assert "validators" not in (await operator.run(f"{DIFF} --allow-destructive beta")).output
    await vote_member_in(operator)
    return (await operator.run(f"{DIFF} --allow-destructive beta")).output


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_a_besu_member_voted_in_by_hand_is_needed(operator: Operator) -> None:
    assert "without beta/member-beta-1, the ledger would stop permanently" in await remove_voted_member(operator)
    assert (await operator.deploy("--allow-destructive beta")).code != 0
