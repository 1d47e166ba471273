"""Faults on the path of a transaction in simulated clusters, as the commands that only read see them."""

from __future__ import annotations

import asyncio
import base64
from contextlib import asynccontextmanager, suppress
from itertools import chain
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.operations.watch.checks import query_nodes_once
from bevel_tui.operations.watch.repair_actions import offer_deployment
from bevel_tui.records.contracts import ContractCall
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.text.display.state_labels import CAUSE
from bevel_tui.views.network_state import evaluate_networks
from tests.deployed import with_deployed_copy
from tests.sandbox.health_watch import find_line, wait_for_health, wait_for_roots, watch_healthy_network
from tests.views.situation.marks import build_snapshot_board, list_marks

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]

WITH_CHAINCODE = str(Path(__file__).with_name("fabric_with_chaincode.yaml"))


async def wait_for_snapshot(watching, is_reached):
    """Return a snapshot with the given health. The next one may differ if a node has only just finished starting."""
    async with asyncio.timeout(120):
        while True:
            await wait_for_health(watching, is_reached)
            snapshot = watching.now()
            if is_reached(evaluate_health(snapshot, snapshot.networks[0])):
                return snapshot
            await asyncio.sleep(0.5)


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


@with_deployed_copy(WITH_CHAINCODE)
async def test_wrong_settings_of_fabric_are_found_while_all_pods_are_ready(deployed):
    west = await KubeClient.connect("bevel-west", deployed.options.kubeconfig)
    west.manager = "kubectl-edit"
    async with west, watch_healthy_network(deployed) as watching:
        await change_package_id(west, watching, deployed.network, deployed.options)
        await break_broadcasts(west, watching, deployed.network, deployed.options)


@pytest.mark.repeated
@with_deployed_copy(WITH_CHAINCODE)
async def test_each_fault_of_fabric_has_one_root_cause(deployed):
    sandbox = deployed.sandbox
    async with watch_healthy_network(deployed) as watching:
        async with activate(sandbox, watching, "hung-couchdb:*peer1-0") as (health, (root,)):
            assert (
                health.sentence
                == "accepts transactions, but supplychain/peer1's CouchDB is not responding, so clients must use another node"
            )
            assert list_red_marks(watching) == ["supplychain/peer#2"]

        async with activate(sandbox, watching, "one-way:*west") as (health, (root,)):
            assert health.sentence == "accepts transactions, but not from carrier: cluster west cannot reach east"
            assert root.code == "NET-PARTITION"
            assert list_red_marks(watching) == ["west links"]

        async with activate(sandbox, watching, "partition") as (health, (root,)):
            assert (health.answer, root.code) == ("no", "NET-PARTITION")
            assert list_red_marks(watching) == ["east links", "west links"]

        east, west = [await KubeClient.connect(context, deployed.options.kubeconfig) for context in sandbox.clusters]
        async with east, west:
            west.manager = "kubectl-edit"
            await break_name_lookups(west, watching)
            await reissue_orderer(east, watching)
            await wipe_peer(west, watching)


CARRIER = "carrier-net"
PEER = ObjectRef("v1", "Pod", "fabric-peernode-peer0-0", CARRIER)


def count_gateway_calls(sandbox):
    return sum(counters.total() for counters in sandbox.runtime.world.ledger(Ledgers).counters.values())


def has_link(name):
    return lambda health: any(broken.link == name and not broken.is_unconfirmed for broken in health.broken_links)


async def break_name_lookups(west, watching):
    inside = ObjectRef("v1", "ConfigMap", INSIDE, INSIDE_NAMESPACE)
    await west.patch(inside, {"data": {"names": "*.supplychain-net.*"}})
    assert await wait_for_roots(watching, lambda health: health.cuts) == [("POD-RESOLVE", PEER.name)]
    await west.patch(inside, {"data": {"names": ""}})
    await wait_for_health(watching, lambda health: not health.reason)


async def change_package_id(west, watching, network, options):
    server = ObjectRef("apps/v1", "Deployment", "cc-assets", CARRIER)
    (container,) = (await west.get(server))["spec"]["template"]["spec"]["containers"]

    async def set_variables(variables, answer):
        former = {state.start for state in (await wait_for_health(watching, bool)).nodes}
        await west.patch(server, {"spec": {"template": {"spec": {"containers": [container | {"env": variables}]}}}})

        def has_restarted(health):
            is_ready = all(state.state == "ready" for state in health.nodes)
            return is_ready and health.answer == answer and {state.start for state in health.nodes} != former

        await wait_for_health(watching, has_restarted)

    await set_variables(
        [one | {"value": "assets_1:0"} if one["name"] == "CHAINCODE_ID" else one for one in container["env"]], "no"
    )
    line = find_line([event async for event in api.check(network, options)])
    assert (line.status, line.facts["answer"]) == ("failed", "no")
    await set_variables(container["env"], "yes")


