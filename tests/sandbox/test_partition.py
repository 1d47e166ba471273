"""Faults on the path of a transaction in simulated clusters, as the commands that only read see them."""

from __future__ import annotations

from contextlib import asynccontextmanager
from itertools import chain
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.operations.watch.checks import query_nodes_once
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.text.display.state_labels import CAUSE
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.sandbox.health_watch import find_line, wait_for_health, watch_healthy_network
from tests.views.situation.marks import build_snapshot_board, list_marks

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]

WITH_CHAINCODE = str(Path(__file__).with_name("fabric_with_chaincode.yaml"))


@asynccontextmanager
async def activate(sandbox, watching, fault):
    """Yield the health and the root causes once the nodes show the fault, and wait for silence after its end."""
    heal = await activate_fault(sandbox.runtime.world, sandbox.clusters, fault)
    health = await wait_for_health(watching, lambda health: health.cuts or health.broken_links)
    yield health, api.diagnose(watching.now()).roots
    await heal()
    await wait_for_health(watching, lambda health: not health.reason)


def list_red_marks(watching):
    return list_marks(build_snapshot_board(watching.now()), [CAUSE])


def list_besu_nodes_on(watching, machine):
    """Return the drawing's names for the nodes of besu-two-clusters that run on a machine in east."""
    names = {f"besu-node-validator-{number}-0": f"supplychain/validator#{number}" for number in range(1, 5)}
    names["besu-node-member-supplychain-1-0"] = "supplychain/member#1"
    pods = watching.now().cluster("east").of("Pod")
    return {names[pod.name] for pod in pods if pod.name in names and pod.pod_spec.node_name == machine}


async def assert_status_matches_dashboard(watching, options):
    """The dashboard's watch and the single snapshot of `status` and `diagnose` give the same state and first cause."""
    single = await api.snapshot(watching.networks(), kubeconfig=options.kubeconfig, probe=True)
    answers = []
    for snapshot in (single, watching.now()):
        diagnosis = api.diagnose(snapshot)
        answers.append(
            ([state.name for state in evaluate_networks(snapshot, diagnosis).values()], diagnosis.roots[0].id)
        )
    assert answers[0] == answers[1]


def count_measuring_requests(sandbox):
    counts = (server.counts.requests.items() for server in sandbox.clusters.values())
    leases = sum(
        len(list(server.store.collection("leases.coordination.k8s.io").all("kube-node-lease")))
        for server in sandbox.clusters.values()
    )
    return leases + sum(count for (_, _, resource), count in chain(*counts) if resource == "nodes/proxy")


@with_deployed_copy(WITH_CHAINCODE)
async def test_a_hung_chaincode_is_the_root_cause_until_its_restart(deployed):
    network, sandbox, options = deployed.network, deployed.sandbox, deployed.options
    async with watch_healthy_network(deployed) as watching:
        calls = count_gateway_calls(sandbox)
        assert (await query_nodes_once(watching, network.name, relays=False)).sentence == "accepts transactions"
        assert count_gateway_calls(sandbox) == calls > 0

        async with activate(sandbox, watching, "hung:carrier-net/cc-*") as (health, (root,)):
            assert (health.answer, root.code, root.namespace) == ("no", "POD-HUNG", "carrier-net")
            assert list_red_marks(watching) == ["carrier/chaincode#1"]
            line = find_line([event async for event in api.check(network, options)])
            assert (line.status, line.summary) == ("failed", health.sentence)
            restart = next(one for one in api.actions(watching.now(), root) if one.kind == "restart-pod")
            assert (await api.act(restart, kubeconfig=options.kubeconfig)).ok
            await wait_for_health(watching, lambda health: health.answer == "yes")


def count_gateway_calls(sandbox):
    return sum(counters.total() for counters in sandbox.runtime.world.ledger(Ledgers).counters.values())


@with_deployed_copy("besu-two-clusters")
async def test_each_fault_of_besu_has_one_root_cause(deployed):
    sandbox, options = deployed.sandbox, deployed.options
    async with watch_healthy_network(deployed) as watching:
        await api.snapshot(watching.networks(), kubeconfig=options.kubeconfig, probe=True)
        assert count_measuring_requests(sandbox) == 0

        async with activate(sandbox, watching, "hung:*validator-[34]-0") as (health, roots):
            assert health.answer == "no"
            assert [root.code for root in roots] == ["POD-HUNG"] * 2
            assert list_red_marks(watching) == ["supplychain/validator#3", "supplychain/validator#4"]
            (listed,) = watching.now().networks[0].voters
            assert (listed.needed, len(listed.nodes), listed.strangers) == (3, 4, ())

        async with activate(sandbox, watching, "machine-lost:*validator-1-0") as (health, roots):
            assert (roots[0].code, roots[0].kind) == ("NODE-NOTREADY", "Node")
            assert "supplychain/validator-1" in roots[0].cause
            lost = list_besu_nodes_on(watching, roots[0].name)
            assert "supplychain/validator#1" in lost
            assert set(list_red_marks(watching)) == lost
            await assert_status_matches_dashboard(watching, options)

        # all validators of the preset are in one cluster
        async with activate(sandbox, watching, "partition") as (health, (root,)):
            assert (health.answer, health.blocked, root.code) == ("yes", ("carrier",), "NET-PARTITION")
            assert list_red_marks(watching) == ["east links", "west links"]
            await assert_status_matches_dashboard(watching, options)
