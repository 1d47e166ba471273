"""Without any traffic, a watch finds the Fabric faults that leave every pod ready."""

from __future__ import annotations

import asyncio
from pathlib import Path

from bevel_tui import api
from bevel_tui.clusters.nodes import query_process
from bevel_tui.diagnosis.health.client_trials import describe_untested, list_trials
from bevel_tui.operations.watch.checks import query_nodes_once
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.outside_changes import commit_definition
from bevel_tui.sandbox.ledgers.fabric.unloaded_fault import UNLOADED_CHANNEL
from tests.deployed import with_deployed_copy
from tests.sandbox.health_watch import wait_for_health

PRESET = str(Path(__file__).with_name("fabric_with_chaincode.yaml"))


def list_outcomes(health):
    return {(trial.stage, trial.outcome, trial.reason) for state in health.nodes for trial in list_trials(state)}


@with_deployed_copy(PRESET)
async def test_a_policy_with_an_unknown_msp_is_an_outage(deployed):
    world = deployed.sandbox.runtime.world
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        health = await query_nodes_once(watching, deployed.network.name)
        assert list_outcomes(health) == {("channel", "accepted", ""), ("plan", "accepted", "")}

        channel = world.ledger(Ledgers).channels["allchannel"]
        commit_definition(world, channel, "assets", policy="AND('supplychainMSP.peer','CarrierMSP.peer')")
        health = await query_nodes_once(watching, deployed.network.name)
        assert list_outcomes(health) == {("channel", "accepted", ""), ("plan", "refused", "no-plan")}
        assert health.answer == "no"
        (root,) = api.diagnose(watching.now()).roots
        assert "CarrierMSP" in root.cause


@with_deployed_copy(PRESET)
async def test_peers_that_restart_without_their_channel_are_down(deployed):
    sandbox = deployed.sandbox
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        heal = await UNLOADED_CHANNEL.script(sandbox.runtime.world, "*")
        health = await wait_for_health(
            watching, lambda health: [one.step for one in health.broken_links] == ["load"] * 3
        )
        assert health.answer == "no"
        (root,) = api.diagnose(watching.now()).roots
        assert root.code == "LEDGER-LOAD"
        assert "document_too_large" in root.cause
        await heal()
        await wait_for_health(watching, lambda health: health.answer == "yes")


@with_deployed_copy(PRESET)
async def test_a_forbidden_secret_means_not_tested(deployed):
    def forbid_secrets(request):
        if "/namespaces/carrier-net/secrets/" in request.path:
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    deployed.sandbox.clusters[deployed.sandbox.runtime.world.sites["bevel-west"].name].faults.append(forbid_secrets)
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        health = await query_nodes_once(watching, deployed.network.name)
    assert health.answer == "yes"
    assert describe_untested(health.nodes) == (
        "requests as a client of carrier, because you need permission to get Secrets in namespace carrier-net"
    )


@with_deployed_copy(PRESET)
async def test_lost_connections_to_all_peers_are_tried_again(deployed):
    lost = set()

    def lose_first_connection(request):
        if request.path.endswith("/portforward") and request.query["ports"] == "7051" and request.path not in lost:
            lost.add(request.path)
            raise ApiRefusal(404, "lost", reason="NotFound")

    for cluster in deployed.sandbox.clusters.values():
        cluster.faults.append(lose_first_connection)
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        health = await query_nodes_once(watching, deployed.network.name)
    assert lost and (health.answer, describe_untested(health.nodes)) == ("yes", "")


@with_deployed_copy(PRESET)
async def test_timeouts_behind_a_slow_api_server_are_no_outage(deployed, monkeypatch):
    async def delay(request):
        if request.path.endswith("/portforward"):
            await asyncio.sleep(0.8 * deployed.network.probe.timeout)

    async def time_out(target, program):
        raise TimeoutError

    monkeypatch.setattr(query_process, "_send_request", time_out)  # the sandbox cannot delay a forwarded stream
    async with api.watch([deployed.network], kubeconfig=deployed.options.kubeconfig) as watching:
        await watching.settled(30.0)
        assert (await query_nodes_once(watching, deployed.network.name)).answer == "no"
        for cluster in deployed.sandbox.clusters.values():
            cluster.faults.append(delay)
        health = await query_nodes_once(watching, deployed.network.name)
    assert health.answer == "unknown" and "is slow to respond" in health.reason