async def break_broadcasts(west, watching, network, options):
    settings = ObjectRef("v1", "ConfigMap", "peer0-config", CARRIER)
    await west.patch(settings, {"data": {"CORE_PEER_GATEWAY_BROADCASTTIMEOUT": "45"}})
    former = {state.start for state in (await wait_for_health(watching, bool)).nodes}
    await west.delete(PEER)
    await wait_for_health(watching, lambda health: not health.reason and {s.start for s in health.nodes} != former)

    async def send_for_ever():
        while True:
            with suppress(BevelError):
                await api.invoke_contract(network, ContractCall(organization="carrier"), kubeconfig=options.kubeconfig)
            await asyncio.sleep(0.3)

    async with asyncio.TaskGroup() as group:
        client = group.create_task(send_for_ever())
        assert await wait_for_roots(watching, has_link("requests")) == [("CHANGED", settings.name)]
        snapshot = await api.snapshot([network], kubeconfig=options.kubeconfig, probe=True)
        client.cancel()
    assert [root.name for root in api.diagnose(snapshot).roots] == [settings.name]


async def reissue_orderer(east, watching):
    pair = (base64.b64encode(pem).decode() for pem in self_signed("orderer3"))
    secret = ObjectRef("v1", "Secret", "orderer3-tls", "supplychain-net")
    await east.patch(secret, {"data": dict(zip(("servercrt", "serverkey"), pair, strict=True))})
    await east.delete(ObjectRef("v1", "Pod", "fabric-orderernode-orderer3-0", secret.namespace))
    assert ("LEDGER-VOTE", "orderer3") in await wait_for_roots(watching, has_link("vote"))


async def wipe_peer(west, watching):
    for claim in await west.list("v1", "PersistentVolumeClaim", CARRIER):
        if claim["metadata"]["name"].endswith(PEER.name):
            await west.delete(ObjectRef("v1", "PersistentVolumeClaim", claim["metadata"]["name"], CARRIER))
    await west.delete(PEER)
    assert ("LEDGER-CHANNEL", "peer0") in await wait_for_roots(watching, has_link("channel"))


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


@pytest.mark.repeated
@with_deployed_copy("besu-two-clusters")
async def test_deploy_restarts_validators_only_if_their_round_timeouts_have_grown(deployed):
    network, sandbox, options = deployed.network, deployed.sandbox, deployed.options
    async with watch_healthy_network(deployed) as watching:
        heal = await activate_fault(sandbox.runtime.world, sandbox.clusters, "starved:*validator-[12]-0")
        health = await wait_for_health(watching, lambda health: health.stopped)
        (root,) = api.diagnose(watching.now()).roots
        assert (root.code, health.has_grown_rounds) == ("POD-LIMIT", False)
        # an outage has one cause, so only one of the starved validators is red
        assert list_red_marks(watching) in (["supplychain/validator#1"], ["supplychain/validator#2"])
        assert count_measuring_requests(sandbox) > 0
        starts = {state.start for state in health.nodes}
        impatient = network.model_copy(update={"probe": network.probe.model_copy(update={"retry": 0.0})})
        events = [event async for event in api.deploy(impatient, options)]
        assert next(event.finding.id for event in events if event.type == "finding-raised") == root.id
        assert {state.start for state in (await wait_for_health(watching, bool)).nodes} == starts
        await heal()
        await wait_for_health(watching, lambda health: not health.reason)

        await activate_fault(sandbox.runtime.world, sandbox.clusters, "late-rounds:*validator-[12]-0")
        snapshot = await wait_for_snapshot(watching, lambda health: health.has_grown_rounds)
        (root,) = api.diagnose(snapshot).roots
        assert root.code == "LEDGER-ROUNDS"
        # the timeouts of all validators have grown, not only of those that restarted
        marks = list_marks(build_snapshot_board(snapshot), [CAUSE])
        assert marks == [f"supplychain/validator#{number}" for number in range(1, 5)]
        (repair,) = offer_deployment(snapshot, root.cluster, root.namespace, None)
        assert "All validators are restarted together" in repair.effect
        events = [event async for event in api.deploy(network, options)]
        assert (events[-1].outcome, find_line(events).facts["answer"]) == ("ok", "yes")
