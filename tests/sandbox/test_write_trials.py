"""A watch tests each organization at the address that `connect` gives its applications."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.health.client_trials import list_write_trials
from bevel_tui.operations.watch.checks import query_nodes_once
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.records.client_trials import TIMED_OUT, UNEXPLAINED
from bevel_tui.sandbox.ledgers.fabric import gateway
from tests.deployed import with_deployed_copy

FABRIC = str(Path(__file__).with_name("fabric_with_chaincode.yaml"))
BESU_WITH_TOKEN = str(Path(__file__).parents[1] / "faults" / "hidden_validators.yaml")


def index_trials(health):
    return {str(state.node): trial for state in health.nodes for trial in list_write_trials(state)}


@with_deployed_copy(FABRIC)
async def test_each_organization_calls_its_chaincode_at_its_first_peer(deployed):
    name = deployed.network.name
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        trials = index_trials(await query_nodes_once(watching, name))
        assert {node: (trial.outcome, trial.contract, trial.address) for node, trial in trials.items()} == {
            "supplychain/peer0": ("accepted", "assets", "peer0.supplychain-net.east.example.test:443"),
            "carrier/peer0": ("accepted", "assets", "peer0.carrier-net.west.example.test:443"),
        }
        assert index_trials(await query_nodes_once(watching, name, relays=False)) == trials

        health = await query_nodes_once(watching, name, probes_endpoints=False)
        assert (health.answer, set(health.untested_clients)) == ("yes", {"supplychain", "carrier"})


@with_deployed_copy(FABRIC)
async def test_a_chaincode_that_times_out_is_not_called_in_every_round(deployed, monkeypatch):
    def fail_to_register(world, channel, name, peer):
        return "chaincode registration failed"

    monkeypatch.setattr(gateway, "find_launch_problem", fail_to_register)
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        first = await query_nodes_once(watching, deployed.network.name)
        second = await query_nodes_once(watching, deployed.network.name)
    assert (first.answer, {trial.reason for trial in index_trials(first).values()}) == ("no", {TIMED_OUT})
    assert index_trials(second) == index_trials(first)


@with_deployed_copy(BESU_WITH_TOKEN)
async def test_a_wallet_uses_the_token_at_a_member_or_else_at_a_validator(deployed):
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        health = await query_nodes_once(watching, deployed.network.name)
    tested = {(one.node.organization, one.node.role) for one in health.nodes if list_write_trials(one)}
    assert (tested, health.untested_clients) == ({("alpha", "member"), ("beta", "validator")}, {})


async def assert_all_clients_are_tested(deployed):
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        health = await query_nodes_once(watching, deployed.network.name)
    outcomes = [(trial.outcome, trial.detail) for trial in index_trials(health).values()]
    assert outcomes == [("accepted", "")] * len(health.organizations) != []


@with_deployed_copy("fabric-laptop")
async def test_without_a_gateway_the_route_is_a_forwarded_port(deployed):
    await assert_all_clients_are_tested(deployed)


@pytest.mark.parametrize(
    ("message", "outcome"),
    [
        ("evaluate call to endorser returned error: chaincode response 500, no such function", ("accepted", "")),
        ("too many requests for /gateway.Gateway, exceeding concurrency limit (500)", ("unasked", UNEXPLAINED)),
    ],
    ids=["chaincode", "limit"],
)
@with_deployed_copy(FABRIC)
async def test_only_an_error_from_the_chaincode_proves_that_it_runs(deployed, monkeypatch, message, outcome):
    def reject_call(world, call):
        raise GrpcError(Status.UNKNOWN, message)

    monkeypatch.setattr(gateway, "_encode_response", reject_call)
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        trials = index_trials(await query_nodes_once(watching, deployed.network.name))
    assert {(trial.outcome, trial.reason) for trial in trials.values()} == {outcome}
