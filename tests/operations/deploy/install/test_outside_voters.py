"""Rolling restarts on simulated ledgers whose voters were changed manually."""

import copy

import pytest

from bevel_tui.clusters.nodes import node_stops
from bevel_tui.clusters.nodes.ledger_voters import VoterReader
from bevel_tui.operations.connections import open_clusters
from bevel_tui.plan.build import build
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.network.documents import build_network
from tests.sequences.scenario_steps import assert_succeeds, operator_scenario

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

OUTSIDER = "0x" + "b7" * 20


@pytest.fixture(autouse=True)
def short_wait(monkeypatch):
    monkeypatch.setattr(node_stops, "TIMEOUT_SECONDS", 3.0)


def set_node_counts(operator, **counts):
    preset = copy.deepcopy(operator.preset)
    preset["organizations"][0][operator.platform].update(counts)
    operator.write_preset(preset, str(counts))


async def vote(operator, *, joins):
    ledger = operator.world.ledger(Ledger)
    for node in ledger.nodes():
        ledger.vote(node, OUTSIDER, joins)
    await operator.wait(120)


async def expect_refused_restart(operator, name):
    pods = {**operator.preset.get("pods", {}), "labels": {"team": "ledger"}}
    operator.write_preset({**operator.preset, "pods": pods}, "labels")
    refused = await operator.deploy()
    assert refused.code != 0
    outsider = f"{name} (not in the preset)"
    clauses = {
        "besu": f"{outsider} keeps missing its turn",  # the blocks show whose turn it was
        "fabric": f"{outsider} is cut off",  # the Raft leader counts the voters that it hears from
        "quorum": f"the state of {outsider} is unknown",
    }
    assert clauses[operator.platform] in " ".join(refused.output.split())


async def list_disconnected_voters(operator):
    preset = build_network(operator.preset)
    async with open_clusters(preset, [preset.clusters[0].name], None) as clusters:
        voters = (await VoterReader(preset, build(preset).steps, clusters).read_lists())[""]
    return voters.names.keys() - voters.connected


async def restart_beside_a_dead_validator(operator):
    await assert_succeeds(operator)
    await vote(operator, joins=True)
    assert await list_disconnected_voters(operator) == {OUTSIDER}
    await expect_refused_restart(operator, OUTSIDER)
    await vote(operator, joins=False)
    await assert_succeeds(operator)


@pytest.mark.repeated
@operator_scenario("besu", 1)
async def test_besu_restarts_once_a_dead_outside_validator_is_voted_out(operator):
    set_node_counts(operator, validators=2)
    await restart_beside_a_dead_validator(operator)


@pytest.mark.repeated
@operator_scenario("quorum", 1)
async def test_goquorum_restarts_once_a_dead_outside_validator_is_voted_out(operator):
    await restart_beside_a_dead_validator(operator)


@pytest.mark.repeated
@operator_scenario("fabric", 1)
async def test_a_dead_outside_consenter_holds_back_the_orderers(operator):
    set_node_counts(operator, orderers=2)
    await assert_succeeds(operator)
    operator.world.ledger(Ledgers).channels["goods"].consenters["orderer.example.test:443"] = "another key"
    await expect_refused_restart(operator, "orderer.example.test")
