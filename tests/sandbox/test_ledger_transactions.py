"""Whether a simulated ledger works, as `bevel-tui check` tells: transactions, and states that are broken on purpose."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.jobs import is_ready
from tests.sandbox.conftest import PlanRunner, start_plan_runner
from tests.sandbox.ledger_checks import SPEED, list_pods, ref, run_ledger_checks, scale
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox

CHAINCODE = """
  chaincodes:
    - name: assettransfer
      external: {image: "ghcr.io/hyperledger/bevel-samples-example:1.0"}
"""


def preset(tmp_path: Path, name: str, **changes: str) -> str:
    """A copy of a preset, with replaced lines."""
    text = Path("presets", f"{name}.yaml").read_text()
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new, 1)
    path = tmp_path / f"{name}.yaml"
    path.write_text(text)
    return str(path)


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


async def test_a_fabric_transaction_is_endorsed_and_read_in_both_clusters(tmp_path: Path) -> None:
    file = preset(tmp_path, "fabric-two-clusters", **{"\ngateway:": f"{CHAINCODE}\nprobe: {{timeout: 30}}\ngateway:"})
    async with start_plan_runner(tmp_path, file, speed=SPEED) as run:
        await run.run(seconds=300.0)
        found = await prove(run)
        assert found.status == "ok", found.summary
        assert found.summary.startswith(
            "a transaction sent in east and endorsed by supplychain and carrier was read in west after "
        )
        assert "called: assettransfer:org.hyperledger.fabric:GetMetadata" in found.evidence

        line = (await run_ledger_checks(run, transaction=True))[None]
        assert line.status == "ok", line.summary
        assert "supplychain" in line.summary and "carrier" in line.summary

        orderers = [f"fabric-orderernode-orderer{n}" for n in (1, 2, 3)]
        await scale(run, "east", orderers[0], 0)
        told = await run_ledger_checks(run)
        assert "ledger-stopped-consenter" in told, told[None].summary
        assert (told[None].status, told[None].facts["answer"]) == ("warning", "yes")
        await scale(run, "east", orderers[1], 0)
        told = await run_ledger_checks(run, transaction=True)
        assert "ledger-no-quorum" in told, told[None].summary
        assert "no Raft leader" in told["ledger-refused-transaction"].summary
        for name in orderers[:2]:
            await scale(run, "east", name, 1)

        # the gateways of east drop what comes from west: its peer gets no block any more
        cut = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": INSIDE, "namespace": INSIDE_NAMESPACE}}
        await run.box.apply(run.contexts["west"], {**cut, "data": {"paths": "*:443 timeout"}})
        told = await run_ledger_checks(run, transaction=True)
        assert "carrier" in told["ledger-lost-transaction"].summary
        await run.box.clients[run.contexts["west"]].delete(ref("ConfigMap", INSIDE_NAMESPACE, INSIDE))

        found = await prove(run, "west")
        assert (found.status, found.cluster) == ("ok", "west")

        client: Any = run.box.clients[run.contexts["west"]]
        await client.delete(ref("Deployment", "carrier-net", "cc-assettransfer"))
        await run.view("west").until(["Pod"], lambda: not list_pods(run, "west", "cc-assettransfer"))
        found = await prove(run)
        assert (found.status, found.code) == ("failed", "ledger-refused-transaction")
        assert "assettransfer" in found.summary and "peer0.carrier-net." in found.summary
        assert found.command is not None
        assert found.command.endswith("-n carrier-net get pods")


def test_wrong_genesis_and_a_halted_chain_are_reported(tmp_path: Path) -> None:
    run_in_virtual_time(check_wrong_genesis_and_halted_chain(tmp_path))


async def check_wrong_genesis_and_halted_chain(tmp_path: Path) -> None:
    async with start_plan_runner(tmp_path, "besu-two-clusters", speed=1.0) as run:
        await run.run(seconds=3600.0)
        client: Any = run.box.clients[run.contexts["west"]]
        genesis = ref("ConfigMap", "carrier-bes", "besu-genesis")
        text = (await client.get(genesis))["data"]["genesis.json"]
        await client.patch(
            genesis, {"data": {"genesis.json": text.replace('"alloc"', '"comment": "another", "alloc"', 1)}}
        )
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


def test_without_a_chaincode_a_lifecycle_query_is_the_fabric_transaction(tmp_path: Path) -> None:
    async def deploy_and_prove() -> None:
        async with start_plan_runner(tmp_path, "fabric-two-clusters", speed=1.0) as run:
            await run.run(seconds=3600.0)
            found = await prove(run)
            assert found.status == "ok", found.summary
            assert found.summary.startswith("a transaction sent in east and endorsed by supplychain and carrier ")
            assert "called: _lifecycle:QueryChaincodeDefinitions" in found.evidence

            await scale(run, "west", "fabric-peernode-peer0", 0, "carrier-net")
            assert (await prove(run)).code == "ledger-refused-transaction"
            # for the owner of east alone, the other member may simply not have started yet
            assert (await prove(run, "east")).status == "skipped"

    run_in_virtual_time(deploy_and_prove())
