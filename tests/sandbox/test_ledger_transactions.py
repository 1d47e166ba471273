"""Whether a simulated ledger works, as `bevel-tui check` tells: transactions, and states that are broken on purpose."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.sandbox.workloads.jobs import is_ready
from tests.sandbox.conftest import PlanRunner
from tests.sandbox.deployed_plan import with_deployed_plan
from tests.sandbox.ledger_checks import list_pods, ref, run_ledger_checks, scale

WITH_CHAINCODE = str(Path(__file__).with_name("fabric_with_chaincode.yaml"))


async def prove(run: PlanRunner, *clusters: str) -> CheckResult:
    """What the platform's transaction proves, for a user of these clusters."""
    own = {name: run.contexts[name] for name in clusters or run.contexts}
    accesses = {
        name: ConnectedCluster(name, context, run.box.kubeconfig, run.box.clients[context])
        for name, context in own.items()
    }
    send = platform(run.network.platform.type).checks().pod_transaction
    assert send is not None
    return await send(run.network, ClusterPods(run.network, accesses), ())


@with_deployed_plan(WITH_CHAINCODE)
async def test_a_fabric_transaction_is_endorsed_and_read_in_both_clusters(run: PlanRunner) -> None:
    found = await prove(run)
    assert found.status == "ok", found.summary
    assert found.summary.startswith(
        "a transaction sent in east and endorsed by supplychain and carrier was read in west after "
    )
    assert "called: assets:org.hyperledger.fabric:GetMetadata" in found.evidence

    found = await prove(run, "west")
    assert (found.status, found.cluster) == ("ok", "west")

    client: Any = run.box.clients[run.contexts["west"]]
    await client.delete(ref("Deployment", "carrier-net", "cc-assets"))
    await run.view("west").until(["Pod"], lambda: not list_pods(run, "west", "cc-assets"))
    found = await prove(run)
    assert (found.status, found.code) == ("failed", "ledger-refused-transaction")
    assert "assets" in found.summary and "peer0.carrier-net." in found.summary
    assert found.command is not None
    assert found.command.endswith("-n carrier-net get pods")


@with_deployed_plan("besu-two-clusters")
async def test_wrong_genesis_and_a_halted_chain_are_reported(run: PlanRunner) -> None:
    client: Any = run.box.clients[run.contexts["west"]]
    genesis = ref("ConfigMap", "carrier-bes", "besu-genesis")
    text = (await client.get(genesis))["data"]["genesis.json"]
    await client.patch(genesis, {"data": {"genesis.json": text.replace('"alloc"', '"comment": "another", "alloc"', 1)}})
    (node,) = (p["metadata"] for p in list_pods(run, "west", "besu-node") if is_ready(p))
    await client.delete(ref("Pod", "carrier-bes", node["name"]))
    view = run.view("west")
    await view.until(["Pod"], lambda: any(is_ready(p) and p["metadata"]["uid"] != node["uid"] for p in list_pods(run, "west", node["name"])))  # fmt: skip
    told = await run_ledger_checks(run)
    assert {"ledger-other-genesis", "ledger-no-peers"} <= told.keys(), told.keys()
    assert told[None].summary == (
        "accepts transactions, but not from carrier: carrier/member-carrier-1 is on another chain"
    )

    for number in (1, 2):
        await scale(run, "east", f"besu-node-validator-{number}", 0, "supplychain-bes")
    assert "ledger-halted" in await run_ledger_checks(run)


@with_deployed_plan("fabric-two-clusters")
async def test_without_a_chaincode_a_lifecycle_query_is_the_fabric_transaction(run: PlanRunner) -> None:
    found = await prove(run)
    assert found.status == "ok", found.summary
    assert found.summary.startswith("a transaction sent in east and endorsed by supplychain and carrier ")
    assert "called: _lifecycle:QueryChaincodeDefinitions" in found.evidence

    await scale(run, "west", "fabric-peernode-peer0", 0, "carrier-net")
    assert (await prove(run)).code == "ledger-refused-transaction"
    # for the owner of east alone, the other member may simply not have started yet
    assert (await prove(run, "east")).status == "skipped"
