"""`plan --diff` and `deploy` ask the ledger for its members, and recognize the network's nodes by their keys."""

from __future__ import annotations

import copy

import pytest

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.sequences.operator import Operator
from tests.sequences.scenario_steps import (
    DIFF,
    assert_succeeds,
    deploy_first_preset,
    operator_scenario,
    scenario_starting_from,
)

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def count_nodes(operator: Operator, index: int, **counts: int) -> None:
    preset = copy.deepcopy(operator.preset)
    preset["organizations"][index][operator.platform].update(counts)
    operator.write_preset(preset, f"{counts}")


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


@pytest.mark.repeated
@scenario_starting_from(deploy_first_preset, "quorum", 2)
async def test_a_goquorum_member_voted_in_stays_listed(operator: Operator) -> None:
    output = " ".join((await remove_voted_member(operator)).split())
    assert "will still count beta/member-beta-0 as failed among its 5 validators" in output


@pytest.mark.repeated
@operator_scenario("fabric", 1)
async def test_a_consenter_added_by_hand_counts(operator: Operator) -> None:
    count_nodes(operator, 0, orderers=2)
    await assert_succeeds(operator)
    count_nodes(operator, 0, orderers=1)
    assert "would stop permanently" not in (await operator.run(DIFF)).output
    operator.world.ledger(Ledgers).channels["goods"].consenters["orderer.example.test:443"] = "another key"
    refused = await operator.deploy()
    assert (refused.code != 0, "orderer.example.test" in refused.output) == (True, True)


@pytest.mark.repeated
@operator_scenario("substrate", 1)
async def test_substrate_authorities_are_recognized_by_key(operator: Operator) -> None:
    count_nodes(operator, 0, validators=4)
    await assert_succeeds(operator)
    count_nodes(operator, 0, validators=3)
    output = " ".join((await operator.deploy("-o jsonl --allow-destructive alpha")).output.split())
    assert "as failed among its 4 validators" in output and "members-from-records" not in output
